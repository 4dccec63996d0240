//! Where the paths of a container are on its host.

use std::collections::BTreeMap;

use disk::path;

/// What is mounted at a path of a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Mount {
    /// A path on the host.
    Bind(String),
    /// A volume that Docker manages, with its name.
    Volume(String),
}

/// Mounts by their clean path in the container.
#[derive(Clone, Debug, Default)]
pub(crate) struct Mounts(pub(crate) BTreeMap<String, Mount>);

impl Mounts {
    /// The target of the innermost mount that contains a path of the container.
    pub(crate) fn target(&self, inner: &str) -> Option<&String> {
        let inner = path::without_dots(inner);
        let contains = |target: &&String| {
            inner
                .strip_prefix(*target)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        self.0.keys().rfind(contains)
    }

    /// Where a path of the container is stored.
    pub(crate) fn locate(&self, inner: &str) -> Option<Mount> {
        let target = self.target(inner)?;
        Some(match &self.0[target] {
            Mount::Bind(source) => Mount::Bind(format!(
                "{source}{}",
                &path::without_dots(inner)[target.len()..]
            )),
            volume @ Mount::Volume(_) => volume.clone(),
        })
    }

    /// The path on the host, if it is bind-mounted.
    pub(crate) fn on_host(&self, inner: &str) -> Option<String> {
        match self.locate(inner)? {
            Mount::Bind(path) => Some(path),
            Mount::Volume(_) => None,
        }
    }
}

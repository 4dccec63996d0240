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
    /// Where a path of the container is stored, according to the innermost mount that contains it.
    pub(crate) fn locate(&self, inner: &str) -> Option<Mount> {
        let inner = path::without_dots(inner);
        self.0.iter().rev().find_map(|(target, mount)| {
            let rest = inner
                .strip_prefix(target)
                .filter(|rest| rest.is_empty() || rest.starts_with('/'))?;
            Some(match mount {
                Mount::Bind(source) => Mount::Bind(format!("{source}{rest}")),
                Mount::Volume(_) => mount.clone(),
            })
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

//! Maps the paths of a container to bind mounts and volumes.

use std::collections::BTreeMap;

use disk::path;

/// The storage behind a path of a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Mount {
    /// A path on the host.
    Bind(String),
    /// A path in a volume that Docker manages.
    Volume {
        name: String,
        path: String,
    },
    /// An anonymous volume, which the service or its image declares.
    Anonymous,
    Tmpfs,
    /// No mount: the file system of the container.
    Container,
}

/// Mounts keyed by their normalized path in the container.
#[derive(Clone, Debug, Default)]
pub(crate) struct Mounts(pub(crate) BTreeMap<String, Mount>);

impl Mounts {
    /// The target (mount point) of the innermost mount that contains a path of the container.
    pub(crate) fn target(&self, container_path: &str) -> Option<&String> {
        let container_path = path::normalize(container_path);
        let contains = |target: &&String| {
            container_path
                .strip_prefix(*target)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        self.0.keys().rfind(contains)
    }

    /// Where a container path is stored; `None` if no mount contains it.
    pub(crate) fn locate(&self, container_path: &str) -> Option<Mount> {
        let target = self.target(container_path)?;
        let rest = &path::normalize(container_path)[target.len()..];
        Some(match &self.0[target] {
            Mount::Bind(source) => Mount::Bind(format!("{source}{rest}")),
            Mount::Volume { name, path } => Mount::Volume {
                name: name.clone(),
                path: path::clean(&format!("{path}{rest}")),
            },
            other => other.clone(),
        })
    }
}

//! The bind mounts and volumes of a container.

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

impl Mount {
    /// The path on the host; `None` unless it is a bind mount.
    pub(crate) fn host_path(&self) -> Option<&str> {
        match self {
            Mount::Bind(path) => Some(path),
            _ => None,
        }
    }
}

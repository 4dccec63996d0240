//! The failures of a container's entry point or of a start script, with their messages and advice.

use std::fmt;

use super::container::image::Image;
use super::setting::Setting;

/// Why a container or a start script exits before Kafka starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EntryPointExit {
    /// `None` for a start script.
    pub(super) image: Option<Image>,
    pub(super) cause: Box<Cause>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    /// `KAFKA_ADVERTISED_LISTENERS` is set on a controller-only node.
    ControllerAdvertises(Setting),
    DeprecatedVariable(Setting),
    MissingVariable(Setting),
    /// The file that this variable refers to is missing from `/etc/kafka/secrets`.
    MissingFile(Setting),
    ClusterIdMismatch {
        /// Where the configured id is set; `None` if it comes from `--cluster-id`.
        setting: Option<Setting>,
        configured: String,
        stored: String,
    },
    NoStaticVoters(Setting),
    FormatFails(String),
    ReadOnly {
        path: String,
        /// The target of the mount that contains `path`, or `/`.
        target: String,
    },
}

impl EntryPointExit {
    /// A stable identifier of the cause, for JSON output.
    pub fn name(&self) -> &'static str {
        match *self.cause {
            Cause::ControllerAdvertises(_) => "image-refuses-advertised-listeners",
            Cause::DeprecatedVariable(_) => "image-refuses-variable",
            Cause::MissingVariable(_) => "image-requires-variable",
            Cause::MissingFile(_) => "image-requires-file",
            Cause::ClusterIdMismatch { .. } if self.image.is_none() => {
                "script-has-other-cluster-id"
            }
            Cause::ClusterIdMismatch { .. } => "image-has-other-cluster-id",
            Cause::NoStaticVoters(_) => "image-requires-static-voters",
            Cause::FormatFails(_) if self.image.is_none() => "script-cannot-format",
            Cause::FormatFails(_) => "image-cannot-format",
            Cause::ReadOnly { .. } => "read-only-volume",
        }
    }

    /// Whether a container's entry point failed, rather than the start script that `--cluster-id` or `--new-cluster` simulates.
    pub fn is_container(&self) -> bool {
        self.image.is_some()
    }

    /// Whether the storage tool has refused to format.
    pub fn is_of_format(&self) -> bool {
        matches!(*self.cause, Cause::FormatFails(_))
    }

    /// The change that lets the node start.
    pub fn advice(&self) -> String {
        match &*self.cause {
            Cause::ControllerAdvertises(setting) | Cause::DeprecatedVariable(setting) => {
                format!("remove {setting}")
            }
            Cause::ReadOnly { path, target } if target == "/" => {
                format!("remove `read_only` from the service, or mount a volume for {path}")
            }
            Cause::ReadOnly { target, .. } => format!("mount {target} without `ro` or `read_only`"),
            Cause::MissingVariable(setting) => format!("set {setting}"),
            Cause::MissingFile(_) => {
                "mount the key stores and credentials at /etc/kafka/secrets".to_owned()
            }
            Cause::ClusterIdMismatch {
                setting: Some(setting),
                stored,
                ..
            } => format!("set {setting} to {stored}"),
            Cause::ClusterIdMismatch { stored, .. } => {
                format!("if this is the right volume, let the script format with {stored}")
            }
            Cause::NoStaticVoters(setting) => {
                format!(
                    "set {setting}, or start Kafka with a command of your own and rehearse with --image other"
                )
            }
            Cause::FormatFails(_) => {
                "correct the configuration, so that kafka-storage accepts it".to_owned()
            }
        }
    }
}

impl fmt::Display for EntryPointExit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.image {
            Some(image) => write!(f, "the entry point of {}", image.name())?,
            None => f.write_str("the start script")?,
        }
        f.write_str(" exits with status 1: ")?;
        match &*self.cause {
            Cause::ControllerAdvertises(setting) => {
                write!(f, "it refuses {} on a controller", setting.name)
            }
            Cause::DeprecatedVariable(setting) => write!(f, "it refuses {}", setting.name),
            Cause::MissingVariable(setting) => {
                write!(f, "it requires {} for this configuration", setting.name)
            }
            Cause::MissingFile(setting) => {
                write!(f, "no mount has the file that {} names", setting.name)
            }
            Cause::ClusterIdMismatch {
                setting,
                configured,
                stored,
            } => {
                let name = setting
                    .as_ref()
                    .map_or("the id for `kafka-storage format`", |setting| &setting.name);
                write!(
                    f,
                    "{name} is {configured}, but meta.properties has the cluster id {stored}"
                )
            }
            Cause::NoStaticVoters(_) => {
                f.write_str("its `kafka-storage format` requires controller.quorum.voters")
            }
            Cause::ReadOnly { path, target } => {
                write!(
                    f,
                    "it cannot write to {path}, because {target} is mounted read-only"
                )
            }
            Cause::FormatFails(reason) => write!(f, "its `kafka-storage format` fails: {reason}"),
        }
    }
}

//! The Kafka container images whose startup behaviour kraftsim models.

use clap::ValueEnum;
use config::environment::variable_name;

use super::bitnami;
use super::variables::Environment;

/// A container image of Kafka. It decides how variables become properties, and what happens before Kafka starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[non_exhaustive]
pub enum Image {
    Apache,
    Confluent,
    ConfluentLocal,
    Bitnami,
    Other,
}

impl Image {
    /// The image's name in a registry, without a tag.
    pub fn name(self) -> &'static str {
        match self {
            Image::Apache => "apache/kafka",
            Image::Confluent => "confluentinc/cp-kafka",
            Image::ConfluentLocal => "confluentinc/confluent-local",
            Image::Bitnami => "bitnami/kafka",
            Image::Other => "another image",
        }
    }

    /// Identifies the image from a reference with any registry, tag and digest. Returns `None` for an unknown image.
    pub(crate) fn from_reference(reference: &str) -> Option<Image> {
        let mut names = reference.rsplit('/');
        let repository = names.next()?.split([':', '@']).next()?;
        match (names.next().unwrap_or_default(), repository) {
            ("apache", "kafka" | "kafka-native") => Some(Image::Apache),
            (_, "cp-kafka" | "cp-server") => Some(Image::Confluent),
            (_, "confluent-local") => Some(Image::ConfluentLocal),
            (owner, "kafka") if owner.starts_with("bitnami") => Some(Image::Bitnami),
            _ => None,
        }
    }

    /// The image for which the variables were most likely written.
    pub(crate) fn from_environment(environment: &Environment) -> Image {
        let names = || environment.variables.keys();
        let has_prefix = |prefix: &str| names().any(|name| name.starts_with(prefix));
        // Every node needs `controller.listener.names`, which Bitnami reads only with the `KAFKA_CFG_` prefix.
        if has_prefix("BITNAMI_APP_NAME")
            || has_prefix(bitnami::PREFIX) && !has_prefix("KAFKA_CONTROLLER_LISTENER_NAMES")
        {
            Image::Bitnami
        } else if has_prefix("CONFLUENT_")
            || has_prefix("KAFKA_CONFLUENT_")
            || has_prefix("CUB_CLASSPATH")
            || has_prefix("UB_CLASSPATH")
        {
            Image::Confluent
        } else {
            Image::Apache
        }
    }

    /// The name of the environment variable that sets the property `key`.
    pub(crate) fn variable(self, key: &str) -> String {
        match self {
            Image::Bitnami => bitnami::PREFIX.to_owned() + &key.to_uppercase().replace('.', "_"),
            _ => variable_name(key),
        }
    }

    /// The scripts that the image's entry point and default command run.
    pub(crate) fn scripts(self) -> &'static [&'static str] {
        match self {
            Image::Apache => &["/etc/kafka/docker/run"],
            Image::Confluent | Image::ConfluentLocal => &["/etc/confluent/docker/run"],
            Image::Bitnami => &[
                "/opt/bitnami/scripts/kafka/entrypoint.sh",
                "/opt/bitnami/scripts/kafka/run.sh",
            ],
            Image::Other => &[],
        }
    }

    /// The `VOLUME`s in the image's Dockerfile. Each one shadows its path in any mount of a parent directory.
    pub(crate) fn volumes(self) -> &'static [&'static str] {
        match self {
            Image::Apache => &[
                "/var/lib/kafka/data",
                "/etc/kafka/secrets",
                "/mnt/shared/config",
            ],
            Image::Confluent | Image::ConfluentLocal => {
                &["/var/lib/kafka/data", "/etc/kafka/secrets"]
            }
            Image::Bitnami | Image::Other => &[],
        }
    }

    /// The uid and gid with which the image runs.
    pub(crate) fn user(self) -> Option<(u32, u32)> {
        match self {
            Image::Apache | Image::Confluent | Image::ConfluentLocal => Some((1000, 1000)),
            Image::Bitnami => Some((1001, 0)),
            Image::Other => None,
        }
    }

    /// The properties file that the image's scripts read if the user mounts one.
    pub(crate) fn mounted_config_path(self) -> Option<&'static str> {
        match self {
            Image::Apache => Some("/mnt/shared/config/server.properties"),
            Image::Bitnami => Some("/bitnami/kafka/config/server.properties"),
            _ => None,
        }
    }

    /// The properties file that the image's scripts write.
    pub(crate) fn generated_config_path(self) -> Option<&'static str> {
        match self {
            Image::Apache => Some("/opt/kafka/config/server.properties"),
            Image::Confluent | Image::ConfluentLocal => Some("/etc/kafka/kafka.properties"),
            Image::Bitnami => Some("/opt/bitnami/kafka/config/server.properties"),
            Image::Other => None,
        }
    }

    /// The cluster id that the image's scripts use if no variable sets one.
    pub(crate) fn default_cluster_id(self) -> Option<&'static str> {
        match self {
            Image::Apache => Some("5L6g3nShT-eMCtK--X86sw"),
            Image::ConfluentLocal => Some("4L6g3nShT-eMCtK--X86sw"),
            _ => None,
        }
    }

    pub(crate) fn cluster_id_variables(self) -> &'static [&'static str] {
        match self {
            Image::Bitnami => &["KAFKA_CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID"],
            Image::Other => &[],
            _ => &["CLUSTER_ID"],
        }
    }
}

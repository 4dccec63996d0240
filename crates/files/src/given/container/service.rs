//! The description of one container.

use super::mounts::Mounts;
use super::variables::Environment;
use crate::given::setting::Setting;

/// A service of a Compose file. An environment file describes only the `environment` of one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Service {
    pub(crate) file: String,
    pub(crate) name: Option<String>,
    pub(crate) image: Option<String>,
    pub(crate) environment: Environment,
    pub(crate) mounts: Mounts,
    /// The words of `entrypoint` and `command`.
    pub(crate) command: Vec<String>,
    /// The names under which other containers reach it.
    pub(crate) host_names: Vec<String>,
    /// Whether `network_mode`, `extra_hosts` or `links` change where a host name leads.
    pub(crate) has_custom_network: bool,
    /// The targets of read-only mounts.
    pub(crate) read_only: Vec<String>,
    /// Parts of the description that are not read.
    pub(crate) unread: Vec<String>,
}

impl Service {
    /// Where a variable is set, or would be.
    pub(crate) fn setting(&self, name: &str) -> Setting {
        let variable = self.environment.variables.get(name);
        Setting {
            name: name.to_owned(),
            file: variable.map_or(&self.file, |one| &one.file).clone(),
            line: variable.map(|one| one.line),
            service: self.name.clone(),
            is_property: false,
        }
    }

    /// Whether something else runs than the unchanged scripts of the image.
    pub(crate) fn has_custom_command(&self) -> bool {
        const SCRIPTS: [&str; 3] = [
            "/etc/kafka/docker",
            "/etc/confluent/docker",
            "/opt/bitnami/scripts",
        ];
        let is_script = |path: &String| {
            SCRIPTS.iter().any(|dir| path.starts_with(dir)) && !path.contains(".properties")
        };
        !self.command.iter().all(is_script) || self.mounts.0.keys().any(is_script)
    }
}

//! [`Service`]: the definition of one container, from a Compose file or an environment file.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use disk::path;

use super::image::Image;
use super::mounts::Mount;
use super::variables::Environment;
use crate::input::given::setting::Setting;

/// A service of a Compose file. If the input is an environment file, only `file` and `environment` are set.
#[derive(Clone, Debug, Default)]
pub(crate) struct Service {
    pub(crate) file: String,
    pub(crate) name: Option<String>,
    pub(crate) image: Option<String>,
    pub(crate) environment: Environment,
    /// The mounts, by their normalized paths in the container.
    pub(crate) mounts: BTreeMap<String, Mount>,
    pub(crate) read_only_targets: BTreeSet<String>,
    pub(crate) has_read_only_root: bool,
    /// Replaces the user of the image.
    pub(crate) user: Option<String>,
    pub(crate) working_dir: Option<String>,
    pub(crate) entrypoint: Option<Vec<String>>,
    pub(crate) command: Vec<String>,
    /// The number of containers, if the file sets it.
    pub(crate) replicas: Option<u32>,
    /// Whether the service belongs only to inactive profiles.
    pub(crate) is_disabled: bool,
    /// The host names of the service that are valid on all of its networks.
    pub(crate) host_names: Vec<String>,
    /// The names and aliases of all services in the Compose project, including those that do not run Kafka.
    pub(crate) project_hosts: Arc<BTreeSet<String>>,
    /// The service's network-specific aliases and addresses, keyed by Docker network name.
    pub(crate) networks: BTreeMap<String, Vec<String>>,
    /// Whether keys such as `network_mode` and `extra_hosts` change how host names resolve.
    pub(crate) has_custom_network: bool,
    /// The published host ports, as `[ADDRESS:]PORT/PROTOCOL`.
    pub(crate) published_ports: BTreeSet<String>,
    /// Parts of the definition that kraftsim does not interpret.
    pub(crate) unsupported: Vec<String>,
}

/// What a container runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Startup {
    /// The unchanged scripts of the image.
    Image,
    /// Custom commands, followed by the image's unchanged scripts.
    Wrapped,
    /// Any other command, or scripts that a mount replaces.
    Custom,
}

impl Service {
    /// The source location of a variable. The line is `None` if the variable is not set.
    pub(crate) fn setting(&self, name: &str) -> Setting {
        let variable = self.environment.variables.get(name);
        Setting {
            name: name.to_owned(),
            file: variable
                .map_or(&self.file, |variable| &variable.file)
                .clone(),
            line: variable.map(|variable| variable.line),
            service: self.name.clone(),
            is_property: false,
        }
    }

    /// The words of `entrypoint` and `command`, including those of a script for `sh -c`.
    pub(crate) fn command_words(&self) -> Vec<&str> {
        let arguments = self.entrypoint.iter().flatten().chain(&self.command);
        let words = arguments.flat_map(|argument| {
            argument.split(|ch: char| ch.is_whitespace() || ";&".contains(ch))
        });
        let words = words.map(|word| word.trim_matches(['"', '\'']));
        words.filter(|word| !word.is_empty()).collect()
    }

    pub(crate) fn startup(&self, image: Image) -> Startup {
        let (words, scripts) = (self.command_words(), image.scripts());
        let is_image_script = |word: &str| {
            scripts
                .iter()
                .any(|script| word.starts_with(path::parent(script).trim_end_matches("/kafka")))
                && !word.contains(".properties")
        };
        // Overriding `entrypoint` replaces all scripts of the image; overriding only `command` replaces just the last one.
        let default_words = match self.entrypoint {
            Some(_) => scripts,
            None => &scripts[scripts.len().saturating_sub(1)..],
        };
        let mut invoked_scripts = words.clone();
        invoked_scripts.retain(|word| is_image_script(word));
        if self.mounts.keys().any(|target| is_image_script(target)) {
            Startup::Custom
        } else if words.is_empty() && default_words.len() < 2 || words == default_words {
            Startup::Image
        } else if !invoked_scripts.is_empty()
            && (invoked_scripts == scripts || invoked_scripts == default_words)
            && !words.iter().any(|word| word.contains("kafka-storage"))
        {
            Startup::Wrapped
        } else {
            Startup::Custom
        }
    }

    /// The target (mount point) of the innermost mount that contains a path of the container, and the rest of that path.
    pub(crate) fn mount_point(&self, container_path: &str) -> Option<(&String, String)> {
        let absolute = path::normalize(&match &self.working_dir {
            _ if container_path.starts_with('/') => container_path.to_owned(),
            dir => path::join(dir.as_deref().unwrap_or("/"), container_path),
        });
        self.mounts.keys().rev().find_map(|target| {
            let rest = absolute.strip_prefix(target)?;
            (rest.is_empty() || rest.starts_with('/')).then(|| (target, rest.to_owned()))
        })
    }

    /// Where a path of the container is stored; `None` if no mount contains it.
    pub(crate) fn locate(&self, container_path: &str) -> Option<Mount> {
        let (target, rest) = self.mount_point(container_path)?;
        Some(match &self.mounts[target] {
            Mount::Bind(source) => Mount::Bind(format!("{source}{rest}")),
            Mount::Volume { name, path } => Mount::Volume {
                name: name.clone(),
                path: path::clean(&format!("{path}{rest}")),
            },
            other => other.clone(),
        })
    }

    /// The path on the host, if it is bind-mounted.
    pub(crate) fn host_path(&self, container_path: &str) -> Option<String> {
        self.locate(container_path)?.host_path().map(str::to_owned)
    }

    /// The target of the read-only mount that contains a path, or `/` for a read-only container.
    pub(crate) fn read_only_mount(&self, container_path: &str) -> Option<&str> {
        match self.mount_point(container_path) {
            Some((target, _)) => self.read_only_targets.get(target).map(String::as_str),
            None => self.has_read_only_root.then_some("/"),
        }
    }

    /// Whether `host` is a name of the service on any network.
    pub(crate) fn has_host_name(&self, host: &str) -> bool {
        self.names().any(|name| name.eq_ignore_ascii_case(host))
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &String> {
        self.host_names
            .iter()
            .chain(self.networks.values().flatten())
    }

    /// Whether `host` is a name of this service on a network that the service shares with `client`.
    pub(crate) fn is_reachable_from(&self, client: &Service, host: &str) -> bool {
        let shared = self
            .networks
            .iter()
            .filter(|(name, _)| client.networks.contains_key(*name));
        let mut names = shared.flat_map(|(_, aliases)| aliases.iter().chain(&self.host_names));
        names.any(|name| name.eq_ignore_ascii_case(host))
    }
}

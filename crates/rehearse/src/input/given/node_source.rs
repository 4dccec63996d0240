//! The configuration of one node, as the user wrote it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use files::misplaced_secret::{has_secret_key, masked_name};
use itertools::chain;
use records::NodeId;
use releases::is_known_key;
use terminal::Diagnosis;

use super::collect_format::CollectArchive;
use super::container::image::Image;
use super::container::mounts::Mount;
use super::container::service::{Service, Startup};
use super::container::{bitnami, properties};
use super::node_properties::NodeProperties;
use super::not_checked::UncheckedInput;
use super::setting::Setting;
use crate::input::config_file::read_referenced_file;
use crate::lists::non_empty;

/// Properties that are not yet validated against a Kafka release, and where they came from.
#[derive(Clone, Debug, Default)]
pub(super) struct NodeSource {
    /// The input file, as passed on the command line.
    pub(super) file: String,
    pub(super) properties: NodeProperties,
    pub(super) container: Option<Container>,
    /// The `collect` archive from which the properties were read, if any.
    pub(super) archive: Option<Arc<CollectArchive>>,
    /// Whether JAAS passwords must be replaced by checksums, to be comparable with those of nodes from `collect` archives.
    pub(super) hashes_jaas_passwords: bool,
    pub(super) notes: Vec<String>,
    /// Describes the first invisible character in `file`, which may explain an error.
    pub(super) invisible: Option<String>,
    pub(super) not_checked: Vec<UncheckedInput>,
    /// Why a config provider would fail if the node ran on this machine.
    pub(super) local_provider_error: Option<Diagnosis>,
    pub(super) participation: Participation,
    /// The cluster id for `kafka-storage format`. It overrides the container image's cluster id variable.
    pub(super) cluster_id: Option<String>,
    /// Set if the node is a part of a new cluster, and no container formats it.
    pub(super) new_node: Option<NewNode>,
    /// The command with which the path formats the node before the first start.
    pub(super) format: Option<scenario::action::Format>,
}

/// How `--new-cluster` formats a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum NewNode {
    /// With the initial voters, if it is a controller of a dynamic quorum.
    Initial {
        /// The argument of `--initial-controllers`.
        voters: String,
        /// Whether that lists all given controllers.
        has_all: bool,
    },
    /// As no voter, because a step adds it.
    Added,
    /// Not at all, because a step does.
    Unformatted,
}

/// Whether a node defined in a file takes part in the simulation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Participation {
    #[default]
    Always,
    /// A broker-only service, which is simulated only with `--data`, `--unformatted` or `--new-cluster`.
    OnRequest,
    /// A service with no replicas, or outside the active Compose profiles, which is never simulated.
    NoContainer,
}

/// A container's definition, with the Docker image that determines how its variables become properties.
#[derive(Clone, Debug)]
pub(super) struct Container {
    pub(super) service: Service,
    pub(super) image: Image,
    /// Whether the image's own entry point runs.
    pub(super) runs_entry_point: bool,
}

impl Container {
    pub(super) fn startup(&self) -> Startup {
        self.service.startup(self.image)
    }
    /// The variable from which the image takes the cluster id, with its value.
    pub(super) fn cluster_id(&self) -> Option<(&'static str, &str)> {
        let mut names = self.image.cluster_id_variables().iter();
        names.find_map(|name| Some((*name, self.service.environment.get(name)?)))
    }
}

impl NodeSource {
    pub(super) fn node_id(&self) -> Option<NodeId> {
        let id = self.properties.get("node.id")?;
        id.trim().parse().ok().map(NodeId)
    }

    pub(super) fn container_cluster_id(&self) -> Option<&str> {
        Some(self.container.as_ref()?.cluster_id()?.1)
    }

    pub(super) fn from_archive(file: &str) -> Result<Self, Diagnosis> {
        let archive = CollectArchive::open(file)?;
        Ok(NodeSource {
            file: file.to_owned(),
            properties: archive.properties(),
            archive: Some(Arc::new(archive)),
            ..NodeSource::default()
        })
    }

    /// Whether a line of the node's properties file ends with a backslash.
    pub(super) fn has_continuations(&self, file: &str) -> bool {
        match &self.archive {
            Some(archive) => archive.configuration.has_continuations,
            None => read_referenced_file(file)
                .unwrap_or_default()
                .windows(2)
                .any(|pair| matches!(pair, [b'\\', b'\n' | b'\r'])),
        }
    }

    pub(super) fn from_properties(file: &str) -> Result<Self, Diagnosis> {
        let properties = NodeProperties::read(file)?;
        let mut notes = properties.notes.clone();
        let variables = properties
            .settings()
            .filter(|(key, _)| key.starts_with("KAFKA_") || *key == "export");
        let ignored = |(_, setting)| {
            format!("Kafka ignores {setting}: this is a properties file, not an environment")
        };
        notes.extend(variables.map(ignored));
        Ok(NodeSource {
            file: file.to_owned(),
            notes,
            properties,
            ..NodeSource::default()
        })
    }

    /// Applies the rules of `image_override`, or else of the image that the service specifies or that its variables suggest.
    pub(super) fn from_service(
        mut service: Service,
        image_override: Option<Image>,
    ) -> Result<Self, Diagnosis> {
        let known_image = image_override.or_else(|| Image::from_reference(service.image.as_ref()?));
        let image = known_image.unwrap_or_else(|| Image::from_environment(&service.environment));
        // If the image name is an unresolved variable, assume the image that the environment suggests.
        let is_name_unresolved = matches!(&service.image, Some(name) if name.starts_with("${"));
        let is_unknown_image =
            image == Image::Other || known_image.is_none() && service.name.is_some();
        let startup = service.startup(image);
        let runs_entry_point = startup != Startup::Custom
            && (!is_unknown_image || is_name_unresolved && image != Image::Other);
        if service.name.is_some() && (runs_entry_point || !is_unknown_image) {
            apply_image_defaults(&mut service, image);
        }
        let environment = &service.environment;
        let properties = properties::for_service(&service, image)?;
        let mut notes = vec![match (known_image, image.name()) {
            (Some(Image::Other), _) => {
                "the variables are read without the defaults of any image".to_owned()
            }
            (Some(_), name) => format!("the variables are read with the rules of the image {name}"),
            (None, name) => format!(
                "the variables are read with the rules of the image {name}; --image chooses another"
            ),
        }];
        notes.extend(environment.notes.iter().chain(&properties.notes).cloned());
        let misplaced = properties.settings().filter(|(key, setting)| {
            key.starts_with("cfg.") && setting.name.starts_with(bitnami::PREFIX)
        });
        notes.extend(
            misplaced.map(|(_, setting)| format!("{setting} has no effect in {}", image.name())),
        );

        let mut not_checked = Vec::new();
        if startup != Startup::Image {
            not_checked.extend(service.name.clone().map(UncheckedInput::CustomCommand));
        }
        if is_unknown_image {
            let image = service
                .image
                .clone()
                .unwrap_or_else(|| format!("of {}", service.file));
            not_checked.push(UncheckedInput::UnknownImage { image });
        }
        let unused = unused_variables(&service, image, &properties);
        not_checked.extend(chain!(
            non_empty(environment.unset.clone()).map(UncheckedInput::UnsetVariables),
            non_empty(unused).map(UncheckedInput::ImageVariables),
            non_empty(service.unsupported.clone()).map(UncheckedInput::ComposeParts),
        ));
        Ok(NodeSource {
            file: service.file.clone(),
            properties,
            container: Some(Container {
                service,
                image,
                runs_entry_point,
            }),
            notes,
            not_checked,
            ..NodeSource::default()
        })
    }

    pub(super) fn service(&self) -> Option<&Service> {
        self.container.as_ref().map(|container| &container.service)
    }

    pub(super) fn compose_service(&self) -> Option<&Service> {
        self.service().filter(|service| service.name.is_some())
    }

    pub(super) fn container_with_entry_point(&self) -> Option<&Container> {
        self.container
            .as_ref()
            .filter(|container| container.runs_entry_point)
    }

    pub(super) fn entry_point_image(&self) -> Option<Image> {
        Some(self.container_with_entry_point()?.image)
    }

    /// Whether an unknown command or entry point might format the directories before Kafka starts. `false` if `self.cluster_id` is set.
    pub(super) fn may_format_storage(&self) -> bool {
        self.container.as_ref().is_some_and(|container| {
            let words = container.service.command_words();
            let runs_kafka_directly = words
                .first()
                .is_some_and(|word| word.contains("kafka-server-start"));
            !container.runs_entry_point
                && container.image != Image::Other
                && !runs_kafka_directly
                && self.cluster_id.is_none()
        })
    }

    /// Whether no cluster id is given, and a command that runs before the image's scripts may export one.
    pub(super) fn may_get_cluster_id_from_command(&self) -> bool {
        self.container_with_entry_point().is_some_and(|container| {
            container.startup() == Startup::Wrapped
                && container.cluster_id().is_none()
                && self.cluster_id.is_none()
        })
    }

    /// The mounts of the node's container, by their targets.
    pub(super) fn mounts(&self) -> BTreeMap<String, Mount> {
        self.service()
            .map_or_default(|service| service.mounts.clone())
    }

    /// The mount behind a path of the node's container; `None` without a container, or if no mount contains the path.
    pub(super) fn mount(&self, path: &str) -> Option<Mount> {
        self.service()?.locate(path)
    }

    /// Where a path of the node is stored. It is assumed to be on the host unless the node comes from a Compose file.
    pub(super) fn storage_of(&self, path: &str) -> Mount {
        self.mount(path)
            .unwrap_or_else(|| match self.compose_service() {
                Some(_) => Mount::Container,
                None => Mount::Bind(path.to_owned()),
            })
    }

    /// Warns about the log directories that may be lost when the container is replaced, or whose location is unknown.
    pub(super) fn directory_warnings(&self, dirs: &[String]) -> Vec<UncheckedInput> {
        let (mut warnings, mut parts) = (Vec::new(), Vec::new());
        for dir in dirs.iter().cloned() {
            let mount = self.storage_of(&dir);
            if mount == Mount::Tmpfs {
                parts.push(format!("the tmpfs of {dir}, which every restart empties"));
            }
            match mount {
                Mount::Container | Mount::Tmpfs => warnings.push(UncheckedInput::NoVolume { dir }),
                Mount::Anonymous => warnings.push(UncheckedInput::AnonymousVolume { dir }),
                _ => {}
            }
        }
        // The default working directory is known only for Apache's image, where it is `/`.
        if let Some(Container { service, image, .. }) = &self.container
            && *image != Image::Apache
            && service.name.is_some()
            && service.working_dir.is_none()
        {
            for dir in dirs.iter().filter(|dir| !dir.starts_with('/')) {
                parts.push(format!("the `working_dir` to which {dir} is relative"));
            }
        }
        let unverified = |part| UncheckedInput::ComposeParts(vec![part]);
        warnings.extend(parts.into_iter().map(unverified));
        warnings
    }

    pub(super) fn host_path(&self, path: &str) -> String {
        let mounted = self.service().and_then(|service| service.host_path(path));
        mounted.unwrap_or_else(|| path.to_owned())
    }

    pub(super) fn setting(&self, key: &str) -> Setting {
        let properties = &self.properties;
        match (properties.setting(key), &properties.file, &self.container) {
            (Some(setting), ..) => setting.clone(),
            (None, None, Some(container)) => {
                container.service.setting(&container.image.variable(key))
            }
            (None, file, _) => Setting::property(key, file.as_ref().unwrap_or(&self.file), None),
        }
    }
}

/// Adds the volumes that the image declares, and marks the inputs of its entry point that kraftsim cannot read as unsupported.
fn apply_image_defaults(service: &mut Service, image: Image) {
    for target in image.volumes() {
        let mount = service.mounts.entry((*target).to_owned());
        mount.or_insert(Mount::Anonymous);
    }
    // Bitnami's usual data volume also covers this path but rarely has the file, so only a config volume is reported.
    if let Some(file) = image.mounted_config_path()
        && let Some(Mount::Volume { .. }) = service.locate(file)
        && let Some((target, _)) = service.mount_point(file)
        && target.contains("config")
    {
        service
            .unsupported
            .push(format!("{file} in a Docker volume"));
    }
    if image == Image::Bitnami {
        let names = service.environment.variables.keys();
        let commands =
            names.filter(|name| name.starts_with("KAFKA_") && name.ends_with("_COMMAND"));
        service
            .unsupported
            .extend(commands.map(|name| masked_name(name)));
    }
}

/// The variables that map to no Kafka property, with `KAFKA_*` names first. Names that may be part of a secret are masked.
fn unused_variables(service: &Service, image: Image, properties: &NodeProperties) -> Vec<String> {
    let used = properties.settings().filter(|(key, _)| is_known_key(key));
    let mut used: BTreeSet<&str> = used.map(|(_, setting)| setting.name.as_str()).collect();
    used.extend(image.cluster_id_variables());
    let names = service.environment.variables.keys();
    let has_secret = has_secret_key(names.clone().map(String::as_str));
    let is_conventional_name =
        |name: &str| name.contains('_') && !name.contains(char::is_lowercase);
    let printable = |name: &String| match masked_name(name) {
        name if has_secret && !is_conventional_name(&name) => "***".to_owned(),
        name => name,
    };
    let unused = names.filter(|name| !used.contains(name.as_str()));
    let mut names: Vec<String> = unused.map(printable).collect();
    names.sort_by_key(|name| !name.starts_with("KAFKA_"));
    names
}

//! What the entry point of an image does before it starts Kafka: it checks variables, and formats the directories.
//!
//! Apache: `4.4:docker/resources/common-scripts/configure`, `4.4:docker/jvm/launch`. Confluent: `configure` and
//! `ensure` in `confluentinc/kafka-images`. Bitnami: `libkafka.sh` in `bitnami/containers`.

use std::fmt;

use config::ServerConfig;
use config::meta_properties::{self, MetaProperties};
use determinism::Rng;
use disk::{Disk as _, path};
use storage_tool::{AlreadyFormatted, Draws as _, FormatRequest, QuorumFlag, SeededDraws, plan};
use world::SimDisk;

use super::container::bitnami;
use super::container::image::Image;
use super::node_source::{Container, NodeSource};
use super::not_checked::NotChecked;
use super::setting::Setting;

/// Why a container exits before Kafka starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EntryPointExit {
    image: Image,
    cause: Box<Cause>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Cause {
    ControllerAdvertises(Setting),
    Deprecated(Setting),
    Missing(Setting),
    OtherClusterId {
        setting: Setting,
        given: String,
        stored: String,
    },
    DynamicQuorum(Setting),
    FormatFails(String),
    /// The target of the mount that holds the metadata log.
    ReadOnly(String),
}

impl EntryPointExit {
    /// A stable name for JSON.
    pub fn name(&self) -> &'static str {
        match *self.cause {
            Cause::ControllerAdvertises(_) => "image-refuses-advertised-listeners",
            Cause::Deprecated(_) => "image-refuses-variable",
            Cause::Missing(_) => "image-requires-variable",
            Cause::OtherClusterId { .. } => "image-has-other-cluster-id",
            Cause::DynamicQuorum(_) => "image-requires-static-voters",
            Cause::FormatFails(_) => "image-cannot-format",
            Cause::ReadOnly(_) => "read-only-volume",
        }
    }

    /// The change that lets the container start.
    pub fn advice(&self) -> String {
        match &*self.cause {
            Cause::ControllerAdvertises(setting) | Cause::Deprecated(setting) => {
                format!("remove {setting}")
            }
            Cause::ReadOnly(target) => format!("mount {target} without `ro` or `read_only`"),
            Cause::Missing(setting) => format!("set {setting}"),
            Cause::OtherClusterId {
                setting, stored, ..
            } => format!("set {setting} to {stored}"),
            Cause::DynamicQuorum(setting) => {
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
        write!(
            f,
            "the entry point of {} exits with status 1: ",
            self.image.name()
        )?;
        match &*self.cause {
            Cause::ControllerAdvertises(setting) => {
                write!(f, "it refuses {} on a controller", setting.name)
            }
            Cause::Deprecated(setting) => write!(f, "it refuses {}", setting.name),
            Cause::Missing(setting) => {
                write!(f, "it requires {} for this configuration", setting.name)
            }
            Cause::OtherClusterId {
                setting,
                given,
                stored,
            } => {
                write!(
                    f,
                    "{} is {given}, but meta.properties has the cluster id {stored}",
                    setting.name
                )
            }
            Cause::DynamicQuorum(_) => {
                f.write_str("its `kafka-storage format` requires controller.quorum.voters")
            }
            Cause::ReadOnly(target) => write!(
                f,
                "Kafka cannot write its metadata log, because {target} is mounted read-only"
            ),
            Cause::FormatFails(why) => write!(f, "its `kafka-storage format` fails: {why}"),
        }
    }
}

/// Runs the entry point of the node's image, if it has one, on the copy of its directories.
pub(super) fn run(
    source: &mut NodeSource,
    config: &ServerConfig,
    disk: &mut SimDisk,
    clock_ms: i64,
) -> Option<EntryPointExit> {
    let container = source.container.as_ref()?;
    let exit = |cause| EntryPointExit {
        image: container.image,
        cause: Box::new(cause),
    };
    let target = container.service.mounts.target(&config.metadata_log_dir);
    if let Some(target) = target.filter(|target| container.service.read_only.contains(target)) {
        return Some(exit(Cause::ReadOnly(target.clone())));
    }
    if !container.runs_entry_point {
        return None;
    }
    let mut storage = Storage {
        container,
        config,
        disk,
        draws: SeededDraws::new(Rng::from_seed(config.node_id.0 as u64), clock_ms),
        notes: &mut source.notes,
        not_checked: &mut source.not_checked,
    };
    let cause = refused_variable(container, config)
        .or_else(|| storage.format().err().map(|cause| *cause))?;
    Some(exit(cause))
}

fn refused_variable(container: &Container, config: &ServerConfig) -> Option<Cause> {
    const ADVERTISED: &str = "KAFKA_ADVERTISED_LISTENERS";
    let Container { service, image, .. } = container;
    if *image == Image::Bitnami {
        return None;
    }
    let get = |name: &str| service.environment.get(name);
    let is_controller = get("KAFKA_PROCESS_ROLES") == Some("controller");
    let advertised = get(ADVERTISED).unwrap_or_default();
    if is_controller && !advertised.is_empty() {
        return Some(Cause::ControllerAdvertises(service.setting(ADVERTISED)));
    }
    let mut required = Vec::new();
    if *image == Image::Confluent {
        let deprecated = [
            "KAFKA_ADVERTISED_PORT",
            "KAFKA_ADVERTISED_HOST",
            "KAFKA_HOST",
            "KAFKA_PORT",
        ];
        if let Some(name) = deprecated.into_iter().find(|name| get(name).is_some()) {
            return Some(Cause::Deprecated(service.setting(name)));
        }
        required.push("CLUSTER_ID");
        required.extend((!is_controller).then_some(ADVERTISED));
    }
    // The scripts go by the names of the listeners, not by their protocols.
    if advertised.contains("SSL://") {
        required.extend([
            "KAFKA_SSL_KEYSTORE_FILENAME",
            "KAFKA_SSL_KEY_CREDENTIALS",
            "KAFKA_SSL_KEYSTORE_CREDENTIALS",
        ]);
        if matches!(get("KAFKA_SSL_CLIENT_AUTH"), Some("required" | "requested")) {
            required.extend([
                "KAFKA_SSL_TRUSTSTORE_FILENAME",
                "KAFKA_SSL_TRUSTSTORE_CREDENTIALS",
            ]);
        }
    }
    required.extend(advertised.contains("SASL_").then_some("KAFKA_OPTS"));
    let is_missing =
        |name: &&str| get(name).is_none() && !service.environment.unset.contains(*name);
    if let Some(name) = required.into_iter().find(is_missing) {
        return Some(Cause::Missing(service.setting(name)));
    }
    // The tool asks for a quorum flag before it looks at the directories (4.4:core/…/tools/StorageTool.scala).
    let voters = service.setting("KAFKA_CONTROLLER_QUORUM_VOTERS");
    config
        .quorum_voters
        .is_empty()
        .then_some(Cause::DynamicQuorum(voters))
}

/// The call of `kafka-storage format` that precedes every start.
struct Storage<'a> {
    container: &'a Container,
    config: &'a ServerConfig,
    disk: &'a mut SimDisk,
    draws: SeededDraws,
    notes: &'a mut Vec<String>,
    not_checked: &'a mut Vec<NotChecked>,
}

impl Storage<'_> {
    fn format(&mut self) -> Result<(), Box<Cause>> {
        let Container { service, image, .. } = self.container;
        if *image == Image::Bitnami {
            self.not_checked.push(NotChecked::ImageChecks {
                image: image.name(),
            });
            if matches!(
                service.environment.get("KAFKA_SKIP_KRAFT_STORAGE_INIT"),
                Some("true" | "yes" | "1")
            ) {
                return Ok(());
            }
        }
        // Reading counts as an operation of the simulated disk.
        let mut disk = self.disk.clone();
        let dirs = self.config.all_directories();
        let stored: Vec<(&str, Option<String>)> = dirs
            .iter()
            .filter_map(|dir| {
                let file = path::join(dir, meta_properties::FILE_NAME);
                let meta = MetaProperties::parse(&file, &disk.read(&file).ok()?);
                Some((dir.as_str(), meta.ok().and_then(|meta| meta.cluster_id)))
            })
            .collect();
        let mut request = FormatRequest::new(self.cluster_id(&stored)?);
        if stored.len() == dirs.len() || !stored.is_empty() && *image != Image::Bitnami {
            return Ok(());
        }
        request.already_formatted = AlreadyFormatted::Skipped;
        if self.config.quorum_voters.is_empty() {
            let initial = service
                .environment
                .get("KAFKA_INITIAL_CONTROLLERS")
                .map(str::to_owned);
            request.quorum = initial.map_or(QuorumFlag::Standalone, QuorumFlag::InitialControllers);
        }
        let release = self.config.release;
        let fails = |error: &dyn fmt::Display| Box::new(Cause::FormatFails(error.to_string()));
        let plan = plan(
            &release.rules(),
            self.config,
            &request,
            &mut disk,
            &mut self.draws,
        )
        .map_err(|error| fails(&error))?;
        plan.write(self.disk, &mut self.draws)
            .map_err(|error| fails(&error))?;
        self.disk.settle();
        for directory in &plan.directories {
            self.notes.push(format!(
                "node {}: {} is not formatted, so the entry point of {} formats it as a new directory of {release}",
                self.config.node_id,
                directory.path,
                image.name()
            ));
        }
        Ok(())
    }

    /// The id that the entry point passes to the tool. `stored` has the id of each formatted directory.
    fn cluster_id(&mut self, stored: &[(&str, Option<String>)]) -> Result<String, Box<Cause>> {
        let Container { service, image, .. } = self.container;
        let mut ids = stored
            .iter()
            .filter_map(|(dir, id)| Some((*dir, id.clone()?)));
        let is_adopted =
            |dir: &str| *image == Image::Bitnami && path::clean(dir) == bitnami::DATA_DIR;
        if let Some((_, id)) = ids.clone().find(|(dir, _)| is_adopted(dir)) {
            return Ok(id);
        }
        let names = image.cluster_id_variables();
        let given = names
            .iter()
            .find_map(|name| Some((*name, service.environment.get(name)?)));
        let default = match image {
            Image::Apache => Some("5L6g3nShT-eMCtK--X86sw"),
            Image::ConfluentLocal => Some("4L6g3nShT-eMCtK--X86sw"),
            _ => None,
        };
        match (given, ids.next()) {
            (Some((name, given)), Some((_, stored)))
                if !given.contains("${") && given != stored =>
            {
                let (setting, given) = (service.setting(name), given.to_owned());
                Err(Box::new(Cause::OtherClusterId {
                    setting,
                    given,
                    stored,
                }))
            }
            // The id is often passed separately, so its absence proves nothing.
            (given, Some((_, stored))) => {
                if given.map(|(_, id)| id).or(default) != Some(&stored) {
                    self.not_checked.push(NotChecked::ClusterId {
                        variable: names[0],
                        stored: stored.clone(),
                    });
                }
                Ok(stored)
            }
            (Some((_, given)), None) => Ok(given.to_owned()),
            (None, None) => {
                Ok(default.map_or_else(|| self.draws.directory_id("").to_string(), str::to_owned))
            }
        }
    }
}

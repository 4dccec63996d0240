//! Simulates the steps that a container's entry point or a start script runs before Kafka: validation and storage formatting.
//!
//! Apache: `4.4:docker/resources/common-scripts/configure`, `4.4:docker/jvm/launch`. Confluent: `configure` and
//! `ensure` in `confluentinc/kafka-images`. Bitnami: `libkafka.sh` in `bitnami/containers`.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use config::{ProcessRole, ServerConfig, meta_properties};
use disk::path;
use world::SimDisk;

use super::container::image::Image;
use super::container::mounts::Mount;
use super::container::service::{Service, Startup};
use super::entry_point_exit::Exit;
use super::node_source::{Container, NodeSource};
use super::not_checked::UncheckedInput;
use super::storage;
use crate::lists::non_empty;

const ADVERTISED: &str = "KAFKA_ADVERTISED_LISTENERS";

/// Runs the entry point or the start script of the node, if it has one, on the simulated disk.
pub(super) fn run(
    source: &mut NodeSource,
    config: &ServerConfig,
    disk: &mut SimDisk,
    clock_ms: i64,
) -> Result<(), Exit> {
    if let Some(container) = &source.container {
        let mut parts = Vec::new();
        check_writable_paths(container, config, &mut parts)?;
        if container.runs_entry_point && container.image != Image::Bitnami {
            check_variables(container, config, source.cluster_id.as_deref(), &mut parts)?;
        }
        let not_checked = &mut source.not_checked;
        not_checked.extend(unwritable_mounts(container, config));
        not_checked.extend(non_empty(parts).map(UncheckedInput::ComposeParts));
    }
    storage::format(source, config, disk, clock_ms)
}

/// Finds a path that must be writable but is read-only. Other possible effects of read-only mounts are added to `unchecked`.
fn check_writable_paths(
    container: &Container,
    config: &ServerConfig,
    unchecked: &mut Vec<String>,
) -> Result<(), Exit> {
    let Container { service, image, .. } = container;
    let mut written_paths = Vec::new();
    if container.runs_entry_point
        && let Some(file) = image.generated_config_path()
    {
        written_paths.extend([path::parent(file), file]);
        if matches!(image, Image::Confluent | Image::ConfluentLocal) {
            let data_dirs = service.environment.get("KAFKA_DATA_DIRS");
            written_paths.push(data_dirs.unwrap_or("/var/lib/kafka/data"));
        }
    }
    written_paths.push(&config.metadata_log_dir);
    let read_only_dirs = config
        .log_dirs
        .iter()
        .filter(|dir| service.read_only_mount(dir).is_some());
    unchecked.extend(read_only_dirs.map(|dir| format!("the read-only log directory {dir}")));
    unchecked.extend(service.has_read_only_root.then(|| "`read_only`".to_owned()));
    for path in written_paths {
        if let Some(target) = service.read_only_mount(path) {
            let problem =
                format!("it cannot write to {path}, because {target} is mounted read-only");
            let advice = match target {
                "/" => format!("remove `read_only` from the service, or mount a volume for {path}"),
                _ => format!("mount {target} without `ro` or `read_only`"),
            };
            return Err(Exit::new(Some(*image), &problem, advice));
        }
    }
    Ok(())
}

/// The bind-mounted directories that the image's user must format, and cannot write. A formatted one may be a copy with another owner.
fn unwritable_mounts(container: &Container, config: &ServerConfig) -> Vec<UncheckedInput> {
    let Container { service, image, .. } = container;
    let user = image
        .user()
        .filter(|_| container.runs_entry_point && service.user.is_none());
    let dirs = config.all_directories().into_iter();
    dirs.filter_map(|dir| {
        let (uid, gid) = user?;
        // Kafka creates the rest of the path, if it may write the deepest directory that exists in the mount.
        let mut existing = Path::new(&dir).ancestors().filter_map(Path::to_str);
        let (dir, metadata) = existing.find_map(|dir| {
            let dir = service.host_path(dir)?;
            fs::metadata(&dir).ok().map(|metadata| (dir, metadata))
        })?;
        let write_bit = match metadata {
            _ if metadata.uid() == uid => 0o200,
            _ if metadata.gid() == gid => 0o020,
            _ => 0o002,
        };
        let is_formatted = Path::new(&dir).join(meta_properties::FILE_NAME).exists();
        (metadata.mode() & write_bit == 0 && !is_formatted)
            .then_some(UncheckedInput::UnwritableMount { dir, uid })
    })
    .collect()
}

/// Runs the checks of Apache's and Confluent's `configure` scripts, and returns the first failure.
fn check_variables(
    container: &Container,
    config: &ServerConfig,
    cluster_id: Option<&str>,
    unchecked: &mut Vec<String>,
) -> Result<(), Exit> {
    let Container { service, image, .. } = container;
    let exit = |problem: &str, advice: &str| Err(Exit::new(Some(*image), problem, advice));
    let get = |name: &str| service.environment.get(name);
    let is_controller = get("KAFKA_PROCESS_ROLES") == Some("controller");
    let advertised = get(ADVERTISED).unwrap_or_default();
    if is_controller && !advertised.is_empty() {
        let advice = format!("remove {}", service.setting(ADVERTISED));
        return exit(&format!("it refuses {ADVERTISED} on a controller"), &advice);
    }
    let deprecated = [
        "KAFKA_ADVERTISED_PORT",
        "KAFKA_ADVERTISED_HOST",
        "KAFKA_HOST",
        "KAFKA_PORT",
    ];
    let deprecated = deprecated.into_iter().find(|name| get(name).is_some());
    if let Some(name) = deprecated.filter(|_| *image != Image::Apache) {
        let advice = format!("remove {}", service.setting(name));
        return exit(&format!("it refuses {name}"), &advice);
    }
    let file_variables = required_file_variables(service);
    let mut required = Vec::new();
    if *image == Image::Confluent {
        required.extend(cluster_id.is_none().then_some("CLUSTER_ID"));
        required.extend((!is_controller).then_some(ADVERTISED));
    }
    required.extend(file_variables);
    let has_sasl = advertised
        .split_once("SASL_")
        .is_some_and(|(_, rest)| rest.contains("://"));
    required.extend(has_sasl.then_some("KAFKA_OPTS"));
    // Skip these checks if a custom command runs first, because it may export variables and create files.
    if service.startup(*image) == Startup::Image {
        let is_missing =
            |name: &&str| get(name).is_none() && !service.environment.unset.contains(*name);
        if let Some(name) = required.into_iter().find(is_missing) {
            let problem = format!("it requires {name} for this configuration");
            return exit(&problem, &format!("set {}", service.setting(name)));
        }
        let mut names = file_variables.iter();
        if let Some(name) = names.find(|name| lacks_file(service, name, unchecked)) {
            let advice = "mount the key stores and credentials at /etc/kafka/secrets";
            return exit(&format!("no mount has the file that {name} names"), advice);
        }
    }
    // Without static voters, `kafka-storage format` needs a flag such as `--standalone` (4.4:core/…/tools/StorageTool.scala).
    if config.quorum_voters.is_empty() && config.has_role(ProcessRole::Controller) {
        let voters = service.setting("KAFKA_CONTROLLER_QUORUM_VOTERS");
        let problem = "its `kafka-storage format` requires controller.quorum.voters";
        let advice = format!(
            "set {voters}, or start Kafka with a command of your own and rehearse with --image other"
        );
        return exit(problem, &advice);
    }
    Ok(())
}

/// The variables that must name SSL key stores and credential files. The scripts require them if a listener's name ends in `SSL`.
fn required_file_variables(service: &Service) -> &'static [&'static str] {
    const VARIABLES: &[&str] = &[
        "KAFKA_SSL_KEYSTORE_FILENAME",
        "KAFKA_SSL_KEY_CREDENTIALS",
        "KAFKA_SSL_KEYSTORE_CREDENTIALS",
        "KAFKA_SSL_TRUSTSTORE_FILENAME",
        "KAFKA_SSL_TRUSTSTORE_CREDENTIALS",
    ];
    let value = |name| service.environment.get(name).unwrap_or_default();
    let client_auth = value("KAFKA_SSL_CLIENT_AUTH");
    if !value(ADVERTISED).contains("SSL://") {
        &[]
    } else if client_auth.contains("required") || client_auth.contains("requested") {
        VARIABLES
    } else {
        &VARIABLES[..3]
    }
}

/// Whether the file named by `variable` is certainly missing. A file missing from a bind mount is only added to `unchecked`, because
/// users often omit secrets when they copy a project.
fn lacks_file(service: &Service, variable: &str, unchecked: &mut Vec<String>) -> bool {
    let name = service
        .environment
        .get(variable)
        .filter(|name| !name.contains("${"));
    match name.and_then(|name| service.locate(&format!("/etc/kafka/secrets/{name}"))) {
        Some(Mount::Anonymous | Mount::Tmpfs) => service.unsupported.is_empty(),
        Some(Mount::Bind(file))
            if !Path::new(&file).exists() && Path::new(path::parent(&file)).is_dir() =>
        {
            unchecked.push(format!("the missing file of {variable}"));
            false
        }
        _ => false,
    }
}

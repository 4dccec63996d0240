//! The `server.properties` that a Docker image writes for a container.
//!
//! Apache (Kafka branch and path): `4.4:core/…/kafka/docker/KafkaDockerWrapper.scala`, `4.4:docker/resources/common-scripts/configure`.
//! Confluent: `confluentinc/kafka-images`, `{kafka,local}/include/etc/confluent/docker`.

use std::path::Path;

use config::environment;
use config::properties::Properties;
use disk::path;
use itertools::Itertools as _;
use terminal::Diagnosis;

use super::bitnami;
use super::image::Image;
use super::interpolation::{Dialect, Interpolation};
use super::service::{Service, Startup};
use crate::input::given::node_properties::NodeProperties;
use crate::input::given::setting::Setting;

/// The single-node defaults common to Apache's image (`4.4:docker/server.properties`) and `confluent-local`.
const SINGLE_NODE_DEFAULTS: [(&str, &str); 5] = [
    ("process.roles", "broker,controller"),
    ("node.id", "1"),
    ("controller.listener.names", "CONTROLLER"),
    ("inter.broker.listener.name", "PLAINTEXT"),
    ("log.dirs", "/tmp/kraft-combined-logs"),
];
const APACHE_DEFAULTS: [(&str, &str); 3] = [
    ("controller.quorum.voters", "1@localhost:9093"),
    ("listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"),
    ("advertised.listeners", "PLAINTEXT://localhost:9092"),
];
const CONFLUENT_LOCAL_DEFAULTS: [(&str, &str); 4] = [
    ("controller.quorum.voters", "1@localhost:29093"),
    (
        "listeners",
        "PLAINTEXT://localhost:29092,CONTROLLER://localhost:29093,PLAINTEXT_HOST://0.0.0.0:9092",
    ),
    (
        "advertised.listeners",
        "PLAINTEXT://localhost:29092,PLAINTEXT_HOST://localhost:9092",
    ),
    (
        "listener.security.protocol.map",
        "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT",
    ),
];

pub(crate) fn for_service(service: &Service, image: Image) -> Result<NodeProperties, Diagnosis> {
    let mut properties = match custom_config_host_path(service) {
        Some(file) => NodeProperties::read(&file)?,
        None => generate_from_environment(service, image)?,
    };
    let lookup = &|name: &str| service.environment.get(name).map(str::to_owned);
    for pair in service.command_words().windows(2) {
        if pair[0] == "--override"
            && let Some((key, value)) = pair[1].split_once('=')
        {
            let value = Interpolation::new(Dialect::Shell, lookup)
                .expand(value.trim_matches(['"', '\'']))
                .map_err(|reason| Diagnosis::new(reason).at(&service.file))?;
            let setting = service.setting(&format!("--override {key}"));
            properties.set(key, &value, Some(setting));
        }
    }
    Ok(properties)
}

/// The host path of the bind-mounted properties file that a custom command passes to `kafka-server-start`.
fn custom_config_host_path(service: &Service) -> Option<String> {
    let words = service.command_words();
    let script_and_config = words
        .windows(2)
        .find(|pair| pair[0].contains("kafka-server-start"))?;
    service.host_path(script_and_config[1])
}

fn generate_from_environment(service: &Service, image: Image) -> Result<NodeProperties, Diagnosis> {
    let mut properties = NodeProperties::default();
    let mounted_properties = match image.mounted_config_path() {
        Some(file) => read_mounted(service, file)?,
        None => None,
    };
    match image {
        Image::Apache => {
            properties = mounted_properties.unwrap_or_default();
            add_variables(service, image, &mut properties);
            add_default_listeners(service, &mut properties);
            // Setting any property disables all defaults of the image.
            if properties.iter().next().is_none() && service.startup(image) != Startup::Custom {
                match read_mounted(service, "/etc/kafka/docker/server.properties")? {
                    Some(defaults) => properties = defaults,
                    None => add_single_node_defaults(&APACHE_DEFAULTS, &mut properties),
                }
            }
        }
        Image::Confluent | Image::ConfluentLocal => {
            add_variables(service, image, &mut properties);
            if image == Image::Confluent {
                add_default_listeners(service, &mut properties);
                properties.default_to("log.dirs", "/var/lib/kafka/data");
            } else if properties.iter().next().is_some()
                || service.startup(image) != Startup::Custom
            {
                add_single_node_defaults(&CONFLUENT_LOCAL_DEFAULTS, &mut properties);
            }
        }
        Image::Bitnami => {
            if let Some(file) = mounted_properties {
                return Ok(file);
            }
            add_variables(service, image, &mut properties);
            bitnami::add_defaults(&service.environment, &mut properties);
        }
        Image::Other => add_variables(service, image, &mut properties),
    }
    Ok(properties)
}

/// Reads a properties file that is bind-mounted into the container; `None` if there is none. A missing mount source is an error.
fn read_mounted(
    service: &Service,
    container_path: &str,
) -> Result<Option<NodeProperties>, Diagnosis> {
    let must_read = |file: &String| {
        let mounts = &service.mounts;
        let mount_source_is_missing = mounts.contains_key(path::parent(container_path))
            && !Path::new(path::parent(file)).exists();
        Path::new(file).exists() || mounts.contains_key(container_path) || mount_source_is_missing
    };
    service
        .host_path(container_path)
        .filter(must_read)
        .map(|file| NodeProperties::read(&file))
        .transpose()
}

fn add_single_node_defaults(image_defaults: &[(&str, &str)], properties: &mut NodeProperties) {
    for (key, value) in SINGLE_NODE_DEFAULTS.iter().chain(image_defaults) {
        properties.default_to(key, value);
    }
}

fn add_variables(service: &Service, image: Image, properties: &mut NodeProperties) {
    let environment = &service.environment;
    let mut variables: Vec<_> = environment.variables.iter().collect();
    // Apply the `KAFKA_CFG_*` variables first, so that any other variable for the same property overrides them.
    variables.sort_by_key(|(name, _)| !name.starts_with(bitnami::PREFIX));
    let unsets_advertised = image == Image::Apache
        && environment.get("KAFKA_PROCESS_ROLES") == Some("controller")
        && environment.get("KAFKA_ADVERTISED_LISTENERS").is_none();
    for (name, variable) in variables {
        let key = match image {
            Image::Bitnami => bitnami::property_name(name),
            Image::Other => environment::property_name_in_any_image(name),
            _ => environment::property_name(name),
        };
        if let Some(key) = key.filter(|key| !(unsets_advertised && key == "advertised.listeners")) {
            add_variable(&key, &variable.value, service.setting(name), properties);
        }
    }
}

/// Sets a property from a variable. The images do not escape values, so Kafka interprets backslashes and line breaks.
fn add_variable(key: &str, value: &str, setting: Setting, properties: &mut NodeProperties) {
    let parsed_line = value
        .contains(['\\', '\n'])
        .then(|| Properties::parse("", &format!("key={value}").into()).ok());
    let parsed_line = parsed_line.flatten().unwrap_or_default();
    if parsed_line.iter().count() > 1 {
        properties.notes.push(format!(
            "{setting} has several lines, and Kafka takes only the first as its value"
        ));
    }
    let value = parsed_line.get("key").unwrap_or(value.trim_ascii_start());
    properties.set(key, value, Some(setting));
}

/// Without `KAFKA_LISTENERS`, a broker listens on all interfaces at its advertised ports.
fn add_default_listeners(service: &Service, properties: &mut NodeProperties) {
    let environment = &service.environment;
    if environment.get("KAFKA_LISTENERS").is_none()
        && environment.get("KAFKA_PROCESS_ROLES") != Some("controller")
        && let Some(advertised) = environment.get("KAFKA_ADVERTISED_LISTENERS")
    {
        let on_all_interfaces = |listener: &str| {
            let (name, address) = listener.split_once("://")?;
            Some(format!("{name}://0.0.0.0:{}", address.split_once(':')?.1))
        };
        let mut listeners = advertised
            .split(',')
            .map(|listener| on_all_interfaces(listener).unwrap_or_else(|| listener.to_owned()));
        properties.set("listeners", &listeners.join(","), None);
    }
}

//! How Bitnami's image generates properties (`bitnami/containers`: `bitnami/kafka/4.1/…/scripts/{libkafka,kafka-env}.sh`).

use super::variables::Environment;
use crate::input::given::node_properties::NodeProperties;

pub(crate) const PREFIX: &str = "KAFKA_CFG_";
pub(crate) const DATA_DIR: &str = "/bitnami/kafka/data";

/// Properties that can also be set as `KAFKA_<NAME>`, which takes precedence over `KAFKA_CFG_<NAME>`.
const ALIASED_PROPERTIES: &str = "advertised.listeners auto.create.topics.enable broker.id controller.quorum.voters \
    default.replication.factor delete.topic.enable inter.broker.listener.name listener.security.protocol.map listeners \
    log.dirs log.flush.interval.messages log.flush.interval.ms log.message.format.version log.retention.bytes \
    log.retention.hours log.segment.bytes message.max.bytes node.id num.io.threads num.network.threads num.partitions \
    num.recovery.threads.per.data.dir offsets.topic.replication.factor process.roles socket.receive.buffer.bytes \
    socket.request.max.bytes socket.send.buffer.bytes ssl.endpoint.identification.algorithm \
    transaction.state.log.min.isr transaction.state.log.replication.factor zookeeper.connect \
    zookeeper.connection.timeout.ms";

pub(super) fn property_name(variable: &str) -> Option<String> {
    let dotted = variable
        .strip_prefix("KAFKA_")?
        .to_lowercase()
        .replace('_', ".");
    if let Some(key) = dotted.strip_prefix("cfg.") {
        return Some(
            key.replace("sasl.ssl", "sasl_ssl")
                .replace("sasl.plaintext", "sasl_plaintext"),
        );
    }
    let key = match dotted.as_str() {
        "logs.dirs" => "log.dirs",
        "segment.bytes" => "log.segment.bytes",
        "max.message.bytes" => "message.max.bytes",
        key => key,
    };
    ALIASED_PROPERTIES
        .split(' ')
        .any(|aliased| aliased == key)
        .then(|| key.to_owned())
}

/// Adds the image's default log directory, quorum and controller security settings. Credentials and key stores exist only in the
/// container, so they are set to the unresolved placeholder `${image}`.
pub(super) fn add_defaults(environment: &Environment, properties: &mut NodeProperties) {
    properties.default_to("log.dirs", DATA_DIR);
    if properties.get("controller.quorum.voters").is_none() {
        properties.default_to("controller.quorum.bootstrap.servers", "localhost:9093");
    }
    let [protocols, controllers, mechanism] = [
        "listener.security.protocol.map",
        "controller.listener.names",
        "sasl.mechanism.controller.protocol",
    ]
    .map(|key| properties.get(key).unwrap_or_default().to_owned());
    for (listener, protocol) in protocols
        .split(',')
        .filter_map(|pair| pair.trim().split_once(':'))
    {
        if protocol.starts_with("SASL") {
            properties.default_to(
                "sasl.enabled.mechanisms",
                "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
            );
        }
        if !controllers.split(',').any(|name| name.trim() == listener) {
            continue;
        }
        let prefix = format!("listener.name.{}", listener.to_lowercase());
        if protocol.ends_with("SSL") {
            let default_auth = environment.get("KAFKA_TLS_CLIENT_AUTH");
            properties.default_to("ssl.client.auth", default_auth.unwrap_or("required"));
            properties.default_to("ssl.keystore.location", "${image}");
            let variable = format!("KAFKA_TLS_{}_CLIENT_AUTH", listener.to_uppercase());
            if let Some(client_auth) = environment.get(&variable) {
                properties.default_to(&format!("{prefix}.ssl.client.auth"), client_auth);
            }
        }
        if protocol.starts_with("SASL") && !mechanism.is_empty() {
            properties.default_to(&format!("{prefix}.sasl.enabled.mechanisms"), &mechanism);
            properties.default_to(
                &format!("{prefix}.{}.sasl.jaas.config", mechanism.to_lowercase()),
                "${image}",
            );
        }
    }
}

//! Determines which keys of `server.properties` can affect a run.
//!
//! A key is modelled if changing its value changes a typed field of [`ServerConfig`]. The constants below list the exceptions.

use config::preflight::{exit_causes, may_reject};
use config::{ProcessRole, ServerConfig};
use records::NodeId;
use releases::{Release, split_listener_prefix};

use super::setting::ClusterSpec;

/// Keys that have no typed field, because the model looks them up by name.
const UNTYPED_KEYS: &[&str] = &[
    "connections.max.idle.ms",
    "controlled.shutdown.enable",
    "controller.socket.timeout.ms",
    "cordoned.log.dirs",
    "initial.broker.registration.timeout.ms",
    "listener.security.protocol.map",
    "log.cleaner.max.compaction.lag.ms",
    "log.cleaner.min.compaction.lag.ms",
    TIERED_STORAGE,
    "socket.connection.setup.timeout.max.ms",
    "socket.connection.setup.timeout.ms",
    "unclean.leader.election.enable",
];

const TIERED_STORAGE: &str = "remote.log.storage.system.enable";

/// Prefixes of the defaults with which a controller validates a topic in tiered storage.
const TIERED_TOPIC_PREFIXES: &[&str] = &[
    "log.cleanup.policy",
    "log.local.retention.",
    "log.remote.copy.lag.",
    "log.retention.bytes",
    "log.retention.hours",
    "log.retention.minutes",
    "log.retention.ms",
];

/// Keys that decide whether a node with an authorizer or a secured listener admits a request.
const SECURITY_KEYS: &[&str] = &[
    "allow.everyone.if.no.acl.found",
    "early.start.listeners",
    "sasl.enabled.mechanisms",
    "sasl.jaas.config",
    "sasl.mechanism.controller.protocol",
    "ssl.client.auth",
    "super.users",
];

/// Keys that every node parses, but only a controller uses.
const CONTROLLER_KEYS: &[&str] = &[
    "auto.leader.rebalance.enable",
    "broker.session.timeout.ms",
    "default.replication.factor",
    "leader.imbalance.check.interval.seconds",
    "metadata.max.idle.interval.ms",
    "num.partitions",
    "unclean.leader.election.enable",
];

/// Keys that every node parses, but only a broker uses.
const BROKER_KEYS: &[&str] = &[
    "broker.heartbeat.interval.ms",
    "controlled.shutdown.enable",
    "cordoned.log.dirs",
    "initial.broker.registration.timeout.ms",
];

/// Prefixes of additional keys that affect a node on Kafka's jars. Such a node runs neither Kafka's network layer nor a broker.
const REAL_NODE_PREFIXES: &[&str] = &[
    "controller.quorum.",
    "delegation.token.expiry.check.",
    "eligible.leader.",
    "internal.metadata.",
    "metadata.",
    "unclean.leader.",
    "unstable.",
];

/// Whether this key can change what a node does. `previous_value` is `None` if the key was unset.
pub(super) fn is_modelled(
    spec: &ClusterSpec,
    (node, release): (NodeId, Release),
    key: &str,
    previous_value: Option<&str>,
) -> bool {
    let lines = spec.properties_of(node);
    let parse_with = |value: Option<&str>| {
        let mut lines = lines.clone();
        match value {
            Some(value) => lines.insert(key.to_owned(), value.to_owned()),
            None => lines.remove(key),
        };
        spec.parse_config(release, lines)
    };
    let value = lines.get(key).map(String::as_str);
    let (Ok(config), Ok(previous)) = (parse_with(value), parse_with(previous_value)) else {
        // The configuration is invalid with the old or the new value, so assume that the key affects startup.
        return true;
    };
    let preflight_results = |config: &ServerConfig| (exit_causes(config), may_reject(config));
    if preflight_results(&config) != preflight_results(&previous) {
        return true;
    }
    let is_controller = config.has_role(ProcessRole::Controller);
    // A broker from `start-broker` has no machine, and uses the configuration of a controller.
    let is_broker =
        config.has_role(ProcessRole::Broker) || spec.may_start_brokers && spec.brokers.is_empty();
    if CONTROLLER_KEYS.contains(&key) && !is_controller || BROKER_KEYS.contains(&key) && !is_broker
    {
        return false;
    }
    let runs_on_jars = release.runs_on_jars() && is_controller;
    let has_tiered_topics = is_controller
        && lines
            .get(TIERED_STORAGE)
            .is_some_and(|value| value.trim().eq_ignore_ascii_case("true"));
    let has_prefix = |prefixes: &[&str]| prefixes.iter().any(|prefix| key.starts_with(prefix));
    if UNTYPED_KEYS.contains(&key)
        || has_tiered_topics && has_prefix(TIERED_TOPIC_PREFIXES)
        || may_reject(&config) && SECURITY_KEYS.contains(&split_listener_prefix(key).1)
        || runs_on_jars && has_prefix(REAL_NODE_PREFIXES)
    {
        return true;
    }
    let config = typed_fields(config);
    let others =
        probe_values(value.unwrap_or("1")).filter_map(|other| parse_with(Some(&other)).ok());
    let is_required = || parse_with(None).is_err();
    std::iter::once(previous)
        .chain(others)
        .any(|other| typed_fields(other) != config)
        || is_required()
}

fn typed_fields(mut config: ServerConfig) -> ServerConfig {
    config.lines.clear();
    config
}

/// Alternative values to probe with. Comparing with the previous value is not enough if a line sets the default.
fn probe_values(value: &str) -> impl Iterator<Item = String> {
    let number = value.trim().parse::<i64>().ok().into_iter();
    let neighbours = number.flat_map(|number| [number.saturating_add(1), number.saturating_sub(1)]);
    neighbours.map(|number| number.to_string()).chain([
        "true".to_owned(),
        "false".to_owned(),
        format!("{value}0"),
    ])
}

//! Validates the constraints between properties, in Kafka's order
//! (4.4:core/src/main/scala/kafka/server/KafkaConfig.scala, `validateValues`, and the earlier checks of its
//! constructor).

use itertools::{Itertools as _, chain};
use records::feature::FeatureTable;
use releases::ConfigRules;
use releases::config::{
    InterBrokerListenerOfController, QuorumAddresses, TieredLogDirs, UnadvertisedController,
    WildcardControllerListener,
};

use super::error::{invalid_value, reject, reject_entry};
use super::listeners::{self, Listener, controller_names, inter_broker_listener, normalize_name};
use super::values::{Values, trim};
use super::{ConfigError, ProcessRole, ServerConfig, limits, quorum};

const PROTOCOL_VERSION: &str = "inter.broker.protocol.version";
const CONTROL_PLANE: &str = "control.plane.listener.name";

pub(super) fn check_early_start_listeners(
    values: &Values,
    listeners: &[Listener],
) -> Result<(), ConfigError> {
    const KEY: &str = "early.start.listeners";
    let mut names = values.text(KEY).unwrap_or("").split(',').map(trim);
    match names.find(|name| !name.is_empty() && listeners.iter().all(|known| known.name != *name)) {
        Some(name) => Err(invalid_value(KEY, name, "names of listeners")),
        None => Ok(()),
    }
}

/// Checks the group rebalance protocols: `classic` cannot be disabled, and `consumer` (KIP-848) does not work in `ZooKeeper` mode.
pub(super) fn check_rebalance_protocols(
    values: &Values,
    roles: &[ProcessRole],
) -> Result<(), ConfigError> {
    const KEY: &str = "group.coordinator.rebalance.protocols";
    let Some(protocols) = values.list(KEY) else {
        return Ok(());
    };
    let has_protocol = |name: &str| {
        protocols
            .iter()
            .any(|protocol| protocol.eq_ignore_ascii_case(name))
    };
    let is_zookeeper = roles.is_empty() && values.supports_zookeeper();
    if !has_protocol("classic") || (is_zookeeper && has_protocol("consumer")) {
        let expected = "classic among them, and consumer only where process.roles is set";
        return Err(invalid_value(KEY, &protocols.join(","), expected));
    }
    Ok(())
}

/// Checks the node id and the `ZooKeeper` settings, as releases up to 3.9 do.
pub(super) fn check_zookeeper_settings(
    values: &Values,
    features: &FeatureTable,
    roles: &[ProcessRole],
    id: i32,
) -> Result<(), ConfigError> {
    let is_migrating = values.is_enabled("zookeeper.metadata.migration.enable");
    let has_zookeeper = values.text("zookeeper.connect").is_some();
    if !roles.is_empty() {
        if id < 0 {
            return Err(ConfigError::Missing { key: "node.id" });
        }
        if let Some(version) = values.entries.get(PROTOCOL_VERSION)
            && features.metadata_version_named(trim(version)).is_none()
        {
            let expected = "a version of KRaft, 3.0-IV1 or later";
            return Err(invalid_value(PROTOCOL_VERSION, version, expected));
        }
    }
    if (roles.is_empty() || is_migrating) && !has_zookeeper {
        return Err(ConfigError::Missing {
            key: "zookeeper.connect",
        });
    }
    if !roles.is_empty() {
        return Ok(());
    }
    let generates_ids = values.is_enabled("broker.id.generation.enable");
    let max_id = values.int("reserved.broker.max.id", i32::MAX);
    let range = match (generates_ids, is_migrating) {
        (true, false) => -1..=max_id,
        (true, true) => 0..=max_id,
        (false, _) => 0..=i32::MAX,
    };
    if !range.contains(&id) {
        return reject(
            format!("broker.id={id}"),
            "it must be an id that broker.id.generation.enable and reserved.broker.max.id allow",
        );
    }
    Ok(())
}

pub(super) fn validate(config: &ServerConfig, values: &Values) -> Result<(), ConfigError> {
    let rules = values.rules;
    let is_controller = config.has_role(ProcessRole::Controller);
    let is_broker = config.has_role(ProcessRole::Broker);
    check_tiered_storage(config, values)?;
    if is_controller || is_broker {
        if rules.quorum_addresses == QuorumAddresses::StaticVoters {
            check_static_voters(config)?;
        }
        if config.quorum_voters.is_empty() && config.quorum_bootstrap_servers.is_empty() {
            return Err(ConfigError::NoQuorum);
        }
        if let Some(name) = values.text(CONTROL_PLANE) {
            normalize_name(CONTROL_PLANE, name)?;
            return reject(
                format!("{CONTROL_PLANE} is set"),
                "leave it out where process.roles is set",
            );
        }
    }
    if is_controller {
        for name in &config.controller_listener_names {
            normalize_name("controller.listener.names", name)?;
        }
        check_routable_voters(config, rules)?;
    }
    match (is_controller, is_broker) {
        (false, false) => check_zookeeper_listeners(config, values)?,
        (false, true) => check_broker_only(config, values)?,
        (true, false) => {
            check_controller_only(config, values)?;
            check_controller(config, rules)?;
        }
        (true, true) => check_controller(config, rules)?,
    }
    let advertised: Vec<&Listener> = config.advertised_broker_listeners().collect();
    if is_broker || config.process_roles.is_empty() && values.supports_zookeeper() {
        check_broker_listeners(config, values, &advertised)?;
    }
    check_routable_listeners(config, rules, &advertised)?;
    limits::check_sasl(values)?;
    limits::check_connections(values)
}

fn check_tiered_storage(config: &ServerConfig, values: &Values) -> Result<(), ConfigError> {
    const KEY: &str = "remote.log.storage.system.enable";
    if values.rules.tiered_log_dirs == TieredLogDirs::One
        && values.is_enabled(KEY)
        && config.log_dirs.len() > 1
    {
        return reject(
            format!("{KEY} is set with several log directories"),
            "keep one directory, or use Kafka 3.8 or later",
        );
    }
    Ok(())
}

/// Checks the voters and advertised listeners in a release without dynamic quorums (KIP-853; 3.8:core/…/KafkaConfig.scala).
fn check_static_voters(config: &ServerConfig) -> Result<(), ConfigError> {
    let release = config.release;
    if config.quorum_voters.is_empty() {
        return reject(
            format!(
                "{} is not set, but Kafka {release} has no dynamic quorums",
                quorum::VOTERS
            ),
            "list the controllers there, or use Kafka 3.9 or later",
        );
    }
    let Some(advertised) = &config.advertised_listeners else {
        return Ok(());
    };
    if !config.has_role(ProcessRole::Broker) {
        return reject(
            format!(
                "advertised.listeners is set for process.roles=controller, which Kafka {release} refuses"
            ),
            "leave it out before Kafka 3.9",
        );
    }
    let mut listeners = advertised.iter();
    match listeners.find(|listener| config.is_controller_listener(listener)) {
        Some(Listener { name, .. }) => reject_entry(
            "advertised.listeners",
            &format!("the controller listener {name}, which Kafka {release} refuses"),
            "leave that listener out before Kafka 3.9",
        ),
        None => Ok(()),
    }
}

fn check_routable_listeners(
    config: &ServerConfig,
    rules: &ConfigRules,
    broker_listeners: &[&Listener],
) -> Result<(), ConfigError> {
    let is_wildcard = |listener: &Listener| listener.host.as_deref() == Some("0.0.0.0");
    let controller_listeners = |rule| config.effective_advertised_controller_listeners(rule);
    let advertised = controller_listeners(UnadvertisedController::AtMachineName);
    if chain(broker_listeners.iter().copied(), &advertised).any(is_wildcard) {
        return reject(
            "a listener would be advertised at 0.0.0.0, which no one can connect to",
            "set advertised.listeners to an address that others reach",
        );
    }
    // `AsBound` keeps the bind address of a listener that is not advertised, even 0.0.0.0.
    if rules.wildcard_controller_listener == WildcardControllerListener::Refused
        && rules.quorum_addresses == QuorumAddresses::Advertised
        && let Some(Listener { name, .. }) = controller_listeners(UnadvertisedController::AsBound)
            .into_iter()
            .find(is_wildcard)
    {
        return reject(
            format!(
                "the controller listener {name} is bound to 0.0.0.0 and is not in advertised.listeners (KAFKA-18281)"
            ),
            "advertise it at an address that others reach, leave out the 0.0.0.0, or use Kafka 3.9.1 or later",
        );
    }
    Ok(())
}

/// A broker in `ZooKeeper` mode must not set `controller.listener.names`, unless it is migrating to KRaft, which requires it.
fn check_zookeeper_listeners(config: &ServerConfig, values: &Values) -> Result<(), ConfigError> {
    if values.is_enabled("zookeeper.metadata.migration.enable") {
        if config.quorum_voters.is_empty() && config.quorum_bootstrap_servers.is_empty() {
            return Err(ConfigError::NoQuorum);
        }
        return require_controller_names(config);
    }
    if !config.controller_listener_names.is_empty() && values.is_set("zookeeper.connect") {
        return reject(
            "controller.listener.names is set without process.roles",
            "leave it out, or set process.roles",
        );
    }
    Ok(())
}

fn require_controller_names(config: &ServerConfig) -> Result<(), ConfigError> {
    if config.controller_listener_names.is_empty() {
        let key = "controller.listener.names";
        return Err(ConfigError::Missing { key });
    }
    Ok(())
}

fn check_controller(config: &ServerConfig, rules: &ConfigRules) -> Result<(), ConfigError> {
    let (id, voters) = (config.node_id, &config.quorum_voters);
    if !voters.is_empty() && config.quorum_voter(id).is_none() {
        return reject(
            format!(
                "process.roles contains controller, but node {id} is not in {}={}",
                quorum::VOTERS,
                format_voter_ids(config)
            ),
            "add the node to controller.quorum.voters, or correct node.id",
        );
    }
    if config
        .effective_advertised_controller_listeners(rules.unadvertised_controller)
        .is_empty()
    {
        return reject_entry(
            "controller.listener.names",
            "no listener",
            "name at least one of listeners",
        );
    }
    let mut names = config.controller_listener_names.iter();
    if let Some(name) = names.find(|name| config.listener(name).is_none()) {
        return reject_entry(
            "controller.listener.names",
            &format!("{name}, which is not among listeners"),
            "name only listeners of this controller",
        );
    }
    Ok(())
}

/// Rejects voters at 0.0.0.0 if this node would take its advertised address from `controller.quorum.voters`.
fn check_routable_voters(config: &ServerConfig, rules: &ConfigRules) -> Result<(), ConfigError> {
    let mut advertised = config.advertised_listeners.iter().flatten();
    if rules.unadvertised_controller == UnadvertisedController::AtItsVoterAddress
        && let Some(name) = config.controller_listener_names.first()
        && advertised.all(|listener| listener.name != *name)
        && config
            .listener(name)
            .is_some_and(Listener::binds_all_interfaces)
        && config.has_wildcard_voter()
    {
        return reject_entry(
            "controller.quorum.voters",
            "0.0.0.0",
            "name an address that others reach",
        );
    }
    Ok(())
}

fn check_controller_only(config: &ServerConfig, values: &Values) -> Result<(), ConfigError> {
    let address_rule = values.rules.unadvertised_controller;
    let listeners = config.effective_advertised_controller_listeners(address_rule);
    if listeners.len() != config.listeners.len() {
        return reject_entry(
            "process.roles=controller, but listeners",
            "one that is not in controller.listener.names",
            "a controller has no listeners but those",
        );
    }
    if values.rules.inter_broker_listener_of_controller
        == InterBrokerListenerOfController::NoControllerListener
        && values.text("inter.broker.listener.name").is_some()
        && let (name, _) = inter_broker_listener(values)?
        && config.controller_listener_names.contains(&name)
    {
        return reject(
            format!("inter.broker.listener.name={name} is in controller.listener.names"),
            "leave it out where process.roles=controller",
        );
    }
    Ok(())
}

fn check_broker_only(config: &ServerConfig, values: &Values) -> Result<(), ConfigError> {
    let id = config.node_id;
    if config.quorum_voter(id).is_some() {
        return reject(
            format!(
                "process.roles=broker, but node {id} is in {}={}",
                quorum::VOTERS,
                format_voter_ids(config)
            ),
            "give the broker an id of its own, or add the controller role",
        );
    }
    require_controller_names(config)?;
    if config.controller_listeners().next().is_some() {
        return reject_entry(
            "process.roles=broker, but listeners",
            "one of controller.listener.names",
            "a broker does not listen as a controller",
        );
    }
    let protocols = listeners::protocols(values, &config.process_roles)?;
    for name in controller_names(values) {
        let name = normalize_name("controller.listener.names", &name)?;
        if !protocols.contains_key(&name) {
            return reject(
                format!("listener.security.protocol.map has no {name}"),
                "add the controllers' listeners to the map",
            );
        }
    }
    if values.is_enabled("controller.quorum.auto.join.enable") {
        return reject(
            "controller.quorum.auto.join.enable is set for process.roles=broker",
            "a broker does not join the voters",
        );
    }
    Ok(())
}

fn check_broker_listeners(
    config: &ServerConfig,
    values: &Values,
    advertised: &[&Listener],
) -> Result<(), ConfigError> {
    if advertised.is_empty() {
        return reject(
            "process.roles contains broker, but every listener is in controller.listener.names",
            "a broker needs a listener for brokers and clients",
        );
    }
    let (inter_broker, _) = inter_broker_listener(values)?;
    if !advertised
        .iter()
        .any(|listener| listener.name == inter_broker)
    {
        return reject(
            format!("the listener between brokers is {inter_broker}, which is not advertised"),
            "set inter.broker.listener.name to a listener that is",
        );
    }
    let is_unbound = |listener: &&&Listener| config.listener(&listener.name).is_none();
    if let Some(listener) = advertised.iter().find(is_unbound) {
        return reject_entry(
            "advertised.listeners",
            &format!("{}, which is not among listeners", listener.name),
            "advertise only what listens",
        );
    }
    let cordoned = values.list("cordoned.log.dirs").unwrap_or_default();
    let is_known = |dir: &String| config.log_dirs.contains(dir);
    let has_wildcard = cordoned.iter().any(|dir| dir == "*");
    if cordoned != ["*"] && (has_wildcard || !cordoned.iter().all(is_known)) {
        return reject(
            format!("cordoned.log.dirs={}", cordoned.join(",")),
            "it must be `*` alone, or directories of log.dirs",
        );
    }
    Ok(())
}

fn format_voter_ids(config: &ServerConfig) -> String {
    let mut ids = config.quorum_voters.iter().map(|(id, _)| id);
    format!("{{{}}}", ids.join(", "))
}

//! Resolves and validates a node's properties, and warns about properties that Kafka ignores.

use std::collections::BTreeMap;
use std::path::Path;

use config::providers::{Sources, resolve, resolve_available};
use config::{ConfigError, ProcessRole, ServerConfig};
use files::misplaced_secret::{check_joined_lines, masked_name};
use itertools::{Itertools as _, chain};
use releases::{Rules, is_known_key};
use scenario::nearest_key;
use terminal::Diagnosis;
use terminal::diagnosis::MAX_LISTED;

use super::conflicts::is_loopback;
use super::node_source::NodeSource;
use super::not_checked::UncheckedInput;
use super::redaction;
use crate::input::config_file::{RealSources, read_referenced_file};
use crate::lists::non_empty;

/// Properties that must be resolved, because falling back to their defaults would change the cluster.
const ESSENTIAL_KEYS: [&str; 9] = [
    "node.id",
    "broker.id",
    "process.roles",
    "listeners",
    "advertised.listeners",
    "listener.security.protocol.map",
    "controller.listener.names",
    "controller.quorum.voters",
    "controller.quorum.bootstrap.servers",
];

/// Common client properties. They get their own warning instead of being treated as misspelt server properties.
const CLIENT_PROPERTIES: &str = "acks allow.auto.create.topics auto.commit.interval.ms auto.offset.reset batch.size bootstrap.controllers \
    bootstrap.servers buffer.memory client.dns.lookup client.id client.rack default.api.timeout.ms delivery.timeout.ms enable.auto.commit \
    enable.idempotence fetch.max.wait.ms fetch.min.bytes group.id group.instance.id group.protocol heartbeat.interval.ms isolation.level \
    key.deserializer key.serializer linger.ms max.block.ms max.in.flight.requests.per.connection max.partition.fetch.bytes \
    max.poll.interval.ms max.poll.records max.request.size metadata.max.age.ms receive.buffer.bytes reconnect.backoff.max.ms \
    reconnect.backoff.ms retries retry.backoff.ms sasl.mechanism security.protocol send.buffer.bytes session.timeout.ms \
    transaction.timeout.ms transactional.id value.deserializer value.serializer";

/// Gives config providers access to the files and variables of the node's container.
impl Sources for &NodeSource {
    fn file(&mut self, path: &str) -> Option<Vec<u8>> {
        if self.archive.is_some() {
            return None;
        }
        read_referenced_file(self.storage_of(path).host_path()?)
    }

    fn variable(&self, name: &str) -> Option<String> {
        let in_container = self
            .service()
            .and_then(|service| service.environment.raw_value(name));
        if self.compose_service().is_some() || self.archive.is_some() {
            return in_container;
        }
        in_container.or_else(|| RealSources.variable(name))
    }
}

/// The error for a node that sets `zookeeper.connect` but not `process.roles`.
pub(super) fn zookeeper_mode_error(node_name: &str) -> Diagnosis {
    Diagnosis::new(format!(
        "{node_name} is configured for ZooKeeper, which Kafka 4.0 and later do not support, and which is not modelled"
    ))
    .advice("to keep its data, migrate to KRaft on Kafka 3.9; for a new cluster, set process.roles, node.id and the controller quorum")
}

fn check_not_zookeeper(source: &NodeSource) -> Result<(), Diagnosis> {
    let is_set = |key| !source.properties.get(key).unwrap_or("").trim().is_empty();
    if is_set("zookeeper.connect") && !is_set("process.roles") {
        let error = zookeeper_mode_error("this node").at(location(source, "zookeeper.connect"));
        return Err(with_notes(source, error));
    }
    Ok(())
}

/// Resolves a node's properties, and parses them with the first of `releases` that accepts them.
pub(super) fn validate(
    source: &mut NodeSource,
    releases: &[Rules],
) -> Result<ServerConfig, Diagnosis> {
    let config = accepted_config(source, releases);
    config.map_err(|error| source.invisible.iter().fold(error, Diagnosis::found))
}

fn accepted_config(source: &mut NodeSource, releases: &[Rules]) -> Result<ServerConfig, Diagnosis> {
    let variables = source.service().into_iter();
    let variables = variables.flat_map(|service| &service.environment.variables);
    let variables = variables.map(|(name, variable)| (name.as_str(), variable.value.as_str()));
    check_joined_lines(source.properties.iter().chain(variables))
        .map_err(|error| error.at(&source.file))?;
    check_not_zookeeper(source)?;
    let resolved = resolve_available(source.properties.iter(), &mut &*source);
    let (mut values, mut unresolved) =
        resolved.map_err(|error| config_diagnosis(source, &error))?;
    if source.hashes_jaas_passwords && source.archive.is_none() {
        redaction::redact_jaas_entries(&mut values, redaction::Checksums::Stored);
    }
    let withheld = values
        .iter()
        .filter(|(key, value)| source.archive.is_some() && redaction::is_withheld(key, value));
    let withheld: Vec<String> = withheld.map(|(key, _)| key.clone()).collect();
    let has_unknown_value = |key: &str| {
        let has_unset = source
            .service()
            .is_some_and(|service| !service.environment.unset.is_empty());
        let value = source.properties.get(key).unwrap_or_default();
        unresolved.iter().chain(&withheld).any(|other| other == key)
            || has_unset && value.contains("${")
    };
    if has_unknown_value("advertised.listeners") {
        replace_unknown_broker_hosts(&mut values);
    }
    // Drop unresolved references that fail to parse as a number or boolean: a real server would see the resolved value.
    for rules in releases {
        while let Err(ConfigError::Value { key, .. }) = ServerConfig::parse(rules, values.clone()) {
            if !has_unknown_value(&key)
                || ESSENTIAL_KEYS.contains(&key.as_str())
                || values.remove(&key).is_none()
            {
                break;
            }
        }
    }
    let results = releases
        .iter()
        .map(|rules| ServerConfig::parse(rules, &values));
    let result = results.find_or_first(Result::is_ok);
    let config = result.expect("at least one release is named").map_err(|error| {
        let is_unresolved = |key: &&str| has_unknown_value(key) && values.get(*key).is_some_and(|value| value.contains("${"));
        match ESSENTIAL_KEYS.into_iter().find(is_unresolved) {
            Some(key) => Diagnosis::new(format!("the value of {key} is needed, but it cannot be resolved here"))
                .at(location(source, key))
                .found(values[key].as_str())
                .advice("set the variable in the environment of kraftsim, or write the value into a copy of the file"),
            None => config_diagnosis(source, &error),
        }
    })?;
    if config.process_roles.is_empty() {
        let key = "process.roles";
        let error =
            Diagnosis::new("this node has no KRaft role, and ZooKeeper mode is not modelled")
                .at(location(source, key))
                .expected(format!("{key} with controller or broker"))
                .found(source.properties.get(key).unwrap_or("nothing"))
                .advice("rehearse the nodes of a KRaft cluster");
        return Err(with_notes(source, error));
    }
    if !unresolved.is_empty() && source.container.is_none() && source.archive.is_none() {
        source.local_provider_error = local_provider_error(source);
    }
    // Omit the keys whose values still contain a reference, because `config::preflight` reports those.
    unresolved.retain(|key| values.get(key).is_none_or(|value| !value.contains("${")));
    let unknown_host = unknown_voter_host(source, &config);
    source.not_checked.extend(chain!(
        non_empty(unresolved).map(UncheckedInput::ProviderValues),
        non_empty(withheld).map(UncheckedInput::WithheldValues),
        unknown_host,
    ));
    Ok(config)
}

/// The files and variables of this machine. A file whose directory does not exist here is assumed to be on another machine.
#[derive(Default)]
struct LocalSources {
    has_missing_file: bool,
}

impl Sources for LocalSources {
    fn file(&mut self, path: &str) -> Option<Vec<u8>> {
        let is_local = Path::new(path).parent().is_some_and(Path::is_dir);
        let content = read_referenced_file(path).or_else(|| (!is_local).then(Vec::new));
        self.has_missing_file |= content.is_none();
        content
    }

    fn variable(&self, name: &str) -> Option<String> {
        RealSources.variable(name)
    }
}

/// The startup error if a file config provider refers to a file that is missing on this machine.
fn local_provider_error(source: &NodeSource) -> Option<Diagnosis> {
    let mut sources = LocalSources::default();
    let error = resolve(source.properties.iter(), &mut sources).err()?;
    let advice = "if the node runs on another machine, name its directories with --data";
    sources
        .has_missing_file
        .then(|| config_diagnosis(source, &error).advice(advice))
}

/// Replaces unresolved hosts in advertised broker listeners with a placeholder. Controllers do not use these addresses.
fn replace_unknown_broker_hosts(values: &mut BTreeMap<String, String>) {
    let controller_names = values
        .get("controller.listener.names")
        .cloned()
        .unwrap_or_default();
    let replace_host = |listener: &str| {
        let (name, address) = listener.split_once("://")?;
        let (host, port) = address.rsplit_once(':')?;
        let is_controller = controller_names
            .split(',')
            .any(|controller| controller.trim().eq_ignore_ascii_case(name.trim()));
        (host.contains("${") && !port.contains('}') && !is_controller)
            .then(|| format!("{name}://unresolved.invalid:{port}"))
    };
    if let Some(value) = values.get_mut("advertised.listeners") {
        let mut listeners = value
            .split(',')
            .map(|listener| replace_host(listener).unwrap_or_else(|| listener.to_owned()));
        *value = listeners.join(",");
    }
}

/// Reports a voter host that is not a name of the node's Compose service. The simulated network would accept any name.
fn unknown_voter_host(source: &NodeSource, config: &ServerConfig) -> Option<UncheckedInput> {
    // A single voter is contacted only by its own broker.
    let is_single_voter = config.quorum_voters.len() == 1;
    let service = source
        .service()
        .filter(|_| !is_single_voter || config.has_role(ProcessRole::Broker))?;
    let host = config.quorum_voter(config.node_id)?.host.clone();
    let is_known = service.has_host_name(&host) || is_single_voter && is_loopback(&host);
    let service = service.name.clone()?;
    (!is_known).then_some(UncheckedInput::HostName { host, service })
}

/// Returns warnings about client properties and likely typos, both of which Kafka ignores. Each warning lists all its locations.
pub(super) fn typo_warnings<'a>(sources: impl IntoIterator<Item = &'a NodeSource>) -> Vec<String> {
    let mut warnings: Vec<(Vec<String>, String)> = Vec::new();
    for (location, text) in sources.into_iter().flat_map(ignored_properties) {
        match warnings.iter_mut().find(|(_, known)| *known == text) {
            Some((locations, _)) if locations.contains(&location) => {}
            Some((locations, _)) => locations.push(location),
            None => warnings.push((vec![location], text)),
        }
    }
    warnings
        .iter()
        .map(|(locations, text)| format!("{}: {text}", locations.join(", ")))
        .collect()
}

/// The location and the text of each warning about one node.
fn ignored_properties(source: &NodeSource) -> impl Iterator<Item = (String, String)> {
    let mut unknown_keys: Vec<_> = source
        .properties
        .settings()
        .filter(|(key, _)| !is_known_key(key) && key.is_ascii() && !is_vendor_key(key))
        .collect();
    unknown_keys.sort_by_key(|(_, setting)| setting.line);
    unknown_keys.into_iter().take(MAX_LISTED).filter_map(|(key, setting)| {
        let name = masked_name(&setting.name);
        if CLIENT_PROPERTIES.split(' ').any(|known| known == key) {
            return Some((setting.location(), format!("a server ignores `{name}`: {key} is a client property")));
        }
        let suggestion = nearest_key(key)?;
        let suggestion = match &source.container {
            Some(container) if !setting.is_property() => container.image.variable(&suggestion),
            _ => suggestion,
        };
        let text = format!("Kafka ignores `{name}`, which is not a property of any release; did you mean `{suggestion}`?");
        Some((setting.location(), text))
    })
}

/// Whether a key is meant for Confluent's server or for the scripts of a container image.
fn is_vendor_key(key: &str) -> bool {
    let (first, last) = (key.split('.').next(), key.rsplit('.').next());
    matches!(first, Some("confluent" | "rest" | "jmx"))
        || key.starts_with("kafka.rest.")
        || matches!(last, Some("filename" | "credentials"))
}

fn config_diagnosis(source: &NodeSource, error: &ConfigError) -> Diagnosis {
    let keys = source.properties.iter().map(|(key, _)| key);
    let offending_key = match error {
        ConfigError::Missing { key } | ConfigError::Listener { key, .. } => Some(*key),
        ConfigError::Value { key, .. } => Some(key.as_str()),
        _ => keys
            .filter(|key| error.involves(key))
            .max_by_key(|key| key.len()),
    };
    let location = offending_key.map_or_else(|| source.file.clone(), |key| location(source, key));
    let diagnosis = Diagnosis::new(format!("the configuration cannot be used: {error}"));
    with_notes(source, diagnosis.at(location))
}

/// Adds the notes on how the file was read to an error. The notes often explain why a property is missing.
fn with_notes(source: &NodeSource, error: Diagnosis) -> Diagnosis {
    let not_checked = source.not_checked.iter().map(ToString::to_string);
    let notes = source.notes.iter().take(MAX_LISTED).cloned();
    notes.chain(not_checked).fold(error, Diagnosis::found)
}

fn location(source: &NodeSource, key: &str) -> String {
    let setting = source.setting(key);
    if setting.is_property() {
        setting.location()
    } else {
        setting.to_string()
    }
}

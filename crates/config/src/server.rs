//! Parses and validates the quorum-related settings of a `server.properties` into a [`ServerConfig`].

mod error;
mod limits;
mod listeners;
mod parsed;
mod quorum;
mod role;
mod settings;
mod validate;
mod values;

pub use error::ConfigError;
pub use listeners::Listener;
use listeners::{Ports, controller_names};
pub use parsed::{ServerConfig, ZookeeperMigration};
pub use quorum::HostAndPort;
use records::NodeId;
use records::feature::UnstableFeatureVersions;
use releases::config::{DuplicateRoles, QuorumAddresses};
use releases::{Definitions, Rules};
pub use role::ProcessRole;
pub use settings::{AutoJoin, MetadataLogSettings, QuorumSettings, TopicSettings};
use values::{Entries, Values};
pub use values::{MAX_ITEMS, is_metadata_version, trim as java_trim};

/// The key of [`ServerConfig::min_insync_replicas`]. The dynamic configs of brokers and topics have the same key.
pub const MIN_ISR: &str = "min.insync.replicas";

impl ServerConfig {
    /// Parses and validates key-value `entries`, in file order, as the Kafka release does at startup or in `kafka-storage format`.
    pub fn parse<K: Into<String>, V: Into<String>>(
        rules: &Rules,
        entries: impl IntoIterator<Item = (K, V)>,
    ) -> Result<Self, ConfigError> {
        let configured: Entries = entries
            .into_iter()
            .map(|(key, value)| (key.into(), value.into()))
            .collect();
        let with_synonym = with_id_synonym(&configured);
        let values = Values {
            definitions: Definitions::of(rules.release),
            rules: &rules.config,
            entries: with_synonym.as_ref().unwrap_or(&configured),
        };
        let mut config = Self::read(rules, &values)
            .map_err(|error| error.with_configured_id_key(&configured))?;
        validate::validate(&config, &values)?;
        config.lines = configured;
        Ok(config)
    }

    /// Parses the same properties again with the rules of another release.
    pub fn reparse_with(&self, rules: &Rules) -> Result<ServerConfig, ConfigError> {
        ServerConfig::parse(rules, &self.lines)
    }

    /// Builds the configuration. The checks are in the order of Kafka's constructor, so that the same error is found first.
    fn read(rules: &Rules, values: &Values) -> Result<Self, ConfigError> {
        values.check()?;
        let process_roles = process_roles(values)?;
        values.check_relations(&["offsets.", "group.", "share."])?;
        let protocols = listeners::protocols(values, &process_roles)?;
        let listeners = listeners::parse(values, "listeners", &protocols, Ports::Distinct)?;
        let listeners = listeners.unwrap_or_default();
        let controller_listener_names = controller_names(values);
        validate::check_early_start_listeners(values, &listeners)?;
        validate::check_rebalance_protocols(values, &process_roles)?;
        let node_id = node_id(rules, values, &process_roles)?;
        limits::check_log_times(values)?;
        let log_dirs = values.list("log.dirs").or_else(|| values.list("log.dir"));
        let log_dirs = log_dirs.unwrap_or_default();
        let Some(first_log_dir) = log_dirs.first() else {
            return Err(ConfigError::NoLogDirectory);
        };
        let metadata_log_dir = values
            .text("metadata.log.dir")
            .unwrap_or(first_log_dir)
            .to_owned();
        limits::check_log_cleaner(values)?;
        values.check_relations(&["replica."])?;
        let advertised = listeners::parse(values, "advertised.listeners", &protocols, Ports::Any)?;
        let expect_message = "the addresses were validated";
        Ok(ServerConfig {
            release: rules.release,
            node_id,
            metadata_log_dir,
            log_dirs,
            listeners,
            advertised_listeners: advertised,
            controller_listener_names,
            quorum_voters: values.voters().expect(expect_message),
            quorum_bootstrap_servers: match rules.config.quorum_addresses {
                // 3.8 defines the key, but its servers do not use it.
                QuorumAddresses::StaticVoters => Vec::new(),
                QuorumAddresses::Advertised => values.bootstrap_servers().expect(expect_message),
            },
            quorum: QuorumSettings::read(values),
            metadata_log: MetadataLogSettings::read(values),
            topics: TopicSettings::read(values),
            min_insync_replicas: values.int(MIN_ISR, 1),
            unstable_feature_versions: unstable_versions(values),
            inter_broker_protocol_version: values
                .entries
                .get("inter.broker.protocol.version")
                .cloned(),
            zookeeper_migration: values.select_by_flag(
                "zookeeper.metadata.migration.enable",
                ZookeeperMigration::Disabled,
                ZookeeperMigration::Enabled,
            ),
            process_roles,
            lines: Entries::new(),
        })
    }
}

/// Copies `node.id` to `broker.id`, or the reverse, if exactly one of them is set. Otherwise returns `None`.
fn with_id_synonym(lines: &Entries) -> Option<Entries> {
    let (id, missing_key) = match (lines.get("node.id"), lines.get("broker.id")) {
        (Some(id), None) => (id, "broker.id"),
        (None, Some(id)) => (id, "node.id"),
        _ => return None,
    };
    let mut entries = lines.clone();
    entries.insert(missing_key.to_owned(), id.clone());
    Some(entries)
}

/// Whether unstable feature versions are enabled. Kafka 3.8 renamed the key, so each release defines only one of the two `keys`.
fn unstable_versions(values: &Values) -> UnstableFeatureVersions {
    let keys = [
        "unstable.feature.versions.enable",
        "unstable.metadata.versions.enable",
    ];
    if keys.into_iter().any(|key| values.is_enabled(key)) {
        UnstableFeatureVersions::Enabled
    } else {
        UnstableFeatureVersions::Disabled
    }
}

fn process_roles(values: &Values) -> Result<Vec<ProcessRole>, ConfigError> {
    let mut roles = Vec::new();
    for name in values.list("process.roles").unwrap_or_default() {
        let role = match name.as_str() {
            "broker" => ProcessRole::Broker,
            _ => ProcessRole::Controller,
        };
        if !roles.contains(&role) {
            roles.push(role);
        } else if values.rules.duplicate_roles == DuplicateRoles::Refused {
            return Err(ConfigError::DuplicateRole { found: name });
        }
    }
    roles.sort_unstable();
    Ok(roles)
}

fn node_id(
    rules: &Rules,
    values: &Values,
    process_roles: &[ProcessRole],
) -> Result<NodeId, ConfigError> {
    let (node, broker) = (values.int("node.id", -1), values.int("broker.id", -1));
    if node != broker {
        return Err(ConfigError::TwoNodeIds { node, broker });
    }
    if values.supports_zookeeper() {
        validate::check_zookeeper_settings(values, rules.features, process_roles, node)?;
    }
    Ok(NodeId(node))
}

#[cfg(test)]
mod property_tests;
#[cfg(test)]
mod tests;

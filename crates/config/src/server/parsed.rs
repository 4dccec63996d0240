//! [`ServerConfig`], and the values derived from it.

use std::collections::BTreeMap;

use records::NodeId;
use records::feature::UnstableFeatureVersions;
use releases::Release;
use releases::config::UnadvertisedController;

use super::listeners::{Listener, PROTOCOL_MAP, security_protocol};
use super::quorum::HostAndPort;
use super::role::ProcessRole;
use super::settings::{MetadataLogSettings, QuorumSettings, TopicSettings};

/// The part of a `server.properties` that concerns a controller quorum, as one release reads it.
///
/// A configuration without `process.roles` belongs to a `ZooKeeper` cluster. Releases that support `ZooKeeper` accept
/// it, and `process_roles` is then empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerConfig {
    pub release: Release,
    /// `process.roles` in ascending order; empty in a configuration for `ZooKeeper`.
    pub process_roles: Vec<ProcessRole>,
    /// `node.id`, or `broker.id` if `node.id` is missing.
    pub node_id: NodeId,
    /// `log.dirs`, or else `log.dir`, as written in the file.
    pub log_dirs: Vec<String>,
    /// `metadata.log.dir`, or else the first log directory.
    pub metadata_log_dir: String,
    /// `listeners`, in the order of the file.
    pub listeners: Vec<Listener>,
    /// `advertised.listeners`; `None` if the property is not set.
    pub advertised_listeners: Option<Vec<Listener>>,
    /// `controller.listener.names`, in the order of the file. Outgoing connections use the first one.
    pub controller_listener_names: Vec<String>,
    /// `controller.quorum.voters`: the static voters in the iteration order of Kafka's `HashMap`; empty in a dynamic quorum.
    pub quorum_voters: Vec<(NodeId, HostAndPort)>,
    /// `controller.quorum.bootstrap.servers`, in the order of the file.
    pub quorum_bootstrap_servers: Vec<HostAndPort>,
    pub quorum: QuorumSettings,
    pub metadata_log: MetadataLogSettings,
    pub topics: TopicSettings,
    pub min_insync_replicas: i32,
    pub unstable_feature_versions: UnstableFeatureVersions,
    /// `inter.broker.protocol.version`; `None` if the property is not set. Only releases up to 3.9 use it.
    pub inter_broker_protocol_version: Option<String>,
    /// `zookeeper.metadata.migration.enable`. Only releases up to 3.9 use it.
    pub zookeeper_migration: ZookeeperMigration,
    /// The raw properties of the file by key, including those without a typed field.
    pub lines: BTreeMap<String, String>,
}

/// Whether the migration of a `ZooKeeper` cluster to KRaft (KIP-866) is enabled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ZookeeperMigration {
    Disabled,
    Enabled,
}

impl ServerConfig {
    /// The address of a node in `controller.quorum.voters`; `None` if it is not listed.
    pub fn quorum_voter(&self, id: NodeId) -> Option<&HostAndPort> {
        let mut voters = self.quorum_voters.iter();
        voters.find_map(|(voter, address)| (*voter == id).then_some(address))
    }

    pub(crate) fn has_wildcard_voter(&self) -> bool {
        let mut voters = self.quorum_voters.iter();
        voters.any(|(_, address)| address.host == "0.0.0.0")
    }

    /// The listener that the process binds under this name.
    pub(crate) fn listener(&self, name: &str) -> Option<&Listener> {
        self.listeners.iter().find(|listener| listener.name == name)
    }

    /// An error that Kafka reports at startup, but not in `kafka-storage format`; `None` if there is none.
    pub fn startup_error(&self) -> Option<String> {
        let log = &self.metadata_log;
        if log.segment_bytes < log.segment_min_bytes {
            let (size, minimum) = (log.segment_bytes, log.segment_min_bytes);
            return Some(format!(
                "metadata.log.segment.bytes={size} is less than metadata.log.segment.min.bytes={minimum}"
            ));
        }
        let mut timing_settings = self.quorum.timing_settings().into_iter();
        if let Some((key, value)) = timing_settings.find(|(_, value)| *value < 0) {
            return Some(format!("{key}={value} is negative"));
        }
        let mut ports = self.listeners.iter().map(|listener| listener.port);
        let port = ports.find(|port| u16::try_from(*port).is_err())?;
        Some(format!(
            "listeners holds the port {port}, which does not exist"
        ))
    }

    /// Whether `process.roles` contains this role.
    pub fn has_role(&self, role: ProcessRole) -> bool {
        self.process_roles.contains(&role)
    }

    /// All directories of the process: the log directories and the metadata directory, sorted and without duplicates.
    pub fn all_directories(&self) -> Vec<String> {
        let mut directories = self.log_dirs.clone();
        directories.push(self.metadata_log_dir.clone());
        directories.sort();
        directories.dedup();
        directories
    }

    /// The listeners at which other nodes reach this controller, in the order of `controller.listener.names`. An advertised
    /// listener takes precedence over the bound one. `unadvertised` is the release's rule for the address of a listener that
    /// binds all interfaces and is not advertised. In the result, a `host` of `None` means the machine's host name.
    pub fn effective_advertised_controller_listeners(
        &self,
        unadvertised: UnadvertisedController,
    ) -> Vec<Listener> {
        let mut effective = Vec::new();
        for (index, name) in self.controller_listener_names.iter().enumerate() {
            let has_name = |listener: &&Listener| {
                self.is_controller_listener(listener) && listener.name.eq_ignore_ascii_case(name)
            };
            if let Some(listener) = self.advertised_listeners.iter().flatten().find(has_name) {
                effective.push(listener.clone());
            } else if let Some(mut listener) = self.listeners.iter().find(has_name).cloned() {
                // Under `AsBound`, the release advertises the bind address unchanged, even 0.0.0.0.
                if listener.binds_all_interfaces()
                    && unadvertised != UnadvertisedController::AsBound
                {
                    listener.host = None;
                    if index == 0
                        && unadvertised == UnadvertisedController::AtItsVoterAddress
                        && let Some(address) = self.quorum_voter(self.node_id)
                    {
                        listener.host = Some(address.host.clone());
                        listener.port = address.port.into();
                    }
                }
                effective.push(listener);
            }
        }
        effective
    }

    pub fn controller_listeners(&self) -> impl Iterator<Item = &Listener> {
        self.listeners
            .iter()
            .filter(|listener| self.is_controller_listener(listener))
    }

    pub(crate) fn is_controller_listener(&self, listener: &Listener) -> bool {
        self.controller_listener_names.contains(&listener.name)
    }

    /// The name of the listener over which this broker replicates; `None` if the node is not a broker.
    pub fn inter_broker_listener_name(&self) -> Option<String> {
        let keys = [
            "inter.broker.listener.name",
            "security.inter.broker.protocol",
        ];
        let name = keys.iter().find_map(|key| self.lines.get(*key));
        let name = name.map_or("PLAINTEXT", |name| name.trim());
        self.has_role(ProcessRole::Broker)
            .then(|| name.to_uppercase())
    }

    /// The listener with this name, as the broker registers it; `None` if the node has no such broker listener.
    pub fn advertised_broker_listener(&self, name: &str) -> Option<&Listener> {
        let mut listeners = self.advertised_broker_listeners();
        listeners.find(|listener| self.has_role(ProcessRole::Broker) && listener.name == name)
    }

    /// The advertised listeners, or else the bound ones, without those of the controller.
    pub fn advertised_broker_listeners(&self) -> impl Iterator<Item = &Listener> {
        let advertised = self.advertised_listeners.as_ref();
        let listeners = advertised.unwrap_or(&self.listeners).iter();
        listeners.filter(|listener| !self.is_controller_listener(listener))
    }

    /// The listener settings for outgoing connections to controllers. If the node does not bind that listener (a broker), the
    /// protocol comes from the protocol map (`4.0:core/…/raft/RaftManager.scala`, `buildNetworkClient`).
    pub fn controller_channel(&self) -> Option<Listener> {
        let name = self.controller_listener_names.first()?;
        if let Some(listener) = self.listener(name) {
            return Some(listener.clone());
        }
        let map = self.lines.get(PROTOCOL_MAP).map_or("", String::as_str);
        let mut entries = map.split(',').filter_map(|entry| entry.split_once(':'));
        let entry = entries.rfind(|(key, _)| key.trim().eq_ignore_ascii_case(name));
        let protocol = entry.map_or(name.as_str(), |(_, protocol)| protocol.trim());
        Some(Listener {
            name: name.clone(),
            security_protocol: security_protocol(PROTOCOL_MAP, protocol).unwrap_or("PLAINTEXT"),
            host: None,
            port: 0,
        })
    }
}

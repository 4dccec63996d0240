//! The configuration of a controller.

use std::collections::BTreeMap;

use config::ZookeeperMigration;
use determinism::Time;
use image::FaultPolicy;
use listener::ListenerId;
use records::NodeId;
use records::feature::UnstableFeatureVersions;

/// Which periodic tasks an active controller runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BackgroundWork {
    /// Only writes `NoOpRecord`s. Meant for simulations without brokers, where every broker session would otherwise expire.
    #[default]
    NoOpRecords,
    /// All of Kafka's periodic work: it also fences brokers with expired sessions and elects partition leaders.
    Everything,
}

/// The settings of a quorum controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerConfig {
    pub node_id: NodeId,
    /// Identifies the controller among the listeners of the Raft client.
    pub listener: ListenerId,
    /// The controllers in `controller.quorum.voters` or in the bootstrap servers.
    pub quorum_node_ids: Vec<NodeId>,
    /// `metadata.max.idle.interval.ms`; `None` for 0, which means that no `NoOpRecord`s are written.
    pub max_idle_interval: Option<Time>,
    /// Maximum number of records in one append; 10 000 in Kafka.
    pub max_records_per_batch: usize,
    /// If set, the number of records per append of a non-atomic write. A small value lets a simulation produce logs that end
    /// inside a transaction. `None` means `max_records_per_batch`, as in Kafka.
    pub small_appends: Option<usize>,
    /// `min.insync.replicas` of the server's configuration.
    pub min_insync_replicas: u32,
    /// `unstable.feature.versions.enable`.
    pub unstable_feature_versions: UnstableFeatureVersions,
    /// `zookeeper.metadata.migration.enable`.
    pub zk_migration: ZookeeperMigration,
    pub background_work: BackgroundWork,
    /// Whether a [`crate::FatalFault`] halts the controller. In a Kafka server, the process exits. In Kafka's own tests, the fault handler
    /// only records the fault, and the controller's thread continues.
    pub fatal_faults: FaultPolicy,
    /// `broker.session.timeout.ms`.
    pub session_timeout: Time,
    /// `leader.imbalance.check.interval.seconds`; `None` if automatic leader rebalancing is disabled.
    pub leader_imbalance_check_interval: Option<Time>,
    pub default_replication_factor: i32,
    /// `num.partitions`.
    pub default_partitions: i32,
    /// The static server properties, some of which provide topic defaults.
    pub static_config: BTreeMap<String, String>,
}

impl ControllerConfig {
    /// Maximum number of records in one append (`QuorumController.DEFAULT_MAX_RECORDS_PER_BATCH`).
    pub const MAX_RECORDS_PER_BATCH: usize = 10_000;

    /// Creates a configuration with Kafka's defaults.
    pub fn new(node_id: NodeId, listener: ListenerId, quorum_node_ids: Vec<NodeId>) -> Self {
        ControllerConfig {
            node_id,
            listener,
            quorum_node_ids,
            max_idle_interval: Some(Time::from_millis(500)),
            max_records_per_batch: Self::MAX_RECORDS_PER_BATCH,
            small_appends: None,
            min_insync_replicas: 1,
            unstable_feature_versions: UnstableFeatureVersions::Disabled,
            zk_migration: ZookeeperMigration::Disabled,
            background_work: BackgroundWork::default(),
            fatal_faults: FaultPolicy::Fatal,
            session_timeout: Time::from_millis(9000),
            leader_imbalance_check_interval: Some(Time::from_millis(300_000)),
            default_replication_factor: 1,
            default_partitions: 1,
            static_config: BTreeMap::new(),
        }
    }
}

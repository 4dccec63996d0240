//! A model of Kafka's quorum controller, which decides which metadata records are written.
//!
//! # How the controller works
//!
//! Every controller replays the metadata log, and the one on the raft leader is *active*. It handles one event at a time. For a
//! request, it computes records and a response from its state, and applies the records at once, so that the next request sees them.
//! The response waits until raft has committed them. If the leadership is lost first, the controller reverts to the committed
//! state, and the waiting requests fail although a later leader may still commit their records.
//!
//! A controller's first write in an epoch is its *activation*. On an empty log it writes the bootstrap records, and otherwise it
//! aborts a transaction that its predecessor has left open. Brokers register with the active controller and send it heartbeats. It
//! *fences* a broker whose session expires, and moves the leadership of its partitions to other replicas.
//!
//! # This crate
//!
//! [`Controller`] is the quorum controller of one node as a pure state machine. It receives events from raft
//! (`listener::Event`), writes through `listener::RaftClient`, and keeps its state as an `image::MetadataImage`. To
//! undo uncommitted records, it reverts to an earlier version of this image.
//!
//! This crate contains no Raft elections, file access, clocks or networking. All differences between Kafka releases
//! come from the `releases` crate.
//!
//! Reading order: [`bootstrap::choose`] (the source of the first records of a new cluster) and [`activation`] (the first
//! write); [`Controller`] (queue and state) with its parts `listener_events` (Raft events; claiming and renouncing
//! leadership), `write_path` (how records reach raft, and how this can fail), `replay` and `periodic`; `view` (the
//! input of the control managers); the control managers, with one file for each kind of request: `feature_control`,
//! `cluster_control`, `broker_control`, `topic_control`, `partition_control`, `config_control`, `acl_control`,
//! `scram_control`, `quota_control`, `election`, `alter_partition` and `reassignment_control`; their shared helpers
//! `replication_control` and `partition_change`; `control_state` (the state with its indexes); [`offset_control`] and
//! [`timeline`] (committed and stable offsets, and reverts); `heartbeats`;
//! [`registration_manager`] (how a controller registers itself); [`event_queue`] and [`deferred_events`].
//!
//! A control manager takes a view and a request, and returns records and a response. The controller depends on the
//! managers, but they do not depend on the controller. A test in the workspace's `tests/source-checks` enforces this rule.
//!
//! ```
//! use listener::ListenerId;
//! use quorum_controller::{BootstrapMetadata, Controller, ControllerConfig};
//! use records::NodeId;
//! use releases::Release;
//!
//! let rules = Release::V4_4_0.rules();
//! let bootstrap = BootstrapMetadata::at_start(&rules, None, None)?;
//! assert_eq!(bootstrap.source().kind(), "default");
//! let config = ControllerConfig::new(NodeId(1), ListenerId(1), vec![NodeId(1)]);
//! let controller = Controller::new(config, rules, bootstrap);
//! assert!(!controller.is_active() && controller.next_event_at().is_none());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod acl_control;
pub mod activation;
mod alter_partition;
pub mod bootstrap;
mod broker_control;
mod broker_partitions;
mod cluster_control;
pub mod config;
mod config_control;
mod config_order;
mod control_state;
mod controller;
pub mod deferred_events;
mod election;
pub mod event_queue;
pub mod fault;
mod feature_control;
mod heartbeats;
mod java_map;
pub mod offset_control;
mod partition_change;
mod partition_control;
mod periodic_task;
mod quota_control;
mod reassignment;
mod reassignment_control;
pub mod registration_manager;
mod replay_checks;
mod replay_error;
mod replica_placer;
mod replication_control;
mod request_versions;
pub mod result;
mod rng;
mod scram_control;
mod sessions;
mod tiered_storage;
pub mod timeline;
mod timeline_table;
mod timeline_tables;
mod topic_config;
mod topic_control;
mod view;
mod zk_migration;

pub use ::config::ZookeeperMigration as ZkMigrationConfig;
pub use activation::{Activation, ActivationError, LogContent};
pub use api_error::{ApiError, ErrorCode};
pub use bootstrap::{BootstrapError, BootstrapMetadata, BootstrapSource, LegacyBootstrap};
pub use config::{BackgroundWork, ControllerConfig};
pub use control_state::ControlState;
pub use controller::{Controller, EventKind, ProcessedRequest};
pub use fault::{CheckpointError, FatalFault, NonFatalFault};
pub use periodic_task::PeriodicTask;
pub use protocol::{api_error, controller as request};
pub use registration_manager::{RegistrationConfig, RegistrationManager, advertised_features};
pub use replay_error::ReplayError;
pub use request::{
    BrokerHeartbeat, BrokerRegistration, ConfigResource, ControllerRegistration, ControllerRequest,
    ControllerResponse, Endpoint, FeatureUpdate, NewTopic, Reply, RequestError, RequestId,
    SetConfigs, UpdateFeatures,
};
pub use result::Atomicity;
pub use rng::{ControllerRng, IdSource};
pub use topic_config::is_valid_config;

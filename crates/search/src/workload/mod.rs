//! Drives a simulated cluster, and records its actions as a scenario. Random runs, upgrade paths and rehearsals build on this module.
//!
//! Reading order: `ClusterShape` (nodes and their configuration), [`Cluster`] (the running cluster), [`Director`] (schedules actions
//! and restarts), [`Fault`] (the catalogue), [`Faults`] (random faults), `Administration` (random admin requests).

mod administration;
mod clients;
mod cluster;
mod commands;
mod director;
mod environment;
mod fault;
mod fault_effects;
mod faults;
mod injected_fault;
pub mod maintenance;
mod metadata_requests;
mod preamble;
mod request_forms;
mod requests;
mod sequential;
mod shape;

pub(crate) use administration::{Administration, Quorum};
pub use administration::{add_voter, remove_voter, supports, upgrade_request};
pub(crate) use clients::Clients;
pub use cluster::{CLUSTER_RECOVERS, Cluster, LIVENESS_BOUND};
pub use commands::{Draw, crash, parse_action, selector, set_config, update_feature};
pub(crate) use commands::{file_on, isolate, link, random_execution, stop};
pub use director::{Director, Supervision};
pub use environment::{
    environment_declarations, random_environment, random_start_time, random_zone_latency,
};
pub(crate) use fault::parse_kind;
pub use fault::{Fault, UnknownFault};
pub use fault_effects::FaultEffects;
pub(crate) use faults::FaultTiming;
pub use faults::{FaultContract, Faults};
pub use injected_fault::{FaultActions, Placement, random_thread_pause};
pub use metadata_requests::{BROKERS as SCRIPTED_BROKERS, MetadataRequests};
pub use preamble::time_after_format;
pub use requests::any_request;
pub use shape::FIRST_BROKER;
pub(crate) use shape::{ClusterShape, SMALL_SNAPSHOTS, has_only_static_voters, has_segment_key};

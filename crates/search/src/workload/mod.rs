//! Drives a simulated cluster, and records its actions as a scenario. Random runs, upgrade paths and rehearsals build on this module.
//!
//! Reading order: [`ClusterShape`] (nodes and their configuration), [`Cluster`] (the running cluster), [`Director`] (schedules actions
//! and restarts), [`Fault`] (the catalogue), [`Faults`] (random faults), [`Administration`] (random admin requests).

mod administration;
mod clients;
mod cluster;
mod commands;
mod custom_invariant;
mod director;
mod environment;
mod fault;
mod fault_effects;
mod faults;
mod injected_fault;
mod liveness;
pub mod maintenance;
mod metadata_requests;
mod preamble;
mod request_forms;
mod requests;
mod sequential;
mod shape;

pub use administration::{
    Administration, add_voter, leader_voters, non_voters, remove_voter, supports, upgrade_request,
};
pub use clients::Clients;
pub use cluster::Cluster;
pub use commands::{parse_action, selector, set_config, update_feature};
pub use director::Director;
pub use director::Supervision;
pub use environment::{
    random_environment, random_start_time, random_zone_latency, timing_declaration,
    zone_declarations,
};
pub use fault::{Fault, UnknownFault};
pub use fault_effects::FaultEffects;
pub use faults::{FaultContract, FaultPlan, FaultTiming, Faults};
pub use injected_fault::{FaultActions, Placement, random_thread_pause};
pub use liveness::{CLUSTER_RECOVERS, LIVENESS_BOUND};
pub use metadata_requests::BROKERS as SCRIPTED_BROKERS;
pub use metadata_requests::MetadataRequests;
pub use preamble::time_after_format;
pub use requests::any_request;
pub use shape::{ClusterShape, FIRST_BROKER};
pub use shape::{has_only_static_voters, has_segment_key};

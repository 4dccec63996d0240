//! A run that a director controls and that is recorded as a scenario. Random runs and rehearsals use it.
//!
//! This module does not know profiles or upgrade paths. They decide what happens, and this module carries it out.
//!
//! Reading order: [`ClusterShape`] (the nodes and how they are formatted), [`Cluster`] (a run with its director),
//! `Director` (decides about actions), [`Faults`] (the faults: their kinds, and
//! how each is drawn), `Administration` (the changes by an
//! administrator).

mod administration;
mod clients;
#[expect(
    clippy::module_inception,
    reason = "the main type's file bears its name"
)]
mod cluster;
mod custom_invariant;
mod director;
mod fault_kind;
mod faults;
mod injected_fault;
mod metadata_changes;
mod metadata_requests;
mod preamble;
mod requests;
mod selector;
mod sequential;
mod shape;

pub(crate) use administration::{
    Administration, add, leader_voters, non_voters, remove, supports, upgrade_request,
};
pub(crate) use clients::Clients;
pub use cluster::Cluster;
pub(crate) use director::Director;
pub use director::Supervision;
pub use fault_kind::{FAULT_ALIASES, UnknownFault, stored_fault};
pub use faults::{FaultContract, FaultPlan, FaultTiming, Faults};
pub use metadata_requests::BROKERS as SCRIPTED_BROKERS;
pub(crate) use metadata_requests::MetadataRequests;
pub(crate) use requests::any_request;
pub(crate) use selector::selector;
pub(crate) use shape::has_segment_key;
pub use shape::{ClusterShape, FIRST_BROKER};

#[doc(hidden)]
pub use crate::compat::Strikes;

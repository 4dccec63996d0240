//! Performs actions on a simulated cluster, evaluates conditions, and advances time.
//!
//! Scenarios, random runs and upgrade rehearsals all consist of the [actions](scenario::Action) and [conditions](scenario::Condition) that
//! this module implements.
//!
//! Reading order: [`ClusterSpec`] (the cluster configuration), [`Run`] and [`Agent`] (the loop), `perform` (the effect of each
//! action), `facts` and `select` (the meaning of conditions and roles), [`IdPlaceholders`] (placeholders for ids).

mod admin_changes;
mod admin_model;
mod admin_requests;
mod agent;
mod audits;
mod availability;
mod bug_overrides;
mod busy_loop;
mod crash_overlaps;
mod declared_settings;
mod effects;
mod environment;
mod facts;
mod liveness;
mod modelled_keys;
mod outage;
mod outputs;
mod partitions;
mod pending_effects;
mod perform;
mod placeholders;
mod properties;
mod question;
mod real_nodes;
mod reconfiguration;
mod refused_items;
mod registered_brokers;
mod requests;
mod responses;
#[expect(
    clippy::module_inception,
    reason = "the main type's file bears its name"
)]
mod run;
mod select;
pub mod setting;
mod sharing;
mod stalled;
mod stopping;

pub use admin_requests::Outcome;
pub use agent::Agent;
pub use availability::Measurements;
pub use bug_overrides::BugOverrides;
pub use crash_overlaps::{CrashOverlaps, DownAfterStatement, Edit, EditKind};
pub(crate) use effects::{Effect, Refusal};
pub use facts::{Truth, fetch_hold_ms};
pub(crate) use facts::{facts_of, positive_facts};
pub use partitions::PartitionStates;
pub(crate) use perform::links_between;
pub use placeholders::IdPlaceholders;
pub use question::{Answer, Question};
pub(crate) use real_nodes::model_only_error;
pub(crate) use refused_items::{ItemKey, RefusedItem};
pub use registered_brokers::RegisteredBroker;
pub use run::{Files, Run};
pub(crate) use select::is_active;
pub use setting::{ClusterSpec, Delays, Echo};
pub use stalled::StalledNode;
pub use stopping::until_stopped;

pub use crate::describe::version_name;

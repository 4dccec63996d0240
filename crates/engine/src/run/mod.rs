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
mod awaited_request;
mod broker_processes;
mod bug_overrides;
mod busy_loop;
mod crash_overlaps;
mod declared_settings;
mod edits;
mod effects;
mod environment;
mod event_stats;
mod facts;
mod impairment;
mod liveness;
mod measurements;
mod modelled_keys;
mod outage;
mod output_log;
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
mod role_state;
mod roles;
#[expect(
    clippy::module_inception,
    reason = "the main type's file bears its name"
)]
mod run;
mod select;
pub mod setting;
mod sharing;
mod snapshot_readers;
mod stalled;

pub use agent::Agent;
pub use awaited_request::Outcome;
pub use bug_overrides::BugOverrides;
pub use crash_overlaps::{CrashOverlaps, DownAfterStatement, Edit, EditKind};
pub(crate) use effects::{Effect, Refusal};
pub use facts::{Truth, fetch_hold_ms};
pub(crate) use facts::{facts_of, positive_facts};
pub use measurements::Measurements;
pub use partitions::PartitionStates;
pub(crate) use perform::links_between;
pub use placeholders::IdPlaceholders;
pub use question::{Answer, Question};
pub(crate) use real_nodes::model_only_error;
pub(crate) use refused_items::{ItemKey, RefusedItem};
pub use registered_brokers::RegisteredBroker;
pub use roles::MovedRole;
pub use run::{Files, Run};
pub(crate) use select::is_active;
pub use setting::{ClusterSpec, Delays, Echo};
pub use stalled::StalledNode;

pub use crate::describe::version_name;

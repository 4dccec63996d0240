//! Simulates starts, restarts and upgrades on copies of real Kafka directories. A node or file is "given" if it is part of that input.
//!
//! A scenario begins with empty disks, so its invariants know every record that was ever committed. A real cluster has a past that nobody
//! observed. So this crate first takes an *inventory* of all that the given files hold, and then measures each simulated step against
//! it: whatever the cluster no longer has is a *loss*.
//!
//! A *plan* is the given nodes and a list of steps. It runs with many seeds, because a few milliseconds decide which node leads. The
//! *verdict* combines those runs with the contradictions between the files. A *diagnosis* explains why the files do not give a working
//! quorum, and offers the recovery procedures that worked on copies of them.
//!
//! Reading order: [`Plan`] and its [`Step`]s (what to rehearse), [`rehearse`] (runs a plan with
//! one seed), [`Rehearsal`] (the result), [`Inventory`] (the given data), [`Loss`], [`Audit`] and [`Messages`] (lost data),
//! [`QuorumFacts`] (voters and finalized features). [`planning`] makes plans from scenario commands, and [`Runs`] takes
//! them to their verdicts.

mod aliases;
mod broker_outcome;
mod client_settings;
mod command_runner;
mod command_step;
mod config_override;
mod configs;
pub mod diagnose;
mod durability;
mod edits;
mod effect;
mod expectations;
mod facts;
mod host;
pub mod input;
mod inventory;
mod leftover;
mod lists;
mod log_differences;
mod loss;
mod membership;
mod messages;
mod outcome;
mod plan;
mod plan_runner;
pub mod planning;
mod preamble;
mod quiet;
mod quorum_outage;
pub mod recovery;
mod rollback;
mod run;
mod run_results;
mod running;
mod runs;
mod serial;
mod settling;
mod stored;
mod stranded;
mod text;
mod timeouts;
mod tools;
mod trial;
pub mod verdict;

pub use broker_outcome::{Availability, BrokerOutcome, OldBroker, PartitionList};
pub use client_settings::ClientSettings;
pub use facts::{QuorumFacts, level_name, supported_range};
pub use inventory::{
    Audit, DamageKind, Entity, FileDamage, Inventory, Skew, catch_up, entity_list, log_damage,
};
pub use loss::{Loss, LossCause};
pub use messages::{
    MessageLoss, MessageState, Messages, Segments, UnknownReason, UnknownReplica, UnreadFolder,
};
pub use outcome::{
    ActivationOutcome, NodeOutcome, PhaseEnd, PhaseOutcome, PhaseVerdict, Rehearsal, Rollback,
};
pub use plan::{
    CommandStep, CrashPoint, Edit, NodeChanges, PhaseFault, Plan, PlannedNode, RollbackCheck,
    StartEvent, StartOrder, Step,
};
pub use raft_log::SegmentOffsets;
pub use run::{first_leader, rehearse, rehearse_against, rehearse_in};
pub use run_results::{RunGroup, RunKey, RunResults};
pub use runs::{DEFAULT_SEEDS, MAX_SEEDS, RunSettings, Runs, Workers, crash_points};
pub use text::describe_releases;
pub use tools::ToolOutput;

//! The invariants that a simulation checks after every event.
//!
//! An *invariant* is a statement that must hold in every run, whatever the faults: an epoch has at most one leader, a committed
//! record is never lost, and nodes that have applied the same records have the same metadata. Random runs have no expected output,
//! so the invariants are what turns them into tests. Each has an id such as LOG-1, which `docs/invariants.md` lists.
//!
//! The simulation reports its events as [`Observation`]s, one by one. Each invariant receives all of them,
//! stores the data that it needs, and returns a [`Violation`] or nothing. The work is proportional to the number of
//! events, not to the size of the cluster.
//!
//! There are two [kinds](CheckKind) of invariants, with one file each: those in `promise` cannot read a release's rules, and those in
//! `conformance` do. `checker_groups` lists them all.
//!
//! LDR-3 and LIVE-1 to LIVE-4 are [liveness properties](LIVENESS_PROPERTIES), which are checked by waiting for a condition with a
//! timeout. Some others are checked only in a [strict](Invariants::strict) run. LIN-2 and LIN-3 use the [`controller_model`], and TOOL-2 the
//! [`format_model`].
//!
//! No invariant takes its expected value from the memory of the node that it checks, except LIN-3. It uses the simulated disks, earlier
//! observations, the requests and faults, and a reference model that shares only the release rules with the controller.
//!
//! A run has one list of violations. It has each symptom of an invariant once, from the first time that a check finds it, and each new
//! exit. If a symptom returns in another process, or for other records, that is a *repeat*, which the verdict lists if it adds a cause.
//! With real nodes, each signature counts as a symptom, and there are no repeats.
//!
//! A check passes only if it has compared something. Each exemption inside it is a [`Skip`], which it counts only when it needs it.
//!
//! Violations that known Kafka bugs cause are reported too. Callers can match them against [`known_failures`].
//!
//! DUR-1 does not cover batches that a process finds in its log, because Kafka does not sync them. The previous
//! process may have died between the write and the sync of a batch. The recovery reads the batch without syncing it
//! (`4.4:storage/…/log/LogSegment.java`, `recover`), and the next fetch acknowledges the batch to the leader.
//! `simulations/quorum/unsynced-tail-*` shows the effect of a power loss in this situation.
//!
//! Reading order: [`observation`] (the possible observations), [`logs`] (the logs of all replicas and the committed batches),
//! `shared_batches` (a long imported log as one observation), `committed_history` (the two replays of the committed records), and then
//! one file for each invariant.

pub mod admin_model;
mod breach;
mod catalogue;
mod check_summary;
mod checker_groups;
mod checkers;
mod committed_history;
mod config_value;
mod conformance;
mod content;
pub mod controller_model;
mod coverage;
mod custom_checker;
mod documented_configs;
mod entries;
mod exit_justification;
mod explanation;
mod fact;
mod finding_mechanisms;
mod follower;
pub mod format_model;
mod history;
mod history_checks;
#[doc(hidden)]
pub mod inspection;
mod invariant;
pub mod known_failures;
mod likely_causes;
mod liveness_property;
mod logged_fault;
pub mod logs;
mod mechanisms;
mod metadata;
mod metadata_checks;
mod metadata_facts;
mod metadata_history;
pub mod observation;
mod offset_map;
#[doc(hidden)]
pub mod one_line;
mod open_requests;
#[doc(hidden)]
pub mod outputs;
mod process_exit;
mod promise;
mod record_difference;
mod record_fields;
mod replica_log;
mod reports;
mod shared_batches;
mod signature;
mod skip;
mod strict_property;
#[cfg(test)]
mod test_harness;
#[cfg(test)]
mod testing;
mod transactional;
mod unhashed;
mod unknown_keys;
mod violation;

pub use breach::{Breach, Symptom};
pub use check_summary::CheckSummary;
pub use checkers::Invariants;
#[doc(hidden)]
pub use checkers::recheck::Recheck;
pub use content::{
    CommittedBatch, is_no_op, is_topic_or_credential_deletion, records, sets_metadata_version,
};
#[doc(hidden)]
pub use coverage::Comparison;
use coverage::Coverage;
pub use exit_justification::{ExitJustification, documented_exit, documented_exit_named};
pub use explanation::Explanation;
use invariant::{Check, Checker, Context};
pub use invariant::{CheckKind, CustomInvariant, Invariant};
pub use likely_causes::{
    bug_names, bugs_of_real_nodes, bugs_with_signature, has_same_subject, is_known_consequence,
    likely_causes, modelled_exit,
};
pub use liveness_property::{LIVENESS_PROPERTIES, LivenessProperty};
pub use logged_fault::LoggedFault;
pub use observation::{ExpectedBootstrap, Observation, Observed, ObservedActivation};
pub use process_exit::ProcessExit;
pub use promise::check_quorum;
pub use raft_log::SourceKind;
pub use shared_batches::SharedBatches;
pub use signature::{signature, signature_covers};
pub use skip::{Period, Skip, SkipKind, Subject};
pub use strict_property::StrictProperty;
use unhashed::Unhashed;
pub use violation::Violation;

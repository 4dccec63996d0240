//! The invariants that a simulation checks after every event.
//!
//! The simulation reports its events as [`Observation`]s, one by one. Each invariant receives all of them,
//! stores the data that it needs, and returns a [`Violation`] or nothing. The work is proportional to the number of
//! events, not to the size of the cluster.
//!
//! | id | module | name in Kafka's tests or in TLA+ specifications |
//! |---|---|---|
//! | BOOT-1 | [`metadata_version_first`] | |
//! | BOOT-2 | [`image_ladder`] | |
//! | BOOT-3 | [`bootstrap_as_formatted`] | |
//! | BRK-1, BRK-2 | `brokers` | |
//! | BRK-3 | `partitions` | |
//! | CB-1, CB-2, CB-3 | [`callback_contract`] | `LeaderNeverLoadSnapshot` (CB-2) |
//! | DUR-1 | [`acknowledged_is_durable`] | `CommittedIsDurable` |
//! | DUR-2 | [`memory_is_stored`] | |
//! | FEAT-1 | [`reported_features`] | |
//! | FEAT-2 | [`versions_allowed`] | |
//! | LDR-1 | [`single_leader`] | `SingleLeader`, `ElectionSafety`, `NeverTwoLeadersInSameEpoch` |
//! | LDR-2 | [`monotonic_epoch`] | `MonotonicEpoch` |
//! | LDR-4 | [`check_quorum`] | |
//! | LIN-1 | [`responses_match_log`] | |
//! | LOG-1 | [`committed_is_kept`] | `MonotonicHighWatermark`, `LeaderHasAllAckedValues`, `LeaderCompleteness` |
//! | LOG-2 | [`log_matching`] | `LogMatching`, `NoLogDivergence` |
//! | LOG-3 | [`majority_holds`] | `MajorityReachedHighWatermark` |
//! | Q-1 | [`one_voter_change`] | |
//! | SNAP-1, SNAP-2 | [`checkpoints`] | `SnapshotAtLogStart` (SNAP-2) |
//! | SNAP-3 | [`image_ladder`] | `ConsistentCommittedData` |
//! | SNAP-4 | [`checkpoint_voters`] | |
//! | TOOL-1 | [`formatted_as_requested`] | |
//! | TXN-1 | [`image_ladder`] | |
//!
//! LDR-3 and LIVE-1 to LIVE-4 are [liveness properties](LIVENESS_PROPERTIES), which are checked by waiting for a condition with a
//! timeout. Each [`StrictProperty`] is checked only on request. LIN-1 to LIN-3 use the [`controller_model`], and TOOL-2 the
//! [`format_model`].
//!
//! Violations that known Kafka bugs cause are reported too. Callers can match them against [`known_failures`].
//!
//! DUR-1 does not cover batches that a process finds in its log, because Kafka does not sync them. The previous
//! process may have died between the write and the sync of a batch. The recovery reads the batch without syncing it
//! (`4.4:storage/…/log/LogSegment.java`, `recover`), and the next fetch acknowledges the batch to the leader.
//! `simulations/quorum/unsynced-tail-*` shows the effect of a power loss in this situation.
//!
//! Reading order: [`observation`] (the possible observations), [`logs`] (the logs of all replicas and the committed batches),
//! `shared_batches` (a long imported log as one observation), and then one file for each invariant.

pub mod acknowledged_is_durable;
pub mod admin_model;
mod audit;
pub mod bootstrap_as_formatted;
mod breach;
mod brokers;
pub mod callback_contract;
pub mod check_quorum;
mod check_summary;
mod checker_groups;
mod checkers;
pub mod checkpoint_voters;
pub mod checkpoints;
pub mod committed_is_kept;
mod compat;
mod config_value;
mod content;
pub mod controller_model;
mod coverage;
mod exit_justification;
pub mod format_model;
pub mod formatted_as_requested;
mod history;
pub mod image_ladder;
mod image_replays;
#[doc(hidden)]
pub mod inspection;
mod invariant;
pub mod known_failures;
mod likely_causes;
mod liveness_property;
pub mod log_matching;
mod logged_fault;
pub mod logs;
pub mod majority_holds;
pub mod memory_is_stored;
pub mod metadata_version_first;
pub mod monotonic_epoch;
pub mod observation;
mod offset_map;
#[doc(hidden)]
pub mod one_line;
pub mod one_voter_change;
mod partitions;
mod pedantic;
mod plain_entries;
mod plain_state;
mod process_exit;
mod record_difference;
mod replica_log;
pub mod reported_features;
mod reports;
#[cfg(test)]
mod response_tests;
pub mod responses_match_log;
mod shared_batches;
mod signature;
pub mod single_leader;
mod strict;
mod strict_property;
#[cfg(test)]
mod test_images;
#[cfg(test)]
mod testing;
mod unknown_records;
pub mod versions_allowed;
mod violation;

pub use breach::{Breach, Symptom};
pub use check_summary::{CheckSummary, Skip};
pub use checkers::Invariants;
#[doc(hidden)]
pub use compat::{
    OwnInvariant, Remarks, answers_are_true, formatted_as_asked, leader_is_heard, standard_wording,
    told_features,
};
pub use content::{CommittedBatch, is_no_op, records, sets_metadata_version};
#[doc(hidden)]
pub use coverage::Comparison;
use coverage::Coverage;
pub use exit_justification::ExitJustification;
use invariant::{Checker, Context};
pub use invariant::{CustomInvariant, Invariant};
pub use likely_causes::{bugs_of_real_nodes, is_known_consequence, likely_causes};
pub use liveness_property::{LIVENESS_PROPERTIES, LivenessProperty};
pub use logged_fault::LoggedFault;
pub use observation::{ExpectedBootstrap, Observation, Observed, ObservedActivation};
pub use process_exit::ProcessExit;
pub use raft_log::SourceKind;
pub use shared_batches::SharedBatches;
pub use signature::signature;
pub use strict_property::StrictProperty;
pub use violation::Violation;

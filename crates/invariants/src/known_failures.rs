//! The table of Kafka's known failures. A failure that matches no row is new.
//!
//! A row that lists bugs matches a failure only if the failure disappears when the model runs with the bug fixed. Any other row matches
//! if its preconditions held. A finding is a failure that kraftsim has discovered in Kafka.

use std::collections::BTreeSet;

use node::{ExitReason, ExitReason as Exit};
use raft::Assertion;
use records::feature::{ELIGIBLE_LEADER_REPLICAS_VERSION, KRAFT_VERSION};
use records::metadata::{MetadataRecord, VersionedRecord};
#[allow(clippy::enum_glob_use, reason = "the table names most of them")]
use {self::Precondition::*, crate::breach::Symptom::*};

use crate::breach::Symptom;
#[doc(hidden)]
pub use crate::compat::Circumstance;
use crate::content::{CommittedBatch, sets_metadata_version};

/// A precondition of a known failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Precondition {
    /// A process has started again after a crash.
    Restart,
    /// A node runs a release without pre-vote.
    NoPreVote,
    /// A restarted process is a candidate in the epoch of its last record.
    OldVote,
    /// The node's disk was reformatted after the node had run.
    Reformat,
    /// A replica that has just responded to `BeginQuorumEpoch` was removed from the voters.
    Removal,
    /// The process has read a voter set from its log.
    VoterSetInLog,
    /// The voters do not come from a static configuration, or the process knows no voters.
    DynamicVoters,
    /// A segment is smaller than the largest batch, which needs an internal config.
    SmallSegments,
    /// The log has a metadata.version that is too old for the release.
    OldFirstLevel,
    /// The log has a feature level that is too new for the release, and every such level was lowered again.
    Downgrade,
    /// An upgrade of kraft.version has recorded the directory id of a lost disk, and the voter set still lists that id.
    KRaftVersionUpgrade,
    /// kraft.version was raised on a release before 4.1.
    KRaftVersionTooEarly,
    /// The storage tool of 4.4 or later formatted a directory for a server of an older release.
    OlderThanTool,
    /// A power loss destroyed unsynced records that a process had found in its log at startup.
    LostUnsyncedTail,
    /// A leader of the process's epoch, or of a later one, is not in the voter set that the process has on disk.
    LeaderOutsideVoters,
    /// The run has used more than one minor version of Kafka.
    MixedReleases,
    /// A stopped non-voting controller is still registered, and does not support the feature level that the scenario waits for.
    RetiredController,
    /// ELRs were cleared, and every partition that lacks a replica has no candidate for a clean election.
    ClearedElr,
    /// A scenario's wait for a condition has ended while the leader was not among its own voters.
    RemovedLeader,
    /// A scenario's wait for a condition has ended while a controller of 4.2.0 or earlier followed a leader without being registered.
    UnregisteredController,
    /// The committed log disables eligible leader replicas.
    DisabledElr,
    /// The committed log deletes a topic, and later clears the eligible leader replicas of all topics.
    ClearedElrAfterDeletion,
}

/// A row of [`KNOWN_FAILURES`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct KnownFailure {
    /// The name and description of the finding; `None` for a row that only lists known bugs.
    pub finding: Option<(&'static str, &'static str)>,
    /// The known bugs that cause the failure. The model can run without each of them.
    pub bugs: &'static [&'static str],
    /// The preconditions, all of which must hold.
    pub needs: &'static [Precondition],
    symptoms: &'static [&'static [Symptom]],
    exits: &'static [ExitReason],
    /// If all preconditions of any set hold, the exit is left out of the run's hash and of a version 1 scenario's verdict.
    unhashed_if: &'static [&'static [Precondition]],
}

/// Replicas disagree about the metadata.
const DIVERGED_METADATA: &[Symptom] =
    &[ImageDiffers, ReplayDiffers, SnapshotDiffers, FeaturesDiffer];
const LOST_RECORDS: &[Symptom] = &[
    CommittedTruncated,
    CommittedMissing,
    CommittedReplaced,
    LeaderIncomplete,
];
/// A replica fails to detect where its log diverges.
const WRONG_EPOCHS: &[Symptom] = &[LogsDiffer, CommittedReplaced, EpochsIncomplete];
const MISSING_VERSION: &[Symptom] = &[
    ActiveWithoutVersion,
    RecordBeforeVersion,
    NoVersionCommitted,
];
/// A replica uses a voter set other than the one in its log.
const WRONG_VOTERS: &[Symptom] = &[
    VotersNotStored,
    WrongResponse,
    WrongResult,
    SeveralVoterChanges,
    RemovedLeaderStays,
    UnheardLeaderStays,
    SnapshotVoters,
    SnapshotWithoutVoters,
    NoMajority,
    VoterChangePending,
    // kraft.version is stored in control records together with the voter set, so it can be wrong too.
    FeatureChangePending,
];

/// The name of the finding for an upgrade path that fails only because it reformats a voter during an outage.
pub const FORMATTED_IN_OUTAGE: &str = "formatted-during-an-outage";

/// The number of leading rows of [`KNOWN_FAILURES`] that are documented in `docs/findings`.
pub const DOCUMENTED_FINDINGS: usize = 11;

/// All known failures. Known bugs that violate no invariant, for example because they only cost time, have no row.
#[rustfmt::skip]
pub const KNOWN_FAILURES: &[KnownFailure] = &[
    finding("first-level-too-old", "A cluster that was created below metadata.version 3.3-IV3 and raised later cannot be \
                   upgraded to 4.x until a snapshot replaces the record of its first level.")
        .exits(&[Exit::LevelTooOld]).needs(&[OldFirstLevel]),
    finding("lowered-level-in-the-log", "After metadata.version was lowered, an older release does not start until a snapshot \
                   replaces the record of the higher level.")
        .exits(&[Exit::LevelTooNew]).needs(&[Downgrade]),
    finding("new-controller-killed-early", "A new controller that is killed after it learns of the leader, and before it has \
                   the voter set, exits at its next start if it contacts the leader first.")
        .exits(&[Exit::Assertion(Assertion::IsFollower)]).fixed_by(&["LEADER-WITHOUT-ADDRESS"]).unhashed_if(&[&[Restart]]),
    finding("sole-voter-killed-while-voting", "On 3.9, the next start of the only voter fails if it was killed between voting \
                   for itself and becoming leader.")
        .exits(&[Exit::Assertion(Assertion::IsNotLeader)]).needs(&[Restart, NoPreVote]).unhashed_if(&[&[Restart, NoPreVote]]),
    finding("removed-voter-voted-for-itself", "A removed voter whose quorum-state holds a vote for itself does not start again.")
        .exits(&[Exit::Assertion(Assertion::IsVoter)]).fixed_by(&["OWN-VOTE-OF-NO-VOTER", "KAFKA-17067"]),
    finding("leader-with-an-empty-disk", "A leader that restarts immediately with an empty disk exits when the other nodes \
                   report it as the leader.")
        .exits(&[Exit::Assertion(Assertion::LeaderIsConsistent)]).needs(&[Reformat]).unhashed_if(&[&[Restart]]),
    finding("voter-of-a-lost-directory", "If a node was reformatted, an upgrade to kraft.version 1 can record it under its old \
                   directory id. The quorum then has one voter fewer than its voter set lists.")
        .symptoms(&[&[NoActiveController, VoterChangePending]]).needs(&[KRaftVersionUpgrade]),
    finding("removed-voter-answers", "A leader exits when a voter that was just removed responds to its BeginQuorumEpoch request.")
        .exits(&[Exit::Assertion(Assertion::ResponderIsVoter)]).needs(&[Removal]).unhashed_if(&[&[VoterSetInLog]]),
    finding("vote-left-by-4.x", "After a rollback from 4.x to 3.9, a controller that voted for itself in the epoch of the last leader exits.")
        .exits(&[Exit::Assertion(Assertion::RequestIsValid)]).needs(&[OldVote]).unhashed_if(&[&[OldVote], &[Restart, NoPreVote]]),
    finding("formatted-by-4.4-for-an-older-server", "A server before 4.3 treats the bootstrap records in the zero checkpoint as committed, and never writes them to \
                   the log.")
        .symptoms(&[&[ActiveWithoutVersion, RecordBeforeVersion, ImageDiffers, SnapshotDiffers]])
        .exits(&[Exit::LevelTooNew, Exit::NoMetadataVersion]).needs(&[OlderThanTool]),
    finding("kraft-version-only-pretends", "Before 4.1, an upgrade of kraft.version writes a feature record that raft ignores, and that 3.9 and 4.x read \
                   differently.")
        .symptoms(&[&[ImageDiffers, BrokerImageDiffers]]).exits(&[Exit::LevelTooNew]).needs(&[KRaftVersionTooEarly, MixedReleases]),
    finding("leader-outside-the-voter-set", "A replica exits when it learns of a leader whose address is not in its voter set.")
        .exits(&[Exit::Assertion(Assertion::LeaderHasEndpoints)]).needs(&[DynamicVoters, LeaderOutsideVoters])
        .unhashed_if(&[&[DynamicVoters]]),
    finding("batch-larger-than-a-segment", "With the small segments of some random runs, a process exits on a batch that does not fit.")
        .exits(&[Exit::BatchTooLarge]).needs(&[SmallSegments]).unhashed_if(&[&[SmallSegments]]),
    finding("retired-controller-blocks-upgrade", "A controller that was retired on an older release stays registered, so every level \
                   that it did not support is refused (KAFKA-20295).")
        .symptoms(&[&[FeatureChangePending]]).needs(&[RetiredController]),
    finding("cleared-elr", "If min.insync.replicas is set while a partition is offline, as during the restart of its only replica, \
                   the partition stays without a leader.")
        .symptoms(&[&[NoProgress]]).needs(&[ClearedElr]),
    finding(FORMATTED_IN_OUTAGE, "The disk of a voter was erased while the other voters could not replace its content."),
    bugs(&["ABORTED-RECORDS", "KAFKA-14104", "KAFKA-14275"]).symptoms(&[DIVERGED_METADATA]).exits(&[Exit::Replay]),
    bugs(&["KAFKA-14618"]).symptoms(&[DIVERGED_METADATA, &[SnapshotEpoch]]).exits(&[Exit::Replay]),
    bugs(&["KAFKA-14894"]).symptoms(&[DIVERGED_METADATA, &[NodeBehind]]).exits(&[Exit::Replay]),
    bugs(&["CLOCK-GOES-BACK"]).symptoms(&[&[ClockBehind]]),
    bugs(&["FORGOTTEN-TRANSACTION"]).exits(&[Exit::Transaction]),
    bugs(&["MISSING-EPOCHS"]).symptoms(&[WRONG_EPOCHS, DIVERGED_METADATA, &[RequestNotRefused]]),
    bugs(&["PARTIAL-BOOTSTRAP"]).symptoms(&[MISSING_VERSION]).exits(&[Exit::NoMetadataVersion, Exit::Controller]),
    bugs(&["KAFKA-13966", "KAFKA-20839"]).symptoms(&[MISSING_VERSION]).exits(&[Exit::NoMetadataVersion]),
    // A controller whose memory differs from its log fails the check that it has caught up.
    bugs(&["RECORD-AFTER-CHECKPOINT"]).symptoms(&[&[ImageDiffers, NodeBehind]]).exits(&[Exit::Transaction]),
    bugs(&["ELR-NOT-IN-SNAPSHOT"]).symptoms(&[&[ImageDiffers, ReplayDiffers, SnapshotDiffers, BrokerImageDiffers]]),
    bugs(&["CONFIG-OF-A-DELETED-TOPIC", "LOST-SCRAM-USERS"]).symptoms(&[&[ImageDiffers, SnapshotDiffers, BrokerImageDiffers]]),
    // A broker whose replay fails before its own registration stays fenced.
    bugs(&["KAFKA-19497"]).symptoms(&[&[BrokerImageDiffers, NoProgress]]).exits(&[Exit::Replay]),
    bugs(&["TIMED-OUT-REMOVAL"]).symptoms(&[&[NodeBehind]]).exits(&[Exit::BrokerRegistration]),
    bugs(&["LATE-REGISTRATION"]).symptoms(&[&[NoProgress]]),
    bugs(&["STALE-ELR-INDEX"]).symptoms(&[&[UnexpectedError, OtherEffect]]),
    bugs(&["REFUSED-UPGRADE"]).symptoms(&[&[WrongResponse, WrongResult, FeatureChangePending]]),
    // A rerun alone cannot confirm this bug, because its fix adds a sync at startup and so changes every run.
    bugs(&["UNSYNCED-TAIL"]).symptoms(&[LOST_RECORDS, DIVERGED_METADATA]).needs(&[LostUnsyncedTail]),
    bugs(&["KAFKA-12619"]).symptoms(&[LOST_RECORDS, DIVERGED_METADATA, &[HighWatermarkDecreased]]),
    bugs(&["VOTERS-AFTER-CHECKPOINT"]).symptoms(&[WRONG_VOTERS, &[NoActiveController]]),
    // A node registers only with a leader that is among its voters. A majority of the wrong voters can elect a leader that lacks
    // committed records, and its followers exit when they must truncate them.
    bugs(&["VOTERS-AFTER-TRUNCATION"]).symptoms(&[WRONG_VOTERS, LOST_RECORDS, &[NodeBehind, NoActiveController]])
        .exits(&[Exit::Raft]),
    bugs(&["KAFKA-17973"]).symptoms(&[WRONG_VOTERS]).exits(&[Exit::Raft]),
    bugs(&["KAFKA-3968", "KAFKA-17332"]).symptoms(&[&[NotDurable], LOST_RECORDS, DIVERGED_METADATA]),
    bugs(&["KAFKA-12181"]).symptoms(&[&[NoProgress, NoActiveController]]),
    bugs(&["KAFKA-13104"]).symptoms(&[&[Contract, NoActiveController, UnexpectedError]]),
    bugs(&["KAFKA-14238", "KAFKA-14240"]).symptoms(&[&[LogStartUncovered]]).exits(&[Exit::DamagedFile]),
    bugs(&["KAFKA-14857", "KAFKA-15389"]).exits(&[Exit::NoMetadataVersion]),
    bugs(&["KAFKA-15312"]).symptoms(&[DIVERGED_METADATA, &[LogStartUncovered, VotersNotStored]])
        .exits(&[Exit::DamagedFile, Exit::Controller, Exit::NoMetadataVersion]),
    bugs(&["KAFKA-15345"]).symptoms(&[&[Contract]]),
    bugs(&["KAFKA-17333"]).symptoms(&[&[Contract, OtherBootstrapSource]]),
    bugs(&["KAFKA-15489", "KAFKA-16531"]).symptoms(&[&[UnheardLeaderStays]]),
    bugs(&["KAFKA-16144"]).symptoms(&[&[LeaderDeposed]]),
    bugs(&["KAFKA-16530"]).symptoms(&[&[NoMajority], LOST_RECORDS]),
    bugs(&["KAFKA-16541"]).exits(&[Exit::DamagedFile]),
    bugs(&["KAFKA-16842", "KAFKA-18281"]).exits(&[Exit::Configuration]),
    bugs(&["KAFKA-17608"]).symptoms(&[MISSING_VERSION, &[WrongResponse]]).exits(&[Exit::Controller]),
    bugs(&["KAFKA-18001"]).symptoms(&[&[NoActiveController]]).exits(&[Exit::Raft]),
    bugs(&["KAFKA-18345"]).symptoms(&[&[NoActiveController]]),
    bugs(&["KAFKA-18979"]).symptoms(&[&[FeaturesDiffer]]),
    bugs(&["KAFKA-19192"]).exits(&[Exit::LevelTooOld]),
    bugs(&["KAFKA-19354", "OLD-LEADER-ADDRESS"]).symptoms(&[&[VoterChangePending, NodeBehind, NoProgress]]).exits(&[Exit::BrokerRegistration]),
    bugs(&["KAFKA-14145", "KAFKA-16286", "KAFKA-20247", "KAFKA-20380"]).symptoms(&[&[NodeBehind, NoProgress]]),
    bugs(&["KAFKA-14300"]).symptoms(&[&[SnapshotOverdue]]),
    bugs(&["KAFKA-15076"]).symptoms(&[&[ListenerSkipsSnapshot, OtherBootstrapSource]]),
    bugs(&["KAFKA-15078"]).symptoms(&[&[ReplicaSkipsSnapshot]]),
    bugs(&["KAFKA-17304", "STALE-DIRECTORY-INDEX"]).symptoms(&[&[UnexpectedError]]),
    bugs(&["KAFKA-13503", "KAFKA-18907", "KAFKA-20532", "KAFKA-21129"]).symptoms(&[&[UnexpectedError]]),
    bugs(&["KAFKA-17636"]).symptoms(&[&[FormattedCredential]]),
    bugs(&["KAFKA-17794", "KAFKA-17868"]).symptoms(&[&[FormatAccepted, FormattedLevel]]),
    bugs(&["KAFKA-19719"]).symptoms(&[&[FormatRefused]]),
    bugs(&["KAFKA-19489"]).symptoms(&[&[TwoLeaders, LogsDiffer, TransactionVisible, FormattedVoters, FormatAccepted], LOST_RECORDS, DIVERGED_METADATA])
        .exits(&[Exit::Assertion(Assertion::LeaderIsConsistent)]),
    bugs(&["KAFKA-20895"]).symptoms(&[&[SlowHandover]]),
    bugs(&["KAFKA-20914"]).symptoms(&[&[FetchWaits]]),
    bugs(&["KAFKA-21252"]).symptoms(&[&[ReplicationFactorMismatch]]),
    bugs(&["KAFKA-21657"]).symptoms(&[&[RaftSpins]]),
    bugs(&["KAFKA-19964"]).symptoms(&[&[FeaturesGuessed]]),
];

const fn bugs(bugs: &'static [&'static str]) -> KnownFailure {
    KnownFailure {
        finding: None,
        bugs,
        needs: &[],
        symptoms: &[],
        exits: &[],
        unhashed_if: &[],
    }
}

const fn finding(name: &'static str, description: &'static str) -> KnownFailure {
    KnownFailure {
        finding: Some((name, description)),
        ..bugs(&[])
    }
}

impl KnownFailure {
    const fn symptoms(self, symptoms: &'static [&'static [Symptom]]) -> Self {
        KnownFailure { symptoms, ..self }
    }

    const fn exits(self, exits: &'static [ExitReason]) -> Self {
        KnownFailure { exits, ..self }
    }

    const fn needs(self, needs: &'static [Precondition]) -> Self {
        KnownFailure { needs, ..self }
    }

    const fn fixed_by(self, bugs: &'static [&'static str]) -> Self {
        KnownFailure { bugs, ..self }
    }

    const fn unhashed_if(self, unhashed_if: &'static [&'static [Precondition]]) -> Self {
        KnownFailure {
            unhashed_if,
            ..self
        }
    }

    /// The row of a known bug, or of the finding with this name.
    pub fn named(name: &str) -> Option<&'static KnownFailure> {
        let is_named = |row: &&KnownFailure| {
            row.bugs.contains(&name) || row.finding.is_some_and(|(finding, _)| finding == name)
        };
        KNOWN_FAILURES.iter().find(is_named)
    }

    /// Whether this row lists the `exit` reason or, if `exit` is `None`, the `symptom`.
    pub fn matches(&self, symptom: Symptom, exit: Option<ExitReason>) -> bool {
        match exit {
            Some(reason) => self.exits.contains(&reason),
            None => self.symptoms.iter().any(|group| group.contains(&symptom)),
        }
    }
}

/// The names and descriptions of the findings.
pub fn findings() -> impl Iterator<Item = (&'static str, &'static str)> {
    KNOWN_FAILURES.iter().filter_map(|row| row.finding)
}

/// Whether run hashes and the verdicts of version 1 scenarios omit an exit for this reason under these preconditions.
pub(crate) fn is_unhashed_exit(reason: ExitReason, preconditions: &BTreeSet<Precondition>) -> bool {
    let rows = KNOWN_FAILURES
        .iter()
        .filter(|row| row.exits.contains(&reason));
    let mut groups = rows.flat_map(|row| row.unhashed_if);
    groups.any(|group| {
        group
            .iter()
            .all(|precondition| preconditions.contains(precondition))
    })
}

/// Whether a batch other than the bootstrap records sets kraft.version with a metadata record, which raft ignores.
pub(crate) fn is_ineffective_kraft_upgrade(
    batch: &CommittedBatch,
    earlier: &[CommittedBatch],
) -> bool {
    let sets_kraft_version = |record: &VersionedRecord| match &record.record {
        MetadataRecord::FeatureLevel(level) => level.name == KRAFT_VERSION,
        _ => false,
    };
    let has_metadata_version =
        |batch: &CommittedBatch| batch.metadata().iter().any(sets_metadata_version);
    batch.metadata().iter().any(sets_kraft_version)
        && (!has_metadata_version(batch) || earlier.iter().any(has_metadata_version))
}

pub(crate) fn disables_elr(batch: &CommittedBatch) -> bool {
    batch.metadata().iter().any(|record| {
        matches!(&record.record, MetadataRecord::FeatureLevel(level)
            if level.feature_level == 0 && level.name == ELIGIBLE_LEADER_REPLICAS_VERSION)
    })
}

/// Whether a batch at index `first` or later clears the ELRs of all topics after a topic deletion.
pub(crate) fn clears_elr_after_deletion(log: &[CommittedBatch], first: usize) -> bool {
    let records = |from: usize| {
        log[from..]
            .iter()
            .flat_map(CommittedBatch::metadata)
            .map(|record| &record.record)
    };
    let clears_all = |record: &MetadataRecord| match record {
        MetadataRecord::ClearElr(clear) => clear.topic_name.is_empty(),
        _ => false,
    };
    records(first).any(clears_all)
        && records(0)
            .skip_while(|record| !matches!(record, MetadataRecord::RemoveTopic(_)))
            .any(clears_all)
}

#[cfg(test)]
mod tests {
    use releases::KnownBug;

    use super::*;

    #[test]
    fn each_name_has_one_row_and_each_row_needs_a_fix_or_a_precondition() {
        for row in KNOWN_FAILURES {
            let matches_nothing = row.symptoms.is_empty() && row.exits.is_empty();
            assert!(
                !row.bugs.is_empty() || !row.needs.is_empty() || matches_nothing,
                "{row:?}"
            );
            for id in row.bugs {
                assert_eq!(KnownBug::named(id).map(|bug| bug.id), Ok(*id));
                assert_eq!(KnownFailure::named(id), Some(row));
            }
        }
    }
}

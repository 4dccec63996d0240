//! A row of the table of known failures, and the constructors with which the table is written.

use node::ExitReason;
use releases::KnownBug;

use super::Occasion;
use crate::breach::Symptom;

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
    /// The power failed while a sole voter was syncing its log.
    InterruptedSoleVoter,
    /// A process has met an I/O error during its start.
    IoErrorAtStart,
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
    /// A removed voter without pre-vote still campaigns, and only non-voters are in a later epoch than the active controller.
    RemovedCandidate,
    /// A candidate that backs off after a lost election campaigns, and a controller becomes active within 15 minutes without any intervention.
    PassingSplitVote,
    /// The committed log has an ACL for the operation `TWO_PHASE_COMMIT`.
    TwoPhaseCommitAcl,
    /// A process has run a release that does not know the operation `TWO_PHASE_COMMIT`.
    NoTwoPhaseCommit,
    /// A controller has received a quota request that names an entity twice.
    RepeatedQuotaEntity,
    /// A scenario's wait for a condition has ended while a broker that knows a single voter was downloading a snapshot in an old epoch.
    PartialDownload,
    /// A committed record both elects a leader and ends the recovery of its partition.
    ElectionEndsRecovery,
    /// A process has refused to start, or the storage tool has found a directory formatted, while its `bootstrap.checkpoint` had no records.
    EmptyLegacyFile,
    /// A wait has ended that no cluster could fulfil: it needs records that nobody has written, or nodes that commands have stopped.
    ImpossibleWait,

    // The remaining ones are mechanisms: each is observed on the node that fails, for that failure.
    /// The process has exited while it had to replay a record with a metadata.version that is too old for it.
    ReplayedOldLevel,
    /// The process has exited while it had to replay a record with a feature level that is too new for it.
    ReplayedNewLevel,
    /// The process that exits is the only voter.
    OnlyVoter,
    /// The process that exits has led an epoch, and no longer knows that.
    ForgottenLeadership,
    /// No response has given the process that exits the address of a leader that it does not follow.
    NoLeaderAddress,
    /// Another release accepts each topic config that the release of the exiting broker rejects.
    ConfigOfOtherRelease,
    /// The failure consists in bootstrap records that a server before 4.4 has taken for committed, or has not written to the log.
    MisreadZeroCheckpoint,
    /// The process has exited on a feature record for kraft.version, or its metadata differ from the log in nothing else.
    MisreadKRaftVersion,
    /// The metadata differ from the log only in ACLs for `TWO_PHASE_COMMIT`, or the failing request deletes ACLs.
    MisreadAcl,
    /// The partition has kept an ELR while the feature was disabled.
    StaleElr,
    /// The last change of the partition both elects a leader and ends the recovery.
    ElectedAsRecovered,
    /// A wait has ended under an active controller, or while the voters that run with their listed directories were no majority.
    LostVoterBlocks,
    /// The partition has lost its leader while ELR was disabled.
    OfflineWithoutElr,
    /// A running voter of a dynamic quorum has no registration.
    UnregisteredVoter,
    /// The process that exits has a snapshot that ends with its log or after it, in an earlier epoch than its last record.
    SnapshotOfOlderEpoch,
    /// The controller's release renews a session only when a heartbeat leaves its queue.
    LateSessionRenewal,
    /// More than 8 MiB of the log are committed. Unlike the ones before it, this holds for the whole cluster.
    LargeLog,
    /// A leader was elected while most voters lacked a committed record, one of them since its disk was erased. It holds from then on.
    ErasedMajority,
    /// A wait has ended while no voter could win an election, and one would with the votes of replicas that have their own removal in
    /// their logs. These do not stand for election, and refuse a candidate whose log is shorter.
    RemovedVoterWithholdsVote,
    /// The node's leader epochs begin at a snapshot of an earlier process, and no process of the whole run has ended other than by a
    /// clean stop.
    ForgottenAfterCleanStops,
}

/// A row of [`KNOWN_FAILURES`](super::KNOWN_FAILURES).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(
    clippy::struct_excessive_bools,
    reason = "the columns of a table are independent"
)]
pub struct KnownFailure {
    /// The name and description of the finding; `None` for the row of a known bug.
    pub finding: Option<(&'static str, &'static str)>,
    /// The known bug that causes the failure. The model can run without it.
    pub bug: Option<&'static KnownBug>,
    /// The preconditions, all of which must hold.
    pub needs: &'static [Precondition],
    /// Whether `docs/findings` has a page of the finding's name.
    pub has_page: bool,
    /// How an upgrade meets the finding, if its description does not say so.
    pub upgrade_trigger: Option<&'static str>,
    /// Whether the failure needs a change of the release or of a feature level.
    pub is_of_upgrade: bool,
    /// When an operator must act on it.
    pub occasion: Occasion,
    /// What an operator can do about the finding. The workaround of a known bug is part of its declaration.
    pub workaround: Option<&'static str>,
    /// The bug of which this finding is a case with a name of its own. To accept the bug is to accept the finding too.
    pub case_of: Option<&'static KnownBug>,
    /// Whether the symptoms are faults of the records that the bug writes, so that a recorded log shows the bug without a rerun.
    #[doc(hidden)]
    pub is_shown_by_records: bool,
    pub(super) symptoms: &'static [Symptom],
    /// Further symptoms, in lists that several rows share.
    pub(super) groups: &'static [&'static [Symptom]],
    pub(super) exits: &'static [ExitReason],
    /// A prefix of the [signature](crate::signature()) of the first violation that the bug causes. It says what a failure on real nodes
    /// resembles, and where Kafka throws. It confirms no cause.
    pub(crate) signature: Option<&'static str>,
    /// Such a prefix that points to the bug only while the precondition holds.
    pub(crate) signature_if: Option<(&'static str, Precondition)>,
}

const EMPTY: KnownFailure = KnownFailure {
    finding: None,
    bug: None,
    needs: &[],
    has_page: false,
    upgrade_trigger: None,
    is_of_upgrade: false,
    occasion: Occasion::Operation,
    workaround: None,
    case_of: None,
    is_shown_by_records: false,
    symptoms: &[],
    groups: &[],
    exits: &[],
    signature: None,
    signature_if: None,
};

pub(super) const fn bug(bug: &'static KnownBug) -> KnownFailure {
    EMPTY.fixed_by(bug)
}

pub(super) const fn finding(name: &'static str, description: &'static str) -> KnownFailure {
    KnownFailure {
        finding: Some((name, description)),
        ..EMPTY
    }
}

impl KnownFailure {
    pub(super) const fn symptoms(self, symptoms: &'static [Symptom]) -> Self {
        KnownFailure { symptoms, ..self }
    }

    pub(super) const fn groups(self, groups: &'static [&'static [Symptom]]) -> Self {
        KnownFailure { groups, ..self }
    }

    pub(super) const fn exits(self, exits: &'static [ExitReason]) -> Self {
        KnownFailure { exits, ..self }
    }

    pub(super) const fn needs(self, needs: &'static [Precondition]) -> Self {
        KnownFailure { needs, ..self }
    }

    pub(super) const fn signature(self, prefix: &'static str) -> Self {
        KnownFailure {
            signature: Some(prefix),
            ..self
        }
    }

    pub(super) const fn signature_if(
        self,
        prefix: &'static str,
        precondition: Precondition,
    ) -> Self {
        KnownFailure {
            signature_if: Some((prefix, precondition)),
            ..self
        }
    }

    pub(super) const fn fixed_by(self, bug: &'static KnownBug) -> Self {
        KnownFailure {
            bug: Some(bug),
            ..self
        }
    }

    pub(super) const fn case_of(self, bug: &'static KnownBug) -> Self {
        KnownFailure {
            case_of: Some(bug),
            ..self
        }
    }

    pub(super) const fn shown_by_records(self) -> Self {
        KnownFailure {
            is_shown_by_records: true,
            ..self
        }
    }

    pub(super) const fn with_page(self) -> Self {
        KnownFailure {
            has_page: true,
            ..self
        }
    }

    pub(super) const fn in_upgrades(self, trigger: &'static str) -> Self {
        KnownFailure {
            upgrade_trigger: Some(trigger),
            ..self
        }
    }

    pub(super) const fn occasion(self, occasion: Occasion) -> Self {
        KnownFailure { occasion, ..self }
    }

    pub(super) const fn of_upgrade(self, occasion: Occasion) -> Self {
        KnownFailure {
            is_of_upgrade: true,
            ..self.occasion(occasion)
        }
    }

    pub(super) const fn workaround(self, workaround: &'static str) -> Self {
        KnownFailure {
            workaround: Some(workaround),
            ..self
        }
    }

    /// Whether this row lists the `exit` reason or, if `exit` is `None`, the `symptom`.
    pub fn matches(&self, symptom: Symptom, exit: Option<ExitReason>) -> bool {
        match exit {
            Some(reason) => self.exits.contains(&reason),
            None => self.symptoms.contains(&symptom) || symptom.is_among(self.groups),
        }
    }
}

//! How each known bug can show. A failure outside of its signature is never blamed on a bug.

use node::ExitReason;
use raft::Assertion;
use releases::Quirk;

use super::failure::Failure;
use invariants::Symptom;
#[allow(clippy::enum_glob_use, reason = "the table names most symptoms")]
use invariants::Symptom::*;

/// The failures that a known bug can cause.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Signature {
    symptoms: &'static [&'static [Symptom]],
    exits: &'static [ExitReason],
    /// The fix adds a sync to every start, and so changes every run. The bug counts only if a process found an unsynced
    /// log, and its node lost power.
    pub(crate) needs_unsynced_tail: bool,
}

/// Replicas disagree about the metadata.
const DIVERGED: &[Symptom] = &[ImageDiffers, ReplayDiffers, SnapshotDiffers, FeaturesDiffer];
/// Committed records are gone.
const LOST: &[Symptom] = &[
    CommittedTruncated,
    CommittedMissing,
    CommittedReplaced,
    LeaderIncomplete,
];
/// A replica misses where its log diverges.
const WRONG_EPOCHS: &[Symptom] = &[LogsDiffer, CommittedReplaced, EpochsIncomplete];
/// The log has no metadata.version.
const UNVERSIONED: &[Symptom] = &[
    ActiveWithoutVersion,
    RecordBeforeVersion,
    NoVersionCommitted,
];
/// A replica works with another voter set than its log has.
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
];

impl Signature {
    /// The signature of a bug. It is empty if the bug violates no invariant, for example because it only costs time.
    pub fn of(bug: &Quirk) -> Self {
        use ExitReason as Exit;
        let (symptoms, exits): (&'static [&'static [Symptom]], &'static [ExitReason]) = match bug.id
        {
            "ABORTED-RECORDS" | "KAFKA-14104" | "KAFKA-14275" => (&[DIVERGED], &[Exit::Replay]),
            "KAFKA-14618" => (&[DIVERGED, &[SnapshotEpoch]], &[Exit::Replay]),
            "KAFKA-14894" => (&[DIVERGED, &[NodeBehind]], &[Exit::Replay]),
            "CLOCK-GOES-BACK" => (&[&[ClockBehind]], &[]),
            "FORGOTTEN-TRANSACTION" => (&[], &[Exit::Transaction]),
            "LEADER-WITHOUT-ADDRESS" => (&[], &[Exit::Assertion(Assertion::IsFollower)]),
            "MISSING-EPOCHS" => (&[WRONG_EPOCHS, DIVERGED], &[]),
            "OWN-VOTE-OF-NO-VOTER" | "KAFKA-17067" => (&[], &[Exit::Assertion(Assertion::IsVoter)]),
            "PARTIAL-BOOTSTRAP" => (&[UNVERSIONED], &[Exit::NoMetadataVersion, Exit::Controller]),
            "KAFKA-13966" | "KAFKA-20839" => (&[UNVERSIONED], &[Exit::NoMetadataVersion]),
            "RECORD-AFTER-CHECKPOINT" | "ELR-NOT-IN-SNAPSHOT" => (&[&[ImageDiffers]], &[]),
            "TIMED-OUT-REMOVAL" => (&[&[NodeBehind]], &[]),
            "LATE-REGISTRATION" => (&[&[NoProgress]], &[]),
            "STALE-ELR-INDEX" => (&[&[UnexpectedError, OtherEffect]], &[]),
            "REFUSED-UPGRADE" => (&[&[WrongResponse]], &[]),
            "UNSYNCED-TAIL" => (&[LOST, DIVERGED], &[]),
            "KAFKA-12619" => (&[LOST, DIVERGED, &[HighWatermarkDecreased]], &[]),
            "VOTERS-AFTER-CHECKPOINT" => (&[WRONG_VOTERS, &[NoActiveController]], &[]),
            // A node registers only with a leader that is among its voters.
            "VOTERS-AFTER-TRUNCATION" => (&[WRONG_VOTERS, &[NodeBehind]], &[]),
            "KAFKA-17973" => (&[WRONG_VOTERS], &[]),
            "KAFKA-3968" | "KAFKA-17332" => (&[&[NotDurable], LOST, DIVERGED], &[]),
            "KAFKA-12181" => (&[&[NoProgress, NoActiveController]], &[]),
            "KAFKA-13104" => (&[&[Contract, NoActiveController]], &[]),
            "KAFKA-14238" | "KAFKA-14240" => (&[&[LogStartUncovered]], &[]),
            "KAFKA-14857" | "KAFKA-15389" => (&[], &[Exit::NoMetadataVersion]),
            "KAFKA-15312" => (
                &[DIVERGED, &[LogStartUncovered]],
                &[Exit::DamagedFile, Exit::Controller, Exit::NoMetadataVersion],
            ),
            "KAFKA-15345" => (&[&[Contract]], &[]),
            "KAFKA-17333" => (&[&[Contract, OtherBootstrapSource]], &[]),
            "KAFKA-15489" | "KAFKA-16531" => (&[&[UnheardLeaderStays]], &[]),
            "KAFKA-16144" => (&[&[LeaderDeposed]], &[]),
            "KAFKA-16530" => (&[&[NoMajority], LOST], &[]),
            "KAFKA-16541" => (&[], &[Exit::DamagedFile]),
            "KAFKA-16842" | "KAFKA-18281" => (&[], &[Exit::Configuration]),
            "KAFKA-17608" => (&[UNVERSIONED, &[WrongResponse]], &[Exit::Controller]),
            "KAFKA-18001" => (&[&[NoActiveController]], &[Exit::Raft]),
            "KAFKA-18345" => (&[&[NoActiveController]], &[]),
            "KAFKA-18979" => (&[&[FeaturesDiffer]], &[]),
            "KAFKA-19192" => (&[], &[Exit::LevelTooOld]),
            "KAFKA-19354" | "OLD-LEADER-ADDRESS" => (&[&[VoterChangePending, NodeBehind]], &[]),
            "KAFKA-14145" | "KAFKA-16286" | "KAFKA-20247" | "KAFKA-20380" => {
                (&[&[NodeBehind, NoProgress]], &[])
            }
            "KAFKA-14300" => (&[&[SnapshotOverdue]], &[]),
            "KAFKA-15076" => (&[&[ListenerSkipsSnapshot, OtherBootstrapSource]], &[]),
            "KAFKA-15078" => (&[&[ReplicaSkipsSnapshot]], &[]),
            "KAFKA-17304" | "STALE-DIRECTORY-INDEX" => (&[&[UnexpectedError]], &[]),
            "KAFKA-17636" => (&[&[FormattedCredential]], &[]),
            "KAFKA-17794" | "KAFKA-17868" => (&[&[FormatAccepted, FormattedLevel]], &[]),
            "KAFKA-19719" => (&[&[FormatRefused]], &[]),
            "KAFKA-19489" => (
                &[
                    &[
                        TwoLeaders,
                        LogsDiffer,
                        TransactionVisible,
                        FormattedVoters,
                        FormatAccepted,
                    ],
                    LOST,
                    DIVERGED,
                ],
                &[],
            ),
            "KAFKA-19964" => (&[&[FeaturesGuessed]], &[]),
            _ => (&[], &[]),
        };
        Signature {
            symptoms,
            exits,
            needs_unsynced_tail: bug.id == "UNSYNCED-TAIL",
        }
    }

    /// Whether the bug can show in this way.
    pub fn matches(&self, failure: &Failure) -> bool {
        match failure.exit {
            Some(reason) => self.exits.contains(&reason),
            None => self
                .symptoms
                .iter()
                .any(|group| group.contains(&failure.symptom)),
        }
    }
}

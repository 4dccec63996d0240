//! The symptoms of the known bugs, one row for each. A bug that violates no invariant, for example because it only costs time, has none.

use node::ExitReason as Exit;
use raft::Assertion;
use releases::KnownBug as Bug;
#[allow(clippy::enum_glob_use, reason = "the table names most of them")]
use {super::row::Precondition::*, crate::breach::Symptom::*};

use super::Occasion::{BeforeDowngrade, BeforeFinalizing, BeforeRoll, UnusualRequest};
use super::row::{KnownFailure, bug};
use crate::breach::Symptom;

/// Replicas disagree about the metadata.
pub(super) const DIVERGED_METADATA: &[Symptom] =
    &[ImageDiffers, ReplayDiffers, SnapshotDiffers, FeaturesDiffer];
pub(super) const LOST_RECORDS: &[Symptom] = &[
    CommittedTruncated,
    CommittedMissing,
    CommittedNowhere,
    CommittedReplaced,
    LeaderIncomplete,
    MajorityLost,
];
/// A replica fails to detect where its log diverges.
pub(super) const WRONG_EPOCHS: &[Symptom] = &[LogsDiffer, CommittedReplaced, EpochsIncomplete];
pub(super) const MISSING_VERSION: &[Symptom] = &[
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

#[rustfmt::skip]
pub(super) const BUG_ROWS: &[KnownFailure] = &[
    bug(Bug::ABORTED_RECORDS).groups(&[DIVERGED_METADATA]).exits(&[Exit::Replay]),
    bug(Bug::KAFKA_14104).groups(&[DIVERGED_METADATA]).exits(&[Exit::Replay]),
    bug(Bug::KAFKA_14275).groups(&[DIVERGED_METADATA]).exits(&[Exit::Replay]),
    bug(Bug::KAFKA_14618).groups(&[DIVERGED_METADATA]).symptoms(&[SnapshotEpoch, SnapshotOverdue]).exits(&[Exit::Replay]),
    bug(Bug::KAFKA_14894).groups(&[DIVERGED_METADATA]).symptoms(&[NodeBehind]).exits(&[Exit::Replay]),
    bug(Bug::CLOCK_GOES_BACK).symptoms(&[ClockBehind, SlowRetry]),
    bug(Bug::FORGOTTEN_TRANSACTION).exits(&[Exit::Transaction]),
    bug(Bug::MISSING_EPOCHS).groups(&[WRONG_EPOCHS, DIVERGED_METADATA]).symptoms(&[RequestNotRefused]),
    bug(Bug::PARTIAL_BOOTSTRAP).groups(&[MISSING_VERSION]).exits(&[Exit::NoMetadataVersion, Exit::Controller]),
    bug(Bug::KAFKA_13966).groups(&[MISSING_VERSION]).exits(&[Exit::NoMetadataVersion]),
    bug(Bug::KAFKA_20839).groups(&[MISSING_VERSION]).exits(&[Exit::NoMetadataVersion]),
    // A controller whose memory differs from its log fails the check that it has caught up.
    bug(Bug::RECORD_AFTER_CHECKPOINT).symptoms(&[ImageDiffers, NodeBehind]).exits(&[Exit::Transaction]),
    bug(Bug::ELR_NOT_IN_SNAPSHOT).of_upgrade(BeforeDowngrade).symptoms(&[ImageDiffers, ReplayDiffers, SnapshotDiffers, BrokerImageDiffers]),
    bug(Bug::CONFIG_OF_A_DELETED_TOPIC).symptoms(&[ImageDiffers, ReplayDiffers, SnapshotDiffers, BrokerImageDiffers]),
    bug(Bug::LOST_SCRAM_USERS).symptoms(&[ImageDiffers, ReplayDiffers, SnapshotDiffers, BrokerImageDiffers]),
    // A broker whose replay fails before its own registration stays fenced.
    bug(Bug::KAFKA_19497).symptoms(&[BrokerImageDiffers, NoProgress]).exits(&[Exit::Replay])
        .signature("EXIT-1/process-exits/TopicDelta.replay").signature_if("EXIT-1/process-exits/replay", ClearedElrAfterDeletion),
    bug(Bug::TIMED_OUT_REMOVAL).symptoms(&[NodeBehind, NoProgress]).exits(&[Exit::BrokerRegistration])
        .signature_if("LIVE-3/node-behind", RemovedLeader),
    bug(Bug::LATE_REGISTRATION).symptoms(&[NoProgress]),
    bug(Bug::STALE_ELR_INDEX).symptoms(&[UnexpectedError, OtherEffect])
        .signature("EXIT-2/unexpected-error/RuntimeException-in-ReplicationControlManager.generateLeaderAndIsrUpdates"),
    bug(Bug::REFUSED_UPGRADE).of_upgrade(BeforeFinalizing).symptoms(&[WrongResponse, WrongResult, FeatureChangePending, UpgradedThoughRefused])
        .signature("LIVE-1/feature-change-pending/kraft.version/1"),
    // A rerun alone cannot confirm this bug, because its fix adds a sync at startup and so changes every run.
    bug(Bug::UNSYNCED_TAIL).groups(&[LOST_RECORDS, DIVERGED_METADATA]).symptoms(&[NoMajority]).needs(&[LostUnsyncedTail]),
    // A broker that has fetched the lost records exits when it must truncate them.
    bug(Bug::COMMIT_BEFORE_SYNC).groups(&[LOST_RECORDS, DIVERGED_METADATA]).exits(&[Exit::Raft]).needs(&[InterruptedSoleVoter])
        .symptoms(&[HighWatermarkBeyondLog, TransactionVisible, BrokerAhead, ConfirmedWithoutEffect]),
    bug(Bug::KAFKA_12619).groups(&[LOST_RECORDS, DIVERGED_METADATA]).symptoms(&[HighWatermarkDecreased, EarlierEpochCommitted]),
    // A node registers only with a leader that is among its voters. A majority of the wrong voters can elect a leader that lacks
    // committed records, and its followers exit when they must truncate them.
    bug(Bug::VOTERS_AFTER_TRUNCATION).groups(&[WRONG_VOTERS, LOST_RECORDS]).symptoms(&[NodeBehind, NoActiveController])
        .exits(&[Exit::Raft]),
    bug(Bug::VOTERS_AFTER_CHECKPOINT).groups(&[WRONG_VOTERS]).symptoms(&[NoActiveController]),
    bug(Bug::KAFKA_17973).groups(&[WRONG_VOTERS]).exits(&[Exit::Raft]),
    bug(Bug::KAFKA_3968).groups(&[LOST_RECORDS, DIVERGED_METADATA]).symptoms(&[NotDurable]),
    bug(Bug::KAFKA_17332).groups(&[LOST_RECORDS, DIVERGED_METADATA]).symptoms(&[NotDurable]),
    bug(Bug::KAFKA_12181).symptoms(&[NoProgress, NoActiveController]),
    bug(Bug::KAFKA_13104).symptoms(&[Contract, NoActiveController, UnexpectedError]),
    bug(Bug::KAFKA_14238).symptoms(&[LogStartUncovered]).exits(&[Exit::DamagedFile]),
    bug(Bug::KAFKA_14240).symptoms(&[LogStartUncovered]).exits(&[Exit::DamagedFile]),
    bug(Bug::KAFKA_14857).exits(&[Exit::NoMetadataVersion]),
    bug(Bug::KAFKA_15389).symptoms(&[SnapshotOverdue]).exits(&[Exit::NoMetadataVersion]),
    bug(Bug::KAFKA_15312).groups(&[DIVERGED_METADATA]).symptoms(&[LogStartUncovered, VotersNotStored])
        .exits(&[Exit::DamagedFile, Exit::Controller, Exit::NoMetadataVersion]),
    bug(Bug::KAFKA_15345).symptoms(&[Contract]),
    bug(Bug::KAFKA_17067).exits(&[Exit::Assertion(Assertion::IsVoter)]),
    bug(Bug::KAFKA_17333).symptoms(&[Contract, OtherBootstrapSource]),
    bug(Bug::KAFKA_15489).symptoms(&[UnheardLeaderStays]),
    bug(Bug::KAFKA_16531).symptoms(&[UnheardLeaderStays]),
    bug(Bug::KAFKA_16144).symptoms(&[LeaderDeposed, ElectionStorm]),
    bug(Bug::KAFKA_16530).groups(&[LOST_RECORDS]).symptoms(&[NoMajority]),
    bug(Bug::KAFKA_16541).exits(&[Exit::DamagedFile]),
    // Other bugs end in the same exit, and the additional sync of the fix could hide them by changing the schedule.
    bug(Bug::UNSYNCED_BOOTSTRAP).symptoms(&[FormatIncomplete]).exits(&[Exit::NoMetadataVersion]).needs(&[EmptyLegacyFile])
        .signature_if("EXIT-1/process-exits/BootstrapMetadata.fromRecords", EmptyLegacyFile),
    bug(Bug::KAFKA_16842).of_upgrade(BeforeRoll).exits(&[Exit::Configuration]),
    bug(Bug::KAFKA_18281).of_upgrade(BeforeRoll).exits(&[Exit::Configuration]),
    bug(Bug::KAFKA_17608).groups(&[MISSING_VERSION]).symptoms(&[WrongResponse, OtherResponse]).exits(&[Exit::Controller]),
    bug(Bug::KAFKA_18001).symptoms(&[NoActiveController]).exits(&[Exit::Raft]),
    bug(Bug::KAFKA_18345).symptoms(&[NoActiveController]),
    bug(Bug::KAFKA_18979).of_upgrade(BeforeFinalizing).symptoms(&[FeaturesDiffer]).signature("FEAT-1/features-differ"),
    bug(Bug::KAFKA_19192).of_upgrade(BeforeRoll).exits(&[Exit::LevelTooOld]),
    bug(Bug::KAFKA_19354).symptoms(&[VoterChangePending, NodeBehind, NoProgress]).exits(&[Exit::BrokerRegistration]),
    bug(Bug::OLD_LEADER_ADDRESS).symptoms(&[VoterChangePending, NodeBehind, NoProgress]).exits(&[Exit::BrokerRegistration]),
    bug(Bug::KAFKA_14145).symptoms(&[NodeBehind, NoProgress]),
    bug(Bug::KAFKA_16286).symptoms(&[NodeBehind, NoProgress]),
    bug(Bug::KAFKA_20247).symptoms(&[NodeBehind, NoProgress]).signature_if("LIVE-3/node-behind", UnregisteredController),
    bug(Bug::KAFKA_20380).symptoms(&[NodeBehind, NoProgress]),
    bug(Bug::KAFKA_14300).symptoms(&[SnapshotOverdue]),
    bug(Bug::KAFKA_15076).symptoms(&[ListenerSkipsSnapshot, OtherBootstrapSource, FormattedRecordLost]),
    bug(Bug::KAFKA_15078).symptoms(&[ReplicaSkipsSnapshot]),
    bug(Bug::KAFKA_17304).symptoms(&[UnexpectedError]),
    bug(Bug::STALE_DIRECTORY_INDEX).symptoms(&[UnexpectedError])
        .signature("EXIT-2/unexpected-error/RuntimeException-in-ReplicationControlManager.generateLeaderAndIsrUpdates"),
    bug(Bug::UNMARKED_UNCLEAN_CANCEL).symptoms(&[CancelledOutOfSync]).shown_by_records(),
    bug(Bug::PARTIAL_NEW_PARTITIONS).symptoms(&[PartitionsPartlyPlaced]),
    bug(Bug::OFFLINE_REPLICA_ELECTED).symptoms(&[ElectedWhileGoingOffline]).shown_by_records(),
    bug(Bug::REMOVED_REPLICA_IN_ELR).symptoms(&[RemovedReplicaIsEligible]).shown_by_records(),
    bug(Bug::KAFKA_13503).occasion(UnusualRequest).symptoms(&[UnexpectedError])
        .signature("EXIT-2/unexpected-error/NumberFormatException-in-ReplicationControlManager.getTopicEffectiveMinIsr"),
    bug(Bug::KAFKA_18907).occasion(UnusualRequest).symptoms(&[UnexpectedError])
        .signature("EXIT-2/unexpected-error/RuntimeException-in-ConfigRecord.addSize"),
    bug(Bug::KAFKA_20532).occasion(UnusualRequest).symptoms(&[UnexpectedError])
        .signature("EXIT-2/unexpected-error/NumberFormatException-in-ReplicationControlManager.getTopicEffectiveMinIsr"),
    bug(Bug::KAFKA_21129).symptoms(&[UnexpectedError])
        .signature("EXIT-2/unexpected-error/IllegalArgumentException-in-KafkaRaftClient.append"),
    bug(Bug::KAFKA_17636).symptoms(&[FormattedCredential]),
    bug(Bug::KAFKA_17794).symptoms(&[FormatAccepted, FormattedLevel]),
    bug(Bug::KAFKA_17868).symptoms(&[FormatAccepted, FormattedLevel]),
    bug(Bug::KAFKA_19719).symptoms(&[FormatRefused]),
    bug(Bug::KAFKA_19489).groups(&[LOST_RECORDS, DIVERGED_METADATA])
        .symptoms(&[TwoLeaders, LogsDiffer, TransactionVisible, FormattedVoters, FormatAccepted])
        .exits(&[Exit::Assertion(Assertion::LeaderIsConsistent)]),
    bug(Bug::KAFKA_20895).symptoms(&[SlowHandover]).signature("LIVE-4/slow-handover"),
    bug(Bug::KAFKA_20914).symptoms(&[FetchWaits]).signature("LIVE-4/fetch-waits"),
    bug(Bug::KAFKA_21234).groups(&[DIVERGED_METADATA]).symptoms(&[BrokerImageDiffers, BrokerAhead, SnapshotUncommitted, NodeBehind])
        .exits(&[Exit::Replay]).needs(&[LargeLog]),
    // A start can also erase records that the node has acknowledged, and does not know to be committed.
    bug(Bug::KAFKA_21629).groups(&[LOST_RECORDS, DIVERGED_METADATA, MISSING_VERSION]).needs(&[IoErrorAtStart])
        .symptoms(&[NoMajority, LogsDiffer, HighWatermarkBeyondLog, TransactionVisible, BrokerAhead, BrokerImageDiffers, ConfirmedWithoutEffect])
        .exits(&[Exit::Raft]),
    bug(Bug::KAFKA_21252).occasion(UnusualRequest).symptoms(&[ReplicationFactorMismatch]).signature("LIN-3/other-replication-factor"),
    bug(Bug::VOTER_UPDATE_SPINS).symptoms(&[RaftSpins]).signature("LIVE-5/raft-spins"),
    bug(Bug::KAFKA_21657).symptoms(&[RaftSpins]).signature("LIVE-5/raft-spins"),
    bug(Bug::KAFKA_19964).symptoms(&[FeaturesGuessed]).signature("FEAT-1/features-guessed"),
    bug(Bug::ELR_CLEARED_BY_ASSIGNMENT).symptoms(&[ElrMemberDropped, ElrMemberNotAdded]).shown_by_records(),
    bug(Bug::KAFKA_14619).symptoms(&[SnapshotInsideBatch]),
    bug(Bug::KAFKA_15665).symptoms(&[ReassignmentEndsEarly]).shown_by_records(),
    bug(Bug::KAFKA_16624).symptoms(&[NeedlessChange]).shown_by_records(),
    bug(Bug::KAFKA_16952).symptoms(&[RunningBrokerChanged]).shown_by_records(),
    bug(Bug::KAFKA_17305).of_upgrade(BeforeFinalizing).symptoms(&[LevelNotSupported, BrokerLacksFeature]).shown_by_records(),
    bug(Bug::KAFKA_17713).symptoms(&[SnapshotInsideBatch]),
    bug(Bug::KAFKA_18028).symptoms(&[DynamicFormatRefused]),
    bug(Bug::KAFKA_18051).occasion(UnusualRequest).symptoms(&[InvalidRecord]).shown_by_records(),
    bug(Bug::KAFKA_18106).symptoms(&[ReplacedBrokerStays, ElrMemberDropped, ElrMemberNotAdded]).shown_by_records(),
    bug(Bug::KAFKA_18928).occasion(UnusualRequest).symptoms(&[KnownResourceRefused]),
    bug(Bug::KAFKA_19130).symptoms(&[DeadSessionBlocks]),
    bug(Bug::KAFKA_19522).occasion(BeforeFinalizing).symptoms(&[FencedLeaderElected]).shown_by_records(),
    bug(Bug::KAFKA_17870).occasion(UnusualRequest).symptoms(&[PartitionLimitBypassed]),
    bug(Bug::PARTITION_COUNT_OVERFLOW).occasion(UnusualRequest).symptoms(&[PartitionLimitBypassed]),
    bug(Bug::KAFKA_19673).occasion(UnusualRequest).symptoms(&[PartitionsPartlyCreated]),
    bug(Bug::KAFKA_19851).of_upgrade(BeforeRoll).symptoms(&[RemovedConfigBlocks]),
    bug(Bug::KAFKA_19975).symptoms(&[ReassignmentWaits]).shown_by_records(),
    bug(Bug::KAFKA_20832).symptoms(&[PlacedOnCordonedBroker]).shown_by_records(),
    bug(Bug::LOST_FETCH_SNAPSHOT).symptoms(&[SlowRetry]),
    bug(Bug::STALE_VOTER_ADDRESS).symptoms(&[AddressNotReported]),
    bug(Bug::SOLE_CANDIDATE_RESTART).exits(&[Exit::Assertion(Assertion::IsNotLeader)]),
    bug(Bug::KAFKA_19411).occasion(UnusualRequest).symptoms(&[UnexpectedError]),
    bug(Bug::DUPLICATE_FETCH).exits(&[Exit::Raft]),
    bug(Bug::IGNORED_LEADER_ADDRESS).exits(&[Exit::Assertion(Assertion::LeaderHasEndpoints)]),
];

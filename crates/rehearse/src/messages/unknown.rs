//! The reasons why a rehearsal cannot verify that the messages of a replica are kept.

use std::fmt;

use records::NodeId;
use serde::{Deserialize, Serialize};

/// Why the segments of a partition folder do not show where its log ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum UnreadFolder {
    /// At startup, the broker replaces segments with a `.swap` file that a compaction has left.
    SwapFile,
    /// A segment has a message format before version 2.
    OldFormat,
    /// The last entry of the offset index does not point to its batch.
    WrongIndex,
    /// The folder or one of its files could not be read.
    Unreadable,
    /// A batch at the end of a segment is damaged.
    WrongChecksum,
    /// A batch is damaged in a field that its checksum does not cover: the offset, length, leader epoch or magic.
    WrongHeader,
}

/// Why a replica's messages could not be verified. "Not given" means missing from the input; `Display` describes every variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum UnknownReason {
    BrokerNotGiven,
    FolderNotGiven,
    SegmentsNotGiven,
    /// The copy could not contain `.kafka_cleanshutdown`, which decides whether the replica stays eligible to lead.
    ShutdownMarkerNotGiven,
    NoLeaderEpochs,
    WrongLogStart,
    NoHighWatermarks,
    /// Offsets are missing inside the log, and nothing shows whether compaction has removed them.
    Gap,
    /// The leader lacks records, but no file shows that they were committed.
    UncommittedRecords,
    /// Conflicting records: two replicas have different batches at the same offset and leader epoch.
    OtherRecords,
    /// The replica has a leader epoch that the input metadata has not reached.
    NewerThanMetadata,
    StrayFolder,
    /// An older metadata log has the topic, a newer one lacks it, and no log has the records between them.
    DeletedInGap,
    NotInMetadata,
    /// This replica lacks records and could have been elected, although the run elected a complete one.
    ReplicaBehind,
    RestoredDisks,
    RetentionChanges,
    RemoteStorageDisabled,
    NoLeader,
    /// The replica is known, but the log with which it must be compared is not.
    LeaderLogUnknown,
    /// The broker has not shut down cleanly, and the copy does not show whether the batches that Kafka then verifies are intact.
    UnverifiedBatches,
    /// The running broker was copied before it got the partition.
    CopiedEarlier,
    /// No in-sync replica was shut down cleanly or was running, so later messages can have left no trace.
    NoCleanShutdown,
    #[serde(untagged)]
    Unread(UnreadFolder),
}

/// An assigned replica whose messages could not be compared with a leader's.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[non_exhaustive]
pub struct UnknownReplica {
    /// The topic and partition number, such as `orders-0`.
    pub partition: String,
    #[serde(serialize_with = "crate::serial::id")]
    pub node: NodeId,
    pub reason: UnknownReason,
}

impl fmt::Display for UnknownReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::BrokerNotGiven => "the broker is not given",
            Self::FolderNotGiven => "the copy lacks the partition folder",
            Self::SegmentsNotGiven => "the copy has no segments: they are gone, or it was not made by `kraftsim collect`",
            Self::ShutdownMarkerNotGiven => "the copy does not show whether the broker stopped cleanly",
            Self::NoLeaderEpochs => "leader-epoch-checkpoint is missing, empty or damaged",
            Self::WrongLogStart => "log-start-offset-checkpoint contradicts the segments",
            Self::NoHighWatermarks => "replication-offset-checkpoint is missing or older than the topic, or the recovery point is beyond the log end",
            Self::Gap => "offsets are missing inside the log, which compaction may or may not have removed",
            Self::UncommittedRecords => "records that were in flight at the stop can be truncated; nothing shows that they were committed",
            Self::NotInMetadata => "the given metadata does not have the partition",
            Self::ReplicaBehind => "timing decides whether a replica that lacks records is elected",
            Self::OtherRecords => "replicas have different records at the same offset and leader epoch",
            Self::NewerThanMetadata => "the replica has a later leader epoch than the given metadata",
            Self::StrayFolder => "a -stray folder, or a copy that the broker does not load, may hold records that the leader lacks",
            Self::DeletedInGap => "the topic is gone, and no given metadata log shows whether it was deleted",
            Self::RestoredDisks => "all in-sync replicas are on disks that may be older than the cluster",
            Self::RetentionChanges => "the retention changes, or can delete or compact records soon after the start",
            Self::UnverifiedBatches => "after a crash, Kafka verifies batches that this copy has not: `kraftsim collect` of this version does",
            Self::CopiedEarlier => "the running broker was copied before it got the partition",
            Self::NoCleanShutdown => "without a shutdown marker, a broker's disk may be a backup, or lack its last writes",
            Self::RemoteStorageDisabled => "the topic uses tiered storage, but the broker has it disabled",
            Self::NoLeader => "the partition has no leader",
            Self::LeaderLogUnknown => "the log of the leader is unknown",
            Self::Unread(UnreadFolder::SwapFile) => "a .swap file will replace segments at startup",
            Self::Unread(UnreadFolder::OldFormat) => "a segment has a message format before version 2",
            Self::Unread(UnreadFolder::WrongIndex) => "the last offset index does not match its segment",
            Self::Unread(UnreadFolder::WrongChecksum) => "a batch has a wrong checksum",
            Self::Unread(UnreadFolder::WrongHeader) => "a batch has a damaged header",
            Self::Unread(UnreadFolder::Unreadable) => "a file of the folder could not be read",
        })
    }
}

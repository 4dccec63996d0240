use determinism::Time;
use records::metadata::VersionedRecord;
use records::{NodeId, OffsetAndEpoch};

use crate::{LeaderAndEpoch, ListenerId};

/// The synchronous calls that a listener can make to its replica while it handles an event.
///
/// Source: `4.4:raft/…/RaftClient.java`. `raft::Replica` implements this trait.
pub trait RaftClient {
    fn node_id(&self) -> NodeId;

    /// The current leader. The listener may not have received the event about it yet.
    fn leader_and_epoch(&self) -> LeaderAndEpoch;

    /// Adds the records of one append to the open batch, and returns the offset of the last record. They are not
    /// written before [`RaftClient::schedule_prepared_append`]. The records of one call are always in the same batch.
    fn prepare_append(
        &mut self,
        now: Time,
        epoch: i32,
        records: &[VersionedRecord],
    ) -> Result<i64, AppendError>;

    /// Like [`Self::prepare_append`], but fails unless the next offset is `base_offset`. The default implementation does not check.
    fn prepare_append_at(
        &mut self,
        now: Time,
        epoch: i32,
        _base_offset: i64,
        records: &[VersionedRecord],
    ) -> Result<i64, AppendError> {
        self.prepare_append(now, epoch, records)
    }

    /// Allows the prepared records to be written. The write happens when the linger time has passed or the batch is full.
    fn schedule_prepared_append(&mut self, now: Time) -> Result<(), AppendError>;

    /// Resigns as the leader of `epoch`. If this epoch has already ended, nothing happens.
    fn resign(&mut self, epoch: i32) -> Result<(), ResignError>;

    fn log_end_offset(&self) -> i64;

    /// The high watermark; `None` until the local replica has learned it.
    fn high_watermark(&self) -> Option<i64>;

    fn latest_snapshot_id(&self) -> Option<OffsetAndEpoch>;

    /// The current kraft.version. It includes an upgrade that was accepted but is not committed yet.
    fn kraft_version(&self) -> i16;

    /// Raises kraft.version (4.1+).
    fn upgrade_kraft_version(
        &mut self,
        now: Time,
        epoch: i32,
        version: i16,
        mode: UpgradeMode,
    ) -> Result<(), UpgradeError>;

    /// Ids of the current voters in ascending order.
    fn voter_ids(&self) -> Vec<NodeId>;

    /// Acknowledges an [`crate::Event::Commit`]. `next_offset` is the offset after the last one that the listener
    /// read. After a commit from the log, the listener receives no more commits until this call.
    fn close_reader(&mut self, listener: ListenerId, next_offset: i64);
}

/// Whether an upgrade is carried out or only checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpgradeMode {
    Apply,
    ValidateOnly,
}

/// Why an append was refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AppendError {
    /// `NotLeaderException`: the replica does not lead this epoch, or not any more.
    #[error("append failed: this replica does not lead epoch {epoch}")]
    NotLeader { epoch: i32 },
    #[error("append to epoch {epoch}, which is after the current epoch {current}")]
    FutureEpoch {
        epoch: i32,
        /// The epoch that this replica leads.
        current: i32,
    },
    /// The required base offset is not the next offset (`UnexpectedBaseOffsetException`, before 3.9).
    #[error("the append must begin at offset {wanted}, but the next offset is {next}")]
    UnexpectedBaseOffset { wanted: i64, next: i64 },
    #[error("append without records")]
    NoRecords,
    #[error("{waiting} batches wait to be written already, which is the limit")]
    TooManyBatches { waiting: usize },
    /// `RecordBatchTooLargeException`.
    #[error("the records need {bytes} bytes, more than the largest batch of {max_bytes} bytes")]
    BatchTooLarge {
        /// Size of a batch with only these records, in bytes.
        bytes: u64,
        max_bytes: u64,
    },
    /// A record contains a string or a list that is too long.
    #[error("record {index} cannot be written: {reason}")]
    TooLong {
        /// Position of the record in the append.
        index: usize,
        /// The field and its length.
        reason: String,
    },
    /// A record cannot be serialized at its schema version.
    #[error("record {index} cannot be written: {reason}")]
    Unwritable {
        /// Position of the record in the append.
        index: usize,
        reason: String,
    },
}

/// Why a resignation was refused. Both variants are caller bugs (`IllegalArgumentException` in Kafka).
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ResignError {
    /// The epoch has not begun yet, or is negative.
    #[error("resignation from epoch {epoch}, the current epoch is {current}")]
    WrongEpoch { epoch: i32, current: i32 },
    /// Another replica leads.
    #[error("resignation from epoch {epoch}, which this replica does not lead")]
    NotLeader { epoch: i32 },
}

/// Why kraft.version was not raised.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UpgradeError {
    #[error("this release cannot change kraft.version of a running cluster")]
    Unsupported,
    #[error("kraft.version stays: this replica does not lead epoch {epoch}")]
    NotLeader { epoch: i32 },
    #[error("kraft.version stays: epoch {epoch} is after the current epoch {current}")]
    FutureEpoch { epoch: i32, current: i32 },
    /// `IllegalStateException`: the leader's information about the voters contradicts its log.
    #[error(
        "kraft.version stays at {from}, {to} was asked for, and an assumption is broken: {reason}"
    )]
    IllegalState { from: i16, to: i16, reason: String },
    #[error("kraft.version stays at {from}, {to} was asked for: {reason}")]
    Invalid { from: i16, to: i16, reason: String },
}

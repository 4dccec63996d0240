//! The errors of the log's operations.

use disk::DiskError;
use records::{OffsetAndEpoch, Uuid};

use crate::checkpoint::NameError;
use crate::{Corrupt, ReadError};

/// The log cannot be opened. Kafka would fail to start on the same files.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OpenError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// A file cannot be read, and the recovery does not repair it.
    #[error(transparent)]
    Corrupt(#[from] Corrupt),
    /// A file name has a checkpoint suffix, but no valid offset and epoch.
    #[error(transparent)]
    SnapshotName(#[from] NameError),
    /// The name of a segment, index, producer snapshot, `.cleaned` or `.swap` file does not begin with an offset.
    #[error("{name}: the name of a segment begins with its base offset")]
    SegmentName { name: String },
    /// `partition.metadata` contains another topic id.
    #[error("{file}: expected topic id {expected}, found {found}")]
    InconsistentTopicId {
        file: String,
        expected: Uuid,
        found: Uuid,
    },
    /// The log does not begin at 0, and no checkpoint covers the earlier records.
    #[error(
        "the log starts at offset {start_offset}, so there must be a checkpoint at that offset or later; the latest \
         checkpoint is {}", latest.map_or_else(|| "none".to_owned(), |id| id.to_string())
    )]
    InconsistentSnapshots {
        start_offset: i64,
        latest: Option<OffsetAndEpoch>,
    },
}

impl From<ReadError> for OpenError {
    fn from(error: ReadError) -> OpenError {
        match error {
            ReadError::Disk(error) => error.into(),
            ReadError::Corrupt(error) => error.into(),
        }
    }
}

/// Why batches cannot be appended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LogAppendError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error("attempt to append no batches")]
    Empty,
    /// The batch does not begin at the end of the log or of the batch before it.
    #[error("a batch begins at offset {found}; the next offset is {expected}")]
    UnexpectedOffset { expected: i64, found: i64 },
    #[error("a batch of the leader of epoch {expected} carries epoch {found}")]
    WrongEpoch { expected: i32, found: i32 },
    /// The epoch or its start offset is negative (4.4:storage/…/LeaderEpochFileCache.java, `assign`).
    #[error(
        "epoch {epoch} cannot begin at offset {start_offset}: expected an epoch and an offset of 0 or more; after the \
         greatest epoch, 2147483647, comes -2147483648"
    )]
    InvalidEpochEntry { epoch: i32, start_offset: i64 },
    #[error("the batches take {size} bytes, more than the {segment_bytes} bytes of a segment")]
    TooLarge { size: u64, segment_bytes: u64 },
}

/// The log does not contain this offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("offset {offset} is outside the log, which holds {start_offset} up to {end_offset}")]
pub struct OffsetOutOfRange {
    pub offset: i64,
    pub start_offset: i64,
    /// Log end offset, which is the highest allowed offset.
    pub end_offset: i64,
}

/// The last epoch is unknown: the leader epoch cache is empty, and the log does not both start and end at its latest checkpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the log holds no epoch, and its latest checkpoint {snapshot} is not where it starts ({start_offset}) and ends ({end_offset})"
)]
pub struct NoLastEpoch {
    /// The latest checkpoint.
    pub snapshot: OffsetAndEpoch,
    pub start_offset: i64,
    pub end_offset: i64,
}

/// Why the log cannot be truncated.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TruncateError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// The truncation would remove committed records.
    #[error(
        "attempt to truncate to offset {offset}, which is below the high watermark {high_watermark}"
    )]
    BelowHighWatermark { offset: i64, high_watermark: i64 },
}

/// Why a checkpoint cannot be created.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// The checkpoint would contain uncommitted records.
    #[error("cannot create a checkpoint {id} beyond the high watermark {high_watermark}")]
    BeyondHighWatermark {
        id: OffsetAndEpoch,
        high_watermark: i64,
    },
    /// The log does not have the epoch of `id`, or that epoch ends before the offset of `id`.
    #[error("checkpoint id {id} is not valid according to the log, which ends that epoch at {end}")]
    NotInLog {
        id: OffsetAndEpoch,
        /// The end of the largest epoch in the log that is not above the requested epoch.
        end: OffsetAndEpoch,
    },
    #[error(transparent)]
    NoLastEpoch(#[from] NoLastEpoch),
}

//! [`RecoveryStep`]: a repair that was made while opening a log.

use disk::DiskError;
use records::OffsetAndEpoch;

use crate::Corrupt;

/// A repair or a file removal that log recovery performed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecoveryStep {
    /// The segment ended in invalid or incomplete bytes, which were removed.
    #[error("{name}: cut to {valid_bytes} bytes, {lost_bytes} bytes lost: {cause}")]
    TruncatedSegment {
        name: String,
        valid_bytes: u64,
        lost_bytes: u64,
        /// The first error in the segment.
        cause: Corrupt,
    },
    /// An I/O error during the recovery of the segment was taken for corruption, so all its batches were removed (KAFKA-21629).
    #[error(
        "{name}: emptied, because an I/O error during its recovery counts as corruption: {cause}"
    )]
    EmptiedSegment { name: String, cause: DiskError },
    /// The segment followed a truncated segment, so it was removed.
    #[error("{name}: dropped with {size} bytes, because the segment before it was cut")]
    DroppedSegment { name: String, size: u64 },
    /// The file was a leftover of an interrupted deletion or write, or an index without a segment. It was removed.
    #[error("{name}: removed")]
    RemovedFile { name: String },
    /// A rewritten segment (a `.swap` file) had not yet replaced the old segments. Recovery completed the replacement.
    #[error("{name}: replaced by {name}.swap, as an interrupted swap left it")]
    CompletedSwap {
        /// Name of the file without `.swap`.
        name: String,
    },
    /// The checkpoint was unfinished, was being deleted, or ended before the start of the log. It was removed.
    #[error("{name}: checkpoint removed")]
    RemovedSnapshot { name: String },
    /// The latest checkpoint was ahead of the log. The log was discarded, and restarts at this checkpoint.
    #[error("the log was given up and restarts at checkpoint {id}, which is ahead of it")]
    RestartedAtSnapshot { id: OffsetAndEpoch },
}

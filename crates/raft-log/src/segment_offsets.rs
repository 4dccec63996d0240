//! [`SegmentOffsets`]: a summary of the batch headers in a partition directory.

use std::ops::Range;

/// The offsets in the segments of a partition directory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SegmentOffsets {
    /// The range from the base offset of the first segment to the end of the last whole batch.
    pub offsets: Range<i64>,
    /// The offsets that are missing between consecutive segments, because of data loss or compaction.
    pub gaps: Vec<Range<i64>>,
    /// The parts of `gaps` that were lost rather than compacted, as an incomplete batch or a `.timeindex` entry proves.
    pub truncated: Vec<Range<i64>>,
    /// Evidence of a lost log tail: an offset above `offsets.end` found in an incomplete batch, an index or a producer snapshot.
    pub torn_end: Option<i64>,
    /// The directory entries that [lack an offset in their name](crate::FileKind::is_misnamed), or are not regular files.
    pub misnamed: Vec<String>,
    /// Trailing garbage: the segments with bytes after their last complete batch, as `(file name, trailing byte count, is last segment)`.
    pub excess: Vec<(String, u64, bool)>,
    /// Whether offsets are missing before a batch inside a segment, as after a compaction.
    pub skips_offsets: bool,
    /// The last batch before which offsets are missing inside its segment, as `(file name, position, is last batch of the log)`.
    pub batch_after_gap: Option<(String, u64, bool)>,
    /// A batch that is complete, but has a wrong length or magic, as `(file name, position)`. It counts as torn in the other fields.
    pub unframed_batch: Option<(String, u64)>,
    /// A batch whose offset or leader epoch contradicts the batches around it or the index, as `(file name, position)`. The other
    /// fields are then unreliable.
    pub misordered_batch: Option<(String, u64)>,
    /// Fingerprints of the first and the last batch, as `((base offset, leader epoch), 16 bits of the checksum)`.
    pub samples: Vec<((i64, i32), u16)>,
    /// Whether batches were left unread that Kafka verifies at its next start, because the broker has not shut down cleanly.
    pub has_unverified_batches: bool,
    /// The timestamps of the last batch of the oldest segment and of the last batch of the log, in ms since 1970.
    pub timestamps: Option<(i64, i64)>,
    /// The size of all segments but the oldest.
    pub later_segment_bytes: Option<u64>,
}

impl From<Range<i64>> for SegmentOffsets {
    fn from(offsets: Range<i64>) -> Self {
        SegmentOffsets {
            offsets,
            ..Self::default()
        }
    }
}

//! [`SegmentOffsets`]: what the batch headers of a partition folder show.

use std::ops::Range;

/// The offsets in the segments of a partition folder.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SegmentOffsets {
    /// From the base offset of the first segment to the end of the last whole batch.
    pub offsets: Range<i64>,
    /// From the end of a segment to the base offset of the next one. Compaction leaves such gaps too.
    pub gaps: Vec<Range<i64>>,
    /// The parts of `gaps` that a torn batch or a time index shows to have had records. Compaction does not explain them.
    pub truncated: Vec<Range<i64>>,
    /// A later offset that an incomplete last batch, an index or a producer snapshot shows.
    pub torn_end: Option<i64>,
    /// The files that [are misnamed](crate::FileKind::is_misnamed), or are not regular files.
    pub misnamed: Vec<String>,
    /// The segments with bytes after their last whole batch: the name, the number of these bytes, and whether it is the last segment.
    pub excess: Vec<(String, u64, bool)>,
    /// Whether offsets are missing before a batch inside a segment, as after a compaction.
    pub skips_offsets: bool,
    /// The first and the last batch: the base offset and the leader epoch, and 16 bits of the checksum.
    pub samples: Vec<((i64, i32), u16)>,
}

impl From<Range<i64>> for SegmentOffsets {
    fn from(offsets: Range<i64>) -> Self {
        SegmentOffsets {
            offsets,
            ..Self::default()
        }
    }
}

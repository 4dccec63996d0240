//! [`BatchRange`]: validated batches of an immutable file that several simulations share.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use disk::{Memo, SharedFiles};

use super::index::SegmentIndex;
use super::{Batch, BatchReader, read_batches};

/// One or more consecutive batches of a file in [`SharedFiles`]. Their checksums are valid and their offsets ascend. A clone is
/// cheap. An `index` argument is the number of a batch, counted from the start of the range.
#[derive(Clone)]
pub struct BatchRange {
    segment: Arc<SegmentIndex>,
    batches: Range<usize>,
}

/// Reads a segment file whose content is the concatenation of `extents`. Returns the leading ranges that are in `shared` and pass
/// `accept`, and a reader for the rest. Together they yield the same batches, positions and errors as [`read_batches`].
pub fn read_segment(
    file: &str,
    extents: &[Bytes],
    shared: &SharedFiles,
    mut accept: impl FnMut(&BatchRange) -> bool,
) -> (Vec<BatchRange>, BatchReader) {
    let (mut ranges, mut file_position) = (Vec::new(), 0);
    let (mut extents, mut consumed_bytes) = (extents, 0);
    while consumed_bytes == 0
        && let Some((extent, remaining_extents)) = extents.split_first()
        && let Some(range) = BatchRange::at_start_of(extent, shared).filter(&mut accept)
    {
        let size = range.size() as usize;
        file_position += size;
        ranges.push(range);
        if size == extent.len() {
            extents = remaining_extents;
        } else {
            consumed_bytes = size;
        }
    }
    let rest = match extents {
        [extent] => extent.slice(consumed_bytes..),
        extents => Bytes::from(extents.concat()).slice(consumed_bytes..),
    };
    (
        ranges,
        read_batches(file, &rest, 0).with_base_position(file_position),
    )
}

impl BatchRange {
    /// The whole batches in `bytes`; `None` if there are none, or `bytes` does not begin at a batch of a shared file.
    fn at_start_of(bytes: &Bytes, shared: &SharedFiles) -> Option<Self> {
        let file_slice = shared.find(bytes)?;
        let segment = file_slice
            .memo
            .get_or_compute((), || SegmentIndex::build(file_slice.content));
        let batches = segment.count_within(file_slice.range.start)
            ..segment.count_within(file_slice.range.end);
        let is_aligned =
            !batches.is_empty() && segment.position(batches.start) == file_slice.range.start;
        is_aligned.then_some(BatchRange { segment, batches })
    }

    pub fn count(&self) -> usize {
        self.batches.len()
    }

    /// Size in bytes.
    pub fn size(&self) -> u64 {
        self.position(self.count())
    }

    /// The size of the batches before `index`, in bytes.
    pub fn position(&self, index: usize) -> u64 {
        let start = self.batches.start;
        (self.segment.position(start + index) - self.segment.position(start)) as u64
    }

    /// The batch at `index`. Panics unless `index` is below [`Self::count`].
    pub fn batch(&self, index: usize) -> &Batch {
        assert!(index < self.count(), "the batch is in the range");
        self.segment.batch(self.batches.start + index)
    }

    pub fn first(&self) -> &Batch {
        self.batch(0)
    }

    pub fn last(&self) -> &Batch {
        self.batch(self.count() - 1)
    }

    /// Iterates over the batches and caches them. For a single pass, [`Self::scan`] needs less memory.
    pub fn batches(&self) -> impl DoubleEndedIterator<Item = &Batch> {
        self.batches.clone().map(|index| self.segment.batch(index))
    }

    /// Iterates over the batches without caching them.
    pub fn scan(&self) -> impl Iterator<Item = Batch> + use<> {
        self.segment
            .scan(self.segment.position(self.batches.start))
            .take(self.count())
    }

    /// The index of the first batch that ends at or after `offset`; [`Self::count`] if there is none.
    pub fn index_at(&self, offset: i64) -> usize {
        if offset > self.last().last_offset() {
            return self.count();
        }
        self.segment
            .index_at(offset)
            .saturating_sub(self.batches.start)
    }

    /// The number of whole batches in the first `size` bytes.
    pub fn count_within(&self, size: u64) -> usize {
        let end = self.segment.position(self.batches.start) + size.min(self.size()) as usize;
        self.segment.count_within(end) - self.batches.start
    }

    /// The batches with these indexes; `None` if there are none.
    pub fn slice(&self, indexes: Range<usize>) -> Option<Self> {
        let start = self.batches.start;
        let batches = start + indexes.start..start + indexes.end.min(self.count());
        (!batches.is_empty()).then(|| BatchRange {
            segment: self.segment.clone(),
            batches,
        })
    }

    /// The index of the next batch after `index` that begins a leader epoch; [`Self::count`] if there is none.
    pub fn epoch_end(&self, index: usize) -> usize {
        let (starts, Range { start, end }) = (&self.segment.epoch_starts, self.batches.clone());
        let next = starts.get(starts.partition_point(|at| *at <= start + index));
        next.map_or(end, |next| end.min(*next)) - start
    }

    /// The indexes of the first batch, and of each batch that begins an epoch.
    pub fn epoch_starts(&self) -> impl Iterator<Item = usize> {
        std::iter::successors(Some(0), |index| {
            Some(self.epoch_end(*index)).filter(|next| *next < self.count())
        })
    }

    /// All indexed batches of the file.
    #[must_use]
    pub fn whole_file(&self) -> Self {
        BatchRange {
            segment: self.segment.clone(),
            batches: 0..self.segment.len,
        }
    }

    /// The indexes of these batches in [`Self::whole_file`].
    pub fn indexes_in_file(&self) -> Range<usize> {
        self.batches.clone()
    }

    /// A cache for values computed from [`Self::whole_file`]. A cached value must not hold a `BatchRange`: that is a reference cycle.
    pub fn memo(&self) -> &Memo {
        &self.segment.memo
    }
}

impl fmt::Debug for BatchRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "BatchRange({}..={})",
            self.first().base_offset(),
            self.last().last_offset()
        )
    }
}

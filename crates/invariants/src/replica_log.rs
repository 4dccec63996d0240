//! [`ReplicaLog`]: the log of one replica, reconstructed from the observations.

use std::fmt;
use std::sync::{Arc, OnceLock};

use raft_log::batch::{Batch, partition_point_near_end};

use super::content::{batch_hash, is_no_op};
use super::shared_batches::{CHUNK_BATCHES, SharedBatches};

/// A batch in the log of a replica.
#[derive(Clone, Debug)]
pub struct StoredBatch {
    pub batch: Batch,
    /// Digest of this batch and of all earlier ones in the log.
    pub prefix: u64,
}

/// A range of batches in the log of a replica that was imported from a real segment file.
#[derive(Clone)]
pub(super) struct StoredRange {
    pub(super) batches: SharedBatches,
    /// The difference between the prefix digest of a batch in this log and in its file.
    digest_shift: u64,
    /// The batches of the file that have been accessed, by chunk.
    chunks: Arc<Vec<OnceLock<Vec<StoredBatch>>>>,
}

impl StoredRange {
    fn new(batches: SharedBatches, prefix_before: u64) -> Self {
        let digest_shift =
            prefix_before.wrapping_sub(batches.sum_in_file(batches.indexes_in_file().start));
        let count = batches.whole_file().count().div_ceil(CHUNK_BATCHES);
        let chunks = batches
            .memo()
            .get_or_compute(digest_shift, || vec![OnceLock::new(); count]);
        StoredRange {
            batches,
            digest_shift,
            chunks,
        }
    }

    fn entry(&self, index: usize) -> &StoredBatch {
        let index = self.batches.indexes_in_file().start + index;
        let chunk = self.chunks[index / CHUNK_BATCHES].get_or_init(|| {
            let (file, first) = (self.batches.whole_file(), index - index % CHUNK_BATCHES);
            let mut prefix = self
                .digest_shift
                .wrapping_add(self.batches.sum_in_file(first));
            let entry = |index| {
                let batch = file.batch(index).clone();
                prefix = prefix.wrapping_add(batch_hash(&batch));
                StoredBatch { batch, prefix }
            };
            (first..file.count().min(first + CHUNK_BATCHES))
                .map(entry)
                .collect()
        });
        &chunk[index % CHUNK_BATCHES]
    }

    pub(super) fn batch_at(&self, offset: i64) -> Option<&StoredBatch> {
        Some(self.entry(self.batches.find(offset)?))
    }

    /// Whether both are the same batches of the same file, after the same prefix.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.chunks, &other.chunks)
            && self.batches.indexes_in_file() == other.batches.indexes_in_file()
    }
}

impl fmt::Debug for StoredRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.batches.fmt(f)
    }
}

/// The part of a replica's log that invariants need.
#[derive(Clone, Debug, Default)]
pub struct ReplicaLog {
    start: i64,
    /// The batches that were observed one by one.
    pub(super) entries: Vec<StoredBatch>,
    /// The imported batches, which were observed a range at a time. Their offsets can interleave with `entries`.
    pub(super) ranges: Vec<StoredRange>,
    pub(super) high_watermark: Option<i64>,
    /// The end of the latest durable snapshot, or 0; `None` if no process has opened the log.
    pub(super) snapshot_end: Option<i64>,
    pub(super) pruned_before: i64,
    /// The offset after each of the `entries` that is not a no-op.
    change_ends: Vec<i64>,
}

impl ReplicaLog {
    /// The offset after the last batch.
    pub fn end_offset(&self) -> i64 {
        self.last()
            .map_or(self.start, |entry| entry.batch.next_offset())
    }

    /// The start offset. A snapshot covers the earlier records.
    pub fn start_offset(&self) -> i64 {
        self.start
    }

    /// The batch that contains `offset`. See also [`super::logs::Logs::pruned_before`].
    pub fn batch_at(&self, offset: i64) -> Option<&StoredBatch> {
        let at =
            partition_point_near_end(&self.entries, |entry| entry.batch.last_offset() < offset);
        let entry = self
            .entries
            .get(at)
            .filter(|entry| entry.batch.base_offset() <= offset);
        entry.or_else(|| self.range_at(offset)?.batch_at(offset))
    }

    fn index_at(&self, offset: i64) -> usize {
        self.entries
            .partition_point(|entry| entry.batch.last_offset() < offset)
    }

    fn range_at(&self, offset: i64) -> Option<&StoredRange> {
        self.ranges.get(
            self.ranges
                .partition_point(|range| range.batches.last().last_offset() < offset),
        )
    }

    /// An offset up to which this log is known to agree with `batches`, from `offset` on; `None` if none is known.
    pub fn common_end(&self, batches: &SharedBatches, offset: i64) -> Option<i64> {
        self.range_at(offset)?.batches.common_end(batches, offset)
    }

    /// The offset after the last batch for which `is_ignored` returns false.
    pub fn end_before(&self, is_ignored: impl Fn(&Batch) -> bool) -> i64 {
        let last = self
            .entries
            .iter()
            .rev()
            .find(|entry| !is_ignored(&entry.batch));
        let end = last.map_or(self.start, |entry| entry.batch.next_offset());
        let imported = self.ranges.iter().flat_map(|range| range.batches.batches());
        let mut later = imported.rev().take_while(|batch| batch.next_offset() > end);
        later
            .find(|batch| !is_ignored(batch))
            .map_or(end, Batch::next_offset)
    }

    /// The offset after the last batch that is not a no-op. Conditions ask for it after every event.
    pub fn end_of_changes(&self) -> i64 {
        if self.ranges.is_empty() {
            self.change_ends.last().copied().unwrap_or(self.start)
        } else {
            self.end_before(is_no_op)
        }
    }

    pub(super) fn starts_at_zero(&self) -> bool {
        self.entries
            .first()
            .is_some_and(|first| first.batch.base_offset() == 0)
            || self
                .ranges
                .first()
                .is_some_and(|range| range.batches.first().base_offset() == 0)
    }

    pub fn last(&self) -> Option<&StoredBatch> {
        let Some(range) = self.ranges.last() else {
            return self.entries.last();
        };
        let imported = range.entry(range.batches.count() - 1);
        let entry = self
            .entries
            .last()
            .filter(|entry| entry.batch.base_offset() > imported.batch.base_offset());
        entry.or(Some(imported))
    }

    pub fn high_watermark(&self) -> Option<i64> {
        self.high_watermark
    }

    /// Returns the sum of the hashes of all batches before `batch`. Sets the start offset if the log is empty.
    fn begin_append(&mut self, batch: &Batch) -> u64 {
        if let Some(last) = self.last() {
            return last.prefix;
        }
        self.start = batch.base_offset();
        0
    }

    pub(super) fn append(&mut self, batch: &Batch) {
        let prefix = self.begin_append(batch).wrapping_add(batch_hash(batch));
        self.change_ends
            .extend((!is_no_op(batch)).then(|| batch.next_offset()));
        self.entries.push(StoredBatch {
            batch: batch.clone(),
            prefix,
        });
    }

    pub(super) fn append_shared(&mut self, batches: &SharedBatches) {
        let prefix = self.begin_append(batches.first());
        self.ranges.push(StoredRange::new(batches.clone(), prefix));
    }

    pub(super) fn truncate(&mut self, end: i64) {
        self.entries.truncate(self.index_at(end));
        self.change_ends
            .truncate(self.change_ends.partition_point(|next| *next <= end));
        self.narrow_ranges(|batches| batches.prefix(end));
    }

    pub(super) fn advance_start(&mut self, start: i64) {
        self.entries.drain(..self.index_at(start));
        self.change_ends.retain(|next| *next > start);
        self.narrow_ranges(|batches| batches.suffix(start));
        self.start = start;
    }

    fn narrow_ranges(&mut self, subrange: impl Fn(&SharedBatches) -> Option<SharedBatches>) {
        let narrow = |range: StoredRange| {
            Some(StoredRange {
                batches: subrange(&range.batches)?,
                ..range
            })
        };
        self.ranges = self.ranges.drain(..).filter_map(narrow).collect();
    }
}

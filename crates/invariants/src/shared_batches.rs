//! [`SharedBatches`]: a range of batches of a real segment file. Replicas share it, and checkers compare it as a whole.

use std::fmt;
use std::ops::{Deref, Range};
use std::sync::{Arc, OnceLock};

use raft_log::batch::{Batch, BatchRange};
use records::metadata::{MetadataRecord, VersionedRecord};

use super::content::{
    CommittedBatch, batch_hash, is_transaction_marker, records, sets_metadata_version,
};

/// The number of batches per chunk. The summary stores one prefix sum of batch hashes per chunk.
pub(super) const CHUNK_BATCHES: usize = 64;

/// A range of batches with the summary of their file.
#[derive(Clone)]
pub struct SharedBatches {
    range: BatchRange,
    file: BatchRange,
    summary: Arc<Summary>,
}

/// The result of decoding a segment once. The lists hold indexes of batches in ascending order.
#[derive(Default)]
struct Summary {
    /// The sum of the hashes of all batches before each chunk.
    sums: Vec<u64>,
    without_no_ops: Vec<usize>,
    quorum_changes: Vec<usize>,
    to_check: Vec<usize>,
    /// The records of the `to_check` batches.
    decoded: Vec<OnceLock<CommittedBatch>>,
}

impl Summary {
    fn from_file(file: &BatchRange) -> Self {
        let mut summary = Summary {
            sums: vec![0],
            ..Summary::default()
        };
        let mut sum = 0_u64;
        // The distinct (epoch, record type, version) triples since the last feature or transaction record.
        let mut record_shapes = Vec::new();
        for (index, batch) in file.scan().enumerate() {
            sum = sum.wrapping_add(batch_hash(&batch));
            if (index + 1) % CHUNK_BATCHES == 0 {
                summary.sums.push(sum);
            }
            let records = if batch.is_control() {
                Vec::new()
            } else {
                records(&batch)
            };
            let has_only = |is_kind: fn(&MetadataRecord) -> bool| {
                !records.is_empty()
                    && records
                        .iter()
                        .all(|record| is_kind(&record.record) && record.as_opaque().is_none())
            };
            if !has_only(|record| matches!(record, MetadataRecord::NoOp(_))) {
                summary.without_no_ops.push(index);
            }
            if batch.is_control() || records.iter().any(sets_metadata_version) {
                summary.quorum_changes.push(index);
            }
            let is_routine = has_only(|record| {
                matches!(
                    record,
                    MetadataRecord::NoOp(_) | MetadataRecord::PartitionChange(_)
                )
            });
            let shape_count = record_shapes.len();
            for VersionedRecord { record, version } in &records {
                let shape = (batch.leader_epoch(), record.kind(), *version);
                if !record_shapes.iter().rev().any(|known| *known == shape) {
                    record_shapes.push(shape);
                }
            }
            if !is_routine || record_shapes.len() > shape_count {
                summary.to_check.push(index);
                summary.decoded.push(OnceLock::new());
            }
            if records.iter().any(affects_later_checks) {
                record_shapes.clear();
            }
        }
        summary
    }
}

/// Whether the checks of a no-op record or a partition change may have a different result after this record.
fn affects_later_checks(record: &VersionedRecord) -> bool {
    matches!(record.record, MetadataRecord::FeatureLevel(_))
        || is_transaction_marker(&record.record)
}

impl SharedBatches {
    /// Wraps a range. The summary of its file is computed on first use and cached.
    pub fn new(range: BatchRange) -> Self {
        let file = range.whole_file();
        let summary = file.memo().get_or_compute((), || Summary::from_file(&file));
        SharedBatches {
            range,
            file,
            summary,
        }
    }

    /// The batches with these indexes; `None` if there are none.
    pub fn slice(&self, indexes: Range<usize>) -> Option<Self> {
        Some(SharedBatches {
            range: self.range.slice(indexes)?,
            file: self.file.clone(),
            summary: self.summary.clone(),
        })
    }

    /// The batches that end at `offset` or later.
    pub fn suffix(&self, offset: i64) -> Option<Self> {
        self.slice(self.index_at(offset)..self.count())
    }

    /// The batches that end before `offset`.
    pub fn prefix(&self, offset: i64) -> Option<Self> {
        self.slice(0..self.index_at(offset))
    }

    /// The index of the batch that contains `offset`.
    pub fn find(&self, offset: i64) -> Option<usize> {
        let index = self.index_at(offset);
        (index < self.count() && self.batch(index).base_offset() <= offset).then_some(index)
    }

    /// The sum of the hashes of the first `count` batches.
    pub fn sum(&self, count: usize) -> u64 {
        let start = self.indexes_in_file().start;
        self.sum_in_file(start + count)
            .wrapping_sub(self.sum_in_file(start))
    }

    /// The sum of the hashes of the first `count` batches of the file.
    pub(super) fn sum_in_file(&self, count: usize) -> u64 {
        let chunk = count / CHUNK_BATCHES;
        let rest = (chunk * CHUNK_BATCHES..count).map(|index| batch_hash(self.file.batch(index)));
        rest.fold(self.summary.sums[chunk], u64::wrapping_add)
    }

    /// The end offset of the batches that both ranges have in common from `offset` on; `None` if there are none.
    pub fn common_end(&self, other: &Self, offset: i64) -> Option<i64> {
        let ours = self.slice(self.find(offset)?..self.count())?;
        let other = other.slice(other.find(offset)?..other.count())?;
        let (mut equal_count, mut max) = (0, ours.count().min(other.count()));
        // Binary search, which tries the full length first because logs usually agree.
        let mut count = max;
        while equal_count < max {
            if ours.sum(count) == other.sum(count) {
                equal_count = count;
            } else {
                max = count - 1;
            }
            count = (equal_count + max).div_ceil(2);
        }
        Some(ours.batch(equal_count.checked_sub(1)?).next_offset())
    }

    /// The batches that contain any record other than a no-op.
    pub fn without_no_ops(&self) -> impl DoubleEndedIterator<Item = &Batch> {
        self.batches_in(&self.summary.without_no_ops, 0)
    }

    /// The first batch of [`Self::without_no_ops`] that ends at `offset` or later.
    pub fn next_without_no_ops(&self, offset: i64) -> Option<&Batch> {
        self.batches_in(&self.summary.without_no_ops, self.index_at(offset))
            .next()
    }

    /// The control batches, and the batches that set metadata.version.
    pub fn quorum_changes(&self) -> impl Iterator<Item = &Batch> {
        self.batches_in(&self.summary.quorum_changes, 0)
    }

    /// The batches that are checked individually when the range is committed: the first, the last, and all but repeated routine batches.
    ///
    /// A routine batch has only no-op records and partition changes. It is omitted if an earlier batch had the same epoch, record types
    /// and versions, and no feature or transaction record lies between the two.
    pub(super) fn batches_to_check(&self) -> Vec<CommittedBatch> {
        let (to_check, decoded) = (&self.summary.to_check, &self.summary.decoded);
        let decode = |batch: &Batch| CommittedBatch::new(batch.clone(), None);
        let cached = |at: usize| {
            decoded[at]
                .get_or_init(|| decode(self.file.batch(to_check[at])))
                .clone()
        };
        let mut batches: Vec<_> = self.positions_in(to_check, 0).map(cached).collect();
        if batches.first().map(|batch| batch.base_offset()) != Some(self.first().base_offset()) {
            batches.insert(0, decode(self.first()));
        }
        if batches.last().map(|batch| batch.base_offset()) != Some(self.last().base_offset()) {
            batches.push(decode(self.last()));
        }
        batches
    }

    fn batches_in<'a>(
        &'a self,
        list: &'a [usize],
        from: usize,
    ) -> impl DoubleEndedIterator<Item = &'a Batch> {
        list[self.positions_in(list, from)]
            .iter()
            .map(|index| self.file.batch(*index))
    }

    /// The positions in `list`, an index list of the summary, that lie in this range at or after its batch `from`.
    fn positions_in(&self, list: &[usize], from: usize) -> Range<usize> {
        let Range { start, end } = self.indexes_in_file();
        list.partition_point(|index| *index < start + from)
            ..list.partition_point(|index| *index < end)
    }
}

impl Deref for SharedBatches {
    type Target = BatchRange;

    fn deref(&self) -> &BatchRange {
        &self.range
    }
}

impl fmt::Debug for SharedBatches {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.range.fmt(f)
    }
}

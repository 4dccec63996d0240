//! A point-in-time view of a log. Batches from input files (files that a scenario loads) are shared between nodes, as whole ranges.

use std::ops::Range;

use disk::path;
use invariants::logs::{ReplicaLog, batch_hash};
use invariants::{SharedBatches, is_no_op};
use raft_log::Corrupt;
use raft_log::batch::{Batch, BatchRange, read_segment};
use raft_log::log::{offset_in_name, segment_file_name, try_advance_offset};
use world::{FileView, SimDisk};

/// Shared ranges below this size are split into single batches, so that the journal lists each batch of a short log.
const MIN_SHARED_BYTES: u64 = 64 * 1024;

#[derive(Clone, Debug)]
pub(crate) enum LogPart {
    Single(Batch),
    Shared(SharedBatches),
}

/// Reads the segment with this base offset from byte `from` on, up to the first error. `name` is the file name in error messages.
pub(super) fn read_parts(
    file: &FileView<'_>,
    name: &str,
    from: u64,
    base: i64,
) -> impl Iterator<Item = Result<LogPart, Corrupt>> + use<> {
    let mut next = base;
    let accept = |range: &BatchRange| try_advance_offset(base, &mut next, range);
    let (ranges, rest) = read_segment(name, &file.extents_from(from), file.shared_files(), accept);
    let mut parts = Vec::new();
    for range in ranges {
        if range.size() < MIN_SHARED_BYTES {
            parts.extend(range.scan().map(LogPart::Single));
        } else {
            parts.push(LogPart::Shared(SharedBatches::new(range)));
        }
    }
    parts
        .into_iter()
        .map(Ok)
        .chain(rest.map(|batch| batch.map(LogPart::Single)))
}

impl LogPart {
    fn single(&self) -> Option<&Batch> {
        match self {
            LogPart::Single(batch) => Some(batch),
            LogPart::Shared(_) => None,
        }
    }

    fn shared(&self) -> Option<&SharedBatches> {
        match self {
            LogPart::Single(_) => None,
            LogPart::Shared(batches) => Some(batches),
        }
    }

    pub(super) fn count(&self) -> usize {
        self.shared().map_or(1, |batches| batches.count())
    }

    pub(super) fn batch(&self, index: usize) -> &Batch {
        match self {
            LogPart::Single(batch) => batch,
            LogPart::Shared(batches) => batches.batch(index),
        }
    }

    pub(super) fn last(&self) -> &Batch {
        self.batch(self.count() - 1)
    }
}

/// The valid batches of some segments. The cost of reading, cloning and comparing does not depend on the size of the shared ranges.
#[derive(Clone, Debug, Default)]
pub struct LogBatches {
    /// Each part with the index of its first batch.
    parts: Vec<(usize, LogPart)>,
}

impl LogBatches {
    /// The batches of all segments in the directory of a partition, each up to its first corrupt batch.
    pub fn read(disk: &SimDisk, partition_dir: &str) -> Self {
        let mut log = LogBatches::default();
        for file in disk.files_in(partition_dir) {
            if offset_in_name(file.name).is_some_and(|base| segment_file_name(base) == file.name) {
                log.push_segment(&file);
            }
        }
        log
    }

    /// Adds the batches of a segment up to the first corrupt one, and returns that error, if any. Offsets are not checked.
    pub fn push_segment(&mut self, file: &FileView<'_>) -> Option<Corrupt> {
        let base = offset_in_name(path::file_name(file.path())).unwrap_or(0);
        read_parts(file, file.path(), 0, base)
            .try_for_each(|part| part.map(|part| self.push(part)))
            .err()
    }

    pub(super) fn push(&mut self, part: LogPart) {
        self.parts.push((self.len(), part));
    }

    /// Appends the batches of `later`.
    pub fn append(&mut self, later: LogBatches) {
        for (_, part) in later.parts {
            self.push(part);
        }
    }

    pub fn len(&self) -> usize {
        self.parts
            .last()
            .map_or(0, |(first, part)| first + part.count())
    }

    pub fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    /// The batch at `index`, counted from the start of the first segment.
    pub fn get(&self, index: usize) -> Option<&Batch> {
        self.locate(index).map(|(_, batch)| batch)
    }

    fn locate(&self, index: usize) -> Option<(&LogPart, &Batch)> {
        let at = self
            .parts
            .partition_point(|(first, part)| first + part.count() <= index);
        self.parts
            .get(at)
            .map(|(first, part)| (part, part.batch(index - first)))
    }

    pub fn first(&self) -> Option<&Batch> {
        self.get(0)
    }

    pub fn last(&self) -> Option<&Batch> {
        self.parts.last().map(|(_, part)| part.last())
    }

    /// The number of batches that end before `offset`.
    pub fn index_at(&self, offset: i64) -> usize {
        let at = self
            .parts
            .partition_point(|(_, part)| part.last().last_offset() < offset);
        self.parts.get(at).map_or(self.len(), |(first, part)| {
            first + part.shared().map_or(0, |batches| batches.index_at(offset))
        })
    }

    /// All batches, one by one.
    pub fn scan(&self) -> impl Iterator<Item = Batch> {
        self.parts.iter().flat_map(|(_, part)| {
            let shared = part.shared().into_iter().flat_map(|batches| batches.scan());
            shared.chain(part.single().cloned())
        })
    }

    /// The batches that contain any record other than a no-op.
    pub fn without_no_ops(&self) -> impl DoubleEndedIterator<Item = &Batch> {
        self.parts.iter().flat_map(|(_, part)| {
            let shared = part
                .shared()
                .into_iter()
                .flat_map(SharedBatches::without_no_ops);
            shared.chain(part.single().filter(|batch| !is_no_op(batch)))
        })
    }

    /// The control batches and the batches that set metadata.version. Other batches may be included.
    pub fn quorum_changes(&self) -> impl Iterator<Item = &Batch> {
        self.parts.iter().flat_map(|(_, part)| {
            let shared = part
                .shared()
                .into_iter()
                .flat_map(SharedBatches::quorum_changes);
            shared.chain(part.single())
        })
    }

    /// Each leader epoch with the offset range of its consecutive batches.
    pub fn epochs(&self) -> Vec<(i32, Range<i64>)> {
        let mut epochs: Vec<(i32, Range<i64>)> = Vec::new();
        for (_, part) in &self.parts {
            let mut index = 0;
            while index < part.count() {
                let first = part.batch(index);
                index = part.shared().map_or(1, |batches| batches.epoch_end(index));
                let end = part.batch(index - 1).next_offset();
                match epochs.last_mut() {
                    Some((epoch, offsets)) if *epoch == first.leader_epoch() => offsets.end = end,
                    _ => epochs.push((first.leader_epoch(), first.base_offset()..end)),
                }
            }
        }
        epochs
    }

    /// The number of equal batches from `index` in this log and `other_index` in the other, up to the first difference.
    pub fn common_len(&self, index: usize, other: &LogBatches, other_index: usize) -> usize {
        let mut count = 0;
        while let Some((part, batch)) = self.locate(index + count)
            && let Some((other_part, other_batch)) = other.locate(other_index + count)
            && batch_hash(batch) == batch_hash(other_batch)
        {
            let offset = batch.base_offset();
            let shared = part.shared().zip(other_part.shared());
            let shared_count = shared.and_then(|(batches, other)| {
                Some(
                    batches.index_at(batches.common_end(other, offset)?) - batches.index_at(offset),
                )
            });
            count += shared_count.unwrap_or(1);
        }
        count
    }

    /// The offset up to which two logs are equal, starting at the higher start offset. `None` if no batch matches at that offset.
    pub fn common_end(&self, other: &LogBatches) -> Option<i64> {
        let start = self
            .first()?
            .base_offset()
            .max(other.first()?.base_offset());
        let index = self.index_at(start);
        let count = self.common_len(index, other, other.index_at(start));
        Some(self.get(index + count.checked_sub(1)?)?.next_offset())
    }

    /// The first batch of [`Self::without_no_ops`] that `log` lacks. Batches below the start offset of `log` count as present.
    pub fn first_missing_in(&self, log: &ReplicaLog) -> Option<&Batch> {
        let is_present = |batch: &Batch| {
            let stored = log.batch_at(batch.base_offset());
            batch.last_offset() < log.start_offset()
                || stored.is_some_and(|stored| batch_hash(&stored.batch) == batch_hash(batch))
        };
        self.parts.iter().find_map(|(_, part)| match part {
            LogPart::Single(batch) => (!is_present(batch) && !is_no_op(batch)).then_some(batch),
            LogPart::Shared(batches) => {
                let mut batch = batches.next_without_no_ops(log.start_offset())?;
                while is_present(batch) {
                    let end = log.common_end(batches, batch.base_offset());
                    batch = batches.next_without_no_ops(end.unwrap_or(batch.next_offset()))?;
                }
                Some(batch)
            }
        })
    }
}

//! [`ReferenceReplay`]: the reference model's [`Metadata`] at every offset of the committed log.

use std::sync::Arc;

use records::metadata::{MetadataRecord, VersionedRecord};

use crate::content::{CommittedBatch, batches_from};
use crate::metadata::Metadata;
use crate::transactional::Transactional;

/// In a log imported from real files, a state is kept only after this many changes. The others are computed again on demand.
const IMPORTED_STATE_INTERVAL: usize = 4096;

/// The metadata after some records.
pub(crate) type Replay = Transactional<Arc<Metadata>>;

impl Replay {
    /// Applies a record, and returns whether that was possible.
    pub(crate) fn apply(&mut self, record: &MetadataRecord) -> bool {
        self.apply_marker(record)
            .unwrap_or_else(|| Arc::make_mut(&mut self.current).apply(record).is_some())
    }
}

/// Replays each committed record once. The states share their structure, which makes it cheap to keep one for each batch.
#[derive(Clone, Default)]
pub(crate) struct ReferenceReplay {
    /// The offset of the first replayed record. It is above 0 if the replay begins with a snapshot.
    first_offset: i64,
    /// The offset after the last replayed batch.
    next_offset: i64,
    last: Replay,
    /// The offsets of the replayed records, except no-op records.
    changes: Vec<i64>,
    /// Some of the states, each with the number of `changes` in it.
    kept: Vec<(usize, Replay)>,
    /// For the [followers](crate::follower): the offset of each change in the last commit, the state after it, and whether it could be applied.
    pub(crate) last_commit: Vec<(i64, Replay, bool)>,
}

impl ReferenceReplay {
    /// A replay that begins with the records of a snapshot that ends at `end`.
    pub(super) fn from_snapshot(end: i64, records: &[VersionedRecord]) -> Self {
        let mut last = Replay::default();
        for record in records {
            last.apply(&record.record);
        }
        ReferenceReplay {
            first_offset: end,
            next_offset: end,
            kept: vec![(0, last.clone())],
            last,
            ..ReferenceReplay::default()
        }
    }

    /// Replays the new committed batches. Those before `imported_end` belong to a long imported log.
    pub(super) fn catch_up(&mut self, committed: &[CommittedBatch], imported_end: i64) {
        self.last_commit.clear();
        for batch in batches_from(committed, self.next_offset) {
            let is_imported = batch.base_offset() < imported_end;
            for (offset, VersionedRecord { record, .. }) in batch.with_offsets() {
                if offset >= self.next_offset && !matches!(record, MetadataRecord::NoOp(_)) {
                    let is_applied = self.last.apply(record);
                    self.changes.push(offset);
                    if self.first_offset == 0 && !is_imported {
                        self.last_commit
                            .push((offset, self.last.clone(), is_applied));
                    }
                }
            }
            self.next_offset = batch.next_offset();
            let interval = if is_imported {
                IMPORTED_STATE_INTERVAL
            } else {
                1
            };
            if self.changes.len() >= self.kept.last().map_or(0, |(count, _)| *count) + interval {
                self.kept.push((self.changes.len(), self.last.clone()));
            }
        }
    }

    /// The number of changes up to the record at `offset`. It identifies the state there.
    pub(crate) fn count_at(&self, offset: i64) -> usize {
        self.changes.partition_point(|change| *change <= offset)
    }

    /// The state after the record at `offset`.
    pub(crate) fn at(&self, committed: &[CommittedBatch], offset: i64) -> Replay {
        let count = self.count_at(offset);
        if count == self.changes.len() {
            return self.last.clone();
        }
        let earlier = &self.kept[..self.kept.partition_point(|(kept, _)| *kept <= count)];
        let (kept, mut replay) = earlier.last().cloned().unwrap_or_default();
        for offset in &self.changes[kept..count] {
            let batch = &batches_from(committed, *offset)[0];
            replay.apply(&batch.metadata()[(offset - batch.base_offset()) as usize].record);
        }
        replay
    }
}

#[cfg(test)]
mod tests {
    use super::{CommittedBatch, ReferenceReplay};
    use crate::testing::{abort, begin, data, end, metadata_version};

    #[test]
    fn a_transaction_takes_effect_at_its_end_or_never() {
        let version = metadata_version;
        let log = [
            version(20),
            begin(),
            version(21),
            abort(),
            begin(),
            version(22),
            end(),
        ];
        let committed = [CommittedBatch::new(data(0, 1, &log), None)];
        for imported_end in [0, 7] {
            let mut replay = ReferenceReplay::default();
            replay.catch_up(&committed, imported_end);
            for (offset, level) in [
                (-1, 0),
                (0, 20),
                (2, 20),
                (3, 20),
                (5, 20),
                (6, 22),
                (9, 22),
            ] {
                let actual = replay.at(&committed, offset).stable().version();
                assert_eq!(actual, level, "at {offset}");
            }
        }
    }
}

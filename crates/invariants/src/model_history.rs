//! [`ModelHistory`]: the states of the reference model along the committed log, for audits.

use std::collections::BTreeSet;
use std::sync::Arc;

use records::metadata::{MetadataRecord, VersionedRecord};
use releases::SupportedConfigs;

use crate::content::{CommittedBatch, batches_from};
use crate::controller_model::Replay;

/// Replays the committed records into the model. Successive audits are mostly at growing offsets, so each continues the last replay.
#[derive(Clone, Default)]
pub(crate) struct ModelHistory {
    /// The offsets of the committed records that can change the state.
    changes: Vec<i64>,
    /// The offset after the last batch that `changes` covers.
    next_offset: i64,
    /// The last replay, and the number of `changes` in it.
    replay: Option<(Arc<Replay>, usize)>,
    /// The hashes of the audited images and snapshots, each with the number of `changes` before it.
    audited: BTreeSet<(u64, usize)>,
}

/// This output is hashed to detect equal simulation states, to which a cache makes no difference.
impl std::fmt::Debug for ModelHistory {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ModelHistory").finish_non_exhaustive()
    }
}

/// The offset from which the committed batches are known, the records that stand for the earlier ones, and the batches.
pub(crate) type KnownLog<'a> = (i64, &'a [VersionedRecord], &'a [CommittedBatch]);

impl ModelHistory {
    /// Whether content with this hash has yet to be compared with the state after the record at `offset`.
    pub(crate) fn is_first_audit(&mut self, log: KnownLog<'_>, offset: i64, hash: u64) -> bool {
        let count = self.count_changes(log, offset);
        self.audited.insert((hash, count))
    }

    /// The model after the committed record at `offset`.
    pub(crate) fn replay_to(&mut self, log: KnownLog<'_>, offset: i64) -> &Replay {
        let (count, (_, initial_records, committed)) = (self.count_changes(log, offset), log);
        self.replay.take_if(|(_, applied)| *applied > count);
        let (replay, applied) = self.replay.get_or_insert_with(|| {
            let mut replay = Replay::default();
            for record in initial_records.iter().filter(|record| is_change(record)) {
                replay.apply(&record.record);
            }
            (Arc::new(replay), 0)
        });
        for offset in &self.changes[*applied..count] {
            let batch = &batches_from(committed, *offset)[0];
            let record = &batch.metadata()[(offset - batch.base_offset()) as usize];
            Arc::make_mut(replay).apply(&record.record);
        }
        *applied = count;
        replay
    }

    fn count_changes(&mut self, (first_offset, _, committed): KnownLog<'_>, offset: i64) -> usize {
        for batch in batches_from(committed, self.next_offset) {
            let records = batch.with_offsets();
            let changes = records.filter(|(at, record)| *at >= first_offset && is_change(record));
            self.changes.extend(changes.map(|(at, _)| at));
            self.next_offset = batch.next_offset();
        }
        self.changes.partition_point(|change| *change <= offset)
    }
}

fn is_change(record: &VersionedRecord) -> bool {
    !matches!(record.record, MetadataRecord::NoOp(_)) && !is_droppable(record)
}

/// Whether some release drops this record. The model knows no releases, so only the replay of each release checks such configs.
pub(crate) fn is_droppable(record: &VersionedRecord) -> bool {
    matches!(&record.record, MetadataRecord::Config(config) if !SupportedConfigs::in_every_release(config.resource_type, &config.name))
}

//! The batches in the log of every replica, and the committed batches.
//!
//! An idle quorum writes two no-op records per second. To bound memory use, no-op batches are pruned once a snapshot covers them on every
//! node. Only their epochs are kept.

use std::collections::BTreeMap;
use std::ops::Range;

use raft_log::batch::{Batch, partition_point_near_end};
use records::NodeId;
use records::metadata::VersionedRecord;

use super::committed_history::{CommittedHistory, InitialSnapshot, ReplayInput};
pub use super::content::batch_hash;
use super::content::{CommittedBatch, batches_from, is_no_op};
use super::observation::{Observation, Observed};
use super::offset_map::OffsetMap;
pub use super::replica_log::{ReplicaLog, StoredBatch};
use super::shared_batches::SharedBatches;

/// At least this many records before the end of every node's latest snapshot are not pruned.
const KEPT_RECORDS: i64 = 1_000;

/// The logs of all replicas, and the committed batches.
#[derive(Clone, Debug, Default)]
pub struct Logs {
    replicas: BTreeMap<NodeId, ReplicaLog>,
    committed: Vec<CommittedBatch>,
    /// The committed parts of long logs imported from real files. `committed` holds only a subset of their batches.
    committed_ranges: Vec<SharedBatches>,
    pruned_epochs: OffsetMap<i32>,
    pruned_before: i64,
    committed_end: i64,
    imported_end: i64,
    pub(super) replays: CommittedHistory,
    /// The snapshot with which each node started, if it was ahead of all commits of the run.
    initial_snapshots: BTreeMap<NodeId, InitialSnapshot>,
}

impl Logs {
    /// The log of `node`; `None` if the node has not been observed.
    pub fn replica(&self, node: NodeId) -> Option<&ReplicaLog> {
        self.replicas.get(&node)
    }

    /// The epoch of the batch that contains `offset` in the log of `node`.
    pub(super) fn epoch_on(&self, node: NodeId, offset: i64) -> Option<i32> {
        Some(self.replica(node)?.batch_at(offset)?.batch.leader_epoch())
    }

    /// The end offset of the log of `node`; 0 if the node has not been observed.
    pub(super) fn end_on(&self, node: NodeId) -> i64 {
        self.replica(node).map_or(0, ReplicaLog::end_offset)
    }

    /// The batches below any high watermark so far, in offset order. In a long imported log, repeated no-op records and partition
    /// changes are left out, unless the run has a custom invariant. [`Self::committed_at`] finds those too.
    pub fn committed(&self) -> &[CommittedBatch] {
        &self.committed
    }

    /// The records of [`Self::committed`], each with its offset.
    pub(super) fn committed_records(&self) -> impl Iterator<Item = (i64, &VersionedRecord)> {
        self.committed.iter().flat_map(CommittedBatch::with_offsets)
    }

    pub(super) fn has_metadata_version(&self) -> bool {
        self.committed
            .iter()
            .any(CommittedBatch::sets_metadata_version)
    }

    /// The committed batch that contains `offset`.
    pub fn committed_at(&self, offset: i64) -> Option<&Batch> {
        match batches_from(&self.committed, offset).first() {
            Some(next) if next.base_offset() <= offset => Some(next),
            _ => {
                let range = self.committed_range_at(offset)?;
                Some(range.batch(range.find(offset)?))
            }
        }
    }

    pub(super) fn committed_range_at(&self, offset: i64) -> Option<&SharedBatches> {
        let ranges = &self.committed_ranges;
        let range =
            ranges.get(ranges.partition_point(|range| range.last().last_offset() < offset))?;
        (range.first().base_offset() <= offset).then_some(range)
    }

    pub(super) fn append_shared(&mut self, node: NodeId, batches: &SharedBatches) {
        self.replicas
            .entry(node)
            .or_default()
            .append_shared(batches);
    }

    /// Whether `committed` has every committed batch that changes metadata, which is not so for a long imported log.
    pub(super) fn has_all_batches(&self) -> bool {
        self.committed_ranges.is_empty()
    }

    /// Stores the snapshot with which `node` has started; `None` if it is too large to be replayed again.
    pub(super) fn set_initial_snapshot(&mut self, node: NodeId, snapshot: Option<InitialSnapshot>) {
        self.replays.unknown_keys.has_imported_snapshot = true;
        self.initial_snapshots.remove(&node);
        self.initial_snapshots
            .extend(snapshot.map(|snapshot| (node, snapshot)));
    }

    pub(super) fn begins_at_zero(&self) -> bool {
        self.committed
            .first()
            .is_none_or(|first| first.base_offset() == 0)
    }

    /// The epoch of the committed no-op record at `offset`, if it is pruned.
    pub fn pruned_epoch_at(&self, offset: i64) -> Option<i32> {
        self.pruned_epochs.at(offset)
    }

    /// The offset below which no-op batches may have been pruned.
    pub fn pruned_before(&self) -> i64 {
        self.pruned_before
    }

    /// The highest high watermark so far.
    pub fn committed_end(&self) -> i64 {
        self.committed_end
    }

    /// The highest end offset of a snapshot found at startup. It exceeds [`Self::committed_end`] if an imported cluster committed more.
    pub(super) fn imported_end(&self) -> i64 {
        self.imported_end
    }

    /// Whether the encoded records `values` of a snapshot match a replay of the log up to `end`. `false` can also mean undecided.
    pub(super) fn verify_snapshot(
        &mut self,
        end: i64,
        values: impl Iterator<Item = impl AsRef<[u8]>>,
    ) -> bool {
        self.replays
            .verify_snapshot(&self.committed, &self.committed_ranges, end, values)
    }

    /// For a log whose beginning is unknown, the end offset of its snapshot, and the feature levels in it.
    pub(super) fn initial_levels(&self) -> Option<&(i64, BTreeMap<String, i16>)> {
        self.replays.initial_levels.as_ref()
    }

    /// The name that the committed metadata give to a topic.
    pub(super) fn topic_name(&self, id: records::Uuid) -> Option<String> {
        self.replays.topic_name(self.committed(), id)
    }

    /// Applies an observation, and returns the index in `committed` at which the newly committed batches, if any, start.
    pub(super) fn observe(&mut self, observation: &Observation<'_>) -> usize {
        let log = self.replicas.entry(observation.node).or_default();
        match observation.what {
            Observed::Started | Observed::DiskReplaced => *log = ReplicaLog::default(),
            Observed::Appended(batch) => log.append(batch),
            Observed::Truncated(end) => log.truncate(end),
            Observed::LogStart(start) => log.advance_start(start),
            Observed::HighWatermark(offset) => {
                log.high_watermark = Some(offset);
                let first_new = self.committed.len();
                if offset <= self.imported_end
                    && log.entries.is_empty()
                    && log.ranges.is_empty()
                    && self.committed_end == 0
                {
                    // The node has only an imported snapshot, which gives no information about the batches.
                    return first_new;
                }
                let is_old = |entry: &StoredBatch| entry.batch.base_offset() < self.committed_end;
                let new_entries =
                    log.entries[partition_point_near_end(&log.entries, is_old)..].iter();
                for entry in new_entries.take_while(|entry| entry.batch.last_offset() < offset) {
                    let batch = CommittedBatch::new(entry.batch.clone(), self.committed.last());
                    self.committed.push(batch);
                }
                for range in &log.ranges {
                    if let Some(new_range) =
                        batches_within(&range.batches, self.committed_end..offset)
                    {
                        self.committed.extend(new_range.batches_to_check());
                        self.committed[first_new..].sort_by_key(|batch| batch.base_offset());
                        self.committed_ranges.push(new_range);
                    }
                }
                let start = log.start_offset();
                if start > self.committed_end
                    && offset > self.committed_end
                    && !self.begins_at_zero()
                {
                    // This node's state counts as committed, so its snapshot stands for the records that no node has shown.
                    self.replays
                        .restart(start, self.initial_snapshots.remove(&observation.node));
                }
                self.committed_end = self.committed_end.max(offset);
                if first_new < self.committed.len() {
                    self.replays
                        .on_commit(&self.committed, &self.committed_ranges, first_new);
                }
                return first_new;
            }
            Observed::LogBegins(begin) => {
                let end = begin.latest.map_or(0, |id| id.offset);
                if log.snapshot_end.replace(end).is_none() {
                    self.imported_end = self.imported_end.max(end);
                }
                self.prune();
            }
            event => {
                let input = ReplayInput {
                    committed: &self.committed,
                    ranges: &self.committed_ranges,
                    committed_end: self.committed_end,
                    node: observation.node,
                    snapshot_end: log.snapshot_end.unwrap_or(0),
                };
                self.replays.observe(input, &event);
            }
        }
        self.committed.len()
    }

    fn prune(&mut self) {
        let ends = self.replicas.values().filter_map(|log| log.snapshot_end);
        let end = ends
            .fold(self.committed_end, i64::min)
            .saturating_sub(KEPT_RECORDS);
        if end < self.pruned_before + KEPT_RECORDS {
            return;
        }
        let from = std::mem::replace(&mut self.pruned_before, end);
        for batch in prune_no_ops(&mut self.committed, |batch| batch, from..end) {
            self.pruned_epochs.push(
                batch.base_offset()..batch.next_offset(),
                batch.leader_epoch(),
            );
        }
        for log in self.replicas.values_mut() {
            // Keep the batches above the replica's high watermark, which are still to be compared with the committed log.
            let end = end.min(log.high_watermark.unwrap_or(0));
            let from = std::mem::replace(&mut log.pruned_before, end);
            prune_no_ops(&mut log.entries, |entry| &entry.batch, from..end);
        }
    }
}

fn batches_within(batches: &SharedBatches, offsets: Range<i64>) -> Option<SharedBatches> {
    let later = batches.suffix(offsets.start)?;
    let first = usize::from(later.first().base_offset() < offsets.start);
    later.slice(first..later.index_at(offsets.end))
}

/// Removes and returns the no-op batches at these offsets. The first and the last batch stay, because they mark the bounds of the log.
fn prune_no_ops<T>(log: &mut Vec<T>, batch: fn(&T) -> &Batch, offsets: Range<i64>) -> Vec<T> {
    let index_of = |offset| log.partition_point(|entry| batch(entry).last_offset() < offset);
    let indexes =
        index_of(offsets.start).max(1)..index_of(offsets.end).min(log.len().saturating_sub(1));
    if indexes.is_empty() {
        return Vec::new();
    }
    log.extract_if(indexes, |entry| is_no_op(batch(entry)))
        .collect()
}

//! The batches in the log of every replica, and the committed batches.
//!
//! An idle quorum writes two no-op records in each second. They are forgotten some time after a checkpoint covers them on every
//! node, so the memory of the invariants does not grow with time. All other batches stay, and so do the epochs of the
//! forgotten ones. Only their timestamps cannot be compared any more, except by LOG-2 in logs that begin at offset 0.

use std::collections::BTreeMap;
use std::ops::Range;

use determinism::Digest;
use raft_log::batch::{Batch, partition_point_near_end};
use records::NodeId;

use super::by_offset::ByOffset;
use super::content::{CommittedBatch, from_offset, is_no_op};
use super::ladders::Ladders;
use super::observation::{Observation, Observed};

/// At least this many records before the latest checkpoints are not forgotten.
const KEPT_RECORDS: i64 = 1_000;

/// A batch in the log of a replica.
#[derive(Clone, Debug)]
pub struct Held {
    /// The batch. It shares its bytes with the disk.
    pub batch: Batch,
    /// Digest of this batch and of all earlier ones in the log.
    pub prefix: u64,
}

/// The part of a replica's log that invariants need.
#[derive(Clone, Debug, Default)]
pub struct ReplicaLog {
    start: i64,
    held: Vec<Held>,
    high_watermark: Option<i64>,
    /// The end of the latest durable checkpoint, or 0; `None` if no process has opened the log.
    checkpoint_end: Option<i64>,
    forgotten_before: i64,
}

impl ReplicaLog {
    /// The offset after the last batch.
    pub fn end_offset(&self) -> i64 {
        self.held
            .last()
            .map_or(self.start, |held| held.batch.next_offset())
    }

    /// The start offset. A checkpoint covers the earlier records.
    pub fn start_offset(&self) -> i64 {
        self.start
    }

    /// The batch that contains `offset`. See also [`Logs::forgotten_before`].
    pub fn batch_at(&self, offset: i64) -> Option<&Held> {
        let at = partition_point_near_end(&self.held, |held| held.batch.last_offset() < offset);
        self.held
            .get(at)
            .filter(|held| held.batch.base_offset() <= offset)
    }

    /// The offset after the last batch for which `is_one` returns false.
    pub fn end_before(&self, is_one: impl Fn(&Batch) -> bool) -> i64 {
        let last = self.held.iter().rev().find(|held| !is_one(&held.batch));
        last.map_or(self.start, |held| held.batch.next_offset())
    }

    /// Whether the log contains offset 0.
    pub(super) fn is_whole(&self) -> bool {
        self.held
            .first()
            .is_some_and(|first| first.batch.base_offset() == 0)
    }

    /// The last batch.
    pub fn last(&self) -> Option<&Held> {
        self.held.last()
    }

    /// The high watermark of the process.
    pub fn high_watermark(&self) -> Option<i64> {
        self.high_watermark
    }

    fn append(&mut self, batch: &Batch) {
        if self.held.is_empty() {
            self.start = batch.base_offset();
        }
        let mut digest = Digest::new();
        digest.write_u64(self.held.last().map_or(0, |held| held.prefix));
        digest.write_u64(identity(batch));
        self.held.push(Held {
            batch: batch.clone(),
            prefix: digest.value(),
        });
    }

    fn truncate(&mut self, end: i64) {
        let keep = self
            .held
            .partition_point(|held| held.batch.last_offset() < end);
        self.held.truncate(keep);
    }

    fn advance_start(&mut self, start: i64) {
        let gone = self
            .held
            .partition_point(|held| held.batch.last_offset() < start);
        self.held.drain(..gone);
        self.start = start;
    }
}

/// A hash of the position, the epoch and the content of a batch. Equal batches have the same value.
pub fn identity(batch: &Batch) -> u64 {
    let mut digest = Digest::new();
    digest.write_i64(batch.base_offset());
    digest.write_i64(batch.last_offset());
    digest.write_i64(i64::from(batch.leader_epoch()));
    digest.write_u64(u64::from(batch.stored_checksum()));
    digest.value()
}

/// The logs of all replicas, and the committed batches.
#[derive(Clone, Debug, Default)]
pub struct Logs {
    replicas: BTreeMap<NodeId, ReplicaLog>,
    committed: Vec<CommittedBatch>,
    /// The epochs of the forgotten no-op records.
    forgotten: ByOffset<i32>,
    forgotten_before: i64,
    committed_end: i64,
    ladders: Ladders,
}

impl Logs {
    /// A node's log.
    pub fn of(&self, node: NodeId) -> Option<&ReplicaLog> {
        self.replicas.get(&node)
    }

    /// The batches below any high watermark so far, in the order of their offsets.
    pub fn committed(&self) -> &[CommittedBatch] {
        &self.committed
    }

    /// The committed batch that contains `offset`.
    pub fn committed_at(&self, offset: i64) -> Option<&Batch> {
        let next = from_offset(&self.committed, offset).first()?;
        (next.base_offset() <= offset).then_some(next)
    }

    /// Whether the committed log is known from its beginning.
    pub(super) fn begins_at_zero(&self) -> bool {
        self.committed
            .first()
            .is_none_or(|first| first.base_offset() == 0)
    }

    /// The epoch of the committed no-op record at `offset`, if it is forgotten.
    pub fn forgotten_epoch_at(&self, offset: i64) -> Option<i32> {
        self.forgotten.at(offset)
    }

    /// Before this offset, batches of no-op records can be missing, among the committed ones and in each log.
    pub fn forgotten_before(&self) -> i64 {
        self.forgotten_before
    }

    /// The highest high watermark so far.
    pub fn committed_end(&self) -> i64 {
        self.committed_end
    }

    /// The replays of the committed log.
    pub(super) fn ladders(&self) -> &Ladders {
        &self.ladders
    }

    /// Handles an observation, and returns the number of committed batches before it.
    pub(super) fn observe(&mut self, seen: &Observation<'_>) -> usize {
        let log = self.replicas.entry(seen.node).or_default();
        match seen.what {
            Observed::Started | Observed::DiskReplaced => *log = ReplicaLog::default(),
            Observed::Appended(batch) => log.append(batch),
            Observed::Truncated(end) => log.truncate(end),
            Observed::LogStart(start) => log.advance_start(start),
            Observed::HighWatermark(offset) => {
                log.high_watermark = Some(offset);
                let known = self.committed.len();
                let is_old = |held: &Held| held.batch.base_offset() < self.committed_end;
                let new = log.held[partition_point_near_end(&log.held, is_old)..].iter();
                for held in new.take_while(|held| held.batch.last_offset() < offset) {
                    let batch = CommittedBatch::new(held.batch.clone(), self.committed.last());
                    self.committed.push(batch);
                }
                self.committed_end = self.committed_end.max(offset);
                return known;
            }
            Observed::LogBegins(begin) => {
                log.checkpoint_end = Some(begin.latest.map_or(0, |id| id.offset));
                self.forget_no_ops();
            }
            what => self.ladders.observe(&self.committed, &what),
        }
        self.committed.len()
    }

    fn forget_no_ops(&mut self) {
        let ends = self.replicas.values().filter_map(|log| log.checkpoint_end);
        let end = ends
            .fold(self.committed_end, i64::min)
            .saturating_sub(KEPT_RECORDS);
        if end < self.forgotten_before + KEPT_RECORDS {
            return;
        }
        let from = std::mem::replace(&mut self.forgotten_before, end);
        for batch in forget(&mut self.committed, |batch| batch, from..end) {
            self.forgotten.push(
                batch.base_offset()..batch.next_offset(),
                batch.leader_epoch(),
            );
        }
        for log in self.replicas.values_mut() {
            // LOG-1 has not compared the later batches yet.
            let end = end.min(log.high_watermark.unwrap_or(0));
            let from = std::mem::replace(&mut log.forgotten_before, end);
            forget(&mut log.held, |held| &held.batch, from..end);
        }
    }
}

/// Takes out the batches of no-op records at these offsets. The first batch and the last one stay, because they say where the
/// log begins and ends.
fn forget<T>(log: &mut Vec<T>, batch: fn(&T) -> &Batch, offsets: Range<i64>) -> Vec<T> {
    let place = |offset| log.partition_point(|one| batch(one).last_offset() < offset);
    let places = place(offsets.start).max(1)..place(offsets.end).min(log.len().saturating_sub(1));
    if places.is_empty() {
        return Vec::new();
    }
    log.extract_if(places, |one| is_no_op(batch(one))).collect()
}

//! Finds the uncommitted last batches of a leader that lost its majority, as when combined nodes stop one after the other.

use std::collections::BTreeSet;

use invariants::logs::batch_hash;
use raft_log::batch::Batch;
use records::NodeId;
use records::metadata::MetadataRecord;

use crate::inventory::relation::Relation;
use crate::inventory::stored_log::StoredLog;

/// The longest duration of an uncommitted tail. A leader resigns a few seconds after it loses its majority.
const MAX_TAIL_MS: i64 = 10_000;
/// The same limit in no-op records, of which an idle leader appends two per second.
const MAX_TAIL_NO_OPS: usize = 20;

/// Batches that can be truncated safely: a majority of the voters lacks them, and the next controller recomputes their changes.
#[derive(Clone, Debug, Default)]
pub(crate) struct UncommittedBatches {
    hashes: BTreeSet<u64>,
    /// The voters that have such batches.
    pub(crate) held_by: Vec<NodeId>,
}

impl UncommittedBatches {
    pub(crate) fn of(all_logs: &[StoredLog], voters: &BTreeSet<NodeId>) -> Self {
        // Ignore empty and corrupt logs: a batch that is missing from them may still have been committed.
        let logs = all_logs.iter().filter(|log| {
            log.is_configured && voters.contains(&log.node) && log.end > 0 && !log.is_corrupt()
        });
        let mut result = Self::default();
        for log in logs.clone() {
            let shared_end = |other: &StoredLog| Relation::of(log, other).fork.unwrap_or(other.end);
            let mut ends: Vec<i64> = logs.clone().map(shared_end).collect();
            ends.sort_unstable();
            let Some(end) = ends
                .get(voters.len() / 2)
                .filter(|end| **end >= log.snapshot_end())
            else {
                continue;
            };
            // The majority may be restored from a backup, so only a short tail of fencing, leader and ISR changes is safe to drop.
            let tail: Vec<&Batch> = log.batches.range(end..).map(|(_, batch)| batch).collect();
            let no_ops = log
                .no_ops
                .iter()
                .rev()
                .take_while(|(offset, _)| offset >= end);
            let is_recent = |first: &&Batch| {
                log.last_append_ms.saturating_sub(first.max_timestamp()) <= MAX_TAIL_MS
            };
            if tail.first().is_some_and(is_recent)
                && no_ops.count() <= MAX_TAIL_NO_OPS
                && tail.iter().copied().all(changes_only_liveness)
            {
                result.hashes.extend(tail.into_iter().map(batch_hash));
                result.held_by.push(log.node);
            }
        }
        result
    }

    pub(crate) fn has(&self, batch: &Batch) -> bool {
        self.hashes.contains(&batch_hash(batch))
    }
}

/// Whether a batch changes only the fencing of brokers, and the leaders and ISRs of partitions.
fn changes_only_liveness(batch: &Batch) -> bool {
    !batch.is_control()
        && invariants::records(batch)
            .iter()
            .all(|versioned| match &versioned.record {
                MetadataRecord::PartitionChange(change) => {
                    change.replicas.is_none() && change.removing_replicas.is_none()
                }
                MetadataRecord::BrokerRegistrationChange(_)
                | MetadataRecord::FenceBroker(_)
                | MetadataRecord::UnfenceBroker(_) => true,
                MetadataRecord::NoOp(_) => versioned.as_opaque().is_none(),
                _ => false,
            })
}

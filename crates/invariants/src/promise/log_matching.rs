//! LOG-2: Raft's log matching property.

use raft_log::batch::partition_point_near_end;
use records::NodeId;

use super::{Check, Fact, Promise};
use crate::logs::{Logs, StoredBatch, batch_hash};
use crate::record_difference::batch_difference;
use crate::replica_log::StoredRange;
use crate::shared_batches::SharedBatches;
use crate::{Breach, Context, Coverage, Skip};

/// If two logs have a batch at the same offset with the same epoch, all earlier batches must be equal too.
///
/// For every position of a batch (last offset and epoch), the checker stores a digest of the batch and of all earlier ones,
/// and the first node that had it. If a log does not begin at offset 0, its batches are compared without their prefixes.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogMatching {
    /// Sorted by position. A log grows at its end, so most insertions are at the end of this list.
    batches: Vec<BatchDigest>,
    /// Ranges of batches imported from real log files, in observation order. For the same position, `batches` takes precedence.
    ranges: Vec<ObservedRange>,
    has_failed: bool,
}

/// Describes the first record up to offset `last` in which the logs of two nodes differ; `None` if they no longer hold it.
fn first_difference(logs: &Logs, first: NodeId, second: NodeId, last: i64) -> Option<String> {
    let (expected, actual) = (logs.replica(first)?, logs.replica(second)?);
    (expected.start_offset().max(actual.start_offset())..=last).find_map(|offset| {
        let (expected, actual) = (
            &expected.batch_at(offset)?.batch,
            &actual.batch_at(offset)?.batch,
        );
        (batch_hash(expected) != batch_hash(actual)).then(|| {
            format!(
                "on node {second}, {}",
                batch_difference(expected, actual, &|id| logs.topic_name(id))
            )
        })
    })
}

#[derive(Clone, Debug)]
struct ObservedRange {
    node: NodeId,
    stored: StoredRange,
    starts_at_zero: bool,
}

#[derive(Clone, Copy, Debug)]
struct BatchDigest {
    /// Last offset and epoch.
    position: (i64, i32),
    node: NodeId,
    hash: u64,
    /// The digest of this batch and all earlier ones; 0 if the log does not begin at offset 0.
    prefix: u64,
}

impl BatchDigest {
    fn new(node: NodeId, stored: &StoredBatch, starts_at_zero: bool) -> Self {
        BatchDigest {
            position: (stored.batch.last_offset(), stored.batch.leader_epoch()),
            node,
            hash: batch_hash(&stored.batch),
            prefix: if starts_at_zero { stored.prefix } else { 0 },
        }
    }
}

impl ObservedRange {
    fn digest_at(&self, offset: i64) -> Option<BatchDigest> {
        Some(BatchDigest::new(
            self.node,
            self.stored.batch_at(offset)?,
            self.starts_at_zero,
        ))
    }
}

impl LogMatching {
    /// Returns the first batch that was seen at the same position. If there is none, stores `new` and returns `None`.
    fn find_or_insert(&mut self, new: BatchDigest) -> Option<BatchDigest> {
        let at = partition_point_near_end(&self.batches, |batch| batch.position < new.position);
        let imported = self
            .ranges
            .iter()
            .filter_map(|range| range.digest_at(new.position.0));
        let mut existing = self.batches.get(at).copied().into_iter().chain(imported);
        let first = existing.find(|batch| batch.position == new.position);
        if first.is_none() {
            self.batches.insert(at, new);
        }
        first
    }

    fn compare(
        &mut self,
        logs: &Logs,
        new: BatchDigest,
        coverage: &mut Coverage,
    ) -> Result<(), Breach> {
        let is_pruned = |batch: &BatchDigest| batch.position.0 < logs.pruned_before();
        if self.batches.first().is_some_and(is_pruned) {
            self.batches.retain(|batch| !is_pruned(batch));
        }
        if coverage.excuse_if(is_pruned(&new), Skip::DeletedRecords) {
            return Ok(());
        }
        let Some(first) = self.find_or_insert(new) else {
            return Ok(());
        };
        coverage.mark();
        let prefixes_differ = !coverage
            .excuse_if(new.prefix == 0 || first.prefix == 0, Skip::DeletedRecords)
            && new.prefix != first.prefix;
        if first.hash == new.hash && !prefixes_differ {
            return Ok(());
        }
        let breach = Breach::LogsDiffer {
            first: first.node,
            second: new.node,
            offset: new.position.0,
            epoch: new.position.1,
            earlier: first.hash == new.hash, // the batches match, so earlier ones differ
        };
        // Finding the record reads both logs, and only the first violation is reported.
        if !std::mem::replace(&mut self.has_failed, true)
            && let Some(difference) = first_difference(logs, first.node, new.node, new.position.0)
        {
            return Err(breach.with_difference(difference));
        }
        Err(breach)
    }

    /// Checks the imported range that was just appended to the log of `node`, at the offsets where logs can start to diverge.
    pub(crate) fn observe_shared(
        &mut self,
        logs: &Logs,
        node: NodeId,
        coverage: &mut Coverage,
    ) -> Result<(), Breach> {
        let Some((log, stored)) = logs
            .replica(node)
            .and_then(|log| Some((log, log.ranges.last()?)))
        else {
            return Ok(());
        };
        let new = ObservedRange {
            node,
            stored: stored.clone(),
            starts_at_zero: log.starts_at_zero(),
        };
        if self.ranges.iter().any(|existing| {
            existing.stored.is_same(stored) && existing.starts_at_zero == new.starts_at_zero
        }) {
            coverage.mark();
            return Ok(());
        }
        let mut offsets: Vec<i64> = self
            .batches
            .iter()
            .flat_map(|batch| [batch.position.0, batch.position.0.saturating_add(1)])
            .collect();
        for existing in &self.ranges {
            offsets.extend(offsets_to_compare(
                &stored.batches,
                &existing.stored.batches,
                logs.pruned_before(),
            ));
        }
        offsets.sort_unstable();
        let outcome = offsets
            .into_iter()
            .filter_map(|offset| new.digest_at(offset))
            .try_for_each(|batch| self.compare(logs, batch, coverage));
        self.ranges.push(new);
        outcome
    }
}

/// Returns the offsets, from `offset` on, at which two ranges can start to diverge: the start of each run of equal batches, the offset
/// after each run, and the first position with different batches.
fn offsets_to_compare(left: &SharedBatches, right: &SharedBatches, mut offset: i64) -> Vec<i64> {
    let mut offsets = Vec::new();
    while let (Some(left), Some(right)) = (left.suffix(offset), right.suffix(offset)) {
        let (a, b) = (left.first(), right.first());
        if a.leader_epoch() != b.leader_epoch() {
            let epoch_end =
                |range: &SharedBatches| range.batch(range.epoch_end(0) - 1).next_offset();
            offset = epoch_end(&left).min(epoch_end(&right));
        } else if a.last_offset() == b.last_offset() {
            offsets.push(a.last_offset());
            let Some(end) = left.common_end(&right, a.last_offset()) else {
                break;
            };
            offsets.push(end);
            offset = end;
        } else {
            offset = a.last_offset().max(b.last_offset());
        }
    }
    offsets
}

impl Promise for LogMatching {
    const CHECK: Check = Check {
        id: "LOG-2",
        statement: "If two logs have a record with the same offset and epoch, all earlier records are the same too.",
        details: "",
        source: "Raft §5.3 (log matching); KIP-595; TLA+: NoLogDivergence",
        input: "a batch that is seen in a log twice",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        if let Fact::Appended(_) = fact
            && let Some(log) = cx.logs.replica(cx.node)
            && let Some(stored) = log.last()
        {
            let new = BatchDigest::new(cx.node, stored, log.starts_at_zero());
            self.compare(cx.logs, new, cx.coverage)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::LogMatching;
    use crate::Observed;
    use crate::test_harness::Harness;
    use crate::testing::{data, metadata_version, no_op_batch};

    #[test]
    fn equal_batches_with_different_prefixes_are_a_violation() {
        let mut harness = Harness::<LogMatching>::default();
        let (ours, theirs) = (no_op_batch(0, 1), data(0, 1, &[metadata_version(7)]));
        let later = no_op_batch(1, 2);
        harness.append(1, &ours);
        harness.append(2, &ours);
        harness.append(1, &later);
        harness.append(2, &later);
        harness.reject(3, Observed::Appended(&theirs));
        harness.reject(3, Observed::Appended(&later)); // the batch matches, but its prefix differs
    }

    #[test]
    fn another_epoch_may_have_other_records() {
        let mut harness = Harness::<LogMatching>::default();
        harness.append(1, &no_op_batch(0, 1));
        harness.accept(1, Observed::Truncated(0));
        harness.append(1, &data(0, 2, &[metadata_version(7)]));
    }
}

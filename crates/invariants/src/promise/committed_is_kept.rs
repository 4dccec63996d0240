//! LOG-1: committed records are never lost or changed.

use std::collections::BTreeMap;

use raft_log::batch::Batch;
use records::NodeId;

use super::{Check, Fact, Promise};
use crate::content::is_no_op;
use crate::logs::batch_hash;
use crate::record_difference::batch_difference;
use crate::{Breach, Context, Skip};

/// Records below a high watermark must never be lost or changed.
///
/// For each process, the checker stores the high watermark, which must not decrease, and the offset up to which its log was
/// compared with the committed records. A new leader must have all committed records.
#[derive(Clone, Debug, Default)]
pub(crate) struct CommittedIsKept {
    processes: BTreeMap<NodeId, ProcessState>,
}

#[derive(Clone, Copy, Debug, Default)]
struct ProcessState {
    high_watermark: Option<i64>,
    checked_end: i64,
    has_interrupted_sync: bool,
}

impl Promise for CommittedIsKept {
    const CHECK: Check = Check {
        id: "LOG-1",
        statement: "Committed records are never lost or changed, the high watermark never decreases or exceeds the log, and no \
            log is truncated below it.",
        details: "When the run ends, some controller must have the last committed record.",
        source: "Raft §5.4 (leader completeness); KIP-595; Kafka's raft simulation: MonotonicHighWatermark",
        input: "a high watermark",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let process = self.processes.entry(cx.node).or_default();
        match *fact {
            Fact::Started | Fact::DiskReplaced => *process = ProcessState::default(),
            // A follower takes the high watermark from the response whose records it is syncing. LOG-3 judges what the disks have left.
            Fact::SyncInterrupted { .. } => process.has_interrupted_sync = true,
            Fact::Truncated(end) => {
                if let Some(high_watermark) = process.high_watermark
                    && end < high_watermark
                    && !cx.excuse_if(process.has_interrupted_sync, Skip::InterruptedSync)
                {
                    return Err(Breach::CommittedTruncated {
                        end,
                        high_watermark,
                    });
                }
            }
            Fact::StartedWithIoError {
                end,
                high_watermark,
            } if end < high_watermark => {
                return Err(Breach::CommittedTruncated {
                    end,
                    high_watermark,
                });
            }
            Fact::HighWatermark(offset) => {
                cx.coverage.mark();
                if let Some(from) = process.high_watermark.replace(offset)
                    && from > offset
                {
                    return Err(Breach::HighWatermarkDecreased { from, to: offset });
                }
                let from = std::mem::replace(&mut process.checked_end, offset);
                check_committed_range(cx, from, offset)?;
            }
            Fact::Leads(epoch) => check_leader_completeness(cx, epoch)?,
            _ => {}
        }
        Ok(())
    }
}

fn check_committed_range(cx: &mut Context<'_>, from: i64, end: i64) -> Result<(), Breach> {
    let logs = cx.logs;
    let Some(log) = logs.replica(cx.node) else {
        return Ok(());
    };
    let mut offset = from;
    while offset < end {
        if let Some(range) = logs.committed_range_at(offset) {
            // Batches before the log start offset are covered by a snapshot.
            let snapshot_end = || {
                Some(range.prefix(log.start_offset())?.last().next_offset())
                    .filter(|end| *end > offset)
            };
            if let Some(next) = log.common_end(range, offset).or_else(snapshot_end) {
                offset = next;
                continue;
            }
        }
        // `Logs` prunes committed no-op records and keeps only their epochs.
        if let Some(epoch) = logs.pruned_epoch_at(offset) {
            if let Some(entry) = log.batch_at(offset)
                && (entry.batch.leader_epoch() != epoch || !is_no_op(&entry.batch))
            {
                return Err(replacement_breach(offset, epoch, &entry.batch));
            }
            offset += 1;
            continue;
        }
        let Some(committed) = logs.committed_at(offset) else {
            if offset >= log.end_offset() {
                return Err(Breach::HighWatermarkBeyondLog {
                    high_watermark: end,
                    end: log.end_offset(),
                });
            }
            cx.excuse(Skip::UnknownBeginning);
            return Ok(());
        };
        offset = committed.next_offset();
        match log.batch_at(committed.base_offset()) {
            Some(entry) if batch_hash(&entry.batch) == batch_hash(committed) => {}
            Some(entry) => {
                let (offset, epoch) = (committed.base_offset(), committed.leader_epoch());
                let difference =
                    batch_difference(committed, &entry.batch, &|id| logs.topic_name(id));
                return Err(
                    replacement_breach(offset, epoch, &entry.batch).with_difference(difference)
                );
            }
            // The batch precedes the log start offset, so a snapshot covers it.
            None if committed.base_offset() < log.end_offset() => {}
            None => {
                return Err(Breach::CommittedMissing {
                    offset: committed.base_offset(),
                    end: log.end_offset(),
                });
            }
        }
    }
    Ok(())
}

fn replacement_breach(offset: i64, epoch: i32, actual: &Batch) -> Breach {
    Breach::CommittedReplaced {
        offset,
        epoch,
        found: actual.leader_epoch(),
    }
}

/// Checks that a new leader has the last committed batch. Log matching then implies all earlier batches.
fn check_leader_completeness(cx: &mut Context<'_>, epoch: i32) -> Result<(), Breach> {
    let logs = cx.logs;
    let (Some(log), Some(last)) = (logs.replica(cx.node), logs.committed().last()) else {
        return Ok(());
    };
    if last.last_offset() < log.start_offset() {
        return Ok(());
    }
    let entry = log.batch_at(last.last_offset());
    if entry.is_some_and(|entry| batch_hash(&entry.batch) == batch_hash(last))
        || cx.excuse_if(last.leader_epoch() > epoch, Skip::LateLeader)
    {
        return Ok(());
    }
    Err(Breach::LeaderIncomplete {
        epoch,
        offset: last.last_offset(),
        committed_in: last.leader_epoch(),
        end: log.end_offset(),
    })
}

#[cfg(test)]
mod tests {
    use super::CommittedIsKept;
    use crate::Observed;
    use crate::test_harness::Harness;
    use crate::testing::{data, metadata_version, no_op_batch};

    fn two_replicas() -> Harness<CommittedIsKept> {
        let mut harness = Harness::default();
        for offset in 0..3 {
            let batch = no_op_batch(offset, 1);
            harness.append(1, &batch);
            harness.append(2, &batch);
        }
        harness.accept(1, Observed::HighWatermark(2));
        harness.accept(2, Observed::HighWatermark(1));
        harness
    }

    #[test]
    fn a_leader_needs_no_records_of_later_epochs() {
        let mut harness = two_replicas();
        harness.append(3, &no_op_batch(0, 1));
        harness.accept(3, Observed::Leads(0));
        harness.reject(3, Observed::Leads(2));
    }

    #[test]
    fn the_high_watermark_may_decrease_only_after_a_restart() {
        two_replicas().reject(1, Observed::HighWatermark(1));
        let mut restarted = two_replicas();
        restarted.accept(1, Observed::Started);
        restarted.append(1, &no_op_batch(0, 1));
        restarted.accept(1, Observed::HighWatermark(1)); // the new process has no earlier high watermark
    }

    #[test]
    fn truncation_below_the_high_watermark_is_a_violation() {
        two_replicas().accept(1, Observed::Truncated(2));
        two_replicas().reject(1, Observed::Truncated(1));
    }

    #[test]
    fn a_leader_must_have_all_committed_records() {
        let mut harness = two_replicas();
        harness.accept(2, Observed::Leads(2));
        harness.append(3, &no_op_batch(0, 1));
        harness.reject(3, Observed::Leads(3));
    }

    #[test]
    fn a_committed_batch_must_not_be_replaced() {
        let mut harness = two_replicas();
        harness.append(3, &no_op_batch(0, 1));
        harness.append(3, &data(1, 2, &[metadata_version(7)]));
        harness.reject(3, Observed::HighWatermark(2));
    }

    #[test]
    fn the_high_watermark_must_not_exceed_the_log_end() {
        two_replicas().reject(2, Observed::HighWatermark(9));
    }
}

//! SNAP-1: snapshots (checkpoint files) contain only committed records.

use raft_log::batch::Batch;

use super::{Check, Fact, Promise};
use crate::{Breach, Context, Skip};

/// A snapshot must cover only committed records, and must end at a batch boundary.
#[derive(Clone, Debug, Default)]
pub(crate) struct CheckpointOfCommitted;

impl Promise for CheckpointOfCommitted {
    const CHECK: Check = Check {
        id: "SNAP-1",
        statement: "A snapshot ends at or below the high watermark, its epoch matches the log, and it ends at a batch boundary.",
        details: "",
        source: "KIP-630; 4.4:raft/src/main/java/org/apache/kafka/raft/internals/KafkaRaftLog.java (createNewSnapshot)",
        input: "a new snapshot",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let Fact::SnapshotCreated(id) = *fact else {
            return Ok(());
        };
        cx.coverage.mark();
        if id.offset > cx.logs.committed_end().max(cx.logs.imported_end()) {
            return Err(Breach::SnapshotUncommitted {
                end: id.offset,
                committed: cx.logs.committed_end(),
            });
        }
        let last_batch = cx.logs.committed_at(id.offset - 1);
        let epoch = last_batch
            .map(Batch::leader_epoch)
            .or_else(|| cx.logs.pruned_epoch_at(id.offset - 1));
        cx.excuse_if(epoch.is_none() && id.offset > 0, Skip::UnknownBeginning);
        if let Some(epoch) = epoch.filter(|epoch| *epoch != id.epoch) {
            return Err(Breach::SnapshotEpoch {
                end: id.offset,
                epoch: id.epoch,
                expected: epoch,
            });
        }
        if let Some(last) = last_batch
            && last.next_offset() != id.offset
        {
            return Err(Breach::SnapshotInsideBatch {
                end: id.offset,
                first: last.base_offset(),
                last: last.last_offset(),
            });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use records::OffsetAndEpoch;
    use releases::raft::SnapshotAlignment;

    use super::*;
    use crate::Observed;
    use crate::observation::LogStartState;
    use crate::test_harness::Harness;
    use crate::testing::{data, no_op, no_op_batch};

    fn snapshot(offset: i64, epoch: i32, alignment: SnapshotAlignment) -> Observed<'static> {
        let id = OffsetAndEpoch { offset, epoch };
        Observed::Checkpoint { id, alignment }
    }

    #[test]
    fn a_snapshot_ends_at_a_committed_batch_boundary() {
        use SnapshotAlignment::{AnyOffset, BatchBoundary};
        let mut harness = Harness::<CheckpointOfCommitted>::default();
        for batch in [data(0, 1, &[no_op(), no_op()]), no_op_batch(2, 2)] {
            harness.append(1, &batch);
        }
        harness.reject(1, snapshot(2, 1, BatchBoundary)); // not committed
        harness.accept(1, Observed::HighWatermark(3));
        harness.accept(1, snapshot(2, 1, BatchBoundary));
        harness.reject(1, snapshot(2, 2, BatchBoundary)); // wrong epoch
        harness.reject(1, snapshot(1, 1, BatchBoundary)); // within a batch
        harness.reject(1, snapshot(1, 1, AnyOffset)); // whatever the release requires
    }

    #[test]
    fn only_a_snapshot_found_at_startup_is_assumed_committed() {
        let mut harness = Harness::<CheckpointOfCommitted>::default();
        for offset in [30, 40] {
            let latest = Some(OffsetAndEpoch { offset, epoch: 1 });
            harness.accept(1, Observed::LogBegins(LogStartState { start: 30, latest }));
        }
        let mut fetch_snapshot =
            |offset| harness.observe(2, snapshot(offset, 1, SnapshotAlignment::AnyOffset));
        assert!(fetch_snapshot(30).is_ok() && fetch_snapshot(40).is_err());
    }
}

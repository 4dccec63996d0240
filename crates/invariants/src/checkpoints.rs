//! SNAP-1 and SNAP-2: snapshots (checkpoint files) contain only committed records, and cover the deleted prefix of the log.

use raft_log::batch::Batch;
use releases::raft::SnapshotAlignment;

use super::observation::LogStartState;
use super::{Breach, Checker, Context, Observed};

/// A snapshot must cover only committed records, and must end at a batch boundary if the release requires this.
#[derive(Clone, Debug, Default)]
pub struct CheckpointOfCommitted;

impl Checker for CheckpointOfCommitted {
    const ID: &str = "SNAP-1";
    const STATEMENT: &str = "A snapshot ends at or below the high watermark, its epoch matches the log, and it ends at a batch boundary \
        if the release requires this.";
    const SOURCE: &str = "KIP-630; 4.4:raft/src/main/java/org/apache/kafka/raft/internals/KafkaRaftLog.java (createNewSnapshot)";
    const EXERCISED_BY: &str = "a new snapshot";

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, event: &Observed<'_>) -> Result<(), Breach> {
        let Observed::Checkpoint { id, alignment } = *event else {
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
        if let Some(epoch) = epoch.filter(|epoch| *epoch != id.epoch) {
            return Err(Breach::SnapshotEpoch {
                end: id.offset,
                epoch: id.epoch,
                expected: epoch,
            });
        }
        if alignment == SnapshotAlignment::BatchBoundary
            && let Some(last) = last_batch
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

/// If a log does not begin at 0, there must be a durable snapshot that covers the earlier records.
#[derive(Clone, Debug, Default)]
pub struct CheckpointAtLogStart;

impl Checker for CheckpointAtLogStart {
    const ID: &str = "SNAP-2";
    const STATEMENT: &str = "If a log starts above offset 0, there is a durable snapshot that ends at the log start offset or later.";
    const SOURCE: &str = "KIP-630; Kafka's raft simulation: SnapshotAtLogStart";
    const EXERCISED_BY: &str = "a log that starts above offset 0";

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, event: &Observed<'_>) -> Result<(), Breach> {
        let Observed::LogBegins(LogStartState { start, latest }) = *event else {
            return Ok(());
        };
        cx.coverage.mark_if(start != 0);
        if start == 0 || latest.is_some_and(|id| id.offset >= start) {
            return Ok(());
        }
        let snapshot = latest.map(|id| id.offset);
        Err(Breach::LogStartUncovered { start, snapshot })
    }
}

#[cfg(test)]
mod tests {
    use records::OffsetAndEpoch;

    use super::*;
    use crate::testing::{Harness, data, no_op};

    fn snapshot(offset: i64, epoch: i32, alignment: SnapshotAlignment) -> Observed<'static> {
        let id = OffsetAndEpoch { offset, epoch };
        Observed::Checkpoint { id, alignment }
    }

    #[test]
    fn a_snapshot_ends_at_a_committed_batch_boundary() {
        use SnapshotAlignment::{AnyOffset, BatchBoundary};
        let mut harness = Harness::<CheckpointOfCommitted>::default();
        for batch in [data(0, 1, &[no_op(), no_op()]), data(2, 2, &[no_op()])] {
            harness.append(1, &batch);
        }
        harness.reject(1, snapshot(2, 1, BatchBoundary)); // not committed
        harness.accept(1, Observed::HighWatermark(3));
        harness.accept(1, snapshot(2, 1, BatchBoundary));
        harness.reject(1, snapshot(2, 2, BatchBoundary)); // wrong epoch
        harness.reject(1, snapshot(1, 1, BatchBoundary)); // within a batch
        harness.accept(1, snapshot(1, 1, AnyOffset));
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

    #[test]
    fn a_snapshot_must_cover_the_log_start() {
        let mut harness = Harness::<CheckpointAtLogStart>::default();
        let mut check_log_start = |start, offset: Option<i64>| {
            let latest = offset.map(|offset| OffsetAndEpoch { offset, epoch: 1 });
            harness.observe(1, Observed::LogBegins(LogStartState { start, latest }))
        };
        assert_eq!(check_log_start(0, None), Ok(()));
        assert!(check_log_start(4, None).is_err());
        assert!(check_log_start(4, Some(3)).is_err());
        assert_eq!(check_log_start(4, Some(4)), Ok(()));
    }
}

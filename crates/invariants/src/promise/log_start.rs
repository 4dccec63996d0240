//! SNAP-2: a snapshot covers the deleted prefix of the log.

use super::{Check, Fact, Promise};
use crate::observation::LogStartState;
use crate::{Breach, Context};

/// If a log does not begin at 0, there must be a durable snapshot that covers the earlier records.
#[derive(Clone, Debug, Default)]
pub(crate) struct CheckpointAtLogStart;

impl Promise for CheckpointAtLogStart {
    const CHECK: Check = Check {
        id: "SNAP-2",
        statement: "If a log starts above offset 0, there is a durable snapshot that ends at the log start offset or later.",
        details: "",
        source: "KIP-630; Kafka's raft simulation: SnapshotAtLogStart",
        input: "a log that starts above offset 0",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let Fact::LogBegins(LogStartState { start, latest }) = *fact else {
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
    use crate::Observed;
    use crate::test_harness::Harness;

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

//! LOG-2.

use raft_log::batch::partition_point_near_end;
use records::NodeId;

use super::logs::Logs;
use super::{Invariant, Observation, Observed};

/// If two logs have a batch at the same offset with the same epoch, all earlier batches must be equal too.
///
/// For every position of a batch (last offset and epoch), this stores a digest of the batch and of all earlier ones,
/// and the first node that had it. If a log does not begin at offset 0, only its single batches are compared.
#[derive(Clone, Debug, Default)]
pub struct LogMatching {
    /// In ascending order of the places. A log grows at its end, so most new places belong at the end of this list.
    seen: Vec<SeenBatch>,
}

#[derive(Clone, Copy, Debug)]
struct SeenBatch {
    /// Last offset and epoch.
    place: (i64, i32),
    /// The first node that had it.
    node: NodeId,
    identity: u64,
    /// The digest of this batch and all earlier ones; 0 if the log does not begin at offset 0.
    prefix: u64,
}

impl LogMatching {
    /// The first batch at the same place, which can be this one.
    fn first(&mut self, new: SeenBatch) -> SeenBatch {
        let at = partition_point_near_end(&self.seen, |batch| batch.place < new.place);
        if self.seen.get(at).is_none_or(|next| next.place != new.place) {
            self.seen.insert(at, new);
        }
        self.seen[at]
    }
}

impl Invariant for LogMatching {
    fn id(&self) -> &'static str {
        "LOG-2"
    }

    fn sentence(&self) -> &'static str {
        "If two logs have a record with the same offset and epoch, all earlier records are the same too."
    }

    fn source(&self) -> &'static str {
        "Raft §5.3 (log matching); KIP-595; TLA+: NoLogDivergence"
    }

    #[inline]
    fn observe(&mut self, logs: &Logs, seen: &Observation<'_>) -> Result<(), String> {
        let Observed::Appended(batch) = seen.what else {
            return Ok(());
        };
        let Some(log) = logs.of(seen.node) else {
            return Ok(());
        };
        let Some(held) = log.last() else {
            return Ok(());
        };
        let is_forgotten = |batch: &SeenBatch| batch.place.0 < logs.forgotten_before();
        if self.seen.first().is_some_and(is_forgotten) {
            self.seen.retain(|batch| !is_forgotten(batch));
        }
        if batch.last_offset() < logs.forgotten_before() {
            return Ok(());
        }
        let prefix = if log.is_whole() { held.prefix } else { 0 };
        let place = (batch.last_offset(), batch.leader_epoch());
        let identity = super::logs::identity(batch);
        let first = self.first(SeenBatch {
            place,
            node: seen.node,
            identity,
            prefix,
        });
        let prefixes_differ = prefix != 0 && first.prefix != 0 && prefix != first.prefix;
        if first.identity == identity && !prefixes_differ {
            return Ok(());
        }
        Err(format!(
            "the logs of nodes {} and {} both hold offset {} in epoch {}, and differ {}",
            first.node,
            seen.node,
            place.0,
            place.1,
            if first.identity == identity {
                "before it"
            } else {
                "there"
            }
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Bench, data, metadata_version, no_op};
    use super::{LogMatching, Observed};

    #[test]
    fn logs_that_part_and_meet_again() {
        let mut bench = Bench::<LogMatching>::new();
        let (ours, theirs) = (data(0, 1, &[no_op()]), data(0, 1, &[metadata_version(7)]));
        let later = data(1, 2, &[no_op()]);
        assert_eq!(bench.see(1, Observed::Appended(&ours)), Ok(()));
        assert_eq!(bench.see(2, Observed::Appended(&ours)), Ok(()));
        assert_eq!(bench.see(1, Observed::Appended(&later)), Ok(()));
        assert_eq!(bench.see(2, Observed::Appended(&later)), Ok(()));
        assert!(bench.see(3, Observed::Appended(&theirs)).is_err());
        assert!(
            bench.see(3, Observed::Appended(&later)).is_err(),
            "same there, not before"
        );
    }

    #[test]
    fn another_epoch_may_say_something_else() {
        let mut bench = Bench::<LogMatching>::new();
        assert_eq!(
            bench.see(1, Observed::Appended(&data(0, 1, &[no_op()]))),
            Ok(())
        );
        assert_eq!(bench.see(1, Observed::Truncated(0)), Ok(()));
        assert_eq!(
            bench.see(1, Observed::Appended(&data(0, 2, &[metadata_version(7)]))),
            Ok(())
        );
    }
}

//! BOOT-1.

use std::collections::BTreeMap;

use records::NodeId;
use records::metadata::{MetadataRecord, VersionedRecord};

use super::content::{CommittedBatch, from_offset, sets_metadata_version};
use super::logs::Logs;
use super::observation::SnapshotContent;
use super::{Breach, Checker, Context, Coverage, Observed};

/// The first committed metadata record must set metadata.version.
///
/// This follows the committed records, to know the records of an open transaction, and whether metadata.version has
/// been set. An activation is checked when all its records are committed.
#[derive(Clone, Debug, Default)]
pub struct MetadataVersionFirst {
    has_version: bool,
    /// Whether the committed log begins after offset 0, so that a snapshot replaces the earlier records.
    starts_after_zero: bool,
    open: Option<OpenTransaction>,
    /// The offset after the last committed batch that was observed.
    next_offset: i64,
    /// The nodes whose controllers loaded a snapshot, and whether that snapshot sets metadata.version.
    snapshots: BTreeMap<NodeId, SnapshotContent>,
    /// Nodes whose activation is not checked yet: the epoch, and the log end offset after the activation.
    pending: BTreeMap<NodeId, (i32, i64)>,
}

/// The effects of an open transaction.
#[derive(Clone, Debug, Default)]
struct OpenTransaction {
    has_version: bool,
    breach: Option<Breach>,
}

impl Checker for MetadataVersionFirst {
    const ID: &str = "BOOT-1";
    const SENTENCE: &str = "Once a controller is active and its first write is committed, the committed log or snapshot contains a \
        metadata.version record, and no other data record comes before it.";
    const SOURCE: &str = "KIP-778; 4.4:metadata/src/main/java/org/apache/kafka/controller/ActivationRecordsGenerator.java; KAFKA-20839";
    const INPUT: &str = "a committed metadata record";

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, event: &Observed<'_>) -> Result<(), Breach> {
        match *event {
            Observed::Started => {
                self.snapshots.remove(&cx.node);
                self.pending.remove(&cx.node);
                Ok(())
            }
            Observed::SnapshotLoaded(content) => {
                self.snapshots.insert(cx.node, content);
                Ok(())
            }
            Observed::Activated(activation) => {
                self.pending
                    .insert(cx.node, (activation.epoch, activation.end_offset));
                self.check_activation(cx.logs, cx.node, cx.coverage)
            }
            Observed::Committed(batch) => {
                cx.coverage
                    .mark_if(!batch.is_control() && cx.logs.begins_at_zero());
                self.committed(cx.node, batch)
            }
            Observed::HighWatermark(_) => self.check_activation(cx.logs, cx.node, cx.coverage),
            Observed::Appended(batch) => {
                // Another epoch has taken the offsets of records that were never appended.
                let is_overtaken = |(epoch, end): &(i32, i64)| {
                    batch.leader_epoch() > *epoch && batch.base_offset() < *end
                };
                if self.pending.get(&cx.node).is_some_and(is_overtaken) {
                    self.pending.remove(&cx.node);
                }
                Ok(())
            }
            Observed::Truncated(_) => {
                // The node has lost the records of its activation, or will lose them. A later write is not its first
                // one any more.
                self.pending.remove(&cx.node);
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

impl MetadataVersionFirst {
    fn has_version_on(&self, node: NodeId) -> bool {
        self.has_version
            || match self.snapshots.get(&node) {
                Some(content) => *content == SnapshotContent::WithMetadataVersion,
                None => self.starts_after_zero,
            }
    }

    /// Checks the activation of a node as soon as its own high watermark has passed it.
    fn check_activation(
        &mut self,
        logs: &Logs,
        node: NodeId,
        coverage: &mut Coverage,
    ) -> Result<(), Breach> {
        let Some((epoch, end_offset)) = self.pending.get(&node).copied() else {
            return Ok(());
        };
        let high_watermark = logs
            .of(node)
            .and_then(super::logs::ReplicaLog::high_watermark);
        if high_watermark.is_none_or(|high_watermark| high_watermark < end_offset) {
            return Ok(());
        }
        // The batches below this high watermark are observed immediately after it.
        let unobserved = from_offset(logs.committed(), self.next_offset);
        let open = self.open.as_ref().is_some_and(|open| open.has_version);
        let is_version_imminent = unobserved
            .iter()
            .any(|batch| sets_version(batch) || open && ends_transaction(batch));
        self.pending.remove(&node);
        coverage.mark();
        if is_version_imminent || self.has_version_on(node) {
            return Ok(());
        }
        Err(Breach::ActiveWithoutVersion { epoch, end_offset })
    }

    fn committed(&mut self, node: NodeId, batch: &CommittedBatch) -> Result<(), Breach> {
        self.starts_after_zero |= self.next_offset == 0 && batch.base_offset() > 0;
        self.next_offset = batch.next_offset();
        batch
            .with_offsets()
            .try_for_each(|(offset, record)| self.check_record(node, offset, record))
    }

    fn check_record(
        &mut self,
        node: NodeId,
        offset: i64,
        record: &VersionedRecord,
    ) -> Result<(), Breach> {
        match &record.record {
            MetadataRecord::BeginTransaction(_) => self.open = Some(OpenTransaction::default()),
            MetadataRecord::AbortTransaction(_) => self.open = None,
            MetadataRecord::EndTransaction(_) => {
                let open = self.open.take().unwrap_or_default();
                self.has_version |= open.has_version;
                return open.breach.map_or(Ok(()), Err);
            }
            other => {
                let has_version = self.has_version_on(node)
                    || self.open.as_ref().is_some_and(|open| open.has_version);
                let is_version_record = sets_metadata_version(record);
                let breach = (!has_version && !is_version_record).then(|| {
                    let record = other.kind().name();
                    Breach::RecordBeforeVersion { record, offset }
                });
                if let Some(open) = &mut self.open {
                    open.has_version |= is_version_record;
                    open.breach = open.breach.take().or(breach);
                } else {
                    self.has_version |= is_version_record;
                    return breach.map_or(Ok(()), Err);
                }
            }
        }
        Ok(())
    }
}

fn sets_version(batch: &CommittedBatch) -> bool {
    batch.metadata().iter().any(sets_metadata_version)
}

fn ends_transaction(batch: &CommittedBatch) -> bool {
    let is_end =
        |record: &VersionedRecord| matches!(record.record, MetadataRecord::EndTransaction(_));
    batch.metadata().iter().any(is_end)
}

#[cfg(test)]
mod tests {
    use records::metadata::VersionedRecord;

    use super::super::{Observed, ObservedActivation};
    use super::{MetadataVersionFirst, SnapshotContent};
    use crate::SourceKind;
    use crate::testing::{Harness, abort, begin, data, end, metadata_version, no_op};

    fn active(end_offset: i64) -> ObservedActivation {
        ObservedActivation {
            epoch: 1,
            source: SourceKind::None,
            expected: Vec::new(),
            formatted: Vec::new(),
            written: Vec::new(),
            end_offset,
        }
    }

    /// One node appends and commits these batches.
    fn committed(
        batches: &[&[VersionedRecord]],
    ) -> (Harness<MetadataVersionFirst>, Result<(), String>) {
        let mut harness = Harness::default();
        let mut at = 0;
        for records in batches {
            let batch = data(at, 1, records);
            at = batch.next_offset();
            harness.append(1, &batch);
        }
        let outcome = harness.observe(1, Observed::HighWatermark(at));
        (harness, outcome)
    }

    #[test]
    fn active_over_a_log_without_metadata_version() {
        let (mut harness, outcome) = committed(&[]);
        assert_eq!(outcome, Ok(()));
        harness.reject(1, Observed::Activated(&active(0)));
    }

    #[test]
    fn not_checked_before_its_first_write_is_committed() {
        let mut harness = Harness::<MetadataVersionFirst>::default();
        let batch = data(0, 1, &[metadata_version(20)]);
        harness.append(1, &batch);
        harness.accept(1, Observed::Activated(&active(1)));
        harness.accept(1, Observed::HighWatermark(0));
        harness.accept(1, Observed::HighWatermark(1));
    }

    #[test]
    fn another_record_comes_first() {
        assert!(committed(&[&[no_op()]]).1.is_err());
        assert!(
            committed(&[&[begin(), no_op(), metadata_version(20), end()]])
                .1
                .is_err()
        );
        let aborted = committed(&[
            &[begin(), no_op(), abort()],
            &[metadata_version(20), no_op()],
        ]);
        assert_eq!(
            aborted.1,
            Ok(()),
            "what an aborted transaction held does not count"
        );
    }

    /// Only the snapshot has the records before the start of such a log.
    #[test]
    fn a_log_whose_beginning_was_deleted() {
        for (content, holds) in [
            (SnapshotContent::WithMetadataVersion, true),
            (SnapshotContent::WithoutMetadataVersion, false),
        ] {
            let mut harness = Harness::<MetadataVersionFirst>::default();
            let batch = data(80, 1, &[no_op()]);
            harness.append(1, &batch);
            harness.accept(1, Observed::HighWatermark(81));
            harness.accept(1, Observed::SnapshotLoaded(content));
            let result = harness.observe(1, Observed::Activated(&active(81)));
            assert_eq!(result.is_ok(), holds, "{result:?}");
        }
    }

    #[test]
    fn an_aborted_transaction_sets_nothing() {
        let (mut harness, outcome) = committed(&[&[begin(), metadata_version(20), abort()]]);
        assert_eq!(outcome, Ok(()));
        assert!(harness.observe(1, Observed::HighWatermark(3)).is_ok());
        assert!(
            committed(&[&[begin(), metadata_version(20), abort()], &[no_op()]])
                .1
                .is_err()
        );
    }

    #[test]
    fn a_snapshot_may_set_the_version() {
        let mut harness = Harness::<MetadataVersionFirst>::default();
        let with = SnapshotContent::WithMetadataVersion;
        harness.accept(1, Observed::SnapshotLoaded(with));
        harness.accept(1, Observed::HighWatermark(0));
        harness.accept(1, Observed::Activated(&active(0)));
    }
}

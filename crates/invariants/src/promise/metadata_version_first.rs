//! BOOT-1: the first committed metadata record sets metadata.version.

use std::collections::BTreeMap;

use records::NodeId;
use records::metadata::{MetadataRecord, VersionedRecord};

use super::{Check, Fact, Promise};
use crate::content::{CommittedBatch, batches_from, sets_metadata_version};
use crate::logs::ReplicaLog;
use crate::observation::SnapshotContent;
use crate::{Breach, Context, Skip};

/// Checks every committed record, and checks each controller activation once the records that it wrote are committed.
#[derive(Clone, Debug, Default)]
pub(crate) struct MetadataVersionFirst {
    has_version: bool,
    /// Whether the committed log begins after offset 0, so that a snapshot replaces the earlier records.
    starts_after_zero: bool,
    transaction: Option<OpenTransaction>,
    /// The offset after the last committed batch that was observed.
    next_offset: i64,
    /// The nodes whose controllers loaded a snapshot, and whether that snapshot sets metadata.version.
    snapshots: BTreeMap<NodeId, SnapshotContent>,
    /// Nodes whose activation is not checked yet: the epoch, and the log end offset after the activation.
    pending_activations: BTreeMap<NodeId, (i32, i64)>,
}

#[derive(Clone, Debug, Default)]
struct OpenTransaction {
    has_version: bool,
    /// The first violation in the transaction. It is reported only if the transaction commits.
    breach: Option<Breach>,
}

impl Promise for MetadataVersionFirst {
    const CHECK: Check = Check {
        id: "BOOT-1",
        statement: "Once a controller is active and its first write is committed, the committed log or snapshot contains a \
            metadata.version record, and no other data record comes before it.",
        details: "",
        source: "KIP-778; 4.4:metadata/src/main/java/org/apache/kafka/controller/ActivationRecordsGenerator.java; KAFKA-20839",
        input: "a committed metadata record",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::Started => {
                self.snapshots.remove(&cx.node);
                self.pending_activations.remove(&cx.node);
            }
            Fact::SnapshotLoaded(content) => {
                self.snapshots.insert(cx.node, content);
            }
            Fact::Activated { epoch, end_offset } => {
                self.pending_activations
                    .insert(cx.node, (epoch, end_offset));
                self.check_activation(cx)?;
            }
            Fact::Committed(batch) => {
                cx.coverage
                    .mark_if(!batch.is_control() && cx.logs.begins_at_zero());
                self.starts_after_zero |= self.next_offset == 0 && batch.base_offset() > 0;
                self.next_offset = batch.next_offset();
                for (offset, record) in batch.with_offsets() {
                    self.check_record(cx.node, offset, record)?;
                }
            }
            Fact::HighWatermark(_) => self.check_activation(cx)?,
            Fact::Appended(batch) => {
                // Drop a pending activation if a later epoch has written at the offsets of its records.
                let is_superseded = |(epoch, end): &(i32, i64)| {
                    batch.leader_epoch() > *epoch && batch.base_offset() < *end
                };
                if self
                    .pending_activations
                    .get(&cx.node)
                    .is_some_and(is_superseded)
                {
                    self.pending_activations.remove(&cx.node);
                }
            }
            Fact::Truncated(_) => {
                // A truncation removes the records of a pending activation, so there is nothing left to check.
                self.pending_activations.remove(&cx.node);
            }
            _ => {}
        }
        Ok(())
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

    fn has_pending_version(&self) -> bool {
        matches!(&self.transaction, Some(transaction) if transaction.has_version)
    }

    /// Checks the activation of a node as soon as its own high watermark has passed it.
    fn check_activation(&mut self, cx: &mut Context<'_>) -> Result<(), Breach> {
        let (logs, node) = (cx.logs, cx.node);
        let Some((epoch, end_offset)) = self.pending_activations.get(&node).copied() else {
            return Ok(());
        };
        let high_watermark = logs.replica(node).and_then(ReplicaLog::high_watermark);
        if high_watermark < Some(end_offset) {
            return Ok(());
        }
        // The `Committed` events for this high watermark have not been delivered yet, so look ahead in the log.
        let unobserved = batches_from(logs.committed(), self.next_offset);
        let has_pending_version = self.has_pending_version();
        let has_unobserved_version = unobserved.iter().any(|batch| {
            batch.sets_metadata_version() || has_pending_version && ends_transaction(batch)
        });
        self.pending_activations.remove(&node);
        cx.coverage.mark();
        if has_unobserved_version || self.has_version_on(node) {
            let is_known =
                has_unobserved_version || self.has_version || self.snapshots.contains_key(&node);
            cx.excuse_if(!is_known, Skip::UnknownBeginning);
            return Ok(());
        }
        Err(Breach::ActiveWithoutVersion { epoch, end_offset })
    }

    fn check_record(
        &mut self,
        node: NodeId,
        offset: i64,
        record: &VersionedRecord,
    ) -> Result<(), Breach> {
        match &record.record {
            MetadataRecord::BeginTransaction(_) => {
                self.transaction = Some(OpenTransaction::default());
            }
            MetadataRecord::AbortTransaction(_) => self.transaction = None,
            MetadataRecord::EndTransaction(_) => {
                let transaction = self.transaction.take().unwrap_or_default();
                self.has_version |= transaction.has_version;
                return transaction.breach.map_or(Ok(()), Err);
            }
            other => {
                let has_version = self.has_version_on(node) || self.has_pending_version();
                let is_version_record = sets_metadata_version(record);
                let breach = (!has_version && !is_version_record).then(|| {
                    let record = other.kind().name();
                    Breach::RecordBeforeVersion { record, offset }
                });
                if let Some(transaction) = &mut self.transaction {
                    transaction.has_version |= is_version_record;
                    transaction.breach = transaction.breach.take().or(breach);
                } else {
                    self.has_version |= is_version_record;
                    return breach.map_or(Ok(()), Err);
                }
            }
        }
        Ok(())
    }
}

fn ends_transaction(batch: &CommittedBatch) -> bool {
    let is_end =
        |record: &VersionedRecord| matches!(record.record, MetadataRecord::EndTransaction(_));
    batch.metadata().iter().any(is_end)
}

#[cfg(test)]
mod tests {
    use records::metadata::VersionedRecord;

    use super::{MetadataVersionFirst, SnapshotContent};
    use crate::SourceKind;
    use crate::test_harness::Harness;
    use crate::testing::{abort, begin, data, end, metadata_version, no_op, no_op_batch};
    use crate::{Observed, ObservedActivation};

    fn activation(end_offset: i64) -> ObservedActivation {
        ObservedActivation {
            epoch: 1,
            source: SourceKind::None,
            expected: Vec::new(),
            formatted: Vec::new(),
            written: Vec::new(),
            end_offset,
        }
    }

    fn commit(batches: &[&[VersionedRecord]]) -> Result<(), String> {
        let batches: Vec<_> = batches.iter().map(|records| (1, *records)).collect();
        Harness::<MetadataVersionFirst>::default().commit(&batches)
    }

    #[test]
    fn activation_without_metadata_version_is_rejected() {
        let mut harness = Harness::<MetadataVersionFirst>::default();
        harness.commit(&[]).unwrap();
        harness.reject(1, Observed::Activated(&activation(0)));
    }

    #[test]
    fn an_activation_is_checked_only_after_its_records_are_committed() {
        let mut harness = Harness::<MetadataVersionFirst>::default();
        let batch = data(0, 1, &[metadata_version(20)]);
        harness.append(1, &batch);
        harness.accept(1, Observed::Activated(&activation(1)));
        harness.accept(1, Observed::HighWatermark(0));
        harness.accept(1, Observed::HighWatermark(1));
    }

    #[test]
    fn a_record_before_metadata_version_is_rejected() {
        assert!(commit(&[&[no_op()]]).is_err());
        assert!(commit(&[&[begin(), no_op(), metadata_version(20), end()]]).is_err());
        let aborted = commit(&[
            &[begin(), no_op(), abort()],
            &[metadata_version(20), no_op()],
        ]);
        assert_eq!(aborted, Ok(()), "aborted records are ignored");
    }

    #[test]
    fn the_snapshot_must_set_the_version_if_the_log_prefix_is_deleted() {
        for (content, is_valid) in [
            (SnapshotContent::WithMetadataVersion, true),
            (SnapshotContent::WithoutMetadataVersion, false),
        ] {
            let mut harness = Harness::<MetadataVersionFirst>::default();
            harness.append_committed(&no_op_batch(80, 1));
            harness.accept(1, Observed::SnapshotLoaded(content));
            let result = harness.observe(1, Observed::Activated(&activation(81)));
            assert_eq!(result.is_ok(), is_valid, "{result:?}");
        }
    }

    #[test]
    fn an_aborted_transaction_does_not_set_the_version() {
        let aborted = [begin(), metadata_version(20), abort()];
        let mut harness = Harness::<MetadataVersionFirst>::default();
        harness.commit(&[(1, &aborted)]).unwrap();
        harness.accept(1, Observed::HighWatermark(3));
        assert!(commit(&[&aborted, &[no_op()]]).is_err());
    }

    #[test]
    fn a_snapshot_may_set_the_version() {
        let mut harness = Harness::<MetadataVersionFirst>::default();
        let content = SnapshotContent::WithMetadataVersion;
        harness.accept(1, Observed::SnapshotLoaded(content));
        harness.accept(1, Observed::HighWatermark(0));
        harness.accept(1, Observed::Activated(&activation(0)));
    }
}

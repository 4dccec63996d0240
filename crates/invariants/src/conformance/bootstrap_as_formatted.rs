//! BOOT-3: the committed bootstrap records are those that the leader's release derives from its formatted disk.

use std::collections::BTreeMap;

use records::metadata::{MetadataRecord, VersionedRecord};

use crate::SourceKind;
use crate::content::{
    CommittedBatch, custom_builds_for_version, is_transaction_marker, sets_metadata_version,
};
use crate::record_difference::describe_pair;
use crate::{
    Breach, Check, Checker, Context, Coverage, ExpectedBootstrap, Observed, ObservedActivation,
};

/// Checks that the bootstrap records are committed once, atomically, and as expected from the disk and release of the leader.
#[derive(Clone, Debug, Default)]
pub(crate) struct BootstrapAsFormatted {
    /// Epoch and start offset of the open bootstrap transaction.
    open_transaction: Option<(i32, i64)>,
    open_transaction_records: Vec<VersionedRecord>,
    /// The start offset of the committed bootstrap records; `None` until they are committed.
    bootstrapped_at: Option<i64>,
    /// The epochs in which an activation wrote bootstrap records without a transaction, each with the number of records.
    atomic_writes: BTreeMap<i32, usize>,
    /// The expected bootstrap records of each epoch's activation.
    expected: BTreeMap<i32, ExpectedBootstrap>,
}

const BOOTSTRAP_TRANSACTION_NAME: &str = "Bootstrap records";

impl Checker for BootstrapAsFormatted {
    const CHECK: Check = Check {
        id: "BOOT-3",
        statement: "The committed bootstrap records are those of the source that the leader's release takes from its disk, plus \
            those that the release adds; they are committed only once, and all of them or none.",
        details: "",
        source: "KIP-1170; 4.4:metadata/src/main/java/org/apache/kafka/controller/ActivationRecordsGenerator.java",
        input: "an activation that writes bootstrap records",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, event: &Observed<'_>) -> Result<(), Breach> {
        match *event {
            Observed::Activated(activation) => self.on_activation(activation, cx.coverage),
            Observed::Committed(batch) if !batch.is_control() => {
                let epoch = batch.leader_epoch();
                self.check_single_batch(batch)?;
                batch.with_offsets().try_for_each(|(offset, record)| {
                    self.on_committed_record(epoch, offset, record)
                })
            }
            _ => Ok(()),
        }
    }
}

impl BootstrapAsFormatted {
    fn on_activation(
        &mut self,
        activation: &ObservedActivation,
        coverage: &mut Coverage,
    ) -> Result<(), Breach> {
        if activation.source == SourceKind::None {
            return Ok(());
        }
        coverage.mark();
        let (epoch, used) = (activation.epoch, activation.source);
        let is_begin =
            |record: &VersionedRecord| matches!(record.record, MetadataRecord::BeginTransaction(_));
        if !activation.written.iter().any(is_begin) {
            self.atomic_writes
                .entry(epoch)
                .or_insert(activation.written.len());
        }
        let Some(expected) = activation
            .expected
            .iter()
            .find(|expected| expected.source == used)
        else {
            // A second activation in one epoch cannot append anything, and the listener contract (CB-1) reports it.
            if self.expected.contains_key(&epoch) {
                return Ok(());
            }
            let expected = activation
                .expected
                .first()
                .map_or(SourceKind::None, |expected| expected.source);
            return Err(Breach::OtherBootstrapSource {
                epoch,
                used,
                expected,
            });
        };
        self.expected.insert(epoch, expected.clone());
        let written = activation
            .written
            .iter()
            .filter(|record| !is_transaction_marker(&record.record));
        self.check_records(epoch, &written.cloned().collect::<Vec<_>>())
    }

    fn check_records(&self, epoch: i32, written: &[VersionedRecord]) -> Result<(), Breach> {
        let Some(expected) = self.expected.get(&epoch) else {
            return Ok(());
        };
        let (missing, extra) = first_difference(written, &expected.records);
        let Some(difference) = describe_pair(missing, extra, &|_| None) else {
            return Ok(());
        };
        let breach = Breach::OtherBootstrapRecords {
            epoch,
            source: expected.source,
            written: written.len(),
            expected: expected.records.len(),
        };
        Err(breach.with_difference(difference))
    }

    /// Checks that bootstrap records without a transaction are in one batch, because only a batch is committed atomically.
    fn check_single_batch(&self, batch: &CommittedBatch) -> Result<(), Breach> {
        let (epoch, records) = (batch.leader_epoch(), batch.metadata());
        if self.open_transaction.is_none()
            && let Some(&written) = self.atomic_writes.get(&epoch)
            && batch.sets_metadata_version()
        {
            let bootstrap = records.get(..written).ok_or(Breach::BootstrapSplit {
                written,
                offset: batch.base_offset(),
                in_batch: records.len(),
            })?;
            self.check_records(epoch, bootstrap)?;
        }
        Ok(())
    }

    fn on_committed_record(
        &mut self,
        epoch: i32,
        offset: i64,
        record: &VersionedRecord,
    ) -> Result<(), Breach> {
        match (&record.record, self.open_transaction) {
            (MetadataRecord::BeginTransaction(begin), _) => {
                let is_bootstrap = begin.name.as_deref() == Some(BOOTSTRAP_TRANSACTION_NAME);
                self.open_transaction = is_bootstrap.then_some((epoch, offset));
                self.open_transaction_records.clear();
            }
            (MetadataRecord::AbortTransaction(_), _) => self.open_transaction = None,
            (MetadataRecord::EndTransaction(_), Some((began_in, began))) => {
                self.open_transaction = None;
                self.mark_bootstrapped(began)?;
                self.check_records(began_in, &self.open_transaction_records)?;
            }
            (_, Some((began_in, began))) if began_in != epoch => {
                return Err(Breach::BootstrapLeftOpen {
                    began,
                    began_in,
                    offset,
                    epoch,
                });
            }
            (_, Some(_)) => self.open_transaction_records.push(record.clone()),
            // Outside a transaction, a metadata.version record is a bootstrap only if this epoch has an entry in `atomic_writes`.
            (_, None) => {
                if sets_metadata_version(record) && self.atomic_writes.remove(&epoch).is_some() {
                    self.mark_bootstrapped(offset)?;
                }
            }
        }
        Ok(())
    }

    fn mark_bootstrapped(&mut self, offset: i64) -> Result<(), Breach> {
        match self.bootstrapped_at.replace(offset) {
            Some(first) => Err(Breach::BootstrapTwice {
                first,
                second: offset,
            }),
            None => Ok(()),
        }
    }
}

/// The expected and the written record at the first position where they differ. A record that is merely shifted by the other is left out.
/// A custom Kafka build may add record types and write newer record versions.
fn first_difference<'a>(
    written: &'a [VersionedRecord],
    expected: &'a [VersionedRecord],
) -> (Option<&'a VersionedRecord>, Option<&'a VersionedRecord>) {
    let mut rest = expected.iter().peekable();
    let extra = written.iter().find(|record| {
        let has_custom_version = custom_builds_for_version(record).next().is_some();
        let matched = rest.next_if(|next| {
            next.record == record.record && (has_custom_version || next.version == record.version)
        });
        matched.is_none() && record.as_opaque().is_none()
    });
    match (rest.next(), extra) {
        (Some(missing), Some(extra)) if written.contains(missing) && !expected.contains(extra) => {
            (None, Some(extra))
        }
        (Some(missing), Some(extra)) if expected.contains(extra) && !written.contains(missing) => {
            (Some(missing), None)
        }
        pair => pair,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_harness::Harness;
    use crate::testing::{abort, begin, data, end, metadata_version, no_op};

    fn activation(
        formatted: &[VersionedRecord],
        written: &[VersionedRecord],
    ) -> ObservedActivation {
        let source = SourceKind::LegacyFile;
        ObservedActivation {
            epoch: 1,
            source,
            expected: vec![ExpectedBootstrap::new(source, formatted.to_vec())],
            formatted: formatted.to_vec(),
            written: written.to_vec(),
            end_offset: 9,
        }
    }

    /// A controller with metadata.version 20 on its disk has become active.
    fn activated(written: &[VersionedRecord]) -> Harness<BootstrapAsFormatted> {
        let mut harness = Harness::default();
        let activation = activation(&[metadata_version(20)], written);
        harness.accept(1, Observed::Activated(&activation));
        harness
    }

    fn commit_batches(batches: &[(i32, &[VersionedRecord])]) -> Result<(), String> {
        Harness::<BootstrapAsFormatted>::default().commit(batches)
    }

    #[test]
    fn the_first_missing_or_additional_record_is_named() {
        let [a, b, c] = [20, 21, 22].map(metadata_version);
        let (all, short) = ([a.clone(), b.clone(), c.clone()], [a, c]);
        assert_eq!(first_difference(&all, &all), (None, None));
        assert_eq!(first_difference(&short, &all), (Some(&b), None));
        assert_eq!(first_difference(&all, &short), (None, Some(&b)));
    }

    #[test]
    fn the_formatted_records_must_be_written() {
        let formatted = [metadata_version(20), metadata_version(21)];
        let [first, second] = formatted.clone();
        let mut harness = Harness::<BootstrapAsFormatted>::default();
        let mut observe = |written: &[VersionedRecord]| {
            harness.observe(1, Observed::Activated(&activation(&formatted, written)))
        };
        assert_eq!(
            observe(&[begin(), first.clone(), second.clone(), end()]),
            Ok(())
        );
        assert_eq!(observe(&[first.clone(), second.clone()]), Ok(()));
        assert!(
            observe(&[begin(), first.clone(), end()]).is_err(),
            "a record is missing"
        );
        assert!(
            observe(&[begin(), second, first, end()]).is_err(),
            "another order"
        );
        let mut default = activation(&formatted, &formatted);
        (default.source, default.epoch) = (SourceKind::Default, 2);
        harness.reject(1, Observed::Activated(&default)); // another source
    }

    #[test]
    fn committed_records_are_checked_even_if_the_reported_records_match() {
        let reported = [begin(), metadata_version(20), end()];
        let mut harness = activated(&reported);
        let committed = [begin(), metadata_version(21), end()];
        assert!(harness.commit(&[(1, &committed)]).is_err());
    }

    #[test]
    fn bootstrap_is_committed_only_once() {
        let bootstrap = [begin(), metadata_version(20), end()];
        assert_eq!(commit_batches(&[(1, &bootstrap)]), Ok(()));
        assert!(commit_batches(&[(1, &bootstrap), (2, &bootstrap)]).is_err());
        let unfinished = [begin(), metadata_version(20)];
        assert_eq!(
            commit_batches(&[(1, &unfinished), (2, &[abort()]), (2, &bootstrap)]),
            Ok(())
        );
    }

    #[test]
    fn a_later_upgrade_is_not_a_bootstrap() {
        let written = [begin(), metadata_version(20), end()];
        let mut harness = activated(&written);
        let upgrade = [metadata_version(21)];
        harness.commit(&[(1, &written), (1, &upgrade)]).unwrap();
    }

    #[test]
    fn an_unfinished_bootstrap_transaction_must_be_aborted() {
        let unfinished = [begin(), metadata_version(20)];
        assert!(commit_batches(&[(1, &unfinished), (2, &[no_op()])]).is_err());
    }

    #[test]
    fn a_second_bootstrap_without_a_transaction_is_rejected() {
        let mut harness = Harness::<BootstrapAsFormatted>::default();
        let version = [metadata_version(7)];
        for epoch in [1, 2] {
            let mut activation = activation(&version, &version);
            activation.epoch = epoch;
            harness.accept(1, Observed::Activated(&activation));
            let batch = data(i64::from(epoch) - 1, epoch, &version);
            harness.append(1, &batch);
        }
        harness.accept(1, Observed::HighWatermark(1));
        harness.reject(1, Observed::HighWatermark(2));
    }
}

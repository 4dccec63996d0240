//! Applies committed batches to images, and keeps the records of a transaction together
//! (`4.4:metadata/…/image/loader/MetadataBatchLoader.java`).

use raft_log::batch::Batch;
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::controller::OpenTransactionRecords;
use releases::loader::{AbortedRecords, RecordSeen};
use releases::{Mutants, Rules, mutant};

use super::delta_bugs::DeltaBugs;
use super::fault::{LoadingFault, RecordFault};
use super::publication::{Manifest, Publication};
use crate::{Alignment, Delta, Dialect, MetadataImage, Part, Provenance};

/// The state of the metadata transaction (KIP-868) in the records loaded so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransactionState {
    None,
    /// The last record began a transaction.
    Started,
    /// The loader is inside a transaction, past its first record.
    Continued,
    /// The last transaction record committed a transaction.
    Ended,
    /// The last transaction record aborted a transaction.
    Aborted,
}

impl TransactionState {
    fn is_open(self) -> bool {
        matches!(
            self,
            TransactionState::Started | TransactionState::Continued
        )
    }
}

/// Accumulates the changes since the last published image.
#[derive(Clone, Debug)]
pub struct BatchLoader {
    record_seen_rule: RecordSeen,
    aborted_records: AbortedRecords,
    open_transaction_records: OpenTransactionRecords,
    /// Deliberate bugs, injected to test the invariant checkers.
    mutants: Mutants,
    image: MetadataImage,
    /// `image` with the unpublished changes applied.
    pending_image: MetadataImage,
    delta: Delta,
    delta_bugs: DeltaBugs,
    /// The last record so far. The alignment is set at each publication.
    provenance: Provenance,
    bytes: u64,
    batch_count: usize,
    transaction: TransactionState,
    has_seen_record: bool,
}

impl BatchLoader {
    /// Creates a loader that starts from the empty image.
    pub fn new(rules: &Rules) -> Self {
        BatchLoader {
            record_seen_rule: rules.loader.record_seen,
            aborted_records: rules.loader.aborted_records,
            open_transaction_records: rules.controller.open_transaction_records,
            mutants: rules.mutants,
            image: MetadataImage::empty(),
            pending_image: MetadataImage::empty(),
            delta: Delta::default(),
            delta_bugs: DeltaBugs::new(&rules.safeguards),
            provenance: Provenance::EMPTY,
            bytes: 0,
            batch_count: 0,
            transaction: TransactionState::None,
            has_seen_record: false,
        }
    }

    /// Kafka's `hasSeenRecord`: whether any metadata has been loaded. In Kafka 3.9, it is also true after a reset to an empty image.
    pub fn has_seen_record(&self) -> bool {
        self.has_seen_record
    }

    /// The base of the current delta: the image without the pending changes.
    pub fn image(&self) -> &MetadataImage {
        &self.image
    }

    /// Restarts from an image. All collected changes and an open transaction are discarded.
    pub fn reset_to(&mut self, image: MetadataImage, provenance: &Provenance) {
        self.pending_image = image;
        self.start_next_delta(provenance);
    }

    fn start_next_delta(&mut self, provenance: &Provenance) {
        self.image = self.pending_image.clone();
        self.has_seen_record = match self.record_seen_rule {
            RecordSeen::AnyImageReset => true,
            RecordSeen::ImageNotEmpty => !self.image.is_empty(),
        };
        self.delta = Delta::default();
        self.delta_bugs.clear();
        self.provenance = *provenance;
        self.bytes = 0;
        self.batch_count = 0;
        self.transaction = TransactionState::None;
    }

    /// Loads one batch. If a transaction begins after other records, `publish` receives the image before the transaction. If a
    /// record cannot be applied, `on_fault` decides whether loading continues.
    pub fn load_batch(
        &mut self,
        batch: &Batch,
        records: &[VersionedRecord],
        dialect: &Dialect,
        on_fault: &mut dyn FnMut(LoadingFault) -> Result<(), LoadingFault>,
        publish: &mut dyn FnMut(&BatchLoader, Publication) -> Result<(), LoadingFault>,
    ) -> Result<(), LoadingFault> {
        self.provenance.last_contained_log_time_ms = batch.base_timestamp();
        self.provenance.last_contained_epoch = batch.leader_epoch();
        for (index, record) in records.iter().enumerate() {
            let offset = batch.base_offset() + index as i64;
            if index == 2 && mutant!(self.mutants, LoaderSkipsARecord) {
                continue;
            }
            if let Err(reason) = self.replay(record, dialect) {
                on_fault(LoadingFault::LogRecord { offset, reason })?;
            }
            if self.transaction == TransactionState::Started && (index > 0 || self.batch_count > 0)
            {
                let alignment = if index == 0 {
                    Alignment::BatchAligned
                } else {
                    Alignment::WithinBatch
                };
                self.publish_image(alignment, publish)?;
                self.transaction = TransactionState::Started;
            }
            self.provenance.last_contained_offset = offset;
        }
        self.provenance.last_contained_offset = batch.last_offset();
        self.bytes += batch.size() as u64;
        self.batch_count += 1;
        Ok(())
    }

    /// Publishes the collected changes, unless a transaction is open. After an abort, the changes of the transaction are discarded.
    pub fn maybe_flush(
        &mut self,
        publish: &mut dyn FnMut(&BatchLoader, Publication) -> Result<(), LoadingFault>,
    ) -> Result<(), LoadingFault> {
        match self.transaction {
            TransactionState::Continued if mutant!(self.mutants, LoaderShowsOpenTransaction) => {
                let open_state = self.transaction;
                self.publish_image(Alignment::BatchAligned, publish)?;
                self.transaction = open_state;
                Ok(())
            }
            TransactionState::Started | TransactionState::Continued => Ok(()),
            TransactionState::Aborted => {
                self.discard_changes();
                self.publish_image(Alignment::BatchAligned, publish)
            }
            TransactionState::Ended | TransactionState::None => {
                self.publish_image(Alignment::BatchAligned, publish)
            }
        }
    }

    fn discard_changes(&mut self) {
        // Without PARTIAL-BOOTSTRAP, an aborted bootstrap leaves the log empty, for the loader as for the controller.
        if self.open_transaction_records == OpenTransactionRecords::NotCounted
            && self.image.is_empty()
        {
            self.has_seen_record &= self.record_seen_rule == RecordSeen::AnyImageReset;
        }
        self.pending_image = self.image.clone();
        self.delta = Delta::default();
        self.delta_bugs.clear();
    }

    fn publish_image(
        &mut self,
        alignment: Alignment,
        publish: &mut dyn FnMut(&BatchLoader, Publication) -> Result<(), LoadingFault>,
    ) -> Result<(), LoadingFault> {
        let provenance = Provenance {
            alignment,
            ..self.provenance
        };
        self.delta_bugs.finish(&self.image, &mut self.pending_image);
        let publication = Publication {
            image: self.pending_image.clone(),
            provenance,
            delta: std::mem::take(&mut self.delta),
            manifest: Manifest::LogDelta {
                batches: self.batch_count,
                bytes: self.bytes,
            },
        };
        publish(self, publication)?;
        self.start_next_delta(&provenance);
        Ok(())
    }

    /// Applies one record, and updates the transaction state.
    ///
    /// In Kafka, an abort changes only the transaction state. The records of the transaction remain in the collected changes, and are
    /// discarded by the next flush if no other record follows the abort (`MetadataBatchLoader.replay` and
    /// `maybeFlushBatches`, 3.9 to 4.4).
    fn replay(&mut self, record: &VersionedRecord, dialect: &Dialect) -> Result<(), RecordFault> {
        match &record.record {
            MetadataRecord::BeginTransaction(_) if self.transaction.is_open() => {
                Err(RecordFault::NestedTransaction)
            }
            MetadataRecord::BeginTransaction(_) => {
                self.transaction = TransactionState::Started;
                Ok(())
            }
            MetadataRecord::EndTransaction(_) => {
                self.close_transaction(record, TransactionState::Ended)
            }
            MetadataRecord::AbortTransaction(_) if mutant!(self.mutants, LoaderKeepsAborted) => {
                self.close_transaction(record, TransactionState::Ended)
            }
            MetadataRecord::AbortTransaction(_) => {
                self.close_transaction(record, TransactionState::Aborted)?;
                if self.aborted_records == AbortedRecords::ForgottenAtAbort {
                    self.discard_changes();
                }
                Ok(())
            }
            _ => {
                self.transaction = match self.transaction {
                    TransactionState::Started => TransactionState::Continued,
                    TransactionState::Ended | TransactionState::Aborted => TransactionState::None,
                    unchanged @ (TransactionState::Continued | TransactionState::None) => unchanged,
                };
                self.has_seen_record = true;
                if mutant!(self.mutants, VersionChangeDropsUsers)
                    && let Some(next) = record.record.metadata_version()
                    && let Some(current) = self.pending_image.features().metadata_version()
                    && next != current
                    && !self.pending_image.scram.is_empty()
                {
                    let image = &mut self.pending_image;
                    for mechanism in 0..=2 {
                        image.scram.remove_mechanism(mechanism, &mut image.hash);
                    }
                    self.delta.touch(Part::Scram);
                }
                Ok(self.delta_bugs.apply(
                    &self.image,
                    &mut self.pending_image,
                    record,
                    dialect,
                    &mut self.delta,
                )?)
            }
        }
    }

    fn close_transaction(
        &mut self,
        record: &VersionedRecord,
        state: TransactionState,
    ) -> Result<(), RecordFault> {
        if !self.transaction.is_open() {
            return Err(RecordFault::NoOpenTransaction(record.record.name()));
        }
        self.transaction = state;
        Ok(())
    }
}

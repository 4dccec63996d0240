//! Reads the metadata records of the batches and snapshots (checkpoint files) that a Raft listener receives.

use std::sync::Arc;

use listener::SnapshotReader;
use raft_log::Corrupt;
use raft_log::batch::{Batch, RecordError};
use raft_log::checkpoint::{Checkpoint, CheckpointBatches};
use records::build::Schemas;
use records::metadata::VersionedRecord;
use releases::SafeguardRules;

/// The metadata records of a batch; empty for a control batch.
pub fn metadata_records(batch: &Batch) -> Result<Vec<VersionedRecord>, RecordError> {
    decode_records(batch, Schemas::Published)
}

fn decode_records(batch: &Batch, schemas: Schemas) -> Result<Vec<VersionedRecord>, RecordError> {
    if batch.is_control() {
        Ok(Vec::new())
    } else {
        batch.data_records_in(schemas)
    }
}

/// Like [`metadata_records`], but caches the decoded records, so that all listeners share them.
pub fn shared_metadata_records(batch: &Batch) -> Result<Arc<Vec<VersionedRecord>>, RecordError> {
    decode_records_cached(batch, Schemas::Published)
}

pub(crate) fn decode_records_cached(
    batch: &Batch,
    schemas: Schemas,
) -> Result<Arc<Vec<VersionedRecord>>, RecordError> {
    if batch.is_control() {
        Ok(Arc::default())
    } else {
        batch.shared_data_records_in(schemas)
    }
}

/// Iterates over the batches of a checkpoint with their metadata records, up to the first error.
#[derive(Clone, Debug)]
pub struct SnapshotRecords {
    file: String,
    batches: CheckpointBatches,
    /// The record schemas to decode with: those of the published Kafka releases, unless a custom build adds to them.
    pub(crate) schemas: Schemas,
}

impl SnapshotRecords {
    /// Reads a checkpoint that a listener received.
    pub fn new(reader: &SnapshotReader, safeguards: &SafeguardRules) -> Self {
        let mut checkpoint =
            Checkpoint::new(&reader.file, reader.snapshot_id, reader.bytes.clone());
        if !safeguards.snapshot_checksums_verified.is_present() {
            checkpoint = checkpoint.unverified();
        }
        SnapshotRecords {
            file: reader.file.to_string(),
            batches: checkpoint.batches(),
            schemas: Schemas::Published,
        }
    }

    /// Append time of the last record that the checkpoint covers; known after the first batch. A checkpoint without
    /// batches has no such timestamp, so Kafka cannot load it.
    pub fn last_contained_log_time_ms(&self) -> Option<i64> {
        self.batches
            .header()
            .map(|header| header.last_contained_log_timestamp)
    }
}

impl Iterator for SnapshotRecords {
    type Item = Result<(Batch, Vec<VersionedRecord>), Corrupt>;

    fn next(&mut self) -> Option<Self::Item> {
        let next = self.batches.next()?;
        Some(next.and_then(|(position, batch)| {
            let records = decode_records(&batch, self.schemas)
                .map_err(|error| error.in_file(&self.file, position))?;
            Ok((batch, records))
        }))
    }
}

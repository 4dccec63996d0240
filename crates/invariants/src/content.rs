//! Decodes, classifies and hashes record batches.

use std::collections::BTreeSet;
use std::ops::Deref;
use std::sync::Arc;

use determinism::Digest;
use raft_log::batch::{Batch, partition_point_near_end};
use records::build::{Build, Schemas};
use records::control::VotersRecord;
use records::feature::ReleaseLine;
use records::metadata::{MetadataRecord, VersionedRecord, valid_versions};
use records::{NodeId, ReplicaKey};

/// A committed batch. Its records are decoded once for all invariants.
#[derive(Clone, Debug)]
pub struct CommittedBatch {
    batch: Batch,
    metadata: Arc<Vec<VersionedRecord>>,
}

impl CommittedBatch {
    /// Decodes a batch. It shares its records with the `previous` batch if they are equal, as with consecutive no-op records.
    pub(super) fn new(batch: Batch, previous: Option<&CommittedBatch>) -> Self {
        let records = if batch.is_control() {
            Arc::default()
        } else {
            batch
                .shared_data_records_in(Schemas::Declared)
                .unwrap_or_else(|_| Arc::new(records(&batch)))
        };
        let duplicate = previous.filter(|previous| previous.metadata == records);
        let metadata = duplicate.map_or(records, |duplicate| duplicate.metadata.clone());
        CommittedBatch { batch, metadata }
    }

    /// The metadata records up to the first unreadable one. A control batch has none.
    pub fn metadata(&self) -> &[VersionedRecord] {
        &self.metadata
    }

    pub(crate) fn sets_metadata_version(&self) -> bool {
        self.metadata.iter().any(sets_metadata_version)
    }

    /// The records of [`Self::metadata`], each with its offset.
    pub fn with_offsets(&self) -> impl Iterator<Item = (i64, &VersionedRecord)> {
        (self.base_offset()..).zip(self.metadata())
    }
}

impl Deref for CommittedBatch {
    type Target = Batch;

    fn deref(&self) -> &Batch {
        &self.batch
    }
}

/// The batches whose last offset is at least `offset`.
pub(super) fn batches_from(log: &[CommittedBatch], offset: i64) -> &[CommittedBatch] {
    &log[partition_point_near_end(log, |batch| batch.last_offset() < offset)..]
}

/// Decodes the records of a data batch, up to the first unreadable one.
pub fn records(batch: &Batch) -> Vec<VersionedRecord> {
    decode_records(batch).collect()
}

fn decode_records(batch: &Batch) -> impl Iterator<Item = VersionedRecord> {
    let values = batch
        .records()
        .map_while(Result::ok)
        .filter_map(|record| record.value);
    values.map_while(|value| Schemas::Declared.decode(&value).ok())
}

/// The custom Kafka builds (user-supplied jars) that may have introduced this record's version.
pub(crate) fn custom_builds_for_version(
    record: &VersionedRecord,
) -> impl Iterator<Item = &'static Build> {
    let kind = record.record.kind();
    // A version that no release's schema declares can come from any build, because Kafka does not reject undeclared versions.
    let is_unknown = move || {
        let mut version_ranges = ReleaseLine::ALL
            .into_iter()
            .filter_map(|line| valid_versions(line, kind));
        version_ranges.all(|(_, highest)| record.version > highest)
    };
    Build::all()
        .filter(move |build| build.record(kind.api_key(), record.version).is_some() || is_unknown())
}

pub(crate) fn voter_keys(record: &VotersRecord) -> BTreeSet<ReplicaKey> {
    let voters = record.voters.iter();
    voters
        .map(|voter| ReplicaKey::new(NodeId(voter.voter_id), voter.voter_directory_id))
        .collect()
}

/// The level that a record gives to `feature`; `None` for any other record.
pub(crate) fn level_in(record: &VersionedRecord, feature: &str) -> Option<i16> {
    match &record.record {
        MetadataRecord::FeatureLevel(record) if record.name == feature => {
            Some(record.feature_level)
        }
        _ => None,
    }
}

/// Whether a record sets metadata.version.
pub fn sets_metadata_version(record: &VersionedRecord) -> bool {
    record.record.metadata_version().is_some()
}

/// Whether a record deletes a topic or a SCRAM credential.
pub fn is_topic_or_credential_deletion(record: &VersionedRecord) -> bool {
    matches!(
        record.record,
        MetadataRecord::RemoveTopic(_) | MetadataRecord::RemoveUserScramCredential(_)
    )
}

/// A record of an unknown type is carried as a no-op record, and does not count as one.
pub(crate) fn is_no_op_record(record: &VersionedRecord) -> bool {
    matches!(record.record, MetadataRecord::NoOp(_)) && record.as_opaque().is_none()
}

pub(crate) fn is_transaction_marker(record: &MetadataRecord) -> bool {
    matches!(
        record,
        MetadataRecord::BeginTransaction(_)
            | MetadataRecord::EndTransaction(_)
            | MetadataRecord::AbortTransaction(_)
    )
}

/// Whether a batch contains only no-op records.
pub fn is_no_op(batch: &Batch) -> bool {
    let mut no_ops = decode_records(batch).map(|record| is_no_op_record(&record));
    !batch.is_control() && no_ops.next() == Some(true) && no_ops.all(|no_op| no_op)
}

/// A hash of the position, the epoch and the content of a batch.
pub fn batch_hash(batch: &Batch) -> u64 {
    let mut digest = Digest::new();
    digest.write_i64(batch.base_offset());
    digest.write_i64(batch.last_offset());
    digest.write_i64(i64::from(batch.leader_epoch()));
    digest.write_u64(u64::from(batch.stored_checksum()));
    digest.value()
}

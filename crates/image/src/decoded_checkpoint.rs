//! Decodes a checkpoint (snapshot) file once, so that all simulated nodes and Kafka releases that load the file can share the result.

use std::sync::Arc;

use bytes::Bytes;
use raft_log::SharedFiles;
use raft_log::checkpoint::Checkpoint;
use records::metadata::{MetadataRecord, VersionedRecord};
use records::{OffsetAndEpoch, Uuid};

use crate::{Delta, Dialect, MetadataImage, metadata_records};

/// The content of a well-formed checkpoint: one that adds each topic, partition and ACL once and never changes or removes one.
/// All Kafka releases apply these records alike, so they are applied once, to `bulk`. Only `other_records` are replayed per release.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct DecodedCheckpoint {
    /// An image of only the bulk-loaded entries: topics, partitions and ACLs.
    pub bulk: MetadataImage,
    /// The topic id and index of each partition, in file order.
    pub partitions: Vec<(Uuid, i32)>,
    /// All other records, in order.
    pub other_records: Vec<VersionedRecord>,
    /// The append time of the last record that the checkpoint covers.
    pub(crate) log_time_ms: i64,
    bulk_delta: Delta,
}

impl DecodedCheckpoint {
    /// Decodes a checkpoint file; `None` if it must be replayed record by record.
    pub fn decode_cached(shared: &SharedFiles, content: &Bytes) -> Option<Arc<Self>> {
        Arc::unwrap_or_clone(shared.cached(content, (), || Self::decode(content).map(Arc::new)))
    }

    fn decode(content: &Bytes) -> Option<Self> {
        let mut decoded = DecodedCheckpoint::default();
        let mut batches = Checkpoint::new("", OffsetAndEpoch::new(0, 0), content.clone()).batches();
        for batch in batches.by_ref() {
            for record in metadata_records(&batch.ok()?.1).ok()? {
                decoded.add(record)?;
            }
        }
        decoded.log_time_ms = batches.header()?.last_contained_log_timestamp;
        batches.torn().is_none().then_some(decoded)
    }

    /// Adds a record. Returns `None` if the record shows that the checkpoint is not well-formed.
    fn add(&mut self, record: VersionedRecord) -> Option<()> {
        let topics = self.bulk.topics();
        let is_well_formed = match &record.record {
            MetadataRecord::Topic(topic) => {
                topics.by_id(topic.topic_id).is_none() && topics.by_name(&topic.name).is_none()
            }
            MetadataRecord::Partition(partition) => {
                self.partitions
                    .push((partition.topic_id, partition.partition_id));
                topics
                    .by_id(partition.topic_id)?
                    .partition(partition.partition_id)
                    .is_none()
            }
            MetadataRecord::AccessControlEntry(entry) => self.bulk.acls().get(entry.id).is_none(),
            MetadataRecord::FeatureLevel(_)
            | MetadataRecord::ZkMigrationState(_)
            | MetadataRecord::RegisterBroker(_)
            | MetadataRecord::RegisterController(_)
            | MetadataRecord::Config(_)
            | MetadataRecord::ClientQuota(_)
            | MetadataRecord::ProducerIds(_)
            | MetadataRecord::UserScramCredential(_)
            | MetadataRecord::DelegationToken(_) => true,
            _ => false,
        };
        if !self
            .bulk
            .add_topic_partition_or_acl(&record.record, &mut self.bulk_delta)
            .ok()?
        {
            self.other_records.push(record);
        }
        is_well_formed.then_some(())
    }

    /// Builds the image and its delta from the empty image; `None` if the release rejects a record.
    pub(crate) fn image(&self, dialect: &Dialect) -> Option<(MetadataImage, Delta)> {
        let (mut image, mut delta) = (self.bulk.clone(), self.bulk_delta.clone());
        for record in &self.other_records {
            image.apply(record, dialect, &mut delta).ok()?;
        }
        Some((image, delta))
    }
}

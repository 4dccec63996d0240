//! Writes an image as the records of a snapshot (`4.4:metadata/…/image/MetadataImage.java`).

use records::feature::{Capability, MetadataVersion};
use records::metadata::{VersionedRecord, ZkMigrationStateRecord};

use crate::write_options::WriteOptions;
use crate::{Dialect, MetadataImage};

/// The image has no metadata.version that the release knows, so it cannot be written.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the image names no metadata.version, so that it cannot be written")]
pub struct UnknownMetadataVersion;

impl MetadataImage {
    /// The records of a snapshot in order. As `version`, pass the image's metadata.version, or Kafka 3.9's default if it has none.
    ///
    /// Data that this version cannot represent is left out. Features, brokers, controllers, topics, partitions, ACLs and the
    /// configs of each resource are in the iteration order of Kafka's hash maps. All other entries are in ascending order.
    pub fn snapshot_records(
        &self,
        version: MetadataVersion,
        dialect: &Dialect,
    ) -> Result<Vec<VersionedRecord>, UnknownMetadataVersion> {
        dialect
            .features
            .metadata_version(version)
            .ok_or(UnknownMetadataVersion)?;
        let options = WriteOptions::new(version, dialect, self.features.is_elr_enabled());
        let mut out = Vec::with_capacity(self.topics.record_count() + 64);
        // 3.9:metadata/…/image/FeaturesImage.java writes no feature levels below 3.3-IV0.
        if version >= dialect.features.minimum_bootstrap {
            self.features.write(version, &mut out);
        }
        if dialect.keeps_zk_state() && options.supports(Capability::ZkMigration) {
            let zk_migration_state = self.features.zk_migration_state;
            let record = ZkMigrationStateRecord {
                zk_migration_state,
                ..Default::default()
            };
            out.push(VersionedRecord::new(0, record));
        }
        self.cluster.write(&options, &mut out);
        self.topics.write(&options, &mut out);
        self.configs.write(&mut out);
        self.client_quotas.write(&mut out);
        self.producer_ids.write(&mut out);
        self.acls.write(&mut out);
        self.scram.write(&options, &mut out);
        self.delegation_tokens.write(&options, &mut out);
        Ok(out)
    }
}

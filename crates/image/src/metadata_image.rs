//! The metadata of a cluster, and how records change it.

use records::NodeId;
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::mutant;

use crate::parts::acls::AclsImage;
use crate::parts::client_quotas::ClientQuotasImage;
use crate::parts::cluster::ClusterImage;
use crate::parts::configs::ConfigsImage;
use crate::parts::delegation_tokens::DelegationTokensImage;
use crate::parts::features::FeaturesImage;
use crate::parts::producer_ids::ProducerIdsImage;
use crate::parts::scram::ScramImage;
use crate::parts::topics::{TopicImage, TopicsImage};
use crate::{ApplyError, Delta, Dialect, Part};

/// The metadata of a cluster at one log position. The image uses structural sharing, so clones are cheap.
///
/// The hash depends only on the entries, not on their order, and is updated with every record. Equal images have
/// equal hashes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MetadataImage {
    pub(crate) features: FeaturesImage,
    pub(crate) cluster: ClusterImage,
    pub(crate) topics: TopicsImage,
    pub(crate) configs: ConfigsImage,
    pub(crate) client_quotas: ClientQuotasImage,
    pub(crate) producer_ids: ProducerIdsImage,
    pub(crate) acls: AclsImage,
    pub(crate) scram: ScramImage,
    pub(crate) delegation_tokens: DelegationTokensImage,
    pub(crate) hash: u64,
}

impl MetadataImage {
    pub fn empty() -> Self {
        Self::default()
    }

    pub fn features(&self) -> &FeaturesImage {
        &self.features
    }

    /// Registered brokers and controllers.
    pub fn cluster(&self) -> &ClusterImage {
        &self.cluster
    }

    pub fn topics(&self) -> &TopicsImage {
        &self.topics
    }

    pub fn configs(&self) -> &ConfigsImage {
        &self.configs
    }

    pub fn client_quotas(&self) -> &ClientQuotasImage {
        &self.client_quotas
    }

    pub fn producer_ids(&self) -> &ProducerIdsImage {
        &self.producer_ids
    }

    pub fn acls(&self) -> &AclsImage {
        &self.acls
    }

    pub fn scram(&self) -> &ScramImage {
        &self.scram
    }

    pub fn delegation_tokens(&self) -> &DelegationTokensImage {
        &self.delegation_tokens
    }

    /// The sum of the hashes of all entries.
    pub fn hash(&self) -> u64 {
        self.hash
    }

    /// Whether there are no entries. As in Kafka, controllers do not count (`ClusterImage.isEmpty`).
    pub fn is_empty(&self) -> bool {
        self.features.is_empty()
            && self.cluster.is_empty()
            && self.topics.is_empty()
            && self.configs.is_empty()
            && self.client_quotas.is_empty()
            && self.producer_ids.is_empty()
            && self.acls.is_empty()
            && self.scram.is_empty()
            && self.delegation_tokens.is_empty()
    }

    /// Returns the base image onto which a snapshot is loaded. It is empty, except for the values of this image that Kafka's
    /// `finishSnapshot` keeps: the metadata.version, the `ZooKeeper` migration state and the next producer id.
    #[must_use]
    pub fn snapshot_base(&self) -> Self {
        let mut next = Self::empty();
        next.features = self.features.without_levels(&mut next.hash);
        next.producer_ids
            .set(self.producer_ids.next_producer_id(), &mut next.hash);
        next
    }

    /// Applies a record that adds a topic, partition or ACL; all releases do so alike. Ignores any other record and returns `false`.
    pub(crate) fn add_topic_partition_or_acl(
        &mut self,
        record: &MetadataRecord,
        delta: &mut Delta,
    ) -> Result<bool, ApplyError> {
        let hash = &mut self.hash;
        match record {
            MetadataRecord::Topic(r) => self.topics.add_topic(r, delta, hash),
            MetadataRecord::Partition(r) => self.topics.add_partition(r, delta, hash)?,
            MetadataRecord::AccessControlEntry(r) => self.acls.add(r, hash),
            _ => return Ok(false),
        }
        delta.parts.extend(Part::changed_by(record));
        Ok(true)
    }

    /// Applies one record as the Kafka release of `dialect` does, and notes the change in `delta`. After an error, the image is unchanged.
    pub fn apply(
        &mut self,
        record: &VersionedRecord,
        dialect: &Dialect,
        delta: &mut Delta,
    ) -> Result<(), ApplyError> {
        delta.parts.extend(Part::changed_by(&record.record));
        let hash = &mut self.hash;
        match &record.record {
            MetadataRecord::RegisterBroker(r) => {
                self.cluster.register_broker(r, dialect, delta, hash)?;
            }
            MetadataRecord::UnregisterBroker(r) => self.cluster.unregister_broker(r, delta, hash),
            MetadataRecord::Topic(r) => self.topics.add_topic(r, delta, hash),
            MetadataRecord::Partition(r) => self.topics.add_partition(r, delta, hash)?,
            MetadataRecord::Config(r) => self.configs.apply(r, dialect, hash),
            MetadataRecord::PartitionChange(r) => self.topics.change_partition(r, delta, hash)?,
            MetadataRecord::FenceBroker(r) => {
                self.cluster.set_fenced(r.id, r.epoch, true, delta, hash)?;
            }
            MetadataRecord::UnfenceBroker(r) => {
                self.cluster.set_fenced(r.id, r.epoch, false, delta, hash)?;
            }
            MetadataRecord::RemoveTopic(r) => {
                let name = self.topics.remove_topic(r, delta, hash)?;
                if !mutant!(dialect.mutants, ConfigOfDeletedTopicStays) {
                    self.configs.remove_topic(&name, delta, hash);
                }
            }
            MetadataRecord::DelegationToken(r) => self.delegation_tokens.add(r, hash),
            MetadataRecord::UserScramCredential(r) => self.scram.add(r, hash),
            MetadataRecord::FeatureLevel(r) => {
                self.features.apply(r, dialect, hash)?;
                delta.touch(Part::Features);
            }
            MetadataRecord::ClientQuota(r) => self.client_quotas.apply(r, hash),
            MetadataRecord::ProducerIds(r) => self.producer_ids.apply(r, hash),
            MetadataRecord::BrokerRegistrationChange(r) => {
                self.cluster.change_registration(r, delta, hash)?;
            }
            MetadataRecord::AccessControlEntry(r) => self.acls.add(r, hash),
            MetadataRecord::RemoveAccessControlEntry(r) => self.acls.remove(r, hash)?,
            MetadataRecord::NoOp(_) => {}
            MetadataRecord::ZkMigrationState(r) => {
                self.features.apply_zk_state(r, dialect, hash)?;
                if dialect.keeps_zk_state() {
                    delta.touch(Part::Features);
                }
            }
            MetadataRecord::RemoveUserScramCredential(r) => self.scram.remove(r, hash),
            MetadataRecord::RemoveDelegationToken(r) => {
                self.delegation_tokens.remove(r, hash);
            }
            MetadataRecord::RegisterController(r)
                if mutant!(dialect.mutants, OldRegistrationStays)
                    && self.cluster.controller(NodeId(r.controller_id)).is_some() => {}
            MetadataRecord::RegisterController(r) => {
                self.cluster.register_controller(r, delta, hash)?;
            }
            MetadataRecord::ClearElr(r) => self.topics.clear_elr(r, delta, hash)?,
            MetadataRecord::UnregisterController(r) => {
                self.cluster.unregister_controller(r, delta, hash);
            }
            MetadataRecord::BeginTransaction(_)
            | MetadataRecord::EndTransaction(_)
            | MetadataRecord::AbortTransaction(_) => {
                return Err(ApplyError::TransactionMarker(record.record.name()));
            }
        }
        Ok(())
    }

    /// Returns the delta from the empty image to this image, which a new publisher receives first.
    pub fn delta_from_empty(&self) -> Delta {
        let mut delta = Delta {
            brokers: self.cluster.brokers.keys().copied().collect(),
            controllers: self.cluster.controllers.keys().copied().collect(),
            topics: self.topics.iter().map(TopicImage::id).collect(),
            ..Delta::default()
        };
        let parts = [
            (Part::Features, false),
            (Part::Configs, self.configs.is_empty()),
            (Part::ClientQuotas, self.client_quotas.is_empty()),
            (Part::ProducerIds, self.producer_ids.is_empty()),
            (Part::Acls, self.acls.is_empty()),
            (Part::Scram, self.scram.is_empty()),
            (Part::DelegationTokens, self.delegation_tokens.is_empty()),
        ];
        for (part, _) in parts.into_iter().filter(|(_, is_empty)| !is_empty) {
            delta.touch(part);
        }
        delta
    }
}

//! The committed metadata, as the checks read it.

use image::MetadataImage;
use image::parts::configs::{BROKER, TOPIC};
use records::feature::METADATA_VERSION;
use records::metadata::{PartitionRecord, RegisterBrokerRecord};
use records::{NodeId, Uuid};

pub(crate) const MIN_ISR: &str = "min.insync.replicas";
/// The directory of a replica whose log is lost (KIP-858).
const LOST_DIRECTORY: Uuid = Uuid::from_bytes(2_u128.to_be_bytes());

/// The metadata after some committed records.
#[derive(Clone, Debug, Default)]
pub(crate) struct Metadata {
    pub(crate) image: MetadataImage,
    /// The metadata.version, or 0. It is kept apart, because an image holds only the levels that one release knows.
    pub(crate) version: i16,
}

impl Metadata {
    pub(crate) fn level(&self, feature: &str) -> i16 {
        if feature == METADATA_VERSION {
            self.version
        } else {
            self.image.features().level(feature)
        }
    }

    pub(crate) fn levels(&self) -> impl Iterator<Item = (&str, i16)> {
        let version = (self.version > 0).then_some((METADATA_VERSION, self.version));
        self.image.features().levels().chain(version)
    }

    pub(crate) fn is_elr_enabled(&self) -> bool {
        self.image.features().is_elr_enabled()
    }

    pub(crate) fn broker(&self, id: i32) -> Option<&RegisterBrokerRecord> {
        self.image.cluster().broker(NodeId(id))
    }

    pub(crate) fn partition(&self, topic: Uuid, index: i32) -> Option<&PartitionRecord> {
        self.image.topics().by_id(topic)?.partition(index)
    }

    pub(crate) fn topic_name(&self, topic: Uuid) -> &str {
        self.image
            .topics()
            .by_id(topic)
            .map_or("", |topic| topic.name())
    }

    /// Names a partition in a violation.
    pub(crate) fn describe(&self, partition: &PartitionRecord) -> String {
        format!(
            "partition {}-{}",
            self.topic_name(partition.topic_id),
            partition.partition_id
        )
    }

    /// Names a replica in a violation.
    pub(crate) fn describe_replica(&self, partition: &PartitionRecord, broker: i32) -> String {
        format!("replica {broker} of {}", self.describe(partition))
    }

    /// Whether the broker is registered, unfenced, and not in a controlled shutdown.
    pub(crate) fn is_active(&self, id: i32) -> bool {
        self.broker(id)
            .is_some_and(|broker| !broker.fenced && !broker.in_controlled_shutdown)
    }

    /// Whether the broker has a replica of the partition that is not known to be in an offline directory.
    pub(crate) fn is_online(&self, partition: &PartitionRecord, id: i32) -> bool {
        let directory = directory_of(partition, id);
        self.broker(id)
            .zip(directory)
            .is_some_and(|(broker, directory)| {
                directory != LOST_DIRECTORY
                    && (directory.is_reserved()
                        || broker.log_dirs.is_empty()
                        || broker.log_dirs.contains(&directory))
            })
    }

    pub(crate) fn can_lead(&self, partition: &PartitionRecord, id: i32) -> bool {
        self.is_active(id) && self.is_online(partition, id)
    }

    /// The dynamic value of a topic's config, as the controller `node` sees it. The key must be the same for topics and brokers.
    pub(crate) fn topic_config(
        &self,
        topic: &str,
        node: Option<NodeId>,
        key: &str,
    ) -> Option<&str> {
        let configs = self.image.configs();
        let of_node = || configs.get(BROKER, &node?.to_string(), key);
        let value = configs
            .get(TOPIC, topic, key)
            .or_else(of_node)
            .or_else(|| configs.get(BROKER, "", key));
        value.map(str::trim)
    }
}

pub(crate) fn directory_of(partition: &PartitionRecord, broker: i32) -> Option<Uuid> {
    let index = partition.replicas.iter().position(|id| *id == broker)?;
    Some(
        partition
            .directories
            .get(index)
            .copied()
            .unwrap_or(Uuid::ZERO),
    )
}

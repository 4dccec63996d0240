//! [`Metadata`]: the reference model's representation of the committed metadata.
//!
//! Nodes keep their metadata in a `MetadataImage`. A bug in that type would also be in a replay that uses the same type, so this one
//! shares no code with it. It knows no releases: it keeps every config and every level.

mod apply;

use std::collections::BTreeMap;
use std::sync::Arc;

use image::MetadataImage;
use image::parts::configs::{BROKER, Resource, TOPIC};
use image::parts::topics::TopicImage;
use imbl::OrdMap;
use imbl::ordmap::DiffItem;
use protocol::controller::QuotaEntity;
use records::feature::{ELIGIBLE_LEADER_REPLICAS_VERSION, KRAFT_VERSION, METADATA_VERSION};
use records::metadata::{
    AccessControlEntryRecord, PartitionRecord, RegisterBrokerRecord, RegisterControllerRecord,
    UserScramCredentialRecord,
};
use records::{Float64, NodeId, Uuid};

pub(crate) const NO_LEADER: i32 = -1;
pub(crate) const MIN_ISR: &str = "min.insync.replicas";
/// The directory of a replica whose log is lost (KIP-858).
pub(crate) const LOST_DIRECTORY: Uuid = Uuid::from_bytes(2_u128.to_be_bytes());

/// The metadata after some committed records. Each entity has the form of the record that would create it. Clones share their structure.
///
/// The reference replay keeps a clone for each batch, and a change then copies whole nodes of a map, with all their keys and values.
/// So these must be cheap to clone in every map that can grow large.
#[derive(Clone, Debug, Default)]
pub(crate) struct Metadata {
    /// A feature that was never set has no entry, and a disabled one has level 0.
    pub(crate) levels: OrdMap<String, i16>,
    pub(crate) controllers: OrdMap<i32, Arc<RegisterControllerRecord>>,
    pub(crate) brokers: OrdMap<i32, Arc<RegisterBrokerRecord>>,
    /// The level of metadata.version at which each broker has registered, if the records show it.
    pub(crate) registration_levels: OrdMap<i32, i16>,
    pub(crate) topics: OrdMap<Uuid, Topic>,
    pub(crate) topic_ids: OrdMap<Arc<str>, Uuid>,

    pub(crate) configs: OrdMap<Resource, Arc<BTreeMap<String, String>>>,
    pub(crate) acls: OrdMap<Uuid, Arc<AccessControlEntryRecord>>,
    /// The number of copies of each ACL.
    pub(crate) acl_counts: OrdMap<Arc<Acl>, usize>,
    pub(crate) quotas: OrdMap<Arc<(QuotaEntity, String)>, Float64>,
    /// By mechanism and user.
    pub(crate) credentials: OrdMap<(i8, Arc<str>), Arc<UserScramCredentialRecord>>,
    pub(crate) next_producer_id: Option<i64>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Topic {
    pub(crate) name: Arc<str>,
    pub(crate) partitions: OrdMap<i32, Arc<PartitionRecord>>,
}

impl Topic {
    pub(crate) fn partitions(&self) -> impl Iterator<Item = &PartitionRecord> {
        self.partitions.values().map(Arc::as_ref)
    }
}

/// An ACL as `([resource type, pattern type, operation, permission], [resource name, principal, host])`.
pub(crate) type Acl = ([i8; 4], [String; 3]);

pub(crate) fn acl(record: &AccessControlEntryRecord) -> Acl {
    let codes = [
        record.resource_type,
        record.pattern_type,
        record.operation,
        record.permission_type,
    ];
    let names = [&record.resource_name, &record.principal, &record.host];
    (codes, names.map(String::clone))
}

/// The entries that `other` lacks, or has with another value. The time depends on their number, if the maps have a common origin.
pub(crate) fn changed<'a, K: Ord, V: PartialEq>(
    map: &'a OrdMap<K, V>,
    other: &'a OrdMap<K, V>,
) -> impl Iterator<Item = (&'a K, &'a V)> {
    other.diff(map).filter_map(|item| match item {
        DiffItem::Add(key, value) => Some((key, value)),
        DiffItem::Update { new, .. } => Some(new),
        DiffItem::Remove(..) => None,
    })
}

/// The finalized levels of an image. metadata.version comes last.
pub(crate) fn levels_of(image: &MetadataImage) -> impl Iterator<Item = (&str, i16)> {
    let version = image.features().metadata_version();
    let version = version.map(|version| (METADATA_VERSION, version.0));
    image.features().levels().chain(version)
}

impl Metadata {
    /// The feature levels and the registrations of an image.
    pub(crate) fn of_nodes(image: &MetadataImage) -> Self {
        let (controllers, brokers) = (image.cluster().controllers(), image.cluster().brokers());
        Metadata {
            levels: levels_of(image).collect(),
            controllers: controllers
                .map(|node| (node.controller_id, node.clone()))
                .collect(),
            brokers: brokers.map(|node| (node.broker_id, node.clone())).collect(),
            ..Metadata::default()
        }
    }

    /// Like [`Self::of_nodes`], with the names of the topics and with all configs.
    pub(crate) fn of_resources(image: &MetadataImage) -> Self {
        let mut metadata = Self::of_nodes(image);
        for topic in image.topics().iter() {
            metadata.add_topic(topic.id(), topic.name());
        }
        for (kind, resource, key, value) in image.configs().iter() {
            let configs = metadata.configs.entry((kind, resource.into())).or_default();
            Arc::make_mut(configs).insert(key.to_owned(), value.to_owned());
        }
        metadata
    }

    pub(crate) fn from_image(image: &MetadataImage) -> Self {
        let mut metadata = Self::of_resources(image);
        for partition in image.topics().iter().flat_map(TopicImage::partitions) {
            metadata.set_partition(partition.clone());
        }
        let acls = image.acls().iter().map(|acl| acl.clone().into());
        for record in acls.chain(image.scram().iter().map(|user| user.clone().into())) {
            metadata.apply(&record);
        }
        for (entity, key, value) in image.client_quotas().iter() {
            let entity = entity.clone().into_iter().collect();
            metadata
                .quotas
                .insert(Arc::new((entity, key.to_owned())), value);
        }
        metadata.next_producer_id = image.producer_ids().next_producer_id();
        metadata
    }

    /// The level of a feature, or 0.
    pub(crate) fn level(&self, feature: &str) -> i16 {
        self.levels.get(feature).copied().unwrap_or(0)
    }

    /// The metadata.version, or 0.
    pub(crate) fn version(&self) -> i16 {
        self.level(METADATA_VERSION)
    }

    /// The levels of the enabled features. metadata.version comes last.
    pub(crate) fn levels(&self) -> impl Iterator<Item = (&str, i16)> {
        let all = self.levels.iter().map(|(name, level)| (&**name, *level));
        let others = all.filter(|(name, _)| *name != METADATA_VERSION);
        let levels = others.chain([(METADATA_VERSION, self.version())]);
        levels.filter(|(_, level)| *level != 0)
    }

    /// The [levels](Self::levels) without kraft.version, which the raft layer stores.
    pub(crate) fn finalized(&self) -> impl Iterator<Item = (&str, i16)> {
        self.levels().filter(|(name, _)| *name != KRAFT_VERSION)
    }

    pub(crate) fn is_elr_enabled(&self) -> bool {
        self.level(ELIGIBLE_LEADER_REPLICAS_VERSION) > 0
    }

    pub(crate) fn controllers(&self) -> impl Iterator<Item = &RegisterControllerRecord> {
        self.controllers.values().map(Arc::as_ref)
    }

    pub(crate) fn brokers(&self) -> impl Iterator<Item = &RegisterBrokerRecord> {
        self.brokers.values().map(Arc::as_ref)
    }

    pub(crate) fn broker(&self, id: i32) -> Option<&RegisterBrokerRecord> {
        self.brokers.get(&id).map(Arc::as_ref)
    }

    pub(crate) fn topic(&self, name: &str) -> Option<&Topic> {
        self.topics.get(self.topic_ids.get(name)?)
    }

    pub(crate) fn topic_name(&self, id: Uuid) -> &str {
        self.topics.get(&id).map_or("", |topic| &topic.name)
    }

    pub(crate) fn partitions(&self) -> impl Iterator<Item = &PartitionRecord> {
        self.topics.values().flat_map(Topic::partitions)
    }

    pub(crate) fn partition(&self, topic: Uuid, index: i32) -> Option<&PartitionRecord> {
        self.topics
            .get(&topic)?
            .partitions
            .get(&index)
            .map(Arc::as_ref)
    }

    /// The keys and values of one resource's configs.
    pub(crate) fn configs_of<'a>(
        &'a self,
        kind: i8,
        resource: &str,
    ) -> impl Iterator<Item = (&'a String, &'a String)> + use<'a> {
        let configs = self.configs.get(&(kind, resource.into()));
        configs.into_iter().flat_map(|configs| configs.iter())
    }

    pub(crate) fn config(&self, kind: i8, resource: &str, key: &str) -> Option<&str> {
        Some(self.configs.get(&(kind, resource.into()))?.get(key)?)
    }

    /// The configs of the cluster, whose name is empty, and of each node: the name, the key and the value.
    pub(crate) fn broker_configs(&self) -> impl Iterator<Item = (&str, &String, &String)> {
        let [first, next]: [Resource; 2] = [BROKER, BROKER + 1].map(|kind| (kind, Arc::default()));
        let resources = self.configs.range(first..next);
        resources.flat_map(|((_, name), configs)| {
            configs.iter().map(|(key, value)| (&**name, key, value))
        })
    }

    pub(crate) fn credential(
        &self,
        mechanism: i8,
        user: &str,
    ) -> Option<&UserScramCredentialRecord> {
        self.credentials
            .get(&(mechanism, user.into()))
            .map(Arc::as_ref)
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
        let of_node = || self.config(BROKER, &node?.to_string(), key);
        let value = self
            .config(TOPIC, topic, key)
            .or_else(of_node)
            .or_else(|| self.config(BROKER, "", key));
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

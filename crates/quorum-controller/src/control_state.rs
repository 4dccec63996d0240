//! The metadata of a controller and its indexes. The controller reverts both when it loses leadership or aborts a transaction.

use std::collections::BTreeMap;

use determinism::java::{HashTable, hash_all};
use image::parts::configs::{BROKER, TOPIC};
use image::{DecodedCheckpoint, Delta, Dialect, MetadataImage};
use imbl::{OrdMap, OrdSet};
use records::metadata::{
    AccessControlEntryRecord, ConfigRecord, MetadataRecord, PartitionRecord, RemoveTopicRecord,
    VersionedRecord,
};
use records::{NodeId, Uuid};
use releases::replication::KeyHash;

use crate::broker_partitions::{
    BrokerPartitions, IndexedReplicas, Leader, MissingEntry, NO_LEADER, TopicPartition,
};
use crate::config_order::ConfigOrder;
use crate::replay_error::ReplayError;
use crate::timeline::Revert;
use crate::timeline_table::{Hash, TimelineSet, TimelineTable};
use crate::timeline_tables::TimelineTables;

type PartitionSet = TimelineSet<TopicPartition>;

/// The state of a controller. Like the image, it uses structural sharing, so clones are cheap.
#[derive(Clone, Debug)]
pub struct ControlState {
    pub(crate) image: MetadataImage,
    /// The offset of the latest registration of each broker.
    pub(crate) registration_offsets: TimelineTable<NodeId, i64>,
    /// For each broker, the partitions whose ISR contains that broker.
    pub(crate) isr_index: BrokerPartitions,
    /// For each broker, the partitions whose ELR (eligible leader replicas) contains that broker.
    pub(crate) elr_index: BrokerPartitions,
    /// Topic names that contain `.` or `_`, grouped by their normalized name. Such names can collide in metrics.
    pub(crate) colliding_names: OrdMap<String, OrdSet<String>>,
    /// The old names of topics whose id was reused under another name. Kafka still treats these names as taken.
    pub(crate) orphaned_names: OrdSet<String>,
    /// The ids of brokers and controllers that have per-node dynamic configs (`brokersWithConfigs`).
    pub(crate) configured_nodes: TimelineSet<i32>,
    pub(crate) config_order: ConfigOrder,
    /// The contents of access control entries without their ids (`existingAcls`).
    pub(crate) acl_contents: OrdSet<AclContent>,
    /// The ids of access control entries in the order in which a deletion visits them (`idToAcl`).
    pub(crate) acl_ids: TimelineTable<Uuid, ()>,
    /// The first producer id after the last allocated block; `None` if there is no block yet.
    pub(crate) next_producer_id: Option<i64>,
    /// Partitions whose leader is not the preferred (first) replica.
    pub(crate) imbalanced_partitions: PartitionSet,
    by_directory: TimelineTables<Uuid, TopicPartition, ()>, // The partitions in each log directory.
    partition_hash: Hash<TopicPartition>,
}

impl ControlState {
    pub(crate) fn empty(hash: KeyHash) -> Self {
        let partition_hash: Hash<TopicPartition> = match hash {
            KeyHash::ObjectsHash => java_objects_hash,
            KeyHash::RecordHash => java_record_hash,
        };
        ControlState {
            image: MetadataImage::empty(),
            registration_offsets: TimelineTable::new(|id| id.0),
            isr_index: BrokerPartitions::default(),
            elr_index: BrokerPartitions::default(),
            colliding_names: OrdMap::new(),
            orphaned_names: OrdSet::new(),
            configured_nodes: TimelineTable::new(|id| *id),
            config_order: ConfigOrder::default(),
            acl_contents: OrdSet::new(),
            acl_ids: TimelineTable::new(Uuid::hash_code),
            next_producer_id: None,
            imbalanced_partitions: TimelineTable::new(partition_hash),
            by_directory: TimelineTables::default(),
            partition_hash,
        }
    }

    /// Builds a partial state from the topics and ACLs of a snapshot. The caller must then call [`Self::with_partition_tables`].
    pub(crate) fn from_topics_and_acls(snapshot: &DecodedCheckpoint) -> Self {
        let image = &snapshot.bulk; // An image of only the topics, partitions and ACLs.
        let build_index = |replicas_of: fn(&PartitionRecord) -> IndexedReplicas<'_>| {
            BrokerPartitions::from_partitions(
                partitions_in(snapshot).map(|(tp, record)| (tp, replicas_of(record))),
            )
        };
        let mut state = ControlState {
            image: image.clone(),
            isr_index: build_index(isr_members),
            elr_index: build_index(elr_members),
            acl_contents: image.acls().iter().map(acl_content).collect(),
            ..ControlState::empty(KeyHash::RecordHash)
        };
        // Kafka writes the ACLs of a snapshot in the order of a hash map.
        let mut ids: Vec<Uuid> = image.acls().iter().map(|acl| acl.id).collect();
        HashTable::new().sort(&mut ids, Uuid::hash_code);
        for id in ids {
            state.acl_ids.insert(id, ());
        }
        for topic in image.topics().iter() {
            state.add_colliding_name(topic.name());
        }
        state
    }

    /// Adds the tables whose order depends on the hash of a partition.
    pub(crate) fn with_partition_tables(
        &self,
        snapshot: &DecodedCheckpoint,
        hash: KeyHash,
    ) -> Self {
        let ControlState {
            mut imbalanced_partitions,
            mut by_directory,
            partition_hash,
            ..
        } = ControlState::empty(hash);
        // Filling one table at a time avoids a cache miss for each replica.
        let mut directories: BTreeMap<Uuid, Vec<TopicPartition>> = BTreeMap::new();
        for (tp, record) in partitions_in(snapshot) {
            for directory in record.directories.iter().filter(|id| !id.is_reserved()) {
                directories.entry(*directory).or_default().push(tp);
            }
            if !has_preferred_leader(record) {
                imbalanced_partitions.add(tp);
            }
        }
        for (directory, partitions) in directories {
            let table =
                by_directory.get_or_insert(directory, || TimelineTable::new(partition_hash));
            for tp in partitions {
                table.add(tp);
            }
        }
        ControlState {
            imbalanced_partitions,
            by_directory,
            partition_hash,
            ..self.clone()
        }
    }

    pub fn image(&self) -> &MetadataImage {
        &self.image
    }

    /// The partitions in a log directory, in Kafka's order.
    pub(crate) fn partitions_in_directory(&self, directory: Uuid) -> Vec<TopicPartition> {
        let partitions = self.by_directory.get(&directory);
        partitions.map_or_else(Vec::new, |partitions| {
            let in_order = partitions.in_order().into_iter();
            in_order.map(|(tp, ())| *tp).collect()
        })
    }

    /// Returns the same value as Kafka's `TopicIdPartition.hashCode()`.
    pub(crate) fn hash_code_of(&self, tp: &TopicPartition) -> i32 {
        (self.partition_hash)(tp)
    }

    pub(crate) fn partition(&self, tp: TopicPartition) -> Option<&PartitionRecord> {
        self.image.topics().by_id(tp.topic)?.partition(tp.partition)
    }

    pub(crate) fn apply(
        &mut self,
        record: &VersionedRecord,
        offset: i64,
        dialect: &Dialect,
    ) -> Result<(), ReplayError> {
        let changed_tp = match &record.record {
            MetadataRecord::Partition(record) => Some((record.topic_id, record.partition_id)),
            MetadataRecord::PartitionChange(record) => Some((record.topic_id, record.partition_id)),
            _ => None,
        };
        let changed_tp = changed_tp.map(|(topic, partition)| TopicPartition { topic, partition });
        let before = changed_tp.and_then(|tp| self.partition(tp)).cloned();
        let removed = match &record.record {
            MetadataRecord::RemoveTopic(record) => self.partitions_of(record),
            _ => Vec::new(),
        };
        self.update_name_indexes(&record.record);
        match &record.record {
            MetadataRecord::Config(record) => {
                self.update_configured_nodes(record);
                let supported = dialect.supported_configs;
                if supported.contains(record.resource_type, &record.name) {
                    self.config_order.apply(record);
                }
            }
            MetadataRecord::RemoveAccessControlEntry(record) => {
                self.acl_ids.remove(&record.id);
                if let Some(entry) = self.image.acls().get(record.id) {
                    self.acl_contents.remove(&acl_content(entry));
                }
            }
            _ => {}
        }
        self.image.apply(record, dialect, &mut Delta::default())?;
        match &record.record {
            MetadataRecord::RegisterBroker(record) => {
                self.registration_offsets
                    .insert(NodeId(record.broker_id), offset);
            }
            MetadataRecord::UnregisterBroker(record) => {
                self.registration_offsets.remove(&NodeId(record.broker_id));
            }
            MetadataRecord::RemoveTopic(record) => self.unindex_topic(record.topic_id, &removed),
            MetadataRecord::AccessControlEntry(record) => {
                self.acl_contents.insert(acl_content(record));
                self.acl_ids.insert(record.id, ());
            }
            MetadataRecord::ProducerIds(record) => {
                self.next_producer_id = Some(record.next_producer_id);
            }
            _ => {}
        }
        if let Some(tp) = changed_tp {
            self.reindex_partition(tp, before.as_ref())?;
        }
        Ok(())
    }

    /// Removes a topic's partitions from the ELR index. The empty name means all topics.
    pub(crate) fn unindex_elrs(&mut self, name: &str) {
        for topic in self
            .image
            .topics()
            .iter()
            .filter(|topic| name.is_empty() || topic.name() == name)
        {
            for broker in topic.partitions().flat_map(elr) {
                self.elr_index.remove_topic(*broker, topic.id());
            }
        }
    }

    /// Removes the partitions with an empty ISR from the directory index; [`Self::unindex_topic`] skips them.
    pub(crate) fn unindex_empty_isr_partitions(&mut self, removed: &RemoveTopicRecord) {
        for record in self
            .partitions_of(removed)
            .iter()
            .filter(|record| record.isr.is_empty())
        {
            let tp = TopicPartition::new(removed.topic_id, record.partition_id);
            self.move_between_directories(tp, &record.directories, &[]);
        }
    }

    fn add_colliding_name(&mut self, name: &str) {
        if let Some(normalized) = normalized_name(name) {
            self.colliding_names
                .entry(normalized)
                .or_default()
                .insert(name.to_owned());
        }
    }

    fn update_name_indexes(&mut self, record: &MetadataRecord) {
        match record {
            MetadataRecord::Topic(record) => {
                if let Some(old_topic) = self.image.topics().by_id(record.topic_id) {
                    self.orphaned_names.insert(old_topic.name().to_owned());
                }
                self.add_colliding_name(&record.name);
            }
            MetadataRecord::RemoveTopic(record) => {
                let topic = self.image.topics().by_id(record.topic_id);
                let Some(name) = topic.map(|topic| topic.name().to_owned()) else {
                    return;
                };
                self.config_order.remove(TOPIC, &name);
                if let Some(normalized) = normalized_name(&name)
                    && let Some(names) = self.colliding_names.get_mut(&normalized)
                {
                    names.remove(&name);
                    if names.is_empty() {
                        self.colliding_names.remove(&normalized);
                    }
                }
            }
            _ => {}
        }
    }

    /// Adds a node to `configured_nodes` with its first config, and removes the node with its last config. Must be called
    /// before the image is updated.
    fn update_configured_nodes(&mut self, record: &ConfigRecord) {
        let (kind, name) = (record.resource_type, &record.resource_name);
        let Some(node) = name.parse().ok().filter(|_| kind == BROKER) else {
            return;
        };
        let mut configs = self.image.configs().for_resource(kind, name).peekable();
        if configs.peek().is_none() {
            self.configured_nodes.add(node);
        }
        if record.value.is_none() && configs.all(|(config, _)| config == record.name) {
            self.configured_nodes.remove(&node);
        }
    }

    fn partitions_of(&self, record: &RemoveTopicRecord) -> Vec<PartitionRecord> {
        let topic = self.image.topics().by_id(record.topic_id);
        topic.map_or_else(Vec::new, |topic| topic.partitions().cloned().collect())
    }

    fn reindex_partition(
        &mut self,
        tp: TopicPartition,
        before: Option<&PartitionRecord>,
    ) -> Result<(), MissingEntry> {
        let Some(after) = self.partition(tp).cloned() else {
            return Ok(());
        };
        let old_replicas = |replicas_of: fn(&PartitionRecord) -> IndexedReplicas<'_>| {
            before.map_or(IndexedReplicas::NONE, replicas_of)
        };
        self.isr_index
            .update(tp, old_replicas(isr_members), isr_members(&after))?;
        self.elr_index
            .update(tp, old_replicas(elr_members), elr_members(&after))?;
        let old_directories = before.map_or(&[][..], |partition| &partition.directories);
        self.move_between_directories(tp, old_directories, &after.directories);
        if has_preferred_leader(&after) {
            self.imbalanced_partitions.remove(&tp);
        } else {
            self.imbalanced_partitions.add(tp);
        }
        Ok(())
    }

    fn move_between_directories(&mut self, tp: TopicPartition, from: &[Uuid], to: &[Uuid]) {
        for directory in from.iter().filter(|id| !id.is_reserved()) {
            let Some(partitions) = self.by_directory.get_mut(directory) else {
                continue;
            };
            partitions.remove(&tp);
            if partitions.is_empty() {
                self.by_directory.remove(directory);
            }
        }
        for directory in to.iter().filter(|id| !id.is_reserved()) {
            let hash = self.partition_hash;
            let new_table = || TimelineTable::new(hash);
            let partitions = self.by_directory.get_or_insert(*directory, new_table);
            partitions.add(tp);
        }
    }

    /// Removes a topic from the indexes. As in Kafka, partitions with an empty ISR stay in the directory index
    /// (`4.4:…/ReplicationControlManager.java`, replay of a `RemoveTopicRecord`).
    fn unindex_topic(&mut self, topic: Uuid, partitions: &[PartitionRecord]) {
        for record in partitions {
            let tp = TopicPartition::new(topic, record.partition_id);
            for broker in &record.isr {
                self.isr_index.remove_topic(*broker, topic);
            }
            if !record.isr.is_empty() {
                self.move_between_directories(tp, &record.directories, &[]);
            }
            for broker in elr(record) {
                self.elr_index.remove_topic(*broker, topic);
            }
            self.imbalanced_partitions.remove(&tp);
        }
        self.isr_index.remove_topic(NO_LEADER, topic);
    }
}

impl Revert for ControlState {
    fn reverted_to(&self, earlier: &Self) -> Self {
        ControlState {
            isr_index: self.isr_index.reverted_to(&earlier.isr_index),
            elr_index: self.elr_index.reverted_to(&earlier.elr_index),
            configured_nodes: self.configured_nodes.reverted_to(&earlier.configured_nodes),
            config_order: self.config_order.reverted_to(&earlier.config_order),
            acl_ids: self.acl_ids.reverted_to(&earlier.acl_ids),
            imbalanced_partitions: self
                .imbalanced_partitions
                .reverted_to(&earlier.imbalanced_partitions),
            by_directory: self.by_directory.reverted_to(&earlier.by_directory),
            ..earlier.clone()
        }
    }

    /// Prunes the undo history that is needed only to revert to a state before `earliest`.
    fn forget(&mut self, earliest: &Self) {
        self.isr_index.prune_history(&earliest.isr_index);
        self.elr_index.prune_history(&earliest.elr_index);
        self.configured_nodes
            .prune_history(&earliest.configured_nodes);
        self.acl_ids.prune_history(&earliest.acl_ids);
        self.imbalanced_partitions
            .prune_history(&earliest.imbalanced_partitions);
        self.by_directory.prune_history(&earliest.by_directory);
    }
}

/// An ACL without its id: resource type, resource name, pattern type, principal, host, operation, permission type.
pub(crate) type AclContent = ((i8, String, i8), (String, String, i8, i8));

pub(crate) fn acl_content(entry: &AccessControlEntryRecord) -> AclContent {
    (
        (
            entry.resource_type,
            entry.resource_name.clone(),
            entry.pattern_type,
        ),
        (
            entry.principal.clone(),
            entry.host.clone(),
            entry.operation,
            entry.permission_type,
        ),
    )
}

/// The partitions of a snapshot, in the order of its records.
fn partitions_in(
    snapshot: &DecodedCheckpoint,
) -> impl Iterator<Item = (TopicPartition, &PartitionRecord)> {
    snapshot
        .partitions
        .iter()
        .filter_map(|&(topic, partition)| {
            let record = snapshot.bulk.topics().by_id(topic)?.partition(partition)?;
            Some((TopicPartition { topic, partition }, record))
        })
}

fn isr_members(partition: &PartitionRecord) -> IndexedReplicas<'_> {
    IndexedReplicas {
        replicas: &partition.isr,
        leader: Leader::Id(partition.leader),
    }
}

fn elr_members(partition: &PartitionRecord) -> IndexedReplicas<'_> {
    IndexedReplicas {
        replicas: elr(partition),
        leader: Leader::Untracked,
    }
}

/// The eligible leader replicas of a partition.
pub(crate) fn elr(partition: &PartitionRecord) -> &[i32] {
    partition
        .eligible_leader_replicas
        .as_deref()
        .unwrap_or_default()
}

pub(crate) fn has_preferred_leader(partition: &PartitionRecord) -> bool {
    partition.leader == partition.replicas.first().copied().unwrap_or(NO_LEADER)
}

/// The topic name as used in metrics, where periods and underscores are not distinguished. `None` if the name contains neither.
pub(crate) fn normalized_name(name: &str) -> Option<String> {
    name.contains(['.', '_']).then(|| name.replace('.', "_"))
}

fn java_record_hash(tp: &TopicPartition) -> i32 {
    tp.topic
        .hash_code()
        .wrapping_mul(31)
        .wrapping_add(tp.partition)
}

fn java_objects_hash(tp: &TopicPartition) -> i32 {
    hash_all([tp.topic.hash_code(), tp.partition])
}

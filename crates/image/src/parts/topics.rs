//! Topics and partitions (`4.4:metadata/…/image/TopicsImage.java`, `TopicsDelta.java`, `TopicDelta.java`).

use std::collections::BTreeSet;
use std::sync::Arc;

use determinism::java::HashTable;
use imbl::OrdMap;
use records::feature::Capability;
use records::metadata::{
    ClearElrRecord, PartitionChangeRecord, PartitionRecord, RecordKind, RemoveTopicRecord,
    TopicRecord, VersionedRecord,
};
use records::{TaggedFields, Uuid};

use crate::parts::insert;
use crate::write_options::WriteOptions;
use crate::{ApplyError, Delta, entry_hash};

/// Value of `leader` in a partition change that does not change the leader.
const NO_LEADER_CHANGE: i32 = -2;
/// Value of `leaderRecoveryState` in a partition change that does not change this state.
const NO_RECOVERY_STATE_CHANGE: i8 = -1;
/// The log directory of a replica whose broker has not reported it yet (`DirectoryId.MIGRATING`).
const MIGRATING: Uuid = Uuid::ZERO;

/// A topic with its partitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicImage {
    name: Arc<str>,
    id: Uuid,
    partitions: OrdMap<i32, Arc<PartitionRecord>>,
}

impl TopicImage {
    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn id(&self) -> Uuid {
        self.id
    }

    /// A partition, as a snapshot would contain it.
    pub fn partition(&self, index: i32) -> Option<&PartitionRecord> {
        self.partitions.get(&index).map(AsRef::as_ref)
    }

    /// All partitions in index order, as a snapshot would contain them.
    pub fn partitions(&self) -> impl Iterator<Item = &PartitionRecord> {
        self.partitions.values().map(AsRef::as_ref)
    }
}

/// The topics of the cluster, with an index by name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopicsImage {
    by_id: OrdMap<Uuid, Arc<TopicImage>>,
    by_name: OrdMap<Arc<str>, Uuid>,
}

/// The record version in which entries are encoded for hashing.
const HASHED_VERSION: i16 = 2;

fn topic_hash(name: &str, id: Uuid) -> u64 {
    entry_hash::hash_fields("topic", &[name.as_bytes(), id.as_bytes()])
}

impl TopicsImage {
    /// Looks up a topic by its name.
    pub fn by_name(&self, name: &str) -> Option<&TopicImage> {
        self.by_id(*self.by_name.get(name)?)
    }

    /// Looks up a topic by its id.
    pub fn by_id(&self, id: Uuid) -> Option<&TopicImage> {
        self.by_id.get(&id).map(AsRef::as_ref)
    }

    /// All topics, ordered by id.
    pub fn iter(&self) -> impl Iterator<Item = &TopicImage> {
        self.by_id.values().map(AsRef::as_ref)
    }

    /// The names of the topics that differ between this image and `other`. A topic that both images have appears twice.
    pub fn changed_names<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a str> {
        crate::parts::changed_entries(&self.by_id, &other.by_id).map(|(_, topic)| topic.name())
    }

    /// The ids of the topics that differ between this image and `other`. The time depends on their number, if one image came from the other.
    pub fn changed_ids(&self, other: &Self) -> BTreeSet<Uuid> {
        crate::parts::changed_entries(&self.by_id, &other.by_id)
            .map(|(id, _)| *id)
            .collect()
    }

    /// The topics that `old` has not, or has in another state; or else all. They are ordered by id.
    pub fn changed_or_all(&self, old: &Self, wants_all: bool) -> Vec<&TopicImage> {
        if wants_all {
            return self.iter().collect();
        }
        self.changed_ids(old)
            .into_iter()
            .filter_map(|id| self.by_id(id))
            .collect()
    }

    pub fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    pub(crate) fn add_topic(&mut self, record: &TopicRecord, delta: &mut Delta, hash: &mut u64) {
        self.remove_by_id(record.topic_id, hash);
        if let Some(old_id) = self.by_name.get(record.name.as_str()).copied() {
            // A new topic replaces an older one with the same name.
            self.remove_by_id(old_id, hash);
        }
        *hash = hash.wrapping_add(topic_hash(&record.name, record.topic_id));
        let topic = TopicImage {
            name: record.name.as_str().into(),
            id: record.topic_id,
            partitions: OrdMap::new(),
        };
        self.by_name.insert(topic.name.clone(), record.topic_id);
        self.by_id.insert(record.topic_id, Arc::new(topic));
        delta.topics.insert(record.topic_id);
    }

    /// Removes a topic with its partitions, and returns its name.
    pub(crate) fn remove_topic(
        &mut self,
        record: &RemoveTopicRecord,
        delta: &mut Delta,
        hash: &mut u64,
    ) -> Result<String, ApplyError> {
        delta.topics.insert(record.topic_id);
        self.remove_by_id(record.topic_id, hash)
            .ok_or(ApplyError::UnknownTopicId {
                id: record.topic_id,
                record: "RemoveTopicRecord",
            })
    }

    fn remove_by_id(&mut self, id: Uuid, hash: &mut u64) -> Option<String> {
        let topic = self.by_id.remove(&id)?;
        *hash = hash.wrapping_sub(topic_hash(&topic.name, id));
        for partition in topic.partitions.values() {
            *hash = hash.wrapping_sub(entry_hash::hash_record(HASHED_VERSION, &**partition));
        }
        self.by_name.remove(&topic.name);
        Some(topic.name.to_string())
    }

    pub(crate) fn add_partition(
        &mut self,
        record: &PartitionRecord,
        delta: &mut Delta,
        hash: &mut u64,
    ) -> Result<(), ApplyError> {
        let id = record.topic_id;
        let topic = self.by_id.get_mut(&id).ok_or(ApplyError::UnknownTopicId {
            id,
            record: "PartitionRecord",
        })?;
        let mut entry = record.clone();
        entry.unknown_tagged_fields = TaggedFields::new();
        check_recovery_state("PartitionRecord", record.leader_recovery_state)?;
        check_directories("PartitionRecord", &record.replicas, &record.directories)?;
        normalize(&mut entry);
        let partitions = &mut Arc::make_mut(topic).partitions;
        insert(partitions, record.partition_id, entry, hash, HASHED_VERSION);
        delta.topics.insert(id);
        Ok(())
    }

    pub(crate) fn change_partition(
        &mut self,
        record: &PartitionChangeRecord,
        delta: &mut Delta,
        hash: &mut u64,
    ) -> Result<(), ApplyError> {
        let id = record.topic_id;
        let topic = self.by_id.get_mut(&id).ok_or(ApplyError::UnknownTopicId {
            id,
            record: "PartitionChangeRecord",
        })?;
        let Some(current) = topic.partitions.get(&record.partition_id) else {
            return Err(ApplyError::UnknownPartition {
                topic: id,
                partition: record.partition_id,
            });
        };
        if record.leader_recovery_state != NO_RECOVERY_STATE_CHANGE {
            check_recovery_state("PartitionChangeRecord", record.leader_recovery_state)?;
        }
        if let (Some(replicas), Some(directories)) = (&record.replicas, &record.directories) {
            check_directories("PartitionChangeRecord", replicas, directories)?;
        }
        let next = merge(current, record);
        check_directories("PartitionChangeRecord", &next.replicas, &next.directories)?;
        let partitions = &mut Arc::make_mut(topic).partitions;
        insert(partitions, record.partition_id, next, hash, HASHED_VERSION);
        delta.topics.insert(id);
        Ok(())
    }

    pub(crate) fn clear_elr(
        &mut self,
        record: &ClearElrRecord,
        delta: &mut Delta,
        hash: &mut u64,
    ) -> Result<(), ApplyError> {
        let topics = if record.topic_name.is_empty() {
            self.iter().cloned().collect()
        } else {
            let name = record.topic_name.clone();
            let Some(topic) = self.by_name(&name) else {
                let record = "ClearElrRecord";
                return Err(ApplyError::UnknownTopic { name, record });
            };
            vec![topic.clone()]
        };
        for partition in topics.iter().flat_map(TopicImage::partitions) {
            if partition.eligible_leader_replicas.is_some() || partition.last_known_elr.is_some() {
                let change = PartitionChangeRecord {
                    partition_id: partition.partition_id,
                    topic_id: partition.topic_id,
                    leader: NO_LEADER_CHANGE,
                    leader_recovery_state: NO_RECOVERY_STATE_CHANGE,
                    eligible_leader_replicas: Some(Vec::new()),
                    last_known_elr: Some(Vec::new()),
                    ..Default::default()
                };
                self.change_partition(&change, delta, hash)?;
            }
        }
        Ok(())
    }

    pub(crate) fn record_count(&self) -> usize {
        self.by_id
            .values()
            .map(|topic| 1 + topic.partitions.len())
            .sum()
    }

    pub(crate) fn write(&self, options: &WriteOptions, out: &mut Vec<VersionedRecord>) {
        // Kafka stores topics in a persistent map that is sorted by hash (`org.pcollections.HashTreePMap`).
        let mut topics: Vec<_> = self.by_id.values().collect();
        topics.sort_by_cached_key(|topic| topic.id.hash_code());
        let (mut partitions, version) = (Vec::new(), options.record_version(RecordKind::Partition));
        for topic in topics {
            let record = TopicRecord {
                name: String::from(&*topic.name),
                topic_id: topic.id,
                ..Default::default()
            };
            out.push(VersionedRecord::new(0, record));
            partitions.extend(topic.partitions());
            HashTable::with_capacity(1).sort(&mut partitions, |p| p.partition_id);
            for partition in partitions.drain(..) {
                let mut record = partition.clone();
                if !options.writes_elr {
                    record.eligible_leader_replicas = None;
                    record.last_known_elr = None;
                }
                if !options.supports(Capability::DirectoryAssignment) {
                    record.directories.clear();
                }
                out.push(VersionedRecord::new(version, record));
            }
        }
    }
}

/// Checks that a leader recovery state is 0 (recovered) or 1 (recovering).
fn check_recovery_state(record: &'static str, state: i8) -> Result<(), ApplyError> {
    match state {
        0 | 1 => Ok(()),
        _ => Err(ApplyError::UnknownValue {
            record,
            field: "leaderRecoveryState",
            value: i64::from(state),
        }),
    }
}

/// Checks that either every replica has a log directory, or none has.
fn check_directories(
    record: &'static str,
    replicas: &[i32],
    directories: &[Uuid],
) -> Result<(), ApplyError> {
    let (replicas, directories) = (replicas.len(), directories.len());
    if directories == 0 || replicas == directories {
        return Ok(());
    }
    Err(ApplyError::DirectoryCount {
        record,
        replicas,
        directories,
    })
}

/// Normalizes a partition as Kafka does: missing log directories become `MIGRATING`, and empty ELR lists become `None`.
fn normalize(partition: &mut PartitionRecord) {
    if partition.directories.iter().all(|id| *id == MIGRATING) {
        partition.directories = vec![MIGRATING; partition.replicas.len()];
    }
    for list in [
        &mut partition.eligible_leader_replicas,
        &mut partition.last_known_elr,
    ] {
        if list.as_ref().is_some_and(Vec::is_empty) {
            *list = None;
        }
    }
}

/// Applies a change like `PartitionRegistration.merge` (4.4). Missing fields keep their values. If the change
/// contains a leader, a new leader epoch begins.
pub fn merge(current: &PartitionRecord, change: &PartitionChangeRecord) -> PartitionRecord {
    let mut next = current.clone();
    let overwrite_if_set = |new: &Option<Vec<i32>>, old: &mut Vec<i32>| {
        if let Some(new) = new {
            old.clone_from(new);
        }
    };
    overwrite_if_set(&change.isr, &mut next.isr);
    overwrite_if_set(&change.replicas, &mut next.replicas);
    overwrite_if_set(&change.removing_replicas, &mut next.removing_replicas);
    overwrite_if_set(&change.adding_replicas, &mut next.adding_replicas);
    if let Some(directories) = &change.directories {
        next.directories.clone_from(directories);
    }
    if change.leader != NO_LEADER_CHANGE {
        next.leader = change.leader;
        next.leader_epoch = next.leader_epoch.wrapping_add(1);
    }
    if change.leader_recovery_state != NO_RECOVERY_STATE_CHANGE {
        next.leader_recovery_state = change.leader_recovery_state;
    }
    if change.eligible_leader_replicas.is_some() {
        next.eligible_leader_replicas
            .clone_from(&change.eligible_leader_replicas);
    }
    if change.last_known_elr.is_some() {
        next.last_known_elr.clone_from(&change.last_known_elr);
    }
    next.partition_epoch = next.partition_epoch.wrapping_add(1);
    normalize(&mut next);
    next
}

//! [`Operations`]: records that are judged together, because the log does not show where one operation ends and the next begins.

use std::collections::{BTreeMap, BTreeSet};

use records::Uuid;
use records::metadata::{MetadataRecord, PartitionRecord};

use super::{Change, Metadata, changed_broker, directory_of};
use crate::metadata::changed;

/// A topic, a partition and a broker.
type Replica = (Uuid, i32, i32);

fn replica(partition: &PartitionRecord, broker: i32) -> Replica {
    (partition.topic_id, partition.partition_id, broker)
}

/// What has happened within some operations, and cannot be read from the metadata before and after them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Course {
    /// The metadata before the first record, and after each record that changes a broker.
    states: Vec<Metadata>,
    /// The new partitions as they were created, each with the index of the last state before it.
    created: Vec<(usize, PartitionRecord)>,
    /// For each broker, the index of the state after its last registration.
    registered: BTreeMap<i32, usize>,
    /// The offset at which each broker was last unfenced.
    unfenced: BTreeMap<i32, i64>,
    /// The active brokers that have begun a controlled shutdown, and have not been unfenced since.
    shutting_down: BTreeSet<i32>,
    /// The offset at which each replica last lost its leadership.
    deposed: BTreeMap<Replica, i64>,
    /// The replicas that were assigned to another directory while they were offline.
    moved_while_offline: BTreeSet<Replica>,
}

impl Course {
    pub(crate) fn new(before: Metadata) -> Self {
        Course {
            states: vec![before],
            ..Course::default()
        }
    }

    pub(crate) fn add(&mut self, change: &Change<'_>) {
        match change.record {
            MetadataRecord::Partition(new)
                if change
                    .before
                    .partition(new.topic_id, new.partition_id)
                    .is_none() =>
            {
                self.created.push((self.states.len() - 1, new.clone()));
            }
            MetadataRecord::RegisterBroker(record) => {
                self.registered.insert(record.broker_id, self.states.len());
            }
            _ => {}
        }
        if let Some(id) = changed_broker(change.record) {
            self.add_broker_change(change, id);
        }
        if let Some((old, new)) = change.partition() {
            if old.leader != new.leader {
                self.deposed.insert(replica(old, old.leader), change.offset);
            }
            let moved = old.replicas.iter().filter(|id| {
                directory_of(old, **id) != directory_of(new, **id)
                    && !change.before.is_online(old, **id)
            });
            self.moved_while_offline
                .extend(moved.map(|id| replica(old, *id)));
        }
    }

    fn add_broker_change(&mut self, change: &Change<'_>, id: i32) {
        self.states.push(change.after.clone());
        let Some(new) = change.after.broker(id) else {
            return;
        };
        if !new.fenced && change.before.broker(id).is_none_or(|old| old.fenced) {
            self.unfenced.insert(id, change.offset);
        }
        // An unfenced broker serves again, although the mark of its shutdown stays.
        let serves_again = matches!(change.record, MetadataRecord::BrokerRegistrationChange(record) if record.fenced < 0);
        if serves_again || !new.in_controlled_shutdown {
            self.shutting_down.remove(&id);
        } else if change.before.is_active(id) {
            self.shutting_down.insert(id);
        }
    }

    /// The operations that end with the record at `offset`.
    pub(crate) fn until<'a>(&'a self, offset: i64, after: &'a Metadata) -> Operations<'a> {
        Operations {
            offset,
            before: &self.states[0],
            after,
            course: self,
        }
    }
}

/// One or more complete operations of a controller. No transaction is open before or after them.
#[derive(Clone, Copy, Debug)]
pub struct Operations<'a> {
    /// The offset of their last record.
    pub(crate) offset: i64,
    pub(crate) before: &'a Metadata,
    pub(crate) after: &'a Metadata,
    course: &'a Course,
}

impl<'a> Operations<'a> {
    /// Whether the broker has lost its leadership, even if it was elected before or afterwards in the same operations.
    pub(crate) fn has_deposed(&self, partition: &PartitionRecord, id: i32) -> bool {
        self.course.deposed.contains_key(&replica(partition, id))
    }

    /// Whether the broker was unfenced, and has not lost the partition's leadership since.
    pub(crate) fn has_unfenced(&self, partition: &PartitionRecord, id: i32) -> bool {
        self.course.unfenced.get(&id) > self.course.deposed.get(&replica(partition, id))
    }

    pub(crate) fn has_moved_while_offline(&self, partition: &PartitionRecord, id: i32) -> bool {
        let moved = &self.course.moved_while_offline;
        moved.contains(&replica(partition, id))
    }

    /// The brokers that were active until they began a controlled shutdown, and have not been unfenced since.
    pub(crate) fn shutting_down(&self) -> impl Iterator<Item = i32> {
        self.course.shutting_down.iter().copied()
    }

    /// The metadata right after the broker's last registration, if that is among the operations.
    pub(crate) fn after_registration(&self, id: i32) -> Option<&'a Metadata> {
        let index = self.course.registered.get(&id)?;
        Some(&self.course.states[*index])
    }

    /// Each partition with the earlier metadata of the brokers, its own state at that time, and its new state. The earlier time is the
    /// beginning of the operations, or the partition's creation in them. Unless a broker has changed, unchanged ones are left out.
    pub(crate) fn partitions(
        &self,
    ) -> impl Iterator<Item = (&'a Metadata, &'a PartitionRecord, &'a PartitionRecord)> {
        let (before, after, course) = (self.before, self.after, self.course);
        let existing: Vec<_> = if course.states.len() > 1 {
            after.partitions().collect()
        } else {
            let topics = changed(&after.topics, &before.topics).filter_map(|(id, new)| {
                Some(changed(&new.partitions, &before.topics.get(id)?.partitions))
            });
            topics.flatten().map(|(_, new)| &**new).collect()
        };
        let existing = existing.into_iter().filter_map(move |new| {
            Some((
                before,
                before.partition(new.topic_id, new.partition_id)?,
                new,
            ))
        });
        let created = course.created.iter().filter_map(move |(state, old)| {
            let new = after.partition(old.topic_id, old.partition_id)?;
            Some((&course.states[*state], old, new))
        });
        existing.chain(created)
    }
}

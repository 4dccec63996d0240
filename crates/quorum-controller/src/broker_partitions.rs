//! Maps each broker to the partitions whose ISR or ELR (eligible leader replicas) contains that broker
//! (`4.4:…/controller/BrokersToIsrs.java`, `BrokersToElrs.java`).

use std::collections::BTreeMap;
use std::sync::Arc;

use records::Uuid;

use crate::timeline_table::TimelineTable;
use crate::timeline_tables::TimelineTables;

/// The broker id that means "no leader" (`LeaderConstants.NO_LEADER`).
pub(crate) const NO_LEADER: i32 = -1;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TopicPartition {
    pub(crate) topic: Uuid,
    pub(crate) partition: i32,
}

impl TopicPartition {
    pub(crate) fn new(topic: Uuid, partition: i32) -> Self {
        Self { topic, partition }
    }
}

records::digest_text! { TopicPartition { topic, partition } }

/// This bit is set in a stored partition number if the broker leads that partition (`BrokersToIsrs.LEADER_FLAG`).
const LEADER_FLAG: i32 = i32::MIN;

/// Partition numbers, each possibly with [`LEADER_FLAG`].
type Partitions = Arc<Vec<i32>>;

/// The partitions of each broker, grouped by topic. Within a topic they are in the order of insertion.
///
/// As in Kafka, a record that lists a replica twice corrupts the index.
#[derive(Clone, Debug, Default)]
pub(crate) struct BrokerPartitions {
    by_broker: TimelineTables<i32, Uuid, Partitions>,
}

/// The brokers under which a [`BrokerPartitions`] index lists a partition, and the leader among them.
#[derive(Clone, Copy)]
pub(crate) struct IndexedReplicas<'a> {
    pub(crate) replicas: &'a [i32],
    pub(crate) leader: Leader,
}

/// The leader of a partition. The ISR index tracks leaders; the ELR index does not.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Leader {
    /// The id of the leader. A leaderless partition has [`NO_LEADER`], and is also indexed under that id as if it were a broker.
    Id(i32),
    Untracked,
}

/// The index does not contain the entry that should be removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("broker {broker} does not count as a replica of partition {} of topic {}", tp.partition, tp.topic)]
pub struct MissingEntry {
    pub(crate) broker: i32,
    pub(crate) tp: TopicPartition,
}

impl IndexedReplicas<'_> {
    pub(crate) const NONE: IndexedReplicas<'static> = IndexedReplicas {
        replicas: &[],
        leader: Leader::Untracked,
    };

    /// The replicas in ascending order, including [`NO_LEADER`] for a leaderless partition.
    fn sorted(self) -> Vec<i32> {
        let mut replicas = self.replicas.to_vec();
        if self.leader == Leader::Id(NO_LEADER) {
            replicas.push(NO_LEADER);
        }
        replicas.sort_unstable();
        replicas
    }

    /// The partition number, with [`LEADER_FLAG`] set if `replica` is the leader.
    fn encode(self, partition: i32, replica: i32) -> i32 {
        if self.leader == Leader::Id(replica) {
            partition | LEADER_FLAG
        } else {
            partition
        }
    }
}

impl BrokerPartitions {
    /// Builds the index in bulk, as repeated calls of [`update`](Self::update) would, but without undo history.
    pub(crate) fn from_partitions<'a>(
        partitions: impl Iterator<Item = (TopicPartition, IndexedReplicas<'a>)>,
    ) -> Self {
        // Filling one table at a time avoids a cache miss for each replica.
        let mut brokers: BTreeMap<i32, Vec<(TopicPartition, i32)>> = BTreeMap::new();
        for (tp, replicas) in partitions {
            for broker in replicas.sorted() {
                brokers
                    .entry(broker)
                    .or_default()
                    .push((tp, replicas.encode(tp.partition, broker)));
            }
        }
        let mut index = BrokerPartitions::default();
        for (broker, entries) in brokers {
            for (tp, flagged_partition) in entries {
                index.add(broker, tp, flagged_partition);
            }
            index.prune_history(&index.clone());
        }
        index
    }

    /// Moves a partition from the replicas in `before` to those in `after`.
    pub(crate) fn update(
        &mut self,
        tp: TopicPartition,
        before: IndexedReplicas<'_>,
        after: IndexedReplicas<'_>,
    ) -> Result<(), MissingEntry> {
        if (before.replicas, before.leader) == (after.replicas, after.leader) {
            return Ok(());
        }
        let (old, new) = (before.sorted(), after.sorted());
        let (mut old, mut new) = (old.into_iter().peekable(), new.into_iter().peekable());
        let encode =
            |replicas: IndexedReplicas<'_>, replica| replicas.encode(tp.partition, replica);
        loop {
            match (old.peek().copied(), new.peek().copied()) {
                (None, None) => return Ok(()),
                (Some(removed), added) if added.is_none_or(|added| removed < added) => {
                    self.remove(removed, tp, encode(before, removed))?;
                    old.next();
                }
                (Some(kept), Some(added)) if kept == added => {
                    let (old_entry, new_entry) = (encode(before, kept), encode(after, kept));
                    if old_entry != new_entry {
                        self.replace_entry(kept, tp, old_entry, new_entry)?;
                    }
                    old.next();
                    new.next();
                }
                (_, Some(added)) => {
                    self.add(added, tp, encode(after, added));
                    new.next();
                }
                (Some(_), None) => {
                    unreachable!("the second arm handles a removal without an addition")
                }
            }
        }
    }

    /// Returns the index with all changes since `earlier` undone.
    pub(crate) fn reverted_to(&self, earlier: &Self) -> Self {
        BrokerPartitions {
            by_broker: self.by_broker.reverted_to(&earlier.by_broker),
        }
    }

    /// Removes data that is needed only for a revert to a state before `earliest`.
    pub(crate) fn prune_history(&mut self, earliest: &Self) {
        self.by_broker.prune_history(&earliest.by_broker);
    }

    fn add(&mut self, broker: i32, tp: TopicPartition, flagged_partition: i32) {
        let new_table = || TimelineTable::new(Uuid::hash_code);
        let topics = self.by_broker.get_or_insert(broker, new_table);
        topics.insert_changed(tp.topic, |entries| {
            Arc::make_mut(entries).push(flagged_partition);
        });
    }

    fn replace_entry(
        &mut self,
        broker: i32,
        tp: TopicPartition,
        old_entry: i32,
        new_entry: i32,
    ) -> Result<(), MissingEntry> {
        let missing = MissingEntry { broker, tp };
        let topics = self.by_broker.get_mut(&broker).ok_or(missing)?;
        let entries = topics.get(&tp.topic).ok_or(missing)?;
        let replace = |&entry: &i32| if entry == old_entry { new_entry } else { entry };
        let entries = entries.iter().map(replace).collect();
        topics.insert(tp.topic, Arc::new(entries));
        Ok(())
    }

    fn remove(
        &mut self,
        broker: i32,
        tp: TopicPartition,
        flagged_partition: i32,
    ) -> Result<(), MissingEntry> {
        let missing = MissingEntry { broker, tp };
        let topics = self.by_broker.get_mut(&broker).ok_or(missing)?;
        let entries = topics.get(&tp.topic).ok_or(missing)?;
        let length = entries.len();
        let mut remaining: Vec<i32> = entries
            .iter()
            .copied()
            .filter(|entry| *entry != flagged_partition)
            .collect();
        if remaining.len() == length {
            return Err(missing);
        }
        if length > 1 {
            // Kafka fills an array that is shorter by one. If an entry is in the old array twice, the last element of
            // the new array stays 0.
            remaining.resize(length - 1, 0);
            topics.insert(tp.topic, remaining.into());
            return Ok(());
        }
        topics.remove(&tp.topic);
        if topics.is_empty() {
            self.by_broker.remove(&broker);
        }
        Ok(())
    }

    /// Removes a topic from a broker's table. The table stays, even if it becomes empty.
    pub(crate) fn remove_topic(&mut self, broker: i32, topic: Uuid) {
        if let Some(topics) = self.by_broker.get_mut(&broker) {
            topics.remove(&topic);
        }
    }

    /// The partitions of a broker, in Kafka's iteration order.
    pub(crate) fn partitions(&self, broker: i32) -> Vec<TopicPartition> {
        let Some(topics) = self.by_broker.get(&broker) else {
            return Vec::new();
        };
        let mut partitions = Vec::new();
        for (topic, entries) in topics.in_order() {
            partitions.extend(entries.iter().map(|flagged_partition| {
                TopicPartition::new(*topic, flagged_partition & !LEADER_FLAG)
            }));
        }
        partitions
    }

    pub(crate) fn leaderless_partitions(&self) -> Vec<TopicPartition> {
        self.partitions(NO_LEADER)
    }

    pub(crate) fn has_leaderless_partitions(&self) -> bool {
        self.has_leaderships(NO_LEADER)
    }

    pub(crate) fn has_leaderships(&self, broker: i32) -> bool {
        let topics = self.by_broker.get(&broker);
        topics.is_some_and(|topics| {
            let mut entries = topics.values().flat_map(|entries| entries.iter());
            entries.any(|flagged_partition| flagged_partition & LEADER_FLAG != 0)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    fn isr_of(replicas: &[i32], leader: i32) -> IndexedReplicas<'_> {
        IndexedReplicas {
            replicas,
            leader: Leader::Id(leader),
        }
    }

    fn tp(topic_number: u8, partition: i32) -> TopicPartition {
        TopicPartition::new(Uuid::from_bytes([topic_number; 16]), partition)
    }

    #[test]
    fn a_leaderless_partition_is_indexed_under_no_leader() {
        let mut index = BrokerPartitions::default();
        let with_leader = isr_of(&[12, 11], 12);
        let leaderless = isr_of(&[11], NO_LEADER);
        index
            .update(tp(1, 0), IndexedReplicas::NONE, with_leader)
            .unwrap();
        assert!(
            index.has_leaderships(12)
                && !index.has_leaderships(11)
                && !index.has_leaderless_partitions()
        );
        index.update(tp(1, 0), with_leader, leaderless).unwrap();
        assert!(!index.has_leaderships(12) && index.partitions(12).is_empty());
        assert_eq!(index.leaderless_partitions(), [tp(1, 0)]);
        assert_eq!(index.partitions(11), [tp(1, 0)]);
    }

    /// The array `newPartitions` in `BrokersToIsrs.remove` (4.4) has one element less than the old array.
    #[test]
    fn removing_a_duplicate_replica_leaves_a_bogus_partition_0() {
        let duplicates = IndexedReplicas {
            replicas: &[11, 11],
            leader: Leader::Untracked,
        };
        let mut index = BrokerPartitions::default();
        index
            .update(tp(1, 5), IndexedReplicas::NONE, duplicates)
            .unwrap();
        assert_eq!(index.partitions(11), [tp(1, 5), tp(1, 5)]);
        let missing = MissingEntry {
            broker: 11,
            tp: tp(1, 5),
        };
        assert_eq!(
            index.update(tp(1, 5), duplicates, IndexedReplicas::NONE),
            Err(missing),
            "the second removal finds partition 0 instead of 5"
        );
        assert_eq!(index.partitions(11), [tp(1, 0)]);
    }

    type Model = BTreeMap<(u8, i32), (Vec<i32>, i32)>; // (topic number, partition) to (ISR, leader)

    fn assert_matches_model(index: &BrokerPartitions, model: &Model) {
        for broker in -1..4 {
            let mut expected: Vec<TopicPartition> = model
                .iter()
                .filter(|(_, (isr, leader))| {
                    isr.contains(&broker) || (broker == *leader && broker == NO_LEADER)
                })
                .map(|((topic_number, partition), _)| tp(*topic_number, *partition))
                .collect();
            let mut actual = index.partitions(broker);
            actual.sort_unstable();
            expected.sort_unstable();
            assert_eq!(actual, expected);
            let has_leaderships = model.values().any(|(_, leader)| *leader == broker);
            assert_eq!(index.has_leaderships(broker), has_leaderships);
        }
    }

    proptest! {
        #[test]
        fn the_index_matches_a_linear_search(
            steps in proptest::collection::vec(
                (0..3_u8, 0..3_i32, proptest::sample::subsequence(vec![0, 1, 2, 3], 0..4), 0..5_usize),
                0..60,
            )
        ) {
            let mut index = BrokerPartitions::default();
            let mut model = Model::new();
            for (topic_number, partition, isr, leader_position) in steps {
                let leader = isr.get(leader_position).copied().unwrap_or(NO_LEADER);
                let before = model.insert((topic_number, partition), (isr.clone(), leader));
                let old = before.as_ref().map_or(IndexedReplicas::NONE, |(isr, leader)| isr_of(isr, *leader));
                let new = isr_of(&isr, leader);
                index.update(tp(topic_number, partition), old, new).unwrap();
                assert_matches_model(&index, &model);
            }
        }
    }
}

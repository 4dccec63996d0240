//! Computes the ISR expansions that partition leaders request from the controller (`4.4:core/…/cluster/Partition.scala`).
//!
//! No data is replicated, so a follower counts as caught up once it is unfenced and its log directory is online.

use std::collections::{BTreeMap, BTreeSet};

use image::MetadataImage;
use image::parts::topics::TopicsImage;
use protocol::controller::{AlteredTopic, IsrChange};
use records::metadata::{PartitionRecord, RegisterBrokerRecord};
use records::{NodeId, Uuid};

const LEADER_RECOVERED: i8 = 0;

/// Caches the `AlterPartition` changes that each leader should request for one metadata image. Brokers can share the cache.
#[derive(Clone, Debug, Default)]
pub struct IsrExpansions {
    image_hash: Option<u64>,
    by_leader: BTreeMap<i32, Vec<AlteredTopic>>,
    topics: TopicsImage,
    /// Those of `topics` with a partition that is not settled.
    unsettled: BTreeSet<Uuid>,
}

impl IsrExpansions {
    pub(super) fn for_leader(
        &mut self,
        image: &MetadataImage,
        leader: NodeId,
    ) -> Vec<AlteredTopic> {
        if self.image_hash.replace(image.hash()) != Some(image.hash()) {
            self.recompute(image);
        }
        self.by_leader.get(&leader.0).cloned().unwrap_or_default()
    }

    fn recompute(&mut self, image: &MetadataImage) {
        let brokers = image
            .cluster()
            .brokers()
            .filter(|broker| !broker.fenced && !broker.in_controlled_shutdown);
        let brokers: BTreeMap<_, _> = brokers.map(|broker| (broker.broker_id, broker)).collect();
        self.by_leader.clear();
        self.unsettled
            .append(&mut image.topics().changed_ids(&self.topics));
        self.topics.clone_from(image.topics());
        let topic_of = |id: &Uuid| image.topics().by_id(*id);
        self.unsettled
            .retain(|id| topic_of(id).is_some_and(|topic| !topic.partitions().all(is_settled)));
        for topic in self.unsettled.iter().filter_map(topic_of) {
            for partition in topic.partitions() {
                let Some(change) = isr_change(partition, &brokers) else {
                    continue;
                };
                let topics = self.by_leader.entry(partition.leader).or_default();
                match topics.last_mut().filter(|last| last.id == topic.id()) {
                    Some(last) => last.partitions.push(change),
                    None => topics.push(AlteredTopic {
                        name: topic.name().to_owned(),
                        id: topic.id(),
                        partitions: vec![change],
                    }),
                }
            }
        }
    }
}

fn is_settled(partition: &PartitionRecord) -> bool {
    partition.leader_recovery_state == LEADER_RECOVERED
        && partition.isr.len() == partition.replicas.len()
}

/// The ISR change to request, if any. After an unclean election, the leader reports its recovery before it expands the ISR.
fn isr_change(
    partition: &PartitionRecord,
    active_brokers: &BTreeMap<i32, &RegisterBrokerRecord>,
) -> Option<IsrChange> {
    let is_recovered = partition.leader_recovery_state == LEADER_RECOVERED;
    if is_settled(partition) {
        return None;
    }
    let replicas = partition.replicas.iter().zip(&partition.directories);
    let caught_up = replicas.filter(|(id, directory)| {
        let is_online = |broker: &&RegisterBrokerRecord| {
            directory.is_reserved()
                || broker.log_dirs.is_empty()
                || broker.log_dirs.contains(directory)
        };
        is_recovered && !partition.isr.contains(id) && active_brokers.get(id).is_some_and(is_online)
    });
    let isr = partition.isr.iter().chain(caught_up.map(|(id, _)| id));
    let isr = isr.map(|id| Some((*id, active_brokers.get(id)?.broker_epoch)));
    let isr: Vec<(i32, i64)> = isr.collect::<Option<_>>()?;
    (!is_recovered || isr.len() > partition.isr.len()).then_some(IsrChange {
        partition: partition.partition_id,
        leader_epoch: partition.leader_epoch,
        partition_epoch: partition.partition_epoch,
        isr,
        recovery_state: LEADER_RECOVERED,
    })
}

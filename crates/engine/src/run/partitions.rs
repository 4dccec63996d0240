//! Classifies partitions as offline, under min ISR or under-replicated.

use config::MIN_ISR;
use image::MetadataImage;
use image::parts::configs::{BROKER, TOPIC};
use node::NodeView;
use records::NodeId;
use scenario::condition::PartitionState;

use super::run::Run;

/// The partitions in one node's metadata image.
#[derive(Clone, Copy, Debug)]
pub struct PartitionStates<'a> {
    run: &'a Run,
    node: NodeView<'a>,
}

impl<'a> PartitionStates<'a> {
    /// The partitions in the committed metadata of this process, which can be modelled or real.
    pub fn of_process(run: &'a Run, node: NodeView<'a>) -> Self {
        PartitionStates { run, node }
    }

    /// Calls `visit` with the topic, the index and the worst state of each partition that lacks a replica or a leader. The brokers in
    /// `down` are treated as out of sync, even if the controller has not noticed it yet.
    pub fn visit(self, down: &[NodeId], mut visit: impl FnMut(&'a str, i32, PartitionState)) {
        let image = self.node.image();
        for topic in image.topics().iter() {
            for partition in topic.partitions() {
                let isr = partition.isr.iter();
                let in_sync_count = isr.filter(|id| !down.contains(&NodeId(**id))).count();
                let state = if partition.leader < 0 || in_sync_count == 0 {
                    PartitionState::Offline
                } else if in_sync_count >= partition.replicas.len() {
                    continue;
                } else if in_sync_count
                    < self.min_isr(image, topic.name(), NodeId(partition.leader))
                {
                    PartitionState::UnderMinIsr
                } else {
                    PartitionState::UnderReplicated
                };
                visit(topic.name(), partition.partition_id, state);
            }
        }
    }

    /// The number of partitions in a state. As in Kafka's tools, any partition that lacks a replica is under-replicated.
    pub fn count(self, wanted: PartitionState) -> i64 {
        let mut count = 0;
        self.visit(&[], |_, _, state| {
            count += i64::from(state == wanted || wanted == PartitionState::UnderReplicated);
        });
        count
    }

    /// The effective `min.insync.replicas`. If the leader has no simulated machine, the static value comes from `self.node`.
    fn min_isr(self, image: &MetadataImage, topic: &str, leader: NodeId) -> usize {
        let configs = image.configs();
        let dynamic = configs
            .get(TOPIC, topic, MIN_ISR)
            .or_else(|| configs.get(BROKER, &leader.to_string(), MIN_ISR))
            .or_else(|| configs.get(BROKER, "", MIN_ISR));
        let dynamic = dynamic.and_then(|value| value.trim().parse().ok());
        dynamic.unwrap_or_else(|| {
            let machine = self.run.machine(leader);
            let config = machine.map_or(self.node.config(), world::Machine::config);
            config.server().min_insync_replicas.unsigned_abs() as usize
        })
    }
}

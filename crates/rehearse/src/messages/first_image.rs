//! Brokers that load their partitions with an outdated metadata image.
//!
//! A broker renames to `-stray` every folder that its first image does not assign to it. If it waits for a leader and then fetches a
//! snapshot, Kafka can publish that snapshot before the later records arrive (`4.4:metadata/…/loader/MetadataLoader.java`,
//! `stillNeedToCatchUp`). Real 4.4.0 brokers do publish it early, so a rehearsal assumes that every broker does.

use std::collections::{BTreeMap, BTreeSet};

use engine::observer::checkpoint_content;
use engine::run::Run;
use node::BrokerState;
use records::metadata::MetadataRecord;
use records::{NodeId, Uuid};

/// For each broker, its start count, and whether its current process can still load an outdated first image.
#[derive(Clone, Debug, Default)]
pub(super) struct FirstImages(BTreeMap<NodeId, (u32, bool)>);

impl FirstImages {
    /// The brokers that started without an active controller and have just fetched a snapshot, with their partitions in that snapshot.
    pub(super) fn observe(&mut self, run: &Run) -> Vec<(NodeId, BTreeSet<(Uuid, i32)>)> {
        let brokers = run.world().machines().filter_map(|machine| {
            let (id, node) = (machine.id(), machine.process()?);
            let is_starting = node.broker()?.state() == BrokerState::Starting;
            let (start_count, is_at_risk) = self.0.entry(id).or_default();
            if std::mem::replace(start_count, machine.starts()) != machine.starts() {
                *is_at_risk = run.active().is_none();
            }
            let snapshot = node
                .fetched_snapshot()
                .filter(|_| *is_at_risk && is_starting)?;
            *is_at_risk = false;
            let (_, records) = checkpoint_content(machine, snapshot);
            let assigned = records
                .into_iter()
                .filter_map(|versioned| match versioned.record {
                    MetadataRecord::Partition(partition) if partition.replicas.contains(&id.0) => {
                        Some((partition.topic_id, partition.partition_id))
                    }
                    _ => None,
                });
            Some((id, assigned.collect()))
        });
        brokers.collect()
    }
}

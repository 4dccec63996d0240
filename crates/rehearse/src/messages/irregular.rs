//! Lists the replicas whose files or settings explain a loss.

use std::collections::BTreeSet;

use disk::path;
use records::{NodeId, Uuid};

use super::partition::{Folder, Partition};
use super::partitions::Partitions;
use super::placement::Placement;

impl Partitions {
    /// The node and the path of a replica with a leader epoch that the metadata has not reached.
    pub(crate) fn newer_than_metadata(&self) -> Option<(NodeId, String)> {
        self.all.iter().find_map(|partition| {
            let replica = partition.on_disk.iter().find(|replica| {
                replica.folder == Folder::Present
                    && replica.log.has_epoch_after(partition.record.leader_epoch)
            })?;
            Some((replica.node, path::join(&replica.dir, &partition.name())))
        })
    }

    /// The partitions whose newest records may be gone, because they are only on the disks of these brokers, which are too old.
    pub(crate) fn on_backdated_disks(
        &self,
        brokers: &BTreeSet<NodeId>,
    ) -> (BTreeSet<NodeId>, Vec<String>) {
        let (mut ids, mut names) = (BTreeSet::new(), Vec::new());
        for partition in self
            .all
            .iter()
            .filter(|partition| self.has_only_restored_replicas(partition))
        {
            let holders = partition.on_disk.iter().map(|replica| replica.node);
            let backdated: Vec<NodeId> = holders
                .filter(|id| brokers.contains(id) && self.is_backdated(*id))
                .collect();
            names.extend((!backdated.is_empty()).then(|| partition.name()));
            ids.extend(backdated);
        }
        (ids, names)
    }

    /// The node and the path of unloaded copies in the folders of these partitions.
    pub(crate) fn unloaded_copies(&self, names: &[String]) -> Vec<(NodeId, String)> {
        let has_copy = |partition: &&Partition| partition.unloaded_copies().next().is_some();
        let with_copies = self.all.iter().filter(has_copy);
        let selected = with_copies.filter(|partition| names.contains(&partition.name()));
        selected.flat_map(Partition::unloaded_copies).collect()
    }

    pub(super) fn allows_unclean_election(
        &self,
        partition: &Partition,
        placement: &Placement,
    ) -> bool {
        let dynamic = self.configs.unclean_election(&partition.topic);
        dynamic.unwrap_or(placement.allows_unclean_election)
    }

    /// The partitions for which the controller can elect a replica that is out of sync.
    pub(crate) fn with_unclean_election(&self, placement: &Placement) -> BTreeSet<String> {
        let allowed = self.all.iter().filter(|partition| {
            self.allows_unclean_election(partition, placement)
                && !partition.replicas().all(|id| partition.is_electable(id))
        });
        allowed.map(Partition::name).collect()
    }

    /// The directory id to which the metadata assigns the node's replicas in `dir`, if it is the same for all.
    pub(crate) fn assigned_directory(&self, node: NodeId, dir: &str) -> Option<Uuid> {
        let in_dir = self.all.iter().filter(|partition| {
            let mut replicas = partition.on_disk.iter();
            replicas.any(|replica| {
                (replica.node, &*replica.dir, replica.folder) == (node, dir, Folder::Present)
            })
        });
        let ids = in_dir.filter_map(|partition| {
            let index = partition.replicas().position(|id| id == node)?;
            partition.record.directories.get(index).copied()
        });
        let mut ids: BTreeSet<Uuid> = ids.filter(|id| !id.is_reserved()).collect();
        ids.pop_first().filter(|_| ids.is_empty())
    }
}

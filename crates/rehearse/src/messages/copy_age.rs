//! Whether a broker was running when it was copied, and whether its disk is as new as the cluster.

use records::NodeId;

use super::partition::{Partition, ReplicaFiles};
use super::partitions::Partitions;
use super::shutdown::Shutdown;

impl Partitions {
    /// Lets the replicas that were copied from running brokers catch up. Replicas of stopped brokers are unchanged.
    pub(crate) fn catch_up(&mut self) {
        self.is_live = true;
        self.stopped.extend(self.shown_stopped());
        for partition in &mut self.all {
            partition.catch_up(|node| !self.stopped.contains(&node));
        }
        self.mark_restored();
    }

    pub(crate) fn was_running(&self, node: NodeId) -> bool {
        self.is_live && !self.stopped.contains(&node)
    }

    /// Whether an archive shows that the broker was running. A plain copy looks the same as a backup.
    fn was_seen_running(&self, node: NodeId) -> bool {
        self.was_running(node) && self.seen_running.contains(&node)
    }

    /// The brokers whose files show that they were not running, unless an archive knows better.
    pub(crate) fn shown_stopped(&self) -> Vec<NodeId> {
        let ids = self.shutdowns.keys().copied();
        ids.filter(|id| !self.seen_running.contains(id) && self.shows_stop(*id))
            .collect()
    }

    /// Whether all replicas that should have every record are on restored disks, so that records written after the backup leave no trace.
    pub(super) fn has_only_restored_replicas(&self, partition: &Partition) -> bool {
        let replicas = || partition.on_disk.iter();
        let has_electable = replicas().any(|replica| partition.is_electable(replica.node));
        // A killed broker's disk has no exact date. If another disk is too old, this one may be as old, unless it has more records.
        let has_backdated_disk = self.undated.iter().any(|id| self.is_backdated(*id));
        let is_doubtful = |replica: &ReplicaFiles| {
            let backdated = replicas().filter(|other| self.is_backdated(other.node));
            let longest = backdated.map(|other| other.log.position()).max();
            has_backdated_disk
                && self.shutdown(replica.node).is_unclean()
                && !self.was_seen_running(replica.node)
                && longest.is_none_or(|end| end >= replica.log.position())
        };
        let mut witnesses =
            replicas().filter(|replica| partition.is_electable(replica.node) || !has_electable);
        !partition.on_disk.is_empty()
            && witnesses
                .all(|replica| self.restored.contains(&replica.node) || is_doubtful(replica))
    }

    /// The in-sync replicas, if none was shut down cleanly or was seen running. Only a shutdown marker shows that nothing was written later.
    pub(super) fn without_clean_replica(&self, partition: &Partition) -> Vec<NodeId> {
        let is_final = |id: &NodeId| self.shutdown(*id).is_final() || self.was_seen_running(*id);
        let holders = partition.on_disk.iter().map(|replica| replica.node);
        let ids: Vec<_> = holders.filter(|id| partition.is_electable(*id)).collect();
        if ids.iter().any(is_final) {
            Vec::new()
        } else {
            ids
        }
    }

    /// Whether the files cannot be a copy of a running broker: it has a shutdown marker, or lacks a leader epoch that it has replayed.
    pub(crate) fn shows_stop(&self, node: NodeId) -> bool {
        let lacks_epoch = |partition: &Partition| {
            partition.leader_without_epoch() == Some(node)
                && self.log_ends.get(&node) > Some(&partition.changed_at)
        };
        self.stopped.contains(&node)
            || self.shutdown(node) == Shutdown::Earlier
            || self.all.iter().any(lacks_epoch)
    }

    /// Whether a stopped broker's own files are older than the metadata. A replica that merely lags is no such sign.
    pub(crate) fn looks_restored(&self, node: NodeId) -> bool {
        let mut replicas = self.all.iter().flat_map(|partition| &partition.on_disk);
        let has_old_log = self.with_outdated_log.contains(&node) && !self.was_running(node);
        (self.is_backdated(node) || has_old_log)
            && replicas.any(|replica| replica.node == node && replica.log.has_segment_offsets())
    }

    /// Whether the node has a metadata log, and yet lacks a file that the controllers' last record of its broker implies.
    pub(super) fn is_backdated(&self, node: NodeId) -> bool {
        self.undated.contains(&node)
            && !self.was_running(node)
            && self.log_ends.get(&node).is_some_and(|end| *end > 0)
    }

    /// Whether a running broker has no trace of a partition, and may have been copied before it learnt of it.
    pub(super) fn is_copied_before(&self, partition: &Partition, node: NodeId) -> bool {
        let is_behind = self
            .log_ends
            .get(&node)
            .is_some_and(|end| (1..=partition.changed_at).contains(end));
        self.was_running(node)
            && !partition.has_files_on(node)
            && (is_behind || partition.record.partition_epoch == 0)
    }
}

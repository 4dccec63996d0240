//! The partitions of the input metadata, and which broker starts with which of their replicas.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use disk::path;
use records::metadata::{PartitionRecord, RegisterBrokerRecord};
use records::{NodeId, Uuid};

use super::copies::CopySummaries;
use super::directory::{FileAnomalies, read_directory};
use super::disks::{directory_ids, displaced_brokers, has_new_disks, mismatched_disk_owner};
use super::log_configs::{Downtime, LogConfigs};
use super::partition::{Agreement, Folder, Origin, Partition, ReplicaFiles};
use super::placement::Placement;
use super::shutdown::Shutdown;
use crate::plan::{Plan, PlannedNode};

/// The partitions and broker registrations in the input metadata logs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Metadata {
    /// Each partition, with the offset of its last change.
    pub(crate) partitions: BTreeMap<(String, i32), (PartitionRecord, i64)>,
    /// The last registration of each broker. Its epoch is its offset.
    pub(crate) registrations: BTreeMap<NodeId, RegisterBrokerRecord>,
    /// The end of the undamaged metadata log of each input node.
    pub(crate) log_ends: BTreeMap<NodeId, i64>,
    pub(crate) configs: LogConfigs,
    pub(crate) dates: Dates,
}

impl Metadata {
    /// The directory ids in the registration of each broker.
    pub(crate) fn directories(&self) -> BTreeMap<NodeId, Vec<Uuid>> {
        let brokers = self.registrations.iter();
        brokers
            .map(|(id, own)| (*id, own.log_dirs.clone()))
            .collect()
    }
}

/// What the metadata shows about the age of the input.
#[derive(Clone, Debug, Default)]
pub(crate) struct Dates {
    /// The time of the last record, unless only a snapshot is left.
    pub(crate) time_ms: Option<i64>,
    /// The brokers that have begun a controlled shutdown since their registration.
    pub(crate) shutting_down: BTreeSet<NodeId>,
    /// The brokers whose own logs end before the controllers last heard from them.
    pub(crate) outdated: BTreeSet<NodeId>,
}

/// All partitions with their replicas on the input disks, and what those disks show about each broker.
#[derive(Clone, Debug, Default)]
pub(crate) struct Partitions {
    pub(super) all: Vec<Partition>,
    /// The number of partitions, if no broker is in the input and so `all` is empty.
    pub(super) skipped_count: usize,
    pub(crate) absent_brokers: BTreeSet<NodeId>,
    /// Nodes whose partitions are assumed to be left out of the copy: they have their registered disks, but no node has partition files.
    pub(crate) not_copied: BTreeSet<NodeId>,
    /// Nodes that have their registered disks and a metadata log, but no partition files. If other brokers have partition files, the
    /// replicas of these nodes count as lost, although they may only be missing from the copy.
    only_metadata: BTreeSet<NodeId>,
    /// Maps a broker id to the input node that has the broker's disk under a different `node.id`.
    misplaced_disks: BTreeMap<NodeId, NodeId>,
    /// Brokers that are not in the input, and at whose registered address a node with new disks listens.
    pub(super) displaced: BTreeSet<NodeId>,
    pub(crate) anomalies: FileAnomalies,
    /// Brokers whose disks may be older than the cluster, as after restoring a backup.
    pub(crate) restored: BTreeSet<NodeId>,
    /// The brokers whose metadata logs end before their own registration records.
    pub(super) with_outdated_log: BTreeSet<NodeId>,
    /// The brokers whose disks do not show that they are as new as the controllers' last record of them.
    pub(super) undated: BTreeSet<NodeId>,
    pub(super) log_ends: BTreeMap<NodeId, i64>,
    pub(super) configs: LogConfigs,
    pub(super) downtime: Downtime,
    pub(super) shutdowns: BTreeMap<NodeId, Shutdown>,
    /// The ids of the log directories of each node. A node is left out if one of its ids is unknown.
    pub(super) directory_ids: BTreeMap<NodeId, BTreeSet<Uuid>>,
    /// The nodes that were not running when they were copied, as their shutdown markers or their archives show.
    pub(super) stopped: BTreeSet<NodeId>,
    pub(super) seen_running: BTreeSet<NodeId>,
    /// The node and name of each folder whose partition is unknown to the metadata, and was not deleted either.
    pub(crate) unlisted: Vec<(NodeId, String)>,
    /// Whether a voter is missing from the input. Its log may have partitions or leaders that the other logs lack.
    pub(crate) is_voter_missing: bool,
    /// Whether a log directory has an unloaded copy of unknown content. It could be of any partition.
    pub(crate) has_unloaded_copy: bool,
    /// Whether the directories were copied while the cluster was running.
    pub(super) is_live: bool,
}

impl Partitions {
    /// Reads the replicas in `dirs`, which lists all directories of each node, including unconfigured ones.
    pub(crate) fn read(
        metadata: Metadata,
        dirs: &[(&PlannedNode, Vec<String>)],
        copies: &CopySummaries,
    ) -> Self {
        let (mut by_name, registered_dirs) = (BTreeMap::new(), metadata.directories());
        for ((topic, _), (record, changed_at)) in metadata.partitions {
            let partition = Partition {
                is_compacted: metadata.configs.was_compacted(&topic),
                is_tiered: metadata.configs.is_tiered(&topic),
                changed_at,
                topic,
                record,
                on_disk: Vec::new(),
                strays: Vec::new(),
            };
            by_name.insert(partition.name(), partition);
        }
        let (mut anomalies, mut shutdowns) = (FileAnomalies::default(), BTreeMap::new());
        for (node, dirs) in dirs {
            let id = node.id();
            if let Some(broker) = metadata.registrations.get(&id) {
                let is_complete = copies.is_assumed_complete(id);
                shutdowns.insert(id, Shutdown::of(node, broker.broker_epoch, is_complete));
            }
            for dir in dirs {
                read_directory(node, dir, copies, &mut by_name, &mut anomalies);
            }
        }
        for partition in by_name.values_mut() {
            partition.mark_damaged_headers();
        }
        // A copy of the metadata alone is indistinguishable from a cluster that has lost every trace of its partitions.
        let on_disk = by_name.values().flat_map(|partition| &partition.on_disk);
        let with_partitions: BTreeSet<NodeId> = on_disk.map(|replica| replica.node).collect();
        let nodes = || dirs.iter().map(|(node, _)| *node);
        let without_partitions = nodes()
            .filter(|node| !has_new_disks(node, &registered_dirs))
            .map(PlannedNode::id)
            .filter(|id| !with_partitions.contains(id));
        let has_log = |id: &NodeId| metadata.log_ends.get(id).is_some_and(|end| *end > 0);
        let owners = nodes().filter_map(|node| Some((mismatched_disk_owner(node)?, node.id())));
        let misplaced: BTreeMap<NodeId, NodeId> = owners.collect();
        let holder_of = |id| misplaced.get(&id).copied().unwrap_or(id);
        // A broker fetches its own registration before it serves, so a log that ends earlier suggests a restored disk.
        let brokers = metadata.registrations.iter();
        let epochs = brokers.map(|(id, broker)| (holder_of(*id), broker.broker_epoch));
        let outdated_logs = epochs.filter(|(id, epoch)| {
            let end = metadata.log_ends.get(id);
            end.is_some_and(|end| (1..=*epoch).contains(end))
        });
        let mut partitions = Partitions {
            stopped: copies.stopped.clone(),
            seen_running: copies.seen_running.clone(),
            displaced: displaced_brokers(&metadata.registrations, &registered_dirs, dirs),
            only_metadata: without_partitions.clone().filter(has_log).collect(),
            not_copied: without_partitions
                .filter(|_| with_partitions.is_empty())
                .collect(),
            with_outdated_log: outdated_logs.map(|(id, _)| id).collect(),
            shutdowns,
            directory_ids: nodes()
                .filter_map(|node| Some((node.id(), directory_ids(node)?)))
                .collect(),
            all: by_name.into_values().collect(),
            anomalies,
            misplaced_disks: misplaced,
            log_ends: metadata.log_ends,
            configs: metadata.configs,
            ..Partitions::default()
        };
        partitions.date_disks(&metadata.dates, copies.start_ms);
        partitions
    }

    fn date_disks(&mut self, dates: &Dates, start_ms: Option<i64>) {
        for (id, shutdown) in &self.shutdowns {
            let is_dated = match shutdown {
                // The marker is the last file that the registered process has written, but a restore can leave it among older ones.
                Shutdown::Clean | Shutdown::BeforeNewDirectory => {
                    self.stopped.insert(*id);
                    let mut replicas = self.all.iter().flat_map(|partition| &partition.on_disk);
                    let has_log = self.log_ends.get(id).is_some_and(|end| *end > 0);
                    replicas.all(|replica| replica.node != *id || replica.is_flushed)
                        && !(has_log && dates.outdated.contains(id))
                }
                Shutdown::Unknown(_) => !dates.outdated.contains(id),
                Shutdown::Unclean => {
                    !dates.outdated.contains(id) && !dates.shutting_down.contains(id)
                }
                Shutdown::Earlier => false,
            };
            self.undated.extend((!is_dated).then_some(*id));
        }
        self.undated
            .extend(self.all.iter().filter_map(Partition::leader_without_epoch));
        let from_ms = dates.time_ms.unwrap_or(0);
        self.downtime = Downtime {
            from_ms,
            to_ms: from_ms.max(start_ms.unwrap_or(0)),
        };
        self.mark_restored();
    }

    pub(crate) fn agreement(&self) -> impl Iterator<Item = (String, Agreement)> {
        self.all
            .iter()
            .map(|partition| (partition.name(), partition.agreement(&self.absent_brokers)))
    }

    /// The partitions that have no leader in the input, although they have an ISR.
    pub(crate) fn offline_with_isr(&self) -> BTreeSet<String> {
        let all = self.all.iter();
        let offline =
            all.filter(|partition| partition.record.leader < 0 && !partition.record.isr.is_empty());
        offline.map(Partition::name).collect()
    }

    pub(crate) fn keys(&self) -> BTreeSet<(Uuid, i32)> {
        let records = self.all.iter().map(|partition| &partition.record);
        records
            .map(|record| (record.topic_id, record.partition_id))
            .collect()
    }

    /// Whether the node's other directories are known to have every message of the replicas in `dir`.
    pub(crate) fn has_all_of(&self, node: NodeId, dir: &str) -> bool {
        self.all.iter().all(|partition| {
            let local = || {
                partition
                    .on_disk
                    .iter()
                    .filter(|replica| replica.node == node)
            };
            let others = || local().filter(|other| other.dir != dir && other.log.is_known());
            local().filter(|copy| copy.dir == dir).all(|copy| {
                copy.log.is_known()
                    && others().any(|other| copy.log.missing_from(&other.log).is_empty())
            })
        })
    }

    pub(super) fn mark_restored(&mut self) {
        let (mut distrusted, mut possibly_restored) =
            (self.with_outdated_log.clone(), self.undated.clone());
        // A running broker has gone on after it was copied.
        possibly_restored.retain(|id| !self.was_running(*id));
        for partition in &self.all {
            for node in partition.lagging_nodes() {
                if partition.is_electable(node) {
                    distrusted.insert(node);
                } else if !self.shutdown(node).is_final() {
                    // A clean shutdown marker with the latest broker epoch would show that the broker was stopped early, not restored.
                    possibly_restored.insert(node);
                }
            }
        }
        for partition in &mut self.all {
            partition.mark_in_sync(&distrusted);
        }
        self.restored = &distrusted | &possibly_restored;
    }

    pub(super) fn shutdown(&self, node: NodeId) -> Shutdown {
        self.shutdowns
            .get(&node)
            .copied()
            .unwrap_or(Shutdown::Unclean)
    }

    /// Adds the files that the copies omit, and on which the start of a simulated broker depends.
    pub(crate) fn complete_disks(&self, plan: &mut Plan) {
        for node in &mut plan.nodes {
            let id = node.id();
            // If the survival of a partition's records depends on this assumption, it is reported as unknown.
            if let Shutdown::Unknown(epoch) = self.shutdown(id)
                && self.all.iter().any(|partition| partition.is_in_elr(id))
            {
                node.mark_clean_shutdown(epoch);
            }
            // A simulated broker takes a folder with only a damaged topic id for its own unfinished one. A real one has a segment.
            let damaged = self.anomalies.damaged_topic_ids.iter();
            for (_, folder) in damaged.filter(|(owner, _)| *owner == id) {
                if !world::is_metadata_log(path::file_name(folder))
                    && node.disk.files_in(folder).count() == 1
                {
                    node.disk
                        .put(&path::join(folder, &format!("{:020}.log", 0)), Bytes::new());
                    node.disk.sync_all();
                }
            }
        }
    }

    pub(crate) fn without_brokers(count: usize) -> Self {
        Partitions {
            skipped_count: count,
            ..Partitions::default()
        }
    }

    /// Each assigned replica, with the log that it starts with.
    pub(super) fn origins(
        &self,
        partition: &Partition,
        placement: &Placement,
    ) -> impl Iterator<Item = (NodeId, Origin)> + Clone {
        let origin = |id| (id, self.origin(partition, id, placement));
        partition.replicas().map(origin)
    }

    /// The log with which a broker starts. The broker renames a folder without a topic id to `-stray`, and creates an empty log.
    pub(super) fn origin(
        &self,
        partition: &Partition,
        broker: NodeId,
        placement: &Placement,
    ) -> Origin {
        if placement.emptied.contains(&broker) {
            return Origin::Empty;
        }
        let Some((node, dirs)) = placement.brokers.get(&broker) else {
            let is_without =
                |node: &NodeId| !self.not_copied.contains(node) && !partition.has_files_on(*node);
            return match self.misplaced_disks.get(&broker) {
                Some(node) if is_without(node) => Origin::Empty,
                _ => Origin::Unknown,
            };
        };
        let is_loaded = |replica: &ReplicaFiles| {
            let is_in = |folders: &BTreeSet<(NodeId, String)>| {
                !folders.is_empty()
                    && folders.contains(&(*node, path::join(&replica.dir, &partition.name())))
            };
            replica.node == *node
                && dirs.contains(&replica.dir)
                && (replica.folder == Folder::Present || is_in(&placement.repaired))
                && !is_in(&placement.removed)
        };
        let is_too_new = self.is_copied_before(partition, *node);
        // If the node's disk belongs to an absent broker and its `node.id` is wrong, the disk of `broker` is not in the input.
        let has_wrong_id = self.misplaced_disks.iter().any(|(owner, holder)| {
            holder == node && *owner != broker && self.absent_brokers.contains(owner)
        });
        match partition.on_disk.iter().position(is_loaded) {
            Some(index) => {
                Origin::OnDisk(partition.on_disk[index].catches_up_with.unwrap_or(index))
            }
            None if is_too_new || has_wrong_id || self.not_copied.contains(node) => Origin::Unknown,
            None => Origin::Empty,
        }
    }

    /// The node and partition name of each replica whose log end was not read. A partition is included if `is_affected(name, node)` is true
    /// for any of its replicas.
    pub(crate) fn unread_replicas(
        &self,
        placement: &Placement,
        is_affected: impl Fn(&str, NodeId) -> bool,
    ) -> Vec<(NodeId, String)> {
        let mut unread = Vec::new();
        for partition in &self.all {
            let has_intact = self.intact_replicas(partition, placement).next().is_some();
            let on_disk = partition.on_disk.iter().map(|replica| {
                let is_read =
                    replica.log.has_segment_offsets() && replica.catches_up_with.is_none();
                // The end of an unreadable log does not matter if an intact replica leads in its place.
                (
                    replica.node,
                    is_read || has_intact && replica.log.is_unreadable(),
                )
            });
            let assigned = partition.replicas().filter_map(|broker| {
                let (node, _) = placement.brokers.get(&broker)?;
                let is_known = self.origin(partition, broker, placement) != Origin::Unknown;
                Some((*node, is_known && !self.only_metadata.contains(node)))
            });
            let (replicas, name) = (on_disk.chain(assigned), partition.name());
            if replicas.clone().any(|(node, _)| is_affected(&name, node)) {
                for (node, _) in replicas.filter(|(_, is_read)| !is_read) {
                    unread.push((node, name.clone()));
                }
            }
        }
        unread
    }

    /// The node and partition name of each replica whose files were read, but are damaged or do not show where the log ends.
    pub(crate) fn unreadable_replicas(&self) -> BTreeSet<(NodeId, String)> {
        let replicas = self.all.iter().flat_map(|partition| {
            let on_disk = partition.on_disk.iter();
            let unreadable = on_disk.filter(|replica| replica.log.is_unreadable());
            unreadable.map(|replica| (replica.node, partition.name()))
        });
        replicas.collect()
    }

    /// The replicas of these partitions whose brokers are not in the input, and not declared lost.
    pub(crate) fn absent_replicas(
        &self,
        placement: &Placement,
        names: &BTreeSet<String>,
    ) -> Vec<(NodeId, String)> {
        let all = self.all.iter();
        let selected = all.filter(|partition| names.contains(&partition.name()));
        let absent = selected.flat_map(|partition| {
            let origins = self.origins(partition, placement);
            let absent = origins.filter(|(_, origin)| *origin == Origin::Unknown);
            absent.map(|(id, _)| (id, partition.name()))
        });
        absent.collect()
    }

    /// The brokers that have replicas, and start with none of them.
    pub(crate) fn empty_brokers(&self, placement: &Placement) -> Vec<NodeId> {
        let mut is_empty: BTreeMap<NodeId, bool> = BTreeMap::new();
        for partition in &self.all {
            for (broker, origin) in self.origins(partition, placement) {
                *is_empty.entry(broker).or_insert(true) &= origin == Origin::Empty;
            }
        }
        is_empty.retain(|_, is_empty| *is_empty);
        is_empty.into_keys().collect()
    }
}

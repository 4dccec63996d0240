//! Lists the replicas whose files or settings need a finding.

use std::collections::{BTreeMap, BTreeSet};

use disk::path;
use records::{NodeId, Uuid};

use super::batch_headers::SuspectHeader;
use super::log_configs::{Downtime, Retention};
use super::partition::{Folder, Origin, Partition};
use super::partitions::Partitions;
use super::placement::Placement;
use super::{MessageLoss, UnknownReason, UnreadFolder};

impl Partitions {
    /// The folders of assigned replicas without a readable `partition.metadata`: node, path, and the id of the topic with this name.
    pub(crate) fn folders_without_topic_id(&self) -> Vec<(NodeId, String, Uuid)> {
        let folders = self.all.iter().flat_map(|partition| {
            let on_disk = partition.on_disk.iter().filter(|replica| {
                replica.folder == Folder::WithoutTopicId
                    && partition.record.replicas.contains(&replica.node.0)
            });
            on_disk.map(|replica| {
                let folder = path::join(&replica.dir, &partition.name());
                (replica.node, folder, partition.record.topic_id)
            })
        });
        folders.collect()
    }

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

    /// The names of the partitions whose files are damaged: by node, kind of damage, and whether a healthy broker can leave it.
    pub(crate) fn damaged_replicas(&self) -> BTreeMap<(NodeId, UnknownReason, bool), Vec<String>> {
        let mut names: BTreeMap<_, Vec<String>> = BTreeMap::new();
        for partition in &self.all {
            for files in &partition.on_disk {
                let reason = match files.log.ensure_known() {
                    // The files of a running broker can contradict each other without any damage.
                    Err(reason @ UnknownReason::WrongLogStart) if !files.log.is_live_copy => reason,
                    Err(reason @ UnknownReason::Unread(UnreadFolder::WrongChecksum)) => reason,
                    _ => continue,
                };
                // A crash can leave an outdated log start.
                let is_harmless =
                    reason == UnknownReason::WrongLogStart && !files.log.starts_after_its_end();
                let damaged = names.entry((files.node, reason, is_harmless)).or_default();
                damaged.push(partition.name());
            }
        }
        names
    }

    /// The partitions that stay offline if a broker that is `down`, or has lost the replica's directory, is the last to leave the ISR.
    /// A broker that was killed leaves it when it registers again, which races with the others. The simulation rarely hits that window.
    pub(crate) fn offline_after_a_race(
        &self,
        down: &[NodeId],
        lacks_directory: impl Fn(NodeId, Uuid) -> bool,
    ) -> impl Iterator<Item = String> {
        let is_at_risk = move |partition: &&Partition| {
            let mut isr = partition.record.isr.iter().copied().map(NodeId);
            let is_killed = |id| self.shutdown(id).is_unclean() && partition.has_files_on(id);
            let cannot_lead = |id| {
                let mut directories = partition.replicas().zip(&partition.record.directories);
                down.contains(&id)
                    || directories.any(|(replica, directory)| {
                        replica == id && !directory.is_reserved() && lacks_directory(id, *directory)
                    })
            };
            isr.clone().any(cannot_lead) && isr.all(|id| cannot_lead(id) || is_killed(id))
        };
        self.all.iter().filter(is_at_risk).map(Partition::name)
    }

    /// The nodes with damaged segments or checkpoints. Kafka may exit while it loads them, and segments are not simulated.
    pub(crate) fn nodes_with_damaged_files(&self) -> BTreeSet<NodeId> {
        let replicas = self.damaged_replicas().into_keys().map(|(id, ..)| id);
        let files = self.anomalies.damaged.iter().map(|(id, ..)| *id);
        let tails = self.anomalies.invalid_tails.iter().map(|(id, ..)| *id);
        let headers = self.damaged_headers().into_keys();
        replicas.chain(files).chain(tails).chain(headers).collect()
    }

    /// For each node with damaged batch headers: the names of the partitions, and the first of the headers.
    pub(crate) fn damaged_headers(&self) -> BTreeMap<NodeId, (Vec<String>, &SuspectHeader)> {
        let mut by_node = BTreeMap::new();
        for partition in &self.all {
            for replica in &partition.on_disk {
                if let Some(header) = &replica.suspect_header
                    && replica.log.has_damaged_header()
                {
                    let (names, _) = by_node.entry(replica.node).or_insert((Vec::new(), header));
                    names.push(partition.name());
                }
            }
        }
        by_node
    }

    /// The partitions that each node fetches again, because it has lost their segments.
    pub(crate) fn fetched_again(&self) -> BTreeMap<NodeId, Vec<String>> {
        let mut names: BTreeMap<_, Vec<String>> = BTreeMap::new();
        for partition in &self.all {
            for replica in &partition.on_disk {
                if partition.fetches_everything(replica) {
                    names
                        .entry(replica.node)
                        .or_default()
                        .push(partition.name());
                }
            }
        }
        names
    }

    /// The folders of replicas with an offset gap that another replica can fill: node and path.
    pub(crate) fn replicas_with_holes(&self) -> Vec<(NodeId, String)> {
        let folders = self.all.iter().flat_map(|partition| {
            let has_copy = move |hole| partition.on_disk.iter().any(|other| other.log.holds(&hole));
            let on_disk = partition.on_disk.iter().filter(move |replica| {
                partition.record.replicas.contains(&replica.node.0)
                    && replica.log.holes().any(has_copy)
            });
            on_disk.map(|replica| (replica.node, path::join(&replica.dir, &partition.name())))
        });
        folders.collect()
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
        let selected = self.all.iter().filter(|partition| {
            !partition.unloaded.is_empty() && names.contains(&partition.name())
        });
        selected
            .flat_map(|partition| partition.unloaded.clone())
            .collect()
    }

    /// The partitions for which the controller can elect a replica that is out of sync.
    pub(crate) fn with_unclean_election(&self, placement: &Placement) -> BTreeSet<String> {
        let allowed = self.all.iter().filter(|partition| {
            self.configs
                .allows_unclean_election(&partition.topic, placement.allows_unclean_election)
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

    /// The setting with which `broker` would delete records of this log, if it started at `start_ms` or else as planned.
    pub(super) fn deleting_retention(
        &self,
        (partition, log): (&Partition, Origin),
        (broker, placement): (NodeId, &Placement),
        start_ms: Option<i64>,
    ) -> Option<Retention> {
        let Origin::OnDisk(index) = log else {
            return None;
        };
        let file = placement
            .retention
            .get(&placement.brokers.get(&broker)?.0)?;
        let downtime = Downtime {
            to_ms: start_ms.unwrap_or(self.downtime.to_ms),
            ..self.downtime
        };
        self.configs.deleting_retention(
            (&partition.topic, &partition.on_disk[index]),
            (broker, file),
            downtime,
        )
    }

    /// Whether retention or compaction can remove records of this log soon after the start of `broker`.
    pub(super) fn may_remove_records(
        &self,
        (partition, log): (&Partition, Origin),
        (broker, placement): (NodeId, &Placement),
    ) -> bool {
        let file = placement.retention.get(&placement.original_id(broker));
        let (Origin::OnDisk(index), Some(file)) = (log, file) else {
            return false;
        };
        let replica = (partition.topic.as_str(), &partition.on_disk[index]);
        self.configs
            .may_be_cleaned(replica, (broker, file), self.downtime)
            || self
                .deleting_retention((partition, log), (broker, placement), None)
                .is_some()
    }

    /// The messages that the retention in a configuration file deletes soon after the start. No run simulates this.
    pub(crate) fn losses_to_retention(&self, placement: &Placement) -> BTreeSet<MessageLoss> {
        let losses = self
            .deleted_by_static_retention(placement)
            .flat_map(|((node, _), names)| {
                names.into_iter().map(move |partition| MessageLoss {
                    partition,
                    held_by: vec![node],
                    first_offset: None,
                    last_offset: None,
                    certain: false,
                    has_unloaded_copy: false,
                    has_absent_holder: false,
                })
            });
        losses.collect()
    }

    /// The part of [`Self::deleted_by_retention`] that is due to configuration files. Dynamic settings were in force before the copy.
    pub(crate) fn deleted_by_static_retention(
        &self,
        placement: &Placement,
    ) -> impl Iterator<Item = ((NodeId, Retention), BTreeSet<String>)> + use<> {
        let deleted = self.deleted_by_retention(placement, None).into_iter();
        deleted.filter(|((_, setting), _)| !setting.is_dynamic)
    }

    /// The partitions of which an in-sync replica deletes records, by broker and setting.
    pub(crate) fn deleted_by_retention(
        &self,
        placement: &Placement,
        start_ms: Option<i64>,
    ) -> BTreeMap<(NodeId, Retention), BTreeSet<String>> {
        let mut names: BTreeMap<_, BTreeSet<String>> = BTreeMap::new();
        for partition in &self.all {
            for id in partition
                .replicas()
                .filter(|id| partition.is_electable(*id))
            {
                let log = self.origin(partition, id, placement);
                if let Some(setting) =
                    self.deleting_retention((partition, log), (id, placement), start_ms)
                {
                    names
                        .entry((id, setting))
                        .or_default()
                        .insert(partition.name());
                }
            }
        }
        names
    }
}

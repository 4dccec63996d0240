//! The partitions of the given metadata, and which broker starts with which of their replicas.

use std::collections::{BTreeMap, BTreeSet};

use config::ProcessRole;
use config::meta_properties::{self, MetaProperties};
use disk::path;
use raft_log::SegmentOffsets;
use records::metadata::PartitionRecord;
use records::{NodeId, Uuid};

use super::partition::{Folder, Origin, Partition, Trace};
use super::traces::{Irregular, read_directory};
use crate::plan::{Edit, Plan, PlannedNode};

/// For each node, and each path of a partition folder, the offsets in its segments. A folder that is not listed has an unknown log end.
pub type Segments = BTreeMap<NodeId, BTreeMap<String, SegmentOffsets>>;

/// What the given metadata logs say about brokers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Metadata {
    /// By topic name and number.
    pub(crate) partitions: BTreeMap<(String, i32), PartitionRecord>,
    /// The directory ids in the registration of each broker.
    pub(crate) directories: BTreeMap<NodeId, Vec<Uuid>>,
    /// The hosts and ports in the registration of each broker.
    pub(crate) addresses: BTreeMap<NodeId, Vec<(String, u16)>>,
    /// The offset of the last registration of each broker.
    pub(crate) broker_epochs: BTreeMap<NodeId, i64>,
    /// The end of the undamaged metadata log of each given node.
    pub(crate) log_ends: BTreeMap<NodeId, i64>,
    /// The topics whose own `cleanup.policy` contains `compact`.
    pub(crate) compacted: BTreeSet<String>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Partitions {
    pub(super) all: Vec<Partition>,
    /// The number of partitions, if no broker is given and so `all` is empty.
    pub(super) without_brokers: usize,
    /// The registered brokers whose id no given configuration has.
    pub(crate) not_given: BTreeSet<NodeId>,
    /// Brokers of which only the metadata was copied.
    pub(crate) not_copied: BTreeSet<NodeId>,
    /// Nodes with their old disks and a metadata log, but no trace of a partition. Beside whole directories of other brokers, their
    /// replicas count as lost, although they may only be missing from the copy.
    only_metadata: BTreeSet<NodeId>,
    /// The given node that has the disk of a broker, if its configuration has another `node.id`.
    misplaced: BTreeMap<NodeId, NodeId>,
    /// Brokers that are not given, and at whose registered address a node with new disks listens.
    pub(super) displaced: BTreeSet<NodeId>,
    pub(crate) irregular: Irregular,
    /// Brokers whose disks may be older than the cluster, as after restoring a backup.
    pub(crate) restored: BTreeSet<NodeId>,
    is_live: bool,
}

/// Which broker reads which of the given directories.
#[derive(Clone, Debug, Default)]
pub(crate) struct Placement {
    /// By the id with which it starts: the given node, and its `log.dirs`.
    pub(super) brokers: BTreeMap<NodeId, (NodeId, Vec<String>)>,
    /// Folders that get a new `partition.metadata`, or their name back.
    repaired: BTreeSet<(NodeId, String)>,
    /// The settings that decide which messages each broker deletes.
    retention: BTreeMap<NodeId, Vec<(String, String)>>,
    /// Whether a later configuration has other such settings.
    pub(super) changes_retention: bool,
    /// Files and folders that are moved into the backup.
    removed: BTreeSet<(NodeId, String)>,
    /// Brokers whose disks were replaced, or that are given up.
    pub(crate) emptied: BTreeSet<NodeId>,
}

impl Placement {
    /// After the edits of the plan.
    pub(crate) fn of(plan: &Plan) -> Self {
        let mut placement = Placement::default();
        for node in &plan.nodes {
            let config = plan
                .edited_config(node)
                .unwrap_or_else(|| node.config.clone());
            if config.server().has_role(ProcessRole::Broker) {
                placement.place(node.config.node_id(), config.server());
            }
        }
        for edit in &plan.edits {
            if let Edit::Remove { node, file } = edit {
                placement.removed.insert((*node, file.clone()));
            }
            placement.repaired.extend(match edit {
                Edit::Put { node, file, .. } => Some((*node, path::parent(file).to_owned())),
                Edit::Move { node, to, .. } => Some((*node, to.clone())),
                _ => None,
            });
        }
        placement
    }

    /// Whether a broker starts with this file of a given node.
    pub(crate) fn reads(&self, node: NodeId, file: &str) -> bool {
        let mut dirs = self
            .brokers
            .values()
            .filter(|(given, _)| *given == node)
            .flat_map(|(_, dirs)| dirs);
        let is_removed = |path: &str| self.removed.contains(&(node, path.to_owned()));
        dirs.any(|dir| path::parent(file) == dir || path::parent(path::parent(file)) == dir)
            && !is_removed(file)
            && !is_removed(path::parent(file))
    }

    /// The id in the given configuration of the broker that starts with this id.
    pub(crate) fn given_id(&self, id: NodeId) -> NodeId {
        self.brokers.get(&id).map_or(id, |(given, _)| *given)
    }

    /// Returns whether the broker reads other directories than before.
    pub(super) fn place(&mut self, given: NodeId, server: &config::ServerConfig) -> bool {
        let is_retention =
            |key: &str| key.starts_with("log.retention.") || key == "log.cleanup.policy";
        let retention: Vec<_> = server
            .lines
            .clone()
            .into_iter()
            .filter(|(key, _)| is_retention(key))
            .collect();
        self.changes_retention |= self
            .retention
            .insert(given, retention.clone())
            .is_some_and(|old| old != retention);
        let place = (
            given,
            server.log_dirs.iter().map(|dir| path::clean(dir)).collect(),
        );
        self.brokers.insert(server.node_id, place.clone()) != Some(place)
    }
}

impl Partitions {
    /// `dirs` are the directories of each node, also those that its configuration lacks.
    pub(crate) fn read(
        metadata: Metadata,
        dirs: &[(&PlannedNode, Vec<String>)],
        segments: &Segments,
    ) -> Self {
        let mut by_name: BTreeMap<String, Partition> = BTreeMap::new();
        for ((topic, _), record) in metadata.partitions {
            let partition = Partition {
                is_compacted: metadata.compacted.contains(&topic),
                topic,
                record,
                traces: Vec::new(),
            };
            by_name.insert(partition.name(), partition);
        }
        let mut irregular = Irregular::default();
        for (node, dirs) in dirs {
            let segments = segments.get(&node.config.node_id());
            for dir in dirs {
                read_directory(node, dir, segments, &mut by_name, &mut irregular);
            }
        }
        // A copy of the metadata alone is indistinguishable from a cluster that has lost every trace of its partitions.
        let traces = by_name.values().flat_map(|partition| &partition.traces);
        let with_traces: BTreeSet<NodeId> = traces.map(|trace| trace.node).collect();
        let without_traces = dirs
            .iter()
            .filter(|(node, _)| !has_new_disks(node, &metadata.directories))
            .map(|(node, _)| node.config.node_id())
            .filter(|id| !with_traces.contains(id));
        let has_log = |id: &NodeId| metadata.log_ends.get(id).is_some_and(|end| *end > 0);
        let owners = dirs
            .iter()
            .filter_map(|(node, _)| Some((other_owner(node)?, node.config.node_id())));
        let misplaced: BTreeMap<NodeId, NodeId> = owners.collect();
        let given_id = |id| misplaced.get(&id).copied().unwrap_or(id);
        // A broker fetches its own registration before it serves.
        let epochs = metadata
            .broker_epochs
            .iter()
            .map(|(id, epoch)| (given_id(*id), *epoch));
        let older = epochs.filter(|(id, epoch)| {
            metadata
                .log_ends
                .get(id)
                .is_some_and(|end| (1..=*epoch).contains(end))
        });
        let copies = by_name.values().flat_map(Partition::older_copies);
        let restored = older.map(|(id, _)| id).chain(copies).collect();
        Partitions {
            displaced: displaced(&metadata.addresses, &metadata.directories, dirs),
            only_metadata: without_traces.clone().filter(has_log).collect(),
            not_copied: without_traces.filter(|_| with_traces.is_empty()).collect(),
            restored,
            all: by_name.into_values().collect(),
            irregular,
            misplaced,
            ..Partitions::default()
        }
    }

    pub(crate) fn without_brokers(count: usize) -> Self {
        Partitions {
            without_brokers: count,
            ..Partitions::default()
        }
    }

    /// Gives the in-sync replicas that are prefixes of the longest one what they would have fetched by the time of the last copy.
    pub(crate) fn catch_up(&mut self) {
        self.is_live = true;
        self.restored.clear();
        for partition in &mut self.all {
            for trace in &mut partition.traces {
                trace.log.torn_end = None;
            }
            let is_replica = |trace: &Trace| {
                trace.folder == Folder::Present && partition.record.replicas.contains(&trace.node.0)
            };
            let logs = partition
                .traces
                .iter()
                .filter(|trace| is_replica(trace))
                .map(|trace| &trace.log);
            let Some(longest) = logs.max_by_key(|log| log.position()).cloned() else {
                continue;
            };
            for trace in partition
                .traces
                .iter_mut()
                .filter(|trace| is_replica(trace) && partition.record.isr.contains(&trace.node.0))
            {
                let has_own_records = trace.log.holds(&(trace.log.high_watermark - 1..i64::MAX))
                    || trace.log.high_watermark == 0;
                if has_own_records && trace.log.lacking_in(&longest).offsets.is_empty() {
                    trace.is_end_read &= trace.log.position() == longest.position();
                    trace.log = longest.clone();
                }
            }
        }
    }

    /// Whether restored disks are all that is left of a partition, so that nothing shows what it got after their backup.
    pub(super) fn is_only_restored(&self, partition: &Partition) -> bool {
        let mut nodes = partition.traces.iter().map(|trace| trace.node);
        !partition.traces.is_empty() && nodes.all(|node| self.restored.contains(&node))
    }

    /// The names of those partitions.
    pub(crate) fn only_restored(&self) -> Vec<String> {
        let all = self.all.iter().filter(|one| self.is_only_restored(one));
        all.map(Partition::name).collect()
    }

    /// The log with which a broker starts. It renames a folder without a topic id to `-stray`, and creates an empty one.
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
            let disk = self
                .misplaced
                .get(&broker)
                .filter(|node| !self.not_copied.contains(node));
            let is_gone =
                disk.is_some_and(|node| partition.traces.iter().all(|trace| trace.node != *node));
            return if is_gone {
                Origin::Empty
            } else {
                Origin::Unknown
            };
        };
        let is_loaded = |trace: &Trace| {
            let is_in = |folders: &BTreeSet<(NodeId, String)>| {
                !folders.is_empty()
                    && folders.contains(&(*node, path::join(&trace.dir, &partition.name())))
            };
            trace.node == *node
                && dirs.contains(&trace.dir)
                && (trace.folder == Folder::Present || is_in(&placement.repaired))
                && !is_in(&placement.removed)
        };
        // A running broker may have been copied just before the partition was created.
        let is_too_new = self.is_live
            && partition.record.partition_epoch == 0
            && partition.traces.iter().all(|trace| trace.node != *node);
        match partition.traces.iter().position(is_loaded) {
            Some(at) => Origin::Given(at),
            None if is_too_new || self.not_copied.contains(node) => Origin::Unknown,
            None => Origin::Empty,
        }
    }

    /// The given replicas whose log ends were not read from their files, in the partitions that `is_concerned` selects by their names
    /// and by the given nodes that have or should have them.
    pub(crate) fn unread_replicas(
        &self,
        placement: &Placement,
        is_concerned: impl Fn(&str, NodeId) -> bool,
    ) -> Vec<(NodeId, String)> {
        let mut unread = Vec::new();
        for partition in &self.all {
            let traces = partition
                .traces
                .iter()
                .map(|trace| (trace.node, trace.is_end_read));
            let assigned = partition.replicas().filter_map(|broker| {
                let (node, _) = placement.brokers.get(&broker)?;
                let is_known = self.origin(partition, broker, placement) != Origin::Unknown;
                Some((*node, is_known && !self.only_metadata.contains(node)))
            });
            let (replicas, name) = (traces.chain(assigned), partition.name());
            if replicas.clone().any(|(node, _)| is_concerned(&name, node)) {
                unread.extend(
                    replicas
                        .filter(|(_, is_read)| !is_read)
                        .map(|(node, _)| (node, name.clone())),
                );
            }
        }
        unread
    }

    /// The folders of assigned replicas without a readable `partition.metadata`: node, path, and the id of the topic with this name.
    pub(crate) fn without_topic_id(&self) -> Vec<(NodeId, String, Uuid)> {
        let each = self.all.iter().flat_map(|partition| {
            let traces = partition.traces.iter().filter(|trace| {
                trace.folder == Folder::WithoutTopicId
                    && partition.record.replicas.contains(&trace.node.0)
            });
            traces.map(|trace| {
                (
                    trace.node,
                    path::join(&trace.dir, &partition.name()),
                    partition.record.topic_id,
                )
            })
        });
        each.collect()
    }

    /// The folders of replicas with a hole whose records another replica has: node and path.
    pub(crate) fn with_holes(&self) -> Vec<(NodeId, String)> {
        let each = self.all.iter().flat_map(|partition| {
            let is_held = move |hole| partition.traces.iter().any(|other| other.log.holds(&hole));
            let traces = partition.traces.iter().filter(move |trace| {
                partition.record.replicas.contains(&trace.node.0) && trace.log.holes().any(is_held)
            });
            traces.map(|trace| (trace.node, path::join(&trace.dir, &partition.name())))
        });
        each.collect()
    }

    /// The brokers that have replicas, and start with none of them.
    pub(crate) fn empty_brokers(&self, placement: &Placement) -> Vec<NodeId> {
        let mut is_empty: BTreeMap<NodeId, bool> = BTreeMap::new();
        for partition in &self.all {
            for broker in partition.replicas() {
                *is_empty.entry(broker).or_insert(true) &=
                    self.origin(partition, broker, placement) == Origin::Empty;
            }
        }
        is_empty.retain(|_, is_empty| *is_empty);
        is_empty.into_keys().collect()
    }
}

fn displaced(
    addresses: &BTreeMap<NodeId, Vec<(String, u16)>>,
    directories: &BTreeMap<NodeId, Vec<Uuid>>,
    given: &[(&PlannedNode, Vec<String>)],
) -> BTreeSet<NodeId> {
    let nodes = || given.iter().map(|(node, _)| *node);
    let is_taken = |(host, port): &(String, u16)| {
        nodes()
            .filter(|node| has_new_disks(node, directories))
            .any(|node| {
                let server = node.config.server();
                let mut listeners = server
                    .advertised_listeners
                    .iter()
                    .flatten()
                    .chain(&server.listeners);
                listeners.any(|it| it.port == i32::from(*port) && it.host.as_deref() == Some(host))
            })
    };
    let absent = addresses
        .iter()
        .filter(|(id, _)| nodes().all(|node| node.config.node_id() != **id));
    absent
        .filter(|(_, all)| all.iter().any(is_taken))
        .map(|(id, _)| *id)
        .collect()
}

fn other_owner(node: &PlannedNode) -> Option<NodeId> {
    let file = path::join(
        node.config.server().log_dirs.first()?,
        meta_properties::FILE_NAME,
    );
    let owner = MetaProperties::parse(&file, &node.disk.look(&file)?)
        .ok()?
        .node_id?;
    (owner != node.config.node_id()).then_some(owner)
}

/// Whether none of the node's log directories is one that its broker has registered.
pub(crate) fn has_new_disks(node: &PlannedNode, registered: &BTreeMap<NodeId, Vec<Uuid>>) -> bool {
    let known = registered
        .get(&node.config.node_id())
        .map_or(&[][..], Vec::as_slice);
    node.config.server().log_dirs.iter().all(|dir| {
        let file = path::join(dir, meta_properties::FILE_NAME);
        let Some(bytes) = node.disk.look(&file) else {
            return node.disk.files_in(dir).next().is_none();
        };
        let id = MetaProperties::parse(&file, &bytes)
            .ok()
            .and_then(|meta| meta.directory_id);
        id.is_some_and(|id| !known.is_empty() && !known.contains(&id))
    })
}

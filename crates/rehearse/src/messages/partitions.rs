//! The partitions of the given metadata, each with the traces of its replicas on the given disks.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use config::ProcessRole;
use config::meta_properties::{self, MetaProperties};
use disk::{Disk, EntryKind, path};
use raft_log::leader_epochs;
use raft_log::partition_metadata::{self, PartitionMetadata};
use records::metadata::PartitionRecord;
use records::{NodeId, Uuid};

use super::log::{EMPTY, Log, UNKNOWN};
use crate::plan::{Edit, Plan, PlannedNode};

const HIGH_WATERMARKS: &str = "replication-offset-checkpoint";
const LOG_STARTS: &str = "log-start-offset-checkpoint";

/// For each node, and each path of a partition folder, the offsets from its first segment to its last batch. A folder that is not
/// listed has an unknown log end.
pub type Segments = BTreeMap<NodeId, BTreeMap<String, Range<i64>>>;

/// What the given metadata logs say about brokers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Metadata {
    /// By topic name and number.
    pub(crate) partitions: BTreeMap<(String, i32), PartitionRecord>,
    /// The directory ids in the registration of each broker.
    pub(crate) directories: BTreeMap<NodeId, Vec<Uuid>>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Partitions {
    pub(super) all: Vec<Partition>,
    /// The number of partitions, if no broker is given and so `all` is empty.
    pub(super) without_brokers: usize,
    /// Brokers of which only the metadata was copied.
    pub(crate) not_copied: BTreeSet<NodeId>,
    /// The given node that has the disk of a broker, if its configuration has another `node.id`.
    misplaced: BTreeMap<NodeId, NodeId>,
    is_live: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Partition {
    pub(super) topic: String,
    pub(super) record: PartitionRecord,
    pub(super) traces: Vec<Trace>,
}

/// A folder with the name of a partition, or a high watermark that has outlived it.
#[derive(Clone, Debug)]
pub(super) struct Trace {
    pub(super) node: NodeId,
    pub(super) dir: String,
    pub(super) folder: Folder,
    pub(super) log: Log,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Folder {
    Present,
    WithoutTopicId,
    Gone,
}

/// Which log a broker has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    /// The index of a trace.
    Given(usize),
    Empty,
    Unknown,
}

/// Which broker reads which of the given directories.
#[derive(Clone, Debug, Default)]
pub(crate) struct Placement {
    /// By the id with which it starts: the given node, and its `log.dirs`.
    pub(super) brokers: BTreeMap<NodeId, (NodeId, Vec<String>)>,
    /// Folders that get a new `partition.metadata`.
    repaired: BTreeSet<(NodeId, String)>,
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
            if let Edit::Put { node, file, .. } = edit {
                placement
                    .repaired
                    .insert((*node, path::parent(file).to_owned()));
            }
        }
        placement
    }

    /// The id in the given configuration of the broker that starts with this id.
    pub(crate) fn given_id(&self, id: NodeId) -> NodeId {
        self.brokers.get(&id).map_or(id, |(given, _)| *given)
    }

    /// Returns whether the broker reads other directories than before.
    pub(super) fn place(&mut self, given: NodeId, server: &config::ServerConfig) -> bool {
        let place = (
            given,
            server.log_dirs.iter().map(|dir| path::clean(dir)).collect(),
        );
        self.brokers.insert(server.node_id, place.clone()) != Some(place)
    }
}

impl Partition {
    pub(super) fn name(&self) -> String {
        format!("{}-{}", self.topic, self.record.partition_id)
    }

    pub(super) fn replicas(&self) -> impl Iterator<Item = NodeId> + Clone {
        self.record.replicas.iter().copied().map(NodeId)
    }

    pub(super) fn log(&self, origin: Origin) -> &Log {
        match origin {
            Origin::Given(at) => &self.traces[at].log,
            Origin::Empty => &EMPTY,
            Origin::Unknown => &UNKNOWN,
        }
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
                topic,
                record,
                traces: Vec::new(),
            };
            by_name.insert(partition.name(), partition);
        }
        for (node, dirs) in dirs {
            for dir in dirs {
                read_directory(
                    node,
                    dir,
                    segments.get(&node.config.node_id()),
                    &mut by_name,
                );
            }
        }
        // A copy of the metadata alone cannot be told from a cluster that has lost every trace of its partitions.
        let has_traces = by_name.values().any(|one| !one.traces.is_empty());
        let nodes = dirs.iter().map(|(node, _)| *node);
        let not_copied =
            nodes.filter(|node| !has_traces && !has_new_disks(node, &metadata.directories));
        Partitions {
            not_copied: not_copied.map(|node| node.config.node_id()).collect(),
            all: by_name.into_values().collect(),
            misplaced: dirs
                .iter()
                .filter_map(|(node, _)| Some((other_owner(node)?, node.config.node_id())))
                .collect(),
            ..Partitions::default()
        }
    }

    pub(crate) fn without_brokers(count: usize) -> Self {
        Partitions {
            without_brokers: count,
            ..Partitions::default()
        }
    }

    /// Gives the replicas that are prefixes of the longest one what they would have fetched by the time of the last copy.
    pub(crate) fn catch_up(&mut self) {
        self.is_live = true;
        for partition in &mut self.all {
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
                .filter(|trace| is_replica(trace))
            {
                let has_own_records = trace.log.holds(&(trace.log.high_watermark - 1..i64::MAX))
                    || trace.log.high_watermark == 0;
                if has_own_records && trace.log.lacking_in(&longest).offsets.is_empty() {
                    trace.log = longest.clone();
                }
            }
        }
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
            let is_repaired = || {
                placement
                    .repaired
                    .contains(&(*node, path::join(&trace.dir, &partition.name())))
            };
            trace.node == *node
                && dirs.contains(&trace.dir)
                && (trace.folder == Folder::Present || is_repaired())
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

fn read_directory(
    node: &PlannedNode,
    dir: &str,
    segments: Option<&BTreeMap<String, Range<i64>>>,
    partitions: &mut BTreeMap<String, Partition>,
) {
    let [mut high_watermarks, starts] =
        [HIGH_WATERMARKS, LOG_STARTS].map(|name| offsets(node, dir, name));
    // With tiered storage, the local segments begin after the start of the log.
    let is_tiered = node
        .config
        .server()
        .lines
        .get("remote.log.storage.system.enable");
    let is_tiered = is_tiered.is_some_and(|value| value.trim().eq_ignore_ascii_case("true"));
    let trace = |folder, log| Trace {
        node: node.config.node_id(),
        dir: dir.to_owned(),
        folder,
        log,
    };
    let entries = node.disk.clone().list(dir).unwrap_or_default().into_iter();
    for entry in entries.filter(|entry| entry.kind == EntryKind::Directory) {
        let high_watermark = high_watermarks.remove(&entry.name).unwrap_or(0);
        let Some(partition) = partitions.get_mut(&entry.name) else {
            continue;
        };
        let folder = path::join(dir, &entry.name);
        let read = |name| node.disk.look(&path::join(&folder, name));
        let id = read(partition_metadata::FILE_NAME)
            .and_then(|bytes| PartitionMetadata::parse("", &bytes).ok());
        let state = match id {
            None => Folder::WithoutTopicId,
            Some(id) if id.topic_id == partition.record.topic_id => Folder::Present,
            // It belongs to an earlier topic of this name.
            Some(_) => continue,
        };
        let epochs =
            read(leader_epochs::FILE_NAME).and_then(|bytes| leader_epochs::parse("", &bytes).ok());
        let held = segments.and_then(|all| all.get(&folder)).cloned();
        let local_start = held.as_ref().filter(|_| is_tiered).map(|held| held.start);
        let start = starts
            .get(&entry.name)
            .copied()
            .max(local_start)
            .unwrap_or(0);
        partition
            .traces
            .push(trace(state, Log::new(epochs, held, start, high_watermark)));
    }
    for (name, high_watermark) in high_watermarks {
        let is_own = |partition: &&mut Partition| {
            partition.record.replicas.contains(&node.config.node_id().0)
        };
        if let Some(partition) = partitions.get_mut(&name).filter(is_own) {
            let start = starts.get(&name).copied().unwrap_or(0);
            partition.traces.push(trace(
                Folder::Gone,
                Log::new(None, Some(0..0), start, high_watermark),
            ));
        }
    }
}

/// The entries of an offset checkpoint, by the name of the partition: after a version and a count, each line has a topic, a number and
/// an offset (`4.4:storage/…/checkpoint/OffsetCheckpointFile.java`).
fn offsets(node: &PlannedNode, dir: &str, name: &str) -> BTreeMap<String, i64> {
    let bytes = node.disk.look(&path::join(dir, name)).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let entries = text.lines().skip(2).filter_map(|line| {
        let (partition, offset) = line.trim_end().rsplit_once(' ')?;
        Some((
            partition.replace(' ', "-"),
            offset.parse().ok().filter(|offset| *offset >= 0)?,
        ))
    });
    entries.collect()
}

//! The partition folders, such as `orders-0`, in a node's log directories.

use config::ProcessRole;
use disk::{Disk, path};
use image::MetadataImage;
use raft_log::partition_metadata;
use records::metadata::PartitionRecord;
use records::{NodeId, Uuid};
use world::{Machine, World, is_metadata_log};

use super::contents::Contents;
use super::entity::Entity;
use super::salvage::{DamageKind, FileDamage};
use super::stored_log::StoredLog;
use crate::messages::{CopySummaries, Partitions, Replication};
use crate::plan::PlannedNode;
use crate::stored::{folders_in, meta_properties_in};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Folder {
    pub(super) node: NodeId,
    pub(super) dir: String,
    topic: String,
    partition: i32,
    pub(super) topic_id: Option<Uuid>,
}

/// Lists the partition folders, except abandoned ones (`-delete`, `-stray`) and the targets of unfinished moves (`-future`).
pub(super) fn list(node: &PlannedNode, dirs: &[String], copies: &CopySummaries) -> Vec<Folder> {
    let read = |dir: &String, name: &str| {
        let (topic, partition) = name.rsplit_once('-')?;
        let folder = path::join(dir, name);
        let topic_id = node.topic_id_in(&folder);
        let is_partition = match topic_id {
            _ if is_metadata_log(name) || dirs.contains(&folder) => false,
            Some(id) => id != Uuid::METADATA_TOPIC_ID,
            // A controller ignores such a folder, so only segments show that it is a partition.
            None if !node.is_broker() => has_segments(node, &folder, copies),
            None => !holds_only_copies(node, &folder, dirs, copies),
        };
        is_partition.then_some(Folder {
            node: node.id(),
            dir: dir.clone(),
            topic: topic.to_owned(),
            partition: partition.parse().ok()?,
            topic_id,
        })
    };
    let mut folders = Vec::new();
    for dir in dirs {
        let names = folders_in(&node.disk, dir);
        folders.extend(names.iter().filter_map(|name| read(dir, name)));
    }
    folders
}

fn has_segments(node: &PlannedNode, folder: &str, copies: &CopySummaries) -> bool {
    let segments = copies.segments.get(&node.id());
    segments.is_some_and(|folders| folders.contains_key(folder))
}

/// Whether a folder has copies or log directories, but no segment of its own, as `backup-20261231` may. They are reported separately.
fn holds_only_copies(
    node: &PlannedNode,
    folder: &str,
    dirs: &[String],
    copies: &CopySummaries,
) -> bool {
    let prefix = path::join(folder, "");
    !has_segments(node, folder, copies)
        && (copies.unloaded_in(node.id(), folder).is_some()
            || dirs.iter().any(|dir| dir.starts_with(&prefix)))
}

/// The node and the name of each folder whose partition the metadata does not have.
pub(super) fn unlisted(folders: &[Folder], partitions: &Partitions) -> Vec<(NodeId, String)> {
    let keys = partitions.keys();
    let unlisted = folders.iter().filter_map(|folder| {
        let is_listed = keys.contains(&(folder.topic_id?, folder.partition));
        (!is_listed).then(|| (folder.node, folder.name()))
    });
    unlisted.collect()
}

pub(super) fn node_with_strays(node: &PlannedNode, dirs: &[String]) -> Option<NodeId> {
    let mut disk = node.disk.clone();
    let mut entries = dirs
        .iter()
        .flat_map(|dir| disk.list(dir).unwrap_or_default());
    entries
        .any(|entry| entry.name.ends_with("-stray"))
        .then(|| node.id())
}

/// Reports renamed metadata logs, recognized by their topic id, whose segments were not loaded. Empty if the node has a non-empty log.
pub(super) fn renamed_logs(node: &PlannedNode, logs: &[StoredLog]) -> Vec<FileDamage> {
    let id = node.id();
    let node_logs = || logs.iter().filter(|log| log.node == id);
    if node_logs().any(|log| log.end > 0) {
        return Vec::new();
    }
    let files = node.disk.files_in("").filter(|file| {
        let folder = path::parent(file.name);
        if path::file_name(file.name) != partition_metadata::FILE_NAME {
            return false;
        }
        let is_read = node_logs().any(|log| log.is_configured && log.folder() == folder)
            || !super::stored_log::files_by_offset(&node.disk, folder, ".log").is_empty();
        !is_read && node.topic_id_in(folder) == Some(Uuid::METADATA_TOPIC_ID)
    });
    let damage = files.map(|file| FileDamage {
        node: id,
        file: path::parent(file.name).to_owned(),
        kind: DamageKind::Corrupt,
        reason: "it is a renamed metadata log whose segments were not read; rename it to __cluster_metadata-0, and try again".to_owned(),
    });
    damage.collect()
}

impl Folder {
    /// Whether the topic was deleted on purpose while the broker was down.
    pub(super) fn is_deleted_in(&self, contents: &Contents) -> bool {
        self.topic_id
            .is_some_and(|id| contents.deleted_topics.contains(&id))
    }

    /// Whether the folder's messages stay available with the metadata in `image`. `machine` is `None` if the folder's disk was replaced.
    ///
    /// Source: `isStrayReplica` in `4.4:storage/…/internals/log/LogManager.java`.
    pub(super) fn is_kept(
        &self,
        image: &MetadataImage,
        machine: Option<&Machine>,
        world: &World,
        replicas: &Replication,
    ) -> bool {
        let Some(partition) = self.record_in(image) else {
            return false;
        };
        let Some(server) = machine.map(|machine| machine.config().server()) else {
            let mut in_sync = partition.isr.iter().map(|id| NodeId(*id));
            return in_sync.any(|id| id != self.node && !replicas.is_wiped(id, &self.name()));
        };
        let mut replicas = partition.replicas.iter().copied().map(NodeId);
        let is_own_dir = |dir: &String| *dir == self.dir || path::clean(dir) == self.dir;
        if server.has_role(ProcessRole::Broker) && server.log_dirs.iter().any(is_own_dir) {
            // A broker never loads a directory with another node's id, or one that another broker has registered.
            let meta = machine.and_then(|machine| meta_properties_in(machine.disk(), &self.dir));
            let has_directory = |id: NodeId| {
                let broker = image.cluster().broker(id);
                meta.as_ref().is_some_and(|meta| {
                    let pair = broker.zip(meta.directory_id);
                    meta.node_id == Some(id)
                        || pair.is_some_and(|(broker, dir)| broker.log_dirs.contains(&dir))
                })
            };
            replicas.any(|id| id == server.node_id || has_directory(id))
        } else {
            // The partition needs a replica on another broker. A node that is not in the input is assumed to be a broker.
            let is_broker = |id| {
                world
                    .machine(id)
                    .is_none_or(|other| other.has_role(ProcessRole::Broker))
            };
            replicas.any(|id| id != server.node_id && is_broker(id))
        }
    }

    pub(super) fn is_assigned_in(&self, image: &MetadataImage) -> bool {
        self.record_in(image)
            .is_some_and(|partition| partition.replicas.contains(&self.node.0))
    }

    fn record_in<'a>(&self, image: &'a MetadataImage) -> Option<&'a PartitionRecord> {
        let topic = match self.topic_id {
            Some(id) => image.topics().by_id(id),
            None => image.topics().by_name(&self.topic),
        };
        topic?.partition(self.partition)
    }

    pub(super) fn key(&self) -> (Option<Uuid>, i32) {
        (self.topic_id, self.partition)
    }

    /// Whether another folder of the same partition is kept, as on a cloned disk. The `messages` module compares their contents.
    pub(super) fn has_copy(&self, sorted: &[Folder], is_kept: impl Fn(&Folder) -> bool) -> bool {
        let from = sorted.partition_point(|other| other.key() < self.key());
        let mut same = sorted[from..]
            .iter()
            .take_while(|other| other.key() == self.key());
        self.topic_id.is_some() && same.any(is_kept)
    }

    pub(super) fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }

    pub(super) fn entity(&self) -> Entity {
        Entity::PartitionFolder {
            name: self.name(),
            node: self.node,
        }
    }
}

//! Reads what one log directory shows of the partitions.

use std::collections::{BTreeMap, BTreeSet};

use disk::{Disk, EntryKind, path};
use raft_log::offset_checkpoint::{self, CLEANED, HIGH_WATERMARKS, LOG_STARTS};
use raft_log::partition_metadata::{self, PartitionMetadata};
use raft_log::{Corrupt, SegmentOffsets, leader_epochs};
use records::{NodeId, Uuid};

use super::log::Log;
use super::partition::{Folder, Partition, Trace};
use crate::plan::PlannedNode;

/// The files and folders that a broker cannot use as they are.
#[derive(Clone, Debug, Default)]
pub(crate) struct Irregular {
    /// Damaged checkpoints and misnamed files, each with its node and its path.
    pub(crate) damaged: Vec<(NodeId, String, Corrupt)>,
    /// Segments whose invalid end a start does not simply truncate: node, path, and the number of invalid bytes.
    pub(crate) padded: Vec<(NodeId, String, u64)>,
    /// The folders of assigned replicas under other names: node, path, and the right path.
    pub(crate) renamed: Vec<(NodeId, String, String)>,
}

struct Directory<'a> {
    node: &'a PlannedNode,
    dir: &'a str,
    segments: Option<&'a BTreeMap<String, SegmentOffsets>>,
    /// The entries of each offset checkpoint, by the name of the partition.
    checkpoints: BTreeMap<&'static str, BTreeMap<String, i64>>,
    irregular: &'a mut Irregular,
}

pub(super) fn read_directory(
    node: &PlannedNode,
    dir: &str,
    segments: Option<&BTreeMap<String, SegmentOffsets>>,
    partitions: &mut BTreeMap<String, Partition>,
    irregular: &mut Irregular,
) {
    let (id, checkpoints) = (node.config.node_id(), BTreeMap::new());
    let mut directory = Directory {
        node,
        dir,
        segments,
        checkpoints,
        irregular,
    };
    for name in offset_checkpoint::FILE_NAMES {
        let entries = directory
            .parsed(name, offset_checkpoint::parse)
            .into_iter()
            .flatten();
        directory
            .checkpoints
            .insert(name, entries.filter(|(_, offset)| *offset >= 0).collect());
    }
    let entries = node.disk.clone().list(dir).unwrap_or_default().into_iter();
    let folders = entries.filter(|entry| entry.kind == EntryKind::Directory);
    let folders: BTreeSet<String> = folders.map(|entry| entry.name).collect();
    let mut seen = folders.clone();
    for folder in &folders {
        let topic_id = directory.topic_id(folder);
        if let Some(partition) = partitions.get_mut(folder) {
            match topic_id {
                None => directory.trace(partition, folder, Folder::WithoutTopicId),
                Some(id) if id == partition.record.topic_id => {
                    directory.trace(partition, folder, Folder::Present);
                }
                // It belongs to an earlier topic of this name.
                Some(_) => {}
            }
        } else if let Some(partition) =
            topic_id.and_then(|topic| original(partitions, (id, folder, topic), &seen))
        {
            let [from, to] = [folder, &partition.name()].map(|name| path::join(dir, name));
            directory.irregular.renamed.push((id, from, to));
            directory.trace(partition, folder, Folder::Renamed);
            seen.insert(partition.name());
        }
    }
    let listed = directory.checkpoints[HIGH_WATERMARKS].keys();
    let gone: Vec<String> = listed
        .filter(|name| !seen.contains(*name))
        .cloned()
        .collect();
    for name in gone {
        if let Some(partition) = partitions
            .get_mut(&name)
            .filter(|one| one.record.replicas.contains(&id.0))
        {
            directory.trace(partition, &name, Folder::Gone);
        }
    }
}

/// The assigned partition, now without a folder, that this folder was renamed from. Suffixes that Kafka itself adds are ignored.
fn original<'a>(
    partitions: &'a mut BTreeMap<String, Partition>,
    (node, folder, topic_id): (NodeId, &str, Uuid),
    seen: &BTreeSet<String>,
) -> Option<&'a mut Partition> {
    if ["-delete", "-future", "-stray"]
        .iter()
        .any(|suffix| folder.ends_with(suffix))
    {
        return None;
    }
    let named = partitions
        .iter_mut()
        .filter(|(name, one)| one.record.topic_id == topic_id && folder.contains(name.as_str()));
    let (name, partition) = named.max_by_key(|(name, _)| name.len())?;
    (!seen.contains(name) && partition.record.replicas.contains(&node.0)).then_some(partition)
}

impl Directory<'_> {
    /// `None` if the file is not given, or damaged.
    fn parsed<T>(
        &mut self,
        name: &str,
        parse: fn(&str, &bytes::Bytes) -> Result<T, Corrupt>,
    ) -> Option<T> {
        let file = path::join(self.dir, name);
        let parsed = parse(&file, &self.node.disk.look(&file)?);
        let id = self.node.config.node_id();
        parsed
            .map_err(|damage| self.irregular.damaged.push((id, file, damage)))
            .ok()
    }

    fn topic_id(&self, folder: &str) -> Option<Uuid> {
        let file = path::join(&path::join(self.dir, folder), partition_metadata::FILE_NAME);
        Some(
            PartitionMetadata::parse("", &self.node.disk.look(&file)?)
                .ok()?
                .topic_id,
        )
    }

    fn setting(&self, key: &str) -> String {
        let value = self.node.config.server().lines.get(key);
        value.map_or(String::new(), |value| value.trim().to_lowercase())
    }

    fn trace(&mut self, partition: &mut Partition, name: &str, folder: Folder) {
        let epochs = self.parsed(
            &path::join(name, leader_epochs::FILE_NAME),
            leader_epochs::parse,
        );
        let own = partition.name();
        let [high_watermark, start, cleaned] = [HIGH_WATERMARKS, LOG_STARTS, CLEANED]
            .map(|file| self.checkpoints[file].get(&own).copied());
        let held = self
            .segments
            .and_then(|all| all.get(&path::join(self.dir, name)))
            .cloned();
        let mut held = held.or((folder == Folder::Gone).then(SegmentOffsets::default));
        for file in held.iter().flat_map(|held| &held.misnamed) {
            let path = path::join(&path::join(self.dir, name), file);
            let damage = if raft_log::FileKind::is_misnamed(file) {
                Corrupt::invalid(
                    &path,
                    0,
                    "a name that begins with an offset",
                    raft_log::quoted(file),
                )
            } else {
                Corrupt::invalid(
                    &path,
                    0,
                    "a regular file",
                    "a link to nothing, or a special file".to_owned(),
                )
            };
            self.irregular
                .damaged
                .push((self.node.config.node_id(), path, damage));
        }
        // Recovery truncates the last segment, but it runs only after an unclean shutdown.
        let is_clean = self
            .node
            .disk
            .has_entry(&path::join(self.dir, ".kafka_cleanshutdown"));
        for (file, bytes, is_last) in held.iter().flat_map(|held| &held.excess) {
            let padded = (
                self.node.config.node_id(),
                path::join(&path::join(self.dir, name), file),
                *bytes,
            );
            self.irregular
                .padded
                .extend((!is_last || is_clean).then_some(padded));
        }
        let is_compacted = partition.is_compacted
            || cleaned.is_some()
            || self.setting("log.cleanup.policy").contains("compact");
        if let Some(held) = held.as_mut().filter(|_| is_compacted) {
            held.gaps.clear();
        }
        // With tiered storage, the local segments begin after the start of the log.
        let is_tiered = self.setting("remote.log.storage.system.enable") == "true";
        let local_start = held
            .as_ref()
            .filter(|_| is_tiered)
            .map(|held| held.offsets.start);
        let start = start.max(local_start).unwrap_or(0);
        partition.traces.push(Trace {
            node: self.node.config.node_id(),
            dir: self.dir.to_owned(),
            folder,
            has_high_watermarks: self
                .node
                .disk
                .has_entry(&path::join(self.dir, HIGH_WATERMARKS)),
            is_end_read: held.is_some(),
            log: Log::new(epochs, held, start, high_watermark.unwrap_or(0)),
        });
    }
}

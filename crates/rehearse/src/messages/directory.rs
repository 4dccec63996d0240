//! Reads the partition folders and offset checkpoints of one log directory.

use std::collections::{BTreeMap, BTreeSet};

use disk::path;
use raft_log::offset_checkpoint::{
    self, CLEAN_SHUTDOWN_FILE, CLEANER_OFFSETS, HIGH_WATERMARKS, LOG_STARTS, RECOVERY_POINTS,
};
use raft_log::{Corrupt, SegmentOffsets, leader_epochs, partition_metadata};
use records::{NodeId, Uuid};
use world::unloaded_copies::is_renamed_by_kafka;

use super::batch_headers::SuspectHeader;
use super::copies::CopySummaries;
use super::log::{END_WITHOUT_SEGMENT, Log, UNKNOWN};
use super::partition::{Folder, Partition, ReplicaFiles, Stray};
use super::placement::has_tiered_storage;
use super::{UnknownReason, UnreadFolder};
use crate::plan::PlannedNode;
use crate::stored::{epochs_in, folders_in};

/// The files and folders that a broker cannot use as they are.
#[derive(Clone, Debug, Default)]
pub(crate) struct FileAnomalies {
    /// Damaged checkpoints and misnamed files, each with its node and its path.
    pub(crate) damaged: Vec<(NodeId, String, Corrupt)>,
    /// Segments with trailing invalid bytes that log recovery does not truncate: node, path, and the number of those bytes.
    pub(crate) invalid_tails: Vec<(NodeId, String, u64)>,
    /// The renamed folders of assigned replicas: node, current path, and original path.
    pub(crate) renamed: Vec<(NodeId, String, String)>,
    /// The node and the path of each folder whose `partition.metadata` cannot be parsed.
    pub(super) damaged_topic_ids: Vec<(NodeId, String)>,
}

struct DirectoryReader<'a> {
    node: &'a PlannedNode,
    dir: &'a str,
    copies: &'a CopySummaries,
    /// The partitions with a `-delete` folder of a deleted topic of the same name, whose offsets can still be in the checkpoints.
    recreated: BTreeSet<String>,
    /// The entries of each offset checkpoint, by the name of the partition.
    checkpoints: BTreeMap<&'static str, BTreeMap<String, i64>>,
    anomalies: &'a mut FileAnomalies,
}

pub(super) fn read_directory(
    node: &PlannedNode,
    dir: &str,
    copies: &CopySummaries,
    partitions: &mut BTreeMap<String, Partition>,
    anomalies: &mut FileAnomalies,
) {
    let id = node.id();
    let mut directory = DirectoryReader {
        node,
        dir,
        copies,
        recreated: BTreeSet::new(),
        checkpoints: BTreeMap::new(),
        anomalies,
    };
    for name in offset_checkpoint::FILE_NAMES {
        let entries = directory.parse_file(name, offset_checkpoint::parse);
        let entries = entries.into_iter().flatten();
        let known = entries.filter(|(_, offset)| *offset >= 0).collect();
        directory.checkpoints.insert(name, known);
    }
    let folders = BTreeSet::from_iter(folders_in(&node.disk, dir));
    let mut seen = folders.clone();
    for folder in &folders {
        directory.read_delete_or_stray(folder, partitions, &mut seen);
    }
    for folder in &folders {
        let topic_id = directory.topic_id(folder);
        if topic_id.is_none()
            && directory.has_file(&path::join(folder, partition_metadata::FILE_NAME))
        {
            directory
                .anomalies
                .damaged_topic_ids
                .push((id, path::join(dir, folder)));
        }
        if let Some(partition) = partitions.get_mut(folder) {
            match topic_id {
                None => directory.add_replica(partition, folder, Folder::WithoutTopicId),
                Some(id) if id == partition.record.topic_id => {
                    directory.add_replica(partition, folder, Folder::Present);
                }
                // The folder belongs to an earlier topic of this name.
                Some(_) => continue,
            }
            directory.add_unloaded_copies(partition, folder);
        } else if let Some(topic_id) = topic_id.filter(|_| !is_renamed_by_kafka(folder)) {
            directory.add_renamed_or_copy(partitions, folder, topic_id, &mut seen);
        }
    }
    let mut gone = Vec::from_iter(directory.checkpoints[HIGH_WATERMARKS].keys().cloned());
    gone.retain(|name| !seen.contains(name) && !directory.recreated.contains(name));
    for name in gone {
        if let Some(partition) = partitions.get_mut(&name)
            && partition.record.replicas.contains(&id.0)
        {
            directory.add_replica(partition, &name, Folder::Gone);
        }
    }
}

/// The partition of the topic whose name is part of the folder's name, as `orders-0` is of `orders-0.bak`.
fn partition_named_in<'a>(
    partitions: &'a mut BTreeMap<String, Partition>,
    folder: &str,
    topic_id: Uuid,
) -> Option<&'a mut Partition> {
    let named = partitions.iter_mut().filter(|(name, partition)| {
        partition.record.topic_id == topic_id && folder.contains(name.as_str())
    });
    Some(named.max_by_key(|(name, _)| name.len())?.1)
}

impl DirectoryReader<'_> {
    /// Parses a file, and records any damage. Returns `None` if the file is missing or damaged.
    fn parse_file<T>(
        &mut self,
        name: &str,
        parse: fn(&str, &bytes::Bytes) -> Result<T, Corrupt>,
    ) -> Option<T> {
        let file = self.path(name);
        let result = parse(&file, &self.node.disk.peek(&file)?);
        let id = self.node.id();
        result
            .map_err(|damage| self.anomalies.damaged.push((id, file, damage)))
            .ok()
    }

    fn path(&self, name: &str) -> String {
        path::join(self.dir, name)
    }

    fn has_file(&self, name: &str) -> bool {
        self.node.disk.has_entry(&self.path(name))
    }

    fn is_clean(&self) -> bool {
        self.has_file(CLEAN_SHUTDOWN_FILE)
    }

    fn topic_id(&self, folder: &str) -> Option<Uuid> {
        self.node.topic_id_in(&self.path(folder))
    }

    fn read_delete_or_stray(
        &mut self,
        folder: &str,
        partitions: &mut BTreeMap<String, Partition>,
        seen: &mut BTreeSet<String>,
    ) {
        let (name, suffix) = folder.rsplit_once('.').unwrap_or_default();
        let Some(partition) = partitions.get_mut(name) else {
            return;
        };
        let id = self.node.id();
        let is_same_topic = self
            .topic_id(folder)
            .map(|id| id == partition.record.topic_id);
        if suffix.ends_with("-delete") && is_same_topic == Some(false) {
            self.recreated.insert(name.to_owned());
        } else if suffix.ends_with("-stray") && is_same_topic != Some(false) {
            let mut dirs = self.node.server().log_dirs.iter();
            let is_replaced = dirs.any(|dir| self.node.disk.has_entry(&path::join(dir, name)));
            if is_same_topic.is_some()
                && !is_replaced
                && partition.record.replicas.contains(&id.0)
                && seen.insert(name.to_owned())
            {
                self.add_renamed(partition, folder);
            } else {
                self.add_stray(partition, folder, None);
            }
        }
    }

    fn add_renamed(&mut self, partition: &mut Partition, folder: &str) {
        let paths = (
            self.node.id(),
            self.path(folder),
            self.path(&partition.name()),
        );
        self.anomalies.renamed.push(paths);
        self.add_replica(partition, folder, Folder::Renamed);
    }

    /// Adds a folder that no broker loads, and whose damage is therefore not reported.
    fn add_stray(&self, partition: &mut Partition, folder: &str, copy: Option<String>) {
        let epochs = epochs_in(&self.node.disk, &self.path(folder));
        let segments = self.segments(folder).and_then(|segments| {
            let is_whole = segments.misordered_batch.is_none() && segments.unframed_batch.is_none();
            let damage = UnknownReason::Unread(UnreadFolder::WrongHeader);
            is_whole.then_some(segments).ok_or(damage)
        });
        let (node, log) = (self.node.id(), Log::new(epochs, segments, 0, 0));
        partition.strays.push(Stray { node, log, copy });
        self.add_unloaded_copies(partition, folder);
    }

    /// Adds a folder that an operator has named. It is the replica itself if the assigned partition has no other folder, or else a copy.
    fn add_renamed_or_copy(
        &mut self,
        partitions: &mut BTreeMap<String, Partition>,
        folder: &str,
        topic_id: Uuid,
        seen: &mut BTreeSet<String>,
    ) {
        let id = self.node.id();
        let Some(partition) = partition_named_in(partitions, folder, topic_id) else {
            // The name identifies no partition, so the copy could be of any partition of the topic.
            for partition in partitions.values_mut() {
                if partition.record.topic_id == topic_id {
                    partition.strays.push(self.unread_stray(None));
                }
            }
            return;
        };
        if partition.record.replicas.contains(&id.0) && seen.insert(partition.name()) {
            self.add_renamed(partition, folder);
            self.add_unloaded_copies(partition, folder);
        } else {
            self.add_stray(partition, folder, Some(self.path(folder)));
        }
    }

    fn add_unloaded_copies(&self, partition: &mut Partition, folder: &str) {
        let (id, folder) = (self.node.id(), self.path(folder));
        if let Some(copy) = self.copies.unloaded_in(id, &folder) {
            partition.strays.push(self.unread_stray(Some(copy.clone())));
        }
    }

    fn unread_stray(&self, copy: Option<String>) -> Stray {
        let (node, log) = (self.node.id(), UNKNOWN.clone());
        Stray { node, log, copy }
    }

    fn segments(&self, folder: &str) -> Result<SegmentOffsets, UnknownReason> {
        let (id, folder) = (self.node.id(), self.path(folder));
        if let Some(reason) = self.copies.unread.get(&id).and_then(|all| all.get(&folder)) {
            return Err(UnknownReason::Unread(*reason));
        }
        let node_folders = self.copies.segments.get(&id);
        let read = node_folders.and_then(|folders| folders.get(&folder));
        read.cloned().ok_or(UnknownReason::SegmentsNotGiven)
    }

    fn record_anomalies(&mut self, name: &str, segments: &SegmentOffsets) {
        for file in &segments.misnamed {
            let path = path::join(&self.path(name), file);
            let (expected, found) = if raft_log::FileKind::is_misnamed(file) {
                ("a name that begins with an offset", raft_log::quoted(file))
            } else {
                let found = "a link to nothing, or a special file";
                ("a regular file", found.to_owned())
            };
            let damage = Corrupt::invalid(&path, 0, expected, found);
            self.anomalies.damaged.push((self.node.id(), path, damage));
        }
        // Recovery truncates the last segment, but it runs only after an unclean shutdown.
        let is_clean = self.is_clean();
        // `excess` lists the segments that end in invalid bytes. After a misordered batch, they are valid batches.
        for (file, bytes, is_last) in &segments.excess {
            if (!is_last || is_clean) && segments.misordered_batch.is_none() {
                let path = path::join(&self.path(name), file);
                let tail = (self.node.id(), path, *bytes);
                self.anomalies.invalid_tails.push(tail);
            }
        }
    }

    /// Like [`Self::segments`], but empty for a folder that is known to have none.
    fn replica_segments(
        &self,
        name: &str,
        folder: Folder,
    ) -> Result<SegmentOffsets, UnknownReason> {
        let mut segments = self.segments(name);
        let has_other_segments = self
            .copies
            .segments
            .get(&self.node.id())
            .is_some_and(|all| !all.is_empty());
        if segments == Err(UnknownReason::SegmentsNotGiven)
            && (folder == Folder::Gone || folder == Folder::WithoutTopicId && has_other_segments)
        {
            let mut empty = SegmentOffsets::default();
            empty.torn_end = (folder != Folder::Gone).then_some(END_WITHOUT_SEGMENT);
            segments = Ok(empty);
        }
        segments
    }

    fn add_replica(&mut self, partition: &mut Partition, name: &str, folder: Folder) {
        let epochs = self.parse_file(
            &path::join(name, leader_epochs::FILE_NAME),
            leader_epochs::parse,
        );
        let mut segments = self.replica_segments(name, folder);
        let (partition_name, server) = (partition.name(), self.node.server());
        let [high_watermark, mut start, cleaned] = [HIGH_WATERMARKS, LOG_STARTS, CLEANER_OFFSETS]
            .map(|file| self.checkpoints[file].get(&partition_name).copied());
        let end = segments.as_ref().ok().map(|segments| segments.offsets.end);
        let is_of_old_topic = self.recreated.contains(&partition_name) && high_watermark > end;
        let (mut compacted_gaps, mut skips_offsets, mut samples) = (Vec::new(), false, Vec::new());
        let suspect_header = segments.as_ref().ok().and_then(|segments| {
            let epochs = epochs.as_deref().unwrap_or_default();
            SuspectHeader::find(&self.path(name), segments, epochs)
        });
        if let Ok(segments) = &mut segments {
            self.record_anomalies(name, segments);
            let policy = server.lines.get("log.cleanup.policy");
            if partition.is_compacted
                || cleaned.is_some()
                || policy.is_some_and(|policy| policy.to_lowercase().contains("compact"))
            {
                compacted_gaps = std::mem::replace(&mut segments.gaps, segments.truncated.clone());
            } else {
                skips_offsets = segments.skips_offsets;
                samples = std::mem::take(&mut segments.samples);
            }
            // With tiered storage, the local segments begin after the start of the log.
            if partition.is_tiered && has_tiered_storage(server) {
                start = start.max(Some(segments.offsets.start));
            }
        }
        let high_watermark = high_watermark.filter(|_| !is_of_old_topic);
        // A recovery point beyond the end proves no loss, because a recreated topic can inherit it. It only makes the end uncertain.
        let flushed = self.checkpoints[RECOVERY_POINTS].get(&partition_name);
        let is_contradicted = end.is_some_and(|end| flushed > Some(&end));
        let read = segments.as_ref().ok();
        let is_flushed =
            !self.has_file(RECOVERY_POINTS) || end.is_none_or(|end| flushed == Some(&end));
        // A file that could not be read is not missing.
        let is_unreadable = segments == Err(UnknownReason::Unread(UnreadFolder::Unreadable));
        let mut dirs = server.log_dirs.iter();
        partition.on_disk.push(ReplicaFiles {
            is_unverified: read.is_some_and(|read| read.has_unverified_batches) && !self.is_clean(),
            is_flushed,
            timestamps: read.and_then(|read| read.timestamps),
            later_segment_bytes: read.and_then(|read| read.later_segment_bytes),
            node: server.node_id,
            dir: self.dir.to_owned(),
            is_configured: dirs.any(|dir| path::clean(dir) == path::clean(self.dir)),
            folder: match folder {
                Folder::WithoutTopicId | Folder::Gone if is_unreadable => Folder::Present,
                _ => folder,
            },
            has_high_watermark: high_watermark.is_some() && !is_contradicted,
            compacted_gaps,
            samples,
            suspect_header,
            cleaned: cleaned.unwrap_or(0),
            catches_up_with: None,
            log: Log::new(
                epochs,
                segments,
                start.unwrap_or(0),
                high_watermark.unwrap_or(0),
            )
            .with_skipped_offsets(skips_offsets),
        });
    }
}

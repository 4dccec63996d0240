//! The partition folders in `log.dirs` (`4.4:storage/…/log/LogManager.java`). Only their `partition.metadata` is written.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use disk::{Disk, DiskError, Entry, EntryKind, Operation, path};
use image::MetadataImage;
use image::parts::topics::TopicsImage;
use raft_log::file::{read_if_exists, remove_if_exists};
use raft_log::offset_checkpoint::{
    CLEAN_SHUTDOWN_FILE, clean_shutdown_epoch, clean_shutdown_marker,
};
use raft_log::partition_metadata::{self, PartitionMetadata};
use raft_log::{Corrupt, Damage, leader_epochs, offset_checkpoint};
use records::{METADATA_TOPIC, NodeId, Uuid};

use super::fault::BrokerFault;

const REMOTE_INDEX_CACHE: &str = "remote-log-index-cache";

/// A topic id and a partition index.
type Partition = (Uuid, i32);

/// The partitions whose actual log directory differs from the metadata, grouped by actual directory id and then by topic id.
pub(super) type Assignments = Vec<(Uuid, Vec<(Uuid, Vec<i32>)>)>;

#[derive(Clone, Debug)]
struct LogDir {
    path: String,
    id: Uuid,
    is_online: bool,
    partition_count: usize,
}

#[derive(Clone, Debug)]
pub(super) struct LogDirs {
    broker: NodeId,
    dirs: Vec<LogDir>,
    /// Whether the `meta.properties` of a directory was unreadable, so that its id is unknown.
    has_unreadable_dir: bool,
    /// For each partition, the index of its log directory and the path of its folder.
    folders: BTreeMap<Partition, (usize, String)>,
    /// The topics at the last reconciliation. Only those that have changed since, and the unsettled ones, need the next.
    reconciled: TopicsImage,
    /// The topics with a folder that is new, missing, or not where the metadata says.
    unsettled: BTreeSet<Uuid>,
}

impl LogDirs {
    /// `ids` has the path and id of each readable directory; `configured_count` is the length of `log.dirs`.
    pub(super) fn new(broker: NodeId, ids: Vec<(String, Uuid)>, configured_count: usize) -> Self {
        let dir = |(path, id)| LogDir {
            path,
            id,
            is_online: true,
            partition_count: 0,
        };
        LogDirs {
            broker,
            has_unreadable_dir: ids.len() < configured_count,
            dirs: ids.into_iter().map(dir).collect(),
            folders: BTreeMap::new(),
            reconciled: TopicsImage::default(),
            unsettled: BTreeSet::new(),
        }
    }

    /// The ids of the directories that match `predicate`, which receives the path and whether the directory is online.
    pub(super) fn ids(&self, predicate: impl Fn(&str, bool) -> bool) -> Vec<Uuid> {
        self.dirs
            .iter()
            .filter(|dir| predicate(&dir.path, dir.is_online))
            .map(|dir| dir.id)
            .collect()
    }

    /// The broker epoch of the last clean shutdown, if all directories agree on it.
    pub(super) fn previous_epoch(&self, disk: &mut dyn Disk) -> Result<Option<i64>, DiskError> {
        let mut epochs = Vec::new();
        for dir in &self.dirs {
            let file = read_if_exists(disk, &path::join(&dir.path, CLEAN_SHUTDOWN_FILE))?;
            epochs.push(file.and_then(|bytes| clean_shutdown_epoch(&bytes)));
        }
        epochs.dedup();
        match epochs[..] {
            [epoch] if !self.has_unreadable_dir => Ok(epoch),
            _ => Ok(None),
        }
    }

    pub(super) fn mark_clean_shutdown(
        &mut self,
        disk: &mut dyn Disk,
        epoch: i64,
    ) -> Result<(), BrokerFault> {
        self.for_each_online(|dirs, index| {
            let file = path::join(&dirs.dirs[index].path, CLEAN_SHUTDOWN_FILE);
            write_synced(disk, &file, &clean_shutdown_marker(epoch)).map_err(BrokerFault::Disk)
        })
    }

    /// Loads the partition folders. A folder without a topic id, or not assigned to this broker, is renamed to `<name>.<stray_id>-stray`.
    pub(super) fn load(
        &mut self,
        disk: &mut dyn Disk,
        image: &MetadataImage,
        stray_id: Uuid,
    ) -> Result<(), BrokerFault> {
        self.for_each_online(|dirs, index| {
            let dir = dirs.dirs[index].path.clone();
            remove_if_exists(disk, &path::join(&dir, CLEAN_SHUTDOWN_FILE))?;
            let entries = disk.list(&dir)?;
            let is_checkpoint =
                |entry: &Entry| offset_checkpoint::FILE_NAMES.contains(&entry.name.as_str());
            for entry in entries {
                let path = path::join(&dir, &entry.name);
                if entry.kind != EntryKind::Directory || entry.name == REMOTE_INDEX_CACHE {
                    if is_checkpoint(&entry) {
                        read_checkpoint(disk, path, offset_checkpoint::parse)?;
                    }
                    continue;
                }
                match parse_partition_dir(&entry.name) {
                    None => return Err(BrokerFault::UnknownFolder { path }),
                    Some((METADATA_TOPIC, ..) | (.., Some(_))) => {}
                    Some((_, partition_index, None)) => {
                        // Kafka reads this file for every log (`4.4:storage/…/epoch/LeaderEpochFileCache.java`).
                        let epochs = path::join(&path, leader_epochs::FILE_NAME);
                        read_checkpoint(disk, epochs, leader_epochs::parse)?;
                        dirs.load_folder(disk, image, (index, path), partition_index, stray_id)?;
                    }
                }
            }
            Ok(())
        })
    }

    fn load_folder(
        &mut self,
        disk: &mut dyn Disk,
        image: &MetadataImage,
        (index, folder): (usize, String),
        partition_index: i32,
        stray_id: Uuid,
    ) -> Result<(), BrokerFault> {
        let file = path::join(&folder, partition_metadata::FILE_NAME);
        let bytes = read_if_exists(disk, &file)?;
        let metadata = match bytes.map(|bytes| PartitionMetadata::parse(&file, &bytes)) {
            // If the folder has no other file, ignore the damage: the simulator, unlike Kafka, can leave this file half written.
            Some(Err(damage)) if disk.list(&folder)?.len() > 1 => {
                return Err(unreadable_topic_id(file, &damage));
            }
            parsed => parsed.and_then(Result::ok),
        };
        let Some(partition) = metadata
            .map(|metadata| (metadata.topic_id, partition_index))
            .filter(|partition| self.has_replica(image, *partition))
        else {
            let stray = format!(
                "{folder}.{:032x}-stray",
                u128::from_be_bytes(*stray_id.as_bytes())
            );
            return rename_folder(disk, &folder, &stray).map_err(BrokerFault::Disk);
        };
        self.dirs[index].partition_count += 1;
        self.unsettled.insert(partition.0);
        match self.folders.insert(partition, (index, folder.clone())) {
            // Kafka compares the names, not the topic ids (`loadLog` in `4.4:storage/…/log/LogManager.java`).
            Some((_, first)) if path::file_name(&first) == path::file_name(&folder) => {
                Err(BrokerFault::DuplicatePartition {
                    first,
                    second: folder,
                })
            }
            _ => Ok(()),
        }
    }

    fn has_replica(&self, image: &MetadataImage, (topic, partition_index): Partition) -> bool {
        let partition = image
            .topics()
            .by_id(topic)
            .and_then(|topic| topic.partition(partition_index));
        partition.is_some_and(|partition| partition.replicas.contains(&self.broker.0))
    }

    /// Creates and deletes folders to match the image. Returns the directory assignments to report to the controller.
    pub(super) fn reconcile(
        &mut self,
        disk: &mut dyn Disk,
        image: &MetadataImage,
    ) -> Result<Assignments, BrokerFault> {
        let mut ids = image.topics().changed_ids(&self.reconciled);
        ids.append(&mut self.unsettled);
        self.reconciled.clone_from(image.topics());
        let folders = ids
            .iter()
            .flat_map(|id| self.folders.range((*id, i32::MIN)..=(*id, i32::MAX)));
        let removed: Vec<Partition> = folders
            .map(|(partition, _)| *partition)
            .filter(|partition| !self.has_replica(image, *partition))
            .collect();
        for partition in removed {
            if let Some((index, folder)) = self
                .folders
                .remove(&partition)
                .filter(|(index, _)| self.dirs[*index].is_online)
            {
                self.dirs[index].partition_count -= 1;
                self.handle_io_error(index, disk.remove_dir(&folder).map_err(BrokerFault::Disk))?;
            }
        }
        let mut misassigned: BTreeMap<Uuid, BTreeMap<Uuid, Vec<i32>>> = BTreeMap::new();
        for topic in ids.into_iter().filter_map(|id| image.topics().by_id(id)) {
            for partition in topic.partitions() {
                let Some(replica) = partition
                    .replicas
                    .iter()
                    .position(|id| *id == self.broker.0)
                else {
                    continue;
                };
                let (key, assigned) = (
                    (topic.id(), partition.partition_id),
                    partition.directories[replica],
                );
                if !self.folders.contains_key(&key) {
                    self.create_folder(disk, topic.name(), key, assigned)?;
                }
                let actual = self
                    .folders
                    .get(&key)
                    .map(|(index, _)| self.dirs[*index].id);
                self.unsettled
                    .extend((actual != Some(assigned)).then_some(key.0));
                if let Some(actual) = actual.filter(|actual| *actual != assigned) {
                    let topics = misassigned.entry(actual).or_default();
                    topics.entry(key.0).or_default().push(key.1);
                }
            }
        }
        Ok(misassigned
            .into_iter()
            .map(|(dir, topics)| (dir, topics.into_iter().collect()))
            .collect())
    }

    /// Creates the folder of a replica, unless the replica may already exist in a failed log directory.
    fn create_folder(
        &mut self,
        disk: &mut dyn Disk,
        topic: &str,
        partition: Partition,
        assigned: Uuid,
    ) -> Result<(), BrokerFault> {
        let online = || (0..self.dirs.len()).filter(|index| self.dirs[*index].is_online);
        let may_use_any_dir = assigned.is_reserved()
            || !self.has_unreadable_dir && online().count() == self.dirs.len();
        let least_loaded = online()
            .min_by_key(|index| self.dirs[*index].partition_count)
            .filter(|_| may_use_any_dir);
        let Some(index) = online()
            .find(|index| self.dirs[*index].id == assigned)
            .or(least_loaded)
        else {
            return Ok(());
        };
        let folder = path::join(&self.dirs[index].path, &format!("{topic}-{}", partition.1));
        let content = PartitionMetadata {
            version: 0,
            topic_id: partition.0,
        }
        .to_bytes();
        let file = path::join(&folder, partition_metadata::FILE_NAME);
        let created = disk
            .create_dir_all(&folder)
            .and_then(|()| write_synced(disk, &file, &content));
        self.dirs[index].partition_count += 1;
        self.folders.insert(partition, (index, folder));
        self.handle_io_error(index, created.map_err(BrokerFault::Disk))
    }

    fn for_each_online(
        &mut self,
        mut operation: impl FnMut(&mut Self, usize) -> Result<(), BrokerFault>,
    ) -> Result<(), BrokerFault> {
        for index in 0..self.dirs.len() {
            if self.dirs[index].is_online {
                let result = operation(self, index);
                self.handle_io_error(index, result)?;
            }
        }
        Ok(())
    }

    /// Takes a directory offline after an I/O error. The error is returned only if no directory remains online.
    fn handle_io_error(
        &mut self,
        index: usize,
        result: Result<(), BrokerFault>,
    ) -> Result<(), BrokerFault> {
        if matches!(&result, Err(BrokerFault::Disk(error)) if *error != DiskError::Crash) {
            self.dirs[index].is_online = false;
            if self.dirs.iter().any(|dir| dir.is_online) {
                return Ok(());
            }
        }
        result
    }
}

/// Converts a damaged `partition.metadata` to a fault. In Kafka, a malformed line is an I/O error, and a missing line an unchecked
/// exception (`3.9:storage/…/checkpoint/PartitionMetadataReadBuffer.java`; `loadLogs` in `3.9:core/…/log/LogManager.scala`).
fn unreadable_topic_id(path: String, corrupt: &Corrupt) -> BrokerFault {
    if corrupt.damage == Damage::Torn {
        return BrokerFault::TopicId { path };
    }
    read_error(path, corrupt)
}

/// A malformed checkpoint takes its whole directory offline (`4.4:storage/…/CheckpointFileWithFailureHandler.java`).
fn read_checkpoint<T>(
    disk: &mut dyn Disk,
    path: String,
    parse: fn(&str, &Bytes) -> Result<T, Corrupt>,
) -> Result<(), BrokerFault> {
    let bytes = read_if_exists(disk, &path)?;
    match bytes.map(|bytes| parse(&path, &bytes)) {
        Some(Err(corrupt)) => Err(read_error(path, &corrupt)),
        _ => Ok(()),
    }
}

fn read_error(path: String, corrupt: &Corrupt) -> BrokerFault {
    BrokerFault::Disk(DiskError::Failed {
        operation: Operation::Read,
        path,
        reason: format!("expected {}", corrupt.expected),
    })
}

fn write_synced(disk: &mut dyn Disk, file: &str, content: &Bytes) -> Result<(), DiskError> {
    disk.create(file)?;
    disk.append(file, content)?;
    disk.sync(file)
}

/// Renames a folder file by file, because [`Disk`] cannot rename directories.
fn rename_folder(disk: &mut dyn Disk, from: &str, to: &str) -> Result<(), DiskError> {
    disk.create_dir_all(to)?;
    for entry in disk.list(from)? {
        let [from, to] = [from, to].map(|folder| path::join(folder, &entry.name));
        match entry.kind {
            EntryKind::Directory => rename_folder(disk, &from, &to)?,
            _ => disk.rename(&from, &to)?,
        }
    }
    disk.remove_dir(from)
}

/// Parses a folder name into topic, partition and suffix, if valid (`parseTopicPartitionName` in `4.4:storage/…/log/LocalLog.java`).
fn parse_partition_dir(folder: &str) -> Option<(&str, i32, Option<&str>)> {
    let suffix = ["-delete", "-future", "-stray"]
        .into_iter()
        .find(|suffix| folder.ends_with(suffix));
    let name = if suffix.is_some() {
        folder.rsplit_once('.')?.0
    } else {
        folder
    };
    let (topic, partition_index) = name
        .rsplit_once('-')
        .filter(|(topic, _)| !topic.is_empty())?;
    Some((topic, partition_index.parse().ok()?, suffix))
}

#[cfg(test)]
mod tests {
    use super::parse_partition_dir;

    #[test]
    fn partition_directory_names_are_parsed() {
        assert_eq!(parse_partition_dir("a-b.c-12"), Some(("a-b.c", 12, None)));
        assert_eq!(
            parse_partition_dir("a-3.0f-stray"),
            Some(("a", 3, Some("-stray")))
        );
        for name in [
            "lost+found",
            "-1",
            "a-",
            "a-1.bak",
            "a-1-delete",
            "a-99999999999",
        ] {
            assert_eq!(parse_partition_dir(name), None, "{name}");
        }
    }
}

//! Reads single files of a disk without a process. A file that is missing or damaged gives `None`.

use bytes::Bytes;
use config::meta_properties::{self, MetaProperties};
use config::properties::Properties;
use disk::{Disk as _, EntryKind, path};
use raft_log::Corrupt;
use raft_log::checkpoint::{parse_name, snapshot_file_name};
use raft_log::leader_epochs::{self, EpochEntry};
use raft_log::quorum_state::{self, QuorumStateFile};
use records::{OffsetAndEpoch, Uuid};
use world::SimDisk;

pub(crate) fn read<T>(
    disk: &SimDisk,
    dir: &str,
    name: &str,
    parse: fn(&str, &Bytes) -> Result<T, Corrupt>,
) -> Option<T> {
    let file = path::join(dir, name);
    parse(&file, &disk.peek(&file)?).ok()
}

pub(crate) fn quorum_state_in(disk: &SimDisk, folder: &str) -> Option<QuorumStateFile> {
    read(
        disk,
        folder,
        quorum_state::FILE_NAME,
        QuorumStateFile::parse,
    )
}

pub(crate) fn epochs_in(disk: &SimDisk, folder: &str) -> Option<Vec<EpochEntry>> {
    read(disk, folder, leader_epochs::FILE_NAME, leader_epochs::parse)
}

pub(crate) fn meta_properties_in(disk: &SimDisk, dir: &str) -> Option<MetaProperties> {
    read(disk, dir, meta_properties::FILE_NAME, MetaProperties::parse)
}

/// A property of the `meta.properties` in a directory, even if Kafka refuses the file.
pub(crate) fn meta_property_in(disk: &SimDisk, dir: &str, key: &str) -> Option<String> {
    let properties = read(disk, dir, meta_properties::FILE_NAME, Properties::parse)?;
    properties.get(key).map(str::to_owned)
}

pub(crate) fn directory_id_in(disk: &SimDisk, dir: &str) -> Option<Uuid> {
    meta_property_in(disk, dir, "directory.id")?.parse().ok()
}

/// Whether `dir` has a `meta.properties`, readable or not.
pub(crate) fn is_formatted(disk: &SimDisk, dir: &str) -> bool {
    let file = path::join(dir, meta_properties::FILE_NAME);
    disk.peek(&file).is_some()
}

/// Whether there is a file anywhere below `dir`.
pub(crate) fn has_files(disk: &SimDisk, dir: &str) -> bool {
    disk.files_in(dir).next().is_some()
}

/// The names of the folders in `dir`.
pub(crate) fn folders_in(disk: &SimDisk, dir: &str) -> Vec<String> {
    let entries = disk.clone().list(dir).unwrap_or_default().into_iter();
    let folders = entries.filter(|entry| entry.kind == EntryKind::Directory);
    folders.map(|entry| entry.name).collect()
}

/// The id of the snapshot that has exactly this file name.
pub(crate) fn snapshot_id(name: &str) -> Option<OffsetAndEpoch> {
    let id = parse_name(name).ok()??.id;
    (snapshot_file_name(id) == name).then_some(id)
}

/// The end offset of the newest snapshot file in `folder`, or 0.
pub(crate) fn snapshot_end_in(disk: &SimDisk, folder: &str) -> i64 {
    let files = disk.files_in(folder);
    let ends = files.filter_map(|file| Some(parse_name(file.name).ok()??.id.offset));
    ends.max().unwrap_or(0)
}

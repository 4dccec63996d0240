//! Lists and reads the files and the metadata log on a node's simulated disk.

use bytes::Bytes;
use config::{ServerConfig, meta_properties};
use disk::{Disk, EntryKind, path};
use engine::observer::LogBatches;
use raft_log::batch::Batch;
use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::partition_metadata;
use world::SimDisk;

const MAX_PRINTED_TEXT_BYTES: u64 = 4096;
/// The maximum number of records printed per log. The last batch is always printed, even if it exceeds the limit.
const MAX_SHOWN_RECORDS: i64 = 2_000;
const TEXT_FILES: [&str; 4] = [
    "meta.properties",
    "quorum-state",
    "leader-epoch-checkpoint",
    "partition.metadata",
];

/// A file's display path and content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeFile {
    /// The path relative to the folder of the node's `server.properties`, or the full path for a file outside that folder.
    pub name: String,
    pub content: Bytes,
}

fn is_small_text(file: &str, size: u64) -> bool {
    size <= MAX_PRINTED_TEXT_BYTES && TEXT_FILES.contains(&path::file_name(file))
}

impl NodeFile {
    pub fn is_meta_properties(&self) -> bool {
        path::file_name(&self.name) == meta_properties::FILE_NAME
    }

    /// The content, if this is one of Kafka's small text files; otherwise `None`.
    pub fn text(&self) -> Option<&str> {
        is_small_text(&self.name, self.content.len() as u64)
            .then(|| str::from_utf8(&self.content).ok())?
    }
}

/// All files in the directories of a node, sorted by name. The `partition.metadata` files of topic partitions are left out.
pub fn files(disk: &mut impl Disk, config: &ServerConfig, config_path: &str) -> Vec<NodeFile> {
    let listed = list(disk, config, config_path).into_iter();
    let read = |ListedFile { name, path, .. }| {
        let content = disk.read(&path).ok()?;
        Some(NodeFile { name, content })
    };
    listed.filter_map(read).collect()
}

/// A file's name and size, without its content.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct ListedFile {
    /// See [`NodeFile::name`].
    pub name: String,
    pub size: u64,
    path: String,
}

impl ListedFile {
    /// See [`NodeFile::text`].
    pub fn text(&self, disk: &mut impl Disk) -> Option<String> {
        let content = is_small_text(&self.name, self.size).then(|| disk.read(&self.path))?;
        String::from_utf8(content.ok()?.into()).ok()
    }
}

/// Like [`files()`], but returns only names and sizes, which avoids copying large segments.
pub fn list(disk: &mut impl Disk, config: &ServerConfig, config_path: &str) -> Vec<ListedFile> {
    let config_dir = config_path.rfind('/').map_or("", |at| &config_path[..=at]);
    let mut listing = Vec::new();
    for directory in config.all_directories() {
        walk(disk, &directory, config_dir, &mut listing);
    }
    listing.sort();
    // One log directory can be inside another.
    listing.dedup();
    listing
}

fn walk(disk: &mut impl Disk, directory: &str, config_dir: &str, listing: &mut Vec<ListedFile>) {
    let is_metadata_log = path::file_name(directory) == METADATA_LOG_DIR_NAME;
    for entry in disk.list(directory).unwrap_or_default() {
        let path = path::join(directory, &entry.name);
        match entry.kind {
            EntryKind::Directory => walk(disk, &path, config_dir, listing),
            EntryKind::File { size }
                if is_metadata_log || entry.name != partition_metadata::FILE_NAME =>
            {
                let name = path.strip_prefix(config_dir).unwrap_or(&path).to_owned();
                listing.push(ListedFile { name, size, path });
            }
            EntryKind::File { .. } | EntryKind::Special(_) => {}
        }
    }
}

/// The batches of the metadata log. It reuses the batch indexes of files that were already parsed.
pub fn indexed_log(disk: &SimDisk, config: &ServerConfig) -> LogBatches {
    let log = path::join(&config.metadata_log_dir, METADATA_LOG_DIR_NAME);
    LogBatches::read(disk, &log)
}

/// The batches to print, starting at index `from`. If they have more than `MAX_SHOWN_RECORDS` records, only the newest are returned.
pub fn shown_batches(log: &LogBatches, from: usize) -> Vec<&Batch> {
    let mut records = 0;
    let backwards = (from..log.len()).rev().filter_map(|index| log.get(index));
    let mut batches: Vec<&Batch> = backwards
        .take_while(|batch| {
            let is_newest = records == 0;
            records += i64::from(batch.count().max(1));
            is_newest || records <= MAX_SHOWN_RECORDS
        })
        .collect();
    batches.reverse();
    batches
}

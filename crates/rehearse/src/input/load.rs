//! Copies a real node's directories onto a simulated disk.

use std::collections::BTreeSet;

use config::ServerConfig;
use disk::tree::{Candidate, ReadPolicy, SkippedEntry, TreeContents};
use disk::{Disk, DiskError, EntryKind, path};
use node::{AdvertisedRouting, NodeConfig};
use raft_log::FileKind;
use raft_log::batch::first_unsupported;
use raft_log::log::METADATA_LOG_DIR_NAME;
use world::{SimDisk, is_metadata_log};

/// A file that no controller uses is skipped if it is larger than this.
const MAX_UNRELATED_FILE_BYTES: u64 = 1 << 20;

/// A real node's configuration, and a copy of the files that a controller reads.
#[derive(Clone, Debug)]
pub struct LoadedNode {
    /// The parsed `server.properties`.
    pub config: NodeConfig,
    /// A copy of the node's directories, at their configured paths.
    pub disk: SimDisk,
    /// The configured directories that do not exist.
    pub missing: Vec<String>,
    /// The files that a controller needs but that could not be copied, by full path. If there are any, the copy cannot predict the
    /// server's behaviour.
    pub not_read: Vec<SkippedEntry>,
    /// Warnings for the user about what was read.
    pub notes: Vec<String>,
}

/// The result of reading one configured directory.
#[derive(Debug)]
pub struct ScannedDirectory {
    /// The path in the configuration.
    pub dir: String,
    /// The source from which the directory was read, for use in messages.
    pub source: String,
    /// The contents of the directory, or the read error.
    pub contents: Result<TreeContents, DiskError>,
}

impl ScannedDirectory {
    /// The directory `dir` of the configuration, as it was read from `source`.
    pub fn new(dir: String, source: String, contents: Result<TreeContents, DiskError>) -> Self {
        Self {
            dir,
            source,
            contents,
        }
    }
}

/// Decides whether to read an entry, given the configured path of its directory.
pub type EntryFilter<'a> = dyn FnMut(&str, &Candidate) -> ReadPolicy + 'a;

/// Copies the files that a controller reads from the configured directories. `read` receives their paths and a filter for their entries.
///
/// For unrelated folders, such as topic partitions, only the name, `partition.metadata` and the leader epochs are copied. Index files are
/// skipped, because Kafka rebuilds them at startup. `read` may return additional directories.
pub fn load(
    config: ServerConfig,
    read: impl FnOnce(&[String], &mut EntryFilter) -> Vec<ScannedDirectory>,
) -> LoadedNode {
    let mut node = LoadedNode {
        config: NodeConfig::new(config).with_advertised(AdvertisedRouting::AlsoMapped), // As if ports were forwarded.
        disk: SimDisk::new(),
        missing: Vec::new(),
        not_read: Vec::new(),
        notes: Vec::new(),
    };
    let dirs = node.config.server().all_directories();
    let notes = &mut node.notes;
    // Collect the unrelated folders in the filter: the result can lack one that is unreadable, or that has no entry in an archive.
    let mut folders = BTreeSet::new();
    let directories = read(&dirs, &mut |dir, entry| match unrelated_folder(entry) {
        Some(folder) => {
            folders.insert(path::join(dir, folder));
            filter_unrelated_entry(entry)
        }
        None => filter_entry(dir, entry, notes),
    });
    for directory in directories {
        let source = directory.source;
        match directory.contents {
            Ok(contents) => node.copy(&directory.dir, &source, contents, &folders),
            Err(error) => node.record_error(source, error),
        }
    }
    for folder in folders {
        if let Err(error) = node.disk.create_dir_all(&folder) {
            node.record_error(folder, error);
        }
    }
    node.disk.sync_all();
    node
}

impl LoadedNode {
    fn copy(
        &mut self,
        dir: &str,
        source: &str,
        contents: TreeContents,
        unrelated_folders: &BTreeSet<String>,
    ) {
        let relative = contents.directories().iter();
        let subdirectories = relative.map(|relative| path::join(dir, relative));
        for dir in std::iter::once(dir.to_owned()).chain(subdirectories) {
            if let Err(error) = self.disk.create_dir_all(&dir) {
                return self.record_error(source.to_owned(), error);
            }
        }
        let (files, skipped_entries) = contents.into_parts();
        for file in files {
            if file.grew_by > 0 {
                self.notes.push(format!(
                    "{} grew by {} bytes while it was read, which are left out",
                    path::join(source, &file.path),
                    file.grew_by
                ));
            }
            if let Some(content) = file.content {
                let unsupported =
                    first_unsupported(FileKind::from_name(path::file_name(&file.path)), &content);
                self.not_read.extend(unsupported.map(|batch| SkippedEntry {
                    path: path::join(source, &file.path),
                    why: batch.to_string(),
                }));
                self.disk.put(&path::join(dir, &file.path), content);
            }
        }
        // Unreadable entries in unrelated folders only cause a warning: no controller opens them, and `lost+found` usually needs root.
        let (in_unrelated, required_files): (Vec<_>, Vec<_>) =
            skipped_entries.into_iter().partition(|file| {
                let folder = file.path.split('/').next().unwrap_or_default();
                !folder.is_empty() && unrelated_folders.contains(&path::join(dir, folder))
            });
        if let Some(first) = in_unrelated.first() {
            self.notes.push(format!(
                "{source}: the topic id of {} of its folders is unknown; {first}",
                in_unrelated.len()
            ));
        }
        self.not_read
            .extend(required_files.into_iter().map(|file| SkippedEntry {
                path: path::join(source, &file.path),
                why: file.why,
            }));
    }

    fn record_error(&mut self, source: String, error: DiskError) {
        let why = match error {
            DiskError::NotFound { .. } => return self.missing.push(source),
            DiskError::Failed { reason, .. } => format!("it cannot be read: {reason}"),
            DiskError::Crash => error.to_string(),
        };
        self.not_read.push(SkippedEntry { path: source, why });
    }
}

/// The top-level folder that is or contains `entry`; `None` for a top-level file, or a folder that a controller uses.
fn unrelated_folder<'a>(entry: &Candidate<'a>) -> Option<&'a str> {
    let folder = match entry.path.split_once('/') {
        Some((folder, _)) => folder,
        None if entry.kind == EntryKind::Directory => entry.path,
        None => return None,
    };
    // A network file system can add a folder `.snapshot`, whose name looks like that of a producer snapshot.
    let is_unrelated = !is_metadata_log(folder)
        && matches!(
            FileKind::from_name(folder),
            FileKind::Unknown | FileKind::Producers
        );
    is_unrelated.then_some(folder)
}

fn filter_unrelated_entry(entry: &Candidate) -> ReadPolicy {
    match (entry.path.split_once('/'), entry.kind) {
        (None, _) => ReadPolicy::Whole,
        (Some((_, "partition.metadata" | "leader-epoch-checkpoint")), EntryKind::File { size })
            if size <= MAX_UNRELATED_FILE_BYTES =>
        {
            ReadPolicy::File
        }
        _ => ReadPolicy::Ignore,
    }
}

pub(crate) fn lock_note(dir: &str, file: &str) -> String {
    let file = path::join(dir, file);
    format!("{file} exists: a process uses {dir}, or was killed in it")
}

fn filter_entry(dir: &str, entry: &Candidate, notes: &mut Vec<String>) -> ReadPolicy {
    let name = entry.name();
    let in_metadata_log = match entry.path.split_once('/') {
        None => false,
        Some((folder, inner)) if is_metadata_log(folder) && !inner.contains('/') => true,
        // Skip deeper entries, which an archive lists even if their parent directory was skipped.
        Some(_) => return ReadPolicy::Ignore,
    };
    let mut skip = |why: String| {
        notes.push(format!("{}: {why}", path::join(dir, entry.path)));
        ReadPolicy::Ignore
    };
    match (FileKind::from_name(name), entry.kind) {
        _ if entry.path == METADATA_LOG_DIR_NAME => ReadPolicy::Whole,
        (_, EntryKind::Directory) if !in_metadata_log && is_metadata_log(name) => ReadPolicy::Whole,
        (FileKind::Lock, EntryKind::File { .. }) => {
            notes.push(lock_note(dir, entry.path));
            ReadPolicy::Openable
        }
        (FileKind::Index, _) => ReadPolicy::Openable, // Only checks that the file can be opened.
        (FileKind::Unknown | FileKind::Producers, EntryKind::Directory) => ReadPolicy::Ignore,
        // Kafka examines every file of the metadata log's directory, whatever its name
        // (4.4:storage/src/main/java/org/apache/kafka/storage/internals/log/LogLoader.java).
        (FileKind::Unknown, EntryKind::File { .. }) if in_metadata_log => ReadPolicy::File,
        (FileKind::Unknown, EntryKind::File { size }) if size <= MAX_UNRELATED_FILE_BYTES => {
            ReadPolicy::Whole
        }
        (FileKind::Unknown, EntryKind::File { .. }) => {
            skip("left out, since no controller reads it".to_owned())
        }
        (FileKind::Unknown, EntryKind::Special(special)) => {
            skip(format!("{special}; no controller reads it"))
        }
        _ => ReadPolicy::File,
    }
}

//! Finds the metadata logs in a copy of a host, whether or not a configuration lists their directories.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use config::meta_properties;
use disk::tree::{MAX_DEPTH, MAX_ENTRIES};
use disk::{Disk as _, EntryKind, StdDisk, path};
use raft_log::FileKind;
use raft_log::log::METADATA_LOG_DIR_NAME;

use super::ownership::Ids;

/// Maps the relative path of each log directory to the ids in its `meta.properties`, if it has some.
pub(super) type MetadataLogs = BTreeMap<String, Option<Ids>>;

/// Finds the log directories below `root`. Links are not followed.
pub(super) fn find_all(root: &Path) -> MetadataLogs {
    let mut logs = MetadataLogs::new();
    let mut pending = vec![(String::new(), 0)];
    for _ in 0..MAX_ENTRIES {
        let Some((dir, depth)) = pending.pop() else {
            break;
        };
        let folder = root.join(&dir);
        for entry in fs::read_dir(&folder).into_iter().flatten().flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            let is_meta_properties = name == meta_properties::FILE_NAME;
            if !is_meta_properties && !entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                continue;
            }
            if is_meta_properties || name.starts_with(METADATA_LOG_DIR_NAME) {
                logs.insert(dir.clone(), Ids::read(&folder));
            } else if depth < MAX_DEPTH && !entry.path().join("partition.metadata").exists() {
                pending.push((path::join(&dir, &name), depth + 1));
            }
        }
    }
    logs
}

/// The paths and sizes of the files that the simulator loads from the metadata log in `dir`.
pub(super) fn files(dir: &str) -> Vec<(String, u64)> {
    let log = path::join(dir, METADATA_LOG_DIR_NAME);
    let entries = StdDisk::new().list(&log).unwrap_or_default().into_iter();
    entries
        .filter_map(|entry| size_if_loaded(path::join(&log, &entry.name), entry.kind))
        .collect()
}

/// The path and size of a metadata log entry. `None` unless the simulator loads the entry's content.
pub(super) fn size_if_loaded(file: String, kind: EntryKind) -> Option<(String, u64)> {
    let EntryKind::File { size } = kind else {
        return None;
    };
    (FileKind::from_name(path::file_name(&file)) != FileKind::Index).then_some((file, size))
}

/// The log directory above a metadata log folder, or above a file in that folder. `None` for any other path.
pub(super) fn directory_of(member: &str) -> Option<&str> {
    let mut folders = [member, path::parent(member)].into_iter();
    let log = folders.find(|folder| path::file_name(folder).starts_with(METADATA_LOG_DIR_NAME))?;
    Some(path::parent(log)).filter(|dir| !world::is_metadata_log(path::file_name(dir)))
}

//! Selects the files that `collect` copies, and opens them all first: an open file stays readable if a server deletes it.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use disk::regular::{self, MAX_FILE_BYTES, RegularFile};
use disk::{Disk as _, Entry, EntryKind, StdDisk, Via, path};
use files::limits::MAX_CONFIG_BYTES;
use raft_log::FileKind;
use raft_log::log::METADATA_LOG_DIR_NAME;

use super::folder::MAX_READ_ATTEMPTS;
use crate::input::given::old::COPY_MARKER;
use crate::input::given::subfolders::unloaded_copies;

const METADATA_TOPIC_ID: &str = "AAAAAAAAAAAAAAAAAAAAAQ";

/// The files of one folder, by their paths in the log directory.
#[derive(Default)]
pub(super) struct OpenFiles {
    pub(super) opened: Vec<(String, RegularFile)>,
    /// The sizes of the files whose content is not copied.
    pub(super) listed: BTreeMap<String, u64>,
    /// The error message for each file that could not be opened.
    pub(super) unreadable: BTreeMap<String, String>,
    pub(super) unloaded_copies: Vec<String>,
    pub(super) has_links: bool,
}

impl OpenFiles {
    /// Opens Kafka's files at the top of a log directory. Other files are only listed, because they could contain private data.
    pub(super) fn in_directory(dir: &str, entries: &[Entry]) -> Self {
        let mut files = OpenFiles::default();
        for entry in entries {
            files.has_links |= entry.via == Via::Link;
            let name = entry.name.as_str();
            if entry.kind != EntryKind::Directory {
                let is_kafka_file = name.starts_with("meta.properties")
                    || name.starts_with("bootstrap.checkpoint")
                    || name == METADATA_LOG_DIR_NAME
                        && !matches!(entry.kind, EntryKind::File { .. })
                    || FileKind::from_name(name) == FileKind::Text;
                // Temporary files are only listed, because a server may rename them at any moment.
                let is_copied = is_kafka_file && name.rsplit('.').next() != Some("tmp");
                files.add(dir, name.to_owned(), entry.kind, is_copied);
            }
        }
        files
    }

    /// Opens the files of a metadata log, and retries if the directory listing changes meanwhile.
    pub(super) fn in_metadata_log(dir: &str, folder: &str) -> Self {
        Self::from_listings(dir, folder, || {
            StdDisk::new().list(&path::join(dir, folder))
        })
    }

    fn from_listings(
        dir: &str,
        folder: &str,
        mut list: impl FnMut() -> disk::Result<Vec<Entry>>,
    ) -> Self {
        let names = |entries: Vec<Entry>| entries.into_iter().map(|entry| entry.name);
        let mut reason = "its files kept changing".to_owned();
        for attempt in 1..=MAX_READ_ATTEMPTS {
            let entries = match list() {
                Ok(entries) => entries,
                Err(error) => {
                    reason = error.to_string();
                    break;
                }
            };
            let mut files = OpenFiles::default();
            // The entries are sorted by name, so `quorum-state` is opened after the segments, and its epoch is never older than theirs.
            for entry in &entries {
                use FileKind::{Index, Lock, Producers, Properties, Unknown};
                let kind = FileKind::from_name(&entry.name);
                let path = path::join(folder, &entry.name);
                if entry.kind == EntryKind::Directory && matches!(kind, Unknown | Producers) {
                    files.unloaded_copies.extend(unloaded_copies(dir, &path));
                    continue;
                }
                let is_copied = !matches!(kind, Index | Lock | Properties | Unknown)
                    || FileKind::original_segment_name(&entry.name).is_some();
                files.has_links |= entry.via == Via::Link;
                files.add(dir, path, entry.kind, is_copied);
            }
            let is_stable = list().is_ok_and(|after| names(after).eq(names(entries)));
            if is_stable && (files.unreadable.is_empty() || attempt == MAX_READ_ATTEMPTS) {
                return files;
            }
        }
        OpenFiles {
            unreadable: [(folder.to_owned(), reason)].into(),
            ..OpenFiles::default()
        }
    }

    fn add(&mut self, dir: &str, path: String, kind: EntryKind, is_copied: bool) {
        // A reader would take this file for a marker.
        if path.ends_with(COPY_MARKER) {
            return;
        }
        if !is_copied {
            let size = match kind {
                EntryKind::File { size } => size,
                _ => 0,
            };
            self.listed.insert(path, size);
            return;
        }
        match open(&Path::new(dir).join(&path)) {
            Ok(file) => self.opened.push((path, file)),
            Err(error) => drop(self.unreadable.insert(path, error.to_string())),
        }
    }
}

fn open(path: &Path) -> io::Result<RegularFile> {
    let file = regular::open(path)?;
    match file.metadata.len() {
        ..=MAX_FILE_BYTES => Ok(file),
        size => Err(regular::too_large(size, MAX_FILE_BYTES)),
    }
}

/// Whether a folder is a metadata log. The content is checked too, so that a renamed topic folder is never copied.
pub(super) fn is_metadata_log(dir: &str, folder: &str) -> bool {
    if !world::is_metadata_log(folder) {
        return false;
    }
    let folder_path = Path::new(dir).join(folder);
    let content = regular::read(&folder_path.join("partition.metadata"), MAX_CONFIG_BYTES)
        .unwrap_or_default();
    let content = String::from_utf8_lossy(&content);
    let id = content.split_once("topic_id:").map(|(_, id)| id.trim());
    let mut files = folder_path.read_dir().into_iter().flatten().flatten();
    id.map_or(folder == METADATA_LOG_DIR_NAME, |id| {
        id == METADATA_TOPIC_ID
    }) || files.any(|file| {
        matches!(
            FileKind::from_name(&file.file_name().to_string_lossy()),
            FileKind::QuorumState | FileKind::Checkpoint
        )
    })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn opening_a_changing_metadata_log_retries_and_then_gives_up() {
        for (change_count, copied, unreadable) in [(1, vec!["log/1.log"], 0), (99, vec![], 1)] {
            let temp = tempfile::tempdir().unwrap();
            let (dir, mut base) = (temp.path().to_str().unwrap(), 0);
            let segment = |base: i32| format!("{dir}/log/{base}.log");
            fs::create_dir(format!("{dir}/log")).unwrap();
            fs::write(segment(0), "").unwrap();
            let files = OpenFiles::from_listings(dir, "log", || {
                let entries = StdDisk::new().list(&format!("{dir}/log"));
                if base < change_count {
                    fs::rename(segment(base), segment(base + 1)).unwrap();
                    base += 1;
                }
                entries
            });
            let paths: Vec<&str> = files.opened.iter().map(|(path, _)| path.as_str()).collect();
            assert_eq!((paths, files.unreadable.len()), (copied, unreadable));
        }
    }
}

//! Inspects a disk from outside a process. These reads trigger no faults.

use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;
use disk::SharedFiles;

use super::file::FileId;
use super::names::{DirEntry, is_root, normalize};
use super::sim_disk::SimDisk;

/// A read-only view of a file on the disk.
#[derive(Clone, Copy, Debug)]
pub struct FileView<'a> {
    /// The path relative to the directory passed to [`SimDisk::files_in`]; the full path if the view comes from [`SimDisk::file`].
    pub name: &'a str,
    disk: &'a SimDisk,
    path: &'a str,
    id: FileId,
}

impl FileView<'_> {
    pub fn size(&self) -> u64 {
        let file = self.disk.files.get(&self.id);
        file.map_or(0, |file| file.written.size())
    }

    /// The content. It is a copy if the file was written in several parts.
    pub fn content(&self) -> Bytes {
        let file = self.disk.files.get(&self.id);
        file.map_or_else(Bytes::new, |file| file.written.read_at(0, u64::MAX))
    }

    /// The content from byte `at` on, in parts and without a copy.
    pub fn extents_from(&self, at: u64) -> Vec<Bytes> {
        let file = self.disk.files.get(&self.id);
        file.map_or_else(Vec::new, |file| file.written.extents_at(at, u64::MAX))
    }

    pub fn path(&self) -> &str {
        self.path
    }

    pub fn shared_files(&self) -> &SharedFiles {
        &self.disk.shared
    }

    /// Whether the whole current content would survive a power loss.
    pub fn is_durable(&self) -> bool {
        let has_durable_name =
            || self.disk.durable_names.get(self.path) == Some(&DirEntry::File(self.id));
        let file = self.disk.files.get(&self.id);
        file.is_none_or(|file| {
            file.written.size() == 0 || (file.is_durable() && has_durable_name())
        })
    }
}

impl SimDisk {
    /// The file at `path`; `None` if the path is missing or is a directory.
    pub fn file(&self, path: &str) -> Option<FileView<'_>> {
        match self.names.get_key_value(&*normalize(path))? {
            (path, DirEntry::File(id)) => Some(FileView {
                name: path,
                disk: self,
                path,
                id: *id,
            }),
            (_, DirEntry::Directory) => None,
        }
    }

    /// The current content of a file; `None` if it does not exist.
    pub fn peek(&self, path: &str) -> Option<Bytes> {
        self.peek_from(path, 0)
    }

    /// The content that the file would have after a power loss; `None` if it would not exist.
    pub fn peek_durable(&self, path: &str) -> Option<Bytes> {
        match self.durable_names.get(&*normalize(path))? {
            DirEntry::File(id) => Some(self.files.get(id)?.durable()),
            DirEntry::Directory => None,
        }
    }

    /// The content of a file from byte `at` on.
    pub fn peek_from(&self, path: &str, at: u64) -> Option<Bytes> {
        let file = self.files.get(&self.file(path)?.id)?;
        Some(file.written.read_at(at, u64::MAX))
    }

    /// Returns the file at `path` if the disk's only changes are appends and syncs of that file after [operation](Self::operations)
    /// count `since`. Returns `None` if there were no changes, other changes, or if the history is incomplete.
    pub fn only_appended_to(&self, path: &str, since: u64) -> Option<FileView<'_>> {
        let mut changes = self.changes.since(since)?.peekable();
        changes.peek()?;
        changes
            .all(|change| change.last_non_append <= since && *change.path == *path)
            .then(|| self.file(path))?
    }

    /// The paths whose content, existence or durability changed after [operation](Self::operations) count `since`, possibly with
    /// duplicates. Returns `None` if the change history is incomplete.
    pub fn changed_paths(&self, since: u64) -> Option<impl Iterator<Item = &Arc<str>>> {
        Some(self.changes.since(since)?.map(|change| &change.path))
    }

    /// Whether a file or a directory has this path.
    pub fn has_entry(&self, path: &str) -> bool {
        self.names.contains_key(&*normalize(path))
    }

    /// All files below `dir`, sorted by path.
    pub fn files_in<'a>(&'a self, dir: &'a str) -> impl Iterator<Item = FileView<'a>> {
        let dir = normalize(dir);
        let prefix_len = if is_root(&dir) { 0 } else { dir.len() };
        let names = self
            .names
            .range::<_, str>((Bound::Included(&*dir), Bound::Unbounded));
        names
            .take_while(move |(path, _)| path.starts_with(&*dir))
            .filter_map(move |(path, entry)| {
                let relative_path = &path[prefix_len..];
                Some(FileView {
                    disk: self,
                    path,
                    name: if prefix_len == 0 {
                        relative_path
                    } else {
                        relative_path.strip_prefix('/')?
                    },
                    id: match entry {
                        DirEntry::File(id) => *id,
                        DirEntry::Directory => return None,
                    },
                })
            })
    }
}

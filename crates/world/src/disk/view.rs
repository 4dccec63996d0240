//! Inspects a disk from outside a process. These reads trigger no faults.

use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;
use disk::SharedFiles;

use super::file::FileId;
use super::names::{Name, is_root, key};
use super::sim_disk::SimDisk;

/// A file on the disk, as [`SimDisk::files_in`] finds it.
#[derive(Clone, Copy, Debug)]
pub struct FileView<'a> {
    /// The path relative to the searched directory.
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
    pub fn is_kept(&self) -> bool {
        let has_durable_name =
            || self.disk.durable_names.get(self.path) == Some(&Name::File(self.id));
        let file = self.disk.files.get(&self.id);
        file.is_none_or(|file| {
            file.written.size() == 0 || (file.is_durable() && has_durable_name())
        })
    }
}

impl SimDisk {
    /// The file at a path.
    pub fn file(&self, path: &str) -> Option<FileView<'_>> {
        match self.names.get_key_value(&*key(path))? {
            (path, Name::File(id)) => Some(FileView {
                name: path,
                disk: self,
                path,
                id: *id,
            }),
            (_, Name::Directory) => None,
        }
    }

    /// The current content of a file; `None` if it does not exist. This read triggers no fault.
    pub fn look(&self, path: &str) -> Option<Bytes> {
        self.look_at(path, 0)
    }

    /// The content of this file after a power loss.
    pub fn look_durable(&self, path: &str) -> Option<Bytes> {
        match self.durable_names.get(&*key(path))? {
            Name::File(id) => Some(self.files.get(id)?.durable()),
            Name::Directory => None,
        }
    }

    /// Whether the whole current content of this file would survive a power loss. Also true if the file does not
    /// exist.
    pub fn keeps(&self, path: &str) -> bool {
        self.file(path).is_none_or(|file| file.is_kept())
    }

    /// The content of a file from byte `at` on.
    pub fn look_at(&self, path: &str, at: u64) -> Option<Bytes> {
        match self.names.get(&*key(path))? {
            Name::File(id) => Some(self.files.get(id)?.written.read_at(at, u64::MAX)),
            Name::Directory => None,
        }
    }

    /// The file at this path, if the disk has changed only by appends to it and syncs of it, `since` it had this many
    /// [operations](Self::operations).
    pub fn only_appended_to(&self, path: &str, since: u64) -> Option<FileView<'_>> {
        let mut changes = self.changes.since(since)?.peekable();
        changes.peek()?;
        changes
            .all(|change| change.last_non_append <= since && *change.path == *path)
            .then(|| self.file(path))?
    }

    /// The paths whose content, existence or durability has changed `since` the disk had this many [operations](Self::operations),
    /// some of them twice; `None` if that is too long ago, or if the disk was changed from outside.
    pub fn changed_paths(&self, since: u64) -> Option<impl Iterator<Item = &Arc<str>>> {
        Some(self.changes.since(since)?.map(|change| &change.path))
    }

    /// Whether a file or a directory has this path.
    pub fn has_entry(&self, path: &str) -> bool {
        self.names.contains_key(&*key(path))
    }

    /// All files below `dir`, sorted by path.
    pub fn files_in<'a>(&'a self, dir: &'a str) -> impl Iterator<Item = FileView<'a>> {
        let dir = key(dir);
        let prefix = if is_root(&dir) { 0 } else { dir.len() };
        let names = self
            .names
            .range::<_, str>((Bound::Included(&*dir), Bound::Unbounded));
        names
            .take_while(move |(path, _)| path.starts_with(&*dir))
            .filter_map(move |(path, name)| {
                let below = &path[prefix..];
                Some(FileView {
                    disk: self,
                    path,
                    name: if prefix == 0 {
                        below
                    } else {
                        below.strip_prefix('/')?
                    },
                    id: match name {
                        Name::File(id) => *id,
                        Name::Directory => return None,
                    },
                })
            })
    }
}

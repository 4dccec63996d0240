//! [`MemDisk`]: a disk in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;

use crate::{Disk, DiskError, Entry, EntryKind, Operation, Result, Via, path, refuse};

/// A disk in memory. All written data is durable, and operations fail only if they would fail on a healthy file
/// system.
///
/// A file is a list of reference-counted buffers (extents). An append therefore does not copy the caller's bytes. A clone of the disk
/// shares every file until one of the disks changes it.
#[derive(Clone, Debug, Default)]
pub struct MemDisk {
    directories: BTreeSet<String>,
    files: BTreeMap<String, Arc<MemFile>>,
}

#[derive(Clone, Debug, Default)]
struct MemFile {
    extents: Vec<Bytes>,
    size: u64,
    read_only: bool,
}

impl MemFile {
    fn content(&mut self) -> Bytes {
        if self.extents.len() > 1 {
            // The joined bytes are stored, so that a second read does not copy them again.
            self.extents = vec![self.extents.concat().into()];
        }
        self.extents.first().cloned().unwrap_or_default()
    }

    fn truncate(&mut self, size: u64) {
        let mut remaining = size;
        self.extents.retain_mut(|extent| {
            let keep = (extent.len() as u64).min(remaining);
            extent.truncate(keep as usize);
            remaining -= keep;
            keep > 0
        });
        self.size = size;
    }
}

impl MemDisk {
    /// An empty disk. Only the root and the directory `.` exist.
    pub fn new() -> MemDisk {
        MemDisk::default()
    }

    /// All files with their paths, sorted by path.
    pub fn files(&mut self) -> impl Iterator<Item = (&str, Bytes)> {
        self.files
            .iter_mut()
            .map(|(path, file)| (path.as_str(), Arc::make_mut(file).content()))
    }

    fn directory_exists(&self, path: &str) -> bool {
        path.is_empty() || path == "/" || self.directories.contains(path)
    }

    fn file_mut(&mut self, operation: Operation, path: &str) -> Result<&mut MemFile> {
        let key = path::clean(path);
        if self.directory_exists(&key) {
            return refuse(operation, path, "is a directory");
        }
        match self.files.get_mut(&key) {
            Some(file) => Ok(Arc::make_mut(file)),
            None => Err(DiskError::not_found(operation, path)),
        }
    }

    fn writable_file(&mut self, operation: Operation, path: &str) -> Result<&mut MemFile> {
        let file = self.file_mut(operation, path)?;
        if file.read_only {
            return refuse(operation, path, "the file is read-only");
        }
        Ok(file)
    }

    fn existing_directory(&self, operation: Operation, path: &str) -> Result<String> {
        let key = path::clean(path);
        if self.files.contains_key(&key) {
            return refuse(operation, path, "not a directory");
        }
        if !self.directory_exists(&key) {
            return Err(DiskError::not_found(operation, path));
        }
        Ok(key)
    }
}

impl Disk for MemDisk {
    fn list(&mut self, dir: &str) -> Result<Vec<Entry>> {
        let key = self.existing_directory(Operation::List, dir)?;
        let prefix = path::join(&key, "");
        let mut entries = Vec::new();
        let child_name = |path: &str| {
            let name = path.strip_prefix(&prefix)?;
            (!name.is_empty() && !name.contains('/')).then(|| name.to_owned())
        };
        for path in self.directories.range(prefix.clone()..) {
            if !path.starts_with(&prefix) {
                break;
            }
            entries.extend(child_name(path).map(|name| Entry {
                name,
                kind: EntryKind::Directory,
                via: Via::Direct,
            }));
        }
        for (path, file) in self.files.range(prefix.clone()..) {
            if !path.starts_with(&prefix) {
                break;
            }
            let kind = EntryKind::File { size: file.size };
            let via = Via::Direct;
            entries.extend(child_name(path).map(|name| Entry { name, kind, via }));
        }
        entries.sort();
        Ok(entries)
    }

    fn create_dir_all(&mut self, dir: &str) -> Result<()> {
        let key = path::clean(dir);
        for ancestor in path::ancestors(&key) {
            if self.files.contains_key(ancestor) {
                return refuse(Operation::CreateDirectory, dir, "not a directory");
            }
            if !self.directory_exists(ancestor) {
                self.directories.insert(ancestor.to_owned());
            }
        }
        Ok(())
    }

    fn create(&mut self, path: &str) -> Result<()> {
        let key = path::clean(path);
        self.existing_directory(Operation::Create, path::parent(&key))
            .map_err(|error| error.with_path(path))?;
        match self.writable_file(Operation::Create, path) {
            Ok(file) => *file = MemFile::default(),
            Err(DiskError::NotFound { .. }) => {
                self.files.insert(key, Arc::new(MemFile::default()));
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    fn append(&mut self, path: &str, bytes: &Bytes) -> Result<()> {
        let file = self.writable_file(Operation::Append, path)?;
        if !bytes.is_empty() {
            file.extents.push(bytes.clone());
            file.size += bytes.len() as u64;
        }
        Ok(())
    }

    fn sync(&mut self, path: &str) -> Result<()> {
        self.file_mut(Operation::Sync, path).map(|_| ())
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<()> {
        self.file_mut(Operation::Rename, from)?;
        let target = path::clean(to);
        self.existing_directory(Operation::Rename, path::parent(&target))
            .map_err(|error| error.with_path(to))?;
        if self.directory_exists(&target) {
            return refuse(Operation::Rename, to, "is a directory");
        }
        if let Some(file) = self.files.remove(&path::clean(from)) {
            self.files.insert(target, file);
        }
        Ok(())
    }

    fn sync_dir(&mut self, dir: &str) -> Result<()> {
        self.existing_directory(Operation::SyncDirectory, dir)
            .map(|_| ())
    }

    fn truncate(&mut self, path: &str, size: u64) -> Result<()> {
        let file = self.writable_file(Operation::Truncate, path)?;
        if size > file.size {
            return refuse(Operation::Truncate, path, "the file is shorter than that");
        }
        file.truncate(size);
        Ok(())
    }

    fn remove(&mut self, path: &str) -> Result<()> {
        self.file_mut(Operation::Remove, path)?;
        self.files.remove(&path::clean(path));
        Ok(())
    }

    fn remove_dir(&mut self, dir: &str) -> Result<()> {
        let key = self.existing_directory(Operation::Remove, dir)?;
        let prefix = if key == "/" {
            key.clone()
        } else {
            format!("{key}/")
        };
        self.directories
            .retain(|path| *path != key && !path.starts_with(&prefix));
        self.files.retain(|path, _| !path.starts_with(&prefix));
        Ok(())
    }

    fn read(&mut self, path: &str) -> Result<Bytes> {
        Ok(self.file_mut(Operation::Read, path)?.content())
    }

    fn read_at(&mut self, path: &str, at: u64, length: u64) -> Result<Bytes> {
        let content = self.file_mut(Operation::Read, path)?.content();
        let from = at.min(content.len() as u64);
        let to = from.saturating_add(length).min(content.len() as u64);
        Ok(content.slice(from as usize..to as usize))
    }

    fn size(&mut self, path: &str) -> Result<Option<u64>> {
        Ok(self.files.get(&path::clean(path)).map(|file| file.size))
    }

    fn set_read_only(&mut self, path: &str) -> Result<()> {
        self.file_mut(Operation::SetReadOnly, path)?.read_only = true;
        Ok(())
    }
}

use std::sync::Arc;

use bytes::Bytes;
use disk::{
    Disk, DiskError, DiskState, Entry, EntryKind, Operation, Result, SharedFiles, Via,
    path as paths,
};

use super::file::{File, FileId, Mode};
use super::injection::NO_SPACE;
use super::names::{DirEntry, children, descendants, is_root, normalize, prefix_of};
use super::sim_disk::SimDisk;

/// A file system allocates space in blocks.
const BLOCK_BYTES: u64 = 4096;

impl SimDisk {
    /// Begins an operation on a file that must exist.
    fn open(&mut self, operation: Operation, path: &str) -> Result<FileId> {
        let path = &*normalize(path);
        self.check_faults(operation, path)?;
        self.existing_file(operation, path)
    }
}

impl Disk for SimDisk {
    fn list(&mut self, dir: &str) -> Result<Vec<Entry>> {
        let dir = &*normalize(dir);
        self.check_faults(Operation::List, dir)?;
        self.require_directory(Operation::List, dir)?;
        let prefix = prefix_of(dir);
        let entries = children(&self.names, &prefix).map(|(path, entry)| Entry {
            name: path[prefix.len()..].to_owned(),
            kind: match entry {
                DirEntry::Directory => EntryKind::Directory,
                DirEntry::File(id) => EntryKind::File {
                    size: self.files.get(id).map_or(0, |file| file.written.size()),
                },
            },
            via: Via::Direct,
        });
        Ok(entries.collect())
    }

    fn create_dir_all(&mut self, dir: &str) -> Result<()> {
        let dir = &*normalize(dir);
        self.check_faults(Operation::CreateDirectory, dir)?;
        let mut ancestor = dir;
        while !is_root(ancestor) {
            if let Some(DirEntry::File(_)) = self.names.get(ancestor) {
                let operation = Operation::CreateDirectory;
                return Err(DiskError::failed(operation, ancestor, "not a directory"));
            }
            ancestor = paths::parent(ancestor);
        }
        self.make_directories(dir);
        Ok(())
    }

    fn create(&mut self, path: &str) -> Result<()> {
        let path = &*normalize(path);
        self.check_faults(Operation::Create, path)?;
        if is_root(path) || self.names.contains_key(path) {
            let id = self.writable_file(Operation::Create, path)?;
            self.truncate_file(id, 0);
            return Ok(());
        }
        self.require_directory(Operation::Create, paths::parent(path))?;
        let id = self.new_file(File::default());
        let path: Arc<str> = path.into();
        self.link(&path, id);
        self.record_entry_change(vec![(path, Some(DirEntry::File(id)))]);
        Ok(())
    }

    fn append(&mut self, path: &str, bytes: &Bytes) -> Result<()> {
        let path = &*normalize(path);
        self.check_faults(Operation::Append, path)?;
        let id = self.writable_file(Operation::Append, path)?;
        if let Some(rest) = self.freed_bytes.checked_sub(bytes.len() as u64) {
            self.freed_bytes = rest;
        } else if self.disk_state() == DiskState::Full {
            self.freed_bytes = 0;
            let partial = bytes.slice(..bytes.len() / 2);
            self.file_mut(id).written.append(partial);
            self.content_changed(id, false);
            self.errors += 1;
            self.degraded_operations += 1;
            return Err(DiskError::failed(Operation::Append, path, NO_SPACE));
        }
        let (content, shared) = self.content_mut(id);
        content.append_shared(bytes, shared);
        self.content_changed(id, true);
        Ok(())
    }

    fn sync(&mut self, path: &str) -> Result<()> {
        let path = &*normalize(path);
        let position = self.sync_count;
        let takes_effect = self.check_sync_faults(Operation::Sync, path)?;
        let id = self.existing_file(Operation::Sync, path)?;
        if takes_effect {
            self.before_sync(position, Some(id));
            self.file_mut(id).sync();
            self.content_changed(id, true);
            self.sync_truncations();
        }
        Ok(())
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<()> {
        let (from, to) = (&*normalize(from), &*normalize(to));
        self.check_faults_for_paths(Operation::Rename, to, Some(from))?;
        let first_new = self.unlinked.len();
        match self.names.get(from).copied() {
            None => return Err(DiskError::not_found(Operation::Rename, from)),
            Some(DirEntry::Directory) => {
                return Err(DiskError::failed(Operation::Rename, from, "is a directory"));
            }
            Some(DirEntry::File(id)) => {
                if is_root(to) || self.names.get(to) == Some(&DirEntry::Directory) {
                    return Err(DiskError::failed(Operation::Rename, to, "is a directory"));
                }
                self.require_directory(Operation::Rename, paths::parent(to))?;
                let to: Arc<str> = to.into();
                self.names.remove(from);
                self.link(&to, id);
                self.record_entry_change(vec![(from.into(), None), (to, Some(DirEntry::File(id)))]);
            }
        }
        self.drop_unnamed_files_from(first_new);
        Ok(())
    }

    fn sync_dir(&mut self, dir: &str) -> Result<()> {
        let dir = &*normalize(dir);
        let position = self.sync_count;
        let takes_effect = self.check_sync_faults(Operation::SyncDirectory, dir)?;
        self.require_directory(Operation::SyncDirectory, dir)?;
        if !takes_effect {
            return Ok(());
        }
        self.before_sync(position, None);
        self.sync_entries(dir);
        self.sync_truncations();
        self.drop_unnamed_files();
        Ok(())
    }

    fn truncate(&mut self, path: &str, size: u64) -> Result<()> {
        let path = &*normalize(path);
        self.check_faults(Operation::Truncate, path)?;
        let id = self.writable_file(Operation::Truncate, path)?;
        let old_size = self.file_mut(id).written.size();
        if size > old_size {
            let reason = "the file is shorter than that";
            return Err(DiskError::failed(Operation::Truncate, path, reason));
        }
        if size == 0 && self.disk_state() == DiskState::Full {
            self.freed_bytes += old_size.next_multiple_of(BLOCK_BYTES);
        }
        self.truncate_file(id, size);
        Ok(())
    }

    fn remove(&mut self, path: &str) -> Result<()> {
        let path = &*normalize(path);
        self.check_faults(Operation::Remove, path)?;
        self.existing_file(Operation::Remove, path)?;
        let first_new = self.unlinked.len();
        self.unlink(path);
        self.record_entry_change(vec![(path.into(), None)]);
        self.drop_unnamed_files_from(first_new);
        Ok(())
    }

    fn remove_dir(&mut self, dir: &str) -> Result<()> {
        let dir = &*normalize(dir);
        self.check_faults(Operation::Remove, dir)?;
        self.require_directory(Operation::Remove, dir)?;
        let prefix = prefix_of(dir);
        let contents: Vec<Arc<str>> = descendants(&self.names, &prefix)
            .map(|(path, _)| path.clone())
            .collect();
        let removed = contents.into_iter().chain([Arc::from(dir)]);
        let change: Vec<(Arc<str>, Option<DirEntry>)> = removed.map(|path| (path, None)).collect();
        for (path, _) in &change {
            self.unlink(path);
        }
        self.record_entry_change(change);
        self.drop_unnamed_files();
        Ok(())
    }

    fn read(&mut self, path: &str) -> Result<Bytes> {
        let id = self.open(Operation::Read, path)?;
        let bytes = self.read_file(id);
        Ok(self.apply_flip(bytes))
    }

    fn read_extents(&mut self, path: &str) -> Result<Vec<Bytes>> {
        let id = self.open(Operation::Read, path)?;
        if self.pending_flip.is_some() {
            let bytes = self.read_file(id);
            return Ok(vec![self.apply_flip(bytes)]);
        }
        let (content, shared) = self.content_mut(id);
        Ok(content.read_extents(shared).to_vec())
    }

    fn shared_files(&self) -> SharedFiles {
        self.shared.clone()
    }

    fn read_at(&mut self, path: &str, position: u64, length: u64) -> Result<Bytes> {
        let id = self.open(Operation::Read, path)?;
        let bytes = self.file_mut(id).written.read_at(position, length);
        Ok(self.apply_flip(bytes))
    }

    fn probe(&mut self, operation: Operation, path: &str) -> Result<()> {
        self.check_omitted_operation(operation, &normalize(path))
    }

    fn has_taken_time(&self) -> bool {
        self.syncs_take_time && self.sync_count > 0
    }

    fn writes_may_fail(&self) -> bool {
        !self.faults.is_empty() || self.disk_state != DiskState::Healthy
    }

    fn reads_may_fail(&self) -> bool {
        !self.faults.is_empty()
    }

    fn size(&mut self, path: &str) -> Result<Option<u64>> {
        let path = &*normalize(path);
        self.check_faults(Operation::Read, path)?;
        match self.names.get(path).copied() {
            Some(DirEntry::File(id)) => Ok(Some(self.file_mut(id).written.size())),
            Some(DirEntry::Directory) | None => Ok(None),
        }
    }

    fn set_read_only(&mut self, path: &str) -> Result<()> {
        let id = self.open(Operation::SetReadOnly, path)?;
        self.file_mut(id).mode = Mode::ReadOnly;
        Ok(())
    }
}

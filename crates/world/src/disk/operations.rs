use std::sync::Arc;

use bytes::Bytes;
use disk::{Disk, DiskState, Entry, EntryKind, Operation, Result, SharedFiles, Via, path as paths};

use super::file::{File, Mode};
use super::injection::NO_SPACE;
use super::names::{Name, below, children, is_root, key, prefix_of};
use super::sim_disk::{SimDisk, failed, not_found};

impl Disk for SimDisk {
    fn list(&mut self, dir: &str) -> Result<Vec<Entry>> {
        let dir = &*key(dir);
        self.check(Operation::List, dir)?;
        self.directory(Operation::List, dir)?;
        let prefix = prefix_of(dir);
        let entries = children(&self.names, &prefix).map(|(path, name)| Entry {
            name: path[prefix.len()..].to_owned(),
            kind: match name {
                Name::Directory => EntryKind::Directory,
                Name::File(id) => EntryKind::File {
                    size: self.files.get(id).map_or(0, |file| file.written.size()),
                },
            },
            via: Via::Name,
        });
        Ok(entries.collect())
    }

    fn create_dir_all(&mut self, dir: &str) -> Result<()> {
        let dir = &*key(dir);
        self.check(Operation::CreateDirectory, dir)?;
        let mut at = dir;
        while !is_root(at) {
            if let Some(Name::File(_)) = self.names.get(at) {
                return Err(failed(Operation::CreateDirectory, at, "not a directory"));
            }
            at = paths::parent(at);
        }
        self.make_directories(dir);
        Ok(())
    }

    fn create(&mut self, path: &str) -> Result<()> {
        let path = &*key(path);
        self.check(Operation::Create, path)?;
        if is_root(path) || self.names.contains_key(path) {
            let id = self.writable_file(Operation::Create, path)?;
            self.truncate_file(id, 0);
            return Ok(());
        }
        self.directory(Operation::Create, paths::parent(path))?;
        let id = self.new_file(File::default());
        let path: Arc<str> = path.into();
        self.link(&path, id);
        self.names_changed(vec![(path, Some(Name::File(id)))]);
        Ok(())
    }

    fn append(&mut self, path: &str, bytes: &Bytes) -> Result<()> {
        let path = &*key(path);
        self.check(Operation::Append, path)?;
        let id = self.writable_file(Operation::Append, path)?;
        if self.disk_state() == DiskState::Full {
            let partial = bytes.slice(..bytes.len() / 2);
            self.file_mut(id).written.append(partial);
            self.content_changed(id, false);
            self.errors += 1;
            self.hindered += 1;
            return Err(failed(Operation::Append, path, NO_SPACE));
        }
        let (content, shared) = self.content_mut(id);
        content.append_shared(bytes, shared);
        self.content_changed(id, true);
        Ok(())
    }

    fn sync(&mut self, path: &str) -> Result<()> {
        let path = &*key(path);
        let takes_effect = self.check_sync(Operation::Sync, path)?;
        let id = self.existing_file(Operation::Sync, path)?;
        if takes_effect {
            self.file_mut(id).sync();
            self.content_changed(id, true);
            self.sync_sizes();
        }
        Ok(())
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<()> {
        let (from, to) = (&*key(from), &*key(to));
        self.check_names(Operation::Rename, to, Some(from))?;
        match self.names.get(from).copied() {
            None => return Err(not_found(Operation::Rename, from)),
            Some(Name::Directory) => return Err(failed(Operation::Rename, from, "is a directory")),
            Some(Name::File(id)) => {
                if is_root(to) || self.names.get(to) == Some(&Name::Directory) {
                    return Err(failed(Operation::Rename, to, "is a directory"));
                }
                self.directory(Operation::Rename, paths::parent(to))?;
                let to: Arc<str> = to.into();
                self.names.remove(from);
                self.link(&to, id);
                self.names_changed(vec![(from.into(), None), (to, Some(Name::File(id)))]);
            }
        }
        self.drop_unnamed_files();
        Ok(())
    }

    fn sync_dir(&mut self, dir: &str) -> Result<()> {
        let dir = &*key(dir);
        let takes_effect = self.check_sync(Operation::SyncDirectory, dir)?;
        self.directory(Operation::SyncDirectory, dir)?;
        if !takes_effect {
            return Ok(());
        }
        self.names_synced(dir);
        self.sync_sizes();
        self.drop_unnamed_files();
        Ok(())
    }

    fn truncate(&mut self, path: &str, size: u64) -> Result<()> {
        let path = &*key(path);
        self.check(Operation::Truncate, path)?;
        let id = self.writable_file(Operation::Truncate, path)?;
        if size > self.file_mut(id).written.size() {
            return Err(failed(
                Operation::Truncate,
                path,
                "the file is shorter than that",
            ));
        }
        self.truncate_file(id, size);
        Ok(())
    }

    fn remove(&mut self, path: &str) -> Result<()> {
        let path = &*key(path);
        self.check(Operation::Remove, path)?;
        self.existing_file(Operation::Remove, path)?;
        self.unlink(path);
        self.names_changed(vec![(path.into(), None)]);
        self.drop_unnamed_files();
        Ok(())
    }

    fn remove_dir(&mut self, dir: &str) -> Result<()> {
        let dir = &*key(dir);
        self.check(Operation::Remove, dir)?;
        self.directory(Operation::Remove, dir)?;
        let prefix = prefix_of(dir);
        let removed: Vec<Arc<str>> = below(&self.names, &prefix)
            .map(|(path, _)| path.clone())
            .collect();
        let removed = removed.into_iter().chain([Arc::from(dir)]);
        let change: Vec<(Arc<str>, Option<Name>)> = removed.map(|path| (path, None)).collect();
        for (path, _) in &change {
            self.unlink(path);
        }
        self.names_changed(change);
        self.drop_unnamed_files();
        Ok(())
    }

    fn read(&mut self, path: &str) -> Result<Bytes> {
        let path = &*key(path);
        self.check(Operation::Read, path)?;
        let id = self.existing_file(Operation::Read, path)?;
        let bytes = self.read_file(id);
        Ok(self.apply_flip(bytes))
    }

    fn read_extents(&mut self, path: &str) -> Result<Vec<Bytes>> {
        let path = &*key(path);
        self.check(Operation::Read, path)?;
        let id = self.existing_file(Operation::Read, path)?;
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

    fn read_at(&mut self, path: &str, at: u64, length: u64) -> Result<Bytes> {
        let path = &*key(path);
        self.check(Operation::Read, path)?;
        let id = self.existing_file(Operation::Read, path)?;
        let bytes = self.file_mut(id).written.read_at(at, length);
        Ok(self.apply_flip(bytes))
    }

    fn writes_may_fail(&self) -> bool {
        self.has_faults()
            || self.crash_at_operation.is_some()
            || self.disk_state != DiskState::Works
    }

    fn reads_may_fail(&self) -> bool {
        self.has_faults()
    }

    fn size(&mut self, path: &str) -> Result<Option<u64>> {
        let path = &*key(path);
        self.check(Operation::Read, path)?;
        match self.names.get(path).copied() {
            Some(Name::File(id)) => Ok(Some(self.file_mut(id).written.size())),
            Some(Name::Directory) | None => Ok(None),
        }
    }

    fn set_read_only(&mut self, path: &str) -> Result<()> {
        let path = &*key(path);
        self.check(Operation::SetReadOnly, path)?;
        let id = self.existing_file(Operation::SetReadOnly, path)?;
        self.file_mut(id).mode = Mode::ReadOnly;
        Ok(())
    }
}

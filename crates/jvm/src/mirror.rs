//! Keeps the real files of a Kafka process in sync with its simulated disk. Across restarts, the simulated disk is authoritative.

use bytes::Bytes;
use disk::{Disk, DiskError, EntryKind, path};
use node::external::DriverError;

/// A copy of a node's directories and files from the simulated disk.
#[derive(Debug, Default)]
pub(crate) struct Tree {
    pub(crate) directories: Vec<String>,
    pub(crate) files: Vec<(String, Bytes)>,
}

impl Tree {
    pub(crate) fn read(disk: &mut dyn Disk, roots: &[String]) -> Result<Self, DriverError> {
        let mut tree = Tree::default();
        for root in roots {
            match tree.add(disk, root) {
                Ok(()) | Err(DiskError::NotFound { .. }) => {}
                Err(error) => {
                    let message = format!("the node's files cannot be copied: {error}");
                    return Err(DriverError(message));
                }
            }
        }
        Ok(tree)
    }

    fn add(&mut self, disk: &mut dyn Disk, directory: &str) -> disk::Result<()> {
        let entries = disk.list(directory)?;
        self.directories.push(directory.to_owned());
        for entry in entries {
            let path = path::join(directory, &entry.name);
            if entry.kind == EntryKind::Directory {
                self.add(disk, &path)?;
            } else {
                let content = disk.read(&path)?;
                self.files.push((path, content));
            }
        }
        Ok(())
    }
}

/// A file operation that `Mirror.java` has reported. `tag` selects its kind, and `size` is the new length for a truncation.
#[derive(Debug)]
pub(crate) struct Operation {
    pub(crate) tag: i64,
    pub(crate) path: String,
    /// The data of an append, or the target path of a rename.
    pub(crate) argument: Bytes,
    pub(crate) size: u64,
}

impl Operation {
    pub(crate) fn apply(&self, disk: &mut dyn Disk) -> disk::Result<()> {
        let path = &self.path;
        match self.tag {
            0 => disk.create_dir_all(path),
            1 => disk.create(path),
            2 => disk.append(path, &self.argument),
            3 => disk.sync(path),
            4 => disk.sync_dir(path),
            5 => disk.truncate(path, self.size),
            6 => disk.rename(path, &String::from_utf8_lossy(&self.argument)),
            _ => disk.remove(path),
        }
    }
}

/// Checks that the simulated file has the same `size` as the real file. A size of -1 means that the file does not exist.
pub(crate) fn check_size(disk: &mut dyn Disk, path: &str, size: i64) -> Result<(), DriverError> {
    let simulated = disk.size(path).ok().flatten();
    if simulated == u64::try_from(size).ok() {
        return Ok(());
    }
    Err(DriverError(format!(
        "the node has changed {path} in a way that kraftsim cannot trace"
    )))
}

//! [`StdDisk`]: the real file system.
#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "this is the real file system"
)]

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;

use bytes::Bytes;

use crate::regular::{self, MAX_FILE_BYTES, RegularFile};
use crate::{Disk, DiskError, Entry, EntryKind, Operation, Result, Special, Via, refuse};

/// The real file system. Paths are absolute, or relative to the working directory.
///
/// A read-only file is never written, even if the system allows this for a privileged user. A complete checkpoint is
/// therefore protected in the same way as on a `MemDisk`. Only regular files, and links to them, are read and written.
#[derive(Clone, Copy, Debug, Default)]
pub struct StdDisk {
    /// Tells by its name whether a file can hold secrets.
    is_secret: Option<fn(&str) -> bool>,
}

fn disk_error(operation: Operation, path: &str) -> impl Fn(io::Error) -> DiskError + Copy {
    move |error| match error.kind() {
        io::ErrorKind::NotFound => DiskError::not_found(operation, path),
        _ => DiskError::failed(operation, path, &error.to_string()),
    }
}

const IS_A_DIRECTORY: &str = "is a directory";

impl StdDisk {
    pub fn new() -> StdDisk {
        StdDisk::default()
    }

    /// Like [`StdDisk::new`], but a file whose name satisfies `is_secret` gets mode 0600 before anything is written to it.
    pub fn with_secret_files(is_secret: fn(&str) -> bool) -> StdDisk {
        StdDisk {
            is_secret: Some(is_secret),
        }
    }

    fn open(self, path: &str, options: &mut OpenOptions) -> io::Result<File> {
        let name = crate::path::file_name(path);
        if self.is_secret.is_some_and(|is_secret| is_secret(name)) {
            open_privately(path, options)
        } else {
            options.open(path)
        }
    }

    fn or_current_dir(path: &str) -> &str {
        if path.is_empty() { "." } else { path }
    }

    fn regular_file_metadata(operation: Operation, path: &str) -> Result<fs::Metadata> {
        let metadata = fs::metadata(path).map_err(disk_error(operation, path))?;
        if metadata.is_dir() {
            return refuse(operation, path, IS_A_DIRECTORY);
        }
        if !metadata.is_file() {
            let kind = regular::special_kind(metadata.file_type());
            return refuse(operation, path, &kind.to_string());
        }
        Ok(metadata)
    }

    fn writable_metadata(operation: Operation, path: &str) -> Result<fs::Metadata> {
        let metadata = Self::regular_file_metadata(operation, path)?;
        if metadata.permissions().readonly() {
            return refuse(operation, path, "the file is read-only");
        }
        Ok(metadata)
    }
}

#[cfg(unix)]
fn open_privately(path: &str, options: &mut OpenOptions) -> io::Result<File> {
    use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};
    const OWNER_ONLY: u32 = 0o600;
    let file = options.mode(OWNER_ONLY).open(path)?;
    // Another program may have created it. What it shares only with a group is the operator's choice.
    if file.metadata()?.permissions().mode() & 0o007 != 0 {
        file.set_permissions(fs::Permissions::from_mode(OWNER_ONLY))?;
    }
    Ok(file)
}

#[cfg(not(unix))]
fn open_privately(path: &str, options: &mut OpenOptions) -> io::Result<File> {
    options.open(path)
}

/// Returns `None` if the entry has been deleted since it was listed, for example by a running Kafka process.
fn read_entry(entry: &fs::DirEntry) -> io::Result<Option<Entry>> {
    let metadata = match entry.metadata() {
        Ok(metadata) => metadata,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
    };
    let via = if metadata.is_symlink() {
        Via::Link
    } else {
        Via::Direct
    };
    let kind = match via {
        Via::Direct => kind_of(&metadata),
        // The link is followed, because the type of its target matters to a reader.
        Via::Link => match fs::metadata(entry.path()) {
            Ok(target) => kind_of(&target),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                EntryKind::Special(Special::BrokenLink)
            }
            Err(error) => EntryKind::Special(Special::Unreachable(error.kind())),
        },
    };
    Ok(Some(match entry.file_name().into_string() {
        Ok(name) => Entry { name, kind, via },
        Err(name) => Entry {
            name: name.to_string_lossy().into_owned(),
            kind: EntryKind::Special(Special::NameNotUtf8),
            via,
        },
    }))
}

fn kind_of(metadata: &fs::Metadata) -> EntryKind {
    if metadata.is_dir() {
        EntryKind::Directory
    } else if metadata.is_file() {
        EntryKind::File {
            size: metadata.len(),
        }
    } else {
        EntryKind::Special(regular::special_kind(metadata.file_type()))
    }
}

impl Disk for StdDisk {
    fn list(&mut self, dir: &str) -> Result<Vec<Entry>> {
        let to_disk_error = disk_error(Operation::List, dir);
        let mut entries = Vec::new();
        for entry in fs::read_dir(Self::or_current_dir(dir)).map_err(to_disk_error)? {
            entries.extend(read_entry(&entry.map_err(to_disk_error)?).map_err(to_disk_error)?);
        }
        entries.sort();
        Ok(entries)
    }

    fn create_dir_all(&mut self, dir: &str) -> Result<()> {
        fs::create_dir_all(Self::or_current_dir(dir))
            .map_err(disk_error(Operation::CreateDirectory, dir))
    }

    fn create(&mut self, path: &str) -> Result<()> {
        match Self::writable_metadata(Operation::Create, path) {
            Ok(_) | Err(DiskError::NotFound { .. }) => {}
            Err(error) => return Err(error),
        }
        self.open(
            path,
            OpenOptions::new().write(true).create(true).truncate(true),
        )
        .map(|_| ())
        .map_err(disk_error(Operation::Create, path))
    }

    fn append(&mut self, path: &str, bytes: &Bytes) -> Result<()> {
        Self::writable_metadata(Operation::Append, path)?;
        self.open(path, OpenOptions::new().append(true))
            .and_then(|mut file| file.write_all(bytes))
            .map_err(disk_error(Operation::Append, path))
    }

    fn sync(&mut self, path: &str) -> Result<()> {
        Self::regular_file_metadata(Operation::Sync, path)?;
        File::open(path)
            .and_then(|file| file.sync_all())
            .map_err(disk_error(Operation::Sync, path))
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<()> {
        Self::regular_file_metadata(Operation::Rename, from)?;
        if fs::metadata(to).is_ok_and(|metadata| metadata.is_dir()) {
            return refuse(Operation::Rename, to, IS_A_DIRECTORY);
        }
        fs::rename(from, to).map_err(disk_error(Operation::Rename, to))
    }

    fn sync_dir(&mut self, dir: &str) -> Result<()> {
        let to_disk_error = disk_error(Operation::SyncDirectory, dir);
        let path = Self::or_current_dir(dir);
        if !fs::metadata(path).map_err(to_disk_error)?.is_dir() {
            return refuse(Operation::SyncDirectory, dir, "not a directory");
        }
        File::open(path)
            .and_then(|file| file.sync_all())
            .map_err(to_disk_error)
    }

    fn truncate(&mut self, path: &str, size: u64) -> Result<()> {
        if size > Self::writable_metadata(Operation::Truncate, path)?.len() {
            return refuse(Operation::Truncate, path, "the file is shorter than that");
        }
        OpenOptions::new()
            .write(true)
            .open(path)
            .and_then(|file| file.set_len(size))
            .map_err(disk_error(Operation::Truncate, path))
    }

    fn remove(&mut self, path: &str) -> Result<()> {
        Self::regular_file_metadata(Operation::Remove, path)?;
        fs::remove_file(path).map_err(disk_error(Operation::Remove, path))
    }

    fn remove_dir(&mut self, dir: &str) -> Result<()> {
        fs::remove_dir_all(dir).map_err(disk_error(Operation::Remove, dir))
    }

    fn read(&mut self, path: &str) -> Result<Bytes> {
        Self::regular_file_metadata(Operation::Read, path)?;
        regular::read(Path::new(path), MAX_FILE_BYTES).map_err(disk_error(Operation::Read, path))
    }

    fn read_at(&mut self, path: &str, at: u64, length: u64) -> Result<Bytes> {
        Self::regular_file_metadata(Operation::Read, path)?;
        let read = || {
            let RegularFile { mut file, .. } = regular::open(Path::new(path))?;
            file.seek(SeekFrom::Start(at))?;
            let mut bytes = Vec::new();
            file.take(length.min(MAX_FILE_BYTES))
                .read_to_end(&mut bytes)?;
            Ok(Bytes::from(bytes))
        };
        read().map_err(disk_error(Operation::Read, path))
    }

    fn size(&mut self, path: &str) -> Result<Option<u64>> {
        match Self::regular_file_metadata(Operation::Read, path) {
            Ok(metadata) => Ok(Some(metadata.len())),
            Err(DiskError::Failed { reason, .. }) if reason == IS_A_DIRECTORY => Ok(None),
            Err(DiskError::NotFound { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn set_read_only(&mut self, path: &str) -> Result<()> {
        let mut permissions =
            Self::regular_file_metadata(Operation::SetReadOnly, path)?.permissions();
        permissions.set_readonly(true);
        fs::set_permissions(path, permissions).map_err(disk_error(Operation::SetReadOnly, path))
    }
}

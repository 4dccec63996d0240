//! The metadata log directory on the real disk: Kafka's lock file, and a marker file that records how far `kraftsim live` has written
//! the log. A *foreign* log has records past the marker, so another program, presumably Kafka, wrote them.

use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt as _;

use bytes::Bytes;
use disk::{Disk, DiskError, Entry, EntryKind, Operation, StdDisk, path};
use raft_log::FileKind;
use raft_log::file::read_if_exists;
use raft_log::log::METADATA_LOG_DIR_NAME;
use rustix::fs::{FlockOperation, fcntl_lock};

use crate::error::LiveError;

pub(crate) const LOCK_FILE: &str = ".lock";
/// The marker file is inside the partition directory, so that both are copied and removed together. Kafka ignores it.
const MARKER_FILE: &str = "kraftsim-live";

/// A locked log directory on the real disk. Appending to a segment also updates the marker file.
pub(crate) struct Directory {
    disk: StdDisk,
    _lock: File,
    marker_path: String,
    marker: File,
}

/// Locks `file` with `fcntl`, as Java does. Kafka would not notice a lock taken with the standard library's `flock`.
fn try_lock(file: &File) -> io::Result<()> {
    fcntl_lock(file, FlockOperation::NonBlockingLockExclusive).map_err(|error| match error {
        rustix::io::Errno::AGAIN | rustix::io::Errno::ACCESS => {
            io::Error::other("another process holds it")
        }
        other => other.into(),
    })
}

/// The [`log_position`] of the end of the last non-empty segment; `None` if there is none.
fn log_end(entries: &[Entry]) -> Option<String> {
    entries.iter().rev().find_map(|entry| match entry.kind {
        EntryKind::File { size: size @ 1.. }
            if FileKind::from_name(&entry.name) == FileKind::Segment =>
        {
            Some(log_position(&entry.name, size))
        }
        _ => None,
    })
}

/// Formats a log position with a fixed width, so that string order equals log order.
fn log_position(segment: &str, size: u64) -> String {
    format!("{segment} {size:020}\n")
}

fn is_non_bootstrap_snapshot(entry: &Entry) -> bool {
    raft_log::checkpoint::parse_name(&entry.name)
        .is_ok_and(|name| name.is_some_and(|name| name.id.offset > 0))
}

impl Directory {
    pub(crate) fn open(dir: &str, allows_foreign_log: bool) -> Result<Self, LiveError> {
        let mut disk = StdDisk::with_secret_files(FileKind::has_records);
        let meta_properties = path::join(dir, config::meta_properties::FILE_NAME);
        if disk.size(&meta_properties)?.is_none() {
            return Err(LiveError::NotFormatted { dir: dir.into() });
        }
        let path = path::join(dir, LOCK_FILE);
        let lock = open_for_writing(&path).and_then(|file| try_lock(&file).map(|()| file));
        let lock = lock.map_err(|error| LiveError::Lock { path, error })?;
        let log_dir = path::join(dir, METADATA_LOG_DIR_NAME);
        let marker_path = path::join(&log_dir, MARKER_FILE);
        let entries = match disk.list(&log_dir) {
            Err(DiskError::NotFound { .. }) => Vec::new(),
            entries => entries?,
        };
        let end = log_end(&entries);
        let has_records = end.is_some() || entries.iter().any(is_non_bootstrap_snapshot);
        let end = end.unwrap_or_else(|| log_position(&format!("{:020}.log", 0), 0));
        let marker = read_if_exists(&mut disk, &marker_path)?;
        let is_covered_by_marker =
            marker.is_some_and(|marker| marker.len() == end.len() && end.as_bytes() <= &marker[..]);
        if has_records && !is_covered_by_marker && !allows_foreign_log {
            return Err(LiveError::ForeignLog { dir: dir.into() });
        }
        disk.create_dir_all(&log_dir)?;
        let marker = open_for_writing(&marker_path)
            .and_then(|file| file.set_len(end.len() as u64).map(|()| file));
        let directory = Directory {
            disk,
            _lock: lock,
            marker: marker.map_err(|error| marker_error(&marker_path, &error))?,
            marker_path,
        };
        directory.write_marker(&end)?;
        Ok(directory)
    }

    /// Records the log end in the marker file. Call this before appending, so that `kill -9` cannot leave the log ahead of the marker.
    /// The file is not synced, so after a power loss the log may be mistaken for one that Kafka wrote.
    fn write_marker(&self, position: &str) -> disk::Result<()> {
        let result = self.marker.write_all_at(position.as_bytes(), 0);
        result.map_err(|error| marker_error(&self.marker_path, &error))
    }
}

fn marker_error(path: &str, error: &io::Error) -> DiskError {
    DiskError::Failed {
        operation: Operation::Append,
        path: path.to_owned(),
        reason: error.to_string(),
    }
}

fn open_for_writing(path: &str) -> io::Result<File> {
    OpenOptions::new()
        .create(true)
        .truncate(false)
        .write(true)
        .open(path)
}

macro_rules! delegate {
    ($($name:ident($($argument:ident: $kind:ty),*) -> $result:ty;)*) => {$(
        fn $name(&mut self, $($argument: $kind),*) -> disk::Result<$result> {
            self.disk.$name($($argument),*)
        }
    )*};
}

impl Disk for Directory {
    fn append(&mut self, file: &str, bytes: &Bytes) -> disk::Result<()> {
        if FileKind::from_name(path::file_name(file)) == FileKind::Segment {
            let size = self.disk.size(file)?.unwrap_or(0) + bytes.len() as u64;
            self.write_marker(&log_position(path::file_name(file), size))?;
        }
        self.disk.append(file, bytes)
    }

    delegate! {
        list(dir: &str) -> Vec<Entry>;
        create_dir_all(dir: &str) -> ();
        create(path: &str) -> ();
        sync(path: &str) -> ();
        rename(from: &str, to: &str) -> ();
        sync_dir(dir: &str) -> ();
        truncate(path: &str, size: u64) -> ();
        remove(path: &str) -> ();
        remove_dir(dir: &str) -> ();
        read(path: &str) -> Bytes;
        read_at(path: &str, at: u64, length: u64) -> Bytes;
        size(path: &str) -> Option<u64>;
        set_read_only(path: &str) -> ();
    }
}

//! The file system of a controller: the [`Disk`] trait, with implementations in memory and on the real disk.
//!
//! Writing is not storing. Appended bytes survive the death of the process, but a power loss can take them until the file is
//! synced. A new name is durable only once its directory is synced, too. The trait keeps these steps apart, so that the model omits
//! a sync where Kafka does, and a simulated power loss can show the consequences.
//!
//! This crate is independent of Kafka's file formats. The simulator has its own implementation, which injects faults: see [`DiskState`]
//! and [`NamePattern`]. Paths are strings separated by `/`, as in `server.properties`. Only the real disk resolves `..` and links.
//! Operations are synchronous, as in Kafka, where the raft thread waits for them.
//!
//! Reading order: [`Disk`] (the operations), [`MemDisk`], [`StdDisk`], [`ReadOnlyDisk`] (a wrapper that refuses to
//! write), [`regular`] (the only module that opens real files for reading), [`tree`] (reads everything below a
//! directory, within limits), [`copy_tree`], [`path`] (joins names to a directory), and `suite`, the tests that every
//! disk must pass (feature `suite`).
//!
//! ```
//! use bytes::Bytes;
//! use disk::{Disk, MemDisk};
//! let mut disk = MemDisk::new();
//! disk.create_dir_all("data/__cluster_metadata-0")?;
//! disk.create("data/quorum-state.tmp")?;
//! disk.append("data/quorum-state.tmp", &Bytes::from_static(b"{}"))?;
//! disk.sync("data/quorum-state.tmp")?;
//! disk.rename("data/quorum-state.tmp", "data/quorum-state")?;
//! disk.sync_dir("data")?;
//! assert_eq!(disk.list("data")?.len(), 2);
//! # Ok::<(), disk::DiskError>(())
//! ```

use bytes::Bytes;

/// An entry of a directory.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Entry {
    /// Name in the directory, without `/`.
    pub name: String,
    /// The type of the entry, or of the target of a link.
    pub kind: EntryKind,
    /// Whether the entry is a symbolic link.
    pub via: Via,
}

/// The type of a directory entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EntryKind {
    Directory,
    /// A regular file, or a link to one.
    File {
        /// Current size in bytes.
        size: u64,
    },
    /// Neither a file nor a directory. Only the real disk has such entries, and no operation reads or writes them.
    Special(Special),
}

/// Whether a directory entry is a symbolic link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Via {
    /// A direct entry, not a link.
    Direct,
    /// The entry is a symbolic link, possibly to other links.
    Link,
}

/// An entry of a real directory that is neither a directory nor a regular file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum Special {
    /// A named pipe. Opening it waits for another process.
    #[error("a FIFO, not a regular file")]
    Fifo,
    #[error("a socket, not a regular file")]
    Socket,
    /// A device such as `/dev/zero`, which may never reach end of file.
    #[error("a character device, not a regular file")]
    CharacterDevice,
    /// A device such as a disk partition.
    #[error("a block device, not a regular file")]
    BlockDevice,
    /// A symbolic link to a file that does not exist.
    #[error("a symbolic link to nothing")]
    BrokenLink,
    /// A symbolic link whose target cannot be examined.
    #[error("a symbolic link that cannot be followed: {0}")]
    Unreachable(std::io::ErrorKind),
    /// A name that is not UTF-8. The listed name contains `�` instead of the invalid parts, so no operation can reach the
    /// entry.
    #[error("a name that is not UTF-8")]
    NameNotUtf8,
    /// The system does not report the type.
    #[error("not a regular file")]
    Unknown,
}

/// The name of a [`Disk`] operation, for faults and errors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Operation {
    /// [`Disk::list`]
    List,
    /// [`Disk::create_dir_all`]
    CreateDirectory,
    /// [`Disk::create`]
    Create,
    /// [`Disk::append`]
    Append,
    /// [`Disk::sync`]
    Sync,
    /// [`Disk::rename`]
    Rename,
    /// [`Disk::sync_dir`]
    SyncDirectory,
    /// [`Disk::truncate`]
    Truncate,
    /// [`Disk::remove`] and [`Disk::remove_dir`]
    Remove,
    /// [`Disk::read`] and [`Disk::size`]
    Read,
    /// [`Disk::set_read_only`]
    SetReadOnly,
}

impl Operation {
    /// Whether the operation writes anything.
    pub fn changes_disk(self) -> bool {
        !matches!(self, Operation::Read | Operation::List)
    }

    /// The keyword of the operation in scenarios, such as `crash 1 at sync 3 of quorum-state`.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// Why a disk operation failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DiskError {
    /// The file or directory does not exist.
    #[error("{path}: cannot {}: no such file or directory", operation.name())]
    NotFound { operation: Operation, path: String },
    /// The file system refused the operation. The disk may be full, access may be denied, or the path may be a directory.
    #[error("{path}: cannot {}: {reason}", operation.name())]
    Failed {
        operation: Operation,
        path: String,
        /// The error message of the file system.
        reason: String,
    },
    /// A simulated crash killed the process during this operation. The caller must return at once, without using the disk again.
    #[error("the process crashed at a disk operation")]
    Crash,
}

impl DiskError {
    /// The error of an operation on a path that does not exist.
    pub fn not_found(operation: Operation, path: &str) -> Self {
        let path = path.to_owned();
        DiskError::NotFound { operation, path }
    }

    /// The error of an operation that has failed for `reason`.
    pub fn failed(operation: Operation, path: &str, reason: &str) -> Self {
        DiskError::Failed {
            operation,
            path: path.to_owned(),
            reason: reason.to_owned(),
        }
    }

    /// Replaces the path, so that an error about a parent directory reports the path that the caller passed.
    fn with_path(mut self, new_path: &str) -> DiskError {
        if let DiskError::NotFound { path, .. } | DiskError::Failed { path, .. } = &mut self {
            new_path.clone_into(path);
        }
        self
    }
}

fn refuse<T>(operation: Operation, path: &str, reason: &str) -> Result<T> {
    Err(DiskError::failed(operation, path, reason))
}

pub type Result<T> = std::result::Result<T, DiskError>;

/// The file system operations that a KRaft controller uses.
///
/// Written data is not durable immediately. After `append`, a reader sees the bytes; after `sync`, they survive a
/// crash. A `create`, `rename` or `remove` survives a crash after `sync_dir` of the directory that contains the name.
pub trait Disk {
    /// The entries of a directory, sorted by name.
    fn list(&mut self, dir: &str) -> Result<Vec<Entry>>;
    /// Creates a directory and its parents. Nothing happens if it exists.
    fn create_dir_all(&mut self, dir: &str) -> Result<()>;
    /// Creates an empty file. An existing file becomes empty.
    fn create(&mut self, path: &str) -> Result<()>;
    /// Appends bytes. The disk may share the bytes instead of copying them.
    fn append(&mut self, path: &str, bytes: &Bytes) -> Result<()>;
    /// Makes the content of a file durable (fsync).
    fn sync(&mut self, path: &str) -> Result<()>;
    /// Renames a file within one file system, and replaces an existing file at `to` (atomically).
    fn rename(&mut self, from: &str, to: &str) -> Result<()>;
    /// Makes the entries of a directory durable (fsync on the directory).
    fn sync_dir(&mut self, dir: &str) -> Result<()>;
    /// Truncates a file to `size` bytes; `size` must not be above the current size.
    fn truncate(&mut self, path: &str, size: u64) -> Result<()>;
    /// Removes a file.
    fn remove(&mut self, path: &str) -> Result<()>;
    /// Removes a directory with its whole content.
    fn remove_dir(&mut self, dir: &str) -> Result<()>;
    /// The whole content of a file. On the real disk, it can have at most [`regular::MAX_FILE_BYTES`].
    fn read(&mut self, path: &str) -> Result<Bytes>;
    /// Like [`Disk::read`], but may return the content as several buffers, so that slices of [`SharedFiles`] are not copied.
    fn read_extents(&mut self, path: &str) -> Result<Vec<Bytes>> {
        Ok(vec![self.read(path)?])
    }
    /// The immutable input files that this disk shares with other simulated disks.
    fn shared_files(&self) -> SharedFiles {
        SharedFiles::default()
    }
    /// Reads `length` bytes from position `at`; fewer at the end of the file.
    fn read_at(&mut self, path: &str, at: u64, length: u64) -> Result<Bytes>;
    /// Whether a read of an existing file may fail. If not, callers that have the content in memory need not read it again.
    fn reads_may_fail(&self) -> bool {
        false
    }
    /// Whether a valid write may fail. If not, a caller need not wait for the result of one write before it issues the next.
    fn writes_may_fail(&self) -> bool {
        true
    }
    /// Stands for an operation of Kafka that the model omits, because a later one undoes it. It changes nothing and takes no time, but
    /// returns the injected error that this operation would meet.
    fn probe(&mut self, _operation: Operation, _path: &str) -> Result<()> {
        Ok(())
    }
    /// Whether the operations since the caller last read its clock have taken simulated time, so that this reading is outdated.
    fn has_taken_time(&self) -> bool {
        false
    }
    /// Size of a file in bytes; `None` if the file does not exist.
    fn size(&mut self, path: &str) -> Result<Option<u64>>;
    /// Makes a file read-only (mode 0400, as Kafka does for a complete checkpoint). After that, it can be read,
    /// renamed and removed, but not created again, appended to or truncated.
    fn set_read_only(&mut self, path: &str) -> Result<()>;
}

mod copy;
mod mem;
mod memo;
mod name_pattern;
pub mod path;
mod read_only;
pub mod regular;
mod shared;
mod state;
mod std_disk;
#[cfg(any(test, feature = "suite"))]
pub mod suite;
#[cfg(test)]
mod tests;
pub mod tree;

pub use copy::copy_tree;
pub use mem::MemDisk;
pub use memo::Memo;
pub use name_pattern::NamePattern;
pub use read_only::ReadOnlyDisk;
pub use shared::{SharedFiles, SharedRange};
pub use state::DiskState;
pub use std_disk::StdDisk;

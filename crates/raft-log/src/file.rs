//! Helpers that read, remove and atomically replace small files.

use bytes::Bytes;
use disk::{Disk, DiskError};

use crate::Corrupt;

/// Whether an optional safety step, such as a sync, is performed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Done,
    Omitted,
}

/// Why a file could not be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Corrupt(#[from] Corrupt),
}

/// Reads a file; `None` if it does not exist.
pub fn read_if_exists(disk: &mut dyn Disk, path: &str) -> Result<Option<Bytes>, DiskError> {
    match disk.read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(DiskError::NotFound { .. }) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Removes a file or an empty directory, if it exists, like Java's `Files.deleteIfExists`.
pub fn remove_if_exists(disk: &mut dyn Disk, path: &str) -> Result<(), DiskError> {
    match disk.remove(path) {
        Ok(()) | Err(DiskError::NotFound { .. }) => Ok(()),
        Err(error) => remove_empty_directory(disk, path, error),
    }
}

/// Renames a file. If an empty directory has the new name, the directory is removed first
/// (4.4:clients/…/utils/Utils.java, `atomicMoveWithFallback`).
pub fn rename_over(disk: &mut dyn Disk, from: &str, to: &str) -> Result<(), DiskError> {
    match disk.rename(from, to) {
        Err(error @ DiskError::Failed { .. }) => {
            remove_empty_directory(disk, to, error)?;
            disk.rename(from, to)
        }
        result => result,
    }
}

/// Handles the `error` of a file operation: removes `path` if it is an empty directory, and returns `error` otherwise.
fn remove_empty_directory(
    disk: &mut dyn Disk,
    path: &str,
    error: DiskError,
) -> Result<(), DiskError> {
    let may_be_directory = matches!(error, DiskError::Failed { .. });
    match may_be_directory.then(|| disk.list(path)) {
        Some(Ok(entries)) if entries.is_empty() => disk.remove_dir(path),
        Some(Err(DiskError::Crash)) => Err(DiskError::Crash),
        _ => Err(error),
    }
}

/// Whether [`replace`] removes the `.tmp` file if the rename fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TempFileCleanup {
    /// The file is kept, as Kafka does for `leader-epoch-checkpoint` and `partition.metadata`.
    Keep,
    /// The file is removed, as Kafka does for `quorum-state` and `meta.properties`.
    Remove,
}

/// Replaces a file like Kafka: it writes a new file with the suffix `.tmp`, syncs it, renames it, and syncs the
/// directory. A crash leaves the old or the new content, and possibly the `.tmp` file.
pub fn replace(
    disk: &mut dyn Disk,
    path: &str,
    content: &Bytes,
    cleanup: impl Into<TempFileCleanup>,
) -> Result<(), DiskError> {
    replace_with_optional_sync(disk, path, content, cleanup.into(), Step::Done)
}

/// Like [`replace`], but can skip the sync of the new file, which may then be empty after a power loss (KAFKA-16541).
pub(crate) fn replace_with_optional_sync(
    disk: &mut dyn Disk,
    path: &str,
    content: &Bytes,
    cleanup: TempFileCleanup,
    sync: Step,
) -> Result<(), DiskError> {
    let temporary = format!("{path}.tmp");
    disk.create(&temporary)?;
    disk.append(&temporary, content)?;
    if sync == Step::Done {
        disk.sync(&temporary)?;
    }
    match rename_over(disk, &temporary, path) {
        Err(error @ DiskError::Failed { .. }) if cleanup == TempFileCleanup::Remove => {
            remove_if_exists(disk, &temporary)?;
            Err(error)
        }
        Err(error) => Err(error),
        Ok(()) => disk.sync_dir(disk::path::parent(path)),
    }
}

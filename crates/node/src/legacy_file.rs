//! Supports the optional [`Rules`] under which a node deletes, rejects or requires the legacy `bootstrap.checkpoint`.
//! Its successor is the zero checkpoint, the snapshot at offset 0.

use config::ServerConfig;
use disk::{Disk, DiskError, path};
use image::Loader;
use raft_log::batch::read_batches;
use raft_log::checkpoint::{
    BOOTSTRAP_SNAPSHOT_ID, SnapshotState, ZERO_CHECKPOINT_PATH, parse_name,
};
use raft_log::file::read_if_exists;
use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::{FileKind, legacy};
use releases::Rules;
use releases::bootstrap::LegacyFileDeletion;

/// Whether this process has tried to delete the file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum DeletionState {
    #[default]
    Waiting,
    /// The file was missing, or deleting it failed. The deletion is retried after a restart.
    Attempted,
    Done,
}

impl DeletionState {
    /// Deletes the file once the rules require it. Called after each loader event. Only a simulated crash is returned as an error.
    pub(crate) fn poll(
        &mut self,
        rules: &Rules,
        loader: &Loader,
        server: &ServerConfig,
        disk: &mut dyn Disk,
    ) -> Result<(), DiskError> {
        let is_due = match rules.bootstrap.legacy_file_deletion {
            // The file is never deleted, or only by the storage tool.
            LegacyFileDeletion::Nobody | LegacyFileDeletion::Formatter => false,
            LegacyFileDeletion::AfterCommit => loader.provenance().last_contained_offset >= 0,
            LegacyFileDeletion::AfterSnapshot => loader.has_loaded_snapshot(),
        };
        if *self != DeletionState::Waiting
            || !is_due
            || loader.image().features().metadata_version().is_none()
        {
            return Ok(());
        }
        *self = DeletionState::Attempted;
        for dir in server.all_directories() {
            let file = path::join(&dir, legacy::FILE_NAME);
            let result = disk.size(&file).and_then(|size| {
                if size.is_some() {
                    disk.remove(&file)?;
                    *self = DeletionState::Done;
                    disk.sync_dir(&dir)?;
                }
                Ok(())
            });
            if result == Err(DiskError::Crash) {
                return result;
            }
        }
        Ok(())
    }
}

/// Whether the metadata log has a segment that begins with a valid batch, or a complete (frozen) snapshot other than the zero checkpoint.
/// Must be called before raft opens the log, because a sole voter appends immediately.
pub(crate) fn log_has_records(metadata_dir: &str, disk: &mut dyn Disk) -> Result<bool, DiskError> {
    let mut entries = disk.list(metadata_dir)?.into_iter();
    if entries.all(|entry| entry.name != METADATA_LOG_DIR_NAME) {
        return Ok(false);
    }
    let dir = path::join(metadata_dir, METADATA_LOG_DIR_NAME);
    for entry in disk.list(&dir)? {
        let has_records = if let Ok(Some(snapshot)) = parse_name(&entry.name) {
            snapshot.state == SnapshotState::Frozen && snapshot.id != BOOTSTRAP_SNAPSHOT_ID
        } else if FileKind::from_name(&entry.name) == FileKind::Segment {
            let file = path::join(&dir, &entry.name);
            let content = read_if_exists(disk, &file)?.unwrap_or_default();
            matches!(read_batches(&file, &content, 0).next(), Some(Ok(_)))
        } else {
            false
        };
        if has_records {
            return Ok(true);
        }
    }
    Ok(false)
}

pub(crate) fn zero_checkpoint_has_records(
    metadata_dir: &str,
    disk: &mut dyn Disk,
) -> Result<bool, DiskError> {
    let file = path::join(metadata_dir, ZERO_CHECKPOINT_PATH);
    let content = read_if_exists(disk, &file)?.unwrap_or_default();
    Ok(read_batches(&file, &content, 0)
        .map_while(Result::ok)
        .any(|batch| !batch.is_control()))
}

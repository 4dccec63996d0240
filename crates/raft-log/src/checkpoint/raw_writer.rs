//! Writes a checkpoint (snapshot) file, from the `.part` file to its final name.

use bytes::Bytes;
use disk::{Disk, DiskError, path};
use records::metadata::VersionedRecord;
use records::{EncodeError, OffsetAndEpoch};

use super::name::{partial_file_name, snapshot_file_name};
use super::writer::{BufferStep, CheckpointWriter, KRaftRecords, WriteError};
use crate::file::{Step, rename_over};
use crate::safety_steps::SafetySteps;

/// Writes the bytes of a checkpoint. The bytes are either generated locally or fetched from the leader in chunks.
///
/// The steps are those of Kafka's `FileRawSnapshotWriter`: write the `.part` file, sync it, make it read-only, rename
/// it, and sync the directory. A crash before the rename leaves a `.part` file, and the next start removes it.
#[derive(Clone, Debug)]
pub struct RawSnapshotWriter {
    dir: String,
    part_path: String,
    id: OffsetAndEpoch,
    size: u64,
    steps: SafetySteps,
}

impl RawSnapshotWriter {
    /// Creates the `.part` file in the directory of a partition. It creates the directory if it is missing.
    /// `part_number` is the number that makes the file name unique.
    pub fn create(
        disk: &mut dyn Disk,
        dir: &str,
        id: OffsetAndEpoch,
        part_number: u64,
    ) -> Result<RawSnapshotWriter, DiskError> {
        disk.create_dir_all(&path::normalize(dir))?;
        let part_path = path::join(dir, &partial_file_name(id, part_number));
        disk.create(&part_path)?;
        Ok(RawSnapshotWriter {
            dir: dir.to_owned(),
            part_path,
            id,
            size: 0,
            steps: SafetySteps::ALL,
        })
    }

    /// Selects the syncs that `freeze` performs. Without the file sync, a power loss can truncate the checkpoint (KAFKA-15312).
    #[must_use]
    pub(crate) fn with_safety_steps(self, steps: SafetySteps) -> Self {
        RawSnapshotWriter { steps, ..self }
    }

    pub fn id(&self) -> OffsetAndEpoch {
        self.id
    }

    /// Number of bytes written so far. A fetch of the checkpoint continues at this position.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Appends to the `.part` file, without a sync.
    pub fn append(&mut self, disk: &mut dyn Disk, bytes: &Bytes) -> Result<(), DiskError> {
        disk.append(&self.part_path, bytes)?;
        self.size += bytes.len() as u64;
        Ok(())
    }

    /// Syncs the file, makes it read-only, renames it, and returns its final path. A failed rename removes the `.part` file.
    pub fn freeze(self, disk: &mut dyn Disk) -> Result<String, DiskError> {
        let final_path = path::join(&self.dir, &snapshot_file_name(self.id));
        let steps = self.steps;
        if steps.sync_snapshots == Step::Done {
            disk.sync(&self.part_path)?;
        }
        disk.set_read_only(&self.part_path)?;
        match rename_over(disk, &self.part_path, &final_path) {
            Err(error @ DiskError::Failed { .. }) => {
                self.abandon(disk)?;
                return Err(error);
            }
            result => result?,
        }
        if steps.sync_snapshot_names == Step::Done {
            disk.sync_dir(&self.dir)?;
        }
        Ok(final_path)
    }

    /// Cancels the checkpoint and removes the `.part` file.
    pub fn abandon(self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        crate::file::remove_if_exists(disk, &self.part_path)
    }
}

/// Why a checkpoint could not be written.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotWriterError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Write(#[from] WriteError),
}

impl From<EncodeError> for SnapshotWriterError {
    fn from(error: EncodeError) -> SnapshotWriterError {
        SnapshotWriterError::Write(error.into())
    }
}

/// Writes records to a checkpoint file: a [`CheckpointWriter`] with a [`RawSnapshotWriter`].
#[derive(Clone, Debug)]
pub struct SnapshotWriter {
    records: CheckpointWriter,
    raw: RawSnapshotWriter,
}

/// A complete checkpoint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FrozenSnapshot {
    pub path: String,
    /// The writer's buffer allocations and releases, in order. The raft client replays them on its own buffer pool.
    pub buffer_steps: Vec<BufferStep>,
}

impl SnapshotWriter {
    /// Begins a checkpoint in `raw`. The other arguments are those of [`CheckpointWriter::new`].
    pub fn new(
        raw: RawSnapshotWriter,
        last_contained_log_timestamp: i64,
        kraft_records: KRaftRecords,
        now_ms: i64,
    ) -> Result<SnapshotWriter, EncodeError> {
        let records = CheckpointWriter::new(
            raw.id(),
            last_contained_log_timestamp,
            kraft_records,
            now_ms,
        )?;
        Ok(SnapshotWriter { records, raw })
    }

    pub fn id(&self) -> OffsetAndEpoch {
        self.raw.id()
    }

    /// Appends records that must be in the same batch.
    pub fn append(
        &mut self,
        disk: &mut dyn Disk,
        records: &[VersionedRecord],
        now_ms: i64,
    ) -> Result<(), SnapshotWriterError> {
        for batch in self.records.append(records, now_ms)? {
            self.raw.append(disk, batch.bytes())?;
        }
        Ok(())
    }

    /// Appends the footer, and gives the file its final name.
    pub fn freeze(
        self,
        disk: &mut dyn Disk,
        now_ms: i64,
    ) -> Result<FrozenSnapshot, SnapshotWriterError> {
        let SnapshotWriter {
            mut records,
            mut raw,
        } = self;
        for batch in records.append_footer(now_ms)? {
            raw.append(disk, batch.bytes())?;
        }
        Ok(FrozenSnapshot {
            path: raw.freeze(disk)?,
            buffer_steps: records.take_buffer_steps(),
        })
    }

    /// Cancels the checkpoint and removes the `.part` file.
    pub fn abandon(self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        self.raw.abandon(disk)
    }
}

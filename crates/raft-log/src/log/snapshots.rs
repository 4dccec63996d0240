//! Creates, reads and deletes the snapshots of the log. They are also called checkpoints, after their file suffix.

use disk::{Disk, DiskError, Operation};
use records::OffsetAndEpoch;

use super::{MetadataLog, MissingSnapshot, SnapshotError, Step, Validity};
use crate::checkpoint::{Checkpoint, RawSnapshotWriter, deleted_file_name, snapshot_file_name};
use crate::{Corrupt, ReadError};

/// The default of a topic's `retention.ms`.
const TOPIC_RETENTION_MS: i64 = 7 * 24 * 60 * 60 * 1000;

impl MetadataLog {
    /// Ids of the checkpoints, in ascending order.
    pub fn snapshot_ids(&self) -> impl DoubleEndedIterator<Item = OffsetAndEpoch> {
        self.snapshots.iter().copied()
    }

    pub fn latest_snapshot_id(&self) -> Option<OffsetAndEpoch> {
        self.snapshots.last().copied()
    }

    pub fn earliest_snapshot_id(&self) -> Option<OffsetAndEpoch> {
        self.snapshots.first().copied()
    }

    /// Checks that a new checkpoint covers only committed records. Returns `false` if it would end before the log start.
    pub fn check_new_snapshot(&self, id: OffsetAndEpoch) -> Result<bool, SnapshotError> {
        if id.offset < self.start_offset {
            return Ok(false);
        }
        if id.offset > self.high_watermark {
            let high_watermark = self.high_watermark;
            return Err(SnapshotError::BeyondHighWatermark { id, high_watermark });
        }
        match self.validate_offset_and_epoch(id.offset, id.epoch)? {
            Validity::Valid => Ok(true),
            Validity::Diverging(end) | Validity::Snapshot(end) => {
                Err(SnapshotError::NotInLog { id, end })
            }
        }
    }

    /// Begins a checkpoint without validating `id`. Returns `None` if the checkpoint
    /// already exists. `part_number` is the number in the name of its `.part` file.
    pub fn create_new_snapshot(
        &mut self,
        disk: &mut dyn Disk,
        id: OffsetAndEpoch,
        part_number: u64,
    ) -> Result<Option<RawSnapshotWriter>, DiskError> {
        if self.snapshots.contains(&id) {
            return Ok(None);
        }
        let writer = RawSnapshotWriter::create(disk, &self.dir, id, part_number)?;
        Ok(Some(writer.with_safety_steps(self.config.steps)))
    }

    /// Adds a checkpoint after its file has its final name.
    pub fn on_snapshot_frozen(&mut self, id: OffsetAndEpoch) {
        self.snapshots.insert(id);
    }

    /// Reads the file of a checkpoint; `None` if there is none. If the file of a known checkpoint does not exist, the
    /// result depends on [`MissingSnapshot`].
    pub fn read_snapshot(
        &mut self,
        disk: &mut dyn Disk,
        id: OffsetAndEpoch,
    ) -> Result<Option<Checkpoint>, DiskError> {
        if !self.snapshots.contains(&id) {
            return Ok(None);
        }
        let path = self.path(&snapshot_file_name(id));
        match disk.read(&path) {
            Ok(bytes) => {
                let checkpoint = Checkpoint::new(&path, id, bytes);
                Ok(Some(match self.config.steps.verify_snapshots {
                    Step::Done => checkpoint,
                    Step::Omitted => checkpoint.unverified(),
                }))
            }
            Err(error @ DiskError::NotFound { .. }) => {
                self.on_missing_snapshot(id, error).map(|()| None)
            }
            Err(error) => Err(error),
        }
    }

    fn on_missing_snapshot(
        &mut self,
        id: OffsetAndEpoch,
        error: DiskError,
    ) -> Result<(), DiskError> {
        match self.config.missing_snapshot {
            MissingSnapshot::Fails => Err(error),
            MissingSnapshot::Forgotten => {
                self.snapshots.remove(&id);
                Ok(())
            }
        }
    }

    /// Reads the file of the latest checkpoint; `None` if there is none.
    pub fn latest_snapshot(
        &mut self,
        disk: &mut dyn Disk,
    ) -> Result<Option<Checkpoint>, DiskError> {
        match self.latest_snapshot_id() {
            None => Ok(None),
            Some(id) => self.read_snapshot(disk, id),
        }
    }

    fn snapshot_size(
        &mut self,
        disk: &mut dyn Disk,
        id: OffsetAndEpoch,
    ) -> Result<Option<u64>, DiskError> {
        if !self.snapshots.contains(&id) {
            return Ok(None);
        }
        let path = self.path(&snapshot_file_name(id));
        let size = disk.size(&path)?;
        if size.is_none() {
            let operation = Operation::Read;
            self.on_missing_snapshot(id, DiskError::NotFound { operation, path })?;
        }
        Ok(size)
    }

    /// Moves the start of the log to checkpoint `id`, and deletes earlier checkpoints and all segments that end
    /// before it. Nothing happens if the checkpoint is unknown or beyond the high watermark, or if the log
    /// already starts there or later. Returns whether anything was deleted.
    pub fn delete_before_snapshot(
        &mut self,
        disk: &mut dyn Disk,
        id: OffsetAndEpoch,
        now_ms: i64,
    ) -> Result<bool, DiskError> {
        let latest = self.latest_snapshot_id();
        let can_delete = self.snapshots.contains(&id)
            && self.start_offset < id.offset
            && latest.is_some_and(|latest| id.offset <= latest.offset)
            && id.offset <= self.high_watermark;
        if !can_delete {
            return Ok(false);
        }
        // `Step::Omitted` disables a safety rule, to inject a bug that deletes too much.
        let steps = self.config.steps;
        let start = match steps.start_at_snapshot {
            Step::Done => id.offset,
            Step::Omitted => self.high_watermark,
        };
        let start = match steps.keep_old_segments {
            Step::Done => start,
            Step::Omitted => start.max(self.expired_segments_end_offset(now_ms)),
        };
        let deleted_segment_count = self.advance_log_start(disk, start, now_ms)?;
        let snapshot_count = self.snapshots.len();
        let first_kept = match steps.keep_first_snapshot {
            Step::Done => id,
            Step::Omitted => OffsetAndEpoch::new(id.offset + 1, id.epoch),
        };
        self.remove_snapshots_before(disk, first_kept, now_ms)?;
        Ok(deleted_segment_count > 0 || self.snapshots.len() < snapshot_count)
    }

    /// The end offset of the committed segments that the default topic retention would delete (KAFKA-14238); 0 if there are
    /// none. The active segment never expires.
    fn expired_segments_end_offset(&self, now_ms: i64) -> i64 {
        let cutoff_ms = now_ms.saturating_sub(TOPIC_RETENTION_MS);
        let expired_pairs = self.segments.windows(2).take_while(|pair| {
            pair[1].base_offset() <= self.high_watermark
                && pair[0]
                    .batches()
                    .all(|batch| batch.max_timestamp() < cutoff_ms)
        });
        expired_pairs.last().map_or(0, |pair| pair[1].base_offset())
    }

    /// Moves the log start offset forward and deletes the segments that end before it. Returns how many were deleted.
    pub fn advance_log_start(
        &mut self,
        disk: &mut dyn Disk,
        offset: i64,
        now_ms: i64,
    ) -> Result<usize, DiskError> {
        self.start_offset = self.start_offset.max(offset);
        self.high_watermark = self.high_watermark.max(self.start_offset);
        if self.epochs.truncate_from_start(self.start_offset) {
            self.write_epochs(disk)?;
        }
        let mut deleted_count = 0;
        let delete_before = match self.config.steps.keep_first_segment {
            Step::Done => self.start_offset,
            Step::Omitted => self.end_offset,
        };
        while self
            .segments
            .get(1)
            .is_some_and(|next| next.base_offset() <= delete_before)
        {
            let base_offset = self.segments.remove(0).base_offset();
            self.delete_segment_files(disk, base_offset, now_ms)?;
            deleted_count += 1;
        }
        Ok(deleted_count)
    }

    pub(super) fn remove_snapshots_before(
        &mut self,
        disk: &mut dyn Disk,
        id: OffsetAndEpoch,
        now_ms: i64,
    ) -> Result<(), DiskError> {
        let due_ms = now_ms.saturating_add(self.config.file_delete_delay_ms);
        let retained_ids = self.snapshots.split_off(&id);
        let removed_ids = std::mem::replace(&mut self.snapshots, retained_ids);
        for id in removed_ids {
            let names = (snapshot_file_name(id), deleted_file_name(id));
            // A missing file is an error here, whatever `missing_snapshot` says (`Snapshots.markForDelete`).
            self.deletions
                .schedule(disk, &self.dir, (&names.0, &names.1), due_ms)?;
        }
        Ok(())
    }

    /// Deletes old checkpoints and the part of the log before them, oldest first, as long as the log exceeds its
    /// limits of size or age. The latest checkpoint always stays. Returns whether anything was deleted.
    pub fn maybe_clean(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<bool, ReadError> {
        let cleaned_by_size = self.clean_by_size(disk, now_ms)?;
        let cleaned_by_age = self.clean_by_age(disk, now_ms)?;
        Ok(cleaned_by_size || cleaned_by_age)
    }

    fn clean_by_size(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<bool, ReadError> {
        let Ok(limit) = u64::try_from(self.config.retention_bytes) else {
            return Ok(false);
        };
        let ids: Vec<OffsetAndEpoch> = self.snapshots.iter().copied().collect();
        let mut sizes = Vec::new();
        for id in &ids {
            sizes.push(self.snapshot_size(disk, *id)?.unwrap_or(0));
        }
        let mut snapshot_bytes: u64 = sizes.iter().sum();
        let mut cleaned = false;
        for (pair, size) in ids.windows(2).zip(&sizes) {
            if self.size() + snapshot_bytes <= limit {
                break;
            }
            snapshot_bytes -= size;
            if !self.delete_before_snapshot(disk, pair[1], now_ms)? {
                break;
            }
            cleaned = true;
        }
        Ok(cleaned)
    }

    fn clean_by_age(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<bool, ReadError> {
        if self.config.retention_ms < 0 {
            return Ok(false);
        }
        let ids: Vec<OffsetAndEpoch> = self.snapshots.iter().copied().collect();
        let mut cleaned = false;
        for pair in ids.windows(2) {
            let Some(snapshot) = self.read_snapshot(disk, pair[0])? else {
                break;
            };
            let header = snapshot.header()?.ok_or_else(|| {
                let (name, size) = (snapshot.name(), snapshot.size());
                Corrupt::torn(name, size, "a SnapshotHeader", "the end of the file")
            })?;
            let age_ms = now_ms.saturating_sub(header.last_contained_log_timestamp);
            if age_ms <= self.config.retention_ms
                || !self.delete_before_snapshot(disk, pair[1], now_ms)?
            {
                break;
            }
            cleaned = true;
        }
        Ok(cleaned)
    }
}

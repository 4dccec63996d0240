//! Truncating the log, or discarding it to restart at a checkpoint (snapshot).

use std::sync::Arc;

use disk::{Disk, DiskError, Operation};
use records::OffsetAndEpoch;

use super::segment::segment_file_name;
use super::{MetadataLog, Segment, TruncateError};

impl MetadataLog {
    /// Removes the records from `offset` on. A batch that contains `offset` is removed completely.
    pub fn truncate_to(
        &mut self,
        disk: &mut dyn Disk,
        offset: i64,
        now_ms: i64,
    ) -> Result<(), TruncateError> {
        if offset < self.high_watermark {
            let high_watermark = self.high_watermark;
            return Err(TruncateError::BelowHighWatermark {
                offset,
                high_watermark,
            });
        }
        if offset >= self.end_offset {
            // If a leader lost its leadership before it appended anything, its epoch has an entry but no records.
            if self.epochs.truncate_from_end(self.end_offset) {
                self.write_epochs(disk)?;
            }
            return Ok(());
        }
        self.check_online(Operation::Truncate)?;
        if self.segments[0].base_offset() > offset {
            return Ok(self.truncate_fully_and_start_at(disk, offset, now_ms)?);
        }
        while let Some(last) = self.segments.pop_if(|last| last.base_offset() > offset) {
            self.delete_segment_files(disk, last.base_offset(), now_ms)?;
        }
        let active_segment = self.active_segment();
        let (old_size, name) = (active_segment.size(), active_segment.file_name());
        let size = active_segment.truncate_to(offset, now_ms);
        if size < old_size {
            disk.truncate(&self.path(&name), size)?;
        }
        self.set_end_offset(offset);
        self.start_offset = self.start_offset.min(offset);
        if self.epochs.truncate_from_end(offset) {
            self.write_epochs(disk)?;
        }
        Ok(())
    }

    /// If the latest checkpoint is ahead of the log, discards the log and restarts it at that checkpoint. Earlier
    /// checkpoints are deleted. Returns the id of that checkpoint, or `None` if the log is unchanged.
    pub fn truncate_fully_to_latest_snapshot(
        &mut self,
        disk: &mut dyn Disk,
        now_ms: i64,
    ) -> Result<Option<OffsetAndEpoch>, DiskError> {
        let Some(id) = self.snapshot_ahead_of_log() else {
            return Ok(None);
        };
        self.truncate_fully_and_start_at(disk, id.offset, now_ms)?;
        self.remove_snapshots_before(disk, id, now_ms)?;
        Ok(Some(id))
    }

    fn truncate_fully_and_start_at(
        &mut self,
        disk: &mut dyn Disk,
        offset: i64,
        now_ms: i64,
    ) -> Result<(), DiskError> {
        let base_offsets: Vec<i64> = self.segments().map(Segment::base_offset).collect();
        // The new segment is created before the last old segment is deleted, unless both have the same name.
        for base_offset in &base_offsets[..base_offsets.len() - 1] {
            self.delete_segment_files(disk, *base_offset, now_ms)?;
        }
        let last = base_offsets[base_offsets.len() - 1];
        if last == offset {
            self.delete_segment_files(disk, last, now_ms)?;
        }
        disk.create(&self.path(&segment_file_name(offset)))?;
        if last != offset {
            self.delete_segment_files(disk, last, now_ms)?;
        }
        self.segments = vec![Arc::new(Segment::new(offset, now_ms))];
        (self.start_offset, self.end_offset, self.high_watermark) = (offset, offset, offset);
        self.recovery_point = self.recovery_point.min(offset);
        if self.epochs.clear() {
            self.write_epochs(disk)?;
        }
        Ok(())
    }
}

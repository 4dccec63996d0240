//! Appending to the log.

use std::sync::Arc;

use disk::{Disk, DiskError, Operation};

use super::segment::segment_file_name;
use super::{LogAppendError, MetadataLog, Segment, Step, producer_snapshot};
use crate::batch::Batch;

impl MetadataLog {
    /// Appends the leader's own batches. They must have `epoch`, and must begin at the log end offset.
    pub fn append_as_leader(
        &mut self,
        disk: &mut dyn Disk,
        batches: &[Batch],
        epoch: i32,
        now_ms: i64,
    ) -> Result<(), LogAppendError> {
        let mut next_offset = self.end_offset;
        for batch in batches {
            let (found, base_offset) = (batch.leader_epoch(), batch.base_offset());
            if found != epoch {
                return Err(LogAppendError::WrongEpoch {
                    expected: epoch,
                    found,
                });
            }
            if base_offset != next_offset {
                return Err(LogAppendError::UnexpectedOffset {
                    expected: next_offset,
                    found: base_offset,
                });
            }
            next_offset = batch.next_offset();
        }
        self.append(disk, batches, now_ms)
    }

    /// Appends batches that were fetched from the leader of `epoch`. If a batch has a later epoch, this batch and all
    /// following ones are ignored, because the sender may have lost its leadership while responding (KAFKA-18723).
    pub fn append_as_follower(
        &mut self,
        disk: &mut dyn Disk,
        batches: &[Batch],
        epoch: i32,
        now_ms: i64,
    ) -> Result<(), LogAppendError> {
        let accepted_count = batches
            .iter()
            .take_while(|batch| batch.leader_epoch() <= epoch)
            .count();
        let mut next_offset = self.end_offset;
        for batch in &batches[..accepted_count] {
            let found = batch.base_offset();
            // A follower accepts gaps between batches, but not decreasing offsets.
            if found < next_offset || batch.last_offset() < found {
                return Err(LogAppendError::UnexpectedOffset {
                    expected: next_offset,
                    found,
                });
            }
            next_offset = batch.next_offset();
        }
        self.append(disk, &batches[..accepted_count], now_ms)
    }

    fn append(
        &mut self,
        disk: &mut dyn Disk,
        batches: &[Batch],
        now_ms: i64,
    ) -> Result<(), LogAppendError> {
        let (Some(first), Some(last)) = (batches.first(), batches.last()) else {
            return Err(LogAppendError::Empty);
        };
        self.check_online(Operation::Append)?;
        let mut epochs_changed = false;
        // `note_epochs` is the update of the leader epoch cache. It is omitted only to inject a bug.
        let batches_to_cache = match self.config.steps.note_epochs {
            Step::Done => batches,
            Step::Omitted => &[],
        };
        for batch in batches_to_cache {
            epochs_changed |= self.assign_epoch(batch.leader_epoch(), batch.base_offset())?;
        }
        if epochs_changed {
            self.write_epochs(disk)?;
        }
        let size: u64 = batches.iter().map(|batch| batch.size() as u64).sum();
        let segment_bytes = self.config.segment_bytes;
        if size > segment_bytes {
            return Err(LogAppendError::TooLarge {
                size,
                segment_bytes,
            });
        }
        let timestamp = batches.iter().map(Batch::max_timestamp).max().unwrap_or(-1);
        if self.should_roll(size, timestamp, last.last_offset(), now_ms) {
            self.roll(disk, first.base_offset(), now_ms)?;
        }
        let name = self.active_segment().file_name();
        let path = self.path(&name);
        for batch in batches {
            disk.append(&path, batch.bytes())?;
            self.active_segment().push(batch.clone());
            self.end_offset = batch.next_offset();
        }
        Ok(())
    }

    fn should_roll(&mut self, size: u64, timestamp_ms: i64, last_offset: i64, now_ms: i64) -> bool {
        let (segment_bytes, segment_ms) = (self.config.segment_bytes, self.config.segment_ms);
        let active_segment = self.active_segment();
        let too_large = active_segment.size() + size > segment_bytes;
        let too_old = active_segment.size() > 0
            && active_segment.time_waited_for_roll_ms(now_ms, timestamp_ms) > segment_ms;
        too_large || too_old || !active_segment.can_hold(last_offset)
    }

    /// Rolls a new segment. Kafka syncs the old segment in the background; this model does so at the next flush.
    pub(super) fn roll(
        &mut self,
        disk: &mut dyn Disk,
        offset: i64,
        now_ms: i64,
    ) -> Result<(), DiskError> {
        let base_offset = offset.max(self.end_offset);
        disk.create(&self.path(&segment_file_name(base_offset)))?;
        self.segments
            .push(Arc::new(Segment::new(base_offset, now_ms)));
        producer_snapshot::write(disk, &self.dir, base_offset)
    }

    /// Records in the leader epoch cache that `epoch` begins at the log end offset.
    pub fn initialize_leader_epoch(
        &mut self,
        disk: &mut dyn Disk,
        epoch: i32,
    ) -> Result<(), LogAppendError> {
        if self.assign_epoch(epoch, self.end_offset)? {
            self.write_epochs(disk)?;
        }
        Ok(())
    }

    fn assign_epoch(&mut self, epoch: i32, start_offset: i64) -> Result<bool, LogAppendError> {
        if epoch < 0 || start_offset < 0 {
            return Err(LogAppendError::InvalidEpochEntry {
                epoch,
                start_offset,
            });
        }
        Ok(self.epochs.assign(epoch, start_offset))
    }

    /// Syncs the whole log. This is cheap if nothing was written since the last flush.
    pub fn flush(&mut self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        if self.end_offset <= self.recovery_point {
            return Ok(());
        }
        self.check_online(Operation::Sync)?;
        let first = self.segment_index(self.recovery_point);
        let unflushed = &self.segments[first..];
        let has_new_segment = unflushed
            .iter()
            .any(|segment| segment.base_offset() >= self.recovery_point);
        for segment in unflushed {
            disk.sync(&self.path(&segment.file_name()))?;
        }
        // The name of a new segment is durable only after a sync of the directory.
        if has_new_segment && self.config.steps.sync_new_names == Step::Done {
            disk.sync_dir(&self.dir)?;
        }
        self.recovery_point = self.end_offset;
        Ok(())
    }

    /// Writes the producer snapshot of a clean shutdown. It does not sync the segments, so call `flush` first.
    pub fn close(&mut self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        let name = producer_snapshot::file_name(self.end_offset);
        if self.end_offset > self.start_offset && disk.size(&self.path(&name))?.is_none() {
            producer_snapshot::write(disk, &self.dir, self.end_offset)?;
            disk.sync(&self.path(&name))?;
        }
        Ok(())
    }
}

//! Reading from the log.

use bytes::Bytes;
use disk::{Disk, DiskError, Operation};
use records::OffsetAndEpoch;

use super::segment::segment_file_name;
use super::{MetadataLog, NoLastEpoch, OffsetOutOfRange, Step};
use crate::batch::Batch;

/// The outcome of validating a replica's fetch offset and last fetched epoch against this log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Validity {
    /// Both logs are equal up to this position.
    Valid,
    /// The logs diverge before this position. The value is the point of divergence.
    Diverging(OffsetAndEpoch),
    /// The position is before the log start, so the replica must fetch the snapshot with this id.
    Snapshot(OffsetAndEpoch),
}

/// The position of an offset in the files: Kafka's `SegmentPosition`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct LogPosition {
    /// Base offset of the segment.
    pub segment: i64,
    /// Byte position in the segment's file.
    pub byte: u64,
}

impl MetadataLog {
    /// Checks that the segment file that contains `offset` is readable. The model serves batches from memory, but Kafka reads the
    /// file for every fetch and every listener. An error takes the log offline, so that all later operations fail
    /// (4.4:storage/…/LocalLog.java, `maybeHandleIOException`).
    pub fn check_readable(&mut self, disk: &mut dyn Disk, offset: i64) -> Result<(), DiskError> {
        if !self.is_offline && !disk.reads_may_fail() {
            return Ok(());
        }
        self.check_online(Operation::Read)?;
        let LogPosition { segment, byte } = self.position(offset);
        let path = self.path(&segment_file_name(segment));
        let read = disk.read_at(&path, byte, 1);
        self.is_offline = matches!(read, Err(DiskError::Failed { .. }));
        read.map(|_| ())
    }

    pub(super) fn check_online(&self, operation: Operation) -> Result<(), DiskError> {
        if !self.is_offline {
            return Ok(());
        }
        let reason = "the log directory is offline after an earlier error";
        Err(DiskError::failed(operation, &self.dir, reason))
    }

    /// The position of the batch that contains an offset. At or beyond the log end offset, it is the end of the last segment.
    pub fn position(&self, offset: i64) -> LogPosition {
        let log_end = || {
            let last = self.segments.last();
            last.map_or_else(LogPosition::default, |segment| LogPosition {
                segment: segment.base_offset(),
                byte: segment.size(),
            })
        };
        if offset >= self.end_offset {
            return log_end();
        }
        let first = self.segment_index(offset);
        let mut positions = self.segments[first..].iter().flat_map(|segment| {
            let batches = segment.batches_from(offset);
            batches.map(|(byte, _)| LogPosition {
                segment: segment.base_offset(),
                byte,
            })
        });
        positions.next().unwrap_or_else(log_end)
    }

    /// Returns batches, beginning with the one that contains `from_offset`: as many as fit into `max_bytes`, but at
    /// least one, and only from one segment. The result is empty at the end of the log.
    pub fn read(&self, from_offset: i64, max_bytes: u64) -> Result<Vec<Batch>, OffsetOutOfRange> {
        self.read_up_to(from_offset, max_bytes, self.end_offset)
    }

    /// Like [`MetadataLog::read`], but also returns the first bytes of the next batch, up to `max_bytes` in total, as Kafka does.
    pub fn read_bytes(
        &self,
        from_offset: i64,
        max_bytes: u64,
    ) -> Result<(Vec<Batch>, Bytes), OffsetOutOfRange> {
        let batches = self.read(from_offset, max_bytes)?;
        let size: u64 = batches.iter().map(|batch| batch.size() as u64).sum();
        let remaining_bytes = max_bytes.saturating_sub(size);
        let next_offset = batches.last().map(|batch| batch.last_offset() + 1);
        let same_segment = self.segments.iter().rev().find(|segment| {
            let first = batches.first().map(Batch::base_offset);
            first.is_some_and(|first| segment.base_offset() <= first)
        });
        let next = same_segment
            .zip(next_offset.filter(|_| remaining_bytes > 0))
            .and_then(|(segment, offset)| segment.batches_from(offset).next());
        let partial_batch = next.map_or_else(Bytes::new, |(_, batch)| {
            let bytes = batch.bytes();
            bytes.slice(..remaining_bytes.min(bytes.len() as u64) as usize)
        });
        Ok((batches, partial_batch))
    }

    /// Like [`MetadataLog::read`], but returns only committed batches.
    pub fn read_committed(
        &self,
        from_offset: i64,
        max_bytes: u64,
    ) -> Result<Vec<Batch>, OffsetOutOfRange> {
        self.read_up_to(from_offset, max_bytes, self.high_watermark)
    }

    fn read_up_to(
        &self,
        from_offset: i64,
        max_bytes: u64,
        end_offset: i64,
    ) -> Result<Vec<Batch>, OffsetOutOfRange> {
        if from_offset < self.start_offset || from_offset > self.end_offset {
            return Err(OffsetOutOfRange {
                offset: from_offset,
                start_offset: self.start_offset,
                end_offset: self.end_offset,
            });
        }
        let first = self.segment_index(from_offset);
        let mut batches: Vec<Batch> = Vec::new();
        for segment in &self.segments[first..] {
            let mut size = 0;
            for (_, batch) in segment.batches_from(from_offset) {
                size += batch.size() as u64;
                let exceeds_limit = size > max_bytes && !batches.is_empty();
                if exceeds_limit || batch.base_offset() >= end_offset {
                    return Ok(batches);
                }
                batches.push(batch.clone());
            }
            if !batches.is_empty() {
                break;
            }
        }
        Ok(batches)
    }

    /// The epoch of the last record. If the log has no records, it is the epoch of the latest checkpoint, or else 0.
    ///
    /// # Errors
    ///
    /// Fails if the leader epoch cache is empty and the log does not both start and end at its latest checkpoint, as after a
    /// truncation below that checkpoint (`lastFetchedEpoch` in 4.4:raft/…/internals/KafkaRaftLog.java).
    pub fn last_epoch(&self) -> Result<i32, NoLastEpoch> {
        let (start_offset, end_offset) = (self.start_offset, self.end_offset);
        match (self.epochs.latest(), self.latest_snapshot_id()) {
            (Some(latest), _) => Ok(latest.epoch),
            (None, None) => Ok(0),
            (None, Some(id)) if id.offset == start_offset && id.offset == end_offset => {
                Ok(id.epoch)
            }
            (None, Some(snapshot)) => Err(NoLastEpoch {
                snapshot,
                start_offset,
                end_offset,
            }),
        }
    }

    /// The end of the log: end offset, and epoch of the last record.
    pub fn end(&self) -> Result<OffsetAndEpoch, NoLastEpoch> {
        Ok(OffsetAndEpoch::new(self.end_offset, self.last_epoch()?))
    }

    /// The largest epoch that is not above `epoch`, with its end offset. If that epoch ended before the start of the
    /// log, the result is the id of the earliest checkpoint.
    pub fn end_offset_for_epoch(&self, epoch: i32) -> Result<OffsetAndEpoch, NoLastEpoch> {
        let Some(end) = self.epochs.end_offset_for(epoch, self.end_offset) else {
            return self.end();
        };
        Ok(match self.earliest_snapshot_id() {
            Some(id) if end.offset == id.offset && end.epoch == epoch => id,
            _ => end,
        })
    }

    /// Compares the end of another replica's log with this log. `offset` is that replica's end offset, and `epoch` the
    /// epoch of its last record (4.4:raft/…/RaftLog.java, `validateOffsetAndEpoch`).
    pub fn validate_offset_and_epoch(
        &self,
        offset: i64,
        epoch: i32,
    ) -> Result<Validity, NoLastEpoch> {
        if self.start_offset == 0 && offset == 0 {
            return Ok(Validity::Valid);
        }
        if let (Some(earliest), Some(latest)) =
            (self.earliest_snapshot_id(), self.latest_snapshot_id())
        {
            let is_before_start = offset < self.start_offset
                || (offset == self.start_offset && epoch != earliest.epoch)
                || epoch < earliest.epoch;
            if is_before_start {
                return Ok(Validity::Snapshot(latest));
            }
        }
        let end = self.end_offset_for_epoch(epoch)?;
        let diverges = end.epoch != epoch || end.offset < offset;
        // An injected bug omits `find_divergence`. Only an offset beyond the log end is then reported as diverging.
        let reports_divergence =
            self.config.steps.find_divergence == Step::Done || offset > self.end_offset;
        if diverges && reports_divergence {
            return Ok(Validity::Diverging(end));
        }
        Ok(Validity::Valid)
    }
}

//! The producer snapshots during recovery. Every start recovers the whole metadata log, and so deletes them and writes one for the end
//! of each segment (`recoverSegment` in 4.4:storage/…/LogLoader.java). The model changes only the files that differ afterwards, and
//! [probes](Disk::probe) the other operations for errors.

use disk::{Disk, DiskError, Operation};

use super::segment::offset_in_name;
use super::{MetadataLog, OpenError, producer_snapshot};

/// An error, with the index of the segment that Kafka is recovering when it occurs.
type SegmentError = (usize, DiskError);

impl MetadataLog {
    /// Aligns the leader epochs and the producer snapshots with the loaded segments.
    pub(super) fn recover_producer_state(
        &mut self,
        disk: &mut dyn Disk,
        now_ms: i64,
    ) -> Result<(), OpenError> {
        let mut is_first_attempt = true;
        loop {
            self.reconcile_epochs(disk)?;
            let existing = self.producer_snapshots(disk)?;
            let mut result = Ok(());
            if is_first_attempt {
                result = self.probe_producer_snapshots(disk, &existing);
            }
            match result.and_then(|()| self.reconcile_producer_snapshots(disk, &existing)) {
                Ok(()) => return Ok(()),
                Err((index, error)) if std::mem::take(&mut is_first_attempt) => {
                    self.on_recovery_error(disk, index, error, now_ms)?;
                }
                Err((_, error)) => return Err(error.into()),
            }
        }
    }

    /// The offsets of the producer snapshots on the disk, with their names.
    fn producer_snapshots(&self, disk: &mut dyn Disk) -> Result<Vec<(i64, String)>, OpenError> {
        let names = self.file_names(disk)?.into_iter();
        names
            .filter(|name| producer_snapshot::is_snapshot(name))
            .map(|name| match offset_in_name(&name) {
                Some(offset) => Ok((offset, name)),
                None => Err(OpenError::SegmentName { name }),
            })
            .collect()
    }

    /// Whether recovery leaves a producer snapshot at this offset.
    fn ends_segment(&self, offset: i64) -> bool {
        offset > self.start_offset
            && (offset == self.end_offset || self.segments().any(|s| s.base_offset() == offset))
    }

    fn probe_producer_snapshots(
        &self,
        disk: &mut dyn Disk,
        existing: &[(i64, String)],
    ) -> Result<(), SegmentError> {
        let mut probe = |index, operation, offset| {
            let path = self.path(&producer_snapshot::file_name(offset));
            disk.probe(operation, &path).map_err(|error| (index, error))
        };
        for (offset, _) in existing.iter().filter(|file| self.ends_segment(file.0)) {
            probe(0, Operation::Remove, *offset)?;
        }
        let has_end_snapshot = existing.iter().any(|file| file.0 == self.end_offset);
        for (index, segment) in self.segments().enumerate() {
            let (base, end) = (segment.base_offset(), segment.next_offset());
            if index > 0 {
                probe(index, Operation::Read, base)?;
            }
            if end > base && (end < self.end_offset || has_end_snapshot) {
                for operation in [Operation::Create, Operation::Append, Operation::Sync] {
                    probe(index, operation, end)?;
                }
            }
        }
        Ok(())
    }

    fn reconcile_producer_snapshots(
        &self,
        disk: &mut dyn Disk,
        existing: &[(i64, String)],
    ) -> Result<(), SegmentError> {
        for (_, name) in existing.iter().filter(|file| !self.ends_segment(file.0)) {
            disk.remove(&self.path(name)).map_err(|error| (0, error))?;
        }
        let end = self.end_offset;
        if end > self.start_offset && existing.iter().all(|file| file.0 != end) {
            producer_snapshot::write(disk, &self.dir, end)
                .and_then(|()| disk.sync(&self.path(&producer_snapshot::file_name(end))))
                .map_err(|error| (self.segment_index(end - 1), error))?;
        }
        Ok(())
    }
}

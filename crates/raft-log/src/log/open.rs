//! Opening a log: reads its directory and repairs it like Kafka.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use disk::{Disk, DiskError, Entry, EntryKind, path};
use records::OffsetAndEpoch;

use super::deletion::Deletions;
use super::segment::{
    check_offsets, is_segment_file, offset_in_name, segment_file_name, try_advance_offset,
};
use super::{LogConfig, MetadataLog, OpenError, RecoveryStep, Segment, Step};
use crate::batch::{MAGIC_AT, read_batches, read_segment};
use crate::checkpoint::{SnapshotState, parse_name};
use crate::file::{TempFileCleanup, replace};
use crate::leader_epochs::{self, LeaderEpochs};
use crate::partition_metadata::{self, PartitionMetadata};
use crate::{Corrupt, Damage};

impl MetadataLog {
    /// Opens the log in the directory of a partition. It creates the directory if it is missing.
    ///
    /// The steps are in Kafka's order. First it removes `.deleted` segments and orphaned indexes, and
    /// completes interrupted swaps. Then it scans every segment, and truncates the log at the first torn or invalid
    /// batch. It aligns the leader epoch cache with the log. It removes checkpoints that are unfinished, or that end before the
    /// start of the log. If the log is behind its latest checkpoint, it discards the log and restarts it there.
    /// [`MetadataLog::recovery`] returns the list of repairs.
    pub fn open(
        disk: &mut dyn Disk,
        dir: &str,
        config: LogConfig,
        now_ms: i64,
    ) -> Result<MetadataLog, OpenError> {
        disk.create_dir_all(dir)?;
        let mut log = MetadataLog {
            dir: dir.to_owned(),
            config,
            segments: Vec::new(),
            start_offset: 0,
            end_offset: 0,
            high_watermark: 0,
            recovery_point: 0,
            epochs: LeaderEpochs::default(),
            snapshots: BTreeSet::new(),
            deletions: Deletions::default(),
            recovery: Vec::new(),
            is_offline: false,
        };
        log.load_epochs(disk)?;
        log.clean_up_leftovers(disk)?;
        log.load_segments(disk, now_ms)?;
        log.recover_producer_state(disk, now_ms)?;
        log.check_topic_id(disk)?;
        log.load_snapshots(disk)?;
        if let Some(id) = log.truncate_fully_to_latest_snapshot(disk, now_ms)? {
            log.recovery.push(RecoveryStep::RestartedAtSnapshot { id });
        }
        Ok(log)
    }

    pub(super) fn file_names(&self, disk: &mut dyn Disk) -> Result<Vec<String>, DiskError> {
        let is_file = |entry: &Entry| matches!(entry.kind, EntryKind::File { .. });
        let entries = disk.list(&self.dir)?;
        Ok(entries
            .into_iter()
            .filter(is_file)
            .map(|entry| entry.name)
            .collect())
    }

    /// Reads `leader-epoch-checkpoint`, or creates it empty if it is missing.
    fn load_epochs(&mut self, disk: &mut dyn Disk) -> Result<(), OpenError> {
        let path = self.path(leader_epochs::FILE_NAME);
        let content = match disk.size(&path)? {
            None => {
                disk.create(&path)?;
                Bytes::new()
            }
            Some(_) => disk.read(&path)?,
        };
        self.epochs = LeaderEpochs::from_entries(leader_epochs::parse(&path, &content)?);
        Ok(())
    }

    fn load_segments(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<(), OpenError> {
        let names = self.file_names(disk)?.into_iter();
        let mut base_offsets = names
            .filter(|name| is_segment_file(name))
            .map(|name| offset_in_name(&name).ok_or(OpenError::SegmentName { name }))
            .collect::<Result<Vec<_>, _>>()?;
        base_offsets.sort_unstable();
        let mut was_truncated = false;
        for base_offset in base_offsets {
            if was_truncated {
                self.drop_segment(disk, base_offset, now_ms)?;
            } else {
                was_truncated = self.load_segment(disk, base_offset, now_ms)?;
            }
        }
        if self.segments.is_empty() {
            disk.create(&self.path(&segment_file_name(0)))?;
            self.segments.push(Arc::new(Segment::new(0, now_ms)));
        }
        self.start_offset = self.segments[0].base_offset();
        self.end_offset = self.segments[self.segments.len() - 1].next_offset();
        self.high_watermark = self.start_offset;
        Ok(())
    }

    fn drop_segment(
        &mut self,
        disk: &mut dyn Disk,
        base: i64,
        now_ms: i64,
    ) -> Result<(), DiskError> {
        let name = segment_file_name(base);
        let size = disk.size(&self.path(&name))?.unwrap_or(0);
        self.recovery
            .push(RecoveryStep::DroppedSegment { name, size });
        self.delete_segment_files(disk, base, now_ms)
    }

    /// Reads a segment, and returns whether its end was truncated.
    fn load_segment(
        &mut self,
        disk: &mut dyn Disk,
        base: i64,
        now_ms: i64,
    ) -> Result<bool, OpenError> {
        let name = segment_file_name(base);
        let path = self.path(&name);
        let extents = disk.read_extents(&path)?;
        let mut segment = Segment::new(base, now_ms);
        let mut next_offset = base;
        let accept = |range: &_| try_advance_offset(base, &mut next_offset, range);
        let (ranges, mut reader) = read_segment(&path, &extents, &disk.shared_files(), accept);
        for range in ranges {
            segment.push_shared(range);
        }
        let mut corruption = None;
        loop {
            let position = reader.position();
            match reader.next() {
                None => break,
                Some(Ok(batch)) => {
                    check_offsets(&path, position, (base, segment.next_offset()), &batch)?;
                    segment.push(batch);
                }
                Some(Err(error)) => {
                    refuse_unknown_magic(reader.remaining(), position, &error)?;
                    corruption = Some(error);
                }
            }
        }
        self.recover_epochs(&segment);
        let (was_truncated, valid_bytes) = (corruption.is_some(), segment.size());
        self.segments.push(Arc::new(segment));
        if let Some(cause) = corruption {
            let lost_bytes = reader.remaining().len() as u64;
            // Truncate the invalid tail, unless an injected bug disables this step.
            if self.config.steps.cut_torn_ends == Step::Done
                && let Err(error) = disk.truncate(&path, valid_bytes)
            {
                self.on_recovery_error(disk, self.segments.len() - 1, error, now_ms)?;
                return Ok(true);
            }
            self.recovery.push(RecoveryStep::TruncatedSegment {
                name,
                valid_bytes,
                lost_bytes,
                cause,
            });
        }
        Ok(was_truncated)
    }

    /// Handles an I/O error in the recovery of the segment with this index. With KAFKA-21629, it is taken for an invalid offset: the
    /// segment is emptied, and the later ones are deleted (`recoverLog` in 4.1:storage/…/LogLoader.java). A failed read of the
    /// segment itself does not get here, because Kafka wraps it in another exception.
    pub(super) fn on_recovery_error(
        &mut self,
        disk: &mut dyn Disk,
        index: usize,
        cause: DiskError,
        now_ms: i64,
    ) -> Result<(), DiskError> {
        if self.config.steps.fail_on_io_errors == Step::Done || cause == DiskError::Crash {
            return Err(cause);
        }
        let base = self.segments[index].base_offset();
        let name = segment_file_name(base);
        disk.truncate(&self.path(&name), 0)?;
        self.recovery
            .push(RecoveryStep::EmptiedSegment { name, cause });
        for later in self.segments.split_off(index + 1) {
            self.drop_segment(disk, later.base_offset(), now_ms)?;
        }
        self.segments[index] = Arc::new(Segment::new(base, now_ms));
        self.end_offset = base;
        Ok(())
    }

    /// Adds each epoch in the segment that is above the latest known epoch (4.4:storage/…/LogSegment.java, `recover`).
    fn recover_epochs(&mut self, segment: &Segment) {
        for batch in segment.possible_epoch_start_batches() {
            let epoch = batch.leader_epoch();
            let latest_epoch = self.epochs.latest().map(|entry| entry.epoch);
            if epoch >= 0 && Some(epoch) > latest_epoch {
                self.epochs.assign(epoch, batch.base_offset());
            }
        }
    }

    /// Rebuilds the epochs if `leader-epoch-checkpoint` begins after the log start, as after a crash during segment deletion.
    fn rebuild_missing_epochs(&mut self) {
        let earliest = self.epochs.earliest();
        if earliest.is_some_and(|first| first.start_offset > self.start_offset) {
            self.epochs = LeaderEpochs::default();
            for segment in self.segments.clone() {
                self.recover_epochs(&segment);
            }
        }
    }

    pub(super) fn reconcile_epochs(&mut self, disk: &mut dyn Disk) -> Result<(), OpenError> {
        if self.config.steps.complete_epochs == Step::Done {
            self.rebuild_missing_epochs();
        }
        self.epochs.truncate_from_end(self.end_offset);
        let path = self.path(leader_epochs::FILE_NAME);
        let stored = LeaderEpochs::from_entries(leader_epochs::parse(&path, &disk.read(&path)?)?);
        if stored != self.epochs {
            self.write_epochs(disk)?;
        }
        Ok(())
    }

    /// Verifies the topic id in `partition.metadata`, or creates the file if it is missing.
    fn check_topic_id(&mut self, disk: &mut dyn Disk) -> Result<(), OpenError> {
        let file = self.path(partition_metadata::FILE_NAME);
        let metadata = PartitionMetadata::METADATA_LOG;
        if disk.size(&file)?.is_none() {
            return Ok(replace(
                disk,
                &file,
                &metadata.to_bytes(),
                TempFileCleanup::Keep,
            )?);
        }
        let expected = metadata.topic_id;
        let found = PartitionMetadata::parse(&file, &disk.read(&file)?)?.topic_id;
        if expected == found {
            return Ok(());
        }
        Err(OpenError::InconsistentTopicId {
            file,
            expected,
            found,
        })
    }

    fn load_snapshots(&mut self, disk: &mut dyn Disk) -> Result<(), OpenError> {
        let mut obsolete_files = Vec::new();
        for name in self.file_names(disk)? {
            let Some(snapshot) = parse_name(&name)? else {
                continue;
            };
            let is_frozen = snapshot.state == SnapshotState::Frozen;
            if is_frozen && snapshot.id.offset >= self.start_offset {
                self.snapshots.insert(snapshot.id);
            } else {
                obsolete_files.push(name);
            }
        }
        let (start_offset, latest) = (self.start_offset, self.snapshots.last().copied());
        if self.config.steps.require_first_snapshot == Step::Done
            && start_offset > 0
            && latest.is_none_or(|id| id.offset < start_offset)
        {
            return Err(OpenError::InconsistentSnapshots {
                start_offset,
                latest,
            });
        }
        for name in obsolete_files {
            disk.remove(&path::join(&self.dir, &name))?;
            self.recovery.push(RecoveryStep::RemovedSnapshot { name });
        }
        Ok(())
    }

    /// The latest checkpoint, if it is ahead of the log. This happens after a crash between fetching the checkpoint
    /// and restarting the log.
    pub(super) fn snapshot_ahead_of_log(&self) -> Option<OffsetAndEpoch> {
        let latest = self.snapshots.last().copied()?;
        let epoch = self.epochs.latest().map_or(0, |entry| entry.epoch);
        let is_ahead =
            latest.epoch > epoch || (latest.epoch == epoch && latest.offset > self.end_offset);
        is_ahead.then_some(latest)
    }
}

/// Returns an error for a complete batch with a valid checksum and a magic above 2. Kafka's recovery accepts such a
/// batch, but the process exits when the raft client reads it. `rest` begins with the batch that caused `error`, at byte `position`.
fn refuse_unknown_magic(rest: &[u8], position: u64, error: &Corrupt) -> Result<(), Corrupt> {
    let magic_at = position as usize + MAGIC_AT;
    let is_unknown_magic = rest
        .get(MAGIC_AT)
        .is_some_and(|magic| (3..=127).contains(magic));
    if !is_unknown_magic || error.damage == Damage::Torn || error.position != magic_at as u64 {
        return Ok(());
    }
    let mut with_known_magic = rest.to_vec();
    with_known_magic[MAGIC_AT] = 2;
    match read_batches(&error.file, &Bytes::from(with_known_magic), 0).next() {
        Some(Ok(_)) => Err(error.clone()),
        _ => Ok(()),
    }
}

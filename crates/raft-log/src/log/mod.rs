//! The metadata log of one replica on its disk: segments, epochs and checkpoints.
//!
//! [`MetadataLog`] combines the functions of Kafka's metadata log and of the log layer below it
//! (3.9:core/…/KafkaMetadataLog.scala, 4.4:raft/…/KafkaRaftLog.java): recovery, append, roll, read, truncate,
//! checkpoints and cleaning. It reads each file once, when it opens the log. After that, every batch stays in memory,
//! and all readers share its bytes. If several simulations [share a segment file](disk::SharedFiles), only the first
//! log that opens it validates its batches.
//!
//! Index files are not modelled. The log does not need them, because it knows the position of every batch. It ignores
//! the index files that Kafka left, and removes them together with their segment. Kafka creates them again at its
//! next start.
//!
//! A segment, `<offset>.log`, contains consecutive [batches](crate::batch) from the offset in its name. A new segment begins when
//! an append would exceed `metadata.log.segment.bytes`, `metadata.log.segment.ms`, or 31 bits of relative offset.

mod append;
mod config;
mod deletion;
mod error;
mod leftovers;
mod open;
mod producer_snapshot;
mod producer_state;
mod read;
mod recovery;
mod segment;
mod snapshots;
mod truncate;

use std::collections::BTreeSet;
use std::sync::Arc;

pub use config::{LogConfig, MissingSnapshot};
use deletion::Deletions;
use disk::{Disk, DiskError, path};
pub use error::{
    LogAppendError, NoLastEpoch, OffsetOutOfRange, OpenError, SnapshotError, TruncateError,
};
pub use read::{LogPosition, Validity};
use records::OffsetAndEpoch;
pub use recovery::RecoveryStep;
pub use segment::{
    Segment, check_offsets, is_segment_file, offset_in_name, segment_file_name, try_advance_offset,
};

pub use crate::file::Step;
use crate::file::{TempFileCleanup, replace_with_optional_sync};
use crate::leader_epochs::{self, LeaderEpochs};
pub use crate::safety_steps::SafetySteps;

/// Name of the partition's directory in the metadata log directory.
pub const METADATA_LOG_DIR_NAME: &str = "__cluster_metadata-0";

/// The metadata log of one replica. A clone shares all bytes, and can then change independently.
#[derive(Clone, Debug)]
pub struct MetadataLog {
    dir: String,
    config: LogConfig,
    segments: Vec<Arc<Segment>>,
    start_offset: i64,
    end_offset: i64,
    high_watermark: i64,
    /// The offset up to which the log is synced to disk.
    recovery_point: i64,
    epochs: LeaderEpochs,
    snapshots: BTreeSet<OffsetAndEpoch>,
    deletions: Deletions,
    recovery: Vec<RecoveryStep>,
    /// An earlier read has failed, so Kafka refuses every further operation on the log.
    is_offline: bool,
}

impl MetadataLog {
    /// The partition's directory.
    pub fn dir(&self) -> &str {
        &self.dir
    }

    pub fn config(&self) -> &LogConfig {
        &self.config
    }

    /// Offset of the first record that can be read.
    pub fn start_offset(&self) -> i64 {
        self.start_offset
    }

    /// Log end offset: the offset of the next record.
    pub fn end_offset(&self) -> i64 {
        self.end_offset
    }

    /// The high watermark that the raft client last set. After opening, it is the start offset, because it is not stored on disk.
    pub fn high_watermark(&self) -> i64 {
        self.high_watermark
    }

    /// Size of all segments in bytes.
    pub fn size(&self) -> u64 {
        self.segments.iter().map(|segment| segment.size()).sum()
    }

    /// The segments in order. New batches go into the last one.
    pub fn segments(&self) -> impl DoubleEndedIterator<Item = &Segment> {
        self.segments.iter().map(|segment| &**segment)
    }

    pub fn batches(&self) -> impl DoubleEndedIterator<Item = &crate::batch::Batch> {
        self.segments.iter().flat_map(|segment| segment.batches())
    }

    pub fn epochs(&self) -> &LeaderEpochs {
        &self.epochs
    }

    /// The repairs that were made while opening the log, in order.
    pub fn recovery(&self) -> &[RecoveryStep] {
        &self.recovery
    }

    /// Sets the high watermark. It always stays between the start and the end of the log.
    pub fn update_high_watermark(&mut self, offset: i64) {
        self.high_watermark = offset.clamp(self.start_offset, self.end_offset);
    }

    /// Shifts the deletion deadlines after a jump of the wall clock, so that the remaining delays stay the same.
    pub fn shift_deletion_deadlines(&mut self, by_ms: i64) {
        self.deletions.shift_deadlines(by_ms);
    }

    /// The next time at which [`MetadataLog::run_deletions`] will remove a file.
    pub fn next_deletion_ms(&self) -> Option<i64> {
        self.deletions.next_deadline_ms()
    }

    /// Removes the `.deleted` files that are due.
    pub fn run_deletions(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<(), DiskError> {
        self.deletions.remove_due(disk, now_ms)
    }

    fn path(&self, name: &str) -> String {
        path::join(&self.dir, name)
    }

    /// The index of the last segment that begins at or before `offset`, or 0 if there is none.
    fn segment_index(&self, offset: i64) -> usize {
        self.segments
            .partition_point(|segment| segment.base_offset() <= offset)
            .saturating_sub(1)
    }

    fn active_segment(&mut self) -> &mut Segment {
        let last = self
            .segments
            .last_mut()
            .expect("a log has at least one segment");
        Arc::make_mut(last)
    }

    fn set_end_offset(&mut self, end_offset: i64) {
        self.end_offset = end_offset;
        self.recovery_point = self.recovery_point.min(end_offset);
        self.high_watermark = self.high_watermark.min(end_offset);
    }

    fn write_epochs(&self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        let content = leader_epochs::to_bytes(self.epochs.entries());
        let file = self.path(leader_epochs::FILE_NAME);
        let sync = self.config.steps.sync_epochs;
        replace_with_optional_sync(disk, &file, &content, TempFileCleanup::Keep, sync)
    }

    /// Renames the files of a segment to `.deleted`, and schedules their removal.
    fn delete_segment_files(
        &mut self,
        disk: &mut dyn Disk,
        base_offset: i64,
        now_ms: i64,
    ) -> Result<(), DiskError> {
        let due_ms = now_ms.saturating_add(self.config.file_delete_delay_ms);
        for suffix in [".log", ".index", ".timeindex", ".txnindex", ".snapshot"] {
            let name = format!("{base_offset:020}{suffix}");
            let deleted = format!("{name}{}", deletion::DELETED_SUFFIX);
            self.deletions
                .schedule_if_exists(disk, &self.dir, (&name, &deleted), due_ms)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;

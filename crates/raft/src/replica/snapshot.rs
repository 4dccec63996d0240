//! Creates snapshots of committed records on behalf of a listener (KIP-630). "Checkpoint" is Kafka's name for a snapshot file.

use determinism::Time;
use disk::{Disk, DiskError};
use raft_log::checkpoint::{KRaftRecords, SnapshotWriter, SnapshotWriterError};
use raft_log::log::SnapshotError;
use records::control::KRaftVersionRecord;
use records::{EncodeError, OffsetAndEpoch};
use releases::mutant; // `mutant!` is true if a test has injected that bug.
use releases::raft::{SnapshotAlignment, VotersAfterCheckpoint};

use super::Replica;
use crate::partition_state::is_reconfig_supported;
use crate::{VoterSet, control_batch};

/// Why a checkpoint cannot be created.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CreateSnapshotError {
    /// The snapshot id (end offset and epoch) does not match the committed log.
    #[error(transparent)]
    Id(SnapshotError),
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// The snapshot would end inside a batch (4.0+). A follower could not continue from there.
    #[error("cannot create a checkpoint {id}: the batch with that offset begins at {base_offset}")]
    InsideBatch {
        id: OffsetAndEpoch,
        base_offset: i64,
    },
    /// kraft.version is 0, but the log contains voters (`4.4:raft/…/snapshot/RecordsSnapshotWriter.java`).
    #[error("the voters {0} are not expected while kraft.version is 0")]
    UnexpectedVoters(VoterSet),
    /// The control records of the snapshot cannot be written.
    #[error(transparent)]
    Encode(#[from] EncodeError),
}

impl From<SnapshotError> for CreateSnapshotError {
    fn from(error: SnapshotError) -> Self {
        match error {
            SnapshotError::Disk(error) => error.into(),
            other => CreateSnapshotError::Id(other),
        }
    }
}

impl Replica {
    /// Begins a snapshot. Write its records with [`SnapshotWriter::append`], and then call
    /// [`Replica::freeze_snapshot`]. The result is `None` if the snapshot already exists, or if it would end before
    /// the start of the log.
    pub fn create_snapshot(
        &mut self,
        now: Time,
        disk: &mut dyn Disk,
        id: OffsetAndEpoch,
        last_contained_log_timestamp: i64,
    ) -> Result<Option<SnapshotWriter>, CreateSnapshotError> {
        if !self.shared.log.check_new_snapshot(id)? {
            return Ok(None);
        }
        match (
            self.shared.rules.raft.snapshot_alignment,
            self.batch_base_offset(id.offset),
        ) {
            (SnapshotAlignment::BatchBoundary, Some(base_offset)) if base_offset != id.offset => {
                return Err(CreateSnapshotError::InsideBatch { id, base_offset });
            }
            _ => {}
        }
        let id = if mutant!(self.shared.rules, CheckpointOfThisEpoch) {
            OffsetAndEpoch::new(id.offset, self.role.epoch())
        } else {
            id
        };
        let part_number = self.shared.next_part_number();
        let Some(raw) = self.shared.log.create_new_snapshot(disk, id, part_number)? else {
            return Ok(None);
        };
        // An error from this point on leaves the `.part` file on disk.
        let kraft_records = self.kraft_records_at(id.offset - 1)?;
        let now_ms = self.shared.config.clock.millis(now);
        let writer = SnapshotWriter::new(raw, last_contained_log_timestamp, kraft_records, now_ms)?;
        Ok(Some(writer))
    }

    /// Base offset of the committed batch that contains an offset; `None` at or above the high watermark.
    fn batch_base_offset(&self, offset: i64) -> Option<i64> {
        let batches = self.shared.log.read_committed(offset, 1).ok()?;
        batches.first().map(raft_log::batch::Batch::base_offset)
    }

    fn kraft_records_at(&self, offset: i64) -> Result<KRaftRecords, CreateSnapshotError> {
        let version = self.shared.partition.kraft_version_at(offset);
        let uses_latest_voters = mutant!(self.shared.rules, CheckpointWithNewestVoters);
        let voters_offset = if uses_latest_voters { i64::MAX } else { offset };
        let voters = self.shared.partition.voter_set_at(voters_offset);
        if !is_reconfig_supported(version) {
            return match voters {
                None => Ok(KRaftRecords::Absent),
                Some(voters) => Err(CreateSnapshotError::UnexpectedVoters(voters.clone())),
            };
        }
        let voters = voters.filter(|_| !mutant!(self.shared.rules, CheckpointWithoutVoters));
        Ok(KRaftRecords::Present {
            version: KRaftVersionRecord {
                kraft_version: version,
                ..Default::default()
            },
            voters: voters.map(control_batch::voters_record),
        })
    }

    /// Completes a snapshot: syncs the file, makes it read-only, gives it its final name, and registers it with the log.
    pub fn freeze_snapshot(
        &mut self,
        now: Time,
        disk: &mut dyn Disk,
        writer: SnapshotWriter,
    ) -> Result<(), SnapshotWriterError> {
        let id = writer.id();
        let frozen = writer.freeze(disk, self.shared.config.clock.millis(now))?;
        self.shared
            .buffers
            .replay_snapshot_writer_steps(&frozen.buffer_steps);
        let retain_from = match self.shared.rules.raft.voters_after_checkpoint {
            VotersAfterCheckpoint::LastInCheckpoint => id.offset - 1,
            VotersAfterCheckpoint::LastUpToEndOffset => id.offset,
        };
        self.shared.partition.truncate_old_entries(retain_from);
        self.shared.log.on_snapshot_frozen(id);
        Ok(())
    }
}

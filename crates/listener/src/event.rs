use std::sync::Arc;

use bytes::Bytes;
use raft_log::batch::Batch;
use records::OffsetAndEpoch;

use crate::LeaderAndEpoch;

/// One registered listener of a replica. A controller registers two: its metadata loader and its quorum controller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ListenerId(pub usize);

/// One callback of Kafka's `RaftClient.Listener`. A listener receives events in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// `handleLoadSnapshot`: the listener must discard its state and load this snapshot.
    LoadSnapshot(SnapshotReader),
    /// `handleLoadBootstrap` (4.3+): the zero checkpoint, an uncommitted snapshot at offset 0 that `kafka-storage format` writes.
    LoadBootstrap(SnapshotReader),
    /// `handleCommit`: these batches are committed. The listener must then call [`crate::RaftClient::close_reader`].
    Commit(CommittedBatches),
    /// `handleLeaderChange`.
    LeaderChange(LeaderAndEpoch),
    /// `beginShutdown`: this is the last event.
    BeginShutdown,
}

/// A snapshot (`.checkpoint` file) to load. As in Kafka, its content is validated only when the listener reads it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotReader {
    /// Exclusive end offset and epoch. The file name contains both.
    pub snapshot_id: OffsetAndEpoch,
    /// Name of the file, for errors.
    pub file: Arc<str>,
    pub bytes: Bytes,
}

impl SnapshotReader {
    /// Offset of the last log record that the snapshot covers; −1 for the zero checkpoint.
    pub fn last_contained_log_offset(&self) -> i64 {
        self.snapshot_id.offset - 1
    }
}

/// Committed batches without gaps, control batches included.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommittedBatches {
    /// The listener's next expected offset. The first batch may begin earlier, but never later.
    pub base_offset: i64,
    /// At least one batch, in the order of their offsets.
    pub batches: Vec<Batch>,
    pub source: CommitSource,
}

/// The source of committed batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommitSource {
    /// The leader's memory. Raft knows the end of the batches immediately, and can send the next batch without an acknowledgement.
    Memory,
    /// The log on disk. Raft continues when the listener has read all batches.
    Log,
}

impl CommittedBatches {
    pub fn last_offset(&self) -> i64 {
        self.batches
            .last()
            .map_or(self.base_offset, Batch::last_offset)
    }

    /// The argument for [`crate::RaftClient::close_reader`] after all batches were handled.
    pub fn next_offset(&self) -> i64 {
        self.last_offset() + 1
    }
}

use listener::{CommitSource, Event, LeaderAndEpoch};
use raft_log::batch::Batch;
use records::OffsetAndEpoch;
use records::metadata::VersionedRecord;

/// A call between a Raft replica and its listener. The variants mirror the methods of Kafka's `RaftClient` and its `Listener`.
#[derive(Clone, Debug, PartialEq)]
pub enum Call {
    /// `handleLoadSnapshot`
    LoadSnapshot {
        id: OffsetAndEpoch,
        /// The batches that the listener has read so far.
        batches: Vec<ReadBatch>,
    },
    /// `handleLoadBootstrap`
    LoadBootstrap {
        id: OffsetAndEpoch,
        /// The batches that the listener has read so far.
        batches: Vec<ReadBatch>,
    },
    /// `handleCommit`
    Commit {
        /// Offset of the first record.
        base: i64,
        /// Offset of the last record; `None` if the batches come from the log, where it is unknown until they are read.
        last: Option<i64>,
        /// The batches that the listener has read so far.
        batches: Vec<ReadBatch>,
    },
    /// `handleLeaderChange`
    LeaderChange(LeaderAndEpoch),
    BeginShutdown,
    PrepareAppend {
        epoch: i32,
        records: Vec<VersionedRecord>,
        /// The offset of the last record, or the error.
        outcome: Result<i64, String>,
    },
    SchedulePreparedAppend,
    Resign {
        epoch: i32,
    },
    UpgradeKRaftVersion {
        epoch: i32,
        version: i16,
        mode: listener::UpgradeMode,
    },
    /// A fault of the replica or the listener.
    Fault {
        /// Whether the fault terminates the process.
        fatal: bool,
        message: String,
        cause: String,
    },
}

/// A summary of a record batch that a listener has read.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct ReadBatch {
    /// Offset of the first record.
    pub base: i64,
    /// Offset of the last record.
    pub last: i64,
    pub epoch: i32,
    /// The types of the metadata records, separated by spaces.
    pub types: String,
}

impl ReadBatch {
    fn new(batch: &Batch) -> Self {
        let records = if batch.is_control() {
            Vec::new()
        } else {
            batch.data_records().unwrap_or_default()
        };
        let types: Vec<&str> = records
            .iter()
            .map(|versioned| versioned.record.type_name())
            .collect();
        ReadBatch {
            base: batch.base_offset(),
            last: batch.last_offset(),
            epoch: batch.leader_epoch(),
            types: types.join(" "),
        }
    }
}

impl Call {
    /// Converts a listener event to a call without batches. Also returns the event's batches, for [`Self::set_batches`].
    pub(super) fn from_event(event: &Event) -> (Call, Vec<ReadBatch>) {
        match event {
            Event::LoadSnapshot(reader) | Event::LoadBootstrap(reader) => {
                let read_batches = raft_log::batch::read_batches(&reader.file, &reader.bytes, 0)
                    .map_while(Result::ok)
                    .map(|batch| ReadBatch::new(&batch))
                    .collect();
                let (id, batches) = (reader.snapshot_id, Vec::new());
                let call = match event {
                    Event::LoadSnapshot(_) => Call::LoadSnapshot { id, batches },
                    _ => Call::LoadBootstrap { id, batches },
                };
                (call, read_batches)
            }
            Event::Commit(committed) => {
                let call = Call::Commit {
                    base: committed.base_offset,
                    last: match committed.source {
                        CommitSource::Memory => Some(committed.last_offset()),
                        CommitSource::Log => None,
                    },
                    batches: Vec::new(),
                };
                (call, committed.batches.iter().map(ReadBatch::new).collect())
            }
            Event::LeaderChange(leader) => (Call::LeaderChange(*leader), Vec::new()),
            Event::BeginShutdown => (Call::BeginShutdown, Vec::new()),
        }
    }

    /// Stores the batches that the listener has read. Does nothing for a call that has no batches.
    pub(super) fn set_batches(&mut self, read_batches: Vec<ReadBatch>) {
        if let Call::LoadSnapshot { batches, .. }
        | Call::LoadBootstrap { batches, .. }
        | Call::Commit { batches, .. } = self
        {
            *batches = read_batches;
        }
    }
}

//! The calls between a replica and its listener, and their records, in the format of the Java harness.

use files::json::{self, Secrets};
use listener::{CommitSource, Event};
use raft_log::batch::Batch;
use records::OffsetAndEpoch;
use records::control::ControlRecord;
use records::metadata::VersionedRecord;
use serde::{Serialize, Serializer};
use serde_json::Value;

/// The variants mirror the methods of Kafka's `RaftClient` and its `Listener`. `batches` are those that the listener has read so far.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "call", rename_all = "camelCase")]
pub(super) enum Call {
    HandleLoadSnapshot {
        snapshot: String,
        batches: Vec<ReadBatch>,
    },
    HandleLoadBootstrap {
        snapshot: String,
        batches: Vec<ReadBatch>,
    },
    HandleCommit {
        /// Offset of the first record.
        base: i64,
        /// Offset of the last record; -1 if the batches come from the log, where it is unknown until they are read.
        last: i64,
        batches: Vec<ReadBatch>,
    },
    HandleLeaderChange {
        leader: i32,
        epoch: i32,
    },
    BeginShutdown,
    PrepareAppend {
        epoch: i32,
        #[serde(serialize_with = "serialize_records")]
        records: Vec<VersionedRecord>,
        #[serde(skip_serializing_if = "Option::is_none")]
        last_offset: Option<i64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        error: Option<String>,
    },
    SchedulePreparedAppend,
    Resign {
        args: String,
    },
    UpgradeKRaftVersion {
        args: String,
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
#[derive(Clone, Debug, Serialize)]
pub(super) struct ReadBatch {
    /// Offset of the first record.
    pub base: i64,
    /// Offset of the last record.
    last: i64,
    epoch: i32,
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
        let types = records.iter().map(|versioned| versioned.record.type_name());
        ReadBatch {
            base: batch.base_offset(),
            last: batch.last_offset(),
            epoch: batch.leader_epoch(),
            types: itertools::join(types, " "),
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
                let (snapshot, batches) = (format_snapshot_id(reader.snapshot_id), Vec::new());
                let call = match event {
                    Event::LoadSnapshot(_) => Call::HandleLoadSnapshot { snapshot, batches },
                    _ => Call::HandleLoadBootstrap { snapshot, batches },
                };
                (call, read_batches)
            }
            Event::Commit(committed) => {
                let call = Call::HandleCommit {
                    base: committed.base_offset,
                    last: match committed.source {
                        CommitSource::Memory => committed.last_offset(),
                        CommitSource::Log => -1,
                    },
                    batches: Vec::new(),
                };
                (call, committed.batches.iter().map(ReadBatch::new).collect())
            }
            Event::LeaderChange(change) => {
                let (leader, epoch) = (change.leader.map_or(-1, |id| id.0), change.epoch);
                (Call::HandleLeaderChange { leader, epoch }, Vec::new())
            }
            Event::BeginShutdown => (Call::BeginShutdown, Vec::new()),
        }
    }

    /// Stores the batches that the listener has read. Does nothing for a call that has no batches.
    pub(super) fn set_batches(&mut self, read_batches: Vec<ReadBatch>) {
        if let Call::HandleLoadSnapshot { batches, .. }
        | Call::HandleLoadBootstrap { batches, .. }
        | Call::HandleCommit { batches, .. } = self
        {
            *batches = read_batches;
        }
    }
}

pub(super) fn format_snapshot_id(id: OffsetAndEpoch) -> String {
    format!("{}-{}", id.offset, id.epoch)
}

fn serialize_records<S: Serializer>(
    records: &[VersionedRecord],
    out: S,
) -> Result<S::Ok, S::Error> {
    out.collect_seq(records.iter().map(data_record_json))
}

fn data_record_json(record: &VersionedRecord) -> Value {
    json::record(record, Secrets::Shown)
}

pub(super) fn records_json(batch: &Batch) -> Vec<Value> {
    if batch.is_control() {
        let records = batch.control_records().unwrap_or_default();
        return records.iter().map(control_record_json).collect();
    }
    let records = batch.data_records().unwrap_or_default();
    records.iter().map(data_record_json).collect()
}

fn control_record_json(record: &ControlRecord) -> Value {
    let name = match record {
        ControlRecord::LeaderChange(_) => "LEADER_CHANGE",
        ControlRecord::KRaftVersion(_) => "KRAFT_VERSION",
        ControlRecord::KRaftVoters(_) => "KRAFT_VOTERS",
        ControlRecord::SnapshotHeader(_) => return Value::from_iter([("type", "SNAPSHOT_HEADER")]),
        ControlRecord::SnapshotFooter(_) => return Value::from_iter([("type", "SNAPSHOT_FOOTER")]),
        ControlRecord::Unknown { .. } => return Value::from_iter([("type", "UNKNOWN")]),
    };
    let mut object = json::control_record(record, Secrets::Shown);
    object["type"] = name.into();
    object["data"]["version"] = object["version"].clone();
    object
}

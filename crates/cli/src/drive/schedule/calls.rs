//! Converts the calls between a replica and its listener to JSON.

use files::json;
use files::json::Secrets;
use listener::UpgradeMode;
use raft_log::batch::Batch;
use records::OffsetAndEpoch;
use records::control::ControlRecord;
use records::metadata::VersionedRecord;
use serde::Serialize;
use serde_json::Value;

use crate::drive::{Call, ReadBatch};

/// A [`Call`] in the format of the Java harness, which runs real Kafka classes.
#[derive(Serialize)]
#[serde(tag = "call", rename_all = "camelCase")]
pub(super) enum CallJson<'a> {
    HandleLoadSnapshot(Snapshot<'a>),
    HandleLoadBootstrap(Snapshot<'a>),
    HandleCommit {
        base: i64,
        last: i64,
        batches: &'a [ReadBatch],
    },
    HandleLeaderChange {
        leader: i32,
        epoch: i32,
    },
    BeginShutdown,
    PrepareAppend {
        epoch: i32,
        records: Vec<Value>,
        #[serde(skip_serializing_if = "Option::is_none")]
        last_offset: Option<&'a i64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        error: Option<&'a String>,
    },
    SchedulePreparedAppend,
    Resign {
        args: String,
    },
    UpgradeKRaftVersion {
        args: String,
    },
    Fault {
        fatal: bool,
        message: &'a str,
        cause: &'a str,
    },
}

#[derive(Serialize)]
pub(super) struct Snapshot<'a> {
    snapshot: String,
    batches: &'a [ReadBatch],
}

pub(super) fn call_json(call: &Call) -> CallJson<'_> {
    let snapshot = |id: &OffsetAndEpoch, batches| Snapshot {
        snapshot: format_snapshot_id(*id),
        batches,
    };
    match call {
        Call::LoadSnapshot { id, batches } => CallJson::HandleLoadSnapshot(snapshot(id, batches)),
        Call::LoadBootstrap { id, batches } => CallJson::HandleLoadBootstrap(snapshot(id, batches)),
        Call::Commit {
            base,
            last,
            batches,
        } => CallJson::HandleCommit {
            base: *base,
            last: last.unwrap_or(-1),
            batches,
        },
        Call::LeaderChange(leader) => CallJson::HandleLeaderChange {
            leader: leader.leader.map_or(-1, |id| id.0),
            epoch: leader.epoch,
        },
        Call::BeginShutdown => CallJson::BeginShutdown,
        Call::PrepareAppend {
            epoch,
            records,
            outcome,
        } => CallJson::PrepareAppend {
            epoch: *epoch,
            records: records.iter().map(data_record_json).collect(),
            last_offset: outcome.as_ref().ok(),
            error: outcome.as_ref().err(),
        },
        Call::SchedulePreparedAppend => CallJson::SchedulePreparedAppend,
        Call::Resign { epoch } => CallJson::Resign {
            args: epoch.to_string(),
        },
        Call::UpgradeKRaftVersion {
            epoch,
            version,
            mode,
        } => {
            let validate_only = *mode == UpgradeMode::ValidateOnly;
            let args = format!("{epoch} KRAFT_VERSION_{version} {validate_only}");
            CallJson::UpgradeKRaftVersion { args }
        }
        Call::Fault {
            fatal,
            message,
            cause,
        } => CallJson::Fault {
            fatal: *fatal,
            message,
            cause,
        },
    }
}

pub(super) fn format_snapshot_id(id: OffsetAndEpoch) -> String {
    format!("{}-{}", id.offset, id.epoch)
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

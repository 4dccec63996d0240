//! Metadata records that a log held before a phase (the first start, or one step of a plan) and that are lost after it.

use std::collections::BTreeMap;

use engine::observer::LogBatches;
use invariants::records;
use raft_log::batch::Batch;
use records::NodeId;
use records::control::ControlRecord;
use records::metadata::{MetadataRecord, VersionedRecord};
use serde::{Serialize, Serializer};

/// Records that some log held before a phase, and that the cluster does not have after it.
///
/// No-op records and leader changes do not count as a loss: every start writes them, and they change no state.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Loss {
    /// The nodes whose logs held the records, in ascending order.
    pub held_by: Vec<NodeId>,
    /// The first and the last offset.
    pub offsets: (i64, i64),
    /// The epoch of the first record, or 0 if it is unknown. No leader has epoch 0.
    pub epoch: i32,
    pub cause: LossCause,
}

impl Serialize for Loss {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let object = serde_json::json!({
            "held_by": crate::serial::numbers(&self.held_by),
            "first_offset": self.offsets.0,
            "last_offset": self.offsets.1,
            "epoch": self.epoch,
        });
        object.serialize(serializer)
    }
}

/// How the records were lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LossCause {
    /// This node leads without the records, so every other log will be truncated to match it.
    NotOnLeader(NodeId),
    /// Truncated: there is no leader, and the logs that held the records have removed them.
    Truncated,
}

pub(super) type LogsByNode = BTreeMap<NodeId, LogBatches>;

/// Whether a batch has any record other than no-ops, leader changes and controller registrations, which every start writes again.
pub(super) fn changes_state(batch: &Batch) -> bool {
    if batch.is_control() {
        let records = batch.control_records().unwrap_or_default();
        let mut records = records.iter();
        return records.any(|record| !matches!(record, ControlRecord::LeaderChange(_)));
    }
    let is_rewritten = |record: &VersionedRecord| {
        matches!(
            record.record,
            MetadataRecord::NoOp(_) | MetadataRecord::RegisterController(_)
        ) && record.as_opaque().is_none()
    };
    !records(batch).iter().all(is_rewritten)
}

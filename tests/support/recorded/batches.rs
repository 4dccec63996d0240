//! The JSON format in which all recordings of real Kafka store batches and records.

use records::NodeId;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Batch {
    /// Offset of the first record.
    pub offset: i64,
    pub epoch: i64,
    /// Whether this is a control batch, which the Raft layer writes.
    pub control: bool,
    /// Size in bytes, header included.
    pub size: u64,
    /// `false` if the checksum is wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub valid: Option<bool>,
    /// Number of periodic no-op records before the batch that the recorder left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub noops_before: Option<u64>,
    pub records: Vec<Record>,
    /// The number of the operator action under which `result.json` lists this batch, if an earlier action wrote it; otherwise `None`.
    #[serde(skip)]
    pub found_in_action: Option<u64>,
}

/// A record, with Kafka's type and field names.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Record {
    /// `TOPIC_RECORD`, `LeaderChange` and so on.
    #[serde(rename = "type")]
    pub kind: String,
    #[serde(default)]
    pub version: i16,
    #[serde(default)]
    pub data: Map<String, Value>,
}

impl Batch {
    /// The offset after the last record.
    pub fn end(&self) -> i64 {
        self.offset + self.records.len() as i64
    }

    /// Returns a copy of the batch with `change` applied to each field of each record.
    pub(crate) fn map_fields(&self, change: impl Fn(&Value) -> Value) -> Batch {
        let mut batch = self.clone();
        let records = batch.records.iter_mut();
        for value in records.flat_map(|record| record.data.values_mut()) {
            *value = change(value);
        }
        batch
    }

    /// The leader whose epoch begins with this batch, or `None` unless the first record is a `LeaderChange`.
    pub fn leader(&self) -> Option<NodeId> {
        let first = self.records.first()?;
        let leader = first.node_id("leaderId");
        leader.filter(|_| first.is_leader_change())
    }

    pub fn registered_controllers(&self) -> Vec<NodeId> {
        self.records
            .iter()
            .filter(|record| record.is_controller_registration())
            .filter_map(|record| record.node_id("controllerId"))
            .collect()
    }
}

impl Record {
    pub fn is_leader_change(&self) -> bool {
        self.kind == "LeaderChange"
    }

    pub fn is_controller_registration(&self) -> bool {
        self.kind == "REGISTER_CONTROLLER_RECORD"
    }

    /// The value of a field; null if the field is missing.
    pub fn field(&self, name: &str) -> &Value {
        self.data.get(name).unwrap_or(&Value::Null)
    }

    pub fn node_id(&self, field: &str) -> Option<NodeId> {
        let id = i32::try_from(self.field(field).as_i64()?).ok()?;
        Some(NodeId(id))
    }
}

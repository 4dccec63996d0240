//! The JSON responses of the two step-by-step drivers: `kraftsim drive`, and its Java counterpart that runs real Kafka classes.

use serde::Deserialize;
use serde_json::Value;

#[derive(Clone, Debug, Default, Deserialize)]
pub struct DriverResponse {
    #[serde(default)]
    pub ok: bool,
    pub error: Option<String>,
    /// The Kafka version, in the response to `init`.
    pub kafka: Option<String>,
    /// The id of the asynchronous operation that the command started, if any.
    pub op: Option<u64>,
    /// The new state of each node whose state changed.
    #[serde(default)]
    pub changed: Vec<NodeState>,
    /// The steps that a `run` command executed, such as `deliver 12`.
    #[serde(default, rename = "did")]
    pub steps: Vec<String>,
    #[serde(default)]
    pub sent: Vec<SentMessage>,
}

#[derive(Clone, Debug, Default, Deserialize)]
pub struct NodeState {
    pub node: i32,
    pub up: bool,
    /// The Raft state, such as `Leader`; `None` if there is no process.
    pub role: Option<String>,
    #[serde(default)]
    pub epoch: i32,
    /// The id of the current leader; -1 if unknown.
    #[serde(default)]
    pub leader: i32,
    /// The high watermark; -1 if unknown.
    #[serde(default)]
    pub high_watermark: i64,
    /// The offset after the last record.
    #[serde(default)]
    pub log_end: i64,
    #[serde(default)]
    pub log_start: i64,
    /// The epoch of the last record; `None` if the log does not know it.
    pub last_epoch: Option<i32>,
    /// The newest checkpoint, as `offset-epoch`.
    pub snapshot: Option<String>,
    /// The ids of the voters, separated by spaces.
    #[serde(default)]
    pub voters: String,
    /// How long the next poll would wait for a message, in ms.
    #[serde(default)]
    pub next_poll_within: i64,
    /// Whether the node must be polled immediately.
    #[serde(default)]
    pub woken: bool,
    /// The ids of the delivered messages that the next poll will handle.
    #[serde(default)]
    pub inbox: Vec<u64>,
    pub controller: Option<ControllerState>,
    /// The results of operations since the last response.
    #[serde(default)]
    pub ops: Vec<OperationResult>,
}

#[derive(Clone, Debug, Default, Deserialize)]
pub struct ControllerState {
    pub active: bool,
    /// Whether the controller's event thread is paused.
    #[serde(rename = "held")]
    pub is_paused: bool,
}

#[derive(Clone, Debug, Deserialize)]
pub struct OperationResult {
    pub op: u64,
    /// The response, if there is no error.
    #[serde(default)]
    pub result: Value,
}

#[derive(Clone, Debug, Deserialize)]
pub struct SentMessage {
    pub id: u64,
    pub kind: MessageKind,
    /// `FETCH` and so on.
    pub api: String,
    pub from: i32,
    pub to: i32,
    /// The version of the request and of its response.
    pub version: i16,
    /// The message, as Kafka's JSON converters serialize it.
    pub body: Value,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MessageKind {
    Request,
    Response,
}

impl DriverResponse {
    /// The ids of the messages that a `run` command delivered or dropped.
    pub fn consumed_messages(&self) -> impl Iterator<Item = u64> {
        self.steps
            .iter()
            .filter_map(|step| match step.split_once(' ') {
                Some(("deliver" | "drop", id)) => id.parse().ok(),
                _ => None,
            })
    }
}

//! The answers of `kraftsim drive` and of the driver of real Kafka classes, with the fields that the generator of
//! schedules needs.

use serde::Deserialize;
use serde_json::Value;

/// The answer to a command.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Answer {
    /// Whether the command was successful.
    #[serde(default)]
    pub ok: bool,
    pub error: Option<String>,
    /// The release, in the answer to `init`.
    pub kafka: Option<String>,
    /// The number of the new operation.
    pub op: Option<u64>,
    /// The states that changed.
    #[serde(default)]
    pub changed: Vec<NodeState>,
    /// The steps of a run, such as `deliver 12`.
    #[serde(default)]
    pub did: Vec<String>,
    #[serde(default)]
    pub sent: Vec<Sent>,
}

/// The state of a node.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct NodeState {
    pub node: i32,
    pub up: bool,
    /// The name of the role; `None` if there is no process.
    pub role: Option<String>,
    /// The epoch that the node knows.
    #[serde(default)]
    pub epoch: i32,
    /// The leader that the node knows; -1 if unknown.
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
    /// The ids of the voters, separated by blanks.
    #[serde(default)]
    pub voters: String,
    /// How long the next poll would wait for a message, in ms.
    #[serde(default)]
    pub next_poll_within: i64,
    /// Whether the node must be polled immediately.
    #[serde(default)]
    pub woken: bool,
    /// The messages that wait for a poll.
    #[serde(default)]
    pub inbox: Vec<u64>,
    /// The state of the controller, if there is one.
    pub controller: Option<ControllerState>,
    /// The results of operations since the last answer.
    #[serde(default)]
    pub ops: Vec<Finished>,
}

/// The state of a controller.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct ControllerState {
    pub active: bool,
    /// Whether its thread is stopped.
    pub held: bool,
}

/// The result of an operation.
#[derive(Clone, Debug, Deserialize)]
pub struct Finished {
    pub op: u64,
    /// The response, if there is no error.
    #[serde(default)]
    pub result: Value,
}

/// A message that was sent.
#[derive(Clone, Debug, Deserialize)]
pub struct Sent {
    pub id: u64,
    pub kind: MessageKind,
    /// `FETCH` and so on.
    pub api: String,
    /// Node id of the sender.
    pub from: i32,
    pub to: i32,
    /// The version of the request and of its response.
    pub version: i16,
    /// The content in the form of Kafka's own JSON converters.
    pub body: Value,
}

/// Whether a message is a request or a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MessageKind {
    Request,
    Response,
}

/// A step of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// A message was delivered or lost, so it is not in flight any more.
    DeliveredOrDropped(u64),
    Other,
}

impl Answer {
    /// The steps of a run.
    pub fn steps(&self) -> impl Iterator<Item = Step> {
        self.did.iter().map(|step| match step.split_once(' ') {
            Some(("deliver" | "drop", id)) => {
                id.parse().map_or(Step::Other, Step::DeliveredOrDropped)
            }
            _ => Step::Other,
        })
    }
}

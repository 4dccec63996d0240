use std::collections::BTreeMap;

use raft_log::batch::Batch;
use records::{NodeId, Uuid};

use super::in_flight::{MessagePayload, MessageSummary};
use super::{CommandRefusal, LogBytes, NodeState};

/// The response to a command.
#[derive(Clone, Debug)]
pub struct CommandResponse {
    pub outcome: Result<CommandResult, CommandRefusal>,
    /// The nodes whose state changed, or `None` if tracing is off.
    pub changed: Option<Vec<NodeState>>,
    /// The simulated time, in ms since 1970.
    pub now_ms: i64,
    pub sent: Vec<SentMessage>,
}

/// The result of a command.
#[derive(Clone, Debug)]
pub enum CommandResult {
    /// The command succeeded and returns no data.
    Done,
    /// The setup has created the nodes, with these log directory ids.
    SetUp {
        directory_ids: BTreeMap<NodeId, Uuid>,
    },
    Polled {
        /// The id of the message that the replica handled, if any.
        handled: Option<u64>,
        /// The poll timeout: how long the replica would have waited for a message, in ms; -1 if it has not begun to wait.
        next_poll_within: i64,
    },
    /// The message was lost, because its receiver is down or no longer awaits that response.
    Lost,
    Ran {
        /// The steps that were executed, such as `poll 1`.
        did: Vec<String>,
        /// Whether the stop condition of the `run` command was met; `None` if the command had none.
        reached: Option<bool>,
    },
    State {
        nodes: Vec<NodeState>,
        in_flight: Vec<MessageSummary>,
    },
    Log {
        batches: Vec<Batch>,
        bytes: LogBytes,
    },
    /// The id of a client operation. A later [`NodeState`] reports its result.
    Operation(u64),
    /// The leader has accepted the records and scheduled their append.
    Appended { last_offset: i64 },
    Snapshot {
        /// Whether a new snapshot was created.
        created: bool,
    },
}

/// A message that was sent.
#[derive(Clone, Debug)]
pub struct SentMessage {
    /// The summary of the message: its kind, sender and receiver.
    pub brief: MessageSummary,
    pub version: i16,
    /// The correlation id.
    pub correlation: i32,
    pub payload: MessagePayload,
}

use std::sync::Arc;

use quorum_controller::ControllerRequest;
use raft::message::{ApiKey, Errors, Request};
use records::NodeId;
use records::metadata::VersionedRecord;

use super::CommandRefusal;

/// A command for [`Drive`](crate::drive::Drive), which runs a cluster one step at a time.
#[derive(Clone, Debug)]
pub enum DriveCommand {
    /// Advances the clock in one step, then runs background tasks and due controller events. It polls no replica.
    Advance {
        ms: i64,
    },
    /// Runs one iteration of a replica.
    Poll(NodeId),
    /// Delivers the in-flight message `id` to its receiver.
    Deliver {
        id: u64,
        /// The version of the request; `None` for the latest version.
        version: Option<i16>,
    },
    /// Drops a message without notifying its sender.
    Drop(u64),
    /// Simulates a lost connection: drops the in-flight message `id`, and gives the requester an error response.
    Fail {
        id: u64,
        /// The error; `None` if the command specifies an unknown error name.
        error: Option<Errors>,
    },
    Run(RunPlan),
    /// Returns the state of one node or of all nodes.
    State(Option<NodeId>),
    /// Returns the batches in a node's log.
    Log {
        node: NodeId,
        bytes: LogBytes,
    },
    Controller {
        node: NodeId,
        operation: ControllerOperation,
    },
    Request {
        node: NodeId,
        /// The version of the request; `None` for the latest version.
        version: Option<i16>,
        request: ClientRequest,
    },
    /// Appends records directly through the replica.
    Append {
        node: NodeId,
        epoch: i32,
        records: Vec<VersionedRecord>,
    },
    /// Writes a snapshot that contains `records`.
    Snapshot {
        node: NodeId,
        /// End offset; `None` for the high watermark.
        offset: Option<i64>,
        epoch: i32,
        records: Vec<VersionedRecord>,
    },
    Resign {
        node: NodeId,
        epoch: i32,
    },
    /// Starts a graceful shutdown of the replica, which later polls complete.
    Shutdown {
        node: NodeId,
        timeout_ms: i64,
    },
    /// Pauses the controller's thread.
    Hold(NodeId),
    /// Resumes the controller's thread.
    Release(NodeId),
    /// Presets the next values of a node's random number generator.
    Draws {
        node: NodeId,
        /// Each value is reduced modulo the upper bound that the node requests.
        values: Vec<i32>,
    },
    Crash {
        node: NodeId,
        /// If set, the log is truncated to this offset.
        keep_below: Option<i64>,
    },
    /// Starts the process. A running process is crashed first.
    Restart {
        node: NodeId,
        /// If set and the process is running, the log is truncated to this offset.
        keep_below: Option<i64>,
        /// Whether the log directory is kept or reformatted.
        remainder: RestartDirectory,
    },
}

/// Whether the response to a `log` command includes the raw bytes of each batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogBytes {
    Shown,
    /// The response contains only the decoded batches.
    LeftOut,
}

/// The log directory with which a process restarts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestartDirectory {
    Kept,
    /// A newly formatted directory with the same directory id.
    Wiped,
    /// A newly formatted directory with a new directory id.
    Replaced,
}

/// A client request to a replica.
#[derive(Clone, Debug)]
pub enum ClientRequest {
    /// A Raft request for the metadata partition.
    Raft(Request),
    /// A request for a partition other than the metadata partition.
    Misaddressed {
        api: ApiKey,
        cluster_id: Option<Arc<str>>,
    },
    /// A request that the simulator does not support, with its description.
    Unavailable(String),
}

/// A request to a controller.
#[derive(Clone, Debug)]
pub enum ControllerOperation {
    Request(ControllerRequest),
    /// A request that is not valid or that the simulator does not support.
    Refused(CommandRefusal),
}

/// The parameters of a `run` command, which delivers messages in id order and polls nodes until all are idle, then advances the
/// clock, and repeats.
#[derive(Clone, Debug, Default)]
pub struct RunPlan {
    /// The duration of the run, in simulated ms.
    pub ms: i64,
    /// The amount by which each step advances the clock, in ms.
    pub step_ms: i64,
    /// Messages that are dropped instead of delivered.
    pub drop: Vec<DropFilter>,
    /// A condition that ends the run before `ms` has elapsed.
    pub until: Option<StopCondition>,
}

/// A filter for messages. A message must match every field that is set.
#[derive(Clone, Debug, Default)]
pub struct DropFilter {
    pub from: Option<NodeId>,
    pub to: Option<NodeId>,
    /// The sender or the receiver.
    pub node: Option<NodeId>,
    pub api: Option<ApiKey>,
    pub kind: Option<MessageSide>,
    /// Whether the message contains batches of metadata records, as opposed to control records or none.
    pub data: Option<bool>,
}

/// Whether a message is a request or a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageSide {
    Request,
    Response,
}

/// A stop condition: some node matches every field that is set.
#[derive(Clone, Debug, Default)]
pub struct StopCondition {
    pub node: Option<NodeId>,
    pub role: Option<String>,
    pub min_epoch: Option<i32>,
    /// Minimum high watermark.
    pub high_watermark: Option<i64>,
    /// Whether the node is the active controller.
    pub active: Option<bool>,
}

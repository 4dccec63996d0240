use std::collections::BTreeMap;

use quorum_controller::RequestError;
use raft::Draw;
use raft::message::Response;
use records::{NodeId, OffsetAndEpoch};

use super::Call;

/// The state of a node, with the events since the last response.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeState {
    pub node: NodeId,
    pub up: bool,
    /// The state of the replica; `None` if the node has no process.
    pub standing: Option<ReplicaState>,
    /// The calls between the replica and its listener.
    pub calls: Vec<Call>,
    /// The id and the result of each completed client request.
    pub operations: Vec<(u64, OperationOutcome)>,
    /// The random numbers that the node generated.
    pub draws: Vec<(RandomPurpose, Draw)>,
}

impl NodeState {
    /// Whether there are events to report: calls, results of client requests, or random numbers.
    pub(super) fn has_events(&self) -> bool {
        !(self.calls.is_empty() && self.operations.is_empty() && self.draws.is_empty())
    }

    pub(super) fn without_events(&self) -> NodeState {
        NodeState {
            node: self.node,
            up: self.up,
            standing: self.standing.clone(),
            calls: Vec::new(),
            operations: Vec::new(),
            draws: Vec::new(),
        }
    }
}

/// The purpose of a random number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RandomPurpose {
    /// Randomized timeouts of the Raft replica.
    Raft,
    /// Placement of partition replicas on brokers by the controller.
    Placer,
}

/// The state of a replica and its controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaState {
    pub role: &'static str,
    pub epoch: i32,
    pub leader: Option<NodeId>,
    /// The candidate that this replica voted for.
    pub voted: Option<NodeId>,
    pub high_watermark: Option<i64>,
    pub log_end: i64,
    pub log_start: i64,
    /// The leader epoch at the end of the log; `None` if it cannot be determined.
    pub last_epoch: Option<i32>,
    /// The id of the latest snapshot.
    pub snapshot: Option<OffsetAndEpoch>,
    pub voters: Vec<NodeId>,
    /// The latest `kraft.version` in the log.
    pub kraft_version: i16,
    /// The poll timeout: how long the last poll would have waited for a message, in ms; −1 before the first poll.
    pub next_poll_within: i64,
    /// Whether a wakeup is pending, so that the replica must be polled immediately.
    pub woken: bool,
    /// The ids of the delivered messages that the replica has not handled yet.
    pub inbox: Vec<u64>,
    pub controller: Option<ControllerState>,
}

/// The state of a quorum controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerState {
    pub active: bool,
    /// The epoch in which the controller claimed leadership.
    pub claim_epoch: Option<i32>,
    pub last_stable_offset: i64,
    /// The finalized features at `last_stable_offset`.
    pub features: Option<BTreeMap<String, i16>>,
    /// Whether the controller's thread is paused by a `hold` command.
    pub held: bool,
}

/// The result of a client request.
#[derive(Clone, Debug, PartialEq)]
pub enum OperationOutcome {
    Raft {
        version: i16,
        response: Response,
    },
    Controller(Result<quorum_controller::ControllerResponse, RequestError>),
    /// The response of a controller to a feature update.
    FeatureUpdate(Result<quorum_controller::ControllerResponse, RequestError>),
}

//! The state of a node in the format of the Java harness, which prints -1 for an unknown number.

use std::collections::BTreeMap;

use node::Node;
use serde::Serialize;
use serde_json::Value;

use super::call::{Call, format_snapshot_id};

/// The part of a node's state that every response could repeat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct NodeState {
    pub node: i32,
    pub up: bool,
    /// `None` if the node has no process.
    #[serde(flatten)]
    pub replica: Option<ReplicaState>,
}

/// What has happened on a node since it was last reported.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct NodeEvents {
    /// The calls between the replica and its listener.
    pub calls: Vec<Call>,
    /// The id and the result of each completed client request.
    pub ops: Vec<Value>,
    /// The random numbers that the node generated.
    pub draws: Vec<String>,
}

impl NodeEvents {
    pub(super) fn is_empty(&self) -> bool {
        self.calls.is_empty() && self.ops.is_empty() && self.draws.is_empty()
    }
}

/// The state of a replica and its controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct ReplicaState {
    role: &'static str,
    epoch: i32,
    leader: i32,
    voted: i32,
    high_watermark: i64,
    log_end: i64,
    log_start: i64,
    /// The leader epoch at the end of the log; `None` if it cannot be determined.
    last_epoch: Option<i32>,
    snapshot: Option<String>,
    voters: String,
    kraft_version: String,
    /// The poll timeout: how long the last poll would have waited for a message, in ms; −1 before the first poll.
    next_poll_within: i64,
    /// Whether a wakeup is pending, so that the replica must be polled immediately.
    woken: bool,
    /// The ids of the delivered messages that the replica has not handled yet.
    inbox: Vec<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    controller: Option<ControllerState>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct ControllerState {
    active: bool,
    claim_epoch: i32,
    last_stable_offset: i64,
    /// The finalized features at `last_stable_offset`.
    features: Option<BTreeMap<String, i16>>,
    /// Whether the controller's thread is paused by a `hold` command.
    held: bool,
}

impl ReplicaState {
    pub(super) fn new(process: &Node, inbox: Vec<u64>, held: bool) -> Self {
        let replica = process.replica();
        let (log, wait_state) = (replica.log(), replica.wait_state());
        ReplicaState {
            role: replica.role().name(),
            epoch: replica.epoch(),
            leader: replica.leader().map_or(-1, |id| id.0),
            voted: replica.voted_key().map_or(-1, |key| key.id.0),
            high_watermark: replica.high_watermark().unwrap_or(-1),
            log_end: log.end_offset(),
            log_start: log.start_offset(),
            last_epoch: log.last_epoch().ok(),
            snapshot: log.latest_snapshot_id().map(format_snapshot_id),
            voters: itertools::join(replica.voters().voter_ids(), " "),
            kraft_version: format!("KRAFT_VERSION_{}", replica.log_kraft_version()),
            next_poll_within: wait_state.timeout_ms.unwrap_or(-1),
            woken: wait_state.woken,
            inbox,
            controller: process.controller().map(|controller| {
                let last_stable_offset = controller.offsets().last_stable_offset();
                ControllerState {
                    active: controller.is_active(),
                    claim_epoch: controller.claim_epoch().unwrap_or(-1),
                    last_stable_offset,
                    features: controller.finalized_at(last_stable_offset),
                    held,
                }
            }),
        }
    }
}

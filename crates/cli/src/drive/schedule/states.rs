//! Serializes the state of a node in the format of the Java harness, which prints -1 for an unknown number.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;

use super::context::ScheduleContext;
use super::{bodies, calls, results};
use crate::drive::{NodeState, OperationOutcome, RandomPurpose, ReplicaState};

#[derive(Serialize)]
struct Node<'a> {
    #[serde(rename = "node")]
    id: i32,
    up: bool,
    #[serde(flatten)]
    replica: Option<Replica<'a>>,
    calls: Vec<calls::CallJson<'a>>,
    ops: Vec<Operation>,
    draws: Vec<String>,
}

#[derive(Serialize)]
struct Replica<'a> {
    role: &'a str,
    epoch: i32,
    leader: i32,
    voted: i32,
    high_watermark: i64,
    log_end: i64,
    log_start: i64,
    last_epoch: Option<i32>,
    snapshot: Option<String>,
    voters: String,
    kraft_version: String,
    next_poll_within: i64,
    woken: bool,
    inbox: &'a [u64],
    #[serde(skip_serializing_if = "Option::is_none")]
    controller: Option<Controller<'a>>,
}

#[derive(Serialize)]
struct Controller<'a> {
    active: bool,
    claim_epoch: i32,
    last_stable_offset: i64,
    features: Option<&'a BTreeMap<String, i16>>,
    /// Whether a `hold` command has paused the controller's thread.
    held: bool,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Operation {
    Done { op: u64, result: Value },
    Failed { op: u64, error: String },
}

/// The state of each node, with the events since the last response.
pub(super) fn node_states_json(nodes: &[NodeState], context: &ScheduleContext) -> Vec<Value> {
    nodes.iter().map(|node| node_json(node, context)).collect()
}

fn node_json(state: &NodeState, context: &ScheduleContext) -> Value {
    let operations = state.operations.iter();
    let operations = operations.map(|(id, outcome)| operation_json(*id, outcome, context));
    let random_values = state.draws.iter().map(|(purpose, draw)| match purpose {
        RandomPurpose::Raft => format!("raft {} {}", draw.bound, draw.value),
        RandomPurpose::Placer => format!("placer {} {}", draw.bound, draw.value),
    });
    files::to_json(Node {
        id: state.node.0,
        up: state.up,
        replica: state.standing.as_ref().map(replica_json),
        calls: state.calls.iter().map(calls::call_json).collect(),
        ops: operations.collect(),
        draws: random_values.collect(),
    })
}

fn replica_json(state: &ReplicaState) -> Replica<'_> {
    let voters: Vec<String> = state.voters.iter().map(ToString::to_string).collect();
    Replica {
        role: state.role,
        epoch: state.epoch,
        leader: state.leader.map_or(-1, |id| id.0),
        voted: state.voted.map_or(-1, |id| id.0),
        high_watermark: state.high_watermark.unwrap_or(-1),
        log_end: state.log_end,
        log_start: state.log_start,
        last_epoch: state.last_epoch,
        snapshot: state.snapshot.map(calls::format_snapshot_id),
        voters: voters.join(" "),
        kraft_version: format!("KRAFT_VERSION_{}", state.kraft_version),
        next_poll_within: state.next_poll_within,
        woken: state.woken,
        inbox: &state.inbox,
        controller: state.controller.as_ref().map(|controller| Controller {
            active: controller.active,
            claim_epoch: controller.claim_epoch.unwrap_or(-1),
            last_stable_offset: controller.last_stable_offset,
            features: controller.features.as_ref(),
            held: controller.held,
        }),
    }
}

fn operation_json(op: u64, outcome: &OperationOutcome, context: &ScheduleContext) -> Operation {
    use OperationOutcome::{Controller, FeatureUpdate, Raft};
    let result = match outcome {
        Raft { version, response } => Ok(bodies::response_json(response, *version, context)),
        Controller(Ok(response)) | FeatureUpdate(Ok(response)) => {
            Ok(results::result_json(response, &context.rules))
        }
        Controller(Err(error)) | FeatureUpdate(Err(error)) => {
            results::error_result_json(error).ok_or_else(|| results::exception_text(error))
        }
    };
    match result {
        Ok(result) => Operation::Done { op, result },
        Err(error) => Operation::Failed { op, error },
    }
}

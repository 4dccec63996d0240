use std::collections::{BTreeMap, VecDeque};

use node::Node;
use quorum_controller::{EventKind, FatalFault};
use raft::message::Errors;
use raft::{Draw, Draws};
use records::NodeId;
use serde_json::Value;
use world::PendingMessage;

use super::call::{Call, ReadBatch};
use super::call_recorder::{CallRecorder, Handling};
use super::state::{NodeEvents, NodeState, ReplicaState};

/// The driver's bookkeeping for a node: its inbox, its open requests, and the events to report in the next command response.
#[derive(Clone, Debug, Default)]
pub(super) struct DriverNode {
    pub status: ProcessStatus,
    /// Whether a `hold` command has paused the controller's thread.
    pub paused_by_command: bool,
    /// Whether the clock has advanced since a fatal fault, in which case the Java harness pauses the controller's thread.
    paused_by_fault: bool,
    pub start_count: i64,
    /// Number of times the log directory was replaced by one with a new directory id.
    pub replaced_directories: u64,
    /// The messages that the replica has not handled yet, with their ids. A client request has the id 0.
    pub inbox: VecDeque<(u64, InboxItem)>,
    pub preset_random_values: Vec<i32>,
    /// The client requests that await a response, by the request number that the world assigned.
    pub pending: BTreeMap<u32, PendingRequest>,
    pub unreported: NodeEvents,
    /// The batches of each listener event that the controller has not handled yet, with the index of its call until that is reported.
    unhandled_events: VecDeque<(Option<usize>, Vec<ReadBatch>)>,
    recorded_fault_count: usize,
    recorded_fatal_count: usize,
}

/// The effect of faults on a process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum ProcessStatus {
    /// No fatal fault. A node without a process also has this status.
    #[default]
    Healthy,
    /// The process has had a fatal fault. The driver still reports its last state.
    Failed,
    /// The process had a fatal fault before its replica had a role. The driver treats it as running, but cannot return its state.
    FailedAtStartup,
}

#[derive(Clone, Debug)]
pub(super) enum InboxItem {
    PendingMessage(PendingMessage),
    /// A request whose connection was lost, with the error that its sender receives.
    Failure {
        message: PendingMessage,
        error: Errors,
    },
    /// The process has received the message but not handled it yet.
    Delivered,
    /// A client request whose response does not depend on the state of the replica.
    PrecomputedResponse(Value),
}

/// A client request that awaits its response. `operation` is the id under which the result is reported.
#[derive(Clone, Copy, Debug)]
pub(super) enum PendingRequest {
    /// A request to the replica, with its API version.
    Replica { operation: u64, version: i16 },
    /// A request to the controller. The response contains the complete result.
    Controller { operation: u64 },
}

impl DriverNode {
    /// Creates a node that is down. `preset_random_values` are the first random numbers of its next process.
    pub(crate) fn new(preset_random_values: Vec<i32>) -> Self {
        DriverNode {
            preset_random_values,
            ..DriverNode::default()
        }
    }

    /// Resets the bookkeeping for a new process. The next response still contains the unreported events of earlier processes.
    pub(crate) fn start_process(&mut self) {
        *self = DriverNode {
            start_count: self.start_count + 1,
            replaced_directories: self.replaced_directories,
            preset_random_values: std::mem::take(&mut self.preset_random_values),
            unreported: std::mem::take(&mut self.unreported),
            ..DriverNode::default()
        };
    }

    /// Records that startup failed before the replica had a role. The random numbers of the process are not reported.
    pub(crate) fn fail_at_startup(&mut self) {
        self.status = ProcessStatus::FailedAtStartup;
        self.unreported.draws.clear();
    }

    pub(crate) fn on_clock_advanced(&mut self) {
        self.paused_by_fault |= self.status == ProcessStatus::Failed;
    }

    pub(crate) fn is_controller_paused(&self) -> bool {
        self.paused_by_command || self.paused_by_fault
    }

    pub(crate) fn stop_process(&mut self) {
        self.status = ProcessStatus::Healthy;
        (self.paused_by_command, self.paused_by_fault) = (false, false);
    }

    /// Records an exception that terminated the replica's thread.
    pub(crate) fn fail_raft_thread(&mut self, cause: &impl ToString) {
        self.unreported.calls.push(Call::Fault {
            fatal: true,
            message: "Unexpected error in raft IO thread".to_owned(),
            cause: cause.to_string(),
        });
        self.status = ProcessStatus::Failed;
    }

    /// `purpose` is `raft` for the replica's timeouts, or `placer` for the controller's placement of partitions.
    pub(crate) fn record_random_values(&mut self, purpose: &str, rng: &mut Draws) {
        let describe = |draw: Draw| format!("{purpose} {} {}", draw.bound, draw.value);
        self.unreported
            .draws
            .extend(rng.take_log().into_iter().map(describe));
    }

    pub(crate) fn record_callbacks(&mut self, recorder: CallRecorder) {
        for (mut call, handling) in recorder.callbacks {
            match handling {
                Handling::Handled(batches) => call.set_batches(batches),
                Handling::Queued(batches) => {
                    let index = self.unreported.calls.len();
                    self.unhandled_events.push_back((Some(index), batches));
                }
                Handling::Discarded => {}
            }
            self.unreported.calls.push(call);
        }
    }

    /// Stores the calls and the faults of a controller during one event. Its `survived_faults` are fatal faults that were only logged.
    pub(crate) fn record_controller_event(&mut self, recorder: CallRecorder, node: &Node) {
        let Some(controller) = node.controller() else {
            return;
        };
        let mut calls = recorder.calls;
        let faults = &controller.faults()[self.recorded_fault_count..];
        self.recorded_fault_count += faults.len();
        let fatal_faults = &controller.survived_faults()[self.recorded_fatal_count..];
        self.recorded_fatal_count += fatal_faults.len();
        // A fault is listed before the resignation that it causes.
        let resign_index = calls
            .iter()
            .position(|call| matches!(call, Call::Resign { .. }))
            .unwrap_or(calls.len());
        let non_fatal_calls = faults.iter().map(|fault| Call::Fault {
            fatal: false,
            message: fault.event.clone(),
            cause: fault.text.clone(),
        });
        // A `Renounce` fault can occur only after the resignation, so it is listed after it, with `remaining`.
        let (first, remaining) = match fatal_faults.split_first() {
            Some((first, rest)) if !matches!(first, FatalFault::Renounce(_)) => (Some(first), rest),
            _ => (None, fatal_faults),
        };
        let fatal_calls = first.into_iter().flat_map(fatal_fault_calls);
        calls.splice(
            resign_index..resign_index,
            non_fatal_calls.chain(fatal_calls),
        );
        // Kafka catches the remaining faults where they are thrown, so each is reported only once.
        calls.extend(remaining.iter().map(|fault| fault_call(fault, true)));
        if !fatal_faults.is_empty() {
            self.status = ProcessStatus::Failed;
        }
        self.record_read_batches(recorder.handled_event, fatal_faults.first());
        self.unreported.calls.extend(calls);
    }

    /// Records the batches that the controller read for an event: all of them, or those up to the batch that caused a fault.
    fn record_read_batches(&mut self, event: Option<EventKind>, fault: Option<&FatalFault>) {
        let Some(
            EventKind::HandleCommit
            | EventKind::HandleLoadSnapshot
            | EventKind::HandleLoadBootstrap
            | EventKind::HandleLeaderChange,
        ) = event
        else {
            return;
        };
        let max_base_offset = match fault {
            None | Some(FatalFault::Checkpoint { .. }) => i64::MAX,
            Some(
                FatalFault::CommittedRecord { base_offset, .. }
                | FatalFault::SnapshotRecord { base_offset, .. },
            ) => *base_offset,
            _ => -1,
        };
        if let Some((Some(index), mut batches)) = self.unhandled_events.pop_front() {
            batches.retain(|batch| batch.base <= max_base_offset);
            self.unreported.calls[index].set_batches(batches);
        }
    }

    /// Returns the state of the node, and clears its calls, results and random numbers, which are reported only once.
    pub(crate) fn take_state(
        &mut self,
        node: NodeId,
        process: Option<&Node>,
    ) -> (NodeState, NodeEvents) {
        let inbox = self.inbox.iter().map(|(id, _)| *id).collect();
        let state = NodeState {
            node: node.0,
            up: process.is_some() && self.status != ProcessStatus::Failed,
            replica: process
                .map(|process| ReplicaState::new(process, inbox, self.paused_by_command)),
        };
        for (index, _) in &mut self.unhandled_events {
            *index = None;
        }
        (state, std::mem::take(&mut self.unreported))
    }
}

/// The calls that report a fatal fault: the fault itself and, unless Kafka catches it where it is thrown, the resulting exception.
fn fatal_fault_calls(fault: &FatalFault) -> Vec<Call> {
    let was_caught = matches!(fault, FatalFault::Claim(_));
    let mut calls = vec![fault_call(fault, true)];
    calls.extend((!was_caught).then(|| fault_call(fault, false)));
    calls
}

pub(super) fn fault_call(fault: &impl ToString, fatal: bool) -> Call {
    Call::Fault {
        fatal,
        message: "the controller".to_owned(),
        cause: fault.to_string(),
    }
}

#[test]
fn a_restart_keeps_the_number_of_replaced_directories() {
    let mut node = DriverNode {
        replaced_directories: 1,
        ..DriverNode::default()
    };
    node.start_process();
    assert_eq!(node.replaced_directories, 1);
}

//! Tracks the cluster state from kraftsim's responses, so that the schedule generator can choose applicable commands.

use std::collections::BTreeMap;

use serde::Deserialize as _;
use serde_json::Value;

use crate::recorded::driver::{DriverResponse, MessageKind, NodeState, OperationResult};

/// The last state of every node, and the undelivered messages.
#[derive(Clone, Debug, Default)]
pub(super) struct ClusterView {
    pub states: BTreeMap<i32, NodeState>,
    pub in_flight: BTreeMap<u64, InFlight>,
    /// The epoch of the last successful registration of each broker.
    pub broker_epochs: BTreeMap<i32, i64>,
    /// The id of each created topic, by name.
    pub topics: BTreeMap<String, String>,
    /// The broker id of each pending registration, by operation id.
    registrations: BTreeMap<u64, i32>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct InFlight {
    pub from: i32,
    pub to: i32,
    /// The API version if the message is a request; `None` for a response.
    pub request_version: Option<i16>,
}

impl ClusterView {
    /// Updates the view from the response to `command`, and returns the parsed response.
    pub(super) fn observe(&mut self, command: &Value, response: &Value) -> DriverResponse {
        let response =
            DriverResponse::deserialize(response).expect("kraftsim answers in the driver's form");
        if let (Some("registerBroker"), Some(operation_id), Some(broker)) =
            (command["op"].as_str(), response.op, command["id"].as_i64())
        {
            self.registrations.insert(operation_id, broker as i32);
        }
        if matches!(command["cmd"].as_str(), Some("deliver" | "drop" | "fail"))
            && let Some(id) = command["id"].as_u64()
        {
            self.in_flight.remove(&id);
        }
        for sent in &response.sent {
            let message = InFlight {
                from: sent.from,
                to: sent.to,
                request_version: (sent.kind == MessageKind::Request).then_some(sent.version),
            };
            self.in_flight.insert(sent.id, message);
        }
        for id in response.consumed_messages() {
            self.in_flight.remove(&id);
        }
        for state in &response.changed {
            for operation in &state.ops {
                self.observe_result(operation);
            }
            self.states.insert(state.node, state.clone());
        }
        response
    }

    fn observe_result(&mut self, operation: &OperationResult) {
        let result = &operation.result;
        if let (Some(broker), Some(text)) =
            (self.registrations.remove(&operation.op), result.as_str())
        {
            let digits: String = text.chars().filter(char::is_ascii_digit).collect();
            self.broker_epochs
                .insert(broker, digits.parse().unwrap_or(-1));
        }
        for topic in result["topics"].as_array().into_iter().flatten() {
            if let (Some(name), Some(id), Some(0)) = (
                topic["name"].as_str(),
                topic["topicId"].as_str(),
                topic["errorCode"].as_i64(),
            ) {
                self.topics.insert(name.to_owned(), id.to_owned());
            }
        }
    }

    pub(super) fn state(&self, node: i32) -> NodeState {
        self.states.get(&node).cloned().unwrap_or(NodeState {
            epoch: -1,
            leader: -1,
            high_watermark: -1,
            log_end: -1,
            log_start: -1,
            next_poll_within: -1,
            ..NodeState::default()
        })
    }

    pub(super) fn last_epoch(&self, node: i32) -> i64 {
        self.state(node).last_epoch.map_or(-1, i64::from)
    }

    pub(super) fn is_up(&self, node: i32) -> bool {
        self.states.get(&node).is_some_and(|state| state.up)
    }

    pub(super) fn running_nodes(&self) -> Vec<i32> {
        self.running_where(|_| true)
    }

    pub(super) fn leaders(&self) -> Vec<i32> {
        self.running_where(|state| state.role.as_deref() == Some("Leader"))
    }

    pub(super) fn active_controllers(&self) -> Vec<i32> {
        self.running_where(|state| {
            state
                .controller
                .as_ref()
                .is_some_and(|controller| controller.active)
        })
    }

    pub(super) fn nodes_with_high_watermark(&self) -> Vec<i32> {
        self.running_where(|state| state.high_watermark > 0)
    }

    /// The nodes that had a fatal fault and have not received a `crash` command yet.
    pub(super) fn failed_nodes(&self) -> Vec<i32> {
        let has_failed = |state: &NodeState| !state.up && state.role.is_some();
        let failed = self.states.iter().filter(|(_, state)| has_failed(state));
        failed.map(|(node, _)| *node).collect()
    }

    /// The nodes that need a poll: they were woken up, or have unhandled messages.
    pub(super) fn busy_nodes(&self) -> Vec<i32> {
        self.running_where(|state| state.woken || !state.inbox.is_empty())
    }

    pub(super) fn running_where(&self, predicate: impl Fn(&NodeState) -> bool) -> Vec<i32> {
        let states = self.states.values();
        let matching = states.filter(|state| state.up && predicate(state));
        matching.map(|state| state.node).collect()
    }

    /// The milliseconds until each running node's next poll. Omits delays that are not positive, or are a minute or longer.
    pub(super) fn poll_delays(&self) -> Vec<i64> {
        let up = self.states.values().filter(|state| state.up);
        up.map(|state| state.next_poll_within)
            .filter(|wait| (1..60_000).contains(wait))
            .collect()
    }
}

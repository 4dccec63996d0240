//! Generates delayed deliveries and duplicate requests.

use std::collections::BTreeSet;

use serde_json::json;

use super::Generator;
use crate::recorded::driver::{DriverResponse, MessageKind, SentMessage};

const MAX_RECENT_REQUESTS: usize = 60;

/// The messages to deliver late, and the requests that can be duplicated.
#[derive(Clone, Debug, Default)]
pub(super) struct LateMessages {
    delayed_ids: BTreeSet<u64>,
    /// The most recent requests, oldest first.
    requests: Vec<SentMessage>,
}

impl LateMessages {
    pub(super) fn is_delayed(&self, id: u64) -> bool {
        self.delayed_ids.contains(&id)
    }

    pub(super) fn delay(&mut self, id: u64) {
        self.delayed_ids.insert(id);
    }

    pub(super) fn observe(&mut self, response: &DriverResponse) {
        let is_request = |sent: &&SentMessage| sent.kind == MessageKind::Request;
        let mut requests: Vec<SentMessage> =
            response.sent.iter().filter(is_request).cloned().collect();
        requests.retain(|sent| sent.api != "API_VERSIONS");
        self.requests.extend(requests);
        let excess = self.requests.len().saturating_sub(MAX_RECENT_REQUESTS);
        self.requests.drain(..excess);
    }
}

impl Generator {
    pub(super) fn deliver_late_or_duplicate(&mut self) {
        let in_flight = &self.view.in_flight;
        self.late
            .delayed_ids
            .retain(|id| in_flight.contains_key(id));
        let delayed: Vec<u64> = self.late.delayed_ids.iter().copied().collect();
        if let (Some(id), true) = (self.pick(&delayed), self.rng.chance(1, 2)) {
            self.late.delayed_ids.remove(&id);
            return self.execute(json!({ "cmd": "deliver", "id": id }));
        }
        self.send_duplicate();
    }

    /// Sends a recent request again, usually to the same node, as if a client had sent it. The response is ignored.
    fn send_duplicate(&mut self) {
        let count = self.late.requests.len();
        let window = if self.rng.chance(1, 2) { 8 } else { count };
        let requests = &self.late.requests[count.saturating_sub(window)..];
        let Some(sent) = self.rng.pick(requests).cloned() else {
            return;
        };
        let mut command = json!({
            "cmd": "request", "node": sent.to, "api": sent.api, "version": sent.version, "body": sent.body,
        });
        if self.rng.chance(1, 12) {
            command["node"] = self.random_node().into();
        }
        if self.rng.chance(1, 3) {
            self.execute(command.clone());
        }
        self.execute(command);
    }
}

//! Simulates the error that Kafka's network client reports for a lost request.

use node::{Payload, RequestId};
use raft::message::Errors;

use super::World;
use super::network_client::Timeouts;
use super::pending_message::Delivery;
use crate::Direction;

impl World {
    /// Makes the network client report an error for every lost raft request. By default, only voter additions and removals get one, and
    /// other requests wait for raft's request timeout.
    pub fn fail_all_lost_requests(&mut self) {
        self.clients.fails_all_requests = true;
    }

    /// Schedules the error that the sender of a lost request gets from its own network client.
    pub(super) fn on_request_lost(
        &mut self,
        direction: Direction,
        payload: &Payload,
        request: RequestId,
    ) {
        let Some(machine) = self
            .machine(direction.from)
            .filter(|_| self.clients.reports_loss_of(payload))
        else {
            return;
        };
        let timeouts = Timeouts::from_config(machine.started_config().server());
        let sender_rules = machine.rules.clone();
        let mut rng = self
            .root_rng
            .fork(&format!("network client {}", self.messages_sent));
        let at = self
            .clients
            .record_loss(direction, self.now, timeouts, &mut rng);
        let connection = self.in_flight.open(direction, request);
        let content = Delivery::Failed(request, Errors::BROKER_NOT_AVAILABLE);
        self.schedule_arrival(at, direction.reversed(), connection, sender_rules, content);
    }
}

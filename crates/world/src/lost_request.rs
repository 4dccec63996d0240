//! Reports a lost raft request to its sender in an environment without connections, at the time when Kafka's network client would.
//!
//! The request in flight times out and closes the connection. During the reconnect backoff, requests fail at once. Later requests
//! wait until the request or the connection setup times out. `KafkaRaftClient` sees each failure as `BROKER_NOT_AVAILABLE`.

use node::{Channel, Payload, RequestId};

use super::World;
use crate::Direction;
use crate::timeouts::Timeouts;

impl World {
    /// Makes the network client report an error for every lost raft request. By default, only voter additions and removals get one, and
    /// other requests wait for raft's request timeout.
    pub fn fail_all_lost_requests(&mut self) {
        self.lost_requests.fails_all_requests = true;
    }

    /// Schedules the error that the sender of a lost request gets from its own network client.
    pub(super) fn on_request_lost(
        &mut self,
        direction: Direction,
        payload: &Payload,
        request: RequestId,
    ) {
        let sender = self.machine(direction.from);
        let Some(sender) = sender.filter(|_| self.lost_requests.reports_loss_of(payload)) else {
            return;
        };
        let timeouts = Timeouts::of(Channel::Raft, sender.started_config().server());
        let connection = self.in_flight.open(direction, request);
        let mut rng = (self.root_rng).fork(&format!("network client {}", self.messages_sent));
        let at = (self.lost_requests).record_loss(direction, self.now, timeouts, &mut rng);
        self.fail_request_at(at, connection);
    }
}

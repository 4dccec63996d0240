//! Simulates the error that Kafka's network client reports for a lost request.

use determinism::{Rng, Time};
use node::{Connection, Payload, RequestId};
use raft::message::Errors;
use records::NodeId;

use super::World;
use super::in_flight::PendingRequest;
use super::network_client::{DETECTION_DELAY, Timeouts};
use super::pending_message::Delivery;
use crate::Direction;

/// The longest time for which a node waits for the active controller's response.
const CONTROLLER_CHANNEL_TIMEOUT: Time = Time::from_secs(5);
/// The default of the admin client's `request.timeout.ms`.
const ADMIN_REQUEST_TIMEOUT: Time = Time::from_secs(30);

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
        if self.clients.reports_loss_of(payload) && self.by_id.contains_key(&direction.from) {
            let connection = self.in_flight.open_at(self.now, direction, request);
            self.time_out(connection);
        }
    }

    /// Opens the connection of a request.
    pub(super) fn open_connection(
        &mut self,
        direction: Direction,
        request: RequestId,
    ) -> Connection {
        if self.environment.has_tcp {
            self.in_flight.open_at(self.now, direction, request)
        } else {
            self.in_flight.open(direction, request)
        }
    }

    /// Schedules the failure of a request at its timeout. A response that arrives before that closes the connection first.
    pub(super) fn time_out(&mut self, connection: Connection) {
        let Some(pending) = self.in_flight.get(connection) else {
            return;
        };
        let PendingRequest {
            direction,
            request,
            sent_at,
        } = pending;
        let at = match (self.machine(direction.from), request) {
            (Some(machine), RequestId::Raft(_)) => {
                let timeouts = Timeouts::from_config(machine.started_config().server());
                let mut rng = client_rng(&self.root_rng, self.messages_sent);
                self.clients
                    .record_loss(direction, sent_at, timeouts, &mut rng)
            }
            (Some(_), _) => sent_at + CONTROLLER_CHANNEL_TIMEOUT,
            (None, _) => sent_at + ADMIN_REQUEST_TIMEOUT,
        };
        self.schedule_failure(at.max(self.now), direction, request, connection);
    }

    /// Fails a raft request without sending it, if its client is in the backoff after a lost connection. Returns whether it is.
    pub(super) fn fail_during_backoff(&mut self, direction: Direction, request: RequestId) -> bool {
        let fails = self.environment.has_tcp
            && matches!(request, RequestId::Raft(_))
            && self.clients.is_backing_off(direction, self.now);
        if fails {
            let connection = self.open_connection(direction, request);
            self.schedule_failure(self.now + DETECTION_DELAY, direction, request, connection);
        }
        fails
    }

    /// Begins or lengthens the backoff of raft's network client, if this failure is a lost connection.
    pub(super) fn begin_backoff(
        &mut self,
        direction: Direction,
        request: RequestId,
        error: Errors,
    ) {
        if self.environment.has_tcp
            && matches!(request, RequestId::Raft(_))
            && error == Errors::BROKER_NOT_AVAILABLE
        {
            let rng = || client_rng(&self.root_rng, self.messages_sent);
            self.clients.on_disconnect(direction, self.now, rng);
        }
    }

    /// Whether this node's host will refuse a connection, so that the sender's backoff grows.
    pub(super) fn will_refuse(&self, id: NodeId) -> bool {
        self.environment.has_tcp
            && self
                .machine(id)
                .is_some_and(|machine| machine.process().is_none())
    }

    fn schedule_failure(
        &mut self,
        at: Time,
        direction: Direction,
        request: RequestId,
        connection: Connection,
    ) {
        let Some(machine) = self.machine(direction.from).or(self.machine(direction.to)) else {
            return;
        };
        let rules = machine.rules.clone();
        let content = Delivery::Failed(request, Errors::BROKER_NOT_AVAILABLE);
        self.schedule_arrival(at, direction.reversed(), connection, rules, content);
    }
}

fn client_rng(root_rng: &Rng, messages_sent: u64) -> Rng {
    root_rng.fork(&format!("network client {messages_sent}"))
}

//! TCP: a message that meets a cut or a host without power is sent again, until its request times out.

use determinism::Time;
use node::Destination;

use super::World;
use super::event::Event;
use super::pending_message::{Outgoing, Retransmission};
use super::scheduler::Order;
use super::trace::TraceEvent;
use crate::{Direction, LinkState};

/// Linux's smallest retransmission timeout, which applies in a fast network. It doubles with each attempt, so a message is sent
/// again after 200, 600 and 1,400 ms. Kafka's connections showed no earlier tail loss probe (`docs/validation.md`).
const MIN_TIMEOUT: Time = Time::from_millis(200);

impl World {
    /// Whether nothing gets through in this direction, and nothing tells the sender so.
    pub(super) fn is_silent(&self, direction: Direction) -> bool {
        let lacks_power = |id| {
            self.machine(id)
                .is_some_and(|machine| machine.disk.has_lost_power())
        };
        self.network.state(direction) == LinkState::Cut
            || self.environment.has_tcp
                && (lacks_power(direction.from) || lacks_power(direction.to))
    }

    fn starts_of_both_ends(&self, direction: Direction) -> u32 {
        let ends = [direction.from, direction.to].into_iter();
        ends.filter_map(|id| Some(self.machine(id)?.starts)).sum()
    }

    /// Handles the first attempt of a message in a silent direction.
    pub(super) fn begin_retransmission(&mut self, message: Outgoing) {
        let connection = match (&message.destination, message.payload.request_id()) {
            (Destination::Answer { connection, .. }, _) => *connection,
            (_, Some(request)) => self.open_connection(message.direction, request),
            _ => return,
        };
        self.time_out(connection);
        self.await_retransmission(Retransmission {
            starts: self.starts_of_both_ends(message.direction),
            message,
            connection,
            first_sent_at: self.now,
        });
    }

    fn await_retransmission(&mut self, retransmission: Retransmission) {
        let Outgoing {
            direction, payload, ..
        } = &retransmission.message;
        let (to, kind) = (direction.to, payload.kind());
        self.network
            .count_silent_attempt(*direction, kind, payload.subkind());
        self.trace.record_message(
            self.now,
            direction.from,
            TraceEvent::Lost { to, kind },
            payload,
        );
        let at = self.now + MIN_TIMEOUT + self.now.since(retransmission.first_sent_at);
        let machine = self.by_id.get(&direction.from).copied();
        let key = self.retransmissions.insert(retransmission);
        self.scheduler
            .schedule(at, Order::Random, Event::Retransmit { machine, key });
    }

    pub(super) fn retransmit(&mut self, key: u32) {
        let retransmission = self.retransmissions.remove(key);
        let (direction, connection) = (retransmission.message.direction, retransmission.connection);
        let Some(pending) = self.in_flight.get(connection) else {
            return;
        };
        if self.is_silent(direction) {
            return self.await_retransmission(retransmission);
        }
        self.clients.on_delivery(pending.direction);
        if self.starts_of_both_ends(direction) == retransmission.starts {
            self.put_on_link(retransmission.message, Some(connection));
        } else {
            // A new process does not know the connection, so its host resets it.
            let Direction { from, to } = pending.direction;
            self.notify_disconnected(to, from, pending.request, connection);
        }
    }
}

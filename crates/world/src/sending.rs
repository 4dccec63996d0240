use std::sync::Arc;

use determinism::Time;
use node::{AddressMatch, Connection, Destination, Payload};
use protocol::transit;
use raft::Address;
use raft::message::Errors;
use records::NodeId;
use releases::Rules;

use super::activity::is_follower_request;
use super::event::Event;
use super::in_flight::PendingRequest;
use super::machine::Machine;
use super::pending_message::{Delivery, Envelope};
use super::scheduler::{Order, Scheduler};
use super::trace::TraceEvent;
use super::{ADMINISTRATOR, World};
use crate::{Direction, DnsResult, SendOutcome};

impl World {
    pub(super) fn send_all(&mut self, index: u16) {
        loop {
            let machine = &mut self.machines[index];
            let from = machine.id;
            let Some((destination, payload)) = machine.next_message(self.now) else {
                return;
            };
            machine.sent_requests.on_send(self.now, &payload);
            if let Payload::Features { number, .. } = payload {
                machine.reported_kraft_version =
                    machine.process().map(|node| (number, node.kraft_version()));
            }
            let sender_rules = machine.startup_settings.1.clone();
            self.send(from, sender_rules, destination, payload);
        }
    }

    pub(super) fn send(
        &mut self,
        from: NodeId,
        sender_rules: Arc<Rules>,
        destination: Destination,
        payload: Payload,
    ) {
        self.messages_sent += 1;
        self.controller_traffic
            .on_send(from, &destination, &payload);
        match self.scheduler {
            Scheduler::Seeded(_) if self.environment.has_tcp && from != ADMINISTRATOR => {
                match (&destination, payload.request_id()) {
                    (
                        Destination::Answer {
                            node: ADMINISTRATOR,
                            ..
                        },
                        _,
                    ) => self.transmit(from, sender_rules, &destination, payload),
                    (Destination::Answer { connection, .. }, _) => {
                        self.respond(*connection, sender_rules, payload);
                    }
                    (_, Some(request)) => {
                        self.submit(from, sender_rules, destination, (request, payload));
                    }
                    (_, None) => {}
                }
            }
            Scheduler::Seeded(_) => self.transmit(from, sender_rules, &destination, payload),
            Scheduler::Manual(_) => {
                self.queue_for_manual_delivery(from, sender_rules, destination, payload);
            }
        }
    }

    /// Sends a message that needs no connection: one of the admin client, or any in an environment without TCP.
    fn transmit(
        &mut self,
        from: NodeId,
        sender_rules: Arc<Rules>,
        destination: &Destination,
        payload: Payload,
    ) {
        // If there is no receiver, the connection failure travels over the sender's link to itself.
        let receiver = self.find_receiver(destination);
        let mut direction = Direction {
            from,
            to: receiver.unwrap_or(from),
        };
        if let Some(request) = payload.request_id() {
            match self.network.look_up(direction) {
                DnsResult::Machine(to) if receiver.is_some() => direction.to = to,
                _ => {
                    let connection = self.in_flight.open(direction, request);
                    return self.notify_disconnected(direction.to, from, request, connection);
                }
            }
        }
        let (to, outcome) = (
            direction.to,
            self.send_on_link(direction, &sender_rules, &payload),
        );
        // `Answer` addresses a response. `Stranded` means that the connection breaks while the message is in flight.
        let connection = match (destination, payload.request_id(), outcome) {
            (Destination::Answer { connection, .. }, _, SendOutcome::Arrives(_)) => *connection,
            (Destination::Answer { connection, .. }, _, SendOutcome::Lost) => {
                self.in_flight.close(*connection);
                return;
            }
            (Destination::Answer { connection, .. }, _, SendOutcome::Stranded(_)) => {
                if let Some(request) = payload.in_reply_to() {
                    self.notify_disconnected(from, to, request, *connection);
                }
                return;
            }
            (_, Some(request), SendOutcome::Lost) => {
                return self.on_request_lost(direction, &payload, request);
            }
            (_, Some(request), SendOutcome::Arrives(_) | SendOutcome::Stranded(_)) => {
                self.lost_requests.on_delivery(direction);
                let connection = self.in_flight.open(direction, request);
                if let Some(error) = self.rejection(direction, destination) {
                    self.notify_failed(direction.reversed(), request, connection, error);
                    return;
                }
                // The request is still delivered, although its connection breaks.
                if matches!(outcome, SendOutcome::Stranded(_)) {
                    self.notify_disconnected(to, from, request, connection);
                }
                connection
            }
            _ => return,
        };
        if let SendOutcome::Arrives(at) | SendOutcome::Stranded(at) = outcome {
            let content = Delivery::Message(payload);
            self.schedule_arrival(
                at,
                Envelope::new(direction, connection, sender_rules, content),
            );
        }
    }

    /// Decides and traces the fate of a message.
    pub(super) fn send_on_link(
        &mut self,
        direction: Direction,
        sender_rules: &Rules,
        payload: &Payload,
    ) -> SendOutcome {
        let size = self.throttled_size(direction, sender_rules, payload);
        let sent_at = self.now + self.disk_latency;
        let kinds: &[_] = match payload.subkind() {
            Some(subkind) => &[payload.kind(), subkind],
            None => &[payload.kind()],
        };
        // A socket has one request in flight, which keeps its messages in order.
        let has_socket =
            self.environment.has_tcp && ![direction.from, direction.to].contains(&ADMINISTRATOR);
        let mut outcome = if has_socket {
            self.network.send_unordered(sent_at, direction, kinds, size)
        } else {
            self.network.send(sent_at, direction, kinds, size)
        };
        if let SendOutcome::Arrives(at) = &mut outcome {
            *at += self.busy_loop_delay(direction.from, payload);
        }
        let (to, kind) = (direction.to, payload.kind());
        let event = match outcome {
            SendOutcome::Lost | SendOutcome::Stranded(Time::MAX) => TraceEvent::Lost { to, kind },
            SendOutcome::Arrives(arrives) | SendOutcome::Stranded(arrives) => {
                TraceEvent::Sent { to, kind, arrives }
            }
        };
        self.trace
            .record_message(self.now, direction.from, event, payload);
        outcome
    }

    fn busy_loop_delay(&mut self, from: NodeId, payload: &Payload) -> Time {
        let (now, environment) = (self.now, self.environment);
        if environment.busy_loop_period == Time::ZERO || !is_follower_request(payload) {
            return Time::ZERO;
        }
        self.machine_mut(from).map_or(Time::ZERO, |machine| {
            let disk_operations = machine.disk.operations();
            machine.busy_loop.delay(now, disk_operations, &environment)
        })
    }

    /// The size of a message, or 0 if its link has no bandwidth limit.
    fn throttled_size(&self, direction: Direction, sender_rules: &Rules, payload: &Payload) -> u64 {
        if !self.network.is_limited(direction) {
            return 0;
        }
        let receiver = self.machine(direction.to).map(Machine::rules);
        transit::size(payload, sender_rules, receiver.unwrap_or(sender_rules))
    }

    /// Lets a request fail at this time, unless its response arrives first.
    pub(super) fn fail_request_at(&mut self, at: Time, connection: Connection) {
        let Some(PendingRequest {
            direction, request, ..
        }) = self.in_flight.get(connection)
        else {
            return;
        };
        if let Some(machine) = self.machine(direction.from).or(self.machine(direction.to)) {
            let content = Delivery::Failed(request, Errors::BROKER_NOT_AVAILABLE);
            let envelope = Envelope::new(
                direction.reversed(),
                connection,
                machine.rules.clone(),
                content,
            );
            self.schedule_arrival(at, envelope);
        }
    }

    pub(super) fn schedule_arrival(&mut self, at: Time, envelope: Envelope) {
        let direction = envelope.direction;
        let message = self.messages.insert(envelope);
        let event = if direction.to == ADMINISTRATOR {
            Event::AdminResponse { message }
        } else {
            let machine = self.by_id[&direction.to];
            Event::Arrive { machine, message }
        };
        self.scheduler.schedule(at, Order::Random, event);
    }

    pub(super) fn find_receiver(&self, destination: &Destination) -> Option<NodeId> {
        match destination {
            Destination::Node(id) | Destination::Answer { node: id, .. } => {
                (*id == ADMINISTRATOR || self.by_id.contains_key(id)).then_some(*id)
            }
            Destination::Address { address, expected } => self.node_at_address(address, *expected),
        }
    }

    /// Resolves an address. Prefers a node configured with that exact address, then the node that the sender `expected` if it listens
    /// on the port, and then a wildcard listener on the port: that of the machine that had this name as a voter, or the only one.
    pub fn node_at_address(&self, address: &Address, expected: Option<NodeId>) -> Option<NodeId> {
        let matching_nodes = |match_kind: AddressMatch| {
            self.machines()
                .filter(move |machine| machine.match_address(address) == match_kind)
                .map(|machine| machine.id)
        };
        let mut exact_matches = matching_nodes(AddressMatch::Exact);
        if let Some(first) = exact_matches.next() {
            // A listener that is bound to the address takes precedence over an entry in the voter list.
            let is_bound = |id: &NodeId| {
                let mut listeners = self
                    .machine(*id)
                    .into_iter()
                    .flat_map(|machine| machine.config().server().controller_listeners());
                listeners.any(|listener| {
                    listener.host.as_deref() == Some(&*address.host)
                        && listener.port == i32::from(address.port)
                })
            };
            let bound = exact_matches.find(is_bound).filter(|_| !is_bound(&first));
            return bound.or(Some(first));
        }
        let machine = expected.and_then(|id| self.machine(id));
        if let Some(machine) =
            machine.filter(|machine| machine.match_address(address) != AddressMatch::No)
        {
            return Some(machine.id);
        }
        let had_name = |id: &NodeId| {
            let machine = self.machine(*id);
            machine.is_some_and(|machine| machine.former_host.as_deref() == Some(&*address.host))
        };
        let mut wildcard_matches = matching_nodes(AddressMatch::AnyHostAtPort);
        let named = matching_nodes(AddressMatch::AnyHostAtPort).find(had_name);
        named.or(wildcard_matches
            .next()
            .filter(|_| wildcard_matches.next().is_none()))
    }
}

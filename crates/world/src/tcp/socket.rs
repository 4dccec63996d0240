//! Linux's TCP with its default settings: what is written to a socket is sent again until it gets through.
//!
//! Sources: RFC 9293; Linux's `ip-sysctl.rst`.

use std::sync::Arc;

use determinism::Time;
use node::{Connection, Payload};
use releases::Rules;

use crate::event::Event;
use crate::pending_message::{Delivery, Envelope};
use crate::scheduler::Order;
use crate::segment::{Content, Segment};
use crate::socket::{Signal, Socket};
use crate::{Direction, LinkState, Machine, SendOutcome, TraceEvent, World};

/// `tcp_retries2`, and `tcp_orphan_retries` for a socket that its process has closed.
const MAX_RETRIES: u32 = 15;
const MAX_ORPHAN_RETRIES: u32 = 8;

fn is_for_server(content: &Delivery) -> bool {
    match content {
        Delivery::Message(payload) => payload.request_id().is_some(),
        Delivery::Signal(signal) => *signal == Signal::VersionsRequest,
        Delivery::Failed(..) => false,
    }
}

impl World {
    /// Whether nothing gets through in this direction, and nothing tells the sender so.
    pub(crate) fn is_silent(&self, direction: Direction) -> bool {
        let lacks_power = |id| {
            self.machine(id)
                .is_some_and(|machine| machine.disk.has_lost_power())
        };
        self.network.state(direction) == LinkState::Cut
            || self.environment.has_tcp
                && (lacks_power(direction.from) || lacks_power(direction.to))
    }

    fn sender(&self, direction: Direction) -> &Machine {
        &self.machines[self.by_id[&direction.from]]
    }

    pub(super) fn signal(&mut self, socket: Socket, direction: Direction, signal: Signal) {
        let rules = self.sender(direction).rules.clone();
        let content = Content::Data(Delivery::Signal(signal), Connection::default(), rules);
        self.write(socket, direction, content);
    }

    pub(super) fn write(&mut self, socket: Socket, direction: Direction, content: Content) {
        let sender = self.sender(direction);
        if !sender.disk.has_lost_power() {
            let power_losses = sender.power_losses;
            self.transmit_segment(Segment {
                socket,
                direction,
                content,
                retries: 0,
                power_losses,
            });
        }
    }

    pub(crate) fn retransmit(&mut self, key: u32) {
        let mut segment = self.retransmissions.remove(key);
        segment.retries += 1;
        let is_open = self.clients.owner(segment.socket).is_some();
        let max_retries = match &segment.content {
            Content::Data(Delivery::Signal(Signal::Reset), ..) if is_open => MAX_ORPHAN_RETRIES,
            _ if is_open => MAX_RETRIES,
            // Kafka sets no linger time, so closing a socket discards nothing (`4.4:clients/…/network/Selector.java`).
            Content::Data(request @ Delivery::Message(_), ..) if is_for_server(request) => {
                MAX_ORPHAN_RETRIES
            }
            _ => 0,
        };
        if segment.retries <= max_retries
            && self.sender(segment.direction).power_losses == segment.power_losses
        {
            self.transmit_segment(segment);
        }
    }

    /// Whether this many packets get through. `payload` is the message that they carry.
    fn passes(&mut self, direction: Direction, packets: u32, payload: Option<&Payload>) -> bool {
        if !self.is_silent(direction) && !self.network.loses_one_of(direction, packets) {
            return true;
        }
        let kinds = payload.map(|payload| (payload.kind(), payload.subkind()));
        self.network.count_silent_attempt(direction, kinds);
        if let Some(payload) = payload {
            let (to, kind) = (direction.to, payload.kind());
            (self.trace).record_message(
                self.now,
                direction.from,
                TraceEvent::Lost { to, kind },
                payload,
            );
        }
        false
    }

    fn transmit_segment(&mut self, segment: Segment) {
        let (socket, direction) = (segment.socket, segment.direction);
        let packets = if segment.retries == 0 {
            segment.write_count()
        } else {
            1
        };
        let needs_both = matches!(segment.content, Content::Syn);
        if !self.passes(direction, packets, segment.payload())
            || needs_both && !self.passes(direction.reversed(), 1, None)
        {
            self.hold_up(socket);
            let at = self.now + segment.timeout(self.network.round_trip(direction));
            let key = self.retransmissions.insert(segment);
            return self
                .scheduler
                .schedule(at, Order::Random, Event::Retransmit(key));
        }
        match segment.content {
            Content::Syn => self.answer_syn(socket),
            Content::Data(Delivery::Message(payload), connection, rules) => {
                self.send_message(socket, direction, (payload, connection, rules));
            }
            Content::Data(content, connection, rules) => {
                let at = self.network.send_packet(self.now, direction);
                self.deliver_at(at, socket, direction, (content, connection, rules));
            }
        }
    }

    fn hold_up(&mut self, socket: Socket) {
        if let Some(client) = self.clients.owner(socket) {
            client.is_held_up = true;
        }
    }

    /// The kernel answers, also for a process that is paused.
    fn answer_syn(&mut self, mut socket: Socket) {
        let back = socket.direction.reversed();
        let received_at = self.network.send_packet(self.now, socket.direction);
        let at = self.network.send_packet(received_at, back);
        let server = self.sender(back);
        let signal = if server.is_listening(received_at) {
            Signal::Accepted
        } else {
            Signal::Reset
        };
        socket.server = server.starts;
        let content = (
            Delivery::Signal(signal),
            Connection::default(),
            server.rules.clone(),
        );
        self.deliver_at(at, socket, back, content);
    }

    /// Puts a message on its link, where a rule can still drop, delay or strand it.
    fn send_message(
        &mut self,
        socket: Socket,
        direction: Direction,
        (payload, connection, rules): (Payload, Connection, Arc<Rules>),
    ) {
        let at = match self.send_on_link(direction, &rules, &payload) {
            SendOutcome::Arrives(at) => at,
            SendOutcome::Lost => return self.hold_up(socket),
            SendOutcome::Stranded(at) => {
                self.signal(socket, socket.direction.reversed(), Signal::Reset);
                if payload.request_id().is_none() || at == Time::MAX {
                    return;
                }
                at
            }
        };
        self.deliver_at(
            at,
            socket,
            direction,
            (Delivery::Message(payload), connection, rules),
        );
    }

    fn deliver_at(
        &mut self,
        mut at: Time,
        socket: Socket,
        direction: Direction,
        (content, connection, sender_rules): (Delivery, Connection, Arc<Rules>),
    ) {
        if !is_for_server(&content)
            && let Some(client) = self.clients.owner(socket)
        {
            at = at.max(client.last_arrival + Time::from_micros(1));
            client.last_arrival = at;
        }
        let envelope = Envelope {
            direction,
            connection,
            sender_rules,
            version: None,
            socket: Some(socket),
            content,
        };
        self.schedule_arrival(at, envelope);
    }

    /// Handles the arrival of `content` at one end of a socket. Returns whether the process gets it.
    pub(crate) fn read(&mut self, socket: Socket, content: &Delivery) -> bool {
        let signal = match content {
            Delivery::Signal(signal) => Some(*signal),
            _ => None,
        };
        if !is_for_server(content) {
            return self.on_client_input(socket, signal) && signal.is_none();
        }
        let back = socket.direction.reversed();
        let server = self.sender(back);
        if !server.is_listening(self.now) || server.starts != socket.server {
            self.signal(socket, back, Signal::Reset);
            return false;
        }
        if signal.is_some() {
            self.signal(socket, back, Signal::VersionsResponse);
        }
        signal.is_none()
    }
}

//! Linux's TCP with its default settings: what is written to a socket is sent again until it gets through.
//!
//! Sources: RFC 9293; RFC 8985, section 7; `tcp_schedule_loss_probe` in Linux's `net/ipv4/tcp_output.c`; `ip-sysctl.rst`.

use std::sync::Arc;

use determinism::Time;
use node::{Connection, Payload};
use raft::message::Response;
use releases::Rules;

use crate::event::Event;
use crate::pending_message::{Delivery, Envelope};
use crate::scheduler::Order;
use crate::{Direction, LinkState, Machine, SendOutcome, TraceEvent, World};

/// The retransmission timeout beyond the round trip: the minimum of 200 ms, and the granularity of the kernel's timers.
const MIN_TIMEOUT: Time = Time::from_millis(207);
const MAX_TIMEOUT: Time = Time::from_secs(120);
/// The time until the tail loss probe beyond two round trips, if several segments are in flight.
const PROBE_DELAY: Time = Time::from_millis(8);
/// A SYN is sent again after one second this often, before its timeout begins to double (`tcp_syn_linear_timeouts`).
const LINEAR_SYN_TIMEOUTS: u32 = 4;
/// `tcp_retries2`, and `tcp_orphan_retries` for a socket that its process has closed.
const MAX_RETRIES: u32 = 15;
const MAX_ORPHAN_RETRIES: u32 = 8;

/// One connection of a network client.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Socket {
    pub(super) client: u32,
    /// It counts the client's connections.
    pub(super) number: u32,
    /// From the client to the server.
    pub(super) direction: Direction,
    /// The process that has accepted it, by the number of its start.
    pub(super) server: u32,
}

/// What a connection carries besides the messages of processes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Signal {
    Accepted,
    /// The network client's own `ApiVersions` request. Only a process that runs can answer it.
    VersionsRequest,
    VersionsResponse,
    /// The server has closed the connection, does not know it, or does not listen.
    Reset,
}

#[derive(Clone, Debug)]
pub(super) enum Content {
    Syn,
    Data(Delivery, Connection, Arc<Rules>),
}

/// What a host has yet to get through.
#[derive(Clone, Debug)]
pub(crate) struct Segment {
    socket: Socket,
    pub(crate) direction: Direction,
    content: Content,
    retries: u32,
    /// The sender's power losses so far. With the next one, it forgets the segment.
    power_losses: u32,
}

impl Segment {
    pub(crate) fn payload(&self) -> Option<&Payload> {
        match &self.content {
            Content::Data(Delivery::Message(payload), ..) => Some(payload),
            _ => None,
        }
    }

    /// Kafka writes the records of a response apart from the bytes before and after them (`4.4:clients/…/protocol/SendBuilder.java`).
    fn write_count(&self) -> u32 {
        let has_records = match self.payload() {
            Some(Payload::RaftResponse { response, .. }) => match response {
                Response::Fetch(fetch) => {
                    fetch.partition.iter().any(|part| !part.records.is_empty())
                }
                Response::FetchSnapshot(_) => true,
                _ => false,
            },
            _ => false,
        };
        if has_records { 3 } else { 1 }
    }

    /// The time from the latest attempt to the next. The first retry of data is the tail loss probe, which starts the timer again.
    fn timeout(&self, round_trip: Time) -> Time {
        let doubled = |time: Time, times: u32| Time::from_micros(time.as_micros() << times.min(10));
        let timeout = match (&self.content, self.retries) {
            (Content::Syn, retries) => doubled(
                Time::from_secs(1),
                retries.saturating_sub(LINEAR_SYN_TIMEOUTS),
            ),
            (_, 0) if self.write_count() > 1 => PROBE_DELAY + round_trip + round_trip,
            (_, retries) => doubled(MIN_TIMEOUT + round_trip, retries.saturating_sub(1)),
        };
        timeout.min(MAX_TIMEOUT)
    }
}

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
        &self.machines[usize::from(self.by_id[&direction.from])]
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

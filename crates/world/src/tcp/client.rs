//! Kafka's network client: how it connects, sends, and times out.
//!
//! Sources: `4.4:clients/…/NetworkClient.java`, `clients/…/ClusterConnectionStates.java`, `server-common/…/InterBrokerSendThread.java`.

use std::collections::VecDeque;
use std::sync::Arc;

use determinism::Time;
use node::{Channel, Connection, Destination, Payload, RequestId};
use raft::message::Errors;
use records::NodeId;
use releases::Rules;

use crate::clients::{Client, Key, State, Unsent};
use crate::event::Event;
use crate::pending_message::Delivery;
use crate::scheduler::Order;
use crate::segment::Content;
use crate::socket::{Disconnection, Signal, Socket};
use crate::timeouts::{DETECTION_DELAY, Timeouts};
use crate::{Direction, DnsResult, TraceEvent, World};

impl World {
    /// Hands a server's request to the network client of its channel.
    pub(crate) fn submit(
        &mut self,
        node: NodeId,
        rules: Arc<Rules>,
        destination: Destination,
        (request, payload): (RequestId, Payload),
    ) {
        let key = Key {
            node,
            channel: Channel::of(&payload),
            peer: self.find_receiver(&destination),
            expected: match destination {
                Destination::Address { expected, .. } => expected,
                Destination::Node(id) | Destination::Answer { node: id, .. } => Some(id),
            },
        };
        let (index, now) = (self.client_for(key), self.now);
        let direction = Direction {
            from: node,
            to: key.peer.unwrap_or(node),
        };
        let connection = self.in_flight.open_for(Some(index), direction, request);
        let client = self.clients.get_mut(index);
        match client.state {
            State::Disconnected { retry_at } if now < retry_at => {
                return self.fail_request_at(now + DETECTION_DELAY, connection);
            }
            State::Idle { since } if now.since(since) > client.timeouts.idle => client.close(now),
            _ => {}
        }
        let needs_connection = matches!(client.state, State::Disconnected { .. });
        if needs_connection {
            // The process may have been restarted with another configuration.
            self.clients.get_mut(index).timeouts = self.timeouts_of(key);
        }
        let client = self.clients.get_mut(index);
        client.unsent.push_back(Unsent {
            connection,
            destination,
            rules,
            payload,
            expires_at: now + client.timeouts.request + DETECTION_DELAY,
        });
        if needs_connection {
            self.connect(index);
        }
        self.proceed(index);
    }

    fn timeouts_of(&self, key: Key) -> Timeouts {
        let machine = &self.machines[self.by_id[&key.node]];
        Timeouts::of(key.channel, machine.started_config().server())
    }

    fn client_for(&mut self, key: Key) -> u32 {
        if let Some(index) = self.clients.indexes.get(&key) {
            return *index;
        }
        let index = self.clients.all.len() as u32;
        let client = Client {
            key,
            timeouts: self.timeouts_of(key),
            state: State::Disconnected {
                retry_at: Time::ZERO,
            },
            socket: Socket {
                client: index,
                number: 0,
                direction: Direction {
                    from: key.node,
                    to: key.peer.unwrap_or(key.node),
                },
                server: 0,
            },
            unsent: VecDeque::new(),
            failed_attempts: 0,
            failed_handshakes: 0,
            timer_at: Time::MAX,
            is_held_up: false,
            last_arrival: Time::ZERO,
        };
        self.clients.all.push(client);
        self.clients.indexes.insert(key, index);
        index
    }

    fn connect(&mut self, index: u32) {
        let client = self.clients.get_mut(index);
        let limit = (client.timeouts.setup).after(client.failed_handshakes, &mut self.tcp_rng);
        client.state = State::Connecting {
            until: self.now + limit + DETECTION_DELAY,
        };
        let from = client.key.node;
        match client
            .key
            .peer
            .map(|to| self.network.look_up(Direction { from, to }))
        {
            Some(DnsResult::Machine(to)) => {
                client.socket.direction.to = to;
                let socket = client.socket;
                self.write(socket, socket.direction, Content::Syn);
            }
            _ => self.disconnect(index, Disconnection::Unresolved),
        }
    }

    /// Sends the next request if the connection is free, and makes sure that the next timeout is noticed.
    fn proceed(&mut self, index: u32) {
        let (client, now) = (self.clients.get_mut(index), self.now);
        if matches!(client.state, State::Idle { .. })
            && let Some(unsent) = client.unsent.pop_front()
        {
            client.state = State::Awaiting {
                request: Some(unsent.connection),
                until: now + client.timeouts.request + DETECTION_DELAY,
            };
            let socket = client.socket;
            self.write_request(socket, unsent);
        }
        let client = self.clients.get_mut(index);
        // After a pause, the responses that have arrived come before the timeouts.
        let at = client.deadline().max(now + Time::from_micros(1));
        if at < client.timer_at {
            client.timer_at = at;
            self.scheduler
                .schedule(at, Order::Random, Event::ClientTimer(index));
        }
    }

    fn write_request(&mut self, socket: Socket, unsent: Unsent) {
        let Unsent {
            connection,
            destination,
            rules,
            payload,
            ..
        } = unsent;
        let back = socket.direction.reversed();
        match self
            .rejection(socket.direction, &destination)
            .zip(payload.request_id())
        {
            None => {
                let request = Content::Data(Delivery::Message(payload), connection, rules);
                self.write(socket, socket.direction, request);
            }
            Some((Errors::BROKER_NOT_AVAILABLE, _)) => self.signal(socket, back, Signal::Reset),
            Some((error, request)) => {
                let refusal = Content::Data(Delivery::Failed(request, error), connection, rules);
                self.write(socket, back, refusal);
            }
        }
    }

    /// Sends a response, unless its client has closed the connection.
    pub(crate) fn respond(&mut self, connection: Connection, rules: Arc<Rules>, payload: Payload) {
        let Some(index) = self
            .in_flight
            .get(connection)
            .and_then(|request| request.client)
        else {
            return;
        };
        let client = self.clients.get_mut(index);
        if matches!(client.state, State::Awaiting { request, .. } if request == Some(connection)) {
            let (socket, response) = (client.socket, Delivery::Message(payload));
            self.write(
                socket,
                socket.direction.reversed(),
                Content::Data(response, connection, rules),
            );
        }
    }

    /// Handles what the server has sent on a socket. Returns whether the client still listens.
    pub(super) fn on_client_input(&mut self, socket: Socket, signal: Option<Signal>) -> bool {
        let now = self.now;
        let Some(client) = self.clients.owner(socket) else {
            return false;
        };
        client.is_held_up = false;
        match signal {
            Some(Signal::Accepted) => {
                let until = now + client.timeouts.request + DETECTION_DELAY;
                client.state = State::Awaiting {
                    request: None,
                    until,
                };
                (client.socket, client.failed_handshakes) = (socket, 0);
                self.signal(socket, socket.direction, Signal::VersionsRequest);
            }
            Some(Signal::Reset) if client.is_established() => {
                self.disconnect(socket.client, Disconnection::Reset);
            }
            Some(Signal::Reset) => self.disconnect(socket.client, Disconnection::Refused),
            _ => (client.state, client.failed_attempts) = (State::Idle { since: now }, 0),
        }
        self.proceed(socket.client);
        true
    }

    /// Closes the connection, and fails the request in flight and those that wait.
    fn disconnect(&mut self, index: u32, reason: Disconnection) {
        let (client, now) = (self.clients.get_mut(index), self.now);
        let in_flight = match client.state {
            State::Awaiting { request, .. } => request,
            _ => None,
        };
        let was_connecting = matches!(client.state, State::Connecting { .. });
        client.failed_handshakes = if was_connecting {
            client.failed_handshakes + 1
        } else {
            0
        };
        let backoff = (client.timeouts.reconnect).after(client.failed_attempts, &mut self.tcp_rng);
        client.failed_attempts += 1;
        client.close(now + backoff);
        let (unsent, Direction { from, to }) =
            (std::mem::take(&mut client.unsent), client.socket.direction);
        if self.trace.options.messages {
            let event = TraceEvent::Disconnected { to, reason };
            self.trace.events.push((now, from, event, None));
        }
        for connection in in_flight
            .into_iter()
            .chain(unsent.iter().map(|request| request.connection))
        {
            self.fail_request_at(now + DETECTION_DELAY, connection);
        }
    }

    pub(crate) fn on_client_timer(&mut self, index: u32) {
        let (client, now) = (self.clients.get_mut(index), self.now);
        if now < client.timer_at {
            return;
        }
        client.timer_at = Time::MAX;
        if self.machines[self.by_id[&client.key.node]].is_paused() {
            return;
        }
        if let State::Connecting { until } | State::Awaiting { until, .. } = client.state
            && until <= now
        {
            self.disconnect(index, Disconnection::TimedOut);
        }
        let is_expired = |unsent: &mut Unsent| unsent.expires_at <= now;
        while let Some(unsent) = self.clients.get_mut(index).unsent.pop_front_if(is_expired) {
            self.fail_request_at(now, unsent.connection);
        }
        self.proceed(index);
    }

    /// Lets the clients of a process that was paused notice their timeouts.
    pub(crate) fn resume_clients(&mut self, node: NodeId) {
        for socket in self.clients.sockets(|client| client.key.node == node) {
            self.proceed(socket.client);
        }
    }

    /// The server's host closes the connections that this node has accepted.
    pub(crate) fn close_accepted_sockets(&mut self, node: NodeId) {
        let is_accepted =
            |client: &Client| client.is_established() && client.socket.direction.to == node;
        for socket in self.clients.sockets(is_accepted) {
            self.signal(socket, socket.direction.reversed(), Signal::Reset);
        }
    }

    /// Resets the connections that were opened in this direction.
    pub(crate) fn reset_sockets(&mut self, direction: Direction) {
        let is_open = |client: &Client| {
            !matches!(client.state, State::Disconnected { .. })
                && client.key.node == direction.from
                && [client.key.peer, Some(client.socket.direction.to)].contains(&Some(direction.to))
        };
        for socket in self.clients.sockets(is_open) {
            self.disconnect(socket.client, Disconnection::Reset);
        }
    }
}

//! The state of Kafka's network clients: one connection each, and the requests that wait for it.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use determinism::Time;
use node::{Channel, Connection, Destination, Payload};
use records::NodeId;
use releases::Rules;

use crate::Direction;
use crate::socket::Socket;
use crate::timeouts::Timeouts;

/// Kafka has one connection for each node id. That of a bootstrap server is unknown, so it is not the one to the same voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub(crate) node: NodeId,
    pub(crate) channel: Channel,
    /// The machine that has the address.
    pub(crate) peer: Option<NodeId>,
    pub(crate) expected: Option<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Disconnected {
        retry_at: Time,
    },
    Connecting {
        until: Time,
    },
    /// It waits for the response to this request, or else for that to `ApiVersions`.
    Awaiting {
        request: Option<Connection>,
        until: Time,
    },
    Idle {
        since: Time,
    },
}

#[derive(Clone, Debug)]
pub(crate) struct Unsent {
    pub(crate) connection: Connection,
    pub(crate) destination: Destination,
    pub(crate) rules: Arc<Rules>,
    pub(crate) payload: Payload,
    pub(crate) expires_at: Time,
}

#[derive(Clone, Debug)]
pub(crate) struct Client {
    pub(crate) key: Key,
    pub(crate) timeouts: Timeouts,
    pub(crate) state: State,
    /// The current connection, or else the next one.
    pub(crate) socket: Socket,
    pub(crate) unsent: VecDeque<Unsent>,
    pub(crate) failed_attempts: u32,
    pub(crate) failed_handshakes: u32,
    /// When its earliest [`Event::ClientTimer`] is due.
    pub(crate) timer_at: Time,
    /// Whether the network has lost a part of the current exchange.
    pub(crate) is_held_up: bool,
    /// When the server's latest segment arrives. Its next one cannot overtake that.
    pub(crate) last_arrival: Time,
}

impl Client {
    pub(crate) fn close(&mut self, retry_at: Time) {
        self.state = State::Disconnected { retry_at };
        self.socket.number += 1;
        (self.is_held_up, self.last_arrival) = (false, Time::ZERO);
    }

    pub(crate) fn deadline(&self) -> Time {
        let of_state = match self.state {
            State::Connecting { until } | State::Awaiting { until, .. } => until,
            State::Disconnected { .. } | State::Idle { .. } => Time::MAX,
        };
        let first = self.unsent.front();
        first.map_or(of_state, |unsent| unsent.expires_at.min(of_state))
    }

    pub(crate) fn is_established(&self) -> bool {
        matches!(self.state, State::Awaiting { .. } | State::Idle { .. })
    }
}

/// The network clients of all processes. A restarted process takes over those of its predecessor, with their connections closed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Clients {
    pub(crate) all: Vec<Client>,
    pub(crate) indexes: BTreeMap<Key, u32>,
}

impl Clients {
    pub(crate) fn get_mut(&mut self, index: u32) -> &mut Client {
        &mut self.all[index as usize]
    }

    /// The client, unless it has closed this socket.
    pub(crate) fn owner(&mut self, socket: Socket) -> Option<&mut Client> {
        Some(self.get_mut(socket.client)).filter(|client| client.socket.number == socket.number)
    }

    pub(crate) fn sockets(&self, is_selected: impl Fn(&Client) -> bool) -> Vec<Socket> {
        let selected = self.all.iter().filter(|client| is_selected(client));
        selected.map(|client| client.socket).collect()
    }

    pub(crate) fn is_held_up(&self, index: u32) -> bool {
        self.all[index as usize].is_held_up
    }

    /// The requests that wait for a connection, each with its direction.
    pub(crate) fn unsent(&self) -> impl Iterator<Item = (Direction, &Payload)> {
        self.all.iter().flat_map(|client| {
            let direction = client.socket.direction;
            client
                .unsent
                .iter()
                .map(move |unsent| (direction, &unsent.payload))
        })
    }

    pub(crate) fn on_process_exit(&mut self, node: NodeId) {
        for client in self.all.iter_mut().filter(|client| client.key.node == node) {
            client.close(Time::ZERO);
            client.unsent.clear();
            (client.failed_attempts, client.failed_handshakes) = (0, 0);
        }
    }
}

use std::collections::BTreeMap;

use node::{Connection, RequestId};
use records::NodeId;

use crate::Direction;

#[derive(Clone, Copy, Debug)]
pub(super) struct PendingRequest {
    pub(super) direction: Direction,
    pub(super) request: RequestId,
    /// The index of the network client that sends it, if the environment has connections.
    pub(super) client: Option<u32>,
}

/// The requests that await a response. Their senders must be notified if the connection is lost.
///
/// Each request has its own [`Connection`] number, also if several share a socket. A response to an exited process can therefore never reach its successor.
#[derive(Clone, Debug, Default)]
pub(super) struct InFlight {
    pending: BTreeMap<Connection, PendingRequest>,
    connection_count: u64,
}

impl InFlight {
    pub(super) fn open(&mut self, direction: Direction, request: RequestId) -> Connection {
        self.open_for(None, direction, request)
    }

    pub(super) fn open_for(
        &mut self,
        client: Option<u32>,
        direction: Direction,
        request: RequestId,
    ) -> Connection {
        self.connection_count += 1;
        let connection = Connection(self.connection_count);
        self.pending.insert(
            connection,
            PendingRequest {
                direction,
                request,
                client,
            },
        );
        connection
    }

    /// Closes the connection of a request. Returns whether the sender was still waiting for the response.
    pub(super) fn close(&mut self, connection: Connection) -> bool {
        self.pending.remove(&connection).is_some()
    }

    pub(super) fn get(&self, connection: Connection) -> Option<PendingRequest> {
        self.pending.get(&connection).copied()
    }

    pub(super) fn is_open(&self, connection: Connection) -> bool {
        self.pending.contains_key(&connection)
    }

    pub(super) fn has_requests(&self, direction: Direction) -> bool {
        self.pending
            .values()
            .any(|pending| pending.direction == direction)
    }

    /// The connection, the receiver and the id of each request of this sender.
    pub(super) fn requests_from(
        &self,
        sender: NodeId,
    ) -> impl Iterator<Item = (Connection, NodeId, RequestId)> {
        self.pending
            .iter()
            .filter(move |(_, pending)| pending.direction.from == sender)
            .map(|(connection, pending)| (*connection, pending.direction.to, pending.request))
    }

    pub(super) fn raft_connections(
        &self,
        direction: Direction,
    ) -> impl Iterator<Item = Connection> {
        self.pending
            .iter()
            .filter_map(move |(connection, pending)| {
                let is_raft = matches!(pending.request, RequestId::Raft(_));
                (is_raft && pending.direction == direction).then_some(*connection)
            })
    }

    /// Closes the connections of all requests in this direction. Returns the requests.
    pub(super) fn close_all(&mut self, direction: Direction) -> Vec<RequestId> {
        self.pending
            .extract_if(.., |_, pending| pending.direction == direction)
            .map(|(_, pending)| pending.request)
            .collect()
    }

    /// Drops the requests that `node` sent. Returns the sender, id and connection of each request to `node` that has no socket.
    pub(super) fn on_process_exit(&mut self, node: NodeId) -> Vec<(NodeId, RequestId, Connection)> {
        self.pending
            .retain(|_, pending| pending.direction.from != node);
        let inbound = self
            .pending
            .iter()
            .filter(|(_, pending)| pending.direction.to == node && pending.client.is_none());
        inbound
            .map(|(connection, pending)| (pending.direction.from, pending.request, *connection))
            .collect()
    }
}

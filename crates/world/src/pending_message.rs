use std::sync::Arc;

use node::{Connection, Destination, Payload, RequestId};
use raft::message::{Errors, Response};
use records::NodeId;
use releases::Rules;

use crate::Direction;
use crate::socket::{Signal, Socket};

/// A message, or the notice of a failed request, on its way to a machine.
#[derive(Clone, Debug)]
pub(super) struct Envelope {
    pub(super) direction: Direction,
    pub(super) connection: Connection,
    /// The sender's release-specific behaviour, from which the API version is negotiated.
    pub(super) sender_rules: Arc<Rules>,
    /// The API version of a request; `None` to negotiate it.
    pub(super) version: Option<i16>,
    /// The socket that carries it, if the environment has connections.
    pub(super) socket: Option<Socket>,
    pub(super) content: Delivery,
}

impl Envelope {
    /// An envelope that needs no socket.
    pub(super) fn new(
        direction: Direction,
        connection: Connection,
        sender_rules: Arc<Rules>,
        content: Delivery,
    ) -> Self {
        Envelope {
            direction,
            connection,
            sender_rules,
            version: None,
            socket: None,
            content,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) enum Delivery {
    Message(Payload),
    /// The request with this id lost its connection, or was rejected.
    Failed(RequestId, Errors),
    Signal(Signal),
}

/// An undelivered message that the caller owns. The caller can deliver it, let it fail, or drop it.
#[derive(Clone, Debug)]
pub struct PendingMessage {
    pub from: NodeId,
    /// The receiver; `None` if no node listens at the address.
    pub to: Option<NodeId>,
    /// The destination as the sender addressed it.
    pub destination: Destination,
    /// The API version of a request; `None` for the newest version that both sides support.
    pub version: Option<i16>,
    pub payload: Payload,
    pub(super) sender_rules: Arc<Rules>,
    pub(super) connection: Connection,
}

impl PendingMessage {
    /// The connection of a request. Its response uses the same connection.
    pub fn connection(&self) -> Connection {
        self.connection
    }

    /// Builds a response on behalf of the receiver; `None` if this message is not a Raft request or has no receiver.
    #[must_use]
    pub fn make_response(&self, response: Response) -> Option<PendingMessage> {
        let Payload::RaftRequest { correlation_id, .. } = self.payload else {
            return None;
        };
        Some(PendingMessage {
            from: self.to?,
            to: Some(self.from),
            destination: Destination::Answer {
                node: self.from,
                connection: self.connection,
            },
            version: None,
            payload: Payload::RaftResponse {
                correlation_id,
                response,
            },
            sender_rules: self.sender_rules.clone(),
            connection: self.connection,
        })
    }
}

use std::sync::Arc;

use determinism::Time;
use node::{Connection, Destination, Payload, RequestId};
use raft::message::{Errors, Response};
use records::NodeId;
use releases::Rules;

use crate::Direction;

/// A message, or the notice of a failed request, on its way to a machine.
#[derive(Clone, Debug)]
pub(super) struct Envelope {
    pub(super) direction: Direction,
    pub(super) connection: Connection,
    /// The sender's release-specific behaviour, from which the API version is negotiated.
    pub(super) sender_rules: Arc<Rules>,
    /// The API version of a request; `None` to negotiate it.
    pub(super) version: Option<i16>,
    pub(super) content: Delivery,
}

#[derive(Clone, Debug)]
pub(super) enum Delivery {
    Message(Payload),
    /// The request with this id lost its connection, or was rejected.
    Failed(RequestId, Errors),
}

/// A message that has a receiver, and is not on its link yet.
#[derive(Clone, Debug)]
pub(super) struct Outgoing {
    pub(super) direction: Direction,
    pub(super) destination: Destination,
    pub(super) sender_rules: Arc<Rules>,
    pub(super) payload: Payload,
}

/// A message that TCP will send again.
#[derive(Clone, Debug)]
pub(super) struct Retransmission {
    pub(super) message: Outgoing,
    pub(super) connection: Connection,
    pub(super) first_sent_at: Time,
    /// How often the two ends had started at the first attempt.
    pub(super) starts: u32,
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

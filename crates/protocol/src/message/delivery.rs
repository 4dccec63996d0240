use super::node::Node;
use super::request::Request;
use super::response::Response;
use crate::ListenerName;

/// A message that a replica sends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outbound {
    /// A request from this replica. The network layer must deliver its response (or [`Response::failed`]) to the replica as an
    /// [`Inbound::Response`], with the same `correlation_id` and with `to` as the `source`.
    Request {
        to: Node,
        /// Unique among the requests of this replica.
        correlation_id: i32,
        /// The request, with all fields of the newest API version.
        request: Request,
    },
    Reply {
        /// The [`InboundRequest::token`] of the request that this responds to.
        token: u64,
        response: Response,
    },
}

/// A message that a replica receives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Inbound {
    Request(InboundRequest),
    /// A response to a request from this replica.
    Response {
        /// The node to which the request was sent.
        source: Node,
        /// The correlation id of the [`Outbound::Request`].
        correlation_id: i32,
        response: Response,
    },
}

/// A received request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InboundRequest {
    /// An opaque id that the network layer chooses. The response has the same token.
    pub token: u64,
    /// The listener that received the request. The response contains the leader's address for this listener.
    pub listener_name: ListenerName,
    pub api_version: i16,
    pub request: Request,
}

use quorum_controller::{ControllerResponse, RequestError};
use raft::message::{ApiKey, Errors, Response};
use records::NodeId;

use crate::{Connection, Destination, Payload, RequestId, Sender};

/// The sender of a pending request, and its id for the request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Requester<Id> {
    node: NodeId,
    connection: Connection,
    request: Id,
}

/// The id of a raft request is its correlation id.
pub(crate) type RaftRequester = Requester<i32>;

/// The id of a controller request holds its kind and its correlation id, which [`Payload`] calls `number`.
pub(crate) type ControllerRequester = Requester<RequestId>;

impl<Id> Requester<Id> {
    pub(crate) fn new(sender: Sender<'_>, request: Id) -> Self {
        Requester {
            node: sender.node,
            connection: sender.connection,
            request,
        }
    }

    /// Routes the response back over the request's connection.
    fn answer(&self) -> Destination {
        let (node, connection) = (self.node, self.connection);
        Destination::Answer { node, connection }
    }
}

impl RaftRequester {
    pub(crate) fn respond(self, response: Response) -> (Destination, Payload) {
        let payload = Payload::RaftResponse {
            correlation_id: self.request,
            response,
        };
        (self.answer(), payload)
    }

    pub(crate) fn unsupported_version(self, api: ApiKey) -> (Destination, Payload) {
        self.respond(Response::failed(api, Errors::UNSUPPORTED_VERSION))
    }
}

impl ControllerRequester {
    /// The sender, and its number for the request.
    pub(crate) fn origin(self) -> Option<(NodeId, u32)> {
        match self.request {
            RequestId::Features(number)
            | RequestId::Controller(number)
            | RequestId::Registration(number) => Some((self.node, number)),
            RequestId::Raft(_) => None,
        }
    }

    /// Builds the response; `None` for a raft request, which the controller does not handle.
    pub(crate) fn respond(
        self,
        outcome: Result<ControllerResponse, RequestError>,
    ) -> Option<(Destination, Payload)> {
        let payload = match self.request {
            RequestId::Features(number) => Payload::UpdateFeaturesReply { number, outcome },
            RequestId::Controller(number) => Payload::ControllerReply { number, outcome },
            RequestId::Registration(number) => Payload::RegistrationReply { number, outcome },
            RequestId::Raft(_) => return None,
        };
        Some((self.answer(), payload))
    }
}

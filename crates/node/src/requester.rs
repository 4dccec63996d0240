use quorum_controller::{ControllerResponse, RequestError};
use raft::message::Response;
use records::NodeId;

use crate::{Connection, Destination, Payload, RequestId};

/// The sender of a pending raft request. `Destination::Answer` routes the response back over the request's connection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Requester {
    pub(crate) node: NodeId,
    pub(crate) connection: Connection,
    pub(crate) correlation_id: i32,
}

impl Requester {
    pub(crate) fn respond(self, response: Response) -> (Destination, Payload) {
        let payload = Payload::RaftResponse {
            correlation_id: self.correlation_id,
            response,
        };
        let (node, connection) = (self.node, self.connection);
        (Destination::Answer { node, connection }, payload)
    }
}

/// The sender of a pending controller request. `request` holds its kind and its correlation id, which [`Payload`] calls `number`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ControllerRequester {
    node: NodeId,
    connection: Connection,
    request: RequestId,
}

impl ControllerRequester {
    pub(crate) fn new(node: NodeId, connection: Connection, request: RequestId) -> Self {
        ControllerRequester {
            node,
            connection,
            request,
        }
    }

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
        let (node, connection) = (self.node, self.connection);
        Some((Destination::Answer { node, connection }, payload))
    }
}

//! Records the requests that reach a quorum controller, and its responses, for an observer of the run.

use std::sync::Arc;

use node::{Connection, Destination, Payload};
use quorum_controller::{ControllerRequest, ControllerResponse, RequestError};
use records::NodeId;

/// A request that has arrived at `node`, or a response that `node` has sent.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ControllerMessage {
    pub node: NodeId,
    /// The connection, and the client's number for the request.
    pub key: (u64, u32),
    pub request: Option<Arc<ControllerRequest>>,
    pub response: Option<Result<ControllerResponse, RequestError>>,
}

/// The messages since the last `World::take_controller_messages`; `None` unless they are recorded.
#[derive(Clone, Debug, Default)]
pub(super) struct ControllerTraffic(pub(super) Option<Vec<ControllerMessage>>);

impl ControllerTraffic {
    #[inline]
    pub(super) fn on_arrival(&mut self, node: NodeId, connection: Connection, payload: &Payload) {
        let Some(messages) = &mut self.0 else { return };
        let (number, request) = match payload {
            Payload::Controller { number, request } => (number, (**request).clone()),
            Payload::UpdateFeatures { number, update } => {
                (number, ControllerRequest::UpdateFeatures(update.clone()))
            }
            Payload::Registration {
                number,
                registration,
            } => (
                number,
                ControllerRequest::RegisterController((**registration).clone()),
            ),
            _ => return,
        };
        messages.push(ControllerMessage {
            node,
            key: (connection.0, *number),
            request: Some(Arc::new(request)),
            response: None,
        });
    }

    #[inline]
    pub(super) fn on_send(&mut self, node: NodeId, destination: &Destination, payload: &Payload) {
        if let (Some(messages), Destination::Answer { connection, .. }) = (&mut self.0, destination)
            && let Payload::ControllerReply { number, outcome }
            | Payload::UpdateFeaturesReply { number, outcome }
            | Payload::RegistrationReply { number, outcome } = payload
        {
            messages.push(ControllerMessage {
                node,
                key: (connection.0, *number),
                request: None,
                response: Some(outcome.clone()),
            });
        }
    }
}

use node::FinalizedFeatures;
use quorum_controller::{ControllerRequest, ControllerResponse, RequestError, UpdateFeatures};
use raft::message::{Request, Response};
use records::NodeId;

/// The sender id of an administrator's requests. No machine has this id, and network partitions do not affect it.
pub const ADMINISTRATOR: NodeId = NodeId(-1);

/// A request that the simulated admin client sends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminRequest {
    /// A request that raft handles, such as adding or removing a voter.
    Raft(Request),
    UpdateFeatures(UpdateFeatures),
    /// A request for the finalized features, which any node handles.
    Features,
    /// Any other request that the controller handles.
    Controller(ControllerRequest),
}

/// The response to an [`AdminRequest`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminResponse {
    Raft(Response),
    /// The response to [`AdminRequest::UpdateFeatures`]. For the response to [`AdminRequest::Features`], see [`Self::Told`].
    Features(Result<ControllerResponse, RequestError>),
    /// The response to [`AdminRequest::Features`]: the finalized features on the node.
    Told(FinalizedFeatures),
    /// The controller's response to any other request.
    Controller(Result<ControllerResponse, RequestError>),
    /// The connection was lost before a response arrived, for example because the receiver exited.
    Disconnected,
}

/// The request counters of the admin client, and its unread responses by request number.
#[derive(Clone, Debug, Default)]
pub(super) struct Administrator {
    pub(super) request_count: u32,
    pub(super) response_count: u32,
    /// The number of requests sent on behalf of brokers that have no simulated machine. See [`BROKER_REQUEST_BASE`].
    pub(super) broker_request_count: u32,
    pub(super) responses: Vec<(u32, AdminResponse)>,
}

/// Broker requests are numbered above this value, which distinguishes them from admin requests.
pub(super) const BROKER_REQUEST_BASE: u32 = 1 << 30;

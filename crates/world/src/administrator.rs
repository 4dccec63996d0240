use node::FinalizedFeatures;
use quorum_controller::{ControllerRequest, ControllerResponse, RequestError, UpdateFeatures};
use raft::message::{Request, Response};
use records::NodeId;

/// The sender id of an administrator's requests. No machine has this id, and network partitions do not affect it.
pub const ADMINISTRATOR: NodeId = NodeId(-1);

/// A request of an administrator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminRequest {
    /// A request that raft answers, such as adding or removing a voter.
    Raft(Request),
    /// A request to change finalized features.
    UpdateFeatures(UpdateFeatures),
    /// A request for the finalized features, which any node answers.
    Features,
    /// Any other request that the controller answers.
    Controller(ControllerRequest),
}

/// The response to an administrator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminResponse {
    Raft(Response),
    /// The controller's reply to a feature change.
    Features(Result<ControllerResponse, RequestError>),
    /// The finalized features that a node knows.
    Told(FinalizedFeatures),
    /// The controller's reply to any other request.
    Controller(Result<ControllerResponse, RequestError>),
    /// The process that received the request has ended.
    Disconnected,
}

/// The administrator of the cluster, with the open requests.
#[derive(Clone, Debug, Default)]
pub(super) struct Administrator {
    pub(super) asked: u32,
    pub(super) answered: u32,
    /// The requests of brokers without a machine. They are numbered from [`FIRST_BROKER_REQUEST`], and do not count as outstanding.
    pub(super) broker_requests: u32,
    pub(super) answers: Vec<(u32, AdminResponse)>,
}

pub(super) const FIRST_BROKER_REQUEST: u32 = 1 << 30;

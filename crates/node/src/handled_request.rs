//! [`HandledRequest`]: a summary of a raft request and its response, for invariant checks.

use std::fmt;

use raft::message::{ApiKey, Errors, Request, Response};
use records::{NodeId, OffsetAndEpoch, ReplicaKey, Uuid};

use crate::requester::ControllerRequester;

/// A request that raft has taken from its queue, and its immediate response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct HandledRequest {
    pub api: ApiKey,
    /// Whether the request's cluster id differs from the receiver's.
    pub is_of_other_cluster: bool,
    pub epoch: Option<i32>,
    /// The replica to which the request is addressed, if the request specifies one.
    pub receiver: Option<ReplicaKey>,
    /// The end of the candidate's log, in a request for a vote.
    pub candidate_log: Option<OffsetAndEpoch>,
    /// The candidate, in a request for a vote that is not a pre-vote.
    pub candidate: Option<NodeId>,
    /// The partition error of the response, or else its top-level error; `None` while the response is pending.
    pub error: Option<Errors>,
    /// Whether the response grants a vote.
    pub is_granted: bool,
}

impl HandledRequest {
    /// A request without an epoch, a receiver or a response.
    pub fn new(api: ApiKey) -> Self {
        HandledRequest {
            api,
            is_of_other_cluster: false,
            epoch: None,
            receiver: None,
            candidate_log: None,
            candidate: None,
            error: None,
            is_granted: false,
        }
    }

    /// Returns `None` for `ApiVersions` and `DescribeQuorum`, which carry neither a cluster id nor an epoch.
    pub(crate) fn from_request(request: &Request, local_cluster_id: &str) -> Option<Self> {
        let mut handled = HandledRequest::new(request.api());
        let replica_key =
            |id: i32, directory: Uuid| (id >= 0).then(|| ReplicaKey::new(NodeId(id), directory));
        let (cluster_id, epoch) = match request {
            Request::Vote(body) => {
                handled.receiver = replica_key(body.voter_id, body.voter_directory_id);
                handled.candidate_log = Some(OffsetAndEpoch::new(
                    body.last_offset,
                    body.last_offset_epoch,
                ));
                handled.candidate = (!body.pre_vote).then_some(NodeId(body.replica_id));
                (&body.cluster_id, Some(body.replica_epoch))
            }
            Request::BeginQuorumEpoch(body) => {
                handled.receiver = replica_key(body.voter_id, body.voter_directory_id);
                (&body.cluster_id, Some(body.leader_epoch))
            }
            Request::EndQuorumEpoch(body) => (&body.cluster_id, Some(body.leader_epoch)),
            Request::Fetch(body) => (&body.cluster_id, Some(body.current_leader_epoch)),
            Request::FetchSnapshot(body) => (&body.cluster_id, Some(body.current_leader_epoch)),
            Request::UpdateRaftVoter(body) => (&body.cluster_id, Some(body.current_leader_epoch)),
            Request::AddRaftVoter(body) => (&body.cluster_id, None),
            Request::RemoveRaftVoter(body) => (&body.cluster_id, None),
            Request::ApiVersions | Request::DescribeQuorum => return None,
        };
        handled.is_of_other_cluster = cluster_id
            .as_deref()
            .is_some_and(|id| id != local_cluster_id);
        handled.epoch = epoch;
        Some(handled)
    }

    pub(crate) fn on_response(&mut self, response: &Response) {
        if let Response::Vote(vote) = response {
            self.is_granted = vote.partition.is_some_and(|answer| answer.vote_granted);
        }
        let partition_error = response.partition_error();
        self.error = Some(partition_error.unwrap_or(response.top_level_error()));
    }
}

/// The request that raft handled in its last event, with the token that matches the request to its response. The second field
/// is the sender of the request that the controller processed in its last event.
#[derive(Clone, Copy, Default)]
pub(crate) struct LastHandledRequest(
    pub(crate) Option<(u64, HandledRequest)>,
    pub(crate) Option<ControllerRequester>,
);

/// Omits the request: this output is hashed to compare simulation states, and the request has no effect on the rest of a run.
impl fmt::Debug for LastHandledRequest {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        Ok(())
    }
}

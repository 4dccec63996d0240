//! [`HandledRequest`]: what an observer needs to check the response to a request of raft.

use std::fmt;

use raft::message::{ApiKey, Errors, Request, Response};
use records::{NodeId, OffsetAndEpoch, ReplicaKey, Uuid};

/// A request that raft has taken from its queue, and its immediate response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct HandledRequest {
    pub api: ApiKey,
    pub is_of_other_cluster: bool,
    /// The epoch that it names.
    pub epoch: Option<i32>,
    /// The replica for which it is meant, if it names one.
    pub receiver: Option<ReplicaKey>,
    /// The end of the candidate's log, in a request for a vote.
    pub candidate_log: Option<OffsetAndEpoch>,
    /// The candidate, in a request for a vote that is not a pre-vote.
    pub candidate: Option<NodeId>,
    /// The first error code of the response; `None` while that waits.
    pub error: Option<Errors>,
    /// Whether the response grants a vote.
    pub is_granted: bool,
}

impl HandledRequest {
    /// A request that names nothing, and has no response yet.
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

    /// `None` for a request that any replica answers, and for one that only reads.
    pub(crate) fn of(request: &Request, own_cluster: &str) -> Option<Self> {
        let mut handled = HandledRequest::new(request.api());
        let key =
            |id: i32, directory: Uuid| (id >= 0).then(|| ReplicaKey::new(NodeId(id), directory));
        let (cluster_id, epoch) = match request {
            Request::Vote(it) => {
                handled.receiver = key(it.voter_id, it.voter_directory_id);
                handled.candidate_log =
                    Some(OffsetAndEpoch::new(it.last_offset, it.last_offset_epoch));
                handled.candidate = (!it.pre_vote).then_some(NodeId(it.replica_id));
                (&it.cluster_id, Some(it.replica_epoch))
            }
            Request::BeginQuorumEpoch(it) => {
                handled.receiver = key(it.voter_id, it.voter_directory_id);
                (&it.cluster_id, Some(it.leader_epoch))
            }
            Request::EndQuorumEpoch(it) => (&it.cluster_id, Some(it.leader_epoch)),
            Request::Fetch(it) => (&it.cluster_id, Some(it.current_leader_epoch)),
            Request::FetchSnapshot(it) => (&it.cluster_id, Some(it.current_leader_epoch)),
            Request::UpdateRaftVoter(it) => (&it.cluster_id, Some(it.current_leader_epoch)),
            Request::AddRaftVoter(it) => (&it.cluster_id, None),
            Request::RemoveRaftVoter(it) => (&it.cluster_id, None),
            Request::ApiVersions | Request::DescribeQuorum => return None,
        };
        handled.is_of_other_cluster = cluster_id.as_deref().is_some_and(|id| id != own_cluster);
        handled.epoch = epoch;
        Some(handled)
    }

    pub(crate) fn responded(&mut self, response: &Response) {
        let of_partition = match response {
            Response::Vote(it) => {
                self.is_granted = it.partition.is_some_and(|it| it.vote_granted);
                it.partition.map(|it| it.error_code)
            }
            Response::BeginQuorumEpoch(it) | Response::EndQuorumEpoch(it) => {
                it.partition.map(|it| it.error_code)
            }
            Response::Fetch(it) => it.partition.as_ref().map(|it| it.error_code),
            Response::FetchSnapshot(it) => it.partition.as_ref().map(|it| it.error_code),
            _ => None,
        };
        self.error = Some(of_partition.unwrap_or(response.top_level_error()));
    }
}

/// The request of the last event, with its token.
#[derive(Clone, Copy, Default)]
pub(crate) struct LastHandled(pub(crate) Option<(u64, HandledRequest)>);

/// This text enters fingerprints, and the request has no effect on the future of a run.
impl fmt::Debug for LastHandled {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        Ok(())
    }
}

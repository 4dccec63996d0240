//! [`LastError`]: the error response that may explain why a process makes no progress.

use determinism::Time;
use node::Payload;
use raft::message::{Errors, Response};
use records::NodeId;

use crate::message_summary::first_error;

/// The last error that a process has received, unless a later success has made it obsolete. It has no effect on a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LastError {
    pub at: Time,
    /// The node that refused the request.
    pub from: NodeId,
    pub error: Errors,
    /// The type of the response, such as `fetch-response`; `None` if the request was rejected before it was handled.
    pub response: Option<&'static str>,
    /// Whether the request served to elect, find or follow a leader.
    is_about_leader: bool,
}

impl LastError {
    #[inline]
    pub(super) fn on_response(last: &mut Option<Self>, at: Time, from: NodeId, payload: &Payload) {
        use Response::{BeginQuorumEpoch, EndQuorumEpoch, Fetch, FetchSnapshot, Vote};
        let raft_response = match payload {
            Payload::RaftResponse { response, .. } => Some(response),
            _ => None,
        };
        if let Some(error) = first_error(payload) {
            let is_about_leader = [Errors::NOT_LEADER_OR_FOLLOWER, Errors::FENCED_LEADER_EPOCH]
                .contains(&error)
                || matches!(
                    raft_response,
                    Some(
                        Vote(_)
                            | BeginQuorumEpoch(_)
                            | EndQuorumEpoch(_)
                            | Fetch(_)
                            | FetchSnapshot(_)
                    )
                );
            *last = Some(LastError {
                at,
                from,
                error,
                response: Some(payload.kind()),
                is_about_leader,
            });
            return;
        }
        last.take_if(|last| {
            // Only one node accepts a request for the leader, so its success supersedes the errors of all others.
            let is_same_request = last.response == Some(payload.kind())
                && (last.from == from || !last.is_about_leader);
            let follows_or_leads = matches!(raft_response, Some(Fetch(_) | BeginQuorumEpoch(_)));
            is_same_request || last.is_about_leader && follows_or_leads
        });
    }

    /// Notes a request that failed without a response. Lost connections are left out: any stopped node causes them, and they would
    /// hide the errors that say more.
    pub(super) fn on_failure(last: &mut Option<Self>, at: Time, from: NodeId, error: Errors) {
        if error != Errors::BROKER_NOT_AVAILABLE {
            *last = Some(LastError {
                at,
                from,
                error,
                response: None,
                is_about_leader: true,
            });
        }
    }
}

//! Counts and times the raft requests of a process, for the checks of how promptly it sends them.

use determinism::Time;
use node::{Payload, RequestId};
use raft::message::{Request, Response};

/// What the current process of a machine has sent. It has no effect on a run.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct SentRequests {
    /// The number of `UPDATE_RAFT_VOTER` requests.
    pub voter_updates: u32,
    /// The longest time from a failure of `FETCH_SNAPSHOT` to raft's next request.
    pub longest_snapshot_retry: Time,
    /// The epoch of the last response to `UPDATE_RAFT_VOTER` that had the leader's address.
    pub epoch_with_leader_address: Option<i32>,
    /// Raft's last request, if it is a `FETCH_SNAPSHOT`.
    snapshot_request: Option<RequestId>,
    failed_at: Option<Time>,
}

impl SentRequests {
    #[inline]
    pub(super) fn on_send(&mut self, now: Time, payload: &Payload) {
        let Payload::RaftRequest { request, .. } = payload else {
            return;
        };
        self.voter_updates += u32::from(matches!(request, Request::UpdateRaftVoter(_)));
        self.snapshot_request = payload
            .request_id()
            .filter(|_| matches!(request, Request::FetchSnapshot(_)));
        if let Some(failed_at) = self.failed_at.take() {
            self.longest_snapshot_retry = self.longest_snapshot_retry.max(now.since(failed_at));
        }
    }

    pub(super) fn on_failure(&mut self, now: Time, request: RequestId) {
        if self.snapshot_request == Some(request) {
            self.failed_at = Some(now);
        }
    }

    #[inline]
    pub(super) fn on_arrival(&mut self, payload: &Payload) {
        match payload {
            // An election can end the download, and leave the replica without a leader to send a request to.
            Payload::RaftRequest {
                request: Request::Vote(_),
                ..
            } => self.excuse_retry(),
            Payload::RaftResponse {
                response: Response::UpdateRaftVoter(response),
                ..
            } if response.leader_address.is_some() => {
                self.epoch_with_leader_address = Some(response.leader_epoch);
            }
            _ => {}
        }
    }

    /// The process has a reason not to repeat its last request promptly, such as a pause.
    pub(super) fn excuse_retry(&mut self) {
        (self.snapshot_request, self.failed_at) = (None, None);
    }
}

//! Handles the requests and responses of `BEGIN_QUORUM_EPOCH` and `END_QUORUM_EPOCH`.

use records::{NodeId, ReplicaKey};
use releases::raft::UnnamedSuccessor;

use super::Replica;
use super::request_context::RequestContext;
use super::shared::{Cx, leader_endpoint, leader_id_or_sentinel};
use crate::message::{
    BeginQuorumEpochRequest, EndQuorumEpochRequest, Errors, Node, QuorumEpochPartitionResponse,
    QuorumEpochResponse,
};
use crate::request_manager::ResponseOutcome;
use crate::role::State;
use crate::voter_set::matches_key;
use crate::{Endpoints, RaftFault};

impl Replica {
    pub(super) fn handle_begin_quorum_epoch(
        &mut self,
        cx: &mut Cx<'_>,
        context: &RequestContext,
        request: &BeginQuorumEpochRequest,
    ) -> Result<QuorumEpochResponse, RaftFault> {
        if !self.has_valid_cluster_id(request.cluster_id.as_deref()) {
            return Ok(QuorumEpochResponse::failed(Errors::INCONSISTENT_CLUSTER_ID));
        }
        let (leader, epoch) = (request.leader_id, request.leader_epoch);
        if let Some(error) = self.validate_voter_only_request(leader, epoch) {
            return Ok(self.quorum_epoch_response(context, error));
        }
        let endpoints = self.resolve_leader_endpoints(leader, &request.leader_endpoints);
        self.maybe_transition(cx, self.shared.parse_leader(leader), epoch, endpoints)?;
        let is_addressed_to_us =
            self.is_valid_voter_key(request.voter_id, request.voter_directory_id);
        let error = if is_addressed_to_us {
            Errors::NONE
        } else {
            Errors::INVALID_VOTER_KEY
        };
        Ok(self.quorum_epoch_response(context, error))
    }

    /// The leader's endpoints from its request, or else from the voter set.
    fn resolve_leader_endpoints(&self, leader: i32, from_request: &Endpoints) -> Endpoints {
        if from_request.is_empty() {
            let voters = self.shared.voters();
            voters.listeners(NodeId(leader))
        } else {
            from_request.clone()
        }
    }

    pub(super) fn handle_end_quorum_epoch(
        &mut self,
        cx: &mut Cx<'_>,
        context: &RequestContext,
        request: &EndQuorumEpochRequest,
    ) -> Result<QuorumEpochResponse, RaftFault> {
        if !self.has_valid_cluster_id(request.cluster_id.as_deref()) {
            return Ok(QuorumEpochResponse::failed(Errors::INCONSISTENT_CLUSTER_ID));
        }
        let (leader, epoch) = (request.leader_id, request.leader_epoch);
        if let Some(error) = self.validate_voter_only_request(leader, epoch) {
            return Ok(self.quorum_epoch_response(context, error));
        }
        let endpoints = self.resolve_leader_endpoints(leader, &request.leader_endpoints);
        self.maybe_transition(cx, self.shared.parse_leader(leader), epoch, endpoints)?;
        let backoff_ms = self.end_epoch_backoff_ms(&request.preferred_candidates);
        if let State::Follower(follower) = &mut self.role
            && follower.leader == NodeId(leader)
        {
            follower.fetch_timer.restart(cx.now_ms, backoff_ms);
            let safeguards = &self.shared.rules.safeguards;
            // Only in some releases does the resignation allow the follower to grant pre-votes.
            follower.has_leader_resigned = safeguards.resignation_frees_pre_vote.is_present();
        }
        Ok(self.quorum_epoch_response(context, Errors::NONE))
    }

    /// The time to wait before an election after the leader resigned. The first preferred successor does not wait;
    /// the wait doubles with each later position in `preferred`.
    fn end_epoch_backoff_ms(&self, preferred: &[ReplicaKey]) -> i64 {
        let local = self.shared.local_key();
        let position = preferred
            .iter()
            .position(|candidate| matches_key(*candidate, local));
        let max_ms = self.shared.config.election_backoff_max_ms;
        let backoff_ms = match position {
            Some(0) => 0,
            None if preferred.is_empty() => 0,
            // In some releases, a voter that is not a preferred successor starts an election immediately.
            None if self.shared.rules.raft.unnamed_successor == UnnamedSuccessor::StandsAtOnce => 0,
            None => max_ms,
            Some(position) => {
                let to_shift = |by: usize| u32::try_from(by).unwrap_or(u32::MAX).min(31);
                let base_ms = max_ms >> to_shift(preferred.len() - 1);
                max_ms.min(base_ms.wrapping_shl(to_shift(position - 1)))
            }
        };
        i64::from(backoff_ms)
    }

    fn quorum_epoch_response(
        &self,
        context: &RequestContext,
        error_code: Errors,
    ) -> QuorumEpochResponse {
        let partition = QuorumEpochPartitionResponse {
            error_code,
            leader_id: leader_id_or_sentinel(&*self.role),
            leader_epoch: self.role.epoch(),
        };
        QuorumEpochResponse {
            error_code: Errors::NONE,
            partition: Some(partition),
            node_endpoint: leader_endpoint(&*self.role, context, 1),
        }
    }

    /// Handles errors and leader changes. Returns `None` for a successful response, which the caller must handle.
    fn maybe_handle_quorum_epoch_error(
        &mut self,
        cx: &mut Cx<'_>,
        response: &QuorumEpochResponse,
    ) -> Result<Option<ResponseOutcome>, RaftFault> {
        if response.error_code != Errors::NONE {
            return Self::handle_top_level_error(response.error_code).map(Some);
        }
        let Some(partition) = response.partition else {
            return Ok(Some(ResponseOutcome::Failed));
        };
        let endpoint = response.node_endpoint.as_ref();
        let hint = self
            .shared
            .leader_hint(partition.leader_id, partition.leader_epoch, endpoint);
        match self.maybe_handle_common_response(cx, partition.error_code, &hint)? {
            Some(outcome) => Ok(Some(outcome)),
            None if partition.error_code != Errors::NONE => Ok(Some(ResponseOutcome::Failed)),
            None => Ok(None),
        }
    }

    pub(super) fn handle_begin_quorum_epoch_response(
        &mut self,
        cx: &mut Cx<'_>,
        source: &Node,
        response: &QuorumEpochResponse,
    ) -> Result<ResponseOutcome, RaftFault> {
        if let Some(outcome) = self.maybe_handle_quorum_epoch_error(cx, response)? {
            return Ok(outcome);
        }
        if let State::Leader(leader) = &mut self.role
            && !leader.add_acknowledgement_from(NodeId(source.id))
        {
            let voter = source.id;
            return Err(RaftFault::illegal(format!(
                "{voter} acknowledges the epoch and is no voter"
            ))
            .with_assertion(crate::Assertion::ResponderIsVoter));
        }
        Ok(ResponseOutcome::Handled)
    }

    pub(super) fn handle_end_quorum_epoch_response(
        &mut self,
        cx: &mut Cx<'_>,
        source: &Node,
        response: &QuorumEpochResponse,
    ) -> Result<ResponseOutcome, RaftFault> {
        if let Some(outcome) = self.maybe_handle_quorum_epoch_error(cx, response)? {
            return Ok(outcome);
        }
        let role = self.role.role();
        let State::Resigned(state) = &mut self.role else {
            return Err(RaftFault::illegal(format!(
                "expected to be Resigned, but is {role}"
            )));
        };
        if !state.acknowledge_resignation(NodeId(source.id)) {
            return Err(RaftFault::illegal(format!(
                "{} acknowledges the resignation and was no voter",
                source.id
            )));
        }
        Ok(ResponseOutcome::Handled)
    }
}

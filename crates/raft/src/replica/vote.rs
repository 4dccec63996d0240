use records::{NodeId, OffsetAndEpoch, ReplicaKey};
use releases::{Rules, mutant}; // `mutant!` is true if a test has injected that bug.

use super::poll_outcome::RoleChange;
use super::request_context::RequestContext;
use super::shared::{Cx, Shared, leader_endpoint, leader_id_or_sentinel};
use super::{Replica, mutants};
use crate::RaftFault;
use crate::election::VoteState;
use crate::message::{Errors, Node, VotePartitionResponse, VoteRequest, VoteResponse};
use crate::request_manager::ResponseOutcome;
use crate::role::{Candidate, LogComparison, Prospective, Role, State, VoteKind};

impl Replica {
    /// Handles VOTE. A granted vote is synced before the response is sent.
    pub(super) fn handle_vote_request(
        &mut self,
        cx: &mut Cx<'_>,
        context: &RequestContext,
        request: &VoteRequest,
    ) -> Result<VoteResponse, RaftFault> {
        if !self.has_valid_cluster_id(request.cluster_id.as_deref()) {
            return Ok(VoteResponse::failed(Errors::INCONSISTENT_CLUSTER_ID));
        }
        // A candidate has bumped its epoch, so its last record must have a lower epoch. A pre-vote has no bump.
        let is_illegal_epoch = if request.pre_vote {
            request.last_offset_epoch > request.replica_epoch
        } else {
            request.last_offset_epoch >= request.replica_epoch
        };
        if request.last_offset < 0 || request.last_offset_epoch < 0 || is_illegal_epoch {
            return Ok(self.vote_response(context, Errors::INVALID_REQUEST, false));
        }
        let (replica_id, epoch) = (request.replica_id, request.replica_epoch);
        if let Some(error) = self.validate_voter_only_request(replica_id, epoch) {
            return Ok(self.vote_response(context, error, false));
        }
        if epoch > self.role.epoch() {
            self.transition_to_unattached(cx, epoch, None)?;
        }
        if !self.is_valid_voter_key(request.voter_id, request.voter_directory_id) {
            return Ok(self.vote_response(context, Errors::INVALID_VOTER_KEY, false));
        }
        let granted = self.maybe_grant_vote(cx, request)?;
        Ok(self.vote_response(context, Errors::NONE, granted))
    }

    /// Returns whether the vote or pre-vote is granted. A granted vote is persisted first.
    fn maybe_grant_vote(
        &mut self,
        cx: &mut Cx<'_>,
        request: &VoteRequest,
    ) -> Result<bool, RaftFault> {
        let candidate = ReplicaKey::new(NodeId(request.replica_id), request.replica_directory_id);
        let candidate_end = OffsetAndEpoch::new(request.last_offset, request.last_offset_epoch);
        let local_end = self.shared.end_of_log()?;
        let is_up_to_date = if mutant!(self.shared.rules, VoteComparesOffsetFirst) {
            (candidate_end.offset, candidate_end.epoch) >= (local_end.offset, local_end.epoch)
        } else {
            candidate_end >= local_end
        };
        let log = if is_up_to_date {
            LogComparison::UpToDate
        } else {
            LogComparison::Behind
        };
        let kind = if request.pre_vote {
            VoteKind::PreVote
        } else {
            VoteKind::Vote
        };
        let granted = self.role.can_grant_vote(candidate, log, kind);
        let granted = granted || mutants::grants_vote(self, log, kind);
        let epoch = request.replica_epoch;
        tracing::debug!(%candidate, epoch, ?kind, ?log, granted, "is asked for a vote");
        if granted && kind == VoteKind::Vote && self.role.voted_key().is_none() {
            self.cast_vote(cx, candidate)?;
        }
        Ok(granted)
    }

    fn vote_response(
        &self,
        context: &RequestContext,
        error_code: Errors,
        vote_granted: bool,
    ) -> VoteResponse {
        let partition = VotePartitionResponse {
            error_code,
            leader_id: leader_id_or_sentinel(&*self.role),
            leader_epoch: self.role.epoch(),
            vote_granted,
        };
        VoteResponse {
            error_code: Errors::NONE,
            partition: Some(partition),
            node_endpoint: leader_endpoint(&*self.role, context, 1),
        }
    }

    pub(super) fn handle_vote_response(
        &mut self,
        cx: &mut Cx<'_>,
        source: &Node,
        response: &VoteResponse,
    ) -> Result<ResponseOutcome, RaftFault> {
        let is_prospective = self.role.role() == Role::Prospective;
        if response.error_code == Errors::UNSUPPORTED_VERSION && is_prospective {
            // The voter does not support pre-vote, so start a standard election.
            self.transition_to_candidate(cx)?;
            return Ok(ResponseOutcome::Handled);
        }
        if response.error_code != Errors::NONE {
            return Self::handle_top_level_error(response.error_code);
        }
        let Some(partition) = response.partition else {
            return Ok(ResponseOutcome::Failed);
        };
        let hint = self.shared.leader_hint(
            partition.leader_id,
            partition.leader_epoch,
            response.node_endpoint.as_ref(),
        );
        let error = partition.error_code;
        if let Some(outcome) = self.maybe_handle_common_response(cx, error, &hint)? {
            return Ok(outcome);
        }
        if error != Errors::NONE {
            return Ok(ResponseOutcome::Failed);
        }
        let vote = if partition.vote_granted {
            VoteState::Granted
        } else {
            VoteState::Rejected
        };
        self.record_vote(cx, NodeId(source.id), vote)?;
        Ok(ResponseOutcome::Handled)
    }

    fn record_vote(
        &mut self,
        cx: &mut Cx<'_>,
        voter: NodeId,
        vote: VoteState,
    ) -> Result<(), RaftFault> {
        tracing::debug!(%voter, epoch = self.role.epoch(), answer = ?vote, "hears a vote");
        let change = match &mut self.role {
            State::Prospective(prospective) => {
                prospective.record_vote(&self.shared.rules, voter, vote)?
            }
            State::Candidate(candidate) => {
                candidate.record_vote(&mut self.shared, cx, voter, vote)?
            }
            // The replica was already elected, or the election has ended.
            _ => None,
        };
        change.map_or(Ok(()), |change| self.change_role(cx, change))
    }
}

fn not_a_voter(voter: NodeId) -> RaftFault {
    RaftFault::illegal(format!("a vote of {voter}, which is no voter"))
}

impl Prospective {
    fn record_vote(
        &mut self,
        rules: &Rules,
        voter: NodeId,
        vote: VoteState,
    ) -> Result<Option<RoleChange>, RaftFault> {
        let previous = self.election.record(voter, vote);
        previous.ok_or_else(|| not_a_voter(voter))?;
        Ok(match vote {
            VoteState::Granted => {
                let won = self.election.is_vote_granted() || mutant!(rules, OnePreVoteIsEnough);
                won.then_some(RoleChange::Candidate)
            }
            VoteState::Rejected | VoteState::Unrecorded => self
                .election
                .is_vote_rejected()
                .then(|| self.role_after_lost_pre_vote(rules)),
        })
    }
}

impl Candidate {
    fn record_vote(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
        voter: NodeId,
        vote: VoteState,
    ) -> Result<Option<RoleChange>, RaftFault> {
        let previous = self.election.vote_of(voter);
        let previous = previous.ok_or_else(|| not_a_voter(voter))?;
        if previous != VoteState::Unrecorded && previous != vote {
            return Err(RaftFault::illegal(format!(
                "voter {voter} changed its vote"
            )));
        }
        self.election.record(voter, vote);
        match vote {
            VoteState::Granted => {
                let election_win = self.election_win(shared.rules.raft.granting_voters_order);
                return Ok(election_win.map(RoleChange::Leader));
            }
            VoteState::Rejected | VoteState::Unrecorded => self.maybe_back_off(shared, cx),
        }
        Ok(None)
    }
}

//! The common handling of all responses: errors, and information about the leader.

use listener::LeaderAndEpoch;
use records::NodeId;
use releases::raft::UnknownVoter;

use super::Replica;
use super::shared::{Cx, Shared};
use crate::message::{Errors, Node, NodeEndpoint, Response};
use crate::request_manager::ResponseOutcome;
use crate::role::{Follower, State};
use crate::{Endpoints, RaftFault};

/// The current leader and epoch according to the sender of a response.
#[derive(Clone, Debug)]
pub(super) struct LeaderHint {
    pub(super) leader: Option<NodeId>,
    pub(super) epoch: i32,
    pub(super) endpoints: Endpoints,
}

impl Replica {
    pub(super) fn handle_response(
        &mut self,
        cx: &mut Cx<'_>,
        source: &Node,
        response: Response,
    ) -> Result<ResponseOutcome, RaftFault> {
        match response {
            Response::Vote(response) => self.handle_vote_response(cx, source, &response),
            Response::BeginQuorumEpoch(response) => {
                self.handle_begin_quorum_epoch_response(cx, source, &response)
            }
            Response::EndQuorumEpoch(response) => {
                self.handle_end_quorum_epoch_response(cx, source, &response)
            }
            Response::Fetch(response) => self.handle_fetch_response(cx, response),
            Response::FetchSnapshot(response) => self.handle_fetch_snapshot_response(cx, response),
            Response::ApiVersions(response) => match &mut self.role {
                State::Leader(leader) => {
                    leader.handle_api_versions_response(&mut self.shared, cx, source, &response)
                }
                _ => Ok(ResponseOutcome::Handled),
            },
            Response::AddRaftVoter(response) => {
                self.handle_auto_join_response(cx, response.error_code, Errors::DUPLICATE_VOTER)
            }
            Response::RemoveRaftVoter(response) => {
                self.handle_auto_join_response(cx, response.error_code, Errors::VOTER_NOT_FOUND)
            }
            Response::UpdateRaftVoter(response) => self.handle_update_voter_response(cx, response),
            Response::DescribeQuorum(_) => Err(RaftFault::illegal(
                "an answer to DESCRIBE_QUORUM, which was never asked",
            )),
        }
    }

    /// The follower state, for a response that only a follower expects. Any other role is a fatal fault.
    pub(super) fn follower_mut(&mut self) -> Result<(&mut Follower, &mut Shared), RaftFault> {
        let role = self.role.role();
        match &mut self.role {
            State::Follower(follower) => Ok((follower, &mut self.shared)),
            _ => Err(
                RaftFault::illegal(format!("expected to be Follower, but is {role}"))
                    .with_assertion(crate::Assertion::IsFollower),
            ),
        }
    }

    /// Handles a top-level error. The rest of the response is ignored.
    pub(super) fn handle_top_level_error(error: Errors) -> Result<ResponseOutcome, RaftFault> {
        if error == Errors::CLUSTER_AUTHORIZATION_FAILED {
            return Err(RaftFault::illegal(
                "an answer says CLUSTER_AUTHORIZATION_FAILED",
            ));
        }
        Ok(ResponseOutcome::Failed)
    }

    /// Handles the parts that all responses have in common. `None` means that the API-specific handler must process the rest.
    ///
    /// Source: `maybeHandleCommonResponse` in `4.4:raft/…/KafkaRaftClient.java`.
    pub(super) fn maybe_handle_common_response(
        &mut self,
        cx: &mut Cx<'_>,
        error: Errors,
        hint: &LeaderHint,
    ) -> Result<Option<ResponseOutcome>, RaftFault> {
        let mut endpoints = hint.endpoints.clone();
        if let Some(leader) = hint.leader.filter(|_| endpoints.is_empty()) {
            endpoints = self.shared.voters().listeners(leader);
        }
        let current = self.role.epoch();
        if hint.epoch < current || error == Errors::UNKNOWN_LEADER_EPOCH {
            return Ok(Some(ResponseOutcome::Handled));
        }
        let has_stale_leader =
            [Errors::FENCED_LEADER_EPOCH, Errors::NOT_LEADER_OR_FOLLOWER].contains(&error);
        if hint.epoch > current || has_stale_leader {
            self.maybe_transition(cx, hint.leader, hint.epoch, endpoints)?;
            return Ok(Some(ResponseOutcome::Handled));
        }
        let learns_leader_address = self.shared.rules.safeguards.responding_leader_is_followed
            == releases::Safeguard::Present
            && matches!(self.role, State::Unattached(_))
            && [Errors::NONE, Errors::UNKNOWN_SERVER_ERROR].contains(&error)
            && !endpoints.is_empty();
        if let Some(leader) = hint
            .leader
            .filter(|_| self.role.leader().is_none() || learns_leader_address)
        {
            // Return `None` for a successful response, so that the API's handler still processes it.
            self.transition_to_follower(cx, hint.epoch, leader, endpoints)?;
            return Ok((error != Errors::NONE).then_some(ResponseOutcome::Handled));
        }
        match error {
            Errors::BROKER_NOT_AVAILABLE => Ok(Some(ResponseOutcome::Failed)),
            Errors::INVALID_VOTER_KEY => Ok(Some(ResponseOutcome::Handled)),
            Errors::INVALID_REQUEST => Err(RaftFault::illegal(
                "an answer says INVALID_REQUEST to a request of our own",
            )
            .with_assertion(crate::Assertion::RequestIsValid)),
            _ => Ok(None),
        }
    }

    /// Changes the role if a request or response contains a new epoch, a new leader, or new endpoints of the leader.
    pub(super) fn maybe_transition(
        &mut self,
        cx: &mut Cx<'_>,
        leader: Option<NodeId>,
        epoch: i32,
        endpoints: Endpoints,
    ) -> Result<(), RaftFault> {
        if !self.has_consistent_leader(epoch, leader) {
            return Err(RaftFault::illegal(format!(
                "a message says {}, known is {}",
                LeaderAndEpoch { leader, epoch },
                self.role.leader_and_epoch()
            ))
            .with_assertion(crate::Assertion::LeaderIsConsistent));
        }
        if epoch > self.role.epoch() {
            return match leader {
                Some(leader) => self.transition_to_follower(cx, epoch, leader, endpoints),
                None => self.transition_to_unattached(cx, epoch, None),
            };
        }
        if let Some(leader) = leader
            && (self.role.leader().is_none() || self.are_new_leader_endpoints(&endpoints))
        {
            return self.transition_to_follower(cx, epoch, leader, endpoints);
        }
        Ok(())
    }

    fn has_consistent_leader(&self, epoch: i32, leader: Option<NodeId>) -> bool {
        if leader == Some(self.shared.config.node_id) {
            return matches!(self.role, State::Leader(_));
        }
        epoch != self.role.epoch()
            || leader.is_none()
            || self.role.leader().is_none()
            || leader == self.role.leader()
    }
}

impl Shared {
    /// Converts a leader id from a message; `None` if it is negative, or if it is not a voter and the release ignores such leaders.
    pub(super) fn parse_leader(&self, id: i32) -> Option<NodeId> {
        let is_ignored = self.rules.raft.unknown_voter == UnknownVoter::LeaderIgnored
            && self.voters().voter(NodeId(id)).is_none();
        (id >= 0 && !is_ignored).then_some(NodeId(id))
    }

    /// The leader in a response. Its endpoint comes from the response, or else from the voter set.
    pub(super) fn leader_hint(
        &self,
        leader_id: i32,
        epoch: i32,
        endpoint: Option<&NodeEndpoint>,
    ) -> LeaderHint {
        let leader = self.parse_leader(leader_id);
        let endpoints = match (leader, endpoint) {
            (Some(leader), None) => self.voters().listeners(leader),
            (Some(leader), Some(endpoint)) if endpoint.node_id == leader.0 => {
                Endpoints::new([(self.config.listener_name.clone(), endpoint.address.clone())])
            }
            _ => Endpoints::empty(),
        };
        LeaderHint {
            leader,
            epoch,
            endpoints,
        }
    }
}

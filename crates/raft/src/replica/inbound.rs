//! Validates the sender and the epoch of inbound messages, and dispatches them to their handlers.

use std::cmp::Ordering;

use records::{NodeId, ReplicaKey, Uuid};
use releases::raft::{LostFetchSnapshot, UnknownVoter};

use super::Replica;
use super::request_context::RequestContext;
use super::shared::{Cx, Shared};
use crate::RaftFault;
use crate::message::{DescribeQuorumResponse, Errors, Inbound, InboundRequest, Request, Response};
use crate::role::{EpochState, Leader, State};
use crate::voter_set::matches_key;

impl Replica {
    pub(super) fn handle_inbound(
        &mut self,
        cx: &mut Cx<'_>,
        inbound: Inbound,
    ) -> Result<(), RaftFault> {
        match inbound {
            Inbound::Request(request) => self.handle_request(cx, request),
            Inbound::Response { response, .. } if self.is_dropped_by_network_channel(&response) => {
                Ok(())
            }
            Inbound::Response {
                source,
                correlation_id,
                response,
            } => {
                let requests = &self.shared.requests;
                if requests.is_response_expected(source.id, correlation_id) {
                    let outcome = self.handle_response(cx, &source, response)?;
                    self.shared
                        .requests
                        .on_response(source.id, correlation_id, outcome, cx.now_ms);
                }
                Ok(())
            }
        }
    }

    /// Whether this response never reaches the raft thread: some Kafka releases drop the network errors of `FETCH_SNAPSHOT`.
    fn is_dropped_by_network_channel(&self, response: &Response) -> bool {
        let channel_errors = [Errors::BROKER_NOT_AVAILABLE, Errors::NETWORK_EXCEPTION];
        self.shared.rules.raft.lost_fetch_snapshot == LostFetchSnapshot::TimesOut
            && matches!(response, Response::FetchSnapshot(fetch) if channel_errors.contains(&fetch.error_code))
    }

    fn handle_request(
        &mut self,
        cx: &mut Cx<'_>,
        inbound: InboundRequest,
    ) -> Result<(), RaftFault> {
        let context = RequestContext {
            token: inbound.token,
            listener_name: inbound.listener_name,
            api_version: inbound.api_version,
        };
        let response = match inbound.request {
            Request::Vote(request) => Some(Response::Vote(
                self.handle_vote_request(cx, &context, &request)?,
            )),
            Request::BeginQuorumEpoch(request) => {
                let response = self.handle_begin_quorum_epoch(cx, &context, &request)?;
                Some(Response::BeginQuorumEpoch(response))
            }
            Request::EndQuorumEpoch(request) => {
                let response = self.handle_end_quorum_epoch(cx, &context, &request)?;
                Some(Response::EndQuorumEpoch(response))
            }
            Request::Fetch(request) => self
                .handle_fetch_request(cx, context.clone(), request)?
                .map(Response::Fetch),
            Request::FetchSnapshot(request) => {
                let response = self.handle_fetch_snapshot_request(cx, &context, &request)?;
                Some(Response::FetchSnapshot(response))
            }
            Request::ApiVersions => {
                Some(Response::ApiVersions(self.shared.api_versions_response()))
            }
            // Respond here only to a rejected voter change. The leader sends the response to an accepted one itself.
            Request::AddRaftVoter(request) => self
                .leader_for_voter_change(request.cluster_id.as_deref())
                .and_then(|(leader, shared)| {
                    leader.begin_adding_voter(shared, cx, &context, request)
                })
                .err()
                .map(Response::AddRaftVoter),
            Request::RemoveRaftVoter(request) => self
                .leader_for_voter_change(request.cluster_id.as_deref())
                .and_then(|(leader, shared)| {
                    leader.begin_removing_voter(shared, cx, &context, &request)
                })
                .err()
                .map(Response::RemoveRaftVoter),
            Request::UpdateRaftVoter(request) => {
                let response = self.handle_update_voter_request(cx, &context, request)?;
                Some(Response::UpdateRaftVoter(response))
            }
            Request::DescribeQuorum => Some(Response::DescribeQuorum(match &mut self.role {
                State::Leader(leader) => leader.handle_describe_quorum(&context, cx.now_ms),
                _ => DescribeQuorumResponse::partition_failed(Errors::NOT_LEADER_OR_FOLLOWER),
            })),
        };
        if let Some(response) = response {
            self.shared.send_response(context.token, response);
        }
        Ok(())
    }

    /// Whether the request's cluster id is absent or matches the local cluster id.
    pub(super) fn has_valid_cluster_id(&self, cluster_id: Option<&str>) -> bool {
        cluster_id.is_none_or(|id| id == &*self.shared.config.cluster_id)
    }

    /// Whether the request is addressed to this replica. A negative id matches every replica.
    pub(super) fn is_valid_voter_key(&self, voter_id: i32, directory_id: Uuid) -> bool {
        if voter_id < 0 {
            return true;
        }
        let key = ReplicaKey::new(NodeId(voter_id), directory_id);
        matches_key(key, self.shared.local_key())
    }

    /// The error for a vote or quorum epoch request from node `remote_id`; `None` if it is valid.
    pub(super) fn validate_voter_only_request(&self, remote_id: i32, epoch: i32) -> Option<Errors> {
        let voters = self.shared.voters();
        if epoch < self.role.epoch() {
            Some(Errors::FENCED_LEADER_EPOCH)
        } else if remote_id < 0 {
            Some(Errors::INVALID_REQUEST)
        } else if self.shared.rules.raft.unknown_voter == UnknownVoter::Inconsistent
            && (!self.shared.is_voter() || voters.voter(NodeId(remote_id)).is_none())
        {
            Some(Errors::INCONSISTENT_VOTER_SET)
        } else {
            None
        }
    }

    /// The leader state if this replica leads `epoch` and is not shutting down; otherwise the error code for the response.
    pub(super) fn leader_for_epoch(
        &mut self,
        epoch: i32,
    ) -> Result<(&mut Leader, &mut Shared), Errors> {
        let shared = &mut self.shared;
        match &mut self.role {
            State::Leader(leader) => {
                leader.check_request(shared, epoch)?;
                Ok((leader, shared))
            }
            role => Err(check_epoch(epoch, role.epoch())
                .err()
                .unwrap_or(Errors::NOT_LEADER_OR_FOLLOWER)),
        }
    }
}

impl Leader {
    /// Fails if a request's `epoch` is not this leader's epoch, or if the leader is shutting down.
    pub(super) fn check_request(&self, shared: &Shared, epoch: i32) -> Result<(), Errors> {
        check_epoch(epoch, self.epoch())?;
        if shared.shutdown.is_some() {
            return Err(Errors::BROKER_NOT_AVAILABLE);
        }
        Ok(())
    }
}

fn check_epoch(epoch: i32, current: i32) -> Result<(), Errors> {
    match epoch.cmp(&current) {
        Ordering::Less => Err(Errors::FENCED_LEADER_EPOCH),
        Ordering::Equal => Ok(()),
        Ordering::Greater => Err(Errors::UNKNOWN_LEADER_EPOCH),
    }
}

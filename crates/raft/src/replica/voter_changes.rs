//! Adding and removing voters (KIP-853). There is only one change at a time, and each appends a VOTERS record.
//!
//! Source: `4.4:raft/…/internals/{AddVoterHandler,RemoveVoterHandler,ChangeVoterHandlerState}.java`.

use records::{NodeId, ReplicaKey};
use releases::mutant; // `mutant!` is true if a test has injected that bug.

use super::Replica;
use super::request_context::RequestContext;
use super::shared::{Cx, Shared};
use crate::buffer_pool::BufferPool;
use crate::message::{
    AddRaftVoterRequest, ApiVersionsResponse, Errors, Node, RemoveRaftVoterRequest, Request,
    Response, VoterChangeResponse,
};
use crate::partition_state::is_reconfig_supported;
use crate::request_manager::ResponseOutcome;
use crate::role::{AddVoter, EpochState, Leader, RemoveVoter};
use crate::timer::Timer;
use crate::{RaftFault, VoterNode, VoterSet, control_batch};

type ErrorResponse = VoterChangeResponse;

/// `failed` only sets the error code, so `Errors::NONE` makes a successful response.
fn success() -> VoterChangeResponse {
    VoterChangeResponse::failed(Errors::NONE)
}

fn refuse<T>(error: Errors, message: impl Into<String>) -> Result<T, ErrorResponse> {
    Err(ErrorResponse::with_message(error, message.into()))
}

impl Replica {
    /// The local leader, if it may begin a change of the voters.
    pub(super) fn leader_for_voter_change(
        &mut self,
        cluster_id: Option<&str>,
    ) -> Result<(&mut Leader, &mut Shared), ErrorResponse> {
        if !self.has_valid_cluster_id(cluster_id) {
            let actual = cluster_id.unwrap_or_default();
            let local = &self.shared.config.cluster_id;
            let message = format!("cluster id {actual} was given, this cluster's is {local}");
            return refuse(Errors::INCONSISTENT_CLUSTER_ID, message);
        }
        let epoch = self.role.epoch();
        self.leader_for_epoch(epoch).map_err(ErrorResponse::failed)
    }

    /// Handles the response to this replica's request to add or remove itself (4.2+). `benign_error` is the code for "already done".
    pub(super) fn handle_auto_join_response(
        &mut self,
        cx: &mut Cx<'_>,
        error: Errors,
        benign_error: Errors,
    ) -> Result<ResponseOutcome, RaftFault> {
        if ![Errors::NONE, Errors::REQUEST_TIMED_OUT, benign_error].contains(&error) {
            return Ok(ResponseOutcome::Failed);
        }
        let (follower, _) = self.follower_mut()?;
        follower.restart_update_voter_period(cx.now_ms);
        Ok(ResponseOutcome::Handled)
    }
}

impl Leader {
    /// Appends a VOTERS record and returns its offset.
    pub(super) fn append_voters_record(
        &mut self,
        buffers: &mut BufferPool,
        now_ms: i64,
        voters: &VoterSet,
    ) -> i64 {
        let record = control_batch::voters(voters);
        self.accumulator.append_control(now_ms, buffers, &[record])
    }

    /// Checks the requirements for a change: no other change is in progress, the last change is committed, and
    /// kraft.version is 1. Returns the current voters. `action` is the verb for the error message.
    fn check_voter_change_allowed(
        &mut self,
        shared: &mut Shared,
        now_ms: i64,
        action: &str,
    ) -> Result<VoterSet, ErrorResponse> {
        let timed_out = |message| refuse(Errors::REQUEST_TIMED_OUT, message);
        self.expire_voter_changes(shared, now_ms);
        let allows_overlap = mutant!(shared.rules, TwoVoterChanges);
        if (self.add_voter.is_some() || self.remove_voter.is_some()) && !allows_overlap {
            return timed_out("another change of voters is under way");
        }
        let Some(high_watermark) = self.high_watermark() else {
            return timed_out("the leader has not committed a record of its epoch yet");
        };
        let kraft_version = shared.partition.last_kraft_version();
        if !is_reconfig_supported(kraft_version) {
            let message =
                format!("{action} a voter needs kraft.version 1, and it is {kraft_version}");
            return refuse(Errors::UNSUPPORTED_VERSION, message);
        }
        match shared.partition.last_voter_set_entry() {
            Some((offset, voters)) if offset < high_watermark || allows_overlap => {
                Ok(voters.clone())
            }
            _ => timed_out("the last change of voters is not committed yet"),
        }
    }

    /// Handles `ADD_RAFT_VOTER` by sending `API_VERSIONS` to the new voter. `Err` rejects it now; after `Ok`, the response follows later.
    pub(super) fn begin_adding_voter(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
        context: &RequestContext,
        request: AddRaftVoterRequest,
    ) -> Result<(), ErrorResponse> {
        let voter_key = ReplicaKey::new(NodeId(request.voter_id), request.voter_directory_id);
        if request.voter_id < 0 || voter_key.directory_id.is_none() {
            let message = "the request names no voter with its directory";
            return refuse(Errors::INVALID_REQUEST, message);
        }
        let listener = &shared.config.listener_name;
        let Some(address) = request.listeners.address(listener).cloned() else {
            let message = format!("the request has no endpoint for listener {listener}");
            return refuse(Errors::INVALID_REQUEST, message);
        };
        let voters = self.check_voter_change_allowed(shared, cx.now_ms, "adding")?;
        if voters.voter(voter_key.id).is_some() {
            let message = format!("{voter_key} has the id of one of the voters {voters}");
            return refuse(Errors::DUPLICATE_VOTER, message);
        }
        let to = Node {
            id: voter_key.id.0,
            address,
        };
        let result = shared.maybe_send_request(cx.now_ms, &to, |_| Ok(Request::ApiVersions))?;
        if !result.request_sent {
            let message = format!("{voter_key} cannot be asked for its versions now");
            return refuse(Errors::REQUEST_TIMED_OUT, message);
        }
        self.add_voter = Some(AddVoter {
            voter_key,
            voter_endpoints: request.listeners,
            ack_when_committed: request.ack_when_committed,
            timeout: Timer::new(cx.now_ms, result.time_to_wait_ms),
            token: Some(context.token),
            last_offset: None,
        });
        Ok(())
    }

    /// Handles the `API_VERSIONS` response of the voter that is being added, or a failure to reach that voter.
    pub(super) fn handle_api_versions_response(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
        source: &Node,
        response: &ApiVersionsResponse,
    ) -> Result<ResponseOutcome, RaftFault> {
        let kraft_version = shared.partition.last_kraft_version();
        let last_voters = shared.voters();
        let Some(addition) = &self.add_voter else {
            return Ok(ResponseOutcome::Handled);
        };
        if addition.last_offset.is_some() || addition.voter_key.id.0 != source.id {
            return Ok(ResponseOutcome::Handled);
        }
        let (key, error) = (addition.voter_key, response.error_code);
        if error != Errors::NONE {
            let message = format!("{key} answered API_VERSIONS with {error}");
            self.abort_add_voter(shared, Errors::REQUEST_TIMED_OUT, message);
            return Ok(ResponseOutcome::Failed);
        }
        let Some(range) = response
            .kraft_version
            .filter(|range| range.contains(kraft_version))
        else {
            let message = format!("{key} does not support kraft.version {kraft_version}");
            self.abort_add_voter(shared, Errors::INVALID_REQUEST, message);
            return Ok(ResponseOutcome::Handled);
        };
        if !self.is_replica_caught_up(key, cx.now_ms) {
            let message = format!("{key} is not caught up");
            self.abort_add_voter(shared, Errors::REQUEST_TIMED_OUT, message);
            return Ok(ResponseOutcome::Handled);
        }
        let node = VoterNode {
            voter_key: key,
            listeners: addition.voter_endpoints.clone(),
            supported_kraft_version: range,
        };
        let voters = last_voters.add_voter(node).ok_or_else(|| {
            RaftFault::illegal(format!("{key} cannot be added to the voters {last_voters}"))
        })?;
        let last_offset = self.append_voters_record(&mut shared.buffers, cx.now_ms, &voters);
        if let Some(addition) = &mut self.add_voter {
            addition.last_offset = Some(last_offset);
            let responds_early = mutant!(shared.rules, AddedVoterAnsweredEarly);
            let responds_now = !addition.ack_when_committed || responds_early;
            if let Some(token) = addition.token.take_if(|_| responds_now) {
                shared.send_response(token, Response::AddRaftVoter(success()));
            }
        }
        Ok(ResponseOutcome::Handled)
    }

    /// Handles `REMOVE_RAFT_VOTER`. The response is sent when the new voter set is committed.
    pub(super) fn begin_removing_voter(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
        context: &RequestContext,
        request: &RemoveRaftVoterRequest,
    ) -> Result<(), ErrorResponse> {
        let key = ReplicaKey::new(NodeId(request.voter_id), request.voter_directory_id);
        if request.voter_id < 0 || key.directory_id.is_none() {
            let message = "the request names no voter with its directory";
            return refuse(Errors::INVALID_REQUEST, message);
        }
        let voters = self.check_voter_change_allowed(shared, cx.now_ms, "removing")?;
        let Some(new_voters) = voters.remove_voter(key) else {
            let message = format!("{key} cannot be removed from the voters {voters}");
            return refuse(Errors::VOTER_NOT_FOUND, message);
        };
        let timeout_ms = i64::from(shared.config.request_timeout_ms);
        let last_offset = self.append_voters_record(&mut shared.buffers, cx.now_ms, &new_voters);
        self.remove_voter = Some(RemoveVoter {
            timeout: Timer::new(cx.now_ms, timeout_ms),
            token: context.token,
            last_offset,
        });
        if mutant!(shared.rules, RemovedVoterAnsweredEarly) {
            self.finish_remove_voter(shared, success());
        }
        Ok(())
    }

    fn abort_add_voter(&mut self, shared: &mut Shared, error: Errors, message: String) {
        self.finish_add_voter(shared, ErrorResponse::with_message(error, message));
    }

    fn finish_add_voter(&mut self, shared: &mut Shared, response: VoterChangeResponse) {
        if let Some(token) = self.add_voter.take().and_then(|addition| addition.token) {
            shared.send_response(token, Response::AddRaftVoter(response));
        }
    }

    fn finish_remove_voter(&mut self, shared: &mut Shared, response: VoterChangeResponse) {
        if let Some(removal) = self.remove_voter.take() {
            shared.send_response(removal.token, Response::RemoveRaftVoter(response));
        }
    }

    pub(super) fn fail_voter_changes(&mut self, shared: &mut Shared, error: Errors) {
        self.finish_add_voter(shared, VoterChangeResponse::failed(error));
        self.finish_remove_voter(shared, VoterChangeResponse::failed(error));
    }

    /// Fails a voter change that has timed out. Returns the time until the next timeout, in ms.
    pub(super) fn expire_voter_changes(&mut self, shared: &mut Shared, now_ms: i64) -> i64 {
        let add_ms = self
            .add_voter
            .as_mut()
            .map(|addition| addition.timeout.remaining_ms(now_ms));
        let remove_ms = self
            .remove_voter
            .as_mut()
            .map(|removal| removal.timeout.remaining_ms(now_ms));
        if add_ms == Some(0) {
            self.finish_add_voter(shared, ErrorResponse::failed(Errors::REQUEST_TIMED_OUT));
        }
        if remove_ms == Some(0) {
            self.finish_remove_voter(shared, ErrorResponse::failed(Errors::REQUEST_TIMED_OUT));
        }
        [add_ms, remove_ms]
            .into_iter()
            .flatten()
            .filter(|ms| *ms != 0)
            .min()
            .unwrap_or(i64::MAX)
    }

    /// Completes the voter changes whose record is below `high_watermark`. A leader that has removed itself then resigns.
    pub(super) fn complete_committed_voter_changes(
        &mut self,
        shared: &mut Shared,
        high_watermark: i64,
    ) {
        let addition_offset = self
            .add_voter
            .as_ref()
            .and_then(|addition| addition.last_offset);
        let removal_offset = self
            .remove_voter
            .as_ref()
            .map(|removal| removal.last_offset);
        if addition_offset.is_some_and(|offset| high_watermark > offset) {
            self.finish_add_voter(shared, success());
        }
        if removal_offset.is_some_and(|offset| high_watermark > offset) {
            let error = if mutant!(shared.rules, RemovalCalledFailed) {
                Errors::VOTER_NOT_FOUND
            } else {
                Errors::NONE
            };
            self.finish_remove_voter(shared, VoterChangeResponse::failed(error));
            if !shared.is_voter() && !mutant!(shared.rules, RemovedLeaderStays) {
                self.request_resign();
            }
        } else if shared.rules.safeguards.late_removal_resigns == releases::Safeguard::Present
            && !shared.is_voter()
            && shared
                .partition
                .last_voter_set_entry()
                .is_some_and(|(offset, _)| high_watermark > offset)
            && !mutant!(shared.rules, RemovedLeaderStays)
        {
            // The leader's own removal was committed after its request had timed out.
            self.request_resign();
        }
    }
}

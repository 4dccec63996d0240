//! Polling in the roles Unattached, Prospective, Candidate and Resigned.

use determinism::java::HashTable;
use records::ReplicaKey;
use releases::raft::{AfterResignation, ElectionBackoff, ElectionLoss, RequestOrder};
use releases::{Rules, mutant}; // `mutant!` is true if a test has injected that bug.

use super::poll_outcome::{PollOutcome, RoleChange};
use super::shared::{Cx, Shared};
use crate::election::EpochElection;
use crate::message::{EndQuorumEpochRequest, Node, Request, VoteRequest};
use crate::role::{Candidate, Prospective, Resigned, Unattached, VoteKind};
use crate::{Endpoints, RaftFault};

/// The unit of the exponential backoff after a lost election, in Kafka 3.9 and 4.0.
const RETRY_BACKOFF_BASE_MS: i32 = 50;

impl Unattached {
    pub(super) fn poll(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
    ) -> Result<PollOutcome, RaftFault> {
        if shared.is_voter() {
            if let Some(remaining_ms) = shared.shutdown_remaining_ms(cx.now_ms) {
                return Ok(PollOutcome::Wait(remaining_ms));
            }
            if self.election_timer.is_expired(cx.now_ms) {
                return Ok(PollOutcome::Change(RoleChange::StartElection));
            }
        }
        let until_election_ms = self.election_timer.remaining_ms(cx.now_ms);
        let safeguards = &shared.rules.safeguards;
        let observers_start_elections = !safeguards.only_voters_stand.is_present();
        if observers_start_elections && self.voted_key.is_some() && until_election_ms == 0 {
            return Ok(PollOutcome::Change(RoleChange::StartElection));
        }
        if !safeguards.unattached_voter_fetches.is_present() && shared.is_voter() {
            return Ok(PollOutcome::Wait(until_election_ms));
        }
        let fetch_wait_ms = shared.maybe_send_fetch_to_any_bootstrap(cx.now_ms, self)?;
        Ok(match until_election_ms {
            0 => PollOutcome::Spin(fetch_wait_ms),
            _ => PollOutcome::Wait(fetch_wait_ms.min(until_election_ms)),
        })
    }
}

impl Prospective {
    pub(super) fn poll(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
    ) -> Result<PollOutcome, RaftFault> {
        let remaining_ms = match shared.shutdown_remaining_ms(cx.now_ms) {
            Some(remaining_ms) => remaining_ms,
            None if self.election_timer.is_expired(cx.now_ms) => {
                return Ok(PollOutcome::Change(
                    self.role_after_lost_pre_vote(&shared.rules),
                ));
            }
            None => self.election_timer.remaining_ms(cx.now_ms),
        };
        let (epoch, election) = (self.epoch, &self.election);
        let wait_ms = shared.maybe_send_vote_requests(cx, epoch, election, VoteKind::PreVote)?;
        Ok(PollOutcome::Wait(wait_ms.min(remaining_ms)))
    }

    /// The role after a lost pre-vote: Follower if the endpoints of the leader are known, or else Unattached.
    pub(super) fn role_after_lost_pre_vote(&self, rules: &Rules) -> RoleChange {
        if mutant!(rules, LostPreVoteIsIgnored) {
            return RoleChange::Candidate;
        }
        let (epoch, endpoints) = (self.epoch, self.leader_endpoints.clone());
        match self.leader {
            Some(leader) if !endpoints.is_empty() => RoleChange::Follower {
                epoch,
                leader,
                endpoints,
            },
            leader => RoleChange::Unattached { epoch, leader },
        }
    }
}

impl Candidate {
    pub(super) fn poll(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
    ) -> Result<PollOutcome, RaftFault> {
        let remaining_ms = if let Some(remaining_ms) = shared.shutdown_remaining_ms(cx.now_ms) {
            remaining_ms
        } else if self.is_backing_off {
            return Ok(match self.backoff_timer.remaining_ms(cx.now_ms) {
                0 => PollOutcome::Change(RoleChange::StartElection),
                remaining_ms => PollOutcome::Wait(remaining_ms),
            });
        } else if self.election_timer.is_expired(cx.now_ms) {
            return Ok(match shared.rules.raft.election_loss {
                ElectionLoss::BacksOff => PollOutcome::Wait(self.start_backing_off(shared, cx)),
                ElectionLoss::BacksOffAfterRejection | ElectionLoss::WaitsForTimeout => {
                    PollOutcome::Change(RoleChange::StartElection)
                }
            });
        } else {
            self.election_timer.remaining_ms(cx.now_ms)
        };
        let (epoch, election) = (self.epoch, &self.election);
        let wait_ms = shared.maybe_send_vote_requests(cx, epoch, election, VoteKind::Vote)?;
        Ok(PollOutcome::Wait(wait_ms.min(remaining_ms)))
    }

    /// Starts the election backoff if the candidate can no longer win, in the releases that have this backoff.
    pub(super) fn maybe_back_off(&mut self, shared: &mut Shared, cx: &Cx<'_>) {
        let has_backoff = shared.rules.raft.election_loss != ElectionLoss::WaitsForTimeout;
        if has_backoff && self.election.is_vote_rejected() && !self.is_backing_off {
            self.start_backing_off(shared, cx);
        }
    }

    /// Starts a randomized exponential backoff. Returns its length in ms.
    fn start_backing_off(&mut self, shared: &mut Shared, cx: &Cx<'_>) -> i64 {
        let lost_elections = self.attempts.max(1) - 1;
        let factor_bound = 2 << lost_elections.min(10);
        let max_ms = shared.config.election_backoff_max_ms;
        let (rules, draws) = (&shared.rules.raft, &mut shared.draws);
        let backoff_ms = match (rules.election_backoff, rules.election_loss) {
            // The cap has no jitter, so after a few lost elections all candidates back off for the same time.
            (ElectionBackoff::SoonTheSame, _) => {
                (100 * draws.next_int(2 << lost_elections.min(20))).min(max_ms)
            }
            (ElectionBackoff::Jittered, loss) => {
                let factor = match loss {
                    ElectionLoss::BacksOff => 1 + draws.next_int(factor_bound),
                    _ => draws.next_int_between(1, factor_bound),
                };
                let jittered_max_ms = max_ms + draws.next_int(RETRY_BACKOFF_BASE_MS);
                (RETRY_BACKOFF_BASE_MS * factor).min(jittered_max_ms)
            }
        };
        let backoff_ms = i64::from(backoff_ms);
        self.backoff_timer.restart(cx.now_ms, backoff_ms);
        self.is_backing_off = true;
        backoff_ms
    }
}

impl Shared {
    /// Sends vote requests as long as the election can be won. Returns the time to wait before the next attempt, in ms.
    fn maybe_send_vote_requests(
        &mut self,
        cx: &Cx<'_>,
        epoch: i32,
        election: &EpochElection,
        kind: VoteKind,
    ) -> Result<i64, RaftFault> {
        if election.is_vote_rejected() {
            return Ok(i64::MAX);
        }
        self.maybe_send_to_voters(cx, &election.unrecorded_voters(), |shared, voter| {
            shared.build_vote_request(epoch, voter, kind)
        })
    }

    fn build_vote_request(
        &self,
        epoch: i32,
        voter: ReplicaKey,
        kind: VoteKind,
    ) -> Result<Request, RaftFault> {
        let (end, local) = (self.end_of_log()?, self.local_key());
        let bumps_epoch = kind == VoteKind::PreVote && mutant!(self.rules, PreVoteRaisesEpoch);
        Ok(Request::Vote(VoteRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            voter_id: voter.id.0,
            replica_epoch: epoch + i32::from(bumps_epoch),
            replica_id: local.id.0,
            replica_directory_id: local.directory_id_or_zero(),
            voter_directory_id: voter.directory_id_or_zero(),
            last_offset_epoch: end.epoch,
            last_offset: end.offset,
            pre_vote: kind == VoteKind::PreVote,
        }))
    }
}

impl Resigned {
    pub(super) fn poll(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
    ) -> Result<PollOutcome, RaftFault> {
        let unacked = self.unacked_voters.iter();
        let mut nodes: Vec<Node> = unacked
            .map(|id| shared.voter_node(*id))
            .collect::<Result<_, _>>()?;
        let rule = shared.rules.raft.node_hash;
        if shared.rules.raft.request_order != RequestOrder::ById {
            HashTable::new().sort(&mut nodes, |node| node.hash_code(rule));
        }
        let mut request_wait_ms = i64::MAX;
        for node in nodes {
            let result = shared.maybe_send_request(cx.now_ms, &node, |shared| {
                Ok::<_, RaftFault>(self.build_end_quorum_epoch(shared))
            })?;
            request_wait_ms = request_wait_ms.min(result.time_to_wait_ms);
        }
        if let Some(remaining_ms) = shared.shutdown_remaining_ms(cx.now_ms) {
            return Ok(PollOutcome::Wait(remaining_ms.min(request_wait_ms)));
        }
        if !self.election_timer.is_expired(cx.now_ms) {
            let until_election_ms = self.election_timer.remaining_ms(cx.now_ms);
            return Ok(PollOutcome::Wait(until_election_ms.min(request_wait_ms)));
        }
        // The epoch increases, so that no replica treats this replica as the leader any more.
        Ok(PollOutcome::Change(
            match shared.rules.raft.after_resignation {
                AfterResignation::VoterBecomesCandidate if shared.is_voter() => {
                    RoleChange::Candidate
                }
                _ => RoleChange::Unattached {
                    epoch: self.epoch.wrapping_add(1),
                    leader: None,
                },
            },
        ))
    }

    fn build_end_quorum_epoch(&self, shared: &Shared) -> Request {
        Request::EndQuorumEpoch(EndQuorumEpochRequest {
            cluster_id: Some(shared.config.cluster_id.clone()),
            leader_id: self.local_id.0,
            leader_epoch: self.epoch,
            preferred_candidates: self.preferred_successors.clone(),
            leader_endpoints: Endpoints::empty(),
        })
    }
}

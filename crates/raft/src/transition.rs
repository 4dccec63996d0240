//! Changes between roles: which changes are allowed, which state is kept, and which state is synced.
//!
//! Source: `4.4:raft/…/QuorumState.java`, `3.9:raft/…/QuorumState.java`.

use records::{NodeId, ReplicaKey};
use releases::mutant; // `mutant!` is true if a test has injected that bug.
use releases::raft::{AfterResignation, PreVote, UpdateVoter};

use crate::accumulator::Accumulator;
use crate::election::EpochElection;
use crate::partition_state::is_reconfig_supported;
use crate::replica::{Cx, Replica};
use crate::role::{
    Candidate, ElectionWin, Follower, KRaftVersionUpgrade, Leader, LeaderStart, Prospective,
    Resigned, Role, State, Unattached,
};
use crate::timer::Timer;
use crate::{Endpoints, RaftFault};

impl Replica {
    pub(crate) fn unattached_state(
        &mut self,
        cx: &Cx<'_>,
        epoch: i32,
        leader: Option<NodeId>,
        voted_key: Option<ReplicaKey>,
        high_watermark: Option<i64>,
    ) -> State {
        let election_timer = Timer::new(cx.now_ms, self.shared.random_election_timeout_ms());
        State::Unattached(Unattached {
            epoch,
            leader,
            voted_key,
            high_watermark,
            election_timer,
        })
    }

    /// Begins an election in which this replica votes for itself. `target_role` is the name of its new role.
    fn new_election(&self, target_role: &str) -> Result<EpochElection, RaftFault> {
        let order = self.shared.rules.raft.voter_keys_order;
        let voters = self.shared.voters().keys_in_set_order(order);
        EpochElection::new(voters, self.shared.config.node_id)
            .ok_or_else(|| self.not_a_voter_error(target_role))
    }

    pub(crate) fn candidate_state(
        &mut self,
        cx: &Cx<'_>,
        epoch: i32,
        high_watermark: Option<i64>,
        attempts: u32,
    ) -> Result<Candidate, RaftFault> {
        let election_timer = Timer::new(cx.now_ms, self.shared.random_election_timeout_ms());
        self.check_voter("Candidate")?;
        Ok(Candidate {
            epoch,
            local_key: self.shared.local_key(),
            election: self.new_election("Candidate")?,
            high_watermark,
            election_timer,
            attempts,
            backoff_timer: Timer::new(cx.now_ms, 0),
            is_backing_off: false,
        })
    }

    pub(crate) fn follower_state(
        &self,
        cx: &Cx<'_>,
        epoch: i32,
        leader: NodeId,
        leader_endpoints: Endpoints,
        voted_key: Option<ReplicaKey>,
        high_watermark: Option<i64>,
    ) -> State {
        let fetch_timeout_ms = i64::from(self.shared.config.fetch_timeout_ms);
        let update_voter_period_ms = match self.shared.rules.raft.update_voter {
            UpdateVoter::WhenOutOfDate => fetch_timeout_ms * 3,
            // With kraft.version 0, these releases also send the update once to every leader.
            UpdateVoter::AlsoToEveryLeader => fetch_timeout_ms,
        };
        State::Follower(Follower {
            epoch,
            leader,
            leader_endpoints,
            voted_key,
            high_watermark,
            fetch_timeout_ms,
            fetch_timer: Timer::new(cx.now_ms, fetch_timeout_ms),
            update_voter_period_ms,
            update_voter_timer: Timer::new(cx.now_ms, update_voter_period_ms),
            has_fetched_from_leader: false,
            has_leader_resigned: false,
            has_updated_leader: false,
            fetching_snapshot: None,
        })
    }

    fn transition_error(&self, target_role: &str, reason: &str) -> RaftFault {
        let (role, epoch) = (self.role.role(), self.role.epoch());
        RaftFault::illegal(format!(
            "no transition to {target_role} from {role} of epoch {epoch}: {reason}"
        ))
    }

    fn check_voter(&self, target_role: &str) -> Result<(), RaftFault> {
        if self.shared.is_voter() {
            Ok(())
        } else {
            Err(self.not_a_voter_error(target_role))
        }
    }

    fn not_a_voter_error(&self, target_role: &str) -> RaftFault {
        let key = self.shared.local_key();
        let voters = self.shared.voters();
        self.transition_error(
            target_role,
            &format!("replica {key} is none of the voters {voters}"),
        )
        .with_assertion(crate::Assertion::IsVoter)
    }

    /// Changes to Unattached: in a newer epoch or, from Prospective only, in the current epoch.
    pub(crate) fn become_unattached(
        &mut self,
        cx: &mut Cx<'_>,
        epoch: i32,
        leader: Option<NodeId>,
    ) -> Result<(), RaftFault> {
        let current = self.role.epoch();
        let same_epoch = epoch == current && self.role.role() == Role::Prospective;
        if epoch <= current && !same_epoch {
            return Err(self.transition_error("Unattached", &format!("epoch {epoch} is not newer")));
        }
        let timeout_ms = self.unattached_timeout_ms(cx.now_ms);
        let voted_key = self.role.voted_key().filter(|_| same_epoch);
        let next = State::Unattached(Unattached {
            epoch,
            leader,
            voted_key,
            high_watermark: self.role.high_watermark(),
            election_timer: Timer::new(cx.now_ms, timeout_ms),
        });
        if !mutant!(self.shared.rules, EpochNotStored) {
            self.store_election(cx, &*next)?;
        }
        self.transition_in_memory(cx, next)
    }

    /// The election timeout for Unattached. A running timeout carries over, so that epoch bumps by peers cannot postpone it forever.
    fn unattached_timeout_ms(&mut self, now_ms: i64) -> i64 {
        if !self.shared.is_voter() {
            return i64::MAX;
        }
        let after_resignation = self.shared.rules.raft.after_resignation;
        let running_timer = match &mut self.role {
            State::Candidate(state) => Some(&mut state.election_timer),
            State::Unattached(state) => Some(&mut state.election_timer),
            State::Prospective(state) if !state.election.is_vote_rejected() => {
                Some(&mut state.election_timer)
            }
            State::Resigned(state) if after_resignation == AfterResignation::BecomesUnattached => {
                Some(&mut state.election_timer)
            }
            _ => None,
        };
        match running_timer {
            Some(timer) => timer.remaining_ms(now_ms),
            None => self.shared.random_election_timeout_ms(),
        }
    }

    /// Votes for `candidate` in the current epoch, as Unattached or Prospective.
    pub(crate) fn cast_vote(
        &mut self,
        cx: &mut Cx<'_>,
        candidate: ReplicaKey,
    ) -> Result<(), RaftFault> {
        if candidate.id == self.shared.config.node_id {
            return Err(self.transition_error("a vote", "the candidate has the local node id"));
        }
        let epoch = self.role.epoch();
        let (leader, high_watermark) = (self.role.leader(), self.role.high_watermark());
        let next = match &self.role {
            State::Unattached(_) => {
                self.unattached_state(cx, epoch, leader, Some(candidate), high_watermark)
            }
            State::Prospective(state) => {
                let (attempts, endpoints) = (state.attempts, state.leader_endpoints.clone());
                let next =
                    self.prospective_state(cx, leader, endpoints, Some(candidate), attempts)?;
                State::Prospective(next)
            }
            _ => return Err(self.transition_error("a vote", "neither Unattached nor Prospective")),
        };
        if !mutant!(self.shared.rules, VoteNotStored) {
            self.store_election(cx, &*next)?;
        }
        self.transition_in_memory(cx, next)
    }

    fn prospective_state(
        &mut self,
        cx: &Cx<'_>,
        leader: Option<NodeId>,
        leader_endpoints: Endpoints,
        voted_key: Option<ReplicaKey>,
        attempts: u32,
    ) -> Result<Prospective, RaftFault> {
        let election_timer = Timer::new(cx.now_ms, self.shared.random_election_timeout_ms());
        Ok(Prospective {
            epoch: self.role.epoch(),
            leader,
            leader_endpoints,
            voted_key,
            election: self.new_election("Prospective")?,
            high_watermark: self.role.high_watermark(),
            election_timer,
            attempts,
        })
    }

    /// Whether `endpoints` has more listeners than are known for the leader or, in releases that adopt a new address, a changed one.
    pub(crate) fn are_new_leader_endpoints(&self, endpoints: &Endpoints) -> bool {
        let known = self.role.leader_endpoints();
        let has_moved = |(name, address)| known.address(name).is_some_and(|old| old != address);
        let safeguard = self.shared.rules.safeguards.new_leader_address_is_adopted;
        endpoints.len() > known.len()
            || (safeguard.is_present()
                && !matches!(self.role, State::Leader(_) | State::Resigned(_))
                && endpoints.iter().any(has_moved))
    }

    /// Changes to Follower. The endpoints of the leader must be known.
    pub(crate) fn become_follower(
        &mut self,
        cx: &mut Cx<'_>,
        epoch: i32,
        leader: NodeId,
        endpoints: Endpoints,
    ) -> Result<(), RaftFault> {
        let current = self.role.epoch();
        let target_role = format!("Follower of {leader} in epoch {epoch}");
        if endpoints.is_empty() {
            return Err(self
                .transition_error(&target_role, "its endpoints are not known")
                .with_assertion(crate::Assertion::LeaderHasEndpoints));
        } else if leader == self.shared.config.node_id {
            return Err(self.transition_error(&target_role, "that is the local node"));
        } else if epoch < current {
            return Err(self.transition_error(&target_role, "the epoch is over"));
        } else if epoch == current {
            match &self.role {
                State::Follower(_) if !self.are_new_leader_endpoints(&endpoints) => {
                    return Err(self.transition_error(&target_role, "it follows already"));
                }
                State::Leader(_) => {
                    return Err(self.transition_error(&target_role, "it leads itself"));
                }
                _ => {}
            }
        }
        let voted_key = self.role.voted_key().filter(|_| epoch == current);
        let voted_key = self.retained_vote(voted_key);
        let high_watermark = self.role.high_watermark();
        let next = self.follower_state(cx, epoch, leader, endpoints, voted_key, high_watermark);
        if !mutant!(self.shared.rules, LeaderNotStored) {
            self.store_election(cx, &*next)?;
        }
        self.transition_in_memory(cx, next)
    }

    /// Changes to Prospective. Nothing is written to disk. Returns true if its own vote is a majority.
    pub(crate) fn become_prospective(&mut self, cx: &mut Cx<'_>) -> Result<bool, RaftFault> {
        self.check_voter("Prospective")?;
        let attempts = match &self.role {
            State::Leader(_) | State::Prospective(_) => {
                return Err(
                    self.transition_error("Prospective", "that role does not stand for election")
                );
            }
            State::Candidate(state) => state.attempts + 1,
            _ => 1,
        };
        let (leader, endpoints) = (self.role.leader(), self.role.leader_endpoints());
        let next =
            self.prospective_state(cx, leader, endpoints, self.role.voted_key(), attempts)?;
        let is_vote_granted = next.election.is_vote_granted();
        self.transition_in_memory(cx, State::Prospective(next))?;
        Ok(is_vote_granted)
    }

    /// Changes to Candidate in the next epoch. Returns `Some` if its own vote already wins the election.
    pub(crate) fn become_candidate(
        &mut self,
        cx: &mut Cx<'_>,
    ) -> Result<Option<ElectionWin>, RaftFault> {
        self.check_voter("Candidate")?;
        let attempts = match (&self.role, self.shared.rules.raft.pre_vote) {
            (State::Prospective(state), _) => state.attempts,
            (_, PreVote::Asked) => {
                return Err(self.transition_error("Candidate", "without a pre-vote"));
            }
            (State::Leader(_), PreVote::Absent) => {
                return Err(self
                    .transition_error("Candidate", "it leads already")
                    .with_assertion(crate::Assertion::IsNotLeader));
            }
            (State::Candidate(state), PreVote::Absent) => state.attempts + 1,
            (_, PreVote::Absent) => 1,
        };
        let epoch = self.role.epoch().wrapping_add(1);
        let next = self.candidate_state(cx, epoch, self.role.high_watermark(), attempts)?;
        let election_win = next.election_win(self.shared.rules.raft.granting_voters_order);
        let next = State::Candidate(next);
        if !mutant!(self.shared.rules, CandidacyNotStored) {
            self.store_election(cx, &*next)?;
        }
        self.transition_in_memory(cx, next)?;
        Ok(election_win)
    }

    /// The state of a new leader. It does not know the high watermark until a record of its epoch is committed.
    pub(crate) fn new_leader_state(
        &self,
        cx: &Cx<'_>,
        election_win: ElectionWin,
        accumulator: Accumulator,
    ) -> Result<Leader, RaftFault> {
        self.check_voter("Leader")?;
        let voter_set = self.shared.voters().clone();
        let kraft_version = self.shared.partition.last_kraft_version();
        let upgrade = self.initial_upgrade_state(kraft_version, &voter_set)?;
        let start = LeaderStart {
            local: self.shared.local_voter_node(),
            epoch: election_win.epoch,
            epoch_start_offset: self.shared.log.end_offset(),
            voter_set,
            voter_set_offset: self.voters_offset(),
            kraft_version,
            granting_voters: election_win.granting_voters,
            fetch_timeout_ms: i64::from(self.shared.config.fetch_timeout_ms),
            rules: self.shared.rules.clone(),
        };
        Ok(Leader::new(start, accumulator, upgrade, cx.now_ms))
    }

    fn initial_upgrade_state(
        &self,
        kraft_version: i16,
        voters: &crate::VoterSet,
    ) -> Result<KRaftVersionUpgrade, RaftFault> {
        use releases::raft::KRaftVersionUpgrade as Rule;
        if is_reconfig_supported(kraft_version)
            || self.shared.rules.raft.kraft_version_upgrade == Rule::Absent
        {
            return Ok(KRaftVersionUpgrade::Unavailable);
        }
        let updated = voters.update_voter_ignoring_directory_id(self.shared.local_voter_node());
        updated
            .map(KRaftVersionUpgrade::CollectingVoters)
            .ok_or_else(|| {
                self.transition_error("Leader", "the replica has no entry in the voter set")
            })
    }

    pub(crate) fn resigned_state(
        &mut self,
        cx: &Cx<'_>,
        epoch: i32,
        preferred_successors: Vec<ReplicaKey>,
    ) -> State {
        let timer = Timer::new(cx.now_ms, self.shared.random_election_timeout_ms());
        State::Resigned(Resigned::new(
            epoch,
            self.shared.config.node_id,
            self.shared.config.local_listeners.clone(),
            self.shared.voters(),
            timer,
            preferred_successors,
        ))
    }
}

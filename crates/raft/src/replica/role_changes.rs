//! The side effects of a role change: it resets connections, fails waiting fetches, notifies listeners, and appends a leader's first batch.

use records::{NodeId, ReplicaKey};
use releases::mutant; // `mutant!` is true if a test has injected that bug.
use releases::raft::PreVote;

use super::Replica;
use super::poll_outcome::RoleChange;
use super::shared::{Cx, Shared};
use crate::accumulator::Accumulator;
use crate::message::Errors;
use crate::partition_state::is_reconfig_supported;
use crate::role::{ElectionWin, Leader, State};
use crate::{Endpoints, RaftFault, control_batch};

impl Replica {
    pub(super) fn change_role(
        &mut self,
        cx: &mut Cx<'_>,
        change: RoleChange,
    ) -> Result<(), RaftFault> {
        match change {
            RoleChange::StartElection => self.start_election(cx),
            RoleChange::Candidate => self.transition_to_candidate(cx),
            RoleChange::Leader(election_win) => self.on_become_leader(cx, election_win),
            RoleChange::Unattached { epoch, leader } => {
                self.transition_to_unattached(cx, epoch, leader)
            }
            RoleChange::Follower {
                epoch,
                leader,
                endpoints,
            } => self.transition_to_follower(cx, epoch, leader, endpoints),
            RoleChange::Resigned {
                preferred_successors,
            } => self.transition_to_resigned(cx, preferred_successors),
        }
    }

    pub(super) fn start_election(&mut self, cx: &mut Cx<'_>) -> Result<(), RaftFault> {
        match self.shared.rules.raft.pre_vote {
            PreVote::Asked => {
                let has_won_pre_vote = self.become_prospective(cx)?;
                if has_won_pre_vote {
                    return self.transition_to_candidate(cx);
                }
                self.shared.requests.reset_all();
                Ok(())
            }
            PreVote::Absent => self.transition_to_candidate(cx),
        }
    }

    pub(super) fn transition_to_candidate(&mut self, cx: &mut Cx<'_>) -> Result<(), RaftFault> {
        let election_win = self.become_candidate(cx)?;
        self.announce_leader();
        self.on_become_candidate(cx, election_win)
    }

    /// Becomes the leader if the candidate's own vote is a majority. Otherwise resets the connections for the election.
    pub(super) fn on_become_candidate(
        &mut self,
        cx: &mut Cx<'_>,
        election_win: Option<ElectionWin>,
    ) -> Result<(), RaftFault> {
        if let Some(election_win) = election_win {
            return self.on_become_leader(cx, election_win);
        }
        self.shared.requests.reset_all();
        Ok(())
    }

    fn on_become_leader(
        &mut self,
        cx: &mut Cx<'_>,
        election_win: ElectionWin,
    ) -> Result<(), RaftFault> {
        let epoch = election_win.epoch;
        let accumulator = Accumulator::new(
            epoch,
            self.shared.log.end_offset(),
            self.shared.config.append_linger_ms,
            self.shared.config.shared_batches,
            self.shared.rules.raft.batch_drain,
        );
        let mut leader = self.new_leader_state(cx, election_win, accumulator)?;
        if !mutant!(self.shared.rules, LeadershipNotStored) {
            self.store_election(cx, &leader)?;
        }
        self.shared.log.initialize_leader_epoch(cx.disk, epoch)?;
        leader.append_start_of_epoch_records(&mut self.shared, cx)?;
        self.transition_in_memory(cx, State::Leader(Box::new(leader)))?;
        self.shared.requests.reset_all();
        Ok(())
    }

    pub(super) fn transition_to_unattached(
        &mut self,
        cx: &mut Cx<'_>,
        epoch: i32,
        leader: Option<NodeId>,
    ) -> Result<(), RaftFault> {
        self.become_unattached(cx, epoch, leader)?;
        self.announce_leader();
        self.shared.requests.reset_all();
        let safeguards = &self.shared.rules.safeguards;
        if safeguards.deposed_leader_ends_fetches.is_present() {
            self.shared
                .fail_waiting_fetches(&*self.role, Errors::NOT_LEADER_OR_FOLLOWER);
        }
        Ok(())
    }

    pub(super) fn transition_to_resigned(
        &mut self,
        cx: &mut Cx<'_>,
        preferred_successors: Vec<ReplicaKey>,
    ) -> Result<(), RaftFault> {
        self.shared
            .fail_waiting_fetches(&*self.role, Errors::NOT_LEADER_OR_FOLLOWER);
        let state = self.resigned_state(cx, self.role.epoch(), preferred_successors);
        self.transition_in_memory(cx, state)?;
        self.announce_resigned_leader();
        self.shared.requests.reset_all();
        Ok(())
    }

    pub(super) fn transition_to_follower(
        &mut self,
        cx: &mut Cx<'_>,
        epoch: i32,
        leader: NodeId,
        endpoints: Endpoints,
    ) -> Result<(), RaftFault> {
        self.become_follower(cx, epoch, leader, endpoints)?;
        self.announce_leader();
        self.on_become_follower();
        Ok(())
    }

    pub(super) fn on_become_follower(&mut self) {
        self.shared.requests.reset_all();
        self.shared
            .fail_waiting_fetches(&*self.role, Errors::NOT_LEADER_OR_FOLLOWER);
        while self.shared.uncommitted.pop_first().is_some() {}
    }

    /// Cancels the pending work of a role: a partly fetched snapshot, and a voter change in progress.
    pub(crate) fn leave_role(&mut self, cx: &mut Cx<'_>) -> Result<(), RaftFault> {
        match &mut self.role {
            State::Follower(follower) => {
                if let Some(download) = follower.fetching_snapshot.take() {
                    download.abandon(cx.disk)?;
                }
            }
            State::Leader(leader) => {
                leader.fail_voter_changes(&mut self.shared, Errors::NOT_LEADER_OR_FOLLOWER);
                leader.accumulator.close(&mut self.shared.buffers);
            }
            _ => {}
        }
        Ok(())
    }
}

impl Leader {
    /// Appends the first control batch of the epoch. It includes the voter set if that is so far only in the bootstrap
    /// snapshot (offset −1), or if this leader's entry in it is out of date.
    fn append_start_of_epoch_records(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
    ) -> Result<(), RaftFault> {
        let start = &self.start;
        let mut records = vec![control_batch::leader_change(
            self.local_id(),
            self.voter_states().iter().map(|state| state.key.id),
            start.granting_voters.iter().copied(),
        )];
        if is_reconfig_supported(start.kraft_version) {
            let offset = start.voter_set_offset.ok_or_else(|| {
                RaftFault::illegal(format!(
                    "kraft.version is {} and neither log nor checkpoint holds a voter set",
                    start.kraft_version
                ))
            })?;
            let seems_written = mutant!(shared.rules, VotersOnlyInFirstEpoch) && start.epoch > 1;
            if (offset == -1 && !seems_written)
                || start.voter_set.voter_node_needs_update(&start.local)
            {
                let updated = start.voter_set.update_voter(start.local.clone());
                let updated = updated.ok_or_else(|| {
                    RaftFault::illegal(format!(
                        "the leader is none of the voters {}",
                        start.voter_set
                    ))
                })?;
                records.push(control_batch::kraft_version(start.kraft_version));
                records.push(control_batch::voters(&updated));
            }
        }
        self.accumulator
            .append_control(cx.now_ms, &mut shared.buffers, &records);
        Ok(())
    }
}

//! The election state on disk: which part of a role is stored, and which role a replica assumes at startup.
//!
//! Source: `4.4:raft/…/{QuorumState,ElectionState}.java`.

use std::collections::BTreeSet;

use raft_log::ReadError;
use raft_log::quorum_state::{self, QuorumStateFile, QuorumStateVersion};
use records::{NodeId, OffsetAndEpoch, ReplicaKey};
use releases::mutant; // `mutant!` is true if a test has injected that bug.
use releases::raft::{OwnVoteAtStart, StoredElection, VoteMemory};

use crate::RaftFault;
use crate::partition_state::is_reconfig_supported;
use crate::replica::{Cx, Replica};
use crate::role::{EpochState, State};
use crate::voter_set::matches_key;

impl Replica {
    /// The role that follows from the stored election state and the end of the log.
    pub(crate) fn initial_state(
        &mut self,
        cx: &mut Cx<'_>,
        stored: &QuorumStateFile,
        log_end: OffsetAndEpoch,
    ) -> Result<State, RaftFault> {
        let local = self.shared.local_key();
        let voters = self.shared.voters().clone();
        let voted_for_self = stored
            .voted_key()
            .is_some_and(|key| matches_key(key, local));
        let may_be_candidate = match self.shared.rules.raft.own_vote_at_start {
            OwnVoteAtStart::VoterIsCandidate => self.shared.is_voter(),
            OwnVoteAtStart::AlwaysCandidate => true,
        };
        Ok(if stored.leader_epoch < log_end.epoch {
            self.unattached_state(cx, log_end.epoch, None, None, None)
        } else if stored.leader_id == Some(local.id) {
            self.resigned_state(cx, stored.leader_epoch, Vec::new())
        } else if voted_for_self && may_be_candidate {
            State::Candidate(self.candidate_state(cx, stored.leader_epoch, None, 1)?)
        } else if let (Some(leader), None) = (stored.leader_id, self.vote_overriding_leader(stored))
        {
            let endpoints = voters.listeners(leader);
            // No endpoints means that the stored leader is not a voter. Only releases with the `Readable` rule tolerate that.
            if endpoints.is_empty()
                && self.shared.rules.raft.stored_election != StoredElection::Readable
            {
                return Err(RaftFault::illegal(format!(
                    "quorum-state names the leader {leader}, which is none of the voters {voters}"
                )));
            }
            let voted_key = self.retained_vote(stored.voted_key());
            if endpoints.is_empty() {
                self.unattached_state(cx, stored.leader_epoch, Some(leader), voted_key, None)
            } else {
                self.follower_state(cx, stored.leader_epoch, leader, endpoints, voted_key, None)
            }
        } else {
            self.unattached_state(cx, stored.leader_epoch, None, stored.voted_key(), None)
        })
    }

    /// The stored vote, in releases that never store both a vote and a leader and so give the vote priority; otherwise `None`.
    fn vote_overriding_leader(&self, stored: &QuorumStateFile) -> Option<ReplicaKey> {
        match self.shared.rules.raft.vote_memory {
            VoteMemory::ForgottenWithLeader => stored.voted_key(),
            VoteMemory::KeptForEpoch => None,
        }
    }

    /// The vote to keep once the leader of the epoch is known; `None` in releases that clear the vote.
    pub(crate) fn retained_vote(&self, voted_key: Option<ReplicaKey>) -> Option<ReplicaKey> {
        match self.shared.rules.raft.vote_memory {
            VoteMemory::ForgottenWithLeader => None,
            VoteMemory::KeptForEpoch => voted_key,
        }
    }

    /// Writes the election state of a role to `quorum-state` and syncs it.
    pub(crate) fn store_election(
        &self,
        cx: &mut Cx<'_>,
        state: &dyn EpochState,
    ) -> Result<(), RaftFault> {
        let (epoch, leader) = (state.epoch(), state.leader());
        let voted_key = match leader {
            Some(_) => self.retained_vote(state.voted_key()),
            None => state.voted_key(),
        };
        let forces_v1 = mutant!(self.shared.rules, QuorumStateTooNew)
            && self.shared.rules.raft.stored_election == StoredElection::Readable;
        let file = if forces_v1 || is_reconfig_supported(self.shared.partition.last_kraft_version())
        {
            QuorumStateFile::v1(epoch, leader, voted_key)
        } else {
            let voters = state.voters().unwrap_or_else(|| {
                let voters = self.shared.voters().in_map_order();
                voters.map(|node| node.voter_key.id).collect()
            });
            QuorumStateFile::v0(epoch, leader, voted_key.map(|key| key.id), voters)
        };
        let path = self.quorum_state_path();
        if mutant!(self.shared.rules, VoteWrittenInPlace) {
            cx.disk.create(&path)?;
            cx.disk.append(&path, &file.to_bytes())?;
            return Ok(());
        }
        file.write(cx.disk, &path)?;
        Ok(())
    }

    fn quorum_state_path(&self) -> String {
        let dir = &self.shared.config.partition_dir;
        format!("{dir}/{}", quorum_state::FILE_NAME)
    }

    /// Changes the role without storing it. If the epoch, leader or vote changes, call [`Self::store_election`] first.
    pub(crate) fn transition_in_memory(
        &mut self,
        cx: &mut Cx<'_>,
        next: State,
    ) -> Result<(), RaftFault> {
        self.leave_role(cx)?;
        let leader = next.leader().map(|id| id.0);
        tracing::info!(role = ?next.role(), epoch = next.epoch(), leader, "takes a role");
        self.role = next;
        Ok(())
    }

    /// Reads `quorum-state` and checks its voters, as `3.7:raft/…/QuorumState.java` does. `None` if the file is missing or was discarded.
    fn read_and_check_voters(
        &self,
        cx: &mut Cx<'_>,
        path: &str,
    ) -> Result<Option<QuorumStateFile>, RaftFault> {
        let file = match QuorumStateFile::read(cx.disk, path) {
            Ok(Some(file)) => file,
            Err(ReadError::Corrupt(_))
                if !QuorumStateFile::has_data_version(&cx.disk.read(path)?) =>
            {
                cx.disk.remove(path)?;
                return Ok(None);
            }
            other => return Ok(other?),
        };
        let QuorumStateVersion::V0 { current_voters, .. } = &file.version else {
            return Err(RaftFault::illegal(
                "quorum-state has data_version 1, which needs Kafka 3.8 or later",
            ));
        };
        let voters = self.shared.voters();
        let stored: BTreeSet<NodeId> = current_voters.iter().copied().collect();
        if !stored.is_empty() && stored != voters.voter_ids().collect() {
            let stored: Vec<String> = stored.iter().map(ToString::to_string).collect();
            return Err(RaftFault::illegal(format!(
                "quorum-state has the voters {{{}}}, but controller.quorum.voters has {voters}",
                stored.join(", ")
            )));
        }
        if file.voted_id.is_some() && !self.shared.is_voter() {
            return Err(RaftFault::illegal(
                "quorum-state contains a vote, but the node is no voter",
            ));
        }
        Ok(Some(file))
    }

    /// The stored election state. If there is none, it is epoch 0 without leader and vote.
    pub(crate) fn read_election(&self, cx: &mut Cx<'_>) -> Result<QuorumStateFile, RaftFault> {
        let path = self.quorum_state_path();
        let file = match self.shared.rules.raft.stored_election {
            StoredElection::SameVoters => self.read_and_check_voters(cx, &path)?,
            StoredElection::LeaderIsVoter | StoredElection::Readable => {
                QuorumStateFile::read(cx.disk, &path)?
            }
        };
        let file = file.filter(|_| !mutant!(self.shared.rules, ElectionForgotten));
        Ok(file.unwrap_or(QuorumStateFile::v1(0, None, None)))
    }
}

//! The roles of a replica. Each file contains the state of one role, and the functions that need only this state.
//!
//! The module `transition` contains the changes between roles. The methods in `replica` define how a role handles
//! messages and timers.

mod candidate;
mod change_voter;
mod epoch_state;
mod follower;
mod kraft_version_upgrade;
mod leader;
#[cfg(test)]
mod leader_tests;
mod prospective;
mod replica_state;
mod resigned;
mod unattached;

use std::ops::Deref;

pub(crate) use candidate::{Candidate, ElectionWin};
pub(crate) use change_voter::{AddVoter, RemoveVoter};
pub(crate) use epoch_state::{EpochState, LogComparison, VoteKind};
pub(crate) use follower::Follower;
pub(crate) use kraft_version_upgrade::KRaftVersionUpgrade;
pub(crate) use leader::{Leader, LeaderStart};
pub(crate) use prospective::Prospective;
pub(crate) use replica_state::ReplicaState;
pub(crate) use resigned::Resigned;
pub(crate) use unattached::Unattached;

/// The name of a replica's role.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr, strum::Display,
)]
pub enum Role {
    /// The replica knows no leader, or not its endpoints. It may have voted.
    Unattached,
    /// The replica requests pre-votes (KIP-996).
    Prospective,
    /// The replica requests votes.
    Candidate,
    /// The replica fetches from a leader, as a voter or an observer.
    Follower,
    Leader,
    /// The replica was the leader, and notifies the other voters that it resigned.
    Resigned,
}

impl Role {
    /// The name of the role in Kafka's state classes.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

#[derive(Clone, Debug)]
pub(crate) enum State {
    Unattached(Unattached),
    Prospective(Prospective),
    Candidate(Candidate),
    Follower(Follower),
    Leader(Box<Leader>),
    Resigned(Resigned),
}

impl State {
    pub(crate) fn role(&self) -> Role {
        match self {
            State::Unattached(_) => Role::Unattached,
            State::Prospective(_) => Role::Prospective,
            State::Candidate(_) => Role::Candidate,
            State::Follower(_) => Role::Follower,
            State::Leader(_) => Role::Leader,
            State::Resigned(_) => Role::Resigned,
        }
    }
}

/// Gives access to the state that all roles have in common.
impl Deref for State {
    type Target = dyn EpochState;

    fn deref(&self) -> &Self::Target {
        match self {
            State::Unattached(state) => state,
            State::Prospective(state) => state,
            State::Candidate(state) => state,
            State::Follower(state) => state,
            State::Leader(state) => &**state,
            State::Resigned(state) => state,
        }
    }
}

use records::{NodeId, ReplicaKey};
use releases::raft::SetOrder;

use super::EpochState;
use crate::election::EpochElection;
use crate::timer::Timer;

/// A candidate has voted for itself in a new epoch, and requests the votes of the other voters.
///
/// Source: `4.4:raft/…/CandidateState.java`; `3.9:raft/…/CandidateState.java` for the backoff.
#[derive(Clone, Debug)]
pub(crate) struct Candidate {
    pub(crate) epoch: i32,
    pub(crate) local_key: ReplicaKey,
    pub(crate) election: EpochElection,
    pub(crate) high_watermark: Option<i64>,
    pub(crate) election_timer: Timer,
    /// Number of consecutive elections, including this one.
    pub(crate) attempts: u32,
    /// Times the backoff after a lost election. Only meaningful while `is_backing_off` is set.
    pub(crate) backoff_timer: Timer,
    pub(crate) is_backing_off: bool,
}

/// The epoch that a candidate won, and the voters that elected it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ElectionWin {
    pub(crate) epoch: i32,
    pub(crate) granting_voters: Vec<NodeId>,
}

impl Candidate {
    /// The result of the election; `None` if there is no majority yet.
    pub(crate) fn election_win(&self, order: SetOrder) -> Option<ElectionWin> {
        self.election.is_vote_granted().then(|| ElectionWin {
            epoch: self.epoch,
            granting_voters: self.election.granting_voters(order),
        })
    }
}

impl EpochState for Candidate {
    fn epoch(&self) -> i32 {
        self.epoch
    }

    fn voted_key(&self) -> Option<ReplicaKey> {
        Some(self.local_key)
    }

    fn voters(&self) -> Option<Vec<NodeId>> {
        Some(self.election.voter_ids().collect())
    }

    fn high_watermark(&self) -> Option<i64> {
        self.high_watermark
    }
}

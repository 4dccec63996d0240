use records::{NodeId, ReplicaKey};

use super::epoch_state::{EpochState, LogComparison, VoteKind, can_grant_without_leader};
use crate::timer::Timer;

/// An unattached replica knows no endpoint of a leader. It looks for a leader and, if it is a voter, waits for its
/// election timeout.
///
/// Source: `4.4:raft/…/UnattachedState.java`.
#[derive(Clone, Debug)]
pub(crate) struct Unattached {
    pub(crate) epoch: i32,
    /// The leader of the epoch, if only its id is known.
    pub(crate) leader: Option<NodeId>,
    pub(crate) voted_key: Option<ReplicaKey>,
    pub(crate) high_watermark: Option<i64>,
    pub(crate) election_timer: Timer,
}

impl EpochState for Unattached {
    fn epoch(&self) -> i32 {
        self.epoch
    }

    fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    fn voted_key(&self) -> Option<ReplicaKey> {
        self.voted_key
    }

    fn high_watermark(&self) -> Option<i64> {
        self.high_watermark
    }

    fn can_grant_vote(&self, replica: ReplicaKey, log: LogComparison, kind: VoteKind) -> bool {
        can_grant_without_leader(self, replica, log, kind)
    }
}

#[cfg(test)]
mod tests {
    use super::LogComparison::{Behind, UpToDate};
    use super::VoteKind::{PreVote, Vote};
    use super::*;

    /// KIP-595, KIP-996: a replica votes only once in an epoch. A pre-vote does not count as a vote.
    #[test]
    fn grants_one_vote_per_epoch() {
        let [candidate, other] = [1, 2].map(|id| ReplicaKey::of_node(NodeId(id)));
        let grant = |leader, voted_key, log, kind| {
            let state = Unattached {
                epoch: 1,
                leader,
                voted_key,
                high_watermark: None,
                election_timer: Timer::new(0, 1000),
            };
            state.can_grant_vote(candidate, log, kind)
        };
        assert!(grant(None, None, UpToDate, Vote));
        assert!(!grant(None, None, Behind, Vote));
        assert!(!grant(None, Some(other), UpToDate, Vote));
        assert!(grant(None, Some(candidate), Behind, Vote));
        assert!(!grant(Some(NodeId(3)), None, UpToDate, Vote));
        assert!(grant(Some(NodeId(3)), Some(other), UpToDate, PreVote));
    }
}

use listener::LeaderAndEpoch;
use records::{NodeId, ReplicaKey};

use crate::Endpoints;
use crate::voter_set::matches_key;

/// The state of the current epoch that every role exposes.
///
/// Source: `4.4:raft/…/EpochState.java`.
pub(crate) trait EpochState {
    fn epoch(&self) -> i32;

    fn leader(&self) -> Option<NodeId> {
        None
    }

    fn leader_endpoints(&self) -> Endpoints {
        Endpoints::empty()
    }

    /// The replica that received this replica's vote, if this role tracks it.
    fn voted_key(&self) -> Option<ReplicaKey> {
        None
    }

    /// The voters of the epoch; `None` if they are those of the newest voter set.
    fn voters(&self) -> Option<Vec<NodeId>> {
        None
    }

    fn high_watermark(&self) -> Option<i64>;

    fn can_grant_vote(&self, _replica: ReplicaKey, log: LogComparison, kind: VoteKind) -> bool {
        kind == VoteKind::PreVote && log == LogComparison::UpToDate
    }

    fn leader_and_epoch(&self) -> LeaderAndEpoch {
        LeaderAndEpoch::new(self.leader(), self.epoch())
    }
}

/// Whether the log of a replica that requests a vote is at least as up-to-date as the local log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LogComparison {
    UpToDate,
    Behind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VoteKind {
    PreVote,
    Vote,
}

/// Whether an Unattached or Prospective replica grants a vote to `replica`.
///
/// Source: `unattachedOrProspectiveCanGrantVote` in `4.4:raft/…/QuorumState.java`.
pub(super) fn can_grant_without_leader(
    state: &dyn EpochState,
    replica: ReplicaKey,
    log: LogComparison,
    kind: VoteKind,
) -> bool {
    if kind == VoteKind::PreVote {
        return log == LogComparison::UpToDate;
    }
    match state.voted_key() {
        Some(voted) => matches_key(voted, replica),
        None => state.leader().is_none() && log == LogComparison::UpToDate,
    }
}

use records::{NodeId, ReplicaKey};

use crate::Endpoints;
use crate::role::ElectionWin;

/// The result of a role's work in one poll.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PollOutcome {
    /// The role has no work for this many ms; `i64::MAX` means forever.
    Wait(i64),
    /// An observer's timer has expired without causing a transition, so Kafka's thread busy-loops. Nothing changes for this many ms.
    Spin(i64),
    /// The role changes immediately.
    Change(RoleChange),
}

/// The next role. Each role returns only the changes that are allowed for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum RoleChange {
    /// Begin an election, as a prospective or as a candidate, depending on the release.
    StartElection,
    /// Become a candidate in the next epoch.
    Candidate,
    Leader(ElectionWin),
    Unattached {
        epoch: i32,
        leader: Option<NodeId>,
    },
    Follower {
        epoch: i32,
        leader: NodeId,
        endpoints: Endpoints,
    },
    Resigned {
        preferred_successors: Vec<ReplicaKey>,
    },
}

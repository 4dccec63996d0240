use std::fmt;

use records::NodeId;

/// The leader and the epoch, as a replica knows them.
///
/// Source: `4.4:raft/…/LeaderAndEpoch.java`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LeaderAndEpoch {
    pub leader: Option<NodeId>,
    pub epoch: i32,
}

impl LeaderAndEpoch {
    /// No leader and epoch 0: the initial state of a replica and of a listener.
    pub const UNKNOWN: LeaderAndEpoch = LeaderAndEpoch::new(None, 0);

    /// Creates the pair. `leader` is `None` if the leader is unknown.
    pub const fn new(leader: Option<NodeId>, epoch: i32) -> Self {
        LeaderAndEpoch { leader, epoch }
    }

    /// Whether `node` is the leader.
    pub fn is_leader(self, node: NodeId) -> bool {
        self.leader == Some(node)
    }
}

impl fmt::Display for LeaderAndEpoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.leader {
            Some(node) => write!(f, "leader {node} in epoch {}", self.epoch),
            None => write!(f, "no leader in epoch {}", self.epoch),
        }
    }
}

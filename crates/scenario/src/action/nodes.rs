use records::NodeId;

use super::ZoneName;
use crate::Spanned;

/// One node, or the nodes with a certain role at the time of the command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "kebab-case")]
pub enum NodeSelector {
    /// A node id, such as `3`.
    #[strum(transparent)]
    Number(NodeId),
    /// `leader`: the Raft leader with the highest epoch.
    Leader,
    /// `old-leader`: the leader before the current one.
    OldLeader,
    /// `followers`: all running controllers except the leader.
    Followers,
    /// `active`: the node with the active controller of the highest epoch.
    Active,
    /// `brokers`: all nodes with the broker role.
    Brokers,
    /// `controllers`: all nodes with the controller role.
    Controllers,
    /// `all`: all nodes of the cluster.
    All,
    /// `follower`: the voter with the lowest id that follows the leader.
    Follower,
    /// `running`, after `any of` or `all of`: all nodes whose process is running.
    Running,
    /// `zone a`: the nodes of this zone.
    #[strum(to_string = "zone {0}")]
    Zone(ZoneName),
}

/// One or more selectors, in source order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Nodes(pub Vec<Spanned<NodeSelector>>);

impl Nodes {
    pub fn all() -> Self {
        Nodes(vec![Spanned::unspanned(NodeSelector::All)])
    }

    /// A single node.
    pub fn single(id: NodeId) -> Self {
        Nodes(vec![Spanned::unspanned(NodeSelector::Number(id))])
    }

    /// Selects the nodes with the given ids.
    pub fn from_ids(ids: impl IntoIterator<Item = NodeId>) -> Self {
        let numbers = ids.into_iter().map(NodeSelector::Number);
        Nodes(numbers.map(Spanned::unspanned).collect())
    }
}

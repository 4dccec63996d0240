use std::fmt;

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
    /// The node to which `let` has given this name.
    #[strum(transparent)]
    Named(NodeName),
}

impl NodeSelector {
    /// Whether it can match several nodes.
    pub fn is_group(self) -> bool {
        use NodeSelector::{All, Brokers, Controllers, Followers, Running, Zone};
        matches!(
            self,
            All | Brokers | Controllers | Followers | Running | Zone(_)
        )
    }

    /// The id, if the node is selected by it.
    pub fn id(self) -> Option<NodeId> {
        match self {
            NodeSelector::Number(id) => Some(id),
            _ => None,
        }
    }
}

impl From<NodeId> for Spanned<NodeSelector> {
    fn from(id: NodeId) -> Self {
        Spanned::unspanned(NodeSelector::Number(id))
    }
}

/// The words that can stand in the place of a node, or directly after one. A node with such a name would make a line ambiguous.
const KEYWORDS: &str = "active after again all and any api-version at back beyond bit brokers by cluster-id controller controllers \
    directory dynamic else except-itself feature follower followers for forward from full gains ignore-formatted initial-controllers \
    leader leader-last loader loses metadata-version next no-initial-controllers nothing number of old-leader on quorum read-only \
    release-version running scram slow standalone static steady to torn until with within works zone";

/// The name that `let` gives to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct NodeName(ZoneName);

impl NodeName {
    /// `None` for a keyword, for a word with a dot, which could be a property, and for one that is not valid for a zone either.
    pub fn new(name: &str) -> Option<Self> {
        let is_free = !name.contains('.') && !KEYWORDS.split(' ').any(|word| word == name);
        ZoneName::new(name).filter(|_| is_free).map(NodeName)
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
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

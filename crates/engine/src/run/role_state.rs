//! What a run remembers about the names and roles of its nodes.

use std::collections::BTreeMap;

use records::NodeId;
use scenario::action::{Action, NodeName, NodeSelector};

#[derive(Clone, Debug, Default)]
pub(super) struct Roles {
    pub(super) names: BTreeMap<NodeName, NodeId>,
    pub(super) faults: Vec<RoleFault>,
}

/// A fault on a node that its command has selected by a role.
#[derive(Clone, Debug)]
pub(super) struct RoleFault {
    pub(super) role: NodeSelector,
    pub(super) node: NodeId,
    /// The number of processes that the node had started.
    pub(super) starts: u32,
    pub(super) action: Action,
    pub(super) position: usize,
}

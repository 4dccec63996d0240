//! Finds the nodes that a selector means now.

use config::ProcessRole;
use node::Node;
use records::NodeId;

use super::Run;
use scenario::action::{NodeSelector, Nodes};
use world::Machine;

/// Finds nodes by their roles.
impl Run {
    /// The selected nodes; empty if no node has this role.
    pub fn select(&self, selector: NodeSelector) -> Vec<NodeId> {
        if let NodeSelector::Number(id) = selector {
            return vec![id];
        }
        let nodes = self.world().machines().map(Machine::id);
        nodes.filter(|id| self.means(selector, *id)).collect()
    }

    /// Whether a selector means this node. It allocates nothing, because conditions call it after every event.
    pub fn means(&self, selector: NodeSelector, id: NodeId) -> bool {
        match selector {
            NodeSelector::Number(number) => number == id,
            NodeSelector::All => true,
            NodeSelector::Leader => self.leader() == Some(id),
            NodeSelector::OldLeader => self.old_leader() == Some(id),
            NodeSelector::Active => self.active() == Some(id),
            NodeSelector::Followers => {
                self.is_up(id)
                    && self.leader() != Some(id)
                    && self.has_role(id, ProcessRole::Controller)
            }
            NodeSelector::Follower => self.follower() == Some(id),
            NodeSelector::Brokers => self.has_role(id, ProcessRole::Broker),
            NodeSelector::Controllers => self.has_role(id, ProcessRole::Controller),
        }
    }

    /// The nodes of several selectors without duplicates, in the written order.
    pub fn select_all(&self, nodes: &Nodes) -> Vec<NodeId> {
        let mut selected = Vec::new();
        for selector in &nodes.0 {
            for id in self.select(selector.value) {
                if !selected.contains(&id) {
                    selected.push(id);
                }
            }
        }
        selected
    }

    /// The leader of the highest epoch that has one.
    pub fn leader(&self) -> Option<NodeId> {
        self.leading_node().map(Node::id)
    }

    fn follower(&self) -> Option<NodeId> {
        let current = self.leading_node()?.leader_and_epoch();
        let follows = |node: &&Node| {
            node.leader_and_epoch() == current
                && current.leader != Some(node.id())
                && node.replica().voters().voter(node.id()).is_some()
        };
        self.world()
            .machines()
            .filter_map(Machine::node)
            .filter(follows)
            .map(Node::id)
            .min()
    }

    /// The process of this leader.
    pub fn leading_node(&self) -> Option<&Node> {
        let nodes = self.world().machines().filter_map(Machine::node);
        let leading = nodes.filter(|node| node.leader_and_epoch().leader == Some(node.id()));
        leading.max_by_key(|node| node.epoch())
    }

    fn old_leader(&self) -> Option<NodeId> {
        let now = self.leader();
        let mut before = self.observer().leaders().iter().rev().copied();
        before.find(|id| Some(*id) != now)
    }

    /// The node with the active controller of the highest epoch.
    pub fn active(&self) -> Option<NodeId> {
        self.active_node().map(Node::id)
    }

    /// Whether the configuration of a node has a role.
    pub fn has_role(&self, id: NodeId, role: ProcessRole) -> bool {
        self.world()
            .machine(id)
            .is_some_and(|machine| machine.has_role(role))
    }

    /// The process of the [active](Self::active) controller.
    pub fn active_node(&self) -> Option<&Node> {
        let nodes = self.world().machines().filter_map(Machine::node);
        let active = nodes.filter(|node| is_active(node));
        active.max_by_key(|node| node.epoch())
    }

    /// The highest high watermark that any process knows; 0 if there is none.
    pub fn high_watermark(&self) -> i64 {
        let known = self.world().machines().filter_map(Machine::node);
        let known = known.filter_map(|node| node.replica().high_watermark());
        known.max().unwrap_or(0)
    }

    /// Whether a node has a running process.
    pub fn is_up(&self, id: NodeId) -> bool {
        let machine = self.world().machine(id);
        machine.is_some_and(|machine| machine.node().is_some())
    }
}

/// Whether a controller leads and has completed its activation.
pub(crate) fn is_active(node: &Node) -> bool {
    let claimed = node
        .controller()
        .and_then(quorum_controller::Controller::claim_epoch);
    let done = node.activations().last();
    claimed.is_some() && claimed == done.map(|activation| activation.epoch)
}

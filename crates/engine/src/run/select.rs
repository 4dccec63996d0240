//! Finds the nodes that a selector currently matches.

use config::ProcessRole;
use node::NodeView;
use records::NodeId;
use records::metadata::VersionedRecord;
use scenario::action::{NodeSelector, Nodes};
use world::{DownReason, Machine};

use super::Run;

impl Run {
    pub(crate) fn machine(&self, id: NodeId) -> Option<&Machine> {
        self.world.machine(id)
    }

    pub(crate) fn machines(&self) -> impl Iterator<Item = &Machine> {
        self.world.machines()
    }

    /// The existing machines among these nodes, in the order of [`Self::select_all`].
    pub(super) fn select_machines(&self, nodes: &Nodes) -> impl Iterator<Item = &Machine> {
        let ids = self.select_all(nodes).into_iter();
        ids.filter_map(|id| self.machine(id))
    }

    pub(super) fn controller_machines(&self) -> impl Iterator<Item = &Machine> {
        self.machines()
            .filter(|machine| machine.has_role(ProcessRole::Controller))
    }

    pub(crate) fn down_reason(&self, id: NodeId) -> Option<&DownReason> {
        self.machine(id)?.down_reason()
    }

    pub(crate) fn is_paused(&self, id: NodeId) -> bool {
        self.machine(id).is_some_and(Machine::is_paused)
    }

    pub(crate) fn unpaused_processes(&self) -> impl Iterator<Item = NodeView<'_>> {
        let machines = self.machines().filter(|machine| !machine.is_paused());
        machines.filter_map(Machine::process)
    }

    /// The process of a machine, once its start is over.
    pub(super) fn started_process<'a>(&self, machine: &'a Machine) -> Option<NodeView<'a>> {
        if machine.is_starting(self.now()) {
            return None;
        }
        machine.process()
    }

    /// The latest process of each node, even if that process has exited.
    pub(crate) fn last_processes(&self) -> impl Iterator<Item = NodeView<'_>> {
        self.machines().filter_map(Machine::last_process)
    }

    pub(super) fn committed_records(&self) -> impl Iterator<Item = &VersionedRecord> {
        let batches = self.observer.invariants().logs().committed();
        batches
            .iter()
            .flat_map(invariants::CommittedBatch::metadata)
    }

    pub fn processes(&self) -> impl Iterator<Item = NodeView<'_>> {
        self.world.machines().filter_map(Machine::process)
    }

    pub(crate) fn process(&self, id: NodeId) -> Option<NodeView<'_>> {
        self.world.machine(id)?.process()
    }

    /// The nodes that `selector` matches now. A node number is returned even if no such node exists.
    pub fn select(&self, selector: NodeSelector) -> Vec<NodeId> {
        if let NodeSelector::Number(id) = selector {
            return vec![id];
        }
        let ids = self.machines().map(Machine::id);
        ids.filter(|id| self.selector_matches(selector, *id))
            .collect()
    }

    /// Whether a selector matches this node. It allocates nothing, because conditions call it after every event.
    pub fn selector_matches(&self, selector: NodeSelector, id: NodeId) -> bool {
        match selector {
            NodeSelector::Number(number) => number == id,
            NodeSelector::All => true,
            NodeSelector::Running => self.is_up(id),
            NodeSelector::Leader => self.leader() == Some(id),
            NodeSelector::OldLeader => self.old_leader() == Some(id),
            NodeSelector::Active => self.active() == Some(id),
            NodeSelector::Followers => {
                self.is_up(id)
                    && self.leader() != Some(id)
                    && self.has_role(id, ProcessRole::Controller)
            }
            NodeSelector::Zone(name) => self.spec.zones.get(&id) == Some(&name),
            NodeSelector::Named(name) => self.roles.names.get(&name) == Some(&id),
            NodeSelector::Follower => self.follower() == Some(id),
            NodeSelector::Brokers => self.has_role(id, ProcessRole::Broker),
            NodeSelector::Controllers => self.has_role(id, ProcessRole::Controller),
        }
    }

    /// The nodes of several selectors without duplicates, in the order of the selectors.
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
        self.leading_process().map(NodeView::id)
    }

    fn follower(&self) -> Option<NodeId> {
        let current = self.leading_process()?.leader_and_epoch();
        let follows = |node: &NodeView<'_>| {
            node.leader_and_epoch() == current
                && current.leader != Some(node.id())
                && node.voters().voter(node.id()).is_some()
        };
        self.processes().filter(follows).map(NodeView::id).min()
    }

    pub fn leading_process(&self) -> Option<NodeView<'_>> {
        let leading = self.processes().filter(|node| is_leading(*node));
        leading.max_by_key(|node| node.epoch())
    }

    fn old_leader(&self) -> Option<NodeId> {
        let current_leader = self.leader();
        let mut past_leaders = self.observer.leaders.iter().rev().copied();
        past_leaders.find(|id| Some(*id) != current_leader)
    }

    /// The node with the active controller of the highest epoch.
    pub fn active(&self) -> Option<NodeId> {
        self.active_process().map(NodeView::id)
    }

    /// Whether the configuration of a node has a role.
    pub fn has_role(&self, id: NodeId, role: ProcessRole) -> bool {
        self.machine(id)
            .is_some_and(|machine| machine.has_role(role))
    }

    /// The modelled node of the [active](Self::active) controller; `None` if there is none, or if it runs Kafka's jars.
    pub fn active_node(&self) -> Option<&node::Node> {
        self.active_process()?.model()
    }

    pub fn active_process(&self) -> Option<NodeView<'_>> {
        let active = self.processes().filter(|node| is_active(*node));
        active.max_by_key(|node| node.epoch())
    }

    /// The highest high watermark that any process knows; 0 if there is none.
    pub fn high_watermark(&self) -> i64 {
        let offsets = self.processes().filter_map(node::NodeView::high_watermark);
        offsets.max().unwrap_or(0)
    }

    /// Whether a node has a running process.
    pub fn is_up(&self, id: NodeId) -> bool {
        self.process(id).is_some()
    }
}

/// Whether a controller leads and has completed its activation. [`NodeView::is_active`] does not wait for the activation.
pub(crate) fn is_active(node: NodeView<'_>) -> bool {
    let claimed_epoch = node.claim_epoch();
    let latest = node.activations().last();
    claimed_epoch.is_some() && claimed_epoch == latest.map(|activation| activation.epoch)
}

pub(super) fn is_leading(node: NodeView<'_>) -> bool {
    node.leader_and_epoch().leader == Some(node.id())
}

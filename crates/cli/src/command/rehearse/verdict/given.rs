use records::NodeId;
use rehearse::{Inventory, Plan};

use files::given::Subject;

/// The input of a command, read once.
pub(in crate::command) struct Given {
    pub(in crate::command) subjects: Vec<Subject>,
    /// One plan, or one for each order of a roll. All have the same nodes.
    pub(in crate::command) plans: Vec<Plan>,
    pub(in crate::command) inventory: Inventory,
    /// Whether the nodes of the plans have caught up, by `--live-copies`.
    pub(in crate::command) is_live: bool,
}

impl Given {
    /// The voters that start without records of another node. A majority of them can elect a leader that lacks those.
    pub(in crate::command) fn behind(&self, voters: &[NodeId]) -> Vec<NodeId> {
        let skew = self.inventory.skew().filter(|_| self.is_live);
        let caught_up = skew.map(|skew| skew.behind).unwrap_or_default();
        let mut behind = self.inventory.behind();
        behind.retain(|id| voters.contains(id) && !caught_up.contains(id));
        behind
    }
}

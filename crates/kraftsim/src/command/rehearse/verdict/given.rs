use simulator::rehearse::{Inventory, Plan};

use crate::given::Subject;

/// The input of a command, read once.
pub(in crate::command) struct Given {
    pub(in crate::command) subjects: Vec<Subject>,
    /// One plan, or one for each order of a roll. All have the same nodes.
    pub(in crate::command) plans: Vec<Plan>,
    pub(in crate::command) inventory: Inventory,
    /// Whether the nodes of the plans have caught up, by `--live-copies`.
    pub(in crate::command) is_live: bool,
}

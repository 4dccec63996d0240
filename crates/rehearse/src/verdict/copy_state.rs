//! Plain copies do not record whether their nodes were running. This builds the inputs for the other possibility.

use records::NodeId;

use super::inputs::{Inputs, Original};
use crate::DamageKind;
use crate::diagnose::Assumption;

impl Inputs {
    /// The nodes of which neither the user nor the files say whether they were running.
    fn nodes_of_unknown_state(&self) -> Vec<NodeId> {
        let mut ids = self.nodes_with(|node| node.is_state_assumed);
        ids.retain(|id| self.is_live || !self.inventory.partitions.shows_stop(*id));
        ids
    }

    /// The brokers that the user or another node's archive lets count as running, although their own files show a stop.
    pub fn stopped_despite_live_copies(&self) -> Vec<NodeId> {
        let mut ids = self.inventory.partitions.shown_stopped();
        ids.retain(|id| self.is_live_copy(*id));
        ids
    }

    /// Whether the copies differ as those of running nodes do. Running nodes append a record twice a second, so logs that end
    /// together were stopped.
    pub(super) fn may_have_other_state(&self) -> bool {
        let (inventory, unknown) = (&self.inventory, self.nodes_of_unknown_state());
        let mut torn = inventory.damage().iter();
        let is_cut =
            inventory.later_records.is_some() || torn.any(|file| file.kind == DamageKind::TornTail);
        let is_behind = inventory
            .catching_up()
            .iter()
            .any(|id| unknown.contains(id));
        is_behind || is_cut && !self.is_live && !unknown.is_empty()
    }

    /// What is assumed about the nodes of unknown state, and the inputs if the opposite is true. `None` if it cannot matter.
    pub(crate) fn with_other_state(&self) -> Option<(Assumption, Inputs)> {
        let Original { plans, mut nodes } = self.original.as_deref()?.clone();
        let unknown = self.nodes_of_unknown_state();
        for (id, node) in nodes.iter_mut().filter(|(_, node)| node.is_state_assumed) {
            node.was_stopped = self.is_live || !unknown.contains(id);
            node.is_state_assumed = false;
        }
        let mut other = Inputs::of_running(plans, nodes);
        for name in &self.confirmed_assumptions {
            other.confirm(name);
        }
        other.accept(self.accepted.clone());
        let assumption = if self.is_live {
            Assumption::Running { nodes: unknown }
        } else {
            Assumption::Stopped { nodes: unknown }
        };
        Some((assumption, other))
    }
}

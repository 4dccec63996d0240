//! Rolls of the brokers in a cluster of combined nodes.

use super::Inputs;
use crate::{PlannedNode, Step};

/// The indexes of the broker rolls with nothing left to do: all brokers are combined nodes, which an earlier step has upgraded.
pub(crate) fn finished_broker_rolls(inputs: &Inputs) -> Vec<usize> {
    let (plan, registered) = (&inputs.plans[0], inputs.inventory.brokers());
    let brokers = || plan.nodes.iter().filter(|node| node.is_broker());
    let are_combined = inputs.has_broker()
        && brokers().all(PlannedNode::is_controller)
        && registered.iter().all(|id| inputs.has_node(*id));
    let is_finished = |index: &usize| {
        let release = plan.steps[*index].broker_release();
        let has_release = |node| plan.starts(node).nth(*index).map(|(_, own)| own) == release;
        let restarts = |step: &Step| step.node_changes().is_some();
        are_combined
            && release.is_some()
            && plan.steps[..*index].iter().any(restarts)
            && brokers().all(has_release)
    };
    (0..plan.steps.len()).filter(is_finished).collect()
}

//! Rolls of the brokers in a cluster of combined nodes.

use config::ProcessRole;

use super::Inputs;
use crate::{Plan, Step};

/// The indexes of the broker rolls with nothing left to do: all brokers are combined nodes, which an earlier step has upgraded.
pub(crate) fn finished_broker_rolls(inputs: &Inputs, plan: &Plan) -> Vec<usize> {
    let mut brokers = plan.nodes.iter().collect::<Vec<_>>();
    brokers.retain(|node| node.server().has_role(ProcessRole::Broker));
    let are_combined = !brokers.is_empty()
        && brokers
            .iter()
            .all(|node| node.server().has_role(ProcessRole::Controller))
        && inputs
            .inventory()
            .brokers()
            .iter()
            .all(|id| inputs.has_node(*id));
    let is_finished = |index: &usize| {
        let Some(release) = plan.steps[*index].broker_release() else {
            return false;
        };
        let has_release = |node| {
            plan.starts(node)
                .nth(*index)
                .is_some_and(|(_, other)| other == release)
        };
        let restarts = |step: &Step| step.node_changes().is_some();
        are_combined
            && plan.steps[..*index].iter().any(restarts)
            && brokers.iter().copied().all(has_release)
    };
    (0..plan.steps.len()).filter(is_finished).collect()
}

//! Relates the nodes that the steps name to the nodes that the cluster has.

use super::error::PlanErrorKind;
use super::line::PathLine;
use crate::Step;
use crate::diagnose::NodeFacts;
use crate::verdict::{Inputs, finished_broker_rolls};

/// Checks that the nodes which the steps remove, stop or roll are either given, or known from the metadata of the given ones.
pub fn check_nodes(inputs: &Inputs, lines: &[PathLine]) -> Result<(), PlanErrorKind> {
    let (plan, brokers) = (&inputs.plans()[0], inputs.inventory().brokers());
    let is_voter = |id| {
        let mut nodes = plan.nodes.iter();
        nodes.any(|node| NodeFacts::of_planned(node).voter_ids().contains(id))
    };
    let unknown = plan.steps.iter().find_map(|step| match step {
        Step::RemoveVoter(id) if !inputs.has_node(*id) && !is_voter(id) => Some(*id),
        Step::Stop(id) if !inputs.has_node(*id) && !brokers.contains(id) => Some(*id),
        _ => None,
    });
    if let Some(id) = unknown {
        return Err(PlanErrorKind::NoSuchNode(id));
    }
    let rolls_brokers = |line: &&PathLine| line.step().is_some_and(|step| step.skips_controllers);
    let mut ids = plan.node_ids().chain(brokers.iter().copied());
    let roll_count = lines.iter().filter(rolls_brokers).count();
    if ids.all(|id| plan.has_controller(id)) && roll_count > finished_broker_rolls(inputs).len() {
        return Err(PlanErrorKind::NoBrokerToRoll);
    }
    Ok(())
}

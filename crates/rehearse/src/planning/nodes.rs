//! Relates the nodes that the steps name to the nodes that the cluster has.

use std::collections::BTreeSet;

use config::ProcessRole;
use records::NodeId;

use super::error::PlanErrorKind;
use super::step_arg::StepArg;
use crate::Step;
use crate::diagnose::NodeFacts;
use crate::verdict::{Inputs, finished_broker_rolls};

/// Checks that the nodes which the steps remove, stop or roll are either given, or known from the metadata of the given ones.
pub fn check_nodes(inputs: &Inputs, steps: &[StepArg]) -> Result<(), PlanErrorKind> {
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
    let is_controller = |id| {
        plan.node(id)
            .is_some_and(|node| node.server().has_role(ProcessRole::Controller))
    };
    let rolls_brokers = |step: &&StepArg| matches!(step, StepArg::RollBrokers(_));
    let mut ids = plan.node_ids().chain(brokers.iter().copied());
    let roll_count = steps.iter().filter(rolls_brokers).count();
    if ids.all(is_controller) && roll_count > finished_broker_rolls(inputs, plan).len() {
        return Err(PlanErrorKind::NoBrokerToRoll);
    }
    Ok(())
}

/// The nodes that the steps bring into a cluster. A new cluster must begin without them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LaterNodes {
    /// The controllers that a step adds to the voters, and no earlier step removes or reformats.
    pub added: BTreeSet<NodeId>,
    /// The nodes that a step formats for the first time.
    pub formatted: BTreeSet<NodeId>,
}

impl LaterNodes {
    /// Finds the nodes in the steps.
    pub fn of(steps: &[StepArg]) -> Self {
        let (mut later, mut initial) = (LaterNodes::default(), BTreeSet::new());
        for step in steps {
            match step {
                StepArg::RemoveVoter(id) | StepArg::Reformat(id) => initial.insert(id),
                StepArg::AddVoter(id) if !initial.contains(id) => later.added.insert(*id),
                StepArg::Format(id, _) if !initial.contains(id) => later.formatted.insert(*id),
                _ => continue,
            };
        }
        later
    }

    /// Whether the steps add or format this node.
    pub fn contains(&self, id: NodeId) -> bool {
        self.added.contains(&id) || self.formatted.contains(&id)
    }
}

//! Executes the steps of a recovery procedure on any inputs, not only on those from which the procedure was derived.

use records::NodeId;

use super::execution::execute;
use super::step::{Condition, ProcedureStep};
use crate::RunResults;
use crate::diagnose::{RecoveryProcedure, Trial};
use crate::messages::Placement;
use crate::run::rehearse_with_operator;
use crate::verdict::Inputs;

/// Executes the steps with each seed until one step fails. A node that no step starts is running from the beginning.
///
/// # Panics
/// If a step refers to a node that is neither in the input nor created by a step.
pub fn replay(inputs: &Inputs, steps: &[ProcedureStep], seed_count: u64) -> Trial {
    let (mut procedure, mut abandoned_brokers) =
        (RecoveryProcedure::default(), Vec::<NodeId>::new());
    let mut running: Vec<NodeId> = inputs.plans[0].node_ids().collect();
    for step in steps {
        match step {
            ProcedureStep::Edit(edit) => procedure.edits.push(edit.clone()),
            ProcedureStep::Create(node) => procedure.created.push(node.clone()),
            ProcedureStep::Request(request) => procedure.steps.push(request.clone()),
            ProcedureStep::GiveUp(ids) => abandoned_brokers.extend(ids),
            ProcedureStep::Start(releases) => running.retain(|id| !releases.contains_key(id)),
            _ => {}
        }
    }
    let mut plan = procedure.applied_to(&inputs.plans[0]);
    plan.keep_running(&inputs.plans[0], &running);
    let mut placement = Placement::of(&plan);
    placement.emptied.extend(abandoned_brokers);
    placement.has_start_order = steps
        .iter()
        .any(|step| matches!(step, ProcedureStep::Wait(Condition::Fenced, _)));
    Trial::of(&RunResults::of((0..seed_count).map(|index| {
        let mut plan = plan.clone();
        plan.seed = plan.seed.wrapping_add(index);
        rehearse_with_operator(&plan, &inputs.inventory, placement.clone(), &|runner| {
            execute(runner, &running, steps)
        })
    })))
}

//! Controllers that follow the leader without being voters, so that the quorum tolerates fewer failures than it seems to.

use config::ProcessRole;
use engine::describe::nodes;
use records::NodeId;

use crate::diagnose::{Cause, Finding, RecoveryProcedure};
use crate::{PhaseOutcome, Plan, RunResults, Step};

const ASSUMPTION: &str = crate::diagnose::Assumption::OBSERVERS;

/// Reports the controllers that are observers at the end of the plan. `None` if there are none, or the quorum has other findings.
pub(crate) fn finding(plan: &Plan, results: &RunResults) -> Option<Finding> {
    let last_phase = results.groups.first()?.example.phases.last()?;
    let facts = last_phase.facts.as_ref();
    let voters = &facts.filter(|_| last_phase.findings.is_empty())?.voters;
    let mut observers: Vec<NodeId> = last_phase.nodes.keys().copied().collect();
    observers.retain(|id| !voters.contains(id) && is_unintended_observer(plan, last_phase, *id));
    let summary = match observers.as_slice() {
        [] => return None,
        [id] => format!("controller {id} is not a voter"),
        ids => format!("controller {} are not voters", nodes(ids)),
    };
    let headline = match voters.as_slice() {
        [only] => format!("{summary}, so the quorum stops with node {only}"),
        _ => summary.clone(),
    };
    let description = format!(
        "{summary}, and only {} can lead: run `{}` for each; if observers are intended, add --assume {ASSUMPTION}",
        nodes(voters),
        releases::KafkaCommand::AddController
    );
    let title = format!("add {} to the voters", nodes(&observers));
    let procedure =
        RecoveryProcedure::new(title, []).then(observers.into_iter().map(Step::AddVoter));
    let procedure = (facts?.level(records::feature::KRAFT_VERSION) > 0).then_some(procedure);
    let finding = Finding::new(Cause::OtherVoters, description).with_tag(ASSUMPTION);
    Some(finding.with_headline(headline).with_procedures(procedure))
}

/// Whether the node is a running controller without auto-join that no step adds to or removes from the voters.
fn is_unintended_observer(plan: &Plan, last_phase: &PhaseOutcome, id: NodeId) -> bool {
    let node = &last_phase.nodes[&id];
    let is_planned =
        plan.steps.contains(&Step::AddVoter(id)) || plan.steps.contains(&Step::RemoveVoter(id));
    let own = plan.all_servers().filter(|server| server.node_id == id);
    own.last().is_some_and(|server| {
        server.has_role(ProcessRole::Controller)
            && node.leader.is_some()
            && !crate::configs::joins_by_itself(server, &node.release.rules())
            && !is_planned
    })
}

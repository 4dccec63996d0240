//! Finds the harm that is no lost record in a run: a suspected loss, weaker durability, partitions that stay unavailable, or
//! controllers that do not vote, so that the quorum tolerates fewer failures than it seems to.

use config::ProcessRole;
use engine::describe::nodes;
use records::NodeId;

use super::{Inputs, named_brokers};
use crate::diagnose::{Assumption, Cause, Finding, RecoveryProcedure};
use crate::durability::Weakening;
use crate::lists::non_empty;
use crate::stranded::Outlook;
use crate::text::partition_list;
use crate::{PhaseOutcome, Plan, RunResults, Step, config_override};

/// A stopped cluster has fenced its brokers. Those that are not given stay down in the runs, which says nothing about the real ones.
fn brokers_of_unknown_state(inputs: &Inputs, phase: &PhaseOutcome) -> Vec<NodeId> {
    let mut unknown = inputs.inventory.fenced_absent_brokers();
    unknown.retain(|id| !inputs.is_live && phase.audit.brokers.down_at_end.contains(id));
    unknown
}

/// Whether the steps have stopped the last broker. One that is down for another reason is a problem of its own.
pub(super) fn lacks_broker(inputs: &Inputs, phase: &PhaseOutcome) -> bool {
    let (brokers, stopped) = (&phase.audit.brokers, &phase.audit.stopped);
    let mut unknown = brokers_of_unknown_state(inputs, phase).into_iter();
    !brokers.has_serving_broker
        && brokers.down_at_end.iter().any(|id| stopped.contains(id))
        && unknown.all(|id| stopped.contains(&id))
}

/// Whether partitions are unavailable at the end of a phase, other than stranded ones, which are a problem of their own.
pub(super) fn stays_unavailable(inputs: &Inputs, phase: &PhaseOutcome) -> bool {
    let brokers = &phase.audit.brokers;
    let unknown = brokers_of_unknown_state(inputs, phase);
    let groups = brokers.offline_by_candidates.iter();
    let known = groups.filter(|(candidates, _)| !unknown.iter().any(|id| candidates.contains(id)));
    let outlooks = brokers.stranded.values();
    let stranded = outlooks.filter(|outlook| !matches!(outlook, Outlook::AtRisk(_)));
    known.map(|(_, count)| count).sum::<usize>() > stranded.count()
        || brokers.at_end.under_min_isr.count > 0 && unknown.is_empty()
}

/// An empty leader makes its followers discard their logs. That is no proven loss if the input does not show that they had records.
pub(super) fn empty_leader(phases: &[PhaseOutcome], index: usize) -> Option<Finding> {
    let mut names = Vec::from_iter(phases[index].audit.messages.with_empty_leader.clone());
    for earlier in &phases[..index] {
        names.retain(|name| !earlier.audit.messages.with_empty_leader.contains(name));
    }
    names.first()?;
    let (step, partitions) = (index + 1, partition_list(&names));
    let description = format!(
        "a broker without their data becomes the leader of {partitions}, so the other replicas discard all their messages; \
         the given files do not show how many there are"
    );
    let headline = format!(
        "step {step} lets an empty replica lead {partitions}, which erases the other replicas"
    );
    let finding = Finding::new(Cause::ReplicaBehind, description).with_headline(headline);
    Some(finding.with_tag(Finding::EMPTY_LEADER))
}

/// Reports the brokers that are not given, and whose dynamic `min.insync.replicas` a step replaces with a lower one.
pub(super) fn lower_min_isr(phase: &PhaseOutcome, index: usize) -> Option<Finding> {
    let ids = non_empty(phase.audit.overrides.weakened.clone())?;
    let (step, brokers) = (index + 1, named_brokers(&ids));
    let description = format!(
        "with eligible leader replicas, a lower min.insync.replicas of the cluster replaces the dynamic one of {brokers}"
    );
    let headline = format!("step {step} lowers min.insync.replicas of {brokers}");
    let finding = Finding::new(Cause::Configuration, description).with_headline(headline);
    Some(finding.with_tag(config_override::KIND))
}

pub(super) fn weaker_durability(weakening: &Weakening) -> Finding {
    let name = if weakening.is_of_min_isr {
        Finding::MIN_ISR_LOWERED
    } else {
        Finding::UNCLEAN_ELECTIONS
    };
    Finding::new(Cause::Configuration, weakening.text.clone())
        .with_headline(weakening.headline.clone())
        .with_tag(name)
}

/// Reports the controllers that are observers at the end of the plan. `None` if there are none, if the input or the quorum has other
/// faults, or if the operator has confirmed the observers.
pub(crate) fn observers_finding(
    inputs: &Inputs,
    plan: &Plan,
    results: &RunResults,
) -> Option<Finding> {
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
        "{summary}, and only {} can lead: run `{}` for each; if observers are intended, add --assume {}",
        nodes(voters),
        releases::KafkaCommand::AddController,
        Assumption::OBSERVERS
    );
    let title = format!("add {} to the voters", nodes(&observers));
    let procedure =
        RecoveryProcedure::new(title, []).then(observers.into_iter().map(Step::AddVoter));
    let procedure = (facts?.level(records::feature::KRAFT_VERSION) > 0).then_some(procedure);
    let finding = Finding::new(Cause::OtherVoters, description).with_tag(Assumption::OBSERVERS);
    (inputs.check.faults.is_empty() && !inputs.is_dismissed(&finding))
        .then(|| finding.with_headline(headline).with_procedures(procedure))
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

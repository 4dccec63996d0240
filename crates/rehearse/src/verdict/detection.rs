//! Finds the problems of an input and of its runs.

use releases::with_commands;
use std::collections::BTreeSet;

use config::preflight::{RemovedProperty, removed_properties};
use engine::observer::ResponseCode;
use node::NodeConfig;
use records::NodeId;
use records::feature::KRAFT_VERSION;
use releases::Release;

use super::brokers::{OutagePeriod, Unavailable};
use super::harms;
use super::inputs::Inputs;
use super::problem::{Problem, ProblemKind as Kind};
use super::stranded::StrandedPartitions;
use super::text::LostRange;
use crate::diagnose::{Assumption, Cause, Finding, deduplicate};
use crate::effect::MissingEffect;
use crate::expectations::{FailedLine, joined_reasons};
use crate::facts::{names_kraft_version, underlying_feature};
use crate::lists::{distinct, find_or_push, non_empty};
use crate::quorum_outage::QuorumOutage;
use crate::stored::has_files;
use crate::{
    DamageKind, MessageLoss, Messages, PhaseOutcome, Plan, PlannedNode, RunResults, StartOrder,
    Step,
};

pub(super) fn input_problems(inputs: &Inputs, plan: &Plan, results: &RunResults) -> Vec<Problem> {
    let (check, next_restart) = (&inputs.check, &inputs.next_restart);
    let damage = inputs.inventory.damage().iter().cloned();
    let damage =
        damage.filter(|file| !inputs.is_live_copy(file.node) || file.kind != DamageKind::TornTail);
    let mut kinds: Vec<_> = damage.map(Kind::Damage).collect();
    kinds.extend(all_logs_torn(inputs, plan));
    if !inputs.is_live
        && let Some((id, folder)) = &inputs.inventory.later_records
    {
        kinds.push(Kind::MissingLogEnd(*id, folder.clone()));
    }
    for (id, node) in &inputs.nodes {
        kinds.extend(node.exit.clone().map(|exit| Kind::EntryPoint(*id, exit)));
    }
    let faults = deduplicate(check.faults.iter().chain(&next_restart.faults));
    kinds.extend(faults.into_iter().map(Kind::Fault));
    let warnings = deduplicate(check.warnings.iter().chain(&next_restart.warnings));
    kinds.extend(warnings.into_iter().map(Kind::Irregularity));
    let is_open = |assumption: &&Assumption| {
        let is_needless =
            results.works_without_aliases && matches!(assumption, Assumption::Aliases { .. });
        !inputs.is_confirmed(assumption) && !is_needless
    };
    let open = check.assumptions.iter().filter(is_open);
    let open = open.chain(&results.deciding_state);
    kinds.extend(open.cloned().map(Kind::Assumption));
    let unused = results.unused_changes.iter().cloned();
    kinds.extend(unused.map(Kind::UnusedChange));
    let ignored = ignored_properties(plan).into_iter();
    kinds.extend(ignored.map(Kind::IgnoredProperty));
    let mut problems: Vec<_> = kinds.into_iter().map(Problem::from).collect();
    for (step, findings) in &check.step_warnings {
        let kinds = deduplicate(findings).into_iter().map(Kind::Irregularity);
        problems.extend(kinds.map(|kind| kind.at(Some(*step), None)));
    }
    let nodes = plan.nodes.iter();
    problems.extend(nodes.filter_map(|node| missing_volume_problem(inputs, plan, node)));
    problems
}

/// Reports what is down according to the given metadata, unless a start of the given nodes is expected to end that.
pub(super) fn recorded_outage(inputs: &Inputs, results: &RunResults) -> Vec<Kind> {
    let fenced = inputs.inventory.fenced_absent_brokers();
    let offline_now = inputs.inventory.recorded.leaderless.len();
    let is_outage = inputs.is_live && offline_now > 0;
    // If a given node is down too, the absent brokers may not be the reason.
    let starts = results
        .phase_outcomes(0)
        .filter(|phase| phase.leader.is_some() && phase.unhealthy().next().is_none());
    let (mut awaited, mut offline) = (BTreeSet::<NodeId>::new(), 0);
    let mut has_other_offline = fenced.is_empty();
    for phase in starts {
        let mut count = 0;
        for (candidates, partitions) in &phase.audit.brokers.offline_by_candidates {
            match non_empty(candidates.iter().filter(|id| fenced.contains(id))) {
                Some(absent) => {
                    count += partitions;
                    awaited.extend(absent);
                }
                None => has_other_offline = true,
            }
        }
        offline = offline.max(count);
    }
    let (awaited, others): (Vec<_>, Vec<_>) = fenced.iter().partition(|id| awaited.contains(*id));
    let groups = [(awaited, offline), (others, 0)].into_iter();
    let groups = groups.filter(|(brokers, _)| !brokers.is_empty());
    let problems = groups.map(|(brokers, offline)| Kind::FencedBrokers {
        brokers,
        offline,
        is_outage: is_outage && offline > 0,
    });
    let other = (is_outage && has_other_offline).then_some(Kind::OfflineNow(offline_now));
    problems.chain(other).collect()
}

/// Reports that every log has a torn tail, unless the nodes were running when they were copied.
fn all_logs_torn(inputs: &Inputs, plan: &Plan) -> Option<Kind> {
    let is_torn = |id: &NodeId| {
        let mut damage = inputs.inventory.damage().iter();
        damage.any(|damage| damage.kind == DamageKind::TornTail && damage.node == *id)
    };
    let ids: BTreeSet<NodeId> = plan.node_ids().collect();
    (!inputs.is_live && ids.len() > 1 && ids.iter().all(is_torn))
        .then(|| Kind::AllLogsTorn(ids.into_iter().collect()))
}

fn missing_volume_problem(inputs: &Inputs, plan: &Plan, node: &PlannedNode) -> Option<Problem> {
    let id = node.id();
    let input = inputs.nodes.get(&id)?;
    let has_data = !input.is_formatted_in_memory && has_files(&node.disk, "");
    let dir = input.without_volume.first()?.clone();
    let differs_from_input = |(config, release): (&NodeConfig, Release)| {
        release != node.release || config.server().lines != node.server().lines
    };
    let step = plan.starts(node).position(differs_from_input);
    let is_replaced = step.is_some();
    // Report an empty directory too if a step replaces the container, because the node will have written data by then.
    let kind = Kind::NoVolume {
        node: id,
        dir,
        is_replaced,
    };
    (has_data || is_replaced).then(|| kind.at(step, None))
}

/// The configured properties that Kafka has removed, and so ignores, in any release on which the plan starts their node.
fn ignored_properties(plan: &Plan) -> BTreeSet<RemovedProperty> {
    let mut ignored = BTreeSet::new();
    for (config, release) in plan.nodes.iter().flat_map(|node| plan.starts(node)) {
        let server = config.server().reparse_with(&release.rules());
        ignored.extend(server.iter().flat_map(removed_properties));
    }
    ignored
}

/// Reports that a majority of the voters lacks records, unless `--start-order` determines which nodes start first.
pub(super) fn majority_behind(inputs: &Inputs, results: &RunResults) -> Option<Kind> {
    let facts = results.groups.first()?.example.phases[0].facts.as_ref()?;
    let behind = inputs.lagging_voters(&facts.voters);
    let is_possible =
        inputs.plans[0].order == StartOrder::Random && behind.len() > facts.voters.len() / 2;
    is_possible.then_some(Kind::MajorityBehind(behind))
}

pub(super) fn run_problems(
    inputs: &Inputs,
    plan: &Plan,
    results: &RunResults,
    messages: &Messages,
) -> Vec<Problem> {
    let mut problems: Vec<Problem> = Vec::new();
    for index in 0..=plan.steps.len() {
        let (step, is_last) = (plan.step_of(index), index == plan.steps.len());
        problems.extend(metadata_loss(results, index));
        problems.extend(message_loss(results, messages, index));
        for group in &results.groups {
            let phases = &group.example.phases;
            let ending = if is_last && harms::stays_unavailable(inputs, &phases[index]) {
                OutagePeriod::Final
            } else {
                OutagePeriod::AtEnd
            };
            let mut kinds = phase_problems(step, &phases[index], ending);
            kinds.extend(lasting_problems(step, phases, index));
            let lacks_broker = is_last && harms::lacks_broker(inputs, &phases[index]);
            kinds.extend(lacks_broker.then_some(Kind::NoBroker));
            let stranded = StrandedPartitions::of(&group.example, index);
            kinds.extend(stranded.into_iter().map(Kind::Stranded));
            kinds.extend(failed_lines(results, &phases[index], index));
            for kind in kinds {
                let problem = find_or_push(&mut problems, kind.at(Some(index), None), is_same);
                *problem.runs.get_or_insert(0) += group.runs.len();
            }
        }
    }
    if messages.has_cleared_elr {
        let description = format!(
            "{}: before Kafka 4.3, a reformatted broker empties the eligible leader replicas when it assigns a partition to its new \
             directory, so a stopped replica with the records is no longer elected: start the other brokers first, or upgrade the controllers",
            releases::KnownBug::ELR_CLEARED_BY_ASSIGNMENT
        );
        let finding = Finding::new(Cause::ReplicaBehind, description);
        problems.push(Kind::Irregularity(finding).into());
    }
    problems
}

/// Whether two runs have the same problem, although its reasons may differ.
fn is_same(old: &Problem, new: &Problem) -> bool {
    old.step == new.step
        && match (&old.kind, &new.kind) {
            (Kind::BrokersDown(old), Kind::BrokersDown(new)) => {
                (old.iter().map(|(id, _)| id)).eq(new.iter().map(|(id, _)| id))
            }
            (old, new) => old == new,
        }
}

/// The lines that have failed in a phase of one run, each with its reasons in all runs.
fn failed_lines(results: &RunResults, phase: &PhaseOutcome, index: usize) -> Vec<Kind> {
    let lines = distinct(&phase.audit.failed_lines).into_iter();
    let kinds = lines.map(|FailedLine { line, .. }| {
        let why = joined_reasons(&results.reasons[&(index, line.clone())]);
        let line = line.clone();
        Kind::FailedLine(FailedLine { line, why })
    });
    kinds.collect()
}

/// The warning of a timeout that is too short for a vote, unless `problems` already blame the configuration.
pub(super) fn timeout_warning(plan: &Plan, problems: &[Problem]) -> Option<Problem> {
    let is_reported = problems.iter().any(|problem| {
        matches!(&problem.kind, Kind::Fault(finding) if finding.cause == Cause::Configuration)
    });
    let finding = crate::diagnose::short_vote_timeout(plan).filter(|_| !is_reported)?;
    Some(Kind::Irregularity(finding).into())
}

fn metadata_loss(results: &RunResults, index: usize) -> Option<Problem> {
    let runs = results.count_where(|run| run.phases[index].loses_metadata());
    let phases = || results.phase_outcomes(index);
    let mut ranges = Vec::new();
    // Runs with the same outcome can have different leaders, which only `RunResults::losses` records.
    for loss in &results.losses {
        let mut losses = phases().flat_map(|phase| &phase.losses);
        if losses.any(|other| (other.offsets, &other.held_by) == (loss.offsets, &loss.held_by)) {
            LostRange::add(&mut ranges, loss);
        }
    }
    let missing = phases().flat_map(|phase| &phase.audit.missing);
    let missing = missing.cloned().collect();
    (runs > 0).then(|| Kind::Loss { missing, ranges }.at(Some(index), Some(runs)))
}

fn message_loss(results: &RunResults, messages: &Messages, index: usize) -> Option<Problem> {
    let phases = results.phase_outcomes(index);
    let mut losses: BTreeSet<_> = phases
        .flat_map(|phase| phase.audit.messages.losses.clone())
        .collect();
    // A loss that is possible after this step is reported only at the step that makes it certain.
    let possible = || messages.losses.iter().filter(|loss| !loss.certain);
    losses.retain(|loss| loss.certain || possible().any(|other| other.covers(loss)));
    MessageLoss::dedup(&mut losses);
    let is_certain = losses.iter().map(|loss| loss.certain).max()?;
    let runs = results.count_where(|run| {
        let losses = &run.phases[index].audit.messages.losses;
        losses.iter().any(|loss| loss.certain == is_certain)
    });
    Some(Kind::Messages(losses).at(Some(index), Some(runs)))
}

/// The irreversible changes of a step, and the stale node registrations that block it or remain after the last step.
fn lasting_problems(step: Option<&Step>, phases: &[PhaseOutcome], index: usize) -> Vec<Kind> {
    let (audit, mut kinds) = (&phases[index].audit, Vec::new());
    let is_dynamic = |phase: &PhaseOutcome| Some(phase.facts.as_ref()?.level(KRAFT_VERSION) > 0);
    let update = step.filter(|step| !step.feature_updates().is_empty());
    if let Some(update) = update
        && phases[..index].iter().rev().find_map(is_dynamic) == Some(false)
        && phases[index..].iter().find_map(is_dynamic) == Some(true)
    {
        kinds.push(Kind::DynamicQuorum {
            is_requested: names_kraft_version(update),
        });
    }
    if !audit.removed_configs.is_empty() {
        kinds.push(Kind::RemovedConfigs(audit.removed_configs.clone()));
    }
    if !audit.overrides.of_given_brokers.is_empty() {
        kinds.push(Kind::OverriddenConfigs {
            overrides: audit.overrides.of_given_brokers.clone(),
            is_first_start: step.is_none(),
        });
    }
    let mut findings = Vec::from_iter(harms::empty_leader(phases, index));
    findings.extend(harms::lower_min_isr(&phases[index], index));
    findings.extend(audit.weaker_durability.iter().map(harms::weaker_durability));
    findings.extend(audit.has_late_voter.then(late_voter_warning));
    let former_voters = &audit.unregistered_former_voters;
    if !former_voters.is_empty() && (update.is_some() || index + 1 == phases.len()) {
        findings.push(former_voters_warning(former_voters));
    }
    kinds.extend(findings.into_iter().map(Kind::Irregularity));
    let blocked_earlier_step = |id: NodeId| {
        let earlier = phases[..index].iter();
        let mut earlier = earlier.flat_map(|phase| &phase.audit.leftovers);
        earlier.any(|leftover| leftover.id == id && leftover.blocks.is_some())
    };
    let leftovers = audit.leftovers.iter().filter(|leftover| {
        leftover.blocks.is_some() || index + 1 == phases.len() && !blocked_earlier_step(leftover.id)
    });
    kinds.extend(leftovers.cloned().map(Kind::Leftover));
    kinds
}

/// What is wrong with the nodes beside an active controller. While a fault of the path is in force, only an exit is.
fn node_problems(phase: &PhaseOutcome) -> Vec<Kind> {
    let (audit, not_serving) = (&phase.audit, &phase.audit.brokers.not_serving);
    let mut down: Vec<NodeId> = phase
        .unhealthy()
        .filter(|id| phase.nodes[id].leader.is_none() || !not_serving.contains_key(id))
        .collect();
    if audit.is_under_fault {
        down.retain(|id| phase.nodes[id].is_down());
        return Vec::from_iter(non_empty(down).map(Kind::NodesDown));
    }
    let mut kinds = Vec::from_iter(non_empty(down).map(Kind::NodesDown));
    kinds.extend(audit.instability.clone().map(Kind::Unstable));
    let finding = phase.findings.first().filter(|_| kinds.is_empty());
    kinds.extend(finding.map(|finding| Kind::Degraded(finding.cause)));
    kinds.extend(non_empty(not_serving.clone()).map(Kind::BrokersDown));
    kinds
}

/// `ending` is the period of what is unavailable at the end of the phase.
fn phase_problems(step: Option<&Step>, phase: &PhaseOutcome, ending: OutagePeriod) -> Vec<Kind> {
    let (audit, brokers) = (&phase.audit, &phase.audit.brokers);
    let has_version = phase.has_metadata_version();
    let mut kinds = Vec::from_iter(audit.harmful_start.clone().map(Kind::HarmfulStart));
    if phase.leader.is_none() {
        kinds.extend((!audit.awaits_controllers).then_some(Kind::NoController));
    } else {
        kinds.extend((!has_version).then_some(Kind::NoMetadataVersion));
        kinds.extend((!audit.is_compared).then_some(Kind::NotCompared));
        kinds.extend(node_problems(phase));
        kinds.extend(Unavailable::of(&brokers.at_end, ending).map(Kind::Partitions));
    }
    let period = if matches!(step, Some(Step::Restart(..))) {
        OutagePeriod::Downtime
    } else {
        OutagePeriod::BrokerIsDown
    };
    kinds.extend(Unavailable::of(&brokers.during, period).map(Kind::Partitions));
    kinds.extend(non_empty(brokers.warnings.clone()).map(Kind::BrokerWarnings));
    kinds.extend(phase.stopped_after.map(|_| Kind::RollStopped));
    let has_error = |code: &ResponseCode| *code != ResponseCode::NONE;
    if phase.codes.last().is_some_and(has_error) && step.is_none_or(Step::needs_success) {
        kinds.push(Kind::Refused);
    }
    // A remove-voter request needs a directory id, so it is never sent for a node that is neither in the input nor a dynamic voter.
    let is_unsent = matches!(step, Some(Step::RemoveVoter(_))) && phase.codes.is_empty();
    kinds.extend((is_unsent && phase.leader.is_some()).then_some(Kind::Refused));
    let unexplained = audit.missing_effect.clone().filter(|effect| {
        !kinds.iter().any(|kind| match kind {
            Kind::NodesDown(ids) => effect.node().is_some_and(|id| ids.contains(&id)),
            _ if matches!(effect, MissingEffect::Paused(_)) => false,
            kind => matches!(kind, Kind::Refused | Kind::RollStopped),
        })
    });
    kinds.extend(unexplained.map(Kind::NoEffect));
    let updates = step.map_or_default(Step::feature_updates);
    if let Some((feature, ..)) = updates.first()
        && let Some(brokers) = non_empty(audit.old_brokers.clone())
    {
        let feature = underlying_feature(feature).to_owned();
        kinds.push(Kind::OldBrokers { feature, brokers });
    }
    // A stop that takes the majority, or the lack of a controller at the end, says more about the same outage.
    let outage = audit.quorum_outage.filter(|_| phase.leader.is_some());
    kinds.extend(match (non_empty(audit.no_quorum_without.clone()), period) {
        (Some(_), OutagePeriod::Downtime) => Some(Kind::Downtime),
        (Some(ids), _) if outage != Some(QuorumOutage::PausedAtEnd) => Some(Kind::Outage(ids)),
        _ => outage.map(Kind::QuorumOutage),
    });
    let rollbacks = phase.rollbacks.iter();
    let blocked = rollbacks.filter(|rollback| rollback.obstacle.is_some());
    kinds.extend(blocked.map(|rollback| Kind::NoRollback(rollback.release)));
    kinds
}

fn late_voter_warning() -> Finding {
    let description = with_commands!(
        "before Kafka 4.1, a voter reports its new endpoints only by chance, which can take many minutes; the rehearsal \
        has waited for that: before each further restart, check that `{}` shows them",
        DescribeQuorum
    );
    Finding::new(Cause::OtherAddress, description)
        .with_headline("voters can be slow to report their new endpoints")
}

fn former_voters_warning(ids: &BTreeSet<NodeId>) -> Finding {
    let nodes = engine::describe::nodes(&Vec::from_iter(ids.clone()));
    let description = format!(
        "controller.quorum.voters still lists {nodes}, which the quorum has removed and which has no registration, so Kafka refuses \
         every feature update: replace that property with controller.quorum.bootstrap.servers, and restart the controllers"
    );
    Finding::new(Cause::Configuration, description).with_headline(format!(
        "the removed {nodes} in controller.quorum.voters blocks feature updates"
    ))
}

//! Finds the problems of an input and of its runs.

use releases::with_commands;
use std::collections::BTreeSet;

use config::preflight::{RemovedProperty, removed_properties};
use node::NodeConfig;
use records::NodeId;
use records::feature::KRAFT_VERSION;
use releases::Release;

use super::brokers::{OutagePeriod, Unavailable};
use super::harms;
use super::inputs::Inputs;
use super::problem::{Problem, ProblemKind};
use super::stranded::StrandedPartitions;
use super::text::LostRange;
use crate::diagnose::{Assumption, Cause, Finding, deduplicate};
use crate::facts::{names_kraft_version, underlying_feature};
use crate::{
    DamageKind, MessageLoss, Messages, PhaseOutcome, Plan, PlannedNode, RunResults, StartOrder,
    Step,
};

pub(super) fn input_problems(inputs: &Inputs, plan: &Plan, results: &RunResults) -> Vec<Problem> {
    let damage = inputs.inventory.damage().iter();
    let damage =
        damage.filter(|file| !inputs.is_live_copy(file.node) || file.kind != DamageKind::TornTail);
    let start_script_exits = inputs
        .nodes
        .iter()
        .filter_map(|(id, node)| Some(ProblemKind::EntryPoint(*id, node.exit.clone()?)));
    let check = &inputs.check;
    let is_needless = |assumption: &Assumption| {
        results.works_without_aliases && matches!(assumption, Assumption::Aliases { .. })
    };
    let unconfirmed = check
        .assumptions
        .iter()
        .filter(|assumption| !inputs.is_confirmed(assumption) && !is_needless(assumption));
    let faults = deduplicate(check.faults.iter().chain(&inputs.next_restart.faults));
    let warnings = deduplicate(check.warnings.iter().chain(&inputs.next_restart.warnings));
    let ignored = ignored_properties(plan);
    let later_records = inputs
        .inventory
        .later_records
        .clone()
        .filter(|_| !inputs.is_live);
    let kinds = damage
        .cloned()
        .map(ProblemKind::Damage)
        .chain(all_logs_torn(inputs, plan))
        .chain(later_records.map(|(id, folder)| ProblemKind::MissingLogEnd(id, folder)))
        .chain(start_script_exits)
        .chain(faults.into_iter().map(ProblemKind::Fault))
        .chain(warnings.into_iter().map(ProblemKind::Irregularity))
        .chain(unconfirmed.cloned().map(ProblemKind::Assumption))
        .chain(results.deciding_state.clone().map(ProblemKind::Assumption))
        .chain(
            results
                .unused_changes
                .iter()
                .cloned()
                .map(ProblemKind::UnusedChange),
        )
        .chain(ignored.into_iter().map(ProblemKind::IgnoredProperty));
    let volumes = plan
        .nodes
        .iter()
        .filter_map(|node| missing_volume_problem(inputs, plan, node));
    let of_steps = check
        .step_warnings
        .chunk_by(|a, b| a.0 == b.0)
        .flat_map(|all| {
            let findings = deduplicate(all.iter().map(|(_, finding)| finding));
            findings.into_iter().map(|finding| Problem {
                step: Some(all[0].0),
                ..ProblemKind::Irregularity(finding).into()
            })
        });
    kinds
        .map(Problem::from)
        .chain(of_steps)
        .chain(volumes)
        .collect()
}

/// Reports what is down according to the given metadata, unless a start of the given nodes is expected to end that.
pub(super) fn recorded_outage(inputs: &Inputs, results: &RunResults) -> Vec<ProblemKind> {
    let fenced = inputs.inventory.fenced_absent_brokers();
    let offline_now = inputs.inventory.recorded.leaderless.len();
    let is_outage = inputs.is_live && offline_now > 0;
    // If a given node is down too, the absent brokers may not be the reason.
    let starts = results
        .phase_outcomes(0)
        .filter(|phase| phase.leader.is_some() && phase.unhealthy().next().is_none());
    let (mut awaited, mut offline, mut has_other_offline) =
        (BTreeSet::<NodeId>::new(), 0, fenced.is_empty());
    for phase in starts {
        let mut count = 0;
        for (candidates, partitions) in &phase.audit.brokers.offline_by_candidates {
            let mut absent = candidates
                .iter()
                .filter(|id| fenced.contains(id))
                .peekable();
            has_other_offline |= absent.peek().is_none();
            count += absent.peek().map_or(0, |_| *partitions);
            awaited.extend(absent);
        }
        offline = offline.max(count);
    }
    let (awaited, others): (Vec<_>, Vec<_>) = fenced.iter().partition(|id| awaited.contains(*id));
    let groups = [(awaited, offline), (others, 0)].into_iter();
    let groups = groups.filter(|(brokers, _)| !brokers.is_empty());
    let problems = groups.map(|(brokers, offline)| ProblemKind::FencedBrokers {
        brokers,
        offline,
        is_outage: is_outage && offline > 0,
    });
    let other = (is_outage && has_other_offline).then_some(ProblemKind::OfflineNow(offline_now));
    problems.chain(other).collect()
}

/// Reports that every log has a torn tail, unless the nodes were running when they were copied.
fn all_logs_torn(inputs: &Inputs, plan: &Plan) -> Option<ProblemKind> {
    let is_torn = |id: &NodeId| {
        let mut damage = inputs.inventory.damage().iter();
        damage.any(|damage| damage.kind == DamageKind::TornTail && damage.node == *id)
    };
    let ids: BTreeSet<NodeId> = plan.node_ids().collect();
    (!inputs.is_live && ids.len() > 1 && ids.iter().all(is_torn))
        .then(|| ProblemKind::AllLogsTorn(ids.into_iter().collect()))
}

fn missing_volume_problem(inputs: &Inputs, plan: &Plan, node: &PlannedNode) -> Option<Problem> {
    let id = node.id();
    let input = inputs.nodes.get(&id)?;
    let has_data = !input.is_formatted_in_memory && node.disk.files_in("").next().is_some();
    let dir = input.without_volume.first()?.clone();
    let differs_from_input = |(config, release): (&NodeConfig, Release)| {
        release != node.release || config.server().lines != node.server().lines
    };
    let step = plan.starts(node).position(differs_from_input);
    let is_replaced = step.is_some();
    // Report an empty directory too if a step replaces the container, because the node will have written data by then.
    (has_data || is_replaced).then_some(Problem {
        step,
        ..ProblemKind::NoVolume {
            node: id,
            dir,
            is_replaced,
        }
        .into()
    })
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
pub(super) fn majority_behind(inputs: &Inputs, results: &RunResults) -> Option<ProblemKind> {
    let facts = results.groups().first()?.example.phases[0].facts.as_ref()?;
    let behind = inputs.lagging_voters(&facts.voters);
    let is_possible =
        inputs.plans[0].order == StartOrder::Random && behind.len() > facts.voters.len() / 2;
    is_possible.then_some(ProblemKind::MajorityBehind(behind))
}

pub(super) fn run_problems(
    inputs: &Inputs,
    plan: &Plan,
    results: &RunResults,
    messages: &Messages,
) -> Vec<Problem> {
    let mut problems: Vec<Problem> = Vec::new();
    let steps = std::iter::once(None).chain(plan.steps.iter().map(Some));
    for (index, step) in steps.enumerate() {
        problems.extend(metadata_loss(results, index));
        problems.extend(message_loss(results, messages, index));
        for group in results.groups() {
            let phases = &group.example.phases;
            let stays_down =
                index == plan.steps.len() && harms::stays_unavailable(inputs, &phases[index]);
            let ending = if stays_down {
                OutagePeriod::Final
            } else {
                OutagePeriod::AtEnd
            };
            let mut kinds = phase_problems(step, &phases[index], ending);
            kinds.extend(lasting_problems(step, phases, index));
            let lacks_broker =
                index == plan.steps.len() && harms::lacks_broker(inputs, &phases[index]);
            kinds.extend(lacks_broker.then_some(ProblemKind::NoBroker));
            let stranded = StrandedPartitions::of(&group.example, index);
            kinds.extend(stranded.into_iter().map(ProblemKind::Stranded));
            for kind in kinds {
                let (step, runs) = (Some(index), group.runs.len());
                let is_same =
                    |existing: &&mut Problem| existing.step == step && existing.kind == kind;
                match problems.iter_mut().find(is_same) {
                    Some(existing) => *existing.runs.get_or_insert(0) += runs,
                    None => problems.push(Problem {
                        step,
                        runs: Some(runs),
                        ..kind.into()
                    }),
                }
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
        problems.push(ProblemKind::Irregularity(finding).into());
    }
    problems
}

/// The warning of a timeout that is too short for a vote, unless `problems` already blame the configuration.
pub(super) fn timeout_warning(plan: &Plan, problems: &[Problem]) -> Option<Problem> {
    let is_reported = problems.iter().any(|problem| {
        matches!(&problem.kind, ProblemKind::Fault(finding) if finding.cause == Cause::Configuration)
    });
    let finding = crate::diagnose::short_vote_timeout(plan).filter(|_| !is_reported)?;
    Some(ProblemKind::Irregularity(finding).into())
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
    let missing = phases()
        .flat_map(|phase| &phase.audit.missing)
        .cloned()
        .collect();
    (runs > 0).then_some(Problem {
        step: Some(index),
        runs: Some(runs),
        ..ProblemKind::Loss { missing, ranges }.into()
    })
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
    Some(Problem {
        step: Some(index),
        runs: Some(runs),
        ..ProblemKind::Messages(losses).into()
    })
}

/// The irreversible changes of a step, and the stale node registrations that block it or remain after the last step.
fn lasting_problems(
    step: Option<&Step>,
    phases: &[PhaseOutcome],
    index: usize,
) -> Vec<ProblemKind> {
    let (audit, mut kinds) = (&phases[index].audit, Vec::new());
    let is_dynamic = |phase: &PhaseOutcome| Some(phase.facts.as_ref()?.level(KRAFT_VERSION) > 0);
    let update = step.filter(|step| !step.feature_updates().is_empty());
    if let Some(update) = update
        && phases[..index].iter().rev().find_map(is_dynamic) == Some(false)
        && phases[index..].iter().find_map(is_dynamic) == Some(true)
    {
        kinds.push(ProblemKind::DynamicQuorum {
            is_requested: names_kraft_version(update),
        });
    }
    if !audit.removed_configs.is_empty() {
        kinds.push(ProblemKind::RemovedConfigs(audit.removed_configs.clone()));
    }
    if !audit.overrides.of_given_brokers.is_empty() {
        kinds.push(ProblemKind::OverriddenConfigs {
            overrides: audit.overrides.of_given_brokers.clone(),
            is_first_start: step.is_none(),
        });
    }
    kinds.extend(harms::empty_leader(phases, index).map(ProblemKind::Irregularity));
    kinds.extend(harms::lower_min_isr(&phases[index], index).map(ProblemKind::Irregularity));
    let weaker = audit.weaker_durability.iter().map(harms::weaker_durability);
    kinds.extend(weaker.map(ProblemKind::Irregularity));
    if audit.has_late_voter {
        kinds.push(ProblemKind::Irregularity(late_voter_warning()));
    }
    let is_update = update.is_some();
    if !audit.unregistered_former_voters.is_empty() && (is_update || index + 1 == phases.len()) {
        let warning = former_voters_warning(&audit.unregistered_former_voters);
        kinds.push(ProblemKind::Irregularity(warning));
    }
    let blocked_earlier_step = |id: NodeId| {
        let mut earlier = phases[..index]
            .iter()
            .flat_map(|phase| &phase.audit.leftovers);
        earlier.any(|leftover| leftover.id == id && leftover.blocks.is_some())
    };
    let leftovers = audit.leftovers.iter().filter(|leftover| {
        leftover.blocks.is_some() || index + 1 == phases.len() && !blocked_earlier_step(leftover.id)
    });
    kinds.extend(leftovers.cloned().map(ProblemKind::Leftover));
    kinds
}

fn explains_missing_effect(kind: &ProblemKind) -> bool {
    matches!(
        kind,
        ProblemKind::Refused | ProblemKind::RollStopped | ProblemKind::NodesDown(_)
    )
}

/// What is wrong with the nodes beside an active controller. While a fault of the path is in force, only an exit is.
fn node_problems(phase: &PhaseOutcome) -> Vec<ProblemKind> {
    let (audit, not_serving) = (&phase.audit, &phase.audit.brokers.not_serving);
    let mut down: Vec<NodeId> = phase
        .unhealthy()
        .filter(|id| phase.nodes[id].leader.is_none() || !not_serving.contains_key(id))
        .collect();
    if audit.is_under_fault {
        down.retain(|id| phase.nodes[id].is_down());
        return Vec::from_iter((!down.is_empty()).then_some(ProblemKind::NodesDown(down)));
    }
    let quorum = match &audit.instability {
        Some(instability) => Some(ProblemKind::Unstable(instability.clone())),
        None if down.is_empty() => {
            let cause = phase.findings.first().map(|finding| finding.cause);
            cause.map(ProblemKind::Degraded)
        }
        None => Some(ProblemKind::NodesDown(down)),
    };
    let brokers = (!not_serving.is_empty())
        .then(|| ProblemKind::BrokersDown(not_serving.clone().into_iter().collect()));
    quorum.into_iter().chain(brokers).collect()
}

/// `ending` is the period of what is unavailable at the end of the phase.
fn phase_problems(
    step: Option<&Step>,
    phase: &PhaseOutcome,
    ending: OutagePeriod,
) -> Vec<ProblemKind> {
    let (audit, brokers) = (&phase.audit, &phase.audit.brokers);
    let has_version = phase.has_metadata_version();
    let mut kinds = Vec::from_iter(audit.harmful_start.clone().map(ProblemKind::HarmfulStart));
    let failed = audit.failed_lines.iter().cloned();
    kinds.extend(failed.map(ProblemKind::FailedLine));
    if phase.leader.is_none() {
        kinds.push(ProblemKind::NoController);
    } else {
        kinds.extend((!has_version).then_some(ProblemKind::NoMetadataVersion));
        kinds.extend((!audit.is_compared).then_some(ProblemKind::NotCompared));
        kinds.extend(node_problems(phase));
        kinds.extend(Unavailable::of(&brokers.at_end, ending).map(ProblemKind::Partitions));
    }
    let period = if matches!(step, Some(Step::Restart(..))) {
        OutagePeriod::Downtime
    } else {
        OutagePeriod::BrokerIsDown
    };
    kinds.extend(Unavailable::of(&brokers.during, period).map(ProblemKind::Partitions));
    if !brokers.warnings.is_empty() {
        kinds.push(ProblemKind::BrokerWarnings(
            brokers.warnings.iter().cloned().collect(),
        ));
    }
    kinds.extend(phase.stopped_after.map(|_| ProblemKind::RollStopped));
    let refusal = phase
        .codes
        .last()
        .filter(|code| **code != engine::observer::ResponseCode::NONE)
        .filter(|_| step.is_none_or(Step::needs_success));
    kinds.extend(refusal.map(|_| ProblemKind::Refused));
    // A remove-voter request needs a directory id, so it is never sent for a node that is neither in the input nor a dynamic voter.
    let is_unsent = matches!(step, Some(Step::RemoveVoter(_))) && phase.codes.is_empty();
    kinds.extend((is_unsent && phase.leader.is_some()).then_some(ProblemKind::Refused));
    if !kinds.iter().any(explains_missing_effect) {
        kinds.extend(audit.missing_effect.clone().map(ProblemKind::NoEffect));
    }
    let updates = step.map_or_default(Step::feature_updates);
    match step {
        _ if let Some((feature, ..)) =
            updates.first().filter(|_| !audit.old_brokers.is_empty()) =>
        {
            kinds.push(ProblemKind::OldBrokers {
                feature: underlying_feature(feature).to_owned(),
                brokers: audit.old_brokers.iter().copied().collect(),
            });
        }
        _ if audit.no_quorum_without.is_empty() => {}
        Some(Step::Restart(..)) => kinds.push(ProblemKind::Downtime),
        _ => kinds.push(ProblemKind::Outage(
            audit.no_quorum_without.iter().copied().collect(),
        )),
    }
    let blocked = phase
        .rollbacks()
        .iter()
        .filter(|rollback| rollback.obstacle().is_some());
    kinds.extend(blocked.map(|rollback| ProblemKind::NoRollback(rollback.release)));
    kinds
}

fn late_voter_warning() -> Finding {
    let description = with_commands!(
        "before Kafka 4.1, a voter reports its new endpoints only by chance, which can take many minutes; the rehearsal \
        has waited for that: before each further restart, check that `{}` shows them",
        DescribeQuorum
    );
    Finding::new(Cause::OtherAddress, description)
        .with_headline("voters can be slow to report their new endpoints".to_owned())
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

//! Finds the problems of an input and of its runs.

use std::collections::{BTreeMap, BTreeSet};

use config::preflight::{RemovedProperty, removed_properties};
use invariants::Violation;
use node::NodeConfig;
use records::NodeId;
use records::feature::KRAFT_VERSION;
use releases::Release;

use super::brokers::{Unavailable, When};
use super::inputs::Inputs;
use super::problem::{Problem, ProblemKind};
use super::text::LostRange;
use crate::diagnose::deduplicate;
use crate::facts::deciding_feature;
use crate::{DamageKind, PhaseOutcome, Plan, PlannedNode, StartOrder, Step, Timings};

pub(super) fn of_input(given: &Inputs, plan: &Plan) -> Vec<Problem> {
    let damage = given.inventory.damage().iter();
    let damage =
        damage.filter(|file| !given.is_live_copy(file.node) || file.kind != DamageKind::TornTail);
    let exits = given
        .nodes
        .iter()
        .filter_map(|(id, node)| Some(ProblemKind::EntryPoint(*id, node.exit.clone()?)));
    let check = &given.check;
    let assumed = check
        .assumptions
        .iter()
        .filter(|assumption| !given.is_confirmed(assumption));
    let kinds = damage
        .cloned()
        .map(ProblemKind::Damage)
        .chain(all_logs_torn(given, plan))
        .chain(exits)
        .chain(
            deduplicate(check.faults.iter().chain(&given.next_restart.faults))
                .into_iter()
                .map(ProblemKind::Fault),
        )
        .chain(
            deduplicate(check.warnings.iter().chain(&given.next_restart.warnings))
                .into_iter()
                .map(ProblemKind::Irregularity),
        )
        .chain(assumed.cloned().map(ProblemKind::Assumption))
        .chain(
            ignored_properties(plan)
                .into_iter()
                .map(ProblemKind::IgnoredProperty),
        );
    let volumes = plan
        .nodes
        .iter()
        .filter_map(|node| without_volume(given, plan, node));
    kinds.map(Problem::from).chain(volumes).collect()
}

/// The copy of a running node is expected to be torn.
fn all_logs_torn(given: &Inputs, plan: &Plan) -> Option<ProblemKind> {
    let is_torn = |id: &NodeId| {
        let mut damage = given.inventory.damage().iter();
        damage.any(|damage| damage.kind == DamageKind::TornTail && damage.node == *id)
    };
    let ids: BTreeSet<NodeId> = plan
        .nodes
        .iter()
        .map(|node| node.config.node_id())
        .collect();
    (!given.is_live && ids.len() > 1 && ids.iter().all(is_torn))
        .then(|| ProblemKind::AllLogsTorn(ids.into_iter().collect()))
}

fn without_volume(given: &Inputs, plan: &Plan, node: &PlannedNode) -> Option<Problem> {
    let id = node.config.node_id();
    let input = given.nodes.get(&id)?;
    let has_data = !input.is_formatted_in_memory && node.disk.files_in("").next().is_some();
    let dir = input.without_volume.first()?.clone();
    let changes = |(config, release): (&NodeConfig, Release)| {
        release != node.release || config.server().lines != node.config.server().lines
    };
    let step = plan.starts(node).position(changes);
    let is_replaced = step.is_some();
    // A new cluster has data by the time of its first step.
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

/// The properties that a node has at some start, and that the release of that start has removed.
fn ignored_properties(plan: &Plan) -> BTreeSet<RemovedProperty> {
    let mut ignored = BTreeSet::new();
    for (config, release) in plan.nodes.iter().flat_map(|node| plan.starts(node)) {
        let read = config.server().read_by(&release.rules());
        ignored.extend(read.iter().flat_map(removed_properties));
    }
    ignored
}

/// With `--start-order`, the user has chosen the majority.
pub(super) fn majority_behind(given: &Inputs, results: &Timings) -> Option<ProblemKind> {
    let facts = results.endings.first()?.example.phases[0].facts.as_ref()?;
    let behind = given.behind(&facts.voters);
    let is_open =
        given.plans[0].order == StartOrder::ByChance && behind.len() > facts.voters.len() / 2;
    is_open.then_some(ProblemKind::MajorityBehind(behind))
}

pub(super) fn of_runs(plan: &Plan, results: &Timings) -> Vec<Problem> {
    let mut problems: Vec<Problem> = Vec::new();
    let steps = std::iter::once(None).chain(plan.steps.iter().map(Some));
    for (at, step) in steps.enumerate() {
        problems.extend(loss(results, at));
        problems.extend(message_loss(results, at));
        for group in &results.endings {
            let phases = &group.example.phases;
            for kind in [
                of_phase(step, &phases[at]),
                lasting_effects(step, phases, at),
            ]
            .concat()
            {
                let (step, runs) = (Some(at), group.runs.len());
                match problems
                    .iter_mut()
                    .find(|problem| problem.step == step && problem.kind == kind)
                {
                    Some(known) => *known.runs.get_or_insert(0) += runs,
                    None => problems.push(Problem {
                        kind,
                        step,
                        runs: Some(runs),
                    }),
                }
            }
        }
    }
    let endings = results.endings.iter().rev();
    let violations = endings.flat_map(|group| &group.example.violations);
    let violations: BTreeMap<&str, &Violation> = violations
        .map(|violation| (violation.id, violation))
        .collect();
    problems.extend(violations.into_iter().map(|(id, violation)| Problem {
        runs: Some(
            results.count_where(|run| run.violations.iter().any(|violation| violation.id == id)),
        ),
        ..ProblemKind::Violation(violation.clone()).into()
    }));
    problems
}

/// Everything that any run loses in a phase.
fn loss(results: &Timings, at: usize) -> Option<Problem> {
    let runs = results.count_where(|run| run.phases[at].loses_metadata());
    let phases = || {
        results
            .endings
            .iter()
            .map(|group| &group.example.phases[at])
    };
    let mut ranges = Vec::new();
    // Runs with the same outcome can have different leaders, which only `Timings::losses` records.
    for loss in &results.losses {
        let mut own = phases().flat_map(|phase| &phase.losses);
        if own.any(|own| (own.offsets, &own.held_by) == (loss.offsets, &loss.held_by)) {
            LostRange::add(&mut ranges, loss);
        }
    }
    let missing = phases()
        .flat_map(|phase| &phase.audit.missing)
        .cloned()
        .collect();
    (runs > 0).then_some(Problem {
        kind: ProblemKind::Loss { missing, ranges },
        step: Some(at),
        runs: Some(runs),
    })
}

fn message_loss(results: &Timings, at: usize) -> Option<Problem> {
    let phases = results
        .endings
        .iter()
        .map(|group| &group.example.phases[at]);
    let mut losses: BTreeSet<_> = phases
        .flat_map(|phase| phase.audit.messages.losses.clone())
        .collect();
    crate::MessageLoss::dedup(&mut losses);
    let worst = losses.iter().map(|loss| loss.certain).max()?;
    let runs = results.count_where(|run| {
        run.phases[at]
            .audit
            .messages
            .losses
            .iter()
            .any(|loss| loss.certain == worst)
    });
    Some(Problem {
        kind: ProblemKind::Messages(losses),
        step: Some(at),
        runs: Some(runs),
    })
}

/// The irreversible changes of a step, and the registrations that block it or outlast the plan.
fn lasting_effects(step: Option<&Step>, phases: &[PhaseOutcome], at: usize) -> Vec<ProblemKind> {
    let (audit, mut kinds) = (&phases[at].audit, Vec::new());
    let is_dynamic = |phase: &PhaseOutcome| Some(phase.facts.as_ref()?.level(KRAFT_VERSION) > 0);
    if let Some(Step::UpdateFeature { feature, .. }) = step
        && phases[..at].iter().rev().find_map(is_dynamic) == Some(false)
        && phases[at..].iter().find_map(is_dynamic) == Some(true)
    {
        kinds.push(ProblemKind::DynamicQuorum {
            is_requested: feature == KRAFT_VERSION,
        });
    }
    if !audit.removed_configs.is_empty() {
        kinds.push(ProblemKind::RemovedConfigs(audit.removed_configs.clone()));
    }
    let has_blocked = |id: NodeId| {
        let mut earlier = phases[..at].iter().flat_map(|phase| &phase.audit.leftovers);
        earlier.any(|leftover| leftover.id == id && leftover.blocks.is_some())
    };
    let leftovers = audit.leftovers.iter().filter(|leftover| {
        leftover.blocks.is_some() || at + 1 == phases.len() && !has_blocked(leftover.id)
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

fn of_phase(step: Option<&Step>, phase: &PhaseOutcome) -> Vec<ProblemKind> {
    let (audit, brokers) = (&phase.audit, &phase.audit.brokers);
    let down: Vec<NodeId> = phase
        .unhealthy()
        .filter(|id| phase.nodes[id].leader.is_none() || !brokers.not_serving.contains_key(id))
        .collect();
    let has_version = phase
        .facts
        .as_ref()
        .is_some_and(|facts| facts.metadata_version.is_some());
    let mut kinds = Vec::new();
    if phase.leader.is_none() {
        kinds.push(ProblemKind::NoController);
    } else {
        kinds.extend((!has_version).then_some(ProblemKind::NoMetadataVersion));
        kinds.extend((!audit.is_compared).then_some(ProblemKind::NotCompared));
        if down.is_empty() {
            kinds.extend(
                phase
                    .findings
                    .first()
                    .map(|finding| ProblemKind::Degraded(finding.cause)),
            );
        } else {
            kinds.push(ProblemKind::NodesDown(down));
        }
        if !brokers.not_serving.is_empty() {
            kinds.push(ProblemKind::BrokersDown(
                brokers.not_serving.clone().into_iter().collect(),
            ));
        }
        kinds.extend(Unavailable::of(&brokers.at_end, When::AtEnd).map(ProblemKind::Partitions));
    }
    let when = if matches!(step, Some(Step::Restart(..))) {
        When::Downtime
    } else {
        When::BrokerIsDown
    };
    kinds.extend(Unavailable::of(&brokers.during, when).map(ProblemKind::Partitions));
    if !brokers.warnings.is_empty() {
        kinds.push(ProblemKind::BrokerWarnings(
            brokers.warnings.iter().cloned().collect(),
        ));
    }
    kinds.extend(phase.stopped_after.map(|_| ProblemKind::RollStopped));
    let refusal = phase
        .codes
        .last()
        .filter(|code| **code != engine::observer::ResponseCode::NONE);
    kinds.extend(refusal.map(|_| ProblemKind::Refused));
    // The removal of a node that is neither given nor a dynamic voter cannot even be sent: it has no directory id.
    let is_unsent = matches!(step, Some(Step::RemoveVoter(_))) && phase.codes.is_empty();
    kinds.extend((is_unsent && phase.leader.is_some()).then_some(ProblemKind::Refused));
    if !kinds.iter().any(explains_missing_effect) {
        kinds.extend(audit.missing_effect.clone().map(ProblemKind::NoEffect));
    }
    match step {
        Some(Step::UpdateFeature { feature, .. }) if !audit.old_brokers.is_empty() => {
            kinds.push(ProblemKind::OldBrokers {
                feature: deciding_feature(feature).to_owned(),
                brokers: audit.old_brokers.iter().copied().collect(),
            });
        }
        _ if audit.no_quorum_without.is_empty() => {}
        Some(Step::Restart(..)) => kinds.push(ProblemKind::Downtime),
        _ => kinds.push(ProblemKind::Outage(
            audit.no_quorum_without.iter().copied().collect(),
        )),
    }
    let barred = phase
        .way_back
        .iter()
        .filter(|rollback| rollback.barred_by.is_some());
    kinds.extend(barred.map(|rollback| ProblemKind::NoRollback(rollback.release)));
    kinds
}

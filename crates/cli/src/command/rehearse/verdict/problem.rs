//! What can be wrong with a rehearsal.

use std::collections::{BTreeMap, BTreeSet};

use clap::ValueEnum as _;
use config::preflight::{RemovedProperty, removed_properties};
use invariants::Violation;
use records::NodeId;
use rehearse::diagnose::Cause;
use rehearse::{
    DamageKind, Entity, FileDamage, OldBroker, PhaseOutcome, Plan, Rehearsal, StartOrder, Step,
    Timings, entity_list,
};
use releases::Release;

use super::super::args::Requirement;
use super::super::words::{self, LostRange};
use super::brokers::{self, Unavailable, When, old_brokers};
use super::given::Given;
use super::status::Status;
use files::given::EntryPointExit;

/// Something that is wrong in the input, or in some of the runs.
pub(in crate::command) struct Problem {
    pub(in crate::command) kind: Kind,
    /// The index of its phase; `None` for a problem of the input or of whole runs.
    pub(in crate::command) step: Option<usize>,
    /// In how many runs it shows; `None` if runs do not matter.
    pub(in crate::command) runs: Option<usize>,
}

#[derive(PartialEq)]
pub(in crate::command) enum Kind {
    Loss {
        missing: BTreeSet<Entity>,
        ranges: Vec<LostRange>,
    },
    Damage(FileDamage),
    /// The image's start script exits before Kafka runs. The simulation does not know of it.
    EntryPoint(NodeId, EntryPointExit),
    Violation(Violation),
    /// With the headline of the problem that breaks it.
    Unmet(Requirement, String),
    NoController,
    /// No run lost anything, but other timings can.
    MajorityBehind(Vec<NodeId>),
    NoMetadataVersion,
    RollStopped,
    NodesDown(Vec<NodeId>),
    /// A controller is active, but has not loaded its metadata.
    NotCompared,
    Refused,
    /// Every node follows the leader in spite of a finding.
    Degraded(Cause),
    Interrupted,
    OldBrokers {
        feature: String,
        brokers: Vec<OldBroker>,
    },
    BrokersDown(Vec<(NodeId, String)>),
    BrokerWarnings(Vec<(NodeId, String)>),
    Partitions(Unavailable),
    Outage(Vec<NodeId>),
    IgnoredProperty(RemovedProperty),
    /// A step that stops all nodes, as the user asked.
    Downtime,
    NoRollback(Release),
}

impl From<Kind> for Problem {
    fn from(kind: Kind) -> Self {
        Problem {
            kind,
            step: None,
            runs: None,
        }
    }
}

impl Kind {
    /// The name in JSON, the status, and the place among problems of this status.
    fn row(&self) -> (&'static str, Status, u8) {
        match self {
            Kind::Loss { .. } => ("loss", Status::Failed, 0),
            Kind::Damage(one) if one.kind == DamageKind::TornTail => {
                ("torn-tail", Status::Warning, 0)
            }
            Kind::Damage(_) => ("damage", Status::Failed, 1),
            Kind::EntryPoint(..) => ("entry-point-exits", Status::Failed, 1),
            Kind::Violation(_) => ("violation", Status::Failed, 2),
            Kind::Unmet(..) => ("unmet-requirement", Status::Failed, 3),
            Kind::NoController => ("no-controller", Status::Unhealthy, 0),
            Kind::MajorityBehind(_) => ("majority-behind", Status::Unhealthy, 0),
            Kind::NoMetadataVersion => ("no-metadata-version", Status::Unhealthy, 1),
            Kind::RollStopped => ("roll-stopped", Status::Unhealthy, 2),
            Kind::NodesDown(_) => ("nodes-down", Status::Unhealthy, 3),
            Kind::BrokersDown(_) => ("brokers-down", Status::Unhealthy, 3),
            Kind::Partitions(one) if one.when == When::Downtime => {
                ("partitions-unavailable", Status::Passed, 0)
            }
            Kind::Partitions(_) => ("partitions-unavailable", Status::Warning, 2),
            Kind::BrokerWarnings(_) => ("broker-error", Status::Warning, 3),
            Kind::NotCompared => ("not-compared", Status::Unhealthy, 4),
            Kind::Refused => ("refused", Status::Unhealthy, 5),
            Kind::Degraded(_) => ("degraded", Status::Unhealthy, 6),
            Kind::Interrupted => ("interrupted", Status::Incomplete, 0),
            Kind::OldBrokers { .. } => ("old-brokers", Status::Warning, 1),
            Kind::Outage(_) => ("quorum-unavailable", Status::Warning, 2),
            Kind::IgnoredProperty(_) => ("ignored-property", Status::Warning, 3),
            Kind::Downtime => ("downtime", Status::Passed, 0),
            Kind::NoRollback(_) => ("no-rollback", Status::Passed, 1),
        }
    }

    pub(in crate::command) fn name(&self) -> &'static str {
        self.row().0
    }

    pub(in crate::command) fn status(&self) -> Status {
        self.row().1
    }

    pub(super) fn rank(&self) -> u8 {
        self.row().2
    }

    /// Whether its details stand below the headline, and not with a step.
    pub(in crate::command) fn is_on_top(&self) -> bool {
        !matches!(
            self,
            Kind::OldBrokers { .. }
                | Kind::Outage(_)
                | Kind::Downtime
                | Kind::BrokersDown(_)
                | Kind::BrokerWarnings(_)
                | Kind::Partitions(_)
        )
    }

    /// The lines that explain it, where the findings and responses of its step do not.
    pub(in crate::command) fn details(&self) -> Vec<String> {
        match self {
            Kind::Loss { missing, ranges } => {
                let entities = missing
                    .first()
                    .map(|_| format!("lost: {}", entity_list(missing)));
                entities
                    .into_iter()
                    .chain(ranges.iter().map(ToString::to_string))
                    .collect()
            }
            Kind::Damage(damage) => vec![damage.to_string()],
            Kind::EntryPoint(id, exit) => vec![
                format!("node {id}: {exit}; {}", exit.advice()),
                format!("the rest shows what Kafka would do if node {id} got that far"),
            ],
            Kind::IgnoredProperty(property) => vec![property.to_string()],
            Kind::Violation(violation) => vec![violation.to_string()],
            Kind::Unmet(requirement, why) => vec![format!("{}: {why}", unmet(*requirement))],
            Kind::Interrupted => {
                vec!["the result is partial: the runs that were not made may end worse".to_owned()]
            }
            Kind::OldBrokers { feature, brokers } => {
                let groups = brokers.chunk_by(|a, b| a.max_level == b.max_level);
                groups.map(|group| old_brokers(feature, group)).collect()
            }
            Kind::Outage(ids) => {
                let who = if ids.len() == 1 { "" } else { "any one of " };
                vec![format!(
                    "there is no quorum while {who}{} is down: the other voters are no majority",
                    words::nodes(ids)
                )]
            }
            Kind::BrokersDown(all) | Kind::BrokerWarnings(all) => brokers::by_text(all),
            Kind::Partitions(one) => one.details(),
            Kind::Downtime => vec!["there is no quorum while all nodes are down".to_owned()],
            _ => Vec::new(),
        }
    }
}

fn unmet(requirement: Requirement) -> String {
    let value = requirement
        .to_possible_value()
        .expect("no requirement is hidden");
    format!("--require {} is not met", value.get_name())
}

impl Problem {
    /// The problem in a few words.
    pub(in crate::command) fn headline(&self, timings: &Timings) -> String {
        let times = self
            .runs
            .map_or_else(String::new, |runs| words::times(runs, timings));
        let step = self.step.map_or(0, |at| at + 1);
        let when = if step == timings.active.len() {
            "at the end".to_owned()
        } else {
            format!("after step {step}")
        };
        match &self.kind {
            Kind::Loss { .. } => format!(
                "LOSS{}",
                words::times(timings.count_where(Rehearsal::has_losses), timings)
            ),
            Kind::Damage(one) if one.kind == DamageKind::TornTail => {
                format!("the log of node {} ends in an incomplete batch", one.node)
            }
            Kind::Damage(one) => format!("DAMAGE in the files of node {}", one.node),
            Kind::EntryPoint(id, _) => {
                format!("the container of node {id} exits before Kafka starts")
            }
            Kind::IgnoredProperty(property) => {
                format!("Kafka ignores {} since {}", property.key, property.since)
            }
            Kind::Violation(_) => format!("an invariant does not hold{times}"),
            Kind::Unmet(requirement, _) => unmet(*requirement),
            Kind::NoController => format!("no controller is active {when}{times}"),
            Kind::NoMetadataVersion => {
                format!("the leader knows no metadata.version {when}{times}")
            }
            Kind::MajorityBehind(ids) => format!(
                "loss is possible: {} can elect a leader without another node's records",
                words::nodes(ids)
            ),
            Kind::RollStopped => format!("a rolling restart stops halfway{times}"),
            Kind::NodesDown(ids) => {
                let verb = if ids.len() == 1 { "is" } else { "are" };
                format!(
                    "{} {verb} down or without a leader {when}{times}",
                    words::nodes(ids)
                )
            }
            Kind::NotCompared => {
                format!("the active controller has not loaded its metadata {when}{times}")
            }
            Kind::Refused => format!("what was asked for is refused{times}"),
            Kind::Degraded(cause) => {
                format!("the quorum is degraded {when}{times}: {}", cause.meaning())
            }
            Kind::Interrupted => format!(
                "interrupted after {} of the {}",
                timings.count(),
                words::unit(timings)
            ),
            Kind::BrokersDown(all) => format!(
                "no client is served by {} {when}{times}",
                brokers::named(&all.iter().map(|(id, _)| *id).collect::<Vec<_>>())
            ),
            Kind::BrokerWarnings(_) => format!("a broker logs an error in step {step}"),
            Kind::Partitions(one) => one.headline(step),
            Kind::OldBrokers { .. } => format!("step {step} needs upgraded brokers"),
            Kind::Outage(_) | Kind::Downtime => {
                format!("the quorum is unavailable during step {step}")
            }
            Kind::NoRollback(release) => {
                format!("there is no rollback to {release} after step {step}")
            }
        }
    }
}

pub(super) fn of_input(given: &Given) -> Vec<Kind> {
    let damage = given.inventory.damage().iter();
    let damage = damage.filter(|one| !given.is_live || one.kind != DamageKind::TornTail);
    let exits = given
        .subjects
        .iter()
        .filter_map(|one| Some(Kind::EntryPoint(one.node(), one.exit.clone()?)));
    let ignored = ignored_properties(&given.plans[0])
        .into_iter()
        .map(Kind::IgnoredProperty);
    damage
        .cloned()
        .map(Kind::Damage)
        .chain(exits)
        .chain(ignored)
        .collect()
}

/// The properties that a node has at some start, and that the release of this start has dropped.
fn ignored_properties(plan: &Plan) -> BTreeSet<RemovedProperty> {
    let mut ignored = BTreeSet::new();
    for node in &plan.nodes {
        let (id, mut config, mut release) = (node.config.node_id(), &node.config, node.release);
        for step in std::iter::once(None).chain(plan.steps.iter().map(Some)) {
            if let Some(Step::Restart(exchange, _) | Step::Roll(exchange, _)) = step {
                config = exchange.configs.get(&id).unwrap_or(config);
                release = exchange.releases.get(&id).copied().unwrap_or(release);
            }
            if let Some(Step::RollBrokers(new)) = step
                && !config.server().has_role(config::ProcessRole::Controller)
            {
                release = *new;
            }
            let read = config.server().read_by(&release.rules());
            ignored.extend(read.iter().flat_map(removed_properties));
        }
    }
    ignored
}

/// With `--start-order`, the user has chosen the majority.
pub(super) fn majority_behind(given: &Given, timings: &Timings) -> Option<Kind> {
    let facts = timings.endings.first()?.example.phases[0].facts.as_ref()?;
    let behind = given.behind(&facts.voters);
    let is_open =
        given.plans[0].order == StartOrder::ByChance && behind.len() > facts.voters.len() / 2;
    is_open.then_some(Kind::MajorityBehind(behind))
}

pub(super) fn of_runs(plan: &Plan, timings: &Timings) -> Vec<Problem> {
    let mut problems: Vec<Problem> = Vec::new();
    let steps = std::iter::once(None).chain(plan.steps.iter().map(Some));
    for (at, step) in steps.enumerate() {
        problems.extend(loss(timings, at));
        for ending in &timings.endings {
            for kind in of_phase(step, &ending.example.phases[at]) {
                let (step, runs) = (Some(at), ending.runs.len());
                match problems
                    .iter_mut()
                    .find(|one| one.step == step && one.kind == kind)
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
    let endings = timings.endings.iter().rev();
    let violations = endings.flat_map(|ending| &ending.example.violations);
    let violations: BTreeMap<&str, &Violation> = violations.map(|one| (one.id, one)).collect();
    problems.extend(violations.into_iter().map(|(id, violation)| Problem {
        runs: Some(timings.count_where(|run| run.violations.iter().any(|one| one.id == id))),
        ..Kind::Violation(violation.clone()).into()
    }));
    problems
}

/// Everything that any run loses in a phase.
fn loss(timings: &Timings, at: usize) -> Option<Problem> {
    let runs = timings.count_where(|run| run.phases[at].has_losses());
    let phases = || {
        timings
            .endings
            .iter()
            .map(|ending| &ending.example.phases[at])
    };
    let mut ranges = Vec::new();
    // Runs that end alike can have different leaders, which only `timings.losses` has kept.
    for loss in &timings.losses {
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
        kind: Kind::Loss { missing, ranges },
        step: Some(at),
        runs: Some(runs),
    })
}

fn of_phase(step: Option<&Step>, phase: &PhaseOutcome) -> Vec<Kind> {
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
        kinds.push(Kind::NoController);
    } else {
        kinds.extend((!has_version).then_some(Kind::NoMetadataVersion));
        kinds.extend((!audit.is_compared).then_some(Kind::NotCompared));
        if down.is_empty() {
            kinds.extend(phase.findings.first().map(|one| Kind::Degraded(one.cause)));
        } else {
            kinds.push(Kind::NodesDown(down));
        }
        if !brokers.not_serving.is_empty() {
            kinds.push(Kind::BrokersDown(
                brokers.not_serving.clone().into_iter().collect(),
            ));
        }
        kinds.extend(Unavailable::of(&brokers.at_end, When::AtEnd).map(Kind::Partitions));
    }
    let when = if matches!(step, Some(Step::Restart(..))) {
        When::Downtime
    } else {
        When::BrokerIsDown
    };
    kinds.extend(Unavailable::of(&brokers.during, when).map(Kind::Partitions));
    if !brokers.warnings.is_empty() {
        kinds.push(Kind::BrokerWarnings(
            brokers.warnings.iter().cloned().collect(),
        ));
    }
    kinds.extend(phase.stopped_after.map(|_| Kind::RollStopped));
    let refusal = phase
        .codes
        .last()
        .filter(|code| **code != engine::observer::ResponseCode::NONE);
    kinds.extend(refusal.map(|_| Kind::Refused));
    match step {
        Some(Step::UpdateFeature { feature, .. }) if !audit.old_brokers.is_empty() => {
            kinds.push(Kind::OldBrokers {
                feature: feature.clone(),
                brokers: audit.old_brokers.iter().copied().collect(),
            });
        }
        _ if audit.no_quorum_without.is_empty() => {}
        Some(Step::Restart(..)) => kinds.push(Kind::Downtime),
        _ => kinds.push(Kind::Outage(
            audit.no_quorum_without.iter().copied().collect(),
        )),
    }
    let barred = phase.way_back.iter().filter(|way| way.barred_by.is_some());
    kinds.extend(barred.map(|way| Kind::NoRollback(way.release)));
    kinds
}

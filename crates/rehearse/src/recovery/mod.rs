//! Explains why a cluster does not work, and finds procedures that repair it.
//!
//! Reading order: [`Diagnosis`], `causes`, [`ProcedureStep`], `schedule` (from a proposal to steps), `execution` (the steps in the
//! simulator), `verification` and `violations` (whether one works), `search` (which are offered), `evidence` (which of them can be verified), `script` (the steps as commands),
//! `report` (the JSON).

mod causes;
mod evidence;
mod execution;
mod known_ids;
mod rejection;
mod report;
mod runner;
mod schedule;
mod script;
mod search;
mod step;
mod verification;
mod violations;

use std::collections::{BTreeMap, BTreeSet};

use engine::describe::{counted, nodes};
use invariants::Violation;
use records::NodeId;

pub use self::execution::replay;
use self::known_ids::KnownIds;
pub use self::rejection::{RejectedProcedure, Rejection};
pub use self::runner::{Runner, Sequential};
pub use self::script::{Action, Deployment, Instruction, Setting, Syntax};
use self::search::{Search, VerifiedProcedure, is_healthy};
pub use self::step::{BackupScope, Condition, ProcedureStep};
use crate::config_override::{self, Overrides};
use crate::diagnose::{Cause, Finding, NodeFacts, Position, ProcedureKind, Trial, majority_end};
use crate::messages::BrokerStart;
use crate::verdict::{
    Answer, Claim, Inputs, LostRange, MetadataState, ProblemKind, Status, Verdict, message_losses,
};
use crate::{Plan, RunResults, ToolOutput, entity_list};

/// What `kraftsim diagnose` prints. It serializes to its own keys of `--json`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Diagnosis<'a> {
    pub verdict: Verdict<'a>,
    /// The on-disk state of each node before any repair.
    pub facts: Vec<NodeFacts>,
    /// The baseline: a summary of the runs without any repair.
    pub now: Trial,
    /// The findings, the root causes first.
    pub findings: Vec<Finding>,
    /// The recovery procedures, the least destructive first.
    pub procedures: Vec<Procedure>,
    /// The procedures that were tried and do not work.
    pub rejected: Vec<RejectedProcedure>,
    /// For each node, the partitions whose log end offsets could not be read. Procedures that depend on those offsets are withheld.
    pub unread_replicas: BTreeMap<NodeId, BTreeSet<String>>,
    /// For each node, the partitions whose logs are damaged or unreadable. Procedures that could make them leaders are withheld.
    pub damaged_replicas: BTreeMap<NodeId, BTreeSet<String>>,
    /// The commands that stop and back up all nodes, for use when no recovery procedure was found.
    pub backup: Vec<Instruction>,
}

/// A recovery procedure after which all input nodes were healthy in every seed.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Procedure {
    pub kind: ProcedureKind,
    pub title: String,
    /// What the operator has to check first, because the files do not show it.
    pub only_if: Option<String>,
    /// The steps that were simulated.
    pub steps: Vec<ProcedureStep>,
    /// The same steps as commands for the operator.
    pub commands: Vec<Instruction>,
    pub trial: Trial,
    /// The brokers whose replicas are all gone.
    pub lost_brokers: Vec<NodeId>,
    /// The known bugs in its runs that any start of the given files can hit, unless the user has accepted them.
    pub risks: BTreeSet<&'static str>,
    claim: Claim,
    leaves_offline: bool,
    /// What the procedure does to `min.insync.replicas`, if it bootstraps a cluster with eligible leader replicas.
    overrides: Overrides,
    /// The violations in the runs of the procedure, each with the known bugs that cause it.
    violations: Vec<(Vec<&'static str>, Violation)>,
    /// The running nodes that it stops.
    stopped_nodes: Vec<NodeId>,
}

impl<'a> Diagnosis<'a> {
    /// Diagnoses `results`, the runs of the first plan of `inputs`, which must have no steps. Each procedure is run as many times.
    pub fn of(
        inputs: &'a Inputs,
        results: &'a RunResults,
        deployment: &dyn Deployment,
        runner: &dyn Runner,
    ) -> Self {
        let (plan, baseline) = (&inputs.plans[0], Trial::of(results));
        let mut verdict = Verdict::of(inputs, plan, results);
        let facts = Vec::from_iter(inputs.original_nodes.iter().map(NodeFacts::of_planned));
        let (findings, logs_agree) = causes::collect(inputs, &verdict, &baseline);
        let search = Search {
            runner,
            inputs,
            known_ids: KnownIds::of(inputs, &facts),
            baseline: &baseline,
            plain_start: violations::PlainStart::of(inputs, &verdict, &baseline),
            baseline_exits: rejection::exited_nodes(results),
            is_baseline_healthy: is_healthy(results)
                && inputs.check.faults.is_empty()
                && inputs.inventory.damage().is_empty(),
            do_logs_catch_up: causes::is_lag_harmless(&verdict, &baseline)
                && inputs.check.faults.iter().all(Finding::is_about_replicas)
                && inputs.inventory.damage().is_empty(),
            seed_count: results.count() as u64,
            logs_agree,
        };
        let commands = |plan, steps: &[ProcedureStep]| {
            script::instructions(inputs, deployment, &facts, plan, steps)
        };
        // No edit of Kafka's files helps a node that exits before Kafka starts, and without a verdict none is known to be needed.
        let can_start = inputs.nodes_with(|node| node.exit.is_some()).is_empty()
            && results.count() > 0
            && verdict.result().is_some();
        let (mut verified, mut rejected) =
            search.verified_procedures(if can_start { &findings } else { &[] });
        let (obstacles, mut withheld) =
            evidence::remove_unverifiable(inputs, &baseline, &mut verified);
        withheld.extend(search::remove_unaccepted(&mut verified));
        for (candidate, reason) in withheld {
            let (kind, title) = (candidate.kind(), search.title(&candidate));
            rejected.push(RejectedProcedure {
                kind,
                title,
                reason,
            });
        }
        let offered = |candidate| Procedure::of(candidate, &search, &verdict, commands);
        let procedures: Vec<Procedure> = verified.iter().map(offered).collect();
        let mut occurred = verdict.occurring_names();
        let bugs = procedures.iter().flat_map(Procedure::known_bugs);
        occurred.extend(bugs.map(str::to_owned));
        verdict.note_unused_names(&occurred);
        Diagnosis {
            backup: commands(plan, &backup_steps(&facts)),
            findings: causes::sorted_findings(&findings, &verdict, &baseline),
            procedures,
            rejected,
            unread_replicas: obstacles.unread,
            damaged_replicas: obstacles.damaged,
            verdict,
            now: baseline,
            facts,
        }
    }

    /// A one-line summary of the state of the cluster.
    pub fn headline(&self) -> String {
        let verdict = &self.verdict;
        verdict
            .headline_without_verdict()
            .unwrap_or_else(|| verdict.headline_with_assumptions(&[self.state()]))
    }

    /// What the given metadata records, [`Self::first_line`], and which copies agree. The worst answer comes first.
    pub fn answers(&self) -> [Answer; 3] {
        let mut answers = self.verdict.answers_with(self.first_line());
        answers.sort_by_key(|answer| std::cmp::Reverse(answer.status));
        answers
    }

    /// Like [`Self::headline`], but also names the leader and the data that is kept, as far as the runs show them.
    pub fn first_line(&self) -> String {
        let state = self.state();
        let mut candidates = Vec::new();
        let is_contradicted = self
            .verdict
            .has(|kind| matches!(kind, ProblemKind::Fault(_)) || kind.is_start_script_exit());
        if !is_contradicted && self.verdict.status() < Status::Failed {
            let claim = self.verdict.claim();
            let with_leader = format!("{state}: {}", describe_leaders(&self.now));
            if claim.finds_no_loss() && claim.input_uncertainty().is_none() {
                candidates.extend(
                    [&with_leader, &state].map(|start| format!("{start}; {}", claim.text())),
                );
            }
            candidates.push(with_leader);
        }
        candidates.push(state);
        self.verdict.headline_with_assumptions(&candidates)
    }

    /// What a start does to each node with a corrupt file, and to the quorum. `None` without such a file.
    #[doc(hidden)]
    pub fn start_with_damage(&self) -> Option<String> {
        let mut parts = Vec::new();
        for facts in &self.facts {
            let id = facts.node;
            let mut files = self
                .verdict
                .corrupt_files()
                .filter(|file| file.node == id)
                .peekable();
            if files.peek().is_none() {
                continue;
            }
            let is_truncated = files.any(|file| {
                let mut places = facts.damage.iter().map(|(place, _)| place);
                file.is_in_segment()
                    && places.any(|place| {
                        place.file == file.file && matches!(place.at, Position::Byte(_))
                    })
            });
            let starts = self.verdict.results().phase_outcomes(0);
            let mut outcomes = starts.filter_map(|start| start.nodes.get(&id));
            let effect = if outcomes.any(|node| node.refusal.is_some()) {
                "exits"
            } else if self.now.unhealthy_nodes.contains(&id) {
                "starts, but does not work"
            } else if is_truncated {
                "starts, and truncates its log from the damaged batch on"
            } else {
                "starts"
            };
            parts.push(format!("node {id} {effect}"));
        }
        parts.first()?;
        let quorum = if self.now.always_has_leader() {
            "the quorum works"
        } else {
            "the quorum fails"
        };
        parts.push(format!("{quorum}: {}", describe_leaders(&self.now)));
        if self.verdict.has(ProblemKind::is_loss) {
            parts.insert(0, self.state());
        } else {
            parts.push(self.verdict.describe_data());
        }
        Some(parts.join("; "))
    }

    fn state(&self) -> String {
        let Some(worst) = self.verdict.worst() else {
            return "the quorum works".to_owned();
        };
        let text = worst.headline(self.verdict.results());
        match worst.kind {
            ProblemKind::NoController if self.now.led_by.is_empty() => {
                "there is no leader".to_owned()
            }
            ProblemKind::NoController => "there is not always a leader".to_owned(),
            ProblemKind::NodesDown(_) => {
                "there is a leader, but not every node follows it".to_owned()
            }
            _ if worst.kind.status() == Status::Warning => format!("the quorum works, but {text}"),
            _ => text,
        }
    }

    /// The end offset of the metadata log that a majority of the voters is known to hold.
    pub fn majority_end(&self) -> i64 {
        let nodes = self.verdict.plan.nodes.iter().zip(&self.facts);
        let controllers = nodes.filter(|(node, _)| node.is_controller());
        let facts: Vec<_> = controllers.map(|(_, facts)| facts.clone()).collect();
        majority_end(&facts)
    }

    /// What Kafka's tools would print for the input nodes, if a run recorded it.
    pub fn tools(&self) -> &[ToolOutput] {
        let phases = self.verdict.results().phase_outcomes(0);
        let mut all = phases.map(|phase| phase.tools.as_slice());
        all.find(|tools| !tools.is_empty()).unwrap_or_default()
    }
}

/// Stops all nodes, and backs up their whole directories.
fn backup_steps(facts: &[NodeFacts]) -> Vec<ProcedureStep> {
    let ids = facts.iter().map(|facts| facts.node);
    let mut steps = vec![ProcedureStep::Stop(ids.clone().collect())];
    steps.extend(ids.map(|id| ProcedureStep::Backup(id, BackupScope::WholeDirectories)));
    steps
}

impl Procedure {
    fn of<'a>(
        candidate: &'a VerifiedProcedure,
        search: &Search<'_>,
        verdict: &Verdict<'_>,
        commands: impl Fn(&'a Plan, &[ProcedureStep]) -> Vec<Instruction>,
    ) -> Self {
        let inputs = search.inputs;
        let (schedule, mut trial) = (&candidate.schedule, candidate.trial.clone());
        let problems = verdict.problems.iter();
        let remaining = problems.filter(|problem| is_unfixable(&problem.kind));
        let steps = [search.preparation(candidate), schedule.steps.clone()].concat();
        // The procedure starts the brokers, so it answers for what their retention deletes.
        let partitions = &inputs.inventory.partitions;
        let start = BrokerStart::of(partitions, &schedule.placement, None);
        let expiring = start.deleted(|retention| !retention.is_dynamic);
        let only_if = evidence::precondition(candidate, search.baseline, !expiring.is_empty());
        trial.messages.losses.extend(expiring);
        Procedure {
            stopped_nodes: schedule.stopped.clone(),
            kind: candidate.kind(),
            title: search.title(candidate),
            only_if,
            commands: commands(&schedule.plan, &steps),
            steps,
            leaves_offline: trial.offline > 0 && inputs.has_broker(),
            claim: Claim::of(&candidate.obligations, &trial.messages, remaining),
            trial,
            overrides: candidate.overrides.clone(),
            violations: candidate.violations.all.clone(),
            risks: candidate.violations.risks.clone(),
            lost_brokers: partitions.empty_brokers(&schedule.placement),
        }
    }

    /// Whether no run lost anything or left a partition offline, and every input log is shown to be kept. Messages may be unchecked,
    /// and offline partitions count only if a broker is given.
    pub fn is_lossless(&self) -> bool {
        self.claim.finds_no_loss()
            && self.claim.input_uncertainty().is_none()
            && !self.leaves_offline
    }

    pub fn metadata(&self) -> MetadataState {
        self.claim.metadata
    }

    /// Describes the leader after the procedure, and what the procedure keeps or loses.
    pub fn outcome(&self) -> String {
        let (trial, mut ranges) = (&self.trial, Vec::new());
        for loss in &trial.losses {
            LostRange::add(&mut ranges, loss);
        }
        let entities = trial.missing.first().map(|_| entity_list(&trial.missing));
        let mut lost = Vec::from_iter(entities);
        lost.extend(ranges.iter().map(ToString::to_string));
        let mut parts = vec![describe_leaders(trial)];
        if !lost.is_empty() {
            parts.push(format!("LOST: {}", lost.join("; ")));
        } else if (self.only_if.is_some() || !self.lost_brokers.is_empty())
            && self.is_lossless()
            && trial.messages.unchecked == 0
        {
            parts.push("everything in the given directories is kept".to_owned());
        } else {
            parts.push(self.claim.text());
        }
        parts.extend(message_losses(&trial.messages.losses));
        if trial.offline > 0 {
            let partitions = counted(trial.offline as u64, "partition");
            parts.push(format!("offline at the end: {partitions}"));
        }
        if self.stopped_nodes.len() > 1 {
            let nodes = nodes(&self.stopped_nodes);
            parts.push(format!("the procedure stops the running {nodes} together"));
        }
        if !self.lost_brokers.is_empty() {
            parts.push(format!(
                "messages that only {} had are not recovered",
                nodes(&self.lost_brokers)
            ));
        }
        let change = config_override::worst_change(&self.overrides.of_given_brokers);
        parts.extend(change.map(|change| format!("the procedure {change}")));
        let bugs = self.known_bugs().into_iter();
        parts.extend(bugs.map(|bug| format!("known bug: {bug}")));
        parts.join("; ")
    }

    fn known_bugs(&self) -> BTreeSet<&'static str> {
        let violations = self.violations.iter();
        violations.flat_map(|(bugs, _)| bugs.clone()).collect()
    }

    /// What each of the [`Self::risks`] can do.
    pub fn describe_risks(&self) -> impl Iterator<Item = String> {
        self.risks.iter().map(|bug| {
            let harm = releases::harm(bug).map_or("", |harm| harm.sentence);
            format!("any start of these files can hit {bug}, and so can this procedure. {harm} `kraftsim explain {bug}` has more.")
        })
    }

    /// The risks and the violations in the runs of the procedure, its side effects on the brokers' settings, and how to avoid these.
    pub fn warnings(&self) -> Vec<String> {
        let changes = &self.overrides.of_given_brokers;
        let remedy = config_override::remedy(changes, true);
        let unchecked = config_override::describe_unchecked(&self.overrides.of_other_brokers);
        let violations = self.violations.iter().cloned();
        let violations = violations
            .flat_map(|(bugs, violation)| ProblemKind::KnownBug(bugs, violation).details());
        self.describe_risks()
            .map(|risk| format!("risk: {risk}"))
            .chain(violations)
            .chain(changes.iter().map(ToString::to_string))
            .chain(remedy.map(|remedy| format!("what to do: {remedy}")))
            .chain(unchecked.map(|part| format!("not checked: {part}")))
            .collect()
    }
}

/// Describes the final leaders, as in `node 2 leads in 32 of 32 seeds`.
fn describe_leaders(trial: &Trial) -> String {
    let (all, with_leader) = (trial.runs, trial.led_by.values().sum::<usize>());
    let ids = Vec::from_iter(trial.led_by.keys());
    match ids.split_last() {
        None => format!("no node leads in any of {all} seeds"),
        Some((leader, [])) => format!("node {leader} leads in {with_leader} of {all} seeds"),
        Some((last, others)) => format!(
            "node {} or {last} leads in {with_leader} of {all} seeds",
            itertools::join(others, ", ")
        ),
    }
}

/// No procedure can restore the missing end of a log, or avoid an unsafe restart.
fn is_unfixable(kind: &ProblemKind) -> bool {
    match kind {
        ProblemKind::Fault(finding) => finding.cause == Cause::UnsafeRestart,
        ProblemKind::AllLogsTorn(_) | ProblemKind::MissingLogEnd(..) => true,
        _ => false,
    }
}

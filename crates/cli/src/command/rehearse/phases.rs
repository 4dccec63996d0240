//! What the runs show about each phase of a rehearsal. Phase 0 is the first start, which is printed as step 1.

use std::collections::{BTreeMap, BTreeSet};

use engine::describe::nodes;
use engine::observer::ResponseCode;
use itertools::{Itertools as _, join};
use output::{Block, Cell, Summary, Table, Tone};
use records::NodeId;
use rehearse::diagnose::deduplicate;
use rehearse::verdict::{
    Conclusion, Problem, ProblemKind, Status, Verdict, named_brokers, run_noun,
};
use rehearse::{
    CrashPoint, PhaseOutcome, PhaseVerdict, Plan, QuorumFacts, Rehearsal, Rollback, RunResults,
    Runs, describe_releases, level_name,
};
use terminal::Exit;

use super::issues::{COUNTS_NOTE, tone};
use crate::verdict::junit::Case;

/// The problems of a phase, the most severe first. One without a step is attributed to the first start.
pub(super) fn problems<'a>(
    verdict: &'a Verdict,
    index: usize,
) -> impl Iterator<Item = &'a Problem> {
    let problems = verdict.problems.iter();
    problems.filter(move |problem| problem.step.unwrap_or(0) == index)
}

/// The step, after the roll that the simulator inserts for old brokers that are not given.
pub(super) fn title(verdict: &Verdict, index: usize) -> String {
    let implied_roll = verdict.results().examples().find_map(|run| {
        let audit = &run.phases[index].audit;
        let mut ids: Vec<NodeId> = audit.old_brokers.iter().map(|broker| broker.id).collect();
        ids.sort_unstable();
        let (brokers, release) = (named_brokers(&ids), audit.brokers.implied_roll?);
        Some(format!("roll {brokers} to {release} (implied), then "))
    });
    implied_roll.unwrap_or_default() + &describe(verdict.plan, index)
}

pub(super) fn table(verdict: &Verdict, runs: &Runs) -> Table {
    let count = verdict.results().active.len();
    let has_rollbacks = (0..count).any(|index| !rollbacks(verdict, runs, index).is_empty());
    let columns = 4 + usize::from(has_rollbacks);
    let row = |index: usize| {
        // Only a fault of the input is known to belong to the first start.
        let own = problems(verdict, index).filter(|problem| {
            problem.step.is_some()
                || count == 1
                || problem.kind.status() >= Status::Unhealthy && !problem.kind.is_violation()
        });
        let mut own = own.filter(|problem| problem.kind.status() > Status::Passed);
        let result = match own.next().map(|problem| (problem, problem.kind.status())) {
            Some((problem, _)) if problem.is_accepted => Cell::new(Tone::Warning, "accepted"),
            Some((problem, Status::Failed)) if problem.kind.is_loss() => {
                Cell::new(Tone::Bad, "LOSS")
            }
            Some((_, status)) => Cell::new(tone(status), status.name()),
            _ if verdict.has(|kind| matches!(kind, ProblemKind::Violation(_))) => {
                "see above".into()
            }
            _ => "ok".into(),
        };
        let active = verdict.results().active[index].keys();
        let active = active.map(|id| id.map_or("none".to_owned(), |id| id.to_string()));
        let commas = active.len().saturating_sub(2);
        let active = join(active, " or ").replacen(" or ", ", ", commas);
        let tried = rollbacks(verdict, runs, index);
        let possible = tried.iter().filter(|rollback| rollback.obstacle.is_none());
        let rollback = match join(possible, ", ") {
            releases if releases.is_empty() && !tried.is_empty() => {
                Cell::new(Tone::Warning, "impossible")
            }
            releases => releases.into(),
        };
        let (number, step) = (format!("{}.", index + 1), title(verdict, index));
        [number.into(), step.into(), result, active.into(), rollback]
            .into_iter()
            .take(columns)
    };
    let headings = ["", "step", "result", "active node", "rollback to"].into_iter();
    Table::new(headings.take(columns), (0..count).map(row))
}

/// The rollbacks that were tried after a phase. If a container without a volume is replaced, the real node loses what the model keeps.
fn rollbacks<'a>(verdict: &Verdict, runs: &'a Runs, index: usize) -> &'a [Rollback] {
    if verdict.has(|kind| matches!(kind, ProblemKind::NoVolume { is_replaced, .. } if *is_replaced))
    {
        return &[];
    }
    &runs.first.phases[index].rollbacks
}

pub(super) fn details(verdict: &Verdict, runs: &Runs) -> Block {
    let steps = verdict.results().active.iter().enumerate();
    let steps = steps.flat_map(|(index, active)| {
        let active = active.iter().map(|(id, count)| {
            let name = id.map_or("no controller".to_owned(), |id| format!("node {id}"));
            format!(
                "{name} is active in {count} of {}",
                verdict.results().count()
            )
        });
        let heading = format!("{}: {}", title(verdict, index), join(active, ", "));
        let lines = lines(verdict, runs, index).into_iter();
        let lines = lines.map(|line| Block::step("", line));
        std::iter::once(Block::step(format!("{}.", index + 1), heading)).chain(lines)
    });
    Block::details("each step", steps)
}

/// Everything about a phase: how the quorum changes, what goes wrong, and which rollbacks work.
pub(super) fn lines(verdict: &Verdict, runs: &Runs, index: usize) -> Vec<String> {
    let changes = verdict.results().examples().next().and_then(|run| {
        let phases = &run.phases;
        quorum_changes(phases[..index].last(), phases[index].facts.as_ref()?)
    });
    let mut lines = Vec::from_iter(changes);
    lines.extend(reasons(verdict.results(), index));
    let own = problems(verdict, index).filter(|problem| problem.step.is_some());
    for line in own.flat_map(|problem| problem.kind.details()) {
        if !lines.contains(&line) {
            lines.push(line);
        }
    }
    lines.extend(
        rollbacks(verdict, runs, index)
            .iter()
            .map(|rollback| match &rollback.obstacle {
                None => format!("can roll back to {rollback}"),
                Some(reason) => format!("cannot roll back to {}: {reason}", rollback.release),
            }),
    );
    lines
}

/// The findings and error responses of a phase, each with its number of runs unless all have it. Those that differ only in their
/// node become one.
pub(super) fn reasons(results: &RunResults, index: usize) -> Vec<String> {
    let mut counts: Vec<(String, BTreeSet<NodeId>, usize)> = Vec::new();
    for group in &results.groups {
        for (node, reason) in reasons_of_run(&group.example.phases[index]) {
            match counts.iter_mut().find(|(known, ..)| *known == reason) {
                Some((_, nodes, count)) => {
                    nodes.extend(node);
                    *count += group.runs.len();
                }
                None => counts.push((reason, node.into_iter().collect(), group.runs.len())),
            }
        }
    }
    let (total, unit) = (results.count(), run_noun(results));
    let describe = |(mut reason, nodes, count): (String, BTreeSet<NodeId>, usize)| {
        if !nodes.is_empty() {
            reason = format!("node {} {reason}", join(nodes, " or "));
        }
        match count {
            count if count < total => format!("{reason} ({count} of {total} {unit})"),
            _ => reason,
        }
    };
    counts.into_iter().map(describe).collect()
}

/// Each reason, after the node that is its subject.
fn reasons_of_run(phase: &PhaseOutcome) -> impl Iterator<Item = (Option<NodeId>, String)> {
    let responses = phase.answers.iter().zip(&phase.codes);
    let errors = responses.filter_map(|((command, response), code)| match *code {
        ResponseCode::NONE => None,
        ResponseCode::DISCONNECTED => Some(format!(
            "`{command}` got {response}; it may or may not have been applied"
        )),
        _ => Some(format!("`{command}` is refused: {response}")),
    });
    let findings = deduplicate(&phase.findings).into_iter();
    let findings = findings.map(|finding| match finding.node_and_fact() {
        Some((node, fact)) => (Some(node), fact.to_owned()),
        None => (None, finding.to_string()),
    });
    let stop = phase.stopped_after.filter(|_| phase.findings.is_empty());
    let fact = "stops the roll: it does not run, it stays fenced, or no controller is active";
    let stop = stop.map(|id| (Some(id), fact.to_owned()));
    errors.map(|text| (None, text)).chain(findings).chain(stop)
}

/// If the runs end in several ways, each of these with its count and a way to reproduce it.
pub(super) fn outcomes(results: &RunResults) -> Vec<Block> {
    let mut kinds: BTreeMap<&str, (usize, &Rehearsal)> = BTreeMap::new();
    for group in &results.groups {
        let ending = match group.example.phases.last().map(|phase| phase.verdict) {
            _ if group.example.has_losses() => "records are lost",
            Some(PhaseVerdict::Active) => "a controller is active at the end",
            Some(PhaseVerdict::Exited) => "every process exits",
            _ => "no controller is active at the end",
        };
        kinds.entry(ending).or_insert((0, &group.example)).0 += group.runs.len();
    }
    if kinds.len() < 2 {
        return Vec::new();
    }
    let steps = kinds.into_iter().map(|(ending, (count, run))| {
        let example = match run.crash {
            None => format!("`--seed {} --seeds 1`", run.seed),
            Some(point) => format!("killed {}", crash_point(point)),
        };
        let label = format!("{count} of {}", results.count());
        Block::step(label, format!("{ending}, such as {example}"))
    });
    steps.chain([Block::step("note", COUNTS_NOTE)]).collect()
}

/// A test case for each phase, whose name begins with `prefix`.
pub(super) fn test_cases(verdict: &Verdict, runs: &Runs, prefix: &str) -> Vec<Case> {
    let has_failed = verdict.conclusion() == Conclusion::Failure;
    let case = |index| {
        let (exit, summary) = match problems(verdict, index).find(|problem| problem.is_failure()) {
            Some(problem) if has_failed => {
                let headline = problem.headline(verdict.results());
                (Exit::Failed, Summary::new(Tone::Bad, "failed", headline))
            }
            _ => (
                Exit::Success,
                Summary::new(Tone::Good, "", title(verdict, index)),
            ),
        };
        let lines = lines(verdict, runs, index).into_iter().map(Block::text);
        Case {
            name: format!("{prefix}{}. {}", index + 1, title(verdict, index)),
            exit: Some(exit),
            summary: summary.with_all(lines),
        }
    };
    (0..verdict.results().active.len()).map(case).collect()
}

/// Describes a phase by its step. Phase 0 is the initial start.
pub(super) fn describe(plan: &Plan, index: usize) -> String {
    if index > 0 {
        return plan.steps[index - 1].to_string();
    }
    let releases = plan.nodes.iter();
    let releases = releases.map(|node| (node.config.node_id(), node.release));
    let (late_joiners, running) = (plan.joins_later(), plan.running_nodes());
    let mut started: Vec<_> = releases.clone().map(|(id, _)| id).collect();
    started.retain(|id| !running.contains(id) && !late_joiners.contains(id));
    let action = match (running.is_empty(), started.is_empty()) {
        (true, _) => "start".to_owned(),
        (false, true) => "keep running".to_owned(),
        (false, false) => format!("start {}", nodes(&started)),
    };
    let text = format!("{action} on {}", describe_releases(&releases.collect()));
    if late_joiners.is_empty() {
        return text;
    }
    format!("{text}, without {}", nodes(&late_joiners))
}

fn crash_point(point: CrashPoint) -> String {
    match point {
        CrashPoint::Disk { node, nth } => format!("node {node} before its disk operation {nth}"),
        CrashPoint::Message { node, at } => {
            format!("node {node} when a message arrives there after {at}")
        }
    }
}

/// Describes how the finalized features and the voters changed since the previous phase. Returns `None` if they did not.
fn quorum_changes(previous: Option<&PhaseOutcome>, current: &QuorumFacts) -> Option<String> {
    let previous = previous.and_then(|phase| phase.facts.as_ref());
    if previous == Some(current) {
        return None;
    }
    let version = |facts: &QuorumFacts| match facts.metadata_version {
        Some(level) => level_name("metadata.version", level),
        None => "unknown".to_owned(),
    };
    let mut parts = Vec::new();
    let mut push_change = |name: &str, old: Option<String>, new: String| match old {
        Some(old) if old == new => {}
        Some(old) => parts.push(format!("{name} {old} → {new}")),
        None => parts.push(format!("{name} {new}")),
    };
    push_change("metadata.version", previous.map(version), version(current));
    let states = previous.into_iter().chain([current]);
    let names = states.flat_map(|facts| facts.features.keys().map(String::as_str));
    for name in std::iter::once("kraft.version").chain(names).unique() {
        let level = |facts: &QuorumFacts| facts.level(name).to_string();
        push_change(name, previous.map(level), level(current));
    }
    let voters = |facts: &QuorumFacts| join(&facts.voters, ", ");
    push_change("voters", previous.map(voters), voters(current));
    Some(parts.join("; "))
}

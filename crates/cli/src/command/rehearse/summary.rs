//! Summarizes a rehearsal as lines that the text, Markdown, XML and HTML outputs share.

use std::collections::{BTreeMap, BTreeSet};

use engine::describe::{self, escape_unprintable};
use engine::judge::RunResult;
use node_input::given::node_files::NodeFile;
use node_input::given::subject::InputNode;
use node_input::rehearsal::LoadedCluster;
use records::NodeId;
use rehearse::Runs;
use rehearse::diagnose::deduplicate;
use rehearse::verdict::{Answer, Problem, ProblemKind, Status, Verdict, named_brokers, run_noun};
use rehearse::{PhaseOutcome, PhaseVerdict, Rehearsal, RunGroup, RunResults};
use terminal::console::Tone;

use super::advice::advice;
use super::{descriptions, known_bugs};

pub(in crate::command) const COUNTS_NOTE: &str =
    "counts are possibilities, not probabilities: real timing differs";

const MAX_LISTED_DAMAGED_FILES: usize = 8;

pub(in crate::command) struct SummaryLine {
    pub(in crate::command) tone: Tone,
    pub(in crate::command) text: String,
}

/// The result of one plan, ready to be rendered.
pub(super) struct Summary {
    pub(super) result: Option<RunResult>,
    pub(super) status: Status,
    pub(super) headline: SummaryLine,
    /// The details of the headline, and the problems found in the input files before any node starts.
    pub(super) details: Vec<SummaryLine>,
    pub(super) not_checked: Vec<String>,
    pub(super) phases: Vec<PhaseSummary>,
    /// One line for each distinct outcome of the runs. Empty if all runs end alike.
    pub(super) outcomes: Vec<String>,
    pub(super) advice: Vec<String>,
}

/// The result of one phase (the first start, or one step), ready to be rendered.
pub(super) struct PhaseSummary {
    /// A broker roll that the user omitted, and that the simulator inserts before this phase.
    pub(super) implied_roll: Option<String>,
    pub(super) title: String,
    /// Which controller is active at the end of the phase, and in how many runs.
    pub(super) active_controller: String,
    pub(super) lines: Vec<SummaryLine>,
    /// The most severe problem that makes this phase fail, if any.
    pub(super) failure: Option<String>,
}

pub(in crate::command) fn tone(status: Status) -> Tone {
    match status {
        Status::Passed => Tone::Good,
        Status::Warning | Status::Incomplete => Tone::Warning,
        _ => Tone::Bad,
    }
}

/// A run with an accepted known bug has not passed, although its status says so.
pub(in crate::command) fn shown_status(status: Status, result: Option<RunResult>) -> Status {
    match result {
        Some(RunResult::KnownBug) => status.max(Status::Warning),
        _ => status,
    }
}

pub(in crate::command) fn known_bug_lines(verdict: &Verdict) -> impl Iterator<Item = SummaryLine> {
    let lines = known_bugs::lines(verdict).into_iter();
    lines.map(|text| line(Tone::Warning, text))
}

pub(in crate::command) fn line(tone: Tone, text: impl Into<String>) -> SummaryLine {
    SummaryLine {
        tone,
        text: text.into(),
    }
}

pub(in crate::command) fn drop_repeated(lines: &mut Vec<SummaryLine>, above: &[SummaryLine]) {
    let mut seen: BTreeSet<String> = above.iter().map(|line| line.text.clone()).collect();
    lines.retain(|line| seen.insert(line.text.clone()));
}

impl Summary {
    pub(super) fn new(
        cluster: &LoadedCluster,
        verdict: &Verdict,
        runs: &Runs,
        verbose: bool,
    ) -> Self {
        let results = verdict.results();
        let phases = (0..results.active.len()).map(|index| PhaseSummary::new(verdict, runs, index));
        let mut details = details(verdict);
        details.extend(known_bug_lines(verdict));
        let differences = cluster.inputs.inventory().differences().into_iter();
        let differences =
            differences.filter(|_| !cluster.copied_while_running || !verdict.is_lossless());
        details.extend(
            differences.map(|text| line(Tone::Warning, format!("before the start, {text}"))),
        );
        if verdict.is_lossless() {
            details.extend(unused_bootstrap_files(&cluster.sources, results));
        }
        if !cluster.inputs.inventory().is_new_cluster() {
            details.extend(verdict.observations().iter().map(answer_line));
        }
        details.extend(notes(verdict, verbose));
        drop_repeated(&mut details, &[]);
        let mut phases: Vec<PhaseSummary> = phases.collect();
        for phase in &mut phases {
            drop_repeated(&mut phase.lines, &details);
        }
        Summary {
            result: verdict.result(),
            status: verdict.status(),
            headline: line(
                tone(shown_status(verdict.status(), verdict.result())),
                escape_unprintable(&verdict.headline()),
            ),
            details,
            not_checked: not_checked(verdict, verbose),
            phases,
            outcomes: outcomes(results),
            advice: advice(verdict),
        }
    }

    pub(super) fn for_html(&self) -> viewer::Verdict {
        let status = match self.status {
            _ if self.result == Some(RunResult::KnownBug) => viewer::Status::KnownBug,
            Status::Passed => viewer::Status::Passed,
            Status::Warning | Status::Incomplete => viewer::Status::Warning,
            _ => viewer::Status::Failed,
        };
        let phases = (1..).zip(&self.phases).flat_map(|(number, phase)| {
            let lines = phase.lines.iter().map(|line| format!("   {}", line.text));
            let heading = format!(
                "{number}. {}: {}",
                phase.full_title(),
                phase.active_controller
            );
            std::iter::once(heading).chain(lines)
        });
        let details = self.details.iter().map(|line| line.text.clone());
        let advice = self
            .advice
            .iter()
            .map(|advice| format!("what to do: {advice}"));
        viewer::Verdict::new(status, self.headline.text.clone())
            .details(
                details
                    .chain(phases)
                    .chain(advice)
                    .chain([COUNTS_NOTE.to_owned()]),
            )
            .not_checked(self.not_checked.clone())
    }
}

pub(in crate::command) fn problem_lines(problem: &Problem) -> impl Iterator<Item = SummaryLine> {
    let line_tone = match problem.kind.status() {
        Status::Passed => Tone::Faint,
        status => tone(status),
    };
    problem
        .kind
        .details()
        .into_iter()
        .map(move |text| line(line_tone, escape_unprintable(&text)))
}

/// Lists the diagnosed causes, and then the other problems. Omits invariant violations if there is a fault or data loss to explain them.
fn details(verdict: &Verdict) -> Vec<SummaryLine> {
    let is_cause =
        |kind: &ProblemKind| matches!(kind, ProblemKind::Fault(_) | ProblemKind::Irregularity(_));
    let is_explained = verdict.has(|kind| kind.is_loss() || matches!(kind, ProblemKind::Fault(_)));
    let mut problems: Vec<&Problem> = verdict
        .problems
        .iter()
        .filter(|problem| problem.kind.is_top_level())
        .collect();
    problems.sort_by_key(|problem| !is_cause(&problem.kind));
    let (mut lines, mut damaged_count) = (Vec::new(), 0);
    for problem in problems {
        damaged_count += usize::from(matches!(problem.kind, ProblemKind::Damage(_)));
        match &problem.kind {
            ProblemKind::Violation(_) if is_explained => {}
            ProblemKind::Violation(violation) => {
                lines.push(line(Tone::Bad, escape_unprintable(&violation.message())));
            }
            // The headline already states the requirement.
            ProblemKind::Unmet(_, reason)
                if verdict
                    .worst()
                    .is_some_and(|worst| worst.kind == problem.kind) =>
            {
                lines.push(line(
                    Tone::Bad,
                    format!("why: {}", escape_unprintable(reason)),
                ));
            }
            ProblemKind::Damage(_) if damaged_count > MAX_LISTED_DAMAGED_FILES => {}
            kind if is_cause(kind) => lines.extend(
                problem_lines(problem)
                    .map(|detail| line(detail.tone, format!("why: {}", detail.text))),
            ),
            _ => lines.extend(problem_lines(problem)),
        }
    }
    if damaged_count > MAX_LISTED_DAMAGED_FILES {
        lines.push(line(
            Tone::Bad,
            format!("{damaged_count} files are damaged in all; --json lists them"),
        ));
    }
    lines
}

pub(in crate::command) fn answer_line(answer: &Answer) -> SummaryLine {
    line(
        tone(answer.status),
        format!("{}: {}", answer.label, escape_unprintable(&answer.text)),
    )
}

pub(in crate::command) fn notes(verdict: &Verdict, verbose: bool) -> Vec<SummaryLine> {
    let notes = verdict
        .notes
        .iter()
        .chain(verdict.minor_notes.iter().filter(|_| verbose));
    notes
        .map(|note| line(Tone::Faint, format!("note: {}", escape_unprintable(note))))
        .collect()
}

pub(in crate::command) fn not_checked(verdict: &Verdict, verbose: bool) -> Vec<String> {
    let all = verdict
        .not_checked
        .iter()
        .filter(|unchecked| verbose || !unchecked.is_general());
    all.map(|unchecked| escape_unprintable(&unchecked.to_string()).into_owned())
        .collect()
}

/// A note that the nodes' `bootstrap.checkpoint` files are unused, if controllers became active and none wrote bootstrap records.
fn unused_bootstrap_files(sources: &[InputNode], results: &RunResults) -> Option<SummaryLine> {
    let examples = results.groups().iter().map(|group| &group.example);
    let nodes = examples
        .flat_map(|run| &run.phases)
        .flat_map(|phase| phase.nodes.values());
    let mut activations = nodes.flat_map(|node| &node.activations).peekable();
    activations.peek()?;
    if activations.any(|activation| !activation.records.is_empty()) {
        return None;
    }
    let has_file = |source: &&InputNode| source.found.iter().any(NodeFile::is_legacy_file);
    let nodes: Vec<NodeId> = sources
        .iter()
        .filter(has_file)
        .map(InputNode::node)
        .collect();
    let text = format!(
        "bootstrap.checkpoint of {} is unused, since the metadata log has content",
        describe::nodes(&nodes)
    );
    (!nodes.is_empty()).then(|| line(Tone::Faint, text))
}

impl PhaseSummary {
    pub(super) fn full_title(&self) -> String {
        self.implied_roll.as_ref().map_or_else(
            || self.title.clone(),
            |implied| format!("{implied}, then {}", self.title),
        )
    }

    fn new(verdict: &Verdict, runs: &Runs, index: usize) -> Self {
        let (plan, results) = (verdict.plan, verdict.results());
        let step = index.checked_sub(1).map(|step| &plan.steps[step]);
        let example_phases = results.groups().first().map(|group| &group.example.phases);
        let mut lines = Vec::new();
        if let Some(phases) = example_phases {
            let before = phases[..index].last();
            let facts = phases[index].facts.as_ref();
            let changes = facts.and_then(|facts| descriptions::quorum_changes(before, facts));
            lines.extend(changes.map(|text| line(Tone::Faint, text)));
        }
        lines.extend(problem_lines_with_counts(results, index));
        // A problem without a step is attributed to the first phase.
        let problems = || {
            verdict
                .problems
                .iter()
                .filter(|problem| problem.step.unwrap_or(0) == index)
        };
        lines.extend(
            problems()
                .filter(|problem| !problem.kind.is_top_level())
                .flat_map(problem_lines),
        );
        if index > 0 && problems().any(|problem| problem.kind.is_loss()) {
            lines.push(line(Tone::Bad, "this step loses data: see above"));
        }
        // Omit the rollbacks if a container without a volume is replaced: the real node would lose data that the model keeps.
        if !verdict
            .has(|kind| matches!(kind, ProblemKind::NoVolume { is_replaced, .. } if *is_replaced))
        {
            lines.extend(rollbacks(&runs.first.phases[index]));
        }
        let failure = problems().find(|problem| problem.kind.status() >= Status::Unhealthy);
        let implied_roll = results.groups().iter().find_map(|group| {
            let audit = &group.example.phases[index].audit;
            let mut ids: Vec<NodeId> = audit.old_brokers.iter().map(|broker| broker.id).collect();
            ids.sort_unstable();
            Some(format!(
                "roll {} to {} (implied; write --roll-brokers to choose)",
                named_brokers(&ids),
                audit.brokers.implied_roll?
            ))
        });
        PhaseSummary {
            implied_roll,
            title: descriptions::phase(plan, step),
            active_controller: describe_active(&results.active[index], results),
            lines,
            failure: failure
                .map(|problem| escape_unprintable(&problem.headline(results)).into_owned()),
        }
    }
}

/// The findings and error responses of a phase. Each line appears once, with the number of runs that have it.
fn problem_lines_with_counts(results: &RunResults, index: usize) -> Vec<SummaryLine> {
    let mut counts: Vec<(SummaryLine, usize)> = Vec::new();
    for group in results.groups() {
        for new in phase_problems(&group.example.phases[index]) {
            let existing = counts.iter_mut().find(|(line, _)| line.text == new.text);
            match existing {
                Some((_, count)) => *count += group.runs.len(),
                None => counts.push((new, group.runs.len())),
            }
        }
    }
    let total = results.count();
    let lines = counts.into_iter().map(|(mut line, count)| {
        if count < total {
            line.text = format!("{} ({count} of {total})", line.text);
        }
        line
    });
    lines.collect()
}

fn phase_problems(phase: &PhaseOutcome) -> Vec<SummaryLine> {
    let mut lines = Vec::new();
    // Successful requests are omitted, because the state of the quorum shows their effect.
    let responses = phase.answers.iter().zip(&phase.codes);
    for ((command, response), code) in
        responses.filter(|(_, code)| **code != engine::observer::ResponseCode::NONE)
    {
        let text = if *code == engine::observer::ResponseCode::DISCONNECTED {
            format!(
                "`{command}` got {}; it may or may not have been applied",
                escape_unprintable(response)
            )
        } else {
            format!("`{command}` is refused: {}", escape_unprintable(response))
        };
        lines.push(line(Tone::Bad, text));
    }
    if let Some(id) = phase.stopped_after {
        let text = format!(
            "the roll stops after node {id}: it does not run, it stays fenced, or no controller is active"
        );
        lines.push(line(Tone::Bad, text));
    }
    for finding in deduplicate(&phase.findings) {
        let text = format!("why: {}", escape_unprintable(finding.description()));
        lines.push(line(Tone::Warning, text));
    }
    lines
}

/// One line for all releases that the cluster can roll back to, and one for each blocked rollback.
fn rollbacks(phase: &PhaseOutcome) -> Vec<SummaryLine> {
    let possible = phase
        .rollbacks()
        .iter()
        .filter(|rollback| rollback.obstacle().is_none());
    let possible: Vec<&str> = possible.map(|rollback| rollback.release.name()).collect();
    let mut lines = Vec::new();
    if !possible.is_empty() {
        let text = format!("can roll back to {}", possible.join(" and "));
        lines.push(line(Tone::Faint, text));
    }
    for rollback in phase.rollbacks() {
        if let Some(reason) = rollback.obstacle() {
            let text = format!(
                "cannot roll back to {}: {}",
                rollback.release,
                escape_unprintable(reason)
            );
            lines.push(line(Tone::Warning, text));
        }
    }
    lines
}

fn describe_active(active: &BTreeMap<Option<NodeId>, usize>, results: &RunResults) -> String {
    let (total, unit) = (results.count(), run_noun(results));
    let name = |id: Option<NodeId>| match id {
        Some(id) => format!("node {id}"),
        None => "no controller".to_owned(),
    };
    let mut counts: Vec<(usize, Option<NodeId>)> = active.iter().map(|(id, n)| (*n, *id)).collect();
    counts.sort_by_key(|(count, id)| (std::cmp::Reverse(*count), *id));
    match counts.as_slice() {
        [] => String::new(),
        [(_, id)] => format!("{} is active", name(*id)),
        [(count, id), others @ ..] => {
            let others = others.iter();
            let others = others.map(|(count, id)| format!(", {} in {count}", name(*id)));
            let others: String = others.collect();
            format!(
                "{} is active in {count} of {total} {unit}{others}",
                name(*id)
            )
        }
    }
}

/// If there are several kinds of outcome, lists each with its count and a way to reproduce it.
fn outcomes(results: &RunResults) -> Vec<String> {
    let mut kinds: Vec<(&str, usize, &RunGroup)> = Vec::new();
    for group in results.groups() {
        let (text, count) = (describe_outcome(&group.example), group.runs.len());
        match kinds.iter_mut().find(|(existing, ..)| *existing == text) {
            Some((_, existing, _)) => *existing += count,
            None => kinds.push((text, count, group)),
        }
    }
    if kinds.len() < 2 {
        return Vec::new();
    }
    let lines = kinds.into_iter().map(|(text, count, group)| {
        let run = &group.example;
        let example = match run.crash {
            None => format!("--seed {} --seeds 1", run.seed),
            Some(point) => format!("killed {}", descriptions::crash_point(point)),
        };
        format!("{count:>5} × {text}, such as {example}")
    });
    lines.collect()
}

fn describe_outcome(run: &Rehearsal) -> &'static str {
    match run.phases.last().map(|phase| phase.verdict) {
        _ if run.has_losses() => "records are lost",
        Some(PhaseVerdict::Active) => "a controller is active at the end",
        Some(PhaseVerdict::Exited) => "every process exits",
        _ => "no controller is active at the end",
    }
}

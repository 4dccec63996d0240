//! What went wrong in one scenario and in its seeds, the most severe first.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use engine::describe::{counted, shell};
use engine::judge::Status;
use engine::observer::{BootstrapItem, BootstrapOutcome, Difference, EventData, JournalEvent};
use engine::playback::Mismatch;
use invariants::Violation;
use itertools::Itertools as _;
use output::{Block, Summary, Tone, whole};
use records::feature::METADATA_VERSION;
use releases::{Severity, harm};
use scenario::condition::{Clause, Entity, Fact, Polarity};
use scenario::{Command, Span, old};
use search::ScenarioInputs;
use similar::{Algorithm, ChangeTag, capture_diff_slices, group_diff_ops};

use super::report::{RunReport, all_runs};
use crate::printing::line_at;
use crate::problems::{FailedLine, ProblemDescription, known_bug_steps, sentence};

/// The number of unchanged lines on each side of a difference.
const CONTEXT_LINES: usize = 2;
const MAX_CAUSAL_EVENTS: usize = 20;

/// A violation with its consequences, a failed line, or a difference from the transcript.
pub(crate) struct Finding {
    pub(super) rank: (bool, Reverse<Severity>),
    /// What happened, in a few words.
    pub(super) gist: String,
    /// The known bugs behind it.
    pub(super) causes: Vec<String>,
    pub(super) is_violation: bool,
    /// The first invariant that is violated.
    invariant: Option<String>,
    /// The line that fails.
    line: Option<Span>,
    pub(crate) summary: Summary,
}

impl Finding {
    fn of_line(gist: String, summary: Summary) -> Self {
        Finding {
            // A violation is the likely reason of a failed line, so it comes first.
            rank: (false, Reverse(Severity::Low)),
            gist,
            causes: Vec::new(),
            is_violation: false,
            invariant: None,
            line: None,
            summary,
        }
    }
}

/// The findings of a scenario. `run_index` gives the position of a run in the HTML report.
pub(crate) fn of(
    report: &RunReport,
    run_index: impl Fn(&RunReport) -> Option<usize>,
) -> Vec<Finding> {
    let linked = |run: &RunReport| {
        let mut findings = of_run(run);
        for finding in &mut findings {
            finding.summary.run = run_index(run);
        }
        findings
    };
    let (mut all, mut own) = (Vec::new(), linked(report));
    if let Some(seeds) = &report.seed_runs {
        for group in seeds.batch.failures().into_values() {
            let example = seeds.examples.get(&group.example);
            let mut findings = example.map_or_default(linked);
            if findings.is_empty() {
                let failure = seeds.failed.get(&group.example);
                let gist = failure.map_or_default(|failure| failure.message.clone());
                let summary = Summary::new(Tone::Bad, "error", &gist);
                findings.push(Finding::of_line(gist, summary));
            }
            own.retain(|own| findings.iter().all(|other| other.gist != own.gist));
            let share = format!("in {} of {}", group.count, counted(seeds.run_count, "seed"));
            let first = &mut findings[0];
            first.gist = format!("{share}: {}", first.gist);
            first.summary.label = format!("{}, {share}", first.summary.label);
            let comparison = first
                .line
                .as_ref()
                .and_then(|span| passing_account(report, span));
            let last = first.summary.blocks.len().saturating_sub(2);
            first.summary.blocks.splice(last..last, comparison);
            let repeat = Block::command("repeat", report.repeat_command(Some(group.example)));
            first.summary.blocks.insert(0, repeat);
            // The failed lines after the first finding are mostly its consequences, and the repeated run shows them.
            let mut findings = findings.into_iter();
            all.extend(findings.next());
            all.extend(findings.filter(|finding| finding.is_violation));
        }
    }
    all.extend(own);
    // These bugs are accepted, and occur only in other seeds.
    for (name, _) in report.known_bugs().iter() {
        let name = name.to_owned();
        if all.iter().all(|finding| !finding.causes.contains(&name)) {
            let severity = harm(&name).map_or(Severity::Medium, |harm| harm.severity);
            let summary = Summary::new(
                Tone::Warning,
                format!("known bug, {severity} severity"),
                &name,
            );
            all.push(Finding {
                rank: (true, Reverse(severity)),
                gist: harm_of(std::slice::from_ref(&name))
                    .unwrap_or("a known bug occurs")
                    .to_owned(),
                summary: summary.with_all(known_bug_steps(&name)),
                causes: vec![name],
                is_violation: true,
                invariant: None,
                line: None,
            });
        }
    }
    all.sort_by_key(|finding| finding.rank);
    all
}

/// The most severe finding of a scenario, without its details.
pub(crate) fn worst(report: &RunReport) -> Option<Summary> {
    let mut summary = of(report, |_| None).into_iter().next()?.summary;
    summary
        .blocks
        .retain(|block| !matches!(block, Block::Details(_)));
    Some(summary)
}

/// Where the time went until this line, in a seed that passes.
fn passing_account(report: &RunReport, span: &Span) -> Option<Block> {
    let run = all_runs(std::slice::from_ref(report))
        .into_iter()
        .find(|run| run.outcome.expectations_hold())?;
    let seed = run
        .seed
        .map_or("the scenario's own seed".to_owned(), |seed| {
            format!("seed {seed}")
        });
    let account = examine(run, span).time_of_passing_line()?;
    Some(Block::step(
        "compare",
        format!("It holds with {seed}. {account}"),
    ))
}

fn examine<'a>(report: &'a RunReport, span: &'a Span) -> FailedLine<'a> {
    FailedLine {
        scenario: &report.scenario,
        options: &report.options,
        files: &report.loaded,
        outcome: &report.outcome,
        span,
    }
}

fn of_run(report: &RunReport) -> Vec<Finding> {
    let (outcome, text) = (&report.outcome, report.display_text());
    let problems = ProblemDescription::all_of(&outcome.judgement).into_iter();
    let mut all: Vec<Finding> = problems
        .map(|problem| violation(report, &text, problem))
        .collect();
    // Most lines fail after a violation, or after a refused `format`, which leaves a node without its files.
    let first = outcome.judgement.first_failure();
    let violated = first.and_then(|entry| locate(report, &entry.violation));
    let origin = outcome
        .ineffective
        .iter()
        .filter(|command| command.is_refused_format())
        .map(|command| &command.problem.span)
        .filter(|span| {
            outcome
                .failures
                .iter()
                .any(|line| line.span.start == span.start)
        })
        .map(|span| span.end)
        .chain(violated.map(|span| span.start))
        .min();
    let mut seen = BTreeSet::new();
    let (later, mut failures): (Vec<_>, Vec<_>) = (outcome.failures.iter())
        // A line in a loop can fail many times.
        .filter(|failure| failure.span.is_empty() || seen.insert(failure.span.start))
        .partition(|failure| origin.is_some_and(|origin| failure.span.start >= origin));
    // A command without effect is judged last, but is the likely reason of the lines after it. One that lacks time is their result.
    failures.sort_by_key(|failure| {
        let lacks_time = outcome
            .ineffective
            .iter()
            .any(|command| command.lacks_time() && command.problem.span == failure.span);
        (lacks_time, failure.span.start)
    });
    let failures = failures.into_iter().enumerate();
    all.extend(failures.map(|(at, failure)| failed_line(report, &text, failure, at == 0)));
    let mismatches = outcome
        .mismatches
        .iter()
        .sorted_by_key(|mismatch| mismatch.expected.is_empty());
    all.extend(mismatches.map(|mismatch| difference(report, &text, mismatch)));
    all.sort_by_key(|finding| finding.rank);
    let of_loss = all
        .iter()
        .position(|finding| finding.invariant.as_deref() == Some("BOOT-4"));
    if let Some(Finding { summary, .. }) = all.get_mut(of_loss.unwrap_or(0)) {
        summary
            .blocks
            .splice(..0, bootstrap_loss(report, &outcome.bootstrap));
    }
    if let Some(Finding { summary, .. }) = all.first_mut() {
        if let Some(first) = later.first() {
            let mut line = report.lines.describe(line_at(&text, first.span.start));
            line[..1].make_ascii_uppercase();
            let more = match later.len() - 1 {
                0 => String::new(),
                count => format!(", and {count} more"),
            };
            let text = format!("{line} fails{more}: {}", first.message);
            // The last block says where to read more.
            summary
                .blocks
                .insert(summary.blocks.len() - 1, Block::step("later", text));
        }
        let later = later
            .iter()
            .skip(1)
            .map(|line| failed_line(report, &text, line, false).summary);
        summary.push(Block::details("the other failed lines", later));
        summary.push(causal_chain(report));
    }
    all
}

/// Says which formatted bootstrap records are not committed. After an edit of a disk, the formatted ones may not be on it.
pub(super) fn bootstrap_loss(report: &RunReport, outcome: &BootstrapOutcome) -> Option<Block> {
    let is_edited = report
        .outcome
        .journal
        .iter()
        .any(|entry| entry.what == JournalEvent::DiskChanged && entry.data == EventData::None);
    let is_lost = |difference: &Difference| !matches!(difference, Difference::Added(_));
    let has_loss = !is_edited && outcome.differences.iter().any(is_lost);
    let label = if has_only_overruled_levels(report) {
        "other formats"
    } else {
        "bootstrap"
    };
    has_loss.then(|| Block::step(label, outcome.describe_differences().join("; ")))
}

/// Whether only feature levels of other controllers than the first leader are lost. A cluster can have only one level of each feature.
pub(super) fn has_only_overruled_levels(report: &RunReport) -> bool {
    let mut violations = report.outcome.violations.iter();
    !report.outcome.is_uniformly_formatted && violations.all(|found| !found.id.starts_with("BOOT-"))
}

/// The file, the line and the command at `span`; `None` for a problem of the whole run.
fn place(report: &RunReport, text: &str, span: &Span) -> Option<Block> {
    let command = text.get(span.clone())?.lines().next()?;
    let (name, line) = (whole(&report.source.name), line_at(text, span.start));
    Some(Block::step(
        "at",
        format!("{}: {command}", report.lines.place(&name, line)),
    ))
}

/// The command during which a violation occurred.
fn locate(report: &RunReport, violation: &Violation) -> Option<Span> {
    let event = report.outcome.journal.iter().position(|entry| {
        entry.at == violation.at
            && match entry.data {
                EventData::Violation(id, _) => id == violation.id,
                EventData::Exit(Some(_)) => entry.node == violation.node,
                _ => false,
            }
    })?;
    let statements = report.scenario.statements().zip(&report.outcome.began);
    let statement = statements.filter(|(_, began)| **began <= event).last();
    statement.map(|(statement, _)| statement.command.span.clone())
}

fn violation(report: &RunReport, text: &str, mut problem: ProblemDescription) -> Finding {
    let judgement = &report.outcome.judgement;
    let entries = judgement
        .failures()
        .chain(judgement.with_status(Status::Accepted))
        .filter(|entry| {
            problem.invariants[0] == entry.violation.id
                && judgement.causes_of(entry) == problem.causes
        });
    let first = entries.min_by_key(|entry| entry.violation.at);
    let span = first.and_then(|entry| locate(report, &entry.violation));
    problem
        .blocks
        .extend(span.and_then(|span| place(report, text, &span)));
    let is_by_design = problem.causes.is_empty() && problem.is_by_design;
    if let Some(entry) = first {
        let inputs = ScenarioInputs::new(&report.scenario, &report.options, &report.loaded);
        problem.try_remedies(inputs, &entry.violation);
    }
    if problem.causes.is_empty() && problem.explanation.is_none() {
        let command = format!("kraftsim shrink {}", report.arguments(report.seed));
        problem
            .blocks
            .insert(0, Block::command("to reduce", command));
    }
    let summary = problem.summary();
    let gist = match first.and_then(|entry| entry.violation.node) {
        Some(node) if is_by_design => {
            format!("unexpected exit of node {node}, which refuses to run")
        }
        _ => harm_of(&problem.causes)
            .unwrap_or(problem.meaning())
            .to_owned(),
    };
    Finding {
        rank: problem.rank(),
        gist,
        invariant: problem.invariants.first().cloned(),
        line: None,
        causes: problem.causes,
        is_violation: true,
        summary,
    }
}

/// The sentence of the only known bug, without its full stop.
fn harm_of(causes: &[String]) -> Option<&'static str> {
    let [name] = causes else { return None };
    Some(harm(name)?.sentence.trim_end_matches('.'))
}

/// The last events that led to the first violation, after the latest commands before them.
fn causal_chain(report: &RunReport) -> Block {
    let lines = report.cause_lines();
    let tail = lines.len().saturating_sub(MAX_CAUSAL_EVENTS);
    let commands: Vec<&String> = (0..tail)
        .filter(|at| report.causal_chain[*at].what.as_command().is_some())
        .map(|at| &lines[at])
        .collect();
    let commands = &commands[commands.len().saturating_sub(MAX_CAUSAL_EVENTS)..];
    let omitted = tail - commands.len();
    let gap = (omitted > 0).then(|| format!("{:14}({omitted} earlier ones; --json has all)", ""));
    let shown = commands.iter().copied().chain(&gap).chain(&lines[tail..]);
    Block::details("what led to it", [Block::lines(shown)])
}

/// Only the first failed line is examined, since that reruns the scenario, and later ones mostly have the same cause.
fn failed_line(
    report: &RunReport,
    text: &str,
    failure: &scenario::Problem,
    is_first: bool,
) -> Finding {
    let statement = report
        .scenario
        .all_statements()
        .into_iter()
        .find(|line| line.command.span.contains(&failure.span.start));
    let is_command = report
        .outcome
        .judgement
        .failed_commands()
        .any(|line| line == failure);
    let line = report.lines.describe(line_at(text, failure.span.start));
    let (label, gist) = match statement.map(|statement| &statement.command.value) {
        _ if failure.span.is_empty() => ("error", "the run cannot be trusted".to_owned()),
        Some(Command::Assertion(_)) if !is_command => (
            "failed expectation",
            format!("the expectation in {line} does not hold"),
        ),
        Some(Command::Timing(_)) if !is_command => (
            "failed wait",
            format!("the cluster does not do what {line} waits for"),
        ),
        _ => ("failed command", format!("the command in {line} fails")),
    };
    let bootstrap = &report.outcome.bootstrap;
    let condition = statement.and_then(|statement| statement.command.value.condition());
    let follows_from_loss = bootstrap.exited.is_empty()
        && bootstrap_loss(report, bootstrap).is_some()
        && condition.is_some_and(|condition| {
            condition
                .clauses
                .iter()
                .any(|clause| needs_lost_record(clause, bootstrap))
        });
    let mut steps = match (follows_from_loss, is_first) {
        (true, _) => vec![Block::step(
            "to fix",
            "Format all controllers alike, with the release that will start them.",
        )],
        (false, true) => examine(report, &failure.span).steps(),
        (false, false) => Vec::new(),
    };
    let hint_label = if is_command { "if intended" } else { "to fix" };
    steps.extend(
        failure
            .suggestion
            .iter()
            .map(|text| Block::step(hint_label, sentence(text))),
    );
    let summary = Summary::new(Tone::Bad, label, &failure.message)
        .with_all(steps)
        .with_all(place(report, text, &failure.span))
        .with(Block::step(
            "more",
            "`--trace` lists the events of the run.",
        ));
    Finding {
        line: Some(failure.span.clone()),
        ..Finding::of_line(gist, summary)
    }
}

/// Whether the clause asks for a user or a feature level whose formatted record was not committed.
fn needs_lost_record(clause: &Clause, bootstrap: &BootstrapOutcome) -> bool {
    let is_needed = |item: &BootstrapItem| match (&clause.fact, item) {
        (Fact::Exists(entity, _), BootstrapItem::ScramUser(user)) => {
            matches!(&**entity, Entity::ScramUser { name, .. } if name == user)
        }
        (Fact::Feature(name, level, _), BootstrapItem::Feature(feature, formatted)) => {
            (name, level) == (feature, formatted)
        }
        (Fact::MetadataVersion(..), BootstrapItem::Feature(name, _)) => name == METADATA_VERSION,
        _ => false,
    };
    clause.polarity == Polarity::Positive
        && bootstrap.differences.iter().any(|difference| {
            matches!(difference, Difference::Lost(item) | Difference::Replaced(item, _) if is_needed(item))
        })
}

fn difference(report: &RunReport, text: &str, mismatch: &Mismatch) -> Finding {
    let (expected, printed) = (&mismatch.expected, &mismatch.printed);
    let edits = capture_diff_slices(Algorithm::Myers, expected, printed);
    let hunks = group_diff_ops(edits, CONTEXT_LINES);
    let changes = hunks
        .iter()
        .flatten()
        .flat_map(|edit| edit.iter_changes(expected, printed));
    let diff = changes.map(|change| {
        let tone = match change.tag() {
            ChangeTag::Equal => None,
            ChangeTag::Delete => Some(Tone::Bad),
            ChangeTag::Insert => Some(Tone::Good),
        };
        (tone, format!("{} {}", change.tag(), change.value()))
    });
    let (file, has_earlier_lan) = (
        shell::path(&report.source.path),
        old::has_earlier_lan(&report.scenario),
    );
    let advice = if report.has_real_node() {
        Block::step("note", "Real nodes have printed the new lines.")
    } else if !report.outcome.expectations_hold() {
        Block::step(
            "note",
            "This can follow from the other problems, so solve them first.",
        )
    } else if has_earlier_lan {
        Block::command("to renew it", format!("kraftsim migrate {file}"))
    } else {
        Block::command("if + is right", format!("kraftsim run --bless {file}"))
    };
    let headline = "lines with - are only in the scenario, lines with + were printed";
    let summary = Summary::new(Tone::Bad, "other output", headline)
        .with_all(place(report, text, &mismatch.span))
        .with_all(has_earlier_lan.then(|| Block::step("cause", old::EARLIER_LAN)))
        .with(advice)
        .with(Block::Lines(diff.collect()));
    let gist = if report.only_output_differs() {
        "only the transcript differs; all expectations and invariants hold".to_owned()
    } else {
        format!(
            "line {} prints other output",
            line_at(text, mismatch.span.start)
        )
    };
    Finding::of_line(gist, summary)
}

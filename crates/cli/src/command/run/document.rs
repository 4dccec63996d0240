//! Serializes the results of `kraftsim run` as JSON.

use std::collections::BTreeMap;

use engine::judge::{Conclusion, JudgedViolation, ResultCounts, Status};
use engine::observer::{BootstrapOutcome, EventData, JournalEntry};
use files::json;
use scenario::{LineColumn, Problem};
use serde::{Serialize, Serializer};
use serde_json::Value;
use terminal::Exit;

use super::report::{Change, RunReport};
use crate::builds::JarsCaveats;
use crate::command::{checks, outcomes};
use crate::verdict::{BatchDocument, exit_status};

/// The version of the document, which `replay` reads as a recording.
pub(crate) const FORMAT_VERSION: u64 = 2;

/// The optional parts of each scenario.
#[derive(Clone, Copy)]
pub(crate) struct Include {
    pub(crate) trace: bool,
    pub(crate) transcript: bool,
}

#[derive(Serialize)]
struct Document<'a> {
    version: u64,
    scenarios: Vec<ScenarioResult<'a>>,
    passed_count: usize,
    failed: usize,
    warnings: usize,
    rules_not_consulted: Vec<String>,
    #[serde(flatten)]
    jars: Option<JarsCaveats>,
    unreadable: usize,
    hash: String,
}

pub(crate) fn document(
    reports: &[RunReport],
    unreadable: usize,
    rules_not_consulted: Vec<String>,
    include: Include,
) -> impl Serialize {
    let count = |exit| {
        reports
            .iter()
            .filter(|report| exit_status(&report.batch()) == exit)
            .count()
    };
    let has_real_node = reports.iter().any(RunReport::has_real_node);
    let scenarios = reports.iter().map(|report| scenario(report, include));
    Document {
        version: FORMAT_VERSION,
        scenarios: scenarios.collect(),
        passed_count: count(Exit::Success),
        failed: count(Exit::Failed),
        warnings: reports.iter().map(RunReport::warning_count).sum(),
        rules_not_consulted,
        jars: has_real_node.then(|| JarsCaveats::new(reports[0].jar_releases())),
        unreadable,
        hash: format!("{:016x}", super::report::hash(reports)),
    }
}

#[derive(Serialize)]
struct Violation {
    #[serde(flatten)]
    details: Value,
    expected: bool,
    known_bugs: Option<Vec<&'static str>>,
}

#[derive(Serialize)]
struct ActivationDocument<'a> {
    node: i32,
    release: &'static str,
    epoch: i32,
    bootstrap_source: &'static str,
    bootstrap_records: usize,
    activation: &'a str,
}

#[derive(Serialize)]
struct Mismatch<'a> {
    line: usize,
    command: String,
    expected: &'a [String],
    printed: &'a [String],
}

#[derive(Serialize)]
struct ScenarioResult<'a> {
    file: &'a str,
    scenario: String,
    title: Option<&'a str>,
    #[serde(flatten)]
    batch: BatchDocument,
    verdict: &'static str,
    only_output_differs: bool,
    seeds: Option<SeedRunsDocument<'a>>,
    hash: String,
    events: u64,
    simulated_us: u64,
    elections: u64,
    /// `None` if the quorum was never writable.
    longest_outage_us: Option<u64>,
    last_errors: Vec<LastErrorDocument>,
    activations: Vec<ActivationDocument<'a>>,
    #[serde(serialize_with = "outcomes::serialize")]
    outcome: &'a BootstrapOutcome,
    cause: Vec<String>,
    failures: Vec<ProblemDocument>,
    warnings: Vec<ProblemDocument>,
    ineffective: Vec<ProblemDocument>,
    violations: Vec<Violation>,
    checks: checks::Document,
    mismatches: Vec<Mismatch<'a>>,
    #[serde(flatten)]
    jars: Option<RealNodeResult<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    transcript: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    trace: Option<Trace<'a>>,
}

#[derive(Serialize)]
struct RealNodeResult<'a> {
    /// The lines whose output differs on real Kafka nodes only because of timing.
    timing_lines: &'a [usize],
    real_nodes: bool,
    /// How the failures compare with those of `--baseline`.
    change: Option<&'static str>,
    /// The first difference from `--baseline`, unless timing can explain it.
    difference: Option<DifferenceDocument<'a>>,
    logged_faults: Vec<LoggedFaultDocument<'a>>,
}

#[derive(Serialize)]
struct DifferenceDocument<'a> {
    kind: &'a str,
    at_us: u64,
    what: &'a str,
}

#[derive(Serialize)]
struct LoggedFaultDocument<'a> {
    signature: &'a str,
    node: i32,
    at_us: u64,
    message: &'a str,
    stack_trace: &'a str,
}

impl<'a> RealNodeResult<'a> {
    fn of(report: &'a RunReport) -> Self {
        let faults = report.outcome.judgement.logged_faults().iter();
        let faults = faults.map(|fault| LoggedFaultDocument {
            signature: &fault.signature,
            node: fault.node.0,
            at_us: fault.at.as_micros(),
            message: &fault.message,
            stack_trace: &fault.stack_trace,
        });
        RealNodeResult {
            timing_lines: &report.timing_lines,
            real_nodes: report.has_real_node(),
            change: report.change.map(Change::name),
            difference: match &report.likeness {
                Some(super::likeness::Likeness::Different(it)) => Some(DifferenceDocument {
                    kind: &it.kind,
                    at_us: it.at.as_micros(),
                    what: &it.what,
                }),
                _ => None,
            },
            logged_faults: faults.collect(),
        }
    }
}

fn scenario(report: &RunReport, include: Include) -> ScenarioResult<'_> {
    let (outcome, text) = (&report.outcome, &report.display_text());
    let problems = |problems: &[Problem]| {
        let located = problems.iter().map(|problem| locate(problem, text, None));
        located.collect()
    };
    let (judgement, measured) = (&outcome.judgement, &outcome.measurements);
    let violation = |entry: &JudgedViolation| Violation {
        details: json::violation(&entry.violation),
        expected: judgement.status(entry) == Status::Expected,
        known_bugs: entry.causes.clone(),
    };
    let activations = outcome
        .activations
        .iter()
        .map(|activation| ActivationDocument {
            node: activation.node.0,
            release: activation.release.name(),
            epoch: activation.epoch,
            bootstrap_source: activation.source.name(),
            bootstrap_records: activation.bootstrap_records,
            activation: &activation.text,
        });
    let ineffective = outcome
        .ineffective
        .iter()
        .map(|command| locate(&command.problem, text, Some(command.is_refusal())));
    let mismatches = outcome.mismatches.iter().map(|mismatch| Mismatch {
        line: LineColumn::from_offset(text, mismatch.span.start).line,
        command: text[mismatch.span.clone()].to_owned(),
        expected: &mismatch.expected,
        printed: &mismatch.printed,
    });
    let (batch, has_jars) = (report.batch(), !report.jar_releases().is_empty());
    ScenarioResult {
        file: &report.source.name,
        scenario: format!("{:016x}", report.scenario.digest()),
        title: outcome.title.as_deref(),
        batch: BatchDocument::of(&batch),
        verdict: match batch.conclusion() {
            Conclusion::Success if report.change == Some(Change::Shared) => "shared",
            Conclusion::Success => "held",
            Conclusion::NoVerdict => "no-verdict",
            Conclusion::Incomplete => "interrupted",
            Conclusion::Failure => "failed",
        },
        only_output_differs: report.only_output_differs(),
        seeds: seed_runs(report),
        hash: format!("{:016x}", outcome.hash),
        events: outcome.events,
        simulated_us: outcome.simulated.as_micros(),
        elections: measured.won_elections + measured.undecided_elections,
        longest_outage_us: (measured.first_writable).map(|_| measured.longest_outage.as_micros()),
        last_errors: last_errors(outcome, text),
        activations: activations.collect(),
        outcome: &outcome.bootstrap,
        cause: report.cause_lines(),
        failures: problems(&outcome.failures),
        warnings: problems(&outcome.warnings),
        ineffective: ineffective.collect(),
        violations: judgement.violations().map(violation).collect(),
        checks: checks::document(&judgement.checks()),
        mismatches: mismatches.collect(),
        jars: has_jars.then(|| RealNodeResult::of(report)),
        transcript: include.transcript.then(|| report.transcript()),
        trace: include.trace.then_some(Trace(&outcome.journal)),
    }
}

#[derive(Serialize)]
struct TraceEvent {
    kind: &'static str,
    release: Option<&'static str>,
    at_us: u64,
    node: Option<i32>,
    #[serde(rename = "what")]
    message: String,
    /// `replay` compares `what`, so anything newer goes into the following keys.
    #[serde(skip_serializing_if = "Option::is_none")]
    detail: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    epoch: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<&'static str>,
}

/// The last error of a node that a failed wait waited for.
#[derive(Serialize)]
struct LastErrorDocument {
    line: usize,
    node: i32,
    error: &'static str,
    from: i32,
    response: Option<&'static str>,
    at_us: u64,
}

fn last_errors(outcome: &engine::playback::ScenarioOutcome, text: &str) -> Vec<LastErrorDocument> {
    let errors = outcome
        .stalled_nodes
        .iter()
        .map(|(span, stalled)| LastErrorDocument {
            line: LineColumn::from_offset(text, span.start).line,
            node: stalled.node.0,
            error: stalled.last_error.error.name(),
            from: stalled.last_error.from.0,
            response: stalled.last_error.response,
            at_us: stalled.last_error.at.as_micros(),
        });
    errors.collect()
}

/// Serializes an event journal entry by entry, to avoid a copy of a long trace.
pub(crate) struct Trace<'a>(pub(crate) &'a [JournalEntry]);

impl Serialize for Trace<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(|entry| {
            TraceEvent {
                kind: entry.what.kind(),
                release: match entry.data {
                    EventData::Start(release) => Some(release.name()),
                    _ => None,
                },
                at_us: entry.at.as_micros(),
                node: entry.node.map(|node| node.0),
                message: entry.to_string(),
                detail: entry.detail_text(),
                epoch: entry
                    .message_summary()
                    .and_then(world::MessageSummary::epoch),
                error: entry
                    .message_summary()
                    .and_then(world::MessageSummary::error),
            }
        }))
    }
}

/// A problem with its position. `refused` is set only for a command without effect, and is true if it was rejected.
#[derive(Serialize)]
struct ProblemDocument {
    line: usize,
    column: usize,
    message: String,
    suggestion: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    refused: Option<bool>,
}

fn locate(problem: &Problem, text: &str, refused: Option<bool>) -> ProblemDocument {
    let LineColumn { line, column } = problem.position(text);
    ProblemDocument {
        line,
        column,
        message: problem.message.clone(),
        suggestion: problem.suggestion.clone(),
        refused,
    }
}

#[derive(Serialize)]
struct FailedSeed<'a> {
    seed: u64,
    failure: &'a str,
    known_bugs: &'a [String],
}

#[derive(Serialize)]
struct SeedRunsDocument<'a> {
    #[serde(rename = "ran")]
    run_count: u64,
    results: ResultCounts,
    /// For each line of a fault, the number of seeds in which it met nothing.
    missed_faults: BTreeMap<usize, u64>,
    checks: checks::Document,
    outcomes: Vec<outcomes::Row>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    observed: Vec<crate::command::observe::Group>,
    warnings: usize,
    failed: Vec<FailedSeed<'a>>,
    measurements: super::measurements::Document,
}

fn seed_runs(report: &RunReport) -> Option<SeedRunsDocument<'_>> {
    let runs = report.seed_runs.as_ref()?;
    let failed = runs.failed.iter().map(|(seed, failure)| FailedSeed {
        seed: *seed,
        failure: &failure.message,
        known_bugs: &failure.causes,
    });
    Some(SeedRunsDocument {
        run_count: runs.run_count,
        results: runs.batch.results(),
        missed_faults: (runs.missed_faults.iter())
            .map(|(offset, count)| {
                (
                    LineColumn::from_offset(&report.source.text, *offset).line,
                    *count,
                )
            })
            .collect(),
        checks: checks::document(&runs.outcomes.checks),
        outcomes: report.outcomes(),
        observed: report.observed(),
        warnings: runs.warning_count,
        failed: failed.collect(),
        measurements: super::measurements::document(report, runs),
    })
}

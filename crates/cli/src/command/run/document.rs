//! Serializes the results of `kraftsim run` as JSON.

use std::collections::BTreeMap;

use engine::judge::{Conclusion, ResultCounts, Status};
use engine::observer::{EventData, JournalEntry};
use engine::playback::ScenarioOutcome;

use scenario::{LineColumn, Problem};
use serde::{Serialize, Serializer};
use serde_json::{Value, json};
use terminal::Exit;

use super::likeness::Likeness;
use super::report::{Change, RunReport, SeedFailure};
use crate::builds::JarsCaveats;
use crate::command::{checks, outcomes};
use crate::printing::{joined, line_at};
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

/// The seeds and the trace can be large, so they are written without a copy as a [`Value`].
#[derive(Serialize)]
struct ScenarioResult<'a> {
    #[serde(flatten)]
    verdict: Value,
    seeds: Option<SeedRunsDocument<'a>>,
    #[serde(flatten)]
    details: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    transcript: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    trace: Option<Trace<'a>>,
}

fn real_node_result(report: &RunReport) -> Value {
    let faults = report
        .outcome
        .judgement
        .logged_faults()
        .iter()
        .map(|fault| {
            json!({
                "signature": fault.signature,
                "node": fault.node.0,
                "at_us": fault.at.as_micros(),
                "message": fault.message,
                "stack_trace": fault.stack_trace,
            })
        });
    // The first difference from `--baseline`, unless timing can explain it.
    let difference = match &report.likeness {
        Some(Likeness::Different(first)) => {
            json!({ "kind": first.kind, "at_us": first.at.as_micros(), "what": first.what })
        }
        _ => Value::Null,
    };
    json!({
        // The lines whose output differs on real Kafka nodes only because of timing.
        "timing_lines": report.timing_lines,
        "real_nodes": report.has_real_node(),
        "change": report.change,
        "difference": difference,
        "logged_faults": faults.collect::<Value>(),
    })
}

fn scenario(report: &RunReport, include: Include) -> ScenarioResult<'_> {
    let (outcome, batch) = (&report.outcome, report.batch());
    let identity = json!({
        "file": report.source.name,
        "scenario": format!("{:016x}", report.scenario.digest()),
        "title": outcome.title,
    });
    let verdict = json!({
        "verdict": match batch.conclusion() {
            Conclusion::Success if report.change == Some(Change::Shared) => "shared",
            Conclusion::Success => "held",
            Conclusion::NoVerdict => "no-verdict",
            Conclusion::Incomplete => "interrupted",
            Conclusion::Failure => "failed",
        },
        "only_output_differs": report.only_output_differs(),
    });
    let jars = (!report.jar_releases().is_empty()).then(|| real_node_result(report));
    let text = report.display_text();
    ScenarioResult {
        verdict: joined([identity, json!(BatchDocument::of(&batch)), verdict]),
        seeds: seed_runs(report),
        details: joined([
            history(report, &text),
            problems(outcome, &text),
            jars.into(),
        ]),
        transcript: include.transcript.then(|| report.transcript()),
        trace: include.trace.then_some(Trace(&outcome.journal)),
    }
}

/// What has happened in the run.
fn history(report: &RunReport, text: &str) -> Value {
    let (outcome, measured) = (&report.outcome, &report.outcome.measurements);
    // The last error of each node that a failed wait waited for.
    let last_errors = outcome.stalled_nodes.iter().map(|(span, stalled)| {
        json!({
            "line": line_at(text, span.start),
            "node": stalled.node.0,
            "error": stalled.last_error.error.name(),
            "from": stalled.last_error.from.0,
            "response": stalled.last_error.response,
            "at_us": stalled.last_error.at.as_micros(),
        })
    });
    let activations = outcome.activations.iter().map(|activation| {
        json!({
            "node": activation.node.0,
            "release": activation.release.name(),
            "epoch": activation.epoch,
            "bootstrap_source": activation.source.name(),
            "bootstrap_records": activation.bootstrap_records,
            "activation": activation.text,
        })
    });
    json!({
        "hash": format!("{:016x}", outcome.hash),
        "events": outcome.events,
        "simulated_us": outcome.simulated.as_micros(),
        "elections": measured.won_elections + measured.undecided_elections,
        "longest_outage_us": measured.first_writable.map(|_| measured.longest_outage.as_micros()),
        "last_errors": last_errors.collect::<Value>(),
        "activations": activations.collect::<Value>(),
        "outcome": outcomes::document(&outcome.bootstrap),
        "cause": report.cause_lines(),
    })
}

fn problems(outcome: &ScenarioOutcome, text: &str) -> Value {
    let located = |problems: &[Problem]| -> Value {
        problems
            .iter()
            .map(|problem| locate(problem, text))
            .collect()
    };
    let judgement = &outcome.judgement;
    let violations = judgement.violations().map(|entry| {
        let expected = judgement.status(entry) == Status::Expected;
        let verdict = json!({ "expected": expected, "known_bugs": entry.causes });
        joined([files::json::violation(&entry.violation), verdict])
    });
    let ineffective = outcome.ineffective.iter().map(|command| {
        joined([
            locate(&command.problem, text),
            json!({ "refused": command.is_refusal() }),
        ])
    });
    let mismatches = outcome.mismatches.iter().map(|mismatch| {
        json!({
            "line": line_at(text, mismatch.span.start),
            "command": text[mismatch.span.clone()],
            "expected": mismatch.expected,
            "printed": mismatch.printed,
        })
    });
    json!({
        "failures": located(&outcome.failures),
        "warnings": located(&outcome.warnings),
        "ineffective": ineffective.collect::<Value>(),
        "violations": violations.collect::<Value>(),
        "checks": checks::document(&judgement.checks()),
        "mismatches": mismatches.collect::<Value>(),
    })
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

/// Serializes an event journal entry by entry, to avoid a copy of a long trace.
pub(crate) struct Trace<'a>(pub(crate) &'a [JournalEntry]);

impl Serialize for Trace<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(|entry| {
            let summary = entry.message_summary();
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
                epoch: summary.and_then(world::MessageSummary::epoch),
                error: summary.and_then(world::MessageSummary::error),
            }
        }))
    }
}

fn locate(problem: &Problem, text: &str) -> Value {
    let LineColumn { line, column } = problem.position(text);
    let (message, suggestion) = (&problem.message, &problem.suggestion);
    json!({ "line": line, "column": column, "message": message, "suggestion": suggestion })
}

#[derive(Serialize)]
struct SeedRunsDocument<'a> {
    #[serde(rename = "ran")]
    run_count: u64,
    results: ResultCounts,
    /// For each line of a fault, the number of seeds in which it met nothing.
    missed_faults: BTreeMap<usize, u64>,
    checks: Value,
    outcomes: Vec<outcomes::Row>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    observed: Vec<crate::command::observe::Group>,
    warnings: usize,
    failed: Vec<&'a SeedFailure>,
    measurements: Value,
}

fn seed_runs(report: &RunReport) -> Option<SeedRunsDocument<'_>> {
    let runs = report.seed_runs.as_ref()?;
    Some(SeedRunsDocument {
        run_count: runs.run_count,
        results: runs.batch.results(),
        missed_faults: runs
            .missed_faults
            .iter()
            .map(|(offset, count)| (line_at(&report.source.text, *offset), *count))
            .collect(),
        checks: checks::document(&runs.outcomes.checks),
        outcomes: report.outcomes(),
        observed: report.observed(),
        warnings: runs.warning_count,
        failed: runs.failed.values().collect(),
        measurements: super::measurements::document(report, runs),
    })
}

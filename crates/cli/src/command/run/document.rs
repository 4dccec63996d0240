//! The results as JSON.

use engine::judge::{JudgedViolation, Status};
use engine::observer::{EventData, JournalEntry};
use engine::playback::ScenarioOutcome;
use scenario::{Place, Problem};
use serde::ser::{Serialize, SerializeMap as _, Serializer};
use serde_json::{Value, json};

use super::report::{RunReport, RunStatus};
use crate::command::{checks, outcomes};
use files::json;
use files::json::Each;

/// All reports as one document. The trace is converted entry by entry during printing.
pub(crate) struct Document<'a> {
    pub(crate) reports: &'a [RunReport],
    pub(crate) unreadable: usize,
    pub(crate) not_consulted: &'a [String],
    /// Whether the document contains the trace.
    pub(crate) trace: bool,
    pub(crate) transcript: bool,
}

impl Serialize for Document<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Document {
            reports,
            trace,
            transcript,
            ..
        } = *self;
        let passed = RunStatus::Passed.count(reports);
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("version", &files::format_version::CURRENT)?;
        map.serialize_entry(
            "scenarios",
            &Each(reports, |report| Traced {
                report,
                trace,
                transcript,
            }),
        )?;
        map.serialize_entry("held", &passed)?;
        map.serialize_entry("passed_count", &passed)?;
        map.serialize_entry("failed", &RunStatus::Failed.count(reports))?;
        map.serialize_entry(
            "warnings",
            &reports.iter().map(RunReport::warnings).sum::<usize>(),
        )?;
        map.serialize_entry("rules_not_consulted", self.not_consulted)?;
        if reports.iter().any(RunReport::has_real_node) {
            map.serialize_entry("not_on_real_nodes", &crate::jars_args::not_applied())?;
            let jars = reports.iter().take(1).flat_map(RunReport::all_jars);
            map.serialize_entry("jars_notes", &crate::jars_args::notes(jars))?;
        }
        map.serialize_entry("unreadable", &self.unreadable)?;
        let hash = format!("{:016x}", super::report::hash(reports));
        map.serialize_entry("hash", &hash)?;
        map.end()
    }
}

struct Traced<'a> {
    report: &'a RunReport,
    trace: bool,
    transcript: bool,
}

impl Serialize for Traced<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for (name, value) in scenario(self.report).as_object().into_iter().flatten() {
            map.serialize_entry(name, value)?;
        }
        if !self.report.all_jars().is_empty() {
            map.serialize_entry("timing_lines", &self.report.timing_lines)?;
            map.serialize_entry("real_nodes", &self.report.has_real_node())?;
            map.serialize_entry(
                "change",
                &self.report.change.map(super::report::Change::name),
            )?;
        }
        if self.transcript {
            map.serialize_entry("transcript", &self.report.transcript())?;
        }
        if self.trace {
            map.serialize_entry("trace", &journal(&self.report.outcome))?;
        }
        map.end()
    }
}

fn scenario(report: &RunReport) -> Value {
    let (outcome, text) = (&report.outcome, &report.shown());
    let problems = |problems: &[Problem]| -> Vec<Value> {
        problems
            .iter()
            .map(|problem| problem_of(problem, text))
            .collect()
    };
    let judgement = &outcome.judgement;
    let violation = |judged: &JudgedViolation| {
        let mut violation = json::violation(&judged.violation);
        violation["expected"] = (judgement.status(judged) == Status::Expected).into();
        violation["known_bugs"] = json!(judged.causes);
        violation
    };
    let seeds = report.schedules.as_ref().map(|others| {
        json!({
            "ran": others.ran,
            "checks": checks::document(&others.outcomes.checks),
            "outcomes": outcomes::document(&report.outcomes()),
            "warnings": others.warnings,
            "failed": others.failed.iter().map(|(seed, failure)| {
                json!({ "seed": seed, "failure": failure.what, "known_bugs": failure.causes })
            }).collect::<Vec<_>>(),
        })
    });
    json!({
        "file": report.source.name,
        "scenario": format!("{:016x}", report.scenario.digest()),
        "title": outcome.title,
        "verdict": match report.status() {
            RunStatus::Passed => "held",
            RunStatus::Failed => "failed",
            RunStatus::Interrupted => "interrupted",
            RunStatus::Shared => "shared",
        },
        "passed": report.status() == RunStatus::Passed,
        "only_output_differs": report.only_output_differs(),
        "schedules": seeds,
        "seeds": seeds,
        "hash": format!("{:016x}", outcome.hash),
        "events": outcome.events,
        "simulated_us": outcome.simulated.as_micros(),
        "activations": outcome.activations.iter().map(|one| json!({
            "node": one.node.0,
            "release": one.release.name(),
            "epoch": one.epoch,
            "bootstrap_source": one.source.name(),
            "bootstrap_records": one.bootstrap_records,
            "activation": one.text,
        })).collect::<Vec<_>>(),
        "outcome": outcomes::of_one(&outcome.bootstrap),
        "cause": report.cause_lines(),
        "failures": problems(&outcome.failures),
        "warnings": problems(&outcome.warnings),
        "ineffective": outcome.ineffective.iter().map(|one| {
            let mut problem = problem_of(&one.problem, text);
            problem["refused"] = one.is_refusal().into();
            problem
        }).collect::<Vec<_>>(),
        "violations": judgement.violations().map(violation).collect::<Vec<_>>(),
        "exit_warnings": judgement.with_status(Status::Warning).map(violation).collect::<Vec<_>>(),
        "checks": checks::document(&judgement.checks()),
        "mismatches": outcome.mismatches.iter().map(|one| json!({
            "line": Place::of(text, one.span.start).line,
            "command": text[one.span.clone()],
            "expected": one.expected,
            "printed": one.printed,
        })).collect::<Vec<_>>(),
    })
}

/// The entries of the journal in order.
pub(crate) fn journal(outcome: &ScenarioOutcome) -> impl Serialize {
    Each(&outcome.journal, |entry: &JournalEntry| {
        json!({
            "kind": entry.what.kind(),
            "release": match entry.data { EventData::Start(release) => Some(release.name()), _ => None },
            "at_us": entry.at.as_micros(),
            "node": entry.node.map(|node| node.0),
            "what": entry.to_string(),
        })
    })
}

fn problem_of(problem: &Problem, text: &str) -> Value {
    let Place { line, column } = problem.place(text);
    json!({ "line": line, "column": column, "message": problem.message, "suggestion": problem.suggestion })
}

//! Serializes a run as the JSON that the HTML report reads.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::iter::zip;

use engine::judge::{self, Judgement, Transcript};
use engine::playback::{
    Files, FinalNodeState, MAX_RECORDED_BYTES, Options, ScenarioOutcome, StateChange, StateDelta,
};
use output::MappedSlice;
use output::Tone;
use releases::Release;
use scenario::{LineColumn, Problem, Scenario};
use search::{ScenarioInputs, cause_of_violation};
use serde::Serialize;
use serde::ser::{SerializeMap, Serializer};
use serde_json::{Value, json};

use crate::Report;
use crate::batches::{Batches, FilePart, to_i64};
use crate::budget::Budget;
use crate::embedded::{Embedding, Omission};
use crate::events::EventEncoder;
use crate::saved::{Download, DownloadError};

/// A finished run of a scenario.
#[derive(Clone, Copy, Debug)]
pub struct Recording<'a> {
    /// The name of the scenario file.
    pub file: &'a str,
    /// The text of the scenario, without secrets.
    pub text: &'a str,
    pub scenario: &'a Scenario,
    pub outcome: &'a ScenarioOutcome,
    /// The options of the run. The report reuses their release and bug overrides when it reruns the scenario.
    pub options: &'a Options,
    /// The files of each `load` command, by path. The report needs them to run the scenario again.
    pub loaded: &'a BTreeMap<String, Files>,
}

impl<'a> Recording<'a> {
    /// Attaches the report's settings and size limits. The limits are divided among the `run_count` runs that load files.
    pub(crate) fn to_report_run(self, report: &Report<'_>, run_count: usize) -> ReportRun<'a> {
        // The scenario of a rehearsal expects nothing, so only its command can say that it failed.
        let command_failed = report
            .summary
            .is_some_and(|summary| summary.tone == Tone::Bad)
            && (report.is_of_only_run || !self.loaded.is_empty());
        let judgement = self.judgement();
        let output_matches = self.outcome.mismatches.is_empty() || !self.scenario.has_transcript();
        ReportRun {
            recording: self,
            passed: !command_failed && judgement.assertions_hold() && output_matches,
            judgement,
            embedding: report.embedding,
            budget: (!self.loaded.is_empty()).then(|| Budget::shared_by(run_count)),
        }
    }
    /// The verdict with the causes of its violations. Output is compared only if the scenario has a transcript.
    fn judgement(self) -> Judgement {
        let mut judgement = self.outcome.judgement.clone();
        if !self.scenario.has_transcript() {
            judgement.policy.transcript = Transcript::Ignored;
        }
        // Attributing violations to known bugs takes several reruns, which is too slow if the scenario loads files.
        if self.loaded.is_empty() {
            let inputs = ScenarioInputs::new(self.scenario, self.options, self.loaded);
            inputs.attribute(&mut judgement, self.outcome.events);
            inputs.attribute_status(&mut judgement, judge::Status::Expected, self.outcome.events);
        }
        judgement
    }
}

/// A recording with the settings and size limits of its report.
pub(crate) struct ReportRun<'a> {
    recording: Recording<'a>,
    judgement: Judgement,
    /// Whether nothing fails the run. It can have accepted and expected violations.
    passed: bool,
    embedding: Embedding,
    budget: Option<Budget>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ViolationJson {
    known_bugs: Option<Vec<&'static str>>,
    id: &'static str,
    at: u64,
    node: Option<i32>,
    #[serde(rename = "what")]
    message: String,
    rule: &'static str,
    source: &'static str,
    expected: bool,
    /// Why Kafka exits by design, if this is an exit that the invariant permits.
    #[serde(skip_serializing_if = "Option::is_none")]
    permitted_because: Option<&'static str>,
    /// Why Kafka exits by design, whether or not the invariant permits the exit.
    #[serde(skip_serializing_if = "Option::is_none")]
    documented_because: Option<&'static str>,
}

/// The indexes in the journal (the run's event log) of the events that the report includes, in ascending order.
struct Selection(Vec<usize>);

impl Selection {
    /// The number of selected events whose journal index is below `journal_index`.
    fn count_before(&self, journal_index: usize) -> usize {
        self.0.partition_point(|index| *index < journal_index)
    }
}

impl Serialize for ReportRun<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Recording {
            file,
            text,
            scenario,
            outcome,
            options,
            loaded,
        } = self.recording;
        let mut causal_events = cause_of_violation(&outcome.journal);
        let selection = Selection(match self.budget {
            Some(budget) => budget.select(&outcome.journal, &causal_events),
            None => (0..outcome.journal.len()).collect(),
        });
        for index in &mut causal_events {
            *index = selection.count_before(*index);
        }
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("file", file)?;
        map.serialize_entry("title", &outcome.title)?;
        map.serialize_entry("text", text)?;
        let has_scenario = !scenario.lines.is_empty() || loaded.is_empty(); // False for a recording of `kraftsim live`.
        let download = if !has_scenario {
            Download::Unavailable(DownloadError::NoScenario)
        } else if loaded.is_empty() {
            Download::new(
                text,
                scenario,
                options,
                outcome,
                self.embedding,
                self.passed,
            )
        } else {
            Download::Unavailable(DownloadError::LoadsFiles)
        };
        map.serialize_entry("saved", &download)?;
        // The report sends these options to the simulator to rerun the scenario.
        let run_options = json!({
            "release": options.release.map(Release::name),
            "with": options.bug_overrides.with,
            "without": options.bug_overrides.without,
        });
        map.serialize_entry("choices", &run_options)?;
        map.serialize_entry("held", &self.passed)?;
        map.serialize_entry("result", self.judgement.result().name())?;
        map.serialize_entry("knownBugs", &known_bugs(&self.judgement))?;
        map.serialize_entry("hash", &format!("{:016x}", outcome.hash))?;
        map.serialize_entry("simulated", &outcome.simulated.as_micros())?;
        write_nodes(&mut map, outcome)?;
        let commands = zip(scenario.statements(), &outcome.began).zip(&outcome.printed);
        let commands = commands.map(|((statement, first_event), printed)| {
            let LineColumn { line, .. } =
                LineColumn::from_offset(text, statement.command.span.start);
            (selection.count_before(*first_event), line, printed)
        });
        let max_bytes = self.budget.map_or(0, |budget| budget.max_file_bytes);
        let files = self.embedding.encode(loaded, max_bytes);
        map.serialize_entry("files", &files.as_ref().ok().filter(|_| has_scenario))?;
        map.serialize_entry("commands", &commands.collect::<Vec<_>>())?;
        let locate = |problem: &Problem| (problem.position(text).line, problem.message.clone());
        let failures = outcome.failures.iter().map(locate);
        let failures = failures.chain(output_mismatches(text, scenario, outcome));
        map.serialize_entry("failures", &failures.collect::<Vec<_>>())?;
        map.serialize_entry("violations", &violations(&self.judgement))?;
        let not_checked = judge::skip_notes(&outcome.judgement.checks(), "--json");
        map.serialize_entry("notChecked", &not_checked)?;
        let activations = outcome.activations.iter();
        let rules = activations.map(|activation| activation.log_rule);
        map.serialize_entry("logRules", &rules.collect::<Vec<_>>())?;
        map.serialize_entry("cause", &causal_events)?;
        let mut omissions = self.write_history(&mut map, &selection)?;
        let is_masked = self.embedding == Embedding::Redacted && !loaded.is_empty();
        if has_scenario {
            omissions.extend(files.err().or(is_masked.then_some(Omission::Secrets)));
        }
        let omissions: Vec<String> = omissions.into_iter().map(Omission::text).collect();
        map.serialize_entry("omissions", &omissions)?;
        map.end()
    }
}

impl ReportRun<'_> {
    pub(crate) fn summary(&self) -> Value {
        let outcome = self.recording.outcome;
        json!({
            "file": self.recording.file,
            "title": outcome.title,
            "held": self.passed,
            "result": self.judgement.result(),
            "events": outcome.journal.len(),
        })
    }

    /// Writes the events, the state changes, and the batches to which both refer. Returns the kinds of content that were omitted.
    fn write_history<M: SerializeMap>(
        &self,
        map: &mut M,
        selection: &Selection,
    ) -> Result<BTreeSet<Omission>, M::Error> {
        let outcome = self.recording.outcome;
        let batches = RefCell::new(Batches::with_budget(self.budget));
        let events = RefCell::new(EventEncoder::default());
        let encode_event = |index: &usize| {
            let entry = &outcome.journal[*index];
            events.borrow_mut().encode(entry, &mut batches.borrow_mut())
        };
        map.serialize_entry("events", &MappedSlice(&selection.0, encode_event))?;
        // An entry's step is the number of simulator events and actions so far. Steps are delta-encoded to save space.
        let previous = Cell::new(0);
        let indexes_with_step = &selection.0[..selection.count_before(outcome.steps.len())];
        let steps = MappedSlice(indexes_with_step, |index: &usize| {
            outcome.steps[*index] - previous.replace(outcome.steps[*index])
        });
        map.serialize_entry("steps", &steps)?;
        map.serialize_entry("names", &events.into_inner().into_names())?;
        let encode_change = |change| Change::new(change, selection, &mut batches.borrow_mut());
        map.serialize_entry("changes", &MappedSlice(&outcome.changes, encode_change))?;
        let mut batches = batches.into_inner();
        let mut omissions = batches.finish();
        let dropped_count = outcome.omitted_events + outcome.journal.len() - selection.0.len();
        omissions.extend((dropped_count > 0).then_some(Omission::Events(dropped_count)));
        let mut files = self.recording.loaded.values().flatten();
        let has_large_file = files.any(|(_, content)| content.len() as u64 > MAX_RECORDED_BYTES);
        omissions.extend(has_large_file.then_some(Omission::Records));
        map.serialize_entry("batches", &batches.records())?;
        map.serialize_entry("batchFacts", &batches.attributes())?;
        map.serialize_entry("header", &batches.header_layout())?;
        map.serialize_entry("bytes", &batches.bytes())?;
        Ok(omissions)
    }
}

/// Writes the ids of all nodes, of broker-only nodes, and of unobserved nodes: the peers of a node that `kraftsim live` runs.
fn write_nodes<M: SerializeMap>(map: &mut M, outcome: &ScenarioOutcome) -> Result<(), M::Error> {
    let ids = |predicate: fn(&FinalNodeState) -> bool| -> Vec<i32> {
        let final_states = &outcome.final_states;
        let states = final_states.iter().filter(|state| predicate(state));
        states.map(|state| state.node.0).collect()
    };
    map.serialize_entry("nodes", &ids(|_| true))?;
    let broker_ids = ids(|state| {
        let roles = state.properties.get("process.roles");
        roles.is_some_and(|roles| roles.trim() == "broker")
    });
    for (key, ids) in [
        ("onlyBrokers", broker_ids),
        ("unobserved", ids(|state| state.properties.is_empty())),
    ] {
        if !ids.is_empty() {
            map.serialize_entry(key, &ids)?;
        }
    }
    Ok(())
}

fn known_bugs(judgement: &Judgement) -> Value {
    let bugs = judgement.known_bugs();
    let entries = bugs.iter().filter_map(|(name, _)| {
        let harm = releases::harm(name)?;
        let bug = json!({ "severity": harm.severity.to_string(), "harm": harm.sentence });
        Some((name, bug))
    });
    entries.collect()
}

fn violations(judgement: &Judgement) -> Vec<ViolationJson> {
    let violations = judgement.violations().map(|entry| {
        let violation = &entry.violation;
        ViolationJson {
            known_bugs: entry.causes.clone(),
            id: violation.id,
            at: violation.at.as_micros(),
            node: violation.node.map(|node| node.0),
            message: violation.message(),
            rule: violation.statement,
            source: violation.source,
            permitted_because: violation
                .breach
                .exit_justification()
                .map(invariants::ExitJustification::explanation),
            documented_because: judge::explain_exit(violation),
            expected: judgement.status(entry) == judge::Status::Expected,
        }
    });
    violations.collect()
}

/// Returns the line number and an error message for each command whose output differs from the expected output.
fn output_mismatches(
    text: &str,
    scenario: &Scenario,
    outcome: &ScenarioOutcome,
) -> Vec<(usize, String)> {
    if !scenario.has_transcript() {
        return Vec::new();
    }
    let join = |lines: &[String]| match lines {
        [] => "nothing".to_owned(),
        lines => lines.join(" / "),
    };
    let mismatches = outcome.mismatches.iter().map(|mismatch| {
        let (expected, printed) = (join(&mismatch.expected), join(&mismatch.printed));
        let line = LineColumn::from_offset(text, mismatch.span.start).line;
        let message = format!("the output differs. Expected: {expected}. Printed: {printed}");
        (line, message)
    });
    mismatches.collect()
}

/// A state change: the index of the preceding event (-1 if there is none), the node, the kind and its details.
/// The details of `File` are the path, the length of the unchanged prefix, and the content after that prefix.
#[derive(Serialize)]
#[serde(untagged)]
enum Change<'a> {
    File(i64, i32, &'a str, &'a str, u64, Vec<FilePart>),
    Removed(i64, i32, &'a str, &'a str),
    Image(i64, i32, &'a str, &'a [String]),
    Unreachable(i64, i32, &'a str, Vec<i32>),
    Queue(i64, i32, &'a str, &'a [&'a str], &'a [i64]),
    Paused(i64, i32, &'a str, bool),
}

impl<'a> Change<'a> {
    fn new(change: &'a StateChange, selection: &Selection, batches: &mut Batches) -> Self {
        let event = to_i64(selection.count_before(change.entries)) - 1;
        let node = change.node.0;
        match &change.what {
            StateDelta::File { path, kept, rest } => {
                let parts = batches.split_file(path, rest);
                Self::File(event, node, "file", path, *kept, parts)
            }
            StateDelta::Removed { path } => Self::Removed(event, node, "removed", path),
            StateDelta::Image(lines) => Self::Image(event, node, "image", lines),
            StateDelta::Unreachable(nodes) => {
                let nodes = nodes.iter().map(|id| id.0).collect();
                Self::Unreachable(event, node, "unreachable", nodes)
            }
            StateDelta::Queue(names, offsets) => Self::Queue(event, node, "queue", names, offsets),
            StateDelta::Paused(paused) => Self::Paused(event, node, "paused", *paused),
        }
    }
}

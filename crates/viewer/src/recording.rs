//! A run as data for the page. The events are in order, in a compact form that allows a hundred thousand of them.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use releases::Release;
use serde::Serialize;
use serde::ser::{SerializeMap as _, Serializer};
use serde_json::{Value, json};
use simulator::scenario::run::{Changed, Files, Options, ScenarioOutcome, StateChange, Verdict};
use simulator::scenario::{Place, Scenario};
use simulator::search::cause_of_violation;

use crate::batches::{Batches, signed};
use crate::events::Events;

/// A run of a scenario, in the format that the page reads. The events are in the form of `Events`. An event refers to a batch by
/// its index in `batches`. A change of a file or of the metadata is `[event, node, kind, …]`.
#[derive(Clone, Copy, Debug)]
pub struct Recording<'a> {
    /// The name of the scenario file.
    pub file: &'a str,
    /// The text of the scenario, without secrets.
    pub text: &'a str,
    pub scenario: &'a Scenario,
    pub outcome: &'a ScenarioOutcome,
    /// The page keeps the release and the bugs of these options when it changes the run.
    pub options: &'a Options,
    /// The files of each `load` command, by path. The page needs them to run the scenario again.
    pub loaded: &'a BTreeMap<String, Files>,
}

/// Serializes a list item by item, so that a long list is never in memory as JSON.
#[derive(Debug)]
pub struct Each<'a, T, F>(pub &'a [T], pub F);

impl<'a, T, V: Serialize, F: Fn(&'a T) -> V> Serialize for Each<'a, T, F> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(&self.1))
    }
}

impl Recording<'_> {
    /// The run in a few words.
    pub(crate) fn summary(&self) -> Value {
        let outcome = self.outcome;
        json!({
            "file": self.file,
            "title": outcome.title,
            "held": holds(self.scenario, outcome),
            "events": outcome.journal.len(),
        })
    }
}

impl Serialize for Recording<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Recording {
            file,
            text,
            scenario,
            outcome,
            options,
            loaded,
        } = *self;
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("file", file)?;
        map.serialize_entry("title", &outcome.title)?;
        map.serialize_entry("text", text)?;
        map.serialize_entry("choices", &choices(options))?;
        map.serialize_entry("held", &holds(scenario, outcome))?;
        map.serialize_entry("hash", &format!("{:016x}", outcome.hash))?;
        map.serialize_entry("simulated", &outcome.simulated.as_micros())?;
        let nodes: Vec<i32> = outcome.left.iter().map(|left| left.node.0).collect();
        map.serialize_entry("nodes", &nodes)?;
        let commands = scenario
            .statements()
            .zip(&outcome.began)
            .zip(&outcome.printed);
        let commands = commands.map(|((statement, began), printed)| {
            let Place { line, .. } = Place::of(text, statement.command.span.start);
            json!([began, line, printed])
        });
        let files = loaded.iter().map(|(path, files)| {
            let encoded = files
                .iter()
                .map(|(name, content)| (name, BASE64_STANDARD.encode(content)));
            (path, encoded.collect::<Vec<_>>())
        });
        map.serialize_entry("files", &files.collect::<BTreeMap<_, _>>())?;
        map.serialize_entry("commands", &commands.collect::<Vec<_>>())?;
        let failures = outcome
            .failures
            .iter()
            .map(|problem| json!([problem.place(text).line, problem.message]));
        let failures = failures.chain(other_output(text, scenario, outcome));
        map.serialize_entry("failures", &failures.collect::<Vec<_>>())?;
        map.serialize_entry("violations", &violations(outcome))?;
        let rules = outcome.activations.iter().map(|one| one.log_rule);
        map.serialize_entry("logRules", &rules.collect::<Vec<_>>())?;
        map.serialize_entry("cause", &cause_of_violation(&outcome.journal))?;
        let batches = RefCell::new(Batches::default());
        let events = RefCell::new(Events::default());
        map.serialize_entry(
            "events",
            &Each(&outcome.journal, |entry| {
                events.borrow_mut().next(entry, &mut batches.borrow_mut())
            }),
        )?;
        // Differences need less space than the numbers of the steps.
        let before = Cell::new(0);
        let steps = Each(&outcome.steps, |step: &u64| step - before.replace(*step));
        map.serialize_entry("steps", &steps)?;
        map.serialize_entry("names", &events.into_inner().names())?;
        map.serialize_entry(
            "changes",
            &Each(&outcome.changes, |change| {
                changed(change, &mut batches.borrow_mut())
            }),
        )?;
        let batches = batches.into_inner();
        map.serialize_entry("batches", &batches.records())?;
        map.serialize_entry("header", &batches.header())?;
        map.serialize_entry("bytes", &batches.bytes())?;
        map.end()
    }
}

/// The options in the form of a request to the simulator.
fn choices(options: &Options) -> Value {
    json!({
        "release": options.release.map(Release::name),
        "with": options.quirks.with,
        "without": options.quirks.without,
    })
}

fn violations(outcome: &ScenarioOutcome) -> Vec<Value> {
    let violations = outcome.violations.iter().map(|one| {
        json!({
            "id": one.id,
            "at": one.at.as_micros(),
            "node": one.node.map(|node| node.0),
            "what": one.what,
            "rule": one.sentence,
            "source": one.source,
            "expected": outcome.expected_violations.iter().any(|id| id == one.id),
        })
    });
    violations.collect()
}

/// Whether the text contains the expected output of some command. Otherwise, no output can differ from it.
fn has_output(scenario: &Scenario) -> bool {
    let mut expected = scenario.statements().map(|one| &one.expected.value);
    expected.any(|lines| !lines.is_empty())
}

/// The commands that printed something else than the text says, with their lines.
fn other_output(text: &str, scenario: &Scenario, outcome: &ScenarioOutcome) -> Vec<Value> {
    if !has_output(scenario) {
        return Vec::new();
    }
    let told = |lines: &[String]| match lines {
        [] => "nothing".to_owned(),
        lines => lines.join(" / "),
    };
    let others = outcome.mismatches.iter().map(|one| {
        let (expected, printed) = (told(&one.expected), told(&one.printed));
        let line = Place::of(text, one.span.start).line;
        json!([
            line,
            format!("the output differs. Expected: {expected}. Printed: {printed}")
        ])
    });
    others.collect()
}

/// Like the verdict. But a scenario without any expected output cannot differ from it.
fn holds(scenario: &Scenario, outcome: &ScenarioOutcome) -> bool {
    outcome.verdict() == Verdict::Held
        || (!has_output(scenario)
            && outcome.failures.is_empty()
            && outcome.unexpected_violations().next().is_none())
}

/// The event is the last one before the end of the change; −1 before the first event.
fn changed(change: &StateChange, batches: &mut Batches) -> Value {
    let event = signed(change.entries) - 1;
    let node = change.node.0;
    match &change.what {
        Changed::File { path, kept, rest } => {
            json!([event, node, "file", path, kept, batches.parts(path, rest)])
        }
        Changed::Removed { path } => json!([event, node, "removed", path]),
        Changed::Image(lines) => json!([event, node, "image", lines]),
        Changed::Unreachable(nodes) => {
            let nodes: Vec<i32> = nodes.iter().map(|id| id.0).collect();
            json!([event, node, "unreachable", nodes])
        }
        Changed::Queue(events, offsets) => json!([event, node, "queue", events, offsets]),
        Changed::Paused(paused) => json!([event, node, "paused", paused]),
    }
}

//! Prints the result of an exhaustive search as text or JSON. A path is one combination of faults.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use engine::describe::{counted, escape_unprintable};
use engine::judge::{RunResult, describe_causes_of};
use files::scenarios::ScenarioText;
use records::NodeId;
use scenario::{Command, LineColumn};
use search::exhaust::{
    Bounds, Counterexample, ExhaustiveSearch, LostResponses, PathEnd, SearchResult,
};
use serde::Serialize;
use serde_json::Value;
use terminal::console::Tone;
use terminal::{CommandError, Console};

use crate::accept::{KnownBugDocument, describe_results, known_bug_lines, known_bugs_document};
use crate::command::checks;
use crate::command::outcomes::{self, Row};
use crate::output::{print_line, strings};
use crate::output_args::OutputFormat;

/// The limit that stopped a search before all its paths had run.
#[derive(Clone, Copy, Debug)]
pub(super) enum Limit {
    Time,
    Memory,
    Signal,
}

impl Limit {
    fn reason(self) -> &'static str {
        [
            "the time limit of --for was reached",
            "the memory limit of --max-memory was reached",
            "a signal was received",
        ][self as usize]
    }

    fn name(self) -> &'static str {
        ["time", "memory", "signal"][self as usize]
    }
}

/// How the search differs from a run of the scenario.
#[derive(Default, Serialize)]
pub(super) struct ScenarioChanges {
    started_nodes: Vec<i32>,
    /// The line numbers of the `expect` lines that are checked at the end of every path.
    pub(super) moved_lines: Vec<usize>,
    partitioned: bool,
    /// The line at which the faults begin; `None` for the end of the scenario.
    from_line: Option<usize>,
    #[serde(skip)]
    is_line_chosen: bool,
    #[serde(rename = "unreached_without_fault")]
    unmet_liveness_property: Option<&'static str>,
}

impl ScenarioChanges {
    pub(super) fn of(
        search: &ExhaustiveSearch,
        text: &str,
        from_line: Option<usize>,
        is_line_chosen: bool,
    ) -> Self {
        let expectations = search.expectations.iter();
        ScenarioChanges {
            started_nodes: search.started.iter().map(|id| id.0).collect(),
            moved_lines: expectations
                .map(|expectation| LineColumn::from_offset(text, expectation.span.start).line)
                .collect(),
            partitioned: search.is_partitioned(),
            from_line,
            is_line_chosen,
            unmet_liveness_property: search.unmet_liveness_property(),
        }
    }

    fn describe(&self) -> Vec<String> {
        let mut notes = Vec::new();
        notes.extend(self.from_line.map(|line| {
            let reason = if self.is_line_chosen {
                ""
            } else {
                ", the last line that changes something, because the cluster has settled at the end; --from-line chooses another"
            };
            format!("the faults begin at line {line}{reason}")
        }));
        if !self.started_nodes.is_empty() {
            let ids: Vec<NodeId> = self.started_nodes.iter().copied().map(NodeId).collect();
            notes.push(format!(
                "started by the search: {}, which the scenario leaves down",
                engine::describe::nodes(&ids)
            ));
        }
        if !self.moved_lines.is_empty() {
            let lines = line_list(&self.moved_lines);
            notes.push(format!(
                "moved to the end of every path: `expect` in {lines}"
            ));
        }
        if self.partitioned {
            notes.push("not awaited: the nodes that the scenario leaves paused, or cut off from the leader".to_owned());
        }
        notes.extend(self.unmet_liveness_property.map(|id| {
            format!(
                "the cluster does not recover even without a fault ({id}), so that is not checked"
            )
        }));
        notes
    }
}

fn line_list(lines: &[usize]) -> String {
    let noun = if lines.len() == 1 { "line" } else { "lines" };
    format!("{noun} {}", strings(lines).join(", "))
}

fn line_numbers(text: &str, positions: &BTreeSet<usize>) -> Vec<usize> {
    let line = |position: &usize| LineColumn::from_offset(text, *position).line;
    positions.iter().map(line).collect()
}

#[derive(Default)]
pub(super) struct SearchSummary {
    pub(super) changes: ScenarioChanges,
    /// One table row for each distinct final state.
    pub(super) rows: Vec<Row>,
    /// The ids of the behaviour overrides (such as `--rule`) that affected no path.
    pub(super) unused_rules: Vec<String>,
    pub(super) results: SearchResult,
    /// All paths with at most this many faults have run without a violation. `None` if not even the fault-free path has.
    pub(super) complete_depth: Option<u32>,
    pub(super) limit: Option<Limit>,
}

impl SearchSummary {
    pub(super) fn failed_path_count(&self) -> u64 {
        let failed = self
            .results
            .outcomes
            .iter()
            .filter(|(state, _)| !state.failed_lines.is_empty());
        failed.map(|(_, (count, _))| count).sum()
    }
}

pub(super) fn rows(
    results: &SearchResult,
    scenario_text: &str,
    repeat_command: impl Fn(&PathEnd, &[Command]) -> String,
) -> Vec<Row> {
    let rows = results.outcomes.iter().map(|(state, (count, commands))| {
        let failures = state
            .failed_lines
            .iter()
            .map(|(start, end)| format!("fails `{}`", &scenario_text[*start..*end]));
        Row {
            outcome: state.outcome.clone(),
            count: *count,
            failures: failures
                .chain(state.violated.map(|id| format!("violates {id}")))
                .collect(),
            repeat_command: repeat_command(state, commands),
        }
    });
    outcomes::most_frequent_first(rows.collect())
}

fn bounds_text(bounds: Bounds) -> String {
    let counts = [
        (bounds.crashes, "crash", "crashes"),
        (bounds.power_losses, "power loss", "power losses"),
        (bounds.drops, "lost message", "lost messages"),
        (bounds.reorderings, "reordering", "reorderings"),
        (bounds.timeouts, "early timeout", "early timeouts"),
    ];
    let counts = counts.map(|(count, singular, plural)| {
        format!("{count} {}", if count == 1 { singular } else { plural })
    });
    let window = Some(bounds.window)
        .filter(|window| window.as_micros() > 0)
        .map(|window| format!(", and for at least {}", window.format_with_unit()));
    format!(
        "{}; restarts after {}; until the cluster has settled{}",
        counts.join(", "),
        bounds.restart_after.format_with_unit(),
        window.unwrap_or_default()
    )
}

#[derive(Serialize)]
struct BoundsDocument {
    crashes: u32,
    power_losses: u32,
    drops: u32,
    reorderings: u32,
    timeouts: u32,
    restart_after_us: u64,
    window_us: u64,
}

#[derive(Serialize)]
struct CounterexampleDocument<'a> {
    violation: Value,
    known_bugs: &'a [&'a str],
    faults: Vec<String>,
    commands: Vec<String>,
}

#[derive(Serialize)]
struct Document<'a> {
    file: &'a str,
    result: &'static str,
    bounds: BoundsDocument,
    #[serde(flatten)]
    changes: &'a ScenarioChanges,
    states: u64,
    paths: u64,
    pruned: u64,
    outcomes: &'a [Row],
    rules_not_consulted: &'a [String],
    checks: checks::Document,
    limit: Option<&'static str>,
    complete_up_to_faults: Option<u32>,
    counterexample: Option<CounterexampleDocument<'a>>,
    /// The worst result of any path. The released key `result` says only whether something fails the search.
    verdict: &'static str,
    results: BTreeMap<&'static str, u64>,
    known_bugs_hit: Vec<KnownBugDocument>,
    paths_with_added_wait: u64,
    unacknowledged_paths: u64,
    unacknowledged_lines: Vec<usize>,
    unjudged_lines: Vec<usize>,
}

fn document<'a>(
    (source, bounds): (&'a ScenarioText, Bounds),
    summary: &'a SearchSummary,
) -> Document<'a> {
    let results = &summary.results;
    let counterexample = &results.counterexample;
    Document {
        file: &source.name,
        result: match (counterexample, summary.limit) {
            (Some(_), _) => "violation",
            (None, _) if summary.failed_path_count() > 0 => "expectation-failed",
            (None, Some(_)) => "incomplete",
            (None, None) => "no-violation",
        },
        bounds: BoundsDocument {
            crashes: bounds.crashes,
            power_losses: bounds.power_losses,
            drops: bounds.drops,
            reorderings: bounds.reorderings,
            timeouts: bounds.timeouts,
            restart_after_us: bounds.restart_after.as_micros(),
            window_us: bounds.window.as_micros(),
        },
        changes: &summary.changes,
        states: results.states,
        paths: results.paths,
        pruned: results.pruned,
        outcomes: &summary.rows,
        rules_not_consulted: &summary.unused_rules,
        checks: checks::document(&summary.results.checks),
        limit: summary.limit.map(Limit::name),
        complete_up_to_faults: summary.complete_depth,
        counterexample: counterexample
            .as_ref()
            .map(|example| CounterexampleDocument {
                violation: files::json::violation(&example.violation),
                known_bugs: &example.causes,
                faults: strings(&example.deviations),
                commands: strings(&example.commands),
            }),
        verdict: results.result().name(),
        results: results
            .results
            .iter()
            .map(|(result, count)| (result.name(), *count))
            .collect(),
        known_bugs_hit: known_bugs_document(&results.known_bugs),
        paths_with_added_wait: results.waiting_paths,
        unacknowledged_paths: results.unacknowledged.paths,
        unacknowledged_lines: line_numbers(&source.text, &results.unacknowledged.requests),
        unjudged_lines: line_numbers(&source.text, &results.unacknowledged.unjudged),
    }
}

/// Prints the result. `repeat_command` runs the written scenario.
pub(super) fn print(
    console: &mut Console,
    format: OutputFormat,
    (source, bounds): (&ScenarioText, Bounds),
    summary: &SearchSummary,
    repeat_command: Option<&str>,
) -> Result<(), CommandError> {
    if format == OutputFormat::Json {
        return files::json::print(console, &document((source, bounds), summary));
    }
    let results = &summary.results;
    outcomes::print_unused(console, &summary.unused_rules)?;
    print_line(console, Tone::Strong, &escape_unprintable(&source.name))?;
    writeln!(console.out, "bounds: {}", bounds_text(bounds))?;
    for note in summary.changes.describe() {
        writeln!(console.out, "{note}")?;
    }
    print_verdict(console, summary)?;
    if let Some(command) = repeat_command {
        writeln!(console.out, "again: {command}")?;
    }
    let count = |result| results.results.get(&result).copied().unwrap_or(0);
    writeln!(console.out, "paths: {}", describe_results(count))?;
    for line in known_bug_lines(&results.known_bugs) {
        print_line(console, Tone::Warning, &line)?;
    }
    for note in notes(results, &source.text) {
        print_line(console, Tone::Faint, &note)?;
    }
    checks::print_skip_notes(console, &results.checks)?;
    Ok(outcomes::print(console, "outcomes", &summary.rows)?)
}

fn print_verdict(console: &mut Console, summary: &SearchSummary) -> io::Result<()> {
    let results = &summary.results;
    let (states, paths) = (
        counted(results.states, "state"),
        counted(results.paths, "path"),
    );
    let (size, failures) = (format!("{states}, {paths}"), summary.failed_path_count());
    if let Some(example) = &results.counterexample {
        print_counterexample(console, example, &size)?;
    } else if let Some(limit) = summary.limit {
        let verdict = console.paint(Tone::Bad, "incomplete");
        let reason = limit.reason();
        let depth_note = summary.complete_depth.map_or(String::new(), |depth| {
            format!(
                "; only the paths with at most {} are all searched",
                counted(depth.into(), "fault")
            )
        });
        writeln!(console.out, "{verdict}: {reason} after {size}{depth_note}")?;
    } else if failures == 0 {
        let verdict = match results.result() {
            RunResult::Passed => console.paint(Tone::Good, "no violation within these bounds"),
            RunResult::AsExpected => console.paint(Tone::Good, "as expected within these bounds"),
            result => console.paint(
                Tone::Warning,
                &format!("{result}, but accepted; no other failure within these bounds"),
            ),
        };
        writeln!(console.out, "{verdict}, {size}")?;
    }
    if failures > 0 {
        let failed = format!("an expectation fails on {failures} of {paths}");
        let failed = console.paint(Tone::Bad, &failed);
        writeln!(console.out, "{failed}; {states}")?;
    }
    Ok(())
}

fn print_counterexample(
    console: &mut Console,
    example: &Counterexample,
    size: &str,
) -> io::Result<()> {
    let faults = counted(example.deviations.len() as u64, "fault");
    let heading = format!("a counterexample with {faults}, and none with fewer; {size}");
    print_line(console, Tone::Bad, &heading)?;
    writeln!(
        console.out,
        "{}",
        escape_unprintable(&example.violation.to_string())
    )?;
    writeln!(
        console.out,
        "{}",
        describe_causes_of(&example.violation, &example.causes)
    )?;
    let (heading, commands) = match example.script {
        None => (
            "These commands at the end of the scenario repeat it:",
            &example.commands,
        ),
        Some(_) if example.deviations.is_empty() => return Ok(()),
        Some(_) => ("The faults are:", &example.deviations),
    };
    writeln!(console.out, "{heading}")?;
    for line in strings(commands) {
        let line = scenario::modernize_syntax(&line).unwrap_or(line);
        writeln!(console.out, "  {line}")?;
    }
    Ok(())
}

/// What the search has excused, and what else explains its result.
fn notes(results: &SearchResult, text: &str) -> Vec<String> {
    let describe = |lost: &LostResponses| {
        let lines = line_numbers(text, &lost.requests);
        let first = *lines.first()?;
        let (paths, lines) = (counted(lost.paths, "path"), line_list(&lines));
        Some((
            format!("on {paths}, a fault cost the response to {lines}"),
            first,
        ))
    };
    let mut notes = Vec::new();
    if let Some((lost, _)) = describe(&results.unacknowledged) {
        let unjudged = match &line_numbers(text, &results.unacknowledged.unjudged)[..] {
            [] => String::new(),
            lines => format!("; not judged for that reason: {}", line_list(lines)),
        };
        notes.push(format!(
            "not acknowledged: {lost}, which is no failure{unjudged}"
        ));
    }
    if let Some((lost, line)) = describe(&results.failed_unacknowledged) {
        notes.push(format!(
            "{lost} before the expectation failed. Kafka promises nothing for such a request: --from-line {line} does not judge what depends on it"
        ));
    }
    if results.waiting_paths > 0 {
        let paths = counted(results.waiting_paths, "path");
        notes.push(format!(
            "on {paths}, a line waited for the recovery from a fault"
        ));
    }
    notes
}

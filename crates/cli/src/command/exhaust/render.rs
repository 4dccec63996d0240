//! Prints the result of an exhaustive search as text or JSON. A path is one combination of faults.

use engine::describe::{counted, escape_unprintable};
use records::NodeId;
use scenario::{Command, LineColumn};
use search::exhaust::{Bounds, ExhaustiveSearch, SearchResult};
use serde::Serialize;
use serde_json::Value;
use terminal::console::Tone;
use terminal::{CommandError, Console};

use crate::command::checks;
use crate::command::outcomes::{self, Row};
use crate::command::run::report::RunReport;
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
}

impl ScenarioChanges {
    pub(super) fn of(search: &ExhaustiveSearch, text: &str) -> Self {
        let expectations = search.expectations.iter();
        ScenarioChanges {
            started_nodes: search.started.iter().map(|id| id.0).collect(),
            moved_lines: expectations
                .map(|expectation| LineColumn::from_offset(text, expectation.span.start).line)
                .collect(),
            partitioned: search.is_partitioned(),
        }
    }

    fn describe(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if !self.started_nodes.is_empty() {
            let ids: Vec<NodeId> = self.started_nodes.iter().copied().map(NodeId).collect();
            notes.push(format!(
                "started by the search: {}, which the scenario leaves down",
                engine::describe::nodes(&ids)
            ));
        }
        if !self.moved_lines.is_empty() {
            let noun = if self.moved_lines.len() == 1 {
                "line"
            } else {
                "lines"
            };
            let lines = strings(&self.moved_lines).join(", ");
            notes.push(format!(
                "moved to the end of every path: `expect` in {noun} {lines}"
            ));
        }
        if self.partitioned {
            notes.push("not awaited: the nodes that the scenario leaves paused, or cut off from the leader".to_owned());
        }
        notes
    }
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
    repeat_command: impl Fn(&[Command]) -> String,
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
            repeat_command: repeat_command(commands),
        }
    });
    outcomes::most_frequent_first(rows.collect())
}

fn known_bugs(report: Option<&RunReport>) -> &[&str] {
    let first = report.and_then(|report| report.outcome.judgement.first_failure()?.causes.as_ref());
    first.map_or(&[], Vec::as_slice)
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
struct Counterexample<'a> {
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
    counterexample: Option<Counterexample<'a>>,
}

fn document<'a>(
    (name, bounds): (&'a str, Bounds),
    summary: &'a SearchSummary,
    report: Option<&'a RunReport>,
) -> Document<'a> {
    let results = &summary.results;
    let counterexample = &results.counterexample;
    Document {
        file: name,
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
        counterexample: counterexample.as_ref().map(|example| Counterexample {
            violation: files::json::violation(&example.violation),
            known_bugs: known_bugs(report),
            faults: strings(&example.deviations),
            commands: strings(&example.commands),
        }),
    }
}

/// Prints the result. `report` is the run of the counterexample, and `repeat_command` reproduces that run.
pub(super) fn print(
    console: &mut Console,
    format: OutputFormat,
    (name, bounds): (&str, Bounds),
    summary: &SearchSummary,
    report: Option<&RunReport>,
    repeat_command: Option<&str>,
) -> Result<(), CommandError> {
    if format == OutputFormat::Json {
        return files::json::print(console, &document((name, bounds), summary, report));
    }
    let (states, paths) = (summary.results.states, summary.results.paths);
    let size = format!("{}, {}", counted(states, "state"), counted(paths, "path"));
    outcomes::print_unused(console, &summary.unused_rules)?;
    print_line(console, Tone::Strong, &escape_unprintable(name))?;
    writeln!(console.out, "bounds: {}", bounds_text(bounds))?;
    for note in summary.changes.describe() {
        writeln!(console.out, "{note}")?;
    }
    if let Some(example) = &summary.results.counterexample {
        let heading = format!(
            "a counterexample with {}, and none with fewer; {size}",
            counted(example.deviations.len() as u64, "fault")
        );
        print_line(console, Tone::Bad, &heading)?;
        writeln!(
            console.out,
            "{}",
            escape_unprintable(&scenario::modernize_message(&example.violation))
        )?;
        let causes = known_bugs(report);
        writeln!(
            console.out,
            "{}",
            engine::judge::describe_causes_of(&example.violation, causes)
        )?;
        writeln!(
            console.out,
            "These commands at the end of the scenario repeat it:"
        )?;
        for command in &example.commands {
            let line = command.to_string();
            let line = scenario::modernize_syntax(&line).unwrap_or(line);
            writeln!(console.out, "  {line}")?;
        }
        repeat_command
            .iter()
            .try_for_each(|command| writeln!(console.out, "again: {command}"))?;
    } else if let Some(limit) = summary.limit {
        let verdict = console.paint(Tone::Bad, "incomplete");
        let reason = limit.reason();
        let depth_note = summary.complete_depth.map_or(String::new(), |depth| {
            let faults = counted(depth.into(), "fault");
            format!("; only the paths with at most {faults} violate no invariant")
        });
        writeln!(console.out, "{verdict}: {reason} after {size}{depth_note}")?;
    } else if summary.failed_path_count() == 0 {
        let verdict = console.paint(Tone::Good, "no violation within these bounds");
        writeln!(console.out, "{verdict}, {size}")?;
    }
    if summary.failed_path_count() > 0 {
        let (failures, paths) = (summary.failed_path_count(), counted(paths, "path"));
        let failed = format!("an expectation fails on {failures} of {paths}");
        let failed = console.paint(Tone::Bad, &failed);
        writeln!(console.out, "{failed}; {}", counted(states, "state"))?;
    }
    checks::print_accepted(console, &summary.results.checks)?;
    checks::print_skip_notes(console, &summary.results.checks)?;
    Ok(outcomes::print(console, "outcomes", &summary.rows)?)
}

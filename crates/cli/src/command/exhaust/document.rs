//! The result of an exhaustive search as JSON.

use engine::judge::RunResult;
use files::scenarios::ScenarioText;
use search::exhaust::Bounds;
use serde::Serialize;
use serde_json::Value;

use super::results::{Limit, ScenarioChanges, SearchSummary, line_numbers};
use crate::command::checks;
use crate::command::outcomes::Row;
use crate::output::strings;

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
    /// How the search has ended.
    ending: &'static str,
    bounds: BoundsDocument,
    #[serde(flatten)]
    changes: &'a ScenarioChanges,
    states: u64,
    paths: u64,
    pruned: u64,
    outcomes: &'a [Row],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    observed: &'a [crate::command::observe::Group],
    rules_not_consulted: &'a [String],
    checks: checks::Document,
    limit: Option<&'static str>,
    complete_up_to_faults: Option<u32>,
    counterexample: Option<CounterexampleDocument<'a>>,
    /// The worst result of the paths that ran.
    verdict: RunResult,
    paths_with_added_wait: u64,
    unacknowledged_paths: u64,
    unacknowledged_lines: Vec<usize>,
    unjudged_lines: Vec<usize>,
}

pub(super) fn document<'a>(
    (source, bounds): (&'a ScenarioText, Bounds),
    summary: &'a SearchSummary,
) -> impl Serialize {
    let results = &summary.results;
    let counterexample = &results.counterexample;
    Document {
        file: &source.name,
        ending: match (counterexample, summary.limit) {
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
        observed: &summary.observed,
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
        verdict: results.batch.as_one_run().result,
        paths_with_added_wait: results.waiting_paths,
        unacknowledged_paths: results.unacknowledged.paths,
        unacknowledged_lines: line_numbers(&source.text, &results.unacknowledged.requests),
        unjudged_lines: line_numbers(&source.text, &results.unacknowledged.unjudged),
    }
}

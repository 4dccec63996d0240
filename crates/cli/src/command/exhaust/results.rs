//! What an exhaustive search has found. A path is one combination of faults.

use std::collections::BTreeSet;

use engine::judge::{Checks, Doubt, Policy};
use engine::playback::Options;
use scenario::Scenario;
use search::exhaust::{PathExample, SearchResult};
use serde::Serialize;

use super::reproduce::Reproducer;
use crate::command::observe::{self, Group};
use crate::command::outcomes::{self, Row};
use crate::printing::line_at;

/// The limit that stopped a search before all its paths had run.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Limit {
    Time,
    Memory,
    Signal,
}

pub(super) fn line_numbers(text: &str, positions: &BTreeSet<usize>) -> Vec<usize> {
    positions
        .iter()
        .map(|position| line_at(text, *position))
        .collect()
}

#[derive(Default)]
pub(super) struct SearchSummary {
    /// The line at which the faults begin; `None` for the end of the scenario.
    pub(super) from_line: Option<usize>,
    pub(super) is_line_chosen: bool,
    /// The line numbers of the `expect` lines that are checked at the end of every path.
    pub(super) moved_lines: Vec<usize>,
    /// One table row for each distinct final state.
    pub(super) rows: Vec<Row>,
    pub(super) observed: Vec<Group>,
    /// The ids of the behaviour overrides (such as `--rule`) that affected no path.
    pub(super) unused_rules: Vec<String>,
    pub(super) results: SearchResult,
    /// All paths with at most this many faults have run without a violation. `None` if not even the fault-free path has.
    pub(super) complete_depth: Option<u32>,
    pub(super) limit: Option<Limit>,
    /// The checks of the path without faults.
    pub(super) own_checks: Checks,
}

impl SearchSummary {
    /// Groups the paths by their outcomes and by their answers.
    pub(super) fn add_rows(&mut self, reproducer: &Reproducer<'_>) {
        let repeat = |path: &_| reproducer.command(path);
        self.rows = rows(&self.results, &reproducer.source.masked_text(), repeat);
        let paths = self.results.outcomes.iter();
        let paths = paths.map(|(end, path)| (&end.answers, path.count, path));
        self.observed = observe::groups(&reproducer.options.questions, paths, repeat);
    }

    /// Tells the batch what the finished search has left open.
    pub(super) fn add_doubts(&mut self, scenario: &Scenario, options: &Options) {
        let batch = &mut self.results.batch;
        batch.is_incomplete = self.limit.is_some();
        batch
            .doubts
            .extend(outcomes::doubts_of(&self.unused_rules, options));
        let policy = Policy::of(scenario);
        let stops = self
            .own_checks
            .skipped()
            .filter(|skip| policy.doubts(*skip));
        batch.doubts.extend(stops.map(Doubt::from));
    }

    pub(super) fn failed_path_count(&self) -> u64 {
        let failed = self
            .results
            .outcomes
            .iter()
            .filter(|(state, _)| !state.failed_lines.is_empty());
        failed.map(|(_, path)| path.count).sum()
    }
}

fn rows(
    results: &SearchResult,
    scenario_text: &str,
    repeat_command: impl Fn(&PathExample) -> String,
) -> Vec<Row> {
    let rows = results.outcomes.iter().map(|(state, path)| {
        let failures = state
            .failed_lines
            .iter()
            .map(|(start, end)| format!("fails `{}`", &scenario_text[*start..*end]));
        let is_permitted_exit = results.examples.iter().any(|((end, _), example)| {
            let first = example.judgement.first_failure();
            end == state
                && first.is_some_and(|entry| entry.violation.breach.exit_justification().is_some())
        });
        let violation = state.violated.map(|id| {
            if is_permitted_exit {
                "unexpected exit".to_owned()
            } else {
                format!("violates {id}")
            }
        });
        Row {
            outcome: state.outcome.clone(),
            count: path.count,
            failures: failures.chain(violation).collect(),
            repeat_command: repeat_command(path),
        }
    });
    outcomes::most_frequent_first(rows.collect())
}

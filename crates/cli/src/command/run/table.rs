//! The answer for several combinations: one table.

mod cell;
mod rows;
mod scenario_cell;

use std::collections::BTreeSet;
use std::path::Path;

use engine::describe::counted;
use engine::judge::{Batch, Conclusion, Doubt, FailureKey, RunKind, RunResult};
use files::json::Secrets;
use itertools::Itertools as _;
use output::{Block, Summary, whole};
use scenario::axis::values_outside;
use serde_json::{Value, json};
use terminal::{CommandError, Console, Exit};

pub(crate) use self::cell::{Cell, Wait};
use self::rows::Row;
pub(crate) use self::scenario_cell::FORMAT_REFUSED;
use crate::command::observe::{self, Group};
use crate::command::run::html::HtmlOptions;
use crate::command::run::measurements::seconds;
use crate::command::run::report::RunReport;
use crate::printing::{nonzero, print_if_error};
use crate::problems::acceptance_steps;
use crate::vary::VaryArgs;
use crate::verdict::junit::Case;
use crate::verdict::{CommandOutcome, VerdictArgs, exit_status, headline};

/// The most waits that get a column. `--json` has all.
const MAX_TIME_COLUMNS: usize = 2;
/// The most distinct problems that are described without `--verbose`.
const MAX_PROBLEMS: usize = 3;
/// Times are alike if they are within a factor of three, or closer than this.
const NOISE_US: u64 = 100_000;

fn are_close(one: Option<u64>, other: Option<u64>) -> bool {
    let Some((one, other)) = one.zip(other) else {
        return one == other;
    };
    one.abs_diff(other) <= NOISE_US.max(2 * one.min(other))
}

/// The cells of a file, in the order of their combinations. Those after a Ctrl-C are missing.
pub(crate) struct Table<'a> {
    pub(crate) command: &'static str,
    pub(crate) file: &'a str,
    pub(crate) vary: &'a VaryArgs,
    pub(crate) cells: Vec<Cell>,
    /// Whether a combination that cannot be set up fails the table.
    pub(crate) denies_warnings: bool,
}

impl Table<'_> {
    fn lengths(&self) -> Vec<usize> {
        self.vary
            .axes
            .iter()
            .map(|axis| axis.values.len())
            .collect()
    }

    /// Each combination that could be set up counts as one run.
    fn batch(&self) -> Batch {
        let mut batch = Batch::default();
        let cells = self.cells.iter().filter(|cell| cell.is_set_up);
        for cell in cells.clone() {
            batch.add((), cell.batch.as_one_run());
            batch.is_incomplete |= cell.batch.is_incomplete;
        }
        batch.is_incomplete |= self.cells.len() < self.lengths().iter().product();
        let run: Vec<_> = cells.map(|cell| &cell.combination).collect();
        let unrun = values_outside(&self.vary.axes, &run);
        if !unrun.is_empty() && !batch.is_incomplete {
            batch.doubts.insert(Doubt::Open(format!(
                "nothing was checked about {}, because no such combination can be set up. Correct the file, or leave out these values",
                unrun.join(", ")
            )));
        }
        if self.denies_warnings
            && run.len() < self.cells.len()
            && batch.conclusion() == Conclusion::Success
        {
            batch.add_many((), RunKind::failed(FailureKey::default()), 0);
        }
        batch
    }

    /// Takes the verdict from each combination with a bug or a rule set that has changed no run of the table.
    fn doubt_unused_changes(&mut self) {
        let declared = search::unused_changes(self.cells.iter().map(|cell| &cell.effects));
        let of_options = self.cells.iter().filter(|cell| cell.is_set_up);
        let of_options = of_options.map(|cell| cell.unused.clone());
        let of_options = of_options
            .reduce(|all, cell| &all & &cell)
            .unwrap_or_default();
        for cell in self.cells.iter_mut().filter(|cell| cell.is_set_up) {
            let named = declared
                .iter()
                .filter(|name| cell.effects.contains_key(*name));
            let named = named.map(|name| Doubt::NoEffect((*name).to_owned()));
            let doubts: BTreeSet<Doubt> = named.chain(of_options.clone()).collect();
            if let Some(Doubt::NoEffect(name)) = doubts.first().filter(|_| cell.cause.is_empty()) {
                cell.cause = format!("{name} changed no run");
            }
            if !doubts.is_empty() {
                let kind = RunKind {
                    doubts,
                    ..RunResult::NoVerdict.into()
                };
                cell.batch.add_many((), kind, 0);
            }
        }
    }

    /// The waits that get a column: those whose times differ most, or else the last one, unless its time is always the same.
    fn columns(&self) -> Vec<&Wait> {
        let mut waits: Vec<&Wait> = self.cells.iter().flat_map(|cell| &cell.waits).collect();
        waits.sort_by_key(|wait| wait.line);
        waits.dedup_by_key(|wait| wait.line);
        let last = waits.last().copied();
        let extremes = |wait: &Wait| {
            // After a violation, the times say little.
            let cells = self
                .cells
                .iter()
                .filter(|cell| cell.batch.known_bugs().is_empty());
            let times = cells.filter_map(|cell| cell.time(wait.line));
            (times.clone().min(), times.max())
        };
        waits.retain(|wait| !are_close(extremes(wait).0, extremes(wait).1));
        waits.sort_by_cached_key(|wait| {
            let (shortest, longest) = extremes(wait);
            std::cmp::Reverse(longest.unwrap_or(0) / (shortest.unwrap_or(0) + NOISE_US))
        });
        waits.truncate(MAX_TIME_COLUMNS);
        waits.extend(last.filter(|wait| waits.is_empty() && extremes(wait).0 != extremes(wait).1));
        waits.sort_by_key(|wait| wait.line);
        waits
    }

    fn rows(&self) -> Vec<Row> {
        let (lines, cells) = (self.columns(), &self.cells);
        let observed = self.observed();
        let are_alike = |index: usize, other: usize| {
            let (Some(first), Some(second)) = (cells.get(index), cells.get(other)) else {
                return index.min(other) >= cells.len();
            };
            let is_close = |wait: &&Wait| are_close(first.time(wait.line), second.time(wait.line));
            first.verdict() == second.verdict()
                && observed[index] == observed[other]
                && lines.iter().all(is_close)
        };
        let mut rows = rows::merge(0, &self.lengths(), &are_alike);
        rows.retain(|row| row.members[0] < cells.len());
        rows
    }

    /// For each cell, its observations in words.
    fn observed(&self) -> Vec<String> {
        let all: Vec<&Group> = self.cells.iter().flat_map(|cell| &cell.observed).collect();
        let words = observe::Words::telling_apart(&all);
        let text = |cell: &Cell| {
            cell.observed
                .iter()
                .map(|group| format!("{}: {}", group.count, words.of(group)))
                .join("; ")
        };
        self.cells.iter().map(text).collect()
    }

    /// `run` gives the index of a row's run in the report.
    fn grid(&self, rows: &[Row], run: &dyn Fn(usize) -> Option<usize>) -> Vec<Block> {
        let (waits, axes, observed) = (self.columns(), &self.vary.axes, self.observed());
        let has_causes = self.cells.iter().any(|cell| !cell.cause.is_empty());
        let is_observed = observed.iter().any(|text| !text.is_empty());
        let headings = (axes.iter().map(|axis| axis.names.join("/")))
            .chain(["result".to_owned()])
            .chain(has_causes.then(|| "cause".to_owned()))
            .chain(is_observed.then(|| "observed".to_owned()))
            .chain(
                waits
                    .iter()
                    .map(|wait| whole(format!("line {}", wait.line))),
            );
        let rows = rows.iter().map(|row| {
            let (first, ranges) = (row.members[0], axes.iter().zip(&row.ranges));
            let verdict = self.cells[first].verdict();
            let mut result = output::Cell::new(verdict.tone, whole(verdict.label));
            result.run = run(first);
            let time = |wait: &&Wait| {
                let times = row
                    .members
                    .iter()
                    .filter_map(|at| self.cells[*at].time(wait.line));
                [times.clone().min(), times.max()]
                    .into_iter()
                    .flatten()
                    .map(seconds)
                    .dedup()
                    .join("..")
            };
            let values = ranges.map(|(axis, range)| rows::describe(axis, range.clone()).into());
            let others = (has_causes.then_some(verdict.headline).into_iter())
                .chain(is_observed.then(|| observed[first].clone()))
                .chain(waits.iter().map(time));
            values
                .chain([result])
                .chain(others.map(Into::into))
                .collect::<Vec<output::Cell>>()
        });
        let is_timed = |cell: &Cell| waits.iter().any(|wait| cell.time(wait.line).is_some());
        let is_after_failure = self
            .cells
            .iter()
            .any(|cell| cell.has_failed() && is_timed(cell));
        let legend = waits.iter().map(|wait| {
            Block::note(format!(
                "line {}: the median simulated time of `{}`",
                wait.line, wait.command
            ))
        });
        std::iter::once(output::Table::new(headings, rows).into())
            .chain(legend)
            .chain(
                is_after_failure
                    .then(|| Block::note("A failed row also has the times after its failure.")),
            )
            .collect()
    }

    fn headline(&self, batch: &Batch) -> Summary {
        let count: usize = self.lengths().iter().product();
        let unset = self.cells.iter().filter(|cell| !cell.is_set_up).count();
        let mut parts =
            Vec::from_iter((batch.results().total() > 0).then(|| batch.results().to_string()));
        parts.extend(nonzero([
            (unset, "cannot be set up"),
            (count - self.cells.len(), "did not run"),
        ]));
        if self.denies_warnings && unset > 0 && batch.conclusion() == Conclusion::Failure {
            parts.push("and --deny-warnings allows no such combination".to_owned());
        }
        let (file, all) = (whole(self.file), counted(count as u64, "combination"));
        let mut summary = headline(batch, format!("{file}: of {all}, {}", parts.join(", ")));
        if unset > 0 {
            crate::verdict::qualify(&mut summary, " with warnings");
        }
        summary
    }

    fn summary(
        &self,
        batch: &Batch,
        rows: &[Row],
        run: &dyn Fn(usize) -> Option<usize>,
    ) -> Summary {
        let repeat = |at: &usize| Block::command("repeat", &self.cells[*at].repeat_command);
        let mut problems = rows
            .iter()
            .map(|row| row.members[0])
            .unique_by(|at| &self.cells[*at].cause)
            .sorted_by_key(|at| !self.cells[*at].has_failed())
            .filter_map(|at| {
                let cell = &self.cells[at];
                let mut problem = cell.problem.clone()?;
                problem.headline = format!("{}: {}", cell.combination, problem.headline);
                problem.run = run(at);
                problem.blocks.retain(|block| *block != repeat(&at));
                Some(problem)
            });
        let failed = rows
            .iter()
            .filter(|row| self.cells[row.members[0]].has_failed());
        let (firsts, others): (Vec<_>, Vec<_>) = failed
            .map(|row| (&row.members[0], &row.members[1..]))
            .unzip();
        let accept = acceptance_steps(&batch.known_bugs()).into_iter();
        let observed = self.cells.iter().map(|cell| {
            let mut section = observe::section(&cell.observed, "run");
            section.headline = cell.combination.to_string();
            section
        });
        let summary = (self.headline(batch).with_all(self.grid(rows, run)))
            .with_all(firsts.into_iter().map(repeat))
            .with_all(accept.filter(|_| batch.results().known_bug > 0))
            .with_all(problems.by_ref().take(MAX_PROBLEMS));
        summary
            .with(Block::details("the other problems", problems))
            .with(Block::details(
                "the commands for the other combinations of these rows",
                others.concat().iter().map(repeat),
            ))
            .with(Block::details(
                "the commands for the observed groups",
                observed,
            ))
    }

    fn cases(&self) -> Vec<Case> {
        self.cells
            .iter()
            .map(|cell| Case {
                name: cell.combination.to_string(),
                exit: cell.is_set_up.then(|| exit_status(&cell.batch)),
                summary: (cell.verdict().with_all(cell.problem.clone()))
                    .with(Block::command("repeat", &cell.repeat_command)),
            })
            .collect()
    }

    /// Gives the verdict, and writes the `report` with the first run of each row.
    pub(crate) fn give(
        mut self,
        (output, accept): (&VerdictArgs, &[&'static str]),
        report: Option<(&Path, Secrets)>,
        console: &mut Console,
    ) -> Result<Exit, CommandError> {
        self.doubt_unused_changes();
        let (batch, rows) = (self.batch(), self.rows());
        let firsts = rows.iter().map(|row| row.members[0]);
        let runs = firsts.filter_map(|at| Some((at, self.cells[at].run.take()?)));
        let (shown, runs): (Vec<usize>, Vec<RunReport>) = runs.unzip();
        let summary = self.summary(&batch, &rows, &|cell| {
            shown.iter().position(|at| *at == cell)
        });
        let saved = report.map(|(file, secrets)| {
            let html = HtmlOptions {
                command_line: Some(&console.typed),
                secrets,
                ..HtmlOptions::answering(&summary)
            };
            html.save(file, &runs).map(|access| (file, access))
        });
        if let Some((file, access)) = print_if_error(saved.transpose(), console)?.flatten() {
            access.warn(file, console);
        }
        let verdict = CommandOutcome {
            cases: self.cases(),
            ..CommandOutcome::new(self.command, &batch, &summary).accepting(accept)
        };
        output.give(console, &verdict, || {
            let cells: Value = self.cells.iter().map(Cell::document).collect();
            json!({ "file": self.file, "combinations": cells })
        })
    }
}

//! The bootstrap matrix (disk states by release) as an HTML report. Each cell links to a scenario that reproduces its outcome.

use std::path::Path;

use engine::observer::{JournalEntry, JournalEvent};
use invariants::SourceKind;
use itertools::join;
use rayon::prelude::*;
use rehearse::PhaseVerdict;
use releases::{Release, RuleSet};
use scenario::action::QuorumKind;
use terminal::Diagnosis;
use viewer::{Grid, GridCell, GridRow};

use super::cell::{Cell, CellOutcome};
use super::fixture::DirectoryState;
use super::grid::{Matrix, releases_supporting};
use super::scenarios::Row;
use super::table::written_records;
use super::verdicts::{CellVerdict, Verdicts};
use crate::command::run::html::HtmlOptions;
use crate::command::run::report::RunReport;
use crate::output::strings;

const GRID_NOTE: &str = "A row is a disk, a column the release that starts with it. A cell says where the first bootstrap records \
                    come from, and their metadata.version. Where a cell says “exits”, the process does not stay alive. Each cell opens its run.";

struct ShownCell<'a> {
    outcome: &'a CellOutcome,
    verdict: &'a CellVerdict,
    server: Release,
}

/// Writes the HTML report. If `selected` is empty, shows the latest patch of each minor release that supports dynamic quorums.
pub(super) fn save(
    path: &Path,
    (matrix, verdicts): (&Matrix, &Verdicts),
    (selected, jar_releases): (&[Release], &[Release]),
    options: HtmlOptions<'_>,
) -> Result<(), Diagnosis> {
    let releases = if selected.is_empty() {
        latest_patches()
    } else {
        selected.to_vec()
    };
    let kinds = QuorumKind::ALL.map(|quorum| (quorum, releases_supporting(&releases, quorum)));
    let kinds = kinds.iter().filter(|(_, servers)| !servers.is_empty());
    let mut tables = Vec::new();
    for (quorum, servers) in kinds.clone() {
        let rows = servers.iter().map(|row| (row.label(), *row));
        let title = format!("Who formatted, who runs: {} quorum", quorum.name());
        let rows = rows_of(
            rows,
            (*quorum, servers),
            (&matrix.formatter_cells, &verdicts.formatter_cells),
        );
        tables.push((title, rows));
    }
    for (quorum, servers) in kinds {
        let rows = DirectoryState::ALL.map(|row| {
            let files = row.describe_files(servers[servers.len() - 1]);
            (format!("state {}: {files}", row.number()), row)
        });
        let title = format!("The states of KIP-1170: {} quorum", quorum.name());
        let rows = rows_of(
            rows,
            (*quorum, servers),
            (&matrix.state_cells, &verdicts.state_cells),
        );
        tables.push((title, rows));
    }
    let cells = tables.iter().flat_map(|(_, rows)| rows);
    let cells: Vec<&ShownCell<'_>> = cells.flat_map(|(_, cells)| cells).collect();
    let reports: Result<Vec<RunReport>, Diagnosis> = cells
        .into_par_iter()
        .map(|cell| cell.run(jar_releases))
        .collect();
    let mut next_run_index = 0;
    let grids = tables.iter().map(|(title, rows)| Grid {
        title: title.clone(),
        note: GRID_NOTE,
        columns: strings(rows[0].1.iter().map(|cell| cell.server)),
        rows: rows
            .iter()
            .map(|(name, cells)| GridRow {
                name: name.clone(),
                cells: cells
                    .iter()
                    .map(|cell| cell.to_grid_cell(&mut next_run_index))
                    .collect(),
            })
            .collect(),
    });
    let grids: Vec<Grid> = grids.collect();
    let html_options = HtmlOptions {
        grids: &grids,
        ..options
    };
    html_options.save(path, &reports?).map(drop)
}

fn latest_patches() -> Vec<Release> {
    let releases = releases_supporting(&Release::ALL, QuorumKind::Dynamic);
    let latest_patch = |rules| {
        let mut candidates = releases.iter().copied();
        candidates.rfind(|release| release.rule_set() == rules)
    };
    RuleSet::ALL.into_iter().filter_map(latest_patch).collect()
}

fn rows_of<'a, T: Copy + PartialEq>(
    rows: impl IntoIterator<Item = (String, T)>,
    (quorum, servers): (QuorumKind, &[Release]),
    (cells, verdicts): (&'a [Cell<T>], &'a [CellVerdict]),
) -> Vec<(String, Vec<ShownCell<'a>>)> {
    rows.into_iter()
        .map(|(name, row)| {
            let row_cells = servers.iter().copied().filter_map(|server| {
                let mut cells = cells.iter().zip(verdicts);
                let (cell, verdict) = cells.find(|(cell, _)| {
                    cell.quorum == quorum && cell.row == row && cell.server == server
                })?;
                Some(ShownCell {
                    outcome: &cell.outcome,
                    verdict,
                    server,
                })
            });
            (name.clone(), row_cells.collect())
        })
        .collect()
}

impl ShownCell<'_> {
    /// Runs the scenario. It must have the same outcome as the cell.
    fn run(&self, jar_releases: &[Release]) -> Result<RunReport, Diagnosis> {
        let scenario = &self.verdict.scenario;
        let report = scenario.run(jar_releases, &viewer::options())?;
        let actual = bootstrap_outcome(&report);
        let expected = match self.outcome.verdict {
            PhaseVerdict::Active => (
                PhaseVerdict::Active,
                self.outcome.source,
                self.outcome.record_count,
            ),
            other => (other, SourceKind::None, 0),
        };
        if actual == expected {
            Ok(report)
        } else {
            Err(scenario.mismatch(format!("{actual:?} instead of {expected:?}")))
        }
    }

    fn to_grid_cell(&self, next_run_index: &mut usize) -> GridCell {
        let run = *next_run_index;
        *next_run_index += 1;
        let outcome = self.outcome;
        let records = written_records(outcome).map(|records| {
            let version = outcome.metadata_version.unwrap_or("no metadata.version");
            format!("{version}, {records}")
        });
        let below = match outcome.verdict {
            _ if outcome.loses_formatted_records => Some("records LOST"),
            PhaseVerdict::Active => outcome.metadata_version,
            _ => None,
        };
        GridCell {
            text: outcome.label(),
            below: below.unwrap_or(""),
            detail: join(
                [self.verdict.note(), outcome.exit_reason.clone().or(records)]
                    .iter()
                    .flatten(),
                "; ",
            ),
            run,
        }
    }
}

fn bootstrap_outcome(report: &RunReport) -> (PhaseVerdict, SourceKind, usize) {
    let is_exit = |entry: &JournalEntry| {
        matches!(
            entry.what,
            JournalEvent::Ended(_) | JournalEvent::Refused(_)
        )
    };
    if report.outcome.journal.iter().any(is_exit) {
        return (PhaseVerdict::Exited, SourceKind::None, 0);
    }
    match report.outcome.activations.first() {
        Some(first) => (PhaseVerdict::Active, first.source, first.bootstrap_records),
        None => (PhaseVerdict::NoLeader, SourceKind::None, 0),
    }
}

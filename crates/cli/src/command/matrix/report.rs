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

use super::cell::Disk;
use super::fixture::DirectoryState;
use super::grid::releases_supporting;
use super::table::written_records;
use super::verdicts::{CellVerdict, Matrix};
use crate::command::run::html::HtmlOptions;
use crate::command::run::report::RunReport;
use crate::output::strings;

const GRID_NOTE: &str = "A row is a disk, a column the release that starts with it. A cell says where the first bootstrap records \
                    come from, and their metadata.version. Where a cell says “exits”, the process does not stay alive. Each cell opens its run.";

/// Writes the HTML report. If `selected` is empty, shows the latest patch of each minor release that supports dynamic quorums.
pub(super) fn save(
    path: &Path,
    matrix: &Matrix,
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
    let (mut grids, mut shown) = (Vec::new(), Vec::new());
    let mut add_grid =
        |title: &str, quorum: QuorumKind, servers: &[Release], rows: Vec<(String, Disk)>| {
            let rows = rows.into_iter().map(|(name, disk)| {
                let verdicts = servers
                    .iter()
                    .filter_map(|server| matrix.get(disk, quorum, *server));
                let cells = verdicts.map(|verdict| {
                    shown.push(verdict);
                    grid_cell(verdict, shown.len() - 1)
                });
                let cells = cells.collect();
                GridRow { name, cells }
            });
            grids.push(Grid {
                title: format!("{title}: {} quorum", quorum.name()),
                note: GRID_NOTE,
                columns: strings(servers),
                rows: rows.collect(),
            });
        };
    for (quorum, servers) in kinds.clone() {
        let disks = servers.iter().copied().map(Disk::FormattedBy);
        let rows = disks.map(|disk| (disk.label(), disk)).collect();
        add_grid("Who formatted, who runs", *quorum, servers, rows);
    }
    for (quorum, servers) in kinds {
        let rows = DirectoryState::ALL.map(|state| {
            let (disk, newest) = (Disk::InState(state), servers[servers.len() - 1]);
            (
                format!("{}: {}", disk.label(), state.describe_files(newest)),
                disk,
            )
        });
        add_grid("The states of KIP-1170", *quorum, servers, rows.into());
    }
    let runs = shown.par_iter().map(|verdict| run(verdict, jar_releases));
    let reports: Result<Vec<RunReport>, Diagnosis> = runs.collect();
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

/// Runs the scenario. It must have the same outcome as the cell.
fn run(verdict: &CellVerdict, jar_releases: &[Release]) -> Result<RunReport, Diagnosis> {
    let (scenario, outcome) = (&verdict.scenario, &verdict.cell.outcome);
    let report = scenario.run(jar_releases, &viewer::options())?;
    let actual = bootstrap_outcome(&report);
    let expected = match outcome.verdict {
        PhaseVerdict::Active => (PhaseVerdict::Active, outcome.source, outcome.record_count),
        other => (other, SourceKind::None, 0),
    };
    if actual == expected {
        Ok(report)
    } else {
        Err(scenario.mismatch(format!("{actual:?} instead of {expected:?}")))
    }
}

fn grid_cell(verdict: &CellVerdict, run: usize) -> GridCell {
    let outcome = &verdict.cell.outcome;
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
            [verdict.note(), outcome.exit_reason.clone().or(records)]
                .iter()
                .flatten(),
            "; ",
        ),
        run,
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

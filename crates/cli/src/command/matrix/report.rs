//! The bootstrap matrix (disk states by release) as an HTML report. Each cell links to the run of its scenario.

use std::path::Path;

use itertools::{iproduct, join};
use rayon::prelude::*;
use rehearse::PhaseVerdict;
use releases::{Release, RuleSet};
use scenario::action::QuorumKind;
use terminal::Diagnosis;
use viewer::{Grid, GridCell, GridRow};

use super::cell::MatrixCell;
use super::disks::{DirectoryState, Disk};
use super::grid::{Matrix, releases_supporting};
use super::table::written_records;
use crate::command::run::html::HtmlOptions;
use crate::command::run::report::RunReport;
use crate::printing::strings;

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
    let (mut grids, mut shown) = (Vec::new(), Vec::new());
    for (is_of_states, quorum) in iproduct!([false, true], QuorumKind::ALL) {
        let servers = releases_supporting(&releases, quorum);
        let Some(&newest) = servers.last() else {
            continue;
        };
        let (title, disks) = if is_of_states {
            (
                "The states of KIP-1170",
                DirectoryState::ALL.map(Disk::InState).to_vec(),
            )
        } else {
            (
                "Who formatted, who runs",
                servers.iter().copied().map(Disk::FormattedBy).collect(),
            )
        };
        let rows = disks.into_iter().map(|disk| GridRow {
            name: match disk {
                Disk::InState(state) => {
                    format!("{}: {}", disk.label(), state.describe_files(newest))
                }
                Disk::FormattedBy(_) => disk.label(),
            },
            cells: servers
                .iter()
                .filter_map(|server| matrix.get(disk, quorum, *server))
                .map(|cell| {
                    shown.push(cell);
                    grid_cell(cell, shown.len() - 1)
                })
                .collect(),
        });
        grids.push(Grid {
            title: format!("{title}: {} quorum", quorum.name()),
            note: GRID_NOTE,
            columns: strings(&servers),
            rows: rows.collect(),
        });
    }
    let reports: Result<Vec<RunReport>, Diagnosis> = shown
        .par_iter()
        .map(|cell| cell.scenario.run(jar_releases, &viewer::options()))
        .collect();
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

fn grid_cell(cell: &MatrixCell, run: usize) -> GridCell {
    let outcome = &cell.outcome;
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
            [cell.note(), outcome.exit_reason.clone().or(records)]
                .iter()
                .flatten(),
            "; ",
        ),
        run,
    }
}

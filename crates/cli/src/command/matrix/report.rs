//! The bootstrap matrix (disk states by release) as an HTML report. Each cell links to a scenario that reproduces its outcome.

use std::path::{Path, PathBuf};

use engine::observer::{JournalEntry, JournalEvent};
use files::scenarios::ScenarioText;
use invariants::SourceKind;
use rayon::prelude::*;
use rehearse::PhaseVerdict;
use releases::{Release, RuleSet};
use scenario::action::QuorumKind;
use terminal::Diagnosis;
use upgrade::matrix::{
    Cell, CellOutcome, DirectoryState, Matrix, WriteMode, metadata_versions, releases_supporting,
};
use viewer::{Grid, GridCell, GridRow};

use crate::command::run::report::RunReport;
use crate::command::run::{self, html};
use crate::output::strings;

const GRID_NOTE: &str = "A row is a disk, a column the release that starts with it. A cell says where the first bootstrap records \
                    come from, and their metadata.version. Where a cell says “exits”, the process does not stay alive. Each cell opens its run.";

struct CellScenario<'a> {
    outcome: &'a CellOutcome,
    title: String,
    commands: String,
    server: Release,
}

/// Writes the HTML report. If `selected` is empty, shows the latest patch of each minor release that supports dynamic quorums.
pub(super) fn save(
    path: &Path,
    matrix: &Matrix,
    (selected, jar_releases): (&[Release], &[Release]),
    options: html::HtmlOptions<'_>,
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
        let rows = servers
            .iter()
            .map(|row| (format!("formatted by {row}"), *row));
        let title = format!("Who formatted, who runs: {} quorum", quorum.name());
        let commands = |row, _| format_command(row, *quorum, "");
        let rows = rows_of(rows, commands, (*quorum, servers), &matrix.formatter_cells);
        tables.push((title, rows));
    }
    for (quorum, servers) in kinds {
        let rows = DirectoryState::ALL.map(|row| {
            let files = row.describe_files(servers[servers.len() - 1]);
            (format!("state {}: {files}", row.number()), row)
        });
        let title = format!("The states of KIP-1170: {} quorum", quorum.name());
        let commands = |row, server| state_commands(row, *quorum, server);
        let rows = rows_of(rows, commands, (*quorum, servers), &matrix.state_cells);
        tables.push((title, rows));
    }
    let cells = tables.iter().flat_map(|(_, rows)| rows);
    let cells: Vec<&CellScenario<'_>> = cells.flat_map(|(_, cells)| cells).collect();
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
    let html_options = html::HtmlOptions {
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
    commands: impl Fn(T, Release) -> String,
    (quorum, servers): (QuorumKind, &[Release]),
    cells: &'a [Cell<T>],
) -> Vec<(String, Vec<CellScenario<'a>>)> {
    rows.into_iter()
        .map(|(name, row)| {
            let row_cells = servers.iter().copied().filter_map(|server| {
                let mut cells = cells.iter();
                let cell = cells.find(|cell| {
                    cell.quorum == quorum && cell.row == row && cell.server == server
                })?;
                Some(CellScenario {
                    outcome: &cell.outcome,
                    title: format!("{name}, {} quorum, started on {server}", quorum.name()),
                    commands: format!("quorum {}\n{}", quorum.name(), commands(row, server)),
                    server,
                })
            });
            (name.clone(), row_cells.collect())
        })
        .collect()
}

fn format_command(release: Release, quorum: QuorumKind, options: &str) -> String {
    let voters = match quorum {
        QuorumKind::Static => "",
        QuorumKind::Dynamic => " standalone",
    };
    format!("format 1 with {release}{voters}{options}\n")
}

/// The scenario commands that recreate the files of `Fixture::in_state`. `format … again` empties the directory first.
fn state_commands(state: DirectoryState, quorum: QuorumKind, server: Release) -> String {
    const PARTITION: &str = "1:__cluster_metadata-0";
    let [legacy_version, zero_version] = metadata_versions(server);
    let options = format!(" metadata-version {legacy_version}");
    let save_legacy = format_command(Release::V3_9_2, quorum, &options)
        + "copy 1:bootstrap.checkpoint as legacy\n";
    let format_on_4_4 = |suffix| {
        let options = format!(" metadata-version {zero_version}{suffix}");
        format_command(Release::V4_4_0, quorum, &options)
    };
    let put_back = "put legacy at 1:bootstrap.checkpoint\n";
    let remove = format!("remove {PARTITION}\n");
    match state {
        DirectoryState::Neither => format_on_4_4("") + &remove,
        DirectoryState::LegacyOnly => save_legacy + &format_on_4_4(" again") + &remove + put_back,
        DirectoryState::LegacyAndControl => {
            let checkpoint = "00000000000000000000-0000000000.checkpoint";
            let truncate = format!("truncate {PARTITION}/{checkpoint} to control batches\n");
            save_legacy + &format_on_4_4(" again") + &truncate + put_back
        }
        DirectoryState::ZeroOnly => format_on_4_4(""),
        DirectoryState::Both => save_legacy + &format_on_4_4(" again") + put_back,
    }
}

impl CellScenario<'_> {
    /// Runs the scenario. It must have the same outcome as the cell.
    fn run(&self, jar_releases: &[Release]) -> Result<RunReport, Diagnosis> {
        let (title, commands, server) = (&self.title, &self.commands, self.server);
        let text = format!(
            "title \"{title}\"\ncontrollers 1\n{commands}files 1\nstart 1 on {server}\nrun 1s\nlog 1\n"
        );
        let source = ScenarioText {
            path: PathBuf::new(),
            name: "cell.scenario".to_owned(),
            text,
        };
        let mismatch_error = |actual: String| {
            Diagnosis::new(format!(
                "the scenario for this cell has a different outcome: {title}"
            ))
            .found(actual)
            .advice("this is a bug in kraftsim: please report it")
        };
        let loader = files::loader::Loader::for_scenario(&source.path);
        let report = run::run_with_loader(source, jar_releases, &viewer::options(), loader)
            .map_err(|problem| mismatch_error(problem.render(terminal::Style::Plain)))?;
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
            Err(mismatch_error(format!(
                "{actual:?} instead of {expected:?}"
            )))
        }
    }

    fn to_grid_cell(&self, next_run_index: &mut usize) -> GridCell {
        let run = *next_run_index;
        *next_run_index += 1;
        let outcome = self.outcome;
        let write = outcome.write.map(|write| match write {
            WriteMode::Transaction => "in a transaction",
            WriteMode::AtomicBatch => "in one batch",
        });
        let records = write.map(|write| {
            let version = outcome.metadata_version.unwrap_or("no metadata.version");
            format!("{version}, {} records {write}", outcome.record_count)
        });
        GridCell {
            text: outcome.label(),
            below: outcome
                .metadata_version
                .filter(|_| outcome.verdict == PhaseVerdict::Active)
                .unwrap_or(""),
            detail: outcome.exit_reason.clone().or(records).unwrap_or_default(),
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

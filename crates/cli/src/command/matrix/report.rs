//! The matrix as a page. Each cell opens its run: a scenario that does the same as the rehearsal behind the cell.

use std::path::{Path, PathBuf};

use engine::observer::{JournalEntry, JournalEvent};
use invariants::SourceKind;
use rayon::prelude::*;
use rehearse::PhaseVerdict;
use releases::{Release, RuleSet};
use scenario::action::QuorumKind;
use viewer::{Grid, GridCell, GridRow};

use super::cell::{Cell, CellOutcome, Write};
use super::cells::{Matrix, compared};
use super::prepared::DirectoryState;
use crate::command::run::report::RunReport;
use crate::command::run::{self, viewed};
use files::scenarios::ScenarioText;
use terminal::Diagnosis;

const NOTE: &str = "A row is a disk, a column the release that starts with it. A cell says where the first bootstrap records \
                    come from, and their metadata.version. Where a cell says “ends”, the process does not stay alive. Each cell opens its run.";

/// A cell with the scenario that shows it.
struct Shown<'a> {
    outcome: &'a CellOutcome,
    title: String,
    commands: String,
    server: Release,
}

/// Writes the page. It has the newest patch release of each line, because the others give the same results.
pub(super) fn save(path: &Path, matrix: &Matrix, typed: &[String]) -> Result<(), Diagnosis> {
    let mut tables = Vec::new();
    for quorum in QuorumKind::ALL {
        let rows = newest().into_iter();
        let rows = rows.map(|row| (format!("formatted by {row}"), format(row, quorum, ""), row));
        let title = format!("Who formatted, who runs: {} quorum", quorum.name());
        tables.push((title, table(rows, quorum, &matrix.formatters)));
    }
    for quorum in QuorumKind::ALL {
        let rows = DirectoryState::ALL.into_iter();
        let rows = rows.map(|row| {
            let name = format!("state {}: {}", row.number(), row.files());
            (name, prepare(row, quorum), row)
        });
        let title = format!("The states of KIP-1170: {} quorum", quorum.name());
        tables.push((title, table(rows, quorum, &matrix.states)));
    }
    let cells = tables.iter().flat_map(|(_, rows)| rows);
    let cells: Vec<&Shown<'_>> = cells.flat_map(|(_, cells)| cells).collect();
    let reports: Result<Vec<RunReport>, Diagnosis> =
        cells.into_par_iter().map(Shown::report).collect();
    let mut number = 0;
    let grids = tables.iter().map(|(title, rows)| Grid {
        title: title.clone(),
        note: NOTE,
        columns: newest().iter().map(ToString::to_string).collect(),
        rows: rows
            .iter()
            .map(|(name, cells)| GridRow {
                name: name.clone(),
                cells: cells.iter().map(|cell| cell.cell(&mut number)).collect(),
            })
            .collect(),
    });
    let grids: Vec<Grid> = grids.collect();
    let page = viewed::PageOptions {
        grids: &grids,
        typed: Some(typed),
        ..viewed::PageOptions::new(terminal::Exit::Held, Vec::new())
    };
    page.save(path, &reports?).map(drop)
}

fn newest() -> Vec<Release> {
    let of = |rules: RuleSet| {
        let mut releases = compared().into_iter().rev();
        releases.find(|release| release.rule_set() == rules)
    };
    RuleSet::ALL.into_iter().filter_map(of).collect()
}

fn table<T: Copy + PartialEq>(
    rows: impl Iterator<Item = (String, String, T)>,
    quorum: QuorumKind,
    cells: &[Cell<T>],
) -> Vec<(String, Vec<Shown<'_>>)> {
    rows.map(|(name, commands, row)| {
        let of_row = newest().into_iter().filter_map(|server| {
            let mut cells = cells.iter();
            let cell = cells
                .find(|cell| cell.quorum == quorum && cell.row == row && cell.server == server)?;
            Some(Shown {
                outcome: &cell.outcome,
                title: format!("{name}, {} quorum, started on {server}", quorum.name()),
                commands: format!("quorum {}\n{commands}", quorum.name()),
                server,
            })
        });
        (name.clone(), of_row.collect())
    })
    .collect()
}

fn format(release: Release, quorum: QuorumKind, options: &str) -> String {
    let voters = match quorum {
        QuorumKind::Static => "",
        QuorumKind::Dynamic => " standalone",
    };
    format!("format 1 with {release}{voters}{options}\n")
}

/// The commands that bring a disk into a state. `Prepared::in_state` does the same without a scenario.
fn prepare(state: DirectoryState, quorum: QuorumKind) -> String {
    const PARTITION: &str = "1:__cluster_metadata-0";
    let legacy = format(Release::V3_9_2, quorum, " metadata-version 3.8-IV0")
        + "copy 1:bootstrap.checkpoint as legacy\n";
    let zero = |again| {
        format(
            Release::V4_4_0,
            quorum,
            &format!(" metadata-version 3.9-IV0{again}"),
        )
    };
    let put = "put legacy at 1:bootstrap.checkpoint\n";
    let remove = format!("remove {PARTITION}\n");
    match state {
        DirectoryState::Neither => zero("") + &remove,
        DirectoryState::LegacyOnly => legacy + &zero(" again") + &remove + put,
        DirectoryState::LegacyAndControl => {
            let checkpoint = "00000000000000000000-0000000000.checkpoint";
            let cut = format!("truncate {PARTITION}/{checkpoint} to control batches\n");
            legacy + &zero(" again") + &cut + put
        }
        DirectoryState::ZeroOnly => zero(""),
        DirectoryState::Both => legacy + &zero(" again") + put,
    }
}

impl Shown<'_> {
    /// Runs the scenario. It must end like the cell.
    fn report(&self) -> Result<RunReport, Diagnosis> {
        let Shown {
            title,
            commands,
            server,
            ..
        } = self;
        let text = format!(
            "title \"{title}\"\ncontrollers 1\n{commands}files 1\nstart 1 on {server}\nrun 1s\nlog 1\n"
        );
        let source = ScenarioText {
            path: PathBuf::new(),
            name: "cell.scenario".to_owned(),
            text,
        };
        let defect = |found: String| {
            Diagnosis::new(format!(
                "the scenario for this cell ends otherwise: {title}"
            ))
            .found(found)
            .advice("this is a defect of kraftsim: please report it")
        };
        let report = run::report(source, &viewer::options())
            .map_err(|problem| defect(problem.rendered(terminal::Style::Plain)))?;
        let found = ending(&report);
        let expected = match self.outcome.verdict {
            PhaseVerdict::Active => (
                PhaseVerdict::Active,
                self.outcome.source,
                self.outcome.records,
            ),
            other => (other, SourceKind::None, 0),
        };
        if found == expected {
            Ok(report)
        } else {
            Err(defect(format!("{found:?} instead of {expected:?}")))
        }
    }

    fn cell(&self, number: &mut usize) -> GridCell {
        let run = *number;
        *number += 1;
        let outcome = self.outcome;
        let text = match (outcome.verdict, outcome.source) {
            (PhaseVerdict::Exited, _) => "ends",
            (PhaseVerdict::NoLeader, _) => "no leader",
            (PhaseVerdict::Active, SourceKind::None) => "nothing",
            (PhaseVerdict::Active, SourceKind::LegacyFile) => "legacy file",
            (PhaseVerdict::Active, SourceKind::ZeroCheckpoint) => "zero checkpoint",
            (PhaseVerdict::Active, SourceKind::Default) => "default",
            (PhaseVerdict::Active, SourceKind::Configured) => "configuration",
        };
        let write = outcome.write.map(|write| match write {
            Write::Transaction => "in a transaction",
            Write::AtomicBatch => "in one batch",
        });
        let records = write.map(|write| {
            let version = outcome.metadata_version.unwrap_or("no metadata.version");
            format!("{version}, {} records {write}", outcome.records)
        });
        GridCell {
            text,
            below: outcome
                .metadata_version
                .filter(|_| outcome.verdict == PhaseVerdict::Active)
                .unwrap_or(""),
            detail: outcome.refusal.clone().or(records).unwrap_or_default(),
            run,
        }
    }
}

/// How the scenario ended, and which bootstrap records the controller wrote if it stayed active.
fn ending(report: &RunReport) -> (PhaseVerdict, SourceKind, usize) {
    let is_end = |entry: &JournalEntry| {
        matches!(
            entry.what,
            JournalEvent::Ended(_) | JournalEvent::Refused(_)
        )
    };
    if report.outcome.journal.iter().any(is_end) {
        return (PhaseVerdict::Exited, SourceKind::None, 0);
    }
    match report.outcome.activations.first() {
        Some(first) => (PhaseVerdict::Active, first.source, first.bootstrap_records),
        None => (PhaseVerdict::NoLeader, SourceKind::None, 0),
    }
}

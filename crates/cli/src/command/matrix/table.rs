//! The matrix as tables.

use engine::describe::counted;
use engine::judge::RunResult;
use invariants::SourceKind;
use itertools::join;
use output::{Block, Cell, Summary, Table, Tone};
use rehearse::PhaseVerdict;
use releases::Release;
use scenario::action::QuorumKind;

use super::cell::{CellOutcome, MatrixCell, WriteMode};
use super::disks::{DirectoryState, Disk};
use super::grid::Matrix;

const LOST: &str = "LOST";

/// How much a cell says. Each variant adds to the one before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Wording {
    /// Only whether records are lost.
    Loss,
    /// Whether the server starts.
    Outcome,
    /// The source of the bootstrap records.
    Source,
    /// Their metadata.version.
    Version,
    /// How they are written, and the violated invariants.
    Full,
}

/// The tables of the releases that formatted the disk and of the directory states.
pub(super) fn sections(matrix: &Matrix) -> [Block; 3] {
    // The table of all formatters has eight columns, so it has room for only one word in each.
    let wordings = if matrix.releases == Release::ALL {
        [Wording::Outcome, Wording::Source]
    } else {
        [Wording::Version; 2]
    };
    let [formatters, _] = Grid::both(matrix, wordings[0]);
    let [_, states] = Grid::both(matrix, wordings[1]);
    let mut full = Vec::from(Grid::both(matrix, Wording::Full).map(|grid| grid.table()));
    let newest = matrix.releases.last().copied().unwrap_or(Release::V4_4_0);
    let files = DirectoryState::ALL.map(|state| [state_label(state), state.describe_files(newest)]);
    full.push(Table::new(
        ["state".to_owned(), format!("files for {newest}")],
        files,
    ));
    let note = "Rows apply to static and dynamic quorums unless they say otherwise. The legacy file is bootstrap.checkpoint. \
        An exit that is not marked is by design: --json has its reason.";
    [
        Summary::section("The formatted bootstrap records, by the server's release (columns)")
            .with(formatters.table())
            .into(),
        Summary::section("The source of the bootstrap records in the directory states of KIP-1170")
            .with(states.table())
            .with(Block::note(note))
            .into(),
        Block::details("the records of each cell", full),
    ]
}

/// A table with a column for each server. Adjacent releases that behave alike share a row.
pub(super) struct Grid<'a> {
    /// The words before the label of each row.
    heading: &'static str,
    servers: &'a [Release],
    rows: Vec<(String, Vec<Cell>)>,
}

impl<'a> Grid<'a> {
    /// The grid of the formatters, and that of the directory states.
    pub(super) fn both(matrix: &'a Matrix, wording: Wording) -> [Self; 2] {
        let servers = &matrix.releases[..];
        let mut grids = ["formatted by", "state"].map(|heading| Grid {
            heading,
            servers,
            rows: Vec::new(),
        });

        let rows: Vec<_> = servers
            .iter()
            .map(|row| (*row, row_of(matrix, Disk::FormattedBy(*row), wording)))
            .collect();
        for group in rows.chunk_by(|a, b| a.1 == b.1) {
            let formatters: Vec<Release> = group.iter().map(|(release, _)| *release).collect();
            grids[0].add(&names(&formatters, servers), group[0].1.clone());
        }

        // KIP-1170 does not list state 0, so it comes last.
        let mut states = DirectoryState::ALL;
        states.rotate_left(1);
        for state in states {
            grids[1].add(
                &state_label(state),
                row_of(matrix, Disk::InState(state), wording),
            );
        }
        grids
    }

    /// Adds one row if the kind of the quorum makes no difference, and otherwise two.
    fn add(&mut self, label: &str, [fixed, dynamic]: [Vec<Cell>; 2]) {
        let mut pairs = fixed.iter().zip(&dynamic);
        if pairs.all(|(fixed, dynamic)| dynamic.tone.is_none() || fixed == dynamic) {
            self.rows.push((label.to_owned(), fixed));
        } else {
            self.rows.push((format!("{label}, static"), fixed));
            self.rows.push((format!("{label}, dynamic"), dynamic));
        }
    }

    /// For each row with a loss, the disk and the servers.
    pub(super) fn losses(&self) -> impl Iterator<Item = String> {
        self.rows.iter().filter_map(|(label, cells)| {
            let cells = self.servers.iter().zip(cells);
            let lossy = cells.filter(|(_, cell)| cell.tone == Some(Tone::Bad));
            let servers: Vec<Release> = lossy.map(|(server, _)| *server).collect();
            let (heading, names) = (self.heading, names(&servers, self.servers));
            (!servers.is_empty()).then(|| format!("{heading} {label}, started on {names}"))
        })
    }

    /// Adjacent servers that behave alike share a column.
    fn table(&self) -> Table {
        let indexes: Vec<usize> = (0..self.servers.len()).collect();
        let are_alike = |a: &usize, b: &usize| self.rows.iter().all(|(_, row)| row[*a] == row[*b]);
        let columns: Vec<&[usize]> = indexes.chunk_by(are_alike).collect();
        let headings = columns
            .iter()
            .map(|group| names(&self.servers[group[0]..][..group.len()], self.servers));
        let rows = self.rows.iter().map(|(label, cells)| {
            let cells = columns.iter().map(|group| cells[group[0]].clone());
            std::iter::once(label.as_str().into()).chain(cells)
        });
        Table::new(
            std::iter::once(self.heading.to_owned()).chain(headings),
            rows,
        )
    }
}

fn state_label(state: DirectoryState) -> String {
    let files = match state {
        DirectoryState::Neither => "no file",
        DirectoryState::LegacyOnly => "legacy file",
        DirectoryState::LegacyAndControl => "legacy file, control records",
        DirectoryState::ZeroOnly => "zero checkpoint",
        DirectoryState::Both => "both files",
    };
    format!("{} ({files})", state.number())
}

/// Names some of the compared releases. A range or a line such as `4.0` is used only if each of its releases is meant.
fn names(releases: &[Release], compared: &[Release]) -> String {
    if compared != Release::ALL {
        return join(releases.iter().copied().map(label), ", ");
    }
    let mut names = Vec::new();
    for group in releases.chunk_by(|a, b| a.rule_set() == b.rule_set()) {
        let line = group[0].rule_set();
        let patches = compared.iter().filter(|release| release.rule_set() == line);
        if patches.count() == group.len() {
            names.push(line.name());
        } else {
            names.extend(group.iter().map(|release| release.name()));
        }
    }
    match &names[..] {
        [first, _, .., last] if compared.windows(releases.len()).any(|run| run == releases) => {
            format!("{first} to {last}")
        }
        _ => names.join(", "),
    }
}

/// The release name, followed by each changed rule.
fn label(release: Release) -> String {
    if release.runs_on_jars() {
        return release.to_string();
    }
    release
        .changes()
        .iter()
        .fold(release.base().to_string(), |all, change| {
            format!("{all} +{}={}", change.name, change.behaviour)
        })
}

/// The cells of a row with a static and with a dynamic quorum. A cell has no tone if a release lacks that kind of quorum.
fn row_of(matrix: &Matrix, disk: Disk, wording: Wording) -> [Vec<Cell>; 2] {
    QuorumKind::ALL.map(|quorum| {
        let cell_of = |server: &Release| match matrix.get(disk, quorum, *server) {
            Some(cell) => describe(cell, wording),
            None => "n/a".into(),
        };
        matrix.releases.iter().map(cell_of).collect()
    })
}

fn describe(cell: &MatrixCell, wording: Wording) -> Cell {
    let outcome = &cell.outcome;
    let (is_lost, is_active) = (
        outcome.loses_formatted_records,
        outcome.verdict == PhaseVerdict::Active,
    );
    if wording == Wording::Loss {
        return Cell::new(if is_lost { Tone::Bad } else { Tone::Good }, "");
    }
    let label = match (outcome.verdict, outcome.source) {
        (PhaseVerdict::NoLeader, _) => "no active controller",
        // The table of all releases has no room for the file's name.
        (PhaseVerdict::Active, SourceKind::LegacyFile) if wording >= Wording::Version => {
            "bootstrap.checkpoint"
        }
        _ => outcome.label(),
    };
    let mut parts = vec![match wording {
        Wording::Outcome if is_lost => LOST.to_owned(),
        Wording::Outcome if is_active => "kept".to_owned(),
        _ if is_lost => format!("{LOST}: {label}"),
        _ => label.to_owned(),
    }];
    if wording >= Wording::Version && is_active {
        parts.extend(outcome.metadata_version.map(str::to_owned));
    }
    if outcome.deletes_legacy_file && wording >= Wording::Source {
        parts.push("deletes the legacy file".to_owned());
    }
    if wording == Wording::Full {
        parts.extend(written_records(outcome).into_iter().chain(cell.note()));
    }
    let (tone, mark) = match cell.judgement.result() {
        RunResult::Failed => (Tone::Bad, " (fails)"),
        _ if is_lost => (Tone::Bad, ""),
        RunResult::KnownBug => (Tone::Bad, " (bug)"),
        _ if is_active => (Tone::Good, ""),
        _ => (Tone::Warning, ""),
    };
    let mark = if wording == Wording::Full { "" } else { mark };
    Cell::new(tone, parts.join(", ") + mark)
}

/// How many bootstrap records the controller wrote, and how; `None` if it wrote none.
pub(super) fn written_records(outcome: &CellOutcome) -> Option<String> {
    let manner = match outcome.write? {
        WriteMode::Transaction => "in a transaction",
        WriteMode::AtomicBatch => "in one batch",
    };
    Some(format!(
        "{} {manner}",
        counted(outcome.record_count as u64, "record")
    ))
}

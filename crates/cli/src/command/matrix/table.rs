//! Prints the matrix as tables or as comma-separated values.

use std::io;

use comfy_table::{Cell as TableCell, CellAlignment, Color, Table, presets};
use rehearse::PhaseVerdict;
use releases::Release;
use scenario::action::QuorumKind;

use super::cell::{Cell, CellOutcome};
use super::cells::{Matrix, compared};
use super::prepared::DirectoryState;
use terminal::console::Tone;
use terminal::{Console, Style};

const LEGEND: &str = "\
L  from the legacy file, bootstrap.checkpoint     -  active, and no bootstrap records are written
Z  from the zero checkpoint                       x  the process ends
D  from no file: the release's default            o  nobody becomes active
C  from no file: what 3.9's configuration implies
The number counts the bootstrap records; t: in a metadata transaction, else in one atomic batch.
--json and --csv have the metadata.version that is activated, and why a process ends.
";

/// Prints both tables and the legend.
pub(super) fn print(console: &mut Console, matrix: &Matrix) -> io::Result<()> {
    let columns = "(columns: the release of the server)";
    for quorum in QuorumKind::ALL {
        let title = format!("Formatted by, {} quorum", quorum.name());
        writeln!(
            console.out,
            "{} {columns}",
            console.paint(Tone::Strong, &title)
        )?;
        let rows = compared()
            .into_iter()
            .map(|row| (row.name().to_owned(), row));
        let rows: Vec<_> = rows.collect();
        table(console, &rows, quorum, &matrix.formatters)?;
    }
    for quorum in QuorumKind::ALL {
        let title = format!("State of KIP-1170, {} quorum", quorum.name());
        writeln!(
            console.out,
            "{} {columns}",
            console.paint(Tone::Strong, &title)
        )?;
        let rows = DirectoryState::ALL.map(|row| (format!("state {}", row.number()), row));
        table(console, &rows, quorum, &matrix.states)?;
    }
    for state in DirectoryState::ALL {
        writeln!(console.out, "state {}: {}", state.number(), state.files())?;
    }
    write!(console.out, "\n{LEGEND}")
}

fn table<T: PartialEq>(
    console: &mut Console,
    rows: &[(String, T)],
    quorum: QuorumKind,
    cells: &[Cell<T>],
) -> io::Result<()> {
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    match console.style {
        Style::Plain => table.force_no_tty(),
        Style::Colour => table.enforce_styling(),
    };
    table.set_header(std::iter::once("").chain(compared().into_iter().map(Release::name)));
    for (name, row) in rows {
        let of_row = cells
            .iter()
            .filter(|cell| cell.quorum == quorum && cell.row == *row);
        let codes = of_row.map(|cell| coloured(&cell.outcome));
        table.add_row(std::iter::once(TableCell::new(name)).chain(codes));
    }
    for column in table.column_iter_mut() {
        column.set_padding((0, 1));
    }
    if let Some(first) = table.column_mut(0) {
        first.set_padding((2, 2));
        first.set_cell_alignment(CellAlignment::Left);
    }
    writeln!(console.out, "{}\n", table.trim_fmt())
}

fn coloured(outcome: &CellOutcome) -> TableCell {
    let colour = match outcome.verdict {
        PhaseVerdict::Active => Color::Green,
        PhaseVerdict::NoLeader => Color::Yellow,
        PhaseVerdict::Exited => Color::Red,
    };
    TableCell::new(outcome.code()).fg(colour)
}

/// Both tables below each other, with one line for each cell.
pub(super) fn csv(matrix: &Matrix, out: &mut dyn io::Write) -> io::Result<()> {
    let mut writer = csv::Writer::from_writer(out);
    writer.write_record("table,row,quorum,server,outcome,bootstrap_source,bootstrap_records,write,metadata_version,refusal".split(','))?;
    let mut line =
        |[table, row]: [&str; 2], quorum: QuorumKind, server: Release, outcome: &CellOutcome| {
            writer.write_record([
                table,
                row,
                quorum.name(),
                server.name(),
                outcome.verdict.name(),
                outcome.source_name(),
                &outcome.records.to_string(),
                outcome.write.map_or("", super::cell::Write::name),
                outcome.metadata_version.unwrap_or(""),
                outcome.refusal.as_deref().unwrap_or(""),
            ])
        };
    for cell in &matrix.formatters {
        line(
            ["formatter", cell.row.name()],
            cell.quorum,
            cell.server,
            &cell.outcome,
        )?;
    }
    for cell in &matrix.states {
        line(
            ["state", &cell.row.number().to_string()],
            cell.quorum,
            cell.server,
            &cell.outcome,
        )?;
    }
    writer.flush()
}

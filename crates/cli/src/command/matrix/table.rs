//! Prints the matrix as tables or as comma-separated values.

use std::io;

use comfy_table::{Cell as TableCell, CellAlignment, Color, Table, presets};
use rehearse::PhaseVerdict;
use releases::Release;
use scenario::action::QuorumKind;
use terminal::console::Tone;
use terminal::{Console, Style};
use upgrade::matrix::{
    Cell, CellOutcome, DirectoryState, Matrix, WriteMode, metadata_versions, releases_supporting,
};

use super::verdicts::{CellVerdict, Verdicts};

const LEGEND: &str = "\
L  from the legacy file, bootstrap.checkpoint     -  active, and no bootstrap records are written
Z  from the zero checkpoint                       x  the process exits
D  from no file: the release's default            o  no controller becomes active
C  from no file: what 3.9's configuration implies
!  an invariant is violated, and not by an exit that Kafka makes by design
The number counts the bootstrap records; t: in a metadata transaction, else in one atomic batch.
--json and --csv have the metadata.version that is activated, and why a process exits. --kafka A,B compares some in words.
";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CellFormat {
    /// Short codes with a legend. Adjacent releases with equal outcomes share a row or a column.
    Codes,
    Descriptions,
}

/// A row or column, or several identical ones merged: the first and last label (equal if unmerged), and each cell's text and verdict.
type RowOrColumn = ([String; 2], Vec<(String, PhaseVerdict)>);

/// Prints two tables per quorum kind: one with a row per release that formatted the disk, and one with a row per directory state.
pub(super) fn print(
    console: &mut Console,
    (matrix, verdicts): (&Matrix, &Verdicts),
    format: CellFormat,
) -> io::Result<()> {
    let print_title = |console: &mut Console, heading: &str, quorum: QuorumKind| {
        let title = console.paint(
            Tone::Strong,
            &format!("{heading}, {} quorum", quorum.name()),
        );
        let cells = if format == CellFormat::Descriptions {
            "; cells: the source of the bootstrap records, and their metadata.version"
        } else {
            ""
        };
        writeln!(
            console.out,
            "{title} (columns: the release of the server{cells})"
        )
    };
    let kinds =
        QuorumKind::ALL.map(|quorum| (quorum, releases_supporting(&matrix.releases, quorum)));
    let kinds = kinds.iter().filter(|(_, releases)| !releases.is_empty());
    for (quorum, releases) in kinds.clone() {
        print_title(console, "Formatted by", *quorum)?;
        let rows = releases.iter().map(|row| {
            row_of(
                label(*row),
                (&matrix.formatter_cells, &verdicts.formatter_cells),
                (row, *quorum),
                format,
            )
        });
        print_table(
            console,
            merge_adjacent(rows.collect(), format),
            releases,
            format,
        )?;
    }
    for (quorum, releases) in kinds {
        print_title(console, "State of KIP-1170", *quorum)?;
        let rows = DirectoryState::ALL.iter().map(|row| {
            let files = [
                "no file",
                "legacy file",
                "legacy file,\nzero checkpoint without records",
                "zero checkpoint",
                "both files",
            ][usize::from(row.number())];
            let name = if format == CellFormat::Descriptions {
                format!("state {}: {files}", row.number())
            } else {
                format!("state {}", row.number())
            };
            row_of(
                name,
                (&matrix.state_cells, &verdicts.state_cells),
                (row, *quorum),
                format,
            )
        });
        print_table(console, rows.collect(), releases, format)?;
    }
    if format == CellFormat::Descriptions {
        return Ok(());
    }
    for state in DirectoryState::ALL {
        let files = state.describe_files(Release::V3_9_0);
        writeln!(console.out, "state {}: {files}", state.number())?;
    }
    let [legacy, zero] = metadata_versions(Release::V3_7_2);
    writeln!(
        console.out,
        "For 3.7 and 3.8, the files have {legacy} and {zero}.\n\n{LEGEND}"
    )
}

/// The release name, followed by one line for each changed rule.
fn label(release: Release) -> String {
    if release.runs_on_jars() {
        return release.to_string();
    }
    let changes = release.changes().iter();
    changes.fold(release.base().to_string(), |all, change| {
        format!("{all}\n+{}={}", change.name, change.behaviour)
    })
}

fn row_of<T: PartialEq>(
    name: String,
    (cells, verdicts): (&[Cell<T>], &[CellVerdict]),
    (row, quorum): (&T, QuorumKind),
    format: CellFormat,
) -> RowOrColumn {
    let row_cells = cells
        .iter()
        .zip(verdicts)
        .filter(|(cell, _)| cell.quorum == quorum && cell.row == *row);
    let texts = row_cells.map(|(cell, verdict)| {
        let text = match (format, verdict.note()) {
            (CellFormat::Codes, None) => cell.outcome.code(),
            (CellFormat::Codes, Some(_)) => cell.outcome.code() + "!",
            (CellFormat::Descriptions, None) => cell.outcome.description(),
            (CellFormat::Descriptions, Some(note)) => {
                format!("{}\n{note}", cell.outcome.description())
            }
        };
        (text, cell.outcome.verdict)
    });
    ([name.clone(), name], texts.collect())
}

fn merge_adjacent(mut lines: Vec<RowOrColumn>, format: CellFormat) -> Vec<RowOrColumn> {
    lines.dedup_by(|([_, name], next), ([_, last], cells)| {
        let is_same = format == CellFormat::Codes && next == cells;
        if is_same {
            last.clone_from(name);
        }
        is_same
    });
    lines
}

fn print_table(
    console: &mut Console,
    rows: Vec<RowOrColumn>,
    servers: &[Release],
    format: CellFormat,
) -> io::Result<()> {
    let columns = servers.iter().enumerate().map(|(at, server)| {
        (
            [label(*server), label(*server)],
            rows.iter().map(|(_, cells)| cells[at].clone()).collect(),
        )
    });
    let columns = merge_adjacent(columns.collect(), format);
    let range = |[first, last]: &[String; 2], gap: &str| {
        if first == last {
            first.clone()
        } else {
            format!("{first} to{gap}{last}")
        }
    };
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    match console.style {
        Style::Plain => table.force_no_tty(),
        Style::Colour => table.enforce_styling(),
    };
    table.set_header(
        std::iter::once(String::new()).chain(columns.iter().map(|(names, _)| range(names, "\n"))),
    );
    for (at, (names, _)) in rows.into_iter().enumerate() {
        let cells = columns.iter().map(|(_, cells)| coloured_cell(&cells[at]));
        table.add_row(std::iter::once(TableCell::new(range(&names, " "))).chain(cells));
    }
    for column in table.column_iter_mut() {
        column.set_padding((0, 2));
    }
    if let Some(first) = table.column_mut(0) {
        first.set_padding((2, 2));
        first.set_cell_alignment(CellAlignment::Left);
    }
    writeln!(console.out, "{}\n", table.trim_fmt())
}

fn coloured_cell((text, verdict): &(String, PhaseVerdict)) -> TableCell {
    let colour = match verdict {
        PhaseVerdict::Active => Color::Green,
        PhaseVerdict::NoLeader => Color::Yellow,
        PhaseVerdict::Exited => Color::Red,
    };
    TableCell::new(text).fg(colour)
}

pub(super) fn csv(matrix: &Matrix, out: &mut dyn io::Write) -> io::Result<()> {
    let mut writer = csv::Writer::from_writer(out);
    writer.write_record("table,row,quorum,server,outcome,bootstrap_source,bootstrap_records,write,metadata_version,refusal".split(','))?;
    let mut write =
        |[table, row]: [&str; 2], quorum: QuorumKind, server: Release, outcome: &CellOutcome| {
            writer.write_record([
                table,
                row,
                quorum.name(),
                server.name(),
                outcome.verdict.name(),
                outcome.source.name(),
                &outcome.record_count.to_string(),
                outcome.write.map_or("", WriteMode::name),
                outcome.metadata_version.unwrap_or(""),
                outcome.exit_reason.as_deref().unwrap_or(""),
            ])
        };
    for cell in &matrix.formatter_cells {
        let key = ["formatter", cell.row.name()];
        write(key, cell.quorum, cell.server, &cell.outcome)?;
    }
    for cell in &matrix.state_cells {
        let number = cell.row.number().to_string();
        write(["state", &number], cell.quorum, cell.server, &cell.outcome)?;
    }
    writer.flush()
}

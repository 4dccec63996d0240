//! Fits a table into a width.

use comfy_table::{Attribute, Color, ColumnConstraint, ContentArrangement, Width, presets};
use output::{Block, Cell, Summary, Table, Tone};

use super::wrap::{prepare, width_of};
use crate::Style;

const GAP: usize = 2;

/// The lines of a table; `None` if it does not fit without breaking a word.
pub(super) fn lines(table: &Table, width: usize, style: Style) -> Option<Vec<String>> {
    let headings = table.headings.iter();
    let headings: Vec<Cell> = headings.map(|text| Cell::new(Tone::Strong, text)).collect();
    let rows = std::iter::once(&headings).filter(|row| !row.is_empty());
    let rows: Vec<&Vec<Cell>> = rows.chain(&table.rows).collect();
    let mut grid = comfy_table::Table::new();
    grid.load_style(presets::NOTHING)
        .set_content_arrangement(ContentArrangement::Dynamic)
        .force_no_tty();
    if style == Style::Colour {
        grid.enforce_styling().style_text_only();
    }
    grid.add_rows(rows.iter().map(|row| row.iter().map(styled)));
    let widths = column_widths(&rows, width)?;
    for (column, width) in grid.column_iter_mut().zip(widths) {
        let width = Width::Fixed(u16::try_from(width + GAP).ok()?);
        column
            .set_padding((0, GAP as u16))
            .set_constraint(ColumnConstraint::Absolute(width));
    }
    Some(grid.lines().collect())
}

/// Narrows the widest column until the table fits, so that short cells stay on one line.
fn column_widths(rows: &[&Vec<Cell>], width: usize) -> Option<Vec<usize>> {
    let count = rows.iter().map(|row| row.len()).max()?;
    // Each column has its present width, and that of its longest word.
    let mut columns = vec![(1, 1); count];
    for row in rows {
        for ((present, least), cell) in columns.iter_mut().zip(*row) {
            let text = prepare(&cell.text);
            *present = width_of(&text).max(*present);
            *least = text.split(' ').map(width_of).fold(*least, usize::max);
        }
    }
    let total: usize = columns.iter().map(|(present, _)| present + GAP).sum();
    for _ in width + GAP..total {
        let narrowable = columns
            .iter_mut()
            .filter(|(present, least)| present > least);
        narrowable.max_by_key(|(present, _)| *present)?.0 -= 1;
    }
    Some(columns.into_iter().map(|(present, _)| present).collect())
}

fn styled(cell: &Cell) -> comfy_table::Cell {
    let plain = comfy_table::Cell::new(prepare(&cell.text));
    match cell.tone {
        None => plain,
        Some(Tone::Strong) => plain.add_attribute(Attribute::Bold),
        Some(Tone::Faint) => plain.add_attribute(Attribute::Dim),
        Some(Tone::Good) => plain.fg(Color::DarkGreen),
        Some(Tone::Bad) => plain.fg(Color::DarkRed),
        Some(Tone::Warning) => plain.fg(Color::DarkYellow),
    }
}

/// The form of a table that does not fit: each row is a section, with a line for each cell after the first.
pub(super) fn as_sections(table: &Table) -> Vec<Block> {
    let section = |row: &Vec<Cell>| {
        let cells = row.iter().enumerate().skip(1);
        let steps = cells
            .filter(|(_, cell)| !cell.text.is_empty())
            .map(|(index, cell)| {
                let heading = table.headings.get(index);
                Block::step(heading.map_or("", String::as_str), &cell.text)
            });
        Some(Summary::section(&row.first()?.text).with_all(steps).into())
    };
    table.rows.iter().filter_map(section).collect()
}

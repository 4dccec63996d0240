//! Draws the metadata logs as a grid, with a row for each node and a column for each offset.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::{Color, Stylize as _};
use ratatui::text::{Line, Span};
use ratatui::widgets::Paragraph;
use world::Machine;

use super::super::log_row::LogRow;
use super::super::stepper::Stepper;
use super::events::scroll_window;

const EPOCH_COLOURS: [Color; 6] = [
    Color::Cyan,
    Color::Green,
    Color::Magenta,
    Color::Yellow,
    Color::Blue,
    Color::Red,
];
/// The width of one offset: the last digit of its epoch, and a marker for the high watermark or a snapshot.
const CELL_WIDTH: usize = 2;

pub(super) fn draw(frame: &mut Frame, area: Rect, stepper: &Stepper) {
    let run = stepper.replay.sim.state(stepper.cursor);
    let machines: Vec<&Machine> = run.world().machines().collect();
    let max_rows = usize::from(area.height) - 1;
    let window = scroll_window(stepper.node_index, machines.len(), max_rows);
    let rows: Vec<LogRow> = machines[window].iter().copied().map(LogRow::new).collect();
    let heading = format!(
        "{:<5}{:>7}{:>8}{:>7}{:>12}  ",
        "log", "start", "commit", "end", "snapshot"
    );
    let capacity = (usize::from(area.width) - heading.len()) / CELL_WIDTH;
    let end = rows.iter().map(|row| row.end).max().unwrap_or(0);
    let first_offset = (end - capacity as i64).max(0);
    let offsets = first_offset..first_offset + capacity as i64;
    let mut ruler = String::new();
    for offset in offsets.clone().filter(|offset| offset % 5 == 0) {
        let column = (offset - first_offset) as usize * CELL_WIDTH;
        if column >= ruler.len() && column + offset.to_string().len() <= capacity * CELL_WIDTH {
            ruler = format!("{ruler:<column$}{offset} ");
        }
    }
    let mut lines = vec![Line::from(heading + &ruler).dim()];
    for row in &rows {
        let mut spans = vec![Span::raw(summary_columns(row))];
        for offset in offsets.clone() {
            let Some(epoch) = row.epoch(offset) else {
                spans.push(Span::raw("  "));
                continue;
            };
            let colour = EPOCH_COLOURS[epoch.unsigned_abs() as usize % EPOCH_COLOURS.len()];
            spans.push(Span::raw((epoch % 10).to_string()).fg(colour));
            spans.push(Span::raw(row.marker(offset)).bold());
        }
        lines.push(Line::from(spans));
    }
    frame.render_widget(Paragraph::new(lines), area);
}

fn summary_columns(row: &LogRow) -> String {
    let high_watermark = row
        .high_watermark
        .map_or_else(|| "-".to_owned(), |offset| offset.to_string());
    let snapshot = row.snapshots.last();
    let snapshot = snapshot.map_or_else(
        || "-".to_owned(),
        |id| format!("{}-{}", id.offset, id.epoch),
    );
    let node = row.node.to_string();
    let (start, end) = (row.start, row.end);
    format!("{node:<5}{start:>7}{high_watermark:>8}{end:>7}{snapshot:>12}  ")
}

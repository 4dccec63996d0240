//! Draws the events around the cursor, with a lane (a column of roles and epochs) for each node.

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::{Color, Style, Stylize as _};
use ratatui::text::{Line, Span};
use ratatui::widgets::Paragraph;

use super::super::stepper::Stepper;

const LANE_WIDTH: usize = 6;
const TIME_WIDTH: usize = 13;
const MIN_SUMMARY_WIDTH: usize = 30;

pub(super) fn draw(frame: &mut Frame, area: Rect, stepper: &Stepper) {
    let node_count = stepper.replay.lanes.nodes().count();
    let capacity = (usize::from(area.width) - TIME_WIDTH - MIN_SUMMARY_WIDTH) / LANE_WIDTH;
    let lanes = scroll_window(stepper.node_index, node_count, capacity);
    let rows = usize::from(area.height) - 1;
    let before: Vec<usize> = stepper.earlier_stops().take(rows - 1).collect();
    let after: Vec<usize> = stepper.later_stops().take(rows - 1).collect();
    // The current event is in the middle, unless there are few events on one side.
    let rows_above = (rows / 2)
        .max((rows - 1).saturating_sub(after.len()))
        .min(before.len());
    let mut stops: Vec<usize> = before[..rows_above].iter().rev().copied().collect();
    stops.push(stepper.cursor);
    stops.extend(after.into_iter().take(rows - 1 - rows_above));
    let mut table = vec![heading(stepper, lanes.clone())];
    table.extend(
        stops
            .iter()
            .map(|stop| row(stepper, *stop, lanes.clone(), area.width.into())),
    );
    frame.render_widget(Paragraph::new(table), area);
}

/// Returns the visible range of a list of `count` items. The range contains `selected`, and has at most `capacity` items.
pub(super) fn scroll_window(selected: usize, count: usize, capacity: usize) -> Range<usize> {
    let capacity = capacity.min(count);
    let from = selected.saturating_sub(capacity / 2).min(count - capacity);
    from..from + capacity
}

fn heading(stepper: &Stepper, lanes: Range<usize>) -> Line<'static> {
    let mut spans = vec![Span::raw(format!("{:<TIME_WIDTH$}", "  time"))];
    let nodes = stepper.replay.lanes.nodes().enumerate();
    for (index, node) in nodes.take(lanes.end).skip(lanes.start) {
        let is_selected = index == stepper.node_index;
        let text = if is_selected {
            format!("[{node}]")
        } else {
            format!(" {node}")
        };
        let span = Span::raw(format!("{text:<LANE_WIDTH$}"));
        spans.push(if is_selected { span.bold() } else { span });
    }
    Line::from(spans)
}

/// The row of one stop, a point at which the debugger can pause. `lanes` is the range of node indexes that fit on the screen.
fn row(stepper: &Stepper, stop: usize, lanes: Range<usize>, width: usize) -> Line<'static> {
    let replay = &stepper.replay;
    let (node, text) = replay.headline(stop);
    let marker = if stop == stepper.cursor { '>' } else { ' ' };
    let time = replay.stops()[stop].at;
    let label = format!("{marker} {time}");
    let mut spans = vec![Span::raw(format!("{label:<TIME_WIDTH$}"))];
    let nodes = replay.lanes.nodes().enumerate();
    for (index, id) in nodes.take(lanes.end).skip(lanes.start) {
        let state = replay.lanes.state_after(index, stop).to_string();
        let dot = if node == Some(id) { '•' } else { ' ' };
        let cell = format!("{dot}{state}");
        spans.push(Span::styled(format!("{cell:<LANE_WIDTH$}"), colour(&state)));
    }
    let room = width.saturating_sub(TIME_WIDTH + lanes.len() * LANE_WIDTH);
    let text = Span::raw(shortened(text, room));
    spans.push(if replay.has_violation(stop) {
        text.red().bold()
    } else {
        text
    });
    let line = Line::from(spans);
    if stop == stepper.cursor {
        line.reversed()
    } else {
        line
    }
}

/// Marks a cut, so that half an offset is not read as a whole one. The panel below has the full text.
fn shortened(text: String, width: usize) -> String {
    if text.chars().count() <= width {
        return text;
    }
    text.chars()
        .take(width.saturating_sub(1))
        .chain(['…'])
        .collect()
}

fn colour(node_state: &str) -> Style {
    match node_state.chars().next() {
        Some('L') => Style::new().fg(Color::Green).bold(),
        Some('F') => Style::new(),
        Some('-') => Style::new().dim(),
        _ => Style::new().fg(Color::Yellow),
    }
}

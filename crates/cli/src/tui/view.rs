//! Draws the debugger: the event list with a column (lane) for each node, the grid of the logs, and the changes of the current event.

mod events;
mod logs;

use ratatui::Frame;
use ratatui::layout::Constraint::{Fill, Length};
use ratatui::layout::{Layout, Rect};
use ratatui::style::Stylize as _;
use ratatui::text::Line;
use ratatui::widgets::{Clear, Paragraph, Wrap};
use tui_input::Input;

use super::changes;
use super::stepper::{Mode, Prompt, Stepper};

const MIN_COLUMNS_AND_ROWS: (u16, u16) = (60, 16);

pub(super) fn draw(frame: &mut Frame, stepper: &Stepper) {
    let area = frame.area();
    let (columns, rows) = MIN_COLUMNS_AND_ROWS;
    if area.width < columns || area.height < rows {
        let (width, height) = (area.width, area.height);
        let text =
            format!("This needs {columns}x{rows} characters; the terminal has {width}x{height}.");
        frame.render_widget(Paragraph::new(text).wrap(Wrap::default()), area);
        return;
    }
    let has_prompt = matches!(stepper.mode, Mode::Prompt(..));
    let error = Some(&stepper.message).filter(|message| has_prompt && !message.is_empty());
    let error = wrap_lines(error.into_iter(), area.width);
    let [header, body, footer] = split_rows(area, [1, 0, 1 + u16::from(!error.is_empty())]);
    draw_header(frame, header, stepper);
    match &stepper.mode {
        Mode::Main | Mode::Prompt(..) => draw_main_view(frame, body, stepper),
        Mode::Pager {
            title,
            lines,
            scroll,
        } => {
            let [top, rest] = split_rows(body, [1, 0]);
            frame.render_widget(title_bar(title, top.width), top);
            let lines = wrap_lines(lines.iter().skip(*scroll), rest.width);
            frame.render_widget(Paragraph::new(lines), rest);
        }
        Mode::Source { line } => draw_source(frame, body, stepper, *line),
    }
    // Draw a long error over the body instead of shrinking the body, which needs a minimum height.
    let height = error.len().min(usize::from(body.height)) as u16;
    let error_area = Rect::new(area.x, area.bottom() - 1 - height, area.width, height);
    frame.render_widget(Clear, error_area);
    frame.render_widget(Paragraph::new(error).bold(), error_area);
    draw_footer(frame, footer, stepper);
}

/// Splits an area into parts with these heights, from top to bottom. A part with height 0 fills the remaining space.
fn split_rows<const N: usize>(area: Rect, heights: [u16; N]) -> [Rect; N] {
    let constraint = |height| match height {
        0 => Fill(1),
        height => Length(height),
    };
    Layout::vertical(heights.map(constraint)).areas(area)
}

fn title_bar(title: &str, width: u16) -> Line<'static> {
    let title = format!("── {title} ");
    let rest = usize::from(width).saturating_sub(title.chars().count());
    Line::from(title + &"─".repeat(rest)).dim()
}

fn draw_header(frame: &mut Frame, area: Rect, stepper: &Stepper) {
    let (replay, cursor) = (&stepper.replay, stepper.cursor);
    let number = stepper.earlier_stops().count() + 1;
    let count = number + stepper.later_stops().count();
    let right = format!(" event {number} of {count} ");
    let command = replay.command_text(cursor);
    let line_number = replay.line_index(cursor) + 1;
    let left = format!(" {}:{line_number}  {command}", stepper.name);
    frame.render_widget(Line::from(left).reversed(), area);
    let width = (right.chars().count() as u16).min(area.width);
    let [_, right_area] = Layout::horizontal([Fill(1), Length(width)]).areas(area);
    frame.render_widget(Line::from(right).reversed().bold(), right_area);
}

fn draw_main_view(frame: &mut Frame, area: Rect, stepper: &Stepper) {
    let node_count = stepper.replay.lanes.nodes().count();
    let log_rows = node_count.min(usize::from(area.height / 5)) as u16;
    let rest = area.height - (log_rows + 1);
    let [top, middle, bottom] = split_rows(area, [rest / 2 + rest % 2, log_rows + 1, 0]);
    events::draw(frame, top, stepper);
    logs::draw(frame, middle, stepper);
    let [title, bottom] = split_rows(bottom, [1, 0]);
    let time = stepper.replay.stops()[stepper.cursor].at;
    frame.render_widget(title_bar(&format!("at {time}"), title.width), title);
    let lines = changes::detail_lines(&stepper.replay, stepper.cursor);
    let mut lines = wrap_lines(lines.iter(), bottom.width);
    let capacity = usize::from(bottom.height);
    if lines.len() > capacity {
        let hidden_count = lines.len() - (capacity - 1);
        lines.truncate(capacity - 1);
        lines.push(Line::from(format!(" … {hidden_count} more lines: press Enter")).bold());
    }
    frame.render_widget(Paragraph::new(lines), bottom);
}

/// Breaks long lines between words. Short lines keep their spacing.
fn wrap_lines<'a>(lines: impl Iterator<Item = &'a String>, width: u16) -> Vec<Line<'static>> {
    let options = textwrap::Options::new(usize::from(width) - 1)
        .word_splitter(textwrap::WordSplitter::NoHyphenation);
    let parts = lines.flat_map(|line| textwrap::wrap(line, &options));
    parts.map(|part| Line::from(format!(" {part}"))).collect()
}

fn draw_source(frame: &mut Frame, area: Rect, stepper: &Stepper, selected: usize) {
    let [top, rest] = split_rows(area, [1, 0]);
    frame.render_widget(title_bar("The scenario", top.width), top);
    let text = stepper.replay.redact(&stepper.replay.text);
    let capacity = usize::from(rest.height);
    let first_line = selected.saturating_sub(capacity / 2);
    let current = stepper.replay.line_index(stepper.cursor);
    let lines = text
        .lines()
        .enumerate()
        .skip(first_line)
        .take(capacity)
        .map(|(index, line)| {
            let marker = if index == current { '>' } else { ' ' };
            let line = Line::from(format!("{marker}{:>4}  {line}", index + 1));
            if index == selected {
                line.reversed()
            } else {
                line
            }
        });
    frame.render_widget(Paragraph::new(lines.collect::<Vec<_>>()), rest);
}

fn draw_footer(frame: &mut Frame, area: Rect, stepper: &Stepper) {
    let keys = match &stepper.mode {
        Mode::Main => " ? keys  q quit",
        Mode::Pager { .. } => " ↑ ↓ scroll  Esc back",
        Mode::Source { .. } => " Enter goes to this line  e edits it  Esc back",
        Mode::Prompt(prompt, input) => {
            let [_, last_row] = split_rows(area, [0, 1]);
            return draw_prompt(frame, last_row, *prompt, input);
        }
    };
    let text = match (stepper.message.as_str(), stepper.repeat_count) {
        ("", 0) => keys.to_owned(),
        ("", times) => format!(" {times}"),
        (message, _) => format!(" {message}"),
    };
    frame.render_widget(Line::from(text).bold(), area);
}

fn draw_prompt(frame: &mut Frame, area: Rect, prompt: Prompt, input: &Input) {
    let label = match prompt {
        Prompt::Command => " command: ",
        Prompt::Line(_) => " line: ",
        Prompt::Condition => " run until: ",
        Prompt::File => " new file: ",
    };
    let indent = label.len() as u16;
    let [_, input_area] = Layout::horizontal([Length(indent), Fill(1)]).areas(area);
    let scroll_offset = input.visual_scroll(usize::from(input_area.width) - 1);
    frame.render_widget(Line::from(label).bold(), area);
    let text = Paragraph::new(input.value()).scroll((0, scroll_offset as u16));
    frame.render_widget(text, input_area);
    let column = input.visual_cursor().saturating_sub(scroll_offset) as u16;
    frame.set_cursor_position((input_area.x + column, input_area.y));
}

//! Describes a stop, a point at which the debugger can pause: its command, events, output and state changes.

use std::collections::BTreeSet;

use engine::describe::escape_unprintable;
use engine::observer::JournalEvent;
use engine::playback::inspect;
use engine::run::Run;
use records::NodeId;
use scenario::action::Nodes;
use scenario::command::Command;
use scenario::verbs::inspection::Inspection;

use super::replay::Replay;

/// The lines of the detail panel. Here and below, `stop` is an index into [`Replay::stops`].
pub(super) fn detail_lines(replay: &Replay, stop: usize) -> Vec<String> {
    // The result and the violations come first, because the panel may be too small for the rest.
    let mut lines = Vec::new();
    if stop + 1 == replay.stops().len() {
        let verdict = format!("Result: {}", replay.judgement);
        lines.extend(
            verdict
                .lines()
                .map(|line| escape_unprintable(line).into_owned()),
        );
    }
    let (violations, events): (Vec<_>, Vec<_>) = replay
        .entries(stop)
        .iter()
        .partition(|entry| matches!(entry.what, JournalEvent::Violation(_)));
    lines.extend(violations.iter().map(|entry| replay.describe(entry)));
    if replay.begins_command(stop) {
        lines.extend(preceding_comments(replay, stop));
        lines.push(format!("> {}", replay.command_text(stop)));
    }
    lines.extend(events.iter().map(|entry| replay.describe(entry)));
    lines.extend(added_state_lines(replay, stop));
    // Omit the output of a command that advances time, because it only repeats the events.
    let advances_time = matches!(replay.statement(stop).command.value, Command::Timing(_));
    if replay.ends_command(stop) && !advances_time {
        let printed = &replay.outcome.printed[replay.stops()[stop].statement];
        lines.extend(printed.iter().map(|line| format!("| {line}")));
    }
    lines
}

/// Returns the scenario comments between the previous stop and `stop` as paragraphs. A `Source:` line starts a new paragraph.
fn preceding_comments(replay: &Replay, stop: usize) -> Vec<String> {
    let first_line = stop
        .checked_sub(1)
        .map_or(0, |previous| replay.line_index(previous) + 1);
    let mut paragraphs: Vec<String> = Vec::new();
    let mut follows_comment = false;
    let command_line = replay.line_index(stop);
    for line in replay.text.lines().take(command_line).skip(first_line) {
        let line = replay.redact(line);
        let comment = line.trim_start().strip_prefix('#').map(str::trim);
        match (comment, paragraphs.last_mut()) {
            (Some(comment), Some(last)) if follows_comment && !comment.starts_with("Source:") => {
                last.push(' ');
                last.push_str(comment);
            }
            (Some(comment), _) => paragraphs.push(comment.to_owned()),
            (None, _) => {}
        }
        follows_comment = comment.is_some();
    }
    paragraphs
}

/// Returns the lines of the metadata image and of the file listing that are new at `stop`, for each node involved.
fn added_state_lines(replay: &Replay, stop: usize) -> Vec<String> {
    let Some(before) = replay.state_before(stop) else {
        return Vec::new();
    };
    let after = replay.sim.state(stop);
    let entries = replay.entries(stop).iter();
    let nodes: BTreeSet<NodeId> = entries.filter_map(|entry| entry.node).collect();
    let mut lines = Vec::new();
    for node in nodes {
        for query in [Inspection::Image, Inspection::Files] {
            let old_lines = query_output(&before, &query(Nodes::single(node)));
            let new_lines = query_output(&after, &query(Nodes::single(node))).into_iter();
            let added_lines = new_lines.filter(|line| !old_lines.contains(line));
            lines.extend(added_lines.map(|line| format!("+ node {node}: {line}")));
        }
    }
    lines
}

/// The output of a query command, with runs of whitespace collapsed so that lines can be compared.
fn query_output(run: &Run, query: &Inspection) -> Vec<String> {
    let lines = inspect(run, query).into_iter();
    lines
        .map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "))
        .collect()
}

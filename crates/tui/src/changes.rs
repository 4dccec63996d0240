//! Describes a stop, a point at which the debugger can pause: its command, events, output and state changes.

use engine::playback::look;
use engine::run::Run;
use records::NodeId;
use scenario::action::Nodes;
use scenario::command::Command;
use scenario::verbs::looking::Looking;

use super::play::Play;

/// All lines about a stop.
pub(super) fn lines(play: &Play, stop: usize) -> Vec<String> {
    let mut lines = Vec::new();
    if play.begins_command(stop) {
        lines.extend(preceding_comments(play, stop));
        let command = play.statement(stop).command.value.to_string();
        lines.push(format!("> {}", play.shown(&command)));
    }
    lines.extend(play.entries(stop).iter().map(|entry| play.describe(entry)));
    lines.extend(differences(play, stop));
    // The output of a waiting command only repeats its events.
    let takes_time = matches!(play.statement(stop).command.value, Command::Timing(_));
    if play.ends_command(stop) && !takes_time {
        let printed = &play.history.outcome().printed[play.stops()[stop].statement];
        lines.extend(printed.iter().map(|line| format!("| {line}")));
    }
    if stop + 1 == play.stops().len() {
        let verdict = format!("The run has {}", play.judgement);
        lines.extend(
            verdict
                .lines()
                .map(|line| engine::describe::visible(line).into_owned()),
        );
    }
    lines
}

/// The comments between the previous command with a stop and this command. Lines of the same comment are one paragraph.
fn preceding_comments(play: &Play, stop: usize) -> Vec<String> {
    let from = stop
        .checked_sub(1)
        .map_or(0, |before| play.line(before) + 1);
    let mut paragraphs: Vec<String> = Vec::new();
    let mut continues = false;
    for line in play.text.lines().take(play.line(stop)).skip(from) {
        let line = play.shown(line);
        let comment = line.trim_start().strip_prefix('#').map(str::trim);
        match (comment, paragraphs.last_mut()) {
            (Some(comment), Some(last)) if continues && !comment.starts_with("Source:") => {
                last.push(' ');
                last.push_str(comment);
            }
            (Some(comment), _) => paragraphs.push(comment.to_owned()),
            (None, _) => {}
        }
        continues = comment.is_some();
    }
    paragraphs
}

/// The new lines of the metadata image and of the files, for each node of the stop.
fn differences(play: &Play, stop: usize) -> Vec<String> {
    let Some(before) = play.state_before(stop) else {
        return Vec::new();
    };
    let after = play.history.state(stop);
    let mut nodes: Vec<NodeId> = play
        .entries(stop)
        .iter()
        .filter_map(|entry| entry.node)
        .collect();
    nodes.sort_unstable();
    nodes.dedup();
    let mut lines = Vec::new();
    for node in nodes {
        for show in [Looking::Image, Looking::Files] {
            let old_lines = query_output(&before, &show(Nodes::one(node)));
            let new = query_output(&after, &show(Nodes::one(node))).into_iter();
            let new = new.filter(|line| !old_lines.contains(line));
            lines.extend(new.map(|line| format!("+ node {node}: {line}")));
        }
    }
    lines
}

/// The output of a query command, with runs of whitespace collapsed so that lines can be compared.
fn query_output(run: &Run, query: &Looking) -> Vec<String> {
    let lines = look(run, query).into_iter();
    lines
        .map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "))
        .collect()
}

//! Renders the instructions of a procedure as blocks that can be pasted into a POSIX shell.
//!
//! A block stops at its first error, and ends before a wait, a transfer or the stop of a running node. The next one runs only after the
//! operator has set `DONE` to its number, so pasting everything at once cannot skip a wait.

use engine::describe::{self, escape_unprintable};
use rehearse::recovery::{Action, Instruction};
use terminal::console::Tone;

use crate::command::rehearse::summary::{SummaryLine, line};

const WHERE_TO_RUN: &str = "# Paste each block on the named node's host, as Kafka's user, in a folder on persistent storage outside the log directories.";

fn is_wait(step: &Instruction) -> bool {
    matches!(step.action, Action::Wait | Action::Transfer) || step.stops_running_node
}

/// Everything but the commands is a comment.
pub(super) fn script_lines(instructions: &[Instruction]) -> Vec<SummaryLine> {
    let mut lines = vec![line(Tone::Faint, WHERE_TO_RUN)];
    // An earlier procedure may have left the variable set.
    lines.push(line(Tone::Strong, "unset DONE"));
    let (mut rest, mut wait_count) = (instructions, 0);
    while let Some(first) = rest.iter().position(|step| step.shell.is_some()) {
        let (manual, block) = rest.split_at(first);
        let before_wait = block.iter().take_while(|step| !is_wait(step));
        let commands = before_wait
            .enumerate()
            .filter(|(_, step)| step.shell.is_some());
        let (block, later) = block.split_at(commands.last().map_or(1, |(index, _)| index + 1));
        lines.extend(commented(manual));
        let follows_wait = manual.iter().any(is_wait);
        wait_count += usize::from(follows_wait);
        if follows_wait {
            lines.push(line(
                Tone::Warning,
                format!("# only then type DONE={wait_count}, and paste the next block"),
            ));
        }
        lines.push(line(Tone::Strong, "(set -e"));
        if follows_wait {
            let guard = format!(
                r#"[ "${{DONE-}}" = {wait_count} ] || {{ echo "first do the steps before DONE={wait_count}" >&2; exit 1; }}"#
            );
            lines.push(line(Tone::Strong, guard));
        }
        let by_host: Vec<_> = block.chunk_by(|a, b| a.node == b.node).collect();
        for part in &by_host {
            // The operator can then paste the part of one host alone.
            let is_nested = by_host.len() > 1 && part.iter().any(|step| step.shell.is_some());
            lines.extend(is_nested.then(|| line(Tone::Strong, "(set -e")));
            lines.extend(commented(part));
            lines.extend(is_nested.then(|| line(Tone::Strong, ")")));
        }
        lines.push(line(Tone::Strong, ")"));
        rest = later;
    }
    lines.extend(commented(rest));
    lines
}

fn commented(instructions: &[Instruction]) -> Vec<SummaryLine> {
    let share_comment = |a: &Instruction, b: &Instruction| {
        a.text == b.text && (a.node == b.node || a.shell.is_none())
    };
    let mut lines = Vec::new();
    for group in instructions.chunk_by(share_comment) {
        let mut nodes: Vec<_> = group.iter().filter_map(|step| step.node).collect();
        nodes.dedup();
        let location = nodes
            .first()
            .map(|_| format!("on {}: ", describe::nodes(&nodes)));
        let text = escape_unprintable(&group[0].text);
        lines.push(line(
            Tone::Faint,
            format!("# {}{text}", location.unwrap_or_default()),
        ));
        for shell in group.iter().filter_map(|step| step.shell.as_ref()) {
            // `set -e` overlooks a failure before `&&`, but not that of a subshell.
            let shell = if shell.contains("&&") {
                &format!("({shell})")
            } else {
                shell
            };
            lines.push(line(Tone::Strong, escape_unprintable(shell)));
        }
    }
    lines
}

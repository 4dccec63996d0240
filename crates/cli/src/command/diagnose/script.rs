//! Renders the instructions of a procedure as blocks that can be pasted into a POSIX shell.
//!
//! A block is for one node. It begins with a check of the host, and stops at its first error. A stage has at most one block for each node,
//! so no edit can follow a failed backup. The blocks of the next stage run only after the operator has set `DONE` to its number, so pasting
//! everything at once cannot skip a wait.

use std::collections::BTreeSet;

use engine::describe;
use output::{Block, Tone};
use rehearse::recovery::{Action, Diagnosis, Instruction, Procedure};

type Line = (Option<Tone>, String);

const WHERE_TO_RUN: &str = "# Paste the next command on every host, and each block on the named node's host, as Kafka's user,";
const IN_ANY_FOLDER: &str = "in a folder on persistent storage outside the log directories.";
const IN_WORKING_DIRECTORY: &str = "in the folder from which its relative paths start: Kafka's working directory, or that of a container's mounts.";
const TOOLS_ON_PATH: &str = "# Kafka's bin folder must be on the PATH.";
const AFTER_A_FAILURE: &str = "# If a block fails after its backup, keep the backup folder: it can hold the only copy of a file. Fix the cause, then paste \"(set -e\" and the rest of the block from the failed command on.";
const UNKNOWN_CLUSTER: &str = "# The cluster id is unknown, so this block would also run on a node with the same id in another cluster. Check the host yourself.";

fn line(tone: Tone, text: impl Into<String>) -> Line {
    (Some(tone), text.into())
}

pub(super) fn title(procedure: &Procedure) -> String {
    match &procedure.only_if {
        Some(condition) => format!("only if {condition}: {}", procedure.title),
        None => procedure.title.clone(),
    }
}

/// The commands of a procedure, after its result, its assumptions and its warnings as comments.
pub(super) fn of_procedure(diagnosis: &Diagnosis, procedure: &Procedure) -> Block {
    let assumptions = diagnosis.verdict.assumptions();
    let comments = [title(procedure), procedure.outcome()]
        .into_iter()
        .chain(assumptions.map(|assumption| format!("It is assumed that {assumption}.")))
        .chain(procedure.warnings());
    let settings = rehearse::ClientSettings::of(diagnosis.verdict.plan);
    let comments = comments.map(|mut text| {
        settings.add_to(&mut text);
        line(Tone::Warning, format!("# {text}"))
    });
    Block::Lines(comments.chain(script_lines(&procedure.commands)).collect())
}

pub(super) fn of_backup(diagnosis: &Diagnosis) -> Block {
    Block::Lines(script_lines(&diagnosis.backup))
}

/// Kafka's tools that the instructions call.
fn tools(steps: &[Instruction]) -> BTreeSet<&'static str> {
    steps.iter().filter_map(|step| step.tool).collect()
}

fn header(steps: &[Instruction]) -> Vec<Line> {
    let is_relative = steps.iter().any(|step| step.relative_directory.is_some());
    let folder = if is_relative {
        IN_WORKING_DIRECTORY
    } else {
        IN_ANY_FOLDER
    };
    let mut lines = vec![line(Tone::Faint, format!("{WHERE_TO_RUN} {folder}"))];
    if !tools(steps).is_empty() {
        lines.push(line(Tone::Faint, TOOLS_ON_PATH));
    }
    let settings = steps
        .iter()
        .filter_map(|step| Some((step.client_settings?, step.node?)));
    for (variable, node) in settings.collect::<BTreeSet<_>>() {
        let text = format!(
            "# A listener is secured: on the host of node {node}, first set {variable} to the file with your client settings for it."
        );
        lines.push(line(Tone::Warning, text));
    }
    if steps
        .iter()
        .any(|step| step.action == Action::Edit && has_command(step))
    {
        lines.push(line(Tone::Faint, AFTER_A_FAILURE));
    }
    lines
}

fn is_wait(step: &Instruction) -> bool {
    matches!(step.action, Action::Wait | Action::Transfer) || step.stops_running_node
}

fn has_command(step: &Instruction) -> bool {
    step.shell.is_some()
}

/// Everything but the commands is a comment.
fn script_lines(instructions: &[Instruction]) -> Vec<Line> {
    let mut lines = header(instructions);
    // An earlier procedure may have left the variable set.
    lines.push(line(Tone::Strong, "unset DONE"));
    let (mut rest, mut done) = (instructions, 0);
    while let Some(first) = rest.iter().position(has_command) {
        let is_first_stage = rest.len() == instructions.len();
        let (manual, commands) = rest.split_at(first);
        let (stage, later) = commands.split_at(stage_length(commands));
        lines.extend(commented(manual));
        done += usize::from(!is_first_stage || manual.iter().any(is_wait));
        let mut stage = stage.to_vec();
        while let Some(node) = stage.first().map(|step| step.node) {
            let of_node: Vec<_> = stage.extract_if(.., |step| step.node == node).collect();
            let on_host = instructions.iter().filter(|step| step.node == node);
            let settings = on_host.filter_map(|step| step.client_settings).collect();
            lines.extend(block(&of_node, done, &settings));
        }
        rest = later;
    }
    lines.extend(commented(rest));
    lines
}

/// How many instructions, from the command at the start to another command, need no order between their nodes. That holds for the files
/// of stopped nodes, but not for requests to the cluster.
fn stage_length(steps: &[Instruction]) -> usize {
    let is_request = |step: &Instruction| step.action == Action::Admin;
    let is_in_stage = |step: &&Instruction| {
        let is_ordered = is_request(step) || is_request(&steps[0]);
        !is_wait(step)
            && step.action != Action::Start
            && (!is_ordered || step.node == steps[0].node)
    };
    let stage = &steps[..steps.iter().take_while(is_in_stage).count()];
    stage.iter().rposition(has_command).unwrap_or(0) + 1
}

/// The instructions of one node. Unless `done` is 0, the commands run only if `DONE` has that value. `settings` has the variables
/// that any block of this node needs, so that the first change on a host is not made without them.
fn block(steps: &[Instruction], done: usize, settings: &BTreeSet<&str>) -> Vec<Line> {
    let first = steps.iter().position(has_command);
    let (Some(first), Some(last)) = (first, steps.iter().rposition(has_command)) else {
        return commented(steps);
    };
    let mut lines = commented(&steps[..first]);
    if steps[first].host_check_omits_cluster_id {
        lines.push(line(Tone::Warning, UNKNOWN_CLUSTER));
    }
    if done > 0 {
        let hint = format!("# only then type DONE={done}, and paste the next block");
        lines.push(line(Tone::Warning, hint));
    }
    if let Some(node) = steps[first].node {
        let dir = steps[first].relative_directory.as_deref();
        let folder = dir
            .map_or_default(|dir| format!(", in the folder from which {dir} is its log directory"));
        lines.push(line(
            Tone::Strong,
            format!("# on the host of node {node}{folder}:"),
        ));
    }
    lines.push(line(Tone::Strong, "(set -e"));
    if let Some(check) = &steps[first].host_check {
        let check = format!("{check} || exit");
        lines.push(line(Tone::Faint, check));
    }
    if done > 0 {
        let check = format!(
            r#"[ "${{DONE-}}" = {done} ] || {{ echo "first do the steps before DONE={done}" >&2; exit 1; }}"#
        );
        lines.push(line(Tone::Strong, check));
    }
    for tool in tools(steps) {
        let check = format!(
            r#"command -v {tool} >/dev/null || {{ echo "nothing was changed: {tool} is not on the PATH" >&2; exit 1; }}"#
        );
        lines.push(line(Tone::Faint, check));
    }
    for variable in settings {
        let check = format!(
            r#"[ -r "${{{variable}:?nothing was changed: set it to the file with your client settings}}" ] || {{ echo "nothing was changed: cannot read the file in {variable}" >&2; exit 1; }}"#
        );
        lines.push(line(Tone::Faint, check));
    }
    lines.extend(commented(&steps[first..=last]));
    lines.push(line(Tone::Strong, ")"));
    lines.extend(commented(&steps[last + 1..]));
    lines
}

fn commented(instructions: &[Instruction]) -> Vec<Line> {
    let share_comment = |a: &Instruction, b: &Instruction| {
        a.text == b.text && (a.node == b.node || a.shell.is_none())
    };
    let mut lines = Vec::new();
    for group in instructions.chunk_by(share_comment) {
        let mut nodes: Vec<_> = group.iter().filter_map(|step| step.node).collect();
        nodes.dedup();
        let comment = match nodes.as_slice() {
            [] => format!("# {}", group[0].text),
            nodes => format!("# on {}: {}", describe::nodes(nodes), group[0].text),
        };
        lines.push(line(Tone::Faint, comment));
        for shell in group.iter().filter_map(|step| step.shell.as_ref()) {
            // `set -e` overlooks a failure before `&&`, but not that of a subshell.
            let shell = if shell.contains("&&") {
                &format!("({shell})")
            } else {
                shell
            };
            lines.push(line(Tone::Strong, shell.as_str()));
        }
    }
    lines
}

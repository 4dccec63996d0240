//! Describes which changed lines of a Kafka build the seeds have executed.

use std::collections::BTreeSet;

use campaign::{ChangedLine, Executed, Summary};
use engine::describe::counted;
use itertools::join;
use output::Block;
use serde_json::{Value, json};

use super::arguments::ExploreArgs;

/// Without `--verbose`, a list ends after this many entries.
const MAX_LISTED: usize = 10;

/// Says how much of the patch the seeds have executed, and how many ran differently; `None` if nothing was compared.
pub(super) fn overview(args: &ExploreArgs, summary: &Summary) -> Option<Block> {
    if args.baseline.is_none() || summary.seed_count() == 0 {
        return None;
    }
    let changes = &summary.changed_lines;
    let (executed, total) = (
        changes.count(Executed::Yes),
        counted(changes.lines.len() as u64, "changed line"),
    );
    let mut text = match changes.count(Executed::Partly) {
        _ if changes.seeds == 0 => "The changed lines were not measured".to_owned(),
        _ if changes.lines.is_empty() => "The patch changes no line".to_owned(),
        0 => format!("The seeds executed {executed} of {total}"),
        partly => format!("The seeds executed {executed} of {total}, and {partly} more in part"),
    };
    if let count @ 1.. = changes.unmeasured.len() as u64 {
        text = format!("{text}; {} not measured", counted(count, "other change"));
    }
    let differences = super::differences::overview(summary);
    Some(Block::text(format!("{text}. {differences}.")))
}

/// A list below a heading. Its end needs `--verbose`.
fn listed(heading: &str, entries: impl IntoIterator<Item: Into<String>>) -> Block {
    let mut entries = entries.into_iter().map(Block::text);
    let section = output::Summary::section(heading).with_all(entries.by_ref().take(MAX_LISTED));
    section.with(Block::details("more changes", entries)).into()
}

/// Names a method as a signature does, such as `QuorumController$Builder.build`.
fn short_name(class: &str, method: &str) -> String {
    format!("{}.{method}", class.rsplit('.').next().unwrap_or(class))
}

/// Describes lines of one method, such as `Formatter.run, lines 12, 14; removed: line 20 of the baseline`.
fn describe(lines: &[&ChangedLine]) -> String {
    let numbers = |is_removed: bool| {
        let lines = lines.iter().filter(|line| line.is_removed == is_removed);
        let numbers: Vec<_> = lines.map(|line| line.line).collect();
        match numbers[..] {
            [] => None,
            [None, ..] => Some("code without line numbers".to_owned()),
            [Some(number)] => Some(format!("line {number}")),
            _ => Some(format!("lines {}", join(numbers.iter().flatten(), ", "))),
        }
    };
    let removed = numbers(true).map(|numbers| format!("the removal at {numbers} of the baseline"));
    let method = short_name(&lines[0].class, &lines[0].method);
    let has_idle_guard = lines.iter().any(|line| line.is_idle_guard());
    let guard = has_idle_guard.then(|| "a removed guard's condition never held".to_owned());
    let parts = numbers(false).into_iter().chain(removed).chain(guard);
    format!("{method}, {}", join(parts, "; "))
}

/// Lists the changed lines by method, beginning with those that were not executed.
pub(super) fn blocks(summary: &Summary) -> Vec<Block> {
    let changes = &summary.changed_lines;
    let has_several_builds = changes.lines.iter().any(|line| line.build > 0);
    let mut blocks = Vec::new();
    for (executed, heading) in [
        (Executed::No, "Changed, and not executed"),
        (Executed::Partly, "Changed, and only partly executed"),
        (Executed::Yes, "Changed, and executed"),
    ] {
        let method = |line: &ChangedLine| (line.build, line.class.clone(), line.method.clone());
        let mut selected = Vec::from_iter(&changes.lines);
        selected.retain(|line| line.executed() == executed);
        selected.sort_by_cached_key(|line| method(line));
        let entries = selected
            .chunk_by(|a, b| method(a) == method(b))
            .map(|lines| {
                let build = has_several_builds.then(|| format!("build {}: ", lines[0].build + 1));
                build.unwrap_or_default() + &describe(lines)
            });
        blocks.push(listed(heading, entries));
    }
    blocks.push(listed("Changed, and not measured", &changes.unmeasured));
    if changes.seeds == 0 {
        blocks.push(listed(
            "Changed, and not loaded",
            super::comparison::unloaded_classes(summary),
        ));
    }
    if changes.seeds < summary.seed_count() {
        let seeds = counted(summary.seed_count() - changes.seeds, "seed");
        let reason = join(&changes.problems, "; ");
        blocks.push(Block::warning(format!(
            "changed lines were not measured in {seeds}: {reason}"
        )));
    }
    blocks
}

/// The changed methods that one scenario executes, by their full names, such as `kafka.Outer$Inner.run`.
pub(super) type ExecutedMethods = BTreeSet<String>;

impl ExploreArgs {
    /// Names the changed methods that the scenario of a failure executes, if they are known.
    pub(super) fn patch_step(&self, methods: Option<&ExecutedMethods>) -> Option<Block> {
        let methods = methods?;
        let limit = if self.is_verbose() {
            methods.len()
        } else {
            MAX_LISTED
        };
        let mut names: Vec<_> = methods
            .iter()
            .take(limit)
            .filter_map(|name| name.rsplit_once('.'))
            .map(|(class, method)| short_name(class, method))
            .collect();
        if let more @ 1.. = methods.len().saturating_sub(limit) {
            names.push(format!("and {more} more"));
        }
        let text = if names.is_empty() {
            "Its scenario executes no changed line.".to_owned()
        } else {
            format!("Its scenario executes changes in {}.", names.join(", "))
        };
        Some(Block::step("patch", text))
    }
}

pub(super) fn document(summary: &Summary) -> Value {
    let changes = &summary.changed_lines;
    // A count is `null` if no seed was measured, so that a pipeline cannot take that for zero.
    let count = |executed| (changes.seeds > 0).then(|| changes.count(executed));
    let lines = changes.lines.iter().map(|line| {
        json!({
            "build": line.build + 1,
            "class": line.class,
            "method": line.method,
            "file": line.file,
            "line": line.line,
            "removed": line.is_removed,
            "guard": line.guard_places > 0,
            "executed": line.executed(),
        })
    });
    json!({
        "measured_seeds": changes.seeds,
        "not_executed": count(Executed::No),
        "partly_executed": count(Executed::Partly),
        "lines": lines.collect::<Value>(),
        "not_measured": changes.unmeasured,
        "problems": changes.problems,
    })
}

//! Formats which changed lines of a Kafka build the seeds have executed.

use std::collections::BTreeSet;

use campaign::{ChangedLine, Executed, Summary};
use engine::describe::{counted, escape_unprintable};
use serde::Serialize;

use super::arguments::ExploreArgs;
use crate::output::join;

/// Without `--verbose`, a list ends after this many entries.
const MAX_LISTED: usize = 10;

/// The end of the first line; empty without a baseline.
pub(super) fn suffix(args: &ExploreArgs, summary: &Summary) -> String {
    headline(args, summary).map_or(String::new(), |text| format!("; {text}"))
}

/// Counts the lines that were not executed, and the seeds that ran differently; `None` if nothing was compared.
pub(super) fn headline(args: &ExploreArgs, summary: &Summary) -> Option<String> {
    if args.baseline.is_none() || summary.seed_count() == 0 {
        return None;
    }
    let changes = &summary.changed_lines;
    let total = counted(changes.lines.len() as u64, "changed line");
    let mut parts = match (changes.count(Executed::No), changes.count(Executed::Partly)) {
        _ if changes.seeds == 0 => vec!["changed lines not measured".to_owned()],
        _ if changes.lines.is_empty() => vec!["no changed line".to_owned()],
        (missed, 0) => vec![format!("{missed} of {total} not executed")],
        (missed, partly) => vec![format!(
            "{missed} of {total} not executed, {partly} only partly"
        )],
    };
    if let count @ 1.. = changes.unmeasured.len() as u64 {
        parts.push(format!("{} not measured", counted(count, "other change")));
    }
    let diverged = match (summary.diverged, summary.compared_seed_count()) {
        (_, 0) => "no seed was compared".to_owned(),
        (count, compared) if compared < summary.seed_count() => {
            let compared = counted(compared, "compared seed");
            format!("{count} of {compared} ran differently")
        }
        (0, _) => "no seed ran differently".to_owned(),
        (count, _) => format!("{} ran differently", counted(count, "seed")),
    };
    Some(format!("{}; {diverged}", parts.join(", ")))
}

/// Indents the entries of a list, and shortens it unless `--verbose` is given.
pub(super) fn listed(args: &ExploreArgs, entries: Vec<String>) -> Vec<String> {
    let limit = if args.verbose {
        entries.len()
    } else {
        MAX_LISTED
    };
    let more = entries.len().saturating_sub(limit);
    let lines = entries
        .into_iter()
        .take(limit)
        .map(|entry| format!("  {}", escape_unprintable(&entry)));
    lines
        .chain((more > 0).then(|| format!("  and {more} more, which --verbose lists")))
        .collect()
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
    format!(
        "{method}, {}",
        join(numbers(false).into_iter().chain(removed), "; ")
    )
}

/// Lists the changed lines by method, beginning with those that were not executed.
pub(super) fn lines(args: &ExploreArgs, summary: &Summary) -> Vec<String> {
    let changes = &summary.changed_lines;
    let has_several_builds = changes.lines.iter().any(|line| line.build > 0);
    let mut lines = Vec::new();
    let mut add = |heading: &str, entries: Vec<String>| {
        lines.extend((!entries.is_empty()).then(|| format!("{heading}:")));
        lines.extend(listed(args, entries));
    };
    for (executed, heading) in [
        (Executed::No, "changed, and not executed"),
        (Executed::Partly, "changed, and only partly executed"),
        (Executed::Yes, "changed, and executed"),
    ] {
        let mut selected: Vec<_> = changes
            .lines
            .iter()
            .filter(|line| line.executed() == executed)
            .collect();
        let method = |line: &ChangedLine| (line.build, line.class.clone(), line.method.clone());
        selected.sort_by_cached_key(|line| method(line));
        let entries = selected
            .chunk_by(|a, b| method(a) == method(b))
            .map(|lines| {
                let build = has_several_builds.then(|| format!("build {}: ", lines[0].build + 1));
                build.unwrap_or_default() + &describe(lines)
            });
        add(heading, entries.collect());
    }
    add(
        "changed, and not measured",
        changes.unmeasured.iter().cloned().collect(),
    );
    if changes.seeds < summary.seed_count() {
        let seeds = counted(summary.seed_count() - changes.seeds, "seed");
        let reason = if changes.problems.is_empty() {
            "an earlier kraftsim has run them".to_owned()
        } else {
            join(&changes.problems, "; ")
        };
        lines.push(format!(
            "warning: changed lines were not measured in {seeds}: {}",
            escape_unprintable(&reason)
        ));
    }
    lines
}

/// The changed methods that one scenario executes, by their full names, such as `kafka.Outer$Inner.run`.
#[derive(Clone, Debug, Serialize)]
#[serde(transparent)]
pub(super) struct ExecutedMethods(pub(super) BTreeSet<String>);

impl ExecutedMethods {
    pub(super) fn line(&self, args: &ExploreArgs) -> String {
        let limit = if args.verbose {
            self.0.len()
        } else {
            MAX_LISTED
        };
        let names = self
            .0
            .iter()
            .take(limit)
            .filter_map(|name| name.rsplit_once('.'));
        let mut names: Vec<_> = names
            .map(|(class, method)| short_name(class, method))
            .collect();
        if let more @ 1.. = self.0.len().saturating_sub(limit) {
            names.push(format!("and {more} more"));
        }
        if names.is_empty() {
            return "its scenario executes no changed line".to_owned();
        }
        format!(
            "its scenario executes changes in {}",
            escape_unprintable(&names.join(", "))
        )
    }
}

#[derive(Serialize)]
struct Entry<'a> {
    build: usize,
    class: &'a str,
    method: &'a str,
    file: Option<&'a str>,
    line: Option<u16>,
    removed: bool,
    executed: Executed,
}

#[derive(Serialize)]
pub(super) struct Document<'a> {
    measured_seeds: u64,
    /// `None` if no seed was measured, so that a pipeline cannot take that for zero.
    not_executed: Option<usize>,
    partly_executed: Option<usize>,
    lines: Vec<Entry<'a>>,
    not_measured: &'a BTreeSet<String>,
    problems: &'a BTreeSet<String>,
}

pub(super) fn document(summary: &Summary) -> Document<'_> {
    let changes = &summary.changed_lines;
    let count = |executed| (changes.seeds > 0).then(|| changes.count(executed));
    let lines = changes.lines.iter().map(|line| Entry {
        build: line.build + 1,
        class: &line.class,
        method: &line.method,
        file: line.file.as_deref(),
        line: line.line,
        removed: line.is_removed,
        executed: line.executed(),
    });
    Document {
        measured_seeds: changes.seeds,
        not_executed: count(Executed::No),
        partly_executed: count(Executed::Partly),
        lines: lines.collect(),
        not_measured: &changes.unmeasured,
        problems: &changes.problems,
    }
}

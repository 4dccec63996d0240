//! Prints the details of a campaign's verdict: the distinct failures, the accepted failures, and the skipped checks.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use campaign::{Counts, Summary, ViolationRecord};
use engine::describe::counted;
use serde::Serialize;
use terminal::Console;
use terminal::console::Tone;

use super::arguments::ExploreArgs;
use super::failures::FailureFolder;
use crate::command::checks::skip_notes;
use crate::output::{join, print_line, strings};

/// Without `--verbose`, no further entry is printed after this many lines.
const MAX_LINES: usize = 20;

/// One group of failures: either an unexplained failure and its consequences, or all failures that share the same known causes.
struct Entry<'a> {
    invariant_ids: Vec<&'a str>,
    seed_count: u64,
    causes: &'a [String],
    likely_causes: &'a [String],
    /// The description of a violation; `None` if its cause is known.
    example: Option<&'a str>,
    /// The group's most severe violation; `None` if that is its first violation.
    worst: Option<&'a ViolationRecord>,
    rerun_command: String,
}

impl Entry<'_> {
    fn lines(&self, console: &Console, args: &ExploreArgs) -> Vec<String> {
        let seeds = counted(self.seed_count, "seed");
        let heading = format!("{}, {seeds}", self.invariant_ids.join(", "));
        let mut topics: Vec<&str> = self.causes.iter().map(String::as_str).collect();
        if topics.is_empty() {
            topics.extend(self.invariant_ids.first());
        }
        let explain = strings(topics.iter().map(|name| format!("kraftsim explain {name}")));
        let explain = (!explain.is_empty()).then(|| format!(" ({})", explain.join("; ")));
        let first_line = format!(
            "{}: {}{}",
            console.paint(Tone::Bad, &heading),
            args.describe_causes(self.causes, self.likely_causes),
            explain.unwrap_or_default()
        );
        let example = self.example.map(invariants::standard_wording);
        let worst = self.worst.map(|worst| format!("at worst: {worst}"));
        let rest = example
            .into_iter()
            .chain(worst)
            .chain([self.rerun_command.clone()]);
        std::iter::once(first_line)
            .chain(rest.map(|line| format!("  {line}")))
            .collect()
    }
}

fn entries<'a>(
    args: &ExploreArgs,
    summary: &'a Summary,
    folders: &'a [FailureFolder],
) -> Vec<Entry<'a>> {
    let entries = summary.groups().into_iter().enumerate().map(|(at, group)| {
        let (first, worst) = (&group.failures[0].violation, &group.worst.violation);
        let mut seen_ids = BTreeSet::new();
        let ids = group
            .failures
            .iter()
            .map(|failure| failure.violation.id.as_str());
        Entry {
            invariant_ids: ids.filter(|id| seen_ids.insert(*id)).collect(),
            seed_count: group.seeds,
            causes: &first.known_bugs,
            likely_causes: &first.likely_causes,
            example: first.known_bugs.is_empty().then_some(&first.what),
            worst: (worst != first).then_some(worst),
            rerun_command: folders
                .get(at)
                .and_then(|folder| folder.repeat_command(args))
                .unwrap_or_else(|| args.repeat_command(group.worst.earliest)),
        }
    });
    entries.collect()
}

pub(super) fn print(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &Summary,
    folders: &[FailureFolder],
) -> io::Result<()> {
    let mut entries = entries(args, summary, folders).into_iter();
    let mut printed_lines = 0;
    while (args.verbose || printed_lines < MAX_LINES)
        && let Some(entry) = entries.next()
    {
        for line in entry.lines(console, args) {
            writeln!(console.out, "{line}")?;
            printed_lines += 1;
        }
    }
    let rest: Vec<Entry<'_>> = entries.collect();
    if !rest.is_empty() {
        let count = rest.iter().filter(|entry| entry.causes.is_empty()).count();
        let causes: BTreeSet<_> = rest.iter().flat_map(|entry| entry.causes).collect();
        let unexplained = (count > 0).then(|| format!("{count} with no known cause"));
        writeln!(
            console.out,
            "and {} more, which --verbose lists: {}",
            rest.len(),
            join(unexplained.iter().chain(causes), ", ")
        )?;
    }
    caveats(args, summary)
        .iter()
        .try_for_each(|line| print_line(console, Tone::Faint, line))
}

fn caveats(args: &ExploreArgs, summary: &Summary) -> Vec<String> {
    let line = |heading: &str, counts: &Counts<String>| {
        let parts: Vec<String> = counts
            .iter()
            .map(|(name, count)| format!("{name} in {}", count.times))
            .collect();
        (!parts.is_empty()).then(|| format!("{heading}, by number of seeds: {}", parts.join(", ")))
    };
    let has_hazard_table = args.upgrade.sources_and_targets().is_some() && !args.has_jars();
    let mut lines =
        Vec::from_iter(line("accepted", &summary.excused).filter(|_| !has_hazard_table));
    if args.verbose {
        lines.extend(line("checks skipped", &summary.skipped));
        lines.extend(summary.checks().describe_coverage_gaps());
    } else {
        lines.extend(skip_notes(&summary.checks(), "--verbose"));
    }
    lines
}

#[derive(Serialize)]
pub(super) struct SeedCount {
    seeds: u64,
    first_seed: u64,
}

pub(super) fn document(counts: &Counts<String>) -> BTreeMap<String, SeedCount> {
    let entries = counts.iter().map(|(name, count)| {
        let (seeds, first_seed) = (count.times, count.first_seed);
        (name.clone(), SeedCount { seeds, first_seed })
    });
    entries.collect()
}

//! Prints the details of a campaign's verdict: the distinct failures, the accepted failures, and the skipped checks.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use campaign::{Counts, FailureGroup, Summary};
use engine::describe::{counted, escape_unprintable};
use serde::Serialize;
use terminal::Console;
use terminal::console::Tone;

use super::arguments::ExploreArgs;
use super::failures::FailureFolder;
use crate::command::checks::skip_notes;
use crate::output::{join, print_line};

/// Without `--verbose`, no further group of failures is printed after this many lines.
const MAX_LINES: usize = 20;

/// Describes a group of failures: its invariants and causes, a violation if no cause is known, the worst one, and how to rerun it.
fn group_lines(
    console: &Console,
    (args, summary): (&ExploreArgs, &Summary),
    group: &FailureGroup<'_>,
    folder: Option<&FailureFolder>,
) -> Vec<String> {
    let (first, worst) = (&group.failures[0].violation, &group.worst.violation);
    let mut seen_ids = BTreeSet::new();
    let ids = group.failures.iter().map(|failure| &failure.violation.id);
    let ids = join(ids.filter(|id| seen_ids.insert(*id)), ", ");
    let heading = format!("{ids}, {}", counted(group.seeds, "seed"));
    let topics = match first.known_bugs.as_slice() {
        [] => std::slice::from_ref(&first.id),
        causes => causes,
    };
    let explain = topics.iter().map(|name| format!("kraftsim explain {name}"));
    let explain = (!first.is_logged_fault()).then(|| format!(" ({})", join(explain, "; ")));
    let mut lines = vec![format!(
        "{}: {}{}",
        console.paint(Tone::Bad, &heading),
        args.describe_failure(summary, first),
        explain.unwrap_or_default()
    )];
    if first.known_bugs.is_empty() {
        let what = invariants::standard_wording(&first.what);
        lines.push(format!("  {}", escape_unprintable(&what)));
    }
    if worst != first {
        lines.push(format!("  at worst: {worst}"));
    }
    let methods = folder.and_then(|folder| folder.describe_changed_methods(args));
    lines.extend(methods.map(|line| format!("  {line}")));
    let rerun_command = folder
        .and_then(|folder| folder.repeat_command(args))
        .unwrap_or_else(|| args.repeat_command(group.worst.earliest));
    lines.push(format!("  {rerun_command}"));
    lines
}

/// Returns the signatures whose comparison with the baseline it has printed too.
pub(super) fn print<'a>(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &'a Summary,
    folders: &[FailureFolder],
) -> io::Result<Vec<&'a str>> {
    let mut compared = Vec::new();
    let mut groups = summary.groups().into_iter().enumerate();
    let mut printed_lines = 0;
    while (args.verbose || printed_lines < MAX_LINES)
        && let Some((at, group)) = groups.next()
    {
        let mut lines = group_lines(console, (args, summary), &group, folders.get(at));
        for failure in &group.failures {
            let signature = &*failure.violation.signature;
            let evidence = super::comparison::evidence_lines(args, summary, signature);
            if !evidence.is_empty() && !compared.contains(&signature) {
                compared.push(signature);
                lines.extend(evidence);
            }
        }
        for line in lines {
            writeln!(console.out, "{line}")?;
            printed_lines += 1;
        }
    }
    let causes_of = |violation: &campaign::ViolationRecord| -> Vec<String> {
        let likely = super::comparison::describe_likely_causes(&violation.likely_causes)
            .filter(|_| violation.known_bugs.is_empty());
        violation.known_bugs.iter().cloned().chain(likely).collect()
    };
    let rest: Vec<_> = groups
        .map(|(_, group)| causes_of(&group.failures[0].violation))
        .collect();
    if !rest.is_empty() {
        let count = rest.iter().filter(|causes| causes.is_empty()).count();
        let causes: BTreeSet<_> = rest.iter().flatten().collect();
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
        .try_for_each(|line| print_line(console, Tone::Faint, line))?;
    Ok(compared)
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
        lines.extend(
            engine::judge::stop_warnings(&summary.checks())
                .map(|warning| format!("warning: {warning}")),
        );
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

/// Like [`document`], for either the exemptions or the other skips.
pub(super) fn skips(counts: &Counts<String>, are_exemptions: bool) -> BTreeMap<String, SeedCount> {
    let is_exemption = |name: &str| {
        let mut skips = invariants::Skip::ALL.iter();
        skips.any(|skip| skip.name() == name && skip.is_exemption())
    };
    let mut skips = document(counts);
    skips.retain(|name, _| is_exemption(name) == are_exemptions);
    skips
}

pub(super) fn document(counts: &Counts<String>) -> BTreeMap<String, SeedCount> {
    let entries = counts.iter().map(|(name, count)| {
        let (seeds, first_seed) = (count.times, count.first_seed);
        (name.clone(), SeedCount { seeds, first_seed })
    });
    entries.collect()
}

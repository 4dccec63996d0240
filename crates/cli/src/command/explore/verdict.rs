//! What follows the verdict: an entry for each distinct failure, and what was excused or not checked.

use std::collections::BTreeSet;
use std::io;

use campaign::{Counts, Summary};
use engine::describe::counted;
use serde_json::{Value, json};
use terminal::Console;
use terminal::console::Tone;

use super::arguments::ExploreArgs;
use super::failures::KeptFailure;

/// The entries end when they have this many lines, unless `--verbose` is given.
const MAX_LINES: usize = 20;

/// A new failure, or all failures with the same known causes.
struct Entry<'a> {
    /// The ids of the invariants.
    subjects: Vec<&'a str>,
    seeds: u64,
    causes: &'a [String],
    likely: &'a [String],
    /// What a new failure looks like.
    example: Option<&'a str>,
    repeat: String,
}

impl Entry<'_> {
    fn lines(&self, console: &Console, args: &ExploreArgs) -> Vec<String> {
        let heading = format!(
            "{}, {}",
            self.subjects.join(", "),
            counted(self.seeds, "seed")
        );
        let explained = self.causes.iter().map(String::as_str);
        let invariant = self
            .subjects
            .iter()
            .copied()
            .filter(|_| self.causes.is_empty());
        let explain: Vec<String> = explained
            .chain(invariant)
            .map(|name| format!("kraftsim explain {name}"))
            .collect();
        let explain = (!explain.is_empty()).then(|| format!(" ({})", explain.join("; ")));
        let first = format!(
            "{}: {}{}",
            console.paint(Tone::Bad, &heading),
            args.describe_causes(self.causes, self.likely),
            explain.unwrap_or_default()
        );
        let example = self.example.map(invariants::standard_wording);
        let rest = example.into_iter().chain([self.repeat.clone()]);
        std::iter::once(first)
            .chain(rest.map(|line| format!("  {line}")))
            .collect()
    }
}

fn entries<'a>(
    args: &ExploreArgs,
    summary: &'a Summary,
    kept: &'a [KeptFailure],
) -> Vec<Entry<'a>> {
    let again = |seed| args.again(&args.releases(), &args.selection(), seed);
    let mut entries: Vec<Entry<'a>> = Vec::new();
    for (at, seeds) in summary.distinct.iter().enumerate() {
        let violation = &seeds.violation;
        let is_known = !violation.known_bugs.is_empty();
        match entries.last_mut() {
            // One seed often violates several invariants for one cause, so the counts do not add up.
            Some(last) if is_known && !args.verbose && last.causes == violation.known_bugs => {
                last.subjects.push(&violation.id);
                last.subjects.dedup();
                last.seeds = summary
                    .failed_for
                    .times(&violation.known_bugs)
                    .max(last.seeds)
                    .max(seeds.count);
            }
            _ => entries.push(Entry {
                subjects: vec![&violation.id],
                seeds: seeds.count,
                causes: &violation.known_bugs,
                likely: &violation.probably,
                example: (!is_known).then_some(&violation.what),
                repeat: kept
                    .get(at)
                    .and_then(|kept| kept.commands(args))
                    .unwrap_or_else(|| again(seeds.earliest)),
            }),
        }
    }
    entries
}

pub(super) fn print(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &Summary,
    kept: &[KeptFailure],
) -> io::Result<()> {
    let mut entries = entries(args, summary, kept).into_iter();
    let mut printed = 0;
    while (args.verbose || printed < MAX_LINES)
        && let Some(entry) = entries.next()
    {
        for line in entry.lines(console, args) {
            writeln!(console.out, "{line}")?;
            printed += 1;
        }
    }
    let rest: Vec<Entry<'_>> = entries.collect();
    if !rest.is_empty() {
        let new = rest.iter().filter(|entry| entry.causes.is_empty()).count();
        let causes: BTreeSet<&str> = rest
            .iter()
            .flat_map(|entry| entry.causes)
            .map(String::as_str)
            .collect();
        let parts: Vec<String> = (new > 0)
            .then(|| format!("{new} with no known cause"))
            .into_iter()
            .chain(causes.into_iter().map(str::to_owned))
            .collect();
        writeln!(
            console.out,
            "and {} more, which --verbose lists: {}",
            rest.len(),
            parts.join(", ")
        )?;
    }
    let has_hazard_table = args.upgrade.lists().is_some() && !args.has_jars();
    for (heading, counts) in [
        ("excused", &summary.excused),
        ("checks skipped", &summary.skipped),
    ]
    .into_iter()
    .skip(usize::from(has_hazard_table))
    {
        let each: Vec<String> = counts
            .each()
            .map(|(name, count)| format!("{name} in {}", count.times))
            .collect();
        if !each.is_empty() {
            let line = format!("{heading}, by number of seeds: {}", each.join(", "));
            writeln!(console.out, "{}", console.paint(Tone::Faint, &line))?;
        }
    }
    crate::command::checks::print_gaps(console, &summary.checks())
}

/// For each name, the number of its seeds and the first one.
pub(super) fn document(counts: &Counts<String>) -> Value {
    let each = counts.each().map(|(name, count)| {
        (
            name.clone(),
            json!({ "seeds": count.times, "first_seed": count.first_seed }),
        )
    });
    Value::Object(each.collect())
}

//! The stored results of a campaign as a summary.

use campaign::{Count, Counts, DistinctFailure, PathEvent};
use determinism::Time;
use engine::describe::{counted, escape_unprintable};
use itertools::join;
use output::{Block, Summary, Table};

use super::stored::Stored;
use crate::command::checks::skip_blocks;
use crate::command::explore::meaning::meaning;
use crate::command::explore::verdict::Entry;
use crate::command::outcomes::describe_unused;
use crate::problems::{ProblemDescription, acceptance_steps, sentence};
use crate::verdict::headline;
use engine::judge::Batch;

const ESTIMATE_NOTE: &str = "These shards do not say which seeds hit an accepted known bug, so some that passed may count as such.";

pub(super) fn of(stored: &Stored, batch: &Batch) -> Summary {
    let (file, program) = (&stored.merged.file, stored.program());
    let (summary, gaps) = (&file.summary, stored.gaps());
    let mut parts = vec![format!(
        "{program} ran {} of {} ({}): {}",
        summary.seed_count(),
        counted(file.seeds.count(), "seed"),
        file.seeds,
        summary.results
    )];
    parts.extend(describe_unused(&summary.without_effect));
    let verb = if gaps.is_empty() {
        "repeat"
    } else {
        "repeat and complete"
    };
    let origin = format!(
        "These are the stored results, with the checks of that release. Its seeds have other runs in this \
         kraftsim, so only {program} can {verb} the campaign."
    );
    let accepted = summary.excused.iter().map(|(name, count)| {
        let command = stored.repeat_command(count.first_seed);
        Entry::of_bug(
            if stored.accepted().names(name) || releases::harm(name).is_none() {
                "accepted bug"
            } else {
                "known bug"
            },
            &escape_unprintable(name),
            count.times,
            command,
        )
        .section
    });
    let faults = summary.logged_faults.values().map(|fault| {
        let (what, seeds) = (
            escape_unprintable(&fault.violation.what),
            counted(fault.count, "seed"),
        );
        Block::warning(format!("{what}, in {seeds}, such as {}", fault.earliest))
    });
    let pending = summary.pending.iter().map(|result| {
        let ids = join(result.violations.iter().map(|record| &record.id), ", ");
        let ids = if ids.is_empty() { "nothing" } else { &ids };
        Block::text(format!(
            "Seed {} awaits the comparison; the patched build violates {}.",
            result.seed,
            escape_unprintable(ids)
        ))
    });
    headline(batch, escape_unprintable(&parts.join("; ")))
        .with(Block::text(origin))
        .with(Block::command(
            "campaign",
            format!("{} --seeds {}", stored.command(), file.seeds),
        ))
        .with_all(gaps.into_iter().map(Block::text))
        .with_all(
            summary
                .has_estimated_results
                .then(|| Block::note(ESTIMATE_NOTE)),
        )
        .with_all(seed_failures(stored))
        .with_all(path_failures(stored))
        .with_all(pending)
        .with_all(faults)
        .with_all(accepted)
        .with_all(acceptance_steps(&batch.known_bugs()))
        .with(Summary::section("The paths").with(path_events(&summary.path_events)))
        .with_all(skip_blocks(&summary.checks()))
        .with(Block::details("the totals", [totals(summary)]))
}

fn section(
    stored: &Stored,
    event: &str,
    ids: &[&String],
    causes: &[String],
    seeds: (u64, u64),
) -> Summary {
    let printable = |text: &String| escape_unprintable(text).into_owned();
    let (count, seed) = seeds;
    let problem = ProblemDescription {
        event: escape_unprintable(event).into_owned(),
        invariants: ids.iter().copied().map(printable).collect(),
        causes: causes.iter().map(printable).collect(),
        blocks: vec![Block::command("repeat", stored.repeat_command(seed))],
        ..ProblemDescription::default()
    };
    let mut section = problem.summary();
    let subject = ids.first().map_or("a path fails", |id| meaning(id));
    section.headline = format!("{subject}, in {}", counted(count, "seed"));
    section
}

/// A section for each group of failures. It lists the consequences with their seeds, because no folder holds them.
fn seed_failures(stored: &Stored) -> Vec<Summary> {
    let groups = stored.merged.file.summary.groups().into_iter();
    let sections = groups.map(|group| {
        let first = &group.failures[0].violation;
        let ids: Vec<_> = group
            .failures
            .iter()
            .map(|failure| &failure.violation.id)
            .collect();
        let row = |failure: &&DistinctFailure| {
            let (id, symptom) = (&failure.violation.id, &failure.violation.symptom);
            let more = if failure.count > failure.seeds.len() as u64 {
                " and more"
            } else {
                ""
            };
            let text = format!(
                "{id} {symptom} in seeds {}{more}",
                join(&failure.seeds, " ")
            );
            Block::step("found", sentence(&escape_unprintable(&text)))
        };
        let seeds = (group.seeds, group.failures[0].earliest);
        section(stored, &first.event(), &ids, &first.known_bugs, seeds)
            .with_all(group.failures.iter().map(row))
    });
    sections.collect()
}

fn path_failures(stored: &Stored) -> Vec<Summary> {
    let sections = stored.failed_paths().into_iter().map(|group| {
        let (seed, mut results) = (group.first_seed, stored.merged.file.summary.failures.iter());
        let result = results.find(|result| result.seed == seed);
        let outcome = result.and_then(|result| result.path.as_ref()?.outcome.lines().next());
        let event = format!("Seed {seed}: {}", outcome.unwrap_or("the path fails"));
        let id = group.failure.and_then(|failure| failure.invariant.as_ref());
        section(
            stored,
            &event,
            id.as_slice(),
            group.causes,
            (group.seeds, seed),
        )
    });
    sections.collect()
}

fn path_events(events: &Counts<PathEvent>) -> Table {
    let row = |(event, count): (&PathEvent, Count)| {
        let text = match event {
            PathEvent::Hazard(name) => format!("known bug {name}"),
            PathEvent::Rollback(stage, outcome) => {
                format!(
                    "rollback from {stage}: {}",
                    outcome.as_deref().unwrap_or("unsupported")
                )
            }
            _ => return None,
        };
        let text = escape_unprintable(&text).into_owned();
        Some([text, count.times.to_string(), count.first_seed.to_string()])
    };
    Table::new(
        ["event", "times", "first seed"],
        events.iter().filter_map(row),
    )
}

fn totals(summary: &campaign::Summary) -> Block {
    Block::text(format!(
        "{} events, {} messages and {} faults in {}, hash {:016x}",
        summary.events,
        summary.messages,
        summary.faults,
        Time::from_micros(summary.simulated_us),
        summary.hash()
    ))
}

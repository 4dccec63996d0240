//! Prints the violations of a scenario and of its seeds, with their causes.

use std::collections::BTreeMap;

use engine::describe::{counted, escape_unprintable};
use engine::judge::{RunResult, Status, describe_causes, describe_causes_of};
use terminal::console::Tone;
use terminal::{CommandError, Console};

use super::report::RunReport;
use crate::accept::describe_results;
use crate::output::print_line;

const MAX_CAUSAL_EVENTS: usize = 20;

/// Prints the violations that the scenario does not expect, and the known bugs behind process exits that only cause a warning.
pub(super) fn print_violations(console: &mut Console, report: &RunReport) -> std::io::Result<()> {
    let (name, judgement) = (
        escape_unprintable(&report.source.name),
        &report.outcome.judgement,
    );
    let mut failures: Vec<_> = judgement
        .failures()
        .chain(judgement.with_status(Status::Accepted))
        .collect();
    while !failures.is_empty() {
        let failure = failures.remove(0);
        let violation = &failure.violation;
        let line = format!("{name}: {violation} (after {})", violation.at);
        let is_accepted = judgement.status(failure) == Status::Accepted;
        print_line(
            console,
            if is_accepted {
                Tone::Warning
            } else {
                Tone::Bad
            },
            &escape_unprintable(&line),
        )?;
        match violation.breach.exit_justification().and(violation.node) {
            Some(node) => writeln!(console.out, "  to allow it, add `expect exited {node}`")?,
            None => writeln!(console.out, "  {}: {}", violation.id, violation.statement())?,
        }
        if let Some(causes) = &failure.causes {
            writeln!(console.out, "  {}", describe_causes_of(violation, causes))?;
            for later in failures.extract_if(.., |later| {
                !causes.is_empty() && later.causes == failure.causes
            }) {
                let line = format!(
                    "  it also causes: {} (after {})",
                    later.violation, later.violation.at
                );
                writeln!(console.out, "{}", escape_unprintable(&line))?;
            }
        }
    }
    for failure in judgement.with_status(Status::Warning) {
        if let (Some(node), Some(causes @ [_, ..])) =
            (failure.violation.node, failure.causes.as_deref())
        {
            let (at, causes) = (failure.violation.at, describe_causes(causes));
            let event = match failure.violation.breach.exit_reason() {
                Some(_) => "exits".to_owned(),
                None => format!("violates {}", failure.violation.id),
            };
            writeln!(
                console.out,
                "{name}: node {node} {event} after {at}: {causes}"
            )?;
        }
    }
    Ok(())
}

/// Prints how many seeds have each result, and the first failing seed for each set of known causes.
pub(super) fn print_failed_seeds(console: &mut Console, report: &RunReport) -> std::io::Result<()> {
    let Some(seeds) = &report.seed_runs else {
        return Ok(());
    };
    if seeds
        .results
        .keys()
        .any(|result| *result > RunResult::AsExpected)
    {
        let results = describe_results(|result| seeds.results.get(&result).copied().unwrap_or(0));
        writeln!(
            console.out,
            "{}: of its seeds, {results}",
            escape_unprintable(&report.source.name)
        )?;
    }
    if seeds.failed.is_empty() {
        return Ok(());
    }
    let mut by_causes = BTreeMap::new();
    for (seed, failure) in &seeds.failed {
        by_causes
            .entry((&failure.causes, failure.result))
            .or_insert((0, *seed, &failure.message))
            .0 += 1;
    }
    let (name, total) = (&report.source.name, seeds.run_count);
    for ((causes, result), (count, seed, message)) in by_causes {
        let verb = if result == RunResult::KnownBug {
            "hits a known bug"
        } else {
            "fails"
        };
        let line = format!(
            "{name}: {verb} in {count} of {total} seeds, first with seed {seed}: {message}"
        );
        print_line(console, Tone::Bad, &escape_unprintable(&line))?;
        if !causes.is_empty() {
            writeln!(console.out, "  {}", describe_causes(causes))?;
        }
        writeln!(
            console.out,
            "  {}",
            escape_unprintable(&report.repeat_command(seed))
        )?;
    }
    writeln!(console.out, "  `step` and `shrink` take --seed too")
}

/// Prints the last events that led to the first violation, preceded by the latest scenario commands from earlier in the chain.
pub(super) fn print_causal_chain(
    console: &mut Console,
    report: &RunReport,
) -> Result<(), CommandError> {
    let lines = report.cause_lines();
    let tail_start = lines.len().saturating_sub(MAX_CAUSAL_EVENTS);
    if !lines.is_empty() {
        let events = counted(report.outcome.events, "event");
        writeln!(console.out, "  what led to it, out of {events}:")?;
    }
    let is_command = |i: &usize| report.causal_chain[*i].what.as_command().is_some();
    let commands: Vec<usize> = (0..tail_start)
        .rev()
        .filter(is_command)
        .take(MAX_CAUSAL_EVENTS)
        .collect();
    for index in commands.iter().rev() {
        writeln!(console.out, "  {}", escape_unprintable(&lines[*index]))?;
    }
    let omitted = tail_start - commands.len();
    if omitted > 0 {
        writeln!(
            console.out,
            "                ({omitted} earlier ones; --json has all)"
        )?;
    }
    for line in &lines[tail_start..] {
        writeln!(console.out, "  {}", escape_unprintable(line))?;
    }
    Ok(())
}

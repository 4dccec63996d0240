//! Prints the results of `kraftsim run`, the warnings of a scenario, and its trace.

use std::collections::BTreeMap;

use engine::describe::escape_unprintable;
use files::scenarios::ScenarioText;
use output::Summary;
use scenario::Problem;
use terminal::console::Tone;
use terminal::{CommandError, Console, Exit};

use super::answer::Answer;
use super::insertion::FileLines;
use super::notes::warning_text;
use super::report::RunReport;
use super::{RunArgs, document, kafka_logs};
use crate::verdict::CommandOutcome;

pub(super) fn print(
    args: &RunArgs,
    answer: &Answer<'_>,
    summary: &Summary,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let (reports, output) = (answer.reports, &args.output);
    let include = document::Include {
        trace: args.trace.is_on(),
        transcript: args.transcript,
    };
    let printed = if output.is_text() { reports } else { &[] };
    for report in printed.iter().filter(|_| include.transcript) {
        writeln!(console.out, "{}", report.transcript())?;
    }
    for report in printed.iter().filter(|_| include.trace) {
        print_trace(console, report)?;
    }
    // The error says all about scenarios that cannot be read.
    if reports.is_empty() && answer.unfinished_count == 0 && !output.has_other_forms() {
        return Ok(answer.exit());
    }
    let verdict = CommandOutcome {
        exit: answer.exit(),
        cases: if output.has_junit() {
            answer.cases()
        } else {
            Vec::new()
        },
        ..CommandOutcome::new("run", answer.batch, summary).accepting(&args.accept.accept)
    };
    let unused = answer.unused_rules.to_vec();
    let document = || document::document(reports, answer.unreadable_count, unused, include);
    let exit = output.give(console, &verdict, document)?;
    for report in printed {
        write!(console.out, "{}", kafka_logs::stack_traces_of(report)?)?;
    }
    Ok(exit)
}

pub(crate) fn print_warnings(
    console: &mut Console,
    source: &ScenarioText,
    warnings: &[Problem],
) -> std::io::Result<()> {
    let (name, text) = (output::whole(&source.name), source.masked_text());
    warnings.iter().try_for_each(|warning| {
        console.notify(&warning_text(
            &name,
            (&text, &FileLines::default()),
            warning,
        ))
    })
}

/// Prints the warnings that arose only in some fault-injected runs; `by_offset` is keyed by the command's byte offset. Only commands
/// with a condition are reported, because an injected fault can legitimately leave any other command without effect.
pub(crate) fn print_search_warnings(
    console: &mut Console,
    (source, scenario): (&ScenarioText, &scenario::Scenario),
    printed: &[Problem],
    by_offset: &BTreeMap<usize, Problem>,
) -> std::io::Result<()> {
    let commands = scenario
        .all_statements()
        .into_iter()
        .map(|statement| &statement.command);
    let unprinted = commands
        .filter(|command| {
            let inner = command.value.deferred().unwrap_or(&command.value);
            inner.condition().is_some()
        })
        .filter_map(|command| by_offset.get(&command.span.start))
        .filter(|warning| printed.iter().all(|known| known.span != warning.span))
        .map(|warning| {
            Problem::new(
                warning.span.clone(),
                format!("in some runs, {}", warning.message),
            )
        });
    print_warnings(console, source, &unprinted.collect::<Vec<_>>())
}

pub(crate) fn print_trace(console: &mut Console, report: &RunReport) -> Result<(), CommandError> {
    let name = console.paint(Tone::Strong, &escape_unprintable(&report.source.name));
    writeln!(console.out, "{name}")?;
    for entry in &report.outcome.journal {
        let (time, event) = (entry.at.to_string(), entry.description());
        writeln!(console.out, "{time:>12}  {}", escape_unprintable(&event))?;
    }
    writeln!(console.out)?;
    Ok(())
}

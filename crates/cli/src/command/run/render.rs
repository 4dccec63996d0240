//! Prints the table of verdicts, and the details of failures.

use std::collections::BTreeMap;

use engine::describe::{counted, escape_unprintable, shell};
use engine::judge::{Checks, KnownBugsHit, RunResult};
use engine::observer::ActivationRow;
use files::scenarios::ScenarioText;
use invariants::SourceKind;
use scenario::{LineColumn, Problem};
use terminal::console::Tone;
use terminal::{CommandError, Console};

use super::failed_lines::{print_diff, print_failed_lines};
use super::kafka_logs::stack_traces_of;
use super::report::{RunReport, RunStatus};
use super::violations::{print_causal_chain, print_failed_seeds, print_violations};
use crate::accept::{describe_results, known_bug_lines};
use crate::output::print_line;

const LEGEND: &str =
    "Bootstrap records are the first metadata of a new cluster, such as its metadata.version.";

pub(crate) fn print(
    console: &mut Console,
    reports: &[RunReport],
    unreadable_count: usize,
    trace: bool,
) -> Result<(), CommandError> {
    for report in reports {
        if trace {
            print_trace(console, report)?;
        }
        print_details(console, report)?;
        super::measurements::print(console, report)?;
    }
    if !reports.is_empty() {
        print_table(console, reports)?;
        print_summary(console, reports, unreadable_count)?;
    }
    Ok(())
}

fn print_table(console: &mut Console, reports: &[RunReport]) -> Result<(), CommandError> {
    let folder = common_folder(reports);
    let label = folder.map_or("scenario".to_owned(), |folder| {
        format!("scenario in {}", escape_unprintable(folder))
    });
    let headings = [&label, "result", "bootstrap records from", "what it shows"];
    let mut rows = vec![(Tone::Strong, headings.map(str::to_owned))];
    for report in reports {
        let name = &report.source.name[folder.map_or(0, |folder| folder.len() + 1)..];
        let (tone, verdict) = verdict(report);
        let source = bootstrap_sources(&report.outcome.activations);
        let title = report.outcome.title.as_deref().unwrap_or("");
        let cells = [name, verdict, &source, title];
        rows.push((
            tone,
            cells.map(|cell| escape_unprintable(cell).into_owned()),
        ));
    }
    let [name_width, verdict_width, source_width] = [0, 1, 2].map(|column| {
        let widths = rows.iter().map(|(_, cells)| cells[column].chars().count());
        widths.max().unwrap_or(0)
    });
    for (index, (tone, [name, verdict, source, title])) in rows.into_iter().enumerate() {
        let line =
            |verdict| format!("{name:name_width$}  {verdict}  {source:source_width$}  {title}");
        let verdict = format!("{verdict:verdict_width$}");
        let line = match index {
            0 => console.paint(tone, &line(verdict)),
            _ => line(console.paint(tone, &verdict)),
        };
        writeln!(console.out, "{}", line.trim_end())?;
    }
    Ok(())
}

/// The folder of all scenarios; `None` if they are in different folders, or there is only one scenario.
fn common_folder(reports: &[RunReport]) -> Option<&str> {
    let mut folders = reports
        .iter()
        .map(|report| Some(report.source.name.rsplit_once('/')?.0));
    let first = folders.next()?;
    first.filter(|_| reports.len() > 1 && folders.all(|folder| folder == first))
}

fn verdict(report: &RunReport) -> (Tone, &'static str) {
    match (report.status(), report.result(), report.change) {
        (RunStatus::Interrupted, ..) => (Tone::Warning, "interrupted"),
        (RunStatus::Shared, ..) => (Tone::Warning, "shared"),
        (RunStatus::Passed, RunResult::Failed, _) => {
            (Tone::Warning, "failed (a warning in version 1)")
        }
        (RunStatus::Passed, RunResult::KnownBug, _) => (Tone::Warning, "known bug (accepted)"),
        (RunStatus::Passed, RunResult::AsExpected, _) => (Tone::Good, "as expected"),
        (RunStatus::Passed, _, Some(change)) => (Tone::Good, change.name()),
        (RunStatus::Passed, ..) if !report.jar_releases().is_empty() && !report.has_real_node() => {
            (Tone::Faint, "passed (model)")
        }
        (RunStatus::Passed, ..) if !report.timing_lines.is_empty() => {
            (Tone::Good, "passed (timing)")
        }
        (RunStatus::Passed, ..) => (Tone::Good, "passed"),
        (RunStatus::Failed, _, Some(super::report::Change::Introduced)) => {
            (Tone::Bad, "INTRODUCED")
        }
        (RunStatus::Failed, RunResult::KnownBug, _) => (Tone::Bad, "KNOWN BUG"),
        (RunStatus::Failed, ..) if report.only_output_differs() => (Tone::Bad, "OUTPUT"),
        (RunStatus::Failed, ..) => (Tone::Bad, "FAILED"),
    }
}

fn bootstrap_sources(activations: &[ActivationRow]) -> String {
    let mut sources = Vec::new();
    for activation in activations {
        let source = match activation.source {
            SourceKind::None => continue,
            SourceKind::LegacyFile => "bootstrap.checkpoint",
            SourceKind::ZeroCheckpoint => "the zero checkpoint",
            SourceKind::Default => "the release's defaults",
            SourceKind::Configured => "the configuration",
        };
        if !sources.contains(&source) {
            sources.push(source);
        }
    }
    match (activations, &sources[..]) {
        ([], _) => "(no active controller)".to_owned(),
        (_, []) => "(none written)".to_owned(),
        _ => sources.join(", then "),
    }
}

fn print_summary(
    console: &mut Console,
    reports: &[RunReport],
    unreadable_count: usize,
) -> Result<(), CommandError> {
    let finished = reports
        .iter()
        .filter(|report| matches!(report.status(), RunStatus::Passed | RunStatus::Failed));
    let results = describe_results(|result| {
        finished
            .clone()
            .filter(|report| report.result() == result)
            .count() as u64
    });
    let labels = [
        (RunStatus::Shared, "shared with the baseline"),
        (RunStatus::Interrupted, "interrupted"),
    ];
    let others = labels.map(|(status, label)| match status.count(reports) {
        0 => String::new(),
        count => format!(", {count} {label}"),
    });
    let others = others.concat();
    let has_jars = reports
        .iter()
        .any(|report| !report.jar_releases().is_empty());
    let events: u64 = reports.iter().map(|report| report.outcome.events).sum();
    let unreadable_note = match unreadable_count {
        0 => String::new(),
        count if has_jars => format!(", {count} cannot run"),
        count => format!(", {count} cannot be read"),
    };
    let mismatches = reports.iter().filter(|report| report.only_output_differs());
    let only_output = match mismatches.count() {
        0 => String::new(),
        count => format!(" ({count} only in the output)"),
    };
    let seed_runs = reports
        .iter()
        .flat_map(|report| &report.seed_runs)
        .map(|seed_runs| seed_runs.run_count)
        .min();
    let seed_runs = seed_runs.map_or(String::new(), |count| {
        let plural = if count == 1 { "" } else { "s" };
        format!(", each also with {count} other seed{plural}")
    });
    let warnings = match reports.iter().map(RunReport::warning_count).sum::<usize>() {
        0 => String::new(),
        count => format!(", {}", engine::describe::counted(count as u64, "warning")),
    };
    let hash = super::report::hash(reports);
    let line = format!(
        "{results}{only_output}{others}{seed_runs}{unreadable_note}{warnings}, {events} events, hash {hash:016x}"
    );
    let is_success = RunStatus::Passed.count(reports) == reports.len() && unreadable_count == 0;
    let (mut checks, mut bugs) = (Checks::default(), KnownBugsHit::default());
    for report in reports {
        checks.merge(report.checks());
        bugs.merge(&report.known_bugs());
    }
    let tone = match (is_success, bugs.is_empty()) {
        (true, true) => Tone::Good,
        (true, false) => Tone::Warning,
        (false, _) => Tone::Bad,
    };
    writeln!(console.out)?;
    for line in known_bug_lines(&bugs) {
        writeln!(console.out, "{line}")?;
    }
    if reports.len() > 1 {
        print_line(console, Tone::Faint, LEGEND)?;
    }
    crate::command::checks::print_omission_notes(console, &checks)?;
    print_line(console, tone, &line)?;
    if has_jars {
        print_real_node_notes(console, reports)?;
    }
    Ok(())
}

fn print_real_node_notes(console: &mut Console, reports: &[RunReport]) -> std::io::Result<()> {
    let real_count = reports
        .iter()
        .filter(|report| report.has_real_node())
        .count();
    let limits = crate::jars_args::limitations().join(" ");
    writeln!(
        console.out,
        "real nodes ran in {real_count} of {}. {limits}",
        counted(reports.len() as u64, "scenario")
    )?;
    let timing_count: usize = reports.iter().map(|report| report.timing_lines.len()).sum();
    if timing_count > 0 {
        let commands = counted(timing_count as u64, "command");
        writeln!(
            console.out,
            "timing: the output of {commands} differs, but only as it does between schedules of the model"
        )?;
    }
    Ok(())
}

pub(crate) fn print_warnings(
    console: &mut Console,
    source: &ScenarioText,
    warnings: &[Problem],
) -> std::io::Result<()> {
    let (name, text) = (escape_unprintable(&source.name), source.masked_text());
    warnings.iter().try_for_each(|warning| {
        let (LineColumn { line, .. }, message) = (
            warning.position(&text),
            escape_unprintable(&warning.message),
        );
        writeln!(console.err, "{name}:{line}: warning: {message}")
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

/// Prints the details of one scenario: warnings, failed expectations, violations, transcript differences and failed seeds.
pub(crate) fn print_details(console: &mut Console, report: &RunReport) -> Result<(), CommandError> {
    let (name, text) = (
        &*escape_unprintable(&report.source.name),
        &report.display_text(),
    );
    let file = shell::path(&report.source.path);
    let file = escape_unprintable(&file);
    print_warnings(console, &report.source, &report.outcome.warnings)?;
    print_seed_warnings(console, report)?;
    if let Some((forced, target)) = report.overridden_upgrade() {
        writeln!(
            console.err,
            "{name}: note: no node is upgraded to {target}, because --kafka runs every process on {forced}"
        )?;
    }
    print_failed_lines(console, report, name, text)?;
    print_violations(console, report)?;
    print_causal_chain(console, report)?;
    write!(console.out, "{}", stack_traces_of(report)?)?;
    if report.change == Some(super::report::Change::Introduced)
        && !report.outcome.bootstrap.exited.is_empty()
    {
        let exited = engine::describe::nodes(&report.outcome.bootstrap.exited);
        writeln!(
            console.out,
            "{name}: exits that no command caused: {exited}; --trace shows why"
        )?;
    }
    for mismatch in &report.outcome.mismatches {
        print_diff(console, name, text, mismatch)?;
    }
    if !report.outcome.mismatches.is_empty() {
        let lines = "lines with - are only in the scenario, lines with + were printed";
        let advice = if report.has_real_node() {
            "real nodes have printed them".to_owned()
        } else {
            format!("if they are right, `kraftsim run --bless {file}` writes them into it")
        };
        writeln!(console.out, "  {lines}; {advice}")?;
    }
    if report.only_output_differs() {
        writeln!(
            console.out,
            "{name}: only the transcript differs; all expectations and invariants hold"
        )?;
    }
    print_failed_seeds(console, report)?;
    let heading = format!("{name}: the outcomes of its seeds");
    crate::command::outcomes::print(console, &heading, &report.outcomes())?;
    Ok(())
}

/// Prints the warnings that occur only in the extra runs of `--seeds`.
fn print_seed_warnings(console: &mut Console, report: &RunReport) -> Result<(), CommandError> {
    let warnings_by_offset = report
        .seed_runs
        .iter()
        .flat_map(|seed_runs| &seed_runs.warnings_by_offset);
    let printed = &report.outcome.warnings;
    let new =
        warnings_by_offset.filter(|(start, _)| printed.iter().all(|old| old.span.start != **start));
    let new = new.map(|(_, (seed, warning, count))| {
        let message = format!(
            "{} (in {count} of the seeds, first with --seed {seed})",
            warning.message
        );
        Problem::new(warning.span.clone(), message)
    });
    print_warnings(console, &report.source, &new.collect::<Vec<_>>())?;
    if report.has_denied_warnings() {
        let name = escape_unprintable(&report.source.name);
        writeln!(console.out, "{name}: fails because of --deny-warnings")?;
    }
    Ok(())
}

pub(crate) fn print_trace(console: &mut Console, report: &RunReport) -> Result<(), CommandError> {
    print_line(
        console,
        Tone::Strong,
        &escape_unprintable(&report.source.name),
    )?;
    for entry in &report.outcome.journal {
        let (time, event) = (entry.at.to_string(), entry.description());
        writeln!(console.out, "{time:>12}  {}", escape_unprintable(&event))?;
    }
    writeln!(console.out)?;
    Ok(())
}

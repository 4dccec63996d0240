//! Prints the progress of a campaign (one randomized simulation per seed), and the result of a fault campaign as text.

use std::io;

use campaign::{ResultCounts, Runner, SeedResult, StopReason, Summary, ViolationRecord};
use determinism::Time;
use engine::describe::counted;
use engine::judge::RunResult;
use indicatif::ProgressBar;
use terminal::console::Tone;
use terminal::{Console, progress_bar};

use super::arguments::ExploreArgs;
use super::coverage::saturation;
use super::document::seeds_by_invariant;
use crate::output::{join, print_line};

const MAX_PRINTED_FAILURES: usize = 10;

/// Creates the progress bar. If the campaign can stop early, only the number of completed seeds is shown.
pub(super) fn progress(runner: &Runner, seed_count: u64) -> ProgressBar {
    let template = if runner.deadline.is_some() || runner.until_saturated {
        "{pos} seeds, {per_sec}, {elapsed} {wide_msg}"
    } else {
        "{bar:30} {pos}/{len} seeds, {per_sec}, {eta} left {wide_msg}"
    };
    progress_bar(seed_count, template)
}

/// Advances the bar. Only the thread that holds the lock on standard error may call this; any other would deadlock.
pub(super) fn advance(progress: &ProgressBar, result: &SeedResult, summary_so_far: &Summary) {
    progress.inc(1);
    if result.result() != RunResult::Passed && !result.is_pending() {
        let mut results = summary_so_far.results;
        results.merge([result.result()].into_iter().collect());
        let (known_bug, failed) = (results.known_bug, results.failed);
        progress.set_message(format!("{known_bug} hit a known bug, {failed} failed"));
    }
}

/// Warns about a slow seed. Writes directly to standard error, because the `Console` is mutably borrowed while seeds run.
pub(super) fn warn_slow_seed(seed: u64, elapsed: std::time::Duration) {
    let seconds = elapsed.as_secs();
    eprintln!(
        "warning: seed {seed} has run for {seconds} s, and may never end; --seeds {seed} runs it alone"
    );
}

/// Formats a line for each failure and each cause that no earlier seed had.
fn new_failures(args: &ExploreArgs, result: &SeedResult, summary_so_far: &Summary) -> Vec<String> {
    if args.seeds.count() == 1 {
        return Vec::new();
    }
    let prefix = format!("found with seed {}", result.seed);
    if result.is_pending() {
        let mut failures = summary_so_far.new_unconfirmed_failures(result);
        failures.retain(|failure| args.verbose || result.predecessor_of(failure).is_none());
        let describe = |failure: &ViolationRecord| {
            let cause = super::comparison::describe_likely_causes(&failure.likely_causes);
            let cause = cause.map(|cause| format!(", {cause}")).unwrap_or_default();
            format!("{prefix}, not on the baseline (unconfirmed{cause}): {failure}")
        };
        return failures.into_iter().map(describe).collect();
    }
    let is_first_occurrence = |violation: &&ViolationRecord| {
        result.path.is_none()
            && !summary_so_far.contains_failure(violation)
            && (args.verbose
                || violation.known_bugs.is_empty() && result.predecessor_of(violation).is_none())
    };
    let mut lines: Vec<String> = result
        .violations
        .iter()
        .filter(is_first_occurrence)
        .map(|violation| {
            format!(
                "{prefix} ({}): {violation}",
                args.describe_causes(
                    violation.exit.as_deref(),
                    &violation.known_bugs,
                    &violation.likely_causes
                )
            )
        })
        .collect();
    if let Some(path) = &result.path {
        let first_occurrences = path
            .new_failure
            .iter()
            .filter(|failure| summary_so_far.new_paths.times(failure) == 0);
        lines.extend(first_occurrences.map(|failure| {
            format!(
                "{prefix} ({}): {}",
                super::comparison::describe_likely_causes(&failure.likely_causes).unwrap_or_else(
                    || engine::judge::describe_stored_causes(failure.exit.as_deref(), &[])
                ),
                failure.invariant.as_deref().unwrap_or("upgrade path")
            )
        }));
        let causes = path.causes.iter().filter(|cause| {
            args.verbose && !args.new_only && summary_so_far.causes.times(cause) == 0
        });
        lines.extend(causes.map(|cause| format!("{prefix} (this is {cause})")));
    }
    lines
}

/// Advances the bar, and prints the first occurrence of each failure on standard error, while other seeds still run.
pub(super) fn report_seed(
    console: &mut Console,
    args: &ExploreArgs,
    progress: &ProgressBar,
    result: &SeedResult,
    summary_so_far: &Summary,
) {
    advance(progress, result, summary_so_far);
    for line in new_failures(args, result, summary_so_far) {
        // A write error is ignored here; if it persists, it is reported with the summary.
        let _ = progress.suspend(|| writeln!(console.err, "{line}").and(console.err.flush()));
    }
}

pub(super) fn print_failures(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &Summary,
) -> io::Result<()> {
    for result in summary.failures.iter().take(MAX_PRINTED_FAILURES) {
        let label = console.paint(Tone::Bad, &format!("seed {}", result.seed));
        for violation in &result.violations {
            writeln!(console.out, "{label}: {violation}")?;
            let time = Time::from_micros(violation.at_us);
            let context = format!("  at {time}: {}", violation.statement);
            print_line(console, Tone::Faint, &context)?;
            let causes = args.describe_failure(summary, violation);
            writeln!(console.out, "  {causes}")?;
        }
        let description = campaign::standard_description(&result.description);
        writeln!(
            console.out,
            "  generated: {description}\n  hash {:016x}",
            result.hash
        )?;
        let command = args.repeat_command(result.seed);
        writeln!(console.out, "  again: {command}\n")?;
    }
    let more = summary.failures.iter().skip(MAX_PRINTED_FAILURES);
    let more: Vec<String> = more.map(|result| result.seed.to_string()).collect();
    if !more.is_empty() {
        writeln!(console.out, "… and of seeds {}\n", more.join(" "))?;
    }
    Ok(())
}

/// Notes that `--seeds N` runs one seed, because the number is easily mistaken for a count.
pub(super) fn note_one_seed(console: &mut Console, args: &ExploreArgs) -> io::Result<()> {
    let seed = args.seeds.from;
    if args.seeds.count() == 1 && seed > 1 {
        writeln!(
            console.err,
            "note: --seeds {seed} runs one seed, number {seed}; for {seed} seeds, write --seeds 1..={seed}"
        )?;
    }
    Ok(())
}

/// The results of all seeds in words.
pub(super) fn describe_results(args: &ExploreArgs, summary: &Summary) -> String {
    if summary.seed_count() == 0 {
        "nothing was checked".to_owned()
    } else if args.baseline.is_some() && summary.failed == 0 {
        super::comparison::headline(summary)
    } else if args.baseline.is_some() {
        format!("{} failed, unlike the baseline", summary.failed)
    } else if summary.result() == Some(RunResult::Passed) && !args.runs_upgrade_paths() {
        "all passed".to_owned()
    } else {
        describe_counts(summary.results, summary.failed)
    }
}

/// The number of runs with each result. `failing` runs give the exit status 1, which the text mentions if some hit only known bugs.
pub(crate) fn describe_counts(results: ResultCounts, failing: u64) -> String {
    let text = crate::accept::describe_results(|result| results.count(result));
    if failing > results.failed {
        format!("{text}; {failing} not accepted")
    } else {
        text
    }
}

/// The first line of a fault campaign's result. `paint` receives the part with the results.
pub(super) fn headline(
    args: &ExploreArgs,
    (summary, stop_reason): (&Summary, StopReason),
    paint: impl Fn(&str) -> String,
) -> String {
    let counts = seeds_by_invariant(summary).into_iter();
    let counts = join(counts.map(|(id, count)| format!("{id}: {count}")), ", ");
    let mut results = describe_results(args, summary);
    if !counts.is_empty() {
        results = format!("{results} ({counts})");
    }
    let results = paint(&results);
    let seeds = describe_seed_count(args, summary, stop_reason, "seed");
    let (profile, releases) = (&args.profile, args.kafka_argument());
    let unused = describe_unused(summary) + &super::changed_lines::suffix(args, summary);
    format!("{profile}, {releases}: {seeds}: {results}{unused}")
}

pub(super) fn print_verdict(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &Summary,
    stop_reason: StopReason,
) -> io::Result<()> {
    let tone = match summary.result() {
        _ if summary.failed > 0 => Tone::Bad,
        None => Tone::Strong,
        Some(RunResult::KnownBug) if args.baseline.is_none() => Tone::Warning,
        Some(_) => Tone::Good,
    };
    let headline = headline(args, (summary, stop_reason), |text| {
        console.paint(tone, text)
    });
    writeln!(console.out, "{headline}")?;
    if args.profile.exceeds_fault_tolerance() {
        writeln!(
            console.out,
            "outside of the fault contract, so only safety was checked"
        )?;
    }
    if args.counting.until_saturated {
        writeln!(console.out, "{}", saturation(summary))?;
    }
    Ok(())
}

/// The status of the HTML report's banner.
pub(super) fn banner_status(summary: &Summary, stop_reason: StopReason) -> viewer::Status {
    let is_incomplete = summary.failed == 0 && stop_reason == StopReason::Interrupted;
    let result = summary.result().filter(|_| !is_incomplete);
    result.map_or(viewer::Status::Warning, viewer::Status::from)
}

/// The end of the first line, if an injected bug or a changed rule had no effect.
pub(super) fn describe_unused(summary: &Summary) -> String {
    crate::command::outcomes::describe_unused(&summary.without_effect)
        .map_or(String::new(), |text| format!("; {text}"))
}

pub(super) fn describe_seed_count(
    args: &ExploreArgs,
    summary: &Summary,
    stop_reason: StopReason,
    unit: &str,
) -> String {
    let is_bounded = !args.seeds.is_unbounded();
    let reason = match stop_reason {
        StopReason::Interrupted => ", then interrupted",
        StopReason::Time if is_bounded => ", then out of time",
        _ => "",
    };
    if is_bounded && !reason.is_empty() {
        let requested = counted(args.seeds.count(), unit);
        format!("{} of {requested}{reason}", summary.seed_count())
    } else {
        format!("{}{reason}", counted(summary.seed_count(), unit))
    }
}

pub(super) fn print_totals(console: &mut Console, summary: &Summary) -> io::Result<()> {
    writeln!(
        console.out,
        "{}, {}, {}, {}, hash {:016x}",
        counted(summary.events, "event"),
        counted(summary.messages, "message"),
        counted(summary.faults, "fault"),
        counted(summary.simulated_us / 1_000_000, "simulated second"),
        summary.hash()
    )?;
    if let Some((duration, seed)) = summary.slowest {
        let duration = Time::from_micros(duration);
        writeln!(
            console.out,
            "the slowest recovery took {duration}: seed {seed}"
        )?;
    }
    Ok(())
}

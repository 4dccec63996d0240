//! The progress of a campaign, and the result of a fault campaign as text.

use std::io;

use campaign::{Ended, Runner, SeedResult, Summary, ViolationRecord};
use determinism::Time;
use engine::describe::counted;
use indicatif::ProgressBar;
use terminal::console::Tone;
use terminal::{Console, progress_bar};

use super::arguments::ExploreArgs;
use super::coverage::saturation;
use super::document::by_invariant;
use crate::output::print_line;

/// How many failing seeds are printed in full.
const MAX_PRINTED: usize = 10;

/// A bar on standard error, if that is a terminal. If the number of seeds is unknown, it only counts them.
pub(super) fn progress(runner: &Runner, seeds: u64) -> ProgressBar {
    let template = if runner.until.is_some() || runner.until_saturated {
        "{pos} seeds, {per_sec}, {elapsed} {wide_msg}"
    } else {
        "{bar:30} {pos}/{len} seeds, {per_sec}, {eta} left {wide_msg}"
    };
    progress_bar(seeds, template)
}

/// Advances the bar. Only the thread that holds the lock on standard error may call this; any other would deadlock.
pub(super) fn advance(progress: &ProgressBar, result: &SeedResult, before: &Summary) {
    progress.inc(1);
    if result.has_failed() && !result.is_pending() {
        progress.set_message(format!("{} failed", before.failed + 1));
    }
}

/// The console is borrowed by the code that waits for this seed, so the warning goes to standard error directly.
pub(super) fn warn_slow_seed(seed: u64, waited: std::time::Duration) {
    let seconds = waited.as_secs();
    eprintln!(
        "warning: seed {seed} has run for {seconds} s, and may never end; --seeds {seed} runs it alone"
    );
}

/// A line for each failure and each cause that no earlier seed had.
fn new_findings(args: &ExploreArgs, result: &SeedResult, before: &Summary) -> Vec<String> {
    if args.seeds.count() == 1 || result.is_pending() {
        return Vec::new();
    }
    let found = format!("found with seed {}", result.seed);
    let is_new = |violation: &&ViolationRecord| {
        result.path.is_none()
            && !before.has(violation)
            && (args.verbose
                || violation.known_bugs.is_empty() && result.predecessor_of(violation).is_none())
    };
    let mut lines: Vec<String> = result
        .violations
        .iter()
        .filter(is_new)
        .map(|violation| {
            format!(
                "{found} ({}): {violation}",
                args.describe_causes(&violation.known_bugs, &violation.probably)
            )
        })
        .collect();
    if let Some(path) = &result.path {
        let new = path
            .new_failure
            .iter()
            .filter(|failure| before.new_paths.times(failure) == 0);
        lines.extend(new.map(|failure| {
            format!(
                "{found} ({}): {}",
                super::comparison::probably(&failure.probably)
                    .as_deref()
                    .unwrap_or("no known bug"),
                failure.invariant.as_deref().unwrap_or("upgrade path")
            )
        }));
        let causes = path
            .causes
            .iter()
            .filter(|cause| args.verbose && !args.new_only && before.causes.times(cause) == 0);
        lines.extend(causes.map(|cause| format!("{found} (this is {cause})")));
    }
    lines
}

/// Advances the bar, and prints new failures on standard error while seeds still run.
pub(super) fn report_seed(
    console: &mut Console,
    args: &ExploreArgs,
    progress: &ProgressBar,
    result: &SeedResult,
    before: &Summary,
) {
    advance(progress, result, before);
    for line in new_findings(args, result, before) {
        // If the stream stays broken, printing the summary fails.
        let _ = progress.suspend(|| writeln!(console.err, "{line}").and(console.err.flush()));
    }
}

pub(super) fn print_failures(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &Summary,
) -> io::Result<()> {
    for result in summary.failures.iter().take(MAX_PRINTED) {
        let label = console.paint(Tone::Bad, &format!("seed {}", result.seed));
        for violation in &result.violations {
            writeln!(console.out, "{label}: {violation}")?;
            let time = Time::from_micros(violation.at_us);
            let context = format!("  at {time}: {}", violation.says);
            print_line(console, Tone::Faint, &context)?;
            let causes = args.describe_causes(&violation.known_bugs, &violation.probably);
            writeln!(console.out, "  {causes}")?;
        }
        let drawn = campaign::standard_description(&result.drawn);
        writeln!(
            console.out,
            "  generated: {drawn}\n  hash {:016x}",
            result.hash
        )?;
        let again = args.repeat_command(result.seed);
        writeln!(console.out, "  again: {again}\n")?;
    }
    let more = summary.failures.iter().skip(MAX_PRINTED);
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

pub(super) fn print_verdict(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &Summary,
    ended: Ended,
) -> io::Result<()> {
    let failed = summary.failed;
    let verdict = if summary.ran() == 0 {
        "nothing was checked".to_owned()
    } else if failed == 0 && args.baseline.is_some() {
        let tone = if summary.has_no_verdict() {
            Tone::Strong
        } else {
            Tone::Good
        };
        console.paint(tone, &super::comparison::headline(summary))
    } else if failed == 0 && args.new_only {
        console.paint(Tone::Good, "no new failure")
    } else if failed == 0 && summary.hidden > 0 {
        console.paint(Tone::Good, "no failure that is not accepted")
    } else if failed == 0 {
        console.paint(Tone::Good, "all passed")
    } else {
        let counts = by_invariant(summary).into_iter();
        let counts: Vec<String> = counts.map(|(id, count)| format!("{id}: {count}")).collect();
        let suffix = match args.baseline {
            Some(_) => ", unlike the baseline".to_owned(),
            None if args.has_jars() => String::new(),
            None => format!(", {} with no known cause", summary.new),
        };
        let text = format!("{failed} failed ({}){suffix}", counts.join(", "));
        console.paint(Tone::Bad, &text)
    };
    let seeds = seeds_ran(args, summary, ended, "seed");
    let (profile, releases) = (&args.profile, args.kafka_argument());
    writeln!(console.out, "{profile}, {releases}: {seeds}: {verdict}")?;
    if profile.leaves_contract() {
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

/// How many seeds have run, and why the other requested ones have not.
pub(super) fn seeds_ran(args: &ExploreArgs, summary: &Summary, ended: Ended, unit: &str) -> String {
    let is_bounded = !args.seeds.is_unbounded();
    let why = match ended {
        Ended::Interrupted => ", then interrupted",
        Ended::Time if is_bounded => ", then out of time",
        _ => "",
    };
    if is_bounded && !why.is_empty() {
        let requested = counted(args.seeds.count(), unit);
        format!("{} of {requested}{why}", summary.ran())
    } else {
        format!("{}{why}", counted(summary.ran(), unit))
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
    if let Some((took, seed)) = summary.slowest {
        let took = Time::from_micros(took);
        writeln!(console.out, "the slowest recovery took {took}: seed {seed}")?;
    }
    Ok(())
}

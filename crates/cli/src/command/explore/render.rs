//! Prints the progress of a campaign (one randomized simulation per seed).

use std::io;

use campaign::{ForeignSearch, Runner, SeedResult, Summary, ViolationRecord};
use engine::describe::{counted, escape_unprintable};
use engine::judge::RunResult;
use indicatif::ProgressBar;
use itertools::join;
use terminal::{Console, progress_bar};

use super::arguments::ExploreArgs;
use super::meaning::{NO_INVARIANT, meaning};

/// Creates the progress bar. If the campaign can stop early, only the number of completed seeds is shown.
pub(super) fn progress(runner: &Runner, seed_count: u64) -> ProgressBar {
    let template = if runner.deadline.is_some() || runner.until_saturated {
        "{pos} seeds, {per_sec}, {elapsed} {wide_msg}"
    } else {
        "{bar:30} {pos}/{len} seeds, {per_sec}, {eta} left {wide_msg}"
    };
    progress_bar(seed_count, template)
}

pub(super) fn advance(progress: &ProgressBar, result: &SeedResult, summary_so_far: &Summary) {
    progress.inc(1);
    if result.result() != RunResult::Passed && !result.is_pending() {
        let mut results = summary_so_far.results;
        results.add(result.result(), 1);
        let (known_bug, failed) = (results.known_bug, results.failed);
        progress.set_message(format!("{known_bug} hit a known bug, {failed} failed"));
    }
}

/// Warns about a slow seed. Writes directly to standard error, because the `Console` is mutably borrowed while seeds run.
pub(super) fn warn_slow_seed(seed: u64, elapsed: std::time::Duration) {
    let seconds = elapsed.as_secs();
    eprintln!(
        "warning: seed {seed} has run for {seconds} s, and may never end; --seed {seed} runs it alone"
    );
}

/// A line for each failure that no earlier seed had. Those with a known cause need `--verbose`.
fn new_failures(args: &ExploreArgs, result: &SeedResult, summary_so_far: &Summary) -> Vec<String> {
    if args.seeds.count() == 1 {
        return Vec::new();
    }
    let prefix = format!("found with seed {}", result.seed);
    let describe = |id: &str| format!("{prefix}: {} ({id})", meaning(id));
    let is_shown = |violation: &&ViolationRecord| {
        args.is_verbose()
            || violation.known_bugs.is_empty() && result.predecessor_of(violation).is_none()
    };
    if result.is_pending() {
        let failures = summary_so_far.new_unconfirmed_failures(result).into_iter();
        let line = |failure: &ViolationRecord| {
            format!(
                "{}, not on the baseline (unconfirmed)",
                describe(&failure.id)
            )
        };
        return failures.filter(is_shown).map(line).collect();
    }
    let Some(path) = &result.path else {
        let violations = result.violations.iter().filter(is_shown);
        let first = violations.filter(|violation| !summary_so_far.contains_failure(violation));
        return first.map(|violation| describe(&violation.id)).collect();
    };
    let failures = path
        .new_failure
        .iter()
        .filter(|failure| summary_so_far.new_paths.times(failure) == 0)
        .map(|failure| describe(failure.invariant.as_deref().unwrap_or(NO_INVARIANT)));
    let causes = path.causes.iter().filter(|cause| {
        args.is_verbose() && !args.new_only && summary_so_far.causes.times(cause) == 0
    });
    failures
        .chain(causes.map(|cause| format!("{prefix}: {cause}")))
        .collect()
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
        let _ = progress.suspend(|| console.notify(&line).and(console.err.flush()));
    }
}

/// Reports a search that another revision has left in the resume file.
pub(super) fn note_foreign_search(console: &mut Console, search: &ForeignSearch) -> io::Result<()> {
    let count = search.ran.iter().map(|seeds| seeds.count());
    let count = counted(count.fold(0, u64::saturating_add), "seed");
    let (label, failed) = match &search.failed[..] {
        [] => ("note", "none failed".to_owned()),
        seeds => ("warning", format!("these failed: {}", join(seeds, " "))),
    };
    writeln!(
        console.err,
        "{label}: an earlier search ran {count} ({}), and {failed}. They have other runs in this kraftsim, so they do not count here.\n  \
         {} repeats them: {} --seeds {}",
        join(&search.ran, " "),
        search.program,
        escape_unprintable(&search.command),
        join(search.failed.iter().chain(&search.ran).take(1), "")
    )
}

/// The number of seeds with each result, and how many give the exit status 1, if some of those hit only known bugs.
pub(super) fn describe_counts(summary: &Summary) -> String {
    if summary.failed > summary.results.failed {
        format!("{}; {} not accepted", summary.results, summary.failed)
    } else {
        summary.results.to_string()
    }
}

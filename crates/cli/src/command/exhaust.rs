//! `kraftsim exhaust`: tries every combination of a few faults (each is called a path), from the end of a scenario or from one of its lines.

mod document;
mod render;
mod reproduce;
mod results;
pub(super) mod start;

use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use campaign::jobs::Jobs;
use clap::Args;
use determinism::Time;
use engine::playback::Options;
use files::parsed::parse_with_files;
use files::scenarios;
use releases::Release;
use search::exhaust::{Bounds, ExhaustiveSearch, Reductions};
use terminal::{CommandError, Console, Exit, catch_interrupt, progress_bar};

use self::reproduce::Reproducer;
use self::results::{Limit, SearchSummary};
use super::bench::process::peak_rss_bytes;
use super::run::render::{print_search_warnings, print_warnings};
use super::{observe, outcomes};
use crate::accept::AcceptArgs;
use crate::jobs_args::JobsArgs;
use crate::printing::{check_output_file, line_at, print_if_error, reject};
use crate::release_args::{OverrideArgs, release_parser};
use crate::verdict::{CommandOutcome, VerdictArgs};

const AFTER_HELP: &str = "\
The scenario runs first; then the nodes that are down are started. From there, the search tries every path with at most the given \
numbers of faults, those with the fewest first. A path ends when a controller is active and every node that can reach it has caught up, which must \
happen within 60 s after its last fault, and again after one more record. All invariants and `never` lines are checked, and at the end of every path \
the `expect` lines that end the scenario. Each distinct problem is listed with its faults. With --from-line, the faults begin earlier, and the later \
lines run on every path. docs/exhaustive-search.md explains the bounds. To try single faults over a whole scenario, use `kraftsim sweep`.\n\n\
A power loss of a sole voter can lose a confirmed write: that is the known bug COMMIT-BEFORE-SYNC.\n\n\
Exit status: 0 every path passed, is as expected, or hit only accepted known bugs; 1 another violation, or a line fails; 2 no verdict, \
or bad input; 130 incomplete, because of --for, --max-memory or Ctrl-C.";

/// Arguments of `kraftsim exhaust`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[non_exhaustive]
#[command(arg = crate::output_args::verbose_flag())]
pub struct ExhaustArgs {
    /// The scenario that each path begins with
    #[arg(value_name = "FILE")]
    pub scenario: PathBuf,
    /// Begin the faults at this line, and run it and the later lines on every path. The default is the end of the scenario or, if the
    /// cluster has settled there, the last change after which a node writes or sends something
    #[arg(long, value_name = "N", value_parser = start::parse_line_number)]
    pub from_line: Option<usize>,
    /// The known bugs that give exit status 0.
    #[command(flatten)]
    pub accept: AcceptArgs,
    #[command(flatten)]
    vary: crate::vary::VaryArgs,
    #[command(flatten)]
    observe: observe::ObserveArgs,
    /// Maximum number of process crashes per path: before any disk operation, or after a write or a send
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = count_parser())]
    pub crashes: u32,
    /// Maximum number of power losses per path: crashes that also lose all unsynced data
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = count_parser())]
    pub power_losses: u32,
    /// Maximum number of lost messages per path
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = count_parser())]
    pub drops: u32,
    /// Maximum number of messages per path that are overtaken by another message or by a timer of the receiver
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = count_parser())]
    pub reorderings: u32,
    /// Maximum number of early Raft timeouts per path
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = count_parser())]
    pub timeouts: u32,
    /// How long a killed process stays down
    #[arg(long, value_name = "TIME", default_value = "1s", value_parser = parse_delay)]
    pub restart_after: Time,
    /// Try faults for at least this simulated time, even if the cluster has settled
    #[arg(long, value_name = "TIME", value_parser = parse_delay)]
    pub window: Option<Time>,
    /// Stop after this wall-clock time, and report the search as incomplete
    #[arg(long = "for", value_name = "TIME", default_value = "5min", value_parser = super::explore::parse_time_limit)]
    pub length: Duration,
    /// Stop when peak memory use reaches this limit (on Linux), and report the search as incomplete
    #[arg(long, value_name = "MIB", default_value_t = 4096, value_parser = clap::value_parser!(u64).range(1..=1 << 30))]
    pub max_memory: u64,
    /// Turn off the state-space reductions, which skip paths that lead to the same states as others. Use this to verify them
    #[arg(long)]
    pub no_reductions: bool,
    /// Run every process on this release or rule-set file
    #[arg(long, value_name = "RELEASE", value_parser = release_parser())]
    pub kafka: Option<Release>,
    /// The bug and rule overrides.
    #[command(flatten)]
    pub overrides: OverrideArgs,
    /// Write the counterexample, or a path that fails an expectation, as a scenario
    #[arg(long, value_name = "FILE")]
    pub write: Option<PathBuf>,
    #[command(flatten)]
    jobs: JobsArgs,
    /// The output format.
    #[command(flatten)]
    pub output: VerdictArgs,
}

fn count_parser() -> impl clap::builder::TypedValueParser<Value = u32> {
    clap::value_parser!(u32).range(0..=9)
}

/// Parses a delay of at most 30 s, so that the cluster can still recover within the 60 s that the liveness invariant (LIVE-1) allows.
fn parse_delay(text: &str) -> Result<Time, String> {
    let time = scenario::duration::parse(text).map_err(|problem| problem.to_string())?;
    let is_in_range = (Time::from_millis(1)..=Time::from_secs(30)).contains(&time);
    is_in_range
        .then_some(time)
        .ok_or_else(|| "expected a time from 1ms to 30s".to_owned())
}

impl ExhaustArgs {
    fn bounds(&self) -> Bounds {
        let mut bounds = Bounds::default();
        (bounds.crashes, bounds.power_losses, bounds.drops) =
            (self.crashes, self.power_losses, self.drops);
        (bounds.reorderings, bounds.timeouts) = (self.reorderings, self.timeouts);
        (bounds.restart_after, bounds.window) =
            (self.restart_after, self.window.unwrap_or(Time::ZERO));
        bounds
    }
}

/// Runs the command.
pub fn run(args: &ExhaustArgs, console: &mut Console) -> Result<Exit, CommandError> {
    check_output_file(args.write.as_deref(), "--write")?;
    let variant = args.vary.only(&scenarios::find_one(&args.scenario)?)?;
    let (flags, source) = (variant.flags() + &args.accept.flag(), variant.source);
    args.vary.check_release(args.kafka)?;
    args.observe.check(&source)?;
    let (jobs, started_at) = (args.jobs.start()?, Instant::now());
    let mut options = args.overrides.options(args.kafka)?;
    options.questions.clone_from(&args.observe.questions);
    let (scenario, inputs) = match parse_with_files(&source) {
        Ok(parsed) => parsed,
        Err(problem) => return reject(console, &problem),
    };
    let accepted = args.accept.resolve()?;
    let search_from = |start, options: &Options| {
        let settings = (options, accepted.clone());
        catch_interrupt(|| {
            ExhaustiveSearch::beginning_at(start, &scenario, settings, &inputs, args.bounds())
        })
    };
    let (start, search) = match args.from_line {
        Some(line) => {
            let start = start::at_line(&source, &scenario, line)?;
            (start, search_from(start, &options))
        }
        None => start::choose(&scenario, |start| search_from(start, &options)),
    };
    let mut reproducer = Reproducer {
        source: &source,
        options: &options,
        flags,
        expect_line: None,
        inputs: &inputs,
    };
    let mut search = match search {
        None => return Ok(Exit::Interrupted),
        Some(Ok(search)) => search,
        Some(Err(reason)) => {
            let Some(results) = start::own_failure(&reproducer, accepted) else {
                return start::refuse(console, &source, reason);
            };
            let mut summary = SearchSummary {
                results,
                ..SearchSummary::default()
            };
            summary.add_rows(&reproducer);
            return output_results(args, None, &summary, &reproducer, console);
        }
    };
    print_warnings(console, &source, &search.warnings)?;
    if args.no_reductions {
        search.reductions = Reductions::Off;
    }
    let mut summary = search_by_depth(args, &search, &jobs, started_at, args.bounds().depth());
    let warnings = &summary.results.warnings;
    print_search_warnings(console, (&source, &scenario), &search.warnings, warnings)?;
    summary.from_line = start::line_number(&source, &scenario, start);
    summary.is_line_chosen = args.from_line.is_some();
    summary.moved_lines = search
        .expectations
        .iter()
        .map(|line| line_at(&source.text, line.span.start))
        .collect();
    reproducer.expect_line = summary.moved_lines.first().copied();
    summary.add_rows(&reproducer);
    // If the effect of a change cannot be determined, it is assumed to have one.
    let has_effect = |reverted: &Options| {
        let reverted = search_from(start, reverted).and_then(Result::ok);
        reverted.is_none_or(|reverted| differs(args, &jobs, (&search, &summary), reverted))
    };
    let effects =
        search::ScenarioInputs::new(&scenario, &options, &inputs).change_effects(has_effect);
    let revert = |id| has_effect(&outcomes::revert_rule(&options, id));
    summary.unused_rules = outcomes::unused_in_scenario(&source.text, &options, revert);
    (summary.results.batch.doubts).extend(outcomes::doubts_about(&effects));
    outcomes::warn_unused_rules(console, &summary.unused_rules, "every path is")?;
    summary.add_doubts(&scenario, &options);
    output_results(args, Some(&search), &summary, &reproducer, console)
}

/// There is no `search` if the scenario fails before one can begin.
fn output_results(
    args: &ExhaustArgs,
    search: Option<&ExhaustiveSearch>,
    summary: &SearchSummary,
    reproducer: &Reproducer<'_>,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let failing_text = reproducer.failing_text(&summary.results)?;
    let written = args.write.as_deref().zip(failing_text);
    let write_result = written.map(|(file, text)| reproducer.write(file, &text));
    let written = print_if_error(write_result.transpose(), console)?.flatten();
    let written = written.as_deref();
    let answer = render::answer(search, summary, args.bounds(), reproducer, written);
    let verdict = CommandOutcome::new("exhaust", &summary.results.batch, &answer)
        .accepting(&args.accept.accept);
    let document = || document::document(reproducer.source, search, summary, args.bounds());
    args.output.give(console, &verdict, document)
}

/// Whether the `reverted` search, which lacks one change, can have other paths than the finished one.
fn differs(
    args: &ExhaustArgs,
    jobs: &Jobs,
    (search, summary): (&ExhaustiveSearch, &SearchSummary),
    mut reverted: ExhaustiveSearch,
) -> bool {
    reverted.reductions = search.reductions;
    let hash = |search, depth| {
        search_by_depth(args, search, jobs, Instant::now(), depth)
            .results
            .hash
    };
    // Compare the fault-free paths first: they are cheap, and usually differ already.
    summary.limit.is_some()
        || hash(&reverted, 0) != hash(search, 0)
        || hash(&reverted, args.bounds().depth()) != summary.results.hash
}

/// Searches by iterative deepening: first the run without faults, then all runs with one fault, and so on.
fn search_by_depth(
    args: &ExhaustArgs,
    search: &ExhaustiveSearch,
    jobs: &Jobs,
    started_at: Instant,
    max_depth: u32,
) -> SearchSummary {
    let reached_limit = OnceLock::new();
    let must_stop = || {
        if jobs.interrupted() {
            reached_limit.get_or_init(|| Limit::Signal);
        } else if started_at.elapsed() > args.length {
            reached_limit.get_or_init(|| Limit::Time);
        }
        reached_limit.get().is_some()
    };
    let mut summary = SearchSummary::default();
    for depth in 0..=max_depth {
        let progress = progress_bar(
            search.tasks() as u64,
            &format!("paths with {depth} faults {{bar:30}} {{pos}}/{{len}} {{elapsed}}"),
        );
        let completed = jobs.stream(
            0..search.tasks() as u64,
            || !must_stop(),
            |task| search.search(depth, task as usize, &must_stop),
            |task_result| {
                progress.inc(1);
                summary.results.merge(task_result);
                if peak_rss_bytes().is_some_and(|bytes| bytes >> 20 >= args.max_memory) {
                    reached_limit.get_or_init(|| Limit::Memory);
                }
                // Tasks are ordered by the time of their first fault, so the first counterexample is the earliest.
                if summary.results.counterexample.is_some() {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            },
        );
        progress.finish_and_clear();
        if summary.results.counterexample.is_some() {
            break;
        }
        if completed < search.tasks() as u64 || summary.results.is_incomplete {
            summary.limit = Some(reached_limit.get().copied().unwrap_or(Limit::Signal));
            break;
        }
        summary.complete_depth = Some(depth);
        if depth == 0 {
            summary.own_checks = summary.results.checks.clone();
        }
        if !search.has_paths_with_faults() {
            break;
        }
    }
    summary
}

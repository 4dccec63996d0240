//! `kraftsim exhaust`: tries every combination of a few faults (each is called a path), starting from the final state of a scenario.

mod render;

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use campaign::jobs::{Jobs, MAX_JOBS};
use clap::Args;
use determinism::Time;
use engine::playback::Options;
use files::parsed::parse_with_files;
use files::problems::LocatedProblem;
use files::scenarios::{self, ScenarioText};
use releases::Release;
use search::exhaust::{Bounds, Counterexample, ExhaustiveSearch, Reductions, StartError};
use terminal::{CommandError, Console, Diagnosis, Exit, catch_interrupt, progress_bar};

use self::render::{Limit, ScenarioChanges, SearchSummary};
use super::bench::process::peak_rss_bytes;
use super::outcomes;
use super::run::render::print_search_warnings;
use super::run::report::{RunReport, reproducer, with_text};
use crate::output::{check_output_file, reject, strings};
use crate::output_args::OutputArgs;
use crate::release_args::{OverrideArgs, release_parser};

const AFTER_HELP: &str = "\
The scenario runs first; then the nodes that are down are started. From there, the search tries every path with at most the given \
numbers of faults, those with the fewest first. A path ends when a controller is active and every node that can reach it has caught up, which must \
happen within 60 s after its last fault, and again after one more record. All invariants and `never` lines are checked, and at the end of every path \
the `expect` lines that end the scenario. The distinct outcomes are listed. docs/exhaustive-search.md explains the bounds. To try \
single faults over a whole scenario, use `kraftsim sweep`.\n\n\
A power loss of a sole voter is outside the fault model: it advances its high watermark before it syncs, which violates LOG-1.\n\n\
Exit status: 0 no violation within the bounds; 1 a violation, or an expectation fails; 2 bad usage, or the search cannot start from \
the scenario; 130 incomplete, because of --for, --max-memory or Ctrl-C.";

/// Arguments of `kraftsim exhaust`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[non_exhaustive]
pub struct ExhaustArgs {
    /// The scenario whose final state is the starting point of the search
    #[arg(value_name = "FILE")]
    pub scenario: PathBuf,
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
    #[arg(long, alias = "on", value_name = "RELEASE", value_parser = release_parser())]
    pub kafka: Option<Release>,
    /// The bug and rule overrides.
    #[command(flatten)]
    pub quirks: OverrideArgs,
    /// Write the counterexample, or a path that fails an expectation, as a scenario
    #[arg(long, value_name = "FILE")]
    pub write: Option<PathBuf>,
    /// Number of worker threads; the default is the number of processors
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=MAX_JOBS))]
    pub jobs: Option<u16>,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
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
    let source = scenarios::find_one(&args.scenario)?;
    let (jobs, started_at) = (Jobs::new(args.jobs)?, Instant::now());
    let options = args.quirks.options(args.kafka)?;
    let (scenario, inputs) = match parse_with_files(&source) {
        Ok(parsed) => parsed,
        Err(problem) => return reject(console, &problem),
    };
    let search_with = |options: &Options| {
        catch_interrupt(|| ExhaustiveSearch::of(&scenario, options, &inputs, args.bounds()))
    };
    let mut search = match search_with(&options) {
        None => return Ok(Exit::Interrupted),
        Some(Ok(search)) => search,
        Some(Err(StartError::Scenario(problem))) => {
            return reject(console, &LocatedProblem::new(&source, problem));
        }
        Some(Err(other)) => return Err(start_error(&source, &other).into()),
    };
    super::run::render::print_warnings(console, &source, &search.warnings)?;
    if args.no_reductions {
        search.reductions = Reductions::Off;
    }
    let mut summary = search_by_depth(args, &search, &jobs, started_at, args.bounds().depth());
    let warnings = &summary.results.warnings;
    print_search_warnings(console, (&source, &scenario), &search.warnings, warnings)?;
    summary.changes = ScenarioChanges::of(&search, &source.text);
    let expect_line = summary.changes.moved_lines.first().copied();
    summary.rows = render::rows(&summary.results, &source.masked_text(), |commands| {
        outcomes::insert_command((&source, &scenario), &options, &[(expect_line, commands)])
    });
    let changes = outcomes::scenario_rule_changes(&source.text, &options);
    let additions = (changes, &options.bug_overrides().with[..]);
    let search_without = |id: &str| search_with(&outcomes::revert_rule(&options, id))?.ok();
    summary.unused_rules =
        unused_rules(args, (&search, &summary), additions, &jobs, search_without);
    outcomes::warn_unused_rules(console, &summary.unused_rules, "every path is")?;
    let counterexample = summary.results.counterexample.as_ref();
    let report = counterexample
        .map(|counterexample| replay_counterexample(&source, counterexample, &options, expect_line))
        .transpose()?;
    if let Some(report) = &report {
        summary.results.checks.merge(report.checks());
    }
    let failing_text = report
        .as_ref()
        .map(|report| report.source.text.clone())
        .or_else(|| failing_scenario(&source, &summary, expect_line));
    let write_result = args
        .write
        .as_ref()
        .zip(failing_text)
        .map(|(file, text)| write_scenario(file, (&source, &text), &options, &inputs));
    let file = args
        .write
        .as_deref()
        .filter(|_| matches!(write_result, Some(Ok(()))));
    let repeat_command = file.map(|file| {
        let file = engine::describe::shell::path(file);
        format!("kraftsim run {file}{}", outcomes::flags(&options))
    });
    render::print(
        console,
        args.output.format(),
        (&source.name, args.bounds()),
        &summary,
        report.as_ref(),
        repeat_command.as_deref(),
    )?;
    write_result.transpose()?;
    Ok(
        Exit::failed_if(u64::from(counterexample.is_some()) + summary.failed_path_count())
            .max(Exit::interrupted_if(summary.limit.is_some())),
    )
}

fn start_error(source: &ScenarioText, reason: &StartError) -> Diagnosis {
    let advice = match reason {
        StartError::NoMajority => {
            "add `heal` or `resume` at the end; `kraftsim sweep` also accepts a cluster that does not recover"
        }
        _ => {
            "end the scenario just before what you want to test, such as a request without `admin`; in a cluster at rest, --window 600ms covers one idle write"
        }
    };
    Diagnosis::new(reason.to_string())
        .at(source.name.clone())
        .advice(advice)
}

/// The ids of the rule changes that do not affect the search. `search_without(id)` builds the same search with that change reverted.
fn unused_rules(
    args: &ExhaustArgs,
    (search, summary): (&ExhaustiveSearch, &SearchSummary),
    (changes, injected): (Vec<releases::RuleChange>, &[String]),
    jobs: &Jobs,
    search_without: impl Fn(&str) -> Option<ExhaustiveSearch>,
) -> Vec<String> {
    // The closure returns whether the change affects the search. If that cannot be determined, it assumes so.
    outcomes::unused_rules(changes, injected, |id| {
        let Some(mut reverted) = search_without(id).filter(|_| summary.limit.is_none()) else {
            return true;
        };
        reverted.reductions = search.reductions;
        // Compare the fault-free paths first: they are cheap, and usually differ already.
        let hash = |search, depth| {
            search_by_depth(args, search, jobs, Instant::now(), depth)
                .results
                .hash
        };
        hash(&reverted, 0) != hash(search, 0)
            || hash(&reverted, args.bounds().depth()) != summary.results.hash
    })
}

/// Inserts the commands of a path that fails an expectation into the scenario, before `expect_line`; `None` if no path fails one.
fn failing_scenario(
    source: &ScenarioText,
    summary: &SearchSummary,
    expect_line: Option<usize>,
) -> Option<String> {
    let (_, (_, commands)) = summary
        .results
        .outcomes
        .iter()
        .find(|(final_state, _)| !final_state.failed_lines.is_empty())?;
    let mut lines: Vec<String> = source.text.lines().map(str::to_owned).collect();
    let at = expect_line.map_or(lines.len(), |line| line - 1);
    lines.splice(at..at, commands.iter().map(ToString::to_string));
    Some(lines.join("\n") + "\n")
}

/// Writes a failing path as a scenario. The `--rule` overrides are written into the file, so that it runs without that option.
fn write_scenario(
    file: &Path,
    (source, text): (&ScenarioText, &str),
    options: &Options,
    inputs: &search::InputFiles,
) -> Result<(), Diagnosis> {
    let has_changed_rules =
        !outcomes::changed_rules(options.release, options.bug_overrides()).is_empty();
    let text = match scenario::parse(text) {
        Ok(parsed) if has_changed_rules => {
            let changed = viewer::with_options(&parsed, options);
            reproducer(&changed, &changed.to_string(), &Options::default(), inputs)
        }
        Ok(parsed) => reproducer(&parsed, text, options, inputs),
        Err(_) => scenario::with_version_line(text),
    };
    scenarios::write_new(
        file,
        &scenarios::rebase_paths(&text, &source.path, file)?,
        "--write",
    )
}

/// Searches by iterative deepening: first the run without faults, then all runs with one fault, and so on.
fn search_by_depth(
    args: &ExhaustArgs,
    search: &ExhaustiveSearch,
    jobs: &Jobs,
    started_at: Instant,
    max_depth: u32,
) -> SearchSummary {
    let (time_limit, reached_limit) = (args.length, OnceLock::new());
    let must_stop = || {
        let reached = if jobs.interrupted() {
            Some(Limit::Signal)
        } else {
            (started_at.elapsed() > time_limit).then_some(Limit::Time)
        };
        reached
            .map(|reached| reached_limit.get_or_init(|| reached))
            .or(reached_limit.get())
            .is_some()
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
    }
    summary
}

/// Runs the counterexample as a scenario, and checks that it reproduces.
fn replay_counterexample(
    source: &ScenarioText,
    counterexample: &Counterexample,
    options: &Options,
    expect_line: Option<usize>,
) -> Result<RunReport, Diagnosis> {
    let commands = strings(&counterexample.commands);
    // Omit the final `expect` lines: the counterexample stops at its violation, before they apply.
    let prefix: Vec<&str> = source
        .text
        .lines()
        .take(expect_line.map_or(usize::MAX, |line| line - 1))
        .collect();
    let text = format!(
        "{}\n\n# Found by `kraftsim exhaust`. To repeat it: kraftsim run FILE{}\n{}\n",
        prefix.join("\n").trim_end(),
        outcomes::flags(options),
        commands.join("\n")
    );
    let report = super::run::run_scenario(with_text(source, &text), options).ok();
    report
        .filter(|report| report.outcome.hash == counterexample.hash)
        .ok_or_else(|| {
            Diagnosis::new(format!(
                "the search found a path that does not repeat as a scenario: {}",
                counterexample.violation
            ))
            .found(commands.join("; "))
            .advice("this is a bug in kraftsim: please report it with the command that you ran")
        })
}

//! Runs scenario files and prints a summary of their results.

pub(crate) mod answer;
pub(crate) mod baseline;
mod distribution;
pub(crate) mod document;
mod execution;
pub(crate) mod findings;
pub(crate) mod html;
pub(crate) mod insertion;
pub(crate) mod kafka_logs;
pub(crate) mod keep;
mod kip_states;
mod likeness;
pub(crate) mod measurements;
pub(crate) mod notes;
mod release_notes;
pub(crate) mod render;
pub(crate) mod report;
mod seed_measurements;
mod seeds;
mod timed_faults;
mod varied;

use std::path::PathBuf;

use campaign::Seeds;
use campaign::jobs::{Jobs, MAX_JOBS};
use clap::Args;
use engine::judge::{Doubt, FailureKey, RunKind};
use engine::playback::Options;
use files::json::Secrets;
use files::loader::Loader;
use files::new_folder::{Access, check_different};
use files::problems::LocatedProblem;
use files::scenarios;
use files::scenarios::ScenarioText;
use releases::Release;
use summary::Summary;
use terminal::{
    CommandError, Console, Diagnosis, Exit, catch_interrupt, progress_bar, with_progress,
};
use world::Wire;

use self::answer::Answer;
use self::execution::run_once;
pub(crate) use self::execution::{
    find_causes, run_scenario, run_scenario_with_secrets, run_scenario_without_causes,
    run_with_loader,
};
use self::insertion::FileLines;
use self::report::{RunReport, batch_of};
use super::outcomes;
use crate::accept::AcceptArgs;
use crate::jars_args::{self, JarsArgs, JvmGuard};
use crate::log_args::LogArgs;
use crate::output::overwrite;
use crate::release_args::{OverrideArgs, release_or_jars_parser};
use crate::trace_args::TraceArgs;
use crate::vary::Variant;
use crate::verdict::VerdictArgs;

/// Arguments of `kraftsim run`.
#[derive(Clone, Debug, Args)]
#[command(
    after_help = "Exit status: 0 every scenario passed, is as expected, or hit only accepted known bugs; 1 a known bug that is not accepted, \
                  another violation, a failed expectation, different output, an unexpected exit, or a command without effect; 2 a scenario \
                  cannot be read, a safety check stopped, or --with or --rule changed no run; 130 some seeds did not run."
)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
#[command(arg = crate::output_args::verbose_flag())]
pub struct RunArgs {
    /// Scenario files, or directories of them
    #[arg(value_name = "FILE|DIR", required = true)]
    pub paths: Vec<PathBuf>,
    /// Write what the commands print into the scenarios as their expected output
    #[arg(long, conflicts_with_all = ["kafka", "planted", "mended", "rule", "insert", "bound", "axes"])]
    pub bless: bool,
    /// Print each scenario with the output of its commands
    #[arg(long)]
    pub transcript: bool,
    /// Let a scenario fail if it has a warning
    #[arg(long)]
    pub deny_warnings: bool,
    /// The known bugs that give exit status 0.
    #[command(flatten)]
    pub accept: AcceptArgs,
    /// Also check the expectations with other seeds, which vary the timing, and print how long the waits take: 1 to N, A..B without B, or A..=B
    #[arg(long, value_name = "N|A..B", value_parser = seeds::parse_seeds)]
    pub seeds: Option<Seeds>,
    /// The values of the scenario's parameters.
    #[command(flatten)]
    pub vary: crate::vary::VaryArgs,
    /// What the runs of --seeds are grouped by.
    #[command(flatten)]
    pub observe: crate::observe::ObserveArgs,
    /// Number of worker threads; the default is the number of processors
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=MAX_JOBS))]
    pub jobs: Option<u16>,
    /// Repeat the run that --seeds makes with this seed; the output is not compared then
    #[arg(long = "seed", value_name = "SEED", conflicts_with_all = ["bless", "seeds"])]
    pub schedule: Option<u64>,
    /// Add commands, separated by semicolons, before this line or at the end; each command can have its own LINE. The output is
    /// not compared then
    #[arg(long, value_name = "[LINE:]COMMANDS")]
    pub insert: Option<String>,
    /// Let every process run this release, rule-set file or jars:DIR, whatever the scenarios say; their output is not compared then.
    /// It is also the default release of `format`
    #[arg(long, value_name = "RELEASE", value_parser = release_or_jars_parser(), conflicts_with = "bound")]
    pub kafka: Option<Release>,
    /// The releases that run real Kafka jars.
    #[command(flatten)]
    pub jars: JarsArgs,
    /// Also run each scenario on the jars in this directory, instead of those of --jars or --kafka. Fail only on failures that this baseline lacks
    #[arg(long, value_name = "DIR", value_parser = jars_args::parse_jars, conflicts_with_all = ["seeds", "schedule"])]
    pub baseline: Option<Release>,
    /// The bug and rule overrides. If any is set, the expected output is not compared.
    #[command(flatten)]
    pub quirks: OverrideArgs,
    /// Turn the wire encoding of messages on or off, whatever the scenarios say
    #[arg(long, value_name = "on|off", value_parser = parse_wire)]
    pub wire: Option<Wire>,
    /// Write the final state of every node into DIR/SCENARIO/node-N: its directories, and a server.properties that
    /// points to them. A node that still runs at the end is saved as if it were killed
    #[arg(long, value_name = "DIR")]
    pub keep: Option<PathBuf>,
    /// Write the runs as an HTML report: one file that needs no network
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// Show the passwords in commands, and keep passwords and SCRAM keys in the HTML report, which gets mode 0600 then
    #[arg(long)]
    pub show_secrets: bool,
    /// The log output of the simulated nodes.
    #[command(flatten)]
    pub log: LogArgs,
    /// The event trace.
    #[command(flatten)]
    pub trace: TraceArgs,
    /// The output format.
    #[command(flatten)]
    pub output: VerdictArgs,
}

pub(crate) fn parse_wire(text: &str) -> Result<Wire, String> {
    match text {
        "on" => Ok(Wire::On),
        "off" => Ok(Wire::Off),
        _ => Err("expected on or off".to_owned()),
    }
}

/// Runs the command.
pub fn run(args: &RunArgs, console: &mut Console) -> Result<Exit, CommandError> {
    run_sources(args, &scenarios::find(&args.paths)?, console)
}

/// Runs these scenarios instead of those in `args.paths`.
pub(crate) fn run_sources(
    args: &RunArgs,
    sources: &[ScenarioText],
    console: &mut Console,
) -> Result<Exit, CommandError> {
    args.output.check()?;
    let _log = args.log.begin();
    let options = options(args)?;
    args.check(sources)?;
    let jvm_guard = JvmGuard::new(args.jar_releases());
    if args.vary.is_table() {
        return varied::run(args, &options, sources, console);
    }
    let (mut reports, unreadable_count) = run_each(args, &options, sources, console)?;
    if let Some(seeds) = args.seeds {
        let template = "{bar:30} {pos}/{len} seeds, {per_sec}, {eta} left";
        let progress = progress_bar(seeds.count() * reports.len() as u64, template);
        seeds::run_all(&mut reports, seeds, &Jobs::new(args.jobs)?, &|| {
            progress.inc(1);
        });
    }
    let has_summary = args.report.is_some() || args.output.needs_summary();
    let injected = &options.bug_overrides().with;
    let unused_rules = with_progress("repeating some runs", || {
        for report in reports.iter_mut().filter(|_| has_summary) {
            seeds::add_examples(report, args.report.is_some());
        }
        // A bug is compared only if the verdict depends on that.
        let has_failed = reports.iter().any(RunReport::has_failed);
        let bugs = if has_failed || reports.is_empty() {
            &[][..]
        } else {
            injected
        };
        catch_interrupt(|| seeds::unused_changes(&reports, args.seeds, bugs))
    });
    let (is_interrupted, unused_rules) = (unused_rules.is_none(), unused_rules.unwrap_or_default());
    jars_args::check_drivers(args.jar_releases())?;
    jvm_guard.print_notes(console)?;
    outcomes::warn_unused_rules(console, &unused_rules, "every run is")?;
    if !reports.iter().any(RunReport::has_failed) {
        outcomes::warn_pedantic_bugs(console, injected)?;
    }
    if args.bless {
        bless(&mut reports, console)?;
    }
    // Write errors are returned only after the results have been printed.
    let keep = |dir| keep::save_directories(&reports, dir);
    let keep_result = args.keep.as_deref().map_or(Ok(()), keep);
    let is_private = |report| keep::access(report) == Access::OwnerOnly;
    if let (Some(dir), Ok(())) = (&args.keep, &keep_result)
        && reports.iter().any(is_private)
    {
        Access::OwnerOnly.warn(dir, console);
    }
    let mut batch = batch_of(&reports);
    batch.is_incomplete |= is_interrupted;
    batch.doubts.extend(outcomes::doubts(
        &unused_rules,
        &outcomes::requested_rules(&options),
    ));
    batch
        .doubts
        .extend((unreadable_count > 0).then_some(Doubt::Unchecked));
    if args.deny_warnings && !unused_rules.is_empty() {
        writeln!(console.err, "this fails because of --deny-warnings")?;
        batch.add_many((), RunKind::failed(FailureKey::default()), 0);
    }
    let answer = Answer {
        reports: &reports,
        unreadable_count,
        unused_rules: &unused_rules,
        batch: &batch,
    };
    let summary = has_summary.then(|| with_progress("explaining the result", || answer.summary()));
    let summary = summary.unwrap_or_else(|| Summary::section(""));
    let save_result = save_html(args, &options, (&answer, &summary), console);
    let exit = render::print(args, &answer, &summary, console)?;
    keep_result?;
    save_result?;
    Ok(exit)
}

impl RunArgs {
    /// Checks the options, so that a long run fails early.
    fn check(&self, sources: &[ScenarioText]) -> Result<(), Diagnosis> {
        check_different(&[("--keep", &self.keep), ("--report", &self.report)])?;
        if let Some(dir) = &self.keep {
            keep::check(sources, dir)?;
        }
        crate::report_file::check(self.report.as_deref())?;
        if self.baseline.is_some() && self.tested_jars().next().is_none() {
            let error = Diagnosis::new("--baseline compares two builds of Kafka");
            return Err(
                error.advice("name the other one with --kafka jars:DIR or --jars RELEASE=DIR")
            );
        }
        if self.seeds.is_none() && !self.observe.questions().is_empty() {
            return Err(Diagnosis::new("--observe groups several runs").advice("add --seeds N"));
        }
        if self.vary.is_table() && sources.len() > 1 {
            return Err(
                Diagnosis::new("--vary makes the table of one scenario").advice("name one file")
            );
        }
        sources
            .iter()
            .try_for_each(|source| self.observe.check(source))
    }

    /// Runs a scenario with its own seed, or that of `--seed`. The inner error is one of the scenario.
    fn first_run(
        &self,
        options: &Options,
        variant: &Variant,
    ) -> Result<Result<RunReport, LocatedProblem>, Diagnosis> {
        let mut source = report::with_text(&variant.source, &variant.source.text);
        let lines = match &self.insert {
            Some(commands) => insertion::insert(&mut source, commands)?,
            None => FileLines::default(),
        };
        let (mut loader, accepted) = (Loader::for_scenario(&source.path), self.accept.resolve()?);
        let input = (source, lines, &self.jars.bound[..]);
        let secrets = Secrets::shown_if(self.show_secrets);
        let report = run_once(input, options, &mut loader, self.schedule, secrets);
        jars_args::check_drivers(self.jar_releases())?;
        Ok(report.map(|mut report| {
            let policy = &mut report.outcome.judgement.policy;
            *policy = policy.clone().accepting(accepted);
            policy.denies_warnings = self.deny_warnings;
            find_causes(&mut report, loader);
            if self.schedule.is_some() {
                timed_faults::compare_with_other_seeds(&mut report);
            }
            report.flags = variant.flags() + &self.accept.flag();
            report.inserted.clone_from(&self.insert);
            // Skip the output comparison if commands were inserted, or if a `--baseline` run has no expected output.
            if self.insert.is_some() || self.baseline.is_some() && !report.scenario.has_transcript()
            {
                report.outcome.ignore_transcript();
            }
            seeds::ignore_timing_mismatches(&mut report);
            report
        }))
    }

    fn jar_releases(&self) -> impl Iterator<Item = Release> {
        self.tested_jars().chain(self.baseline)
    }

    fn tested_jars(&self) -> impl Iterator<Item = Release> {
        self.jars
            .bound
            .iter()
            .copied()
            .chain(self.kafka.filter(|release| release.runs_on_jars()))
    }
}

/// Runs each scenario. Returns the reports, and the number of scenarios that could not run.
fn run_each(
    args: &RunArgs,
    options: &Options,
    sources: &[ScenarioText],
    console: &mut Console,
) -> Result<(Vec<RunReport>, usize), CommandError> {
    let (mut reports, mut unreadable_count) = (Vec::new(), 0);
    let progress = progress_bar(sources.len() as u64, "{pos}/{len} scenarios, {elapsed}");
    for source in sources {
        let report = args.first_run(options, &args.vary.only(source)?)?;
        progress.inc(1);
        match report {
            Ok(mut report) => {
                let has_outputs = report.outcome.judgement.check_summary().outputs.is_some();
                if let Some(baseline) = args.baseline.filter(|_| has_outputs) {
                    baseline::compare(&mut report, baseline)?;
                }
                reports.push(report);
            }
            Err(problem) => {
                unreadable_count += 1;
                progress.suspend(|| write!(console.err, "{}", problem.render(console.style)))?;
            }
        }
    }
    let is_unused = |release: &Release| {
        unreadable_count == 0
            && jvm::Jars::for_release(*release).is_some_and(|jars| !jars.were_used())
    };
    match args.tested_jars().find(is_unused) {
        Some(release) => Err(Diagnosis::new(format!(
            "no scenario uses the jars that are given for {release}"
        ))
        .advice(
            "bind each release once, and by the name that the scenarios \
             use; without `release` and `on`, that is 4.4.0",
        )
        .into()),
        None => Ok((reports, unreadable_count)),
    }
}

fn options(args: &RunArgs) -> Result<Options, CommandError> {
    let defaults = match args.report {
        Some(_) => viewer::options(),
        None => Options::default(),
    };
    Ok(Options {
        wire: args.wire,
        detail: args.trace.detail().union(defaults.detail),
        states: defaults.states,
        is_timed: args.vary.is_table() && args.seeds.is_none(),
        questions: args.observe.questions(),
        ..args.quirks.options(args.kafka)?
    })
}

fn save_html(
    args: &RunArgs,
    options: &Options,
    (answer, summary): (&Answer<'_>, &Summary),
    console: &mut Console,
) -> Result<(), CommandError> {
    let Some(file) = &args.report else {
        return Ok(());
    };
    // Write no partial report: it would look complete.
    if answer.exit() == Exit::BadInput {
        let earlier = crate::report_file::exists(file).then_some("; the earlier report remains");
        writeln!(
            console.err,
            "--report is not written, because a scenario cannot be read{}",
            earlier.unwrap_or_default()
        )?;
        return Ok(());
    }
    let needs_command_line = options.release.is_some()
        || args.seeds.is_some()
        || args.schedule.is_some()
        || args.insert.is_some()
        || args.vary.is_given()
        || options.wire.is_some()
        || !options.bug_overrides().is_empty();
    // `typed` is the command line as the user entered it.
    let command_line = needs_command_line.then(|| console.typed.clone());
    let mut verdict = viewer::Verdict::from(summary.clone());
    if answer.reports.len() == 1 && args.seeds.is_none() {
        verdict = verdict.of_only_run();
    }
    let html_options = html::HtmlOptions {
        command_line: command_line.as_deref(),
        secrets: Secrets::shown_if(args.show_secrets),
        ..html::HtmlOptions::with_verdict(Some(verdict))
    };
    with_progress("writing the report", || {
        html_options.save(file, answer.reports)
    })?
    .warn(file, console);
    Ok(())
}

/// Writes the actual output into each scenario whose expected output differs or is missing, and clears its output mismatches.
fn bless(reports: &mut [RunReport], console: &mut Console) -> Result<(), CommandError> {
    for report in reports {
        let blessed = report.blessed();
        let lacks_transcript = !report.scenario.has_transcript() && blessed != report.source.text;
        if report.outcome.mismatches.is_empty() && !lacks_transcript {
            continue;
        }
        overwrite(&report.source, &blessed, "--bless")?;
        report.outcome.ignore_transcript();
        writeln!(console.err, "blessed {}", report.source.name)?;
    }
    Ok(())
}

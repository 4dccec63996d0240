//! The arguments of `kraftsim run`, and the first run that they select.

use super::execution::find_causes;
use super::execution::run_once;
use super::insertion::FileLines;
use super::report::RunReport;
use super::{insertion, keep, report, seeds, timed_faults};
use crate::accept::AcceptArgs;
use crate::jars_args::{self, JarsArgs};
use crate::jobs_args::JobsArgs;
use crate::log_args::LogArgs;
use crate::release_args::{OverrideArgs, release_or_jars_parser};
use crate::trace_args::TraceArgs;
use crate::vary::Variant;
use crate::verdict::VerdictArgs;
use campaign::Seeds;
use clap::Args;
use engine::playback::Options;
use files::json::Secrets;
use files::loader::Loader;
use files::new_folder::check_different;
use files::problems::LocatedProblem;
use files::scenarios::ScenarioText;
use releases::Release;
use std::path::PathBuf;
use terminal::Diagnosis;
use world::Wire;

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
    #[arg(long, conflicts_with_all = ["kafka", "injected_bugs", "fixed_bugs", "rule", "insert", "bound", "axes"])]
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
    pub observe: crate::command::observe::ObserveArgs,
    #[command(flatten)]
    pub(super) jobs: JobsArgs,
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
    pub overrides: OverrideArgs,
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

impl RunArgs {
    /// Checks the options, so that a long run fails early.
    pub(super) fn check(&self, sources: &[ScenarioText]) -> Result<(), Diagnosis> {
        check_different(&[("--keep", &self.keep), ("--report", &self.report)])?;
        if let Some(dir) = &self.keep {
            keep::check(sources, dir)?;
        }
        self.vary.check_release(self.kafka)?;
        crate::report_file::check(self.report.as_deref())?;
        if self.baseline.is_some() && self.tested_jars().next().is_none() {
            let error = Diagnosis::new("--baseline compares two builds of Kafka");
            return Err(
                error.advice("name the other one with --kafka jars:DIR or --jars RELEASE=DIR")
            );
        }
        if self.seeds.is_none() && !self.observe.questions.is_empty() {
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
    pub(super) fn first_run(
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

    pub(super) fn jar_releases(&self) -> impl Iterator<Item = Release> {
        self.tested_jars().chain(self.baseline)
    }

    pub(super) fn tested_jars(&self) -> impl Iterator<Item = Release> {
        self.jars
            .bound
            .iter()
            .copied()
            .chain(self.kafka.filter(|release| release.runs_on_jars()))
    }
}

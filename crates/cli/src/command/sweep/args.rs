//! The arguments of `kraftsim sweep`.

use crate::accept::AcceptArgs;
use crate::command::exhaust::start;
use crate::jobs_args::JobsArgs;
use crate::release_args::{OverrideArgs, release_or_jars_parser};
use crate::vary::VaryArgs;
use crate::verdict::VerdictArgs;
use clap::{Args, ValueEnum};
use releases::Release;
use std::path::PathBuf;

const AFTER_HELP: &str = "\
Each run has one fault: a process crashes just before a disk operation and starts again after a second, or a message is lost. After \
the last line, the run continues until the cluster has recovered. A cluster or a node that stays down fails, unless it does so without \
the fault too. A request that loses its response to the fault is no failure: the summary lists the \
lines that depend on the request and were not judged. The transcript (the `|` lines) is not checked, because a fault changes it.\n\n\
Each distinct problem is listed once, the most severe first, with the first fault that \
triggers it and the command that repeats that run. To try combinations of faults in one short phase, use `kraftsim exhaust`.\n\n\
Exit status: 0 every run, also the one without a fault, passed, is as expected, or hit only accepted known bugs; 1 some did not; \
2 no verdict, as if there is no fault to try, or bad input; 130 interrupted.";

/// The kinds of faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum SweepKind {
    /// Crashes at disk operations
    Crashes,
    /// Messages that never arrive
    Losses,
}

/// Arguments of `kraftsim sweep`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[command(arg = crate::output_args::verbose_flag())]
pub struct SweepArgs {
    /// The scenario that each run begins with
    #[arg(value_name = "FILE")]
    pub scenario: PathBuf,
    /// Only this kind of fault
    #[arg(long, value_name = "KIND")]
    pub only: Option<SweepKind>,
    /// Try only the faults from the beginning of this line on
    #[arg(long, value_name = "N", value_parser = start::parse_line_number)]
    pub from_line: Option<usize>,
    #[command(flatten)]
    pub(super) vary: VaryArgs,
    #[command(flatten)]
    pub(super) observe: crate::command::observe::ObserveArgs,
    /// The known bugs that give exit status 0.
    #[command(flatten)]
    pub accept: AcceptArgs,
    /// Run every process on this release, rule-set file or jars:DIR
    #[arg(long, value_name = "RELEASE", value_parser = release_or_jars_parser(), conflicts_with = "bound")]
    pub kafka: Option<Release>,
    /// The bug and rule overrides.
    #[command(flatten)]
    pub overrides: OverrideArgs,
    /// Write the first scenario of each failing outcome into this new folder
    #[arg(long, value_name = "DIR")]
    pub write: Option<PathBuf>,
    /// Write an HTML report with the first run of each outcome: one file that needs no network
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    #[command(flatten)]
    pub(super) jobs: JobsArgs,
    /// The output format.
    #[command(flatten)]
    pub output: VerdictArgs,
    #[command(flatten)]
    pub(super) jars: crate::jars_args::JarsArgs,
    /// Keep passwords and SCRAM keys in the HTML report, which gets mode 0600 then
    #[arg(long)]
    pub(super) show_secrets: bool,
}

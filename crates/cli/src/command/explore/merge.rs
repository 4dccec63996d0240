//! `kraftsim merge`: combines the result files of `explore --shard` into the result of the whole campaign.

mod old;

use std::path::PathBuf;

use campaign::jobs::MAX_JOBS;
use campaign::shard::{ShardFile, ShardProblem};
use campaign::{Ledger, LedgerFiles, Runner, StopReason};
use clap::Args;
use engine::describe::escape_unprintable;
use files::new_folder::{check_different, check_folder};
use terminal::{CommandError, Console, Diagnosis, Exit};

use super::signatures::is_signature;
use super::{report, stored_options};
use crate::command::shrink::EffortArgs;
use crate::verdict::VerdictArgs;

const AFTER_HELP: &str = "\
The output, the failures, the coverage and the report are those of `kraftsim explore` with the same seeds on one machine. \
If this kraftsim has other runs for the seeds, it reports the stored results, also those of an incomplete campaign.\n\n\
Exit status: as in explore; 2 also if a shard is missing, duplicate, foreign, unfinished or unreadable.";

/// Arguments of `kraftsim merge`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[command(arg = crate::output_args::verbose_flag())]
#[non_exhaustive]
pub struct MergeArgs {
    /// The files that `explore --shard I/N --out FILE` wrote, in any order
    #[arg(value_name = "FILE", required = true)]
    pub files: Vec<PathBuf>,
    /// The jars that the shards ran; repeat the option for each build and for the baseline. They are matched by content
    #[arg(long, visible_alias = "baseline", value_name = "DIR", value_parser = crate::jars_args::parse_jars)]
    pub jars: Vec<releases::Release>,
    /// Shrink each distinct failure, and write it to a new folder in DIR. Without --effort, shrinking a failure with a known cause ends after
    /// 200000 events
    #[arg(long, value_name = "DIR", default_value = "failures")]
    pub failures: PathBuf,
    /// Write no failures, and do not shrink them
    #[arg(long, conflicts_with = "failures")]
    pub no_failures: bool,
    #[command(flatten)]
    pub(super) defaulted: crate::defaulted_args::DefaultedArgs,
    /// The shrinking budget.
    #[command(flatten)]
    pub effort: EffortArgs,
    /// Exit with 0 although these known bugs occur; or `all`, or `none`. It replaces what the shards have accepted
    #[arg(long, value_name = "NAME,…|all|none", value_delimiter = ',', value_parser = crate::accept::parse_name)]
    pub accept: Vec<&'static str>,
    /// Accumulate coverage in this file, and print the coverage points that were never reached
    #[arg(long, value_name = "FILE")]
    pub coverage: Option<PathBuf>,
    /// Write an HTML report with each distinct failure
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// Number of worker threads; the default is the number of processors
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=MAX_JOBS))]
    pub jobs: Option<u16>,
    /// The output format.
    #[command(flatten)]
    pub output: VerdictArgs,
}

impl MergeArgs {
    fn outputs(&self) -> old::Outputs<'_> {
        old::Outputs {
            output: &self.output,
            accept: &self.accept,
            failures: (!self.no_failures).then_some(self.failures.as_path()),
            coverage: self.coverage.as_deref(),
            report: self.report.as_deref(),
        }
    }
}

fn report_problems(problems: &[ShardProblem], console: &mut Console) -> Result<Exit, CommandError> {
    for problem in problems {
        console.notify(&problem.to_string())?;
    }
    let advice = "name each shard of one campaign once; `explore --shard` with the same options and build runs a missing or unfinished one";
    Err(
        Diagnosis::new("these files are not one whole campaign, so nothing was merged")
            .advice(advice)
            .into(),
    )
}

/// Runs the command.
pub fn run(merge: &MergeArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let files = merge
        .files
        .iter()
        .map(|path| Ok((path.clone(), ShardFile::read(path)?)));
    let files: Vec<(PathBuf, ShardFile)> = files.collect::<Result<_, Diagnosis>>()?;
    crate::accept::resolve(&merge.accept)?;
    check_different(&[("--report", &merge.report), ("--coverage", &merge.coverage)])?;
    crate::report_file::check(merge.report.as_deref())?;
    if files.iter().any(|(_, file)| file.is_of_other_revision()) {
        return old::report(&merge.outputs(), files, console);
    }
    let merged = campaign::shard::merge(&files).expect("a file is required");
    if !merged.problems.is_empty() {
        return report_problems(&merged.problems, console);
    }
    let mut combined = merged.file;
    let mut args = stored_options::decode_args(&combined, &merge.jars).map_err(|reason| {
        Diagnosis::new("the options of the shards cannot be read")
            .at(files[0].0.display().to_string())
            .found(escape_unprintable(&reason))
            .advice(
                "merge with the kraftsim that ran them, and name each \
                 set of their jars with --jars DIR",
            )
    })?;
    if args.has_jars() {
        args = args.resolve_releases()?;
    }
    let _jvm_guard = crate::jars_args::JvmGuard::new(args.jars().into_iter().chain(args.baseline));
    (args.failures, args.no_failures, args.effort) =
        (merge.failures.clone(), merge.no_failures, merge.effort);
    (args.report, args.output) = (merge.report.clone(), merge.output.clone());
    args.defaulted = merge.defaulted.clone();
    if !merge.accept.is_empty() {
        // A signature has left no trace of its violation, so it stays accepted.
        args.accept
            .retain(|name| is_signature(name) && !merge.accept.contains(&"all"));
        args.accept.extend(&merge.accept);
    }
    if args.writes_failures() {
        check_folder(&args.failures, "--failures")?;
    }
    let releases = args.kafka_releases();
    let campaign = args.campaign(&releases, &args.selection())?;
    let mut runner = Runner::new(merge.jobs, None)?;
    runner.controls = args.controls(&releases, &args.selection())?;
    runner.gate = args.gate()?;
    let build_matches = runner.jobs.map(files.iter().collect(), |(_, file)| {
        file.matches_current_build(&campaign)
    });
    if runner.jobs.interrupted() {
        return Ok(Exit::Interrupted);
    }
    args.check_jars()?;
    if !build_matches.contains(&Some(true)) {
        return old::report(&merge.outputs(), files, console);
    }
    let files_of_other_builds = files
        .iter()
        .zip(build_matches)
        .filter(|(_, is_same)| *is_same != Some(true));
    let problems: Vec<_> = files_of_other_builds
        .map(|((path, _), _)| {
            ShardProblem::Foreign(path.clone(), "runs of another build".to_owned())
        })
        .collect();
    if !problems.is_empty() {
        return report_problems(&problems, console);
    }
    let mut ledger_files = LedgerFiles::default();
    ledger_files.coverage.clone_from(&merge.coverage);
    let mut ledger = Ledger::open(ledger_files, campaign.coverage_targets())?;
    ledger.record_merged(&combined.summary);
    if !merge.accept.is_empty() {
        combined.summary.judge_again(&campaign);
    }
    let result = (combined.summary, StopReason::AllRan, Default::default());
    report::conclude(&args, &campaign, &runner, ledger, result, console)
}

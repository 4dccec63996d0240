//! `kraftsim merge`: combines the result files of `explore --shard` into the result of the whole campaign.

mod args;
mod old;

use campaign::shard::{ShardFile, ShardProblem};
use campaign::{Ledger, Runner, StopReason};
use engine::describe::escape_unprintable;
use files::new_folder::{check_different, check_folder};
use terminal::{CommandError, Console, Diagnosis, Exit};

pub use self::args::MergeArgs;
use super::{report, stored_options};
use crate::accept::is_signature;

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
    let mut files = Vec::new();
    for path in &merge.files {
        files.push((path.clone(), ShardFile::read(path)?));
    }
    crate::accept::resolve(&merge.accept)?;
    check_different(&[("--report", &merge.report), ("--coverage", &merge.coverage)])?;
    crate::report_file::check(merge.report.as_deref())?;
    if files.iter().any(|(_, file)| file.is_of_other_revision()) {
        return old::report(merge, files, console);
    }
    let merged = campaign::shard::merge(&files).expect("a file is required");
    if !merged.problems.is_empty() {
        return report_problems(&merged.problems, console);
    }
    let mut combined = merged.file;
    let mut args = stored_options::decode_args(&combined, &merge.jars).map_err(|reason| {
        Diagnosis::new("the options of the shards cannot be read")
            .at(files[0].0.display())
            .found(escape_unprintable(&reason))
            .advice(
                "merge with the kraftsim that ran them, and name each \
                 set of their jars with --jars DIR",
            )
    })?;
    if args.has_jars() {
        args = args.resolve_releases()?;
    }
    let _builds = args.builds();
    (args.failures, args.no_failures) = (merge.failures.clone(), merge.no_failures);
    (args.report, args.output) = (merge.report.clone(), merge.output.clone());
    args.effort = merge.effort.clone();
    if !merge.accept.is_empty() {
        // A signature has left no trace of its violation, so it stays accepted.
        args.accept
            .retain(|name| is_signature(name) && !merge.accept.contains(&"all"));
        args.accept.extend(&merge.accept);
    }
    if args.writes_failures() {
        check_folder(&args.failures, "--failures")?;
    }
    let campaign = args.campaign()?;
    let mut runner = Runner::new(merge.jobs.start()?, None);
    runner.controls = args.controls()?;
    runner.gate = args.gate()?;
    let build_matches = runner.jobs.map(files.iter().collect(), |(_, file)| {
        file.matches_current_build(&campaign)
    });
    if runner.jobs.interrupted() {
        return Ok(Exit::Interrupted);
    }
    args.check_jars()?;
    if !build_matches.contains(&Some(true)) {
        return old::report(merge, files, console);
    }
    let mut problems = Vec::new();
    for ((path, _), is_same) in files.iter().zip(build_matches) {
        let foreign = || ShardProblem::Foreign(path.clone(), "runs of another build".to_owned());
        problems.extend((is_same != Some(true)).then(foreign));
    }
    if !problems.is_empty() {
        return report_problems(&problems, console);
    }
    let mut ledger = Ledger::open(merge.ledger_files(), campaign.coverage_targets())?;
    ledger.record_merged(&combined.summary);
    if !merge.accept.is_empty() {
        combined.summary.judge_again(&campaign);
    }
    let result = (combined.summary, StopReason::AllRan, Default::default());
    report::conclude(&args, &campaign, &runner, ledger, result, console)
}

//! Seeds in, violations out.

mod arguments;
mod as_scenario;
mod counts;
mod coverage;
mod document;
mod failures;
mod page;
pub(crate) mod profile;
mod profile_file;
mod releases_of;
mod resume;
mod runner;
mod seeds;
mod summary;
mod table;
mod upgrade;

use releases::Release;
use search::explore::{Exploration, Profile, Reached, SeedOutcome};
use serde_json::json;

pub use self::arguments::ExploreArgs;
use self::counts::Counts;
use self::coverage::AllRuns;
use self::failures::KeptFailure;
pub use self::profile::{SeedKind, shipped};
use self::runner::Runner;
use self::seeds::Seeds;
use self::summary::FailingSeeds;
use crate::command::run;
use crate::output_args::OutputForm;
use files::new_folder::{check_different, check_folder, check_new_file};
use terminal::{CommandError, Console, Diagnosis, Exit};

/// Refuses options that do not fit together, and files that cannot be written later.
fn check(args: &ExploreArgs) -> Result<(), Diagnosis> {
    let only_quorum = |option: &str| {
        Diagnosis::new(format!("{option} is for --profile quorum"))
            .advice("the other profiles have no situations")
    };
    let is_quorum = args.profile == SeedKind::Faults(Profile::Quorum);
    if !is_quorum && args.table {
        return Err(only_quorum("--table"));
    }
    if !is_quorum && !args.situations.is_empty() {
        return Err(only_quorum("--situation"));
    }
    if args.table && args.shows_one_seed() {
        let what = "--trace and --log are for one seed, and --table runs many";
        return Err(Diagnosis::new(what).advice("leave out --table"));
    }
    if args.shows_one_seed() && args.seeds.count() != 1 {
        let what = "--write, --keep, --trace and --log are for one seed";
        let seed = args.seeds.from;
        return Err(Diagnosis::new(what)
            .found(format!("--seeds {}..{}", args.seeds.from, args.seeds.to))
            .advice(format!("name one, such as --seeds {seed}")));
    }
    if args.counting.resume && (args.shows_one_seed() || args.report.is_some()) {
        let what = "--resume leaves out seeds that ran, and --write, --report, --keep, --trace and --log need their runs";
        return Err(Diagnosis::new(what).advice("leave out --resume"));
    }
    if args.writes_failures() && !args.table && args.profile != SeedKind::UpgradePath {
        check_folder(&args.failures, "--failures").map_err(|told| {
            told.advice("name another folder, or write no failures with --no-failures")
        })?;
    }
    let counts =
        args.counting.until_saturated || args.counting.resume || args.counting.coverage.is_some();
    if counts && args.profile == SeedKind::UpgradePath {
        let what = "--until-saturated, --resume and --coverage are not for --profile upgrade";
        return Err(Diagnosis::new(what));
    }
    let files = [("--write", &args.write), ("--report", &args.report)];
    check_different(&[
        files[0],
        files[1],
        ("--keep", &args.keep),
        ("--coverage", &args.counting.coverage),
    ])?;
    for (option, file) in files {
        if let Some(file) = file {
            check_new_file(file, option)?;
        }
    }
    Ok(())
}

/// Runs the command.
pub fn run(args: &ExploreArgs, console: &mut Console) -> Result<Exit, CommandError> {
    check(args)?;
    let mut runner = Runner::new(args.jobs, args.length)?;
    runner.new_only = args.new_only;
    if args.writes_failures() && !args.table && args.profile != SeedKind::UpgradePath {
        runner.for_shrinking = args.length.unwrap_or_default() / 4;
    }
    runner.until_saturated = args.counting.until_saturated;
    if args.table {
        return table::run(args, &runner, console);
    }
    let releases = args.kafka.iter().flat_map(|set| set.0.iter().copied());
    let releases: Vec<Release> = releases.collect();
    if args.profile == SeedKind::UpgradePath {
        return upgrade::run(args, &releases, &runner, console);
    }
    if args.beyond {
        return Err(Diagnosis::new("--beyond is for --profile upgrade").into());
    }
    if releases.is_empty() {
        let what = format!("profile {} needs the releases of the nodes", args.profile);
        return Err(Diagnosis::new(what)
            .advice("name them with --kafka, such as --kafka 4.4.0")
            .into());
    }
    let exploration = args.exploration(&releases, args.selection())?;
    if args.counting.rules
        && let Some(path) = &args.counting.coverage
    {
        let earlier = AllRuns::read(path)?;
        runner.rules = exploration.rules_in_force();
        runner
            .rules
            .retain(|rule| !earlier.has(&Reached::from(*rule)));
    }
    explore(args, &exploration, &runner, console)
}

/// Runs the seeds, keeps their failures, and prints the result.
fn explore(
    args: &ExploreArgs,
    exploration: &Exploration,
    runner: &Runner,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let mut to_reach = exploration.to_reach();
    to_reach.extend(runner.rules.iter().copied().map(Reached::from));
    let mut counts = Counts::begin(args, to_reach)?;
    let seeds = counts.rest_of(args.seeds);
    let earlier = counts.failed_before(args.seeds);
    print_resumed(console, args, &seeds, &earlier)?;
    let earlier = Exit::failed_if(earlier.len() as u64);
    if seeds.is_empty() && args.output.form() == OutputForm::Text {
        return Ok(earlier);
    }
    let progress = runner.progress(seeds.iter().map(|range| range.count()).sum());
    let count = |outcome: &SeedOutcome, first_found: &[&FailingSeeds]| {
        counts.take(outcome);
        for first in first_found.iter().filter(|_| args.seeds.count() > 1) {
            // If the stream stays broken, printing the summary fails.
            let _ = progress.suspend(|| page::at_once(console, args, &page::found(first)));
        }
    };
    let summary = runner.run(exploration, &seeds, &progress, count);
    progress.finish_and_clear();
    // If something cannot be written, the results are printed first.
    let kept = failures::keep(args, &summary, runner);
    let is_written =
        |all: &Vec<KeptFailure>| !args.writes_failures() || all.iter().all(KeptFailure::has_folder);
    let noted = counts.finish(kept.as_ref().is_ok_and(is_written));
    let report = match &summary.last {
        Some(outcome) if args.shows_one_seed() => {
            Some(as_scenario::report(args, outcome, &console.typed)?)
        }
        _ => None,
    };
    let traced = report.as_ref().filter(|_| args.trace.is_on());
    match args.output.form() {
        OutputForm::Json => {
            let mut document = document::document(args, &summary);
            document["distinct"] = kept.iter().flatten().map(KeptFailure::document).collect();
            document["coverage"] = summary.coverage.document(counts.to_reach());
            if let Some(report) = traced {
                document["trace"] = json!(run::document::journal(&report.outcome));
            }
            files::json::print(console, &document)?;
        }
        OutputForm::Text => {
            if let Some(report) = traced {
                run::page::trace_of(console, report)?;
            }
            page::print(console, args, &summary)?;
            counts.print(console, &summary.coverage)?;
            failures::print(console, kept.as_deref().unwrap_or_default())?;
        }
    }
    let kept = kept?;
    noted?;
    if let Some(path) = args.report_of_several() {
        let runs = failures::runs_to_show(args, &summary, kept, runner)?;
        as_scenario::save_page(path, &runs, console)?;
    }
    let exit = Exit::failed_if(summary.failed).max(earlier);
    Ok(exit.max(Exit::interrupted_if(summary.is_interrupted())))
}

/// Says what earlier runs with `--resume` have done. `seeds` are left to run, and `earlier` failed.
fn print_resumed(
    console: &mut Console,
    args: &ExploreArgs,
    seeds: &[Seeds],
    earlier: &[Seeds],
) -> std::io::Result<()> {
    if seeds.is_empty() {
        let what = "earlier runs with --resume ran all of these seeds; --seeds names more";
        writeln!(console.err, "{what}")?;
    }
    if !earlier.is_empty() {
        let seeds: Vec<String> = earlier.iter().map(Seeds::to_string).collect();
        let (seeds, folder) = (seeds.join(" "), args.failures.display());
        writeln!(
            console.err,
            "failed in earlier runs: seeds {seeds}; see {folder}"
        )?;
    }
    Ok(())
}

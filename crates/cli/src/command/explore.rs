//! `kraftsim explore`: runs a campaign (one randomized simulation per seed), and prints the results.

mod acceptance;
mod answer;
mod arguments;
mod as_scenario;
mod baseline;
mod build_campaign;
mod changed_lines;
mod checklist;
mod comparison;
mod coverage;
mod details;
mod differences;
mod document;
mod failures;
mod jars;
mod meaning;
pub mod merge;
mod patch;
mod path_failures;
mod profile_parser;
mod release_set;
mod render;
mod report;
mod rule_sets;
mod shard;
mod stored_configs;
mod stored_options;
mod table;
mod upgrade;
mod upgrade_args;
mod upgrade_table;
mod verdict;

pub(crate) use build_campaign::exploration_for_profile;
use campaign::coverage::CoverageFile;
use campaign::{Campaign, CoveragePoint, Ledger, LedgerFiles, ProfileKind, Runner, Seeds};

use files::new_folder::{check_different, check_folder};
use itertools::join;
use search::explore::Profile;
use terminal::{CommandError, Console, Diagnosis, Exit};

pub use self::arguments::ExploreArgs;
pub(crate) use self::arguments::parse_time_limit;

use crate::printing::check_output_file;

fn check_options_and_output_paths(args: &ExploreArgs) -> Result<(), Diagnosis> {
    if args.runs_upgrade_paths() && args.profile != ProfileKind::Latest {
        let message = format!(
            "--from and --to cannot be used with --profile {}",
            args.profile
        );
        return Err(Diagnosis::new(message).advice("leave out --profile"));
    }
    if args.profile != ProfileKind::Faults(Profile::Quorum)
        && (args.table || !args.situations.is_empty())
    {
        let option = if args.table { "--table" } else { "--situation" };
        return Err(Diagnosis::new(format!("{option} is for --profile quorum"))
            .advice("the other profiles have no situations"));
    }
    if args.table && args.needs_one_seed() {
        let message = "--trace and --log are for one seed, and --table runs many";
        return Err(Diagnosis::new(message).advice("leave out --table"));
    }
    if args.needs_one_seed() && args.seeds.count() != 1 {
        let message = "--write, --keep, --trace and --log are for one seed";
        let seed = args.seeds.to - 1;
        return Err(Diagnosis::new(message)
            .found(format!("--seeds {}..{}", args.seeds.from, args.seeds.to))
            .advice(format!("name one, such as --seed {seed}")));
    }
    // `counting` holds the coverage and resume options.
    if args.counting.resume && (args.needs_one_seed() || args.report.is_some()) {
        let message = "--resume leaves out seeds that ran, and --write, --report, --keep, --trace and --log need their runs";
        return Err(Diagnosis::new(message).advice("leave out --resume"));
    }
    if args.writes_failures() {
        check_folder(&args.failures, "--failures").map_err(|error| {
            error.advice("name another folder, or write no failures with --no-failures")
        })?;
    }
    if args.unsupported && !args.runs_upgrade_paths() {
        return Err(Diagnosis::new("--unsupported is for --from and --to")
            .advice("add --from any --to any"));
    }
    if args.brokers && !args.runs_upgrade_paths() {
        return Err(Diagnosis::new("--brokers is for --from and --to")
            .advice("for faults with brokers, use --profile brokers"));
    }
    check_different(&[
        ("--write", &args.write),
        ("--report", &args.report),
        ("--keep", &args.keep),
        ("--coverage", &args.counting.coverage),
    ])?;
    check_output_file(args.write.as_deref(), "--write")?;
    crate::report_file::check(args.report.as_deref())
}

/// Runs the command.
pub fn run(args: &ExploreArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let args = &ExploreArgs {
        seeds: args.seed.map_or(args.seeds, Seeds::only),
        ..args.clone()
    };
    check_options_and_output_paths(args)?;
    jars::check(args)?;
    let args = &args.resolve_releases()?;
    let builds = args.builds();
    let mut runner = Runner::new(args.jobs.start()?, args.length);
    runner.on_slow_seed = render::warn_slow_seed;
    if args.writes_failures() || args.baseline.is_some() && args.shard.is_none() {
        runner.shrink_reserve = args.length.unwrap_or_default() / 4;
    }
    runner.until_saturated = args.counting.until_saturated;
    if args.table {
        return table::run(args, runner, console);
    }
    let campaign = args.campaign()?;
    args.measure_patch();
    runner.gate = args.gate()?;
    runner.controls = args.controls()?;
    for bug in args.redundant_bugs() {
        writeln!(
            console.err,
            "warning: the selected releases already have {bug}, so --with does not change their behaviour"
        )?;
    }
    if let (Some(shard), Some(out)) = (args.shard, &args.out) {
        return self::shard::run(args, &campaign, &runner, (shard, out), console);
    }
    if args.counting.rules
        && let Some(path) = &args.counting.coverage
    {
        let coverage = CoverageFile::read(path)?;
        runner.rules = campaign.rules();
        runner.rules.retain(|rule| !coverage.has(&rule.into()));
    }
    let mut coverage_goals = campaign.coverage_targets();
    coverage_goals.extend(runner.rules.iter().map(CoveragePoint::from));
    let files = LedgerFiles {
        resume: args
            .counting
            .resume
            .then(|| (args.failures.clone(), args.resume_key())),
        coverage: args.counting.coverage.clone(),
        writes_failures: args.writes_failures(),
    };
    let ledger = Ledger::open(files, coverage_goals)?;
    let exit = explore(args, &campaign, &runner, ledger, console);
    builds.print_notes(console)?;
    exit
}

/// Runs the seeds, saves their failures, and prints the result. `ledger` persists the `--resume` and `--coverage` files.
fn explore(
    args: &ExploreArgs,
    campaign: &Campaign,
    runner: &Runner,
    mut ledger: Ledger,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let seeds = ledger.resume_file.remaining(args.seeds);
    let failed_earlier = ledger.resume_file.failed_in(args.seeds);
    for search in ledger.resume_file.foreign_searches() {
        render::note_foreign_search(console, &search)?;
    }
    print_earlier_results(console, args, &seeds, &failed_earlier)?;
    let earlier = (ledger.resume_file.batch(args.seeds)?, failed_earlier);
    let progress = render::progress(runner, seeds.iter().map(|range| range.count()).sum());
    let (mut summary, stop_reason) = runner.run(campaign, &seeds, |result, summary_so_far| {
        if args.check_jars().is_err() {
            return;
        }
        ledger.record(result);
        render::report_seed(console, args, &progress, result, summary_so_far);
    });
    progress.finish_and_clear();
    args.check_jars()?;
    args.record_patch(&mut summary)?;
    let result = (summary, stop_reason, earlier);
    report::conclude(args, campaign, runner, ledger, result, console)
}

fn print_earlier_results(
    console: &mut Console,
    args: &ExploreArgs,
    remaining_seeds: &[Seeds],
    failed_earlier: &[Seeds],
) -> std::io::Result<()> {
    if remaining_seeds.is_empty() {
        let message = "earlier runs with --resume ran all of these seeds; --seeds names more";
        writeln!(console.err, "{message}")?;
    }
    if let Some(first) = failed_earlier.first() {
        let command = args.repeat_command(first.from);
        let (seeds, folder) = (join(failed_earlier, " "), args.failures.display());
        writeln!(
            console.err,
            "failed in earlier runs: seeds {seeds}; see {folder}\n  again: {command}"
        )?;
    }
    Ok(())
}

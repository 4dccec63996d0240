//! `kraftsim shrink`: reduces a failing scenario to the shortest one that fails in the same way.

mod folder;
mod result;
mod shrinker;

use std::path::PathBuf;

use campaign::jobs::{Jobs, MAX_JOBS};
use clap::Args;
use engine::describe::{counted, escape_unprintable};
use engine::judge::{Judgement, RunResult, Status};
use engine::playback::Options;
use files::json::Secrets;
use files::new_folder::Access;
use files::scenarios;
use files::scenarios::{ScenarioText, rebase_paths, write_new};
use releases::Release;
use scenario::without_secrets;
use search::{DEFAULT_EVENT_BUDGET, ShrunkScenario};
use serde::Serialize;
use serde_json::Value;
use terminal::{CommandError, Console, Diagnosis, Exit};

use self::result::{ShrinkResult, shrink, with_violation_comment};
pub(crate) use self::shrinker::{Shrinker, filter_for};
use super::run;
use super::run::report::{RunReport, with_text};
use crate::command::rerun_args::RerunArgs;
use crate::jars_args::{self, JarsArgs, JvmGuard};
use crate::output::{check_output_file, reject};
use crate::output_args::{OutputArgs, OutputFormat};

const AFTER_HELP: &str = "\
The result preserves the first violation that no known bug explains, or else the first one that is not accepted: the same invariant, violated in the same \
way. Without a violation, it preserves the first failed expectation, with the same actual value. Everything that is not needed is \
removed: commands, nodes, settings, the seed. Times are rounded. The result does not depend on the number of jobs. Ctrl-C stops the \
search, and the shortest scenario so far is the result.\n\n\
Exit status: 0 a shorter scenario was found, or there is none; 1 no invariant or expectation fails, or only accepted known bugs occur; 2 the scenario cannot be read, or bad usage; 130 \
interrupted.";

/// The budget of the search for shorter scenarios.
#[derive(Clone, Copy, Debug, Args)]
pub struct EffortArgs {
    /// The search for shorter scenarios ends after this number of simulated events
    #[arg(long, value_name = "EVENTS", default_value_t = DEFAULT_EVENT_BUDGET, value_parser = parse_event_count)]
    pub effort: u64,
}

fn parse_event_count(text: &str) -> Result<u64, String> {
    let expected = "expected a number of events, such as 5000000";
    text.parse().map_err(|_| expected.to_owned())
}

/// Arguments of `kraftsim shrink`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[command(args = RerunArgs::flags())]
#[command(arg = crate::secrets_arg::flag("Print the scenario with its passwords; the file of --write always has them"))]
#[command(arg = crate::output_args::verbose_flag())]
pub struct ShrinkArgs {
    /// The scenario in which an invariant is violated or an expectation fails; or a folder, of which each such scenario becomes a
    /// line of a table
    #[arg(value_name = "FILE")]
    pub scenario: PathBuf,
    /// Write the scenario into a new file instead of printing it
    #[arg(long, value_name = "FILE")]
    pub write: Option<PathBuf>,
    /// Number of worker threads; the default is the number of processors
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=MAX_JOBS))]
    pub jobs: Option<u16>,
    /// The releases that run real Kafka jars.
    #[command(flatten)]
    pub jars: JarsArgs,
    /// The shrinking budget.
    #[command(flatten)]
    pub effort: EffortArgs,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs the command.
pub fn run(args: &ShrinkArgs, console: &mut Console) -> Result<Exit, CommandError> {
    run_with(args, Secrets::Redacted, &RerunArgs::default(), console)
}

pub(crate) fn run_with(
    args: &ShrinkArgs,
    secrets: Secrets,
    rerun: &RerunArgs,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let jar_releases: &[Release] = &[&args.jars.bound, rerun.jars().as_slice()].concat();
    let _jvm_guard = JvmGuard::new(jar_releases.iter().copied());
    if args.scenario.is_dir() && args.write.is_none() && jar_releases.is_empty() {
        let search = (&Jobs::new(args.jobs)?, args.effort.effort);
        return folder::shrink_folder(&args.scenario, rerun, search, args.output.format(), console);
    }
    check_output_file(args.write.as_deref(), "--write")?;
    let source = &rerun.apply(scenarios::find_one(&args.scenario)?)?;
    let jobs = Jobs::new(args.jobs)?;
    let shrunk = shrink(source, jar_releases, &jobs, args.effort.effort);
    jars_args::check_drivers(jar_releases.iter().copied())?;
    let shrunk = match shrunk {
        Ok(None) if jobs.interrupted() => return Ok(Exit::Interrupted),
        Ok(None) => return report_nothing_to_shrink(source, jar_releases, console),
        Ok(Some(shrunk)) => shrunk,
        Err(problem) => return reject(console, &problem),
    };
    let text = if shrunk.is_unchanged {
        source.text.clone()
    } else {
        run_text(source, jar_releases, &shrunk.text)?.file_text_with(shrunk.refusals)
    };
    let write_result = match &args.write {
        Some(path) => rebase_paths(&text, &source.path, path)
            .and_then(|text| write_new(path, &text, "--write"))
            .inspect(|()| scenarios::access_for(&text).warn(path, console))
            .map(|()| true),
        None => Ok(false),
    };
    let interrupted = jobs.interrupted();
    let is_masked =
        secrets == Secrets::Redacted && scenarios::access_for(&text) == Access::OwnerOnly;
    let text = if secrets == Secrets::Shown {
        text
    } else {
        without_secrets(&text)
    };
    match args.output.format() {
        OutputFormat::Json => {
            let document = Document {
                file: &source.name,
                violation: &shrunk.violation,
                commands_before: shrunk.commands_before,
                commands: shrunk.commands,
                runs: shrunk.runs,
                is_unchanged: shrunk.is_unchanged,
                interrupted,
                scenario: &text,
                expectation: shrunk.expectation.as_deref(),
                known_bugs: &shrunk.bugs,
                checks: super::checks::document(&shrunk.judgement.checks()),
                known_bugs_hit: crate::accept::known_bugs_document(&shrunk.judgement.known_bugs()),
                result: shrunk.judgement.result().name(),
            };
            files::json::print(console, &document)?;
        }
        OutputFormat::Text => {
            // If the file cannot be written, the scenario is printed, so that the result is not lost.
            if !matches!(write_result, Ok(true)) {
                write!(console.out, "{text}")?;
                if is_masked {
                    let note = "passwords are masked; --write and --show-secrets keep them";
                    writeln!(console.err, "note: {note}")?;
                }
            }
            writeln!(console.err, "{}", summary(&shrunk, interrupted))?;
            writeln!(console.err, "{}", shrunk.verdict)?;
            print_known_bugs(&shrunk.judgement, console)?;
        }
    }
    write_result?;
    Ok(Exit::interrupted_if(interrupted))
}

#[derive(Serialize)]
struct Document<'a> {
    file: &'a str,
    violation: &'a Value,
    commands_before: usize,
    commands: usize,
    runs: u64,
    #[serde(rename = "is_given")]
    is_unchanged: bool,
    interrupted: bool,
    scenario: &'a str,
    expectation: Option<&'a str>,
    known_bugs: &'a [&'static str],
    checks: super::checks::Document,
    known_bugs_hit: Vec<crate::accept::KnownBugDocument>,
    result: &'static str,
}

fn report_nothing_to_shrink(
    source: &ScenarioText,
    jar_releases: &[Release],
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let mut report = run_text(source, jar_releases, &source.text)?;
    run::find_causes(
        &mut report,
        files::loader::Loader::for_scenario(&source.path),
    );
    let outcome = report.outcome;
    let reason = outcome.failures.first().map_or_else(
        || match outcome.judgement.result() {
            RunResult::KnownBug => "known bug, and accepted; --accept none shrinks it".to_owned(),
            _ if outcome.judgement.with_status(Status::Warning).next().is_some() => {
                "this version of the language only warns of what went wrong; --accept none shrinks a violation".to_owned()
            }
            _ => "no invariant is violated, and no expectation fails".to_owned(),
        },
        |first| {
            format!(
                "only a violation or a false expectation can be \
                 shrunk, and this fails otherwise: {}",
                first.message
            )
        },
    );
    writeln!(
        console.err,
        "{}: {}",
        source.name,
        escape_unprintable(&reason)
    )?;
    print_known_bugs(&outcome.judgement, console)?;
    Ok(Exit::Failed)
}

fn print_known_bugs(judgement: &Judgement, console: &mut Console) -> std::io::Result<()> {
    let lines = crate::accept::known_bug_lines(&judgement.known_bugs());
    lines
        .iter()
        .try_for_each(|line| writeln!(console.err, "{line}"))
}

fn summary(shrunk: &ShrinkResult, interrupted: bool) -> String {
    let before = counted(shrunk.commands_before as u64, "command");
    let line = if shrunk.is_unchanged {
        format!("nothing shorter was found, so this is the given scenario with its {before}")
    } else {
        format!("{before} became {}", shrunk.commands)
    };
    let runs = counted(shrunk.runs, "run");
    match (interrupted, shrunk.is_unchanged) {
        (true, _) => format!("{line}; the search was interrupted"),
        (false, true) => format!("{line}, after {runs}; a larger --effort tries more"),
        (false, false) => format!("{line}, after {runs}"),
    }
}

/// Prepends a comment about the violation to the shrunk scenario, and runs it. `causes` are the known bugs behind that violation.
pub(crate) fn run_shrunk_scenario(
    shrunk: &ShrunkScenario,
    original: &RunReport,
    causes: Vec<&'static str>,
) -> Result<RunReport, Diagnosis> {
    let source = &original.source;
    let mut text = with_violation_comment(shrunk);
    if shrunk.scenario.version().is_some_and(|version| version > 1) {
        text = run_text(source, &original.jars, &text)?.file_text();
    }
    let report = run::run_scenario_without_causes(
        with_text(source, &text),
        &original.jars,
        &viewer::options(),
    );
    let mut report = report.map_err(|_| reparse_error())?;
    let judgement = &mut report.outcome.judgement;
    if judgement.failures().count() == 1 {
        judgement.attribute(Status::Failed, &[], |_| vec![causes]);
    }
    run::find_causes(
        &mut report,
        files::loader::Loader::for_scenario(&source.path),
    );
    Ok(report)
}

fn run_text(
    source: &ScenarioText,
    jar_releases: &[Release],
    text: &str,
) -> Result<RunReport, Diagnosis> {
    run::run_scenario_without_causes(with_text(source, text), jar_releases, &Options::default())
        .map_err(|_| reparse_error())
}

fn reparse_error() -> Diagnosis {
    Diagnosis::new("the shrunk scenario cannot be read again")
        .advice("this is a bug in kraftsim: please report it with the scenario")
}

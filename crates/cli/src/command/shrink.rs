//! `kraftsim shrink`: reduces a failing scenario to the shortest one that fails in the same way.

mod folder;
mod render;
mod result;
mod shrinker;

use std::path::PathBuf;

use clap::Args;
use engine::describe::shell;
use engine::playback::Options;
use files::json::Secrets;
use files::new_folder::Access;
use files::problems::LocatedProblem;
use files::scenarios;
use files::scenarios::{ScenarioText, rebase_paths, write_new};
use output::Block;
use releases::Release;
use scenario::without_secrets;
use search::{DEFAULT_EVENT_BUDGET, ShrunkScenario};
use terminal::{CommandError, Console, Diagnosis, Exit, catch_interrupt};

use self::result::{ShrinkResult, shrink, with_violation_comment, without_try};
pub(crate) use self::shrinker::{Shrinker, filter_for};
use super::run;
use super::run::report::{RunReport, with_text};
use crate::builds::Builds;
use crate::command::rerun_args::RerunArgs;
use crate::given_args::GivenArgs;
use crate::jars_args::{self, JarsArgs};
use crate::jobs_args::JobsArgs;
use crate::output_args::{OutputArgs, OutputFormat};
use crate::printing::{check_output_file, reject};

const AFTER_HELP: &str = "\
The result preserves the first violation that no known bug explains, or else the first one that is not accepted: the same invariant, violated in the same \
way. Without a violation, it preserves the first failed expectation, with the same actual value. Everything that is not needed is \
removed: commands, nodes, settings, the seed. Times are rounded. The result does not depend on the number of jobs. Ctrl-C stops the \
search, and the shortest scenario so far is the result; it has the same violation, but its cause is not confirmed again.\n\n\
Exit status: 0 a shorter scenario was found, or there is none; 1 no invariant or expectation fails, or only accepted known bugs occur; 2 the scenario cannot be read, or bad usage; 130 \
interrupted.";

/// The budget of the search for shorter scenarios.
#[derive(Clone, Debug, Args)]
pub struct EffortArgs {
    #[command(flatten)]
    given: GivenArgs,
    /// The search for shorter scenarios ends after this number of simulated events
    #[arg(long, value_name = "EVENTS", default_value_t = DEFAULT_EVENT_BUDGET, value_parser = parse_event_count)]
    pub effort: u64,
}

impl EffortArgs {
    pub(crate) fn is_default(&self) -> bool {
        !self.given.contains("effort")
    }
}

fn parse_event_count(text: &str) -> Result<u64, String> {
    let expected = "expected a number of events, such as 5000000";
    text.parse().map_err(|_| expected.to_owned())
}

/// Arguments of `kraftsim shrink`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[command(arg = crate::output_args::verbose_flag())]
pub struct ShrinkArgs {
    /// The scenario in which an invariant is violated or an expectation fails; or a folder, of which each such scenario becomes a
    /// line of a table
    #[arg(value_name = "FILE")]
    pub scenario: PathBuf,
    /// Write the scenario into a new file instead of printing it
    #[arg(long, value_name = "FILE")]
    pub write: Option<PathBuf>,
    #[command(flatten)]
    jobs: JobsArgs,
    /// The releases that run real Kafka jars.
    #[command(flatten)]
    pub jars: JarsArgs,
    /// The shrinking budget.
    #[command(flatten)]
    pub effort: EffortArgs,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
    #[command(flatten)]
    rerun: RerunArgs,
    /// Print the scenario with its passwords; the file of --write always has them
    #[arg(long)]
    show_secrets: bool,
}

/// Runs the command.
pub fn run(args: &ShrinkArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let secrets = Secrets::shown_if(args.show_secrets);
    let rerun = &args.rerun;
    let jar_releases: &[Release] = &[&args.jars.bound, rerun.jars().as_slice()].concat();
    let builds = Builds::new(jar_releases.iter().copied());
    if args.scenario.is_dir() && args.write.is_none() && jar_releases.is_empty() {
        return folder::shrink_folder(
            &args.scenario,
            rerun,
            &args.jobs.start()?,
            args.effort.effort,
            &args.output,
            console,
        );
    }
    check_output_file(args.write.as_deref(), "--write")?;
    let (source, lines) = &rerun.apply(scenarios::find_one(&args.scenario)?)?;
    let jobs = args.jobs.start()?;
    let shrunk = catch_interrupt(|| shrink(source, lines, jar_releases, &jobs, args.effort.effort));
    builds.check()?;
    let shrunk = match shrunk.unwrap_or(Ok(None)) {
        Ok(None) if jobs.interrupted() => return Ok(Exit::Interrupted),
        Ok(None) => {
            let report = || report_nothing_to_shrink(args, source, jar_releases, console);
            return catch_interrupt(report).unwrap_or(Ok(Exit::Interrupted));
        }
        Ok(Some(shrunk)) => shrunk,
        Err(problem) => return reject(console, &problem),
    };
    let text = if shrunk.is_unchanged {
        source.text.clone()
    } else {
        file_text(source, jar_releases, &shrunk)?
    };
    let write_result = match &args.write {
        Some(path) => rebase_paths(&text, &source.path, path)
            .and_then(|text| write_new(path, &text, "--write"))
            .inspect(|()| scenarios::access_for(&text).warn(path, console)),
        None => Ok(()),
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
            let document = render::document(&source.name, &shrunk, &text, interrupted);
            files::json::print(console, &document)?;
        }
        OutputFormat::Text => {
            // If the file cannot be written, the scenario is printed, so that the result is not lost.
            let written = args.write.as_ref().filter(|_| write_result.is_ok());
            let next = next_step(written, jar_releases, is_masked);
            let summary = render::summary(&source.name, &shrunk, interrupted, next);
            console.print_aside(&summary, args.output.detail())?;
            if written.is_none() {
                writeln!(console.err)?;
                write!(console.out, "{text}")?;
            }
        }
    }
    write_result?;
    Ok(Exit::interrupted_if(interrupted))
}

/// The result with only the `try` prefixes that it needs. That takes a run, so after Ctrl-C it is the text of the search.
fn file_text(
    source: &ScenarioText,
    jar_releases: &[Release],
    shrunk: &ShrinkResult,
) -> Result<String, Diagnosis> {
    let text = match shrunk.violation {
        Some(_) => without_try(&shrunk.text),
        None => shrunk.text.clone(),
    };
    let convert = || Ok(run_text(source, jar_releases, &text)?.file_text_with(shrunk.refusals));
    catch_interrupt(convert).unwrap_or_else(|| Ok(shrunk.text.clone()))
}

/// What to do with the result, which is in the file `written` or else is printed.
fn next_step(written: Option<&PathBuf>, jar_releases: &[Release], is_masked: bool) -> Block {
    let flags = jars_args::binding_flags(jar_releases);
    match written {
        Some(file) => Block::command(
            "repeat",
            format!("kraftsim run {}{flags}", shell::path(file)),
        ),
        None if is_masked => Block::step(
            "next",
            "In the scenario below, passwords are masked; --write and --show-secrets keep them.",
        ),
        None => Block::step(
            "next",
            "`--write FILE` saves the scenario below, for `kraftsim run` or `kraftsim step`.",
        ),
    }
}

fn report_nothing_to_shrink(
    args: &ShrinkArgs,
    source: &ScenarioText,
    jar_releases: &[Release],
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let mut report = run::run_scenario(
        with_text(source, &source.text),
        jar_releases,
        &Options::default(),
    )
    .map_err(reparse_error)?;
    // As in a search, the transcript does not count.
    report.outcome.ignore_transcript();
    let judgement = report.outcome.judgement;
    let summary = render::nothing_to_shrink(&source.name, &judgement);
    console.print_aside(&summary, args.output.detail())?;
    if args.output.format() == OutputFormat::Json {
        let result = ShrinkResult::without_failure(&report.scenario, judgement);
        let text = without_secrets(&result.text);
        files::json::print(
            console,
            &render::document(&source.name, &result, &text, false),
        )?;
    }
    Ok(Exit::Failed)
}

/// Prepends a comment about the violation to the shrunk scenario, and runs it.
pub(crate) fn run_shrunk_scenario(
    shrunk: &ShrunkScenario,
    original: &RunReport,
) -> Result<RunReport, Diagnosis> {
    let source = &original.source;
    let text = without_try(&with_violation_comment(shrunk));
    let text = run_text(source, &original.jars, &text)?.file_text();
    run::run_scenario(with_text(source, &text), &original.jars, &viewer::options())
        .map_err(reparse_error)
}

fn run_text(
    source: &ScenarioText,
    jar_releases: &[Release],
    text: &str,
) -> Result<RunReport, Diagnosis> {
    run::run_scenario_without_causes(with_text(source, text), jar_releases, &Options::default())
        .map_err(reparse_error)
}

fn reparse_error(_: LocatedProblem) -> Diagnosis {
    Diagnosis::new("the shrunk scenario cannot be read again")
        .advice("this is a bug in kraftsim: please report it with the scenario")
}

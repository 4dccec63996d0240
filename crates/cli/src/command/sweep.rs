//! `kraftsim sweep`: reruns a scenario with one fault, once for each disk operation and once for each message.

mod render;
mod results;
mod varied;

use std::path::{Path, PathBuf};

use campaign::jobs::{Jobs, MAX_JOBS};
use clap::{Args, ValueEnum};
use engine::describe::escape_unprintable;
use engine::judge::AddedFaults;
use engine::playback::Options;
use files::json::Secrets;
use files::loader::Loader;
use files::new_folder::{NewFolder, check_different, check_new_folder};
use files::parsed::parse_with_files;
use files::problems::LocatedProblem;
use files::scenarios;
use files::scenarios::{ScenarioText, rebase_paths};
use releases::Release;
use scenario::Scenario;
use scenario::action::Declaration;
use scenario::document::statements;
use search::exhaust::Start;
use search::{Sweep, SweepPoint};
use terminal::{CommandError, Console, Diagnosis, Exit, catch_interrupt, with_progress};

use self::results::{Group, Results};
use super::exhaust::start;
use super::outcomes;
use super::run::report::{RunReport, reproducer, with_text};
use super::run::{self, html};
use crate::accept::AcceptArgs;
use crate::builds::Builds;
use crate::output::reject;
use crate::release_args::{OverrideArgs, release_or_jars_parser};
use crate::vary::{Variant, VaryArgs};
use crate::verdict::{Verdict, VerdictArgs};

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
    vary: VaryArgs,
    #[command(flatten)]
    observe: crate::observe::ObserveArgs,
    /// The known bugs that give exit status 0.
    #[command(flatten)]
    pub accept: AcceptArgs,
    /// Run every process on this release, rule-set file or jars:DIR
    #[arg(long, value_name = "RELEASE", value_parser = release_or_jars_parser(), conflicts_with = "bound")]
    pub kafka: Option<Release>,
    /// The bug and rule overrides.
    #[command(flatten)]
    pub quirks: OverrideArgs,
    /// Write the first scenario of each failing outcome into this new folder
    #[arg(long, value_name = "DIR")]
    pub write: Option<PathBuf>,
    /// Write an HTML report with the first run of each outcome: one file that needs no network
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// Number of worker threads; the default is the number of processors
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=MAX_JOBS))]
    pub jobs: Option<u16>,
    /// The output format.
    #[command(flatten)]
    pub output: VerdictArgs,
    #[command(flatten)]
    jars: crate::jars_args::JarsArgs,
    /// Keep passwords and SCRAM keys in the HTML report, which gets mode 0600 then
    #[arg(long)]
    show_secrets: bool,
}

/// Runs the command.
pub fn run(args: &SweepArgs, console: &mut Console) -> Result<Exit, CommandError> {
    check_different(&[("--write", &args.write), ("--report", &args.report)])?;
    if let Some(dir) = &args.write {
        check_new_folder(dir, "--write")?;
    }
    crate::report_file::check(args.report.as_deref())?;
    let source = scenarios::find_one(&args.scenario)?;
    args.observe.check(&source)?;
    let (jobs, mut options) = (Jobs::new(args.jobs)?, args.quirks.options(args.kafka)?);
    options.questions = args.observe.questions();
    let builds = Builds::new(args.jars.bound.iter().copied().chain(args.kafka));
    let setting = (&options, &jobs, &builds);
    if args.vary.is_table() {
        return varied::run(args, setting, &source, console);
    }
    let secrets = Secrets::shown_if(args.show_secrets);
    let answer = |mut results: Results<'_>, unused: Vec<String>, console: &mut Console| {
        let (source, warnings) = (results.source, &results.sweep.warnings);
        run::render::print_warnings(console, source, warnings)?;
        run::render::print_search_warnings(
            console,
            (source, results.scenario),
            warnings,
            &results.warnings,
        )?;
        builds.print_notes(console)?;
        let requested = outcomes::requested_rules(&options);
        results
            .batch
            .doubts
            .extend(outcomes::doubts(&unused, &requested));
        outcomes::warn_unused_rules(console, &unused, "every run is")?;
        output_results(args, (secrets, &builds), &results, unused, console)
    };
    let variant = args.vary.only(&source)?;
    match search(args, setting, &variant, |results, unused| {
        answer(results, unused, console)
    })? {
        None => Ok(Exit::Interrupted),
        Some(Ok(exit)) => exit,
        Some(Err(problem)) => reject(console, &problem),
    }
}

/// What all variants of a sweep share.
type Setting<'a> = (&'a Options, &'a Jobs, &'a Builds);

/// Sweeps one variant, and passes the results and the unused changes to `answer`. `None` if Ctrl-C comes before the first fault.
fn search<T>(
    args: &SweepArgs,
    (options, jobs, builds): Setting<'_>,
    variant: &Variant,
    answer: impl FnOnce(Results<'_>, Vec<String>) -> T,
) -> Result<Option<Result<T, LocatedProblem>>, Diagnosis> {
    let (source, jar_releases) = (&variant.source, args.jars.bound.as_slice());
    let (scenario, loaded) = match parse_with_files(source) {
        Ok(inputs) => inputs,
        Err(problem) => return Ok(Some(Err(problem))),
    };
    let scenario = scenario.with_jars(jar_releases);
    let start = (args.from_line).map(|line| start::at_line(source, &scenario, line));
    let first_statement = match start.transpose()? {
        Some(Start::Line(index)) => statements(&scenario.lines[..index]).count(),
        _ => 0,
    };
    let accepted = args.accept.resolve()?;
    let sweep = catch_interrupt(|| Sweep::accepting(&scenario, &loaded, options, accepted));
    builds.check()?;
    let sweep = match sweep {
        Some(Ok(sweep)) => sweep,
        None => return Ok(None),
        Some(Err(problem)) => return Ok(Some(Err(LocatedProblem::new(source, problem)))),
    };
    builds.check_jars_ran()?;
    let is_selected = |point: &&SweepPoint| match args.only {
        None => true,
        Some(SweepKind::Crashes) => matches!(point, SweepPoint::Crash { .. }),
        Some(SweepKind::Losses) => matches!(point, SweepPoint::Loss { .. }),
    };
    let points = sweep.points_from(first_statement).iter();
    let points: Vec<&SweepPoint> = points.filter(is_selected).collect();
    let flags = (jar_releases, variant.flags() + &args.accept.flag());
    let mut results = Results::compute((source, &scenario), flags, &sweep, &points, jobs);
    builds.check()?;
    let unused_rules = with_progress("repeating some runs", || {
        catch_interrupt(|| unused_rules(source, &sweep, &points, jobs)).unwrap_or_default()
    });
    results.batch.is_incomplete |= jobs.interrupted();
    Ok(Some(Ok(answer(results, unused_rules))))
}

fn output_results(
    args: &SweepArgs,
    (secrets, builds): (Secrets, &Builds),
    results: &Results<'_>,
    unused_rules: Vec<String>,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let (source, sweep) = (results.source, results.sweep);
    // Write errors are returned only after the results have been printed.
    let write_result = args.write.as_ref().map_or(Ok(()), |dir| {
        write_failing_scenarios(dir, source, sweep, &results.groups, console)
    });
    if args.write.is_some() && results.batch.failed_count() > 0 {
        builds.print_rerun_hint(console)?;
    }
    let summary = render::summary(results, &unused_rules);
    let save_result = args.report.as_ref().map_or(Ok(()), |file| {
        let reports = reports(results)?;
        let html_options = html::HtmlOptions {
            command_line: Some(&console.typed),
            secrets,
            ..html::HtmlOptions::answering(&summary)
        };
        html_options
            .save(file, &reports)
            .map(|access| access.warn(file, console))
    });
    let verdict = Verdict::new("sweep", &results.batch, &summary).accepting(&args.accept.accept);
    let document = || render::document(results, builds.caveats(), unused_rules);
    let exit = args.output.give(console, &verdict, document)?;
    if args.output.is_text() {
        builds.print_limitations(console)?;
    }
    write_result.and(save_result)?;
    Ok(exit)
}

fn unused_rules(
    source: &ScenarioText,
    sweep: &Sweep<'_>,
    points: &[&SweepPoint],
    jobs: &Jobs,
) -> Vec<String> {
    outcomes::unused_rules(
        outcomes::scenario_rule_changes(&source.text, sweep.options()),
        &sweep.options().bug_overrides().with,
        |id| {
            let variants = [
                sweep.options().clone(),
                outcomes::revert_rule(sweep.options(), id),
            ];
            points.is_empty()
                || points.iter().any(|point| {
                    let [changed, reverted] = variants.each_ref().map(|options| {
                        let (_, outcome) = sweep.run_with_options(point, options);
                        outcome.map(|outcome| outcome.hash_with_files)
                    });
                    changed != reverted || jobs.interrupted()
                })
        },
    )
}

/// The first run of each group, for the HTML report. `Stuck` groups, where the fault keeps a command from executing, are skipped.
fn reports(results: &Results<'_>) -> Result<Vec<RunReport>, Diagnosis> {
    let (source, jar_releases, sweep) = (results.source, results.jar_releases, results.sweep);
    let reports = results.reported_groups().into_iter().map(|group| {
        let title = Declaration::Title(escape_unprintable(&group.description()).into_owned());
        let scenario = without_title_and_output(&group.trial.scenario.to_string());
        let text = format!(
            "# {}. Number of runs that end like this: {}.\n{title}\n{scenario}",
            group.first_fault,
            group.count()
        );
        let options = Options {
            release: sweep.options().release,
            ..viewer::options().with_bug_overrides(sweep.options().bug_overrides().clone())
        };
        let loader = Loader::for_scenario(&source.path);
        let report = run::run_with_loader(with_text(source, &text), jar_releases, &options, loader);
        let report = report.map(|mut report| {
            let outcome = &mut report.outcome;
            outcome.judgement.policy = sweep
                .judgement
                .policy_with(AddedFaults::RequestsMustSucceed);
            if group.is_unacknowledged() {
                // The sweep has excused every line that fails in this run.
                let reference = outcome.judgement.clone();
                outcome.judgement.excuse_lost_requests(&[], &reference);
            }
            outcome.failures = outcome.judgement.failed_lines().cloned().collect();
            report
        });
        report.map_err(|problem| {
            Diagnosis::new("a run with a fault cannot be repeated")
                .found(problem.render(terminal::Style::Plain))
                .advice("this is a bug in kraftsim: please report it")
        })
    });
    reports.collect()
}

fn without_title_and_output(text: &str) -> String {
    let lines = text.split_inclusive('\n');
    let is_kept = |line: &&str| !line.starts_with("title ") && !line.starts_with('|');
    lines.filter(is_kept).collect()
}

/// Writes the first run of each failing group as `1.scenario`, `2.scenario`, and so on.
fn write_failing_scenarios(
    dir: &Path,
    source: &ScenarioText,
    sweep: &Sweep<'_>,
    groups: &[Group<'_>],
    console: &mut Console,
) -> Result<(), Diagnosis> {
    let failed = groups.iter().filter(|group| group.has_failed());
    let access = scenarios::access_for(&source.text);
    NewFolder::with_access(dir, "--write", access, |folder| {
        for (index, group) in failed.enumerate() {
            let name = format!("{}.scenario", index + 1);
            let (scenario, description) = (
                &group.trial.scenario,
                escape_unprintable(&group.trial.run.text),
            );
            let scenario = viewer::with_options(scenario, sweep.options());
            let heading = format!("# {}.\n# {description}.\n", group.first_fault);
            let text = file_text(&heading, &scenario, sweep);
            let text = rebase_paths(&text, &source.path, &folder.path().join(&name))?;
            folder
                .file(&name, text.as_bytes())
                .map_err(|error| error.to_diagnosis("--write"))?;
        }
        Ok(())
    })?;
    access.warn(dir, console);
    Ok(())
}

fn file_text(heading: &str, scenario: &Scenario, sweep: &Sweep<'_>) -> String {
    // `reproducer` would rerun a scenario for real Kafka jars on the model, and record the model's output instead of Kafka's.
    if scenario.has_jars() {
        let commands = without_title_and_output(&scenario.with_only_requests_checked().to_string());
        return scenario::old::with_version_line(&format!("{heading}{commands}"));
    }
    let text = format!("{heading}{scenario}");
    reproducer(&text, &Options::default(), sweep.files())
}

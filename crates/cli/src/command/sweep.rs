//! `kraftsim sweep`: reruns a scenario with one fault, once for each disk operation and once for each message.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use engine::describe::{counted, visible};
use engine::playback::{Options, Refusals};
use scenario::action::Declaration;
use search::{Sweep, SweepEnding, SweepPoint, SweepRun};
use serde_json::{Value, json};

use super::outcomes::{self, Row, Tally};
use super::run::report::RunReport;
use super::run::{self, viewed};
use crate::output_args::{OutputArgs, OutputForm};
use crate::release_args::{QuirkArgs, release_parser};
use campaign::jobs::{Jobs, MAX_JOBS};
use files::json::Secrets;
use files::new_folder::{NewFolder, check_different, check_new_file, check_new_folder};
use files::parsed::with_files;
use files::problems::LocatedProblem;
use files::scenarios;
use files::scenarios::{ScenarioText, moved};
use terminal::console::Tone;
use terminal::{CommandError, Console, Diagnosis, Exit};
use terminal::{progress_bar, until_interrupted};

const AFTER_HELP: &str = "\
Each run has one fault: a process crashes just before a disk operation and starts again after a second, or a message is lost. Runs \
with the same outcome share a row, which has their number and the outcome. `passed` means that all expectations and invariants hold. \
The transcript (the `|` lines) is not checked, because a fault changes it. \
Every other row is followed by its first run, and the commands that repeat it: add them to the scenario before its first `start`, or \
let --write do it. The rarest failure comes last. Runs that end before the restart neither pass nor fail, and have their own row. To \
try combinations of faults in one short phase, use `kraftsim exhaust`.\n\n\
Exit status: 0 no run failed, nor did the one without a fault; 1 some failed, or all ended before the restart; 2 the scenario cannot \
be read, or bad usage; 130 interrupted.";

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
#[command(arg = crate::secrets_arg::flag("Keep passwords and SCRAM keys in the page of --report, which gets mode 0600 then"))]
pub struct SweepArgs {
    /// The scenario that each run begins with
    #[arg(value_name = "FILE")]
    pub scenario: PathBuf,
    /// Only this kind of fault
    #[arg(long, value_name = "KIND")]
    pub only: Option<SweepKind>,
    /// Run every process on this release or rule-set file
    #[arg(long, visible_alias = "on", value_name = "RELEASE", value_parser = release_parser())]
    pub kafka: Option<releases::Release>,
    /// The known bugs.
    #[command(flatten)]
    pub quirks: QuirkArgs,
    /// Write the first scenario of each failing outcome into this new folder
    #[arg(long, value_name = "DIR")]
    pub write: Option<PathBuf>,
    /// Write an interactive page with the first run of each outcome: one HTML file that needs no network
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// How many runs happen at once; the default is the number of processors
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=MAX_JOBS))]
    pub jobs: Option<u16>,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// How many runs each job gets at a time.
const RUNS_PER_JOB: usize = 8;

/// The runs with the same outcome.
struct OutcomeGroup<'a> {
    count: usize,
    first: &'a SweepPoint,
    /// How the first run ended.
    text: String,
}

/// Runs the command.
pub fn run(args: &SweepArgs, console: &mut Console) -> Result<Exit, CommandError> {
    run_with(args, Secrets::Redacted, console)
}

pub(crate) fn run_with(
    args: &SweepArgs,
    secrets: Secrets,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    check_different(&[("--write", &args.write), ("--report", &args.report)])?;
    if let Some(dir) = &args.write {
        check_new_folder(dir, "--write")?;
    }
    if let Some(file) = &args.report {
        check_new_file(file, "--report")?;
    }
    let source = scenarios::one(&args.scenario)?;
    let (jobs, options) = (Jobs::new(args.jobs)?, args.quirks.options(args.kafka)?);
    let (scenario, given) = match with_files(&source) {
        Ok(read) => read,
        Err(problem) => return refused(console, &problem),
    };
    let sweep = match until_interrupted(|| Sweep::with_options(&scenario, &given, &options)) {
        Some(Ok(sweep)) => sweep,
        None => return Ok(Exit::Interrupted),
        Some(Err(problem)) => return refused(console, &LocatedProblem::new(&source, problem)),
    };
    run::page::warnings(console, &source, &sweep.warnings)?;
    let is_wanted = |point: &&SweepPoint| match args.only {
        None => true,
        Some(SweepKind::Crashes) => matches!(point, SweepPoint::Crash { .. }),
        Some(SweepKind::Losses) => matches!(point, SweepPoint::Loss { .. }),
    };
    let points: Vec<&SweepPoint> = sweep.points.iter().filter(is_wanted).collect();
    let (runs, tally) = run_each(&sweep, &points, &jobs);
    let (outcomes, not_consulted) = (
        outcome_rows(&source, &scenario, &sweep, &tally),
        not_consulted(&source, &sweep, &points, &jobs),
    );
    outcomes::warn_not_consulted(console, &not_consulted, "every run is")?;
    let rows = by_outcome(&points, runs);
    let is_interrupted = rows.iter().map(|(_, row)| row.count).sum::<usize>() < points.len();
    let endings = rows.iter().map(|(ending, _)| ending);
    let failed = endings.chain([&sweep.without.ending]);
    let failed = failed.filter(|ending| ending.is_failure()).count() as u64;
    let has_no_result = sweep.points.is_empty()
        || matches!(rows[..], [(SweepEnding::BeforeRestart, _)]) && !is_interrupted;
    let exit = Exit::failed_if(failed + u64::from(has_no_result))
        .max(Exit::interrupted_if(is_interrupted));
    // If something cannot be written, the results are printed first.
    let written = args
        .write
        .as_ref()
        .map_or(Ok(()), |dir| write(dir, &source, &sweep, &rows, console));
    let saved = args.report.as_ref().map_or(Ok(()), |file| {
        let reports = reports(&source, &sweep, &rows)?;
        let details = details(&sweep, &rows);
        let page = viewed::PageOptions {
            typed: Some(&console.typed),
            secrets,
            ..viewed::PageOptions::new(exit, details)
        };
        page.save(file, &reports)
            .map(|access| access.warn(file, console))
    });
    match args.output.form() {
        OutputForm::Json => {
            let mut document = document(&source, &sweep, &rows);
            document["interrupted"] = is_interrupted.into();
            document["outcomes"] = outcomes::document(&outcomes);
            document["rules_not_consulted"] = not_consulted.into();
            document["passed"] = (exit == Exit::Held).into();
            files::json::print(console, &document)?;
        }
        OutputForm::Text => {
            print(console, &source, &scenario, &sweep, &rows, points.len())?;
            outcomes::print(console, "outcomes", &outcomes)?;
        }
    }
    written.and(saved)?;
    Ok(exit)
}

/// What the page says besides its runs.
fn details(sweep: &Sweep<'_>, rows: &[(SweepEnding, OutcomeGroup<'_>)]) -> Vec<String> {
    let undecided = rows
        .iter()
        .filter(|(ending, _)| *ending == SweepEnding::BeforeRestart);
    let undecided =
        undecided.map(|(_, row)| format!("{}: {}", counted(row.count as u64, "run"), row.text));
    failure_without_fault(sweep)
        .into_iter()
        .chain(undecided)
        .collect()
}

/// The run with a fault at each point, in their order; nothing for those that Ctrl-C ended.
fn run_each<'p>(
    sweep: &Sweep<'_>,
    points: &[&'p SweepPoint],
    jobs: &Jobs,
) -> (Vec<Option<SweepRun>>, Tally<&'p SweepPoint>) {
    let template = "{bar:30} {pos}/{len} runs, {per_sec}, {eta} left";
    let progress = progress_bar(points.len() as u64, template);
    let (mut runs, mut tally) = (Vec::with_capacity(points.len()), Tally::default());
    for chunk in points.chunks(RUNS_PER_JOB * jobs.count()) {
        let results = jobs.each(chunk.to_vec(), |point| {
            let (run, outcome) = sweep.run_under(point, sweep.options());
            (run, outcome.map(|outcome| outcome.bootstrap))
        });
        for (point, result) in chunk.iter().zip(results) {
            let (run, outcome) = result.unzip();
            outcome
                .flatten()
                .into_iter()
                .for_each(|outcome| tally.add(outcome, *point));
            runs.push(run);
        }
        progress.inc(chunk.len() as u64);
    }
    progress.finish_and_clear();
    (runs, tally)
}

fn outcome_rows(
    source: &ScenarioText,
    scenario: &scenario::Scenario,
    sweep: &Sweep<'_>,
    tally: &Tally<&SweepPoint>,
) -> Vec<Row> {
    let line = scenario::Place::of(&source.text, sweep.position()).line;
    tally.rows(|point| {
        outcomes::with_inserted(
            (source, scenario),
            sweep.options(),
            Some(line),
            &point.commands(),
        )
    })
}

fn not_consulted(
    source: &ScenarioText,
    sweep: &Sweep<'_>,
    points: &[&SweepPoint],
    jobs: &Jobs,
) -> Vec<String> {
    outcomes::not_consulted(outcomes::changed_by(&source.text, sweep.options()), |id| {
        let both = [
            sweep.options().clone(),
            outcomes::without(sweep.options(), id),
        ];
        points.is_empty()
            || points.iter().any(|point| {
                let [own, base] = both.each_ref().map(|options| {
                    sweep
                        .run_under(point, options)
                        .1
                        .map(|one| one.hash_with_files)
                });
                own != base || jobs.interrupted()
            })
    })
}

/// The rows of the table: the runs that passed, the failures with the rarest last, and the runs without a result.
fn by_outcome<'a>(
    points: &[&'a SweepPoint],
    runs: Vec<Option<SweepRun>>,
) -> Vec<(SweepEnding, OutcomeGroup<'a>)> {
    let mut rows: BTreeMap<SweepEnding, OutcomeGroup<'_>> = BTreeMap::new();
    for (point, run) in points.iter().zip(runs) {
        let Some(SweepRun { ending, text }) = run else {
            continue;
        };
        let row = rows.entry(ending).or_insert(OutcomeGroup {
            count: 0,
            first: point,
            text,
        });
        row.count += 1;
    }
    let mut rows: Vec<(SweepEnding, OutcomeGroup<'_>)> = rows.into_iter().collect();
    rows.sort_by_key(|(ending, row)| {
        let kind = (*ending == SweepEnding::BeforeRestart, ending.is_failure());
        (kind, std::cmp::Reverse(row.count))
    });
    rows
}

/// The outcome of a row in human output. The JSON key `ending` has the unchanged text of the run.
fn description<'a>(ending: &SweepEnding, row: &'a OutcomeGroup<'_>) -> &'a str {
    if *ending == SweepEnding::Held {
        "passed"
    } else {
        &row.text
    }
}

fn failure_without_fault(sweep: &Sweep<'_>) -> Option<String> {
    (sweep.without.ending != SweepEnding::Held)
        .then(|| format!("without a fault: {}", visible(&sweep.without.text)))
}

fn refused(console: &mut Console, problem: &LocatedProblem) -> Result<Exit, CommandError> {
    write!(console.err, "{}", problem.rendered(console.style))?;
    Ok(Exit::BadInput)
}

fn print(
    console: &mut Console,
    source: &ScenarioText,
    scenario: &scenario::Scenario,
    sweep: &Sweep<'_>,
    rows: &[(SweepEnding, OutcomeGroup<'_>)],
    points: usize,
) -> Result<(), CommandError> {
    let ran: usize = rows.iter().map(|(_, row)| row.count).sum();
    let runs = match points - ran {
        0 => counted(ran as u64, "run"),
        _ => format!(
            "interrupted after {ran} of {}",
            counted(points as u64, "run")
        ),
    };
    let heading = format!("{}: {runs} with one fault each", visible(&source.name));
    writeln!(console.out, "{}", console.paint(Tone::Strong, &heading))?;
    if scenario.has_transcript() {
        let note = "the transcript (`|` lines) is not checked";
        writeln!(console.out, "{}", console.paint(Tone::Faint, note))?;
    }
    if let Some(line) = failure_without_fault(sweep) {
        writeln!(console.out, "{}", console.paint(Tone::Bad, &line))?;
    }
    if sweep.points.is_empty() {
        let why = "nothing was tested: no process writes to its disk or sends a message; `kraftsim run --transcript` shows why";
        writeln!(console.out, "{}", console.paint(Tone::Bad, why))?;
    }
    for (ending, row) in rows {
        let tone = match ending {
            SweepEnding::Held => Tone::Good,
            SweepEnding::BeforeRestart => Tone::Strong,
            _ => Tone::Bad,
        };
        let text = visible(description(ending, row)).into_owned();
        writeln!(
            console.out,
            "{:>7}  {}",
            row.count,
            console.paint(tone, &text)
        )?;
        if *ending == SweepEnding::Held {
            continue;
        }
        let first = row.first.to_string();
        writeln!(console.out, "         first: {}", visible(&first))?;
        if *ending == SweepEnding::BeforeRestart {
            let advice =
                "these runs neither passed nor failed; a longer scenario would decide them";
            writeln!(console.out, "         {advice}")?;
            continue;
        }
        for command in row.first.commands() {
            writeln!(console.out, "           {command}")?;
        }
    }
    Ok(())
}

fn document(
    source: &ScenarioText,
    sweep: &Sweep<'_>,
    rows: &[(SweepEnding, OutcomeGroup<'_>)],
) -> Value {
    let rows = rows.iter().map(|(ending, row)| {
        let commands = row.first.commands();
        json!({
            "ending": row.text,
            "outcome": description(ending, row),
            "held": *ending == SweepEnding::Held,
            "passed": *ending == SweepEnding::Held,
            "runs": row.count,
            "first": row.first.to_string(),
            "commands": commands.iter().map(ToString::to_string).collect::<Vec<_>>(),
            "failed": ending.is_failure(),
        })
    });
    json!({
        "file": source.name,
        "without_fault": sweep.without.text,
        "endings": rows.collect::<Vec<_>>(),
    })
}

/// The first run of each outcome, for a page. A scenario that is impossible with its fault has no run, and a page would
/// show one that ends before its restart as passed or as failed.
fn reports(
    source: &ScenarioText,
    sweep: &Sweep<'_>,
    rows: &[(SweepEnding, OutcomeGroup<'_>)],
) -> Result<Vec<RunReport>, Diagnosis> {
    let is_run = |(ending, _): &&(SweepEnding, OutcomeGroup<'_>)| {
        !matches!(ending, SweepEnding::Stuck(_) | SweepEnding::BeforeRestart)
    };
    let reports = rows.iter().filter(is_run).map(|(ending, row)| {
        let title = Declaration::Title(visible(description(ending, row)).into_owned());
        let scenario = untitled(&sweep.with(row.first).to_string());
        let text = format!(
            "# {}. Number of runs that end like this: {}.\n{title}\n{scenario}",
            row.first, row.count
        );
        let (path, name) = (source.path.clone(), source.name.clone());
        let options = Options {
            release: sweep.options().release,
            quirks: sweep.options().quirks.clone(),
            ..viewer::options()
        };
        let report = run::report(ScenarioText { path, name, text }, &options);
        report.map_err(|problem| {
            Diagnosis::new("a run with a fault cannot be repeated")
                .found(problem.rendered(terminal::Style::Plain))
                .advice("this is a bug in kraftsim: please report it")
        })
    });
    reports.collect()
}

/// The scenario without its title and its output, which another run does not print.
fn untitled(text: &str) -> String {
    let lines = text.split_inclusive('\n');
    let stays = |line: &&str| !line.starts_with("title ") && !line.starts_with('|');
    lines.filter(stays).collect()
}

/// Writes `1.scenario`, `2.scenario`, and so on, in the order of the table.
fn write(
    dir: &Path,
    source: &ScenarioText,
    sweep: &Sweep<'_>,
    rows: &[(SweepEnding, OutcomeGroup<'_>)],
    console: &mut Console,
) -> Result<(), Diagnosis> {
    let failed = rows.iter().filter(|(ending, _)| ending.is_failure());
    let access = scenarios::access_for(&source.text);
    NewFolder::with_access(dir, "--write", access, |folder| {
        for (at, (_, row)) in failed.enumerate() {
            let name = format!("{}.scenario", at + 1);
            let (scenario, ending) = (sweep.with(row.first), visible(&row.text));
            let scenario = viewer::with_options(&scenario, sweep.options());
            let text = format!("# {}.\n# {ending}.\n{scenario}", row.first);
            let written = super::run::report::written(
                &text,
                &Options::default(),
                sweep.given(),
                if scenario.demands_effects() {
                    Refusals::OfRequestsFail
                } else {
                    Refusals::Allowed
                },
            );
            let text = written.unwrap_or_else(|| scenario::versioned(&text));
            let text = moved(&text, &source.path, &folder.path().join(&name))?;
            folder
                .file(&name, text.as_bytes())
                .map_err(|error| error.of_option("--write"))?;
        }
        Ok(())
    })?;
    access.warn(dir, console);
    Ok(())
}

//! Sweeps one variant of a scenario, and repeats its runs for a report.

use super::args::{SweepArgs, SweepKind};
use super::results::Results;
use crate::builds::Builds;
use crate::command::exhaust::start;
use crate::command::outcomes;
use crate::command::run;
use crate::command::run::report::{RunReport, with_text};
use crate::vary::Variant;
use campaign::jobs::Jobs;
use engine::describe::escape_unprintable;
use engine::judge::AddedFaults;
use engine::playback::Options;
use files::parsed::parse_with_files;
use files::problems::LocatedProblem;
use scenario::action::Declaration;
use scenario::document::statements;
use search::exhaust::Start;
use search::{ScenarioInputs, Sweep, SweepPoint};
use terminal::{Diagnosis, catch_interrupt, with_progress};

/// What all variants of a sweep share.
pub(super) type Setting<'a> = (&'a Options, &'a Jobs, &'a Builds);

/// Sweeps one variant, and passes the results to `answer`. `None` if Ctrl-C comes before the first fault.
pub(super) fn search<T>(
    args: &SweepArgs,
    (options, jobs, builds): Setting<'_>,
    variant: &Variant,
    answer: impl FnOnce(Results<'_>) -> T,
) -> Result<Option<Result<T, LocatedProblem>>, Diagnosis> {
    let (source, jar_releases) = (&variant.source, args.jars.bound.as_slice());
    let (scenario, loaded) = match parse_with_files(source) {
        Ok(inputs) => inputs,
        Err(problem) => return Ok(Some(Err(problem))),
    };
    let scenario = scenario.with_jars(jar_releases);
    let start = args
        .from_line
        .map(|line| start::at_line(source, &scenario, line));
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
    let points: Vec<&SweepPoint> = sweep
        .points_from(first_statement)
        .iter()
        .filter(is_selected)
        .collect();
    let mut results = Results::compute(args, variant, &scenario, &sweep, &points, jobs);
    builds.check()?;
    let differs = |reverted: &Options| differs(&sweep, &points, reverted, jobs);
    let compare = || {
        let revert = |id| differs(&outcomes::revert_rule(sweep.options(), id));
        let inputs = ScenarioInputs::new(&scenario, sweep.options(), &loaded);
        let unused = outcomes::unused_in_scenario(&source.text, sweep.options(), revert);
        (unused, inputs.change_effects(differs))
    };
    (results.unused_rules, results.effects) = with_progress("repeating some runs", || {
        catch_interrupt(compare).unwrap_or_default()
    });
    results.batch.is_incomplete |= jobs.interrupted();
    Ok(Some(Ok(answer(results))))
}

/// Whether a run of the sweep is another one with the `reverted` options.
fn differs(sweep: &Sweep<'_>, points: &[&SweepPoint], reverted: &Options, jobs: &Jobs) -> bool {
    points.is_empty()
        || points.iter().any(|point| {
            let hash = |options| Some(sweep.run_with_options(point, options).1?.hash_with_files);
            hash(sweep.options()) != hash(reverted) || jobs.interrupted()
        })
}

/// The first run of each group, for the HTML report. `Stuck` groups, where the fault keeps a command from executing, are skipped.
pub(super) fn reports(
    args: &SweepArgs,
    results: &Results<'_>,
) -> Result<Vec<RunReport>, Diagnosis> {
    let Results { source, sweep, .. } = *results;
    let reports = results.reported_groups().map(|group| {
        let title = Declaration::Title(escape_unprintable(&group.description()).into_owned());
        let scenario = without_title_and_output(&group.trial.scenario.to_string());
        let text = format!(
            "# {}. Number of runs that end like this: {}.\n{title}\n{scenario}",
            group.first_fault,
            group.count()
        );
        let options = Options {
            release: sweep.options().release,
            bug_overrides: sweep.options().bug_overrides.clone(),
            ..viewer::options()
        };

        let mut report = run::run_scenario(with_text(source, &text), &args.jars.bound, &options)
            .map_err(|problem| {
                Diagnosis::new("a run with a fault cannot be repeated")
                    .found(problem.render(terminal::Style::Plain))
                    .advice("this is a bug in kraftsim: please report it")
            })?;
        report.outcome.revise(|judgement| {
            judgement.policy = sweep
                .judgement
                .policy_with(AddedFaults::RequestsMustSucceed);
            if group.is_unacknowledged() {
                // The sweep has excused every line that fails in this run.
                judgement.excuse_lost_requests(&[], &judgement.clone());
            }
        });
        Ok(report)
    });
    reports.collect()
}

pub(super) fn without_title_and_output(text: &str) -> String {
    let lines = text.split_inclusive('\n');
    let is_kept = |line: &&str| !line.starts_with("title ") && !line.starts_with('|');
    lines.filter(is_kept).collect()
}

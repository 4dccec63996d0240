//! Implements `run --seeds`, which reruns a scenario with other seeds to check that its expectations do not depend on timing.

use std::ops::ControlFlow;

use campaign::Seeds;
use campaign::jobs::Jobs;
use engine::judge::{RunResult, Transcript};
use engine::playback::{Files, Options, ScenarioOutcome, run};
use engine::{Measurements, run_timed};
use files::loader::Loader;
use scenario::{Problem, Scenario};
use search::ScenarioInputs;
use terminal::Diagnosis;

use super::report::{FailureKind, RunReport, SeedFailure, SeedGroup, SeedRuns, with_text};
use crate::command::outcomes;

const MAX_SEEDS: u64 = 1_000_000;

pub(super) fn parse_seeds(text: &str) -> Result<Seeds, String> {
    let range = if text.contains("..") {
        text.to_owned()
    } else {
        format!("1..={text}")
    };
    let seeds = range
        .parse::<Seeds>()
        .ok()
        .filter(|seeds| seeds.count() <= MAX_SEEDS);
    seeds.ok_or_else(|| {
        format!("expected 1 to {MAX_SEEDS} seeds: their number, A..B without B, or A..=B")
    })
}

/// Reruns each scenario with these seeds, and stores the results in its report. Returns whether Ctrl-C was pressed.
pub(super) fn run_all(
    reports: &mut [RunReport],
    seeds: Seeds,
    jobs: Option<u16>,
) -> Result<bool, Diagnosis> {
    let jobs = Jobs::new(jobs)?;
    for report in reports {
        let mut seed_runs = SeedRuns::default();
        let run = |seed| (seed, run_seed(report, seed));
        seed_runs.run_count = jobs.stream(
            seeds.from..seeds.to,
            || true,
            run,
            |(seed, (failure, outcome))| {
                if let Some(failure) = failure {
                    let group = seed_runs.groups.entry(failure.kind.clone());
                    let group = group.or_insert_with(|| SeedGroup {
                        count: 0,
                        first_seed: seed,
                        message: failure.message.clone(),
                        run: None,
                    });
                    group.count += 1;
                    seed_runs.failed.push((seed, failure));
                }
                let result = outcome
                    .as_ref()
                    .map(|(outcome, _)| outcome.judgement.result());
                let result = result.unwrap_or(RunResult::Failed);
                seed_runs.results.merge([result].into_iter().collect());
                let Some((outcome, measurements)) = outcome else {
                    return ControlFlow::Continue(());
                };
                seed_runs.known_bugs.merge(&outcome.judgement.known_bugs());
                seed_runs.outcomes.add(&outcome, seed);
                seed_runs.measurements.add(&measurements);
                seed_runs.warning_count += outcome.warnings.len();
                for warning in outcome.warnings {
                    seed_runs
                        .warnings_by_offset
                        .entry(warning.span.start)
                        .or_insert((seed, warning, 0))
                        .2 += 1;
                }
                ControlFlow::Continue(())
            },
        );
        seed_runs.is_interrupted = seed_runs.run_count < seeds.count();
        report.seed_runs = Some(seed_runs);
    }
    Ok(jobs.interrupted())
}

/// Returns the ids of the rule changes (overrides of modelled Kafka behaviour) that can be reverted without changing any run.
pub(super) fn unused_rules(reports: &[RunReport], seeds: Option<Seeds>) -> Vec<String> {
    let changes =
        |report: &RunReport| outcomes::scenario_rule_changes(&report.source.text, &report.options);
    outcomes::unused_rules(reports.iter().flat_map(changes).collect(), &[], |id| {
        let mut affected = reports
            .iter()
            .filter(|report| changes(report).iter().any(|change| change.id() == id));
        affected.any(|report| {
            let hash = |scenario: &Scenario, options: &Options| {
                rerun(report, scenario, options)
                    .ok()
                    .map(|outcome| outcome.hash_with_files)
            };
            let reseeded = seeds
                .iter()
                .flat_map(|seeds| seeds.from..seeds.to)
                .map(|seed| report.scenario.with_schedule(seed));
            let mut scenarios = std::iter::once(report.scenario.clone()).chain(reseeded);
            scenarios.any(|scenario| {
                hash(&scenario, &report.options)
                    != hash(&scenario, &outcomes::revert_rule(&report.options, id))
            })
        })
    })
}

pub(super) fn rerun(
    report: &RunReport,
    scenario: &Scenario,
    options: &Options,
) -> Result<ScenarioOutcome, Problem> {
    run(scenario, &without_tracing(options), &mut loader(report))
}

fn without_tracing(options: &Options) -> Options {
    Options {
        release: options.release,
        wire: options.wire,
        ..Options::default().with_bug_overrides(options.bug_overrides().clone())
    }
}

/// Loads the files that the first run has read.
fn loader(report: &RunReport) -> impl FnMut(&str) -> Result<Files, String> {
    |path| {
        let files = report.loaded.get(path).cloned();
        files.ok_or_else(|| "the first run did not read it".to_owned())
    }
}

/// Runs one seed. Returns its failure, if any, and its results, which are `None` if a command cannot be executed.
fn run_seed(
    report: &RunReport,
    seed: u64,
) -> (Option<SeedFailure>, Option<(ScenarioOutcome, Measurements)>) {
    let describe = |problem: &Problem| {
        let mut problem = problem.clone().with_line(&report.source.text);
        problem.line = problem.line.and_then(|line| report.lines.number(line));
        problem.to_string()
    };
    let scenario = report.scenario.with_schedule(seed);
    let options = without_tracing(&report.options);
    let (mut outcome, measurements) = match run_timed(&scenario, &options, &mut loader(report)) {
        Ok(results) => results,
        Err(problem) => {
            let kind = FailureKind {
                line: Some(problem.span.start),
                ..FailureKind::default()
            };
            let message = describe(&problem);
            return (Some(SeedFailure { message, kind }), None);
        }
    };
    // Drop the journal and the final node states (`left`), because results are buffered until earlier seeds finish.
    (outcome.journal, outcome.left) = Default::default();
    let judgement = &mut outcome.judgement;
    judgement.policy = report.outcome.judgement.policy.clone();
    (
        judgement.policy.transcript,
        judgement.policy.denies_warnings,
    ) = (Transcript::Ignored, false);
    ScenarioInputs::new(&scenario, &report.options, &report.loaded)
        .attribute(judgement, outcome.events);
    let violation = judgement.first_failure().map(|failure| &failure.violation);
    let line = judgement
        .failed_lines()
        .next()
        .filter(|_| violation.is_none());
    let message = violation.map(ToString::to_string).or(line.map(describe));
    let kind = FailureKind {
        causes: Vec::from_iter(judgement.causes()),
        invariant: violation.map(|violation| violation.id),
        line: line.map(|line| line.span.start),
    };
    let failure = message.map(|message| SeedFailure { message, kind });
    (failure, Some((outcome, measurements)))
}

/// Runs the first seed of each kind of failure once more, with all details. For a report, it adds one seed of each other outcome.
pub(super) fn add_examples(report: &mut RunReport, is_for_report: bool) {
    let Some(mut seeds) = report.seed_runs.take() else {
        return;
    };
    for group in seeds.groups.values_mut() {
        group.run = example(report, group.first_seed);
    }
    for (outcome, seed) in seeds.outcomes.first_runs().filter(|_| is_for_report) {
        if seeds.runs().all(|run| run.outcome.bootstrap != *outcome) {
            seeds.outcome_runs.extend(example(report, *seed));
        }
    }
    report.seed_runs = Some(seeds);
}

fn example(report: &RunReport, seed: u64) -> Option<RunReport> {
    let source = with_text(&report.source, &report.source.text);
    let mut loader = Loader::for_scenario(&source.path);
    let input = (source, report.lines.clone(), &report.jars[..]);
    let mut run = super::execution::run_once(
        input,
        &report.options,
        &mut loader,
        Some(seed),
        report.secrets,
    )
    .ok()?;
    let policy = &mut run.outcome.judgement.policy;
    policy.clone_from(&report.outcome.judgement.policy);
    (policy.transcript, policy.denies_warnings) = (Transcript::Ignored, false);
    super::execution::find_causes(&mut run, loader);
    run.inserted.clone_from(&report.inserted);
    run.accept_flag.clone_from(&report.accept_flag);
    let title = run.outcome.title.as_ref().unwrap_or(&run.source.name);
    run.outcome.title = Some(format!("Seed {seed} ({}): {title}", run.result()));
    Some(run)
}

/// Ignores differences in the transcript that only timing explains, because real nodes are scheduled differently from the model.
pub(super) fn ignore_timing_mismatches(report: &mut RunReport) {
    if report.outcome.mismatches.is_empty() || !report.has_real_node() {
        return;
    }
    let mismatches = report
        .outcome
        .remove_timing_mismatches(&report.scenario, &mut search::file_loader(&report.loaded));
    let lines = mismatches.iter().map(|mismatch| {
        scenario::LineColumn::from_offset(&report.source.text, mismatch.span.start).line
    });
    report.timing_lines = lines.collect();
}

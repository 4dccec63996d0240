//! Implements `run --seeds`, which reruns a scenario with other seeds to check that its expectations do not depend on timing.

use std::ops::ControlFlow;

use campaign::Seeds;
use campaign::jobs::Jobs;
use engine::judge::{FailureKey, RunKind, Transcript};
use engine::playback::{Options, ScenarioOutcome};
use files::loader::Loader;
use indicatif::ProgressBar;
use releases::RuleChange;
use scenario::{Problem, Scenario};
use search::{ChangeEffects, ScenarioInputs};
use terminal::catch_interrupt;

use super::execution::{find_causes, loader, rerun, run_once, without_tracing};
use super::report::{RunReport, SeedFailure, SeedRuns, with_text};
use super::timed_faults;
use crate::command::outcomes;
use crate::printing::line_at;

const MAX_SEEDS: u64 = 1_000_000;

pub(super) fn parse_seeds(text: &str) -> Result<Seeds, String> {
    let seeds = text.parse::<Seeds>().ok();
    let seeds = seeds.filter(|seeds| seeds.count() <= MAX_SEEDS);
    seeds.ok_or_else(|| {
        format!("expected 1 to {MAX_SEEDS} seeds: their number, A..B without B, or A..=B")
    })
}

/// Reruns a scenario with these seeds, and stores the results in its report.
pub(super) fn run_all(report: &mut RunReport, seeds: Seeds, jobs: &Jobs, progress: &ProgressBar) {
    let mut runs = SeedRuns::default();
    let run = |seed| (seed, run_seed(report, seed));
    let on_result = |(seed, result)| {
        progress.inc(1);
        runs.add(report, seed, result);
        ControlFlow::Continue(())
    };
    runs.run_count = jobs.stream(seeds.from..seeds.to, || true, run, on_result);
    runs.batch.is_incomplete = runs.run_count < seeds.count();
    report.seed_runs = Some(runs);
    timed_faults::compare_with_seeds(report);
}

impl SeedRuns {
    fn add(&mut self, report: &RunReport, seed: u64, result: Result<ScenarioOutcome, Problem>) {
        let describe = |problem: &Problem| {
            let mut problem = problem.clone().with_line(&report.source.text);
            problem.line = problem.line.and_then(|line| report.lines.number(line));
            problem.to_string()
        };
        let (kind, message) = match &result {
            Err(problem) => (
                RunKind::failed(FailureKey::of_line(problem.span.start)),
                Some(describe(problem)),
            ),
            Ok(ScenarioOutcome { judgement, .. }) => {
                let violation = judgement
                    .first_failure()
                    .map(|entry| entry.violation.to_string());
                (
                    judgement.kind(),
                    violation.or(judgement.failed_lines().next().map(describe)),
                )
            }
        };
        if let Some((key, message)) = kind.first_failure().zip(message) {
            let known_bugs = key.names();
            self.failed.insert(
                seed,
                SeedFailure {
                    seed,
                    message,
                    known_bugs,
                },
            );
        }
        if kind.first_failure().is_none() {
            self.first_passing.get_or_insert(seed);
        }
        self.batch.add(seed, kind);
        let Ok(outcome) = result else {
            return;
        };
        self.outcomes.add(&outcome, seed);
        self.measurements.add(&outcome.measurements);
        for offset in &outcome.judgement.policy.timed_faults {
            *self.missed_faults.entry(*offset).or_default() += 1;
        }
        self.warning_count += outcome.warnings.len();
        for warning in outcome.warnings {
            let entry = self.warnings_by_offset.entry(warning.span.start);
            entry.or_insert((seed, warning, 0)).2 += 1;
        }
    }
}

/// Returns the ids of the rule changes and of the `injected` bugs that can be reverted without changing any run.
pub(super) fn unused_changes(
    reports: &[RunReport],
    seeds: Option<Seeds>,
    injected: &[String],
) -> Vec<String> {
    let changes =
        |report: &RunReport| outcomes::scenario_rule_changes(&report.source.text, &report.options);
    outcomes::unused_rules(reports.iter().flat_map(changes).collect(), injected, |id| {
        let mut affected = reports.iter().filter(|report| {
            id.parse::<RuleChange>().is_err()
                || changes(report).iter().any(|change| change.id() == id)
        });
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
            std::iter::once(report.scenario.clone())
                .chain(reseeded)
                .any(|scenario| {
                    hash(&scenario, &report.options)
                        != hash(&scenario, &outcomes::revert_rule(&report.options, id))
                })
        })
    })
}

/// Whether each bug and rule set that the lines name changes the scenario's own run, or that of one of the `seeds`. It is taken to do so
/// if the scenario has failed, because the verdict then does not depend on it.
pub(super) fn change_effects(report: &RunReport, seeds: Option<Seeds>) -> ChangeEffects {
    let own = ScenarioInputs::new(&report.scenario, &report.options, &report.loaded);
    own.change_effects(|reverted| {
        let differs = |seed| {
            let scenario = report.scenario.with_schedule(seed);
            ScenarioInputs::new(&scenario, &report.options, &report.loaded)
                .differs_with(reverted, None)
        };
        report.has_failed()
            || own.differs_with(reverted, Some(report.outcome.hash))
            || seeds
                .iter()
                .flat_map(|seeds| seeds.from..seeds.to)
                .any(differs)
    })
}

/// Judges the run of a seed as the scenario's own run, but without its transcript. Its faults may meet nothing.
fn set_policy(report: &RunReport, outcome: &mut ScenarioOutcome) {
    let mut policy = report.outcome.judgement.policy.clone();
    (policy.transcript, policy.denies_warnings) = (Transcript::Ignored, false);
    policy.timed_faults = timed_faults::missed(&report.scenario, outcome);
    outcome.set_policy(policy);
}

/// Runs one seed. The error is a command that cannot be executed.
fn run_seed(report: &RunReport, seed: u64) -> Result<ScenarioOutcome, Problem> {
    let scenario = report.scenario.with_schedule(seed);
    let mut options = without_tracing(&report.options);
    options.is_timed = true;
    let mut outcome = engine::playback::run(&scenario, &options, &mut loader(report))?;
    // Drop the journal and the final node states (`left`), because results are buffered until earlier seeds finish.
    (outcome.journal, outcome.final_states) = Default::default();
    set_policy(report, &mut outcome);
    ScenarioInputs::new(&scenario, &report.options, &report.loaded).attribute_outcome(&mut outcome);
    Ok(outcome)
}

/// Runs the first seed of each kind of failure once more, with all details, and one that passes. For a report, it adds one seed of each other outcome.
pub(super) fn add_examples(report: &mut RunReport, is_for_report: bool) {
    let Some(mut seeds) = report.seed_runs.take() else {
        return;
    };
    let example = |seed| catch_interrupt(|| example(report, seed)).flatten();
    for group in seeds.batch.failures().into_values() {
        let run = example(group.example);
        seeds.examples.extend(run.map(|run| (group.example, run)));
    }
    if !seeds.examples.is_empty() && !report.outcome.expectations_hold() {
        let passing = seeds.first_passing.and_then(example);
        seeds.outcome_runs.extend(passing);
    }
    for (outcome, seed) in seeds.outcomes.first_runs().filter(|_| is_for_report) {
        if seeds.runs().all(|run| run.outcome.bootstrap != *outcome) {
            seeds.outcome_runs.extend(example(*seed));
        }
    }
    report.seed_runs = Some(seeds);
}

fn example(report: &RunReport, seed: u64) -> Option<RunReport> {
    let source = with_text(&report.source, &report.source.text);
    let mut loader = Loader::for_scenario(&source.path);
    let input = (source, report.lines.clone(), &report.jars[..]);
    let mut run = run_once(
        input,
        &report.options,
        &mut loader,
        Some(seed),
        report.secrets,
    )
    .ok()?;
    set_policy(report, &mut run.outcome);
    find_causes(&mut run, loader);
    run.inserted.clone_from(&report.inserted);
    run.flags.clone_from(&report.flags);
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
    report.timing_lines = mismatches
        .iter()
        .map(|mismatch| line_at(&report.source.text, mismatch.span.start))
        .collect();
}

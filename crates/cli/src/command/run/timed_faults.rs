//! Tells a fault that meets nothing in some seeds, which is part of the answer, from one that can never have an effect.

use std::collections::BTreeSet;

use engine::describe::counted;
use engine::playback::ScenarioOutcome;
use scenario::action::ProcessAction;
use scenario::{Action, Command, Problem, Scenario};

use super::report::RunReport;

/// A single seed is compared with this many others.
const OTHER_SEEDS: u64 = 20;

fn is_fault(command: &Command) -> bool {
    match command.deferred().unwrap_or(command) {
        Command::Action(Action::Process(action)) => !matches!(action, ProcessAction::Start(..)),
        Command::Action(action) => matches!(action, Action::Network(_) | Action::Machine(_)),
        _ => false,
    }
}

/// The byte offsets of the faults that have met nothing in a run of `scenario`.
pub(super) fn missed(scenario: &Scenario, outcome: &ScenarioOutcome) -> BTreeSet<usize> {
    let statements = scenario.all_statements();
    outcome
        .ineffective
        .iter()
        .filter(|command| command.has_met_nothing())
        .map(|command| command.problem.span.start)
        .filter(|offset| {
            statements
                .iter()
                .any(|line| line.command.span.start == *offset && is_fault(&line.command.value))
        })
        .collect()
}

/// Lets these faults of a run meet nothing.
fn excuse(outcome: &mut ScenarioOutcome, offsets: BTreeSet<usize>) {
    let mut policy = outcome.judgement.policy.clone();
    policy.timed_faults = offsets;
    outcome.set_policy(policy);
}

/// Excuses the faults of the scenario's own run that have an effect in one of its other seeds.
pub(super) fn compare_with_seeds(report: &mut RunReport) {
    let Some(seeds) = &report.seed_runs else {
        return;
    };
    let mut offsets = missed(&report.scenario, &report.outcome);
    offsets
        .retain(|offset| seeds.missed_faults.get(offset).copied().unwrap_or(0) < seeds.run_count);
    excuse(&mut report.outcome, offsets);
}

/// Like [`compare_with_seeds`], for the run of `--seed`, which must get the verdict that it has among others.
pub(super) fn compare_with_other_seeds(report: &mut RunReport) {
    let all = missed(&report.scenario, &report.outcome);
    let mut always = all.clone();
    for seed in 1..=OTHER_SEEDS {
        if always.is_empty() {
            break;
        }
        let scenario = report.scenario.with_schedule(seed);
        if let Ok(outcome) = super::execution::rerun(report, &scenario, &report.options) {
            always = &always & &missed(&scenario, &outcome);
        }
    }
    excuse(&mut report.outcome, &all - &always);
}

/// A note for each fault that has met nothing, and is no failure.
pub(super) fn notes(report: &RunReport) -> Vec<Problem> {
    let note = |offset: usize, place: String| {
        Problem::new(
            offset..offset + 1,
            format!("this fault met nothing {place}"),
        )
    };
    let Some(seeds) = &report.seed_runs else {
        return report
            .outcome
            .judgement
            .policy
            .timed_faults
            .iter()
            .map(|offset| note(*offset, "with this seed".to_owned()))
            .collect();
    };
    let total = counted(seeds.run_count, "seed");
    seeds
        .missed_faults
        .iter()
        .map(|(offset, count)| note(*offset, format!("in {count} of {total}")))
        .collect()
}

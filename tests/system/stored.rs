//! Reads and runs the scenarios in `tests/scenarios/regressions`. Unlike a seed, a scenario stays the same when a generator changes.

use engine::playback::{Options, ScenarioOutcome, StopRule, run_until};
use invariants::{Invariants, Symptom};
use records::metadata::{MetadataRecord, PartitionChangeRecord};

use crate::support::{outcome_of, read_repo_file};

/// The text of `tests/scenarios/regressions/NAME.scenario`.
pub(crate) fn text_of(name: &str) -> String {
    read_repo_file(&format!("tests/scenarios/regressions/{name}.scenario"))
}

/// Runs a scenario. Its expectations must hold, and it must have exactly the violations that it expects.
#[track_caller]
pub(crate) fn replay_text(text: &str) -> ScenarioOutcome {
    let outcome = outcome_of(text);
    assert!(outcome.expectations_hold(), "{text}{}", outcome.judgement);
    outcome
}

#[track_caller]
pub(crate) fn replay(name: &str) -> ScenarioOutcome {
    replay_text(&text_of(name))
}

pub(crate) fn without_lines(text: &str, prefix: &str) -> String {
    let lines = text.lines().filter(|line| !line.starts_with(prefix));
    lines.flat_map(|line| [line, "\n"]).collect()
}

/// The symptom and the known causes of each violation, as if the scenario did not expect it.
pub(crate) fn causes_of(name: &str) -> Vec<(Symptom, Vec<&'static str>)> {
    let judgement = kraftsim::judge(&without_lines(&text_of(name), "expect violation")).unwrap();
    assert_eq!(judgement.failed_lines().next(), None, "{name}");
    let failures = judgement.failures();
    failures
        .map(|entry| {
            (
                entry.violation.breach.symptom(),
                entry.causes.clone().unwrap(),
            )
        })
        .collect()
}

/// The checkers at the end of a scenario, with the logs that they have seen.
pub(crate) fn checkers_after(text: &str) -> Invariants {
    let scenario = scenario::parse(text).unwrap();
    let run = run_until(
        &scenario,
        &Options::default(),
        StopRule::Stuck(determinism::Time::MAX),
        &mut |_| Err(String::new()),
    )
    .unwrap()
    .run;
    run.observer().invariants().clone()
}

/// The changes of partitions in each committed batch that has some.
pub(crate) fn partition_changes(text: &str) -> Vec<Vec<PartitionChangeRecord>> {
    let checkers = checkers_after(text);
    let batches = checkers.logs().committed().iter().map(|batch| {
        let changes = batch
            .metadata()
            .iter()
            .filter_map(|entry| match &entry.record {
                MetadataRecord::PartitionChange(change) => {
                    Some(PartitionChangeRecord::clone(change))
                }
                _ => None,
            });
        changes.collect::<Vec<_>>()
    });
    batches.filter(|changes| !changes.is_empty()).collect()
}

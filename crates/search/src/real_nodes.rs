//! Attributes the violations of a run on Kafka's jars, in which no bug can be switched off.
//!
//! A violation has a known cause in one of these cases, which are tried in order:
//!
//! 1. The run has observed the bug's mechanism, and that accounts for all that the check has found.
//! 2. The same scenario shows the same violation on the model of the same releases, where fixing the bug removes it.
//! 3. The violation is a finding whose mechanism this run has observed, as on the model.
//!
//! A similar symptom is never enough, because a new bug in a patched build can have it too.
//!
//! For the first case, one more wrong record makes the failure new. The mechanisms are these:
//!
//! | known bug | what the run must show |
//! |---|---|
//! | CONFIG-OF-A-DELETED-TOPIC, LOST-SCRAM-USERS | A loader has applied the deletion together with other records. |
//! | RECORD-AFTER-CHECKPOINT | A controller has resigned with exactly one record after its snapshot, and lacks that record. |
//! | ELR-NOT-IN-SNAPSHOT | A snapshot was written while the feature was disabled. |
//! | MISSING-EPOCHS | After a restart, the cached epochs begin at a snapshot of an earlier process. |
//! | VOTERS-AFTER-TRUNCATION | The missed voter set was appended below the end of the log before a truncation. |
//! | VOTERS-AFTER-CHECKPOINT | A voter set right after a new snapshot was truncated. |
//! | PARTIAL-BOOTSTRAP | A controller has aborted the transaction that holds the only metadata.version. |
//! | `standby-refuses-deletion` | The request went to a controller that was not active. |
//!
//! For the second, the scenario runs under its own seed and up to 16 others. The invariant, the symptom and the node must be equal, and so
//! must the record, entity or request. Only the offset at which a check noticed that may differ. An exception must be thrown where the bug
//! throws.

use engine::playback::{Options, StopRule};
use invariants::known_failures::KnownFailure;
use invariants::{CheckSummary, Explanation, Symptom, Violation};
use releases::Release;
use scenario::Scenario;

use crate::inputs::ScenarioInputs;
use crate::known_bugs::causes_in_model;
use crate::shrink::trial;

/// Real nodes draw other timeouts than the model, so another node may lead. The model gets this many further schedules to match them.
const OTHER_SCHEDULES: u64 = 16;

type Causes = Vec<&'static str>;

/// The known bugs or the finding that cause each violation of a run in which a node or the storage tool was one of Kafka's jars. One
/// without causes is new. `inputs` repeat the run; without them, only its observations name causes.
pub(crate) fn causes_on_jars(
    summary: &CheckSummary,
    inputs: Option<ScenarioInputs<'_>>,
    violations: &[Violation],
) -> Vec<Causes> {
    if summary.driver_failure.is_some() {
        return vec![Vec::new(); violations.len()];
    }
    let observed = |violation| {
        Some(match summary.explanation(violation)? {
            // A finding stands for the bug of which it is a case.
            Explanation::Complete(bugs) => {
                match observed_row(summary, violation).and_then(|row| row.case_of) {
                    Some(bug) if bugs[..] == [bug.id] => finding(summary, violation),
                    _ => bugs.clone(),
                }
            }
            _ => Vec::new(),
        })
    };
    let mut decided: Vec<Option<Causes>> = violations.iter().map(observed).collect();
    if let Some(inputs) = inputs
        && decided.contains(&None)
    {
        decide_on_model(summary, inputs, violations, &mut decided);
    }
    let results = violations.iter().zip(decided);
    results
        .map(|(violation, causes)| causes.unwrap_or_else(|| finding(summary, violation)))
        .collect()
}

/// Fills in the causes of the violations that the model shows too.
fn decide_on_model(
    summary: &CheckSummary,
    inputs: ScenarioInputs<'_>,
    violations: &[Violation],
    decided: &mut [Option<Causes>],
) {
    let Some(original) = without_jars(inputs.scenario) else {
        return;
    };
    let options = &Options {
        release: inputs.options.release.map(Release::base),
        ..inputs.options.clone()
    };
    let others = (1..=OTHER_SCHEDULES).map(|seed| original.with_schedule(seed));
    for (number, scenario) in std::iter::once(original.clone()).chain(others).enumerate() {
        let Ok(trial) = trial(&scenario, options, inputs.files, StopRule::InvalidCommand) else {
            return;
        };
        let model = ScenarioInputs::new(&scenario, options, inputs.files);
        let (judgement, events) = (trial.judge_played(), trial.run.world().events());
        for entry in judgement.violations() {
            let modelled = &entry.violation;
            let open = violations.iter().zip(decided.iter_mut());
            for (real, decision) in open.filter(|(_, decision)| decision.is_none()) {
                let Some(likeness) = likeness(summary, real, modelled) else {
                    continue;
                };
                let found = std::slice::from_ref(modelled);
                let causes =
                    causes_in_model(model, judgement.check_summary(), found, events).concat();
                let is_confirmed = match likeness {
                    Likeness::Same => !causes.is_empty() || number == 0 && real == modelled,
                    Likeness::IfCausedBy(bugs) => bugs.iter().any(|bug| causes.contains(bug)),
                };
                *decision = is_confirmed.then_some(causes);
            }
        }
        if !decided.contains(&None) {
            return;
        }
    }
}

/// Whether the model's violation is the one of the run with this `summary`; `None` if it is not.
fn likeness(summary: &CheckSummary, real: &Violation, modelled: &Violation) -> Option<Likeness> {
    let kind = |violation: &Violation| (violation.id, violation.node, violation.breach.symptom());
    if kind(real) != kind(modelled) {
        return None;
    }
    let is_same = match invariants::modelled_exit(real, summary) {
        Some(reason) => modelled.breach.exit_reason() == Some(reason),
        None => invariants::has_same_subject(real, modelled),
    };
    if is_same {
        return Some(Likeness::Same);
    }
    let is_exception = matches!(
        real.breach.symptom(),
        Symptom::ProcessExits | Symptom::UnexpectedError
    );
    let bugs = is_exception.then(|| invariants::bugs_with_signature(real, summary));
    let bugs: Causes = bugs?.iter().map(|bug| bug.id).collect();
    (!bugs.is_empty()).then_some(Likeness::IfCausedBy(bugs))
}

fn observed_row(summary: &CheckSummary, violation: &Violation) -> Option<&'static KnownFailure> {
    let held = summary.preconditions_at(violation.at, violation.breach.exit_reason());
    let exit = invariants::modelled_exit(violation, summary);
    KnownFailure::observed(violation.breach.symptom(), exit, &held)
}

fn finding(summary: &CheckSummary, violation: &Violation) -> Causes {
    Vec::from_iter(observed_row(summary, violation).and_then(|row| Some(row.finding?.0)))
}

enum Likeness {
    Same,
    /// Kafka describes an exception in other words than the model. It was thrown where these bugs throw.
    IfCausedBy(Causes),
}

/// The scenario with the base release in place of each build. Its text has the names of builds, but not their jars.
fn without_jars(scenario: &Scenario) -> Option<Scenario> {
    let text = scenario.to_string();
    let words = text.split_inclusive([' ', '\n']).map(|word| {
        let name = word.trim_end();
        match Release::parse_jars_name(name) {
            Some(release) => word.replace(name, release.base().name()),
            None => word.to_owned(),
        }
    });
    scenario::parse(&words.collect::<String>()).ok()
}

#[cfg(test)]
mod tests;

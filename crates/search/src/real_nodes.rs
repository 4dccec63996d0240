//! Attributes the violations of a run on Kafka's jars, in which no bug can be switched off.
//!
//! A violation has a known cause in one of these cases, which are tried in order:
//!
//! 1. The run has observed the bug's mechanism, and that accounts for all that the check has found.
//! 2. The same scenario shows the same violation on the model of the same releases, where fixing the bug removes it.
//! 3. The violation is a finding whose mechanism this run has observed, as on the model.
//!
//! A similar symptom is never enough, because a new bug in a patched build can have it too.

use engine::playback::Options;
use engine::playback::{StopRule, run_until};
use invariants::known_failures::KnownFailure;
use invariants::{CheckSummary, Explanation, Symptom, Violation};
use releases::Release;
use scenario::Scenario;

use crate::inputs::ScenarioInputs;
use crate::known_bugs::causes_in_model;
use crate::shrink::file_loader;

/// Real nodes draw other timeouts than the model, so another node may lead. The model gets this many further schedules to match them.
const OTHER_SCHEDULES: u64 = 16;

type Causes = Vec<&'static str>;

/// A finished run in which a node or the storage tool was one of Kafka's jars.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RunOnJars<'a> {
    summary: &'a CheckSummary,
    inputs: Option<ScenarioInputs<'a>>,
}

impl<'a> RunOnJars<'a> {
    /// A run that cannot be repeated, so that only its observations name causes.
    pub(crate) fn new(summary: &'a CheckSummary) -> Self {
        RunOnJars {
            summary,
            inputs: None,
        }
    }

    /// Adds the scenario that repeats the run.
    pub(crate) fn of_scenario(self, inputs: ScenarioInputs<'a>) -> Self {
        RunOnJars {
            inputs: Some(inputs),
            ..self
        }
    }

    /// The known bugs or the finding that cause each violation. One without causes is new.
    pub(crate) fn causes(self, violations: &[Violation]) -> Vec<Causes> {
        if self.summary.driver_failure.is_some() {
            return vec![Vec::new(); violations.len()];
        }
        let observed = |violation| {
            Some(match self.summary.explanation(violation)? {
                Explanation::Complete(causes) => self.with_special_case(violation, causes),
                _ => Vec::new(),
            })
        };
        let mut decided: Vec<Option<Causes>> = violations.iter().map(observed).collect();
        self.decide_on_model(violations, &mut decided);
        let results = violations.iter().zip(decided);
        results
            .map(|(violation, causes)| causes.unwrap_or_else(|| self.finding(violation)))
            .collect()
    }

    /// Fills in the causes of the violations that the model shows too.
    fn decide_on_model(self, violations: &[Violation], decided: &mut [Option<Causes>]) {
        let Some(inputs) = self.inputs.filter(|_| decided.contains(&None)) else {
            return;
        };
        let (scenario, options, files) = (inputs.scenario, inputs.options, inputs.files);
        let Some(original) = without_jars(scenario) else {
            return;
        };
        let options = &Options {
            release: options.release.map(Release::base),
            ..options.clone()
        };
        let others = (1..=OTHER_SCHEDULES).map(|seed| original.with_schedule(seed));
        for (number, scenario) in std::iter::once(original.clone()).chain(others).enumerate() {
            let Ok(trial) = run_until(
                &scenario,
                options,
                StopRule::InvalidCommand,
                &mut file_loader(files),
            ) else {
                return;
            };
            let (judgement, events) = (trial.judge(), trial.run.world().events());
            for entry in judgement.violations() {
                let modelled = &entry.violation;
                let open = violations.iter().zip(decided.iter_mut());
                for (real, decision) in open.filter(|(_, decision)| decision.is_none()) {
                    let Some(likeness) = self.likeness(real, modelled) else {
                        continue;
                    };
                    let model = ScenarioInputs::new(&scenario, options, files);
                    let (summary, found) =
                        (judgement.check_summary(), std::slice::from_ref(modelled));
                    let causes = causes_in_model(model, summary, found, events).concat();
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

    /// Whether the model's violation is the one of this run; `None` if it is not.
    fn likeness(self, real: &Violation, modelled: &Violation) -> Option<Likeness> {
        let kind =
            |violation: &Violation| (violation.id, violation.node, violation.breach.symptom());
        if kind(real) != kind(modelled) {
            return None;
        }
        let is_same = match invariants::modelled_exit(real, self.summary) {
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
        let bugs = is_exception.then(|| invariants::bugs_with_signature(real, self.summary));
        let bugs: Causes = bugs?.iter().map(|bug| bug.id).collect();
        (!bugs.is_empty()).then_some(Likeness::IfCausedBy(bugs))
    }

    fn observed_row(self, violation: &Violation) -> Option<&'static KnownFailure> {
        let (breach, summary) = (&violation.breach, self.summary);
        let held = summary.preconditions_at(violation.at, breach.exit_reason());
        let exit = invariants::modelled_exit(violation, summary);
        KnownFailure::observed(breach.symptom(), exit, &held)
    }

    fn finding(self, violation: &Violation) -> Causes {
        Vec::from_iter(
            self.observed_row(violation)
                .and_then(|row| Some(row.finding?.0)),
        )
    }

    /// The finding that stands for these bugs, if its mechanism was observed; otherwise the bugs.
    fn with_special_case(self, violation: &Violation, bugs: &[&'static str]) -> Causes {
        match self.observed_row(violation).and_then(|row| row.case_of) {
            Some(bug) if bugs == [bug.id] => self.finding(violation),
            _ => bugs.to_vec(),
        }
    }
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

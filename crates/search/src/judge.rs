//! Attributes the violations in a [`Judgement`] (the verdict on a run) to known Kafka bugs, by rerunning with each bug fixed.

use engine::ViolationFilter;
use engine::judge::{JudgedViolation, Judgement, Policy, Status};
use engine::playback::{InputFiles, Options, ScenarioOutcome, StopRule};
use invariants::{CheckSummary, Skip, Violation};
use scenario::{Problem, Scenario};

use crate::inputs::ScenarioInputs;
use crate::known_bugs::causes_in_model;
use crate::real_nodes::causes_on_jars;
use crate::shrink::trial;

/// The verdict on a generated run with this number of events. It gets the causes that `kraftsim run` finds for its `scenario`.
pub fn generated_verdict(
    mut judgement: Judgement,
    events: u64,
    scenario: impl FnOnce() -> Scenario,
) -> Judgement {
    if judgement.needs_causes() {
        let (options, files) = (Options::default(), InputFiles::new());
        ScenarioInputs::new(&scenario(), &options, &files).attribute(&mut judgement, events);
    }
    judgement
}

/// The verdict on a run that cannot be repeated, so that only the mechanisms that it has shown name causes.
pub fn observed_verdict(summary: &CheckSummary, policy: Policy) -> Judgement {
    let mut judgement = Judgement::new(summary.clone(), policy);
    judgement.attribute(Status::Failed, &[], |violations| {
        causes_on_jars(summary, None, violations)
    });
    judgement
}

impl ScenarioInputs<'_> {
    /// Runs the scenario until a command cannot be executed, and attributes its violations. Fails if the scenario is invalid.
    pub fn judge_up_to_error(self) -> Result<Judgement, Problem> {
        let (mut judgement, events) = self.run_once()?;
        self.attribute(&mut judgement, events);
        self.attribute_status(&mut judgement, Status::Expected, events);
        Ok(judgement)
    }

    /// Runs the scenario, and returns the known causes of the first violation that matches `filter`; `None` if no violation matches.
    pub fn causes_of(self, filter: ViolationFilter) -> Option<Vec<&'static str>> {
        let (mut judgement, events) = self.run_once().ok()?;
        let is_match = |entry: &&JudgedViolation| filter.matches(&entry.violation);
        let Some(entry) = judgement.violations().find(is_match) else {
            // The causes of a repeat depend on those of the earlier violations.
            self.attribute(&mut judgement, events);
            return judgement
                .violations_and_repeats()
                .find(is_match)?
                .causes
                .clone();
        };
        let violations = std::slice::from_ref(&entry.violation);
        self.causes(violations, judgement.check_summary(), events)
            .pop()
    }

    /// The causes of some violations of a run whose checks have this `summary`.
    #[doc(hidden)]
    pub fn causes(
        self,
        violations: &[Violation],
        summary: &CheckSummary,
        events: u64,
    ) -> Vec<Vec<&'static str>> {
        if self.has_jars() || summary.skipped.contains(&Skip::RealNode) {
            return causes_on_jars(summary, Some(self), violations);
        }
        causes_in_model(self, summary, violations, events)
    }

    /// Returns the verdict, without causes, and the number of simulated events.
    fn run_once(self) -> Result<(Judgement, u64), Problem> {
        let trial = trial(
            self.scenario,
            self.options,
            self.files,
            StopRule::InvalidCommand,
        )?;
        Ok((trial.judge_played(), trial.run.world().events()))
    }

    /// Finds the known causes of the failures and unexpected exits in `judgement`. `events` is the event count of the judged run.
    pub fn attribute(self, judgement: &mut Judgement, events: u64) {
        self.attribute_status(judgement, Status::Failed, events);
    }

    /// Like [`Self::attribute`], for the judgement of a whole outcome.
    pub fn attribute_outcome(self, outcome: &mut ScenarioOutcome) {
        let events = outcome.events;
        outcome.revise(|judgement| self.attribute(judgement, events));
    }

    /// Like [`Self::attribute`], for the violations with this status.
    pub fn attribute_status(self, judgement: &mut Judgement, status: Status, events: u64) {
        if judgement.unattributed(status).next().is_none() {
            return;
        }
        let injected = self.injected_bugs();
        let summary = judgement.check_summary().clone();
        judgement.attribute(status, &injected, |violations| {
            self.causes(violations, &summary, events)
        });
    }
}

//! Attributes the failures of a seed to known bugs, by rerunning it without them. A rerun starts from the seed, because the
//! recorded scenario waits for the epochs and offsets of the original run.

use std::collections::BTreeSet;

use determinism::Time;
use invariants::Violation;
use invariants::known_failures::Precondition;
use releases::{KnownBug, Mutant, Rules};

use super::exploration::Exploration;
use super::outcome::SeedOutcome;
use crate::attribution::{attribute, causes};
use crate::failure::Failure;
use crate::known_bugs::evidence;
use crate::real_nodes::RunOnJars;
use crate::rerunnable::{Evidence, Rerun, Rerunnable};

/// How long a rerun continues past the last sign of a failure in the original run.
const RERUN_MARGIN: Time = Time::from_secs(3);

impl Exploration {
    fn seed_run<'a>(&'a self, outcome: &'a SeedOutcome) -> SeedRun<'a> {
        SeedRun {
            exploration: self,
            outcome,
        }
    }

    /// For each violation of one of its seeds, the known bugs that cause it. [`Self::causes`] also reports findings, which are
    /// documented Kafka problems for which the simulator has no fix.
    pub fn known_causes(&self, outcome: &SeedOutcome) -> Vec<Vec<&'static KnownBug>> {
        attribute(
            &self.seed_run(outcome),
            &evidence(&outcome.violations, outcome.events),
        )
    }

    /// For each of [`SeedOutcome::violations`], the known bugs or the finding that cause it. A violation without a cause is new.
    pub fn causes(&self, outcome: &SeedOutcome) -> Vec<Vec<&'static str>> {
        self.causes_of(outcome, &outcome.violations)
    }

    /// Like [`Self::causes`], for these violations of the seed.
    #[doc(hidden)]
    pub fn causes_of<'a>(
        &self,
        outcome: &SeedOutcome,
        violations: impl IntoIterator<Item = &'a Violation>,
    ) -> Vec<Vec<&'static str>> {
        let violations: Vec<_> = violations.into_iter().cloned().collect();
        if !violations.is_empty() && self.releases().any(releases::Release::runs_on_jars) {
            let scenario = outcome.scenario();
            return RunOnJars::causes_in(&scenario, outcome.check_summary(), &violations);
        }
        causes(
            &self.seed_run(outcome),
            &evidence(&violations, outcome.events),
        )
    }
}

struct SeedRun<'a> {
    exploration: &'a Exploration,
    outcome: &'a SeedOutcome,
}

impl SeedRun<'_> {
    fn injected_bugs(&self) -> impl Iterator<Item = &'static str> {
        self.exploration
            .bug_overrides()
            .with
            .iter()
            .filter_map(|id| Rules::known_bug(id).ok())
    }

    /// The time at which a rerun can stop. It is unlimited if the failure could occur later in the rerun: for a liveness violation, an
    /// injected bug, or a fix that changes the schedule.
    fn horizon(&self, without: &[&str]) -> Time {
        let is_disruptive = |id: &&str| KnownBug::named(id).is_ok_and(KnownBug::changes_most_runs);
        let violations = self.outcome.check_summary().violations();
        let timed_out = violations.iter().any(|violation| violation.node.is_none());
        if timed_out || self.injected_bugs().next().is_some() || without.iter().any(is_disruptive) {
            return Time::MAX;
        }
        let last_symptom = self.outcome.check_summary().last_symptom.values().max();
        last_symptom.map_or(Time::MAX, |time| *time + RERUN_MARGIN)
    }
}

impl Rerunnable for SeedRun<'_> {
    fn has_jars(&self) -> bool {
        self.exploration
            .releases()
            .any(releases::Release::runs_on_jars)
    }

    fn may_reach(&self, bug: &KnownBug) -> bool {
        self.exploration
            .bug_overrides()
            .has_bug(bug, self.exploration.releases())
    }

    fn loses_unsynced_tail(&self) -> bool {
        let preconditions = self.outcome.check_summary().preconditions();
        preconditions.contains(&Precondition::LostUnsyncedTail)
    }

    fn mutants(&self) -> Vec<&'static str> {
        self.injected_bugs()
            .filter(|id| Mutant::named(id).is_some())
            .collect()
    }

    fn rerun(&self, without: &[&str], schedule: Option<u64>) -> Option<Evidence> {
        Some(self.observed_rerun(without, schedule)?.evidence)
    }

    fn observed_rerun(&self, without: &[&str], schedule: Option<u64>) -> Option<Rerun> {
        let horizon = schedule.map_or(self.horizon(without), |_| Time::MAX);
        let run = self
            .exploration
            .variant(without, horizon, schedule)
            .run_seed(self.outcome.seed);
        let violations = run.check_summary().violations().iter();
        let before_horizon = violations.filter(|violation| violation.at < horizon);
        let evidence = evidence(before_horizon, run.events);
        Some(Rerun::new(evidence, run.check_summary()))
    }

    fn observations(&self) -> Option<&invariants::CheckSummary> {
        Some(self.outcome.check_summary())
    }

    fn preconditions_of(&self, failure: &Failure, at: Time) -> BTreeSet<Precondition> {
        let summary = self.outcome.check_summary();
        summary.preconditions_at(at, failure.exit)
    }

    /// The ids of the injected bugs and the rule overrides.
    fn additions(&self) -> Vec<&'static str> {
        let changes = self
            .exploration
            .releases()
            .flat_map(releases::Release::changes);
        self.injected_bugs()
            .chain(changes.map(|change| change.id()))
            .collect()
    }

    fn as_released(&self) -> Option<Evidence> {
        let injected_bugs: Vec<&str> = self.injected_bugs().collect();
        (!injected_bugs.is_empty()).then(|| self.rerun(&injected_bugs, None))?
    }
}

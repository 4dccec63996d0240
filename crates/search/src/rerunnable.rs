//! [`Rerunnable`]: what the attribution of failures needs from a run.

use std::collections::BTreeSet;
use std::ops::Range;

use determinism::Time;
use invariants::known_failures::{KnownFailure, Precondition};
use invariants::{CheckSummary, Violation};
use releases::KnownBug;

use crate::failure::Failure;

/// The failures of one run with their times, and what is needed to compare the run with a rerun.
#[derive(Clone, Debug)]
pub(crate) struct Evidence {
    pub(crate) failures: Vec<(Failure, Time)>,
    /// The event count. Runs with equal counts are assumed to have had the same schedule.
    pub(crate) events: u64,
    /// The time at which a command could not be executed, which aborted the run; `None` if the run completed.
    pub(crate) stuck_at: Option<Time>,
}

impl Evidence {
    /// What the violations of a run with this number of events show.
    pub(crate) fn of<'a>(violations: impl IntoIterator<Item = &'a Violation>, events: u64) -> Self {
        let violations = violations.into_iter();
        Evidence {
            failures: violations
                .map(|found| (Failure::of(found), found.at))
                .collect(),
            events,
            stuck_at: None,
        }
    }

    /// Whether the run has an equal failure, at any time.
    pub(crate) fn has(&self, failure: &Failure) -> bool {
        self.failures.iter().any(|(other, _)| other == failure)
    }
}

/// The failures of a rerun, each with the finding whose mechanism it has, if any.
#[derive(Clone, Debug)]
pub struct Rerun {
    pub(crate) evidence: Evidence,
    findings: Vec<Option<&'static str>>,
    /// The first wait that has failed, and whether no cluster could have fulfilled it.
    pub(crate) first_failed_wait: Option<(Failure, bool)>,
}

impl Rerun {
    /// A run that has completed with these violations. `events` identifies its schedule.
    pub fn completed(violations: &[Violation], events: u64, summary: &CheckSummary) -> Self {
        Rerun::new(Evidence::of(violations, events), summary)
    }

    /// Looks for the mechanisms of findings in the `summary` of the rerun.
    pub(crate) fn new(evidence: Evidence, summary: &CheckSummary) -> Self {
        let findings = evidence.failures.iter().map(|(failure, at)| {
            let held = summary.preconditions_at(*at, failure.exit);
            Some(
                KnownFailure::observed(failure.symptom, failure.exit, &held)?
                    .finding?
                    .0,
            )
        });
        let waits = evidence
            .failures
            .iter()
            .filter(|(failure, _)| failure.is_wait());
        let first_failed_wait = waits.min_by_key(|(_, at)| *at).map(|(wait, at)| {
            let held = summary.preconditions_at(*at, None);
            (wait.clone(), held.contains(&Precondition::ImpossibleWait))
        });
        Rerun {
            first_failed_wait,
            findings: findings.collect(),
            evidence,
        }
    }

    fn failures(&self) -> impl Iterator<Item = (&(Failure, Time), Option<&'static str>)> {
        self.evidence
            .failures
            .iter()
            .zip(self.findings.iter().copied())
    }

    /// The failures that no finding explains, with their times.
    pub(crate) fn unexplained(&self) -> impl Iterator<Item = &(Failure, Time)> {
        self.failures()
            .filter_map(|(entry, finding)| finding.is_none().then_some(entry))
    }

    pub(crate) fn finding_of(&self, failure: &Failure) -> Option<&'static str> {
        self.failures()
            .find_map(|((other, _), finding)| finding.filter(|_| other == failure))
    }
}

/// A run that can be repeated with bugs fixed. The tests of the attribution put scripted runs in the place of a real one.
pub(crate) trait Rerunnable {
    /// Whether the run may contain this bug, so that a rerun without it is worthwhile.
    fn may_reach(&self, bug: &KnownBug) -> bool;
    fn mutants(&self) -> Vec<&'static str>;
    /// The ids of all changes to the published Kafka releases: mutants, injected known bugs and changed rules.
    fn additions(&self) -> Vec<&'static str>;
    /// Reruns without these bugs. `schedule` numbers an alternative schedule (`None`: the original). Returns `None` if it cannot run.
    fn rerun(&self, without: &[&str], schedule: Option<u64>) -> Option<Rerun>;
    /// What the checks of the run have recorded.
    fn observations(&self) -> &CheckSummary;

    /// The preconditions of known failures that held when this failure occurred.
    fn preconditions_of(&self, failure: &Failure, at: Time) -> BTreeSet<Precondition> {
        self.observations().preconditions_at(at, failure.exit)
    }

    /// Whether a failure of the run needs none of these changes.
    fn occurs_without(&self, ids: &[&str], failure: &Failure) -> bool {
        ids.is_empty() || (self.rerun(ids, None)).is_some_and(|run| run.evidence.has(failure))
    }
}

/// The times at which a `rerun` can have the failure that `run` has at this time. With the same schedule, they end where `run` has it
/// the next time, and begin at `at` unless that is its first. With another schedule, any time can correspond to it.
pub(crate) fn period_of(
    run: &Evidence,
    failure: &Failure,
    at: Time,
    rerun: &Evidence,
) -> Range<Time> {
    let same = run.failures.iter().filter(|(other, _)| other == failure);
    let mut times = same.filter_map(|(_, time)| (run.events == rerun.events).then_some(*time));
    let next = times.clone().filter(|time| *time > at).min();
    let is_repeat = times.any(|time| time < at);
    (if is_repeat { at } else { Time::ZERO })..next.unwrap_or(Time::MAX)
}

//! [`Rerunnable`]: what the attribution of failures needs from a scenario, a seed or an upgrade path.

use std::collections::BTreeSet;

use determinism::Time;
use invariants::CheckSummary;
use invariants::known_failures::{KnownFailure, Precondition};
use releases::KnownBug;

use crate::failure::Failure;

/// The failures of one run with their times, and what is needed to compare the run with a rerun.
#[derive(Clone, Debug)]
#[doc(hidden)]
pub struct Evidence {
    pub failures: Vec<(Failure, Time)>,
    /// The event count, if known. Runs with equal counts are assumed to have had the same schedule.
    pub events: Option<u64>,
    /// The time at which a command could not be executed, which aborted the run; `None` if the run completed.
    pub stuck_at: Option<Time>,
}

impl Evidence {
    /// Whether the run has an equal failure, at any time.
    pub fn has(&self, failure: &Failure) -> bool {
        self.failures.iter().any(|(other, _)| other == failure)
    }
}

/// The failures of a rerun, each with the finding whose mechanism it has, if any.
#[derive(Clone, Debug)]
#[doc(hidden)]
pub struct Rerun {
    pub evidence: Evidence,
    findings: Vec<Option<&'static str>>,
}

impl Rerun {
    /// Looks for the mechanisms of findings in the `summary` of the rerun.
    pub fn new(evidence: Evidence, summary: &CheckSummary) -> Self {
        let findings = evidence.failures.iter().map(|(failure, at)| {
            let held = summary.preconditions_at(*at, failure.exit);
            Some(
                KnownFailure::observed(failure.symptom, failure.exit, &held)?
                    .finding?
                    .0,
            )
        });
        Rerun {
            findings: findings.collect(),
            evidence,
        }
    }

    fn failures(&self) -> impl Iterator<Item = (&Failure, Option<&'static str>)> {
        let failures = self.evidence.failures.iter().map(|(failure, _)| failure);
        failures.zip(self.findings.iter().copied())
    }

    /// The failures that no finding explains.
    pub(crate) fn unexplained(&self) -> impl Iterator<Item = &Failure> {
        self.failures()
            .filter_map(|(failure, finding)| finding.is_none().then_some(failure))
    }

    pub(crate) fn finding_of(&self, failure: &Failure) -> Option<&'static str> {
        self.failures()
            .find_map(|(other, finding)| finding.filter(|_| other == failure))
    }
}

/// A run that can be repeated with bugs fixed, in order to attribute its failures.
pub trait Rerunnable {
    /// Whether any node runs real Kafka jars. Their bugs cannot be disabled, and a symptom alone must not excuse a failure.
    fn has_jars(&self) -> bool {
        false
    }

    /// Whether the run may contain this bug, so that a rerun without it is worthwhile.
    fn may_reach(&self, bug: &KnownBug) -> bool;
    /// Whether a power loss discarded records that a process had found unsynced in its log.
    fn loses_unsynced_tail(&self) -> bool;
    fn mutants(&self) -> Vec<&'static str>;
    /// Reruns without these bugs. `schedule` numbers an alternative schedule (`None`: the original). Returns `None` if it cannot run.
    fn rerun(&self, without: &[&str], schedule: Option<u64>) -> Option<Evidence>;

    /// Like [`Self::rerun`], with the mechanisms that were observed.
    #[doc(hidden)]
    fn observed_rerun(&self, without: &[&str], schedule: Option<u64>) -> Option<Rerun> {
        let evidence = self.rerun(without, schedule)?;
        Some(Rerun::new(evidence, &CheckSummary::default()))
    }

    /// The checks' results, if the mechanisms that they have observed may stand in for reruns.
    #[doc(hidden)]
    fn observations(&self) -> Option<&CheckSummary> {
        None
    }

    /// The preconditions of known failures that held at any time in the run.
    #[doc(hidden)]
    fn circumstances(&self) -> BTreeSet<Precondition> {
        let tail = self
            .loses_unsynced_tail()
            .then_some(Precondition::LostUnsyncedTail);
        tail.into_iter().collect()
    }

    /// The preconditions of known failures that held when this failure occurred.
    #[doc(hidden)]
    fn preconditions_of(&self, _failure: &Failure, _at: Time) -> BTreeSet<Precondition> {
        self.circumstances()
    }

    /// The ids of all changes to the published Kafka releases: mutants, injected known bugs and changed rules.
    #[doc(hidden)]
    fn additions(&self) -> Vec<&'static str> {
        self.mutants()
    }

    /// Reruns without the injected bugs; `None` if there are none.
    #[doc(hidden)]
    fn as_released(&self) -> Option<Evidence> {
        None
    }

    /// Whether fixing `bug` gives a result that differs from `run`, the original result.
    #[doc(hidden)]
    fn is_changed_by(&self, bug: &KnownBug, run: &Evidence) -> bool {
        self.rerun(&[bug.id], None).is_some_and(|fixed| {
            let events = fixed.events.zip(run.events);
            events.is_some_and(|(fixed, original)| fixed != original)
                || run
                    .failures
                    .iter()
                    .any(|entry| entry.0.exit.is_some() && !fixed.failures.contains(entry))
        })
    }
}

//! [`CheckSummary`]: the results of a run's checks: violations, process exits and skipped checks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use determinism::Time;
use node::ExitReason;

use crate::explanation::Explanation;
use crate::known_failures::Precondition;
use crate::outputs::Outputs;
use crate::process_exit::ProcessExit;
use crate::skip::{Period, Skip, Subject};
use crate::violation::Violation;

/// The results of the checks of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CheckSummary {
    pub(crate) violations: Vec<Violation>,
    pub(crate) repeats: Vec<Violation>,
    pub skipped: BTreeSet<Skip>,
    /// What each of the `skipped` checks left out, and when. One that concerns the whole run has no entry.
    pub skipped_parts: BTreeMap<(Skip, Subject), Period>,
    /// How often each of the `skipped` checks left out each subject, or something that has no subject.
    pub skip_counts: BTreeMap<(Skip, Option<Subject>), u64>,
    /// The ids of the invariants that made at least one comparison. A custom invariant is included after its first observation.
    pub checked: BTreeSet<&'static str>,
    /// Whether the [strict properties](crate::StrictProperty) were switched on.
    pub is_strict: bool,
    /// Every spontaneous exit and every refused start, in order, even if the run is not strict.
    pub process_exits: Vec<ProcessExit>,
    /// The first fault with each signature that a real node has logged.
    pub logged_faults: Vec<crate::LoggedFault>,
    /// The error of the JVM driver of a real Kafka node, if it failed. All other results of the run are then invalid.
    pub driver_failure: Option<String>,
    /// The builds of Kafka on which a controller was started, each with whether one of them became active.
    #[doc(hidden)]
    pub real_builds: BTreeMap<releases::Release, bool>,
    /// In a run with Kafka's jars, what can be compared with another build.
    #[doc(hidden)]
    pub outputs: Option<Arc<Outputs>>,
    /// What the observed mechanisms of known bugs say about each violation.
    pub(crate) explanations: Vec<(Violation, Option<Explanation>)>,
    /// The periods in which each cluster-wide precondition of a known failure held. An open period ends at `Time::MAX`.
    periods: BTreeMap<Precondition, Vec<(Time, Time)>>,
}

impl CheckSummary {
    /// Every violation, in order, once for each invariant and symptom.
    pub fn violations(&self) -> &[Violation] {
        &self.violations
    }

    /// The later violations with the symptom of one of [`Self::violations`], but in another process or about other records. Each can
    /// have a cause of its own. They are in neither the journal nor the hash.
    pub fn repeats(&self) -> &[Violation] {
        &self.repeats
    }

    /// The violations and their repeats.
    pub fn violations_and_repeats(&self) -> impl Iterator<Item = &Violation> + Clone {
        self.violations.iter().chain(&self.repeats)
    }

    /// Leaves out the first `count` exits, which the caller expects, and the violations of EXIT-1 that report them.
    pub fn forget_first_exits(&mut self, count: usize) {
        for exit in self.process_exits.drain(..count) {
            self.violations.retain(|other| *other != exit.violation);
        }
    }

    /// How far the mechanisms that the run has observed explain one of its violations; `None` if they do not.
    #[doc(hidden)]
    pub fn explanation(&self, violation: &Violation) -> Option<&Explanation> {
        let mut explanations = self.explanations.iter();
        explanations
            .find(|(other, _)| other == violation)?
            .1
            .as_ref()
    }

    /// Returns the preconditions that held at time `at` for the cluster, and for the process that last exited with reason `exit`. If
    /// several processes exited simultaneously, only their common preconditions are included.
    pub fn preconditions_at(&self, at: Time, exit: Option<ExitReason>) -> BTreeSet<Precondition> {
        let exits = self.process_exits.iter().rev().filter(|recorded| {
            recorded.violation.at <= at && recorded.violation.breach.exit_reason() == exit
        });
        let last_exit_at = exits.clone().next().map(|recorded| recorded.violation.at);
        let mut preconditions = exits
            .take_while(|recorded| Some(recorded.violation.at) == last_exit_at)
            .map(|recorded| recorded.preconditions.clone())
            .reduce(|common, next| &common & &next)
            .unwrap_or_default();
        let covers = |(from, to): &(Time, Time)| (*from..=*to).contains(&at);
        let current = self
            .periods
            .iter()
            .filter(|(_, periods)| periods.iter().any(covers));
        preconditions.extend(current.map(|(precondition, _)| *precondition));
        preconditions
    }

    /// Records that a check leaves out `subject` from `now` until `until`, or until the end of the run.
    pub(crate) fn skip_until(
        &mut self,
        now: Time,
        until: Option<Time>,
        skip: Skip,
        subject: Subject,
    ) {
        let key = (skip, subject);
        // The end of a period is no new skip.
        if self
            .skipped_parts
            .get(&key)
            .is_none_or(|period| period.until.is_some())
        {
            self.count_skip(skip, Some(key.1.clone()), 1);
        }
        let period = Period { from: now, until };
        self.skipped_parts.entry(key).or_insert(period).until = until;
    }

    pub(crate) fn count_skip(&mut self, skip: Skip, subject: Option<Subject>, count: u64) {
        self.skipped.insert(skip);
        *self.skip_counts.entry((skip, subject)).or_default() += count;
    }

    pub(crate) fn skip_once(&mut self, now: Time, skip: Skip, subject: Subject) {
        self.skip_until(now, Some(now), skip, subject);
    }

    pub(crate) fn begin_period(&mut self, now: Time, precondition: Precondition) {
        let periods = self.periods.entry(precondition).or_default();
        if periods.last().is_none_or(|(_, to)| *to != Time::MAX) {
            periods.push((now, Time::MAX));
        }
    }

    /// Removes a precondition as if it had never held.
    pub(crate) fn retract(&mut self, precondition: Precondition) {
        self.periods.remove(&precondition);
    }

    pub(crate) fn end_period(&mut self, now: Time, precondition: Precondition) {
        if let Some([.., (_, to)]) = self.periods.get_mut(&precondition).map(Vec::as_mut_slice) {
            *to = now.min(*to);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{CheckSummary, Precondition::RemovedLeader, Time};

    #[test]
    fn a_precondition_does_not_hold_between_its_periods() {
        let mut summary = CheckSummary::default();
        for now in [1, 3].map(Time::from_secs) {
            summary.begin_period(now, RemovedLeader);
            summary.end_period(now, RemovedLeader);
        }
        let count_at = |at| summary.preconditions_at(Time::from_secs(at), None).len();
        assert_eq!([1, 2, 3, 4].map(count_at), [1, 0, 1, 0]);
    }
}

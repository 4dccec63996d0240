//! Finds the bugs that cause a failure although the table of known failures does not list its symptom for them.
//!
//! Any fix can make an unrelated failure vanish by changing the schedule. So the bug must have left damage earlier in the run that
//! [can lead to](invariants::Symptom::can_lead_to) the failure, or the coincidence must be ruled out in another way.

use std::cmp::Reverse;

use determinism::Time;
use releases::{KNOWN_BUGS, KnownBug};

use super::{Attribution, Bugs, CONTROL_SCHEDULES, is_independent_of_mutants};
use crate::failure::Failure;
use crate::rerunnable::Evidence;

impl Attribution<'_> {
    pub(super) fn causes_of_unlisted_symptom(&mut self, failure: &Failure, at: Time) -> Bugs {
        // `self.run` may hold only some of the failures, so take all from the rerun.
        let Some(original) = self.rerun(&[]).cloned() else {
            return Vec::new();
        };
        if !is_independent_of_mutants(self.simulation, failure) {
            return Vec::new();
        }
        let (triggered, latent) = self.suspects(&original, failure, at);
        let mut culprits = triggered
            .iter()
            .find_map(|bug| self.sufficient_fixes(vec![bug], failure, at))
            .unwrap_or_default();
        if culprits.is_empty() && triggered.len() > 1 {
            culprits = self.minimal_set(triggered, failure, at);
        }
        if culprits.is_empty() && self.rerun(&latent).is_some_and(|fixed| !fixed.has(failure)) {
            culprits = self.minimal_set(latent, failure, at);
            if culprits.is_empty() || !self.rules_out_coincidence(&culprits, failure) {
                return Vec::new();
            }
        }
        if culprits.is_empty()
            || self.leaves_exit(&culprits, failure)
            || self.needs_other_additions(&culprits, failure)
        {
            return Vec::new();
        }
        let all = KNOWN_BUGS.iter();
        all.filter(|bug| culprits.contains(bug)).collect()
    }

    /// The bugs whose earlier failures can have led to `failure`, and those that need control runs.
    fn suspects(&mut self, original: &Evidence, failure: &Failure, at: Time) -> (Bugs, Bugs) {
        let (mut reached, mut damaging) = (Bugs::new(), Bugs::new());
        for (other, time) in &original.failures {
            if *time <= at && other != failure {
                let causes = self.causes_of_listed_symptom(other, *time);
                if other.can_lead_to(failure) {
                    damaging.extend(&causes);
                }
                reached.extend(causes);
            }
        }
        let held = self.simulation.preconditions_of(failure, at);
        let mut suspects = self.present_bugs.clone();
        suspects.retain(|bug| match Self::preconditions(bug) {
            [] => !bug.changes_most_runs() && !bug.is_pedantic(),
            needs => needs.iter().all(|needed| held.contains(needed)),
        });
        let (mut triggered, mut latent): (Bugs, Bugs) = suspects.iter().partition(|bug| {
            damaging.contains(bug) || reached.contains(bug) && self.keeps_schedule(&[bug])
        });
        // Try the bugs with the most earlier failures first. Fixing another bug probably helps only by changing the schedule.
        triggered.sort_by_key(|bug| Reverse(reached.iter().filter(|other| *other == bug).count()));
        // A bug that has damaged nothing can still block progress. Any other failure that follows it is a bug of its own.
        latent.retain(|bug| failure.is_lack_of_progress() || !reached.contains(bug));
        (triggered, latent)
    }

    /// Whether a wait has failed for an exit, and a process still exits for that reason when `bugs` are fixed.
    fn leaves_exit(&mut self, bugs: &[&'static KnownBug], failure: &Failure) -> bool {
        let has_exit = |run: &Evidence| {
            run.failures
                .iter()
                .any(|entry| entry.0.exit == failure.exit)
        };
        failure.exit.is_some() && self.rerun(bugs).is_some_and(has_exit)
    }

    /// Whether `failure` is gone without the injected changes that are not among `bugs`.
    fn needs_other_additions(&mut self, bugs: &[&'static KnownBug], failure: &Failure) -> bool {
        let mut others = self.simulation.additions();
        others.retain(|id| bugs.iter().all(|bug| bug.id != *id));
        !others.is_empty()
            && !self
                .rerun_without(others)
                .is_some_and(|run| run.evidence.has(failure))
    }

    /// Whether fixing `bugs` leaves the schedule unchanged, or other schedules reproduce `failure` only while `bugs` are present.
    fn rules_out_coincidence(&mut self, bugs: &[&'static KnownBug], failure: &Failure) -> bool {
        if self.keeps_schedule(bugs) {
            return true;
        }
        let ids: Vec<&str> = bugs.iter().map(|bug| bug.id).collect();
        let fails = |without: &[&str], schedule| {
            self.simulation
                .rerun(without, Some(schedule))
                .is_some_and(|run| run.evidence.has(failure))
        };
        let schedules = 1..=2 * CONTROL_SCHEDULES;
        let recurrences = schedules.clone().filter(|schedule| fails(&[], *schedule));
        recurrences.count() as u64 >= CONTROL_SCHEDULES
            && !schedules.into_iter().any(|schedule| fails(&ids, schedule))
    }
}

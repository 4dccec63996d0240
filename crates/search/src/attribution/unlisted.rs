//! Finds the bugs that cause a failure although the table of known failures does not list its symptom for them.
//!
//! Any fix can make an unrelated failure vanish by changing the schedule. So the bug must have left damage earlier in the run that
//! [can lead to](invariants::Symptom::can_lead_to) the failure, or the coincidence must be ruled out in another way.
//!
//! | what the bug has done | what it can explain afterwards |
//! |---|---|
//! | The replicas disagree on the log, the leader or the voters. | any failure |
//! | A node has wrong metadata. | other wrong metadata, a wrong response, a failed replay, a node that stays behind |
//! | A partition has a wrong leader, ISR or ELR. | another such state, a partition that does not recover |
//! | anything else, such as an exit or a resignation | a wait that runs out, if other schedules show that the bug causes it |
//!
//! A fix that leaves the schedule as it is cannot help by chance, so these limits do not apply to it.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use determinism::Time;
use invariants::known_failures::Precondition;
use releases::{KNOWN_BUGS, KnownBug};

use super::{Attribution, Bugs, CONTROL_SCHEDULES};
use crate::failure::Failure;
use crate::rerunnable::Evidence;

impl Attribution<'_> {
    pub(super) fn causes_of_unlisted_symptom(&mut self, failure: &Failure, at: Time) -> Bugs {
        // `self.run` may hold only some of the failures, so take all from the rerun.
        let Some(original) = self.rerun(&[]).cloned() else {
            return Vec::new();
        };
        if !self.is_independent_of_mutants(failure) {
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

    /// The bugs that have broken the quorum before a wait failed, if the lines do not fit the run with their fix. A search chooses its lines
    /// from the state that the bug has caused, such as the node to stop or the offset to wait for. Such a rerun decides nothing.
    pub(super) fn causes_of_unfit_wait(&mut self, wait: &Failure, at: Time) -> Option<Bugs> {
        let held = self.simulation.preconditions_of(wait, at);
        if !wait.is_wait()
            || held.contains(&Precondition::ImpossibleWait)
            || !self.is_independent_of_mutants(wait)
        {
            return None;
        }
        let original = self.rerun(&[])?.clone();
        let earlier = original.failures.iter();
        let mut damage = earlier.filter(|(other, time)| {
            *time <= at && other.symptom.breaks_quorum() && !other.is_wait()
        });
        damage.find_map(|(other, time)| {
            let bugs = self.causes_by_mechanism(other, *time);
            let bugs = bugs.unwrap_or_else(|| self.causes_of_listed_symptom(other, *time));
            let (failed, is_impossible) = self.observed_rerun(&bugs)?.first_failed_wait.as_ref()?;
            let has_held = original
                .failures
                .iter()
                .all(|(other, _)| other.label != failed.label);
            let is_unfit = !bugs.is_empty() && (*is_impossible || has_held);
            (is_unfit && !self.needs_other_additions(&bugs, wait)).then_some(bugs)
        })
    }

    /// The bugs whose earlier failures can have led to `failure`, and those that need control runs.
    fn suspects(&mut self, original: &Evidence, failure: &Failure, at: Time) -> (Bugs, Bugs) {
        let (mut reached, mut damaging) = (Bugs::new(), Bugs::new());
        let mut seen = BTreeSet::new();
        for (other, time) in &original.failures {
            // An exit can be listed twice, which ranks its bug higher. A repeat of another symptom adds nothing.
            if *time <= at && other != failure && (other.exit.is_some() || seen.insert(other)) {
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
                .rerun_without(others, None)
                .is_some_and(|run| run.evidence.has(failure))
    }

    /// Whether fixing `bugs` leaves the schedule unchanged, or other schedules reproduce `failure` only while `bugs` are present.
    fn rules_out_coincidence(&mut self, bugs: &[&'static KnownBug], failure: &Failure) -> bool {
        if self.keeps_schedule(bugs) {
            return true;
        }
        let ids: Vec<&str> = bugs.iter().map(|bug| bug.id).collect();
        let mut fails = |without: &[&'static str], schedule| {
            self.rerun_without(without.to_vec(), Some(schedule))
                .is_some_and(|run| run.evidence.has(failure))
        };
        let schedules = 1..=2 * CONTROL_SCHEDULES;
        let recurrences = schedules.clone().filter(|schedule| fails(&[], *schedule));
        recurrences.count() as u64 >= CONTROL_SCHEDULES
            && !schedules.into_iter().any(|schedule| fails(&ids, schedule))
    }
}

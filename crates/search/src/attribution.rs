//! Attributes the failures of a run to known Kafka bugs by rerunning it with those bugs fixed. A *mutant* is an injected artificial bug. A
//! *finding* is a documented Kafka problem for which the simulator has no fix.
//!
//! Known bugs are the cause only if all of this holds:
//!
//! 1. The run has them, and their preconditions in the [table](invariants::known_failures) hold.
//! 2. The invariant holds in a rerun that differs only in that they are fixed. If fixing them uncovers a failure that other known
//!    bugs explain, those must be fixed too.
//! 3. The fix did not help by coincidence: the failure also occurs without the injected mutants. If the fix changes the schedule of
//!    most runs, the failure must also be absent under other schedules once all known bugs are fixed.
//!
//! Bugs whose table rows list the symptom are tried first. Blaming any other bug needs stronger evidence from the reruns.
//!
//! A finding is the cause if its row matches, its preconditions held at the failure, and the failure needs no injected bug.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use invariants::StrictProperty;
use invariants::known_failures::{KNOWN_FAILURES, KnownFailure, Precondition};
use releases::{KNOWN_BUGS, KnownBug};

use super::failure::Failure;

/// The number of control runs, which use other schedules (delays and faults) to show that a fix did not help by coincidence.
const CONTROL_SCHEDULES: u64 = 4;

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

/// For each failure of a run, the known bugs that cause it. [`causes`] also reports findings.
pub fn attribute(simulation: &dyn Rerunnable, run: &Evidence) -> Vec<Vec<&'static KnownBug>> {
    if simulation.has_jars() {
        return vec![Vec::new(); run.failures.len()];
    }
    let mut search = Attribution::new(simulation, run);
    let causes = run.failures.iter().map(|(failure, at)| {
        let bugs = search.causes_of_listed_symptom(failure, *at);
        if bugs.is_empty() && search.finding_for(failure, *at).is_none() {
            return search.causes_of_unlisted_symptom(failure, *at);
        }
        bugs
    });
    causes.collect()
}

/// Returns the causes of each failure: known bugs, or a finding plus the [`bugs_that_exit_first`]. A failure without causes is new.
pub fn causes(simulation: &dyn Rerunnable, run: &Evidence) -> Vec<Vec<&'static str>> {
    if simulation.has_jars() {
        return vec![Vec::new(); run.failures.len()];
    }
    let mut search = Attribution::new(simulation, run);
    let causes = run.failures.iter().map(|(failure, at)| {
        if let Some(finding) = search.named_case_of_a_bug(failure, *at) {
            return vec![finding];
        }
        let mut bugs = search.causes_of_listed_symptom(failure, *at);
        if bugs.is_empty() {
            if let Some(finding) = search.finding_for(failure, *at) {
                return [
                    vec![finding],
                    bugs_that_exit_first(simulation, run, failure),
                ]
                .concat();
            }
            bugs = search.causes_of_unlisted_symptom(failure, *at);
        }
        bugs.iter().map(|bug| bug.id).collect()
    });
    causes.collect()
}

/// Returns the bugs that affected `run` and cause an exit with the same reason as `failure`. If a finding causes that exit too, fixing
/// such a bug does not remove the exit, so the usual attribution misses the bug.
#[doc(hidden)]
pub fn bugs_that_exit_first(
    simulation: &dyn Rerunnable,
    run: &Evidence,
    failure: &Failure,
) -> Vec<&'static str> {
    let rows = KNOWN_FAILURES
        .iter()
        .filter(|row| failure.exit.is_some() && failure.matches_known(row));
    rows.filter_map(|row| row.bug)
        .filter(|bug| KNOWN_FAILURES.iter().all(|row| row.case_of != Some(bug)))
        .filter(|bug| simulation.may_reach(bug) && simulation.is_changed_by(bug, run))
        .map(|bug| bug.id)
        .collect()
}

type Bugs = Vec<&'static KnownBug>;

struct Attribution<'a> {
    simulation: &'a dyn Rerunnable,
    run: &'a Evidence,
    present_bugs: Bugs,
    reruns: BTreeMap<Vec<&'static str>, Option<Evidence>>,
    /// The failures of the control runs: other schedules with all known bugs fixed. Computed on first use.
    controls: Option<Vec<Failure>>,
}

impl<'a> Attribution<'a> {
    fn new(simulation: &'a dyn Rerunnable, run: &'a Evidence) -> Self {
        Attribution {
            simulation,
            run,
            present_bugs: KNOWN_BUGS
                .iter()
                // A bug with neither a scenario nor symptoms cannot fail a run, and its fix could only hide a failure by chance.
                .filter(|bug| bug.scenario.is_some() || KnownFailure::of(bug).is_some())
                .filter(|bug| simulation.may_reach(bug))
                .collect(),
            reruns: BTreeMap::new(),
            controls: None,
        }
    }

    fn matches_row(&self, row: &KnownFailure, failure: &Failure, at: Time) -> bool {
        let holds = |needed| {
            self.simulation
                .preconditions_of(failure, at)
                .contains(needed)
        };
        failure.matches_known(row) && row.needs.iter().all(holds)
    }

    fn preconditions(bug: &KnownBug) -> &'static [Precondition] {
        KnownFailure::of(bug).map_or(&[], |row| row.needs)
    }

    /// Finds the bugs that cause `failure` although the table of known failures does not list its symptom for them.
    ///
    /// Any fix can make an unrelated failure vanish by changing the schedule. So the bug must have caused an earlier failure in the run, or
    /// the coincidence must be ruled out in another way.
    fn causes_of_unlisted_symptom(&mut self, failure: &Failure, at: Time) -> Bugs {
        // `self.run` may hold only some of the failures, so rerun to get all. Give up if `failure` is missing, as for a custom invariant.
        let Some(original) = self.rerun(&[]).filter(|run| run.has(failure)).cloned() else {
            return Vec::new();
        };
        if !is_independent_of_mutants(self.simulation, failure) {
            return Vec::new();
        }
        let preconditions = self.simulation.preconditions_of(failure, at);
        let mut suspects = self.present_bugs.clone();
        suspects.retain(|bug| match Self::preconditions(bug) {
            [] => !bug.changes_most_runs() && !bug.is_pedantic(),
            needs => needs.iter().all(|needed| preconditions.contains(needed)),
        });
        let earlier = original
            .failures
            .iter()
            .filter(|(other, time)| *time <= at && other != failure);
        let earlier_causes: Vec<_> = earlier
            .flat_map(|(other, time)| self.causes_of_listed_symptom(other, *time))
            .map(|bug| bug.id)
            .collect();
        let (mut triggered, latent): (Bugs, Bugs) = suspects
            .iter()
            .partition(|bug| earlier_causes.contains(&bug.id));
        // Try the bugs with the most earlier failures first. Fixing another bug probably helps only by changing the schedule.
        triggered
            .sort_by_key(|bug| Reverse(earlier_causes.iter().filter(|id| **id == bug.id).count()));
        let mut culprits = triggered
            .iter()
            .find_map(|bug| self.sufficient_fixes(vec![bug], failure, at))
            .unwrap_or_default();
        if culprits.is_empty() && triggered.len() > 1 {
            culprits = self.minimal_set(triggered, failure, at);
        }
        if culprits.is_empty() && self.rerun(&latent).is_some_and(|fixed| !fixed.has(failure)) {
            culprits = self.minimal_set(latent, failure, at);
            if culprits.is_empty()
                || !self.rules_out_coincidence(&culprits, failure, original.events)
            {
                return Vec::new();
            }
        }
        if culprits.is_empty() {
            return culprits;
        }
        // The failure must also occur without the other injected changes.
        let mut others = self.simulation.additions();
        others.retain(|id| culprits.iter().all(|bug| bug.id != *id));
        if !others.is_empty()
            && !self
                .rerun_without(others)
                .is_some_and(|run| run.has(failure))
        {
            return Vec::new();
        }
        KNOWN_BUGS
            .iter()
            .filter(|bug| culprits.iter().any(|cause| cause.id == bug.id))
            .collect()
    }

    /// Whether fixing `bugs` leaves the schedule unchanged, or other schedules reproduce `failure` only while `bugs` are present.
    fn rules_out_coincidence(
        &mut self,
        bugs: &[&'static KnownBug],
        failure: &Failure,
        events: Option<u64>,
    ) -> bool {
        if events.is_some() && self.rerun(bugs).is_some_and(|fixed| fixed.events == events) {
            return true;
        }
        let ids: Vec<&str> = bugs.iter().map(|bug| bug.id).collect();
        let fails = |without: &[&str], schedule| {
            self.simulation
                .rerun(without, Some(schedule))
                .is_some_and(|run| run.has(failure))
        };
        let schedules = 1..=2 * CONTROL_SCHEDULES;
        let recurrences = schedules.clone().filter(|schedule| fails(&[], *schedule));
        recurrences.count() as u64 >= CONTROL_SCHEDULES
            && !schedules.into_iter().any(|schedule| fails(&ids, schedule))
    }

    fn bugs_listed_for(&self, failure: &Failure, at: Time) -> Bugs {
        let mut bugs = self.present_bugs.clone();
        bugs.retain(|bug| {
            KnownFailure::of(bug).is_some_and(|row| self.matches_row(row, failure, at))
        });
        bugs
    }

    fn finding_for(&self, failure: &Failure, at: Time) -> Option<&'static str> {
        let mut rows = KNOWN_FAILURES.iter().filter(|row| row.bug.is_none());
        let (name, _) = rows
            .find(|row| self.matches_row(row, failure, at))?
            .finding?;
        let released = self.simulation.as_released();
        released.is_none_or(|run| run.has(failure)).then_some(name)
    }

    /// The finding that is reported in place of its bug, unless that was injected. Its preconditions make a rerun unnecessary.
    fn named_case_of_a_bug(&self, failure: &Failure, at: Time) -> Option<&'static str> {
        let mut rows = KNOWN_FAILURES
            .iter()
            .filter(|row| row.case_of.is_some() && self.matches_row(row, failure, at));
        let bug = rows.find_map(|row| row.case_of)?;
        self.finding_for(failure, at)
            .filter(|_| !self.simulation.additions().contains(&bug.id))
    }

    fn causes_of_listed_symptom(&mut self, failure: &Failure, at: Time) -> Bugs {
        let all = self.bugs_listed_for(failure, at);
        let (disruptive, targeted): (Bugs, Bugs) =
            all.iter().partition(|bug| bug.changes_most_runs());
        let mut culprits = self.individual_causes(&targeted, failure, at);
        if culprits.is_empty() && targeted.len() > 1 {
            culprits = self.minimal_set(targeted.clone(), failure, at);
        }
        if culprits.is_empty() {
            culprits = self.individual_causes(&disruptive, failure, at);
        }
        if culprits.is_empty() && !disruptive.is_empty() && all.len() > 1 {
            culprits = self.minimal_set(all, failure, at);
        }
        culprits.sort_by_key(|bug| KNOWN_BUGS.iter().position(|other| other.id == bug.id));
        culprits.dedup_by_key(|bug| bug.id);
        if culprits.is_empty() || self.is_coincidence(&culprits, failure) {
            return Vec::new();
        }
        culprits
    }

    /// Each of `bugs` whose fix alone prevents `failure`, together with the bugs that it masks.
    fn individual_causes(
        &mut self,
        bugs: &[&'static KnownBug],
        failure: &Failure,
        at: Time,
    ) -> Bugs {
        let fixes = bugs.iter().filter_map(|bug| {
            let fixes = self.sufficient_fixes(vec![bug], failure, at)?;
            // If no single bug explains a masked failure, all candidates were added, and most of them are not needed.
            Some(if fixes.len() > 2 {
                self.minimal_set(fixes, failure, at)
            } else {
                fixes
            })
        });
        fixes.flatten().collect()
    }

    /// Finds a minimal subset of `bugs` whose removal prevents `failure`; empty if there is none.
    fn minimal_set(&mut self, bugs: Bugs, failure: &Failure, at: Time) -> Bugs {
        let Some(mut minimal_set) = self.sufficient_fixes(bugs, failure, at) else {
            return Vec::new();
        };
        for bug in minimal_set.clone() {
            let mut subset = minimal_set.clone();
            subset.retain(|other| other.id != bug.id);
            if !subset.is_empty()
                && self
                    .remaining_failures(&subset, failure, at)
                    .is_some_and(|remaining| remaining.is_empty())
            {
                minimal_set = subset;
            }
        }
        minimal_set
    }

    /// Extends `bugs` with the bugs that they mask, until fixing all of them makes the invariant hold; `None` if that is impossible.
    fn sufficient_fixes(&mut self, mut bugs: Bugs, failure: &Failure, at: Time) -> Option<Bugs> {
        // An invariant reports only the first violation with each symptom, which can hide an unknown one.
        loop {
            let mut remaining = self.remaining_failures(&bugs, failure, at)?;
            if remaining.contains(failure) {
                return None;
            }
            let Some(masked_failure) = remaining.pop() else {
                return Some(bugs);
            };
            let mut candidates = self.bugs_listed_for(&masked_failure, at);
            candidates.retain(|bug| bugs.iter().all(|fixed| fixed.id != bug.id));
            let extended = |candidates: &[&'static KnownBug]| [&bugs[..], candidates].concat();
            let is_gone = |remaining: Vec<Failure>| !remaining.contains(&masked_failure);
            let sufficient = candidates.iter().find(|bug| {
                self.remaining_failures(&extended(&[bug]), failure, at)
                    .is_some_and(is_gone)
            });
            bugs = match sufficient {
                Some(bug) => extended(&[bug]),
                None if candidates.len() > 1 => extended(&candidates),
                None => return None,
            };
        }
    }

    /// Reruns with `bugs` fixed, and returns the failures of the same invariant; `None` if the rerun is inconclusive.
    fn remaining_failures(
        &mut self,
        bugs: &[&'static KnownBug],
        failure: &Failure,
        at: Time,
    ) -> Option<Vec<Failure>> {
        let run = self.run;
        let fixed = self.rerun(bugs)?;
        if fixed.stuck_at.is_some_and(|stuck| stuck < at) {
            return None;
        }
        // Exits do not mask each other, so ignore those of the original run (attributed separately) and those that match a finding.
        // Nothing masks an unhashed symptom.
        let is_unrelated = |other: &Failure| {
            !other.symptom.is_hashed()
                || (other.id == StrictProperty::NoExit.definition().0 && run.has(other))
                || other.exit.is_some()
                    && KNOWN_FAILURES
                        .iter()
                        .any(|row| row.finding.is_some() && other.matches_known(row))
        };
        let others = fixed.failures.iter().map(|(other, _)| other);
        let remaining = others
            .filter(|other| other.id == failure.id && (*other == failure || !is_unrelated(other)));
        Some(remaining.cloned().collect())
    }

    fn rerun(&mut self, bugs: &[&'static KnownBug]) -> Option<&Evidence> {
        self.rerun_without(bugs.iter().map(|bug| bug.id).collect())
    }

    fn rerun_without(&mut self, mut ids: Vec<&'static str>) -> Option<&Evidence> {
        ids.sort_unstable();
        let entry = self.reruns.entry(ids);
        entry
            .or_insert_with_key(|ids| self.simulation.rerun(ids, None))
            .as_ref()
    }

    /// Whether `bugs` may be blamed wrongly: `failure` needs a mutant, or it recurs in a control run although they are fixed.
    fn is_coincidence(&mut self, bugs: &[&'static KnownBug], failure: &Failure) -> bool {
        let may_be_coincidence = bugs.iter().any(|bug| bug.changes_most_runs());
        if !may_be_coincidence && self.simulation.mutants().is_empty() {
            return false;
        }
        let events = self.run.events;
        if events.is_some() && self.rerun(bugs).is_some_and(|fixed| fixed.events == events) {
            return false;
        }
        let controls = || control_failures(self.simulation, &self.present_bugs);
        !is_independent_of_mutants(self.simulation, failure)
            || (may_be_coincidence && self.controls.get_or_insert_with(controls).contains(failure))
    }
}

/// Whether the failure also happens without the injected mutants.
pub fn is_independent_of_mutants(simulation: &dyn Rerunnable, failure: &Failure) -> bool {
    let mutants = simulation.mutants();
    mutants.is_empty()
        || simulation
            .rerun(&mutants, None)
            .is_some_and(|run| run.has(failure))
}

/// Runs the control schedules with all known bugs fixed, and returns their failures.
fn control_failures(
    simulation: &dyn Rerunnable,
    present_bugs: &[&'static KnownBug],
) -> Vec<Failure> {
    let ids: Vec<&str> = present_bugs.iter().map(|bug| bug.id).collect();
    let runs =
        (1..=CONTROL_SCHEDULES).filter_map(|schedule| simulation.rerun(&ids, Some(schedule)));
    runs.flat_map(|run| run.failures)
        .map(|(failure, _)| failure)
        .collect()
}

#[cfg(test)]
mod tests;

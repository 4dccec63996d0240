//! Attributes the failures of a run to known Kafka bugs by rerunning it with those bugs fixed. A *mutant* is an injected artificial bug. A
//! *finding* is a documented Kafka problem for which the simulator has no fix.
//!
//! Known bugs are the cause only if all of this holds:
//!
//! 1. The run has them, and their preconditions in the [table](invariants::known_failures) hold.
//! 2. The failure is gone in a rerun that differs only in that they are fixed. If fixing them uncovers another known bug, by which
//!    the same wait fails or the same symptom returns, that one is named too.
//! 3. The fix did not help by coincidence. If it has changed the schedule, the failure must also occur without the injected mutants.
//!    If it changes most schedules, or many bugs have this symptom, other schedules must lack the failure once all known bugs are fixed.
//!
//! Bugs whose table rows list the symptom are tried first. Blaming any other bug needs stronger evidence: see `unlisted`.
//!
//! A run of the published releases needs no rerun for a bug whose observed mechanism accounts for all that a check has found.
//!
//! A run can have a failure several times, each for its own cause. If a fix keeps the schedule, their times tell them apart.
//!
//! A wait that fails for an exit has the cause of that exit. A search chooses its later lines from the state that a bug has caused, so
//! with the fix a wait can be impossible, or an earlier one can fail. Such a rerun decides nothing, and the wait is named after the bug
//! that broke the quorum.
//!
//! A finding is the cause if its mechanism was observed at this failure, and the failure needs no injected bug.

mod repeats;
mod unlisted;

use std::collections::BTreeMap;

use determinism::Time;
use invariants::known_failures::{KNOWN_FAILURES, KnownFailure, Precondition};
use invariants::{Explanation, Symptom};
use releases::{KNOWN_BUGS, KnownBug};

use super::failure::Failure;
use super::rerunnable::{Evidence, Rerun, Rerunnable, period_of};

/// The number of control runs, which use other schedules (delays and faults) to show that a fix did not help by coincidence.
const CONTROL_SCHEDULES: u64 = 4;

/// A symptom that this many known bugs have says little about its cause, and a new bug is likely to have it too.
const BUGS_OF_A_COMMON_SYMPTOM: usize = 5;

/// Returns the causes of each failure: known bugs, or a finding. A failure without causes is new.
pub(crate) fn causes(simulation: &dyn Rerunnable, run: &Evidence) -> Vec<Vec<&'static str>> {
    let names = |causes: Causes| {
        let general_bug = causes
            .finding
            .and_then(|name| KnownFailure::named(name)?.case_of);
        let bugs = causes.bugs.iter().filter(|bug| Some(**bug) != general_bug);
        causes
            .finding
            .into_iter()
            .chain(bugs.map(|bug| bug.id))
            .collect()
    };
    find_causes(simulation, run)
        .into_iter()
        .map(names)
        .collect()
}

#[derive(Default)]
struct Causes {
    /// It stands for the bug of which it is a case, if there is one.
    finding: Option<&'static str>,
    bugs: Bugs,
}

fn find_causes(simulation: &dyn Rerunnable, run: &Evidence) -> Vec<Causes> {
    let failures = run.failures.iter();
    let mut search = Attribution::new(simulation, run);
    let find = |(failure, at): &(Failure, Time)| {
        let causes = search.causes_of(failure, *at);
        if !causes.bugs.is_empty() {
            search
                .named
                .push((failure.clone(), *at, causes.bugs.clone()));
        }
        causes
    };
    failures.map(find).collect()
}

type Bugs = Vec<&'static KnownBug>;

struct Attribution<'a> {
    simulation: &'a dyn Rerunnable,
    run: &'a Evidence,
    present_bugs: Bugs,
    /// The bugs that were named so far, each with the failure and its time.
    named: Vec<(Failure, Time, Bugs)>,
    /// The reruns, by the fixed bugs and the schedule.
    reruns: BTreeMap<(Vec<&'static str>, Option<u64>), Option<Rerun>>,
    /// Whether a failure counts as gone if it returns in a rerun by the mechanism of a finding.
    discounts_findings: bool,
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
            named: Vec::new(),
            reruns: BTreeMap::new(),
            discounts_findings: false,
        }
    }

    fn causes_of(&mut self, failure: &Failure, at: Time) -> Causes {
        let held = self.simulation.preconditions_of(failure, at);
        let observed = KnownFailure::observed(failure.symptom, failure.exit, &held);
        if let Some((row, bug)) = observed.and_then(|row| Some((row, row.case_of?)))
            && self.simulation.may_reach(bug)
            && !self.simulation.additions().contains(&bug.id)
            && let finding @ Some(_) = self.confirm_finding(row, failure, at)
        {
            let bugs = vec![bug];
            return Causes { finding, bugs };
        }
        if let Some(bugs) = (self.causes_by_mechanism(failure, at))
            .or_else(|| self.causes_of_repeat(failure, at))
            .or_else(|| self.causes_of_consequence(failure, at))
        {
            let finding = None;
            return Causes { finding, bugs };
        }
        let (mut finding, mut bugs) = (None, self.causes_of_listed_symptom(failure, at));
        if bugs.is_empty() {
            match observed {
                Some(row) if row.case_of.is_none() => {
                    finding = self.confirm_finding(row, failure, at);
                }
                _ => (finding, bugs) = self.causes_that_hide_a_finding(failure, at),
            }
        }
        if bugs.is_empty() && finding.is_none() && self.is_reproduced(failure) {
            if let Some(causes) = self.causes_of_awaited_exit(failure, at) {
                return causes;
            }
            bugs = self.causes_of_unlisted_symptom(failure, at);
            if bugs.is_empty() {
                bugs = self.causes_of_unfit_wait(failure, at).unwrap_or_default();
            }
        }
        Causes { finding, bugs }
    }

    /// Whether an unchanged rerun has the failure. If it lacks it, as it does that of a custom invariant, every fix seems to remove it.
    fn is_reproduced(&mut self, failure: &Failure) -> bool {
        self.rerun(&[]).is_some_and(|run| run.has(failure))
    }

    /// Whether fixing all `bugs` changes neither the schedule nor the moment of the failure. Then no subset needs a rerun.
    fn is_unaffected_by(
        &mut self,
        bugs: &[&'static KnownBug],
        failure: &Failure,
        at: Time,
    ) -> bool {
        let entry = (failure.clone(), at);
        let remaining = self.remaining_failures(bugs, failure, at);
        remaining.is_some_and(|remaining| remaining.contains(failure))
            && self.keeps_schedule(bugs)
            && self
                .rerun(bugs)
                .is_some_and(|run| run.failures.contains(&entry))
    }

    /// The causes of the exit for which a wait has failed. A rerun can fail that wait in another way, because a recorded scenario
    /// restarts only the processes that ended in the original run.
    fn causes_of_awaited_exit(&mut self, wait: &Failure, at: Time) -> Option<Causes> {
        let is_awaited = |(other, time): &&(Failure, Time)| {
            *time <= at && other.exit == wait.exit && !other.is_lack_of_progress()
        };
        let exits = self.run.failures.iter().filter(is_awaited);
        let (exit, time) = exits
            .max_by_key(|(_, time)| *time)
            .filter(|_| wait.is_lack_of_progress() && wait.exit.is_some())?;
        let causes = self.causes_of(exit, *time);
        (causes.finding.is_some() || !causes.bugs.is_empty()).then_some(causes)
    }

    /// The bugs whose observed mechanisms account for all that the check has found. A change to the release could imitate them.
    fn causes_by_mechanism(&self, failure: &Failure, at: Time) -> Option<Bugs> {
        let summary = self.simulation.observations();
        let violation = self.violation_at(failure, at)?;
        let Explanation::Complete(ids) = summary.explanation(violation)? else {
            return None;
        };
        let mut bugs = self.present_bugs.clone();
        bugs.retain(|bug| ids.contains(&bug.id));
        (bugs.len() == ids.len() && self.simulation.additions().is_empty()).then_some(bugs)
    }

    /// The bugs whose mechanisms have caused other failures of the run, if their fix removes this one.
    /// A wait usually fails for such a bug, so one rerun saves those of all the bugs that are listed for it.
    fn causes_of_consequence(&mut self, failure: &Failure, at: Time) -> Option<Bugs> {
        let mut earlier = (self.run.failures.iter())
            .filter(|(other, time)| *time <= at && other.can_lead_to(failure))
            .filter_map(|(other, time)| self.causes_by_mechanism(other, *time));
        let bugs = earlier
            .next()
            .filter(|_| failure.symptom == Symptom::NodeBehind)?;
        self.sufficient_fixes(bugs, failure, at)
    }

    /// The name of a finding whose mechanism was observed, unless a change to the release has set it off.
    fn confirm_finding(
        &mut self,
        row: &KnownFailure,
        failure: &Failure,
        at: Time,
    ) -> Option<&'static str> {
        let (name, _) = row.finding?;
        let (additions, run) = (self.simulation.additions(), self.run);
        if additions.is_empty() {
            return Some(name);
        }
        let released = &self.rerun_without(additions, None)?.evidence;
        let period = period_of(run, failure, at, released);
        // An injected bug can cause an exit for the same reason as a finding, so the messages must match too.
        let is_same = |(other, time): &(Failure, Time)| {
            other == failure && other.label == failure.label && period.contains(time)
        };
        released.failures.iter().any(is_same).then_some(name)
    }

    /// The bugs after whose fix the run gets far enough to fail in the same way for a finding, and that finding.
    fn causes_that_hide_a_finding(
        &mut self,
        failure: &Failure,
        at: Time,
    ) -> (Option<&'static str>, Bugs) {
        self.discounts_findings = true;
        let bugs = self.causes_of_listed_symptom(failure, at);
        self.discounts_findings = false;
        if bugs.is_empty() {
            return (None, bugs);
        }
        let finding = self
            .observed_rerun(&bugs)
            .and_then(|run| run.finding_of(failure));
        (finding, bugs)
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

    fn bugs_listed_for(&self, failure: &Failure, at: Time) -> Bugs {
        let mut bugs = self.present_bugs.clone();
        bugs.retain(|bug| {
            KnownFailure::of(bug).is_some_and(|row| self.matches_row(row, failure, at))
        });
        bugs
    }

    fn causes_of_listed_symptom(&mut self, failure: &Failure, at: Time) -> Bugs {
        let all = self.bugs_listed_for(failure, at);
        let (disruptive, mut targeted): (Bugs, Bugs) =
            all.iter().partition(|bug| bug.changes_most_runs());
        if targeted.len() > 1 && self.is_unaffected_by(&targeted, failure, at) {
            targeted.clear();
        }
        // A bug whose precondition was observed is the likeliest.
        let (likely, others): (Bugs, Bugs) = targeted
            .iter()
            .partition(|bug| !Self::preconditions(bug).is_empty());
        let mut culprits = self.individual_causes(&likely, failure, at);
        if culprits.is_empty() {
            culprits = self.individual_causes(&others, failure, at);
        }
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
        // A wait that fails is reported with only one symptom, which can hide an unknown one.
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

    /// Reruns with `bugs` fixed, and returns `failure` if it remains, and those that it has hidden; `None` if the rerun is inconclusive.
    fn remaining_failures(
        &mut self,
        bugs: &[&'static KnownBug],
        failure: &Failure,
        at: Time,
    ) -> Option<Vec<Failure>> {
        let (discounts_findings, run) = (self.discounts_findings, self.run);
        let fixed = self.observed_rerun(bugs)?;
        if fixed.evidence.stuck_at.is_some_and(|stuck| stuck < at) {
            return None;
        }
        let period = period_of(run, failure, at, &fixed.evidence);
        let is_same = |(other, time): &(Failure, Time)| other == failure && period.contains(time);
        if !discounts_findings && fixed.evidence.failures.iter().any(is_same) {
            return Some(vec![failure.clone()]);
        }
        // A run reports every symptom of a safety property, so none of them hides another.
        let is_wait = failure.is_wait();
        let remaining = fixed.unexplained().filter(|entry| {
            is_same(entry) || is_wait && entry.0.id == failure.id && entry.0 != *failure
        });
        let remaining: Vec<Failure> = remaining.map(|(other, _)| other.clone()).collect();
        (remaining.contains(failure) || self.is_reproduced(failure)).then_some(remaining)
    }

    fn rerun(&mut self, bugs: &[&'static KnownBug]) -> Option<&Evidence> {
        self.observed_rerun(bugs).map(|run| &run.evidence)
    }

    fn observed_rerun(&mut self, bugs: &[&'static KnownBug]) -> Option<&Rerun> {
        self.rerun_without(bugs.iter().map(|bug| bug.id).collect(), None)
    }

    fn rerun_without(
        &mut self,
        mut ids: Vec<&'static str>,
        schedule: Option<u64>,
    ) -> Option<&Rerun> {
        ids.sort_unstable();
        let entry = self.reruns.entry((ids, schedule));
        entry
            .or_insert_with_key(|(ids, schedule)| self.simulation.rerun(ids, *schedule))
            .as_ref()
    }

    /// Whether the failure also happens without the injected mutants.
    fn is_independent_of_mutants(&mut self, failure: &Failure) -> bool {
        let mutants = self.simulation.mutants();
        mutants.is_empty()
            || (self.rerun_without(mutants, None)).is_some_and(|run| run.evidence.has(failure))
    }

    /// Whether `bugs` may be blamed wrongly: `failure` needs a mutant, or it recurs in a control run although they are fixed.
    fn is_coincidence(&mut self, bugs: &[&'static KnownBug], failure: &Failure) -> bool {
        let rows = KNOWN_FAILURES.iter().filter(|row| row.bug.is_some());
        let needs_controls = bugs.iter().any(|bug| bug.changes_most_runs())
            || rows.filter(|row| failure.matches_known(row)).count() >= BUGS_OF_A_COMMON_SYMPTOM;
        if !needs_controls && self.simulation.mutants().is_empty() || self.keeps_schedule(bugs) {
            return false;
        }
        let ids: Vec<&str> = self.present_bugs.iter().map(|bug| bug.id).collect();
        !self.is_independent_of_mutants(failure)
            || needs_controls
                && (1..=CONTROL_SCHEDULES).any(|schedule| {
                    let control = self.rerun_without(ids.clone(), Some(schedule));
                    control.is_some_and(|run| run.unexplained().any(|(other, _)| other == failure))
                })
    }

    /// Whether fixing `bugs` leaves the schedule as it is, so that luck has no part in the result.
    fn keeps_schedule(&mut self, bugs: &[&'static KnownBug]) -> bool {
        self.rerun(bugs).map(|fixed| fixed.events) == Some(self.run.events)
    }
}

#[cfg(test)]
mod tests;

//! Decides whether a known bug causes a failure. Random runs, upgrade paths, `shrink` and reports all use this.
//!
//! A bug is the cause only if all of this holds:
//!
//! 1. The failure matches its [`Signature`].
//! 2. Its branch was taken: the run has the bug, and the run without it takes another course before the failure.
//! 3. Without this bug, and with everything else unchanged, the invariant holds.
//! 4. That was no luck: if the fix changes the schedule, the failure also stays away under other schedules, and it does not
//!    disappear without the planted mutants.

use std::collections::BTreeMap;

use determinism::Time;
use releases::{QUIRKS, Quirk};

use super::failure::Failure;
use super::signature::Signature;

/// The number of other schedules in which a failure must stay away.
const CONTROL_SCHEDULES: u64 = 4;

/// The result of one run.
#[derive(Clone, Debug)]
#[doc(hidden)]
pub struct Evidence {
    pub failures: Vec<(Failure, Time)>,
    /// The number of events, if it is known. Runs with equal numbers had the same schedule.
    pub events: Option<u64>,
    /// The time at which a command was impossible. The run says nothing about later failures.
    pub stuck_at: Option<Time>,
}

/// A run that can be repeated.
pub trait Subject {
    /// Whether the run may take the branch of this bug.
    fn may_reach(&self, bug: &Quirk) -> bool;
    /// Whether a power loss took records that a process had found unsynced in its log.
    fn loses_unsynced_tail(&self) -> bool;
    /// The names of the planted mutants.
    fn mutants(&self) -> Vec<&'static str>;
    /// Runs again without these bugs, with the original schedule or the one of this number.
    fn rerun(&self, without: &[&str], schedule: Option<u64>) -> Option<Evidence>;
}

/// For each failure of a run, the known bugs that cause it. A failure without any is new.
pub fn attribute(subject: &dyn Subject, run: &Evidence) -> Vec<Vec<&'static Quirk>> {
    let present: Vec<&Quirk> = QUIRKS.iter().filter(|bug| subject.may_reach(bug)).collect();
    let mut reruns: BTreeMap<&str, Option<Evidence>> = BTreeMap::new();
    let mut controls: Option<Vec<Failure>> = None;
    let mut is_cause = |bug: &'static Quirk, failure: &Failure, at: Time| {
        let signature = Signature::of(bug);
        if !signature.matches(failure)
            || (signature.needs_unsynced_tail && !subject.loses_unsynced_tail())
        {
            return false;
        }
        let Some(fixed) = reruns
            .entry(bug.id)
            .or_insert_with(|| subject.rerun(&[bug.id], None))
        else {
            return false;
        };
        // Another symptom counts too: an invariant reports only its first violation, which can hide an unknown one.
        let stays = fixed
            .failures
            .iter()
            .any(|(other, _)| other.id == failure.id);
        if stays || fixed.stuck_at.is_some_and(|stuck| stuck < at) {
            return false;
        }
        if run.events.is_some() && fixed.events == run.events {
            return true;
        }
        is_independent_of_mutants(subject, failure)
            && !controls
                .get_or_insert_with(|| unexplained(subject, &present))
                .contains(failure)
    };
    let causes = run.failures.iter().map(|(failure, at)| {
        let bugs = present.iter().copied();
        bugs.filter(|bug| is_cause(bug, failure, *at)).collect()
    });
    causes.collect()
}

/// Whether the failure also happens without the planted mutants.
pub fn is_independent_of_mutants(subject: &dyn Subject, failure: &Failure) -> bool {
    let mutants = subject.mutants();
    mutants.is_empty()
        || subject
            .rerun(&mutants, None)
            .is_some_and(|run| run.failures.iter().any(|(one, _)| one == failure))
}

/// The failures of other schedules without any known bug.
fn unexplained(subject: &dyn Subject, present: &[&'static Quirk]) -> Vec<Failure> {
    let ids: Vec<&str> = present.iter().map(|bug| bug.id).collect();
    let runs = (1..=CONTROL_SCHEDULES).filter_map(|schedule| subject.rerun(&ids, Some(schedule)));
    runs.flat_map(|run| run.failures)
        .map(|(failure, _)| failure)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use invariants::Symptom;

    const BUG: &str = "KAFKA-20839";

    fn run(symptoms: &[Symptom], events: u64) -> Evidence {
        let failure = |symptom: &Symptom| Failure {
            id: "BOOT-1",
            symptom: *symptom,
            exit: None,
            place: String::new(),
        };
        Evidence {
            failures: symptoms
                .iter()
                .map(|one| (failure(one), Time::from_secs(5)))
                .collect(),
            events: Some(events),
            stuck_at: None,
        }
    }

    struct Scripted {
        has_bug: bool,
        mutants: Vec<&'static str>,
        fixed: Evidence,
        control: Evidence,
    }

    impl Subject for Scripted {
        fn may_reach(&self, bug: &Quirk) -> bool {
            self.has_bug && bug.id == BUG
        }

        fn loses_unsynced_tail(&self) -> bool {
            false
        }

        fn mutants(&self) -> Vec<&'static str> {
            self.mutants.clone()
        }

        fn rerun(&self, _: &[&str], schedule: Option<u64>) -> Option<Evidence> {
            Some(schedule.map_or(&self.fixed, |_| &self.control).clone())
        }
    }

    #[test]
    fn each_condition_is_necessary() {
        let known = Symptom::ActiveWithoutVersion;
        let is_known = |symptom, change: &dyn Fn(&mut Scripted)| {
            let mut subject = Scripted {
                has_bug: true,
                mutants: Vec::new(),
                fixed: run(&[], 9),
                control: run(&[], 9),
            };
            change(&mut subject);
            !attribute(&subject, &run(&[symptom], 7))[0].is_empty()
        };
        assert!(is_known(known, &|_| {}));
        assert!(!is_known(Symptom::TwoLeaders, &|_| {}), "another signature");
        assert!(!is_known(known, &|one| one.has_bug = false));
        assert!(!is_known(known, &|one| one.mutants = vec!["MUTANT-VOTE-NOT-STORED"]));
        assert!(
            !is_known(known, &|one| one.fixed = run(&[known], 9)),
            "it stays"
        );
        assert!(
            !is_known(known, &|one| one.fixed = run(&[Symptom::BootstrapTwice], 9)),
            "it hid another one"
        );
        assert!(!is_known(known, &|one| one.fixed.stuck_at = Some(Time::from_secs(1))));
        assert!(
            !is_known(known, &|one| one.control = run(&[known], 9)),
            "it vanished by luck"
        );
    }
}

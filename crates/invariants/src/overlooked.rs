//! Names the cause of a violation that kraftsim 0.1.3 overlooked, where a rerun without the bug is impossible or too slow.

use releases::{KnownBug, Rules};

use crate::known_failures::KNOWN_FAILURES;
use crate::reports::DISK_INVARIANTS;
use crate::{CheckSummary, Invariants, Violation};

impl Violation {
    /// Whether kraftsim 0.1.3 reported this violation even where the run's hash omits it.
    #[doc(hidden)]
    pub fn was_always_reported(&self) -> bool {
        self.breach.is_hashed() && DISK_INVARIANTS.contains(&self.id)
    }

    /// The [overlooked bug](KnownBug::was_overlooked) that has this violation as its symptom. No two share a symptom that is not hashed.
    pub fn former_rule(&self) -> Option<&'static KnownBug> {
        let rows = KNOWN_FAILURES
            .iter()
            .filter(|row| !self.breach.is_hashed() && row.matches(self.breach.symptom(), None));
        rows.filter_map(|row| row.bug)
            .find(|bug| bug.was_overlooked())
    }
}

impl CheckSummary {
    /// The violations that no earlier check could find. They are not part of the run's hash.
    pub fn unhashed_violations(&self) -> impl Iterator<Item = &Violation> {
        self.exits
            .iter()
            .filter(|violation| !violation.was_always_reported())
    }

    /// The [`Violation::former_rule`], if a process of the run had it without an injection.
    pub fn overlooked_bug(&self, violation: &Violation) -> Option<&'static KnownBug> {
        violation
            .former_rule()
            .filter(|bug| self.former_rules.contains(bug.id))
    }

    /// The id of the [`Self::overlooked_bug`], or else the name of a finding that has this unhashed symptom, if its preconditions held.
    pub fn overlooked_cause(&self, violation: &Violation) -> Option<&'static str> {
        let symptom = violation.breach.symptom();
        let finding = || {
            let mut rows = KNOWN_FAILURES.iter().filter(|row| {
                !symptom.is_hashed() && row.bug.is_none() && row.matches(symptom, None)
            });
            let held = |needed| self.preconditions_at(violation.at, None).contains(needed);
            Some(rows.find(|row| row.needs.iter().all(held))?.finding?.0)
        };
        self.overlooked_bug(violation)
            .map(|bug| bug.id)
            .or_else(finding)
    }
}

#[doc(hidden)]
impl Invariants {
    /// Records the former rules of a process that starts.
    pub fn record_former_rules(&mut self, rules: &Rules) {
        self.reports
            .summary
            .former_rules
            .extend(rules.former_rules().map(|bug| bug.id));
    }

    /// See [`CheckSummary::overlooked_cause`].
    pub fn overlooked_cause(&self, violation: &Violation) -> Option<&'static str> {
        self.reports.summary.overlooked_cause(violation)
    }
}

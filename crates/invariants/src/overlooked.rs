//! Names the cause of a violation that kraftsim 0.1.3 overlooked, where a rerun without the bug is impossible or too slow.

use releases::{BugProperty, KnownBug, Rules};

use crate::known_failures::KNOWN_FAILURES;
use crate::{CheckSummary, Invariants, Violation};

impl Violation {
    /// The [former rule](BugProperty::FormerRule) that has this violation as its symptom. No two share a symptom that is not hashed.
    pub fn former_rule(&self) -> Option<&'static KnownBug> {
        let rows = KNOWN_FAILURES
            .iter()
            .filter(|row| !self.breach.is_hashed() && row.matches(self.breach.symptom(), None));
        rows.filter_map(|row| row.bug)
            .find(|bug| bug.has(BugProperty::FormerRule))
    }
}

impl CheckSummary {
    /// The violations that no earlier check could find. They are not part of the run's hash.
    pub fn unhashed_violations(&self) -> impl Iterator<Item = &Violation> {
        self.exits
            .iter()
            .filter(|violation| !violation.breach.is_hashed())
    }

    /// The [`Violation::former_rule`], if a process of the run had it without an injection.
    pub fn overlooked_bug(&self, violation: &Violation) -> Option<&'static KnownBug> {
        violation
            .former_rule()
            .filter(|bug| self.former_rules.contains(bug.id))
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

    /// See [`CheckSummary::overlooked_bug`].
    pub fn overlooked_bug(&self, violation: &Violation) -> Option<&'static KnownBug> {
        self.reports.summary.overlooked_bug(violation)
    }
}

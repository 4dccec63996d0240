//! Decides which violations the journal has. Stored transcripts and hashes contain it, so it keeps to those of earlier releases.

use determinism::Time;
use invariants::Violation;
use invariants::inspection::{Exit, Inspection};
use records::NodeId;

use super::observer::Observer;
use super::results::Results;
use crate::compat::verdicts::{journal_mark, journaled_beside_hash};

impl Results {
    /// Reports an inspection to the invariants, and records any violation.
    #[inline]
    pub(super) fn inspect(&mut self, now: Time, node: NodeId, inspection: &Inspection<'_>) {
        let mark = journal_mark(&self.invariants);
        let new_count = self.invariants.inspect(now, node, inspection);
        self.record_last_violations(now, new_count);
        if self.reports_all_exits
            && new_count == 0
            && let Some(violation) = journaled_beside_hash(&self.invariants, mark)
        {
            self.record_violation(now, &violation);
        }
    }

    /// Reports an exit to the invariants, and records any violation.
    pub(super) fn record_exit(&mut self, now: Time, node: NodeId, exit: &Exit) {
        let previous_count = self.invariants.violations().len();
        if let Some(violation) = self.invariants.on_exit(now, node, exit)
            && (self.reports_all_exits || self.invariants.violations().len() > previous_count)
        {
            self.record_violation(now, &violation);
        }
    }

    /// Records the violations that the invariants have just counted as new.
    #[inline]
    pub(super) fn record_last_violations(&mut self, now: Time, new_count: usize) {
        let count = self.invariants.violations().len();
        for index in count - new_count..count {
            self.record_violation(now, &self.invariants.violations()[index].clone());
        }
    }
}

impl Observer {
    /// Makes [`Self::reported_violations`] and the journal include the exits that version 1 scenarios do not report.
    pub(crate) fn report_all_exits(&mut self) {
        self.results.reports_all_exits = true;
    }

    /// The violations that decide the verdict of a scenario.
    pub fn reported_violations(&self) -> impl Iterator<Item = &Violation> {
        let invariants = &self.results.invariants;
        let count = if self.results.reports_all_exits {
            usize::MAX
        } else {
            invariants.violations().len()
        };
        invariants.all_violations().take(count)
    }
}

//! Tells apart the occurrences of a failure that a run has several times.

use determinism::Time;
use invariants::Violation;

use super::{Attribution, Bugs};
use crate::failure::Failure;

impl<'a> Attribution<'a> {
    /// The bugs that were named for this failure at another time, if their fix removes it at this time too. Trying all bugs again would
    /// name each whose fix happens to change the schedule in between.
    pub(super) fn causes_of_repeat(&mut self, failure: &Failure, at: Time) -> Option<Bugs> {
        let mut named = self.named.clone();
        named.retain(|(other, ..)| other == failure);
        named.into_iter().find_map(|(_, time, bugs)| {
            if self.remaining_failures(&bugs, failure, at).is_some() {
                return self.sufficient_fixes(bugs, failure, at);
            }
            // The later lines need what the bug has done, such as an exit, so no rerun gets here. Only an exact repeat has its cause.
            let matter = |time| self.violation_at(failure, time).map(Violation::matter);
            (matter(time)? == matter(at)?).then_some(bugs)
        })
    }

    /// The violation that is this occurrence of the failure.
    pub(super) fn violation_at(&self, failure: &Failure, at: Time) -> Option<&'a Violation> {
        let mut violations = self.simulation.observations().violations_and_repeats();
        violations.find(|violation| violation.at == at && Failure::of(violation) == *failure)
    }
}

//! The released API that splits the violations into those of the run hash and the others, and names causes by their symptom alone.

use std::collections::BTreeSet;

use records::NodeId;

use super::frozen_view::{Age, is_hashed_kind, is_of_disk_or_exit};
use crate::{Breach, CheckSummary, Invariants, Occasion, Symptom, Violation};

#[doc(hidden)]
impl Symptom {
    pub fn is_hashed(self) -> bool {
        is_hashed_kind(self)
    }
}

#[doc(hidden)]
impl Breach {
    pub fn is_hashed(&self) -> bool {
        is_hashed_kind(self.symptom())
    }
}

#[doc(hidden)]
impl CheckSummary {
    /// [`Self::violations`] with their ages, in the order of released lists: first those of the run hash.
    pub fn aged_violations(&self) -> impl Iterator<Item = (&Violation, Age)> {
        let all = self.violations.iter().zip(self.frozen.ages.iter().copied());
        let hashed = all.clone().filter(|(_, age)| *age == Age::Hashed);
        hashed.chain(all.filter(|(_, age)| *age != Age::Hashed))
    }

    /// Replaces the violations with `hashed` and [`Self::exits`], for callers that keep or edit these two lists.
    pub fn join_two_lists(&mut self, hashed: &[Violation]) {
        let others = self
            .exits
            .iter()
            .map(|v| Age::beside_hash(v.id, v.breach.symptom()));
        self.frozen.ages = hashed.iter().map(|_| Age::Hashed).chain(others).collect();
        self.frozen.hashed = hashed.to_vec();
        self.violations = [hashed, &self.exits].concat();
    }

    pub(crate) fn fill_released_fields(&mut self) {
        self.exits = self.frozen.beside_hash(&self.violations).cloned().collect();
    }
}

impl Invariants {
    /// The violations that the run hash covers, in order, with at most one for each invariant. [`Self::all_violations`] has the others too.
    pub fn violations(&self) -> &[Violation] {
        &self.reports.summary.frozen.hashed
    }

    /// Every violation so far: [`Self::violations`], followed by the others.
    pub fn all_violations(&self) -> impl Iterator<Item = &Violation> {
        self.reports
            .summary
            .aged_violations()
            .map(|(violation, _)| violation)
    }

    /// The violations that kraftsim 0.1.4 reported: [`Self::violations`], followed by [`CheckSummary::exits`].
    #[doc(hidden)]
    pub fn released_violations(&self) -> impl Iterator<Item = &Violation> {
        let summary = &self.reports.summary;
        self.violations()
            .iter()
            .chain(summary.frozen.beside_hash(&summary.violations))
    }

    #[doc(hidden)]
    pub fn unhashed_nodes_mut(&mut self) -> &mut BTreeSet<NodeId> {
        self.disk_changed_nodes_mut()
    }

    #[doc(hidden)]
    pub fn set_unhashed(&mut self, is_unhashed: bool) {
        self.set_occasion(if is_unhashed {
            Occasion::ResignedLeader
        } else {
            Occasion::Event
        });
    }
}

impl Violation {
    /// Whether kraftsim 0.1.3 reported this violation even where the run's hash omits it.
    #[doc(hidden)]
    pub fn was_always_reported(&self) -> bool {
        is_of_disk_or_exit(self.id, self.breach.symptom())
    }
}

impl CheckSummary {
    /// The violations that no earlier check could find. They are not part of the run's hash.
    pub fn unhashed_violations(&self) -> impl Iterator<Item = &Violation> {
        self.exits
            .iter()
            .filter(|violation| !violation.was_always_reported())
    }
}

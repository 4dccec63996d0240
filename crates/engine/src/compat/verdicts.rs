//! What in a verdict depends on the age of a check.

use invariants::{Age, CheckSummary, Invariants, Violation};

use crate::judge::{JudgedViolation, Judgement, Origin, Policy};
use crate::playback::Session;
use crate::run::Run;

impl Judgement {
    /// Like [`Self::new`], but judges `violations` and the [`exits`](CheckSummary::exits) of `summary` instead of its own list.
    pub fn of(violations: &[Violation], mut summary: CheckSummary, policy: Policy) -> Self {
        summary.join_two_lists(violations);
        Self::new(summary, policy)
    }

    /// [`Self::violations`] for released fields and JSON keys. They have a further symptom of an invariant only if it adds a status or a
    /// cause, or if they always had it.
    #[doc(hidden)]
    pub fn distinct_violations(&self) -> impl Iterator<Item = &JudgedViolation> {
        self.violations().enumerate().filter_map(|(index, entry)| {
            let repeats = |other: &JudgedViolation| {
                other.violation.id == entry.violation.id
                    && other.causes == entry.causes
                    && self.status(other) == self.status(entry)
            };
            let is_new = matches!(entry.origin, Origin::Check(age) if !age.was_reported());
            (!is_new || !self.violations().take(index).any(repeats)).then_some(entry)
        })
    }
}

impl JudgedViolation {
    /// Whether the violation is part of the run hash.
    pub fn is_hashed(&self) -> bool {
        self.origin == Origin::Check(Age::Hashed)
    }
}

/// The violations that [`Run::hash`](crate::run::Run::hash) covers.
pub(crate) fn frozen_violations(run: &Run) -> &[Violation] {
    run.observer().invariants().violations()
}

impl Session<'_, '_> {
    /// The violations that the run's hash covers. [`Self::judge`] has the others too.
    pub fn violations(&self) -> &[Violation] {
        frozen_violations(self.run())
    }
}

/// Released JSON lists the violations of the run hash first.
pub(crate) fn in_released_order(summary: &CheckSummary) -> impl Iterator<Item = (&Violation, Age)> {
    summary.aged_violations()
}

/// Whether a scenario of version 1 fails for such a violation.
pub(crate) fn fails_version_1(age: Age) -> bool {
    matches!(age, Age::Hashed | Age::Missed)
}

/// Whether `expect violation` also covers this violation if it comes after that line, as it did in kraftsim 0.1.3.
pub(crate) fn is_expected_at_any_time(violation: &Violation) -> bool {
    violation.breach.is_hashed()
}

/// The number of violations that stored journals can have so far. Pass it to [`journaled_beside_hash`].
#[inline]
pub(crate) fn journal_mark(invariants: &Invariants) -> usize {
    invariants.released_violations().count()
}

/// The violation since `mark` that transcripts of version 2 or later have although the run hash does not.
pub(crate) fn journaled_beside_hash(invariants: &Invariants, mark: usize) -> Option<Violation> {
    let next = invariants.released_violations().nth(mark);
    next.filter(|violation| violation.breach.is_hashed())
        .cloned()
}

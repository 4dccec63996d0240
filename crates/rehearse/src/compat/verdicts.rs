//! What earlier releases of `rehearse` and `diagnose` saw of a run's violations, and so still accept by default.

use invariants::{CheckSummary, Invariants, Violation};
use releases::KnownBug;

/// The value of the released field `Rehearsal::violations`: those that the run hash covers.
pub(crate) fn violations_of_hash(invariants: &Invariants) -> Vec<Violation> {
    invariants.violations().to_vec()
}

/// The known bug for which a violation leaves the exit status at 0, because kraftsim 0.1.3 did not report it.
pub(crate) fn accepted_bug(
    summary: &CheckSummary,
    violation: &Violation,
) -> Option<&'static KnownBug> {
    summary.overlooked_bug(violation)
}

/// The id of a violation that rules out a recovery procedure. A procedure that earlier releases offered stays, with a warning.
pub(crate) fn ruling_violation(
    summary: &CheckSummary,
    is_expected: impl Fn(&str) -> bool,
) -> Option<&'static str> {
    let mut violations = summary.aged_violations();
    let ruling =
        violations.find(|(it, age)| *age == invariants::Age::Hashed && !is_expected(it.id));
    ruling.map(|(violation, _)| violation.id)
}

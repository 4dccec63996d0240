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

/// Whether the violations of a run rule out a recovery procedure. A procedure that earlier releases offered stays, with a warning.
pub(crate) fn rules_out_procedure(summary: &CheckSummary) -> bool {
    let mut violations = summary.aged_violations();
    violations.any(|(_, age)| age == invariants::Age::Hashed)
}

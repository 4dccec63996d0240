//! What earlier releases of `rehearse` and `diagnose` saw of a run's violations.

use invariants::{Invariants, Violation};

/// The value of the released field `Rehearsal::violations`: those that the run hash covers.
pub(crate) fn violations_of_hash(invariants: &Invariants) -> Vec<Violation> {
    invariants.violations().to_vec()
}

//! The ids of failures that are not invariants, and what each id means.

use invariants::LoggedFault;

use crate::problems::impact;

/// The id of a failure that no single invariant identifies.
pub(super) const NO_INVARIANT: &str = "upgrade path";

/// What a failure with this id means in Kafka's terms.
pub(super) fn meaning(id: &str) -> &'static str {
    match id {
        LoggedFault::ID => "Kafka logs a fault",
        NO_INVARIANT => "an upgrade does not end as it should",
        _ => impact(id).1,
    }
}

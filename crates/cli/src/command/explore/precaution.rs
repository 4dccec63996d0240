//! An item of an upgrade's checklist.

use releases::Severity;
use upgrade::Occasion;

/// One numbered item.
pub(super) struct Action {
    pub(super) occasion: Occasion,
    pub(super) severity: Severity,
    /// What can happen.
    pub(super) risk: String,
    /// How to avoid it.
    pub(super) step: &'static str,
    /// The hazards that it avoids.
    pub(super) names: Vec<&'static str>,
}

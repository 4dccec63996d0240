//! One entry of a [`Judgement`](super::Judgement).

use invariants::Violation;

use super::evidence::Origin;

/// A violation, or the exit of a process, with its known causes.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct JudgedViolation {
    pub violation: Violation,
    /// The ids of the known bugs or documented findings behind the violation. Empty for a new failure; `None` before attribution.
    pub causes: Option<Vec<&'static str>>,
    pub(crate) origin: Origin,
    /// Whether an earlier violation has the same invariant and symptom.
    pub(super) is_repeat: bool,
    /// Whether it is a repeat that adds no cause, or has not been attributed.
    pub(super) is_hidden: bool,
    /// Whether a line `expect violation` covers it.
    pub(super) is_covered: bool,
}

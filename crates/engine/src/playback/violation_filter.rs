//! A filter for violations. A trial is a run that stops at the first violation that matches its filter.

use determinism::Digest;
use invariants::{Violation, signature};
use node::ExitReason;

/// Selects violations, including those that the scenario expects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ViolationFilter {
    AnyViolation,
    /// A violation of this invariant. If a reason is given, the violation must be an exit for that reason.
    Violation(&'static str, Option<ExitReason>),
    /// Matches nothing, so a trial runs to the end of the scenario.
    Nothing,
    /// A violation of this invariant whose [`signature`] has this digest.
    Signature(&'static str, u64),
    /// A violation of this invariant whose [matter](Violation::matter) has this digest.
    Matter(&'static str, u64),
}

impl ViolationFilter {
    /// Matches a violation with the same invariant and exit reason as `violation`.
    pub fn at(violation: &Violation) -> Self {
        ViolationFilter::Violation(violation.id, violation.breach.exit_reason())
    }

    /// Like [`Self::at`], but the violation must also have the same [`signature`].
    pub fn at_signature(violation: &Violation) -> Self {
        ViolationFilter::Signature(violation.id, digest(&signature(violation)))
    }

    /// Like [`Self::at`], but the violation must also be about the same records. That tells a repeat from the first of its symptom.
    pub fn at_matter(violation: &Violation) -> Self {
        ViolationFilter::Matter(violation.id, digest(&violation.matter()))
    }

    /// Whether the filter selects this violation.
    pub fn matches(self, violation: &Violation) -> bool {
        match self {
            ViolationFilter::AnyViolation => true,
            ViolationFilter::Violation(id, exit) => {
                id == violation.id && (exit.is_none() || exit == violation.breach.exit_reason())
            }
            ViolationFilter::Signature(id, _) => {
                id == violation.id && self == Self::at_signature(violation)
            }
            ViolationFilter::Matter(id, _) => {
                id == violation.id && self == Self::at_matter(violation)
            }
            ViolationFilter::Nothing => false,
        }
    }
}

fn digest(text: &str) -> u64 {
    let mut digest = Digest::new();
    digest.write_bytes(text.as_bytes());
    digest.value()
}

//! The stop condition of a trial, which is a run that ends at its first matching violation.

use determinism::Digest;
use invariants::{Violation, signature};
use node::ExitReason;

/// The violation that ends a trial, even if the scenario expects it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TrialEnd {
    AnyViolation,
    /// A violation of this invariant. If a reason is given, the violation must be an exit for that reason.
    Violation(&'static str, Option<ExitReason>),
    /// No violation ends the trial.
    EndOfScenario,
    /// A violation of this invariant whose [`signature`] has this digest.
    Signature(&'static str, u64),
}

impl TrialEnd {
    /// Stops at a violation with the same invariant and exit reason as `violation`.
    pub fn at(violation: &Violation) -> Self {
        TrialEnd::Violation(violation.id, violation.breach.exit_reason())
    }

    /// Like [`Self::at`], but the violation must also have the same [`signature`].
    pub fn at_signature(violation: &Violation) -> Self {
        let mut digest = Digest::new();
        digest.write_bytes(signature(violation).as_bytes());
        TrialEnd::Signature(violation.id, digest.value())
    }

    /// Whether this violation ends the trial.
    pub fn matches(self, violation: &Violation) -> bool {
        match self {
            TrialEnd::AnyViolation => true,
            TrialEnd::Violation(id, exit) => {
                id == violation.id && (exit.is_none() || exit == violation.breach.exit_reason())
            }
            TrialEnd::Signature(id, _) => {
                id == violation.id && self == Self::at_signature(violation)
            }
            TrialEnd::EndOfScenario => false,
        }
    }
}

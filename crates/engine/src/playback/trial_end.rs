//! [`TrialEnd`]: the violation at which a run stops early.

use invariants::Violation;
use node::ExitReason;

/// The violation that ends a trial, even if the scenario expects it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TrialEnd {
    AnyViolation,
    /// A violation of this invariant, by an exit for this reason if one is given.
    Violation(&'static str, Option<ExitReason>),
    /// No violation ends it.
    EndOfScenario,
}

impl TrialEnd {
    /// Ends at a violation like this one.
    pub fn at(violation: &Violation) -> Self {
        TrialEnd::Violation(violation.id, violation.breach.exit_reason())
    }

    /// Whether this violation ends the trial.
    pub fn matches(self, violation: &Violation) -> bool {
        match self {
            TrialEnd::AnyViolation => true,
            TrialEnd::Violation(id, exit) => {
                id == violation.id && (exit.is_none() || exit == violation.breach.exit_reason())
            }
            TrialEnd::EndOfScenario => false,
        }
    }
}

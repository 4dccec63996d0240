//! The failures that each known bug can cause. A failure outside its signature is never attributed to the bug.

use invariants::known_failures::KnownFailure;
use releases::KnownBug;

use super::failure::Failure;

/// The failures that a known bug can cause: its row in the table of known failures.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Signature(Option<&'static KnownFailure>);

impl Signature {
    /// The signature of a bug. It is empty if the bug violates no invariant, for example because it only causes a delay.
    pub fn of(bug: &KnownBug) -> Self {
        Signature(KnownFailure::of(bug))
    }

    /// Whether the bug can cause this failure.
    pub fn matches(&self, failure: &Failure) -> bool {
        self.0.is_some_and(|row| failure.matches_known(row))
    }
}

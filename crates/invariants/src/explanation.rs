//! [`Explanation`]: the result of looking for the mechanism behind a violation.

/// What the observations of a run say about the cause of one violation.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[doc(hidden)]
pub enum Explanation {
    /// These known bugs account for everything that the check has found.
    Complete(Vec<&'static str>),
    /// Known bugs account for only a part of what is wrong on a real node, so the rest is new.
    Partial,
}

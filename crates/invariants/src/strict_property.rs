//! [`StrictProperty`]: the invariants of a strict run that are reported from outside their checkers.

use crate::history_checks::EFFECTS_MATCH;
use crate::invariant::{Check, Checker};
use crate::promise::{exits, process};

/// An invariant that is checked only in a [strict](crate::Invariants::strict) run, and that other code than its checker can report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StrictProperty {
    MemoryMatchesLog,
    NoExit,
    EffectsMatch,
}

impl StrictProperty {
    /// The id, the rule in one sentence, and the KIPs or Kafka sources that state it.
    pub const fn definition(self) -> (&'static str, &'static str, &'static str) {
        self.check().definition()
    }

    pub(crate) const fn check(self) -> Check {
        match self {
            Self::MemoryMatchesLog => process::MemoryMatchesLog::CHECK,
            Self::NoExit => exits::NoExit::CHECK,
            Self::EffectsMatch => EFFECTS_MATCH,
        }
    }
}

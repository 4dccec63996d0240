//! [`ProcessExit`]: a process that has exited by itself, or has refused to start.

use std::collections::BTreeSet;

use crate::breach::Breach;
use crate::exit_justification::ExitJustification;
use crate::known_failures::Precondition;
use crate::violation::Violation;

/// A process exit that the scenario did not request, or a failed startup. Every run records these.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProcessExit {
    /// The exit as a violation of EXIT-1 (no unexpected exits). Reported only if the run is `strict` and `justification` is `None`.
    pub violation: Violation,
    pub is_refused_start: bool,
    /// The fault that justifies the exit; `None` if the exit is unexpected.
    pub justification: Option<ExitJustification>,
    /// The preconditions of known Kafka bugs that held for this process when it exited.
    pub preconditions: BTreeSet<Precondition>,
    pub(crate) description: String,
}

impl ProcessExit {
    /// The exit for a verdict: [`Self::violation`], with a [`Breach::PermittedExit`] if EXIT-1 permits it.
    pub fn for_verdict(&self) -> Violation {
        let mut violation = self.violation.clone();
        if let (Some(justification), Some(reason)) =
            (self.justification, violation.breach.exit_reason())
        {
            violation.breach = Breach::PermittedExit {
                reason,
                justification,
                description: self.description.clone(),
            };
        }
        violation
    }
}

//! The lines of a path that have failed, and the `never` lines that still can.

use engine::run::{Run, Truth};
use scenario::{Command, Condition, without_secrets};

/// A line that has not done or found what it says.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct FailedLine {
    /// The command, without secrets.
    pub line: String,
    pub why: String,
}

impl FailedLine {
    pub(crate) fn new(command: &Command, why: String) -> Self {
        let line = without_secrets(&command.to_string());
        FailedLine { line, why }
    }
}

#[derive(Clone, Debug)]
struct Never {
    command: Command,
    condition: Condition,
    /// Whether the condition could be evaluated at any time.
    was_known: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Expectations {
    nevers: Vec<Never>,
    /// The lines that have failed in this phase.
    pub(crate) failed: Vec<FailedLine>,
}

impl Expectations {
    pub(crate) fn forbid(&mut self, command: &Command, condition: &Condition) {
        self.nevers.push(Never {
            command: command.clone(),
            condition: condition.clone(),
            was_known: false,
        });
    }

    /// Whether [`Self::observe`] must see every event.
    pub(crate) fn is_watching(&self) -> bool {
        !self.nevers.is_empty()
    }

    pub(crate) fn observe(&mut self, run: &Run) {
        self.nevers.retain_mut(|never| {
            let truth = run.evaluate(&never.condition);
            never.was_known |= !matches!(truth, Truth::Unknown(_));
            if truth == Truth::True {
                let why = run.explain(&never.condition);
                self.failed.push(FailedLine::new(&never.command, why));
            }
            truth != Truth::True
        });
    }

    /// Fails the `never` lines that have checked nothing. Call it after the last step.
    pub(crate) fn finish(&mut self) {
        for never in self.nevers.drain(..).filter(|never| !never.was_known) {
            let why = "its condition could never be evaluated".to_owned();
            self.failed.push(FailedLine::new(&never.command, why));
        }
    }
}

use terminal::console::Tone;

/// How bad a result is, ascending.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::command) enum Status {
    Passed,
    Warning,
    /// Some runs were not made.
    Incomplete,
    /// The cluster does not do what was asked. For `rehearse` that is a result, unless `--require` says otherwise.
    Unhealthy,
    /// Loss, corruption, a violated invariant or an unmet requirement.
    Failed,
}

impl Status {
    pub(in crate::command) fn name(self) -> &'static str {
        match self {
            Status::Passed => "passed",
            Status::Warning => "warning",
            Status::Incomplete => "incomplete",
            Status::Unhealthy => "unhealthy",
            Status::Failed => "failed",
        }
    }

    pub(in crate::command) fn tone(self) -> Tone {
        match self {
            Status::Passed => Tone::Good,
            Status::Warning | Status::Incomplete => Tone::Warning,
            Status::Unhealthy | Status::Failed => Tone::Bad,
        }
    }
}

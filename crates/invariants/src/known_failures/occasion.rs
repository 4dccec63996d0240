//! Says when an operator must act on a known failure.

/// The occasion on which a known failure needs attention.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Occasion {
    /// Before the first node starts on the new release.
    BeforeRoll,
    /// Before a feature level is raised.
    BeforeFinalizing,
    /// Before a downgrade of a feature, or a rollback.
    BeforeDowngrade,
    /// A client sends an unusual request. No node needs to restart.
    UnusualRequest,
    /// A restart, a failure, or other maintenance.
    Operation,
}

impl Occasion {
    /// The name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Occasion::BeforeRoll => "before-roll",
            Occasion::BeforeFinalizing => "before-finalizing",
            Occasion::BeforeDowngrade => "before-downgrade",
            Occasion::UnusualRequest => "unusual-request",
            Occasion::Operation => "operation",
        }
    }
}

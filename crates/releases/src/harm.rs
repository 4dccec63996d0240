//! How much a known bug costs an operator.

use std::fmt;

/// This project's estimate of a bug's worst known consequence, however rare. A worse severity is greater.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr, strum::Display,
)]
#[non_exhaustive]
#[strum(serialize_all = "lowercase")]
pub enum Severity {
    /// It causes only a delay or a wrong response, a restart or a failover fixes it, or it needs an unsupported operation that is
    /// hard to do by accident, or a state that is not known to occur in practice.
    Low,
    /// A controller, the quorum or a partition is unavailable until an operator intervenes.
    Medium,
    /// Committed metadata or messages are lost after a power loss, the loss of a disk or an ordinary operation, or a controller keeps
    /// working with the wrong state.
    High,
    /// Committed metadata diverges or is lost after process and network failures alone.
    Critical,
}

impl Severity {
    /// The name in text and JSON, such as `high`.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// The worst known consequence of a known bug. It is displayed as `high severity: Acknowledged messages can be lost.`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Harm {
    /// How bad the consequence is.
    pub severity: Severity,
    /// One sentence that says what an operator loses or suffers.
    pub sentence: &'static str,
}

impl Harm {
    pub(crate) const fn new(severity: Severity, sentence: &'static str) -> Self {
        Self { severity, sentence }
    }
}

impl fmt::Display for Harm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} severity: {}", self.severity, self.sentence)
    }
}

use std::fmt;

use crate::unsupported::Unsupported;
use crate::verdict::Verdict;

/// An error from building or checking an upgrade path. `Debug` prints the message, so that test failures are readable.
#[derive(Clone, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The path ran, and had a violation that the checker does not accept.
    // Test frameworks append a period or a parenthesis, which must not become a part of the command.
    #[error("{0}\n  {again}\n", again = .0.describe_repetition())]
    Failed(Box<Verdict>),
    /// Kafka's documentation does not support a step.
    #[error("step {step} is not supported: {reason}")]
    UnsupportedStep {
        /// The number of the step, from 1.
        step: usize,
        reason: Unsupported,
    },
    #[error("this cluster is not supported: {0}")]
    UnsupportedCluster(Unsupported),
    /// Every target release is older than every source release.
    #[error(
        "there is no upgrade between these releases; begin with the older one, because its paths include the rollbacks"
    )]
    NoUpgrade,
    /// The JVM driver of a real Kafka node failed, so the path has no verdict.
    #[error("the jars cannot be driven, so there is no verdict: {0}")]
    DriverFailed(String),
    /// A name, a level or a list is not valid. The text says which, and what to write instead.
    #[error("{0}")]
    InvalidArgument(String),
}

impl Error {
    pub(crate) fn invalid(message: impl fmt::Display) -> Self {
        Error::InvalidArgument(message.to_string())
    }
}

impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

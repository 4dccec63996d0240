//! The errors that a controller returns.

pub use crate::message::errors::ErrorCode;

/// An error code with an explanation.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct ApiError {
    pub error: ErrorCode,
    pub reason: String,
}

impl ApiError {
    /// Creates an error. The text of `reason` need not match Kafka's.
    pub fn new(error: ErrorCode, reason: impl Into<String>) -> Self {
        ApiError {
            error,
            reason: reason.into(),
        }
    }
}

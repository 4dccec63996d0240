//! The errors that a controller returns.

pub use crate::message::errors::ErrorCode;

/// An error code with an explanation.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct ApiError {
    pub error: ErrorCode,
    /// The explanation as text.
    pub reason: String,
}

impl ApiError {
    /// An error with an explanation in our own words.
    pub fn new(error: ErrorCode, reason: impl Into<String>) -> Self {
        ApiError {
            error,
            reason: reason.into(),
        }
    }
}

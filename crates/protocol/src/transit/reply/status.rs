//! Converts error codes and messages to [`ApiError`] and [`RequestError`].

use super::validation::{DecodeResult, unexpected};
use crate::api_error::{ApiError, ErrorCode};
use crate::controller::{ControllerResponse, RequestError};
use crate::message::Errors;
use crate::wire::DecodeError;

/// Why a wire response does not convert to a [`ControllerResponse`].
pub(super) enum Failure {
    /// The whole request has failed.
    Request(Status),
    /// The response contains a value that [`ControllerResponse`] cannot represent.
    Content(DecodeError),
}

impl From<DecodeError> for Failure {
    fn from(error: DecodeError) -> Self {
        Failure::Content(error)
    }
}

pub(super) type ResponseResult = Result<ControllerResponse, Failure>;

/// The fields `errorCode` and `errorMessage`.
#[derive(Clone)]
pub(super) struct Status {
    pub(super) code: Errors,
    message: Option<String>,
}

/// The [`Status`] of a wire struct with `error_code` and `error_message` fields.
macro_rules! status {
    ($data:expr) => {
        $crate::transit::reply::status::Status::new($data.error_code, $data.error_message.clone())
    };
}

pub(super) use status;

impl Status {
    pub(super) fn new(code: Errors, message: Option<String>) -> Self {
        Status { code, message }
    }

    /// Returns [`Failure::Request`] if this top-level status is an error.
    pub(super) fn check_top_level(self) -> Result<(), Failure> {
        match self.code {
            Errors::NONE => Ok(()),
            _ => Err(Failure::Request(self)),
        }
    }

    /// Converts the status of one item, such as a topic, to a result. The outer error means that [`ErrorCode`] lacks its code.
    pub(super) fn into_item_result(self) -> DecodeResult<Result<(), ApiError>> {
        match self.code {
            Errors::NONE => Ok(Ok(())),
            _ => self.api_error().map(Err),
        }
    }

    /// Converts to a request-level error. Uses [`RequestError::Refused`] if the specific variant needs fields that the wire lacks.
    pub(super) fn request_error(self) -> DecodeResult<RequestError> {
        Ok(match self.code {
            Errors::NOT_CONTROLLER => RequestError::NotController { active: None },
            Errors::REQUEST_TIMED_OUT => RequestError::TimedOut,
            Errors::UNKNOWN_SERVER_ERROR => RequestError::Unknown(self.reason()),
            Errors::INVALID_REGISTRATION => RequestError::InvalidRegistration {
                reason: self.reason(),
            },
            _ => RequestError::Refused(self.api_error()?),
        })
    }

    /// The error message, or the name of the code if the message is missing or empty.
    pub(super) fn reason(self) -> String {
        let message = self.message.filter(|text| !text.is_empty());
        message.unwrap_or_else(|| self.code.name().to_owned())
    }

    fn api_error(self) -> DecodeResult<ApiError> {
        let code = self.code;
        let reason = self.reason();
        match ErrorCode::ALL.iter().find(|known| known.code() == code.0) {
            Some(error) => Ok(ApiError::new(*error, reason)),
            None => Err(unexpected(
                "errorCode",
                "an error that the model has in this place",
                format_args!("{code} ({}): {reason}", code.0),
            )),
        }
    }
}

/// Detects a request-level error in a response without a top-level code, where Kafka repeats the code in every item.
/// `request_wide_code` is an API-specific code that also counts as request-level.
///
/// An `UNKNOWN_SERVER_ERROR` in every item is ambiguous. Treating it as request-level is the safe choice, because the
/// caller then assumes that the changes may have been applied.
pub(super) fn check_request_wide_error<'a>(
    items: impl IntoIterator<Item = &'a Status>,
    request_wide_code: Option<Errors>,
) -> Result<(), Failure> {
    let mut items = items.into_iter();
    let Some(first) = items.next() else {
        return Ok(());
    };
    let is_generic_error = matches!(
        first.code,
        Errors::NOT_CONTROLLER | Errors::REQUEST_TIMED_OUT | Errors::UNKNOWN_SERVER_ERROR
    );
    if (is_generic_error || request_wide_code == Some(first.code))
        && items.all(|item| item.code == first.code)
    {
        return Err(Failure::Request(first.clone()));
    }
    Ok(())
}

//! Errors for responses that are valid on the wire, but that the simulator's response types, such as `ControllerResponse`, cannot hold.

use std::collections::BTreeSet;
use std::fmt::Debug;

use crate::wire::DecodeError;

pub(super) type DecodeResult<T> = Result<T, DecodeError>;

/// Builds the error for an unexpected value. `field` is a path relative to the response.
pub(super) fn unexpected(field: &str, expected: &'static str, found: impl Debug) -> DecodeError {
    DecodeError::Content {
        field: field.to_owned(),
        expected,
        found: format!("{found:?}"),
    }
}

/// Requires the default value in a wire field that the conversion discards, so that no information is lost silently.
pub(super) fn require_default<T: Debug + Default + PartialEq>(
    field: &str,
    value: T,
) -> DecodeResult<()> {
    if value == T::default() {
        return Ok(());
    }
    Err(unexpected(field, "the default value", value))
}

/// Requires results for exactly the requested items. An item without a result would look like a success.
pub(super) fn require_same_keys<K: Debug + Ord>(
    request_keys: impl IntoIterator<Item = K>,
    response_keys: impl IntoIterator<Item = K>,
) -> DecodeResult<()> {
    let (request_keys, response_keys) = (
        BTreeSet::from_iter(request_keys),
        BTreeSet::from_iter(response_keys),
    );
    if let Some(missing) = request_keys.difference(&response_keys).next() {
        return Err(DecodeError::Content {
            field: "results".to_owned(),
            expected: "a result for each part of the request",
            found: format!("none for {missing:?}"),
        });
    }
    match response_keys.difference(&request_keys).next() {
        Some(extra) => Err(unexpected("results", "only parts of the request", extra)),
        None => Ok(()),
    }
}

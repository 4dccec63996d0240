//! Errors for responses that are valid on the wire, but that the typed values cannot represent.

use std::collections::BTreeSet;
use std::fmt::Debug;

use crate::wire::DecodeError;

pub(super) type DecodeResult<T> = Result<T, DecodeError>;

/// `field` is the path inside the response. The name of the response is added later.
pub(super) fn unexpected(field: &str, expected: &'static str, found: impl Debug) -> DecodeError {
    DecodeError::Content {
        field: field.to_owned(),
        expected,
        found: format!("{found:?}"),
    }
}

/// Requires the default value in a field that the typed value drops.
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
    requested: impl IntoIterator<Item = K>,
    answered: impl IntoIterator<Item = K>,
) -> DecodeResult<()> {
    let (requested, answered) = (
        BTreeSet::from_iter(requested),
        BTreeSet::from_iter(answered),
    );
    if let Some(missing) = requested.difference(&answered).next() {
        return Err(DecodeError::Content {
            field: "results".to_owned(),
            expected: "a result for each part of the request",
            found: format!("none for {missing:?}"),
        });
    }
    match answered.difference(&requested).next() {
        Some(other) => Err(unexpected("results", "only parts of the request", other)),
        None => Ok(()),
    }
}

//! The faults for responses that are valid, but that the typed values cannot express.

use std::collections::BTreeSet;
use std::fmt::Debug;

use crate::wire::DecodeError;

pub(super) type Read<T> = Result<T, DecodeError>;

/// `field` is the path inside the response. The name of the response is added later.
pub(super) fn unexpected(field: &str, expected: &'static str, found: impl Debug) -> DecodeError {
    DecodeError::Content {
        field: field.to_owned(),
        expected,
        found: format!("{found:?}"),
    }
}

/// Checks a field that has no place in the typed value, so that only its default can be left out.
pub(super) fn unused<T: Debug + Default + PartialEq>(field: &str, value: T) -> Read<()> {
    if value == T::default() {
        return Ok(());
    }
    Err(unexpected(field, "the default value", value))
}

/// Checks that the results are about exactly the parts of the request. A part without a result would look like a success.
pub(super) fn same_parts<K: Debug + Ord>(
    requested: impl IntoIterator<Item = K>,
    answered: impl IntoIterator<Item = K>,
) -> Read<()> {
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

//! Compares two JSON values. An [`Equivalence`] defines which values count as equal.

use std::fmt;

use serde_json::{Map, Value};

pub trait Equivalence {
    /// Returns whether two values are equal, or `None` to compare them element by element.
    fn compare_whole(&self, path: &str, expected: &Value, actual: &Value) -> Option<bool>;

    fn is_compared(&self, path: &str, expected: &Map<String, Value>, field: &str) -> bool;

    /// Returns the sort key function for a list that is a set, or `None` if the list's order matters.
    fn sort_key_fn(&self, path: &str, expected: &[Value]) -> Option<fn(&Value) -> String>;

    /// Whether an expected field with this value may be missing from the actual object.
    fn may_be_missing(&self, expected: &Value) -> bool;

    /// Whether the actual object may have an unexpected field with this value.
    fn may_be_added(&self, actual: &Value) -> bool;
}

/// The first difference between two values.
#[derive(Clone, Debug, PartialEq)]
pub struct Mismatch {
    /// Path of the difference, such as `.field[3].field`.
    pub path: String,
    /// The expected value; null if there is none.
    pub expected: Value,
    /// The actual value; null if there is none.
    pub actual: Value,
}

impl fmt::Display for Mismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}: expected {}, got {}",
            self.path, self.expected, self.actual
        )
    }
}

/// The first difference between two values below `path`.
pub fn first_mismatch(
    equivalence: &impl Equivalence,
    path: &str,
    expected: &Value,
    actual: &Value,
) -> Option<Mismatch> {
    let mismatch = || Mismatch {
        path: path.to_owned(),
        expected: expected.clone(),
        actual: actual.clone(),
    };
    if let Some(is_equal) = equivalence.compare_whole(path, expected, actual) {
        return (!is_equal).then(mismatch);
    }
    match (expected, actual) {
        (Value::Object(expected), Value::Object(actual)) => {
            field_mismatch(equivalence, path, expected, actual)
        }
        (Value::Array(expected), Value::Array(actual)) if expected.len() == actual.len() => {
            let sort_key = equivalence.sort_key_fn(path, expected);
            let (expected, actual) = (sorted(expected, sort_key), sorted(actual, sort_key));
            let mut pairs = expected.into_iter().zip(actual).enumerate();
            pairs.find_map(|(index, (expected, actual))| {
                first_mismatch(equivalence, &format!("{path}[{index}]"), expected, actual)
            })
        }
        _ => (expected != actual).then(mismatch),
    }
}

fn field_mismatch(
    equivalence: &impl Equivalence,
    path: &str,
    expected: &Map<String, Value>,
    actual: &Map<String, Value>,
) -> Option<Mismatch> {
    let field_path = |field: &str| format!("{path}.{field}");
    let mismatch_at = |field: &str, expected: &Value, actual: &Value| Mismatch {
        path: field_path(field),
        expected: expected.clone(),
        actual: actual.clone(),
    };
    let mut fields = expected
        .iter()
        .filter(|(field, _)| equivalence.is_compared(path, expected, field));
    let mismatch = fields.find_map(|(field, value)| match actual.get(field) {
        Some(actual_value) => first_mismatch(equivalence, &field_path(field), value, actual_value),
        None if equivalence.may_be_missing(value) => None,
        None => Some(mismatch_at(field, value, &Value::Null)),
    });
    mismatch.or_else(|| {
        let mut added = actual.iter().filter(|(field, _)| {
            !expected.contains_key(*field) && equivalence.is_compared(path, expected, field)
        });
        let (field, actual_value) =
            added.find(|(_, actual_value)| !equivalence.may_be_added(actual_value))?;
        Some(mismatch_at(field, &Value::Null, actual_value))
    })
}

fn sorted(items: &[Value], sort_key: Option<fn(&Value) -> String>) -> Vec<&Value> {
    let mut items: Vec<&Value> = items.iter().collect();
    if let Some(key) = sort_key {
        items.sort_by_key(|item| key(item));
    }
    items
}

/// Fields of records that depend on time or on random numbers, so a recording cannot predict them.
pub const RANDOM_FIELDS: [&str; 1] = ["lastContainedLogTimestamp"];

/// Whether the items are the features or voters of a record. These are sets, so their order does not matter.
pub fn is_unordered(items: &[Value]) -> bool {
    items.iter().all(|item| {
        ["minSupportedVersion", "maxSupportedVersion", "voterId"]
            .iter()
            .any(|name| item.get(name).is_some())
    })
}

pub fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.is_empty(),
        _ => false,
    }
}

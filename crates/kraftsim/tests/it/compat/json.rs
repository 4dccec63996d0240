//! Checks JSON output for compatibility: a document may gain keys, but must keep the old keys and their types.

use std::collections::BTreeMap;
use std::mem::discriminant;

use serde_json::{Deserializer, Value, json};

/// The values at each path, such as `phases.*.leader`. Arrays and objects are stored as `[]` and `{}`.
pub(crate) type ValuesByPath = BTreeMap<String, Vec<Value>>;

pub(crate) fn flatten(text: &str) -> ValuesByPath {
    let mut paths = ValuesByPath::new();
    for document in Deserializer::from_str(text).into_iter() {
        add_value(&mut paths, "", document.unwrap());
    }
    paths
}

fn add_value(paths: &mut ValuesByPath, path: &str, value: Value) {
    let mut add_child = |key: &str, value| {
        // Keys such as node ids and file names are not part of the schema, so they become `*`.
        let is_field = key.starts_with(char::is_alphabetic)
            && key.chars().all(|c| c.is_alphanumeric() || c == '_');
        let path = format!("{path}.{}", if is_field { key } else { "*" });
        add_value(paths, path.trim_start_matches('.'), value);
    };
    let leaf = match value {
        Value::Array(items) => {
            for item in items {
                add_child("*", item);
            }
            json!([])
        }
        Value::Object(entries) => {
            for (key, value) in entries {
                add_child(&key, value);
            }
            json!({})
        }
        scalar => scalar,
    };
    paths.entry(path.to_owned()).or_default().push(leaf);
}

/// Returns the paths in `old` that `new` lacks, or where `new` has no value of a type that `old` had.
pub(crate) fn missing_paths(old: &ValuesByPath, new: &ValuesByPath) -> Vec<String> {
    let has_type = |values: &[Value], old: &Value| {
        old.is_null()
            || values
                .iter()
                .any(|new| discriminant(new) == discriminant(old))
    };
    let broken_paths = old.iter().filter(|(path, old)| {
        !new.get(*path)
            .is_some_and(|new| old.iter().all(|old| has_type(new, old)))
    });
    broken_paths.map(|(path, _)| path.clone()).collect()
}

#[test]
fn keys_may_be_added_but_not_removed_or_retyped() {
    let compare = |new| missing_paths(&flatten(r#"{"a": [{"b": 1, "c": null}]}"#), &flatten(new));
    assert_eq!(compare(r#"{"a": [{"b": 2, "c": "x", "d": 3}]}"#), [""; 0]);
    assert_eq!(compare(r#"{"a": [{"b": 1}]}"#), ["a.*.c"]);
    assert_eq!(compare(r#"{"a": [{"b": "1", "c": null}]}"#), ["a.*.b"]);
}

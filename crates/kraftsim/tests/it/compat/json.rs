//! JSON documents may gain keys, but keep the old ones with their types.

use std::collections::BTreeMap;
use std::mem::discriminant;

use serde_json::{Deserializer, Value, json};

/// The values at each path, such as `phases.*.leader`. Arrays and objects are listed empty.
pub(crate) type Paths = BTreeMap<String, Vec<Value>>;

/// The paths of all documents in a text.
pub(crate) fn flatten(text: &str) -> Paths {
    let mut paths = Paths::new();
    for document in Deserializer::from_str(text).into_iter() {
        add(&mut paths, "", document.unwrap());
    }
    paths
}

fn add(paths: &mut Paths, path: &str, value: Value) {
    let mut child = |key: &str, value| {
        // Node ids and file names are data.
        let is_name = key.starts_with(char::is_alphabetic)
            && key
                .chars()
                .all(|letter| letter.is_alphanumeric() || letter == '_');
        let path = format!("{path}.{}", if is_name { key } else { "*" });
        add(paths, path.trim_start_matches('.'), value);
    };
    let leaf = match value {
        Value::Array(items) => {
            for item in items {
                child("*", item);
            }
            json!([])
        }
        Value::Object(entries) => {
            for (key, value) in entries {
                child(&key, value);
            }
            json!({})
        }
        scalar => scalar,
    };
    paths.entry(path.to_owned()).or_default().push(leaf);
}

/// The old paths that are gone, or no longer have one of their types.
pub(crate) fn missing(old: &Paths, new: &Paths) -> Vec<String> {
    let has_type = |values: &[Value], old: &Value| {
        old.is_null()
            || values
                .iter()
                .any(|new| discriminant(new) == discriminant(old))
    };
    let gone = old.iter().filter(|(path, old)| {
        !new.get(*path)
            .is_some_and(|new| old.iter().all(|old| has_type(new, old)))
    });
    gone.map(|(path, _)| path.clone()).collect()
}

#[test]
fn keys_may_be_added_but_not_removed_or_retyped() {
    let against = |new| missing(&flatten(r#"{"a": [{"b": 1, "c": null}]}"#), &flatten(new));
    assert_eq!(against(r#"{"a": [{"b": 2, "c": "x", "d": 3}]}"#), [""; 0]);
    assert_eq!(against(r#"{"a": [{"b": 1}]}"#), ["a.*.c"]);
    assert_eq!(against(r#"{"a": [{"b": "1", "c": null}]}"#), ["a.*.b"]);
}

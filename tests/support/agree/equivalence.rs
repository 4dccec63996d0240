//! Compares JSON from kraftsim with JSON recorded from real Kafka, in which placeholders such as `<dir-1>` replace random values.

use serde_json::{Map, Value};

use super::placeholder;
use crate::recorded::json_diff::{Equivalence, RANDOM_FIELDS, is_empty, is_unordered};
use crate::recorded::unquoted;

/// A recorded placeholder matches any value, and a recorded number its text. kraftsim may omit empty fields and add default ones.
#[derive(Clone, Copy, Debug)]
pub(super) struct CaseEquivalence;

impl Equivalence for CaseEquivalence {
    fn compare_whole(&self, _: &str, expected: &Value, actual: &Value) -> Option<bool> {
        match expected {
            // Any value matches, but there must be one.
            Value::String(text) if placeholder::has_placeholder(text) => {
                Some(!(actual.is_null() || actual == ""))
            }
            Value::Number(number) => Some(unquoted(actual) == number.to_string()),
            _ => None,
        }
    }

    fn is_compared(&self, _: &str, expected: &Map<String, Value>, field: &str) -> bool {
        !RANDOM_FIELDS.contains(&field) || expected.contains_key(field)
    }

    fn sort_key_fn(&self, _: &str, expected: &[Value]) -> Option<fn(&Value) -> String> {
        is_unordered(expected).then_some(|item| {
            let text = |name| item.get(name).map_or_default(unquoted);
            format!("{} {}", text("voterId"), text("name"))
        })
    }

    fn may_be_missing(&self, expected: &Value) -> bool {
        is_empty(expected)
    }

    fn may_be_added(&self, actual: &Value) -> bool {
        is_empty(actual) || *actual == 0 || *actual == -1 || *actual == false
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::recorded::json_diff::first_mismatch;

    fn is_equivalent(expected: &Value, actual: &Value) -> bool {
        first_mismatch(&CaseEquivalence, "", expected, actual).is_none()
    }

    #[test]
    fn placeholders_need_some_value() {
        assert!(is_equivalent(&json!("<dir-1>"), &json!("x")));
        assert!(!is_equivalent(&json!("<dir-1>"), &json!("")));
        assert!(!is_equivalent(&json!("<dir-1>"), &Value::Null));
    }

    #[test]
    fn numbers_may_be_text_but_not_booleans() {
        assert!(is_equivalent(&json!(12), &json!("12")));
        assert!(!is_equivalent(&json!(1), &json!(true)));
        assert!(!is_equivalent(&json!(12), &json!(13)));
        assert!(!is_equivalent(&json!(true), &json!(1)));
        assert!(!is_equivalent(&json!("12"), &json!(12)));
    }

    #[test]
    fn only_defaults_may_be_added_and_only_empty_values_omitted() {
        assert!(is_equivalent(
            &json!({"a": 1}),
            &json!({"a": 1, "b": -1, "c": [], "d": null, "e": false})
        ));
        assert!(!is_equivalent(&json!({"a": 1}), &json!({"a": 1, "b": 2})));
        assert!(is_equivalent(&json!({"a": 1, "b": []}), &json!({"a": 1})));
        assert!(!is_equivalent(&json!({"a": 1, "b": 0}), &json!({"a": 1})));
    }

    #[test]
    fn voters_and_features_are_sets_other_lists_are_not() {
        let (first, second) = (
            json!([{"voterId": 1}, {"voterId": 2}]),
            json!([{"voterId": 2}, {"voterId": 1}]),
        );
        assert!(is_equivalent(&first, &second));
        assert!(!is_equivalent(
            &json!([{"x": 1}, {"x": 2}]),
            &json!([{"x": 2}, {"x": 1}])
        ));
        assert!(!is_equivalent(&first, &json!([{"voterId": 1}])));
    }
}

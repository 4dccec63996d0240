//! Compares the responses of kraftsim and of real Kafka to the same commands.

use std::fmt;

use serde_json::{Map, Value};

use super::kafka::reports_infinite_loop;
use crate::recorded::json_diff::{Equivalence, Mismatch, first_mismatch};

/// The first difference between two lists of responses.
#[derive(Clone, Debug, PartialEq)]
pub struct Difference {
    /// Index of the command, counted from 0.
    pub index: usize,
    /// The path in the response, with Kafka's value as `expected` and kraftsim's as `actual`.
    pub mismatch: Mismatch,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (number, mismatch) = (self.index + 1, &self.mismatch);
        write!(
            f,
            "command {number}, at {}:\n  kafka {}\n  ours  {}",
            mismatch.path, mismatch.expected, mismatch.actual
        )
    }
}

/// Compares the responses pairwise, and returns the first difference, or `None` if the lists are equivalent.
pub fn first_difference(kafka: &[Value], simulated: &[Value]) -> Option<Difference> {
    let mut pairs = kafka.iter().zip(simulated).enumerate();
    let difference = pairs.find_map(|(index, (kafka, simulated))| {
        // If a command loops forever on both sides, the responses hold only an error, so there is nothing to compare.
        if reports_infinite_loop(kafka) && reports_infinite_loop(simulated) {
            return None;
        }
        let mismatch = first_mismatch(&ResponseEquivalence, "", kafka, simulated)?;
        Some(Difference { index, mismatch })
    });
    difference.or_else(|| {
        (kafka.len() != simulated.len()).then(|| Difference {
            index: kafka.len().min(simulated.len()),
            mismatch: Mismatch {
                path: "the number of answers".to_owned(),
                expected: kafka.len().into(),
                actual: simulated.len().into(),
            },
        })
    })
}

/// Error messages and version strings (`kafka` is the Kafka version).
const IGNORED_FIELDS: [&str; 3] = ["errorMessage", "kafka", "clientSoftwareVersion"];

/// Compares responses of `kraftsim drive` with those of the driver of real Kafka classes. The message of an error or of a
/// call to the fault handler is ignored: only the error class, or whether the fault is fatal, is compared.
struct ResponseEquivalence;

impl Equivalence for ResponseEquivalence {
    fn compare_whole(&self, path: &str, kafka: &Value, simulated: &Value) -> Option<bool> {
        let (kafka, simulated) = (kafka.as_str()?, simulated.as_str()?);
        let prefix_before =
            |end: char, text: &str| text.split(end).next().unwrap_or_default().to_owned();
        let is_nested_error = path.rsplit('.').next() == Some("error");
        if path == ".error" {
            return Some(prefix_before(':', kafka) == prefix_before(':', simulated));
        }
        if is_nested_error {
            // A nested error is compared only if both texts begin with an exception class name.
            let (kafka, simulated) = (prefix_before(':', kafka), prefix_before(':', simulated));
            let are_classes =
                kafka.starts_with("org.apache.kafka.common.errors.") && simulated.contains('.');
            return Some(!are_classes || kafka == simulated);
        }
        kafka
            .starts_with("ApiError(")
            .then(|| prefix_before(',', kafka) == prefix_before(',', simulated))
    }

    fn is_compared(&self, path: &str, kafka: &Map<String, Value>, field: &str) -> bool {
        if kafka.get("call").is_some_and(|call| call == "fault") {
            return field == "call" || field == "fatal";
        }
        if path.is_empty() && kafka.get("ok") == Some(&Value::Bool(false)) {
            // After a failed command, `op` (an operation id) and `created` come from the driver, not from Kafka's classes.
            return !matches!(field, "op" | "created");
        }
        !IGNORED_FIELDS.contains(&field)
    }

    fn sort_key_fn(&self, path: &str, _: &[Value]) -> Option<fn(&Value) -> String> {
        let is_unordered = path.ends_with("grantingVoters") || path.ends_with("observers");
        is_unordered.then_some(ToString::to_string as fn(&Value) -> String)
    }

    fn may_be_missing(&self, kafka: &Value) -> bool {
        kafka.is_null()
    }

    fn may_be_added(&self, simulated: &Value) -> bool {
        simulated.is_null()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn mismatch_path(kafka: Value, simulated: Value) -> Option<String> {
        first_difference(&[kafka], &[simulated]).map(|difference| difference.mismatch.path)
    }

    #[test]
    fn only_relevant_fields_are_compared() {
        let epochs = |epoch: i32| json!({ "ok": true, "nodes": [{ "epoch": epoch }] });
        assert_eq!(mismatch_path(epochs(1), epochs(1)), None);
        assert_eq!(
            mismatch_path(epochs(1), epochs(2)).unwrap(),
            ".nodes[0].epoch"
        );
        let voters = |voters: &[i32]| json!({ "ok": true, "grantingVoters": voters });
        assert_eq!(mismatch_path(voters(&[1, 2]), voters(&[2, 1])), None);
        assert!(mismatch_path(voters(&[1, 2]), voters(&[1, 3])).is_some());
        let failed = |error: &str| json!({ "ok": false, "error": error });
        assert_eq!(
            mismatch_path(failed("a.B: in Kafka's words"), failed("a.B: in ours")),
            None
        );
        assert!(mismatch_path(failed("a.B: no"), failed("a.C: no")).is_some());
        assert!(mismatch_path(failed("no"), json!({ "ok": true })).is_some());
        let op = |class: &str| json!({ "ok": true, "ops": [{ "error": format!("org.apache.kafka.common.errors.{class}: x") }] });
        assert!(mismatch_path(op("TimeoutException"), op("NotControllerException")).is_some());
        assert!(first_difference(&[json!({})], &[]).is_some());
    }
}

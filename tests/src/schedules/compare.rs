//! Compares the answers of both sides.

use std::fmt;

use serde_json::{Map, Value};

use super::kafka::is_endless;
use crate::recorded::same::{Equivalence, Mismatch, first_mismatch};

/// The first difference between two lists of answers.
#[derive(Clone, Debug, PartialEq)]
pub struct Difference {
    /// Index of the command, counted from 0.
    pub index: usize,
    /// The position in the answer, and the values of Kafka and of kraftsim.
    pub mismatch: Mismatch,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Mismatch {
            path,
            expected,
            got,
        } = &self.mismatch;
        let number = self.index + 1;
        write!(
            f,
            "command {number}, at {path}:\n  kafka {expected}\n  ours  {got}"
        )
    }
}

/// Compares the answers one by one.
pub fn first_difference(kafka: &[Value], ours: &[Value]) -> Option<Difference> {
    let mut pairs = kafka.iter().zip(ours).enumerate();
    let found = pairs.find_map(|(index, (kafka, ours))| {
        // If a command never ends, the answer of the watchdog has no other fields.
        if is_endless(kafka) && is_endless(ours) {
            return None;
        }
        let mismatch = first_mismatch(&ResponseEquivalence, "", kafka, ours)?;
        Some(Difference { index, mismatch })
    });
    found.or_else(|| {
        (kafka.len() != ours.len()).then(|| Difference {
            index: kafka.len().min(ours.len()),
            mismatch: Mismatch {
                path: "the number of answers".to_owned(),
                expected: kafka.len().into(),
                got: ours.len().into(),
            },
        })
    })
}

/// Texts of Kafka, and values that the driver writes into messages but no node reads.
const UNCOMPARED: [&str; 3] = ["errorMessage", "kafka", "clientSoftwareVersion"];

/// Compares answers of `kraftsim drive` with those of the driver of real Kafka classes. For errors and faults, only
/// the kind is compared, not the text.
struct ResponseEquivalence;

impl Equivalence for ResponseEquivalence {
    fn compare_whole(&self, path: &str, kafka: &Value, ours: &Value) -> Option<bool> {
        let (kafka, ours) = (kafka.as_str()?, ours.as_str()?);
        let until = |end: char, text: &str| text.split(end).next().unwrap_or_default().to_owned();
        let is_error = path.rsplit('.').next() == Some("error");
        if path == ".error" {
            return Some(until(':', kafka) == until(':', ours));
        }
        if is_error {
            // Errors inside an answer are compared if both begin with the name of a class.
            let (kafka, ours) = (until(':', kafka), until(':', ours));
            let are_classes =
                kafka.starts_with("org.apache.kafka.common.errors.") && ours.contains('.');
            return Some(!are_classes || kafka == ours);
        }
        kafka
            .starts_with("ApiError(")
            .then(|| until(',', kafka) == until(',', ours))
    }

    fn is_compared(&self, path: &str, kafka: &Map<String, Value>, field: &str) -> bool {
        if kafka.get("call").is_some_and(|call| call == "fault") {
            return field == "call" || field == "fatal";
        }
        if path.is_empty() && kafka.get("ok") == Some(&Value::Bool(false)) {
            // After a failed command, these remaining fields depend only on the driver.
            return !matches!(field, "op" | "created");
        }
        !UNCOMPARED.contains(&field)
    }

    fn sort_keys(&self, path: &str, _: &[Value]) -> Option<fn(&Value) -> String> {
        let is_set = path.ends_with("grantingVoters") || path.ends_with("observers");
        is_set.then_some(ToString::to_string as fn(&Value) -> String)
    }

    fn may_be_missing(&self, kafka: &Value) -> bool {
        kafka.is_null()
    }

    fn may_be_added(&self, ours: &Value) -> bool {
        ours.is_null()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn differ(kafka: Value, ours: Value) -> Option<String> {
        first_difference(&[kafka], &[ours]).map(|found| found.mismatch.path)
    }

    #[test]
    fn only_relevant_fields_are_compared() {
        let epochs = |epoch: i32| json!({ "ok": true, "nodes": [{ "epoch": epoch }] });
        assert_eq!(differ(epochs(1), epochs(1)), None);
        assert_eq!(differ(epochs(1), epochs(2)).unwrap(), ".nodes[0].epoch");
        let voters = |voters: &[i32]| json!({ "ok": true, "grantingVoters": voters });
        assert_eq!(differ(voters(&[1, 2]), voters(&[2, 1])), None);
        assert!(differ(voters(&[1, 2]), voters(&[1, 3])).is_some());
        let failed = |error: &str| json!({ "ok": false, "error": error });
        assert_eq!(
            differ(failed("a.B: in Kafka's words"), failed("a.B: in ours")),
            None
        );
        assert!(differ(failed("a.B: no"), failed("a.C: no")).is_some());
        assert!(differ(failed("no"), json!({ "ok": true })).is_some());
        let op = |class: &str| json!({ "ok": true, "ops": [{ "error": format!("org.apache.kafka.common.errors.{class}: x") }] });
        assert!(differ(op("TimeoutException"), op("NotControllerException")).is_some());
        assert!(first_difference(&[json!({})], &[]).is_some());
    }
}

//! Reads records of any type from JSON, like Kafka's own converters.

use files::recorded;
use files::recorded::{EncodeError, ExpectedType};
use records::metadata::{NoOpRecord, RecordKind, VersionedRecord, valid_versions};
use releases::Rules;
use serde_json::Value;

use super::fields::Fields;
use super::limits;
use crate::drive::exception::Exception;

/// Parses a command's `records` list, and appends as many no-op records as its `noops` field specifies.
pub(super) fn parse(fields: &Fields<'_>, rules: &Rules) -> Result<Vec<VersionedRecord>, Exception> {
    let values = fields.list("records", "records", Some)?.unwrap_or_default();
    let records = values.into_iter().map(|value| read_record(value, rules));
    let mut records = records.collect::<Result<Vec<_>, _>>()?;
    let noops = fields.integer("noops")?.unwrap_or(0);
    if noops > limits::MAX_RECORDS {
        let max = limits::MAX_RECORDS;
        return Err(Exception::malformed(format!(
            "{noops} records: `drive` takes at most {max} in a command"
        )));
    }
    records.extend((0..noops).map(|_| VersionedRecord::new(0, NoOpRecord::default())));
    Ok(records)
}

fn read_record(value: &Value, rules: &Rules) -> Result<VersionedRecord, Exception> {
    let fields = Fields::from_object("a record", value)?;
    let name = fields.required("type", Fields::text)?;
    let (_, data) = (fields.number::<i16>("version")?, fields.get("data"));
    fields.check_no_unknown()?;
    let kind = RecordKind::ALL.iter().find(|kind| kind.type_name() == name);
    // The version is not checked, because a version above the newest one is read like the newest one.
    let is_known = kind.is_some_and(|kind| valid_versions(rules.features.line, *kind).is_some());
    if !is_known {
        return Err(Exception::illegal_argument(format!(
            "no record type {name}"
        )));
    }
    if data.is_none() {
        return Err(Exception::NullPointer("data"));
    }
    let bytes = recorded::record(value).map_err(|error| to_exception(&error))?;
    VersionedRecord::decode_without_string_limit(&bytes).map_err(Exception::runtime)
}

/// Maps an encoding error to the exception that Kafka's JSON converters throw.
fn to_exception(error: &EncodeError) -> Exception {
    let text = error.to_string();
    match error {
        EncodeError::UnknownType(_) => Exception::illegal_argument(text),
        EncodeError::Missing { .. } => Exception::runtime(text),
        EncodeError::Value { expected, .. } => match expected {
            ExpectedType::WholeNumber | ExpectedType::FloatingPointNumber => {
                Exception::number_format(&text)
            }
            ExpectedType::Base64 => Exception::new("java.io.UncheckedIOException", text),
            ExpectedType::Id => Exception::illegal_argument(text),
            _ => Exception::runtime(text),
        },
    }
}

#[cfg(test)]
mod tests {
    use files::json::{Secrets, record as as_json};
    use releases::Release;
    use serde_json::json;

    use super::*;

    fn rules() -> Rules {
        "4.4.0".parse::<Release>().unwrap().rules()
    }

    #[test]
    fn every_record_round_trips_through_json() {
        let rules = rules();
        for kind in RecordKind::ALL {
            let Some((lowest, highest)) = valid_versions(rules.features.line, *kind) else {
                continue;
            };
            for version in lowest..=highest {
                let record = VersionedRecord::new(version, kind.default_record());
                let value = as_json(&record, Secrets::Shown);
                assert_eq!(read_record(&value, &rules), Ok(record), "{value}");
            }
        }
    }

    #[test]
    fn tagged_fields_arrays_and_nulls_are_read_from_json() {
        let topic = "AAAAAAAAAAAAAAAAAAAAFA";
        let value = json!({ "type": "PARTITION_CHANGE_RECORD", "version": 2, "data": {
            "partitionId": 3, "topicId": topic, "isr": [1, 2], "leader": -1, "removingReplicas": null,
            "leaderRecoveryState": 200, "directories": [topic], "lastKnownElr": [7],
        } });
        let record = read_record(&value, &rules()).unwrap();
        let object = as_json(&record, Secrets::Shown);
        assert_eq!(object["data"]["isr"], json!([1, 2]));
        assert_eq!(object["data"]["leaderRecoveryState"], 72);
        assert_eq!(object["data"]["directories"], json!([topic]));
        assert_eq!(object["data"].get("removingReplicas"), None);
    }

    #[test]
    fn an_invalid_record_is_refused_with_the_exception_class_of_kafka() {
        let assert_throws = |value: Value, class: &str| {
            let error = read_record(&value, &rules()).unwrap_err().to_string();
            assert!(error.starts_with(&format!("java.lang.{class}:")), "{error}");
        };
        let feature = |data: Value| json!({ "type": "FEATURE_LEVEL_RECORD", "data": data });
        let unknown_type = json!({ "type": "NO_RECORD", "data": {} });
        assert_throws(unknown_type, "IllegalArgumentException");
        assert_throws(feature(json!({ "name": "a" })), "RuntimeException");
        let bad_level = feature(json!({ "name": "a", "featureLevel": "x" }));
        assert_throws(bad_level, "NumberFormatException");
        let future_version = json!({ "type": "NO_OP_RECORD", "version": 7, "data": {} });
        assert!(read_record(&future_version, &rules()).is_ok());
    }
}

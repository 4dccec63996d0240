//! Extracts metadata records from the `result.json` recording of a real Kafka cluster, for scenarios to write through a controller.
//! A path inside the recording is the number of a recorded action, and optionally a range of offsets (inclusive): `12` or `12/43-49`.
//! `12/truncated/15-16` selects batches that were later truncated. Control batches and controller registrations are left out,
//! because every controller writes them itself.

mod encode;

use std::ops::RangeInclusive;

use bytes::Bytes;
pub use encode::{EncodeError, ExpectedType, message, record};
use engine::playback::Files;
use serde_json::Value;

const CONTROLLER_REGISTRATION_TYPE: &str = "REGISTER_CONTROLLER_RECORD";

/// The batches for a path in a `result.json`. Each batch is returned as a file that is named after its offset and contains the
/// encoded records, each prefixed with its length as a big-endian `u32`.
pub fn batches(document: &Value, path: &str) -> Result<Files, String> {
    let (number, list_key, range) =
        parse_path(path).ok_or_else(|| format!("`{path}` names no batches"))?;
    let mut actions = document["actions"].as_array().into_iter().flatten();
    let action = actions
        .find(|action| action["n"] == number)
        .ok_or_else(|| format!("there is no action {number}"))?;
    let mut files = Files::new();
    for batch in action[list_key].as_array().into_iter().flatten() {
        let offset = batch["offset"].as_i64().unwrap_or(-1);
        if batch["control"] == true || !range.contains(&offset) {
            continue;
        }
        let mut bytes = Vec::new();
        let records = batch["records"].as_array().into_iter().flatten();
        for template in records.filter(|record| record["type"] != CONTROLLER_REGISTRATION_TYPE) {
            let resolved_json = resolve_placeholders(template, &document["volatile"]);
            let frame =
                record(&resolved_json).map_err(|error| format!("offset {offset}: {error}"))?;
            let length = u32::try_from(frame.len()).map_err(|error| error.to_string())?;
            bytes.extend(length.to_be_bytes());
            bytes.extend(frame);
        }
        if !bytes.is_empty() {
            files.push((format!("{offset:020}"), Bytes::from(bytes)));
        }
    }
    if files.is_empty() {
        return Err(format!("`{path}` selects no records that can be written"));
    }
    Ok(files)
}

/// Returns the number of the action, the key of its list of batches, and the range of offsets.
fn parse_path(path: &str) -> Option<(u64, &str, RangeInclusive<i64>)> {
    let mut parts = path.split('/').peekable();
    let action = parts.next()?.parse().ok()?;
    let list_key = parts.next_if_eq(&"truncated").unwrap_or("records");
    let range = match parts.next() {
        None => i64::MIN..=i64::MAX,
        Some(range) => {
            let (from, to) = range.split_once('-').unwrap_or((range, range));
            from.parse().ok()?..=to.parse().ok()?
        }
    };
    parts.next().is_none().then_some((action, list_key, range))
}

/// The value of the `<time>` placeholder: 2100-01-01 in Unix milliseconds, so that nothing expires during a run.
const FAR_FUTURE_MS: i64 = 4_102_444_800_000;

/// Replaces placeholders such as `<topic-a>`. `volatile` is the recording's table of run-specific ids and ports.
pub fn resolve_placeholders(value: &Value, volatile: &Value) -> Value {
    match value {
        Value::String(text) if text == "<time>" => FAR_FUTURE_MS.into(),
        Value::String(text) => match &volatile["ports"][text] {
            Value::Null => Value::String(replace_ids(text, &volatile["ids"])),
            port => port.clone(),
        },
        Value::Array(items) => items
            .iter()
            .map(|item| resolve_placeholders(item, volatile))
            .collect(),
        Value::Object(fields) => fields
            .iter()
            .map(|(name, value)| (name.clone(), resolve_placeholders(value, volatile)))
            .collect(),
        other => other.clone(),
    }
}

fn replace_ids(text: &str, ids: &Value) -> String {
    if !text.contains('<') {
        return text.to_owned();
    }
    let placeholders = ids.as_object().into_iter().flatten();
    placeholders.fold(text.to_owned(), |text, (name, id)| {
        text.replace(name, id.as_str().unwrap_or_default())
    })
}

#[cfg(test)]
mod tests {
    use records::metadata::{MetadataRecord, VersionedRecord};
    use serde_json::json;

    use super::batches;

    #[test]
    fn control_batches_and_registrations_are_skipped() {
        let config = |name: &str| {
            json!({"type": "CONFIG_RECORD", "version": 0,
                "data": {"resourceType": 16, "resourceName": name, "name": "k", "value": "v"}})
        };
        let registration = json!({"type": "REGISTER_CONTROLLER_RECORD", "version": 0, "data": {}});
        let document = json!({
            "volatile": {"ids": {"<topic-a>": "the-id"}, "ports": {}},
            "actions": [{"n": 3, "records": [
                {"offset": 4, "control": true, "records": [{"type": "LeaderChange"}]},
                {"offset": 5, "control": false, "records": [config("<topic-a>"), registration.clone()]},
                {"offset": 7, "control": false, "records": [registration]},
                {"offset": 8, "control": false, "records": [config("b")]},
            ]}],
        });
        let files = batches(&document, "3").unwrap();
        let names: Vec<&str> = files.iter().map(|(name, _)| name.as_str()).collect();
        assert_eq!(names, ["00000000000000000005", "00000000000000000008"]);
        let MetadataRecord::Config(first) =
            VersionedRecord::decode(&files[0].1[4..]).unwrap().record
        else {
            panic!("a config record");
        };
        assert_eq!(first.resource_name, "the-id");
        assert_eq!(batches(&document, "3/8-9").unwrap().len(), 1);
        assert!(batches(&document, "3/truncated").is_err());
        assert!(batches(&document, "4").is_err());
        assert!(batches(&document, "3/x").is_err());
    }
}

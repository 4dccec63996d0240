//! Converts values to JSON with Kafka's own names.
//!
//! A batch is `{"offset","epoch","control","size","records"}`. A record is `{"type","version","data"}`, with the type
//! and field names of Kafka's own JSON converters. If a record cannot be read, its type is `UNREADABLE` and its data
//! contain the reason, so that one bad record does not hide the others.

mod fields;

pub use fields::{ByteStrings, Fields, Secrets};
use invariants::Violation;
use raft_log::batch::{Batch, RecordView};
use records::control::ControlRecord;
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::secrets::is_secret;
use serde::Serialize;
use serde_json::{Value, json};
use terminal::{CommandError, Console};

/// Prints one indented document with a trailing newline.
pub fn print(console: &mut Console, document: &impl Serialize) -> Result<(), CommandError> {
    serde_json::to_writer_pretty(&mut *console.out, document).map_err(std::io::Error::from)?;
    writeln!(console.out)?;
    Ok(())
}

/// A batch with its records.
pub fn batch(batch: &Batch, secrets: Secrets) -> Value {
    json!({
        "offset": batch.base_offset(),
        "epoch": batch.leader_epoch(),
        "control": batch.is_control(),
        "size": batch.size(),
        "records": records(batch, secrets),
    })
}

pub(crate) fn records(batch: &Batch, secrets: Secrets) -> Vec<Value> {
    let to_value = |view: RecordView| {
        let [key, value] =
            [&view.key, &view.value].map(|bytes| bytes.as_deref().unwrap_or_default());
        if batch.is_control() {
            ControlRecord::decode(key, value)
                .map_or_else(unreadable, |decoded| control_record(&decoded, secrets))
        } else {
            VersionedRecord::decode(value)
                .map_or_else(unreadable, |decoded| record(&decoded, secrets))
        }
    };
    batch
        .records()
        .map(|view| view.map_or_else(unreadable, to_value))
        .collect()
}

fn unreadable(error: impl std::fmt::Display) -> Value {
    json!({ "type": "UNREADABLE", "version": 0, "data": { "reason": error.to_string() } })
}

/// A metadata record.
pub fn record(record: &VersionedRecord, secrets: Secrets) -> Value {
    let secrets = match &record.record {
        MetadataRecord::Config(config)
            if !is_secret(&config.name, config.value.as_deref().unwrap_or_default()) =>
        {
            Secrets::Shown
        }
        _ => secrets,
    };
    let mut fields = Fields::new(secrets);
    record.accept(&mut fields);
    let mut data = fields.finish();
    if let Some(field) =
        releases::secrets::token_id_field(&record.record).filter(|_| secrets != Secrets::Shown)
    {
        data[field] = "(redacted)".into();
    }
    json!({ "type": record.record.type_name(), "version": record.version, "data": data })
}

/// Converts a control record to JSON. As in a metadata record, `version` is a sibling of `data`.
pub fn control_record(record: &ControlRecord, secrets: Secrets) -> Value {
    let mut fields = Fields::new(secrets);
    record.accept(&mut fields);
    let mut data = fields.finish();
    if let (Some(_), Some(data)) = (record.kind(), data.as_object_mut()) {
        data.shift_remove("version");
    }
    json!({ "type": record.type_name(), "version": record.version().unwrap_or(0), "data": data })
}

/// A violated invariant.
pub fn violation(violation: &Violation) -> Value {
    violation_json(violation, None)
}

/// Like [`violation`], but also lists the known bugs that cause the violation.
pub fn violation_with_bugs(violation: &Violation, bugs: &[&str]) -> Value {
    violation_json(violation, Some(bugs))
}

fn violation_json(violation: &Violation, known_bugs: Option<&[&str]>) -> Value {
    let mut fields = json!({
        "id": violation.id,
        "node": violation.node.map(|node| node.0),
        "at_us": violation.at.as_micros(),
        "symptom": violation.breach.symptom().name(),
        "what": violation.message(),
        "says": violation.statement,
    });
    if let Some(bugs) = known_bugs {
        fields["known_bugs"] = bugs.into();
    }
    // Why Kafka exits by design, if this is an exit that the invariant permits and the scenario does not expect.
    if let Some(justification) = violation.breach.exit_justification() {
        fields["permitted_because"] = justification.explanation().into();
    }
    fields
}

#[cfg(test)]
mod tests {
    use records::control::LeaderChangeMessage;
    use records::metadata::{UserScramCredentialRecord, feature_record};

    use super::*;

    #[test]
    fn a_record_uses_kafka_type_and_field_names() {
        let printed = record(&feature_record("metadata.version", 21), Secrets::Shown);
        let expected = json!({
            "type": "FEATURE_LEVEL_RECORD",
            "version": 0,
            "data": { "name": "metadata.version", "featureLevel": 21 },
        });
        assert_eq!(printed, expected);
    }

    #[test]
    fn scram_keys_are_redacted_unless_secrets_are_requested() {
        let credential = UserScramCredentialRecord {
            name: "alice".to_owned(),
            stored_key: "key".into(),
            ..Default::default()
        };
        let credential = VersionedRecord::new(0, credential);
        let shown = record(&credential, Secrets::Shown);
        assert_eq!(shown["data"]["storedKey"], "a2V5");
        let redacted = record(&credential, Secrets::Redacted);
        assert_eq!(redacted["data"]["storedKey"], "(redacted)");
        assert_eq!(redacted["data"]["name"], "alice");
    }

    #[test]
    fn the_version_of_a_control_record_is_not_repeated_in_its_data() {
        let change = LeaderChangeMessage {
            leader_id: 3,
            ..Default::default()
        };
        let printed = control_record(&change.into(), Secrets::Shown);
        let expected = json!({
            "type": "LeaderChange",
            "version": 0,
            "data": { "leaderId": 3, "voters": [], "grantingVoters": [] },
        });
        assert_eq!(printed, expected);
    }
}

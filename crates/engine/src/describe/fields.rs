//! Maps the bytes of a record batch to named fields, for annotated hex dumps.

use std::cell::RefCell;
use std::cmp::Reverse;
use std::ops::Range;

use determinism::escape_unprintable;
use invariants::one_line::OneLineFormatter;
use raft_log::batch::{Batch, BatchField, RecordView};
use records::control::ControlRecord;
use records::metadata::{MetadataRecord, VersionedRecord};
use records::visit::{Secrecy, Visitor};
use records::wire::{FieldTrace, Path};
use releases::secrets::is_secret;

/// A field of a record, with its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordField {
    /// Name, such as `key length` or `voters[0].voterId`.
    pub name: String,
    /// The field's byte range in the batch.
    pub bytes: Range<usize>,
    /// The value on one line. Secrets are hidden.
    pub value: String,
    secrecy: Secrecy,
}

impl RecordField {
    /// Whether the value is a secret, whose bytes must not be shown either.
    pub fn is_hidden(&self) -> bool {
        self.secrecy == Secrecy::Secret
    }
}

/// The fields of each record of a batch, in byte order, with nested fields after their parent. Stops at an unreadable record.
pub fn record_fields(batch: &Batch) -> Vec<Vec<RecordField>> {
    let records = batch.records().map_while(Result::ok);
    records.map(|view| fields_of(batch, &view)).collect()
}

fn fields_of(batch: &Batch, view: &RecordView) -> Vec<RecordField> {
    let frame = view.frame_fields(batch).into_iter().map(RecordField::from);
    let mut fields: Vec<RecordField> = frame.collect();
    let value = view.value.as_deref().unwrap_or_default();
    let collector = FieldCollector {
        start: view.value_position,
        ..FieldCollector::default()
    };
    let (mut should_redact, mut token_id) = (true, None);
    if batch.is_control() {
        let key = view.key.as_deref().unwrap_or_default();
        let decoded = ControlRecord::decode_traced(key, value, &collector);
        let name = decoded.map_or("unknown", |record| record.type_name());
        // The key ends where the sixth frame field, the value length, begins.
        let end = fields[5].bytes.start;
        fields.push(RecordField {
            name: "key".to_owned(),
            bytes: end - key.len()..end,
            value: name.to_owned(),
            secrecy: Secrecy::Public,
        });
    } else if let Ok(decoded) = VersionedRecord::decode_traced(value, &collector) {
        should_redact = !matches!(&decoded.record, MetadataRecord::Config(config)
            if !is_secret(&config.name, config.value.as_deref().unwrap_or_default()));
        token_id = releases::secrets::token_id_field(&decoded.record);
    }
    for mut field in collector.fields.into_inner() {
        if token_id == Some(field.name.as_str()) {
            field.secrecy = Secrecy::Secret;
        }
        if should_redact && field.is_hidden() {
            "(redacted)".clone_into(&mut field.value);
        } else {
            field.secrecy = Secrecy::Public;
        }
        fields.push(field);
    }
    fields.sort_by_key(|field| (field.bytes.start, Reverse(field.bytes.end)));
    fields
}

impl From<BatchField> for RecordField {
    fn from(field: BatchField) -> Self {
        RecordField {
            name: field.name.to_owned(),
            bytes: field.bytes,
            value: field.value.to_string(),
            secrecy: Secrecy::Public,
        }
    }
}

/// Collects the fields of a record value that begins at byte `start` of its batch.
#[derive(Debug, Default)]
struct FieldCollector {
    start: usize,
    fields: RefCell<Vec<RecordField>>,
}

impl FieldTrace for FieldCollector {
    fn field(
        &self,
        path: &Path<'_>,
        bytes: Range<usize>,
        secrecy: Secrecy,
        visit_value: &dyn Fn(&mut dyn Visitor),
    ) {
        let mut value = OneLineFormatter::default();
        visit_value(&mut value);
        let name = match path {
            Path::Root(name) => (*name).to_owned(),
            inner => inner.relative_to_root(),
        };
        self.fields.borrow_mut().push(RecordField {
            name,
            bytes: self.start + bytes.start..self.start + bytes.end,
            value: escape_unprintable(&value.finish()).into_owned(),
            secrecy,
        });
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use raft_log::batch::BatchBuilder;
    use records::control::{ControlRecord, VotersRecord};
    use records::metadata::{ConfigRecord, UserScramCredentialRecord};

    use super::*;

    fn encoded_fields(record: impl Into<MetadataRecord>) -> Vec<RecordField> {
        let mut value = Vec::new();
        let result = VersionedRecord::new(0, record).encode(&mut value);
        result.expect("the record can be written");
        let mut builder = BatchBuilder::data(0, 1, 0);
        builder.append_value(&value);
        record_fields(&builder.finish()).remove(0)
    }

    fn value_of(fields: &[RecordField], name: &str) -> String {
        let field = fields.iter().find(|field| field.name == name);
        field.map_or_else(String::new, |field| field.value.clone())
    }

    #[test]
    fn every_byte_of_a_record_has_a_name() {
        let fields = encoded_fields(UserScramCredentialRecord {
            name: "alice".to_owned(),
            salt: Bytes::from_static(b"salt"),
            ..Default::default()
        });
        let mut end = fields[0].bytes.start;
        for field in &fields {
            assert!(field.bytes.start <= end, "{} leaves a gap", field.name);
            end = end.max(field.bytes.end);
        }
        assert_eq!(value_of(&fields, "api key"), "11");
        assert_eq!(value_of(&fields, "name"), "alice");
        assert_eq!(value_of(&fields, "salt"), "(redacted)");
    }

    #[test]
    fn only_secret_configuration_values_are_hidden() {
        let config = |name: &str| {
            let record = ConfigRecord {
                name: name.to_owned(),
                value: Some("1".to_owned()),
                ..Default::default()
            };
            value_of(&encoded_fields(record), "value")
        };
        assert_eq!(config("min.insync.replicas"), "1");
        assert_eq!(config("ssl.key.password"), "(redacted)");
    }

    #[test]
    fn a_control_record_has_its_type_as_key() {
        let mut builder = BatchBuilder::control(0, 1, 0);
        let record = ControlRecord::KRaftVoters(VotersRecord::default());
        let result = builder.append_control(&record);
        result.expect("the record can be written");
        let fields = record_fields(&builder.finish()).remove(0);
        assert_eq!(value_of(&fields, "key"), "KRaftVoters");
        assert_eq!(value_of(&fields, "version"), "0");
    }
}

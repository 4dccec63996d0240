//! Describes a record by the fields that name it, and a pair of records by the fields that differ.

use std::cell::RefCell;
use std::ops::Range;

use image::parts::configs::{BROKER, TOPIC};
use records::Uuid;
use records::control::ControlRecord;
use records::metadata::{MetadataRecord, VersionedRecord};
use records::visit::{Secrecy, Visitor};
use records::wire::{FieldTrace, Path};

use crate::one_line::{OneLineFormatter, RandomIds, joined};

/// The fields that say which entity a record is about.
const NAMING: &str = "name resourceType resourceName partitionId brokerId controllerId id mechanism principal entity key";
/// The fields that say what a record sets, in the records that set only one thing.
pub(crate) const CONTENT: [&str; 2] = ["featureLevel", "value"];
/// More differing fields than these are only counted.
const MAX_DIFFERENCES: usize = 3;

/// A record as its top-level fields.
#[derive(Debug)]
pub(crate) struct RecordFields {
    kind: &'static str,
    /// The topic that the record refers to by its id.
    topic: Option<String>,
    fields: Vec<Field>,
}

#[derive(Debug)]
struct Field {
    name: &'static str,
    /// `None` for a secret.
    text: Option<String>,
    encoded: Vec<u8>,
}

/// The topic that a record refers to by its id alone.
pub(crate) fn topic_id(record: &VersionedRecord) -> Option<Uuid> {
    match &record.record {
        MetadataRecord::Partition(record) => Some(record.topic_id),
        MetadataRecord::PartitionChange(record) => Some(record.topic_id),
        MetadataRecord::RemoveTopic(record) => Some(record.topic_id),
        _ => None,
    }
}

impl RecordFields {
    /// `topic` is the name that belongs to the record's [`topic_id`].
    pub(crate) fn of(record: &VersionedRecord, topic: Option<&str>, ids: RandomIds) -> Self {
        let mut value = Vec::new();
        // A record that cannot be encoded and decoded is described by its type and the fields that could be read.
        _ = record.encode(&mut value);
        let is_public = matches!(&record.record, MetadataRecord::Config(config)
            if !releases::secrets::is_secret(&config.name, config.value.as_deref().unwrap_or_default()));
        let collector = Collector {
            value: &value,
            is_public,
            ids,
            ..Collector::default()
        };
        _ = VersionedRecord::decode_traced(&value, &collector);
        let mut fields = collector.fields.into_inner();
        let token_id = releases::secrets::token_id_field(&record.record);
        for field in fields
            .iter_mut()
            .filter(|field| Some(field.name) == token_id)
        {
            field.text = None;
        }
        if let MetadataRecord::Config(config) = &record.record
            && let Some(field) = fields.iter_mut().find(|field| field.name == "resourceType")
        {
            match config.resource_type {
                TOPIC => field.text = Some("TOPIC".to_owned()),
                BROKER => field.text = Some("BROKER".to_owned()),
                _ => {}
            }
        }
        RecordFields {
            kind: record.record.name(),
            topic: topic_id(record).map(|id| topic.map_or_else(|| id.to_string(), str::to_owned)),
            fields,
        }
    }

    pub(crate) fn of_control(key: &[u8], value: &[u8], ids: RandomIds) -> Option<Self> {
        let collector = Collector {
            value,
            ids,
            ..Collector::default()
        };
        let record = ControlRecord::decode_traced(key, value, &collector).ok()?;
        Some(RecordFields {
            kind: record.type_name(),
            topic: None,
            fields: collector.fields.into_inner(),
        })
    }

    /// Such as `FeatureLevelRecord {name: group.version, featureLevel: 1}`.
    pub(crate) fn describe(&self) -> String {
        self.with_fields(&CONTENT)
    }

    /// Such as `PartitionRecord {topic: orders, partitionId: 0} has leader 2 instead of 1`. `None` unless both are about the same entity.
    pub(crate) fn compared_with(&self, expected: &RecordFields) -> Option<String> {
        let subject = self.with_fields(&[]);
        if subject != expected.with_fields(&[]) {
            return None;
        }
        // A tagged field is absent if it has its default value.
        let absent = expected.fields.iter();
        let absent = absent.filter(|field| self.field(field.name).is_none());
        let differences = self.fields.iter().chain(absent).filter_map(|field| {
            let (name, pair) = (field.name, [self, expected].map(|of| of.field(field.name)));
            let [actual, wanted] = pair.map(|field| field.map(|field| &field.encoded));
            let texts =
                pair.map(|field| field.map_or(Some("(default)"), |field| field.text.as_deref()));
            (actual != wanted).then(|| match texts {
                [Some(actual), Some(wanted)] if actual != wanted => {
                    format!("{name} {actual} instead of {wanted}")
                }
                _ => format!("another {name}"),
            })
        });
        let mut differences: Vec<String> = differences.collect();
        if differences.len() > MAX_DIFFERENCES + 1 {
            let more = differences.drain(MAX_DIFFERENCES..).count();
            differences.push(format!("{more} more fields that differ"));
        }
        (!differences.is_empty()).then(|| format!("{subject} has {}", joined(differences)))
    }

    /// A digest of each secret, which can be compared and is never printed.
    pub(crate) fn secrets(&self) -> Vec<(&'static str, u64)> {
        let secrets = self.fields.iter().filter(|field| field.text.is_none());
        let digests = secrets.map(|field| {
            let mut digest = determinism::Digest::new();
            digest.write_bytes(&field.encoded);
            (field.name, digest.value())
        });
        digests.collect()
    }

    /// The type, the entity and the values of the record, without what differs between two right runs: secrets, and the offsets that
    /// serve as broker epochs. The fields must have been read with [`RandomIds::Hidden`].
    pub(crate) fn into_comparable(mut self) -> (&'static str, String, Vec<(&'static str, String)>) {
        self.fields
            .retain(|field| !["brokerEpoch", "epoch", "topicId"].contains(&field.name));
        let subject = self.with_fields(&[]);
        let values = self.fields.into_iter();
        let values = values.filter_map(|field| Some((field.name, field.text?)));
        (self.kind, subject, values.collect())
    }

    fn field(&self, name: &str) -> Option<&Field> {
        self.fields.iter().find(|field| field.name == name)
    }

    fn with_fields(&self, more: &[&str]) -> String {
        let is_shown = |name| more.contains(&name) || NAMING.split(' ').any(|other| other == name);
        let fields = self.fields.iter().filter(|field| is_shown(field.name));
        let fields = fields.map(|field| {
            let text = field.text.as_deref().unwrap_or("(redacted)");
            format!("{}: {text}", field.name)
        });
        let topic = self.topic.iter().map(|topic| format!("topic: {topic}"));
        match joined(topic.chain(fields)) {
            fields if fields.is_empty() => self.kind.to_owned(),
            fields => format!("{} {{{fields}}}", self.kind),
        }
    }
}

#[derive(Debug, Default)]
struct Collector<'a> {
    value: &'a [u8],
    /// Whether the record is known to hold no secret, although its type can.
    is_public: bool,
    ids: RandomIds,
    fields: RefCell<Vec<Field>>,
}

impl FieldTrace for Collector<'_> {
    fn field(
        &self,
        path: &Path<'_>,
        bytes: Range<usize>,
        secrecy: Secrecy,
        visit_value: &dyn Fn(&mut dyn Visitor),
    ) {
        let (Path::Root(name) | Path::Field(Path::Root(_), name)) = *path else {
            return;
        };
        let text = (self.is_public || secrecy == Secrecy::Public).then(|| {
            let mut text = OneLineFormatter::default();
            text.ids = self.ids;
            visit_value(&mut text);
            text.finish()
        });
        self.fields.borrow_mut().push(Field {
            name,
            text,
            encoded: self.value.get(bytes).unwrap_or_default().to_vec(),
        });
    }
}

//! Encodes and decodes every record in every version. The tests generate random encodings from the schema alone,
//! and decoding and re-encoding must reproduce them. Truncated bytes must be refused, and corrupt bytes must never cause a panic.

use std::assert_matches;
use std::collections::BTreeMap;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::TestRunner;
use records::control::{ControlKind, ControlRecord};
use records::feature::ReleaseLine;
use records::metadata::{MetadataRecord, RecordKind, VersionedRecord, valid_versions};
use records::{EncodeError, Exposure, FieldKind, FieldSchema, StructSchema, Uuid};

use crate::common::{schema_default_json, to_json};

fn uvarint(mut value: usize) -> Vec<u8> {
    let mut out = Vec::new();
    while value >= 0x80 {
        out.push((value & 0x7f) as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
    out
}

fn compact_array(parts: &[Vec<u8>]) -> Vec<u8> {
    [uvarint(parts.len() + 1), parts.concat()].concat()
}

fn length_prefixed(content: &[u8]) -> Vec<u8> {
    [&uvarint(content.len() + 1)[..], content].concat()
}

fn fixed_bytes(len: usize) -> BoxedStrategy<Vec<u8>> {
    prop_oneof![
        2 => vec(any::<u8>(), len),
        1 => Just(vec![0; len]),
        1 => Just(vec![0xff; len]),
    ]
    .boxed()
}

fn field_bytes(kind: FieldKind, version: i16) -> BoxedStrategy<Vec<u8>> {
    match kind {
        FieldKind::Bool => (0..=1_u8).prop_map(|byte| vec![byte]).boxed(),
        FieldKind::Int8 => fixed_bytes(1),
        FieldKind::Int16 | FieldKind::Uint16 => fixed_bytes(2),
        FieldKind::Int32 => fixed_bytes(4),
        FieldKind::Int64 | FieldKind::Float64 => fixed_bytes(8),
        FieldKind::Uuid => fixed_bytes(16),
        FieldKind::String => prop_oneof![
            8 => ".{0,8}",
            1 => "[a-z]{127,129}",
        ]
        .prop_map(|text| length_prefixed(text.as_bytes()))
        .boxed(),
        FieldKind::Bytes => vec(any::<u8>(), 0..40)
            .prop_map(|bytes| length_prefixed(&bytes))
            .boxed(),
        FieldKind::Array(element) => vec(field_bytes(*element, version), 0..4)
            .prop_map(|parts| compact_array(&parts))
            .boxed(),
        FieldKind::Nullable(inner) => {
            prop_oneof![1 => Just(vec![0]), 3 => field_bytes(*inner, version)].boxed()
        }
        FieldKind::Struct(schema) => struct_bytes(schema, version),
    }
}

/// Bytes of a struct with up to two unknown tagged fields.
fn struct_bytes(schema: &'static StructSchema, version: i16) -> BoxedStrategy<Vec<u8>> {
    let fields = schema.fields.iter().filter(|field| field.since <= version);
    let untagged: Vec<_> = fields
        .clone()
        .filter(|field| field.tag.is_none())
        .map(|field| field_bytes(field.kind, version))
        .collect();
    let tagged: Vec<_> = fields
        .filter_map(|field| Some((field.tag? as usize, field)))
        .map(|(tag, field)| {
            let default = default_bytes(field);
            let content = field_bytes(field.kind, version);
            proptest::option::of(content).prop_map(move |content| {
                content
                    .filter(|bytes| *bytes != default)
                    .map(|bytes| (tag, bytes))
            })
        })
        .collect();
    let unknown = proptest::collection::btree_map(100..40_000_usize, vec(any::<u8>(), 0..5), 0..3);
    (untagged, tagged, unknown)
        .prop_map(|(untagged, tagged, unknown)| {
            let mut tags: BTreeMap<usize, Vec<u8>> = unknown;
            tags.extend(tagged.into_iter().flatten());
            let mut out = untagged.concat();
            out.extend(uvarint(tags.len()));
            for (tag, content) in tags {
                out.extend(uvarint(tag));
                out.extend(uvarint(content.len()));
                out.extend(content);
            }
            out
        })
        .boxed()
}

/// The encoded default of a tagged field.
fn default_bytes(field: &FieldSchema) -> Vec<u8> {
    match (field.kind, &*schema_default_json(field)) {
        (_, "null") => vec![0],
        (_, "[]") => compact_array(&[]),
        (FieldKind::Int8, number) => vec![number.parse::<i8>().unwrap() as u8],
        (FieldKind::Int32, number) => number.parse::<i32>().unwrap().to_be_bytes().to_vec(),
        other => panic!("no encoding for {other:?}"),
    }
}

/// Every kind in every version of any Kafka release, and in the next higher version.
fn kinds_and_versions() -> Vec<(RecordKind, i16)> {
    let mut all = Vec::new();
    for &kind in RecordKind::ALL {
        let ranges = ReleaseLine::ALL
            .iter()
            .filter_map(|line| valid_versions(*line, kind));
        let newest = ranges.map(|(_, high)| high).max().unwrap();
        all.extend((0..=newest + 1).map(|version| (kind, version)));
    }
    all
}

fn control_key(kind: ControlKind) -> Vec<u8> {
    [[0, 0], kind.type_id().to_be_bytes()].concat()
}

fn frame(kind: RecordKind, version: i16, body: &[u8]) -> Vec<u8> {
    [&[1, kind.api_key() as u8, version as u8][..], body].concat()
}

fn any_record() -> impl Strategy<Value = Vec<u8>> {
    select(kinds_and_versions()).prop_flat_map(|(kind, version)| {
        struct_bytes(kind.schema(), version).prop_map(move |body| frame(kind, version, &body))
    })
}

/// Runs `check` on some values of every kind and version, because `any_record` alone might miss one.
fn for_every_kind(check: impl Fn(&[u8]) -> Result<(), TestCaseError>) {
    for (kind, version) in kinds_and_versions() {
        let mut runner = TestRunner::new(ProptestConfig::with_cases(48));
        runner
            .run(&struct_bytes(kind.schema(), version), |body| {
                check(&frame(kind, version, &body))
            })
            .unwrap_or_else(|error| panic!("{} in version {version}: {error}", kind.name()));
    }
}

#[test]
fn every_record_round_trips_in_every_version() {
    for_every_kind(|bytes| {
        let record = VersionedRecord::decode(bytes)?;
        let mut encoded = Vec::new();
        record.encode(&mut encoded)?;
        prop_assert_eq!(&encoded[..], bytes);
        prop_assert_eq!(record.encoded_len(), Ok(bytes.len()));
        prop_assert_eq!(VersionedRecord::decode(&encoded), Ok(record));
        Ok(())
    });
}

#[test]
fn truncated_records_are_rejected() {
    for_every_kind(|bytes| {
        for len in 0..bytes.len() {
            let result = VersionedRecord::decode(&bytes[..len]);
            assert_matches!(result, Err(error) if error.position() <= len, "cut to {len} bytes");
        }
        Ok(())
    });
}

#[test]
fn default_records_round_trip() {
    for (kind, version) in kinds_and_versions() {
        let record = VersionedRecord::new(version, kind.default_record());
        let mut bytes = Vec::new();
        record.encode(&mut bytes).expect("defaults fit any version");
        assert_eq!(
            VersionedRecord::decode(&bytes),
            Ok(record),
            "{} in {version}",
            kind.name()
        );
    }
}

#[test]
fn control_records_round_trip() {
    for &kind in ControlKind::ALL {
        for version in 0..=kind.newest_version() {
            let key = control_key(kind);
            let mut runner = TestRunner::new(ProptestConfig::with_cases(64));
            let strategy = struct_bytes(kind.schema(), version).prop_map(move |mut value| {
                // The first field of a control record is its version.
                value[..2].copy_from_slice(&version.to_be_bytes());
                value
            });
            let run = runner.run(&strategy, |value| {
                let record = ControlRecord::decode(&key, &value)?;
                let mut encoded = Vec::new();
                record.encode_value(&mut encoded)?;
                prop_assert_eq!(&encoded, &value);
                prop_assert_eq!(record.version(), Some(version));
                for len in 0..value.len() {
                    prop_assert!(ControlRecord::decode(&key, &value[..len]).is_err());
                }
                Ok(())
            });
            run.unwrap_or_else(|error| {
                panic!("{} in version {version}: {error}", kind.type_name())
            });
        }
    }
}

/// The fields of `record` that `version` does not have and that do not hold their default value.
fn lost_fields(record: &MetadataRecord, version: i16) -> Vec<&'static str> {
    let with_defaults = to_json(i16::MAX, record.kind().default_record());
    let actual = to_json(i16::MAX, record.clone());
    record
        .kind()
        .schema()
        .fields
        .iter()
        .filter(|field| field.since > version && field.exposure != Exposure::Hidden)
        .map(|field| field.name)
        .filter(|name| value_of(&actual, name) != value_of(&with_defaults, name))
        .collect()
}

/// The JSON text of the value after the first `"name":`, including any brackets.
fn value_of<'a>(json: &'a str, name: &str) -> Option<&'a str> {
    let start = json.find(&format!("\"{name}\":"))? + name.len() + 3;
    let mut depth = 0;
    let end = json[start..].find(|character| {
        match character {
            '[' | '{' => depth += 1,
            ']' | '}' if depth > 0 => depth -= 1,
            ',' | '}' => return depth == 0,
            _ => {}
        }
        false
    });
    Some(&json[start..start + end?])
}

proptest! {
    /// A record of a newer version can be written in an older version only if no value is lost.
    #[test]
    fn lossy_downgrades_are_rejected(bytes in any_record(), versions_back in 0..5_i16) {
        let record = VersionedRecord::decode(&bytes).expect("the generated record is valid");
        let version = (record.version - versions_back).max(0);
        let lost = lost_fields(&record.record, version);
        let older = VersionedRecord { version, record: record.record };
        // A sentinel byte, to check that a failed `encode` leaves the buffer unchanged.
        let mut out = vec![7];
        match older.encode(&mut out) {
            Ok(()) => {
                prop_assert!(lost.is_empty(), "{:?} went missing", lost);
                prop_assert_eq!(VersionedRecord::decode(&out[1..]), Ok(older));
            }
            Err(EncodeError::FieldNotInVersion { field, .. }) => {
                prop_assert!(lost.contains(&field), "{} holds its default", field);
                prop_assert_eq!(out, [7], "nothing is written");
            }
            Err(other) => prop_assert!(false, "{}", other),
        }
    }

    #[test]
    fn arbitrary_bytes_never_panic(bytes in vec(any::<u8>(), 0..200)) {
        let _ = VersionedRecord::decode(&bytes);
        let _ = ControlRecord::decode(&bytes, &bytes);
    }

    /// Uses a valid frame, so that decoding reaches the body.
    #[test]
    fn arbitrary_bodies_never_panic(
        (kind, version) in select(kinds_and_versions()),
        body in vec(prop_oneof![any::<u8>(), 0..4_u8], 0..200),
    ) {
        let bytes = frame(kind, version, &body);
        if let Ok(record) = VersionedRecord::decode(&bytes) {
            // The random unknown tags may be in an order that cannot be written.
            let mut out = Vec::new();
            if record.encode(&mut out).is_ok() {
                prop_assert_eq!(VersionedRecord::decode(&out), Ok(record));
            }
        }
    }

    /// Corrupting or inserting a byte must not cause a panic, and a trailing byte must be an error.
    #[test]
    fn damaged_records_never_panic(bytes in any_record(), position in any::<prop::sample::Index>(), mask in 1..=u8::MAX) {
        let position = position.index(bytes.len());
        let mut flipped = bytes.clone();
        flipped[position] ^= mask;
        let _ = VersionedRecord::decode(&flipped);
        let mut inserted = bytes.clone();
        inserted.insert(position, mask);
        let _ = VersionedRecord::decode(&inserted);
        let mut longer = bytes;
        longer.push(mask);
        prop_assert!(VersionedRecord::decode(&longer).is_err());
    }

    #[test]
    fn control_values_never_panic(
        kind in select(ControlKind::ALL),
        value in vec(prop_oneof![any::<u8>(), 0..4_u8], 0..120),
    ) {
        let key = control_key(kind);
        if let Ok(record) = ControlRecord::decode(&key, &value) {
            let mut out = Vec::new();
            if record.encode_value(&mut out).is_ok() {
                prop_assert_eq!(ControlRecord::decode(&key, &out), Ok(record));
            }
        }
    }

    #[test]
    fn uuids_round_trip(bytes in any::<[u8; 16]>()) {
        let uuid = Uuid::from_bytes(bytes);
        prop_assert_eq!(uuid.to_string().parse(), Ok(uuid));
        prop_assert_eq!(uuid.to_string().len(), 22);
    }

    #[test]
    fn uuid_texts_never_panic(text in ".{0,30}") {
        let _ = text.parse::<Uuid>();
    }
}

//! Generates random metadata records of any type.

use determinism::Rng;
use records::feature::ReleaseLine;
use records::metadata::{RecordKind, valid_versions};
use records::{FieldKind, StructSchema, Uuid};
use serde_json::{Map, Value, json};

/// A random record as JSON, with a type and version that the release line (a minor version of Kafka) supports.
pub(super) fn random_record(line: ReleaseLine, rng: &mut Rng) -> Value {
    loop {
        let Some(kind) = rng.pick(RecordKind::ALL).copied() else {
            continue;
        };
        let Some((lowest, highest)) = valid_versions(line, kind) else {
            continue;
        };
        let version = lowest + rng.below((highest - lowest + 1) as u64) as i16;
        let data = random_struct(kind.schema(), version, rng);
        return json!({ "type": kind.type_name(), "version": version, "data": data });
    }
}

fn random_struct(schema: &StructSchema, version: i16, rng: &mut Rng) -> Value {
    let mut data = Map::new();
    for field in schema.fields.iter().filter(|field| version >= field.since) {
        if field.tag.is_none() || rng.chance(1, 2) {
            data.insert(
                field.name.to_owned(),
                random_value(field.kind, version, rng),
            );
        }
    }
    Value::Object(data)
}

fn random_value(kind: FieldKind, version: i16, rng: &mut Rng) -> Value {
    let small_int = |rng: &mut Rng| rng.below(5) as i64;
    match kind {
        FieldKind::Bool => rng.chance(1, 2).into(),
        FieldKind::Uint16 => rng.below(65_536).into(),
        FieldKind::Int8 | FieldKind::Int16 | FieldKind::Int32 => (small_int(rng) - 1).into(),
        FieldKind::Int64 => (small_int(rng) << rng.below(40)).into(),
        FieldKind::Float64 => (f64::from(rng.below(5) as u32) + 0.5).into(),
        FieldKind::String => "x".repeat(rng.below(12) as usize).into(),
        FieldKind::Bytes => "AAEC".into(),
        FieldKind::Uuid => Uuid::from_bytes(rng.bytes16()).to_string().into(),
        FieldKind::Array(element) => (0..rng.below(3))
            .map(|_| random_value(*element, version, rng))
            .collect(),
        FieldKind::Nullable(_) if rng.chance(1, 3) => Value::Null,
        FieldKind::Nullable(inner) => random_value(*inner, version, rng),
        FieldKind::Struct(schema) => random_struct(schema, version, rng),
    }
}

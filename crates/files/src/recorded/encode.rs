//! Encodes records and messages from Kafka's JSON representation into the binary wire format.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use records::metadata::RecordKind;
use records::wire::write_uvarint;
use records::{FieldKind, FieldSchema, StructSchema, Uuid};
use serde_json::Value;

/// Why a JSON record cannot be encoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EncodeError {
    #[error("there is no record {0}")]
    UnknownType(String),
    /// The record lacks a field of its version.
    #[error("{record}: the field {field} is missing")]
    Missing {
        /// The record, or the struct inside it.
        record: &'static str,
        field: &'static str,
    },
    /// A value does not match the type of its field.
    #[error("{field}: {found} is not a valid {expected}")]
    Value {
        field: &'static str,
        found: String,
        expected: ExpectedType,
    },
}

/// The kind of JSON value that a field requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
pub enum ExpectedType {
    #[strum(to_string = "integer")]
    WholeNumber,
    /// An integer within the range of the field's type.
    #[strum(to_string = "integer of this width")]
    SmallerNumber,
    #[strum(to_string = "floating point number")]
    FloatingPointNumber,
    #[strum(to_string = "boolean")]
    TruthValue,
    #[strum(to_string = "string")]
    Text,
    #[strum(to_string = "base64 string")]
    Base64,
    /// A UUID string.
    #[strum(to_string = "id")]
    Id,
    #[strum(to_string = "list")]
    List,
}

/// The frame version that every release writes before a record.
const FRAME_VERSION: u32 = 1;

/// Encodes a record `{"type", "version", "data"}` after its header: frame version, API key and record version.
pub fn record(record: &Value) -> Result<Vec<u8>, EncodeError> {
    let name = record["type"].as_str().unwrap_or_default();
    let kind = RecordKind::ALL
        .iter()
        .find(|kind| kind.type_name() == name)
        .ok_or_else(|| EncodeError::UnknownType(name.to_owned()))?;
    let version = record["version"].as_i64().unwrap_or(0) as i16;
    let mut out = Vec::new();
    write_uvarint(&mut out, FRAME_VERSION);
    write_uvarint(&mut out, kind.api_key());
    write_uvarint(&mut out, u32::from(version.unsigned_abs()));
    write_struct(kind.schema(), &record["data"], version, &mut out)?;
    Ok(out)
}

/// Encodes a message in a flexible `version` from the JSON of Kafka's converters.
pub fn message(
    schema: &'static StructSchema,
    data: &Value,
    version: i16,
) -> Result<Vec<u8>, EncodeError> {
    let mut out = Vec::new();
    write_struct(schema, data, version, &mut out)?;
    Ok(out)
}

fn write_struct(
    schema: &'static StructSchema,
    data: &Value,
    version: i16,
    out: &mut Vec<u8>,
) -> Result<(), EncodeError> {
    let mut tagged: Vec<(u32, Vec<u8>)> = Vec::new();
    let fields = schema.fields.iter().filter(|field| field.is_in(version));
    for field in fields {
        match (data.get(field.name), field.tag) {
            (Some(value), None) => write_value(field, &field.kind, value, version, out)?,
            (Some(value), Some(tag)) => {
                let mut content = Vec::new();
                write_value(field, &field.kind, value, version, &mut content)?;
                tagged.push((tag, content));
            }
            (None, Some(_)) => {}
            (None, None) => {
                return Err(EncodeError::Missing {
                    record: schema.name,
                    field: field.name,
                });
            }
        }
    }
    tagged.sort();
    write_uvarint(out, tagged.len() as u32);
    for (tag, content) in tagged {
        write_uvarint(out, tag);
        write_uvarint(out, content.len() as u32);
        out.extend(content);
    }
    Ok(())
}

fn write_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    write_uvarint(out, bytes.len() as u32 + 1);
    out.extend(bytes);
}

fn write_value(
    field: &'static FieldSchema,
    kind: &FieldKind,
    value: &Value,
    version: i16,
    out: &mut Vec<u8>,
) -> Result<(), EncodeError> {
    let mismatch = |expected| EncodeError::Value {
        field: field.name,
        found: value.to_string(),
        expected,
    };
    let number = || {
        value
            .as_i64()
            .ok_or_else(|| mismatch(ExpectedType::WholeNumber))
    };
    let too_wide = |_| mismatch(ExpectedType::SmallerNumber);
    let text = || value.as_str().ok_or_else(|| mismatch(ExpectedType::Text));
    match kind {
        FieldKind::Bool => match value {
            Value::Bool(flag) => out.push(u8::from(*flag)),
            _ => return Err(mismatch(ExpectedType::TruthValue)),
        },
        FieldKind::Int8 => {
            // Kafka's reader accepts numbers up to 256 for unsigned bytes, and subtracts 128.
            let byte = match number()? {
                unsigned @ 128..=256 => (unsigned - 128) as i8,
                signed => i8::try_from(signed).map_err(too_wide)?,
            };
            out.extend(byte.to_be_bytes());
        }
        FieldKind::Int16 => out.extend(i16::try_from(number()?).map_err(too_wide)?.to_be_bytes()),
        FieldKind::Uint16 => out.extend(u16::try_from(number()?).map_err(too_wide)?.to_be_bytes()),
        FieldKind::Int32 => out.extend(i32::try_from(number()?).map_err(too_wide)?.to_be_bytes()),
        FieldKind::Int64 => out.extend(number()?.to_be_bytes()),
        FieldKind::Float64 => {
            let number = value.as_f64().filter(|_| value.is_f64());
            let number = number.ok_or_else(|| mismatch(ExpectedType::FloatingPointNumber))?;
            out.extend(number.to_bits().to_be_bytes());
        }
        FieldKind::String => write_bytes(out, text()?.as_bytes()),
        FieldKind::Bytes => {
            let bytes = BASE64_STANDARD.decode(text()?);
            write_bytes(out, &bytes.map_err(|_| mismatch(ExpectedType::Base64))?);
        }
        FieldKind::Uuid => {
            let id: Uuid = text()?.parse().map_err(|_| mismatch(ExpectedType::Id))?;
            out.extend(id.as_bytes());
        }
        FieldKind::Array(element) => {
            let items = value
                .as_array()
                .ok_or_else(|| mismatch(ExpectedType::List))?;
            write_uvarint(out, items.len() as u32 + 1);
            for item in items {
                write_value(field, element, item, version, out)?;
            }
        }
        FieldKind::Nullable(_) if value.is_null() => out.push(0),
        FieldKind::Nullable(inner) => write_value(field, inner, value, version, out)?,
        FieldKind::Struct(schema) => write_struct(schema, value, version, out)?,
    }
    Ok(())
}

//! Describes the byte layout of a record, so that a decoder can skip the fields that it does not know.

use crate::metadata::RecordKind;
use crate::wire::{FieldKind, FieldSchema, Path, Reader, StructSchema, write_uvarint};

/// The layout of a value in the encoding of Kafka's flexible versions (KIP-482).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Shape {
    /// A fixed size in bytes.
    Fixed(usize),
    /// A string or bytes, or null.
    Bytes,
    /// An array, or null.
    Array(Box<Shape>),
    /// The untagged fields with their names, followed by any tagged fields.
    Struct(Vec<(String, Shape)>),
    /// A nullable struct: a marker byte (negative for null), followed by the struct if it is present.
    Nullable(Box<Shape>),
}

fn take_uvarint(input: &mut &[u8]) -> Option<u32> {
    let mut reader = Reader::new(input);
    let value = reader.uvarint(&Path::Root("length")).ok()?;
    *input = &input[reader.position()..];
    Some(value)
}

/// Removes the tagged fields from the front of `input`, and returns their bytes; `None` if they are malformed.
fn take_tagged_fields<'a>(input: &mut &'a [u8]) -> Option<&'a [u8]> {
    let start = *input;
    for _ in 0..take_uvarint(input)? {
        let (_tag, size) = (take_uvarint(input)?, take_uvarint(input)?);
        input.split_off(..size as usize)?;
    }
    Some(&start[..start.len() - input.len()])
}

fn untagged_fields(schema: &StructSchema, version: i16) -> impl Iterator<Item = &FieldSchema> {
    schema
        .fields
        .iter()
        .filter(move |field| field.tag.is_none() && (field.since..=field.until).contains(&version))
}

/// Finds a field by name, ignoring case and underscores: a shape has snake-case names, but `expected` has a camel-case one.
fn field_index(fields: &[(String, Shape)], expected: &FieldSchema) -> Option<usize> {
    fields
        .iter()
        .position(|(name, _)| name.replace('_', "").eq_ignore_ascii_case(expected.name))
}

impl Shape {
    /// The first field of a known record that is missing from this shape or has another type; `None` if all match.
    pub fn missing_field(&self, kind: RecordKind, version: i16) -> Option<&'static str> {
        self.find_mismatch(kind.name(), FieldKind::Struct(kind.schema()), version)
    }

    fn find_mismatch(
        &self,
        name: &'static str,
        expected: FieldKind,
        version: i16,
    ) -> Option<&'static str> {
        match (self, expected) {
            (_, FieldKind::Nullable(inner)) => self.find_mismatch(name, *inner, version),
            (Shape::Array(element), FieldKind::Array(inner)) => {
                element.find_mismatch(name, *inner, version)
            }
            (Shape::Struct(fields), FieldKind::Struct(schema)) => untagged_fields(schema, version)
                .find_map(|field| {
                    field_index(fields, field).map_or(Some(field.name), |index| {
                        fields[index]
                            .1
                            .find_mismatch(field.name, field.kind, version)
                    })
                }),
            (Shape::Fixed(1), FieldKind::Bool | FieldKind::Int8)
            | (Shape::Fixed(2), FieldKind::Int16 | FieldKind::Uint16)
            | (Shape::Fixed(4), FieldKind::Int32)
            | (Shape::Fixed(8), FieldKind::Int64 | FieldKind::Float64)
            | (Shape::Fixed(16), FieldKind::Uuid)
            | (Shape::Bytes, FieldKind::String | FieldKind::Bytes) => None,
            _ => Some(name),
        }
    }

    /// Removes one value from the front of `input`, and returns its bytes; `None` if the input ends inside it.
    fn take<'a>(&self, input: &mut &'a [u8]) -> Option<&'a [u8]> {
        let start = *input;
        match self {
            Shape::Fixed(size) => _ = input.split_off(..*size)?,
            Shape::Bytes => {
                let size = take_uvarint(input)?.saturating_sub(1);
                input.split_off(..size as usize)?;
            }
            Shape::Array(element) => {
                for _ in 1..take_uvarint(input)? {
                    element.take(input)?;
                }
            }
            Shape::Struct(fields) => {
                for (_, field) in fields {
                    field.take(input)?;
                }
                take_tagged_fields(input)?;
            }
            Shape::Nullable(inner) => {
                if *input.split_off_first()? < 0x80 {
                    inner.take(input)?;
                }
            }
        }
        Some(&start[..start.len() - input.len()])
    }

    /// Removes the body of a record from `input`, and appends it to `out` without the untagged fields that kraftsim does not know.
    /// Returns `None` if `input` is malformed, or this shape lacks a known field.
    pub(super) fn copy_known_fields(
        &self,
        kind: RecordKind,
        version: i16,
        input: &mut &[u8],
        out: &mut Vec<u8>,
    ) -> Option<()> {
        self.copy(FieldKind::Struct(kind.schema()), version, input, out)
    }

    fn copy(
        &self,
        expected: FieldKind,
        version: i16,
        input: &mut &[u8],
        out: &mut Vec<u8>,
    ) -> Option<()> {
        match (self, expected) {
            (_, FieldKind::Nullable(inner)) => self.copy(*inner, version, input, out)?,
            (Shape::Array(element), FieldKind::Array(inner)) => {
                let count_plus_one = take_uvarint(input)?;
                write_uvarint(out, count_plus_one);
                for _ in 1..count_plus_one {
                    element.copy(*inner, version, input, out)?;
                }
            }
            (Shape::Struct(fields), FieldKind::Struct(schema)) => {
                let values = fields.iter().map(|(_, field)| field.take(input));
                let mut values: Vec<&[u8]> = values.collect::<Option<_>>()?;
                for field in untagged_fields(schema, version) {
                    let index = field_index(fields, field)?;
                    fields[index]
                        .1
                        .copy(field.kind, version, &mut values[index], out)?;
                }
                out.extend(take_tagged_fields(input)?);
            }
            _ => out.extend(self.take(input)?),
        }
        Some(())
    }
}

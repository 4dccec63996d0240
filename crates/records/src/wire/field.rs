//! Functions for one field of a struct. `message!` calls them for each field. They decide whether a version has the
//! field, and whether it is a tagged field.

use super::schema::{Exposure, FieldSchema, StructSchema};
use super::wire_type::{EachStruct, Wire};
use super::{Layout, Path, Reader, TaggedWriter};
use crate::error::{DecodeError, EncodeError};
use crate::visit::Visitor;

/// The next field of the schema; `message!` iterates over the struct's fields and the schema in lockstep.
pub fn next_field(schema: &mut std::slice::Iter<'static, FieldSchema>) -> &'static FieldSchema {
    schema.next().expect("a schema has one entry per field")
}

/// The minimum encoded size of a field; 0 if it is tagged or not in the version.
pub fn field_size<T: Wire>(schema: &FieldSchema, layout: Layout) -> usize {
    if schema.tag.is_none() && schema.is_in(layout.version) {
        T::min_size(layout)
    } else {
        0
    }
}

/// Writes one field: in its position, as a tagged field, or not at all if the version does not have it.
pub fn write_field<T: Wire>(
    value: &T,
    schema: &FieldSchema,
    default: impl FnOnce() -> T,
    layout: Layout,
    out: &mut Vec<u8>,
    tagged: &mut TaggedWriter<'_>,
) -> Result<(), EncodeError> {
    if !schema.is_in(layout.version) {
        return check_omittable(value, schema, default, tagged.struct_name(), layout.version);
    }
    match schema.tag {
        None => value.write(schema.name, layout, out),
        Some(_) if *value == default() => Ok(()),
        Some(tag) => tagged.push(tag, |content| value.write(schema.name, layout, content)),
    }
}

/// Checks that a version without this field may drop `value`: the field must be ignorable, or `value` its default.
fn check_omittable<T: Wire>(
    value: &T,
    schema: &FieldSchema,
    default: impl FnOnce() -> T,
    record: &'static str,
    version: i16,
) -> Result<(), EncodeError> {
    if schema.ignorable || *value == default() {
        return Ok(());
    }
    Err(EncodeError::FieldNotInVersion {
        record,
        field: schema.name,
        since: schema.since,
        version,
    })
}

/// Resets a field that `version` lacks to its default, recursively. Fails if that would lose a non-ignorable value.
pub fn downgrade_field<T: Wire>(
    value: &mut T,
    schema: &FieldSchema,
    default: impl Fn() -> T,
    record: &'static str,
    version: i16,
) -> Result<(), EncodeError> {
    if schema.is_in(version) {
        return value.reduce(version); // Downgrades the nested fields.
    }
    check_omittable(value, schema, &default, record, version)?;
    *value = default();
    Ok(())
}

/// Reads an untagged field. If the version does not have it, `value` stays unchanged.
pub fn read_field<T: Wire>(
    value: &mut T,
    schema: &FieldSchema,
    path: &Path<'_>,
    layout: Layout,
    reader: &mut Reader<'_>,
) -> Result<(), DecodeError> {
    if schema.tag.is_none() && schema.is_in(layout.version) {
        let start = reader.position();
        let path = Path::Field(path, schema.name);
        *value = T::read(&path, layout, reader)?;
        if reader.is_traced() {
            trace_field(value, schema, &path, layout, start, reader);
        }
    }
    Ok(())
}

/// Reports a decoded field to the reader's trace. Kept out of line so that `read_field` stays small.
#[cold]
fn trace_field<T: Wire>(
    value: &T,
    schema: &FieldSchema,
    path: &Path<'_>,
    layout: Layout,
    start: usize,
    reader: &Reader<'_>,
) {
    reader.trace_field(path, start, schema.exposure.secrecy(), &|visitor| {
        value.visit(layout, visitor);
    });
}

/// Reads a tagged field, which must fill `content` exactly. `position` is where its tag starts, for error messages.
/// Always returns `true` on success, which signals to `read_tagged` that the tag is known.
pub fn read_tagged_field<T: Wire>(
    value: &mut T,
    schema: &FieldSchema,
    path: &Path<'_>,
    layout: Layout,
    position: usize,
    content: &mut Reader<'_>,
) -> Result<bool, DecodeError> {
    let path = Path::Field(path, schema.name);
    if !schema.is_in(layout.version) {
        // Kafka's generated readers also reject a tag from another version.
        return Err(DecodeError::InvalidValue {
            position,
            what: path.to_string(),
            expected: "a tag that this version has",
            found: format!("tag {}", schema.tag.unwrap_or_default()),
        });
    }
    let start = content.position();
    *value = T::read(&path, layout, content)?;
    content.finish(&path)?;
    if content.is_traced() {
        trace_field(value, schema, &path, layout, start, content);
    }
    Ok(true)
}

/// Visits one field, unless it is hidden (`Exposure::Hidden`), absent from the version, or tagged and set to its default.
pub fn visit_field<T: Wire>(
    value: &T,
    schema: &FieldSchema,
    default: impl FnOnce() -> T,
    layout: Layout,
    visitor: &mut dyn Visitor,
) {
    let is_omitted = schema.exposure == Exposure::Hidden
        || !schema.is_in(layout.version)
        || (schema.tag.is_some() && *value == default());
    if is_omitted {
        return;
    }
    visitor.field(schema.name, schema.exposure.secrecy());
    value.visit(layout, visitor);
}

/// Calls `callback` for each struct nested in a field, if the version has the field.
pub fn each_struct_of_field<T: Wire>(
    value: &mut T,
    schema: &FieldSchema,
    path: &Path<'_>,
    layout: Layout,
    callback: &mut EachStruct<'_>,
) {
    if schema.is_in(layout.version) {
        value.each_struct(&Path::Field(path, schema.name), layout, callback);
    }
}

impl FieldSchema {
    /// Whether `version` has this field.
    pub fn is_in(&self, version: i16) -> bool {
        self.since <= version && version <= self.until
    }
}

impl StructSchema {
    /// The field with this tag, in any version.
    pub fn tagged(&self, tag: u32) -> Option<&'static FieldSchema> {
        self.fields.iter().find(|field| field.tag == Some(tag))
    }
}

//! Tagged fields. Unknown ones are kept, and are written together with the known ones in the order of their tags.

use bytes::Bytes;

use super::writer::write_uvarint;
use super::{Encoding, Path, Reader, StructSchema};
use crate::error::{DecodeError, EncodeError, TagProblem};

/// A tagged field that the schema does not know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaggedField {
    pub tag: u32,
    pub data: Bytes,
}

/// The unknown tagged fields of one struct, in the order in which they were read. The list is almost always empty.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct TaggedFields(Vec<TaggedField>);

impl TaggedFields {
    pub const fn new() -> Self {
        Self(Vec::new())
    }

    pub fn as_slice(&self) -> &[TaggedField] {
        &self.0
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns a tag that prevents encoding, and why: `schema` defines it, or it is not in ascending order. `None` if all tags are valid.
    pub fn problem(&self, schema: &StructSchema) -> Option<(u32, TagProblem)> {
        let is_known = |field: &&TaggedField| schema.tagged(field.tag).is_some();
        if let Some(field) = self.0.iter().find(is_known) {
            return Some((field.tag, TagProblem::Known));
        }
        let mut pairs = self.0.windows(2);
        let pair = pairs.find(|pair| pair[0].tag >= pair[1].tag)?;
        Some((pair[1].tag, TagProblem::Order))
    }

    /// Adds a field. Writing requires ascending tags that the schema does not define.
    pub fn push(&mut self, tag: u32, data: Bytes) {
        self.0.push(TaggedField { tag, data });
    }
}

/// Collects the tagged fields of one struct while its other fields are written.
#[derive(Debug)]
pub struct TaggedWriter<'a> {
    struct_name: &'static str,
    unknown: &'a TaggedFields,
    /// The tag of each schema-defined field, with its start and end in `contents`.
    known: Vec<(u32, usize, usize)>,
    contents: Vec<u8>,
}

impl<'a> TaggedWriter<'a> {
    /// Begins a struct. Unknown fields must not use a tag that the schema defines in any version.
    pub fn new(
        schema: &'static StructSchema,
        unknown: &'a TaggedFields,
    ) -> Result<Self, EncodeError> {
        if let Some((tag, problem)) = unknown.problem(schema) {
            return Err(EncodeError::UnknownTag {
                record: schema.name,
                tag,
                problem,
            });
        }
        Ok(Self {
            struct_name: schema.name,
            unknown,
            known: Vec::new(),
            contents: Vec::new(),
        })
    }

    pub(crate) fn struct_name(&self) -> &'static str {
        self.struct_name
    }

    /// Adds a schema-defined field; `write` appends its content.
    pub(crate) fn push(
        &mut self,
        tag: u32,
        write: impl FnOnce(&mut Vec<u8>) -> Result<(), EncodeError>,
    ) -> Result<(), EncodeError> {
        let start = self.contents.len();
        write(&mut self.contents)?;
        self.known.push((tag, start, self.contents.len()));
        Ok(())
    }

    /// Writes the tagged fields, if the encoding has them.
    pub fn finish(mut self, encoding: Encoding, out: &mut Vec<u8>) {
        if encoding == Encoding::Plain {
            return;
        }
        let unknown = self.unknown.as_slice();
        write_uvarint(out, (self.known.len() + unknown.len()) as u32);
        self.known.sort_unstable();
        let mut unwritten = unknown.iter().peekable();
        for (tag, start, end) in self.known {
            while let Some(field) = unwritten.next_if(|field| field.tag < tag) {
                write_entry(out, (field.tag, &field.data));
            }
            write_entry(out, (tag, &self.contents[start..end]));
        }
        for field in unwritten {
            write_entry(out, (field.tag, &field.data));
        }
    }
}

/// Writes `unknown` as the tagged fields of a struct whose schema defines none. Writes nothing in the plain encoding.
pub fn write_tagged(unknown: &TaggedFields, encoding: Encoding, out: &mut Vec<u8>) {
    if encoding == Encoding::Plain {
        return;
    }
    write_uvarint(out, unknown.0.len() as u32);
    for field in &unknown.0 {
        write_entry(out, (field.tag, &field.data));
    }
}

fn write_entry(out: &mut Vec<u8>, (tag, content): (u32, &[u8])) {
    write_uvarint(out, tag);
    write_uvarint(out, content.len() as u32);
    out.extend_from_slice(content);
}

/// Reads the tagged fields of one struct, if the encoding has them. `read_known(tag, position, content)` decodes a field of the schema, and
/// returns `false` for an unknown tag.
pub fn read_tagged(
    path: &Path<'_>,
    encoding: Encoding,
    reader: &mut Reader<'_>,
    mut read_known: impl FnMut(u32, usize, &mut Reader<'_>) -> Result<bool, DecodeError>,
) -> Result<TaggedFields, DecodeError> {
    let mut unknown = TaggedFields::new();
    if encoding == Encoding::Plain {
        return Ok(unknown);
    }
    let path = &Path::Field(path, "tagged fields");
    let count = reader.traced_uvarint(path)?;
    for _ in 0..count {
        let position = reader.position();
        let tag = reader.uvarint(path)?;
        let size = u64::from(reader.uvarint(path)?);
        let mut content = reader.slice(path, size)?;
        if !read_known(tag, position, &mut content)? {
            unknown.push(tag, content.take_bytes(path, size)?);
        }
    }
    Ok(unknown)
}

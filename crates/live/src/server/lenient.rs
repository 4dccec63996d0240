//! Normalizes request frames before decoding, because the decoders of `protocol` are stricter than Kafka's generated classes.
//!
//! Kafka ignores the bytes after the last field and the stated size of a known tagged field, and it replaces invalid UTF-8.

use bytes::Bytes;
use records::wire::{Encoding, Layout, Path, Reader, write_uvarint};
use records::{FieldKind, FieldSchema, StructSchema};

/// Size of the header's API key, version and correlation id.
const PREFIX_BYTES: u64 = 8;
/// A placeholder, because errors are discarded here: the strict decoder reports a malformed frame.
const ERROR_PATH: Path<'static> = Path::Root("request");

/// A request as Kafka reads it.
pub(crate) struct NormalizedRequest {
    pub(crate) frame: Bytes,
    /// Kafka checks this field before the others, so it is needed even if the rest of the request is invalid.
    pub(crate) cluster_id: Option<String>,
}

/// Normalizes a frame. If it has no schema, or Kafka could not read it either, it is returned unchanged.
pub(crate) fn normalize(
    schema: Option<(&StructSchema, Layout)>,
    frame: &Bytes,
) -> NormalizedRequest {
    let (mut frame, mut cluster_id) = (frame.clone(), None);
    if let Some((schema, layout)) = schema {
        let mut copier = Copier::new(&frame, layout);
        let is_valid = copier.copy_header().is_some() && copier.copy_fields(schema).is_some();
        cluster_id = copier.cluster_id;
        if is_valid {
            frame = copier.out.into();
        }
    }
    NormalizedRequest { frame, cluster_id }
}

pub(crate) fn has_header(frame: &Bytes, layout: Layout) -> bool {
    Copier::new(frame, layout).copy_header().is_some()
}

/// Whether `bytes` begins with a complete struct of this schema.
pub(crate) fn has_fields(bytes: &[u8], schema: &StructSchema, layout: Layout) -> bool {
    Copier::new(bytes, layout).copy_fields(schema).is_some()
}

/// Copies a frame in canonical encoding. Each `copy_` method returns `None` if its input is malformed.
struct Copier<'a> {
    input: Reader<'a>,
    layout: Layout,
    out: Vec<u8>,
    last_string: Option<String>,
    cluster_id: Option<String>,
}

impl<'a> Copier<'a> {
    fn new(frame: &'a [u8], layout: Layout) -> Self {
        Copier {
            input: Reader::new(frame),
            layout,
            out: Vec::new(),
            last_string: None,
            cluster_id: None,
        }
    }

    fn copy_header(&mut self) -> Option<()> {
        self.copy_bytes(PREFIX_BYTES)?;
        // The client id has a plain length even in a flexible header.
        self.copy_string(Encoding::Plain)?;
        self.copy_tagged_fields(&[])
    }

    fn copy_fields(&mut self, schema: &StructSchema) -> Option<()> {
        for field in schema.fields {
            if field.tag.is_none() && field.is_in(self.layout.version) {
                self.copy_field(field)?;
            }
        }
        self.copy_tagged_fields(schema.fields)
    }

    fn copy_field(&mut self, field: &FieldSchema) -> Option<()> {
        self.copy_value(field.kind)?;
        if field.name == "clusterId" {
            self.cluster_id = self.last_string.take();
        }
        Some(())
    }

    fn copy_tagged_fields(&mut self, fields: &[FieldSchema]) -> Option<()> {
        if self.layout.encoding == Encoding::Plain {
            return Some(());
        }
        for _ in 0..self.copy_varint()? {
            let tag = self.copy_varint()?;
            let size = self.input.uvarint(&ERROR_PATH).ok()?;
            let outer_bytes = std::mem::take(&mut self.out);
            let is_known =
                |field: &&FieldSchema| field.tag == Some(tag) && field.is_in(self.layout.version);
            match fields.iter().find(is_known) {
                Some(field) => self.copy_field(field)?,
                None => self.copy_bytes(size.into())?,
            }
            let content = std::mem::replace(&mut self.out, outer_bytes);
            write_uvarint(&mut self.out, content.len().try_into().ok()?);
            self.out.extend(content);
        }
        Some(())
    }

    fn copy_value(&mut self, kind: FieldKind) -> Option<()> {
        match kind {
            FieldKind::Bool | FieldKind::Int8 => self.copy_bytes(1),
            FieldKind::Int16 | FieldKind::Uint16 => self.copy_bytes(2),
            FieldKind::Int32 => self.copy_bytes(4),
            FieldKind::Int64 | FieldKind::Float64 => self.copy_bytes(8),
            FieldKind::Uuid => self.copy_bytes(16),
            FieldKind::String => self.copy_string(self.layout.encoding),
            FieldKind::Bytes => self
                .copy_length()
                .and_then(|count| self.copy_bytes(count.into())),
            FieldKind::Array(element) => {
                (0..self.copy_length()?).try_for_each(|_| self.copy_value(*element))
            }
            FieldKind::Nullable(FieldKind::Struct(schema)) => {
                self.copy_bytes(1)?;
                match self.out.last()?.cast_signed() {
                    ..0 => Some(()), // null
                    _ => self.copy_fields(schema),
                }
            }
            FieldKind::Nullable(kind) => self.copy_value(*kind),
            FieldKind::Struct(schema) => self.copy_fields(schema),
        }
    }

    fn copy_string(&mut self, encoding: Encoding) -> Option<()> {
        let length = match encoding {
            Encoding::Flexible => i64::from(self.input.uvarint(&ERROR_PATH).ok()?) - 1,
            Encoding::Plain => i16::from_be_bytes(self.input.array(&ERROR_PATH).ok()?).into(),
        };
        let text = match u64::try_from(length) {
            Ok(length) => Some(String::from_utf8_lossy(
                self.input.take(&ERROR_PATH, length).ok()?,
            )),
            Err(_) => None,
        };
        let length = match &text {
            Some(text) => i16::try_from(text.len()).ok()?,
            None => -1,
        };
        match encoding {
            Encoding::Flexible => write_uvarint(&mut self.out, (i32::from(length) + 1) as u32),
            Encoding::Plain => self.out.extend(length.to_be_bytes()),
        }
        self.out.extend(text.as_deref().unwrap_or_default().bytes());
        self.last_string = text.map(Into::into);
        Some(())
    }

    /// Copies a length prefix, and returns the number of elements or bytes that follow; 0 for null.
    fn copy_length(&mut self) -> Option<u32> {
        match self.layout.encoding {
            Encoding::Flexible => Some(self.copy_varint()?.saturating_sub(1)),
            Encoding::Plain => {
                let count = i32::from_be_bytes(self.input.array(&ERROR_PATH).ok()?).max(-1);
                self.out.extend(count.to_be_bytes());
                Some(count.try_into().unwrap_or(0))
            }
        }
    }

    fn copy_bytes(&mut self, length: u64) -> Option<()> {
        self.out.extend(self.input.take(&ERROR_PATH, length).ok()?);
        Some(())
    }

    fn copy_varint(&mut self) -> Option<u32> {
        let value = self.input.uvarint(&ERROR_PATH).ok()?;
        write_uvarint(&mut self.out, value);
        Some(value)
    }
}

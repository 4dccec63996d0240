//! The encoding of each Rust type.

use std::convert::identity;
use std::sync::Arc;

use bytes::Bytes;

use super::layout::MAX_STRING_LEN;
use super::schema::{FieldKind, StructSchema};
use super::writer::{write_count, write_uvarint};
use super::{Encoding, Layout, Path, Reader, TaggedFields};
use crate::error::{DecodeError, EncodeError};
use crate::visit::Visitor;
use crate::{Float64, Uuid};

/// Initial capacity of an array. The stated count may be wrong, so memory for it is not reserved in advance.
const INITIAL_CAPACITY: usize = 4;

/// Callback for each struct of a message, with its path, its schema and its unknown tagged fields.
pub type EachStruct<'a> = dyn FnMut(&Path<'_>, &'static StructSchema, &mut TaggedFields) + 'a;

/// A type that can be encoded as a field of a Kafka message.
pub trait Wire: Sized + PartialEq {
    const KIND: FieldKind;

    /// Minimum number of bytes of a value. Used to reject an impossible array length before reading elements.
    fn min_size(layout: Layout) -> usize;
    fn write(
        &self,
        field: &'static str,
        layout: Layout,
        out: &mut Vec<u8>,
    ) -> Result<(), EncodeError>;
    /// Reads a value and advances the reader.
    fn read(path: &Path<'_>, layout: Layout, reader: &mut Reader<'_>) -> Result<Self, DecodeError>;
    fn visit(&self, layout: Layout, visitor: &mut dyn Visitor);
    /// Resets the nested fields that a version lacks, as a round trip through that version would.
    fn reduce(&mut self, _: i16) -> Result<(), EncodeError> {
        Ok(())
    }
    /// Calls the callback for each nested struct that exists in the given version, inner structs first.
    fn each_struct(&mut self, _: &Path<'_>, _: Layout, _: &mut EachStruct<'_>) {}
}

/// A type that an array may contain. It is separate from [`Wire`], so that arrays of optional values are impossible.
pub trait Element: Wire {}

/// A type that may be null, and can therefore be inside an `Option`.
pub trait NullableWire: Wire {
    /// The size of the length prefix in the plain encoding, where a length of -1 means null.
    const PLAIN_NULL: usize;

    /// Reads a value that may be null.
    fn read_nullable(
        path: &Path<'_>,
        layout: Layout,
        reader: &mut Reader<'_>,
    ) -> Result<Option<Self>, DecodeError>;

    /// Reads a value that must not be null.
    fn read_present(
        path: &Path<'_>,
        layout: Layout,
        reader: &mut Reader<'_>,
    ) -> Result<Self, DecodeError> {
        let position = reader.position();
        Self::read_nullable(path, layout, reader)?.ok_or_else(|| DecodeError::InvalidValue {
            position,
            what: path.to_string(),
            expected: "a value",
            found: "null".to_owned(),
        })
    }
}

/// A struct described with `message!`.
pub trait Described: Sized {
    /// The schema, for inspection at run time.
    const SCHEMA: &'static StructSchema;

    /// The minimum encoded size in bytes, including the tagged field count.
    fn min_size(layout: Layout) -> usize;
    fn write_fields(&self, layout: Layout, out: &mut Vec<u8>) -> Result<(), EncodeError>;
    /// Reads the fields and advances the reader.
    fn read_fields(
        path: &Path<'_>,
        layout: Layout,
        reader: &mut Reader<'_>,
    ) -> Result<Self, DecodeError>;
    fn visit_fields(&self, layout: Layout, visitor: &mut dyn Visitor);
    /// Resets the fields that `version` lacks, as a round trip through that version would.
    fn reduce(&mut self, version: i16) -> Result<(), EncodeError>;
    /// Calls the callback for the structs among the fields, then for this struct.
    fn each_struct(&mut self, path: &Path<'_>, layout: Layout, callback: &mut EachStruct<'_>);
}

/// The minimum size of a length prefix that takes `plain` bytes in the plain encoding.
fn length_prefix_size(plain: usize, layout: Layout) -> usize {
    match layout.encoding {
        Encoding::Plain => plain,
        Encoding::Flexible => 1,
    }
}

/// Implements [`Wire`] for a type whose encoding has as many bytes as the type. The short form is for integers.
macro_rules! fixed_width {
    ($type:ty, $kind:ident) => {
        fixed_width!($type, $kind, encode: Self::to_be_bytes, decode: Self::from_be_bytes, visit: integer(i64::from));
        impl Element for $type {}
    };
    ($type:ty, $kind:ident, encode: $encode:expr, decode: $decode:expr, visit: $visit:ident($convert:expr)) => {
        impl Wire for $type {
            const KIND: FieldKind = FieldKind::$kind;

            fn min_size(_: Layout) -> usize {
                size_of::<$type>()
            }

            fn write(&self, _: &'static str, _: Layout, out: &mut Vec<u8>) -> Result<(), EncodeError> {
                out.extend_from_slice(&$encode(*self));
                Ok(())
            }

            fn read(path: &Path<'_>, _: Layout, reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
                reader.array(path).map($decode)
            }

            fn visit(&self, _: Layout, visitor: &mut dyn Visitor) {
                visitor.$visit($convert(*self));
            }
        }
    };
}

fixed_width!(i8, Int8);
fixed_width!(i16, Int16);
fixed_width!(u16, Uint16);
fixed_width!(i32, Int32);
fixed_width!(i64, Int64);
fixed_width!(bool, Bool, encode: |flag| [u8::from(flag)], decode: |[byte]| byte != 0, visit: boolean(identity));
fixed_width!(Uuid, Uuid, encode: |id: Uuid| *id.as_bytes(), decode: Uuid::from_bytes, visit: uuid(identity));
fixed_width!(
    Float64, Float64,
    encode: |value: Float64| value.to_bits().to_be_bytes(),
    decode: |bytes| Float64::from_bits(u64::from_be_bytes(bytes)),
    visit: float(Float64::get)
);

impl Element for Uuid {}

/// Implements the encoding for owned and shared text.
macro_rules! text {
    ($($type:ty),*) => {$(
        impl Wire for $type {
            const KIND: FieldKind = FieldKind::String;

            fn min_size(layout: Layout) -> usize {
                length_prefix_size(2, layout)
            }

            fn write(&self, field: &'static str, layout: Layout, out: &mut Vec<u8>) -> Result<(), EncodeError> {
                let len = self.len();
                if len > MAX_STRING_LEN {
                    return Err(EncodeError::StringTooLong { field, len });
                }
                match layout.encoding {
                    Encoding::Flexible => write_uvarint(out, len as u32 + 1),
                    Encoding::Plain => out.extend_from_slice(&(len as i16).to_be_bytes()),
                }
                out.extend_from_slice(self.as_bytes());
                Ok(())
            }

            fn read(path: &Path<'_>, layout: Layout, reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
                Self::read_present(path, layout, reader)
            }

            fn visit(&self, _: Layout, visitor: &mut dyn Visitor) {
                visitor.string(self);
            }
        }

        impl Element for $type {}

        impl NullableWire for $type {
            const PLAIN_NULL: usize = 2;

            fn read_nullable(
                path: &Path<'_>,
                layout: Layout,
                reader: &mut Reader<'_>,
            ) -> Result<Option<Self>, DecodeError> {
                Ok(read_text(path, layout, reader)?.map(Self::from))
            }
        }
    )*};
}

text! { String, Arc<str> }

fn read_text<'a>(
    path: &Path<'_>,
    layout: Layout,
    reader: &mut Reader<'a>,
) -> Result<Option<&'a str>, DecodeError> {
    let position = reader.position();
    let Some(len) = reader.string_len(path, layout.encoding)? else {
        return Ok(None);
    };
    let invalid = |position, expected, found| DecodeError::InvalidValue {
        position,
        what: path.to_string(),
        expected,
        found,
    };
    if len > reader.max_string_len() {
        let expected = "a string of at most 32767 bytes";
        return Err(invalid(position, expected, format!("one of {len}")));
    }
    let start = reader.position();
    let bytes = reader.take(path, len as u64)?;
    std::str::from_utf8(bytes).map(Some).map_err(|error| {
        let valid = error.valid_up_to();
        invalid(
            start + valid,
            "UTF-8",
            format!("byte 0x{:02x}", bytes[valid]),
        )
    })
}

impl Wire for Bytes {
    const KIND: FieldKind = FieldKind::Bytes;

    fn min_size(layout: Layout) -> usize {
        length_prefix_size(4, layout)
    }

    fn write(
        &self,
        field: &'static str,
        layout: Layout,
        out: &mut Vec<u8>,
    ) -> Result<(), EncodeError> {
        write_count(field, self.len(), layout.encoding, out)?;
        out.extend_from_slice(self);
        Ok(())
    }

    fn read(path: &Path<'_>, layout: Layout, reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Self::read_present(path, layout, reader)
    }

    fn visit(&self, _: Layout, visitor: &mut dyn Visitor) {
        visitor.bytes(self);
    }
}

impl NullableWire for Bytes {
    const PLAIN_NULL: usize = 4;

    fn read_nullable(
        path: &Path<'_>,
        layout: Layout,
        reader: &mut Reader<'_>,
    ) -> Result<Option<Self>, DecodeError> {
        match reader.count(path, layout.encoding, 1)? {
            Some(len) => reader.take_bytes(path, len as u64).map(Some),
            None => Ok(None),
        }
    }
}

impl<T: Element> Wire for Vec<T> {
    const KIND: FieldKind = FieldKind::Array(&T::KIND);

    fn min_size(layout: Layout) -> usize {
        length_prefix_size(4, layout)
    }

    fn write(
        &self,
        field: &'static str,
        layout: Layout,
        out: &mut Vec<u8>,
    ) -> Result<(), EncodeError> {
        write_count(field, self.len(), layout.encoding, out)?;
        self.iter()
            .try_for_each(|element| element.write(field, layout, out))
    }

    fn read(path: &Path<'_>, layout: Layout, reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Self::read_present(path, layout, reader)
    }

    fn visit(&self, layout: Layout, visitor: &mut dyn Visitor) {
        visitor.begin_array(self.len());
        for element in self {
            element.visit(layout, visitor);
        }
        visitor.end_array();
    }

    fn reduce(&mut self, version: i16) -> Result<(), EncodeError> {
        self.iter_mut()
            .try_for_each(|element| element.reduce(version))
    }

    fn each_struct(&mut self, path: &Path<'_>, layout: Layout, callback: &mut EachStruct<'_>) {
        for (index, element) in self.iter_mut().enumerate() {
            element.each_struct(&Path::Element(path, index), layout, callback);
        }
    }
}

impl<T: Element> NullableWire for Vec<T> {
    const PLAIN_NULL: usize = 4;

    fn read_nullable(
        path: &Path<'_>,
        layout: Layout,
        reader: &mut Reader<'_>,
    ) -> Result<Option<Self>, DecodeError> {
        let Some(len) = reader.count(path, layout.encoding, T::min_size(layout))? else {
            return Ok(None);
        };
        let mut elements = Vec::with_capacity(len.min(INITIAL_CAPACITY));
        for index in 0..len {
            elements.push(T::read(&Path::Element(path, index), layout, reader)?);
        }
        Ok(Some(elements))
    }
}

impl<T: NullableWire> Wire for Option<T> {
    const KIND: FieldKind = FieldKind::Nullable(&T::KIND);

    fn min_size(layout: Layout) -> usize {
        T::min_size(layout)
    }

    fn write(
        &self,
        field: &'static str,
        layout: Layout,
        out: &mut Vec<u8>,
    ) -> Result<(), EncodeError> {
        match (self, layout.encoding) {
            (Some(value), _) => value.write(field, layout, out)?,
            (None, Encoding::Flexible) => out.push(0),
            (None, Encoding::Plain) => out.resize(out.len() + T::PLAIN_NULL, 0xff),
        }
        Ok(())
    }

    fn read(path: &Path<'_>, layout: Layout, reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        T::read_nullable(path, layout, reader)
    }

    fn visit(&self, layout: Layout, visitor: &mut dyn Visitor) {
        match self {
            Some(value) => value.visit(layout, visitor),
            None => visitor.null(),
        }
    }

    fn reduce(&mut self, version: i16) -> Result<(), EncodeError> {
        self.iter_mut().try_for_each(|value| value.reduce(version))
    }

    fn each_struct(&mut self, path: &Path<'_>, layout: Layout, callback: &mut EachStruct<'_>) {
        if let Some(value) = self {
            value.each_struct(path, layout, callback);
        }
    }
}

impl<T: Described + PartialEq> Wire for T {
    const KIND: FieldKind = FieldKind::Struct(T::SCHEMA);

    fn min_size(layout: Layout) -> usize {
        <T as Described>::min_size(layout)
    }

    fn write(&self, _: &'static str, layout: Layout, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        self.write_fields(layout, out)
    }

    fn read(path: &Path<'_>, layout: Layout, reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Self::read_fields(path, layout, reader)
    }

    fn visit(&self, layout: Layout, visitor: &mut dyn Visitor) {
        self.visit_fields(layout, visitor);
    }

    fn reduce(&mut self, version: i16) -> Result<(), EncodeError> {
        Described::reduce(self, version)
    }

    fn each_struct(&mut self, path: &Path<'_>, layout: Layout, callback: &mut EachStruct<'_>) {
        Described::each_struct(self, path, layout, callback);
    }
}

impl<T: Described + PartialEq> Element for T {}

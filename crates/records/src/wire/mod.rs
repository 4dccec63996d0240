//! Kafka's encodings, and [`message!`](crate::wire::message), the macro that generates the codec of a message from
//! its field declarations.
//!
//! * `reader` reads values from a slice. It first compares every length with the number of remaining bytes.
//! * `wire_type` defines the encoding of each Rust type.
//! * `writer` writes lengths.
//! * `field` decides whether a version has a field, and whether it is tagged.
//! * `layout` describes the encoding of a version, and paths to values inside a message.
//! * `schema` exposes message schemas at run time.
//! * `tagged_fields` reads and writes tagged fields, and preserves those that the schema does not define.
//! * `trace` receives the position of each field that is read.
//! * `message` is the macro.
//!
//! The readers accept the same input as Kafka. Any non-zero byte is true. Varints may be longer than necessary.
//! Tagged fields may be in any order, and the last of two with the same tag wins. A version above the newest known
//! one is read like the newest. There are two exceptions, which are errors here. Kafka accepts text that is not
//! UTF-8, and inserts replacement characters. Kafka also accepts a tagged field whose content is shorter or longer
//! than its stated size, and continues where the content ended.
//!
//! # The flexible encoding
//!
//! All records use this encoding. A struct consists of its fields in schema order, and then its tagged fields.
//!
//! * Integers are big endian.
//! * A `uvarint` is in base 128, with the lowest group first. The high bit is set on all bytes except the last.
//! * Strings, bytes and arrays begin with their length + 1 as a `uvarint`; 0 is null.
//! * A nullable struct begins with an `int8`: −1 is null, and 1 is present.
//! * The tagged fields are their number, and then each one's tag, size and bytes, in ascending order of the tags. The three
//!   numbers are in `uvarint` form. A tagged field with its default value is omitted.

mod field;
mod layout;
mod message;
mod reader;
mod schema;
mod tagged_fields;
mod trace;
mod wire_type;
mod writer;

pub use field::{
    downgrade_field, each_struct_of_field, field_size, next_field, read_field, read_tagged_field,
    visit_field, write_field,
};
pub use layout::{Encoding, Layout, Path};
#[doc(inline)]
pub use message::message;
pub use reader::Reader;
pub use schema::{Exposure, FieldKind, FieldSchema, StructSchema};
pub use tagged_fields::{TaggedField, TaggedFields, TaggedWriter, read_tagged, write_tagged};
pub use trace::FieldTrace;
pub use wire_type::{Described, EachStruct, Element, NullableWire, Wire};
pub use writer::write_uvarint;

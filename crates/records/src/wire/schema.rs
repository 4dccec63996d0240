//! Message schemas that can be inspected at run time.

use crate::visit::{Secrecy, Visitor};

/// The type of a field in the encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldKind {
    /// One byte: 0 or 1.
    Bool,
    Int8,
    Int16,
    Uint16,
    Int32,
    Int64,
    /// Eight bytes: an IEEE 754 double.
    Float64,
    /// A length and UTF-8 text.
    String,
    /// A length and bytes.
    Bytes,
    Uuid,
    /// A count and the elements.
    Array(&'static FieldKind),
    /// A value of this type, or null.
    Nullable(&'static FieldKind),
    Struct(&'static StructSchema),
}

/// Whether a [`Visitor`] receives a field as public, as secret, or not at all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exposure {
    Public,
    Secret,
    /// Hidden from visitors. Callers print such a value (the version of a control record, for example) beside the other fields.
    Hidden,
}

impl Exposure {
    pub(super) fn secrecy(self) -> Secrecy {
        match self {
            Exposure::Secret => Secrecy::Secret,
            Exposure::Public | Exposure::Hidden => Secrecy::Public,
        }
    }
}

/// A field in Kafka's message definitions.
#[derive(Clone, Copy, Debug)]
pub struct FieldSchema {
    /// Kafka's JSON name, such as `featureLevel`.
    pub name: &'static str,
    pub kind: FieldKind,
    /// First version that has the field.
    pub since: i16,
    /// Last version that has the field; `i16::MAX` if there is no last one.
    pub until: i16,
    /// Whether a version without this field silently drops its value. If not, such a version can only be written
    /// while the field has its default value.
    pub ignorable: bool,
    pub tag: Option<u32>,
    pub exposure: Exposure,
    /// Passes the default value of the field to a visitor.
    pub visit_default: fn(&mut dyn Visitor),
}

/// The fields of a message or of a struct inside it, in the order of Kafka's schema.
#[derive(Clone, Copy, Debug)]
pub struct StructSchema {
    /// Name, such as `RegisterBrokerRecord`.
    pub name: &'static str,
    pub fields: &'static [FieldSchema],
}

impl PartialEq for StructSchema {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for StructSchema {}

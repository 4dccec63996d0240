//! The encoding of a message version, and paths to values inside a message.

use std::fmt;

/// Longest string in bytes; Kafka stores the length as a Java `short`.
pub(super) const MAX_STRING_LEN: usize = 0x7fff;

/// How lengths are encoded, and whether a struct has tagged fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    /// Kafka's non-flexible encoding: fixed-width lengths, −1 for null.
    Plain,
    /// Varint lengths plus one, 0 for null; tagged fields at the end of every struct (KIP-482).
    Flexible,
}

/// Version and encoding of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Layout {
    pub version: i16,
    pub encoding: Encoding,
}

impl Layout {
    /// The layout of a message that is flexible in all versions, as all records are.
    pub const fn flexible(version: i16) -> Self {
        Layout {
            version,
            encoding: Encoding::Flexible,
        }
    }

    /// The layout of a message that is flexible from version `first_flexible` on.
    pub const fn for_version(version: i16, first_flexible: i16) -> Self {
        Layout {
            version,
            encoding: if version < first_flexible {
                Encoding::Plain
            } else {
                Encoding::Flexible
            },
        }
    }
}

/// The path to a value inside a message. It is a stack-allocated linked list, and is converted to text only on demand,
/// for example for an error message.
#[derive(Clone, Copy, Debug)]
pub enum Path<'a> {
    /// The name of the message.
    Root(&'static str),
    Field(&'a Path<'a>, &'static str),
    Element(&'a Path<'a>, usize),
}

impl Path<'_> {
    /// The path inside the message, such as `topics[0].partitions[0]`; empty for the message itself.
    pub fn relative_to_root(&self) -> String {
        let full = self.to_string();
        match full.split_once('.') {
            Some((_, relative)) => relative.to_owned(),
            None => String::new(),
        }
    }
}

impl fmt::Display for Path<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Path::Root(message) => f.write_str(message),
            Path::Field(parent, name) => write!(f, "{parent}.{name}"),
            Path::Element(array, index) => write!(f, "{array}[{index}]"),
        }
    }
}

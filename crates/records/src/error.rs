//! Errors of decoding and encoding.

use std::fmt;

/// Invalid bytes. Positions count from the first byte of the decoder's input.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The bytes end inside a value.
    #[error("byte {position}: {what}: expected {expected} more bytes, found {found}")]
    UnexpectedEnd {
        /// Position at which the value starts.
        position: usize,
        /// Path of the field, such as `PartitionRecord.replicas[0]`, or the part that was being read.
        what: String,
        /// Number of bytes that the value still needs.
        expected: u64,
        /// Number of bytes that remain.
        found: usize,
    },
    /// A value that is not allowed for this field.
    #[error("byte {position}: {what}: expected {expected}, found {found}")]
    InvalidValue {
        /// Position at which the value starts.
        position: usize,
        /// Path of the field, such as `PartitionRecord.replicas[0]`, or the part that was being read.
        what: String,
        /// The allowed values.
        expected: &'static str,
        found: String,
    },
    /// Frame version 0, which only the preview in Kafka 2.8 wrote, or a frame version that no release writes.
    #[error("byte 0: frame version: expected 1, found {found}{}", preview_note(*found))]
    FrameVersion { found: u32 },
    /// No metadata record has this API key.
    #[error(
        "byte {position}: api key: expected a metadata record type, found unknown type {found}"
    )]
    UnknownRecordType { position: usize, found: u32 },
    /// Additional bytes after the last field.
    #[error("byte {position}: expected the end of {what}, found {found} more bytes")]
    TrailingBytes {
        /// Position at which the value ended.
        position: usize,
        /// The record or struct that was read.
        what: String,
        found: usize,
    },
}

fn preview_note(frame_version: u32) -> &'static str {
    if frame_version == 0 {
        " (the preview format of 2.8, which cannot be upgraded)"
    } else {
        ""
    }
}

impl DecodeError {
    /// Position of the first invalid byte, counted from the first byte of the decoder's input.
    pub fn position(&self) -> usize {
        match self {
            DecodeError::UnexpectedEnd { position, .. }
            | DecodeError::InvalidValue { position, .. }
            | DecodeError::UnknownRecordType { position, .. }
            | DecodeError::TrailingBytes { position, .. } => *position,
            DecodeError::FrameVersion { .. } => 0,
        }
    }

    /// Describes what the decoder expected.
    pub fn expected(&self) -> String {
        match self {
            DecodeError::UnexpectedEnd { what, expected, .. } => {
                format!("{expected} more bytes of {what}")
            }
            DecodeError::InvalidValue { what, expected, .. } => format!("{expected} as {what}"),
            DecodeError::FrameVersion { .. } => "frame version 1".to_owned(),
            DecodeError::UnknownRecordType { .. } => "the api key of a metadata record".to_owned(),
            DecodeError::TrailingBytes { what, .. } => format!("the end of {what}"),
        }
    }

    /// Describes what the decoder found.
    pub fn found(&self) -> String {
        match self {
            DecodeError::UnexpectedEnd { found, .. } => format!("{found} bytes"),
            DecodeError::InvalidValue { found, .. } => found.clone(),
            DecodeError::FrameVersion { found } => format!("{found}{}", preview_note(*found)),
            DecodeError::UnknownRecordType { found, .. } => format!("unknown type {found}"),
            DecodeError::TrailingBytes { found, .. } => format!("{found} more bytes"),
        }
    }
}

/// A record that cannot be encoded in its schema version.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EncodeError {
    /// The schema version lacks a field, and the field does not have its default value.
    #[error(
        "{record}: field {field} exists since version {since}; version {version} cannot carry a non-default value"
    )]
    FieldNotInVersion {
        record: &'static str,
        /// The field, by its JSON name.
        field: &'static str,
        /// First version that has the field.
        since: i16,
        version: i16,
    },
    /// A string of more than 32767 bytes.
    #[error("field {field}: a string holds at most 32767 bytes, found {len}")]
    StringTooLong {
        /// The field, by its JSON name.
        field: &'static str,
        len: usize,
    },
    /// An array or byte string whose length the format cannot represent.
    #[error("field {field}: {len} is more than the format can count")]
    TooLong {
        /// The field, by its JSON name.
        field: &'static str,
        len: usize,
    },
    /// Unknown tagged fields that cannot be written together with the known fields.
    #[error("{record}: unknown tagged field {tag}: {problem}")]
    UnknownTag {
        record: &'static str,
        tag: u32,
        problem: TagProblem,
    },
    #[error("{record}: version {version} does not exist")]
    NegativeVersion { record: &'static str, version: i16 },
}

/// Why an unknown tagged field cannot be written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TagProblem {
    /// The schema defines a field with this tag.
    Known,
    /// The tag is not greater than the tag before it.
    Order,
}

impl TagProblem {
    pub const fn reason(self) -> &'static str {
        match self {
            TagProblem::Known => "the schema has a field of this tag",
            TagProblem::Order => "tags must ascend",
        }
    }
}

impl fmt::Display for TagProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.reason())
    }
}

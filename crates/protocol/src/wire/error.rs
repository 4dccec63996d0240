use raft_log::Corrupt;

use super::api::{Api, Kind};
use crate::message::{ContentError, UnsupportedVersion};

/// Why a message cannot be encoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EncodeError {
    /// No Kafka release supports this version of the API.
    #[error("{api} has no version {version}")]
    NoSuchVersion { api: Api, version: i16 },
    /// The header of a frame does not match its message.
    #[error("the header announces {expected}, the message is {found}")]
    OtherMessage {
        /// The message type (API and direction) that the header implies.
        expected: Kind,
        found: Kind,
    },
    /// The message has a value that the version cannot represent.
    #[error(transparent)]
    Unsupported(#[from] UnsupportedVersion),
    /// A string or an array is longer than the format allows. Also covers codec errors that have no variant of their own.
    #[error("{kind}: {reason}")]
    TooLong { kind: Kind, reason: String },
    /// An unknown tagged field cannot be written. Possible reasons: the message has no such struct, the version has
    /// no tagged fields, the schema already has this tag, or the tags are not in ascending order.
    #[error("{kind}: unknown tagged field {tag} within \"{within}\" has no place: {reason}")]
    UnknownTag {
        kind: Kind,
        /// Path of the struct that should contain the field.
        within: String,
        tag: u32,
        reason: &'static str,
    },
}

/// Why bytes cannot be decoded. Positions are relative to the start of the input.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// No Kafka release supports this version of the API.
    #[error("{api} has no version {version}")]
    NoSuchVersion { api: Api, version: i16 },
    #[error("byte {position}: expected the number of an API, found {found}")]
    NoSuchApi { position: usize, found: i16 },
    /// The bytes do not match the schema of the expected message.
    #[error(transparent)]
    Malformed(#[from] records::DecodeError),
    /// The size of a frame is negative, or exceeds the receiver's limit.
    #[error("byte 0: expected a frame of at most {limit} bytes, found {found}")]
    FrameSize {
        limit: usize,
        /// The value of the size prefix.
        found: i32,
    },
    /// A well-formed message with an unacceptable value, such as a topic other than the metadata topic, or an invalid port.
    #[error("{field}: expected {expected}, found {found}")]
    Content {
        /// Path of the field.
        field: String,
        /// Description of the acceptable values.
        expected: &'static str,
        found: String,
    },
    /// The record batches in a fetch response are corrupt. Positions are relative to the first batch.
    #[error("FetchResponse.responses[0].partitions[0].records: {0}")]
    Records(#[from] Corrupt),
}

impl EncodeError {
    pub(super) fn from_codec(kind: Kind, version: i16, error: &records::EncodeError) -> Self {
        match (error, kind.api) {
            (records::EncodeError::FieldNotInVersion { .. }, Api::Raft(api)) => {
                EncodeError::Unsupported(UnsupportedVersion { api, version })
            }
            _ => EncodeError::TooLong {
                kind,
                reason: error.to_string(),
            },
        }
    }
}

impl DecodeError {
    pub(super) fn from_content(kind: Kind, content: ContentError) -> Self {
        match content {
            ContentError::Field {
                field,
                expected,
                found,
            } => DecodeError::Content {
                field: format!("{kind}.{field}"),
                expected,
                found,
            },
            ContentError::Records(corrupt) => DecodeError::Records(corrupt),
        }
    }

    /// Position of the first invalid byte, if it is known.
    pub fn position(&self) -> Option<usize> {
        match self {
            DecodeError::NoSuchApi { position, .. } => Some(*position),
            DecodeError::Malformed(error) => Some(error.position()),
            DecodeError::FrameSize { .. } => Some(0),
            DecodeError::NoSuchVersion { .. }
            | DecodeError::Content { .. }
            | DecodeError::Records(_) => None,
        }
    }
}

//! [`OpaqueRecord`]: a record of a type that kraftsim does not know.
//!
//! [`MetadataRecord`] has no variant for such a record, so it is stored as a no-op record with its name and bytes in tagged fields. It
//! keeps its offset, and has no effect on the metadata image.

use bytes::Bytes;

use crate::metadata::{MetadataRecord, NoOpRecord, VersionedRecord};

/// These two tags are negative as Java `int`s, so no Kafka schema can use them.
const NAME_TAG: u32 = u32::MAX - 1;
const BYTES_TAG: u32 = u32::MAX;

/// The name and the undecoded bytes of a record of an unknown type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OpaqueRecord<'a> {
    /// Kafka's name of the type, such as `TOPIC_RECORD`.
    pub type_name: &'a str,
    /// The record as the log stores it.
    pub bytes: &'a [u8],
}

impl VersionedRecord {
    pub(super) fn new_opaque(type_name: &str, version: i16, bytes: &[u8]) -> Self {
        let mut record = NoOpRecord::default();
        for (tag, content) in [(NAME_TAG, type_name.as_bytes()), (BYTES_TAG, bytes)] {
            record
                .unknown_tagged_fields
                .push(tag, Bytes::copy_from_slice(content));
        }
        VersionedRecord::new(version, record)
    }

    /// The unknown record that this no-op record wraps; `None` for any other record.
    #[doc(hidden)]
    pub fn as_opaque(&self) -> Option<OpaqueRecord<'_>> {
        let MetadataRecord::NoOp(record) = &self.record else {
            return None;
        };
        match record.unknown_tagged_fields.as_slice() {
            [name, bytes] if (name.tag, bytes.tag) == (NAME_TAG, BYTES_TAG) => Some(OpaqueRecord {
                type_name: std::str::from_utf8(&name.data).ok()?,
                bytes: &bytes.data,
            }),
            _ => None,
        }
    }
}

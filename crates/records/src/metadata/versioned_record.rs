//! [`VersionedRecord`]: a record with the version of its schema.

use super::{FeatureLevelRecord, MetadataRecord, RecordKind};
use crate::visit::Visitor;
use crate::wire::{Described, FieldTrace, Layout, Path, Reader, write_uvarint};
use crate::{DecodeError, EncodeError};

/// The version of the header ("frame") that precedes a record's fields. Every release since Kafka 3.0 writes 1.
const FRAME_VERSION: u32 = 1;
/// An initial buffer capacity, in bytes, that fits nearly all records.
pub const RECORD_BUFFER_CAPACITY: usize = 384;

/// The fields of one kind of metadata record.
pub trait RecordBody: Described {
    const KIND: RecordKind;

    /// Appends the same bytes as [`VersionedRecord::encode`], without first cloning `self` into a [`VersionedRecord`].
    fn encode_as(&self, version: i16, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        write_frame(Self::KIND, version, out, |out| {
            self.write_fields(Layout::flexible(version), out)
        })
    }
}

fn write_frame(
    kind: RecordKind,
    version: i16,
    out: &mut Vec<u8>,
    write_body: impl FnOnce(&mut Vec<u8>) -> Result<(), EncodeError>,
) -> Result<(), EncodeError> {
    let Ok(version) = u32::try_from(version) else {
        let record = kind.name();
        return Err(EncodeError::NegativeVersion { record, version });
    };
    let start = out.len();
    write_uvarint(out, FRAME_VERSION);
    write_uvarint(out, kind.api_key());
    write_uvarint(out, version);
    write_body(out).inspect_err(|_| out.truncate(start))
}

/// A metadata record with the version of its schema: Kafka's `ApiMessageAndVersion`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VersionedRecord {
    pub version: i16,
    pub record: MetadataRecord,
}

impl VersionedRecord {
    /// Combines a record with the version in which it is written.
    pub fn new(version: i16, record: impl Into<MetadataRecord>) -> Self {
        Self {
            version,
            record: record.into(),
        }
    }

    /// Appends the frame version, API key, version and body to `out`. An error leaves `out` unchanged.
    pub fn encode(&self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        write_frame(self.record.kind(), self.version, out, |out| {
            self.record.write(self.version, out)
        })
    }

    /// Number of bytes that [`encode`](Self::encode) appends.
    pub fn encoded_len(&self) -> Result<usize, EncodeError> {
        let mut out = Vec::with_capacity(RECORD_BUFFER_CAPACITY);
        self.encode(&mut out)?;
        Ok(out.len())
    }

    /// Decodes the value of one non-control log record. Trailing bytes are an error.
    ///
    /// A version above the newest known one is read like the newest, as in Kafka. Its new tagged fields are kept as unknown fields.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        Self::decode_with(Reader::new(bytes))
    }

    /// Like `decode`, but strings may be longer than 32767 bytes. Such a record can be held in memory but not written.
    pub fn decode_without_string_limit(bytes: &[u8]) -> Result<Self, DecodeError> {
        Self::decode_with(Reader::without_string_limit(bytes))
    }

    /// Like `decode`, and reports to `trace` the position of each field.
    pub fn decode_traced(bytes: &[u8], trace: &dyn FieldTrace) -> Result<Self, DecodeError> {
        Self::decode_with(Reader::traced(bytes, trace))
    }

    fn decode_with(mut reader: Reader<'_>) -> Result<Self, DecodeError> {
        let frame_version = reader.traced_uvarint(&Path::Root("frame version"))?;
        if frame_version != FRAME_VERSION {
            return Err(DecodeError::FrameVersion {
                found: frame_version,
            });
        }
        let position = reader.position();
        let api_key = reader.traced_uvarint(&Path::Root("api key"))?;
        let kind = RecordKind::from_api_key(api_key).ok_or(DecodeError::UnknownRecordType {
            position,
            found: api_key,
        })?;
        let position = reader.position();
        let version = reader.traced_uvarint(&Path::Root("record version"))?;
        let version = i16::try_from(version).map_err(|_| DecodeError::InvalidValue {
            position,
            what: "record version".to_owned(),
            expected: "at most 32767",
            found: version.to_string(),
        })?;
        let record = kind.read(version, &mut reader)?;
        reader.finish(&Path::Root(kind.name()))?;
        Ok(Self { version, record })
    }

    /// Visits the fields that the record has in its version.
    pub fn accept(&self, visitor: &mut dyn Visitor) {
        self.record.accept(self.version, visitor);
    }
}

/// The record that finalizes a feature level.
pub fn feature_record(name: &str, level: i16) -> VersionedRecord {
    let record = FeatureLevelRecord {
        name: name.to_owned(),
        feature_level: level,
        ..Default::default()
    };
    VersionedRecord::new(0, record)
}

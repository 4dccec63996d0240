//! [`ControlRecord`]: one record of a control batch.

use bytes::Bytes;

use crate::visit::{Secrecy, Visitor};
use crate::wire::{Described, FieldTrace, Layout, Path, Reader};
use crate::{DecodeError, EncodeError};

/// The version of the key that every release writes.
const KEY_VERSION: i16 = 0;
const KEY_VERSION_FIELD: Path<'_> = Path::Root("version of a control record's key");

/// Generates `ControlKind` and `ControlRecord` from rows of `Variant(Message) = type id, newest version, description`.
macro_rules! control_records {
    ($($variant:ident($message:ident) = $type_id:literal, newest $newest:literal, $doc:literal;)*) => {
        /// The type of a control record: Kafka's `ControlRecordType`, limited to the types of the metadata log.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum ControlKind {
            $(
                #[doc = $doc]
                $variant = $type_id,
            )*
        }

        impl ControlKind {
            /// All known kinds, ordered by type id.
            pub const ALL: &'static [ControlKind] = &[$(ControlKind::$variant),*];

            pub fn from_type_id(type_id: i16) -> Option<Self> {
                match type_id {
                    $($type_id => Some(ControlKind::$variant),)*
                    _ => None,
                }
            }

            /// The type id in the key.
            pub const fn type_id(self) -> i16 {
                self as i16
            }

            /// The name, such as `LeaderChange`.
            pub const fn type_name(self) -> &'static str {
                match self {
                    $(ControlKind::$variant => stringify!($variant),)*
                }
            }

            /// Newest version of the value's schema.
            pub const fn newest_version(self) -> i16 {
                match self {
                    $(ControlKind::$variant => $newest,)*
                }
            }

            /// The fields of the value.
            pub const fn schema(self) -> &'static crate::wire::StructSchema {
                match self {
                    $(ControlKind::$variant => <super::$message as Described>::SCHEMA,)*
                }
            }

            fn read(self, layout: Layout, reader: &mut Reader<'_>) -> Result<ControlRecord, DecodeError> {
                match self {
                    $(ControlKind::$variant => {
                        <super::$message as Described>::read_fields(
                            &Path::Root(self.type_name()),
                            layout,
                            reader,
                        ).map(ControlRecord::$variant)
                    })*
                }
            }
        }

        /// A record of a control batch.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum ControlRecord {
            $(
                #[doc = $doc]
                $variant(super::$message),
            )*
            /// A type or a key format that no release writes into the metadata log.
            Unknown {
                key_version: i16,
                type_id: i16,
                /// The bytes of the key after the version and the type id.
                rest_of_key: Bytes,
                /// The undecoded value.
                value: Bytes,
            },
        }

        impl ControlRecord {
            pub const fn kind(&self) -> Option<ControlKind> {
                match self {
                    $(ControlRecord::$variant(_) => Some(ControlKind::$variant),)*
                    ControlRecord::Unknown { .. } => None,
                }
            }

            /// The type id in the key.
            pub const fn type_id(&self) -> i16 {
                match self {
                    $(ControlRecord::$variant(_) => $type_id,)*
                    ControlRecord::Unknown { type_id, .. } => *type_id,
                }
            }

            /// The version in the value; `None` for an unknown type.
            pub const fn version(&self) -> Option<i16> {
                match self {
                    $(ControlRecord::$variant(message) => Some(message.version),)*
                    ControlRecord::Unknown { .. } => None,
                }
            }

            /// Appends the value to `out`. An error leaves `out` unchanged.
            pub fn encode_value(&self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
                let start = out.len();
                match self {
                    $(ControlRecord::$variant(message) => {
                        message.write_fields(ControlKind::$variant.layout(message.version), out)
                    })*
                    ControlRecord::Unknown { value, .. } => {
                        out.extend_from_slice(value);
                        Ok(())
                    }
                }
                .inspect_err(|_| out.truncate(start))
            }

            /// Visits the fields that the value has in its version.
            pub fn accept(&self, visitor: &mut dyn Visitor) {
                match self {
                    $(ControlRecord::$variant(message) => {
                        message.visit_fields(ControlKind::$variant.layout(message.version), visitor);
                    })*
                    ControlRecord::Unknown { type_id, value, .. } => {
                        visitor.begin_struct();
                        visitor.field("type", Secrecy::Public);
                        visitor.integer(i64::from(*type_id));
                        visitor.field("value", Secrecy::Public);
                        visitor.bytes(value);
                        visitor.end_struct();
                    }
                }
            }
        }

        $(
            impl From<super::$message> for ControlRecord {
                fn from(message: super::$message) -> Self {
                    ControlRecord::$variant(message)
                }
            }
        )*
    };
}

control_records! {
    LeaderChange(LeaderChangeMessage) = 2, newest 1, "A leader begins its epoch.";
    SnapshotHeader(SnapshotHeaderRecord) = 3, newest 0, "First record of a checkpoint.";
    SnapshotFooter(SnapshotFooterRecord) = 4, newest 0, "Last record of a checkpoint.";
    KRaftVersion(KRaftVersionRecord) = 5, newest 0, "The finalized kraft.version.";
    KRaftVoters(VotersRecord) = 6, newest 0, "The voter set.";
}

impl ControlKind {
    /// The layout of a value with this `version`. As in Kafka, a version above the newest known one is read with the newest layout.
    fn layout(self, version: i16) -> Layout {
        Layout::flexible(version.clamp(0, self.newest_version()))
    }
}

impl ControlRecord {
    /// `LeaderChange`, `KRaftVoters` and so on; `Unknown` for an unknown type.
    pub const fn type_name(&self) -> &'static str {
        match self.kind() {
            Some(kind) => kind.type_name(),
            None => "Unknown",
        }
    }

    /// Appends the key: its version, then the type id.
    pub fn encode_key(&self, out: &mut Vec<u8>) {
        match self {
            ControlRecord::Unknown {
                key_version,
                type_id,
                rest_of_key,
                ..
            } => {
                out.extend_from_slice(&key_version.to_be_bytes());
                out.extend_from_slice(&type_id.to_be_bytes());
                out.extend_from_slice(rest_of_key);
            }
            record => {
                out.extend_from_slice(&KEY_VERSION.to_be_bytes());
                out.extend_from_slice(&record.type_id().to_be_bytes());
            }
        }
    }

    /// Decodes one record. The position in an error is relative to `key` or to `value`, whichever is invalid.
    pub fn decode(key: &[u8], value: &[u8]) -> Result<Self, DecodeError> {
        Self::decode_with(key, value, Reader::new(value))
    }

    /// Like `decode`, and reports to `trace` the position of each field of the value.
    pub fn decode_traced(
        key: &[u8],
        value: &[u8],
        trace: &dyn FieldTrace,
    ) -> Result<Self, DecodeError> {
        Self::decode_with(key, value, Reader::traced(value, trace))
    }

    fn decode_with(
        key: &[u8],
        value: &[u8],
        mut value_reader: Reader<'_>,
    ) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(key);
        let key_version = i16::from_be_bytes(reader.array(&KEY_VERSION_FIELD)?);
        if key_version < 0 {
            return Err(DecodeError::InvalidValue {
                position: 0,
                what: KEY_VERSION_FIELD.to_string(),
                expected: "0 or more",
                found: key_version.to_string(),
            });
        }
        let type_id = i16::from_be_bytes(reader.array(&Path::Root("type of a control record"))?);
        let rest = reader.take(
            &Path::Root("key of a control record"),
            reader.remaining() as u64,
        )?;
        let is_known_key = key_version == KEY_VERSION && rest.is_empty();
        let Some(kind) = ControlKind::from_type_id(type_id).filter(|_| is_known_key) else {
            return Ok(ControlRecord::Unknown {
                key_version,
                type_id,
                rest_of_key: Bytes::copy_from_slice(rest),
                value: Bytes::copy_from_slice(value),
            });
        };
        let version = i16::from_be_bytes(Reader::new(value).array(&Path::Root("version"))?);
        let record = kind.read(kind.layout(version), &mut value_reader)?;
        value_reader.finish(&Path::Root(kind.type_name()))?;
        Ok(record)
    }
}

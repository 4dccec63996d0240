//! The content of the log: metadata and control records, feature levels and ids, and their conversion from and to
//! bytes.
//!
//! KRaft stores a cluster's metadata as a log of changes. A *metadata record* is one change, such as a new topic or a broker's
//! registration. It begins with its type and version, and `metadata.version` decides which of them a controller may write. A
//! *control record* belongs to raft itself: it marks a new leader, a set of voters, or the ends of a snapshot.
//!
//! This crate does not cover batches, files and disks (`raft-log`), the effect of a record on the state of a cluster
//! (`image`), or differences in behaviour between releases (`releases`). It contains only the schemas and tables of
//! each *release line*, which is a minor release with all its patch releases.
//!
//! In reading order:
//!
//! * [`Uuid`], [`NodeId`], [`OffsetAndEpoch`], [`ReplicaKey`]: ids and positions.
//! * [`metadata`]: the records of the metadata log, in every version.
//! * [`control`]: the records that raft itself writes.
//! * [`visit`]: the fields of any record, one after the other, with Kafka's names.
//! * [`feature`]: `metadata.version` and the other features, for each release line.
//! * [`wire`]: the encodings, and the macro that generates the structs of `metadata` and `control` and the RPCs of `raft`.
//!
//! ```
//! use records::metadata::{FeatureLevelRecord, MetadataRecord, VersionedRecord};
//!
//! let name = String::from("metadata.version");
//! let record = FeatureLevelRecord { name, feature_level: 21, ..Default::default() };
//! let mut bytes = Vec::new();
//! VersionedRecord::new(0, record).encode(&mut bytes)?;
//! assert_eq!(bytes, b"\x01\x0c\x00\x11metadata.version\x00\x15\x00");
//!
//! let decoded = VersionedRecord::decode(&bytes)?;
//! assert_eq!(decoded.record.type_name(), "FEATURE_LEVEL_RECORD");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

#[doc(hidden)]
pub mod build;
pub mod control;
#[doc(hidden)]
pub mod digest_text;
mod error;
pub mod feature;
mod float64;
pub mod metadata;
mod node_id;
mod offset_and_epoch;
mod replica_key;
mod uuid;
pub mod visit;
pub mod wire;

pub use error::{DecodeError, EncodeError, TagProblem};
pub use float64::Float64;
pub use node_id::NodeId;
pub use offset_and_epoch::OffsetAndEpoch;
pub use replica_key::ReplicaKey;
pub use uuid::{ParseUuidError, Uuid};
pub use wire::{Exposure, FieldKind, FieldSchema, StructSchema, TaggedField, TaggedFields};

/// The name of the topic whose only partition is the metadata log.
pub const METADATA_TOPIC: &str = "__cluster_metadata";

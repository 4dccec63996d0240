//! The feature levels and records that a custom Kafka build adds to the minor release it is based on. This is not a stable API.
//!
//! * [`Build`] describes the additions of one build, and [`Schemas`] uses them to decode records.
//! * A record of an unknown type is kept as bytes: see [`VersionedRecord::as_opaque`](crate::metadata::VersionedRecord::as_opaque).
//! * An unknown version of a known type is decoded by skipping its new fields. A [`Shape`] gives their layout.

mod opaque;
mod registry;
mod schemas;
mod shape;

pub use opaque::OpaqueRecord;
pub use registry::{Build, NewRecord};
pub use schemas::Schemas;
pub use shape::Shape;

//! The feature levels and records that a custom Kafka build adds to its release line. This is not a stable API.
//!
//! * [`Build`] is what a set of jars has declared, and [`Schemas`] decodes records with it.
//! * A record of an unknown type is carried as bytes: see [`VersionedRecord::carried`](crate::metadata::VersionedRecord::carried).
//! * An unknown version of a known type is read without its new fields, which its [`Shape`] locates.

mod carried;
mod declared;
mod schemas;
mod shape;

pub use carried::Carried;
pub use declared::{Build, NewRecord};
pub use schemas::Schemas;
pub use shape::Shape;

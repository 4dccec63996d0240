//! The metadata of a cluster, computed by applying records.
//!
//! The log holds changes, and the *image* is their sum at one offset: features, brokers, topics, configurations, ACLs and so on.
//! Nodes that apply the same records must get the same image, whether they replay the whole log or begin with a snapshot. The
//! loader publishes an image only after it has caught up with the high watermark, and never in the middle of a transaction.
//!
//! [`MetadataImage`] is a persistent data structure. Controllers and brokers use the same type. Clones share their data, so a
//! controller reverts uncommitted records by going back to an earlier clone. A snapshot is a serialized image. [`Loader`] is the
//! metadata loader of a process: it receives committed batches and snapshots from Raft, and publishes images.
//!
//! Leader election, the controller's logic and disk I/O are outside this crate.
//!
//! Reading order: [`MetadataImage`] (applying records, and the hash), [`parts`] (topics, configs, ACLs, etc.), [`Dialect`]
//! (how a release interprets records), [`Delta`] (the changes), `write` (the records of a snapshot), [`loader`]
//! (catching up, transactions, publishing, faults), [`SnapshotGenerator`] (when to write a snapshot),
//! [`DecodedCheckpoint`] and [`ReplayCache`] (caches for files that many nodes or runs read).
//!
//! ```
//! use image::{Delta, Dialect, MetadataImage, feature_record};
//! use releases::Release;
//!
//! let rules = Release::V4_4_0.rules();
//! let dialect = Dialect::from_rules(&rules);
//! let mut image = MetadataImage::empty();
//! image.apply(&feature_record("metadata.version", 33), &dialect, &mut Delta::default())?;
//! let version = image.features().metadata_version().expect("it was just set");
//! assert_eq!(image.snapshot_records(version, &dialect)?, [feature_record("metadata.version", 33)]);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod decoded_checkpoint;
mod delta;
mod dialect;
mod entry_hash;
mod error;
pub mod loader;
mod metadata_image;
pub mod parts;
mod provenance;
mod read;
mod replay_cache;
mod snapshot_generator;
mod write;
mod write_options;

pub use decoded_checkpoint::DecodedCheckpoint;
pub use delta::{Delta, Part};
pub use dialect::Dialect;
pub use error::ApplyError;
pub use loader::{
    FaultPolicy, Loader, LoaderConfig, LoadingFault, Manifest, Publication, RecordFault,
};
pub use metadata_image::MetadataImage;
pub use parts::features::{FeaturesImage, feature_record, known_version};
pub use provenance::{Alignment, Provenance};
pub use read::{SnapshotRecords, metadata_records, shared_metadata_records};
pub use replay_cache::ReplayCache;
pub use snapshot_generator::{
    SnapshotDecision, SnapshotGenerator, SnapshotReason, SnapshotTriggers,
};
pub use write::UnknownMetadataVersion;

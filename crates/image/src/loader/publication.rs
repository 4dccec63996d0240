//! The updates that the metadata loader passes to metadata publishers.

use crate::{Delta, MetadataImage, Provenance};

/// A new image, and the changes since the previous one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Publication {
    pub image: MetadataImage,
    pub provenance: Provenance,
    pub delta: Delta,
    pub manifest: Manifest,
}

/// The source of an image (`4.4:metadata/…/image/loader/LoaderManifest.java`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Manifest {
    /// The image was made from batches of the log.
    LogDelta {
        /// The number of batches that were fully applied since the previous image. `bytes` is their total size.
        batches: usize,
        bytes: u64,
    },
    /// The image was made from a snapshot, or contains the full state for a new publisher.
    Snapshot,
}

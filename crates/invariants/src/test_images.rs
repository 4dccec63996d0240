//! Builds metadata records and images for tests. The controller model uses these, so they must not depend on the checkers.

use image::{Delta, Dialect, MetadataImage};
use records::metadata::{VersionedRecord, feature_record};

pub(super) fn metadata_version(level: i16) -> VersionedRecord {
    feature_record("metadata.version", level)
}

pub(super) fn replay(records: &[VersionedRecord], dialect: &Dialect) -> MetadataImage {
    let mut image = MetadataImage::default();
    for record in records {
        image.apply(record, dialect, &mut Delta::default()).unwrap();
    }
    image
}

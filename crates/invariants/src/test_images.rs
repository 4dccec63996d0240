//! Builds metadata records and images for tests. The controller model uses these, so they must not depend on the checkers.

use image::{Delta, Dialect, MetadataImage};
use records::metadata::{FeatureLevelRecord, VersionedRecord};

pub(super) fn metadata_version(level: i16) -> VersionedRecord {
    feature_level("metadata.version", level)
}

pub(super) fn feature_level(name: &str, level: i16) -> VersionedRecord {
    let record = FeatureLevelRecord {
        name: name.to_owned(),
        feature_level: level,
        ..FeatureLevelRecord::default()
    };
    VersionedRecord::new(0, record)
}

pub(super) fn replay(records: &[VersionedRecord], dialect: &Dialect) -> MetadataImage {
    let mut image = MetadataImage::default();
    for record in records {
        image.apply(record, dialect, &mut Delta::default()).unwrap();
    }
    image
}

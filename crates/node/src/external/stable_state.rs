//! [`StableState`]: the metadata of a controller that runs real Kafka classes, at its last stable offset.

use image::MetadataImage;
use releases::Rules;

use super::driver::{DriverError, Metadata};
use super::reported_state::decode_image;

#[derive(Clone, Debug, Default)]
pub(crate) struct StableState {
    /// The last stable offset; `None` if none was reported.
    offset: Option<i64>,
    /// The metadata at `offset`; `None` if the controller could not report all of it as snapshot records.
    image: Option<MetadataImage>,
    /// The end offsets of the snapshots that raft has delivered to the controller.
    pub(super) snapshot_ends: Vec<i64>,
}

impl StableState {
    pub(super) fn advance(
        &mut self,
        offset: i64,
        new_metadata: Option<&Metadata>,
        rules: &Rules,
    ) -> Result<(), DriverError> {
        if let Some(metadata) = new_metadata {
            let image = decode_image(metadata, rules)?;
            self.image = metadata.is_complete.then_some(image);
        }
        // A build that reports the last offset within a snapshot has the fix, and its later states lack no record.
        self.snapshot_ends.retain(|end| *end != offset + 1);
        self.offset = Some(offset);
        Ok(())
    }

    /// The stable offset and the image, if it is as `is_snapshot_end` says. Kafka counts the exclusive end offset of a snapshot as
    /// stable, although the state lacks that record.
    pub(crate) fn state_if(&self, is_snapshot_end: bool) -> Option<(i64, &MetadataImage)> {
        let is_wanted = |offset: &i64| self.snapshot_ends.contains(offset) == is_snapshot_end;
        self.offset.filter(is_wanted).zip(self.image.as_ref())
    }
}

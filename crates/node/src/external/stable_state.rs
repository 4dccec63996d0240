//! [`StableState`]: the metadata of a controller that runs real Kafka classes, at its last stable offset.

use image::MetadataImage;
use releases::Rules;

use super::driver::{DriverError, Metadata};
use super::reported_state::decode_image;

#[derive(Clone, Debug, Default)]
pub(crate) struct StableState {
    /// The last stable offset; `None` if none was reported, or if `image` may lack the record at that offset.
    pub(crate) offset: Option<i64>,
    /// The metadata at `offset`; `None` if the controller could not report all of it as snapshot records.
    pub(crate) image: Option<MetadataImage>,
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
        // Kafka counts the exclusive end offset of a snapshot as stable, although the state lacks that record.
        self.offset = (!self.snapshot_ends.contains(&offset)).then_some(offset);
        Ok(())
    }
}

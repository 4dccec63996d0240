//! [`Stable`]: the state of an external controller at its last stable offset.

use image::MetadataImage;
use releases::Rules;

use super::driver::{DriverError, Metadata};
use super::observed::image_of;

#[derive(Clone, Debug, Default)]
pub(crate) struct Stable {
    /// `None` if the state cannot be compared with a replay up to an offset.
    pub(crate) offset: Option<i64>,
    /// `None` if a snapshot cannot express all of the state.
    pub(crate) image: Option<MetadataImage>,
    /// The end offsets of the snapshots that raft has given to the controller.
    pub(super) snapshot_ends: Vec<i64>,
}

impl Stable {
    pub(super) fn advance(
        &mut self,
        offset: i64,
        changed: Option<&Metadata>,
        rules: &Rules,
    ) -> Result<(), DriverError> {
        if let Some(metadata) = changed {
            let image = image_of(metadata, rules)?;
            self.image = metadata.is_complete.then_some(image);
        }
        // Kafka counts the exclusive end offset of a snapshot as stable, although the state lacks that record.
        self.offset = (!self.snapshot_ends.contains(&offset)).then_some(offset);
        Ok(())
    }
}

//! Identifies the log position up to which an image contains the records.

use records::OffsetAndEpoch;

/// The last record that was applied to an image (`4.4:metadata/…/image/MetadataProvenance.java`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Provenance {
    /// Offset of the last record; −1 if there is none, and for the bootstrap checkpoint at offset 0.
    pub last_contained_offset: i64,
    pub last_contained_epoch: i32,
    /// Append time of the last record, in ms since 1970.
    pub last_contained_log_time_ms: i64,
    /// Whether the last record ends its batch.
    pub alignment: Alignment,
}

/// Whether an image ends at the end of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Alignment {
    BatchAligned,
    /// The image ends inside a batch. Kafka 4.0 and later do not write a snapshot of such an image.
    WithinBatch,
}

impl Provenance {
    /// The provenance of the empty image.
    pub const EMPTY: Provenance = Provenance {
        last_contained_offset: -1,
        last_contained_epoch: -1,
        last_contained_log_time_ms: -1,
        alignment: Alignment::WithinBatch,
    };

    /// The id of a snapshot of this image, with the exclusive end offset.
    pub fn snapshot_id(&self) -> OffsetAndEpoch {
        OffsetAndEpoch::new(self.last_contained_offset + 1, self.last_contained_epoch)
    }
}

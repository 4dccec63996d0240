//! [`ImageReplay`]: the committed records, as one release applies them to a `MetadataImage`.

use std::sync::Arc;

use image::{Delta, Dialect, MetadataImage};
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::SupportedConfigs;

use crate::content::{CommittedBatch, batches_from};
use crate::offset_map::OffsetMap;
use crate::shared_batches::SharedBatches;
use crate::transactional::Transactional;

/// The replay of the committed log by one release. It has a hash for each offset outside transactions.
#[derive(Clone, Debug, Default)]
pub(crate) struct ImageReplay {
    /// The offset of the first replayed record. It is above 0 if the beginning of the log is unknown.
    pub(crate) first_offset: i64,
    /// The metadata before `first_offset`.
    pub(crate) initial_image: MetadataImage,
    image: Transactional<MetadataImage>,
    /// The hash of the image after each record.
    hashes: OffsetMap<u64>,
    /// The cached replays of imported log ranges, each with the hashes for its range.
    range_replays: Vec<Arc<ImageReplay>>,
    /// The offset after the last replayed batch.
    next_offset: i64,
    /// Whether a replayed config is unsupported by some releases, which omit it from their images.
    pub(crate) has_unsupported_config: bool,
}

impl ImageReplay {
    /// A replay that continues from `image`, which has all records before `first_offset`.
    pub(crate) fn starting_at(first_offset: i64, image: MetadataImage) -> Self {
        let mut replay = ImageReplay {
            first_offset,
            next_offset: first_offset,
            initial_image: image.clone(),
            image: Transactional::new(image),
            ..ImageReplay::default()
        };
        replay.store_image_hash(first_offset - 1);
        replay
    }

    /// A replay that continues from the records of a snapshot that ends at `end`.
    pub(crate) fn from_snapshot(end: i64, records: &[VersionedRecord], dialect: &Dialect) -> Self {
        let mut image = MetadataImage::empty();
        for record in records {
            // A node exits on a record that cannot be applied. That is not a failure of this comparison.
            let _ = image.apply(record, dialect, &mut Delta::default());
        }
        Self::starting_at(end, image)
    }

    /// The hash of the image after the record at `offset`; `None` inside a transaction, and outside the replayed offsets.
    pub(crate) fn hash_at(&self, offset: i64) -> Option<u64> {
        let mut ranges = self.range_replays.iter();
        let in_ranges = || ranges.find_map(|range_replay| range_replay.hashes.at(offset));
        self.hashes.at(offset).or_else(in_ranges)
    }

    /// The image after the record at `offset`. Only the hashes of earlier images are kept, so this replays the log again.
    pub(crate) fn image_at(
        &self,
        offset: i64,
        committed: &[CommittedBatch],
        ranges: &[SharedBatches],
        dialect: &Dialect,
    ) -> MetadataImage {
        if !self.image.is_in_transaction()
            && self.hash_at(offset) == Some(self.image.current.hash())
        {
            return self.image.current.clone();
        }
        let mut replay = Self::starting_at(self.first_offset, self.initial_image.clone());
        let ranges =
            &ranges[..ranges.partition_point(|range| range.first().base_offset() <= offset)];
        let (whole, partial) =
            ranges.split_at(ranges.partition_point(|range| range.last().last_offset() <= offset));
        let whole_end = partial
            .first()
            .map_or(offset + 1, |range| range.first().base_offset());
        let count = committed.partition_point(|batch| batch.next_offset() <= whole_end);
        replay.catch_up(&committed[..count], whole, dialect);
        // The offset can lie within a range, and within a batch.
        let in_range = partial
            .iter()
            .flat_map(|range| range.scan())
            .map(|batch| CommittedBatch::new(batch, None));
        let rest = in_range.chain(committed[count..].iter().cloned());
        for batch in rest.take_while(|batch| batch.base_offset() <= offset) {
            if batch.next_offset() > replay.next_offset {
                replay.apply_batch(&batch, offset, dialect);
                replay.next_offset = batch.next_offset();
            }
        }
        replay.image.current
    }

    pub(crate) fn catch_up(
        &mut self,
        committed: &[CommittedBatch],
        ranges: &[SharedBatches],
        dialect: &Dialect,
    ) {
        for range in &ranges[self.range_replays.len()..] {
            let count = committed
                .partition_point(|batch| batch.base_offset() < range.first().base_offset());
            self.apply_new_batches(&committed[..count], dialect);
            self.apply_imported_range(range, dialect);
        }
        self.apply_new_batches(committed, dialect);
    }

    fn apply_new_batches(&mut self, committed: &[CommittedBatch], dialect: &Dialect) {
        for batch in batches_from(committed, self.next_offset) {
            self.apply_batch(batch, i64::MAX, dialect);
            self.next_offset = batch.next_offset();
        }
    }

    /// Replays a range of an imported log. The result is cached across runs, separately from the images of the nodes under test.
    fn apply_imported_range(&mut self, range: &SharedBatches, dialect: &Dialect) {
        let state = (
            self.first_offset,
            self.image.current.hash(),
            self.image.before.as_ref().map(MetadataImage::hash),
        );
        let range_replay =
            range
                .memo()
                .get_or_compute((range.indexes_in_file(), *dialect, state), || {
                    let mut range_replay = ImageReplay {
                        first_offset: self.first_offset,
                        image: self.image.clone(),
                        ..ImageReplay::default()
                    };
                    for batch in range
                        .scan()
                        .filter(|batch| batch.next_offset() > self.first_offset)
                    {
                        range_replay.apply_batch(
                            &CommittedBatch::new(batch, None),
                            i64::MAX,
                            dialect,
                        );
                    }
                    range_replay
                });
        self.image = range_replay.image.clone();
        self.next_offset = range.last().next_offset().max(self.first_offset);
        self.has_unsupported_config |= range_replay.has_unsupported_config;
        self.range_replays.push(range_replay);
    }

    /// Applies the records of a batch up to the offset `last`.
    fn apply_batch(&mut self, batch: &CommittedBatch, last: i64, dialect: &Dialect) {
        if batch.is_control() {
            self.store_image_hash(batch.last_offset());
            return;
        }
        let offsets = self.first_offset..=last;
        for (offset, record) in batch
            .with_offsets()
            .filter(|(offset, _)| offsets.contains(offset))
        {
            if let MetadataRecord::Config(config) = &record.record {
                self.has_unsupported_config |=
                    !SupportedConfigs::in_every_release(config.resource_type, &config.name);
            }
            if self.image.apply_marker(&record.record).is_none() {
                let _ = self
                    .image
                    .current
                    .apply(record, dialect, &mut Delta::default());
            }
            self.store_image_hash(offset);
        }
    }

    fn store_image_hash(&mut self, offset: i64) {
        if !self.image.is_in_transaction() {
            self.hashes
                .push(offset..offset.saturating_add(1), self.image.current.hash());
        }
    }
}

//! Replays the committed records, for comparison with the metadata of the nodes. One replay builds a `MetadataImage`. An independent
//! second replay builds a flat map, the plain state.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use image::{Delta, Dialect, MetadataImage};
use records::metadata::MetadataRecord;
use releases::SupportedConfigs;

use super::content::{CommittedBatch, batches_from};
use super::observation::{Observed, ObservedImage};
use super::offset_map::OffsetMap;
use super::plain_state::PlainHistory;
use super::record_difference::record_difference;
use super::shared_batches::SharedBatches;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReplayResult {
    Hash(u64),
    /// A transaction is open at this offset, so no image exists there.
    InsideTransaction,
}

/// Replays of the committed log. There is one for each running release, because a few records have release-specific effects.
#[derive(Clone, Debug, Default)]
pub(super) struct ImageReplays {
    by_release: BTreeMap<&'static str, ImageReplay>,
    plain_history: PlainHistory,
    /// The pairs of image hash and plain state index that are known to match, and need no further comparison.
    verified_images: BTreeSet<(u64, usize)>,
    /// How the last observed image differs from the expected metadata.
    difference: Option<String>,
    /// Caches the description of the differing record. The key is the expected hash minus the actual hash, which is constant while the
    /// same records differ, because an image hash is a sum over its entries.
    differing_records: BTreeMap<u64, Option<String>>,
    /// Whether comparisons are disabled because the log does not determine the image. This happens if a node loads records that are not
    /// in the log, or if the log has a config that some releases drop.
    is_disabled: bool,
    /// Whether any node runs real Kafka. If so, every mismatch is reported with the differing record.
    has_real_nodes: bool,
    /// The end offset of the snapshot that is being observed, if its records are known to be correct.
    pub(super) verified_snapshot: Option<i64>,
}

/// The replay of the committed log by one release. It has a hash for each offset outside transactions.
#[derive(Clone, Debug, Default)]
struct ImageReplay {
    image: MetadataImage,
    pre_transaction: Option<MetadataImage>,
    /// The hash of the image after each record.
    hashes: OffsetMap<u64>,
    /// The cached replays of imported log ranges, each with the hashes for its range.
    range_replays: Vec<Arc<ImageReplay>>,
    /// The offset after the last replayed batch.
    next_offset: i64,
    /// Whether a replayed config is unsupported by some releases, which omit it from their images.
    has_unsupported_config: bool,
    has_token_records: bool,
}

impl ImageReplays {
    /// The result of the replay at the offset of a node's image; `None` if a comparison is impossible.
    pub(super) fn result_at(&self, view: &ObservedImage<'_>) -> Option<ReplayResult> {
        let replay = self
            .by_release
            .get(view.rules.release.name())
            .filter(|_| !self.is_disabled)?;
        let hash = replay.hashes.at(view.offset);
        let hash = hash.or_else(|| {
            replay
                .range_replays
                .iter()
                .find_map(|range_replay| range_replay.hashes.at(view.offset))
        });
        Some(hash.map_or(ReplayResult::InsideTransaction, ReplayResult::Hash))
    }

    /// Describes how the last observed image differs from the expected metadata; `None` if no difference was identified.
    pub(super) fn difference(&self) -> Option<&str> {
        self.difference.as_deref()
    }

    pub(super) fn has_token_records(&self) -> bool {
        self.by_release
            .values()
            .any(|replay| replay.has_token_records)
    }

    /// The plain state at every offset; `None` if a comparison is impossible.
    pub(super) fn plain_history(&self) -> Option<&PlainHistory> {
        (!self.is_disabled).then_some(&self.plain_history)
    }

    /// Ends all comparisons, because a record of an unknown type may have changed the metadata.
    pub(super) fn disable(&mut self) {
        self.is_disabled = true;
    }

    /// Whether the encoded records of a snapshot match the plain state at its end offset.
    pub(super) fn verify_snapshot(
        &mut self,
        committed: &[CommittedBatch],
        end: i64,
        values: impl Iterator<Item = impl AsRef<[u8]>>,
    ) -> bool {
        self.plain_history.catch_up(committed, 0);
        let is_match = self
            .plain_history
            .state(committed, self.plain_history.index_at(end - 1))
            .matches_records(values);
        self.verified_snapshot = is_match.then_some(end);
        is_match
    }

    /// Handles an observation. `committed` holds the committed batches so far, and `ranges` the committed ranges of imported logs.
    pub(super) fn observe(
        &mut self,
        committed: &[CommittedBatch],
        ranges: &[SharedBatches],
        event: &Observed<'_>,
    ) {
        let imported_end = ranges.last().map_or(0, |range| range.last().next_offset());
        match event {
            Observed::RecordsFromZeroCheckpoint => self.is_disabled = true,
            Observed::Image(view) | Observed::Stable(view) => {
                let replay = self
                    .by_release
                    .entry(view.rules.release.name())
                    .or_default();
                replay.catch_up(committed, ranges, &Dialect::from_rules(view.rules));
                self.is_disabled |= replay.has_unsupported_config;
                self.plain_history.catch_up(committed, imported_end);
                self.compare_with_plain_state(committed, view);
                self.has_real_nodes |= view.rules.release.runs_on_jars();
                if self.has_real_nodes {
                    self.find_differing_record(committed, ranges, view);
                }
            }
            Observed::CheckpointContent { .. } => {
                self.plain_history.catch_up(committed, imported_end);
            }
            _ => {}
        }
    }

    /// Finds a record in which a node's image differs from the replay. Only the hashes of earlier images are kept, so the log is
    /// replayed again.
    fn find_differing_record(
        &mut self,
        committed: &[CommittedBatch],
        ranges: &[SharedBatches],
        view: &ObservedImage<'_>,
    ) {
        let hash = match self.result_at(view) {
            Some(ReplayResult::Hash(hash)) if hash != view.hash => hash,
            _ => return,
        };
        let search = || {
            let (mut replay, dialect) = (ImageReplay::default(), Dialect::from_rules(view.rules));
            let batch_count = committed.partition_point(|batch| batch.base_offset() <= view.offset);
            let range_count =
                ranges.partition_point(|range| range.first().base_offset() <= view.offset);
            replay.catch_up(&committed[..batch_count], &ranges[..range_count], &dialect);
            record_difference(&replay.image, view.image, &dialect)
                .filter(|_| replay.image.hash() == hash)
        };
        let entry = self.differing_records.entry(hash.wrapping_sub(view.hash));
        self.difference.clone_from(entry.or_insert_with(search));
    }

    /// Compares an image with the plain state, if its hash matches the image replay.
    fn compare_with_plain_state(&mut self, committed: &[CommittedBatch], view: &ObservedImage<'_>) {
        self.difference = None;
        if self.result_at(view) != Some(ReplayResult::Hash(view.hash)) {
            return;
        }
        let index = self.plain_history.index_at(view.offset);
        if self.verified_images.contains(&(view.hash, index)) {
            return;
        }
        self.difference = self
            .plain_history
            .state(committed, index)
            .image_difference(view.image);
        if self.difference.is_none() {
            self.verified_images.insert((view.hash, index));
        }
    }
}

impl ImageReplay {
    fn catch_up(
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
            self.apply_batch(batch, dialect);
            self.next_offset = batch.next_offset();
        }
    }

    /// Replays a range of an imported log. The result is cached across runs, separately from the images of the nodes under test.
    fn apply_imported_range(&mut self, range: &SharedBatches, dialect: &Dialect) {
        let state = (
            self.image.hash(),
            self.pre_transaction.as_ref().map(MetadataImage::hash),
        );
        let range_replay =
            range
                .memo()
                .get_or_compute((range.indexes_in_file(), *dialect, state), || {
                    let mut range_replay = ImageReplay {
                        image: self.image.clone(),
                        pre_transaction: self.pre_transaction.clone(),
                        ..ImageReplay::default()
                    };
                    for batch in range.scan() {
                        range_replay.apply_batch(&CommittedBatch::new(batch, None), dialect);
                    }
                    range_replay
                });
        (self.image, self.pre_transaction) = (
            range_replay.image.clone(),
            range_replay.pre_transaction.clone(),
        );
        self.next_offset = range.last().next_offset();
        self.has_unsupported_config |= range_replay.has_unsupported_config;
        self.has_token_records |= range_replay.has_token_records;
        self.range_replays.push(range_replay);
    }

    fn apply_batch(&mut self, batch: &CommittedBatch, dialect: &Dialect) {
        if batch.is_control() {
            self.store_image_hash(batch.last_offset());
            return;
        }
        for (offset, record) in batch.with_offsets() {
            if let MetadataRecord::Config(config) = &record.record {
                self.has_unsupported_config |=
                    !SupportedConfigs::in_every_release(config.resource_type, &config.name);
            }
            self.has_token_records |= matches!(record.record, MetadataRecord::DelegationToken(_));
            match &record.record {
                MetadataRecord::BeginTransaction(_) => {
                    self.pre_transaction = Some(self.image.clone());
                }
                MetadataRecord::EndTransaction(_) => self.pre_transaction = None,
                MetadataRecord::AbortTransaction(_) => {
                    if let Some(pre_transaction) = self.pre_transaction.take() {
                        self.image = pre_transaction;
                    }
                }
                _ => {
                    // A node exits on a record that cannot be applied. That is not a failure of this comparison.
                    let _ = self.image.apply(record, dialect, &mut Delta::default());
                }
            }
            self.store_image_hash(offset);
        }
    }

    fn store_image_hash(&mut self, offset: i64) {
        if self.pre_transaction.is_none() {
            self.hashes
                .push(offset..offset.saturating_add(1), self.image.hash());
        }
    }
}

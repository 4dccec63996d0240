//! Replays of the committed records, for comparison with the metadata of the nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use image::{Delta, Dialect, MetadataImage};
use records::metadata::MetadataRecord;
use releases::SupportedConfigs;

use super::by_offset::ByOffset;
use super::content::{CommittedBatch, from_offset};
use super::observation::{KnownUpTo, Observed};
use super::plain_state::PlainHistory;
use super::record_difference::record_difference;
use super::shared_batches::SharedBatches;

/// The result of the replay at an offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReplayResult {
    /// The hash of the image.
    Hash(u64),
    /// A transaction is open at this offset, so no image exists there.
    InsideTransaction,
}

/// Replays of the committed log. There is one for each running release, because a few records have release-specific effects.
#[derive(Clone, Debug, Default)]
pub(super) struct ImageReplays {
    by_release: BTreeMap<&'static str, ImageReplay>,
    plain: PlainHistory,
    /// The hashes of the images that match a plain state, each with the index of that state. This avoids repeated comparisons, because
    /// most nodes have the same images.
    verified_images: BTreeSet<(u64, usize)>,
    /// How the last observed image differs from what is expected.
    difference: Option<String>,
    /// Caches the differing record by the difference of the two hashes. A hash is a sum over entries, so that key stays
    /// the same while the same records differ.
    differing_records: BTreeMap<u64, Option<String>>,
    /// Whether comparisons are disabled. Nodes may have loaded records that are not in the log, as releases up to
    /// 4.2 do with the zero checkpoint of a newer tool. Or the log has a config that some releases drop, so that an image depends on
    /// which release wrote the underlying snapshot.
    is_disabled: bool,
    /// Whether a node has run real Kafka jars. Failures are then attributed by their differing record, even on modelled
    /// nodes.
    has_real_nodes: bool,
    /// The end offset of the snapshot that is being observed, if its records are known to be correct.
    pub(super) verified_snapshot: Option<i64>,
}

/// The replay of the committed log by one release. It has a hash for each offset outside transactions.
#[derive(Clone, Debug, Default)]
struct ImageReplay {
    image: MetadataImage,
    /// The image before the open transaction.
    before: Option<MetadataImage>,
    /// The hash of the image after each record.
    hashes: ByOffset<u64>,
    /// The replays of shared batches, which have the hashes for their own offsets.
    shared: Vec<Arc<ImageReplay>>,
    /// The offset after the last replayed batch.
    next_offset: i64,
    /// Whether a replayed config is one that some releases drop.
    has_unsupported_config: bool,
    has_had_tokens: bool,
}

impl ImageReplays {
    /// The result at the offset that a node knows; `None` if a comparison is impossible.
    pub(super) fn result_at(&self, known: &KnownUpTo<'_>) -> Option<ReplayResult> {
        let replay = self
            .by_release
            .get(known.rules.release.name())
            .filter(|_| !self.is_disabled)?;
        let hash = replay.hashes.at(known.offset);
        let hash = hash.or_else(|| {
            replay
                .shared
                .iter()
                .find_map(|part| part.hashes.at(known.offset))
        });
        Some(hash.map_or(ReplayResult::InsideTransaction, ReplayResult::Hash))
    }

    /// How the last observed image differs: from the plain state if it has the hash of the replay, and otherwise, for a real node, from
    /// the replay.
    pub(super) fn difference(&self) -> Option<&str> {
        self.difference.as_deref()
    }

    /// Whether a delegation token was replayed.
    pub(super) fn has_had_tokens(&self) -> bool {
        self.by_release.values().any(|replay| replay.has_had_tokens)
    }

    /// The plain states; `None` if a comparison is impossible.
    pub(super) fn plain(&self) -> Option<&PlainHistory> {
        (!self.is_disabled).then_some(&self.plain)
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
        self.plain.catch_up(committed, 0);
        let is_right = self
            .plain
            .state(committed, self.plain.index_at(end - 1))
            .matches_records(values);
        self.verified_snapshot = is_right.then_some(end);
        is_right
    }

    /// Handles an observation, with all committed batches so far.
    pub(super) fn observe(
        &mut self,
        committed: &[CommittedBatch],
        ranges: &[SharedBatches],
        what: &Observed<'_>,
    ) {
        let shared_end = ranges.last().map_or(0, |range| range.last().next_offset());
        match what {
            Observed::RecordsFromZeroCheckpoint => self.is_disabled = true,
            Observed::Image(known) | Observed::Stable(known) => {
                let replay = self
                    .by_release
                    .entry(known.rules.release.name())
                    .or_default();
                replay.catch_up(committed, ranges, &Dialect::of(known.rules));
                self.is_disabled |= replay.has_unsupported_config;
                self.plain.catch_up(committed, shared_end);
                self.compare_with_plain_state(committed, known);
                self.has_real_nodes |= known.rules.release.is_jars();
                if self.has_real_nodes {
                    self.find_differing_record(committed, ranges, known);
                }
            }
            Observed::CheckpointContent { .. } => self.plain.catch_up(committed, shared_end),
            _ => {}
        }
    }

    /// A replay keeps only the hashes of earlier images, so this repeats it up to the offset.
    fn find_differing_record(
        &mut self,
        committed: &[CommittedBatch],
        ranges: &[SharedBatches],
        known: &KnownUpTo<'_>,
    ) {
        let hash = match self.result_at(known) {
            Some(ReplayResult::Hash(hash)) if hash != known.hash => hash,
            _ => return,
        };
        let search = || {
            let (mut replay, dialect) = (ImageReplay::default(), Dialect::of(known.rules));
            let batches = committed.partition_point(|batch| batch.base_offset() <= known.offset);
            let shared =
                ranges.partition_point(|range| range.first().base_offset() <= known.offset);
            replay.catch_up(&committed[..batches], &ranges[..shared], &dialect);
            record_difference(&replay.image, known.image, &dialect)
                .filter(|_| replay.image.hash() == hash)
        };
        let found = self.differing_records.entry(hash.wrapping_sub(known.hash));
        self.difference.clone_from(found.or_insert_with(search));
    }

    /// Compares an image with the plain state, if the other replay has the same hash there.
    fn compare_with_plain_state(&mut self, committed: &[CommittedBatch], known: &KnownUpTo<'_>) {
        self.difference = None;
        if self.result_at(known) != Some(ReplayResult::Hash(known.hash)) {
            return;
        }
        let index = self.plain.index_at(known.offset);
        if self.verified_images.contains(&(known.hash, index)) {
            return;
        }
        self.difference = self
            .plain
            .state(committed, index)
            .difference_of_image(known.image);
        if self.difference.is_none() {
            self.verified_images.insert((known.hash, index));
        }
    }
}

impl ImageReplay {
    /// Replays the new committed batches.
    fn catch_up(
        &mut self,
        committed: &[CommittedBatch],
        ranges: &[SharedBatches],
        dialect: &Dialect,
    ) {
        for range in &ranges[self.shared.len()..] {
            let before = committed
                .partition_point(|batch| batch.base_offset() < range.first().base_offset());
            self.apply_new_batches(&committed[..before], dialect);
            self.apply_shared(range, dialect);
        }
        self.apply_new_batches(committed, dialect);
    }

    fn apply_new_batches(&mut self, committed: &[CommittedBatch], dialect: &Dialect) {
        for batch in from_offset(committed, self.next_offset) {
            self.apply_batch(batch, dialect);
            self.next_offset = batch.next_offset();
        }
    }

    /// Replays shared batches, once for all runs. The result is not shared with the nodes, which it must check.
    fn apply_shared(&mut self, range: &SharedBatches, dialect: &Dialect) {
        let state = (
            self.image.hash(),
            self.before.as_ref().map(MetadataImage::hash),
        );
        let part = range
            .memo()
            .get_or_compute((range.in_file(), *dialect, state), || {
                let mut part = ImageReplay {
                    image: self.image.clone(),
                    before: self.before.clone(),
                    ..ImageReplay::default()
                };
                for batch in range.scan() {
                    part.apply_batch(&CommittedBatch::new(batch, None), dialect);
                }
                part
            });
        (self.image, self.before) = (part.image.clone(), part.before.clone());
        self.next_offset = range.last().next_offset();
        self.has_unsupported_config |= part.has_unsupported_config;
        self.has_had_tokens |= part.has_had_tokens;
        self.shared.push(part);
    }

    fn apply_batch(&mut self, batch: &CommittedBatch, dialect: &Dialect) {
        if batch.is_control() {
            self.record_hash(batch.last_offset());
            return;
        }
        for (offset, record) in batch.with_offsets() {
            if let MetadataRecord::Config(config) = &record.record {
                self.has_unsupported_config |=
                    !SupportedConfigs::in_every_release(config.resource_type, &config.name);
            }
            self.has_had_tokens |= matches!(record.record, MetadataRecord::DelegationToken(_));
            match &record.record {
                MetadataRecord::BeginTransaction(_) => self.before = Some(self.image.clone()),
                MetadataRecord::EndTransaction(_) => self.before = None,
                MetadataRecord::AbortTransaction(_) => {
                    if let Some(before) = self.before.take() {
                        self.image = before;
                    }
                }
                _ => {
                    // A node exits on a record that cannot be applied. That is not a failure of this comparison.
                    let _ = self.image.apply(record, dialect, &mut Delta::default());
                }
            }
            self.record_hash(offset);
        }
    }

    fn record_hash(&mut self, offset: i64) {
        if self.before.is_none() {
            self.hashes
                .push(offset..offset.saturating_add(1), self.image.hash());
        }
    }
}

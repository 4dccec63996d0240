//! [`CommittedHistory`] replays the committed records twice, and compares the metadata of the nodes with the results.
//!
//! | replay | result | compared |
//! |---|---|---|
//! | [`ImageReplay`], for each release | a `MetadataImage`, as that release builds it | in full, by its hash |
//! | [`ReferenceReplay`] | the reference model's `Metadata` | by [entries](crate::entries) at each change, and in full in an audit |
//!
//! The promises about metadata, LIN-1 and LIN-2 read the second one, each through a [`Follower`](crate::follower::Follower).
//!
//! The reference model has persistent maps, so it keeps the state after each batch, and finds what has changed between two states without
//! reading the rest. The entries are what every metadata.version keeps in a snapshot; the ISRs, ACLs and quotas wait for an audit.
//!
//! Where the log does not determine the metadata, as after a gap or a record of an unknown type, LIN-2 and the promises continue from a
//! node's image, in a copy of their own. SNAP-3 never feeds an image to the reference model. FEAT-1 and FEAT-2 follow the feature levels
//! by themselves, because they also run on snapshots that are too large to replay.

mod digests;
mod image_replay;
mod reference_replay;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use image::Dialect;
use records::feature::KRAFT_VERSION;
use records::metadata::{MetadataRecord, VersionedRecord};
use records::{NodeId, Uuid};

use self::digests::{Digests, Entries};
pub(crate) use self::image_replay::ImageReplay;
use self::reference_replay::ReferenceReplay;
pub(crate) use self::reference_replay::Replay;
use crate::breach::Breach;
use crate::content::CommittedBatch;
use crate::entries::Key;
use crate::metadata::levels_of;
use crate::observation::{Observed, ObservedImage};
use crate::record_difference::{DifferingRecord, describe, differing_records, other_keys};
use crate::shared_batches::SharedBatches;
use crate::skip::{Skip, Subject};
use crate::unhashed::Unhashed;
use crate::unknown_keys::{Reader, UnknownKeys};

/// The result of comparing an image or a snapshot with the replays.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum ReplayResult {
    #[default]
    NotCompared,
    /// A transaction is open at this offset, so no image exists there.
    InsideTransaction,
    /// All keys whose values the log determines are equal.
    Equal,
    Differs(Breach),
}

/// A snapshot of records that were committed before the run began.
#[derive(Clone, Debug)]
pub(super) struct InitialSnapshot {
    pub(super) end: i64,
    pub(super) records: Arc<Vec<VersionedRecord>>,
}

/// What the replays read of the logs.
#[derive(Clone, Copy)]
pub(super) struct ReplayInput<'a> {
    pub(super) committed: &'a [CommittedBatch],
    /// The committed ranges of imported logs.
    pub(super) ranges: &'a [SharedBatches],
    pub(super) committed_end: i64,
    /// The observed node.
    pub(super) node: NodeId,
    /// The end offset of its latest snapshot.
    pub(super) snapshot_end: i64,
}

/// The replays of the committed log, and what is known about the nodes that differ from them.
#[derive(Clone, Debug, Default)]
pub(super) struct CommittedHistory {
    /// One replay for each running release, because a few records have release-specific effects.
    by_release: BTreeMap<&'static str, ImageReplay>,
    /// It is empty unless the [initial records](Self::initial_records) are known.
    pub(super) reference: Unhashed<Arc<ReferenceReplay>>,
    digests: Unhashed<Digests>,
    /// The hashes of the audited images and snapshots, each with the reference replay's count.
    pub(super) audited: Unhashed<BTreeSet<(u64, usize)>>,
    /// The offset from which all committed records are known.
    start: i64,
    /// The snapshot at which the replays begin if `start` is above 0. Without it, each begins at the first image of its release.
    initial_snapshot: Option<InitialSnapshot>,
    /// If `start` is above 0: the offset at which the first replay begins, and the feature levels before it.
    pub(super) initial_levels: Option<(i64, BTreeMap<String, i16>)>,
    /// The offset from which images are compared.
    pub(super) first_checked_image: i64,
    pub(super) unknown_keys: UnknownKeys,
    /// The pairs of an image's hash and the reference replay's count that are known to match, and need no further comparison.
    verified_images: BTreeSet<(u64, usize)>,
    /// The differences between the digests of the reference model and an image that are due to configs which the image's release drops.
    dropped_sums: BTreeSet<(&'static str, u64)>,
    /// Caches the differing records. The key is the expected hash minus the actual hash, which is constant while the same records differ,
    /// because an image hash is a sum over its entries.
    differing_records: BTreeMap<u64, Arc<[DifferingRecord]>>,
    /// The result for the last observed image or snapshot.
    pub(super) result: ReplayResult,
    /// What the last comparison left out.
    pub(super) skipped: Vec<(Skip, Subject)>,
    /// Whether a node has loaded records that are in no log.
    pub(super) has_local_records: bool,
    /// Whether some node may have other metadata than the log's records describe.
    is_inexact: bool,
    has_real_nodes: bool,
    /// The end offset of the snapshot that is being observed, if its records are known to be correct.
    verified_snapshot: Option<i64>,
}

impl CommittedHistory {
    /// Begins again, because the records before `start` are unknown.
    pub(super) fn restart(&mut self, start: i64, snapshot: Option<InitialSnapshot>) {
        self.start = start;
        self.initial_snapshot = snapshot.filter(|snapshot| snapshot.end >= start);
        self.initial_levels = None;
        self.by_release.clear();
        self.audited.clear();
        self.verified_images.clear();
        let snapshot = self.initial_snapshot.as_ref();
        *self.reference = snapshot.map_or_default(|snapshot| {
            Arc::new(ReferenceReplay::from_snapshot(
                snapshot.end,
                &snapshot.records,
            ))
        });
    }

    /// Handles the batches of `committed` from index `first_new` on. `ranges` are the committed ranges of imported logs.
    pub(super) fn on_commit(
        &mut self,
        committed: &[CommittedBatch],
        ranges: &[SharedBatches],
        first_new: usize,
    ) {
        self.unknown_keys.on_commit(&committed[first_new..]);
        if self.initial_records().is_some() {
            let imported_end = ranges.last().map_or(0, |range| range.last().next_offset());
            Arc::make_mut(&mut self.reference).catch_up(committed, imported_end);
        }
    }

    /// The offset from which the committed records follow these records; `None` if the metadata before the log are not known as records.
    pub(super) fn initial_records(&self) -> Option<(i64, &[VersionedRecord])> {
        match &self.initial_snapshot {
            Some(snapshot) => Some((snapshot.end, &snapshot.records)),
            None => (self.start == 0).then_some((0, &[])),
        }
    }

    /// Whether the replay of the image's release has reached its offset, and has its hash there.
    pub(super) fn has_same_hash(&self, view: &ObservedImage<'_>) -> bool {
        let replay = self.by_release.get(view.rules.release.name());
        replay.and_then(|replay| replay.hash_at(view.offset)) == Some(view.hash)
    }

    /// Whether the encoded records of a snapshot match the reference model at its end offset. `false` can also mean undecided.
    pub(super) fn verify_snapshot(
        &mut self,
        committed: &[CommittedBatch],
        ranges: &[SharedBatches],
        end: i64,
        values: impl Iterator<Item = impl AsRef<[u8]>>,
    ) -> bool {
        let digests = values.map(|value| digests::of_encoded_record(value.as_ref()));
        let is_match = ranges.is_empty() && self.has_digest(committed, end, digests);
        self.verified_snapshot = is_match.then_some(end);
        is_match
    }

    /// Whether the digests of a snapshot's records add up to that of the reference model before the offset `end`.
    fn has_digest(
        &mut self,
        committed: &[CommittedBatch],
        end: i64,
        mut digests: impl Iterator<Item = Option<u64>>,
    ) -> bool {
        let expected = self.reference.at(committed, end - 1);
        let sum = digests.try_fold(0_u64, |sum, digest| Some(sum.wrapping_add(digest?)));
        sum == Some(self.digests.of_reference(expected.stable()))
    }

    /// Handles an observation. After an image or a snapshot, `result` has the result.
    pub(super) fn observe(&mut self, input: ReplayInput<'_>, event: &Observed<'_>) {
        match event {
            Observed::RecordsFromZeroCheckpoint => {
                (self.has_local_records, self.is_inexact) = (true, true);
            }
            Observed::Activated(_) => _ = self.unknown_keys.controllers.insert(input.node),
            Observed::Image(view) | Observed::Stable(view) => {
                self.catch_up(input, view, event);
                self.result = self.compare_image(input, view, event);
            }
            // The node's loader has published the image before its broker acts on it, so the replay has caught up.
            Observed::BrokerImage(view) => self.result = self.compare_image(input, view, event),
            Observed::CheckpointContent { id, records, .. } => {
                self.result = self.compare_snapshot(input, id.offset, records);
            }
            _ => {}
        }
    }

    fn catch_up(&mut self, input: ReplayInput<'_>, view: &ObservedImage<'_>, event: &Observed<'_>) {
        let (release, dialect) = (view.rules.release, Dialect::from_rules(view.rules));
        if !self.by_release.contains_key(release.name()) {
            self.has_real_nodes |= release.runs_on_jars();
            self.unknown_keys
                .releases
                .insert(release, dialect.supported_configs);
            let is_known = (self.start - 1..input.committed_end).contains(&view.offset);
            let replay = match self.initial_records() {
                Some((0, _)) => ImageReplay::default(),
                Some((end, records)) => ImageReplay::from_snapshot(end, records, &dialect),
                None if is_known && matches!(event, Observed::Image(_)) => {
                    ImageReplay::starting_at(view.offset + 1, view.image.clone())
                }
                None => return,
            };
            if self.start > 0 && self.initial_levels.is_none() {
                let levels =
                    levels_of(&replay.initial_image).filter(|(name, _)| *name != KRAFT_VERSION);
                let levels = levels.map(|(name, level)| (name.to_owned(), level));
                self.initial_levels = Some((replay.first_offset, levels.collect()));
            }
            self.by_release.insert(release.name(), replay);
        }
        if let Some(replay) = self.by_release.get_mut(release.name()) {
            replay.catch_up(input.committed, input.ranges, &dialect);
            self.is_inexact |= replay.has_unsupported_config;
        }
    }

    fn compare_image(
        &mut self,
        input: ReplayInput<'_>,
        view: &ObservedImage<'_>,
        event: &Observed<'_>,
    ) -> ReplayResult {
        let (offset, node) = (view.offset, Subject::Node(input.node));
        if !(0..input.committed_end).contains(&offset) {
            return ReplayResult::NotCompared;
        }
        let replay = self.by_release.get(view.rules.release.name());
        let Some(replay) = replay.filter(|replay| offset >= replay.first_offset - 1) else {
            if self.start > 0 {
                self.skipped.push((Skip::Replay, node));
            }
            return ReplayResult::NotCompared;
        };
        let Some(hash) = replay.hash_at(offset) else {
            return ReplayResult::InsideTransaction;
        };
        let first_offset = replay.first_offset;
        let is_broker = matches!(event, Observed::BrokerImage(_));
        let is_controller = matches!(event, Observed::Stable(_));
        if hash == view.hash {
            if is_broker {
                return ReplayResult::Equal;
            }
            self.unknown_keys.on_image(input.node, offset, &[]);
            // The reference model tests the type `MetadataImage`, which the runs from offset 0 do well enough. Imported states can be large.
            return if self.start == 0 {
                self.compare_with_reference(input, view, is_controller)
            } else {
                ReplayResult::Equal
            };
        }
        if offset < self.first_checked_image && (!is_broker || self.is_inexact || self.start > 0) {
            self.skipped.push((Skip::CorrectedImage, node));
            return ReplayResult::NotCompared;
        }
        let all = self.differing_records(input, view, hash);
        self.is_inexact |= self.unknown_keys.is_undecided(offset) && !is_broker;
        self.unknown_keys.on_image(input.node, offset, &all);
        let reader = Reader {
            release: Some(view.rules.release),
            is_controller,
            replayed: input.snapshot_end.max(first_offset)..offset + 1,
        };
        let is_known = |record: &&DifferingRecord| self.is_known(input, &record.key, &reader);
        let known: Vec<&DifferingRecord> = all.iter().filter(is_known).collect();
        if known.is_empty() && !all.is_empty() {
            return ReplayResult::Equal;
        }
        let breach = if is_broker {
            Breach::BrokerImageDiffers { offset }
        } else {
            Breach::ImageDiffers { offset }
        };
        let breach = match describe(&known, &|id| self.topic_name(input.committed, id)) {
            Some(difference) if self.has_real_nodes && !is_broker => {
                Breach::RecordDiffers { offset, difference }
            }
            difference => breach.with_difference(difference),
        };
        ReplayResult::Differs(breach.with_others("wrong", other_keys(&known)))
    }

    /// The name that the committed metadata give to a topic, even if it has been deleted since.
    pub(super) fn topic_name(&self, committed: &[CommittedBatch], id: Uuid) -> Option<String> {
        let initial = self.initial_records().into_iter().flat_map(|(_, all)| all);
        let mut records = initial.chain(committed.iter().flat_map(CommittedBatch::metadata));
        records.find_map(|entry| match &entry.record {
            MetadataRecord::Topic(topic) if topic.topic_id == id => Some(topic.name.clone()),
            _ => None,
        })
    }

    /// Adds the name of the topic of the first key, which has only its id, and the other keys.
    fn with_keys(&self, breach: Breach, keys: &[Key], input: ReplayInput<'_>) -> ReplayResult {
        let name = match &keys[0] {
            Key::Topic(id) | Key::Partition(id, _) => self.topic_name(input.committed, *id),
            _ => None,
        };
        let breach = breach.with_difference(name.map(|name| format!("the topic is {name}")));
        ReplayResult::Differs(breach.with_others("wrong", keys[1..].iter()))
    }

    /// Whether the log determines the value of `key` for `reader`. If not, the key is listed in `skipped`.
    fn is_known(&mut self, input: ReplayInput<'_>, key: &Key, reader: &Reader) -> bool {
        let skip = self.unknown_keys.reason(key, reader, input.committed);
        self.skipped
            .extend(skip.map(|skip| (skip, Subject::Key(key.to_string()))));
        skip.is_none()
    }

    /// The records in which an image differs from the replay, whose hash is `hash`. Empty if no record shows the difference.
    fn differing_records(
        &mut self,
        input: ReplayInput<'_>,
        view: &ObservedImage<'_>,
        hash: u64,
    ) -> Arc<[DifferingRecord]> {
        let key = hash.wrapping_sub(view.hash);
        let Some(replay) = self.by_release.get(view.rules.release.name()) else {
            return Arc::default();
        };
        let search = || {
            let dialect = Dialect::from_rules(view.rules);
            let expected = replay.image_at(view.offset, input.committed, input.ranges, &dialect);
            differing_records(&expected, view.image, &dialect).into()
        };
        self.differing_records
            .entry(key)
            .or_insert_with(search)
            .clone()
    }

    /// Compares an image whose hash matches the image replay with the reference model.
    fn compare_with_reference(
        &mut self,
        input: ReplayInput<'_>,
        view: &ObservedImage<'_>,
        is_controller: bool,
    ) -> ReplayResult {
        let (offset, release) = (view.offset, view.rules.release);
        let count = self.reference.count_at(offset);
        if self.verified_images.contains(&(view.hash, count)) {
            return ReplayResult::Equal;
        }
        let expected = self.reference.at(input.committed, offset);
        let actual = self
            .digests
            .of_image((input.node, is_controller), view.image);
        let sum = self
            .digests
            .of_reference(expected.stable())
            .wrapping_sub(actual);
        if sum != 0 && !self.dropped_sums.contains(&(release.name(), sum)) {
            let supported = releases::SupportedConfigs::from_rules(view.rules);
            let expected = Entries::of_reference(expected.stable());
            let actual = Entries::of_image(view.image);
            if let Some((keys, difference)) =
                expected.difference(&actual, |key| !key.is_dropped_by(supported))
            {
                return self.with_keys(Breach::ReplayDiffers { offset, difference }, &keys, input);
            }
            self.dropped_sums.insert((release.name(), sum));
        }
        self.verified_images.insert((view.hash, count));
        ReplayResult::Equal
    }

    fn compare_snapshot(
        &mut self,
        input: ReplayInput<'_>,
        end: i64,
        records: &[VersionedRecord],
    ) -> ReplayResult {
        if !(1..=input.committed_end).contains(&end) {
            return ReplayResult::NotCompared;
        }
        let Some((first_offset, _)) = self
            .initial_records()
            .filter(|(first_offset, _)| *first_offset <= end)
        else {
            let skip = if self.initial_snapshot.is_some() {
                Skip::Replay
            } else {
                Skip::LargeInput
            };
            self.skipped.push((skip, Subject::Node(input.node)));
            return ReplayResult::NotCompared;
        };
        if records.is_empty() && self.verified_snapshot == Some(end) {
            return ReplayResult::Equal; // the records are omitted, because they have already matched the log
        }
        let digests = records
            .iter()
            .map(|entry| digests::of_record(&entry.record));
        if self.has_digest(input.committed, end, digests) {
            return ReplayResult::Equal;
        }
        let expected = Entries::of_reference(self.reference.at(input.committed, end - 1).stable());
        let reader = Reader {
            release: None,
            is_controller: false,
            replayed: first_offset..end,
        };
        let is_known = |key: &Key| self.is_known(input, key, &reader);
        match expected.difference(&Entries::of_snapshot(records), is_known) {
            Some((keys, difference)) => {
                self.with_keys(Breach::SnapshotDiffers { end, difference }, &keys, input)
            }
            None => ReplayResult::Equal,
        }
    }
}

//! [`PlainState`]: the metadata as a plain map.
//!
//! Nodes keep their metadata in a `MetadataImage`. A bug in that type would also be in a replay that uses the same type.
//! This second replay shares no code with it.

use std::collections::BTreeMap;
use std::sync::Arc;

use determinism::RecentResults;
use image::MetadataImage;
use image::parts::configs::TOPIC;
use imbl::OrdMap;
use records::NodeId;
use records::Uuid;
use records::metadata::{MetadataRecord, VersionedRecord};

use super::content::{CommittedBatch, batches_from};
use super::plain_entries::{Key, entries_of_image, entries_of_record};

/// Finalized features, controllers, brokers, topics, configs, SCRAM credentials and producer ids. For partitions, the map has only the
/// partition ids. It does not contain quotas, ACLs or delegation tokens.
/// Clones share structure, which makes it cheap to keep one state per record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PlainState {
    entries: OrdMap<Key, Entry>,
    /// The sum of the hashes of the entries. If two sums are equal, the entries need not be compared.
    sum: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Entry {
    hash: u64,
    /// The topic name, if the key is a [`Key::Topic`].
    topic: Option<Arc<str>>,
}

impl PlainState {
    pub(crate) fn from_records(records: &[VersionedRecord]) -> Self {
        let mut state = PlainState::default();
        for record in records {
            state.apply(&record.record);
        }
        state
    }

    /// Whether the encoded records produce exactly this state. Returns false if any record removes an entry or cannot be decoded.
    pub(crate) fn matches_records(&self, values: impl Iterator<Item = impl AsRef<[u8]>>) -> bool {
        // Hash sums are cached, because consecutive snapshots share most records.
        thread_local!(static SUMS: RecentResults<u64> = const { RecentResults::new() });
        let sum_of = |value: &[u8]| {
            let record = VersionedRecord::decode(value).map_err(drop)?.record;
            let mut sum = 0_u64;
            let is_upsert = entries_of_record(&record, &mut |_, hash| sum = sum.wrapping_add(hash));
            is_upsert.then_some(sum).ok_or(())
        };
        let sum = SUMS.with(|recent| {
            let mut sums = values
                .map(|value| recent.get_or_try_compute(value.as_ref(), || sum_of(value.as_ref())));
            sums.try_fold(0_u64, |total, sum| Some(total.wrapping_add(sum.ok()?)))
        });
        sum == Some(self.sum)
    }

    pub(crate) fn from_image(image: &MetadataImage) -> Self {
        let mut state = PlainState::default();
        entries_of_image(image, &MetadataImage::default(), &mut |key, hash| {
            state.set(key, hash, None);
        });
        state
    }

    /// The sum of this state minus that of an image. It is 0 if they are equal, and constant while the same entries differ.
    pub(crate) fn sum_minus(&self, image_sum: u64) -> u64 {
        self.sum.wrapping_sub(image_sum)
    }

    fn set(&mut self, key: Key<&str>, hash: u64, topic: Option<&str>) {
        let topic = topic.map(Arc::from);
        let previous = self.entries.insert(key.into_owned(), Entry { hash, topic });
        self.sum = self
            .sum
            .wrapping_add(hash)
            .wrapping_sub(previous.map_or(0, |entry| entry.hash));
    }

    fn remove(&mut self, key: &Key) -> Option<Entry> {
        let entry = self.entries.remove(key)?;
        self.sum = self.sum.wrapping_sub(entry.hash);
        Some(entry)
    }

    fn remove_topic(&mut self, id: Uuid) {
        let Some(topic) = self.remove(&Key::Topic(id)).and_then(|entry| entry.topic) else {
            return;
        };
        let belongs_to_topic = |key: &Key| match key {
            Key::Partition(topic_id, _) => *topic_id == id,
            Key::Config(TOPIC, owner, _) => *owner == topic,
            _ => false,
        };
        let range_starts = [
            Key::Partition(id, i32::MIN),
            Key::Config(TOPIC, topic.clone(), "".into()),
        ];
        let keys_from = |first: Key| {
            self.entries
                .range(first..)
                .map(|(key, _)| key.clone())
                .take_while(belongs_to_topic)
        };
        let removed: Vec<Key> = range_starts.into_iter().flat_map(keys_from).collect();
        for key in removed {
            self.remove(&key);
        }
    }

    fn apply(&mut self, record: &MetadataRecord) {
        let topic = match record {
            MetadataRecord::Topic(record) => Some(record.name.as_str()),
            _ => None,
        };
        if entries_of_record(record, &mut |key, hash| self.set(key, hash, topic)) {
            return;
        }
        let removed = match record {
            MetadataRecord::RemoveTopic(record) => return self.remove_topic(record.topic_id),
            MetadataRecord::FeatureLevel(record) => Key::Feature(record.name.as_str()),
            MetadataRecord::UnregisterController(record) => Key::Controller(record.controller_id),
            MetadataRecord::UnregisterBroker(record) => {
                self.remove(&Key::Fencing(record.broker_id));
                Key::Broker(record.broker_id)
            }
            MetadataRecord::Config(record) => Key::Config(
                record.resource_type,
                record.resource_name.as_str(),
                &record.name,
            ),
            MetadataRecord::RemoveUserScramCredential(record) => {
                Key::Credential(record.mechanism, record.name.as_str())
            }
            _ => return,
        };
        self.remove(&removed.into_owned());
    }

    /// The first differing key that `is_compared` accepts, and the description of the difference.
    pub(crate) fn difference(
        &self,
        actual: &PlainState,
        is_compared: &mut dyn FnMut(&Key) -> bool,
    ) -> Option<(Key, String)> {
        if self.sum == actual.sum {
            return None;
        }
        if let Some(key) = self
            .entries
            .keys()
            .find(|key| !actual.entries.contains_key(*key) && is_compared(key))
        {
            return Some((key.clone(), format!("{key} is missing")));
        }
        let expected = |key| self.entries.get(key).map(|entry| entry.hash);
        let (key, _) = actual
            .entries
            .iter()
            .find(|(key, entry)| expected(*key) != Some(entry.hash) && is_compared(key))?;
        let text = match expected(key) {
            Some(_) => format!("{key} has another value"),
            None => format!("{key} should not exist"),
        };
        Some((key.clone(), text))
    }
}

/// The last image of each source, with the sum of the hashes of its entries. The next image of that source shares most of its structure,
/// so its sum needs only the entries that differ.
#[derive(Clone, Default)]
pub(crate) struct ImageSums(BTreeMap<ImageSource, (MetadataImage, u64)>);

/// A node, and whether the image is that of its controller instead of its loader.
pub(crate) type ImageSource = (NodeId, bool);

/// This output is hashed to detect equal simulation states, to which a cache makes no difference.
impl std::fmt::Debug for ImageSums {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ImageSums").finish_non_exhaustive()
    }
}

impl ImageSums {
    pub(crate) fn sum(&mut self, source: ImageSource, image: &MetadataImage) -> u64 {
        let (old, sum) = self.0.entry(source).or_default();
        entries_of_image(old, image, &mut |_, hash| *sum = sum.wrapping_sub(hash));
        entries_of_image(image, old, &mut |_, hash| *sum = sum.wrapping_add(hash));
        old.clone_from(image);
        *sum
    }
}

/// For a log imported from real files, only one state in this many is kept. The others are recomputed on demand.
const STATE_INTERVAL: usize = 4096;

/// The state at every offset of the committed log.
#[derive(Clone, Debug, Default)]
pub(super) struct PlainHistory {
    /// The states, each with the offset of the record that produced it. A state is `None` if it is recomputed on demand.
    states: Vec<(i64, Option<PlainState>)>,
    current: PlainState,
    pre_transaction: Option<PlainState>,
    /// The offset after the last replayed batch.
    next_offset: i64,
}

impl PlainHistory {
    /// A history that begins with the records of a snapshot that ends at `end`.
    pub(super) fn after(end: i64, records: &[VersionedRecord]) -> Self {
        let current = PlainState::from_records(records);
        PlainHistory {
            states: vec![(end - 1, Some(current.clone()))],
            current,
            pre_transaction: None,
            next_offset: end,
        }
    }

    /// Replays the new committed batches. Before `imported_end`, only one state in [`STATE_INTERVAL`] is kept.
    pub(super) fn catch_up(&mut self, committed: &[CommittedBatch], imported_end: i64) {
        for batch in batches_from(committed, self.next_offset) {
            for (offset, record) in batch.with_offsets() {
                if offset >= self.next_offset && self.replay(&record.record) {
                    let is_kept =
                        offset >= imported_end || self.states.len().is_multiple_of(STATE_INTERVAL);
                    self.states
                        .push((offset, is_kept.then(|| self.current.clone())));
                }
            }
            self.next_offset = batch.next_offset();
        }
    }

    /// Applies a record. Returns whether it produces a new visible state, which a no-op or a record in an open transaction does not.
    fn replay(&mut self, record: &MetadataRecord) -> bool {
        match record {
            MetadataRecord::NoOp(_) => return false,
            MetadataRecord::BeginTransaction(_) => {
                self.pre_transaction = Some(self.current.clone());
            }
            MetadataRecord::EndTransaction(_) => self.pre_transaction = None,
            MetadataRecord::AbortTransaction(_) => {
                self.current = self.pre_transaction.take().unwrap_or_default();
            }
            record => self.current.apply(record),
        }
        self.pre_transaction.is_none()
    }

    /// The index of the state after the record at `offset`. Records of an open transaction have no effect.
    pub(super) fn index_at(&self, offset: i64) -> usize {
        self.states
            .partition_point(|(state_offset, _)| *state_offset <= offset)
    }

    /// The state with this index; index 0 is the state before all records.
    pub(super) fn state(&self, committed: &[CommittedBatch], index: usize) -> PlainState {
        let states = &self.states[..index];
        let last_kept = states
            .iter()
            .rev()
            .find_map(|(offset, state)| Some((*offset, state.clone()?)));
        let (Some((kept_offset, current)), Some((last, _))) = (last_kept, states.last()) else {
            return PlainState::default();
        };
        let mut history = PlainHistory {
            current,
            ..PlainHistory::default()
        };
        let records = batches_from(committed, kept_offset)
            .iter()
            .flat_map(CommittedBatch::with_offsets);
        for (offset, record) in records.take_while(|(offset, _)| offset <= last) {
            if offset > kept_offset {
                history.replay(&record.record);
            }
        }
        history.current
    }
}

#[cfg(test)]
mod tests {
    use super::{PlainHistory, PlainState};
    use crate::testing::{abort, begin, data, end, metadata_version};

    #[test]
    fn a_transaction_takes_effect_at_its_end_or_never() {
        let mut history = PlainHistory::default();
        let log = [
            metadata_version(20),
            begin(),
            metadata_version(21),
            abort(),
            begin(),
            metadata_version(22),
            end(),
        ];
        let committed = [super::CommittedBatch::new(data(0, 1, &log), None)];
        history.catch_up(&committed, 0);
        for (offset, level) in [(0, 20), (2, 20), (3, 20), (5, 20), (6, 22), (9, 22)] {
            let expected = PlainState::from_records(&[metadata_version(level)]);
            let actual = history.state(&committed, history.index_at(offset));
            assert_eq!(actual, expected, "at {offset}");
        }
        assert_eq!(history.index_at(-1), 0);
        assert_eq!(history.state(&committed, 0), PlainState::default());
    }

    #[test]
    fn differences_are_reported() {
        let first = PlainState::from_records(&[metadata_version(20)]);
        let other = PlainState::from_records(&[metadata_version(21)]);
        let empty = PlainState::default();
        assert_eq!(first.difference(&first, &mut |_| true), None);
        assert!(
            first
                .difference(&other, &mut |_| true)
                .unwrap()
                .1
                .contains("another value")
        );
        assert!(
            first
                .difference(&empty, &mut |_| true)
                .unwrap()
                .1
                .contains("missing")
        );
        assert!(
            empty
                .difference(&first, &mut |_| true)
                .unwrap()
                .1
                .contains("should not")
        );
    }
}

//! [`PlainState`]: the metadata as a plain map.
//!
//! Nodes keep their metadata in a `MetadataImage`. A mistake in it would also be in a replay that uses the same type.
//! This second replay shares no code with it.

use std::fmt;
use std::sync::Arc;

use image::MetadataImage;
use image::parts::configs::TOPIC;
use imbl::OrdMap;
use records::Uuid;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use records::metadata::{
    MetadataRecord, RegisterBrokerRecord, RegisterControllerRecord, UserScramCredentialRecord,
    VersionedRecord,
};

use super::content::{CommittedBatch, from_offset};

/// Finalized features, controllers, brokers, topics, configs, SCRAM credentials and producer ids. Of partitions, the map has
/// only the numbers. It does not contain quotas, access control entries and tokens.
///
/// A copy shares its entries with the original, because there is one state for each record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PlainState(OrdMap<Key, Value>);

/// What an entry describes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Feature(Arc<str>),
    Controller(i32),
    Broker(i32),
    /// Whether the broker is fenced.
    Fencing(i32),
    Topic(Uuid),
    Partition(Uuid, i32),
    /// The kind of resource, its name, and the name of the config.
    Config(i8, Arc<str>, Arc<str>),
    /// The mechanism and the user.
    Credential(i8, Arc<str>),
    NextProducerId,
}

/// What an entry says.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Value {
    Exists,
    Fenced(bool),
    Number(i64),
    Text(Arc<str>),
    /// The run of a broker's process, and its epoch.
    Process(Uuid, i64),
    Controller(Arc<RegisterControllerRecord>),
    Credential(Arc<UserScramCredentialRecord>),
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Key::Feature(name) => write!(f, "feature {name}"),
            Key::Controller(id) => write!(f, "the registration of controller {id}"),
            Key::Broker(id) => write!(f, "the registration of broker {id}"),
            Key::Fencing(id) => write!(f, "the fencing of broker {id}"),
            Key::Topic(id) => write!(f, "topic {id}"),
            Key::Partition(topic, number) => write!(f, "a partition of topic {topic}: {number}"),
            Key::Config(kind, owner, name) => write!(f, "config of {kind} `{owner}`: {name}"),
            Key::Credential(mechanism, user) => {
                write!(f, "credential {mechanism} of user {user}")
            }
            Key::NextProducerId => f.write_str("the next producer id"),
        }
    }
}

type Entry = (Key, Value);

fn feature(name: &str, level: i16) -> Entry {
    (Key::Feature(name.into()), Value::Number(level.into()))
}

/// The order of listeners and features does not count.
fn controller(record: &RegisterControllerRecord) -> Entry {
    let mut record = record.clone();
    record.end_points.sort_by(|a, b| a.name.cmp(&b.name));
    record.features.sort_by(|a, b| a.name.cmp(&b.name));
    (
        Key::Controller(record.controller_id),
        Value::Controller(Arc::new(record)),
    )
}

fn broker(record: &RegisterBrokerRecord) -> [Entry; 2] {
    let (id, process) = (
        record.broker_id,
        Value::Process(record.incarnation_id, record.broker_epoch),
    );
    [(Key::Broker(id), process), fencing(id, record.fenced)]
}

fn fencing(id: i32, fenced: bool) -> Entry {
    (Key::Fencing(id), Value::Fenced(fenced))
}

fn credential(record: &UserScramCredentialRecord) -> Entry {
    let key = Key::Credential(record.mechanism, record.name.as_str().into());
    (key, Value::Credential(Arc::new(record.clone())))
}

/// The content of an image.
fn entries(image: &MetadataImage) -> Vec<Entry> {
    let mut all = Vec::new();
    let version = image.features().metadata_version();
    all.extend(version.map(|version| feature(METADATA_VERSION, version.0)));
    let levels = image
        .features()
        .levels()
        .filter(|(name, _)| *name != KRAFT_VERSION);
    all.extend(levels.map(|(name, level)| feature(name, level)));
    all.extend(image.cluster().controllers().map(controller));
    all.extend(image.cluster().brokers().flat_map(broker));
    for topic in image.topics().iter() {
        all.push((Key::Topic(topic.id()), Value::Text(topic.name().into())));
    }
    for topic in image.topics().iter() {
        for record in topic.partitions() {
            all.push((
                Key::Partition(topic.id(), record.partition_id),
                Value::Exists,
            ));
        }
    }
    for (kind, owner, name, value) in image.configs().iter() {
        all.push((
            Key::Config(kind, owner.into(), name.into()),
            Value::Text(value.into()),
        ));
    }
    all.extend(image.scram().iter().map(credential));
    let next = image.producer_ids().next_producer_id();
    all.extend(next.map(|next| (Key::NextProducerId, Value::Number(next))));
    all
}

impl PlainState {
    /// The state after these records of a checkpoint.
    pub(crate) fn of_records(records: &[VersionedRecord]) -> Self {
        let mut state = PlainState::default();
        for record in records {
            state.apply(&record.record);
        }
        state
    }

    /// The first entry in which an image differs from this state.
    pub(crate) fn difference_of_image(&self, image: &MetadataImage) -> Option<String> {
        let mut found = entries(image);
        found.sort_by(|(one, _), (other, _)| one.cmp(other));
        if self
            .0
            .iter()
            .eq(found.iter().map(|(key, value)| (key, value)))
        {
            return None;
        }
        self.difference(&PlainState(found.into_iter().collect()))
    }

    fn set(&mut self, (key, value): Entry) {
        self.0.insert(key, value);
    }

    fn remove_topic(&mut self, id: Uuid) {
        let Some(Value::Text(topic)) = self.0.remove(&Key::Topic(id)) else {
            return;
        };
        let belongs = |key: &Key| match key {
            Key::Partition(of, _) => *of == id,
            Key::Config(TOPIC, owner, _) => *owner == topic,
            _ => false,
        };
        let firsts = [
            Key::Partition(id, i32::MIN),
            Key::Config(TOPIC, topic.clone(), "".into()),
        ];
        let row = |first: Key| {
            self.0
                .range(first..)
                .map(|(key, _)| key.clone())
                .take_while(belongs)
        };
        let gone: Vec<Key> = firsts.into_iter().flat_map(row).collect();
        for key in gone {
            self.0.remove(&key);
        }
    }

    fn apply(&mut self, record: &MetadataRecord) {
        match record {
            MetadataRecord::FeatureLevel(record) if record.name == KRAFT_VERSION => {}
            MetadataRecord::FeatureLevel(record) if record.feature_level == 0 => {
                self.0.remove(&Key::Feature(record.name.as_str().into()));
            }
            MetadataRecord::FeatureLevel(record) => {
                self.set(feature(&record.name, record.feature_level));
            }
            MetadataRecord::RegisterController(record) => self.set(controller(record)),
            MetadataRecord::UnregisterController(record) => {
                self.0.remove(&Key::Controller(record.controller_id));
            }
            MetadataRecord::RegisterBroker(record) => self.0.extend(broker(record)),
            MetadataRecord::UnregisterBroker(record) => {
                self.0.remove(&Key::Broker(record.broker_id));
                self.0.remove(&Key::Fencing(record.broker_id));
            }
            MetadataRecord::FenceBroker(record) => self.set(fencing(record.id, true)),
            MetadataRecord::UnfenceBroker(record) => self.set(fencing(record.id, false)),
            MetadataRecord::BrokerRegistrationChange(record) if record.fenced != 0 => {
                self.set(fencing(record.broker_id, record.fenced > 0));
            }
            MetadataRecord::Topic(record) => {
                let name = Value::Text(record.name.as_str().into());
                self.set((Key::Topic(record.topic_id), name));
            }
            MetadataRecord::Partition(record) => {
                let key = Key::Partition(record.topic_id, record.partition_id);
                self.set((key, Value::Exists));
            }
            MetadataRecord::RemoveTopic(record) => self.remove_topic(record.topic_id),
            MetadataRecord::Config(record) => {
                let (owner, name) = (
                    record.resource_name.as_str().into(),
                    record.name.as_str().into(),
                );
                let key = Key::Config(record.resource_type, owner, name);
                match &record.value {
                    Some(value) => self.set((key, Value::Text(value.as_str().into()))),
                    None => drop(self.0.remove(&key)),
                }
            }
            MetadataRecord::UserScramCredential(record) => self.set(credential(record)),
            MetadataRecord::RemoveUserScramCredential(record) => {
                let key = Key::Credential(record.mechanism, record.name.as_str().into());
                self.0.remove(&key);
            }
            MetadataRecord::ProducerIds(record) => {
                self.set((Key::NextProducerId, Value::Number(record.next_producer_id)));
            }
            _ => {}
        }
    }

    /// The first entry in which `found` differs from this state.
    pub(crate) fn difference(&self, found: &PlainState) -> Option<String> {
        if self == found {
            return None;
        }
        let missing = self.0.iter().find(|(key, _)| !found.0.contains_key(*key));
        if let Some((key, _)) = missing {
            return Some(format!("{key} is missing"));
        }
        let other = found
            .0
            .iter()
            .find(|(key, value)| self.0.get(*key) != Some(*value));
        other.map(|(key, _)| {
            if self.0.contains_key(key) {
                format!("{key} has another value")
            } else {
                format!("{key} should not exist")
            }
        })
    }
}

/// In a long given log, only one of this many states is kept. Nodes stop at few of these offsets.
const STATE_INTERVAL: usize = 4096;

/// The state at every offset of the committed log.
#[derive(Clone, Debug, Default)]
pub(super) struct PlainHistory {
    /// The states, each with the offset of the record that led to it; `None` if it is not kept.
    states: Vec<(i64, Option<PlainState>)>,
    now: PlainState,
    /// The state before the open transaction.
    before: Option<PlainState>,
    /// The offset after the last replayed batch.
    folded: i64,
}

impl PlainHistory {
    /// Replays the new committed batches. Few states before `shared_end` are kept.
    pub(super) fn follow(&mut self, committed: &[CommittedBatch], shared_end: i64) {
        for batch in from_offset(committed, self.folded) {
            for (offset, record) in batch.with_offsets() {
                if self.replay(&record.record) {
                    let is_kept =
                        offset >= shared_end || self.states.len().is_multiple_of(STATE_INTERVAL);
                    self.states
                        .push((offset, is_kept.then(|| self.now.clone())));
                }
            }
            self.folded = batch.next_offset();
        }
    }

    /// Returns whether the record leads to a new state.
    fn replay(&mut self, record: &MetadataRecord) -> bool {
        match record {
            MetadataRecord::NoOp(_) => return false,
            MetadataRecord::BeginTransaction(_) => self.before = Some(self.now.clone()),
            MetadataRecord::EndTransaction(_) => self.before = None,
            MetadataRecord::AbortTransaction(_) => {
                self.now = self.before.take().unwrap_or_default();
            }
            record => self.now.apply(record),
        }
        self.before.is_none()
    }

    /// The number of the state after the record at `offset`. Records of an open transaction have no effect.
    pub(super) fn number_at(&self, offset: i64) -> usize {
        self.states.partition_point(|(at, _)| *at <= offset)
    }

    /// The state with this number; number 0 is the state before all records.
    pub(super) fn state(&self, committed: &[CommittedBatch], number: usize) -> PlainState {
        let states = &self.states[..number];
        let kept = states
            .iter()
            .rev()
            .find_map(|(offset, state)| Some((*offset, state.clone()?)));
        let (Some((kept_at, now)), Some((last, _))) = (kept, states.last()) else {
            return PlainState::default();
        };
        let mut history = PlainHistory {
            now,
            ..PlainHistory::default()
        };
        let records = from_offset(committed, kept_at)
            .iter()
            .flat_map(CommittedBatch::with_offsets);
        for (offset, record) in records.take_while(|(offset, _)| offset <= last) {
            if offset > kept_at {
                history.replay(&record.record);
            }
        }
        history.now
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{abort, begin, data, end, metadata_version};
    use super::{PlainHistory, PlainState};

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
        history.follow(&committed, 0);
        for (offset, level) in [(0, 20), (2, 20), (3, 20), (5, 20), (6, 22), (9, 22)] {
            let expected = PlainState::of_records(&[metadata_version(level)]);
            let found = history.state(&committed, history.number_at(offset));
            assert_eq!(found, expected, "at {offset}");
        }
        assert_eq!(history.number_at(-1), 0);
        assert_eq!(history.state(&committed, 0), PlainState::default());
    }

    #[test]
    fn differences_are_named() {
        let one = PlainState::of_records(&[metadata_version(20)]);
        let other = PlainState::of_records(&[metadata_version(21)]);
        let none = PlainState::default();
        assert_eq!(one.difference(&one), None);
        assert!(one.difference(&other).unwrap().contains("another value"));
        assert!(one.difference(&none).unwrap().contains("missing"));
        assert!(none.difference(&one).unwrap().contains("should not"));
    }
}

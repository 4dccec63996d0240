//! Replays metadata records into entities (topics, ACLs, configs and so on), and looks those entities up in a metadata image.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Digest;
use image::MetadataImage;
use image::parts::configs::TOPIC;
use image::parts::topics::merge;
use invariants::records;
use itertools::Itertools as _;
use raft_log::batch::Batch;
use records::control::ControlRecord;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use records::metadata::{
    DelegationTokenRecord, MetadataRecord, PartitionRecord, RegisterBrokerRecord,
    UserScramCredentialRecord,
};
use records::{NodeId, Uuid};

use super::entity::{Entity, State, Value};
use super::liveness::Liveness;
use crate::messages::{LogConfigs, Metadata};

/// The expected state of an entity in the cluster's metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Expectation {
    Present,
    Deleted,
    /// A feature level, or the digest of a value.
    Exactly(i64),
    OneOf(Vec<i64>),
    /// The next producer id, or a topic's highest partition index.
    AtLeast(i64),
    /// Present until this expiration time, in ms since 1970.
    Until(i64),
}

type Partitions = BTreeMap<(Uuid, i32), (PartitionRecord, i64)>;

/// The replayed entities, each with the offset of its last change. Unlike `MetadataImage`, it tolerates missing or inconsistent records.
#[derive(Clone, Debug, Default)]
pub(super) struct Contents {
    pub(super) entities: BTreeMap<Entity, (i64, Expectation)>,
    /// The last voter set, with the directory ids. It is empty in a static quorum.
    pub(super) voters: BTreeMap<NodeId, Uuid>,
    pub(super) topic_names: BTreeMap<Uuid, String>,
    /// For each topic id, the offset of its last partition record and its highest partition number.
    last_partitions: BTreeMap<Uuid, (i64, i32)>,
    tokens: BTreeMap<String, Entity>,
    pub(super) deleted_topics: BTreeSet<Uuid>,
    /// The partitions by topic id and index, each with the offset of its last change. `None` if they are not tracked, which saves time on a large cluster.
    pub(super) partitions: Option<Partitions>,
    registrations: BTreeMap<NodeId, RegisterBrokerRecord>,
    log_configs: LogConfigs,
    pub(super) liveness: Liveness,
    /// The records of an open transaction. The next active controller aborts it.
    transaction: Option<Vec<MetadataRecord>>,
}

impl Contents {
    pub(super) fn replay(&mut self, offset: i64, batches: &[Batch]) {
        let control = batches.iter().filter(|batch| batch.is_control());
        for record in control.flat_map(|batch| batch.control_records().unwrap_or_default()) {
            if let ControlRecord::KRaftVoters(record) = record {
                let voters = record.voters.iter();
                self.voters = voters
                    .map(|voter| (NodeId(voter.voter_id), voter.voter_directory_id))
                    .collect();
            }
        }
        let data = batches.iter().filter(|batch| !batch.is_control());
        for versioned in data.flat_map(records) {
            match (versioned.record, &mut self.transaction) {
                (MetadataRecord::BeginTransaction(_), open) => *open = Some(Vec::new()),
                (MetadataRecord::AbortTransaction(_), open) => *open = None,
                (MetadataRecord::EndTransaction(_), _) => self.commit_open_transaction(offset),
                (record, Some(open)) => open.push(record),
                (record, None) => self.apply(offset, record),
            }
        }
    }

    pub(super) fn commit_open_transaction(&mut self, offset: i64) {
        for record in self.transaction.take().unwrap_or_default() {
            self.apply(offset, record);
        }
    }

    pub(super) fn partition_count(&self) -> usize {
        let live = self
            .last_partitions
            .iter()
            .filter(|(id, _)| self.topic_names.contains_key(id));
        live.map(|(_, (_, last))| *last as usize + 1).sum()
    }

    /// Moves into `metadata` the partitions and brokers that it does not have yet, except those of `deleted` topics.
    pub(super) fn add_to(&mut self, metadata: &mut Metadata, deleted: &BTreeSet<Uuid>) {
        for ((id, number), partition) in self.partitions.take().into_iter().flatten() {
            if !deleted.contains(&id)
                && let Some(name) = self.topic_names.get(&id)
            {
                let entry = metadata.partitions.entry((name.clone(), number));
                entry.or_insert(partition);
            }
        }
        for (broker, record) in std::mem::take(&mut self.registrations) {
            metadata.registrations.entry(broker).or_insert(record);
        }
        let configs = std::mem::take(&mut self.log_configs);
        metadata.configs.add_missing(configs);
    }

    /// The entities that changed at `offset` or later, and that have not expired.
    pub(super) fn expected(
        mut self,
        offset: i64,
        now_ms: i64,
    ) -> impl Iterator<Item = (Entity, Expectation)> {
        for (id, (changed_at, last)) in self.last_partitions {
            if let Some(topic) = self.topic_names.remove(&id) {
                self.entities.insert(
                    Entity::Partitions { topic, id },
                    (changed_at, Expectation::AtLeast(last.into())),
                );
            }
        }
        let entities = self.entities.into_iter();
        entities.filter_map(move |(entity, (changed_at, expected))| {
            let is_expired = matches!(expected, Expectation::Until(end) if end <= now_ms);
            (changed_at >= offset && !is_expired).then_some((entity, expected))
        })
    }

    pub(super) fn into_state(mut self) -> State {
        let mut topics: BTreeMap<Uuid, Value> = BTreeMap::new();
        for ((id, _), (partition, _)) in self.partitions.take().into_iter().flatten() {
            let value = topics.entry(id).or_default();
            let replicas: Vec<u8> = partition
                .replicas
                .iter()
                .flat_map(|id| id.to_be_bytes())
                .collect();
            value.digest = digest(&[&value.digest.to_be_bytes(), &replicas]);
            value.counter += i64::from(partition.leader_epoch);
        }
        let assignments = topics.into_iter().filter_map(|(id, value)| {
            let topic = self.topic_names.get(&id)?.clone();
            Some((Entity::Assignment { topic, id }, value))
        });
        let mut state: State = assignments.collect();
        for (id, directory) in &self.voters {
            let value = state.entry(Entity::Voters).or_default();
            value.digest = digest(&[
                &value.digest.to_be_bytes(),
                format!("{id}@{directory}").as_bytes(),
            ]);
        }
        let registrations = std::mem::take(&mut self.registrations);
        for (entity, expected) in self.expected(i64::MIN, i64::MIN) {
            let (digest, counter) = match (&entity, expected) {
                (_, Expectation::Deleted) | (Entity::Feature(_), Expectation::Exactly(0)) => {
                    continue;
                }
                (Entity::Broker(id), _) => {
                    let registration = registrations.get(id);
                    (0, registration.map_or(0, |record| record.broker_epoch))
                }
                (_, Expectation::Exactly(value) | Expectation::Until(value)) => (value, 0),
                (_, Expectation::AtLeast(value)) => (0, value),
                (_, Expectation::Present | Expectation::OneOf(_)) => (0, 0),
            };
            state.insert(entity, Value { digest, counter });
        }
        state
    }

    fn apply(&mut self, offset: i64, record: MetadataRecord) {
        if let MetadataRecord::Config(config) = &record {
            self.log_configs.apply(config);
        }
        self.liveness.apply(offset, &record);
        if let Some((entity, expected)) = self.update(offset, record) {
            self.entities.insert(entity, (offset, expected));
        }
    }

    /// Updates the indexes, and returns the entity that the record changes, with its new state; `None` if there is none.
    fn update(&mut self, offset: i64, record: MetadataRecord) -> Option<(Entity, Expectation)> {
        use Expectation::{AtLeast, Deleted, Exactly, Present, Until};
        Some(match record {
            MetadataRecord::Topic(r) => {
                self.topic_names.insert(r.topic_id, r.name.clone());
                let (name, id) = (r.name, r.topic_id);
                (Entity::Topic { name, id }, Present)
            }
            MetadataRecord::Partition(r) => {
                let last = self.last_partitions.entry(r.topic_id).or_default();
                *last = (offset, last.1.max(r.partition_id));
                let key = (r.topic_id, r.partition_id);
                self.partitions.as_mut()?.insert(key, (r, offset));
                return None;
            }
            MetadataRecord::PartitionChange(r) => {
                let partitions = self.partitions.as_mut()?;
                let known = partitions.get_mut(&(r.topic_id, r.partition_id))?;
                *known = (merge(&known.0, &r), offset);
                return None;
            }
            MetadataRecord::RemoveTopic(r) => (self.remove_topic(r.topic_id)?, Deleted),
            MetadataRecord::Config(r) => (
                config(r.resource_type, r.resource_name, r.name),
                r.value
                    .map_or(Deleted, |value| Exactly(digest(&[value.as_bytes()]))),
            ),
            MetadataRecord::AccessControlEntry(r) => (Entity::Acl(r.id), Present),
            MetadataRecord::RemoveAccessControlEntry(r) => (Entity::Acl(r.id), Deleted),
            MetadataRecord::UserScramCredential(r) => {
                let (user, value) = credential(&r);
                (user, Exactly(value))
            }
            MetadataRecord::RemoveUserScramCredential(r) => {
                let (name, mechanism) = (r.name, r.mechanism);
                (Entity::ScramUser { name, mechanism }, Deleted)
            }
            MetadataRecord::ClientQuota(r) => {
                let parts = r
                    .entity
                    .iter()
                    .map(|part| (&part.entity_type, &part.entity_name));
                let value = Exactly(r.value.to_bits() as i64);
                (quota(parts, &r.key), if r.remove { Deleted } else { value })
            }
            MetadataRecord::DelegationToken(r) => {
                self.tokens.insert(r.token_id.clone(), token(&r));
                (token(&r), Until(r.expiration_timestamp))
            }
            MetadataRecord::RemoveDelegationToken(r) => (self.tokens.remove(&r.token_id)?, Deleted),
            // Raft's control records decide kraft.version.
            MetadataRecord::FeatureLevel(r) if r.name != KRAFT_VERSION => {
                (Entity::Feature(r.name), Exactly(r.feature_level.into()))
            }
            MetadataRecord::RegisterBroker(r) => {
                let id = NodeId(r.broker_id);
                self.registrations.insert(id, r);
                (Entity::Broker(id), Present)
            }
            MetadataRecord::UnregisterBroker(r) => (Entity::Broker(NodeId(r.broker_id)), Deleted),
            MetadataRecord::ProducerIds(r) => (Entity::ProducerIds, AtLeast(r.next_producer_id)),
            _ => return None,
        })
    }

    fn remove_topic(&mut self, id: Uuid) -> Option<Entity> {
        self.deleted_topics.insert(id);
        let name = self.topic_names.remove(&id)?;
        self.log_configs.remove_topic(&name);
        let [from, to] =
            [name.clone(), format!("{name}\0")].map(|name| config(TOPIC, name, String::new()));
        self.entities
            .extract_if(from..to, |_, _| true)
            .for_each(drop);
        Some(Entity::Topic { name, id })
    }
}

/// Checks entities against a `MetadataImage`.
pub(super) struct Lookup<'a> {
    image: &'a MetadataImage,
    /// An index of the entities that cannot be looked up by name in the image, such as quotas and tokens.
    index: BTreeMap<Entity, i64>,
}

impl<'a> Lookup<'a> {
    pub(super) fn of(image: &'a MetadataImage) -> Self {
        let quotas = image.client_quotas().iter();
        let quotas =
            quotas.map(|(entity, key, value)| (quota(entity.iter(), key), value.to_bits() as i64));
        let tokens = image
            .delegation_tokens()
            .iter()
            .map(|record| (token(record), 0));
        let users = image.scram().iter().map(credential);
        let index = users.chain(quotas).chain(tokens).collect();
        Lookup { image, index }
    }

    /// The entity to report as lost, or `None` if the image matches the expectation.
    pub(super) fn missing(&self, entity: &Entity, expected: &Expectation) -> Option<Entity> {
        let actual = self.value(entity, expected);
        let is_met = match expected {
            Expectation::Deleted => {
                return actual.map(|_| Entity::Deletion(Box::new(entity.clone())));
            }
            Expectation::Present | Expectation::Until(_) => actual.is_some(),
            Expectation::Exactly(value) => actual == Some(*value),
            Expectation::OneOf(values) => actual.is_some_and(|actual| values.contains(&actual)),
            Expectation::AtLeast(value) => actual >= Some(*value),
        };
        (!is_met).then(|| entity.clone())
    }

    fn value(&self, entity: &Entity, expected: &Expectation) -> Option<i64> {
        let (image, features) = (self.image, self.image.features());
        match entity {
            Entity::Topic { id, .. } => image.topics().by_id(*id).map(|_| 0),
            // A missing topic is reported once, not again for its partitions.
            Entity::Partitions { id, .. } if let Expectation::AtLeast(last) = expected => {
                let topic = image.topics().by_id(*id);
                topic
                    .is_none_or(|topic| topic.partition(*last as i32).is_some())
                    .then_some(*last)
            }
            Entity::Acl(id) => image.acls().get(*id).map(|_| 0),
            Entity::Config {
                resource_type,
                resource,
                key,
            } => {
                let value = image.configs().get(*resource_type, resource, key)?;
                Some(digest(&[value.as_bytes()]))
            }
            Entity::Feature(name) if name == METADATA_VERSION => {
                Some(features.metadata_version()?.0.into())
            }
            Entity::Feature(name) => Some(features.level(name).into()),
            Entity::Broker(id) => image.cluster().broker(*id).map(|_| 0),
            Entity::ProducerIds => image.producer_ids().next_producer_id(),
            _ => self.index.get(entity).copied(),
        }
    }
}

pub(super) fn config(resource_type: i8, resource: String, key: String) -> Entity {
    Entity::Config {
        resource_type,
        resource,
        key,
    }
}

fn credential(record: &UserScramCredentialRecord) -> (Entity, i64) {
    let (name, mechanism) = (record.name.clone(), record.mechanism);
    let value = digest(&[&record.salt, &record.stored_key, &record.server_key]);
    (Entity::ScramUser { name, mechanism }, value)
}

fn quota<'a>(parts: impl Iterator<Item = (&'a String, &'a Option<String>)>, key: &str) -> Entity {
    let parts = parts.map(|(kind, name)| match name {
        Some(name) => format!("{kind}={name}"),
        None => format!("default {kind}"),
    });
    Entity::Quota {
        entity: parts.sorted().join(","),
        key: key.to_owned(),
    }
}

fn token(record: &DelegationTokenRecord) -> Entity {
    Entity::DelegationToken {
        owner: record.owner.clone(),
        digest: digest(&[record.token_id.as_bytes()]) as u64,
    }
}

fn digest(parts: &[&[u8]]) -> i64 {
    let mut digest = Digest::new();
    for part in parts {
        digest.write_bytes(part);
    }
    digest.value() as i64
}

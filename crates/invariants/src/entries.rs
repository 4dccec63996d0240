//! Converts records, images and the reference model's metadata to entries, by which they are compared at each change. An entry consists
//! of a key, and a hash of the key and the value.
//!
//! Entries leave out what a snapshot may lose at an old metadata.version. They cover the levels, the controllers, the epoch and the fencing of
//! brokers, which topics and partitions exist, configs, credentials and producer ids. An audit compares the rest.

use std::collections::BTreeSet;
use std::fmt;
use std::hash::Hash;
use std::sync::Arc;

use determinism::Digest;
use image::MetadataImage;
use image::parts::configs::{BROKER, TOPIC};
use records::Uuid;
use records::feature::KRAFT_VERSION;
use records::metadata::{
    MetadataRecord, RegisterBrokerRecord, RegisterControllerRecord, UserScramCredentialRecord,
};
use releases::SupportedConfigs;

use crate::metadata::{Metadata, changed, levels_of};
use crate::one_line::joined;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Key<Text = Arc<str>> {
    Feature(Text),
    Controller(i32),
    Broker(i32),
    /// Whether the broker is fenced.
    Fencing(i32),
    Topic(Uuid),
    Partition(Uuid, i32),
    /// The kind of resource, its name, and the name of the config.
    Config(i8, Text, Text),
    /// The mechanism and the user.
    Credential(i8, Text),
    NextProducerId,
    // No entry has one of the following keys.
    Acl(Uuid),
    /// The entity and the name of the quota.
    Quota(Text),
    /// All delegation tokens, because their ids are secret.
    Tokens,
    /// The type of any other record.
    Other(&'static str),
}

impl Key {
    /// The key that a record sets.
    pub(crate) fn of(record: &MetadataRecord) -> Key {
        match record {
            MetadataRecord::FeatureLevel(record) => Key::Feature(record.name.as_str().into()),
            MetadataRecord::Config(record) => Key::Config(
                record.resource_type,
                record.resource_name.as_str(),
                &record.name,
            )
            .into_owned(),
            MetadataRecord::AccessControlEntry(record) => Key::Acl(record.id),
            MetadataRecord::ClientQuota(record) => {
                let entities = record.entity.iter().map(|entity| {
                    format!(
                        "{}={}",
                        entity.entity_type,
                        entity.entity_name.as_deref().unwrap_or("<default>")
                    )
                });
                Key::Quota(format!("{} of {}", record.key, joined(entities)).into())
            }
            MetadataRecord::DelegationToken(_) => Key::Tokens,
            _ => {
                let mut first = None;
                entries_of_record(record, &mut |key, _| {
                    _ = first.get_or_insert_with(|| key.into_owned());
                });
                first.unwrap_or(Key::Other(record.name()))
            }
        }
    }

    /// The key of the entity of which this one is a part.
    pub(crate) fn owner(&self) -> Option<Key> {
        match self {
            Key::Fencing(id) => Some(Key::Broker(*id)),
            Key::Partition(topic, _) => Some(Key::Topic(*topic)),
            _ => None,
        }
    }

    /// Whether this is a config that a release with these `supported` configs leaves out of its images and snapshots.
    pub(crate) fn is_dropped_by(&self, supported: SupportedConfigs) -> bool {
        matches!(self, Key::Config(kind, _, name) if !supported.contains(*kind, name))
    }
}

impl Key<&str> {
    pub(crate) fn into_owned(self) -> Key {
        match self {
            Key::Feature(name) => Key::Feature(name.into()),
            Key::Controller(id) => Key::Controller(id),
            Key::Broker(id) => Key::Broker(id),
            Key::Fencing(id) => Key::Fencing(id),
            Key::Topic(id) => Key::Topic(id),
            Key::Partition(topic, index) => Key::Partition(topic, index),
            Key::Config(kind, resource, name) => Key::Config(kind, resource.into(), name.into()),
            Key::Credential(mechanism, user) => Key::Credential(mechanism, user.into()),
            Key::NextProducerId => Key::NextProducerId,
            Key::Acl(id) => Key::Acl(id),
            Key::Quota(name) => Key::Quota(name.into()),
            Key::Tokens => Key::Tokens,
            Key::Other(name) => Key::Other(name),
        }
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Key::Feature(name) => write!(f, "feature {name}"),
            Key::Controller(id) => write!(f, "the registration of controller {id}"),
            Key::Broker(id) => write!(f, "the registration of broker {id}"),
            Key::Fencing(id) => write!(f, "the fencing of broker {id}"),
            Key::Topic(id) => write!(f, "topic {id}"),
            Key::Partition(topic, index) => write!(f, "a partition of topic {topic}: {index}"),
            Key::Config(TOPIC, topic, name) => write!(f, "config of topic `{topic}`: {name}"),
            Key::Config(BROKER, id, name) if id.is_empty() => {
                write!(f, "config of all brokers: {name}")
            }
            Key::Config(BROKER, id, name) => write!(f, "config of broker `{id}`: {name}"),
            Key::Config(kind, resource, name) => write!(f, "config of {kind} `{resource}`: {name}"),
            Key::Credential(mechanism, user) => write!(f, "credential {mechanism} of user {user}"),
            Key::NextProducerId => f.write_str("the next producer id"),
            Key::Acl(id) => write!(f, "ACL {id}"),
            Key::Quota(name) => write!(f, "quota {name}"),
            Key::Tokens => f.write_str("delegation tokens"),
            Key::Other(name) => f.write_str(name),
        }
    }
}

pub(crate) type Visitor<'a> = dyn FnMut(Key<&str>, u64) + 'a;

fn hash(value: impl Hash) -> u64 {
    let mut digest = Digest::new();
    value.hash(&mut digest);
    digest.value()
}

fn emit(key: Key<&str>, value: impl Hash, visit: &mut Visitor<'_>) {
    visit(key, hash((key, value)));
}

/// Visits the entry of a controller registration. The order of listeners and features is ignored.
fn visit_controller(record: &RegisterControllerRecord, visit: &mut Visitor<'_>) {
    let listeners = record.end_points.iter().map(|listener| {
        hash((
            &listener.name,
            &listener.host,
            listener.port,
            listener.security_protocol,
        ))
    });
    let features = record.features.iter().map(|feature| {
        hash((
            &feature.name,
            feature.min_supported_version,
            feature.max_supported_version,
        ))
    });
    let sum = listeners.chain(features).fold(0, u64::wrapping_add);
    let key = Key::Controller(record.controller_id);
    emit(
        key,
        (record.incarnation_id, record.zk_migration_ready, sum),
        visit,
    );
}

fn visit_broker(record: &RegisterBrokerRecord, visit: &mut Visitor<'_>) {
    let key = Key::Broker(record.broker_id);
    emit(key, (record.incarnation_id, record.broker_epoch), visit);
    emit(Key::Fencing(record.broker_id), record.fenced, visit);
}

fn visit_credential(record: &UserScramCredentialRecord, visit: &mut Visitor<'_>) {
    let value = (
        &record.salt,
        &record.stored_key,
        &record.server_key,
        record.iterations,
    );
    let key = Key::Credential(record.mechanism, record.name.as_str());
    emit(key, value, visit);
}

/// Visits the entries of `image`. Topics, configs and credentials that are the same in `other` may be left out.
pub(crate) fn entries_of_image(
    image: &MetadataImage,
    other: &MetadataImage,
    visit: &mut Visitor<'_>,
) {
    for (name, level) in levels_of(image).filter(|(name, _)| *name != KRAFT_VERSION) {
        emit(Key::Feature(name), level, visit);
    }
    for record in image.cluster().controllers() {
        visit_controller(record, visit);
    }
    for record in image.cluster().brokers() {
        visit_broker(record, visit);
    }
    for topic in image.topics().changed_or_all(other.topics(), false) {
        emit(Key::Topic(topic.id()), topic.name(), visit);
        for record in topic.partitions() {
            emit(Key::Partition(topic.id(), record.partition_id), (), visit);
        }
    }
    let resources: BTreeSet<_> = image.configs().changed_resources(other.configs()).collect();
    for (kind, resource) in resources {
        for (name, value) in image.configs().for_resource(*kind, resource) {
            emit(Key::Config(*kind, resource, name), value, visit);
        }
    }
    let users = image.scram().changed_keys(other.scram()).into_iter();
    for record in users.filter_map(|(mechanism, user)| image.scram().get(mechanism, user)) {
        visit_credential(record, visit);
    }
    if let Some(next) = image.producer_ids().next_producer_id() {
        emit(Key::NextProducerId, next, visit);
    }
}

/// Visits the entries of `metadata`. Those that are the same in `other` may be left out.
pub(crate) fn entries_of_metadata(metadata: &Metadata, other: &Metadata, visit: &mut Visitor<'_>) {
    for (name, level) in metadata.finalized() {
        emit(Key::Feature(name), level, visit);
    }
    for (_, record) in changed(&metadata.controllers, &other.controllers) {
        visit_controller(record, visit);
    }
    for (_, record) in changed(&metadata.brokers, &other.brokers) {
        visit_broker(record, visit);
    }
    let no_partitions = imbl::OrdMap::new();
    for (id, topic) in changed(&metadata.topics, &other.topics) {
        emit(Key::Topic(*id), &*topic.name, visit);
        let others = other
            .topics
            .get(id)
            .map_or(&no_partitions, |topic| &topic.partitions);
        for (index, _) in changed(&topic.partitions, others) {
            emit(Key::Partition(*id, *index), (), visit);
        }
    }
    for ((kind, resource), configs) in changed(&metadata.configs, &other.configs) {
        for (name, value) in configs.iter() {
            emit(Key::Config(*kind, resource, name), value, visit);
        }
    }
    for (_, record) in changed(&metadata.credentials, &other.credentials) {
        visit_credential(record, visit);
    }
    if let Some(next) = metadata.next_producer_id {
        emit(Key::NextProducerId, next, visit);
    }
}

/// Visits the entries that a record of a snapshot adds, if any. Returns `false` for a record that changes or removes entries.
pub(crate) fn entries_of_record(record: &MetadataRecord, visit: &mut Visitor<'_>) -> bool {
    match record {
        MetadataRecord::FeatureLevel(record) if record.name == KRAFT_VERSION => {}
        MetadataRecord::FeatureLevel(record) if record.feature_level != 0 => {
            emit(Key::Feature(&record.name), record.feature_level, visit);
        }
        MetadataRecord::RegisterController(record) => visit_controller(record, visit),
        MetadataRecord::RegisterBroker(record) => visit_broker(record, visit),
        MetadataRecord::Topic(record) => {
            emit(Key::Topic(record.topic_id), &record.name, visit);
        }
        MetadataRecord::Partition(record) => emit(
            Key::Partition(record.topic_id, record.partition_id),
            (),
            visit,
        ),
        MetadataRecord::Config(record) => match &record.value {
            Some(value) => emit(
                Key::Config(record.resource_type, &record.resource_name, &record.name),
                value,
                visit,
            ),
            None => return false,
        },
        MetadataRecord::UserScramCredential(record) => visit_credential(record, visit),
        MetadataRecord::ProducerIds(record) => {
            emit(Key::NextProducerId, record.next_producer_id, visit);
        }
        MetadataRecord::FeatureLevel(_)
        | MetadataRecord::UnregisterController(_)
        | MetadataRecord::UnregisterBroker(_)
        | MetadataRecord::FenceBroker(_)
        | MetadataRecord::UnfenceBroker(_)
        | MetadataRecord::BrokerRegistrationChange(_)
        | MetadataRecord::RemoveTopic(_)
        | MetadataRecord::RemoveUserScramCredential(_) => return false,
        _ => {}
    }
    true
}

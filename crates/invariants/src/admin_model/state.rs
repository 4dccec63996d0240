use std::collections::{BTreeMap, BTreeSet};

use image::parts::configs::TOPIC;
use records::control::{ControlRecord, VotersRecord};
use records::feature::{KRAFT_VERSION, VersionRange};
use records::metadata::MetadataRecord;
use records::{NodeId, ReplicaKey, Uuid};

use super::Request;

pub(super) type Supported = BTreeMap<String, VersionRange>;

/// The committed state, as far as it decides responses.
#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    pub(super) levels: BTreeMap<String, i16>,
    pub(super) kraft_version: i16,
    /// Empty in a static quorum.
    pub(super) voters: BTreeSet<ReplicaKey>,
    pub(super) controllers: BTreeMap<NodeId, Supported>,
    pub(super) brokers: BTreeMap<NodeId, Broker>,
    pub(super) topics: BTreeMap<String, Topic>,
    names: BTreeMap<Uuid, String>,
}

#[derive(Clone, Debug)]
pub(super) struct Broker {
    pub(super) epoch: i64,
    pub(super) is_fenced: bool,
    /// Whether it has begun a controlled shutdown, or has cordoned directories.
    pub(super) is_restricted: bool,
    pub(super) supported: Supported,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Topic {
    partitions: i32,
    configs: BTreeMap<String, String>,
}

/// A change that only a request can cause.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Change {
    Feature(String, i16),
    Unregistration(NodeId),
    NewTopic(String),
    DeletedTopic(String),
    TopicConfig(String, String, String),
}

impl Request {
    pub(crate) fn changes(&self) -> Vec<Change> {
        match self.clone() {
            Request::UpdateFeatures {
                levels,
                is_dry_run: false,
                ..
            } => levels
                .into_iter()
                .map(|(name, level)| Change::Feature(name, level))
                .collect(),
            Request::UnregisterController(id) => vec![Change::Unregistration(id)],
            Request::CreateTopic { name, .. } => vec![Change::NewTopic(name)],
            Request::DeleteTopic(name) => vec![Change::DeletedTopic(name)],
            Request::SetTopicConfig { topic, key, value } => {
                vec![Change::TopicConfig(topic, key, value)]
            }
            _ => Vec::new(),
        }
    }
}

fn keys(record: &VotersRecord) -> BTreeSet<ReplicaKey> {
    record
        .voters
        .iter()
        .map(|voter| ReplicaKey::new(NodeId(voter.voter_id), voter.voter_directory_id))
        .collect()
}

impl State {
    pub(crate) fn level(&self, feature: &str) -> i16 {
        self.levels.get(feature).copied().unwrap_or(0)
    }

    pub(crate) fn apply_control(&mut self, record: &ControlRecord) {
        match record {
            ControlRecord::KRaftVersion(record) => self.kraft_version = record.kraft_version,
            ControlRecord::KRaftVoters(record) => self.voters = keys(record),
            _ => {}
        }
    }

    pub(crate) fn apply(&mut self, record: &MetadataRecord) -> Option<Change> {
        match record {
            MetadataRecord::FeatureLevel(record) => {
                self.levels
                    .insert(record.name.clone(), record.feature_level);
                Some(Change::Feature(record.name.clone(), record.feature_level))
            }
            MetadataRecord::UnregisterController(record) => {
                self.controllers.remove(&NodeId(record.controller_id));
                Some(Change::Unregistration(NodeId(record.controller_id)))
            }
            MetadataRecord::Topic(record) => {
                self.names.insert(record.topic_id, record.name.clone());
                self.topics.insert(record.name.clone(), Topic::default());
                Some(Change::NewTopic(record.name.clone()))
            }
            MetadataRecord::Partition(record) => {
                self.topics
                    .get_mut(self.names.get(&record.topic_id)?)?
                    .partitions += 1;
                None
            }
            MetadataRecord::RemoveTopic(record) => {
                let name = self.names.remove(&record.topic_id)?;
                self.topics.remove(&name);
                Some(Change::DeletedTopic(name))
            }
            MetadataRecord::Config(record) if record.resource_type == TOPIC => {
                let (topic, value) = (record.resource_name.clone(), record.value.clone()?);
                self.topics
                    .get_mut(&topic)?
                    .configs
                    .insert(record.name.clone(), value.clone());
                Some(Change::TopicConfig(topic, record.name.clone(), value))
            }
            _ => {
                self.apply_registration(record);
                None
            }
        }
    }

    fn apply_registration(&mut self, record: &MetadataRecord) {
        let range = |name: &String, min, max| (name.clone(), VersionRange { min, max });
        let (id, is_fenced) =
            match record {
                MetadataRecord::RegisterController(record) => {
                    let supported = record.features.iter().map(|it| {
                        range(&it.name, it.min_supported_version, it.max_supported_version)
                    });
                    self.controllers
                        .insert(NodeId(record.controller_id), supported.collect());
                    return;
                }
                MetadataRecord::RegisterBroker(record) => {
                    let supported = record.features.iter().map(|it| {
                        range(&it.name, it.min_supported_version, it.max_supported_version)
                    });
                    let broker = Broker {
                        epoch: record.broker_epoch,
                        is_fenced: record.fenced,
                        is_restricted: record.in_controlled_shutdown,
                        supported: supported.collect(),
                    };
                    self.brokers.insert(NodeId(record.broker_id), broker);
                    return;
                }
                MetadataRecord::UnregisterBroker(record) => {
                    self.brokers.remove(&NodeId(record.broker_id));
                    return;
                }
                MetadataRecord::BrokerRegistrationChange(record) if record.fenced == 0 => {
                    if let Some(broker) = self.brokers.get_mut(&NodeId(record.broker_id)) {
                        broker.is_restricted |=
                            record.in_controlled_shutdown > 0 || record.cordoned_log_dirs.is_some();
                    }
                    return;
                }
                MetadataRecord::FenceBroker(record) => (record.id, true),
                MetadataRecord::UnfenceBroker(record) => (record.id, false),
                MetadataRecord::BrokerRegistrationChange(record) => {
                    (record.broker_id, record.fenced > 0)
                }
                _ => return,
            };
        if let Some(broker) = self.brokers.get_mut(&NodeId(id)) {
            broker.is_fenced = is_fenced;
        }
    }

    /// Whether this is a state that a successful request leaves.
    pub(crate) fn fulfils(&self, request: &Request) -> bool {
        match request {
            Request::AddVoter(key) => self.voters.contains(key),
            Request::RemoveVoter(key) => !self.voters.contains(key),
            Request::UpdateFeatures {
                levels,
                is_dry_run: false,
                ..
            } => levels.iter().all(|(name, level)| {
                self.level(name) == *level
                    || (name == KRAFT_VERSION && self.kraft_version == *level)
            }),
            Request::UnregisterController(id) => !self.controllers.contains_key(id),
            Request::CreateTopic { name, partitions } => self
                .topics
                .get(name)
                .is_some_and(|topic| topic.partitions == *partitions),
            Request::DeleteTopic(name) => !self.topics.contains_key(name),
            Request::SetTopicConfig { topic, key, value } => self
                .topics
                .get(topic)
                .is_some_and(|topic| topic.configs.get(key) == Some(value)),
            Request::RegisterBroker { id, .. } => self.brokers.contains_key(id),
            Request::UpdateFeatures { .. }
            | Request::DescribeQuorum
            | Request::Heartbeat { .. } => true,
        }
    }
}

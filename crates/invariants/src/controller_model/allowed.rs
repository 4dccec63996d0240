//! Computes the error codes that a server may return for a request. Several are allowed if the log does not determine the result.

use std::collections::BTreeMap;
use std::sync::Arc;

use image::parts::configs::TOPIC;
use protocol::api_error::ErrorCode;
use protocol::controller::{
    AlterConfigs, ConfigForm, ConfigOperation, ConfiguredTopic, ControllerRequest, Execution,
    ResourceKind,
};
use raft::message::Errors;
use records::METADATA_TOPIC;
use records::feature::{
    Capability, KRAFT_VERSION, METADATA_VERSION, MetadataChange, MetadataVersion,
};
use releases::SupportedConfigs;
use releases::controller::{FeatureUpdates, KRaftVersionFeatureRecord};

use super::plain_image::{Broker, Configs, SupportedFeatures, names_collide};
use super::response::ModelError::{Refused, Unknown};
use super::response::{Outcome, require, single_item};
use super::state::{State, supported_features};
use super::topic_configs;
use crate::Skip;
use crate::admin_model::{Request, Server};

type Codes = &'static [Errors];

const SUCCESS: Codes = &[Errors::NONE];
const MAX_TOPIC_NAME_LENGTH: usize = 249;
pub(super) const MAX_NEW_PARTITIONS: i32 = 10_000;

pub(crate) fn supports(supported: &SupportedFeatures, feature: &str, level: i16) -> bool {
    supported
        .get(feature)
        .map_or(level == 0, |range| range.contains(level))
}

fn is_valid_topic_name(name: &str) -> bool {
    let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    (1..=MAX_TOPIC_NAME_LENGTH).contains(&name.len())
        && name.bytes().all(is_legal)
        && ![".", ".."].contains(&name)
}

/// The topic, the key and the value, if the request sets exactly one topic config.
fn single_topic_config(request: &AlterConfigs) -> Option<(&String, &String, &String)> {
    let (resource, changes) = single_item(&request.resources).ok()?;
    let change = single_item(changes).ok()?;
    let sets_topic_config = (request.form, resource.kind, change.operation)
        == (
            ConfigForm::Incremental,
            ResourceKind::Topic,
            ConfigOperation::Set,
        );
    sets_topic_config.then_some((&resource.name, &change.name, change.value.as_ref()?))
}

/// Validates the name of a new topic, and returns its configs, which the caller must validate. `topics` are the existing names.
pub(super) fn check_new_topic(
    request: &ConfiguredTopic,
    exists: bool,
    mut topics: impl Iterator<Item = impl AsRef<str>>,
) -> Outcome<Configs> {
    let name = &request.topic.name;
    require(name != METADATA_TOPIC, ErrorCode::InvalidRequest)?;
    require(!exists, ErrorCode::TopicAlreadyExists)?;
    let collides =
        name.contains(['.', '_']) && topics.any(|other| names_collide(name, other.as_ref()));
    require(
        is_valid_topic_name(name) && !collides,
        ErrorCode::InvalidTopic,
    )?;
    let entries = request.configs.iter();
    let configs: Option<Configs> = entries
        .map(|(key, value)| Some((key.clone(), value.clone()?)))
        .collect();
    Ok(configs.ok_or(ErrorCode::InvalidConfig)?)
}

/// Validates a change of a topic's configs. `validity` is the result for its new configs.
pub(super) fn check_config_update(topic: &str, exists: bool, validity: Outcome<()>) -> Outcome<()> {
    require(is_valid_topic_name(topic), ErrorCode::InvalidTopic)?;
    validity?;
    require(exists, ErrorCode::UnknownTopicOrPartition)
}

impl State {
    /// The allowed error codes for a request; `None` if the model does not cover it. Topic creations and config changes come
    /// as [`Request::Controller`].
    pub(crate) fn allowed_codes(&self, request: &Request, server: &Server) -> Option<Vec<Errors>> {
        match request {
            Request::Controller(ControllerRequest::CreateConfiguredTopics(request)) => {
                self.new_topic_codes(single_item(&request.topics).ok()?, server)
            }
            Request::Controller(ControllerRequest::AlterConfigs(request)) => {
                let (topic, key, value) = single_topic_config(request)?;
                let validity = self.check_with_stored_configs(topic, (key, value), server);
                let exists = self.metadata.topic(topic).is_some();
                Some(match check_config_update(topic, exists, validity) {
                    Ok(()) => SUCCESS.to_vec(),
                    Err(Refused(Errors::INVALID_TOPIC_EXCEPTION)) => {
                        vec![Errors::INVALID_TOPIC_EXCEPTION, Errors::INVALID_REQUEST]
                    }
                    Err(Refused(code)) => vec![code],
                    Err(_) if exists => {
                        vec![Errors::NONE, Errors::INVALID_CONFIG]
                    }
                    Err(_) => vec![Errors::UNKNOWN_TOPIC_OR_PARTITION, Errors::INVALID_CONFIG],
                })
            }
            Request::Controller(_) => None,
            _ => Some(self.other_request_codes(request, server).to_vec()),
        }
    }

    /// Validates a new value together with the topic's stored configs, which an earlier release may have accepted
    /// (`validateAlterConfig` in `4.4:metadata/…/controller/ConfigurationControlManager.java`).
    fn check_with_stored_configs(
        &self,
        topic: &str,
        (key, value): (&String, &String),
        server: &Server,
    ) -> Outcome<()> {
        let (release, kept) = (server.release, server.supported_configs);
        let stored = self.metadata.configs_of(TOPIC, topic);
        let stored = stored.filter(|(other, _)| *other != key && kept.contains(TOPIC, other));
        // A snapshot that another release wrote may lack a config that this release would keep.
        let (certain, uncertain): (Vec<_>, Vec<_>) =
            stored.partition(|(other, _)| SupportedConfigs::in_every_release(TOPIC, other));
        let configs = certain.into_iter().chain([(key, value)]);
        let configs: Configs = configs
            .map(|(key, value)| (key.clone(), value.clone()))
            .collect();
        topic_configs::check(&configs, release)?;
        // The config that permits the end of tiering is uncertain, because older releases lack it.
        let tiering = self
            .metadata
            .config(TOPIC, topic, topic_configs::REMOTE_STORAGE);
        require(
            topic_configs::check_end_of_tiering(tiering, &configs, release).is_ok(),
            Unknown(Skip::UnknownConfig),
        )?;
        let is_valid = |(key, value): &(&String, &String)| {
            topic_configs::is_valid(release, key, value) == Some(true)
        };
        require(uncertain.iter().all(is_valid), Unknown(Skip::UnknownConfig))
    }

    /// Whether this state shows the effect that `request` has if it succeeds.
    pub(crate) fn reflects(&self, request: &Request) -> bool {
        let metadata = &self.metadata;
        let is_voter = |key| self.voters.iter().any(|voters| voters.contains(key));
        match request {
            Request::AddVoter(key) => is_voter(key),
            Request::RemoveVoter(key) => !is_voter(key),
            Request::UpdateFeatures {
                levels,
                is_dry_run: false,
                ..
            } => levels.iter().all(|(name, level)| {
                self.metadata.level(name) == *level
                    || (name == KRAFT_VERSION && self.kraft_version == *level)
            }),
            Request::UnregisterController(id) => !self.metadata.controllers.contains_key(&id.0),
            Request::Controller(ControllerRequest::CreateConfiguredTopics(request))
                if request.execution == Execution::Apply =>
            {
                request.topics.iter().all(|ConfiguredTopic { topic, .. }| {
                    let count = metadata
                        .topic(&topic.name)
                        .map_or(0, |topic| topic.partitions.len());
                    count > 0
                        && usize::try_from(topic.partitions)
                            .ok()
                            .is_none_or(|requested| requested == count)
                })
            }
            Request::Controller(ControllerRequest::AlterConfigs(request))
                if request.execution == Execution::Apply =>
            {
                single_topic_config(request).is_none_or(|(topic, key, value)| {
                    self.metadata.config(TOPIC, topic, key) == Some(value)
                })
            }
            Request::DeleteTopic(name) => metadata.topic(name).is_none(),
            Request::RegisterBroker { id, .. } => metadata.brokers.contains_key(&id.0),
            _ => true,
        }
    }

    fn other_request_codes(&self, request: &Request, server: &Server) -> Codes {
        let (metadata, voters) = (&self.metadata, || self.voters.iter().flatten());
        let table = server.release.features();
        match request {
            // Releases with dynamic quorums validate the request before they check kraft.version.
            Request::AddVoter(key) | Request::RemoveVoter(key)
                if table.feature(KRAFT_VERSION).is_some()
                    && (key.directory_id.is_none() || server.new_voter_lacks_endpoint) =>
            {
                &[Errors::INVALID_REQUEST]
            }
            Request::AddVoter(_) | Request::RemoveVoter(_) if self.kraft_version == 0 => {
                &[Errors::UNSUPPORTED_VERSION]
            }
            Request::AddVoter(key) if voters().any(|voter| voter.id == key.id) => {
                &[Errors::DUPLICATE_VOTER]
            }
            // The new voter can be upgraded before the leader asks for its versions.
            Request::AddVoter(_) if server.new_voter_is_too_old => {
                &[Errors::INVALID_REQUEST, Errors::NONE]
            }
            Request::RemoveVoter(key)
                if voters().count() == 1 || voters().all(|voter| voter != key) =>
            {
                &[Errors::VOTER_NOT_FOUND]
            }
            Request::UpdateFeatures {
                levels, is_upgrade, ..
            } => self.feature_update_codes(levels, *is_upgrade, server),
            Request::UnregisterController(id) => self.unregistration_codes(*id, server),
            Request::DeleteTopic(name) if metadata.topic(name).is_none() => {
                &[Errors::UNKNOWN_TOPIC_OR_PARTITION, Errors::UNKNOWN_TOPIC_ID]
            }
            Request::RegisterBroker { id, features }
                if !supports(features, KRAFT_VERSION, self.kraft_version)
                    || !metadata
                        .levels
                        .iter()
                        .filter(|(name, _)| {
                            *name != KRAFT_VERSION
                                || server.kraft_version_record == KRaftVersionFeatureRecord::Stored
                        })
                        .all(|(name, level)| supports(features, name, *level)) =>
            {
                // Kafka checks for a live session of the broker's previous process before it checks the features.
                if metadata.brokers.contains_key(&id.0) {
                    &[
                        Errors::UNSUPPORTED_VERSION,
                        Errors::DUPLICATE_BROKER_REGISTRATION,
                    ]
                } else {
                    &[Errors::UNSUPPORTED_VERSION]
                }
            }
            Request::RegisterBroker { id, .. } if metadata.brokers.contains_key(&id.0) => {
                &[Errors::NONE, Errors::DUPLICATE_BROKER_REGISTRATION]
            }
            Request::Heartbeat { id, epoch }
                if metadata
                    .brokers
                    .get(&id.0)
                    .is_none_or(|broker| broker.broker_epoch != *epoch) =>
            {
                &[Errors::STALE_BROKER_EPOCH]
            }
            _ => SUCCESS,
        }
    }

    fn unregistration_codes(&self, id: records::NodeId, server: &Server) -> Codes {
        let table = server.release.features();
        let has_unregistration =
            |version| table.supports(version, Capability::ControllerUnregistration);
        match (
            has_unregistration(MetadataVersion(self.metadata.version())),
            self.metadata.controllers.contains_key(&id.0),
        ) {
            // Older releases lack this request.
            _ if !has_unregistration(table.latest_testing) => &[Errors::UNSUPPORTED_VERSION],
            _ if id == server.id => &[Errors::INVALID_REQUEST],
            (false, true) => &[Errors::UNSUPPORTED_VERSION],
            (false, false) => &[
                Errors::UNSUPPORTED_VERSION,
                Errors::CONTROLLER_ID_NOT_REGISTERED,
            ],
            (true, false) => &[Errors::CONTROLLER_ID_NOT_REGISTERED],
            (true, true) => SUCCESS,
        }
    }

    fn new_topic_codes(&self, request: &ConfiguredTopic, server: &Server) -> Option<Vec<Errors>> {
        let (topic, brokers) = (&request.topic, &self.metadata.brokers);
        let factor = usize::try_from(topic.replication_factor).unwrap_or(server.replication_factor);
        let has_enough_brokers =
            brokers.len() >= factor && brokers.values().any(|broker| !broker.fenced);
        let is_restricted = |broker: Broker| broker.in_controlled_shutdown || broker.is_cordoned();
        // Below metadata.version 3.3-IV3, a controlled shutdown is not recorded in the log. It lasts beyond an upgrade of that level.
        let unfenced = brokers.iter().filter(|(_, broker)| !broker.fenced);
        let mut levels = unfenced
            .filter_map(|(id, _)| self.metadata.registration_levels.get(id).copied())
            .chain([self.metadata.version()]);
        let features = server.release.features();
        let shutdowns_are_unlogged = levels.any(|level| {
            !features.supports(MetadataVersion(level), Capability::InControlledShutdown)
        });
        let names = &self.metadata.topic_ids;
        let configs = check_new_topic(request, names.contains_key(&*topic.name), names.keys());
        let codes: Codes = match configs
            .and_then(|configs| topic_configs::check(&configs, server.release))
        {
            // Releases differ in whether they check the partition count before the configs.
            _ if topic.name == METADATA_TOPIC => &[Errors::INVALID_REQUEST],
            Err(Refused(Errors::INVALID_CONFIG)) if topic.partitions >= MAX_NEW_PARTITIONS => {
                &[Errors::INVALID_CONFIG, Errors::POLICY_VIOLATION]
            }
            // Exactly `MAX_NEW_PARTITIONS` is also too many, because the `TopicRecord` counts toward the record limit of an operation.
            _ if topic.partitions >= MAX_NEW_PARTITIONS => &[
                Errors::POLICY_VIOLATION,
                Errors::INVALID_REPLICATION_FACTOR,
                Errors::TOPIC_ALREADY_EXISTS,
                Errors::INVALID_TOPIC_EXCEPTION,
            ],
            Err(Refused(code)) => return Some(vec![code]),
            Err(_) => return None,
            _ if !request.assignments.is_empty() => &[
                Errors::NONE,
                Errors::INVALID_REQUEST,
                Errors::INVALID_REPLICA_ASSIGNMENT,
            ],
            _ if factor == 0 || topic.replication_factor < -1 => {
                &[Errors::INVALID_REPLICATION_FACTOR]
            }
            _ if topic.partitions == 0 || topic.partitions < -1 => &[Errors::INVALID_PARTITIONS],
            _ if !has_enough_brokers => &[Errors::INVALID_REPLICATION_FACTOR],
            _ if server.has_live_brokers
                || shutdowns_are_unlogged
                || self
                    .metadata
                    .brokers()
                    .map(Broker::from_record)
                    .any(is_restricted) =>
            {
                &[Errors::NONE, Errors::INVALID_REPLICATION_FACTOR]
            }
            _ => SUCCESS,
        };
        Some(codes.to_vec())
    }

    /// The features that each registered broker supports, and each other controller if the metadata.version `has_registrations` for them.
    fn features_of_other_nodes(
        &self,
        server: &Server,
        has_registrations: bool,
    ) -> Vec<SupportedFeatures> {
        let other_controllers = (self.metadata.controllers())
            .filter(|other| has_registrations && other.controller_id != server.id.0)
            .map(supported_features);
        let brokers = self
            .metadata
            .brokers()
            .map(|broker| Arc::unwrap_or_clone(Broker::from_record(broker).features));
        other_controllers.chain(brokers).collect()
    }

    fn feature_update_codes(
        &self,
        levels: &BTreeMap<String, i16>,
        is_upgrade: bool,
        server: &Server,
    ) -> Codes {
        let rules = server.release.rules();
        let table = rules.features;
        let version = MetadataVersion(self.metadata.version());
        let local = table.supported_features(server.unstable_feature_versions);
        let local: SupportedFeatures = local
            .into_iter()
            .map(|(name, range)| (name.to_owned(), range))
            .collect();
        let has_registrations = table.supports(version, Capability::ControllerRegistration);
        let mut nodes = self.features_of_other_nodes(server, has_registrations);
        nodes.push(local.clone());
        let is_unregistered = |id: &records::NodeId| {
            has_registrations && id != &server.id && !self.metadata.controllers.contains_key(&id.0)
        };
        let proposed_level = |name: &str| {
            levels
                .get(name)
                .copied()
                .unwrap_or(self.metadata.level(name))
        };
        let is_allowed = |(name, &level): (&String, &i16)| {
            let current = if name == KRAFT_VERSION {
                self.kraft_version
            } else {
                self.metadata.level(name)
            };
            let is_valid_level = match name.as_str() {
                METADATA_VERSION => {
                    let mut downgraded_versions = table
                        .metadata_versions
                        .iter()
                        .filter(|info| level < info.version.0 && info.version.0 <= current);
                    level >= table.minimum_bootstrap.0
                        && downgraded_versions
                            .all(|info| info.changes_metadata != MetadataChange::Changed)
                }
                KRAFT_VERSION => level >= current,
                // Before 4.0, features are updated independently, and their dependencies are not checked.
                _ if rules.controller.feature_updates == FeatureUpdates::EachForItself => true,
                _ => table
                    .feature(name)
                    .and_then(|feature| feature.level(level))
                    .is_some_and(|level| {
                        level
                            .dependencies
                            .iter()
                            .all(|(other, min)| proposed_level(other) >= *min)
                    }),
            };
            is_valid_level
                && (level == current || (level > current) == is_upgrade)
                && nodes.iter().all(|node| supports(node, name, level))
        };
        // The log does not show whether all voters support a `kraft.version`. In Kafka 4.0 and older, raft ignores the update.
        let is_undetermined = levels.get(KRAFT_VERSION).is_some_and(|level| {
            supports(&local, KRAFT_VERSION, *level)
                && (*level > self.kraft_version
                    || rules.controller.kraft_version_update
                        != releases::controller::KRaftVersionUpdate::ByRaft)
        });
        if server.static_voters.iter().any(is_unregistered) {
            &[Errors::INVALID_UPDATE_VERSION]
        } else if is_undetermined {
            &[Errors::NONE, Errors::INVALID_UPDATE_VERSION]
        } else if levels.iter().all(is_allowed) {
            SUCCESS
        } else {
            &[Errors::INVALID_UPDATE_VERSION]
        }
    }
}

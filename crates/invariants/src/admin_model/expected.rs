//! The error codes with which a server may answer a request in a state. Several codes mean that the records do not decide it.

use std::collections::BTreeMap;

use raft::message::Errors;
use records::feature::{
    Capability, FeatureTable, KRAFT_VERSION, METADATA_VERSION, MetadataChange, MetadataVersion,
    UnstableFeatureVersions, VersionRange,
};
use releases::Release;
use releases::controller::FeatureUpdates;
use releases::topic_configs::TopicConfig;

use super::state::{State, Supported};
use super::{Request, Server};

type Codes = &'static [Errors];

const GRANTED: Codes = &[Errors::NONE];
const MAX_TOPIC_NAME: usize = 249;
const MAX_NEW_PARTITIONS: i32 = 10_000;

fn supports(supported: &Supported, feature: &str, level: i16) -> bool {
    supported
        .get(feature)
        .map_or(level == 0, |range| (range.min..=range.max).contains(&level))
}

pub(crate) fn is_topic_name(name: &str) -> bool {
    let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    (1..=MAX_TOPIC_NAME).contains(&name.len())
        && name.bytes().all(is_legal)
        && ![".", ".."].contains(&name)
}

/// `None` for configs whose values the model does not know.
pub(crate) fn is_topic_config(release: Release, key: &str, value: &str) -> Option<bool> {
    let is_at_least = |min: i64, max: i64| {
        value
            .trim()
            .parse()
            .is_ok_and(|number| (min..=max).contains(&number))
    };
    let items = || value.split(',').map(str::trim);
    match key {
        "min.insync.replicas" => Some(is_at_least(1, i32::MAX.into())),
        "max.message.bytes" => Some(is_at_least(0, i32::MAX.into())),
        "retention.ms" => Some(is_at_least(-1, i64::MAX)),
        "unclean.leader.election.enable" => {
            Some(["true", "false"].contains(&&*value.trim().to_lowercase()))
        }
        "compression.gzip.level" => {
            Some(is_at_least(1, 9) || is_at_least(-1, -1)).filter(|_| release >= Release::V3_8_1)
        }
        "compression.type" => Some(
            ["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"].contains(&value.trim()),
        ),
        "min.cleanable.dirty.ratio" => Some(
            value
                .trim()
                .parse()
                .is_ok_and(|ratio: f64| (0.0..=1.0).contains(&ratio)),
        ),
        "cleanup.policy" => Some(
            value.trim().is_empty() || items().all(|item| ["compact", "delete"].contains(&item)),
        ),
        "leader.replication.throttled.replicas" => {
            let is_number =
                |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
            let is_pair = |item: &str| {
                item.split_once(':')
                    .is_some_and(|(partition, broker)| is_number(partition) && is_number(broker))
            };
            Some(
                items().collect::<String>() == "*"
                    || items().all(|item| item.is_empty() || is_pair(item)),
            )
        }
        _ => TopicConfig::named_in(release, key)
            .is_none()
            .then_some(false),
    }
}

impl State {
    pub(crate) fn expected(&self, request: &Request, server: &Server) -> Codes {
        let table = FeatureTable::of(server.release.rule_set().line());
        let version = MetadataVersion(self.level(METADATA_VERSION));
        match request {
            Request::AddVoter(_) | Request::RemoveVoter(_) if self.kraft_version == 0 => {
                &[Errors::UNSUPPORTED_VERSION]
            }
            Request::AddVoter(key) if self.voters.iter().any(|voter| voter.id == key.id) => {
                &[Errors::DUPLICATE_VOTER]
            }
            Request::RemoveVoter(key) if self.voters.len() == 1 || !self.voters.contains(key) => {
                &[Errors::VOTER_NOT_FOUND]
            }
            Request::UpdateFeatures {
                levels, is_upgrade, ..
            } => self.feature_update(levels, *is_upgrade, server),
            Request::UnregisterController(id) if *id == server.id => &[Errors::INVALID_REQUEST],
            Request::UnregisterController(id)
                if !table.supports(version, Capability::ControllerUnregistration) =>
            {
                if self.controllers.contains_key(id) {
                    &[Errors::UNSUPPORTED_VERSION]
                } else {
                    &[
                        Errors::UNSUPPORTED_VERSION,
                        Errors::CONTROLLER_ID_NOT_REGISTERED,
                    ]
                }
            }
            Request::UnregisterController(id) if !self.controllers.contains_key(id) => {
                &[Errors::CONTROLLER_ID_NOT_REGISTERED]
            }
            Request::CreateTopic { name, partitions } => self.new_topic(name, *partitions, server),
            Request::DeleteTopic(name) if !self.topics.contains_key(name) => {
                &[Errors::UNKNOWN_TOPIC_OR_PARTITION, Errors::UNKNOWN_TOPIC_ID]
            }
            Request::SetTopicConfig { topic, .. } if !is_topic_name(topic) => {
                &[Errors::INVALID_TOPIC_EXCEPTION, Errors::INVALID_REQUEST]
            }
            Request::SetTopicConfig { topic, key, value } => match (
                is_topic_config(server.release, key, value),
                self.topics.contains_key(topic),
            ) {
                (Some(false), _) => &[Errors::INVALID_CONFIG],
                (Some(true), true) => GRANTED,
                (Some(true), false) => &[Errors::UNKNOWN_TOPIC_OR_PARTITION],
                (None, true) => &[Errors::NONE, Errors::INVALID_CONFIG],
                (None, false) => &[Errors::UNKNOWN_TOPIC_OR_PARTITION, Errors::INVALID_CONFIG],
            },
            Request::RegisterBroker { features, .. }
                if !self
                    .levels
                    .iter()
                    .all(|(name, level)| supports(features, name, *level)) =>
            {
                &[Errors::UNSUPPORTED_VERSION]
            }
            Request::RegisterBroker { id, .. } if self.brokers.contains_key(id) => {
                &[Errors::NONE, Errors::DUPLICATE_BROKER_REGISTRATION]
            }
            Request::Heartbeat { id, epoch }
                if self
                    .brokers
                    .get(id)
                    .is_none_or(|broker| broker.epoch != *epoch) =>
            {
                &[Errors::STALE_BROKER_EPOCH]
            }
            _ => GRANTED,
        }
    }

    fn new_topic(&self, name: &str, partitions: i32, server: &Server) -> Codes {
        let collides = |other: &String| {
            other.len() == name.len() && other.replace('.', "_") == name.replace('.', "_")
        };
        let has_replicas = self.brokers.len() >= server.replication_factor
            && self.brokers.values().any(|broker| !broker.is_fenced);
        match partitions {
            // The topic needs a record too.
            _ if partitions >= MAX_NEW_PARTITIONS => &[
                Errors::POLICY_VIOLATION,
                Errors::INVALID_REPLICATION_FACTOR,
                Errors::TOPIC_ALREADY_EXISTS,
                Errors::INVALID_TOPIC_EXCEPTION,
            ],
            _ if self.topics.contains_key(name) => &[Errors::TOPIC_ALREADY_EXISTS],
            _ if !is_topic_name(name)
                || (name.contains(['.', '_']) && self.topics.keys().any(collides)) =>
            {
                &[Errors::INVALID_TOPIC_EXCEPTION]
            }
            0 => &[Errors::INVALID_PARTITIONS],
            _ if !has_replicas => &[Errors::INVALID_REPLICATION_FACTOR],
            _ if server.has_live_brokers
                || self.brokers.values().any(|broker| broker.is_restricted) =>
            {
                &[Errors::NONE, Errors::INVALID_REPLICATION_FACTOR]
            }
            _ => GRANTED,
        }
    }

    fn feature_update(
        &self,
        levels: &BTreeMap<String, i16>,
        is_upgrade: bool,
        server: &Server,
    ) -> Codes {
        let rules = server.release.rules();
        let (table, version) = (
            rules.features,
            MetadataVersion(self.level(METADATA_VERSION)),
        );
        let own = table.supported_features(UnstableFeatureVersions::Disabled);
        let own: Supported = own
            .into_iter()
            .map(|(name, range): (&str, VersionRange)| (name.to_owned(), range))
            .collect();
        let are_registered = table.supports(version, Capability::ControllerRegistration);
        let others = self
            .controllers
            .iter()
            .filter(|(id, _)| are_registered && **id != server.id)
            .map(|(_, supported)| supported);
        let nodes: Vec<&Supported> = others
            .chain(self.brokers.values().map(|broker| &broker.supported))
            .chain([&own])
            .collect();
        let is_silent =
            |id| are_registered && id != &server.id && !self.controllers.contains_key(id);
        let proposed = |name: &str| levels.get(name).copied().unwrap_or(self.level(name));
        let is_allowed = |(name, level): (&String, &i16)| {
            let (level, current) = (
                *level,
                if name == KRAFT_VERSION {
                    self.kraft_version
                } else {
                    self.level(name)
                },
            );
            let is_consistent = match name.as_str() {
                METADATA_VERSION => {
                    let mut skipped = table
                        .metadata_versions
                        .iter()
                        .filter(|info| (level + 1..=current).contains(&info.version.0));
                    level >= table.minimum_bootstrap.0
                        && skipped.all(|info| info.changes_metadata != MetadataChange::Changed)
                }
                KRAFT_VERSION => level >= current,
                _ if rules.controller.feature_updates == FeatureUpdates::EachForItself => true,
                _ => table
                    .feature(name)
                    .and_then(|feature| feature.level(level))
                    .is_some_and(|level| {
                        level
                            .dependencies
                            .iter()
                            .all(|(other, min)| proposed(other) >= *min)
                    }),
            };
            is_consistent
                && (level == current || (level > current) == is_upgrade)
                && nodes.iter().all(|node| supports(node, name, level))
        };
        // Raft knows whether all voters can follow, and up to 4.0 the level is a record without effect.
        let is_open = levels.get(KRAFT_VERSION).is_some_and(|level| {
            supports(&own, KRAFT_VERSION, *level)
                && (*level > self.kraft_version
                    || rules.controller.kraft_version_update
                        != releases::controller::KRaftVersionUpdate::ByRaft)
        });
        if server.static_voters.iter().any(is_silent) {
            &[Errors::INVALID_UPDATE_VERSION]
        } else if is_open {
            &[Errors::NONE, Errors::INVALID_UPDATE_VERSION]
        } else if levels.iter().all(is_allowed) {
            GRANTED
        } else {
            &[Errors::INVALID_UPDATE_VERSION]
        }
    }
}

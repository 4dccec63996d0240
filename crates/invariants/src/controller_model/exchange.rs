//! One request to the controller with its response, and the controller's state before and after it.

use std::collections::BTreeSet;
use std::ops::Range;

use determinism::Time;
use image::MetadataImage;
use image::parts::configs::TOPIC;
use image::parts::topics::TopicImage;
use protocol::controller::{
    ControllerRequest, ControllerResponse, QuotaEntity, RequestError, RequestedBrokerState,
    ResourceKind,
};
use records::metadata::RegisterBrokerRecord;
use releases::Rules;

use super::excerpt::{Excerpt, names_collide};

/// The state of the active controller at one point in time.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ControllerState {
    pub at: Time,
    /// The controller's metadata, including uncommitted records.
    pub image: MetadataImage,
    /// The offset of the controller's next record.
    pub next_offset: i64,
}

impl ControllerState {
    /// Captures the controller's state at time `at`.
    pub fn new(at: Time, image: MetadataImage, next_offset: i64) -> Self {
        ControllerState {
            at,
            image,
            next_offset,
        }
    }
}

/// A request and its response. The controller did no other work between the two.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Exchange<'a> {
    pub config: &'a config::ServerConfig,
    pub request: &'a ControllerRequest,
    pub outcome: &'a Result<ControllerResponse, RequestError>,
    /// The controller's state when the request was sent, and when the response arrived.
    pub states: [&'a ControllerState; 2],
}

/// What decides the result of a request besides the [`Exchange`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct Circumstances<'a> {
    pub(crate) rules: &'a Rules,
    /// The controller's committed metadata; `None` if it has no uncommitted changes.
    pub(crate) committed: Option<&'a MetadataImage>,
    /// Whether other events wait in the controller's queue.
    pub(crate) has_backlog: bool,
}

impl<'a> Circumstances<'a> {
    pub(crate) fn of_idle(rules: &'a Rules) -> Self {
        Circumstances {
            rules,
            committed: None,
            has_backlog: false,
        }
    }
}

impl<'a> Exchange<'a> {
    /// Creates an exchange with a controller that runs with `config`.
    pub fn new(
        config: &'a config::ServerConfig,
        request: &'a ControllerRequest,
        outcome: &'a Result<ControllerResponse, RequestError>,
        states: [&'a ControllerState; 2],
    ) -> Self {
        Exchange {
            config,
            request,
            outcome,
            states,
        }
    }

    /// Returns the metadata before the request, and after it unless it wrote nothing. What it neither names nor changes is omitted.
    /// `is_shutting_down` is about the session of the sender.
    pub(super) fn metadata(&self, is_shutting_down: bool) -> (Excerpt, Option<Excerpt>) {
        let [before, after] = self.states.map(|state| &state.image);
        let is_unchanged = before.hash() == after.hash();
        if is_unchanged
            && !is_shutting_down
            && let Some(broker) = self.sender_of_plain_heartbeat()
        {
            return (Excerpt::of_brokers([broker]), None);
        }
        let topics = self.requested_topics().map(|requested| {
            let changed_configs = before.configs().changed_resources(after.configs());
            let mut topics: BTreeSet<&str> = changed_configs
                .filter(|(kind, _)| *kind == TOPIC)
                .map(|(_, name)| &**name)
                .chain(before.topics().changed_names(after.topics()))
                .collect();
            if let ControllerRequest::CreateConfiguredTopics(_) = self.request {
                for name in requested.iter().filter(|name| name.contains(['.', '_'])) {
                    let all = before.topics().iter().map(TopicImage::name);
                    topics.extend(all.filter(|topic| names_collide(topic, name)));
                }
            }
            topics.extend(requested);
            topics
        });
        let convert = |image| {
            let mut metadata = Excerpt::without_security(image, topics.as_ref());
            self.add_security(&mut metadata, image);
            metadata
        };
        (convert(before), (!is_unchanged).then(|| convert(after)))
    }

    /// Adds the ACLs, credentials and quotas of `image` that the request names or changes.
    fn add_security(&self, metadata: &mut Excerpt, image: &MetadataImage) {
        let [before, after] = self.states.map(|state| &state.image);
        let mut acls: BTreeSet<_> = before.acls().changed_ids(after.acls()).collect();
        let mut users = before.scram().changed_keys(after.scram());
        let quotas = before.client_quotas().changed_keys(after.client_quotas());
        let mut quotas: Vec<(QuotaEntity, &str)> = quotas
            .map(|(entity, key)| (entity.clone().into_iter().collect(), key.as_str()))
            .collect();
        match self.request {
            ControllerRequest::CreateAcls(bindings) => {
                let similar = bindings
                    .iter()
                    .flat_map(|new| image.acls().of(&new.principal, &new.resource_name));
                acls.extend(similar.map(|acl| acl.id));
            }
            ControllerRequest::DeleteAcls(_) => acls.extend(image.acls().iter().map(|acl| acl.id)),
            ControllerRequest::AlterScramCredentials(request) => {
                users.extend(
                    request
                        .deletions
                        .iter()
                        .map(|(user, mechanism)| (*mechanism, user.as_str())),
                );
                users.extend(
                    request
                        .upsertions
                        .iter()
                        .map(|new| (new.mechanism, new.user.as_str())),
                );
            }
            ControllerRequest::AlterClientQuotas(request) => {
                for (entity, changes) in &request.entries {
                    quotas.extend(
                        changes
                            .iter()
                            .map(|(key, _)| (entity.clone(), key.as_str())),
                    );
                }
            }
            _ => {}
        }
        metadata.add_acls(acls.into_iter().filter_map(|id| image.acls().get(id)));
        metadata.add_credentials(
            users
                .into_iter()
                .filter_map(|(mechanism, user)| image.scram().get(mechanism, user)),
        );
        for (entity, key) in quotas {
            let value = image
                .client_quotas()
                .get(entity.clone().into_iter().collect(), key);
            metadata
                .quotas
                .extend(value.map(|value| ((entity, key.to_owned()), value)));
        }
    }

    /// The registration of a broker whose heartbeat cannot change a partition without changing this registration. Most requests are such.
    fn sender_of_plain_heartbeat(&self) -> Option<&RegisterBrokerRecord> {
        let ControllerRequest::BrokerHeartbeat(heartbeat) = self.request else {
            return None;
        };
        let broker = self.states[0].image.cluster().broker(heartbeat.broker_id)?;
        let mut offline = heartbeat.offline_log_dirs.iter();
        let is_plain = matches!(
            heartbeat.wish,
            RequestedBrokerState::Serve | RequestedBrokerState::Fence
        ) && !offline.any(|directory| broker.log_dirs.contains(directory));
        is_plain.then_some(broker)
    }

    /// The topics that the request can change; `None` for all.
    fn requested_topics(&self) -> Option<Vec<&str>> {
        use ControllerRequest as Request;
        let name_of = |id| Some(self.states[0].image.topics().by_id(id)?.name());
        Some(match self.request {
            Request::CreateConfiguredTopics(request) => {
                request.topics.iter().map(|new| &*new.topic.name).collect()
            }
            Request::CreatePartitions(request) => {
                request.topics.iter().map(|new| &*new.topic).collect()
            }
            Request::DeleteTopics(names) => names.iter().map(String::as_str).collect(),
            Request::AlterConfigs(request) => {
                let resources = request.resources.iter();
                let topics = resources.map(|(resource, _)| {
                    (resource.kind == ResourceKind::Topic).then_some(&*resource.name)
                });
                topics.collect::<Option<_>>()?
            }
            Request::DeleteTopicsById(ids) => ids.iter().filter_map(|id| name_of(*id)).collect(),
            Request::ElectLeaders(request) => {
                request.partitions.iter().map(|(name, _)| &**name).collect()
            }
            Request::Reassign(request) => request.topics.iter().map(|(name, _)| &**name).collect(),
            Request::AlterPartition(request) => request
                .topics
                .iter()
                .map(|topic| name_of(topic.id).unwrap_or(&topic.name))
                .collect(),
            Request::AssignReplicas(request) => {
                let topics = request.directories.iter().flat_map(|(_, topics)| topics);
                topics.filter_map(|(id, _)| name_of(*id)).collect()
            }
            Request::AllocateProducerIds { .. }
            | Request::CreateAcls(_)
            | Request::DeleteAcls(_)
            | Request::AlterScramCredentials(_)
            | Request::AlterClientQuotas(_) => Vec::new(),
            _ => return None,
        })
    }

    /// The interval from the request to the response.
    pub(super) fn times(&self) -> Range<Time> {
        self.states[0].at..self.states[1].at
    }

    /// A range that contains the offsets of the request's records.
    pub(super) fn offsets(&self) -> Range<i64> {
        self.states[0].next_offset..self.states[1].next_offset
    }
}

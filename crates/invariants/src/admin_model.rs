//! The requests and responses that invariant LIN-2 compares with the [reference model](crate::controller_model).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use protocol::controller::{ConfigOperation, ControllerRequest, Execution, ResourceKind};
use raft::message::Errors;
use records::feature::{UnstableFeatureVersions, VersionRange};
use records::{NodeId, ReplicaKey};
use releases::controller::KRaftVersionFeatureRecord;
use releases::{Release, SupportedConfigs};

use crate::config_value::redact_if_secret;

/// An admin or broker request that the model covers.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Request {
    AddVoter(ReplicaKey),
    RemoveVoter(ReplicaKey),
    DescribeQuorum,
    UpdateFeatures {
        levels: BTreeMap<String, i16>,
        is_upgrade: bool,
        is_dry_run: bool,
    },
    UnregisterController(NodeId),
    CreateTopic {
        name: String,
        partitions: i32,
    },
    DeleteTopic(String),
    SetTopicConfig {
        topic: String,
        key: String,
        value: String,
    },
    RegisterBroker {
        id: NodeId,
        features: BTreeMap<String, VersionRange>,
    },
    Heartbeat {
        id: NodeId,
        epoch: i64,
    },
    /// A topic creation or config change as a full controller request. Custom invariants instead receive a [`Self::CreateTopic`] or
    /// [`Self::SetTopicConfig`] for the first topic or config in the request.
    Controller(ControllerRequest),
}

impl Request {
    /// The first topic or config of a [`Self::Controller`] request, as a request of its own. `None` for a dry run or any other request.
    pub(crate) fn to_single_item(&self) -> Option<Request> {
        match self {
            Request::Controller(ControllerRequest::CreateConfiguredTopics(request))
                if request.execution == Execution::Apply =>
            {
                let topic = &request.topics.first()?.topic;
                let (name, partitions) = (topic.name.clone(), topic.partitions);
                Some(Request::CreateTopic { name, partitions })
            }
            Request::Controller(ControllerRequest::AlterConfigs(request))
                if request.execution == Execution::Apply =>
            {
                let (resource, changes) = request.resources.first()?;
                let change = changes.first().filter(|change| {
                    (resource.kind, change.operation) == (ResourceKind::Topic, ConfigOperation::Set)
                })?;
                Some(Request::SetTopicConfig {
                    topic: resource.name.clone(),
                    key: change.name.clone(),
                    value: change.value.clone()?,
                })
            }
            _ => None,
        }
    }
}

/// What the model needs besides the log to predict a response: the configuration of the receiving process, and facts about its peers.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Server {
    pub id: NodeId,
    pub release: Release,
    /// `controller.quorum.voters`
    pub static_voters: Vec<NodeId>,
    /// `default.replication.factor`
    pub replication_factor: usize,
    /// The static `min.insync.replicas`, which an upgrade that enables ELR writes to the log.
    pub min_insync_replicas: i32,
    /// Whether the run has broker processes. Their sessions and shutdowns are not visible in the records.
    pub has_live_brokers: bool,
    /// `unstable.feature.versions.enable`
    pub unstable_feature_versions: UnstableFeatureVersions,
    /// Whether the request adds a voter that has no endpoint for this server's controller listener.
    pub new_voter_lacks_endpoint: bool,
    /// Whether the request adds a voter whose release has no dynamic quorums.
    pub new_voter_is_too_old: bool,
    /// The stored configs that the server keeps.
    pub supported_configs: SupportedConfigs,
    /// Whether the server keeps the level of a `FeatureLevelRecord` for kraft.version.
    pub kraft_version_record: KRaftVersionFeatureRecord,
}

impl Server {
    /// A server of a dynamic quorum without brokers, with the default configuration.
    pub fn new(id: NodeId, release: Release) -> Self {
        Server {
            id,
            release,
            static_voters: Vec::new(),
            replication_factor: 1,
            min_insync_replicas: 1,
            has_live_brokers: false,
            unstable_feature_versions: UnstableFeatureVersions::Disabled,
            new_voter_lacks_endpoint: false,
            new_voter_is_too_old: false,
            kraft_version_record: release.rules().controller.kraft_version_feature_record,
            supported_configs: SupportedConfigs::of(release),
        }
    }
}

/// The part of a response that the model predicts.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Response {
    /// The first error code in the response.
    Code(Errors),
    Quorum {
        leader: NodeId,
        high_watermark: i64,
        voters: BTreeSet<NodeId>,
    },
    /// The connection was lost before a response arrived.
    Missing,
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Request::AddVoter(key) => write!(f, "add voter {}", key.id),
            Request::RemoveVoter(key) => write!(f, "remove voter {}", key.id),
            Request::DescribeQuorum => f.write_str("describe the quorum"),
            Request::UpdateFeatures {
                levels, is_upgrade, ..
            } => {
                f.write_str(if *is_upgrade { "upgrade" } else { "downgrade" })?;
                levels
                    .iter()
                    .try_for_each(|(name, level)| write!(f, " {name} {level}"))
            }
            Request::UnregisterController(id) => write!(f, "unregister controller {id}"),
            Request::CreateTopic { name, .. } => write!(f, "create topic {name}"),
            Request::DeleteTopic(name) => write!(f, "delete topic {name}"),
            Request::SetTopicConfig { topic, key, value } => {
                write!(f, "{key}={} of topic {topic}", redact_if_secret(key, value))
            }
            Request::RegisterBroker { id, .. } => write!(f, "register broker {id}"),
            Request::Heartbeat { id, .. } => write!(f, "heartbeat of broker {id}"),
            Request::Controller(request) => match self.to_single_item() {
                Some(item) => item.fmt(f),
                None => f.write_str(request.name()),
            },
        }
    }
}

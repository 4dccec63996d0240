//! The requests to a controller, and its responses.

use std::collections::BTreeMap;

use records::feature::VersionRange;
use records::metadata::VersionedRecord;
use records::{NodeId, Uuid};

use crate::api_error::ApiError;

mod brokers;
mod configs;
mod quotas;
mod security;
mod topics;

pub use brokers::{
    BrokerHeartbeat, BrokerOrigin, BrokerRegistration, HeartbeatReply, RequestedBrokerState,
};
pub use configs::{
    AlterConfigs, ConfigChange, ConfigForm, ConfigOperation, ConfigResource, ResourceKind,
    SetConfigs,
};
pub use quotas::{AlterClientQuotas, QuotaChanges, QuotaEntity};
pub use security::{Acl, AclBinding, AclFilter, AlterScramCredentials, ScramUpsertion};
pub use topics::{
    AlterPartition, AlteredTopic, AssignReplicas, ConfigSource, ConfiguredTopic, CreatePartitions,
    CreateTopics, CreatedTopic, EffectiveConfig, ElectLeaders, ElectionKind, IsrChange,
    NewPartitions, NewTopic, PartitionOutcome, PartitionOutcomes, PartitionState, Reassign,
    ReplicationFactorChange, TopicAddressing, TopicPartitions, TopicProperties,
};

/// Identifies a request within one controller, which numbers requests in order of arrival.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequestId(pub u64);

/// A request from a broker, another controller or an administrator to the active controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ControllerRequest {
    /// A controller registers its features and endpoints (KIP-919).
    RegisterController(ControllerRegistration),
    UpdateFeatures(UpdateFeatures),
    /// A new or restarted broker registers.
    RegisterBroker(BrokerRegistration),
    UnregisterBroker(NodeId),
    /// A broker sends a heartbeat with its requested state.
    BrokerHeartbeat(BrokerHeartbeat),
    CreateTopics(Vec<NewTopic>),
    /// An administrator deletes topics, by name.
    DeleteTopics(Vec<String>),
    SetConfigs(SetConfigs),
    ElectLeaders(ElectLeaders),
    /// A partition leader proposes a new ISR.
    AlterPartition(AlterPartition),
    /// An administrator moves partitions to other brokers.
    Reassign(Reassign),
    /// A broker reports the log directories of its replicas.
    AssignReplicas(AssignReplicas),
    /// A broker requests a block of producer ids.
    AllocateProducerIds {
        broker: NodeId,
        /// The epoch of the broker's registration.
        broker_epoch: i64,
    },
    /// An administrator removes the registration of a controller (since Kafka 4.4).
    UnregisterController(NodeId),
    /// Appends these records verbatim to the metadata log. Only the simulator makes this request.
    WriteRecords(Vec<VersionedRecord>),
    /// Fault injection: the controller's event handler throws an unexpected exception.
    MeetBug,
    /// Like [`Self::CreateTopics`], but also supports topic configs and manual replica assignments.
    CreateConfiguredTopics(CreateTopics),
    CreatePartitions(CreatePartitions),
    /// Changes of configs in either [`ConfigForm`]. Unlike [`Self::SetConfigs`], it can delete, append and subtract, on several resources.
    AlterConfigs(AlterConfigs),
    CreateAcls(Vec<AclBinding>),
    /// An administrator removes the ACLs that match any of the filters.
    DeleteAcls(Vec<AclFilter>),
    AlterScramCredentials(AlterScramCredentials),
    AlterClientQuotas(AlterClientQuotas),
    /// An administrator deletes topics, by id.
    DeleteTopicsById(Vec<Uuid>),
    /// An election in every partition that needs one. The response omits the other partitions.
    ElectAllLeaders(ElectionKind),
    /// A broker that does not belong to this KRaft cluster tries to register.
    RegisterForeignBroker(BrokerRegistration, BrokerOrigin),
}

impl ControllerRequest {
    /// Converts `CreateTopics` to the equivalent `CreateConfiguredTopics`, and `SetConfigs` to `AlterConfigs`; `None` for other requests.
    pub fn to_general_variant(&self) -> Option<ControllerRequest> {
        match self {
            Self::CreateTopics(topics) => Some(Self::CreateConfiguredTopics(topics[..].into())),
            Self::SetConfigs(set) => Some(Self::AlterConfigs(set.into())),
            _ => None,
        }
    }

    /// Kafka's name of the operation.
    pub fn name(&self) -> &'static str {
        match self {
            Self::RegisterController(_) => "registerController",
            Self::UpdateFeatures(_) => "updateFeatures",
            Self::RegisterBroker(_) | Self::RegisterForeignBroker(..) => "registerBroker",
            Self::UnregisterBroker(_) => "unregisterBroker",
            Self::BrokerHeartbeat(_) => "processBrokerHeartbeat",
            Self::CreateTopics(_) | Self::CreateConfiguredTopics(_) => "createTopics",
            Self::DeleteTopics(_) | Self::DeleteTopicsById(_) => "deleteTopics",
            Self::AlterConfigs(request) if request.form == ConfigForm::Legacy => {
                "legacyAlterConfigs"
            }
            Self::SetConfigs(_) | Self::AlterConfigs(_) => "incrementalAlterConfigs",
            Self::ElectLeaders(_) | Self::ElectAllLeaders(_) => "electLeaders",
            Self::AlterPartition(_) => "alterPartition",
            Self::Reassign(_) => "alterPartitionReassignments",
            Self::AssignReplicas(_) => "assignReplicasToDirs",
            Self::AllocateProducerIds { .. } => "allocateProducerIds",
            Self::UnregisterController(_) => "unregisterController",
            Self::WriteRecords(_) => "writeRecords",
            Self::MeetBug => "meetBug",
            Self::CreatePartitions(_) => "createPartitions",
            Self::CreateAcls(_) => "createAcls",
            Self::DeleteAcls(_) => "deleteAcls",
            Self::AlterScramCredentials(_) => "alterUserScramCredentials",
            Self::AlterClientQuotas(_) => "alterClientQuotas",
        }
    }
}

/// The registration data of a controller (KIP-919).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerRegistration {
    pub controller_id: NodeId,
    /// A random id that is regenerated at each process start.
    pub incarnation_id: Uuid,
    /// Whether the controller is ready for a migration from `ZooKeeper` (Kafka 3.9).
    pub zk_migration_ready: bool,
    /// Listeners of the controller. The metadata records preserve this order.
    pub endpoints: Vec<Endpoint>,
    /// Supported features. The metadata records preserve this order.
    pub features: Vec<(String, VersionRange)>,
}

/// One listener of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    pub name: String,
    pub host: String,
    pub port: u16,
    /// Id of the security protocol; 0 is PLAINTEXT.
    pub security_protocol: i16,
}

/// The allowed direction of a feature change (`4.4:clients/…/clients/admin/FeatureUpdate.java`, `UpgradeType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpgradeType {
    /// The level can only increase.
    Upgrade,
    /// The level can decrease if no metadata is lost.
    SafeDowngrade,
    /// The level can decrease even if metadata is lost.
    UnsafeDowngrade,
    /// An unknown wire code. The controller rejects such an update.
    Unknown,
}

impl UpgradeType {
    /// Decodes the `upgradeType` field of a request.
    pub fn from_code(code: i8) -> Self {
        match code {
            1 => UpgradeType::Upgrade,
            2 => UpgradeType::SafeDowngrade,
            3 => UpgradeType::UnsafeDowngrade,
            _ => UpgradeType::Unknown,
        }
    }
}

/// Whether a request is applied or only validated (Kafka's `validateOnly`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Execution {
    Apply,
    ValidateOnly,
}

/// A new level for a feature.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FeatureUpdate {
    pub feature: String,
    pub level: i16,
    pub upgrade_type: UpgradeType,
}

/// An admin request to change feature levels.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UpdateFeatures {
    /// The updates in the order of the request. If a feature appears several times, its last update applies.
    pub updates: Vec<FeatureUpdate>,
    pub execution: Execution,
}

/// The controller's response to the request with this `id`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reply {
    pub id: RequestId,
    /// The response, which is sent after the request's records are committed, or the error.
    pub outcome: Result<ControllerResponse, RequestError>,
}

/// The result of a successful request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ControllerResponse {
    /// The request was carried out. There is no further data.
    Done,
    /// The feature update succeeded as a whole.
    FeaturesUpdated,
    /// The result for each feature of an update. In Kafka 3.9, a failed feature does not prevent the other changes.
    Features(BTreeMap<String, Result<(), RequestError>>),
    BrokerRegistered {
        /// The new epoch of the registration.
        epoch: i64,
    },
    Heartbeat(HeartbeatReply),
    /// The result for each topic to create, in the order of the request.
    TopicsCreated(Vec<CreatedTopic>),
    /// The result for each topic to delete, in the order of the request.
    TopicsDeleted(Vec<(String, Result<(), ApiError>)>),
    /// The result of [`ControllerRequest::SetConfigs`].
    Configs {
        resource: ConfigResource,
        /// An error means that the resource's configuration is unchanged.
        outcome: Result<(), ApiError>,
    },
    LeadersElected(PartitionOutcomes<String, ()>),
    /// The new state of each partition whose ISR change the leader proposed.
    PartitionsAltered(PartitionOutcomes<Uuid, PartitionState>),
    Reassigned {
        /// Whether the request allowed the replication factor to change.
        replication_factor: ReplicationFactorChange,
        topics: PartitionOutcomes<String, ()>,
    },
    /// The result of each replica assignment, grouped by log directory id and topic id.
    ReplicasAssigned(Vec<(Uuid, PartitionOutcomes<Uuid, ()>)>),
    /// A block of producer ids for a broker.
    ProducerIds {
        first: i64,
        count: i32,
    },
    /// The result of adding partitions, for each topic.
    PartitionsCreated(Outcomes<String>),
    /// The result of [`ControllerRequest::AlterConfigs`], for each resource.
    ConfigsAltered(Outcomes<ConfigResource>),
    /// The results for new ACLs, in the order of the request.
    AclsCreated(Vec<Result<(), ApiError>>),
    /// The removed ACLs of each filter, in the order of the request.
    AclsDeleted(Vec<Result<Vec<AclBinding>, ApiError>>),
    /// The result for each user.
    ScramCredentialsAltered(Outcomes<String>),
    ClientQuotasAltered(Outcomes<QuotaEntity>),
    /// The result of [`ControllerRequest::DeleteTopicsById`]: the id of each topic, with its name if it was deleted.
    TopicsDeletedById(Vec<(Uuid, Result<String, ApiError>)>),
}

/// The parts of a request that succeed or fail independently, each with its result.
pub type Outcomes<K> = Vec<(K, Result<(), ApiError>)>;

impl ControllerResponse {
    /// The first error in a response about topics, partitions, configs, ACLs, credentials or quotas.
    pub fn first_error(&self) -> Option<&ApiError> {
        fn find_error<K, T>(outcomes: &[(K, Result<T, ApiError>)]) -> Option<&ApiError> {
            outcomes
                .iter()
                .find_map(|(_, outcome)| outcome.as_ref().err())
        }
        fn partition_error<K, T>(topics: &PartitionOutcomes<K, T>) -> Option<&ApiError> {
            topics
                .iter()
                .flat_map(|(_, results)| results)
                .find_map(|partition| partition.outcome.as_ref().err())
        }
        match self {
            Self::LeadersElected(topics) | Self::Reassigned { topics, .. } => {
                partition_error(topics)
            }
            Self::PartitionsAltered(topics) => partition_error(topics),
            Self::ReplicasAssigned(results) => results
                .iter()
                .find_map(|(_, topics)| partition_error(topics)),
            Self::TopicsCreated(topics) => {
                topics.iter().find_map(|topic| topic.outcome.as_ref().err())
            }
            Self::Configs { outcome, .. } => outcome.as_ref().err(),
            Self::TopicsDeleted(results)
            | Self::PartitionsCreated(results)
            | Self::ScramCredentialsAltered(results) => find_error(results),
            Self::TopicsDeletedById(results) => find_error(results),
            Self::ConfigsAltered(results) => find_error(results),
            Self::ClientQuotasAltered(results) => find_error(results),
            Self::AclsCreated(results) => results.iter().find_map(|outcome| outcome.as_ref().err()),
            Self::AclsDeleted(results) => results.iter().find_map(|outcome| outcome.as_ref().err()),
            _ => None,
        }
    }
}

/// Why a request failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    #[error("this is not the active controller{}", active.map_or_default(|id| format!("; node {id} is")))]
    NotController {
        /// The active controller, if Raft knows it.
        active: Option<NodeId>,
    },
    /// `REQUEST_TIMED_OUT`. A simulated controller returns it when it shuts down.
    #[error("the controller is shutting down")]
    TimedOut,
    /// The current metadata.version does not support the operation.
    #[error("metadata.version {version} is too old to {what}")]
    UnsupportedVersion {
        /// Name of the current metadata.version.
        version: String,
        /// Description of the operation.
        what: &'static str,
    },
    /// The feature cannot have the requested level.
    #[error("feature {feature} cannot go to level {level}: {reason}")]
    InvalidUpdateVersion {
        feature: String,
        level: i16,
        reason: String,
    },
    /// The registration contradicts itself, or another registration.
    #[error("the registration is refused: {reason}")]
    InvalidRegistration { reason: String },
    /// The request failed with one of Kafka's error codes.
    #[error(transparent)]
    Refused(#[from] ApiError),
    #[error("controller {controller} is not registered")]
    ControllerIdNotRegistered { controller: NodeId },
    #[error("the request is refused: {reason}")]
    InvalidRequest { reason: String },
    /// The operation would write too many records.
    #[error("the operation would write more than {limit} records")]
    PolicyViolation { limit: usize },
    /// An unexpected error occurred, and the controller has resigned leadership.
    #[error("unexpected: {0}")]
    Unknown(String),
}

use protocol::controller::{
    AclBinding, AclFilter, ConfigChange, ConfigResource, ElectionKind, Execution, QuotaEntity,
    ReplicationFactorChange, RequestedBrokerState,
};
use records::{Float64, NodeId};
use releases::Release;
use strum::{Display, IntoStaticStr, VariantArray};

use super::NodeSelector;
use crate::Spanned;

/// A pseudo feature name that sets all features to the levels of one release, like `kafka-features --release-version`.
pub const RELEASE_VERSION: &str = "release-version";

/// A request from an admin client or a simulated broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientAction {
    /// `add-voter N`: adds the node to the voter set, with the directory id on its disk and its configured address.
    AddVoter(Spanned<NodeSelector>),
    /// `remove-voter N [directory ID]`: removes a voter. `ID` defaults to the node's directory id in the voter set, or, if
    /// the node is not a voter, to the one on its disk.
    RemoveVoter {
        node: Spanned<NodeSelector>,
        /// A directory id, or the placeholder that the output prints for it, such as `"<dir 3>"`.
        directory: Option<Spanned<String>>,
    },
    /// `upgrade-feature NAME LEVEL [dry-run]`, `downgrade-feature NAME LEVEL [unsafe] [dry-run]`
    UpdateFeature {
        /// The name of the feature; `release-version` means all features.
        feature: Spanned<String>,
        /// A number, or the name of a metadata.version or of a release.
        level: Spanned<String>,
        change: UpgradeType,
        /// Whether the request is applied or, with `dry-run`, only validated.
        execution: Execution,
    },
    /// `unregister-controller N`
    UnregisterController(Spanned<NodeSelector>),
    /// `register-brokers on RELEASE`: registers every broker in the metadata again, as a new process of this release.
    RegisterBrokers(Release),
    /// `register-brokers on RELEASE amend`: re-registers every broker with its current incarnation id, so it stays in its ISRs.
    AmendBrokers(Release),
    /// `create-topic NAME [partitions N]`
    CreateTopic {
        name: Spanned<String>,
        partitions: u32,
    },
    /// `delete-topic NAME`
    DeleteTopic(Spanned<String>),
    /// `set-topic-config NAME KEY VALUE`
    SetTopicConfig {
        topic: Spanned<String>,
        key: Spanned<String>,
        value: Spanned<String>,
    },
    /// `broker-heartbeat ID`: registers a broker, or sends its heartbeat if it is registered.
    BrokerHeartbeat(NodeId),
    /// `start-broker ID [on RELEASE]`: simulates a registered broker that is not a node of the scenario. Without a
    /// release, the broker keeps its registered features and, if it is unfenced, its incarnation id.
    StartBroker(NodeId, Option<Release>),
    /// `stop-broker ID`: the controlled shutdown of a broker that `start-broker` started.
    StopBroker(NodeId),
    /// `describe-features NODE`: prints the finalized features according to this node.
    DescribeFeatures(Spanned<NodeSelector>),
    /// `inject-error`: injects an unexpected exception into the active controller.
    InjectException,
    /// `describe-quorum`: prints the state of the quorum according to the leader.
    DescribeQuorum,
    /// Any other request that changes the metadata (not Kafka's Metadata API), or one of the above with further options.
    Metadata(MetadataRequest),
    /// `add-voter N directory ID`: like [`Self::AddVoter`], with this directory id instead of the one on the node's disk.
    AddVoterWithDirectory {
        node: Spanned<NodeSelector>,
        /// A directory id, or its placeholder.
        directory: Spanned<String>,
    },
}

/// The allowed direction of a feature change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpgradeType {
    /// The level can only increase.
    Upgrade,
    /// The level can decrease if no metadata is lost.
    Downgrade,
    /// The level can decrease even if metadata is lost.
    UnsafeDowngrade,
}

/// A request that changes the cluster metadata (not the Metadata API). A broker id need not belong to a simulated node.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MetadataRequest {
    /// `create-topic NAME [partitions N] [replication-factor N] [on BROKER…]… [config KEY VALUE]… [dry-run]`
    CreateTopic {
        name: String,
        partitions: Option<u32>,
        replication_factor: Option<i32>,
        /// The replicas of each partition; empty if the controller places them.
        assignments: Vec<Vec<NodeId>>,
        configs: Vec<(String, String)>,
        execution: Execution,
    },
    /// `create-partitions TOPIC COUNT [on BROKER…]… [dry-run]`
    CreatePartitions {
        topic: String,
        count: i32,
        assignments: Vec<Vec<NodeId>>,
        execution: Execution,
    },
    /// `alter-config RESOURCE CHANGE… [dry-run]`
    AlterConfig {
        resource: ConfigResource,
        changes: Vec<ConfigChange>,
        execution: Execution,
    },
    /// `reassign TOPIC PARTITION to BROKER… [same-factor]`, `reassign TOPIC PARTITION cancel`
    Reassign {
        topic: String,
        partition: i32,
        /// The new replicas, and whether their number may change; `None` cancels the reassignment.
        target: Option<(Vec<NodeId>, ReplicationFactorChange)>,
    },
    /// `elect-leader TOPIC PARTITION [unclean]`
    ElectLeader {
        topic: String,
        partition: i32,
        kind: ElectionKind,
    },
    /// `create-acl PERMISSION PRINCIPAL OPERATION TYPE NAME [prefixed] [host HOST]`
    CreateAcl(AclBinding),
    /// `delete-acls [PERMISSION] [principal P] [operation O] [resource TYPE] [name NAME] [PATTERN] [host HOST]`
    DeleteAcls(AclFilter),
    /// `set-quota KEY VALUE for ENTITY… [dry-run]`, `delete-quota KEY for ENTITY… [dry-run]`
    AlterQuota {
        key: String,
        value: Option<Float64>,
        entity: QuotaEntity,
        execution: Execution,
    },
    /// `set-credential USER MECHANISM iterations N`, `delete-credential USER MECHANISM`
    AlterCredential {
        user: String,
        /// 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512.
        mechanism: i8,
        /// `None` deletes the credential.
        iterations: Option<i32>,
    },
    /// `register-broker ID [directories N] [clean | amend]`
    RegisterBroker {
        broker: NodeId,
        directories: u32,
        incarnation: Incarnation,
    },
    /// `unregister-broker ID`
    UnregisterBroker(NodeId),
    /// `broker-heartbeat ID [fence] [shutdown] [behind] [stale] [offline N] [cordon N…]`
    Heartbeat {
        broker: NodeId,
        /// The requested state: Kafka's `WantFence` and `WantShutDown` flags.
        requested_state: RequestedBrokerState,
        /// Whether the broker reports that it has not replayed any metadata yet.
        is_behind: bool,
        /// Whether the heartbeat has a stale broker epoch.
        is_stale: bool,
        /// The offline log directory, as a 1-based index into the broker's registration.
        offline: Option<u32>,
        /// The cordoned log directories, indexed like `offline`.
        cordoned: Option<Vec<u32>>,
    },
    /// `alter-partition TOPIC PARTITION isr BROKER… [recovering] [from BROKER] [with EPOCH]`
    AlterPartition {
        topic: String,
        partition: i32,
        isr: Vec<NodeId>,
        is_recovering: bool,
        /// The broker that sends the request; `None` for the partition leader.
        sender: Option<NodeId>,
        wrong_epoch: Option<WrongEpoch>,
    },
    /// `assign-directory TOPIC PARTITION broker ID directory N`
    AssignDirectory {
        topic: String,
        partition: i32,
        broker: NodeId,
        directory: u32,
    },
    /// `allocate-producer-ids BROKER`
    AllocateProducerIds(NodeId),
    /// `delete-topic NAME by-id`
    DeleteTopicById(String),
    /// `replace-config RESOURCE [set KEY VALUE]… [dry-run]`: Kafka's legacy `AlterConfigs`.
    ReplaceConfig {
        resource: ConfigResource,
        configs: Vec<(String, String)>,
        execution: Execution,
    },
    /// `elect-all-leaders [unclean]`
    ElectAllLeaders(ElectionKind),
    /// `register-broker ID with FLAW`
    RegisterFlawedBroker {
        broker: NodeId,
        flaw: RegistrationFlaw,
    },
    /// `ITEM [and ITEM]… [api-version N]`
    Compound(CompoundRequest),
    /// `create-topic … with FLAW`, `alter-config … with FLAW`, `replace-config … with FLAW`
    Flawed(Box<MetadataRequest>, RequestFlaw),
}

/// Whether a registering broker is a new process, and how its previous process exited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Incarnation {
    /// A new process, whose predecessor may have lost data.
    AfterCrash,
    /// `clean`: a new process, whose predecessor shut down cleanly.
    AfterShutdown,
    /// `amend`: the process that is already registered.
    Same,
}

/// The epoch (leader, partition or broker) in an `AlterPartition` request that is off by one: too low (`Old…`) or too high (`New…`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Display, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case", suffix = "-epoch")]
#[non_exhaustive]
pub enum WrongEpoch {
    OldLeader,
    NewLeader,
    OldPartition,
    NewPartition,
    /// The broker epoch of the sender.
    OldBroker,
    /// The broker epoch of the last replica in the ISR.
    OldReplica,
}

/// What is unusual about a broker's registration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Display, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum RegistrationFlaw {
    /// A log directory has an id that Kafka reserves.
    ReservedDirectory,
    /// A log directory is listed twice.
    RepeatedDirectory,
    /// A log directory is that of another registered broker, as after a disk was cloned.
    ForeignDirectory,
    /// The broker supports only levels of metadata.version below the finalized one.
    OldMetadataVersion,
    /// The broker lists no feature but metadata.version.
    MissingFeatures,
    /// The broker also lists a feature that no release has.
    UnknownFeature,
    /// The broker has another cluster id.
    OtherClusterId,
    /// The broker says that it migrates from `ZooKeeper`.
    ZkMigration,
}

/// What is unusual about a request for a topic or for configs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Display, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum RequestFlaw {
    /// The last assigned partition has an index that is one too high.
    PartitionGap,
    /// The indexes of the assigned partitions begin at 1.
    #[strum(serialize = "partitions-from-1")]
    PartitionsFromOne,
    /// The last assigned partition has the index of the first.
    RepeatedPartition,
    /// The assigned partitions are listed from the last to the first, which is valid.
    ReversedPartitions,
    /// The number of partitions is −1, which selects `num.partitions`.
    DefaultPartitions,
    /// Each config that the request sets has a null value.
    NullValues,
}

/// One request with several items, or in an older version of its API. All items belong to the same API, and agree in its options.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CompoundRequest {
    pub(super) items: Vec<ClientAction>,
    pub(super) api_version: Option<u32>,
}

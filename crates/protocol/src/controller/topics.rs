//! Requests about topics and partitions, from administrators and brokers, and their results.

use records::Uuid;

use super::Execution;
use crate::api_error::ApiError;

/// A topic to create.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewTopic {
    pub name: String,
    /// Number of partitions; −1 for the default.
    pub partitions: i32,
    /// Number of replicas for each partition; −1 for the default.
    pub replication_factor: i32,
}

/// A new topic with its own configs, or with replicas that the administrator has chosen.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ConfiguredTopic {
    /// With manual assignments, `partitions` and `replication_factor` must be −1.
    pub topic: NewTopic,
    /// Partition indexes with their replicas; empty if the controller places them.
    pub assignments: Vec<(i32, Vec<i32>)>,
    /// Keys and values. Kafka rejects a `None` value.
    pub configs: Vec<(String, Option<String>)>,
}

impl ConfiguredTopic {
    /// A topic without configs and assignments.
    pub fn new(topic: NewTopic) -> Self {
        Self {
            topic,
            assignments: Vec::new(),
            configs: Vec::new(),
        }
    }
}

/// A request for new topics, each of which succeeds or fails independently.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct CreateTopics {
    pub topics: Vec<ConfiguredTopic>,
    pub execution: Execution,
}

impl CreateTopics {
    /// A request that creates or only validates these topics.
    pub fn new(topics: Vec<ConfiguredTopic>, execution: Execution) -> Self {
        Self { topics, execution }
    }
}

impl From<&[NewTopic]> for CreateTopics {
    fn from(topics: &[NewTopic]) -> Self {
        let topics = topics.iter().cloned().map(ConfiguredTopic::new);
        Self::new(topics.collect(), Execution::Apply)
    }
}

/// Additional partitions of one topic.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NewPartitions {
    pub topic: String,
    /// The total number of partitions afterwards.
    pub count: i32,
    /// The replicas of each additional partition; `None` if the controller places them.
    pub assignments: Option<Vec<Vec<i32>>>,
}

impl NewPartitions {
    /// A request to grow `topic` to `count` partitions.
    pub fn new(topic: impl Into<String>, count: i32, assignments: Option<Vec<Vec<i32>>>) -> Self {
        Self {
            topic: topic.into(),
            count,
            assignments,
        }
    }
}

/// A request for additional partitions of existing topics.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct CreatePartitions {
    pub topics: Vec<NewPartitions>,
    pub execution: Execution,
}

impl CreatePartitions {
    /// A request that creates or only validates these partitions.
    pub fn new(topics: Vec<NewPartitions>, execution: Execution) -> Self {
        Self { topics, execution }
    }
}

/// The result for a new topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreatedTopic {
    pub name: String,
    pub outcome: Result<TopicProperties, ApiError>,
}

/// The properties of a new topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicProperties {
    pub id: Uuid,
    pub partitions: usize,
    /// Number of replicas for each partition.
    pub replication_factor: usize,
    /// The configuration of the topic, sorted by name.
    pub configs: Vec<EffectiveConfig>,
}

/// The effective value of a configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EffectiveConfig {
    pub name: &'static str,
    pub value: Option<String>,
    pub source: ConfigSource,
}

/// The source of a configuration value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigSource {
    /// The configuration of the topic itself.
    Topic,
    /// The dynamic configuration of this controller.
    Node,
    /// The dynamic cluster-wide default.
    Cluster,
    /// The configuration file of the controller.
    File,
    /// The default, because no configuration sets a value.
    Default,
}

/// Names of topics with the indexes of their partitions.
pub type TopicPartitions = Vec<(String, Vec<i32>)>;

/// A request for partition leader elections.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ElectLeaders {
    pub kind: ElectionKind,
    pub partitions: TopicPartitions,
}

/// Which replicas an election may choose (Kafka's `ElectionType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ElectionKind {
    /// Only the preferred replica.
    Preferred,
    /// Any live replica, in sync or not.
    Unclean,
}

/// How a request identifies its topics; this depends on its API version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TopicAddressing {
    /// By name (versions 0 and 1).
    ByName,
    ById,
}

/// A partition leader proposes a new ISR (set of in-sync replicas).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlterPartition {
    pub broker: i32,
    /// The epoch of the broker's registration.
    pub broker_epoch: i64,
    /// Whether topics are identified by name or by id.
    pub form: TopicAddressing,
    pub topics: Vec<AlteredTopic>,
}

/// The ISR changes for one topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlteredTopic {
    /// Name of the topic, if the request contains it.
    pub name: String,
    /// Id of the topic, if the request contains it.
    pub id: Uuid,
    pub partitions: Vec<IsrChange>,
}

/// The ISR that a leader proposes for one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IsrChange {
    pub partition: i32,
    pub leader_epoch: i32,
    /// The partition epoch on which the leader bases this change.
    pub partition_epoch: i32,
    /// The in-sync replicas, as (broker id, broker epoch). The epoch is −1 if the request version lacks it.
    pub isr: Vec<(i32, i64)>,
    /// 1 while the leader recovers from an unclean election, else 0.
    pub recovery_state: i8,
}

/// The result for one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionOutcome<T> {
    pub partition: i32,
    /// The partition's new state (`()` for requests that return none), or the error.
    pub outcome: Result<T, ApiError>,
}

/// The results for partitions, grouped by topic. `K` is the topic name or id.
pub type PartitionOutcomes<K, T> = Vec<(K, Vec<PartitionOutcome<T>>)>;

/// The state of a partition in the response to its leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionState {
    pub leader: i32,
    pub leader_epoch: i32,
    pub isr: Vec<i32>,
    /// 1 while the leader recovers from an unclean election, else 0.
    pub recovery_state: i8,
    /// Increases with every change of the partition.
    pub partition_epoch: i32,
}

/// A partition index and its target replicas; `None` cancels its reassignment.
pub(super) type ReassignmentTarget = (i32, Option<Vec<i32>>);

/// A topic id and partition indexes of that topic.
pub(super) type PartitionsById = (Uuid, Vec<i32>);

/// A request to move partitions to other brokers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reassign {
    pub replication_factor: ReplicationFactorChange,
    /// For each topic, its partitions with their new replicas; `None` cancels a reassignment.
    pub topics: Vec<(String, Vec<ReassignmentTarget>)>,
}

/// Whether a reassignment can change the number of replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplicationFactorChange {
    Allowed,
    /// The number of replicas cannot change (an option since Kafka 4.1).
    Refused,
}

/// A broker reports the log directories of its replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AssignReplicas {
    pub broker: i32,
    /// The epoch of the broker's registration.
    pub broker_epoch: i64,
    /// The partitions, grouped by log directory and topic.
    pub directories: Vec<(Uuid, Vec<PartitionsById>)>,
}

//! The `DescribeQuorum` RPC. The `*Data` structs mirror Kafka's wire schema.

use std::sync::Arc;

use records::wire::message;
use records::{NodeId, ReplicaKey, Uuid};

use super::errors::Errors;
use super::macros::rpc;
use super::rpc::{
    ContentError, ListenerData, METADATA_PARTITION, Rpc, WireField as _, at_most_one,
    check_partition, check_topic, exactly_one, metadata_topic,
};
use crate::Endpoints;

/// First version with directory ids and the voters' listeners.
const FIRST_VERSION_WITH_NODES: i16 = 2;

rpc! {
    /// `DESCRIBE_QUORUM`. It has no fields of its own: the empty `+ topics` block adds the metadata topic and partition.
    pub struct DescribeQuorumRequest in DescribeQuorumRequestData {
        + topics: DescribeQuorumTopic "topicName", DescribeQuorumPartition "partitionIndex" {
        }
    }
}

/// Response to `DESCRIBE_QUORUM`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DescribeQuorumResponse {
    pub error_code: Errors,
    /// `None` if there is a top-level error.
    pub partition: Option<DescribeQuorumPartitionResponse>,
    /// The listeners of the voters (v2+).
    pub nodes: Vec<VoterListeners>,
}

/// The partition of a [`DescribeQuorumResponse`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DescribeQuorumPartitionResponse {
    pub error_code: Errors,
    pub leader_id: i32,
    pub leader_epoch: i32,
    /// High watermark of the leader; −1 if unknown.
    pub high_watermark: i64,
    pub current_voters: Vec<ReplicaStateInfo>,
    pub observers: Vec<ReplicaStateInfo>,
}

/// The state of one replica, as the leader knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaStateInfo {
    /// The replica; it has a directory id from v2 on.
    pub replica: ReplicaKey,
    /// Log end offset of the replica; −1 if unknown.
    pub log_end_offset: i64,
    /// Time of the last fetch, in ms since 1970; −1 if unknown.
    pub last_fetch_timestamp: i64,
    /// Last time at which the replica was caught up with the leader, in ms since 1970; −1 if unknown.
    pub last_caught_up_timestamp: i64,
}

/// The addresses of a voter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoterListeners {
    pub node_id: NodeId,
    pub listeners: Endpoints,
}

impl DescribeQuorumResponse {
    /// A response that contains only a top-level error.
    pub fn failed(error_code: Errors) -> Self {
        DescribeQuorumResponse {
            error_code,
            partition: None,
            nodes: Vec::new(),
        }
    }

    /// A response that contains only an error for the partition.
    pub fn partition_failed(error_code: Errors) -> Self {
        let partition = DescribeQuorumPartitionResponse {
            error_code,
            ..Default::default()
        };
        DescribeQuorumResponse {
            error_code: Errors::NONE,
            partition: Some(partition),
            nodes: Vec::new(),
        }
    }
}

message! {
    /// Response to `DESCRIBE_QUORUM`.
    pub struct DescribeQuorumResponseData {
        error_code: Errors = "errorCode";
        /// Unused by Raft.
        error_message: Option<String> = ignorable "errorMessage", since 2, default Some(String::new());
        /// The topic of the metadata log; empty if there is a top-level error.
        topics: Vec<DescribeQuorumResponseTopicData> = "topics";
        nodes: Vec<DescribedNodeData> = "nodes", since 2;
    }

    /// The topic of the metadata log.
    pub struct DescribeQuorumResponseTopicData {
        /// `__cluster_metadata`.
        name: Arc<str> = "topicName";
        partitions: Vec<DescribeQuorumResponsePartitionData> = "partitions";
    }

    /// The wire form of the partition of a [`DescribeQuorumResponse`].
    pub struct DescribeQuorumResponsePartitionData {
        /// Always 0.
        index: i32 = "partitionIndex";
        error_code: Errors = "errorCode";
        /// Unused by Raft.
        error_message: Option<String> = ignorable "errorMessage", since 2, default Some(String::new());
        leader_id: i32 = "leaderId";
        leader_epoch: i32 = "leaderEpoch";
        /// High watermark of the leader; −1 if unknown.
        high_watermark: i64 = "highWatermark";
        current_voters: Vec<ReplicaStateData> = "currentVoters";
        observers: Vec<ReplicaStateData> = "observers";
    }

    /// The state of one replica, as the leader knows it.
    pub struct ReplicaStateData {
        replica_id: i32 = "replicaId";
        replica_directory_id: Uuid = "replicaDirectoryId", since 2;
        /// Log end offset of the replica; −1 if unknown.
        log_end_offset: i64 = "logEndOffset";
        /// Time of the last fetch, in ms since 1970; −1 if unknown.
        last_fetch_timestamp: i64 = ignorable "lastFetchTimestamp", since 1, default -1;
        /// Last time at which the replica was caught up with the leader, in ms since 1970; −1 if unknown.
        last_caught_up_timestamp: i64 = ignorable "lastCaughtUpTimestamp", since 1, default -1;
    }

    /// A voter and its endpoints (version 2).
    pub struct DescribedNodeData {
        node_id: i32 = "nodeId", since 2;
        listeners: Vec<ListenerData> = "listeners", since 2;
    }
}

impl Rpc for DescribeQuorumResponse {
    type Data = DescribeQuorumResponseData;

    fn to_data(&self, version: i16) -> DescribeQuorumResponseData {
        let topics = self
            .partition
            .iter()
            .map(|partition| DescribeQuorumResponseTopicData {
                name: metadata_topic(),
                partitions: vec![partition.to_data(version)],
                ..DescribeQuorumResponseTopicData::default()
            });
        // Before v2, the schema has no `nodes` field, so a non-empty list would fail to encode.
        let nodes = self
            .nodes
            .iter()
            .filter(|_| version >= FIRST_VERSION_WITH_NODES);
        let nodes = nodes.map(|node| DescribedNodeData {
            node_id: node.node_id.0,
            listeners: node.listeners.to_field(),
            ..DescribedNodeData::default()
        });
        DescribeQuorumResponseData {
            error_code: self.error_code,
            topics: topics.collect(),
            nodes: nodes.collect(),
            ..DescribeQuorumResponseData::default()
        }
    }

    fn from_data(data: DescribeQuorumResponseData, _: i16) -> Result<Self, ContentError> {
        let mut partition = None;
        if let Some(topic) = at_most_one(data.topics, "topics")? {
            check_topic(&topic.name, "topics[0].topicName")?;
            let decoded = exactly_one(topic.partitions, "topics[0].partitions")?;
            check_partition(decoded.index, "topics[0].partitions[0].partitionIndex")?;
            partition = Some(DescribeQuorumPartitionResponse::from_data(&decoded));
        }
        let nodes = data.nodes.into_iter().map(|node| VoterListeners {
            node_id: NodeId(node.node_id),
            listeners: Endpoints::from_field(node.listeners),
        });
        Ok(DescribeQuorumResponse {
            error_code: data.error_code,
            partition,
            nodes: nodes.collect(),
        })
    }
}

impl DescribeQuorumPartitionResponse {
    fn to_data(&self, version: i16) -> DescribeQuorumResponsePartitionData {
        let to_wire = |states: &[ReplicaStateInfo]| {
            let states = states.iter().map(|state| state.to_data(version));
            states.collect()
        };
        DescribeQuorumResponsePartitionData {
            index: METADATA_PARTITION,
            error_code: self.error_code,
            leader_id: self.leader_id,
            leader_epoch: self.leader_epoch,
            high_watermark: self.high_watermark,
            current_voters: to_wire(&self.current_voters),
            observers: to_wire(&self.observers),
            ..DescribeQuorumResponsePartitionData::default()
        }
    }

    fn from_data(data: &DescribeQuorumResponsePartitionData) -> Self {
        let from_wire = |states: &[ReplicaStateData]| {
            let states = states.iter().map(ReplicaStateInfo::from_data);
            states.collect()
        };
        DescribeQuorumPartitionResponse {
            error_code: data.error_code,
            leader_id: data.leader_id,
            leader_epoch: data.leader_epoch,
            high_watermark: data.high_watermark,
            current_voters: from_wire(&data.current_voters),
            observers: from_wire(&data.observers),
        }
    }
}

impl ReplicaStateInfo {
    fn to_data(self, version: i16) -> ReplicaStateData {
        let directory_id = if version < FIRST_VERSION_WITH_NODES {
            Uuid::ZERO
        } else {
            self.replica.directory_id_or_zero()
        };
        ReplicaStateData {
            replica_id: self.replica.id.0,
            replica_directory_id: directory_id,
            log_end_offset: self.log_end_offset,
            last_fetch_timestamp: self.last_fetch_timestamp,
            last_caught_up_timestamp: self.last_caught_up_timestamp,
            ..ReplicaStateData::default()
        }
    }

    fn from_data(data: &ReplicaStateData) -> Self {
        ReplicaStateInfo {
            replica: ReplicaKey::new(NodeId(data.replica_id), data.replica_directory_id),
            log_end_offset: data.log_end_offset,
            last_fetch_timestamp: data.last_fetch_timestamp,
            last_caught_up_timestamp: data.last_caught_up_timestamp,
        }
    }
}

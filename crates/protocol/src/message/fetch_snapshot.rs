//! The `FetchSnapshot` RPC. The `*Data` structs mirror Kafka's wire schema.

use std::sync::Arc;

use bytes::Bytes;
use records::wire::message;
use records::{OffsetAndEpoch, Uuid};

use super::errors::Errors;
use super::macros::rpc;
use super::node::NodeEndpoint;
use super::rpc::{
    ContentError, METADATA_PARTITION, NodeEndpointData, Rpc, SnapshotIdData, WireField as _,
    at_most_one, check_partition, check_topic, exactly_one, leader_endpoint, metadata_topic,
};

rpc! {
    /// `FETCH_SNAPSHOT` (KIP-630).
    pub struct FetchSnapshotRequest in FetchSnapshotRequestData {
        cluster_id: Option<Arc<str>> = "clusterId", tag 0;
        replica_id: i32 = "replicaId", default -1;
        /// Maximum number of bytes of the snapshot in the response.
        max_bytes: i32 = "maxBytes", default i32::MAX;
        + topics: FetchSnapshotTopic "name", FetchSnapshotPartition "partition" {
            /// The sender's epoch.
            current_leader_epoch: i32 = "currentLeaderEpoch";
            snapshot_id: OffsetAndEpoch as SnapshotIdData = "snapshotId";
            /// Position of the first requested byte.
            position: i64 = "position";
            /// Id of the sender's directory (v1+).
            replica_directory_id: Uuid = ignorable "replicaDirectoryId", since 1, tag 0;
        }
    }
}

/// Response to [`FetchSnapshotRequest`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchSnapshotResponse {
    pub error_code: Errors,
    /// `None` if there is a top-level error.
    pub partition: Option<FetchSnapshotPartitionResponse>,
    /// The leader's endpoint, if it is known (v1+).
    pub node_endpoint: Option<NodeEndpoint>,
}

/// The partition of a [`FetchSnapshotResponse`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchSnapshotPartitionResponse {
    pub error_code: Errors,
    /// Id of the snapshot; both fields are −1 if `error_code` is an error.
    pub snapshot_id: OffsetAndEpoch,
    /// Leader known to the responder; −1 if unknown.
    pub leader_id: i32,
    /// The responder's epoch.
    pub leader_epoch: i32,
    /// Size of the whole snapshot file in bytes.
    pub size: i64,
    /// Position of the first byte in this response.
    pub position: i64,
    /// Bytes of the file. They may begin and end inside a batch.
    pub unaligned_records: Bytes,
}

impl FetchSnapshotResponse {
    /// A response that contains only a top-level error.
    pub fn failed(error_code: Errors) -> Self {
        FetchSnapshotResponse {
            error_code,
            partition: None,
            node_endpoint: None,
        }
    }
}

message! {
    /// Response to [`FetchSnapshotRequest`].
    pub struct FetchSnapshotResponseData {
        throttle_time_ms: i32 = ignorable "throttleTimeMs";
        error_code: Errors = "errorCode";
        /// The topic of the metadata log; empty if there is a top-level error.
        topics: Vec<FetchSnapshotResponseTopicData> = "topics";
        /// Endpoint of the leader; empty if unknown.
        node_endpoints: Vec<NodeEndpointData> = "nodeEndpoints", since 1, tag 0;
    }

    /// The topic of the metadata log.
    pub struct FetchSnapshotResponseTopicData {
        /// `__cluster_metadata`.
        name: Arc<str> = "name";
        partitions: Vec<FetchSnapshotResponsePartitionData> = "partitions";
    }

    /// The wire form of the partition of a [`FetchSnapshotResponse`].
    pub struct FetchSnapshotResponsePartitionData {
        /// Always 0.
        index: i32 = "index";
        error_code: Errors = "errorCode";
        snapshot_id: SnapshotIdData = "snapshotId";
        current_leader: CurrentLeaderData = "currentLeader", tag 0;
        /// Size of the whole snapshot file in bytes.
        size: i64 = "size";
        /// Position of the first byte in this response.
        position: i64 = "position";
        unaligned_records: Bytes = "unalignedRecords";
    }

    /// The leader known to the responder.
    pub struct CurrentLeaderData {
        leader_id: i32 = "leaderId";
        leader_epoch: i32 = "leaderEpoch";
    }
}

impl Rpc for FetchSnapshotResponse {
    type Data = FetchSnapshotResponseData;

    fn to_data(&self, version: i16) -> FetchSnapshotResponseData {
        let topics = self
            .partition
            .iter()
            .map(|partition| FetchSnapshotResponseTopicData {
                name: metadata_topic(),
                partitions: vec![partition.to_data()],
                ..FetchSnapshotResponseTopicData::default()
            });
        FetchSnapshotResponseData {
            error_code: self.error_code,
            topics: topics.collect(),
            node_endpoints: NodeEndpointData::for_version(self.node_endpoint.as_ref(), 1, version),
            ..FetchSnapshotResponseData::default()
        }
    }

    fn from_data(data: FetchSnapshotResponseData, _: i16) -> Result<Self, ContentError> {
        let mut partition = None;
        if let Some(topic) = at_most_one(data.topics, "topics")? {
            check_topic(&topic.name, "topics[0].name")?;
            let decoded = exactly_one(topic.partitions, "topics[0].partitions")?;
            check_partition(decoded.index, "topics[0].partitions[0].index")?;
            partition = Some(FetchSnapshotPartitionResponse::from_data(decoded));
        }
        let leader_id = partition.as_ref().map(|partition| partition.leader_id);
        Ok(FetchSnapshotResponse {
            error_code: data.error_code,
            partition,
            node_endpoint: leader_endpoint(leader_id, data.node_endpoints),
        })
    }
}

impl FetchSnapshotPartitionResponse {
    fn to_data(&self) -> FetchSnapshotResponsePartitionData {
        FetchSnapshotResponsePartitionData {
            index: METADATA_PARTITION,
            error_code: self.error_code,
            snapshot_id: self.snapshot_id.to_field(),
            current_leader: CurrentLeaderData {
                leader_id: self.leader_id,
                leader_epoch: self.leader_epoch,
                ..CurrentLeaderData::default()
            },
            size: self.size,
            position: self.position,
            unaligned_records: self.unaligned_records.clone(),
            ..FetchSnapshotResponsePartitionData::default()
        }
    }

    fn from_data(data: FetchSnapshotResponsePartitionData) -> Self {
        FetchSnapshotPartitionResponse {
            error_code: data.error_code,
            snapshot_id: OffsetAndEpoch::from_field(data.snapshot_id),
            leader_id: data.current_leader.leader_id,
            leader_epoch: data.current_leader.leader_epoch,
            size: data.size,
            position: data.position,
            unaligned_records: data.unaligned_records,
        }
    }
}

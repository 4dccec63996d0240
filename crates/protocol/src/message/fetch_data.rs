//! The wire structs of the `Fetch` request and response, which mirror Kafka's schema.

use std::sync::Arc;

use bytes::Bytes;
use records::Uuid;
use records::wire::message;

use super::errors::Errors;

message! {
    /// The `Fetch` request. Fields that only consumers use keep their default values.
    pub struct FetchRequestData {
        cluster_id: Option<Arc<str>> = ignorable "clusterId", since 12, tag 0;
        replica_id: i32 = "replicaId", since 0 until 14, default -1;
        replica_state: ReplicaStateData = "replicaState", since 15, tag 1;
        /// How long the leader may wait before it responds, in ms.
        max_wait_ms: i32 = "maxWaitMs";
        min_bytes: i32 = "minBytes";
        /// Maximum number of bytes of batches in the response.
        max_bytes: i32 = ignorable "maxBytes", since 3, default i32::MAX;
        isolation_level: i8 = ignorable "isolationLevel", since 4;
        session_id: i32 = ignorable "sessionId", since 7;
        session_epoch: i32 = ignorable "sessionEpoch", since 7, default -1;
        topics: Vec<FetchTopic> = "topics";
        forgotten_topics_data: Vec<ForgottenTopicData> = "forgottenTopicsData", since 7;
        rack_id: String = ignorable "rackId", since 11;
    }

    /// The replica that fetches (v15+).
    pub struct ReplicaStateData {
        /// Node id of the replica; −1 if it has none.
        replica_id: i32 = "replicaId", since 15, default -1;
        replica_epoch: i64 = "replicaEpoch", since 15, default -1;
    }

    /// The topic of the metadata log.
    pub struct FetchTopic {
        /// `__cluster_metadata`.
        name: Arc<str> = ignorable "topic", since 0 until 12;
        id: Uuid = ignorable "topicId", since 13;
        partitions: Vec<FetchPartition> = "partitions";
    }

    /// The partition of the metadata log.
    pub struct FetchPartition {
        /// Always 0.
        index: i32 = "partition";
        /// The sender's epoch.
        current_leader_epoch: i32 = ignorable "currentLeaderEpoch", since 9, default -1;
        /// The sender's log end offset.
        fetch_offset: i64 = "fetchOffset";
        /// Epoch of the sender's last record.
        last_fetched_epoch: i32 = "lastFetchedEpoch", since 12, default -1;
        log_start_offset: i64 = ignorable "logStartOffset", since 5, default -1;
        partition_max_bytes: i32 = "partitionMaxBytes";
        /// Id of the sender's directory.
        replica_directory_id: Uuid = ignorable "replicaDirectoryId", since 17, tag 0;
        /// The high watermark that the sender knows.
        high_watermark: i64 = ignorable "highWatermark", since 18, default i64::MAX, tag 1;
    }

    /// A topic that is removed from a fetch session.
    pub struct ForgottenTopicData {
        topic: String = ignorable "topic", since 7 until 12;
        topic_id: Uuid = ignorable "topicId", since 13;
        partitions: Vec<i32> = "partitions", since 7;
    }

    /// Response to [`super::FetchRequest`].
    pub struct FetchResponseData {
        throttle_time_ms: i32 = ignorable "throttleTimeMs", since 1;
        error_code: Errors = ignorable "errorCode", since 7;
        session_id: i32 = "sessionId", since 7;
        /// The topic of the metadata log; empty if there is a top-level error.
        responses: Vec<FetchResponseTopicData> = "responses";
        /// Endpoint of the leader; empty if unknown.
        node_endpoints: Vec<FetchEndpointData> = "nodeEndpoints", since 16, tag 0;
    }

    /// The topic of the metadata log.
    pub struct FetchResponseTopicData {
        /// `__cluster_metadata`.
        name: Arc<str> = ignorable "topic", since 0 until 12;
        id: Uuid = ignorable "topicId", since 13;
        partitions: Vec<FetchResponsePartitionData> = "partitions";
    }

    /// The wire form of the partition of a [`super::FetchResponse`].
    pub struct FetchResponsePartitionData {
        /// Always 0.
        index: i32 = "partitionIndex";
        error_code: Errors = "errorCode";
        /// High watermark of the leader; −1 if unknown.
        high_watermark: i64 = "highWatermark";
        last_stable_offset: i64 = ignorable "lastStableOffset", since 4, default -1;
        /// The leader's log start offset.
        log_start_offset: i64 = ignorable "logStartOffset", since 5, default -1;
        /// The epoch and end offset to which the follower must truncate its log.
        diverging_epoch: EpochEndOffsetData = "divergingEpoch", since 12, tag 0;
        current_leader: LeaderIdAndEpochData = "currentLeader", since 12, tag 1;
        /// The snapshot that the follower must fetch.
        snapshot_id: FetchSnapshotIdData = "snapshotId", since 12, tag 2;
        aborted_transactions: Option<Vec<AbortedTransactionData>> = ignorable "abortedTransactions",
            since 4, default Some(Vec::new());
        preferred_read_replica: i32 = "preferredReadReplica", since 11, default -1;
        records: Option<Bytes> = "records";
    }

    /// The end of an epoch; both fields are −1 if it is not set.
    pub struct EpochEndOffsetData {
        epoch: i32 = "epoch", since 12, default -1;
        end_offset: i64 = "endOffset", since 12, default -1;
    }

    /// A leader with its epoch; both fields are −1 if it is not set.
    pub struct LeaderIdAndEpochData {
        leader_id: i32 = "leaderId", since 12, default -1;
        leader_epoch: i32 = "leaderEpoch", since 12, default -1;
    }

    /// Id of a snapshot; both fields are −1 if it is not set.
    pub struct FetchSnapshotIdData {
        end_offset: i64 = "endOffset", default -1;
        epoch: i32 = "epoch", default -1;
    }

    /// An aborted transaction of a producer. The metadata log has none.
    pub struct AbortedTransactionData {
        producer_id: i64 = "producerId", since 4;
        first_offset: i64 = "firstOffset", since 4;
    }

    /// Address of the leader.
    pub struct FetchEndpointData {
        node_id: i32 = "nodeId", since 16;
        host: Arc<str> = "host", since 16;
        port: i32 = "port", since 16;
        rack: Option<String> = "rack", since 16;
    }
}

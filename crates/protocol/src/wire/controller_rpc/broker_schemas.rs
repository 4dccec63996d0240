//! The wire schemas of the broker RPCs (`4.4:clients/src/main/resources/common/message`).
//! `since` and `until` are API versions. An `ignorable` field is silently dropped in versions that lack it.

use records::Uuid;
use records::wire::message;

use crate::message::{Errors, RegisteredFeature, RegisteredListener};

message! {
    /// The request of `BROKER_REGISTRATION`.
    #[non_exhaustive]
    pub struct BrokerRegistrationRequest {
        broker_id: i32 = "brokerId";
        cluster_id: String = "clusterId";
        incarnation_id: Uuid = "incarnationId";
        listeners: Vec<RegisteredListener> = "listeners";
        features: Vec<RegisteredFeature> = "features";
        rack: Option<String> = "rack";
        is_migrating_zk_broker: bool = "isMigratingZkBroker", since 1;
        log_dirs: Vec<Uuid> = ignorable "logDirs", since 2;
        previous_broker_epoch: i64 = ignorable "previousBrokerEpoch", since 3, default -1;
    }

    /// The response of `BROKER_REGISTRATION`.
    #[non_exhaustive]
    pub struct BrokerRegistrationResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        error_code: Errors = "errorCode";
        broker_epoch: i64 = "brokerEpoch", default -1;
    }

    /// The request of `BROKER_HEARTBEAT`.
    #[non_exhaustive]
    pub struct BrokerHeartbeatRequest {
        broker_id: i32 = "brokerId";
        broker_epoch: i64 = "brokerEpoch", default -1;
        current_metadata_offset: i64 = "currentMetadataOffset";
        want_fence: bool = "wantFence";
        want_shut_down: bool = "wantShutDown";
        offline_log_dirs: Vec<Uuid> = "offlineLogDirs", since 1, tag 0;
        cordoned_log_dirs: Option<Vec<Uuid>> = "cordonedLogDirs", since 2, tag 1;
    }

    /// The response of `BROKER_HEARTBEAT`.
    #[non_exhaustive]
    pub struct BrokerHeartbeatResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        error_code: Errors = "errorCode";
        is_caught_up: bool = "isCaughtUp";
        is_fenced: bool = "isFenced", default true;
        should_shut_down: bool = "shouldShutDown";
    }

    /// The request of `UNREGISTER_BROKER`.
    #[non_exhaustive]
    pub struct UnregisterBrokerRequest {
        broker_id: i32 = "brokerId";
    }

    /// The response of `UNREGISTER_BROKER`.
    #[non_exhaustive]
    pub struct UnregisterBrokerResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
    }

    /// The request of `ALTER_PARTITION`.
    #[non_exhaustive]
    pub struct AlterPartitionRequest {
        broker_id: i32 = "brokerId";
        broker_epoch: i64 = "brokerEpoch", default -1;
        topics: Vec<IsrTopic> = "topics";
    }

    /// An element of `topics` in [`AlterPartitionRequest`].
    #[non_exhaustive]
    pub struct IsrTopic {
        topic_name: String = ignorable "topicName", since 0 until 1;
        topic_id: Uuid = ignorable "topicId", since 2;
        partitions: Vec<IsrPartition> = "partitions";
    }

    /// An element of `partitions` in [`IsrTopic`].
    #[non_exhaustive]
    pub struct IsrPartition {
        partition_index: i32 = "partitionIndex";
        leader_epoch: i32 = "leaderEpoch";
        new_isr: Vec<i32> = "newIsr", since 0 until 2;
        new_isr_with_epochs: Vec<IsrMember> = "newIsrWithEpochs", since 3;
        leader_recovery_state: i8 = "leaderRecoveryState", since 1;
        partition_epoch: i32 = "partitionEpoch";
    }

    /// An element of `newIsrWithEpochs` in [`IsrPartition`].
    #[non_exhaustive]
    pub struct IsrMember {
        broker_id: i32 = "brokerId", since 3;
        broker_epoch: i64 = "brokerEpoch", since 3, default -1;
    }

    /// The response of `ALTER_PARTITION`.
    #[non_exhaustive]
    pub struct AlterPartitionResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        error_code: Errors = "errorCode";
        topics: Vec<IsrTopicResult> = "topics";
    }

    /// An element of `topics` in [`AlterPartitionResponse`].
    #[non_exhaustive]
    pub struct IsrTopicResult {
        topic_name: String = ignorable "topicName", since 0 until 1;
        topic_id: Uuid = ignorable "topicId", since 2;
        partitions: Vec<IsrPartitionResult> = "partitions";
    }

    /// An element of `partitions` in [`IsrTopicResult`].
    #[non_exhaustive]
    pub struct IsrPartitionResult {
        partition_index: i32 = "partitionIndex";
        error_code: Errors = "errorCode";
        leader_id: i32 = "leaderId";
        leader_epoch: i32 = "leaderEpoch";
        isr: Vec<i32> = "isr";
        leader_recovery_state: i8 = ignorable "leaderRecoveryState", since 1;
        partition_epoch: i32 = "partitionEpoch";
    }

    /// The request of `ASSIGN_REPLICAS_TO_DIRS`.
    #[non_exhaustive]
    pub struct AssignReplicasToDirsRequest {
        broker_id: i32 = "brokerId";
        broker_epoch: i64 = "brokerEpoch", default -1;
        directories: Vec<DirectoryData> = "directories";
    }

    /// An element of `directories` in [`AssignReplicasToDirsRequest`].
    #[non_exhaustive]
    pub struct DirectoryData {
        id: Uuid = "id";
        topics: Vec<DirectoryTopic> = "topics";
    }

    /// An element of `topics` in [`DirectoryData`].
    #[non_exhaustive]
    pub struct DirectoryTopic {
        topic_id: Uuid = "topicId";
        partitions: Vec<DirectoryPartition> = "partitions";
    }

    /// An element of `partitions` in [`DirectoryTopic`].
    #[non_exhaustive]
    pub struct DirectoryPartition {
        partition_index: i32 = "partitionIndex";
    }

    /// The response of `ASSIGN_REPLICAS_TO_DIRS`.
    #[non_exhaustive]
    pub struct AssignReplicasToDirsResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        error_code: Errors = "errorCode";
        directories: Vec<DirectoryResult> = "directories";
    }

    /// An element of `directories` in [`AssignReplicasToDirsResponse`].
    #[non_exhaustive]
    pub struct DirectoryResult {
        id: Uuid = "id";
        topics: Vec<DirectoryTopicResult> = "topics";
    }

    /// An element of `topics` in [`DirectoryResult`].
    #[non_exhaustive]
    pub struct DirectoryTopicResult {
        topic_id: Uuid = "topicId";
        partitions: Vec<DirectoryPartitionResult> = "partitions";
    }

    /// An element of `partitions` in [`DirectoryTopicResult`].
    #[non_exhaustive]
    pub struct DirectoryPartitionResult {
        partition_index: i32 = "partitionIndex";
        error_code: Errors = "errorCode";
    }

    /// The request of `ALLOCATE_PRODUCER_IDS`.
    #[non_exhaustive]
    pub struct AllocateProducerIdsRequest {
        broker_id: i32 = "brokerId";
        broker_epoch: i64 = "brokerEpoch", default -1;
    }

    /// The response of `ALLOCATE_PRODUCER_IDS`.
    #[non_exhaustive]
    pub struct AllocateProducerIdsResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        error_code: Errors = "errorCode";
        producer_id_start: i64 = "producerIdStart";
        producer_id_len: i32 = "producerIdLen";
    }
}

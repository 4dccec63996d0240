//! The wire schemas of the admin RPCs (`4.4:clients/src/main/resources/common/message`).
//! `since` and `until` are API versions. An `ignorable` field is silently dropped in versions that lack it; a `secret` may be a password.

use records::Uuid;
use records::wire::message;

use crate::message::Errors;

message! {
    /// The request of `CREATE_TOPICS`.
    #[non_exhaustive]
    pub struct CreateTopicsRequest {
        topics: Vec<CreatableTopic> = "topics";
        timeout_ms: i32 = "timeoutMs", default 60000;
        validate_only: bool = "validateOnly", since 1;
    }

    /// An element of `topics` in [`CreateTopicsRequest`].
    #[non_exhaustive]
    pub struct CreatableTopic {
        name: String = "name";
        num_partitions: i32 = "numPartitions";
        replication_factor: i16 = "replicationFactor";
        assignments: Vec<CreatableAssignment> = "assignments";
        configs: Vec<CreatableConfig> = "configs";
    }

    /// An element of `assignments` in [`CreatableTopic`].
    #[non_exhaustive]
    pub struct CreatableAssignment {
        partition_index: i32 = "partitionIndex";
        broker_ids: Vec<i32> = "brokerIds";
    }

    /// An element of `configs` in [`CreatableTopic`].
    #[non_exhaustive]
    pub struct CreatableConfig {
        name: String = "name";
        value: Option<String> = "value";
    }

    /// The response of `CREATE_TOPICS`.
    #[non_exhaustive]
    pub struct CreateTopicsResponse {
        throttle_time_ms: i32 = ignorable "throttleTimeMs", since 2;
        topics: Vec<CreatedTopicData> = "topics";
    }

    /// An element of `topics` in [`CreateTopicsResponse`].
    #[non_exhaustive]
    pub struct CreatedTopicData {
        name: String = "name";
        topic_id: Uuid = ignorable "topicId", since 7;
        error_code: Errors = "errorCode";
        error_message: Option<String> = ignorable "errorMessage", since 1;
        topic_config_error_code: Errors = ignorable "topicConfigErrorCode", since 5, tag 0;
        num_partitions: i32 = ignorable "numPartitions", since 5, default -1;
        replication_factor: i16 = ignorable "replicationFactor", since 5, default -1;
        configs: Option<Vec<CreatedConfig>> = ignorable "configs", since 5;
    }

    /// An element of `configs` in [`CreatedTopicData`].
    #[non_exhaustive]
    pub struct CreatedConfig {
        name: String = "name", since 5;
        value: Option<String> = "value", since 5;
        read_only: bool = "readOnly", since 5;
        config_source: i8 = ignorable "configSource", since 5, default -1;
        is_sensitive: bool = "isSensitive", since 5;
    }

    /// The request of `DELETE_TOPICS`.
    #[non_exhaustive]
    pub struct DeleteTopicsRequest {
        topics: Vec<DeletableTopic> = "topics", since 6;
        topic_names: Vec<String> = ignorable "topicNames", since 0 until 5;
        timeout_ms: i32 = "timeoutMs";
    }

    /// An element of `topics` in [`DeleteTopicsRequest`].
    #[non_exhaustive]
    pub struct DeletableTopic {
        name: Option<String> = "name", since 6;
        topic_id: Uuid = "topicId", since 6;
    }

    /// The response of `DELETE_TOPICS`.
    #[non_exhaustive]
    pub struct DeleteTopicsResponse {
        throttle_time_ms: i32 = ignorable "throttleTimeMs", since 1;
        responses: Vec<DeletedTopic> = "responses";
    }

    /// An element of `responses` in [`DeleteTopicsResponse`].
    #[non_exhaustive]
    pub struct DeletedTopic {
        name: Option<String> = "name";
        topic_id: Uuid = ignorable "topicId", since 6;
        error_code: Errors = "errorCode";
        error_message: Option<String> = ignorable "errorMessage", since 5;
    }

    /// The request of `INCREMENTAL_ALTER_CONFIGS`.
    #[non_exhaustive]
    pub struct IncrementalAlterConfigsRequest {
        resources: Vec<AlterableResource> = "resources";
        validate_only: bool = "validateOnly";
    }

    /// An element of `resources` in [`IncrementalAlterConfigsRequest`].
    #[non_exhaustive]
    pub struct AlterableResource {
        resource_type: i8 = "resourceType";
        resource_name: String = "resourceName";
        configs: Vec<AlterableConfig> = "configs";
    }

    /// An element of `configs` in [`AlterableResource`].
    #[non_exhaustive]
    pub struct AlterableConfig {
        name: String = "name";
        config_operation: i8 = "configOperation";
        value: Option<String> = secret "value";
    }

    /// The response of `INCREMENTAL_ALTER_CONFIGS`.
    #[non_exhaustive]
    pub struct IncrementalAlterConfigsResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        responses: Vec<AlteredResource> = "responses";
    }

    /// An element of `responses` in [`IncrementalAlterConfigsResponse`].
    #[non_exhaustive]
    pub struct AlteredResource {
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
        resource_type: i8 = "resourceType";
        resource_name: String = "resourceName";
    }

    /// The request of `ALTER_CONFIGS`.
    #[non_exhaustive]
    pub struct AlterConfigsRequest {
        resources: Vec<ReplaceableResource> = "resources";
        validate_only: bool = "validateOnly";
    }

    /// An element of `resources` in [`AlterConfigsRequest`].
    #[non_exhaustive]
    pub struct ReplaceableResource {
        resource_type: i8 = "resourceType";
        resource_name: String = "resourceName";
        configs: Vec<ReplacementConfig> = "configs";
    }

    /// An element of `configs` in [`ReplaceableResource`].
    #[non_exhaustive]
    pub struct ReplacementConfig {
        name: String = "name";
        value: Option<String> = secret "value";
    }

    /// The response of `ALTER_CONFIGS`.
    #[non_exhaustive]
    pub struct AlterConfigsResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        responses: Vec<AlteredResource> = "responses";
    }

    /// The request of `ELECT_LEADERS`.
    #[non_exhaustive]
    pub struct ElectLeadersRequest {
        election_type: i8 = "electionType", since 1;
        topic_partitions: Option<Vec<ElectionTopic>> = "topicPartitions";
        timeout_ms: i32 = "timeoutMs", default 60000;
    }

    /// An element of `topicPartitions` in [`ElectLeadersRequest`].
    #[non_exhaustive]
    pub struct ElectionTopic {
        topic: String = "topic";
        partitions: Vec<i32> = "partitions";
    }

    /// The response of `ELECT_LEADERS`.
    #[non_exhaustive]
    pub struct ElectLeadersResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        error_code: Errors = "errorCode", since 1;
        replica_election_results: Vec<ElectedTopic> = "replicaElectionResults";
    }

    /// An element of `replicaElectionResults` in [`ElectLeadersResponse`].
    #[non_exhaustive]
    pub struct ElectedTopic {
        topic: String = "topic";
        partition_result: Vec<ElectedPartition> = "partitionResult";
    }

    /// An element of `partitionResult` in [`ElectedTopic`].
    #[non_exhaustive]
    pub struct ElectedPartition {
        partition_id: i32 = "partitionId";
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
    }

    /// The request of `ALTER_PARTITION_REASSIGNMENTS`.
    #[non_exhaustive]
    pub struct AlterPartitionReassignmentsRequest {
        timeout_ms: i32 = "timeoutMs", default 60000;
        allow_replication_factor_change: bool = "allowReplicationFactorChange", since 1, default true;
        topics: Vec<ReassignableTopic> = "topics";
    }

    /// An element of `topics` in [`AlterPartitionReassignmentsRequest`].
    #[non_exhaustive]
    pub struct ReassignableTopic {
        name: String = "name";
        partitions: Vec<ReassignablePartition> = "partitions";
    }

    /// An element of `partitions` in [`ReassignableTopic`].
    #[non_exhaustive]
    pub struct ReassignablePartition {
        partition_index: i32 = "partitionIndex";
        replicas: Option<Vec<i32>> = "replicas";
    }

    /// The response of `ALTER_PARTITION_REASSIGNMENTS`.
    #[non_exhaustive]
    pub struct AlterPartitionReassignmentsResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        allow_replication_factor_change: bool = ignorable "allowReplicationFactorChange", since 1, default true;
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
        responses: Vec<ReassignedTopic> = "responses";
    }

    /// An element of `responses` in [`AlterPartitionReassignmentsResponse`].
    #[non_exhaustive]
    pub struct ReassignedTopic {
        name: String = "name";
        partitions: Vec<ReassignedPartition> = "partitions";
    }

    /// An element of `partitions` in [`ReassignedTopic`].
    #[non_exhaustive]
    pub struct ReassignedPartition {
        partition_index: i32 = "partitionIndex";
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
    }

    /// The request of `UPDATE_FEATURES`.
    #[non_exhaustive]
    pub struct UpdateFeaturesRequest {
        timeout_ms: i32 = "timeoutMs", default 60000;
        feature_updates: Vec<FeatureUpdateData> = "featureUpdates";
        validate_only: bool = "validateOnly", since 1;
    }

    /// An element of `featureUpdates` in [`UpdateFeaturesRequest`].
    #[non_exhaustive]
    pub struct FeatureUpdateData {
        feature: String = "feature";
        max_version_level: i16 = "maxVersionLevel";
        allow_downgrade: bool = "allowDowngrade", since 0 until 0;
        upgrade_type: i8 = "upgradeType", since 1, default 1;
    }

    /// The response of `UPDATE_FEATURES`.
    #[non_exhaustive]
    pub struct UpdateFeaturesResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
        results: Vec<UpdatedFeature> = ignorable "results", since 0 until 1;
    }

    /// An element of `results` in [`UpdateFeaturesResponse`].
    #[non_exhaustive]
    pub struct UpdatedFeature {
        feature: String = "feature";
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
    }

    /// The request of `UNREGISTER_CONTROLLER`.
    #[non_exhaustive]
    pub struct UnregisterControllerRequest {
        controller_id: i32 = "controllerId";
    }

    /// The response of `UNREGISTER_CONTROLLER`.
    #[non_exhaustive]
    pub struct UnregisterControllerResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
    }
}

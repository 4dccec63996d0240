//! The wire schemas of the partition, ACL, quota and credential RPCs (`4.4:clients/src/main/resources/common/message`).
//! `since` is the first API version that has the field. `secret` marks a credential.

use bytes::Bytes;
use records::Float64;
use records::wire::message;

use crate::message::Errors;

message! {
    /// The request of `CREATE_PARTITIONS`.
    #[non_exhaustive]
    pub struct CreatePartitionsRequest {
        topics: Vec<CreatePartitionsTopic> = "topics", since 0;
        timeout_ms: i32 = "timeoutMs", since 0;
        validate_only: bool = "validateOnly", since 0;
    }

    /// An element of `topics` in [`CreatePartitionsRequest`].
    #[non_exhaustive]
    pub struct CreatePartitionsTopic {
        name: String = "name", since 0;
        count: i32 = "count", since 0;
        assignments: Option<Vec<CreatePartitionsAssignment>> = "assignments", since 0;
    }

    /// An element of `assignments` in [`CreatePartitionsTopic`].
    #[non_exhaustive]
    pub struct CreatePartitionsAssignment {
        broker_ids: Vec<i32> = "brokerIds", since 0;
    }

    /// The response of `CREATE_PARTITIONS`.
    #[non_exhaustive]
    pub struct CreatePartitionsResponse {
        throttle_time_ms: i32 = "throttleTimeMs", since 0;
        results: Vec<CreatePartitionsResult> = "results", since 0;
    }

    /// An element of `results` in [`CreatePartitionsResponse`].
    #[non_exhaustive]
    pub struct CreatePartitionsResult {
        name: String = "name", since 0;
        error_code: Errors = "errorCode", since 0;
        error_message: Option<String> = "errorMessage", since 0;
    }

    /// The request of `CREATE_ACLS`.
    #[non_exhaustive]
    pub struct CreateAclsRequest {
        creations: Vec<AclCreation> = "creations", since 0;
    }

    /// An element of `creations` in [`CreateAclsRequest`].
    #[non_exhaustive]
    pub struct AclCreation {
        resource_type: i8 = "resourceType", since 0;
        resource_name: String = "resourceName", since 0;
        resource_pattern_type: i8 = "resourcePatternType", since 1, default 3;
        principal: String = "principal", since 0;
        host: String = "host", since 0;
        operation: i8 = "operation", since 0;
        permission_type: i8 = "permissionType", since 0;
    }

    /// The response of `CREATE_ACLS`.
    #[non_exhaustive]
    pub struct CreateAclsResponse {
        throttle_time_ms: i32 = "throttleTimeMs", since 0;
        results: Vec<AclCreationResult> = "results", since 0;
    }

    /// An element of `results` in [`CreateAclsResponse`].
    #[non_exhaustive]
    pub struct AclCreationResult {
        error_code: Errors = "errorCode", since 0;
        error_message: Option<String> = "errorMessage", since 0;
    }

    /// The request of `DELETE_ACLS`.
    #[non_exhaustive]
    pub struct DeleteAclsRequest {
        filters: Vec<DeleteAclsFilter> = "filters", since 0;
    }

    /// An element of `filters` in [`DeleteAclsRequest`].
    #[non_exhaustive]
    pub struct DeleteAclsFilter {
        resource_type_filter: i8 = "resourceTypeFilter", since 0;
        resource_name_filter: Option<String> = "resourceNameFilter", since 0;
        pattern_type_filter: i8 = "patternTypeFilter", since 1, default 3;
        principal_filter: Option<String> = "principalFilter", since 0;
        host_filter: Option<String> = "hostFilter", since 0;
        operation: i8 = "operation", since 0;
        permission_type: i8 = "permissionType", since 0;
    }

    /// The response of `DELETE_ACLS`.
    #[non_exhaustive]
    pub struct DeleteAclsResponse {
        throttle_time_ms: i32 = "throttleTimeMs", since 0;
        filter_results: Vec<DeleteAclsFilterResult> = "filterResults", since 0;
    }

    /// An element of `filterResults` in [`DeleteAclsResponse`].
    #[non_exhaustive]
    pub struct DeleteAclsFilterResult {
        error_code: Errors = "errorCode", since 0;
        error_message: Option<String> = "errorMessage", since 0;
        matching_acls: Vec<DeleteAclsMatchingAcl> = "matchingAcls", since 0;
    }

    /// An element of `matchingAcls` in [`DeleteAclsFilterResult`].
    #[non_exhaustive]
    pub struct DeleteAclsMatchingAcl {
        error_code: Errors = "errorCode", since 0;
        error_message: Option<String> = "errorMessage", since 0;
        resource_type: i8 = "resourceType", since 0;
        resource_name: String = "resourceName", since 0;
        pattern_type: i8 = "patternType", since 1, default 3;
        principal: String = "principal", since 0;
        host: String = "host", since 0;
        operation: i8 = "operation", since 0;
        permission_type: i8 = "permissionType", since 0;
    }

    /// The request of `ALTER_CLIENT_QUOTAS`.
    #[non_exhaustive]
    pub struct AlterClientQuotasRequest {
        entries: Vec<QuotaEntry> = "entries", since 0;
        validate_only: bool = "validateOnly", since 0;
    }

    /// An element of `entries` in [`AlterClientQuotasRequest`].
    #[non_exhaustive]
    pub struct QuotaEntry {
        entity: Vec<QuotaEntityPart> = "entity", since 0;
        ops: Vec<QuotaOp> = "ops", since 0;
    }

    /// An element of `entity` in [`QuotaEntry`].
    #[non_exhaustive]
    pub struct QuotaEntityPart {
        entity_type: String = "entityType", since 0;
        entity_name: Option<String> = "entityName", since 0;
    }

    /// An element of `ops` in [`QuotaEntry`].
    #[non_exhaustive]
    pub struct QuotaOp {
        key: String = "key", since 0;
        value: Float64 = "value", since 0;
        remove: bool = "remove", since 0;
    }

    /// The response of `ALTER_CLIENT_QUOTAS`.
    #[non_exhaustive]
    pub struct AlterClientQuotasResponse {
        throttle_time_ms: i32 = "throttleTimeMs", since 0;
        entries: Vec<QuotaEntryResult> = "entries", since 0;
    }

    /// An element of `entries` in [`AlterClientQuotasResponse`].
    #[non_exhaustive]
    pub struct QuotaEntryResult {
        error_code: Errors = "errorCode", since 0;
        error_message: Option<String> = "errorMessage", since 0;
        entity: Vec<QuotaEntityPart> = "entity", since 0;
    }

    /// The request of `ALTER_USER_SCRAM_CREDENTIALS`.
    #[non_exhaustive]
    pub struct AlterUserScramCredentialsRequest {
        deletions: Vec<ScramCredentialDeletion> = "deletions", since 0;
        upsertions: Vec<ScramCredentialUpsertion> = "upsertions", since 0;
    }

    /// An element of `deletions` in [`AlterUserScramCredentialsRequest`].
    #[non_exhaustive]
    pub struct ScramCredentialDeletion {
        name: String = "name", since 0;
        mechanism: i8 = "mechanism", since 0;
    }

    /// An element of `upsertions` in [`AlterUserScramCredentialsRequest`].
    #[non_exhaustive]
    pub struct ScramCredentialUpsertion {
        name: String = "name", since 0;
        mechanism: i8 = "mechanism", since 0;
        iterations: i32 = "iterations", since 0;
        salt: Bytes = secret "salt", since 0;
        salted_password: Bytes = secret "saltedPassword", since 0;
    }

    /// The response of `ALTER_USER_SCRAM_CREDENTIALS`.
    #[non_exhaustive]
    pub struct AlterUserScramCredentialsResponse {
        throttle_time_ms: i32 = "throttleTimeMs", since 0;
        results: Vec<ScramCredentialResult> = "results", since 0;
    }

    /// An element of `results` in [`AlterUserScramCredentialsResponse`].
    #[non_exhaustive]
    pub struct ScramCredentialResult {
        user: String = "user", since 0;
        error_code: Errors = "errorCode", since 0;
        error_message: Option<String> = "errorMessage", since 0;
    }
}

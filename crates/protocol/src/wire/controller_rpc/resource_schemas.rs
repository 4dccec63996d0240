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
        topics: Vec<CreatePartitionsTopic> = "topics";
        timeout_ms: i32 = "timeoutMs";
        validate_only: bool = "validateOnly";
    }

    /// An element of `topics` in [`CreatePartitionsRequest`].
    #[non_exhaustive]
    pub struct CreatePartitionsTopic {
        name: String = "name";
        count: i32 = "count";
        assignments: Option<Vec<CreatePartitionsAssignment>> = "assignments";
    }

    /// An element of `assignments` in [`CreatePartitionsTopic`].
    #[non_exhaustive]
    pub struct CreatePartitionsAssignment {
        broker_ids: Vec<i32> = "brokerIds";
    }

    /// The response of `CREATE_PARTITIONS`.
    #[non_exhaustive]
    pub struct CreatePartitionsResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        results: Vec<CreatePartitionsResult> = "results";
    }

    /// An element of `results` in [`CreatePartitionsResponse`].
    #[non_exhaustive]
    pub struct CreatePartitionsResult {
        name: String = "name";
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
    }

    /// The request of `CREATE_ACLS`.
    #[non_exhaustive]
    pub struct CreateAclsRequest {
        creations: Vec<AclCreation> = "creations";
    }

    /// An element of `creations` in [`CreateAclsRequest`].
    #[non_exhaustive]
    pub struct AclCreation {
        resource_type: i8 = "resourceType";
        resource_name: String = "resourceName";
        resource_pattern_type: i8 = "resourcePatternType", since 1, default 3;
        principal: String = "principal";
        host: String = "host";
        operation: i8 = "operation";
        permission_type: i8 = "permissionType";
    }

    /// The response of `CREATE_ACLS`.
    #[non_exhaustive]
    pub struct CreateAclsResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        results: Vec<AclCreationResult> = "results";
    }

    /// An element of `results` in [`CreateAclsResponse`].
    #[non_exhaustive]
    pub struct AclCreationResult {
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
    }

    /// The request of `DELETE_ACLS`.
    #[non_exhaustive]
    pub struct DeleteAclsRequest {
        filters: Vec<DeleteAclsFilter> = "filters";
    }

    /// An element of `filters` in [`DeleteAclsRequest`].
    #[non_exhaustive]
    pub struct DeleteAclsFilter {
        resource_type_filter: i8 = "resourceTypeFilter";
        resource_name_filter: Option<String> = "resourceNameFilter";
        pattern_type_filter: i8 = "patternTypeFilter", since 1, default 3;
        principal_filter: Option<String> = "principalFilter";
        host_filter: Option<String> = "hostFilter";
        operation: i8 = "operation";
        permission_type: i8 = "permissionType";
    }

    /// The response of `DELETE_ACLS`.
    #[non_exhaustive]
    pub struct DeleteAclsResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        filter_results: Vec<DeleteAclsFilterResult> = "filterResults";
    }

    /// An element of `filterResults` in [`DeleteAclsResponse`].
    #[non_exhaustive]
    pub struct DeleteAclsFilterResult {
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
        matching_acls: Vec<DeleteAclsMatchingAcl> = "matchingAcls";
    }

    /// An element of `matchingAcls` in [`DeleteAclsFilterResult`].
    #[non_exhaustive]
    pub struct DeleteAclsMatchingAcl {
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
        resource_type: i8 = "resourceType";
        resource_name: String = "resourceName";
        pattern_type: i8 = "patternType", since 1, default 3;
        principal: String = "principal";
        host: String = "host";
        operation: i8 = "operation";
        permission_type: i8 = "permissionType";
    }

    /// The request of `ALTER_CLIENT_QUOTAS`.
    #[non_exhaustive]
    pub struct AlterClientQuotasRequest {
        entries: Vec<QuotaEntry> = "entries";
        validate_only: bool = "validateOnly";
    }

    /// An element of `entries` in [`AlterClientQuotasRequest`].
    #[non_exhaustive]
    pub struct QuotaEntry {
        entity: Vec<QuotaEntityPart> = "entity";
        ops: Vec<QuotaOp> = "ops";
    }

    /// An element of `entity` in [`QuotaEntry`].
    #[non_exhaustive]
    pub struct QuotaEntityPart {
        entity_type: String = "entityType";
        entity_name: Option<String> = "entityName";
    }

    /// An element of `ops` in [`QuotaEntry`].
    #[non_exhaustive]
    pub struct QuotaOp {
        key: String = "key";
        value: Float64 = "value";
        remove: bool = "remove";
    }

    /// The response of `ALTER_CLIENT_QUOTAS`.
    #[non_exhaustive]
    pub struct AlterClientQuotasResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        entries: Vec<QuotaEntryResult> = "entries";
    }

    /// An element of `entries` in [`AlterClientQuotasResponse`].
    #[non_exhaustive]
    pub struct QuotaEntryResult {
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
        entity: Vec<QuotaEntityPart> = "entity";
    }

    /// The request of `ALTER_USER_SCRAM_CREDENTIALS`.
    #[non_exhaustive]
    pub struct AlterUserScramCredentialsRequest {
        deletions: Vec<ScramCredentialDeletion> = "deletions";
        upsertions: Vec<ScramCredentialUpsertion> = "upsertions";
    }

    /// An element of `deletions` in [`AlterUserScramCredentialsRequest`].
    #[non_exhaustive]
    pub struct ScramCredentialDeletion {
        name: String = "name";
        mechanism: i8 = "mechanism";
    }

    /// An element of `upsertions` in [`AlterUserScramCredentialsRequest`].
    #[non_exhaustive]
    pub struct ScramCredentialUpsertion {
        name: String = "name";
        mechanism: i8 = "mechanism";
        iterations: i32 = "iterations";
        salt: Bytes = secret "salt";
        salted_password: Bytes = secret "saltedPassword";
    }

    /// The response of `ALTER_USER_SCRAM_CREDENTIALS`.
    #[non_exhaustive]
    pub struct AlterUserScramCredentialsResponse {
        throttle_time_ms: i32 = "throttleTimeMs";
        results: Vec<ScramCredentialResult> = "results";
    }

    /// An element of `results` in [`AlterUserScramCredentialsResponse`].
    #[non_exhaustive]
    pub struct ScramCredentialResult {
        user: String = "user";
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
    }
}

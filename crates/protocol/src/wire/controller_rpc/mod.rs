//! The RPCs that the active controller serves, as wire structs that mirror Kafka's schemas.
//!
//! [`ControllerMessage::into_request`] and [`ControllerMessage::from_request`] convert between a wire struct and a
//! [`ControllerRequest`](crate::controller::ControllerRequest). Valid content that the simulator does not implement
//! causes an error and is never dropped silently.

mod admin_schemas;
mod broker_schemas;
mod from_wire;
mod resource_schemas;
mod resources_to_wire;
mod responses;
mod to_wire;

pub use admin_schemas::{
    AlterConfigsRequest, AlterConfigsResponse, AlterPartitionReassignmentsRequest,
    AlterPartitionReassignmentsResponse, AlterableConfig, AlterableResource, AlteredResource,
    CreatableAssignment, CreatableConfig, CreatableTopic, CreateTopicsRequest,
    CreateTopicsResponse, CreatedConfig, CreatedTopicData, DeletableTopic, DeleteTopicsRequest,
    DeleteTopicsResponse, DeletedTopic, ElectLeadersRequest, ElectLeadersResponse,
    ElectedPartition, ElectedTopic, ElectionTopic, FeatureUpdateData,
    IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, ReassignablePartition,
    ReassignableTopic, ReassignedPartition, ReassignedTopic, ReplaceableResource,
    ReplacementConfig, UnregisterControllerRequest, UnregisterControllerResponse,
    UpdateFeaturesRequest, UpdateFeaturesResponse, UpdatedFeature,
};
pub use broker_schemas::{
    AllocateProducerIdsRequest, AllocateProducerIdsResponse, AlterPartitionRequest,
    AlterPartitionResponse, AssignReplicasToDirsRequest, AssignReplicasToDirsResponse,
    BrokerHeartbeatRequest, BrokerHeartbeatResponse, BrokerRegistrationRequest,
    BrokerRegistrationResponse, DirectoryData, DirectoryPartition, DirectoryPartitionResult,
    DirectoryResult, DirectoryTopic, DirectoryTopicResult, IsrMember, IsrPartition,
    IsrPartitionResult, IsrTopic, IsrTopicResult, UnregisterBrokerRequest,
    UnregisterBrokerResponse,
};
pub use from_wire::Unmodelled;
pub use resource_schemas::{
    AclCreation, AclCreationResult, AlterClientQuotasRequest, AlterClientQuotasResponse,
    AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse, CreateAclsRequest,
    CreateAclsResponse, CreatePartitionsAssignment, CreatePartitionsRequest,
    CreatePartitionsResponse, CreatePartitionsResult, CreatePartitionsTopic, DeleteAclsFilter,
    DeleteAclsFilterResult, DeleteAclsMatchingAcl, DeleteAclsRequest, DeleteAclsResponse,
    QuotaEntityPart, QuotaEntry, QuotaEntryResult, QuotaOp, ScramCredentialDeletion,
    ScramCredentialResult, ScramCredentialUpsertion,
};

use records::wire::Wire as _;

use crate::message::{ContentError, Rpc, impl_identity_rpc};

macro_rules! controller_apis {
    ($($api:ident = $code:literal, flexible since $flexible:literal: $request:ident, $response:ident;)*) => {
        /// An RPC of the controller.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum ControllerApi { $($api = $code,)* }

        /// A request or response of a [`ControllerApi`].
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum ControllerMessage { $($request($request), $response($response),)* }

        impl ControllerApi {
            /// All controller APIs, ordered by API key.
            pub const ALL: &[ControllerApi] = &[$(ControllerApi::$api,)*];

            /// The names of the API, its request and its response.
            pub(crate) fn names(self) -> [&'static str; 3] {
                match self { $(Self::$api => [stringify!($api), stringify!($request), stringify!($response)],)* }
            }

            pub(crate) fn first_flexible_version(self) -> i16 {
                match self { $(Self::$api => $flexible,)* }
            }
        }

        impl ControllerMessage {
            /// The throttle time of a response; 0 for a request.
            pub(crate) fn throttle_time_ms(&self) -> i32 {
                match self {
                    $(Self::$response(body) => body.throttle_time_ms,)*
                    _ => 0,
                }
            }

            /// Resets the ignorable fields that `version` lacks. Fails if it lacks a non-ignorable field that is set.
            fn reduce(&mut self, version: i16) -> Result<(), records::EncodeError> {
                match self { $(Self::$request(body) => body.reduce(version), Self::$response(body) => body.reduce(version),)* }
            }
        }

        impl_identity_rpc!($($request, $response),*);
    };
}

/// Invokes the macro `$callback` with the table of all controller RPCs: name, API key, first flexible version, request and response.
macro_rules! with_controller_apis {
    ($callback:ident) => {
        $callback! {
            CreateTopics = 19, flexible since 5: CreateTopicsRequest, CreateTopicsResponse;
            DeleteTopics = 20, flexible since 4: DeleteTopicsRequest, DeleteTopicsResponse;
            CreateAcls = 30, flexible since 2: CreateAclsRequest, CreateAclsResponse;
            DeleteAcls = 31, flexible since 2: DeleteAclsRequest, DeleteAclsResponse;
            AlterConfigs = 33, flexible since 2: AlterConfigsRequest, AlterConfigsResponse;
            CreatePartitions = 37, flexible since 2: CreatePartitionsRequest, CreatePartitionsResponse;
            ElectLeaders = 43, flexible since 2: ElectLeadersRequest, ElectLeadersResponse;
            IncrementalAlterConfigs = 44, flexible since 1: IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse;
            AlterPartitionReassignments = 45, flexible since 0: AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse;
            AlterClientQuotas = 49, flexible since 1: AlterClientQuotasRequest, AlterClientQuotasResponse;
            AlterUserScramCredentials = 51, flexible since 0: AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse;
            AlterPartition = 56, flexible since 0: AlterPartitionRequest, AlterPartitionResponse;
            UpdateFeatures = 57, flexible since 0: UpdateFeaturesRequest, UpdateFeaturesResponse;
            BrokerRegistration = 62, flexible since 0: BrokerRegistrationRequest, BrokerRegistrationResponse;
            BrokerHeartbeat = 63, flexible since 0: BrokerHeartbeatRequest, BrokerHeartbeatResponse;
            UnregisterBroker = 64, flexible since 0: UnregisterBrokerRequest, UnregisterBrokerResponse;
            AllocateProducerIds = 67, flexible since 0: AllocateProducerIdsRequest, AllocateProducerIdsResponse;
            AssignReplicasToDirs = 73, flexible since 0: AssignReplicasToDirsRequest, AssignReplicasToDirsResponse;
            UnregisterController = 94, flexible since 0: UnregisterControllerRequest, UnregisterControllerResponse;
        }
    };
}
pub(crate) use with_controller_apis;

with_controller_apis!(controller_apis);

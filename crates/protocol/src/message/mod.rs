//! The typed messages that Raft replicas exchange. Each message concerns only the metadata partition.
//!
//! Batches and snapshot chunks are not copied. The types have the fields of the newest API version.
//! [`Request::at_version`] removes the fields that an older version does not have. A response is always built for the
//! version of its request.
//!
//! Each message is described here once, field by field, with Kafka's names and versions. `rpc!` describes a message
//! with the same fields as Kafka's schema. If Raft's type differs from the schema, `message!` describes the wire struct,
//! and hand-written code converts between the two. [`crate::wire`] encodes messages with these descriptions.

mod api_key;
mod api_versions;
mod delivery;
mod describe_quorum;
pub(crate) mod errors;
mod fetch;
mod fetch_data;
mod fetch_snapshot;
mod macros;
mod node;
mod quorum_epoch;
mod registration;
mod request;
mod response;
mod rpc;
mod vote;
mod voters;

pub use api_key::{ApiKey, UnsupportedVersion};
pub(crate) use api_versions::ApiVersionsRequest;
pub use api_versions::{
    ApiVersionData, ApiVersionsResponse, ApiVersionsResponseData, FinalizedFeatureForm,
    SupportedFeatureData,
};
pub use delivery::{Inbound, InboundRequest, Outbound};
pub(crate) use describe_quorum::DescribeQuorumRequest;
pub use describe_quorum::{
    DescribeQuorumPartitionResponse, DescribeQuorumResponse, ReplicaStateInfo, VoterListeners,
};
pub use errors::Errors;
pub use fetch::{DivergingEpoch, FetchPartitionResponse, FetchRequest, FetchResponse};
pub use fetch_snapshot::{
    FetchSnapshotPartitionResponse, FetchSnapshotRequest, FetchSnapshotResponse,
};
pub use node::{Node, NodeEndpoint};
pub use quorum_epoch::{
    BeginQuorumEpochRequest, EndQuorumEpochRequest, QuorumEpochPartitionResponse,
    QuorumEpochResponse,
};
pub(crate) use registration::impl_identity_rpc;
pub use registration::{
    ControllerRegistrationRequest, ControllerRegistrationResponse, RegisteredFeature,
    RegisteredListener,
};
pub use request::Request;
pub use response::Response;
pub(crate) use rpc::{ContentError, Rpc};
pub use vote::{VotePartitionResponse, VoteRequest, VoteResponse};
pub use voters::{
    AddRaftVoterRequest, RemoveRaftVoterRequest, UpdateRaftVoterRequest, UpdateRaftVoterResponse,
    VoterChangeResponse,
};

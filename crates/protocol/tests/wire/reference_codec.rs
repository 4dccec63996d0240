//! The kafka-protocol crate, which was generated from Kafka's message definitions, as a reference for the encoding.

use bytes::Bytes;
use kafka_protocol::messages as reference;
use kafka_protocol::protocol::{Decodable, Encodable};
use protocol::message::ApiKey;
use protocol::wire::{Api, Kind};

fn reencode<T: Decodable + Encodable>(mut bytes: Bytes, version: i16) -> Result<Bytes, String> {
    let decoded = T::decode(&mut bytes, version).map_err(|error| error.to_string())?;
    if !bytes.is_empty() {
        return Err(format!("{} bytes are left", bytes.len()));
    }
    let mut out = Vec::new();
    let encoded = decoded.encode(&mut out, version);
    encoded.map_err(|error| error.to_string())?;
    Ok(out.into())
}

pub(crate) type Reencode = fn(Bytes, i16) -> Result<Bytes, String>;

/// The function that re-encodes a message of `kind` with kafka-protocol; `None` for `UnregisterController` (4.4), which that crate lacks.
pub(crate) fn reference_codec(kind: Kind) -> Option<Reencode> {
    macro_rules! codecs {
        ($($message:ident,)*) => {
            match kind.name() {
                $(stringify!($message) => Some(reencode::<reference::$message>),)*
                "UnregisterControllerRequest" | "UnregisterControllerResponse" => None,
                other => panic!("no reference codec for {other}"),
            }
        };
    }
    codecs! {
        FetchRequest, FetchResponse,
        ApiVersionsRequest, ApiVersionsResponse,
        VoteRequest, VoteResponse,
        BeginQuorumEpochRequest, BeginQuorumEpochResponse,
        EndQuorumEpochRequest, EndQuorumEpochResponse,
        DescribeQuorumRequest, DescribeQuorumResponse,
        FetchSnapshotRequest, FetchSnapshotResponse,
        AddRaftVoterRequest, AddRaftVoterResponse,
        RemoveRaftVoterRequest, RemoveRaftVoterResponse,
        UpdateRaftVoterRequest, UpdateRaftVoterResponse,
        ControllerRegistrationRequest, ControllerRegistrationResponse,
        CreateTopicsRequest, CreateTopicsResponse,
        DeleteTopicsRequest, DeleteTopicsResponse,
        CreateAclsRequest, CreateAclsResponse,
        DeleteAclsRequest, DeleteAclsResponse,
        CreatePartitionsRequest, CreatePartitionsResponse,
        AlterClientQuotasRequest, AlterClientQuotasResponse,
        AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse,
        ElectLeadersRequest, ElectLeadersResponse,
        AlterConfigsRequest, AlterConfigsResponse,
        IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse,
        AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse,
        AlterPartitionRequest, AlterPartitionResponse,
        UpdateFeaturesRequest, UpdateFeaturesResponse,
        BrokerRegistrationRequest, BrokerRegistrationResponse,
        BrokerHeartbeatRequest, BrokerHeartbeatResponse,
        UnregisterBrokerRequest, UnregisterBrokerResponse,
        AllocateProducerIdsRequest, AllocateProducerIdsResponse,
        AssignReplicasToDirsRequest, AssignReplicasToDirsResponse,
    }
}

/// kafka-protocol has no versions before Fetch 4, and ends at `AddRaftVoter` 0 and `ApiVersions` 4. The module `recorded`
/// compares the missing versions with Kafka's own bytes.
pub(crate) fn is_supported_by_reference(api: Api, version: i16) -> bool {
    match api {
        Api::Raft(ApiKey::Fetch) => version >= 4,
        Api::Raft(ApiKey::AddRaftVoter) => version == 0,
        Api::Raft(ApiKey::ApiVersions) => version <= 4,
        _ => true,
    }
}

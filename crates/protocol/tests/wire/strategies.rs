//! Proptest strategies for each kind of message.

use std::fmt::Debug;
use std::sync::Arc;

use bytes::Bytes;
use proptest::collection::vec;
use proptest::num::{i16, i32, i64, u8, u16, u32};
use proptest::option;
use proptest::prelude::*;
use proptest::test_runner::{TestCaseResult, TestRunner};
use protocol::message::*;
use protocol::wire::{Api, Kind, Message, Side};
use protocol::{Address, Endpoints, ListenerName, SupportedVersionRange};
use raft_log::batch::{Batch, BatchBuilder};
use records::wire::TaggedFields;
use records::{NodeId, OffsetAndEpoch, ReplicaKey, Uuid};

use crate::versions::supported;

/// Builds the strategy for a struct from a strategy for each field.
macro_rules! strategy {
    ($name:ident { $($field:ident: $strategy:expr,)+ }) => {
        ($($strategy,)+).prop_map(|($($field,)+)| $name { $($field,)+ })
    };
}

/// Builds the strategy for a response that consists of an error code, a partition and a node endpoint.
macro_rules! partition_response {
    ($name:ident, $partition:expr) => {
        strategy!($name {
            error_code: error(),
            partition: option::of($partition),
            node_endpoint: node_endpoint(),
        })
    };
}

fn uuid() -> impl Strategy<Value = Uuid> {
    prop_oneof![
        Just(Uuid::ZERO),
        any::<[u8; 16]>().prop_map(Uuid::from_bytes)
    ]
}

fn cluster_id() -> impl Strategy<Value = Option<Arc<str>>> {
    option::of("[A-Za-z0-9_-]{0,22}".prop_map(|id| id.as_str().into()))
}

fn error() -> impl Strategy<Value = Errors> {
    i16::ANY.prop_map(Errors)
}

fn error_message() -> impl Strategy<Value = Option<String>> {
    option::of(".{0,40}")
}

fn address() -> impl Strategy<Value = Address> {
    ("[a-z0-9.-]{1,30}", u16::ANY).prop_map(|(host, port)| Address::new(&host, port))
}

fn node_endpoint() -> impl Strategy<Value = Option<NodeEndpoint>> {
    option::of(strategy!(NodeEndpoint {
        node_id: i32::ANY,
        address: address(),
    }))
}

fn endpoints() -> impl Strategy<Value = Endpoints> {
    let name = "[A-Z_]{0,12}".prop_map(|name| ListenerName::normalised(&name));
    vec((name, address()), 0..4).prop_map(Endpoints::new)
}

fn replica_key() -> impl Strategy<Value = ReplicaKey> {
    (i32::ANY, uuid()).prop_map(|(id, directory)| ReplicaKey::new(NodeId(id), directory))
}

/// Generates snapshot ids other than (-1, -1), which means "no snapshot" on the wire.
fn snapshot_id() -> impl Strategy<Value = OffsetAndEpoch> {
    (0..i64::MAX, -1..i32::MAX).prop_map(|(offset, epoch)| OffsetAndEpoch { offset, epoch })
}

fn batches() -> impl Strategy<Value = Vec<Batch>> {
    let batch = (u32::ANY, u16::ANY, vec(vec(u8::ANY, 0..20), 1..4));
    let batch = batch.prop_map(|(offset, epoch, values)| {
        let mut builder = BatchBuilder::data(offset.into(), epoch.into(), 1_700_000_000_000);
        for value in values {
            builder.append_value(&value);
        }
        builder.finish()
    });
    vec(batch, 0..4)
}

fn vote_request() -> impl Strategy<Value = VoteRequest> {
    strategy!(VoteRequest {
        cluster_id: cluster_id(),
        voter_id: i32::ANY,
        replica_epoch: i32::ANY,
        replica_id: i32::ANY,
        replica_directory_id: uuid(),
        voter_directory_id: uuid(),
        last_offset_epoch: i32::ANY,
        last_offset: i64::ANY,
        pre_vote: any::<bool>(),
    })
}

fn vote_response() -> impl Strategy<Value = VoteResponse> {
    let partition = strategy!(VotePartitionResponse {
        error_code: error(),
        leader_id: i32::ANY,
        leader_epoch: i32::ANY,
        vote_granted: any::<bool>(),
    });
    partition_response!(VoteResponse, partition)
}

fn begin_request() -> impl Strategy<Value = BeginQuorumEpochRequest> {
    strategy!(BeginQuorumEpochRequest {
        cluster_id: cluster_id(),
        voter_id: i32::ANY,
        voter_directory_id: uuid(),
        leader_id: i32::ANY,
        leader_epoch: i32::ANY,
        leader_endpoints: endpoints(),
    })
}

fn end_request() -> impl Strategy<Value = EndQuorumEpochRequest> {
    strategy!(EndQuorumEpochRequest {
        cluster_id: cluster_id(),
        leader_id: i32::ANY,
        leader_epoch: i32::ANY,
        preferred_candidates: vec(replica_key(), 0..4),
        leader_endpoints: endpoints(),
    })
}

fn epoch_response() -> impl Strategy<Value = QuorumEpochResponse> {
    let partition = strategy!(QuorumEpochPartitionResponse {
        error_code: error(),
        leader_id: i32::ANY,
        leader_epoch: i32::ANY,
    });
    partition_response!(QuorumEpochResponse, partition)
}

fn fetch_request() -> impl Strategy<Value = FetchRequest> {
    strategy!(FetchRequest {
        cluster_id: cluster_id(),
        replica_id: i32::ANY,
        replica_directory_id: uuid(),
        max_wait_ms: i32::ANY,
        max_bytes: i32::ANY,
        current_leader_epoch: i32::ANY,
        fetch_offset: i64::ANY,
        last_fetched_epoch: i32::ANY,
        high_watermark: i64::ANY,
    })
}

fn fetch_response() -> impl Strategy<Value = FetchResponse> {
    let diverging = strategy!(DivergingEpoch {
        epoch: -1..i32::MAX,
        end_offset: 0..i64::MAX,
    });
    let partition = strategy!(FetchPartitionResponse {
        error_code: error(),
        leader_id: i32::ANY,
        leader_epoch: i32::ANY,
        high_watermark: i64::ANY,
        log_start_offset: i64::ANY,
        diverging_epoch: option::of(diverging),
        snapshot_id: option::of(snapshot_id()),
        records: batches(),
        cut: Just(Bytes::new()), // no trailing partial batch
    });
    partition_response!(FetchResponse, partition)
}

fn fetch_snapshot_request() -> impl Strategy<Value = FetchSnapshotRequest> {
    strategy!(FetchSnapshotRequest {
        cluster_id: cluster_id(),
        replica_id: i32::ANY,
        replica_directory_id: uuid(),
        max_bytes: i32::ANY,
        current_leader_epoch: i32::ANY,
        snapshot_id: snapshot_id(),
        position: i64::ANY,
    })
}

fn fetch_snapshot_response() -> impl Strategy<Value = FetchSnapshotResponse> {
    let partition = strategy!(FetchSnapshotPartitionResponse {
        error_code: error(),
        leader_id: i32::ANY,
        leader_epoch: i32::ANY,
        snapshot_id: snapshot_id(),
        size: i64::ANY,
        position: i64::ANY,
        unaligned_records: vec(u8::ANY, 0..100).prop_map(Bytes::from),
    });
    partition_response!(FetchSnapshotResponse, partition)
}

fn replica_states() -> impl Strategy<Value = Vec<ReplicaStateInfo>> {
    let state = strategy!(ReplicaStateInfo {
        replica: replica_key(),
        log_end_offset: i64::ANY,
        last_fetch_timestamp: i64::ANY,
        last_caught_up_timestamp: i64::ANY,
    });
    vec(state, 0..4)
}

fn describe_response() -> impl Strategy<Value = DescribeQuorumResponse> {
    let partition = strategy!(DescribeQuorumPartitionResponse {
        error_code: error(),
        leader_id: i32::ANY,
        leader_epoch: i32::ANY,
        high_watermark: i64::ANY,
        current_voters: replica_states(),
        observers: replica_states(),
    });
    let node = strategy!(VoterListeners {
        node_id: i32::ANY.prop_map(NodeId),
        listeners: endpoints(),
    });
    strategy!(DescribeQuorumResponse {
        error_code: error(),
        partition: option::of(partition),
        nodes: vec(node, 0..3),
    })
}

fn range() -> impl Strategy<Value = SupportedVersionRange> {
    strategy!(SupportedVersionRange {
        min: i16::ANY,
        max: i16::ANY,
    })
}

fn api_versions_response() -> impl Strategy<Value = ApiVersionsResponse> {
    strategy!(ApiVersionsResponse {
        error_code: error(),
        kraft_version: option::of(range()),
    })
}

fn add_request() -> impl Strategy<Value = AddRaftVoterRequest> {
    strategy!(AddRaftVoterRequest {
        cluster_id: cluster_id(),
        timeout_ms: i32::ANY,
        voter_id: i32::ANY,
        voter_directory_id: uuid(),
        listeners: endpoints(),
        ack_when_committed: any::<bool>(),
    })
}

fn remove_request() -> impl Strategy<Value = RemoveRaftVoterRequest> {
    strategy!(RemoveRaftVoterRequest {
        cluster_id: cluster_id(),
        voter_id: i32::ANY,
        voter_directory_id: uuid(),
    })
}

fn update_request() -> impl Strategy<Value = UpdateRaftVoterRequest> {
    strategy!(UpdateRaftVoterRequest {
        cluster_id: cluster_id(),
        current_leader_epoch: i32::ANY,
        voter_id: i32::ANY,
        voter_directory_id: uuid(),
        listeners: endpoints(),
        kraft_version_feature: range(),
    })
}

fn voter_response() -> impl Strategy<Value = VoterChangeResponse> {
    strategy!(VoterChangeResponse {
        error_code: error(),
        error_message: error_message(),
    })
}

fn update_response() -> impl Strategy<Value = UpdateRaftVoterResponse> {
    strategy!(UpdateRaftVoterResponse {
        error_code: error(),
        leader_id: i32::ANY,
        leader_epoch: i32::ANY,
        leader_address: option::of(address()),
    })
}

fn registration() -> impl Strategy<Value = ControllerRegistrationRequest> {
    let listener = strategy!(RegisteredListener {
        name: ".{0,12}",
        host: "[a-z.]{0,20}",
        port: u16::ANY,
        security_protocol: i16::ANY,
        unknown_tagged_fields: Just(TaggedFields::new()),
    });
    let feature = strategy!(RegisteredFeature {
        name: "[a-z.]{0,20}",
        min_supported_version: i16::ANY,
        max_supported_version: i16::ANY,
        unknown_tagged_fields: Just(TaggedFields::new()),
    });
    strategy!(ControllerRegistrationRequest {
        controller_id: i32::ANY,
        incarnation_id: uuid(),
        zk_migration_ready: any::<bool>(),
        listeners: vec(listener, 0..4),
        features: vec(feature, 0..6),
        unknown_tagged_fields: Just(TaggedFields::new()),
    })
}

fn registration_response() -> impl Strategy<Value = ControllerRegistrationResponse> {
    (error(), error_message()).prop_map(|(error_code, error_message)| {
        ControllerRegistrationResponse {
            error_code,
            error_message,
            ..ControllerRegistrationResponse::default()
        }
    })
}

/// The values of `content`, wrapped in a variant of an enum.
fn variant<S: Strategy + 'static, T: Debug + 'static>(
    wrap: fn(S::Value) -> T,
    content: S,
) -> BoxedStrategy<T> {
    content.prop_map(wrap).boxed()
}

fn raft_request(api: ApiKey) -> BoxedStrategy<Request> {
    match api {
        ApiKey::Fetch => variant(Request::Fetch, fetch_request()),
        ApiKey::ApiVersions => Just(Request::ApiVersions).boxed(),
        ApiKey::Vote => variant(Request::Vote, vote_request()),
        ApiKey::BeginQuorumEpoch => variant(Request::BeginQuorumEpoch, begin_request()),
        ApiKey::EndQuorumEpoch => variant(Request::EndQuorumEpoch, end_request()),
        ApiKey::DescribeQuorum => Just(Request::DescribeQuorum).boxed(),
        ApiKey::FetchSnapshot => variant(Request::FetchSnapshot, fetch_snapshot_request()),
        ApiKey::AddRaftVoter => variant(Request::AddRaftVoter, add_request()),
        ApiKey::RemoveRaftVoter => variant(Request::RemoveRaftVoter, remove_request()),
        ApiKey::UpdateRaftVoter => variant(Request::UpdateRaftVoter, update_request()),
    }
}

fn raft_response(api: ApiKey) -> BoxedStrategy<Response> {
    match api {
        ApiKey::Fetch => variant(Response::Fetch, fetch_response()),
        ApiKey::ApiVersions => variant(Response::ApiVersions, api_versions_response()),
        ApiKey::Vote => variant(Response::Vote, vote_response()),
        ApiKey::BeginQuorumEpoch => variant(Response::BeginQuorumEpoch, epoch_response()),
        ApiKey::EndQuorumEpoch => variant(Response::EndQuorumEpoch, epoch_response()),
        ApiKey::DescribeQuorum => variant(Response::DescribeQuorum, describe_response()),
        ApiKey::FetchSnapshot => variant(Response::FetchSnapshot, fetch_snapshot_response()),
        ApiKey::AddRaftVoter => variant(Response::AddRaftVoter, voter_response()),
        ApiKey::RemoveRaftVoter => variant(Response::RemoveRaftVoter, voter_response()),
        ApiKey::UpdateRaftVoter => variant(Response::UpdateRaftVoter, update_response()),
    }
}

pub(crate) fn message(kind: Kind) -> BoxedStrategy<Message> {
    match (kind.api, kind.side) {
        (Api::Raft(api), Side::Request) => variant(Message::Request, raft_request(api)),
        (Api::Raft(api), Side::Response) => variant(Message::Response, raft_response(api)),
        (Api::Controller(_), _) => unreachable!("the module `controller` tests these"),
        (Api::ControllerRegistration, Side::Request) => {
            variant(Message::ControllerRegistrationRequest, registration())
        }
        (Api::ControllerRegistration, Side::Response) => variant(
            Message::ControllerRegistrationResponse,
            registration_response(),
        ),
    }
}

/// Runs `test` on `cases` random messages. `version` only labels a failure.
pub(crate) fn check(
    kind: Kind,
    version: i16,
    cases: u32,
    test: impl Fn(Message) -> TestCaseResult,
) {
    let result = TestRunner::new(ProptestConfig::with_cases(cases)).run(&message(kind), test);
    result.unwrap_or_else(|error| panic!("{kind} {version}: {error}"));
}

/// Each of [`kinds`] in each version that a release supports.
pub(crate) fn kinds_and_versions() -> impl Iterator<Item = (Kind, i16)> {
    let in_all_versions = |kind: Kind| supported(kind.api).map(move |version| (kind, version));
    kinds().flat_map(in_all_versions)
}

/// The request and response kinds of the Raft and controller registration APIs.
pub(crate) fn kinds() -> impl Iterator<Item = Kind> {
    Api::all()
        .filter(|api| !matches!(api, Api::Controller(_)))
        .flat_map(|api| [api.request(), api.response()])
}

//! The expected field values of messages that Kafka wrote. They are transcribed from `samples.jsonl`, so that a
//! mistake is found even if the encoder and the decoder share it.

use bytes::Bytes;
use protocol::message::*;
use protocol::wire::Message;
use protocol::{Address, Endpoints, ListenerName, SupportedVersionRange};
use records::{NodeId, OffsetAndEpoch, ReplicaKey, Uuid};

use crate::recorded::newest_message;

const CLUSTER_ID: &str = "a3JhZnRzaW0tb3JhY2xlMQ";

fn directory_id(n: u8) -> Uuid {
    let mut bytes = [0x10 + n; 16];
    bytes[15] = n;
    Uuid::from_bytes(bytes)
}

fn listeners() -> Endpoints {
    Endpoints::new([
        (
            ListenerName::normalised("CONTROLLER"),
            Address::new("controller-1.example", 9093),
        ),
        (
            ListenerName::normalised("CONTROLLER_SSL"),
            Address::new("10.0.0.1", 65535),
        ),
    ])
}

fn node_3() -> NodeEndpoint {
    NodeEndpoint {
        node_id: 3,
        address: Address::new("controller-3.example", 9093),
    }
}

#[track_caller]
fn assert_request(name: &str, expected: Request) {
    let expected = Message::Request(expected);
    assert_eq!(newest_message(expected.kind().name(), name), expected);
}

#[track_caller]
fn assert_response(name: &str, expected: Response) {
    let expected = Message::Response(expected);
    assert_eq!(newest_message(expected.kind().name(), name), expected);
}

#[test]
fn decodes_vote_samples() {
    let mut vote = VoteRequest {
        cluster_id: Some(CLUSTER_ID.into()),
        voter_id: 2,
        replica_epoch: 5,
        replica_id: 1,
        replica_directory_id: directory_id(1),
        voter_directory_id: directory_id(2),
        last_offset_epoch: 4,
        last_offset: 1_234_567_890_123,
        pre_vote: false,
    };
    assert_request("candidate", Request::Vote(vote.clone()));
    vote.pre_vote = true;
    vote.last_offset = 0;
    vote.last_offset_epoch = 0;
    assert_request("prospective", Request::Vote(vote));
    let partition = VotePartitionResponse {
        error_code: Errors::FENCED_LEADER_EPOCH,
        leader_id: 3,
        leader_epoch: 5,
        vote_granted: false,
    };
    let rejected = VoteResponse {
        error_code: Errors::NONE,
        partition: Some(partition),
        node_endpoint: Some(node_3()),
    };
    assert_response("rejected, leader known", Response::Vote(rejected));
    let failed = VoteResponse::failed(Errors::INCONSISTENT_CLUSTER_ID);
    assert_response("top level error", Response::Vote(failed));
}

#[test]
fn decodes_quorum_epoch_samples() {
    let begin = BeginQuorumEpochRequest {
        cluster_id: Some(CLUSTER_ID.into()),
        voter_id: 2,
        voter_directory_id: directory_id(2),
        leader_id: 1,
        leader_epoch: 5,
        leader_endpoints: listeners(),
    };
    assert_request("leader", Request::BeginQuorumEpoch(begin));
    let end = EndQuorumEpochRequest {
        cluster_id: Some(CLUSTER_ID.into()),
        leader_id: 1,
        leader_epoch: 5,
        preferred_candidates: vec![
            ReplicaKey::new(NodeId(2), directory_id(2)),
            ReplicaKey::of_node(NodeId(3)),
        ],
        leader_endpoints: listeners(),
    };
    assert_request("resigned leader", Request::EndQuorumEpoch(end));
    let partition = QuorumEpochPartitionResponse {
        error_code: Errors::FENCED_LEADER_EPOCH,
        leader_id: 3,
        leader_epoch: 6,
    };
    let fenced = QuorumEpochResponse {
        error_code: Errors::NONE,
        partition: Some(partition),
        node_endpoint: Some(node_3()),
    };
    let name = "fenced, leader known";
    assert_response(name, Response::BeginQuorumEpoch(fenced.clone()));
    assert_response(name, Response::EndQuorumEpoch(fenced));
}

#[test]
fn decodes_fetch_samples() {
    let fetch = FetchRequest {
        cluster_id: Some(CLUSTER_ID.into()),
        replica_id: 1,
        replica_directory_id: directory_id(1),
        max_wait_ms: 500,
        max_bytes: 8_388_608,
        current_leader_epoch: 5,
        fetch_offset: 42,
        last_fetched_epoch: 4,
        high_watermark: 40,
    };
    assert_request("follower", Request::Fetch(fetch));
    let Message::Response(Response::Fetch(two_batches)) =
        newest_message("FetchResponse", "two batches, leader known")
    else {
        panic!("a fetch response");
    };
    let records = two_batches.partition.as_ref().unwrap().records.clone();
    let offsets: Vec<_> = records
        .iter()
        .map(|b| (b.base_offset(), b.last_offset()))
        .collect();
    assert_eq!(offsets.len(), 2);
    assert_eq!(offsets[0].0, 0);
    assert_eq!(offsets[1].0, offsets[0].1 + 1);
    let mut partition = FetchPartitionResponse {
        error_code: Errors::NONE,
        high_watermark: 40,
        log_start_offset: 0,
        diverging_epoch: None,
        leader_id: 3,
        leader_epoch: 5,
        snapshot_id: None,
        records,
        cut: Bytes::new(), // no trailing partial batch
    };
    let response = |partition: &FetchPartitionResponse| {
        Response::Fetch(FetchResponse {
            error_code: Errors::NONE,
            partition: Some(partition.clone()),
            node_endpoint: Some(node_3()),
        })
    };
    assert_response("two batches, leader known", response(&partition));
    partition.records.clear();
    partition.snapshot_id = Some(OffsetAndEpoch::new(1000, 4));
    assert_response("snapshot first", response(&partition));
    partition.snapshot_id = None;
    partition.diverging_epoch = Some(DivergingEpoch {
        epoch: 4,
        end_offset: 30,
    });
    assert_response("diverging", response(&partition));
}

#[test]
fn decodes_fetch_snapshot_samples() {
    let snapshot_id = OffsetAndEpoch::new(1000, 4);
    let fetch = FetchSnapshotRequest {
        cluster_id: Some(CLUSTER_ID.into()),
        replica_id: 1,
        replica_directory_id: directory_id(1),
        max_bytes: 1_048_576,
        current_leader_epoch: 5,
        snapshot_id,
        position: 4096,
    };
    assert_request("follower", Request::FetchSnapshot(fetch));
    let partition = FetchSnapshotPartitionResponse {
        error_code: Errors::NONE,
        snapshot_id,
        leader_id: 3,
        leader_epoch: 5,
        size: 10_000,
        position: 4096,
        unaligned_records: (0..200u8).collect(),
    };
    let response = FetchSnapshotResponse {
        error_code: Errors::NONE,
        partition: Some(partition),
        node_endpoint: None,
    };
    assert_response("a piece", Response::FetchSnapshot(response));
}

#[test]
fn decodes_describe_quorum_samples() {
    assert_request("the only partition", Request::DescribeQuorum);
    let state = |replica: ReplicaKey| ReplicaStateInfo {
        replica,
        log_end_offset: 100 + i64::from(replica.id.0),
        last_fetch_timestamp: 1_700_000_000_000 + i64::from(replica.id.0),
        last_caught_up_timestamp: -1,
    };
    let partition = DescribeQuorumPartitionResponse {
        error_code: Errors::NONE,
        leader_id: 1,
        leader_epoch: 5,
        high_watermark: 100,
        current_voters: vec![
            state(ReplicaKey::new(NodeId(1), directory_id(1))),
            state(ReplicaKey::of_node(NodeId(2))),
        ],
        observers: vec![state(ReplicaKey::new(NodeId(4), directory_id(3)))],
    };
    let voter = |id, listeners| VoterListeners {
        node_id: NodeId(id),
        listeners,
    };
    let response = DescribeQuorumResponse {
        error_code: Errors::NONE,
        partition: Some(partition),
        nodes: vec![voter(1, listeners()), voter(2, Endpoints::empty())],
    };
    assert_response("leader", Response::DescribeQuorum(response));
}

#[test]
fn decodes_voter_change_samples() {
    let add = AddRaftVoterRequest {
        cluster_id: Some(CLUSTER_ID.into()),
        timeout_ms: 30_000,
        voter_id: 4,
        voter_directory_id: directory_id(3),
        listeners: listeners(),
        ack_when_committed: false,
    };
    let name = "acknowledged when appended";
    assert_request(name, Request::AddRaftVoter(add));
    let remove = RemoveRaftVoterRequest {
        cluster_id: Some(CLUSTER_ID.into()),
        voter_id: 4,
        voter_directory_id: directory_id(3),
    };
    assert_request("a voter", Request::RemoveRaftVoter(remove));
    let update = UpdateRaftVoterRequest {
        cluster_id: Some(CLUSTER_ID.into()),
        current_leader_epoch: 5,
        voter_id: 2,
        voter_directory_id: directory_id(2),
        listeners: listeners(),
        kraft_version_feature: SupportedVersionRange { min: 0, max: 1 },
    };
    assert_request("a voter", Request::UpdateRaftVoter(update));
    let message =
        "The voter id for ReplicaKey(id=4) is already part of the set of voters [1, 2, 3, 4] …";
    let refused = VoterChangeResponse::with_message(Errors::DUPLICATE_VOTER, message.to_owned());
    let name = "refused in words";
    assert_response(name, Response::AddRaftVoter(refused.clone()));
    assert_response(name, Response::RemoveRaftVoter(refused));
    let mut updated = UpdateRaftVoterResponse {
        error_code: Errors::NONE,
        leader_id: 1,
        leader_epoch: 5,
        leader_address: Some(Address::new("controller-1.example", 9093)),
    };
    assert_response("done", Response::UpdateRaftVoter(updated.clone()));
    updated.error_code = Errors::NOT_LEADER_OR_FOLLOWER;
    updated.leader_id = -1;
    updated.leader_epoch = 7;
    updated.leader_address = None;
    assert_response("leader not known", Response::UpdateRaftVoter(updated));
    let failed = UpdateRaftVoterResponse::failed(Errors::INVALID_REQUEST);
    assert_response("top level error", Response::UpdateRaftVoter(failed));
}

#[test]
fn decodes_api_versions_and_registration_samples() {
    assert_request("a client", Request::ApiVersions);
    let api_versions = ApiVersionsResponse {
        error_code: Errors::NONE,
        kraft_version: Some(SupportedVersionRange { min: 0, max: 1 }),
    };
    let name = "kraft.version from 0";
    assert_response(name, Response::ApiVersions(api_versions));
    let listener = |name: &str, host: &str, port, security_protocol| RegisteredListener {
        name: name.to_owned(),
        host: host.to_owned(),
        port,
        security_protocol,
        ..RegisteredListener::default()
    };
    let feature = |name: &str, min_supported_version, max_supported_version| RegisteredFeature {
        name: name.to_owned(),
        min_supported_version,
        max_supported_version,
        ..RegisteredFeature::default()
    };
    let registration = ControllerRegistrationRequest {
        controller_id: 1,
        incarnation_id: directory_id(3),
        zk_migration_ready: false,
        listeners: vec![
            listener("CONTROLLER", "controller-1.example", 9093, 0),
            listener("SSL", "10.0.0.1", 65535, 1),
        ],
        features: vec![
            feature("kraft.version", 0, 1),
            feature("metadata.version", 7, 29),
        ],
        ..ControllerRegistrationRequest::default()
    };
    assert_eq!(
        newest_message("ControllerRegistrationRequest", "a controller"),
        Message::ControllerRegistrationRequest(registration)
    );
    let response = ControllerRegistrationResponse {
        error_code: Errors::NOT_CONTROLLER,
        error_message: Some("The active controller appears to be node 1.".to_owned()),
        ..ControllerRegistrationResponse::default()
    };
    assert_eq!(
        newest_message("ControllerRegistrationResponse", "not the controller"),
        Message::ControllerRegistrationResponse(response)
    );
}

//! Hashes the content of Raft messages into a [`Digest`], the fingerprint by which simulation runs are compared.

use determinism::Digest;
use raft_log::batch::Batch;
use records::digest_text::{Text, tuple};
use records::{OffsetAndEpoch, Uuid};

use crate::message::{
    AddRaftVoterRequest, ApiVersionsResponse, DescribeQuorumPartitionResponse,
    DescribeQuorumResponse, Errors, FetchPartitionResponse, FetchRequest,
    FetchSnapshotPartitionResponse, FetchSnapshotRequest, RemoveRaftVoterRequest, ReplicaStateInfo,
    Request, Response, UpdateRaftVoterRequest, UpdateRaftVoterResponse, VoteRequest,
    VoterChangeResponse, VoterListeners,
};
use crate::{Address, Endpoints, ListenerName, SupportedVersionRange};

/// Only the header of a batch is hashed, because its CRC covers the records.
const BATCH_HEADER_BYTES: usize = 61;

pub(crate) fn hash_request(request: &Request, digest: &mut Digest) {
    match request {
        Request::Vote(vote) => hash_vote(vote, digest),
        Request::Fetch(fetch) => hash_fetch(fetch, digest),
        Request::FetchSnapshot(fetch) => hash_fetch_snapshot(fetch, digest),
        Request::BeginQuorumEpoch(begin) => {
            hash_pair(begin.leader_id, begin.leader_epoch, digest);
            digest.write_i64(i64::from(begin.voter_id));
            hash_uuid(begin.voter_directory_id, digest);
        }
        Request::EndQuorumEpoch(end) => {
            hash_pair(end.leader_id, end.leader_epoch, digest);
            for candidate in &end.preferred_candidates {
                digest.write_i64(i64::from(candidate.id.0));
                hash_uuid(candidate.directory_id_or_zero(), digest);
            }
        }
        Request::ApiVersions => digest.write_bytes(b"ApiVersions"),
        Request::DescribeQuorum => digest.write_bytes(b"DescribeQuorum"),
        Request::AddRaftVoter(body) => hash_text("AddRaftVoter", body, digest),
        Request::RemoveRaftVoter(body) => hash_text("RemoveRaftVoter", body, digest),
        Request::UpdateRaftVoter(body) => hash_text("UpdateRaftVoter", body, digest),
    }
}

pub(crate) fn hash_response(response: &Response, digest: &mut Digest) {
    digest.write_i64(i64::from(response.top_level_error().0));
    match response {
        Response::Vote(vote) => {
            if let Some(partition) = &vote.partition {
                digest.write_i64(
                    i64::from(partition.error_code.0) << 1 | i64::from(partition.vote_granted),
                );
                hash_pair(partition.leader_id, partition.leader_epoch, digest);
            }
        }
        Response::BeginQuorumEpoch(body) | Response::EndQuorumEpoch(body) => {
            if let Some(partition) = &body.partition {
                digest.write_i64(i64::from(partition.error_code.0));
                hash_pair(partition.leader_id, partition.leader_epoch, digest);
            }
        }
        Response::Fetch(fetch) => {
            if let Some(partition) = &fetch.partition {
                hash_fetch_partition(partition, digest);
            }
        }
        Response::FetchSnapshot(fetch) => {
            if let Some(partition) = &fetch.partition {
                hash_snapshot_chunk(partition, digest);
            }
        }
        Response::ApiVersions(body) => hash_text("ApiVersions", body, digest),
        Response::AddRaftVoter(body) => hash_text("AddRaftVoter", body, digest),
        Response::RemoveRaftVoter(body) => hash_text("RemoveRaftVoter", body, digest),
        Response::UpdateRaftVoter(body) => hash_text("UpdateRaftVoter", body, digest),
        Response::DescribeQuorum(body) => hash_text("DescribeQuorum", body, digest),
    }
}

fn hash_vote(vote: &VoteRequest, digest: &mut Digest) {
    hash_pair(vote.voter_id, vote.replica_epoch, digest);
    hash_pair(vote.replica_id, vote.last_offset_epoch, digest);
    digest.write_i64(vote.last_offset << 1 | i64::from(vote.pre_vote));
    hash_uuid(vote.replica_directory_id, digest);
    hash_uuid(vote.voter_directory_id, digest);
}

fn hash_fetch(fetch: &FetchRequest, digest: &mut Digest) {
    hash_pair(fetch.replica_id, fetch.current_leader_epoch, digest);
    hash_pair(fetch.max_wait_ms, fetch.last_fetched_epoch, digest);
    digest.write_i64(fetch.fetch_offset);
    digest.write_i64(fetch.high_watermark);
    digest.write_i64(i64::from(fetch.max_bytes));
    hash_uuid(fetch.replica_directory_id, digest);
}

fn hash_fetch_partition(partition: &FetchPartitionResponse, digest: &mut Digest) {
    hash_pair(partition.leader_id, partition.leader_epoch, digest);
    digest.write_i64(i64::from(partition.error_code.0));
    digest.write_i64(partition.high_watermark);
    digest.write_i64(partition.log_start_offset);
    if let Some(diverging) = partition.diverging_epoch {
        digest.write_i64(diverging.end_offset);
        digest.write_i64(i64::from(diverging.epoch));
    }
    hash_snapshot_id(partition.snapshot_id, digest);
    for batch in &partition.records {
        digest.write_bytes(batch_header(batch));
    }
}

fn hash_fetch_snapshot(fetch: &FetchSnapshotRequest, digest: &mut Digest) {
    hash_pair(fetch.replica_id, fetch.current_leader_epoch, digest);
    hash_snapshot_id(Some(fetch.snapshot_id), digest);
    digest.write_i64(fetch.position);
    digest.write_i64(i64::from(fetch.max_bytes));
    hash_uuid(fetch.replica_directory_id, digest);
}

fn hash_snapshot_chunk(partition: &FetchSnapshotPartitionResponse, digest: &mut Digest) {
    hash_pair(partition.leader_id, partition.leader_epoch, digest);
    digest.write_i64(i64::from(partition.error_code.0));
    hash_snapshot_id(Some(partition.snapshot_id), digest);
    digest.write_i64(partition.size);
    digest.write_i64(partition.position);
    digest.write_bytes(&partition.unaligned_records);
}

fn batch_header(batch: &Batch) -> &[u8] {
    let bytes = batch.bytes();
    &bytes[..BATCH_HEADER_BYTES.min(bytes.len())]
}

fn hash_pair(high: i32, low: i32, digest: &mut Digest) {
    digest.write_i64(i64::from(high) << 32 | i64::from(low.cast_unsigned()));
}

fn hash_uuid(id: Uuid, digest: &mut Digest) {
    digest.write_bytes(id.as_bytes());
}

fn hash_snapshot_id(id: Option<OffsetAndEpoch>, digest: &mut Digest) {
    let id = id.unwrap_or(OffsetAndEpoch::new(-1, -1));
    digest.write_i64(id.offset);
    digest.write_i64(i64::from(id.epoch));
}

/// Hashes a message as the text `name(body)`. This is slower than hashing its fields, so only infrequent messages use it.
fn hash_text(name: &str, body: &dyn Text, digest: &mut Digest) {
    tuple(name, body, &mut |token| {
        digest.write_bytes(token.as_bytes());
    });
}

records::digest_text! {
    Errors => |code, out| tuple("Errors", &code.0, out);
    ListenerName => |name, out| tuple("ListenerName", name.as_str(), out);
    Endpoints => |endpoints, out| tuple("Endpoints", &*endpoints.0, out);
}

records::digest_text! {
    AddRaftVoterRequest { cluster_id, timeout_ms, voter_id, voter_directory_id, listeners, ack_when_committed }
    RemoveRaftVoterRequest { cluster_id, voter_id, voter_directory_id }
    UpdateRaftVoterRequest {
        cluster_id, current_leader_epoch, voter_id, voter_directory_id, listeners, kraft_version_feature
    }
    ApiVersionsResponse { error_code, kraft_version }
    VoterChangeResponse { error_code, error_message }
    UpdateRaftVoterResponse { error_code, leader_id, leader_epoch, leader_address }
    DescribeQuorumResponse { error_code, partition, nodes }
    DescribeQuorumPartitionResponse { error_code, leader_id, leader_epoch, high_watermark, current_voters, observers }
    ReplicaStateInfo { replica, log_end_offset, last_fetch_timestamp, last_caught_up_timestamp }
    VoterListeners { node_id, listeners }
    Address { host, port }
    SupportedVersionRange { min, max }
}

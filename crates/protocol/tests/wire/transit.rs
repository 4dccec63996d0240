//! Tests `round_trip` (encode as the sender, decode as the receiver) between Kafka releases with different API versions.

use protocol::message::{FetchRequest, Request, VoteRequest};
use protocol::payload::Payload;
use protocol::transit::round_trip;
use records::Uuid;
use releases::Release;

fn payload(request: Request) -> Payload {
    Payload::RaftRequest {
        correlation_id: 7,
        request,
    }
}

fn fetch(high_watermark: i64) -> Payload {
    payload(Request::Fetch(FetchRequest {
        cluster_id: Some("c2NlbmFyaW8tY2x1c3Rlcg".into()),
        replica_id: 2,
        replica_directory_id: Uuid::from_bytes([9; 16]),
        max_wait_ms: 500,
        max_bytes: 1000,
        current_leader_epoch: 3,
        fetch_offset: 4,
        last_fetched_epoch: 2,
        high_watermark,
    }))
}

#[test]
fn ignorable_fields_are_dropped() {
    let (old, new) = (Release::V4_0_2.rules(), Release::V4_4_0.rules());
    assert_eq!(round_trip(fetch(4), &new, &new), Ok(fetch(4)));
    assert_eq!(round_trip(fetch(4), &new, &old), Ok(fetch(i64::MAX)));
}

#[test]
fn a_request_that_the_common_version_cannot_encode_is_returned_unchanged() {
    let (old, new) = (Release::V3_9_2.rules(), Release::V4_4_0.rules());
    let pre_vote = payload(Request::Vote(VoteRequest {
        cluster_id: None,
        voter_id: 2,
        replica_epoch: 5,
        replica_id: 1,
        replica_directory_id: Uuid::ZERO,
        voter_directory_id: Uuid::ZERO,
        last_offset_epoch: 4,
        last_offset: 17,
        pre_vote: true,
    }));
    assert_eq!(round_trip(pre_vote.clone(), &new, &old), Ok(pre_vote));
}

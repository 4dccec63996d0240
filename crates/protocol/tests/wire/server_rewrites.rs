use bytes::Bytes;
use protocol::message::{Errors, FetchSnapshotPartitionResponse, FetchSnapshotResponse, Response};
use protocol::wire::{self, Message, apply_server_rewrites};
use records::OffsetAndEpoch;

fn fetch_snapshot_response(error_code: Errors) -> Response {
    let partition = FetchSnapshotPartitionResponse {
        error_code,
        snapshot_id: OffsetAndEpoch::new(0, 0),
        leader_id: 1,
        leader_epoch: 1,
        size: 0,
        position: 0,
        unaligned_records: Bytes::new(),
    };
    Response::FetchSnapshot(FetchSnapshotResponse {
        error_code: Errors::NONE,
        partition: Some(partition),
        node_endpoint: None,
    })
}

#[test]
fn fetch_snapshot_partition_errors_are_sent_as_server_errors() {
    let sent = apply_server_rewrites(fetch_snapshot_response(Errors::SNAPSHOT_NOT_FOUND));
    let bytes = wire::encode(&Message::Response(sent), 1).unwrap();
    // A real controller responded with the same bytes: throttle time 0, error code -1, no topics, no tagged fields.
    assert_eq!(bytes[..], [0, 0, 0, 0, 0xff, 0xff, 1, 0]);
    let success = fetch_snapshot_response(Errors::NONE);
    assert_eq!(apply_server_rewrites(success.clone()), success);
}

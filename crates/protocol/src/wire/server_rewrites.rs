use crate::message::{Errors, FetchSnapshotResponse, Response};

/// Returns the response that a Kafka server actually sends for a Raft response.
///
/// Only one kind of response changes: `FETCH_SNAPSHOT` with a partition error. Such a response has no records, but
/// its schema does not allow null there, so Kafka fails to serialize it. The server then responds with a top-level
/// `UNKNOWN_SERVER_ERROR`. The follower therefore learns neither that the snapshot is missing nor who leads.
/// Source: `handleFetchSnapshotRequest` in `4.4:raft/…/KafkaRaftClient.java`, `handleRaftRequest` in
/// `4.4:core/…/ControllerApis.scala`. For a missing snapshot, real 3.9.2 and 4.4.0 controllers
/// respond with `00000007 00 00000000 ffff 01 00`: the header, throttle time 0, error code -1, no topics, no tagged fields.
pub fn apply_server_rewrites(response: Response) -> Response {
    match response {
        Response::FetchSnapshot(FetchSnapshotResponse {
            partition: Some(partition),
            ..
        }) if partition.error_code != Errors::NONE => {
            Response::FetchSnapshot(FetchSnapshotResponse::failed(Errors::UNKNOWN_SERVER_ERROR))
        }
        other => other,
    }
}

use crate::message::{Errors, FetchSnapshotResponse, Response};

/// Changes a response of raft in the same way as a Kafka server does before it sends it.
///
/// Only one kind of response changes: `FETCH_SNAPSHOT` with a partition error. Such a response has no records, but
/// its schema does not allow null there, so Kafka fails to serialize it. The server then answers with a top-level
/// `UNKNOWN_SERVER_ERROR`. The follower therefore learns neither that the checkpoint is missing nor who leads.
/// Source: `handleFetchSnapshotRequest` in `4.4:raft/…/KafkaRaftClient.java`, `handleRaftRequest` in
/// `4.4:core/…/ControllerApis.scala`. Controllers of 3.9.2 and 4.4.0 were asked for a checkpoint that does not exist,
/// and answered `00000007 00 00000000 ffff 01 00`.
pub fn as_sent(response: Response) -> Response {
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

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use records::OffsetAndEpoch;

    use super::as_sent;
    use crate::message::{Errors, FetchSnapshotPartitionResponse, FetchSnapshotResponse, Response};
    use crate::wire::{self, Message};

    fn response(error_code: Errors) -> Response {
        let partition = FetchSnapshotPartitionResponse {
            error_code,
            snapshot_id: OffsetAndEpoch {
                offset: 0,
                epoch: 0,
            },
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
    fn refusals_of_fetch_snapshot_leave_as_server_errors() {
        let sent = as_sent(response(Errors::SNAPSHOT_NOT_FOUND));
        let bytes = wire::encode(&Message::Response(sent), 1).unwrap();
        // A real controller answered with the same bytes.
        assert_eq!(bytes[..], [0, 0, 0, 0, 0xff, 0xff, 1, 0]);
        let fine = response(Errors::NONE);
        assert_eq!(as_sent(fine.clone()), fine);
    }
}

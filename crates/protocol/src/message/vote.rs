use std::sync::Arc;

use records::Uuid;

use super::errors::Errors;
use super::macros::{response, rpc};

rpc! {
    /// `VOTE` (KIP-595, KIP-853, KIP-996).
    pub struct VoteRequest in VoteRequestData {
        cluster_id: Option<Arc<str>> = "clusterId";
        /// Id of the receiver in the sender's voter set; −1 in v0.
        voter_id: i32 = ignorable "voterId", since 1, default -1;
        + topics: VoteRequestTopic "topicName", VoteRequestPartition "partitionIndex" {
            /// The epoch of the candidate, or, for a pre-vote, the current epoch of the prospective candidate.
            replica_epoch: i32 = "replicaEpoch";
            replica_id: i32 = "replicaId";
            /// Id of the sender's directory (v1+).
            replica_directory_id: Uuid = ignorable "replicaDirectoryId", since 1;
            /// Id of the receiver's directory (v1+).
            voter_directory_id: Uuid = ignorable "voterDirectoryId", since 1;
            /// Epoch of the sender's last record.
            last_offset_epoch: i32 = "lastOffsetEpoch";
            /// The sender's log end offset.
            last_offset: i64 = "lastOffset";
            /// Whether this is a pre-vote: a non-binding check of whether the receiver would grant its vote (v2+).
            pre_vote: bool = "preVote", since 2;
        }
    }
}

response! {
    /// Response to [`VoteRequest`].
    pub struct VoteResponse in VoteResponseData, VoteResponseTopicData;

    /// The partition of a [`VoteResponse`].
    pub struct VotePartitionResponse in VoteResponsePartitionData {
        error_code: Errors = "errorCode";
        /// Leader known to the responder; −1 if unknown.
        leader_id: i32 = "leaderId";
        /// The responder's epoch.
        leader_epoch: i32 = "leaderEpoch";
        vote_granted: bool = "voteGranted";
    }
}

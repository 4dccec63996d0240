//! The `BeginQuorumEpoch` and `EndQuorumEpoch` RPCs. The `*Data` structs mirror Kafka's wire schema.

use std::sync::Arc;

use records::wire::message;
use records::{NodeId, ReplicaKey, Uuid};

use super::errors::Errors;
use super::macros::{response, rpc};
use super::rpc::{
    ContentError, ListenerData, METADATA_PARTITION, Rpc, WireField as _, check_partition,
    check_topic, exactly_one, metadata_topic,
};
use crate::Endpoints;

rpc! {
    /// `BEGIN_QUORUM_EPOCH`: a new leader announces itself to the voters.
    pub struct BeginQuorumEpochRequest in BeginQuorumEpochRequestData {
        cluster_id: Option<Arc<str>> = "clusterId";
        /// Id of the receiver in the sender's voter set; −1 in v0.
        voter_id: i32 = ignorable "voterId", since 1, default -1;
        + topics: BeginQuorumEpochTopic "topicName", BeginQuorumEpochPartition "partitionIndex" {
            /// Id of the receiver's directory (v1+).
            voter_directory_id: Uuid = ignorable "voterDirectoryId", since 1;
            leader_id: i32 = "leaderId";
            leader_epoch: i32 = "leaderEpoch";
        }
        /// Addresses of the leader (v1+).
        leader_endpoints: Endpoints as Vec<ListenerData> = ignorable "leaderEndpoints", since 1;
    }
}

/// `END_QUORUM_EPOCH`: a leader announces its resignation to the voters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndQuorumEpochRequest {
    pub cluster_id: Option<Arc<str>>,
    pub leader_id: i32,
    pub leader_epoch: i32,
    /// Voters that should try to become leader next; the voter with the longest log comes first. v0 has ids only, and
    /// v1+ also has directory ids.
    pub preferred_candidates: Vec<ReplicaKey>,
    /// Addresses of the leader (v1+). Kafka leaves them empty.
    pub leader_endpoints: Endpoints,
}

message! {
    /// `END_QUORUM_EPOCH`.
    pub struct EndQuorumEpochRequestData {
        cluster_id: Option<Arc<str>> = "clusterId";
        topics: Vec<EndQuorumEpochTopic> = "topics";
        leader_endpoints: Vec<ListenerData> = ignorable "leaderEndpoints", since 1;
    }

    /// The topic of the metadata log.
    pub struct EndQuorumEpochTopic {
        /// `__cluster_metadata`.
        name: Arc<str> = "topicName";
        partitions: Vec<EndQuorumEpochPartition> = "partitions";
    }

    /// The partition of the metadata log.
    pub struct EndQuorumEpochPartition {
        /// Always 0.
        index: i32 = "partitionIndex";
        leader_id: i32 = "leaderId";
        leader_epoch: i32 = "leaderEpoch";
        /// Ids of the voters that should try to become leader next.
        preferred_successors: Vec<i32> = ignorable "preferredSuccessors", since 0 until 0;
        /// The voters that should try to become leader next, with their directory ids.
        preferred_candidates: Vec<ReplicaInfoData> = ignorable "preferredCandidates", since 1;
    }

    /// A preferred successor (v1+).
    pub struct ReplicaInfoData {
        candidate_id: i32 = "candidateId", since 1;
        candidate_directory_id: Uuid = "candidateDirectoryId", since 1;
    }
}

impl Rpc for EndQuorumEpochRequest {
    type Data = EndQuorumEpochRequestData;

    fn to_data(&self, _: i16) -> EndQuorumEpochRequestData {
        let preferred = self.preferred_candidates.iter();
        let to_wire = |candidate: &ReplicaKey| ReplicaInfoData {
            candidate_id: candidate.id.0,
            candidate_directory_id: candidate.directory_id_or_zero(),
            ..ReplicaInfoData::default()
        };
        let partition = EndQuorumEpochPartition {
            index: METADATA_PARTITION,
            leader_id: self.leader_id,
            leader_epoch: self.leader_epoch,
            preferred_successors: preferred.clone().map(|candidate| candidate.id.0).collect(),
            preferred_candidates: preferred.map(to_wire).collect(),
            ..EndQuorumEpochPartition::default()
        };
        let topic = EndQuorumEpochTopic {
            name: metadata_topic(),
            partitions: vec![partition],
            ..EndQuorumEpochTopic::default()
        };
        EndQuorumEpochRequestData {
            cluster_id: self.cluster_id.clone(),
            topics: vec![topic],
            leader_endpoints: self.leader_endpoints.to_field(),
            ..EndQuorumEpochRequestData::default()
        }
    }

    fn from_data(data: EndQuorumEpochRequestData, version: i16) -> Result<Self, ContentError> {
        let topic = exactly_one(data.topics, "topics")?;
        check_topic(&topic.name, "topics[0].topicName")?;
        let partition = exactly_one(topic.partitions, "topics[0].partitions")?;
        check_partition(partition.index, "topics[0].partitions[0].partitionIndex")?;
        let preferred_candidates = if version == 0 {
            let successors = partition.preferred_successors.into_iter();
            successors
                .map(|id| ReplicaKey::of_node(NodeId(id)))
                .collect()
        } else {
            let candidates = partition.preferred_candidates.into_iter();
            let to_key = |candidate: ReplicaInfoData| {
                ReplicaKey::new(
                    NodeId(candidate.candidate_id),
                    candidate.candidate_directory_id,
                )
            };
            candidates.map(to_key).collect()
        };
        Ok(EndQuorumEpochRequest {
            cluster_id: data.cluster_id,
            leader_id: partition.leader_id,
            leader_epoch: partition.leader_epoch,
            preferred_candidates,
            leader_endpoints: Endpoints::from_field(data.leader_endpoints),
        })
    }
}

response! {
    /// Response to `BEGIN_QUORUM_EPOCH` and `END_QUORUM_EPOCH`.
    pub struct QuorumEpochResponse in QuorumEpochResponseData, QuorumEpochResponseTopicData;

    /// The partition of a [`QuorumEpochResponse`].
    pub struct QuorumEpochPartitionResponse in QuorumEpochResponsePartitionData {
        error_code: Errors = "errorCode";
        /// Leader known to the responder; −1 if unknown.
        leader_id: i32 = "leaderId";
        /// The responder's epoch.
        leader_epoch: i32 = "leaderEpoch";
    }
}

//! The `Fetch` RPC. The `*Data` structs mirror Kafka's wire schema.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use raft_log::Damage;
use raft_log::batch::{Batch, read_batches};
use records::{OffsetAndEpoch, Uuid};

use super::errors::Errors;
use super::fetch_data::{
    EpochEndOffsetData, FetchEndpointData, FetchPartition, FetchRequestData, FetchResponseData,
    FetchResponsePartitionData, FetchResponseTopicData, FetchSnapshotIdData, FetchTopic,
};
use super::node::NodeEndpoint;
use super::rpc::{
    ContentError, METADATA_PARTITION, Rpc, at_most_one, check_partition, check_topic, exactly_one,
    leader_endpoint, metadata_topic, parse_port,
};
use crate::Address;

/// First version with `lastFetchedEpoch` and `divergingEpoch`, which Raft needs to detect log divergence.
const FIRST_VERSION_WITH_EPOCHS: i16 = 12;
/// From this version on, a request identifies the topic by its id.
const FIRST_VERSION_WITH_TOPIC_ID: i16 = 13;
/// From this version on, the replica id is in `replicaState` instead of at the top level.
const FIRST_VERSION_WITH_REPLICA_STATE: i16 = 15;
/// First version with the leader's endpoint. Kafka's Raft client sets it only from version 17 on.
const FIRST_VERSION_WITH_ENDPOINTS: i16 = 16;

/// A replica's request to the leader for the records starting at `fetch_offset`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchRequest {
    pub cluster_id: Option<Arc<str>>,
    /// Node id of the sender; −1 if it has none.
    pub replica_id: i32,
    /// Id of the sender's directory (v17+).
    pub replica_directory_id: Uuid,
    /// How long the leader may wait for new records before it responds, in ms.
    pub max_wait_ms: i32,
    /// Maximum total size of the batches in the response. The first batch is returned even if it exceeds this limit.
    pub max_bytes: i32,
    /// The sender's epoch.
    pub current_leader_epoch: i32,
    /// The sender's log end offset.
    pub fetch_offset: i64,
    /// Epoch of the sender's last record.
    pub last_fetched_epoch: i32,
    /// The high watermark that the sender knows; −1 if unknown (v18+). In older versions, it is `i64::MAX`.
    pub high_watermark: i64,
}

/// Response to [`FetchRequest`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchResponse {
    pub error_code: Errors,
    /// `None` if there is a top-level error.
    pub partition: Option<FetchPartitionResponse>,
    /// The leader's endpoint, if it is known (v17+).
    pub node_endpoint: Option<NodeEndpoint>,
}

/// The partition of a [`FetchResponse`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchPartitionResponse {
    pub error_code: Errors,
    /// High watermark of the leader; −1 if unknown.
    pub high_watermark: i64,
    /// The leader's log start offset.
    pub log_start_offset: i64,
    /// Present if the follower must truncate its log.
    pub diverging_epoch: Option<DivergingEpoch>,
    /// Leader known to the responder; −1 if unknown.
    pub leader_id: i32,
    /// The responder's epoch.
    pub leader_epoch: i32,
    /// Present if the follower must fetch this snapshot.
    pub snapshot_id: Option<OffsetAndEpoch>,
    /// The complete record batches.
    pub records: Vec<Batch>,
    /// A trailing partial batch, truncated at the maximum size of the response. Receivers ignore it.
    pub cut: Bytes,
}

/// The leader's largest epoch that is at most the follower's last fetched epoch, with its end offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DivergingEpoch {
    pub epoch: i32,
    pub end_offset: i64,
}

impl FetchResponse {
    /// A response that contains only a top-level error.
    pub fn failed(error_code: Errors) -> Self {
        FetchResponse {
            error_code,
            partition: None,
            node_endpoint: None,
        }
    }

    /// Whether the response contains a batch of data records, as opposed to control records.
    pub fn carries_data(&self) -> bool {
        let batches = self.partition.iter().flat_map(|part| &part.records);
        batches.into_iter().any(|batch| !batch.is_control())
    }
}

impl Rpc for FetchRequest {
    type Data = FetchRequestData;

    fn to_data(&self, version: i16) -> FetchRequestData {
        let partition = FetchPartition {
            index: METADATA_PARTITION,
            current_leader_epoch: self.current_leader_epoch,
            fetch_offset: self.fetch_offset,
            last_fetched_epoch: if version < FIRST_VERSION_WITH_EPOCHS {
                -1
            } else {
                self.last_fetched_epoch
            },
            replica_directory_id: self.replica_directory_id,
            high_watermark: self.high_watermark,
            ..FetchPartition::default()
        };
        let topic = FetchTopic {
            name: metadata_topic(),
            id: Uuid::METADATA_TOPIC_ID,
            partitions: vec![partition],
            ..FetchTopic::default()
        };
        let mut data = FetchRequestData {
            cluster_id: self.cluster_id.clone(),
            max_wait_ms: self.max_wait_ms,
            max_bytes: self.max_bytes,
            topics: vec![topic],
            ..FetchRequestData::default()
        };
        if version < FIRST_VERSION_WITH_REPLICA_STATE {
            data.replica_id = self.replica_id;
        } else {
            data.replica_state.replica_id = self.replica_id;
        }
        data
    }

    fn from_data(data: FetchRequestData, version: i16) -> Result<Self, ContentError> {
        let topic = exactly_one(data.topics, "topics")?;
        if version < FIRST_VERSION_WITH_TOPIC_ID {
            check_topic(&topic.name, "topics[0].topic")?;
        } else {
            check_topic_id(topic.id, "topics[0].topicId")?;
        }
        let partition = exactly_one(topic.partitions, "topics[0].partitions")?;
        check_partition(partition.index, "topics[0].partitions[0].partition")?;
        Ok(FetchRequest {
            cluster_id: data.cluster_id,
            replica_id: if version < FIRST_VERSION_WITH_REPLICA_STATE {
                data.replica_id
            } else {
                data.replica_state.replica_id
            },
            replica_directory_id: partition.replica_directory_id,
            max_wait_ms: data.max_wait_ms,
            max_bytes: data.max_bytes,
            current_leader_epoch: partition.current_leader_epoch,
            fetch_offset: partition.fetch_offset,
            last_fetched_epoch: partition.last_fetched_epoch,
            high_watermark: partition.high_watermark,
        })
    }
}

impl Rpc for FetchResponse {
    type Data = FetchResponseData;

    fn to_data(&self, version: i16) -> FetchResponseData {
        let topics = self
            .partition
            .iter()
            .map(|partition| FetchResponseTopicData {
                name: metadata_topic(),
                id: Uuid::METADATA_TOPIC_ID,
                partitions: vec![partition.to_data(version)],
                ..FetchResponseTopicData::default()
            });
        let leader = self.node_endpoint.iter();
        let endpoints = leader.filter(|_| version >= FIRST_VERSION_WITH_ENDPOINTS);
        let endpoints = endpoints.map(|endpoint| FetchEndpointData {
            node_id: endpoint.node_id,
            host: endpoint.address.host.clone(),
            port: endpoint.address.port.into(),
            ..FetchEndpointData::default()
        });
        FetchResponseData {
            error_code: self.error_code,
            responses: topics.collect(),
            node_endpoints: endpoints.collect(),
            ..FetchResponseData::default()
        }
    }

    fn from_data(data: FetchResponseData, version: i16) -> Result<Self, ContentError> {
        let mut partition = None;
        if let Some(topic) = at_most_one(data.responses, "responses")? {
            if version < FIRST_VERSION_WITH_TOPIC_ID {
                check_topic(&topic.name, "responses[0].topic")?;
            } else {
                check_topic_id(topic.id, "responses[0].topicId")?;
            }
            let decoded = exactly_one(topic.partitions, "responses[0].partitions")?;
            check_partition(decoded.index, "responses[0].partitions[0].partitionIndex")?;
            partition = Some(FetchPartitionResponse::from_data(decoded)?);
        }
        let mut endpoints = Vec::with_capacity(data.node_endpoints.len());
        for endpoint in data.node_endpoints {
            let port = parse_port(endpoint.port, "nodeEndpoints[].port")?;
            endpoints.push(NodeEndpoint {
                node_id: endpoint.node_id,
                address: Address {
                    host: endpoint.host,
                    port,
                },
            });
        }
        let leader_id = partition.as_ref().map(|partition| partition.leader_id);
        Ok(FetchResponse {
            error_code: data.error_code,
            partition,
            node_endpoint: leader_endpoint(leader_id, endpoints),
        })
    }
}

impl FetchPartitionResponse {
    fn to_data(&self, version: i16) -> FetchResponsePartitionData {
        let mut data = FetchResponsePartitionData {
            index: METADATA_PARTITION,
            error_code: self.error_code,
            high_watermark: self.high_watermark,
            log_start_offset: self.log_start_offset,
            records: Some(concat_batches(&self.records, &self.cut)),
            ..FetchResponsePartitionData::default()
        };
        if version < FIRST_VERSION_WITH_EPOCHS {
            return data;
        }
        data.current_leader.leader_id = self.leader_id;
        data.current_leader.leader_epoch = self.leader_epoch;
        if let Some(diverging) = self.diverging_epoch {
            data.diverging_epoch.epoch = diverging.epoch;
            data.diverging_epoch.end_offset = diverging.end_offset;
        }
        if let Some(id) = self.snapshot_id {
            data.snapshot_id.end_offset = id.offset;
            data.snapshot_id.epoch = id.epoch;
        }
        data
    }

    fn from_data(data: FetchResponsePartitionData) -> Result<Self, ContentError> {
        let (diverging, snapshot) = (&data.diverging_epoch, &data.snapshot_id);
        let bytes = data.records.unwrap_or_default();
        let records = read_complete_batches(&bytes)?;
        let complete_bytes: usize = records.iter().map(Batch::size).sum();
        let partial_batch = bytes.slice(complete_bytes..);
        Ok(FetchPartitionResponse {
            error_code: data.error_code,
            high_watermark: data.high_watermark,
            log_start_offset: data.log_start_offset,
            diverging_epoch: (*diverging != EpochEndOffsetData::default()).then_some(
                DivergingEpoch {
                    epoch: diverging.epoch,
                    end_offset: diverging.end_offset,
                },
            ),
            leader_id: data.current_leader.leader_id,
            leader_epoch: data.current_leader.leader_epoch,
            snapshot_id: (*snapshot != FetchSnapshotIdData::default())
                .then_some(OffsetAndEpoch::new(snapshot.end_offset, snapshot.epoch)),
            records,
            cut: partial_batch,
        })
    }
}

/// Checks that `id` is the metadata topic's id. The string literal below is that id in base64.
fn check_topic_id(id: Uuid, field: &'static str) -> Result<(), ContentError> {
    match id {
        Uuid::METADATA_TOPIC_ID => Ok(()),
        other => Err(ContentError::new(field, "AAAAAAAAAAAAAAAAAAAAAQ", other)),
    }
}

/// Concatenates the batches into one buffer. A single batch is shared without a copy.
fn concat_batches(batches: &[Batch], partial_batch: &Bytes) -> Bytes {
    match batches {
        [] => Bytes::new(),
        [batch] if partial_batch.is_empty() => batch.bytes().clone(),
        batches => {
            let size: usize = batches.iter().map(Batch::size).sum();
            let mut out = BytesMut::with_capacity(size + partial_batch.len());
            for batch in batches {
                out.extend_from_slice(batch.bytes());
            }
            out.extend_from_slice(partial_batch);
            out.freeze()
        }
    }
}

/// Parses the complete batches. The leader may truncate the last batch at the maximum size of the response; readers ignore the
/// incomplete batch.
fn read_complete_batches(records: &Bytes) -> Result<Vec<Batch>, ContentError> {
    let mut batches = Vec::new();
    for batch in read_batches("records", records, 0) {
        match batch {
            Ok(batch) => batches.push(batch),
            Err(corrupt) if corrupt.damage == Damage::Torn => break, // The truncated last batch.
            Err(corrupt) => return Err(ContentError::Records(corrupt)),
        }
    }
    Ok(batches)
}

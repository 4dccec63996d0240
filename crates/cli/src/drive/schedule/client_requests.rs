//! Parses client requests to a replica. As in Kafka's JSON converters, every untagged field of the API version is required.

use std::sync::Arc;

use raft::message::{
    AddRaftVoterRequest, ApiKey, BeginQuorumEpochRequest, EndQuorumEpochRequest, FetchRequest,
    FetchSnapshotRequest, RemoveRaftVoterRequest, Request, UpdateRaftVoterRequest, VoteRequest,
};
use raft::{Address, Endpoints, ListenerName, SupportedVersionRange};
use records::{NodeId, OffsetAndEpoch, ReplicaKey, Uuid};
use releases::Rules;
use releases::raft::PreVote;
use serde_json::Value;

use super::fields::as_i32;
use crate::drive::bodies::{TOPIC, TOPIC_ID};
use crate::drive::exception::Exception;
use crate::drive::network::ClientRequest;

pub(super) fn parse(command: &Value, rules: &Rules) -> Result<ClientRequest, Exception> {
    let name = command.get("api").ok_or(Exception::NullPointer("api"))?;
    let name = name.as_str().unwrap_or_default();
    let api = ApiKey::ALL.into_iter().find(|api| api.name() == name);
    let api = api.filter(|api| api.latest_version(&rules.raft) >= 0);
    let api = api.ok_or_else(|| Exception::illegal_argument(format!("no API {name}")))?;
    let version = command["version"].as_i64();
    let version = version.map_or_else(|| api.latest_version(&rules.raft), |version| version as i16);
    let missing_body_class =
        "java.lang.reflect.InvocationTargetException; java.lang.NullPointerException";
    let body = Fields {
        value: command
            .get("body")
            .ok_or(Exception::new(missing_body_class, "no body"))?,
        version,
    };
    let request = match api {
        ApiKey::Vote => vote(body, rules),
        ApiKey::BeginQuorumEpoch => begin_quorum_epoch(body),
        ApiKey::EndQuorumEpoch => end_quorum_epoch(body),
        ApiKey::Fetch => fetch(body),
        ApiKey::FetchSnapshot => fetch_snapshot(body),
        ApiKey::AddRaftVoter => add_voter(body),
        ApiKey::RemoveRaftVoter => remove_voter(body),
        ApiKey::UpdateRaftVoter => update_voter(body),
        ApiKey::DescribeQuorum => body.quorum_partition().map(|_| Request::DescribeQuorum),
        ApiKey::ApiVersions => Err(Refusal::OtherPartition),
    };
    match (request, api) {
        (Ok(request), _) => Ok(ClientRequest::Raft(request)),
        (Err(Refusal::InvalidField(field)), _) => {
            let class = "java.lang.reflect.InvocationTargetException; java.lang.RuntimeException";
            Err(Exception::new(
                class,
                format!("no field {field}, or not of its type"),
            ))
        }
        (_, ApiKey::Vote | ApiKey::BeginQuorumEpoch | ApiKey::EndQuorumEpoch | ApiKey::Fetch) => {
            let cluster_id = body.value["clusterId"].as_str().map(Into::into);
            Ok(ClientRequest::Misaddressed { api, cluster_id })
        }
        _ => Ok(ClientRequest::Unavailable(format!(
            "{name} of other topics"
        ))),
    }
}

/// Why a body is not a Raft request.
enum Refusal {
    InvalidField(String),
    /// The request addresses anything but the metadata partition alone.
    OtherPartition,
}

/// A JSON object of a request, with the API version of that request.
#[derive(Clone, Copy)]
struct Fields<'a> {
    value: &'a Value,
    version: i16,
}

impl<'a> Fields<'a> {
    fn read<T>(&self, name: &str, read: fn(&'a Value) -> Option<T>) -> Result<T, Refusal> {
        let value = self.value.get(name).and_then(read);
        value.ok_or_else(|| Refusal::InvalidField(name.into()))
    }

    fn int64(&self, name: &str) -> Result<i64, Refusal> {
        self.read(name, Value::as_i64)
    }

    fn int32(&self, name: &str) -> Result<i32, Refusal> {
        self.read(name, as_i32)
    }

    fn text(&self, name: &str) -> Result<&'a str, Refusal> {
        self.read(name, Value::as_str)
    }

    fn uuid(&self, name: &str) -> Result<Uuid, Refusal> {
        self.read(name, |value| value.as_str()?.parse().ok())
    }

    fn nested(&self, value: &'a Value) -> Self {
        Fields { value, ..*self }
    }

    fn array(&self, name: &str) -> Result<Vec<Self>, Refusal> {
        let items = self.read(name, Value::as_array)?;
        Ok(items.iter().map(|item| self.nested(item)).collect())
    }

    /// Reads a field that was added in `version`. Older versions get the default value.
    fn since<T: Default>(
        &self,
        version: i16,
        read: impl FnOnce() -> Result<T, Refusal>,
    ) -> Result<T, Refusal> {
        if self.version >= version {
            read()
        } else {
            Ok(T::default())
        }
    }

    fn voter_id(&self) -> Result<i32, Refusal> {
        match self.version {
            ..1 => Ok(-1),
            _ => self.int32("voterId"),
        }
    }

    /// Reads the sender's directory id, a tagged field that was added in `version`. Returns the zero UUID if it is absent.
    fn replica_directory_id(&self, version: i16) -> Result<Uuid, Refusal> {
        match self.value.get("replicaDirectoryId") {
            Some(_) if self.version >= version => self.uuid("replicaDirectoryId"),
            _ => Ok(Uuid::ZERO),
        }
    }

    /// Reads `clusterId` as a required field; `None` if it is null.
    fn cluster_id(&self) -> Result<Option<Arc<str>>, Refusal> {
        match self.read("clusterId", Some)? {
            Value::Null => Ok(None),
            _ => Ok(Some(self.text("clusterId")?.into())),
        }
    }

    /// Reads `clusterId` as a tagged field; `None` if it is missing or null.
    fn tagged_cluster_id(&self) -> Result<Option<Arc<str>>, Refusal> {
        match self.value.get("clusterId") {
            Some(_) => self.cluster_id(),
            None => Ok(None),
        }
    }

    /// Returns the entry of the metadata partition.
    fn partition(&self, topic_key: &str, index_key: &str) -> Result<Self, Refusal> {
        let [topic] = self.array("topics")?[..] else {
            return Err(Refusal::OtherPartition);
        };
        let is_metadata = match topic_key {
            "topicId" => topic.text(topic_key)? == TOPIC_ID,
            // Old Fetch versions have only a topic name, but Raft matches a fetch by topic id.
            "topic" => false,
            _ => topic.text(topic_key)? == TOPIC,
        };
        match topic.array("partitions")?[..] {
            [partition] if partition.int32(index_key)? == 0 && is_metadata => Ok(partition),
            _ => Err(Refusal::OtherPartition),
        }
    }

    fn quorum_partition(&self) -> Result<Self, Refusal> {
        self.partition("topicName", "partitionIndex")
    }

    fn endpoints(&self, name: &str) -> Result<Endpoints, Refusal> {
        let mut endpoints = Vec::new();
        for endpoint in self.array(name)? {
            let listener = ListenerName::normalised(endpoint.text("name")?);
            let port = endpoint.read("port", |port| port.as_i64()?.try_into().ok())?;
            endpoints.push((listener, Address::new(endpoint.text("host")?, port)));
        }
        Ok(Endpoints::new(endpoints))
    }
}

fn vote(body: Fields<'_>, rules: &Rules) -> Result<Request, Refusal> {
    let prefix = match rules.raft.pre_vote {
        PreVote::Absent => "candidate", // Kafka renamed these fields when it added pre-vote.
        PreVote::Asked => "replica",
    };
    let cluster_id = body.cluster_id()?;
    let voter_id = body.voter_id()?;
    let partition = body.quorum_partition()?;
    Ok(Request::Vote(VoteRequest {
        cluster_id,
        voter_id,
        replica_epoch: partition.int32(&format!("{prefix}Epoch"))?,
        replica_id: partition.int32(&format!("{prefix}Id"))?,
        replica_directory_id: partition
            .since(1, || partition.uuid(&format!("{prefix}DirectoryId")))?,
        voter_directory_id: partition.since(1, || partition.uuid("voterDirectoryId"))?,
        last_offset_epoch: partition.int32("lastOffsetEpoch")?,
        last_offset: partition.int64("lastOffset")?,
        pre_vote: partition.since(2, || partition.read("preVote", Value::as_bool))?,
    }))
}

fn begin_quorum_epoch(body: Fields<'_>) -> Result<Request, Refusal> {
    let cluster_id = body.cluster_id()?;
    let voter_id = body.voter_id()?;
    let leader_endpoints = body.since(1, || body.endpoints("leaderEndpoints"))?;
    let partition = body.quorum_partition()?;
    Ok(Request::BeginQuorumEpoch(BeginQuorumEpochRequest {
        cluster_id,
        voter_id,
        voter_directory_id: partition.since(1, || partition.uuid("voterDirectoryId"))?,
        leader_id: partition.int32("leaderId")?,
        leader_epoch: partition.int32("leaderEpoch")?,
        leader_endpoints,
    }))
}

fn end_quorum_epoch(body: Fields<'_>) -> Result<Request, Refusal> {
    let cluster_id = body.cluster_id()?;
    let leader_endpoints = body.since(1, || body.endpoints("leaderEndpoints"))?;
    let partition = body.quorum_partition()?;
    let mut preferred_candidates = Vec::new();
    if body.version >= 1 {
        for candidate in partition.array("preferredCandidates")? {
            let id = NodeId(candidate.int32("candidateId")?);
            let directory = candidate.uuid("candidateDirectoryId")?;
            preferred_candidates.push(ReplicaKey::new(id, directory));
        }
    } else {
        for successor in partition.array("preferredSuccessors")? {
            let id = successor.value.as_i64();
            let id = id.ok_or(Refusal::InvalidField("preferredSuccessors".into()))?;
            preferred_candidates.push(ReplicaKey::new(NodeId(id as i32), Uuid::ZERO));
        }
    }
    Ok(Request::EndQuorumEpoch(EndQuorumEpochRequest {
        cluster_id,
        leader_id: partition.int32("leaderId")?,
        leader_epoch: partition.int32("leaderEpoch")?,
        preferred_candidates,
        leader_endpoints,
    }))
}

fn fetch(body: Fields<'_>) -> Result<Request, Refusal> {
    let cluster_id = body.tagged_cluster_id()?;
    let replica_id = match body.value.get("replicaState") {
        _ if body.version < 15 => body.int32("replicaId")?,
        Some(state) => body.nested(state).int32("replicaId")?,
        None => -1,
    };
    let (max_wait_ms, max_bytes) = (body.int32("maxWaitMs")?, body.int32("maxBytes")?);
    for unused_field in ["minBytes", "isolationLevel", "sessionId", "sessionEpoch"] {
        body.int32(unused_field)?;
    }
    body.array("forgottenTopicsData")?;
    body.text("rackId")?;
    let topic_key = if body.version >= 13 {
        "topicId"
    } else {
        "topic"
    };
    let partition = body.partition(topic_key, "partition")?;
    partition.int64("logStartOffset")?;
    partition.int32("partitionMaxBytes")?;
    Ok(Request::Fetch(FetchRequest {
        cluster_id,
        replica_id,
        replica_directory_id: partition.replica_directory_id(17)?,
        max_wait_ms,
        max_bytes,
        current_leader_epoch: partition.int32("currentLeaderEpoch")?,
        fetch_offset: partition.int64("fetchOffset")?,
        last_fetched_epoch: partition.int32("lastFetchedEpoch")?,
        high_watermark: match partition.value.get("highWatermark") {
            Some(_) if body.version >= 18 => partition.int64("highWatermark")?,
            _ => i64::MAX,
        },
    }))
}

fn fetch_snapshot(body: Fields<'_>) -> Result<Request, Refusal> {
    let cluster_id = body.tagged_cluster_id()?;
    let (replica_id, max_bytes) = (body.int32("replicaId")?, body.int32("maxBytes")?);
    let partition = body.partition("name", "partition")?;
    let id = partition.nested(partition.read("snapshotId", Some)?);
    Ok(Request::FetchSnapshot(FetchSnapshotRequest {
        cluster_id,
        replica_id,
        replica_directory_id: partition.replica_directory_id(1)?,
        max_bytes,
        current_leader_epoch: partition.int32("currentLeaderEpoch")?,
        snapshot_id: OffsetAndEpoch::new(id.int64("endOffset")?, id.int32("epoch")?),
        position: partition.int64("position")?,
    }))
}

fn add_voter(body: Fields<'_>) -> Result<Request, Refusal> {
    Ok(Request::AddRaftVoter(AddRaftVoterRequest {
        cluster_id: body.cluster_id()?,
        timeout_ms: body.int32("timeoutMs")?,
        voter_id: body.int32("voterId")?,
        voter_directory_id: body.uuid("voterDirectoryId")?,
        listeners: body.endpoints("listeners")?,
        ack_when_committed: body.version < 1 || body.read("ackWhenCommitted", Value::as_bool)?,
    }))
}

fn remove_voter(body: Fields<'_>) -> Result<Request, Refusal> {
    Ok(Request::RemoveRaftVoter(RemoveRaftVoterRequest {
        cluster_id: body.cluster_id()?,
        voter_id: body.int32("voterId")?,
        voter_directory_id: body.uuid("voterDirectoryId")?,
    }))
}

fn update_voter(body: Fields<'_>) -> Result<Request, Refusal> {
    let range = body.nested(body.read("kRaftVersionFeature", Some)?);
    Ok(Request::UpdateRaftVoter(UpdateRaftVoterRequest {
        cluster_id: body.cluster_id()?,
        current_leader_epoch: body.int32("currentLeaderEpoch")?,
        voter_id: body.int32("voterId")?,
        voter_directory_id: body.uuid("voterDirectoryId")?,
        listeners: body.endpoints("listeners")?,
        kraft_version_feature: SupportedVersionRange {
            min: range.int32("minSupportedVersion")? as i16,
            max: range.int32("maxSupportedVersion")? as i16,
        },
    }))
}

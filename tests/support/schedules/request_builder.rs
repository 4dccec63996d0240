//! Builds synthetic Raft requests in which most fields are valid and a few are randomly wrong.

use determinism::Rng;
use raft::message::ApiKey;
use records::feature::ReleaseLine;
use releases::Rules;
use serde_json::{Value, json};

use super::view::ClusterView;

/// Builds requests to a node, based on its current state.
pub(super) struct RequestBuilder<'a> {
    pub rng: &'a mut Rng,
    pub view: &'a ClusterView,
    pub rules: &'a Rules,
    pub nodes: &'a [i32],
    pub cluster_id: &'a str,
}

const METADATA_TOPIC: &str = "__cluster_metadata";
const METADATA_TOPIC_ID: &str = "AAAAAAAAAAAAAAAAAAAAAQ";

/// The directory id that `kraftsim drive` and its Java counterpart assign to a node.
pub(super) fn directory_id(node: i32) -> String {
    use base64::Engine as _;
    let mut bytes = [0; 16];
    bytes[..8].copy_from_slice(&0x4b72_6166_7453_6d00_u64.to_be_bytes());
    bytes[8..].copy_from_slice(&i64::from(node).to_be_bytes());
    base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(bytes)
}

impl RequestBuilder<'_> {
    pub(super) fn request(&mut self, node: i32) -> Value {
        let api = self.one_of(&[
            ApiKey::Vote,
            ApiKey::Vote,
            ApiKey::BeginQuorumEpoch,
            ApiKey::EndQuorumEpoch,
            ApiKey::Fetch,
            ApiKey::Fetch,
            ApiKey::FetchSnapshot,
            ApiKey::AddRaftVoter,
            ApiKey::RemoveRaftVoter,
            ApiKey::UpdateRaftVoter,
            ApiKey::DescribeQuorum,
        ]);
        // Releases before 3.9 lack the voter change APIs.
        let is_supported = api.latest_version(&self.rules.raft) >= 0;
        let api = if is_supported {
            api
        } else {
            ApiKey::DescribeQuorum
        };
        let max_version = api.latest_version(&self.rules.raft);
        let min_version = if api == ApiKey::Fetch { 12 } else { 0 };
        let version = if self.rng.chance(6, 10) {
            max_version
        } else {
            min_version + self.rng.below((max_version - min_version + 1) as u64) as i16
        };
        let body = match api {
            ApiKey::Vote => self.vote(node, version),
            ApiKey::BeginQuorumEpoch => self.begin_quorum_epoch(node, version),
            ApiKey::EndQuorumEpoch => self.end_quorum_epoch(node, version),
            ApiKey::Fetch => self.fetch(node, version),
            ApiKey::FetchSnapshot => self.fetch_snapshot(node, version),
            ApiKey::AddRaftVoter => self.add_voter(version),
            ApiKey::RemoveRaftVoter => self.remove_voter(),
            ApiKey::UpdateRaftVoter => self.update_voter(node),
            _ => json!({ "topics": Self::topics_field(&json!({ "partitionIndex": 0 })) }),
        };
        json!({ "cmd": "request", "node": node, "api": api.name(), "version": version, "body": body })
    }

    fn one_of<T: Copy>(&mut self, items: &[T]) -> T {
        *self.rng.pick(items).expect("there are choices")
    }

    fn random_cluster_id(&mut self) -> Value {
        match self.rng.below(12) {
            0 => Value::Null,
            1 => "d3JvbmctY2x1c3Rlci1pZA".into(),
            _ => self.cluster_id.into(),
        }
    }

    fn random_node_id(&mut self) -> i32 {
        match self.rng.below(12) {
            0 => -1,
            1 => 99,
            _ => *self.rng.pick(self.nodes).unwrap_or(&1),
        }
    }

    fn random_directory_id(&mut self, node_id: i32) -> String {
        match self.rng.below(8) {
            0 => "AAAAAAAAAAAAAAAAAAAAAA".to_owned(),
            1 => directory_id(node_id + 50),
            _ => directory_id(node_id),
        }
    }

    fn perturb(&mut self, value: i64) -> i64 {
        match self.rng.below(8) {
            0 => value - 1,
            1 => value + 1,
            2 => value - 2,
            _ => value,
        }
    }

    fn random_epoch(&mut self, node: i32) -> i64 {
        let epoch = i64::from(self.view.state(node).epoch);
        self.perturb(epoch)
    }

    fn endpoints(&mut self, node_id: i32) -> Value {
        let name = if self.rng.chance(1, 10) {
            "OTHER"
        } else {
            "CONTROLLER"
        };
        let port = if self.nodes.contains(&node_id) {
            9000 + node_id
        } else {
            9000 + self.nodes[0]
        };
        if self.rng.chance(1, 10) {
            return json!([]);
        }
        json!([{ "name": name, "host": "localhost", "port": port }])
    }

    fn topics_field(partition: &Value) -> Value {
        json!([{ "topicName": METADATA_TOPIC, "partitions": [partition] }])
    }

    fn vote(&mut self, node: i32, version: i16) -> Value {
        let prefix = if self.rules.features.line <= ReleaseLine::V3_9 {
            "candidate"
        } else {
            "replica"
        };
        let candidate = self.random_node_id();
        let receiver = if self.rng.chance(1, 8) {
            self.random_node_id()
        } else {
            node
        };
        let (log_end, last_epoch) = (self.view.state(node).log_end, self.view.last_epoch(node));
        let mut partition = json!({
            "partitionIndex": 0,
            "lastOffsetEpoch": self.perturb(last_epoch),
            "lastOffset": self.perturb(log_end),
        });
        let epoch = self.random_epoch(node) + i64::from(self.rng.chance(1, 2));
        partition[format!("{prefix}Epoch")] = epoch.into();
        partition[format!("{prefix}Id")] = candidate.into();
        let mut body = json!({ "clusterId": self.random_cluster_id() });
        if version >= 1 {
            partition[format!("{prefix}DirectoryId")] = self.random_directory_id(candidate).into();
            partition["voterDirectoryId"] = self.random_directory_id(receiver).into();
            body["voterId"] = receiver.into();
        }
        if version >= 2 {
            partition["preVote"] = self.rng.chance(1, 2).into();
        }
        body["topics"] = Self::topics_field(&partition);
        if self.rng.chance(1, 25) {
            body["topics"] = json!([]);
        }
        body
    }

    fn random_leader_id(&mut self, node: i32) -> i32 {
        let leader = self.view.state(node).leader;
        if leader >= 0 && self.rng.chance(7, 10) {
            leader
        } else {
            self.random_node_id()
        }
    }

    fn begin_quorum_epoch(&mut self, node: i32, version: i16) -> Value {
        let leader = self.random_leader_id(node);
        let mut partition = json!({ "partitionIndex": 0, "leaderId": leader, "leaderEpoch": self.random_epoch(node) });
        let mut body = json!({ "clusterId": self.random_cluster_id() });
        if version >= 1 {
            partition["voterDirectoryId"] = self.random_directory_id(node).into();
            body["voterId"] = node.into();
            body["leaderEndpoints"] = self.endpoints(leader);
        }
        body["topics"] = Self::topics_field(&partition);
        body
    }

    fn end_quorum_epoch(&mut self, node: i32, version: i16) -> Value {
        let leader = self.random_leader_id(node);
        let mut partition = json!({ "partitionIndex": 0, "leaderId": leader, "leaderEpoch": self.random_epoch(node) });
        let mut body = json!({ "clusterId": self.random_cluster_id() });
        let mut nodes = self.nodes.to_vec();
        self.rng.shuffle(&mut nodes);
        if version >= 1 {
            let candidates = nodes.iter().map(
                |id| json!({ "candidateId": id, "candidateDirectoryId": self.random_directory_id(*id) }),
            );
            partition["preferredCandidates"] = candidates.collect();
            body["leaderEndpoints"] = self.endpoints(leader);
        } else {
            partition["preferredSuccessors"] = json!(nodes);
        }
        body["topics"] = Self::topics_field(&partition);
        body
    }

    fn fetch(&mut self, node: i32, version: i16) -> Value {
        let replica = self.random_node_id();
        let (log_end, last_epoch) = (self.view.state(node).log_end, self.view.last_epoch(node));
        let lag = self.rng.below(4) as i64;
        let mut partition = json!({
            "partition": 0,
            "currentLeaderEpoch": self.random_epoch(node),
            "fetchOffset": if self.rng.chance(1, 4) { self.rng.below(4) as i64 } else { log_end - lag },
            "lastFetchedEpoch": self.perturb(last_epoch),
            "logStartOffset": -1,
            "partitionMaxBytes": 0,
        });
        if version >= 17 && self.rng.chance(3, 4) {
            partition["replicaDirectoryId"] = self.random_directory_id(replica).into();
        }
        if version >= 18 && self.rng.chance(3, 4) {
            let high_watermark = self.view.state(node).high_watermark;
            partition["highWatermark"] = self.perturb(high_watermark).into();
        }
        let mut topic = json!({ "partitions": [partition] });
        if version >= 13 {
            topic["topicId"] = METADATA_TOPIC_ID.into();
        } else {
            topic["topic"] = METADATA_TOPIC.into();
        }
        let mut body = json!({
            "maxWaitMs": self.one_of(&[0, 100, 500, -1]), "minBytes": 0,
            "maxBytes": self.one_of(&[0, 1, 200, 1_000_000]),
            "isolationLevel": 0, "sessionId": 0, "sessionEpoch": -1, "topics": [topic],
            "forgottenTopicsData": [], "rackId": "",
        });
        if self.rng.chance(9, 10) {
            body["clusterId"] = self.random_cluster_id();
        }
        if version >= 15 {
            body["replicaState"] = json!({ "replicaId": replica, "replicaEpoch": -1 });
        } else {
            body["replicaId"] = replica.into();
        }
        body
    }

    fn fetch_snapshot(&mut self, node: i32, version: i16) -> Value {
        let replica = self.random_node_id();
        let snapshot_id = self.view.state(node).snapshot;
        let (offset, epoch) = snapshot_id
            .as_deref()
            .and_then(|id| id.split_once('-'))
            .unwrap_or(("3", "1"));
        let number = |text: &str| text.parse::<i64>().unwrap_or(0);
        let (offset, epoch) = (number(offset), number(epoch));
        let mut partition = json!({
            "partition": 0,
            "currentLeaderEpoch": self.random_epoch(node),
            "snapshotId": { "endOffset": self.perturb(offset), "epoch": epoch },
            "position": self.one_of(&[0, 0, 5, 100, -1, 100_000]),
        });
        if version >= 1 && self.rng.chance(3, 4) {
            partition["replicaDirectoryId"] = self.random_directory_id(replica).into();
        }
        let mut body = json!({
            "replicaId": replica, "maxBytes": self.one_of(&[0, 50, 10_000]),
            "topics": [{ "name": METADATA_TOPIC, "partitions": [partition] }],
        });
        if self.rng.chance(9, 10) {
            body["clusterId"] = self.random_cluster_id();
        }
        body
    }

    fn add_voter(&mut self, version: i16) -> Value {
        let voter = self.random_node_id();
        let mut body = json!({
            "clusterId": self.random_cluster_id(), "timeoutMs": self.one_of(&[0, 100, 1000]),
            "voterId": voter, "voterDirectoryId": self.random_directory_id(voter), "listeners": self.endpoints(voter),
        });
        if version >= 1 {
            body["ackWhenCommitted"] = self.rng.chance(1, 2).into();
        }
        body
    }

    fn remove_voter(&mut self) -> Value {
        let voter = self.random_node_id();
        json!({ "clusterId": self.random_cluster_id(), "voterId": voter, "voterDirectoryId": self.random_directory_id(voter) })
    }

    fn update_voter(&mut self, node: i32) -> Value {
        let voter = self.random_node_id();
        let (min, max) = self.one_of(&[(0, 1), (0, 1), (0, 0), (1, 1), (2, 3)]);
        json!({
            "clusterId": self.random_cluster_id(), "currentLeaderEpoch": self.random_epoch(node), "voterId": voter,
            "voterDirectoryId": self.random_directory_id(voter), "listeners": self.endpoints(voter),
            "kRaftVersionFeature": { "minSupportedVersion": min, "maxSupportedVersion": max },
        })
    }
}

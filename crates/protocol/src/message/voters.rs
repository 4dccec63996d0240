//! The RPCs that change the voter set. The `*Data` structs mirror Kafka's wire schema.

use std::sync::Arc;

use records::Uuid;
use records::wire::message;

use super::errors::Errors;
use super::macros::rpc;
use super::rpc::{ContentError, KRaftVersionFeatureData, ListenerData, Rpc, parse_port};
use crate::{Address, Endpoints, SupportedVersionRange};

rpc! {
    /// `ADD_RAFT_VOTER` (KIP-853).
    pub struct AddRaftVoterRequest in AddRaftVoterRequestData {
        /// `None` skips the cluster id check.
        cluster_id: Option<Arc<str>> = "clusterId";
        /// How long the sender waits for the response, in ms.
        timeout_ms: i32 = "timeoutMs";
        voter_id: i32 = "voterId";
        voter_directory_id: Uuid = "voterDirectoryId";
        listeners: Endpoints as Vec<ListenerData> = "listeners";
        /// Whether the leader responds only after the change is committed. If not, it responds after the append (v1+).
        ack_when_committed: bool = "ackWhenCommitted", since 1, default true;
    }
}

rpc! {
    /// `REMOVE_RAFT_VOTER` (KIP-853).
    pub struct RemoveRaftVoterRequest in RemoveRaftVoterRequestData {
        /// `None` skips the cluster id check.
        cluster_id: Option<Arc<str>> = "clusterId";
        voter_id: i32 = "voterId";
        voter_directory_id: Uuid = "voterDirectoryId";
    }
}

rpc! {
    /// Response to `ADD_RAFT_VOTER` and `REMOVE_RAFT_VOTER`.
    pub struct VoterChangeResponse in VoterChangeResponseData {
        // `-` marks a field that exists only on the wire.
        - throttle_time_ms: i32 = "throttleTimeMs";
        error_code: Errors = "errorCode";
        /// Explanation of the error; `None` if Kafka sends the standard text of the code.
        error_message: Option<String> = ignorable "errorMessage";
    }
}

impl VoterChangeResponse {
    /// A response with an error code and no error message.
    pub fn failed(error_code: Errors) -> Self {
        VoterChangeResponse {
            error_code,
            error_message: None,
        }
    }

    /// A response with an explanation.
    pub fn with_message(error_code: Errors, message: String) -> Self {
        VoterChangeResponse {
            error_code,
            error_message: Some(message),
        }
    }
}

rpc! {
    /// `UPDATE_RAFT_VOTER` (KIP-853).
    pub struct UpdateRaftVoterRequest in UpdateRaftVoterRequestData {
        cluster_id: Option<Arc<str>> = "clusterId";
        /// The sender's epoch.
        current_leader_epoch: i32 = "currentLeaderEpoch";
        voter_id: i32 = "voterId";
        voter_directory_id: Uuid = "voterDirectoryId";
        listeners: Endpoints as Vec<ListenerData> = "listeners";
        /// The levels of kraft.version that the voter supports.
        kraft_version_feature: SupportedVersionRange as KRaftVersionFeatureData = "kRaftVersionFeature";
    }
}

/// Response to [`UpdateRaftVoterRequest`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UpdateRaftVoterResponse {
    pub error_code: Errors,
    /// Leader known to the responder; −1 if unknown.
    pub leader_id: i32,
    /// The responder's epoch.
    pub leader_epoch: i32,
    /// Address of the leader, if it is known.
    pub leader_address: Option<Address>,
}

message! {
    /// Response to [`UpdateRaftVoterRequest`].
    pub struct UpdateRaftVoterResponseData {
        throttle_time_ms: i32 = "throttleTimeMs";
        error_code: Errors = "errorCode";
        current_leader: CurrentLeaderData = "currentLeader", tag 0;
    }

    /// The leader known to the responder.
    pub struct CurrentLeaderData {
        /// Node id of the leader; −1 if unknown.
        leader_id: i32 = "leaderId", default -1;
        leader_epoch: i32 = "leaderEpoch", default -1;
        /// Host of the leader; empty if unknown.
        host: Arc<str> = "host";
        port: i32 = "port";
    }
}

/// On the wire, an empty host stands for a `leader_address` of `None`.
impl Rpc for UpdateRaftVoterResponse {
    type Data = UpdateRaftVoterResponseData;

    fn to_data(&self, _: i16) -> UpdateRaftVoterResponseData {
        let mut leader = CurrentLeaderData {
            leader_id: self.leader_id,
            leader_epoch: self.leader_epoch,
            ..CurrentLeaderData::default()
        };
        if let Some(address) = &self.leader_address {
            leader.host = address.host.clone();
            leader.port = address.port.into();
        }
        UpdateRaftVoterResponseData {
            error_code: self.error_code,
            current_leader: leader,
            ..UpdateRaftVoterResponseData::default()
        }
    }

    fn from_data(data: UpdateRaftVoterResponseData, _: i16) -> Result<Self, ContentError> {
        let leader = data.current_leader;
        let port = parse_port(leader.port, "currentLeader.port")?;
        let host = Some(leader.host).filter(|host| !host.is_empty());
        Ok(UpdateRaftVoterResponse {
            error_code: data.error_code,
            leader_id: leader.leader_id,
            leader_epoch: leader.leader_epoch,
            leader_address: host.map(|host| Address { host, port }),
        })
    }
}

impl UpdateRaftVoterResponse {
    /// A response that contains only an error, as the network layer synthesizes it.
    pub fn failed(error_code: Errors) -> Self {
        UpdateRaftVoterResponse {
            error_code,
            leader_id: -1,
            leader_epoch: -1,
            leader_address: None,
        }
    }
}

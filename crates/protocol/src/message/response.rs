use super::api_key::ApiKey;
use super::api_versions::ApiVersionsResponse;
use super::describe_quorum::DescribeQuorumResponse;
use super::errors::Errors;
use super::fetch::FetchResponse;
use super::fetch_snapshot::FetchSnapshotResponse;
use super::quorum_epoch::QuorumEpochResponse;
use super::vote::VoteResponse;
use super::voters::{UpdateRaftVoterResponse, VoterChangeResponse};

/// The response to a [`Request`](super::Request) of the same API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Response {
    Vote(VoteResponse),
    BeginQuorumEpoch(QuorumEpochResponse),
    EndQuorumEpoch(QuorumEpochResponse),
    Fetch(FetchResponse),
    FetchSnapshot(FetchSnapshotResponse),
    ApiVersions(ApiVersionsResponse),
    AddRaftVoter(VoterChangeResponse),
    RemoveRaftVoter(VoterChangeResponse),
    UpdateRaftVoter(UpdateRaftVoterResponse),
    DescribeQuorum(DescribeQuorumResponse),
}

impl Response {
    /// The error response that the network layer synthesizes if there is no response from the receiver:
    /// `BROKER_NOT_AVAILABLE` for a lost connection, or `UNSUPPORTED_VERSION` if the receiver does not support a
    /// suitable version.
    ///
    /// Source: `errorResponse` in `4.4:raft/…/RaftUtil.java`.
    pub fn failed(api: ApiKey, error: Errors) -> Self {
        match api {
            ApiKey::Vote => Self::Vote(VoteResponse::failed(error)),
            ApiKey::BeginQuorumEpoch => Self::BeginQuorumEpoch(QuorumEpochResponse::failed(error)),
            ApiKey::EndQuorumEpoch => Self::EndQuorumEpoch(QuorumEpochResponse::failed(error)),
            ApiKey::Fetch => Self::Fetch(FetchResponse::failed(error)),
            ApiKey::FetchSnapshot => Self::FetchSnapshot(FetchSnapshotResponse::failed(error)),
            ApiKey::ApiVersions => Self::ApiVersions(ApiVersionsResponse::failed(error)),
            ApiKey::AddRaftVoter => Self::AddRaftVoter(VoterChangeResponse::failed(error)),
            ApiKey::RemoveRaftVoter => Self::RemoveRaftVoter(VoterChangeResponse::failed(error)),
            ApiKey::UpdateRaftVoter => {
                Self::UpdateRaftVoter(UpdateRaftVoterResponse::failed(error))
            }
            ApiKey::DescribeQuorum => Self::DescribeQuorum(DescribeQuorumResponse::failed(error)),
        }
    }

    pub fn api(&self) -> ApiKey {
        match self {
            Self::Vote(_) => ApiKey::Vote,
            Self::BeginQuorumEpoch(_) => ApiKey::BeginQuorumEpoch,
            Self::EndQuorumEpoch(_) => ApiKey::EndQuorumEpoch,
            Self::Fetch(_) => ApiKey::Fetch,
            Self::FetchSnapshot(_) => ApiKey::FetchSnapshot,
            Self::ApiVersions(_) => ApiKey::ApiVersions,
            Self::AddRaftVoter(_) => ApiKey::AddRaftVoter,
            Self::RemoveRaftVoter(_) => ApiKey::RemoveRaftVoter,
            Self::UpdateRaftVoter(_) => ApiKey::UpdateRaftVoter,
            Self::DescribeQuorum(_) => ApiKey::DescribeQuorum,
        }
    }

    pub fn top_level_error(&self) -> Errors {
        match self {
            Self::Vote(r) => r.error_code,
            Self::BeginQuorumEpoch(r) | Self::EndQuorumEpoch(r) => r.error_code,
            Self::Fetch(r) => r.error_code,
            Self::FetchSnapshot(r) => r.error_code,
            Self::ApiVersions(r) => r.error_code,
            Self::AddRaftVoter(r) | Self::RemoveRaftVoter(r) => r.error_code,
            Self::UpdateRaftVoter(r) => r.error_code,
            Self::DescribeQuorum(r) => r.error_code,
        }
    }

    /// The error code of the partition; `None` if the response has no partition.
    pub fn partition_error(&self) -> Option<Errors> {
        Some(match self {
            Self::Vote(vote) => vote.partition.as_ref()?.error_code,
            Self::BeginQuorumEpoch(epoch) | Self::EndQuorumEpoch(epoch) => {
                epoch.partition.as_ref()?.error_code
            }
            Self::Fetch(fetch) => fetch.partition.as_ref()?.error_code,
            Self::FetchSnapshot(fetch) => fetch.partition.as_ref()?.error_code,
            Self::DescribeQuorum(quorum) => quorum.partition.as_ref()?.error_code,
            _ => return None,
        })
    }
}

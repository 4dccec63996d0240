use super::api_key::ApiKey;
use super::api_versions::ApiVersionsResponse;
use super::describe_quorum::DescribeQuorumResponse;
use super::errors::Errors;
use super::fetch::FetchResponse;
use super::fetch_snapshot::FetchSnapshotResponse;
use super::quorum_epoch::QuorumEpochResponse;
use super::vote::VoteResponse;
use super::voters::{UpdateRaftVoterResponse, VoterChangeResponse};

/// Each variant has the name of its [`ApiKey`].
macro_rules! responses {
    ($($api:ident($body:ident),)*) => {
        /// The response to a [`Request`](super::Request) of the same API.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum Response {
            $($api($body),)*
        }

        impl Response {
            /// The error response that the network layer synthesizes if there is no response from the receiver:
            /// `BROKER_NOT_AVAILABLE` for a lost connection, or `UNSUPPORTED_VERSION` if the receiver does not support a
            /// suitable version.
            ///
            /// Source: `errorResponse` in `4.4:raft/…/RaftUtil.java`.
            pub fn failed(api: ApiKey, error: Errors) -> Self {
                match api {
                    $(ApiKey::$api => Self::$api($body::failed(error)),)*
                }
            }

            pub fn api(&self) -> ApiKey {
                match self {
                    $(Self::$api(_) => ApiKey::$api,)*
                }
            }

            pub fn top_level_error(&self) -> Errors {
                match self {
                    $(Self::$api(body) => body.error_code,)*
                }
            }
        }
    };
}

responses! {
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

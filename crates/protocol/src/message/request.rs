use records::wire::Described as _;
use releases::raft::RaftApiVersions;

use super::api_key::{ApiKey, UnsupportedVersion};
use super::fetch::FetchRequest;
use super::fetch_snapshot::FetchSnapshotRequest;
use super::quorum_epoch::{BeginQuorumEpochRequest, EndQuorumEpochRequest};
use super::rpc::Rpc;
use super::vote::VoteRequest;
use super::voters::{AddRaftVoterRequest, RemoveRaftVoterRequest, UpdateRaftVoterRequest};

/// All requests that a replica sends or handles.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Requests a vote or a pre-vote.
    Vote(VoteRequest),
    /// The sender announces that it leads this epoch.
    BeginQuorumEpoch(BeginQuorumEpochRequest),
    /// The sender announces that it resigns as the leader of this epoch.
    EndQuorumEpoch(EndQuorumEpochRequest),
    Fetch(FetchRequest),
    /// Requests a part of a snapshot.
    FetchSnapshot(FetchSnapshotRequest),
    /// Requests the `kraft.version` levels that a replica supports, before the leader adds it as a voter.
    ApiVersions,
    AddRaftVoter(AddRaftVoterRequest),
    RemoveRaftVoter(RemoveRaftVoterRequest),
    /// A voter sends its endpoints and its supported kraft.version levels to the leader.
    UpdateRaftVoter(UpdateRaftVoterRequest),
    /// Requests the state of the quorum from the leader.
    DescribeQuorum,
}

impl Request {
    pub fn api(&self) -> ApiKey {
        match self {
            Self::Vote(_) => ApiKey::Vote,
            Self::BeginQuorumEpoch(_) => ApiKey::BeginQuorumEpoch,
            Self::EndQuorumEpoch(_) => ApiKey::EndQuorumEpoch,
            Self::Fetch(_) => ApiKey::Fetch,
            Self::FetchSnapshot(_) => ApiKey::FetchSnapshot,
            Self::ApiVersions => ApiKey::ApiVersions,
            Self::AddRaftVoter(_) => ApiKey::AddRaftVoter,
            Self::RemoveRaftVoter(_) => ApiKey::RemoveRaftVoter,
            Self::UpdateRaftVoter(_) => ApiKey::UpdateRaftVoter,
            Self::DescribeQuorum => ApiKey::DescribeQuorum,
        }
    }

    /// The request as a receiver reads it after it was sent in `version`. Fails if that version cannot represent a required value.
    pub fn at_version(self, version: i16) -> Result<Request, UnsupportedVersion> {
        let api = self.api();
        // The newest version across all releases has every field, so there is nothing to drop.
        let known_versions = RaftApiVersions::versions_of_any(api.code());
        if known_versions.is_some_and(|versions| version >= *versions.end()) {
            return Ok(self);
        }
        let converted = match &self {
            Self::Vote(vote) => downgrade(vote, version).map(Self::Vote),
            Self::BeginQuorumEpoch(begin) => downgrade(begin, version).map(Self::BeginQuorumEpoch),
            Self::EndQuorumEpoch(end) => downgrade(end, version).map(Self::EndQuorumEpoch),
            Self::Fetch(fetch) => downgrade(fetch, version).map(Self::Fetch),
            Self::FetchSnapshot(fetch) => downgrade(fetch, version).map(Self::FetchSnapshot),
            Self::AddRaftVoter(add) => downgrade(add, version).map(Self::AddRaftVoter),
            Self::RemoveRaftVoter(remove) => downgrade(remove, version).map(Self::RemoveRaftVoter),
            Self::UpdateRaftVoter(update) => downgrade(update, version).map(Self::UpdateRaftVoter),
            Self::ApiVersions | Self::DescribeQuorum => return Ok(self),
        };
        converted.ok_or(UnsupportedVersion { api, version })
    }
}

/// Resets the ignorable fields that `version` lacks; `None` if it lacks a non-ignorable field that is set.
fn downgrade<R: Rpc>(message: &R, version: i16) -> Option<R> {
    let mut data = message.to_data(version);
    data.reduce(version).ok()?;
    R::from_data(data, version).ok()
}

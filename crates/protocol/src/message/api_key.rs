use std::fmt;

use releases::RaftRules;

/// The API of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ApiKey {
    /// API key 1.
    Fetch,
    /// API key 18.
    ApiVersions,
    /// API key 52.
    Vote,
    /// API key 53.
    BeginQuorumEpoch,
    /// API key 54.
    EndQuorumEpoch,
    /// API key 55.
    DescribeQuorum,
    /// API key 59.
    FetchSnapshot,
    /// API key 80.
    AddRaftVoter,
    /// API key 81.
    RemoveRaftVoter,
    /// API key 82.
    UpdateRaftVoter,
}

impl ApiKey {
    /// All APIs, ordered by number.
    pub const ALL: [ApiKey; 10] = [
        ApiKey::Fetch,
        ApiKey::ApiVersions,
        ApiKey::Vote,
        ApiKey::BeginQuorumEpoch,
        ApiKey::EndQuorumEpoch,
        ApiKey::DescribeQuorum,
        ApiKey::FetchSnapshot,
        ApiKey::AddRaftVoter,
        ApiKey::RemoveRaftVoter,
        ApiKey::UpdateRaftVoter,
    ];

    /// The number of the API on the wire.
    pub fn code(self) -> i16 {
        [1, 18, 52, 53, 54, 55, 59, 80, 81, 82][self as usize]
    }

    /// Kafka's name in upper case, which the scenario language also uses.
    pub fn name(self) -> &'static str {
        [
            "FETCH",
            "API_VERSIONS",
            "VOTE",
            "BEGIN_QUORUM_EPOCH",
            "END_QUORUM_EPOCH",
            "DESCRIBE_QUORUM",
            "FETCH_SNAPSHOT",
            "ADD_RAFT_VOTER",
            "REMOVE_RAFT_VOTER",
            "UPDATE_RAFT_VOTER",
        ][self as usize]
    }

    /// The newest version that a release supports; −1 if it does not have the API.
    pub fn latest_version(self, rules: &RaftRules) -> i16 {
        let versions = rules.api_versions.versions(self.code());
        versions.map_or(-1, |versions| *versions.end())
    }

    /// The version that two releases use between each other.
    pub fn common_version(self, local: &RaftRules, remote: &RaftRules) -> i16 {
        self.latest_version(local).min(self.latest_version(remote))
    }
}

impl fmt::Display for ApiKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A request contains a value that the version cannot represent. The sender receives `UNSUPPORTED_VERSION`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{api} in version {version} cannot say this")]
pub struct UnsupportedVersion {
    pub api: ApiKey,
    pub version: i16,
}

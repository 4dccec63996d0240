use releases::RaftRules;

/// An API that Raft uses. [`Self::code`] returns its numeric key.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr, strum::Display,
)]
#[strum(serialize_all = "SCREAMING_SNAKE_CASE")]
pub enum ApiKey {
    Fetch,
    ApiVersions,
    Vote,
    BeginQuorumEpoch,
    EndQuorumEpoch,
    DescribeQuorum,
    FetchSnapshot,
    AddRaftVoter,
    RemoveRaftVoter,
    UpdateRaftVoter,
}

impl ApiKey {
    /// All APIs, ordered by API key.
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

    /// The numeric API key.
    pub fn code(self) -> i16 {
        [1, 18, 52, 53, 54, 55, 59, 80, 81, 82][self as usize]
    }

    /// Kafka's name in upper case, which the scenario language also uses.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The newest version of this API in the Kafka release that `rules` describes; −1 if the release lacks the API.
    pub fn latest_version(self, rules: &RaftRules) -> i16 {
        let versions = rules.api_versions.versions(self.code());
        versions.map_or(-1, |versions| *versions.end())
    }

    /// The newest version that both Kafka releases support; −1 if either lacks the API.
    pub fn common_version(self, local: &RaftRules, remote: &RaftRules) -> i16 {
        self.latest_version(local).min(self.latest_version(remote))
    }
}

/// A request contains a value that its API version cannot represent. The sender receives `UNSUPPORTED_VERSION`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{api} in version {version} cannot say this")]
pub struct UnsupportedVersion {
    pub api: ApiKey,
    pub version: i16,
}

use releases::RaftRules;

/// Each row has an API, its numeric key, and its name in the kinds of messages.
macro_rules! api_keys {
    ($($api:ident = $code:literal, $kind:literal;)*) => {
        /// An API that Raft uses. [`Self::code`] returns its numeric key.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr, strum::Display)]
        #[strum(serialize_all = "SCREAMING_SNAKE_CASE")]
        pub enum ApiKey {
            $($api,)*
        }

        impl ApiKey {
            /// All APIs, ordered by API key.
            pub const ALL: [ApiKey; 10] = [$(ApiKey::$api),*];

            /// The numeric API key.
            pub fn code(self) -> i16 {
                [$($code),*][self as usize]
            }

            /// The names of the API, its request and its response in Kafka's schemas.
            pub(crate) fn schema_names(self) -> [&'static str; 3] {
                match self {
                    $(Self::$api => [stringify!($api), concat!(stringify!($api), "Request"), concat!(stringify!($api), "Response")],)*
                }
            }

            pub(crate) fn request_kind(self) -> &'static str {
                match self {
                    $(Self::$api => concat!($kind, "-request"),)*
                }
            }

            pub(crate) fn response_kind(self) -> &'static str {
                match self {
                    $(Self::$api => concat!($kind, "-response"),)*
                }
            }
        }
    };
}

api_keys! {
    Fetch = 1, "fetch";
    ApiVersions = 18, "api-versions";
    Vote = 52, "vote";
    BeginQuorumEpoch = 53, "begin-quorum-epoch";
    EndQuorumEpoch = 54, "end-quorum-epoch";
    DescribeQuorum = 55, "describe-quorum";
    FetchSnapshot = 59, "fetch-snapshot";
    AddRaftVoter = 80, "add-raft-voter";
    RemoveRaftVoter = 81, "remove-raft-voter";
    UpdateRaftVoter = 82, "update-raft-voter";
}

impl ApiKey {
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

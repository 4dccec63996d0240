//! [`FormatRequest`]: the options of `kafka-storage format`, before they are checked.

/// The options of one `format` command, in addition to the server's configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FormatRequest {
    /// `--cluster-id`; any text.
    pub cluster_id: String,
    /// `--standalone`, `--initial-controllers` or `--no-initial-controllers`.
    pub quorum: QuorumFlag,
    /// `--release-version`: `4.0`, `4.0.1` or `4.0-IV3`.
    pub release_version: Option<String>,
    /// All `--feature` options, each as `NAME=LEVEL`. If a name appears several times, the last one applies.
    pub features: Vec<String>,
    /// All `--add-scram` options, each as `MECHANISM=[…]`.
    pub scram: Vec<String>,
    /// `Skipped` with `--ignore-formatted`, otherwise `Refused`.
    pub already_formatted: AlreadyFormatted,
}

impl FormatRequest {
    /// A request with only the cluster id.
    pub fn new(cluster_id: impl Into<String>) -> Self {
        FormatRequest {
            cluster_id: cluster_id.into(),
            quorum: QuorumFlag::None,
            release_version: None,
            features: Vec::new(),
            scram: Vec::new(),
            already_formatted: AlreadyFormatted::Refused,
        }
    }
}

/// The option that sets the initial voters of the quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuorumFlag {
    /// No option: the voters are static, or the node is a broker.
    None,
    /// This node is the only voter.
    Standalone,
    /// The voters in the form `ID@HOST:PORT:DIRECTORY-ID,…`.
    InitialControllers(String),
    /// The node will learn the voters from other nodes.
    NoInitialControllers,
}

/// What happens if a directory already has a `meta.properties`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AlreadyFormatted {
    /// The whole command is refused.
    Refused,
    /// These directories are not changed, and the others are formatted.
    Skipped,
}

/// An operation that Kafka's documentation does not support. [`Self::description`] explains each variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum UnsupportedOperation {
    OlderThanTool,
    UnknownLevel,
    UnsupportedLevel,
    KRaftVersionTooEarly,
    Downgrade,
    StaticVoters,
    ImpossibleVoters,
    MajorityLost,
}

impl UnsupportedOperation {
    pub const ALL: [UnsupportedOperation; 8] = [
        Self::OlderThanTool,
        Self::UnknownLevel,
        Self::UnsupportedLevel,
        Self::KRaftVersionTooEarly,
        Self::Downgrade,
        Self::StaticVoters,
        Self::ImpossibleVoters,
        Self::MajorityLost,
    ];

    /// The text that identifies the operation in JSON and in stored results. Use [`Self::description`] for human output.
    pub fn name(self) -> &'static str {
        match self {
            Self::OlderThanTool => {
                "starts a server older than the kafka-storage, 4.4 or later, that formatted its directory"
            }
            Self::UnknownLevel => {
                "starts a server that does not know a finalized level, or the one that its directory was formatted with"
            }
            Self::UnsupportedLevel => "asks for a level that the running release does not support",
            Self::KRaftVersionTooEarly => "raises kraft.version on a release before 4.1",
            Self::Downgrade => "lowers a feature although the levels between know other records",
            Self::StaticVoters => "changes voters at kraft.version 0",
            Self::ImpossibleVoters => "adds a voter twice, or removes one that is none or the last",
            Self::MajorityLost => "formats a majority of the voters anew",
        }
    }

    /// What the operator does, as a verb phrase for human output.
    pub fn description(self) -> &'static str {
        match self {
            Self::UnknownLevel => {
                "starts a server that does not support a finalized level, or the level that its directory was formatted with"
            }
            Self::UnsupportedLevel => "requests a level that the running release does not support",
            Self::Downgrade => {
                "downgrades a feature although there are metadata changes in between"
            }
            Self::ImpossibleVoters => {
                "adds a voter twice, or removes a non-voter or the last voter"
            }
            Self::MajorityLost => "reformats a majority of the voters",
            Self::OlderThanTool | Self::KRaftVersionTooEarly | Self::StaticVoters => self.name(),
        }
    }

    /// The page of Kafka's documentation, on branch 4.4, that rules the operation out.
    pub fn source(self) -> &'static str {
        match self {
            Self::OlderThanTool | Self::UnknownLevel | Self::UnsupportedLevel | Self::Downgrade => {
                "docs/getting-started/upgrade.md"
            }
            Self::KRaftVersionTooEarly
            | Self::StaticVoters
            | Self::ImpossibleVoters
            | Self::MajorityLost => "docs/operations/kraft.md",
        }
    }
}

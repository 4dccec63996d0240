/// An operation that Kafka's documentation does not support.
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
        UnsupportedOperation::OlderThanTool,
        UnsupportedOperation::UnknownLevel,
        UnsupportedOperation::UnsupportedLevel,
        UnsupportedOperation::KRaftVersionTooEarly,
        UnsupportedOperation::Downgrade,
        UnsupportedOperation::StaticVoters,
        UnsupportedOperation::ImpossibleVoters,
        UnsupportedOperation::MajorityLost,
    ];

    /// The text that identifies the operation in JSON and in stored results. Use [`Self::description`] for human output.
    pub fn name(self) -> &'static str {
        match self {
            UnsupportedOperation::OlderThanTool => {
                "starts a server older than the kafka-storage, 4.4 or later, that formatted its directory"
            }
            UnsupportedOperation::UnknownLevel => {
                "starts a server that does not know a finalized level, or the one that its directory was formatted with"
            }
            UnsupportedOperation::UnsupportedLevel => {
                "asks for a level that the running release does not support"
            }
            UnsupportedOperation::KRaftVersionTooEarly => {
                "raises kraft.version on a release before 4.1"
            }
            UnsupportedOperation::Downgrade => {
                "lowers a feature although the levels between know other records"
            }
            UnsupportedOperation::StaticVoters => "changes voters at kraft.version 0",
            UnsupportedOperation::ImpossibleVoters => {
                "adds a voter twice, or removes one that is none or the last"
            }
            UnsupportedOperation::MajorityLost => "formats a majority of the voters anew",
        }
    }

    /// What the operator does, as a verb phrase for human output.
    pub fn description(self) -> &'static str {
        match self {
            UnsupportedOperation::UnknownLevel => {
                "starts a server that does not support a finalized level, or the level that its directory was formatted with"
            }
            UnsupportedOperation::UnsupportedLevel => {
                "requests a level that the running release does not support"
            }
            UnsupportedOperation::Downgrade => {
                "downgrades a feature although there are metadata changes in between"
            }
            UnsupportedOperation::ImpossibleVoters => {
                "adds a voter twice, or removes a non-voter or the last voter"
            }
            UnsupportedOperation::MajorityLost => "reformats a majority of the voters",
            UnsupportedOperation::OlderThanTool
            | UnsupportedOperation::KRaftVersionTooEarly
            | UnsupportedOperation::StaticVoters => self.name(),
        }
    }

    /// The page of Kafka's documentation, on branch 4.4, that rules the operation out.
    pub fn source(self) -> &'static str {
        match self {
            UnsupportedOperation::OlderThanTool
            | UnsupportedOperation::UnknownLevel
            | UnsupportedOperation::UnsupportedLevel
            | UnsupportedOperation::Downgrade => "docs/getting-started/upgrade.md",
            UnsupportedOperation::KRaftVersionTooEarly
            | UnsupportedOperation::StaticVoters
            | UnsupportedOperation::ImpossibleVoters
            | UnsupportedOperation::MajorityLost => "docs/operations/kraft.md",
        }
    }
}

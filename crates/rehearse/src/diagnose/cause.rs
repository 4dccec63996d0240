/// What kind of thing is wrong. Programs can rely on the names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cause {
    NoVoterKnown,
    TooFewVoters,
    OtherDirectoryId,
    OtherAddress,
    OtherClusterId,
    DamagedFile,
    UnsupportedMetadataVersion,
    NoMetadataVersion,
    StartedTooEarly,
    LogsApart,
    /// What the process said is all that is known.
    OwnWords,
    Configuration,
    LogElsewhere,
    OtherNodeId,
    NotFormatted,
    EmptyLog,
    PartitionsElsewhere,
    BrokerExits,
}

impl Cause {
    /// The first eleven of [`Cause::all`]. The length is a part of the type, so it cannot grow.
    pub const ALL: [Cause; 11] = [
        Cause::NoVoterKnown,
        Cause::TooFewVoters,
        Cause::OtherDirectoryId,
        Cause::OtherAddress,
        Cause::OtherClusterId,
        Cause::DamagedFile,
        Cause::UnsupportedMetadataVersion,
        Cause::NoMetadataVersion,
        Cause::StartedTooEarly,
        Cause::LogsApart,
        Cause::OwnWords,
    ];

    /// Every cause, in the order of the type.
    pub fn all() -> impl Iterator<Item = Cause> {
        use Cause::{Configuration, EmptyLog, LogElsewhere, NotFormatted, OtherNodeId};
        Self::ALL.into_iter().chain([
            Configuration,
            LogElsewhere,
            OtherNodeId,
            NotFormatted,
            EmptyLog,
            Cause::PartitionsElsewhere,
            Cause::BrokerExits,
        ])
    }

    /// Its name in `--json` and on the page of causes.
    pub fn name(self) -> &'static str {
        self.told().0
    }

    /// What is wrong, in general.
    pub fn meaning(self) -> &'static str {
        self.told().1
    }

    fn told(self) -> (&'static str, &'static str) {
        match self {
            Cause::NoVoterKnown => (
                "no-voter-known",
                "neither the log nor the configuration names a voter",
            ),
            Cause::TooFewVoters => (
                "too-few-voters",
                "fewer than half of the voters are there, or exactly half",
            ),
            Cause::OtherDirectoryId => (
                "other-directory-id",
                "the voters record names another directory id than meta.properties",
            ),
            Cause::OtherAddress => (
                "other-address",
                "a voter is looked for where it does not listen",
            ),
            Cause::OtherClusterId => (
                "other-cluster-id",
                "the directories are of different clusters",
            ),
            Cause::DamagedFile => (
                "damaged-file",
                "a file is missing, cut, damaged, or does not belong there",
            ),
            Cause::UnsupportedMetadataVersion => (
                "unsupported-metadata-version",
                "the release does not support the metadata.version that it finds",
            ),
            Cause::NoMetadataVersion => (
                "no-metadata-version",
                "the log holds metadata, and no metadata.version (KAFKA-20839)",
            ),
            Cause::StartedTooEarly => (
                "started-too-early",
                "an empty node hears of a leader before it knows the voters",
            ),
            Cause::LogsApart => (
                "logs-apart",
                "some logs hold records that others lack, and an election may lose them",
            ),
            Cause::Configuration => (
                "configuration",
                "the configuration prevents a start or an election, or allows two leaders",
            ),
            Cause::LogElsewhere => (
                "log-elsewhere",
                "the metadata log is not in metadata.log.dir",
            ),
            Cause::OtherNodeId => (
                "other-node-id",
                "node.id differs from the id in meta.properties",
            ),
            Cause::NotFormatted => (
                "not-formatted",
                "one of several directories has no meta.properties",
            ),
            Cause::EmptyLog => (
                "empty-log",
                "the cluster begins with the bootstrap records that its first leader reads",
            ),
            Cause::PartitionsElsewhere => (
                "partitions-elsewhere",
                "no broker reads a directory with partition folders",
            ),
            Cause::BrokerExits => (
                "broker-exits",
                "a broker rejects its log directories or a topic config, or cannot register",
            ),
            Cause::OwnWords => (
                "own-words",
                "only what the process said at its end is known",
            ),
        }
    }
}

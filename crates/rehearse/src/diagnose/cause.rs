use strum::{EnumIter, EnumMessage, IntoEnumIterator as _, IntoStaticStr};

/// The category of a finding. The names are stable, so programs can rely on them. The prefix `Other` means "mismatched".
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, EnumIter, EnumMessage, IntoStaticStr,
)]
#[strum(serialize_all = "kebab-case")]
pub enum Cause {
    #[strum(message = "neither the log nor the configuration names a voter")]
    NoVoterKnown,
    #[strum(message = "at most half of the voters are running")]
    TooFewVoters,
    #[strum(
        message = "the voters or a registration name another directory id than meta.properties"
    )]
    OtherDirectoryId,
    #[strum(message = "a voter is expected at an address where it does not listen")]
    OtherAddress,
    #[strum(message = "the directories are of different clusters")]
    OtherClusterId,
    #[strum(message = "a file is missing, truncated, damaged, or does not belong there")]
    DamagedFile,
    #[strum(message = "the release does not support the metadata.version that it finds")]
    UnsupportedMetadataVersion,
    #[strum(message = "the log holds metadata, and no metadata.version (KAFKA-20839)")]
    NoMetadataVersion,
    #[strum(message = "an empty node learns of a leader before it knows the voters")]
    StartedTooEarly,
    #[strum(serialize = "logs-apart")]
    #[strum(message = "some logs hold records that others lack, and an election may lose them")]
    LogsDiffer,
    #[strum(serialize = "own-words")]
    #[strum(message = "only the error message of the process is known")]
    Unclassified,
    #[strum(
        message = "the configuration prevents a start, an election or a connection, or allows two leaders"
    )]
    Configuration,
    #[strum(message = "the metadata log is not in metadata.log.dir")]
    LogElsewhere,
    #[strum(message = "node.id differs from the id in meta.properties")]
    OtherNodeId,
    #[strum(message = "a log directory has no meta.properties")]
    NotFormatted,
    #[strum(message = "the cluster begins with the bootstrap records that its first leader reads")]
    EmptyLog,
    #[strum(message = "no broker reads a directory with partition folders")]
    PartitionsElsewhere,
    #[strum(message = "a broker rejects its log directories or a topic config, or cannot register")]
    BrokerExits,
    #[strum(message = "two brokers have the same directory.id, as after cloning a disk")]
    DuplicateDirectoryId,
    #[strum(message = "the stored voters differ from the configured ones, or from the roles")]
    OtherVoters,
    #[strum(message = "a replica that lacks records can become the leader of its partition")]
    ReplicaBehind,
    #[strum(message = "a partition folder has no readable partition.metadata")]
    PartitionWithoutTopicId,
    #[strum(message = "no given replica of a partition has its records any more")]
    ReplicasGone,
    #[strum(message = "the log is intact, but a bug of Kafka replays it wrongly at a restart")]
    UnsafeRestart,
}

impl Cause {
    pub fn all() -> impl Iterator<Item = Cause> {
        Self::iter()
    }

    /// The name in `--json` and in the manual.
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub fn description(self) -> &'static str {
        self.get_message().expect("each cause has a message")
    }
}

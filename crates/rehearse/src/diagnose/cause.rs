/// The category of a finding. The names are stable, so programs can rely on them. The prefix `Other` means "mismatched".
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
    /// The logs of the nodes differ, so an election may lose records.
    LogsDiffer,
    /// Unclassified: only the error message of the process is known.
    Unclassified,
    Configuration,
    LogElsewhere,
    OtherNodeId,
    NotFormatted,
    EmptyLog,
    PartitionsElsewhere,
    BrokerExits,
    DuplicateDirectoryId,
    OtherVoters,
    ReplicaBehind,
    PartitionWithoutTopicId,
    ReplicasGone,
    UnsafeRestart,
}

impl Cause {
    /// Only the first eleven causes, because the length is part of this public type. [`Cause::all`] yields every cause.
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
        Cause::LogsDiffer,
        Cause::Unclassified,
    ];

    pub fn all() -> impl Iterator<Item = Cause> {
        Self::ALL.into_iter().chain([
            Cause::Configuration,
            Cause::LogElsewhere,
            Cause::OtherNodeId,
            Cause::NotFormatted,
            Cause::EmptyLog,
            Cause::PartitionsElsewhere,
            Cause::BrokerExits,
            Cause::DuplicateDirectoryId,
            Cause::OtherVoters,
            Cause::ReplicaBehind,
            Cause::PartitionWithoutTopicId,
            Cause::ReplicasGone,
            Cause::UnsafeRestart,
        ])
    }

    /// The name in `--json` and in the manual.
    pub fn name(self) -> &'static str {
        TEXTS[self as usize].0
    }

    pub fn description(self) -> &'static str {
        TEXTS[self as usize].1
    }
}

/// The name and the description of each cause, in the order of the variants.
const TEXTS: [(&str, &str); 24] = [
    (
        "no-voter-known",
        "neither the log nor the configuration names a voter",
    ),
    ("too-few-voters", "at most half of the voters are running"),
    (
        "other-directory-id",
        "the voters or a registration name another directory id than meta.properties",
    ),
    (
        "other-address",
        "a voter is expected at an address where it does not listen",
    ),
    (
        "other-cluster-id",
        "the directories are of different clusters",
    ),
    (
        "damaged-file",
        "a file is missing, truncated, damaged, or does not belong there",
    ),
    (
        "unsupported-metadata-version",
        "the release does not support the metadata.version that it finds",
    ),
    (
        "no-metadata-version",
        "the log holds metadata, and no metadata.version (KAFKA-20839)",
    ),
    (
        "started-too-early",
        "an empty node learns of a leader before it knows the voters",
    ),
    (
        "logs-apart",
        "some logs hold records that others lack, and an election may lose them",
    ),
    (
        "own-words",
        "only the error message of the process is known",
    ),
    (
        "configuration",
        "the configuration prevents a start, an election or a connection, or allows two leaders",
    ),
    (
        "log-elsewhere",
        "the metadata log is not in metadata.log.dir",
    ),
    (
        "other-node-id",
        "node.id differs from the id in meta.properties",
    ),
    ("not-formatted", "a log directory has no meta.properties"),
    (
        "empty-log",
        "the cluster begins with the bootstrap records that its first leader reads",
    ),
    (
        "partitions-elsewhere",
        "no broker reads a directory with partition folders",
    ),
    (
        "broker-exits",
        "a broker rejects its log directories or a topic config, or cannot register",
    ),
    (
        "duplicate-directory-id",
        "two brokers have the same directory.id, as after cloning a disk",
    ),
    (
        "other-voters",
        "the stored voters differ from the configured ones, or from the roles",
    ),
    (
        "replica-behind",
        "a replica that lacks records can become the leader of its partition",
    ),
    (
        "partition-without-topic-id",
        "a partition folder has no readable partition.metadata",
    ),
    (
        "replicas-gone",
        "no given replica of a partition has its records any more",
    ),
    (
        "unsafe-restart",
        "the log is intact, but a bug of Kafka replays it wrongly at a restart",
    ),
];

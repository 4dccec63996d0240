//! Rules (behaviours that vary by release) for `kafka-storage`. The zero checkpoint is the snapshot at offset 0.
//! `field: Enum = A, since V4_0 B; "path"` means behaviour `A` before Kafka 4.0 and `B` from 4.0 on, as implemented in Kafka's `path`.

use crate::rule::{behaviours, rules};

behaviours! {
    /// The file to which the storage tool writes the bootstrap records.
    BootstrapFile {
        /// `bootstrap.checkpoint` in every log directory of every role. The tool writes a zero checkpoint only for a
        /// dynamic quorum with known voters, and this snapshot contains only control records.
        LegacyFile,
        /// The zero checkpoint in the metadata directory of a controller, together with the control records. The tool
        /// writes them to no other place, and does not change an old `bootstrap.checkpoint`.
        ZeroCheckpoint,
        /// The zero checkpoint in the metadata directory of a controller. The tool deletes an old
        /// `bootstrap.checkpoint`.
        ZeroCheckpointAndLegacyDeleted,
    }
    /// The metadata.version if neither `--release-version` nor `--feature metadata.version` is given.
    DefaultReleaseVersion {
        /// `inter.broker.protocol.version` if it is set, or else the newest production version. If unstable features
        /// are enabled, it is the newest unstable version.
        InterBrokerProtocolOrNewest,
        /// The newest production version. If unstable features are enabled, it is the newest unstable version.
        Newest,
        /// `inter.broker.protocol.version` if it is set, or else the newest production version. `--feature` overrides it.
        InterBrokerProtocolOrProduction,
    }
    /// What happens if the tool does not know the `--release-version`.
    UnknownReleaseVersion {
        /// The tool fails with an exception that contains the value, and in 4.0 and 4.1 also the supported range.
        Unexpected,
        /// The tool refuses the version, and lists the supported ones. A version that is not stable also counts as unknown.
        RefusedWithList,
    }
    /// The commands of the tool besides `format`, `info` and `random-uuid`.
    ToolCommands {
        /// There are no others.
        Basic,
        /// `version-mapping` and `feature-dependencies`.
        WithFeatureTables,
    }
    /// Whether the tool prints the bootstrap records that it writes.
    BootstrapListing {
        /// No.
        Silent,
        /// Yes, each feature record. For SCRAM credentials, it prints only that they are written.
        Printed,
    }
    /// Whether a node with `controller.quorum.voters` can be formatted with `--standalone` or
    /// `--initial-controllers`.
    StaticVotersWithDynamicFlag {
        /// No. The tool refuses `--standalone` and `--initial-controllers` for such a node.
        Refused,
        /// Yes. Nodes with the same cluster id can then form two quorums.
        Accepted,
    }
    /// When the formatter uses kraft.version 1.
    FormatKRaftVersion {
        /// If `controller.quorum.voters` is empty, for any metadata.version.
        WithoutStaticVoters,
        /// If `--standalone`, `--initial-controllers` or `--no-initial-controllers` is given, even with static
        /// voters. This requires metadata.version 3.9-IV0, so an older `--release-version` is refused.
        WithQuorumFlag,
        /// If `--standalone` or `--initial-controllers` is given. This requires metadata.version 3.9-IV0.
        WithInitialVoters,
    }
    /// The options of `format` for features and for dynamic quorums.
    FormatOptions {
        /// There are none.
        Basic,
        /// There is `--feature`, but not together with `--release-version`. Only metadata.version has an effect.
        MetadataVersionFeature,
        /// There are `--feature`, `--standalone`, `--initial-controllers` and `--no-initial-controllers`.
        FeaturesAndQuorum,
    }
    /// Whether the tool checks that the metadata.version supports a broker with several log directories.
    SeveralLogDirs {
        /// Yes. It refuses several log directories below 3.7-IV2.
        Checked,
        /// No.
        Unchecked,
    }
    /// What the tool does if the `meta.properties` of one directory is unreadable.
    UnreadableDirectory {
        /// The tool formats nothing.
        Refused,
        /// The tool formats the other directories.
        Skipped,
    }
}

rules! {
    /// Rules of the storage tool.
    StorageRules, "storage" {
        /// To which file does the storage tool write the bootstrap records?
        bootstrap_file: BootstrapFile = LegacyFile,
            since V4_4 ZeroCheckpoint,
            since Kip1170 ZeroCheckpointAndLegacyDeleted;
            "metadata/src/main/java/org/apache/kafka/metadata/storage/Formatter.java";
        /// Which metadata.version does the tool use if none is requested?
        default_release_version: DefaultReleaseVersion = InterBrokerProtocolOrProduction,
            since V3_9 InterBrokerProtocolOrNewest,
            since V4_0 Newest;
            "core/src/main/scala/kafka/tools/StorageTool.scala";
        /// What happens if the tool does not know the release version?
        unknown_release_version: UnknownReleaseVersion = Unexpected, since V4_2 RefusedWithList;
            "core/src/main/scala/kafka/tools/StorageTool.scala";
        /// Which commands does the tool have besides format, info and random-uuid?
        commands: ToolCommands = Basic, since V4_0 WithFeatureTables;
            "core/src/main/scala/kafka/tools/StorageTool.scala";
        /// Does the tool print the bootstrap records that it writes?
        bootstrap_listing: BootstrapListing = Silent, since V4_2 Printed;
            "metadata/src/main/java/org/apache/kafka/metadata/storage/Formatter.java";
        /// Can a node with static voters be formatted as part of a dynamic quorum?
        static_voters_with_dynamic_flag: StaticVotersWithDynamicFlag = Refused;
            "core/src/main/scala/kafka/tools/StorageTool.scala";
        /// When does the tool use kraft.version 1?
        kraft_version: FormatKRaftVersion = WithoutStaticVoters;
            "metadata/src/main/java/org/apache/kafka/metadata/storage/Formatter.java";
        /// Which options does format have for features and for dynamic quorums?
        format_options: FormatOptions = Basic,
            since V3_8 MetadataVersionFeature,
            since V3_9 FeaturesAndQuorum;
            "3.8:core/src/main/scala/kafka/tools/StorageTool.scala";
        /// Does the tool check the metadata.version of a broker with several log directories?
        several_log_dirs: SeveralLogDirs = Checked, since V3_9 Unchecked;
            "3.8:core/src/main/scala/kafka/tools/StorageTool.scala";
        /// What does the tool do if the `meta.properties` of one directory is unreadable?
        unreadable_directory: UnreadableDirectory = Skipped;
            "3.7:core/src/main/scala/kafka/tools/StorageTool.scala";
    }
}

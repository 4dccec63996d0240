//! Rules (behaviours that vary by release) for the source of a node's bootstrap records: the legacy file (`bootstrap.checkpoint`) or
//! the zero checkpoint (the snapshot at offset 0). An activation is Kafka's step of becoming the active controller.

use crate::rule::{behaviours, rules};

behaviours! {
    /// The bootstrap records of a node without a bootstrap file.
    DefaultSource {
        /// They contain the server's `inter.broker.protocol.version`, which always has a value. A value below 3.3-IV0
        /// is raised to 3.3-IV0.
        Configured,
        /// They contain the newest production metadata.version of the release, and no other feature.
        NewestProduction,
    }
    /// When a server checks that the release knows the metadata.version level in `bootstrap.checkpoint`.
    LegacyFileLevel {
        /// At startup, even if the file will never be used.
        CheckedAtStart,
        /// When an activation uses the file.
        CheckedAtActivation,
    }
    /// The control records that are allowed in `bootstrap.checkpoint`.
    LegacyControlRecords {
        /// Leader change, snapshot header and snapshot footer. The server exits at startup if there is any other.
        WithoutVoters,
        /// Leader change, snapshot header and footer, kraft.version and voters. A zero checkpoint that was renamed to
        /// `bootstrap.checkpoint` can therefore be read.
        AlsoVoters,
    }
    /// How the controller uses the metadata records of the zero checkpoint.
    ZeroCheckpointUse {
        /// The controller replays them as committed state, like the records of any snapshot. It writes none of them to the log.
        CommittedState,
        /// The controller ignores them, and closes the snapshot without reading it.
        Discarded,
        /// If there is at least one, they replace the bootstrap records that were read at startup.
        ReplacesSource,
        /// They are the bootstrap records. The legacy file is used only if the zero checkpoint has none. If both have records, the
        /// controller logs a warning.
        IsBootstrap,
    }
    /// Which file is used if both have bootstrap records (state 4 of KIP-1170).
    BothFiles {
        /// The zero checkpoint wins, unless `bootstrap.zero_checkpoint` discards it, as in 4.3.
        ZeroCheckpoint,
        /// The legacy file wins.
        LegacyFile,
        /// Neither: the node refuses to start.
        Refused,
    }
    /// Who deletes `bootstrap.checkpoint`.
    LegacyFileDeletion {
        /// Nobody does.
        Nobody,
        /// The storage tool does, when it formats the directory.
        Formatter,
        /// The node does, once it has loaded a committed metadata.version, and thus knows that the bootstrap is committed.
        AfterCommit,
        /// The node does, once it has loaded a snapshot other than the zero checkpoint: at startup, or from the leader.
        AfterSnapshot,
    }
    /// What a controller does if neither its log nor a file has bootstrap records.
    MissingFile {
        /// The controller bootstraps with the records of `bootstrap.default_source`.
        Default,
        /// The controller starts and votes, but exits when it has won an election and would have to bootstrap.
        RefusedAtActivation,
        /// The controller refuses to start with an empty log. If its log has records, but no complete bootstrap, it exits at its activation.
        RefusedAtStart,
    }
    /// Whether an activation writes the bootstrap records although the log has them.
    Rewrite {
        /// No. The drafts of KIP-1170 say that the controller rewrites them "if they have been successfully written in the past". The
        /// rule set kip-1170 reads that as "have not been".
        UnlessWritten,
        /// Yes, as those drafts say literally: every activation writes them. A failover then undoes later changes of the formatted
        /// users and feature levels.
        EvenIfWritten,
    }
}

rules! {
    /// Rules for the source of the bootstrap records.
    BootstrapRules, "bootstrap" {
        /// Which bootstrap records does a node have without a bootstrap file?
        default_source: DefaultSource = Configured, since V4_0 NewestProduction;
            "metadata/src/main/java/org/apache/kafka/metadata/bootstrap/BootstrapDirectory.java";
        /// When is the metadata.version in the legacy file checked?
        legacy_file_level: LegacyFileLevel = CheckedAtStart, since V4_0 CheckedAtActivation;
            "metadata/src/main/java/org/apache/kafka/metadata/bootstrap/BootstrapMetadata.java";
        /// Which control records are allowed in the legacy file?
        legacy_control_records: LegacyControlRecords = WithoutVoters, since V4_4 AlsoVoters;
            "metadata/src/main/java/org/apache/kafka/metadata/util/BatchFileReader.java";
        /// How does the controller use the metadata records in the zero checkpoint?
        zero_checkpoint: ZeroCheckpointUse = CommittedState,
            since V4_3 Discarded,
            since V4_4 ReplacesSource,
            since Kip1170 IsBootstrap;
            "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java";
        /// Which file wins if both the zero checkpoint and the legacy file have bootstrap records?
        both_files: BothFiles = ZeroCheckpoint;
            "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java";
        /// Who deletes the legacy file?
        legacy_file_deletion: LegacyFileDeletion = Nobody, since Kip1170 Formatter;
            "metadata/src/main/java/org/apache/kafka/metadata/storage/Formatter.java";
        /// May a controller bootstrap without a bootstrap file?
        missing_file: MissingFile = Default;
            "metadata/src/main/java/org/apache/kafka/metadata/bootstrap/BootstrapDirectory.java";
        /// Does an activation write the bootstrap records again if they have been written in the past?
        rewrite: Rewrite = UnlessWritten;
            "metadata/src/main/java/org/apache/kafka/controller/ActivationRecordsGenerator.java";
    }
}

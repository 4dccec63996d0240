//! Rules (behaviours that vary by release) for loading metadata. The zero checkpoint is the snapshot at offset 0.

use crate::rule::{behaviours, rules};

behaviours! {
    /// How the metadata loader handles the zero checkpoint.
    ZeroCheckpointLoad {
        /// The loader loads it like any other snapshot.
        LikeAnySnapshot,
        /// The loader closes it and ignores its content.
        Ignored,
    }
    /// When the loader discards the records of an aborted transaction.
    AbortedRecords {
        /// When it reads the abort record.
        ForgottenAtAbort,
        /// At the end of the callback, if no other record follows the abort. Otherwise it publishes them; this is a bug.
        ForgottenAtFlush,
    }
    /// When the loader sets Kafka's `hasSeenRecord` flag. Before that, it publishes nothing.
    RecordSeen {
        /// After any reset of the image, even by an empty snapshot.
        AnyImageReset,
        /// As soon as the image is not empty.
        ImageNotEmpty,
    }
    /// Whether the loader knows that its image ends at the end of a batch.
    BatchAlignment {
        /// No. A snapshot can be made from any published image.
        NotTracked,
        /// Yes. A snapshot can be made only from an image that ends at the end of a batch.
        Tracked,
    }
    /// When the counters that trigger a snapshot are reset.
    SnapshotCounters {
        /// When a snapshot is scheduled.
        ResetWhenScheduled,
        /// When the snapshot begins to be written.
        ResetWhenStarted,
    }
    /// What happens if an image to be published has no metadata.version.
    MissingMetadataVersion {
        /// It is published, and a default replaces the missing version.
        Published,
        /// It is an error.
        Fault,
    }
    /// The finalized features that a node reports to clients before it has loaded any metadata.
    UnknownFeatures {
        /// It reports the finalized features as unknown.
        SaidUnknown,
        /// It reports the release's oldest metadata.version as finalized; this is a bug.
        CalledOldest,
    }
    /// What happens if a broker registers a listener without a name.
    UnnamedListeners {
        /// The listener is accepted.
        Accepted,
        /// It is an error.
        Refused,
    }
    /// When partitions in a snapshot contain their eligible leader replicas.
    ElrInSnapshot {
        /// If the metadata.version has these fields.
        WithMetadataVersion,
        /// If the feature is enabled.
        WithFeature,
    }
}

rules! {
    /// Rules of the metadata loader and the snapshot generator.
    LoaderRules, "loader" {
        /// How does the loader handle the zero checkpoint?
        zero_checkpoint: ZeroCheckpointLoad = LikeAnySnapshot, since V4_3 Ignored;
            "metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java";
        /// When does the loader discard the records of an aborted transaction?
        aborted_records: AbortedRecords = ForgottenAtAbort;
            "metadata/src/main/java/org/apache/kafka/image/loader/MetadataBatchLoader.java";
        /// When does the loader count a record as seen?
        record_seen: RecordSeen = AnyImageReset, since V4_0 ImageNotEmpty;
            "metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java";
        /// Does the loader know whether an image ends at the end of a batch?
        batch_alignment: BatchAlignment = Tracked;
            "metadata/src/main/java/org/apache/kafka/image/loader/MetadataBatchLoader.java";
        /// When are the snapshot counters reset?
        snapshot_counters: SnapshotCounters = ResetWhenScheduled, since V4_0 ResetWhenStarted;
            "metadata/src/main/java/org/apache/kafka/image/publisher/SnapshotGenerator.java";
        /// What happens if an image to be published has no metadata.version?
        missing_metadata_version: MissingMetadataVersion = Published, since V4_0 Fault;
            "metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java";
        /// Which finalized features does a node report before it has loaded any metadata?
        unknown_features: UnknownFeatures = SaidUnknown;
            "metadata/src/main/java/org/apache/kafka/metadata/publisher/FeaturesPublisher.java";
        /// What happens if a broker registers a listener without a name?
        unnamed_listeners: UnnamedListeners = Accepted, since V4_1 Refused;
            "metadata/src/main/java/org/apache/kafka/metadata/BrokerRegistration.java";
        /// When do partitions in a snapshot contain their eligible leader replicas?
        elr_in_snapshot: ElrInSnapshot = WithMetadataVersion, since V4_0 WithFeature;
            "metadata/src/main/java/org/apache/kafka/metadata/PartitionRegistration.java";
    }
}

//! Rules (behaviours that vary by release) of the quorum controller. An activation is Kafka's step of becoming the active controller.

use crate::rule::{behaviours, rules};

behaviours! {
    /// How a new active controller decides whether the log is empty. If it is, the bootstrap records must be written.
    EmptyLogTest {
        /// The log is empty while the state contains no metadata record. A revert removes records from the state
        /// again.
        NoRecordInState,
        /// The log is empty until the process has replayed its first metadata record, committed or not. After that,
        /// nothing makes it empty again, not even a revert.
        NoRecordEverReplayed,
        /// The log is empty while the state has no metadata.version. A revert can remove the metadata.version again.
        MetadataVersionUnknown,
    }
    /// Whether the records of an open transaction count when a new active controller decides whether the log is empty.
    OpenTransactionRecords {
        /// They do not count.
        NotCounted,
        /// They count, although the activation then aborts the transaction; this is a bug.
        Counted,
    }
    /// How much of a multi-batch transaction a controller keeps if it loses leadership before the transaction is committed.
    TransactionAfterLeadership {
        /// The committed part.
        AsCommitted,
        /// No records. Whether it treats the transaction as open depends on what it wrote, not on what is committed; this is a bug.
        AsWritten,
    }
    /// The metadata.version that applies before any record contains one.
    MetadataVersionBeforeRecords {
        /// The oldest one, 3.0-IV1.
        Oldest,
        /// The newest production version of the release.
        NewestProduction,
        /// There is none, and reading it is an error.
        Absent,
    }
    /// Whether an activation writes the state of the `ZooKeeper` migration.
    ZkStateRecord {
        /// Yes, inside the bootstrap transaction if there is one.
        InTransaction,
        /// No.
        Never,
    }
    /// Whether an activation checks and reports the `ZooKeeper` migration.
    ZkMigration {
        /// Yes. `zookeeper.metadata.migration.enable` and the state record determine errors, log messages and the pre-migration mode.
        Supported,
        /// No. Support for migrations was removed.
        Gone,
    }
    /// Whether an activation writes `min.insync.replicas` for the whole cluster.
    ElrConfigRecord {
        /// Never.
        Never,
        /// If the bootstrap records enable eligible leader replicas.
        WhenElrEnabled,
    }
    /// The effect of replaying a feature record for `kraft.version`.
    KRaftVersionFeatureRecord {
        /// The controller stores the level, as for any other feature.
        Stored,
        /// The controller ignores the record. Only control records change kraft.version.
        Skipped,
    }
    /// How the active controller organizes its periodic work.
    PeriodicTasks {
        /// In separate deferred events. A failure is handled like the failure of any other event.
        DeferredEvents,
        /// With a task manager. A failed task is counted and retried, and the controller stays active.
        TaskManager,
    }
    /// What happens if an update changes several features and one of them is refused.
    FeatureUpdates {
        /// The other features are updated. Dependencies between features are not checked.
        EachForItself,
        /// No feature is updated.
        AllOrNothing,
    }
    /// At which offset a controller saves the state that it loaded from a snapshot. It returns to this state if it
    /// loses the leadership before it has read more.
    CheckpointState {
        /// At the offset of the last record in the snapshot.
        AtLastRecord,
        /// At the end offset, which is the offset of the next record. The saved state then never gets this record;
        /// this is a bug.
        AtNextRecord,
    }
    /// The effect of an update of kraft.version.
    KRaftVersionUpdate {
        /// The controller writes a feature record, which has no effect.
        AsAnyFeature,
        /// The controller asks raft to write control records.
        ByRaft,
    }
}

rules! {
    /// Rules of the quorum controller.
    ControllerRules, "controller" {
        /// How does an activation decide whether the log is empty?
        empty_log_test: EmptyLogTest = NoRecordInState, since V4_1 MetadataVersionUnknown;
            "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java";
        /// Do the records of an open transaction count when an activation decides whether the log is empty?
        open_transaction_records: OpenTransactionRecords = NotCounted;
            "metadata/src/main/java/org/apache/kafka/controller/ActivationRecordsGenerator.java";
        /// What does a controller keep of an open transaction when it loses the leadership?
        transaction_after_leadership: TransactionAfterLeadership = AsCommitted;
            "metadata/src/main/java/org/apache/kafka/controller/OffsetControlManager.java (deactivate)";
        /// Which metadata.version applies before any record contains one?
        metadata_version_before_records: MetadataVersionBeforeRecords = Oldest, since V4_0 Absent;
            "metadata/src/main/java/org/apache/kafka/controller/FeatureControlManager.java";
        /// Does an activation write the state of the ZooKeeper migration?
        zk_state_record: ZkStateRecord = InTransaction, since V4_0 Never;
            "metadata/src/main/java/org/apache/kafka/controller/ActivationRecordsGenerator.java";
        /// Does an activation check and report the ZooKeeper migration?
        zk_migration: ZkMigration = Supported, since V4_0 Gone;
            "metadata/src/main/java/org/apache/kafka/controller/ActivationRecordsGenerator.java";
        /// When does an activation write min.insync.replicas?
        elr_config_record: ElrConfigRecord = Never, since V4_0 WhenElrEnabled;
            "metadata/src/main/java/org/apache/kafka/controller/ActivationRecordsGenerator.java";
        /// What does a controller do with a feature record for kraft.version?
        kraft_version_feature_record: KRaftVersionFeatureRecord = Skipped;
            "metadata/src/main/java/org/apache/kafka/controller/FeatureControlManager.java";
        /// How is periodic work organized?
        periodic_tasks: PeriodicTasks = DeferredEvents, since V4_0 TaskManager;
            "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java";
        /// At which offset does a controller save the state from a snapshot?
        checkpoint_state: CheckpointState = AtLastRecord;
            "metadata/src/main/java/org/apache/kafka/controller/OffsetControlManager.java";
        /// What happens if one feature of an update is refused?
        feature_updates: FeatureUpdates = EachForItself, since V4_0 AllOrNothing;
            "metadata/src/main/java/org/apache/kafka/controller/FeatureControlManager.java";
        /// What is the effect of an update of kraft.version?
        kraft_version_update: KRaftVersionUpdate = AsAnyFeature, since V4_1 ByRaft;
            "metadata/src/main/java/org/apache/kafka/controller/FeatureControlManager.java";
    }
}

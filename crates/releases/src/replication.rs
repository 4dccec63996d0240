//! Rules (behaviours that vary by release) for how the active controller manages brokers, topics and partitions.
//! `field: Enum = A, since V4_0 B; "path"` means behaviour `A` before Kafka 4.0 and `B` from 4.0 on, as implemented in Kafka's `path`.

use crate::rule::{behaviours, rules};

behaviours! {
    /// How the active controller finds expired sessions of brokers.
    SessionTracking {
        /// The controller keeps a list of the unfenced brokers, sorted by their last heartbeat, and schedules a check for the end
        /// of the first session.
        UnfencedBrokers,
        /// The controller stores the time of the last heartbeat for every broker and epoch, fenced or not, before the request is
        /// queued. A periodic task checks for expired sessions eight times in every session timeout.
        HeartbeatTimes,
    }
    /// The brokers whose sessions begin when a controller becomes active.
    SessionsAtActivation {
        /// All registered brokers. A broker that is already fenced is therefore fenced again if it sends no
        /// heartbeat.
        AllBrokers,
        /// All unfenced brokers.
        UnfencedBrokers,
    }
    /// What happens to the partitions of a broker that registers as a new process.
    NewIncarnation {
        /// If the metadata.version supports eligible leader replicas, the replicas of the broker count as lost in an
        /// unclean shutdown. If not, nothing happens.
        UncleanWithElrRecords,
        /// If eligible leader replicas are enabled and the broker does not report a clean shutdown, its replicas
        /// count as lost. If not, the broker leaves the in-sync replicas as if it had been fenced.
        ByShutdown,
    }
    /// The allowed resource names of per-node dynamic configs.
    ConfiguredNodeNames {
        /// Any name.
        Any,
        /// Only node ids. A controller exits when it replays the first configuration for another name.
        NodeIds,
    }
    /// Whether partitions have eligible leader replicas.
    EligibleLeaders {
        /// Never.
        Never,
        /// If the feature is enabled.
        ByFeature,
    }
    /// What happens to eligible leader replicas when replicas are assigned to log directories.
    EligibleLeadersAtAssignment {
        /// They are cleared, because this code path ignores that ELR is enabled.
        Cleared,
        /// They are kept.
        Kept,
    }
    /// When the last known leader becomes leader of a partition without in-sync and eligible replicas.
    LastKnownLeader {
        /// Always, even if it is fenced.
        EvenIfFenced,
        /// Only if it is alive.
        WhenAlive,
    }
    /// When the last known leader of a partition is stored and removed.
    LastKnownLeaderNote {
        /// It is stored when the last in-sync replica is lost. It is removed whenever the partition changes and has a
        /// leader.
        WithInSyncReplicas,
        /// It is stored when the partition loses its leader. It is removed when a new leader is elected.
        WithLeader,
    }
    /// When a reassignment is complete.
    ReassignmentEnd {
        /// When all target replicas are in sync.
        AllInSync,
        /// When all added replicas are in sync. If the replication factor decreases, all target replicas must be in
        /// sync.
        AddedInSync,
        /// When all added replicas are in sync, even if the replication factor decreases.
        OnlyAddedInSync,
    }
    /// How a key with two or three parts is hashed. The hash decides the order in which partitions and sessions are
    /// visited.
    KeyHash {
        /// With `Objects.hash` of its parts.
        ObjectsHash,
        /// As a Java record.
        RecordHash,
    }
    /// What happens to configuration values with more than 32 767 characters.
    LongConfigValues {
        /// They are accepted, but their record cannot be written.
        Accepted,
        /// They are refused.
        Refused,
    }
    /// Which nodes can have their own configuration.
    ConfigurableNodes {
        /// Registered brokers, and the controllers in `controller.quorum.voters`.
        BrokersAndVoters,
        /// Registered brokers, registered controllers, and the controllers in `controller.quorum.voters`.
        RegisteredControllersToo,
    }
    /// Whether a partition may be reassigned to a broker whose log directories are all cordoned.
    CordonedAssignment {
        /// Yes.
        Accepted,
        /// No. The reassignment is refused (KAFKA-20832).
        Refused,
    }
    /// Whether `cordoned.log.dirs` has a special meaning.
    CordonedLogDirs {
        /// No.
        Unknown,
        /// Yes. It requires a certain metadata.version, and a controller can only remove directories from it.
        Checked,
    }
    /// How a controller handles the registration of a broker.
    BrokerRegistration {
        /// Every registration gets a new epoch. Of the features that the broker lists, the finalized ones are checked. The broker's
        /// partitions do not change.
        NamedFinalizedFeatures,
        /// Every registration gets a new epoch. All features that the broker lists are checked.
        NamedFeatures,
        /// A process that registers again keeps its epoch. All finalized features are checked.
        FinalizedFeatures,
    }
    /// The effect of `unclean.leader.election.enable`.
    UncleanElections {
        /// It has none. Only an operator can start an unclean election.
        OnRequest,
        /// The controller elects a replica that is not in sync, when the partition changes or in a periodic task.
        Configurable,
    }
    /// When a partition gets a new leader epoch because its ISR shrinks, if the metadata.version requires this.
    IsrShrinkEpoch {
        /// Whenever a replica's removal from the ISR is requested, even for the last replica, which is not removed.
        WhenWanted,
        /// When the record contains a smaller ISR.
        WhenWritten,
    }
}

rules! {
    /// Rules of brokers, topics and partitions.
    ReplicationRules, "replication" {
        /// How does the controller find expired sessions?
        session_tracking: SessionTracking = UnfencedBrokers, since V4_0 HeartbeatTimes;
            "metadata/src/main/java/org/apache/kafka/controller/BrokerHeartbeatManager.java";
        /// Which brokers get a session when a controller becomes active?
        sessions_at_activation: SessionsAtActivation = UnfencedBrokers;
            "metadata/src/main/java/org/apache/kafka/controller/ClusterControlManager.java";
        /// How is a key with a broker and its epoch hashed?
        session_hash: KeyHash = ObjectsHash, since V4_2 RecordHash;
            "metadata/src/main/java/org/apache/kafka/controller/BrokerIdAndEpoch.java";
        /// How is a key with a topic and a partition hashed?
        partition_hash: KeyHash = ObjectsHash, since V4_1 RecordHash;
            "server-common/src/main/java/org/apache/kafka/server/common/TopicIdPartition.java";
        /// What happens to the partitions of a broker that returns as a new process?
        new_incarnation: NewIncarnation = ByShutdown;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// When do partitions have eligible leader replicas?
        eligible_leaders: EligibleLeaders = Never, since V4_0 ByFeature;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// What happens to eligible leader replicas when a replica is assigned to a log directory?
        eligible_leaders_at_assignment: EligibleLeadersAtAssignment = Cleared, since V4_0 Kept;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// When is the last known leader elected, if a partition has no in-sync and no eligible replicas?
        last_known_leader: LastKnownLeader = EvenIfFenced, since V4_0 WhenAlive;
            "metadata/src/main/java/org/apache/kafka/controller/PartitionChangeBuilder.java";
        /// When is the last known leader stored and removed?
        last_known_leader_note: LastKnownLeaderNote = WithInSyncReplicas, since V4_1 WithLeader;
            "metadata/src/main/java/org/apache/kafka/controller/PartitionChangeBuilder.java";
        /// When is a reassignment complete?
        reassignment_end: ReassignmentEnd = AddedInSync;
            "metadata/src/main/java/org/apache/kafka/controller/PartitionReassignmentReplicas.java";
        /// What happens to very long configuration values?
        long_config_values: LongConfigValues = Accepted, since V4_1 Refused;
            "metadata/src/main/java/org/apache/kafka/controller/ConfigurationControlManager.java";
        /// Which nodes can have their own configuration?
        configurable_nodes: ConfigurableNodes = BrokersAndVoters,
            since V3_9 RegisteredControllersToo;
            "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java";
        /// Which resource names can a per-node config have in the metadata log?
        configured_node_names: ConfiguredNodeNames = Any, since V4_0 NodeIds;
            "metadata/src/main/java/org/apache/kafka/controller/ConfigurationControlManager.java";
        /// May a partition be reassigned to a broker whose log directories are all cordoned?
        cordoned_assignment: CordonedAssignment = Accepted, since V4_3 Refused;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// Does cordoned.log.dirs have a special meaning?
        cordoned_log_dirs: CordonedLogDirs = Unknown, since V4_3 Checked;
            "metadata/src/main/java/org/apache/kafka/controller/ConfigurationControlManager.java";
        /// How is the registration of a broker handled?
        broker_registration: BrokerRegistration = FinalizedFeatures;
            "3.8:metadata/src/main/java/org/apache/kafka/controller/ClusterControlManager.java";
        /// What is the effect of unclean.leader.election.enable?
        unclean_elections: UncleanElections = OnRequest, since V3_9 Configurable;
            "3.8:metadata/src/main/java/org/apache/kafka/controller/ConfigurationControlManager.java";
        /// When does a shrinking ISR cause a new leader epoch?
        isr_shrink_epoch: IsrShrinkEpoch = WhenWritten;
            "3.7:metadata/src/main/java/org/apache/kafka/controller/PartitionChangeBuilder.java";
    }
}

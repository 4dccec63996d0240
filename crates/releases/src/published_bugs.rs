//! Bugs with a JIRA ticket or another published report, except for those in `early_bugs`. Most affect a simulated release; a few were fixed earlier.

use crate::bootstrap::LegacyFileLevel;
use crate::bug_declaration::known_bugs;
use crate::config::{UnadvertisedController, WildcardControllerListener};
use crate::controller::{EmptyLogTest, KRaftVersionFeatureRecord};
use crate::loader::UnknownFeatures;
use crate::raft::{
    CheckQuorum, CommitEpoch, ElectionBackoff, HighWatermarkPropagation, LeaderOutsideVoters,
    ObserverFetchTimeout,
};
use crate::release::between;
use crate::storage::{FormatKRaftVersion, StaticVotersWithDynamicFlag};
use crate::with_commands;
use crate::{Release, Safeguard};

known_bugs! {
    PUBLISHED_BUGS:
    /// A new leader treats records of earlier epochs as committed as soon as a majority has them, although no record of its own epoch is
    /// committed yet. Another leader may still replace these records.
    KAFKA_12619 = "KAFKA-12619" {
        harm: Critical "Committed metadata can be lost after a change of the leader.",
        sets: raft.commit_epoch = CommitEpoch::AnyEpoch,
        affects: &[],
        source: "fixed in 3.0: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
    }
    /// A follower learns that a record is committed only with the response to its next fetch, and the leader can delay this response for
    /// 500 ms.
    KAFKA_14145 = "KAFKA-14145" {
        harm: Low "Metadata changes reach brokers and standby controllers up to 500 ms late.",
        sets: raft.high_watermark_news = HighWatermarkPropagation::WithNextData,
        affects: between(Release::V3_7_2, Release::V4_0_2),
        source: "fixed in 4.1.0 (KIP-1166): raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: Some("simulations/museum/KAFKA-14145-not-on-4.1.2.scenario"),
        properties: [OnlyDelays],
    }
    /// A leader that lost its majority continues to lead its epoch, and the nodes that still reach it continue to follow it.
    KAFKA_15489 = "KAFKA-15489" {
        harm: Medium "Nodes can keep following a leader that has lost its majority, and get no new metadata.",
        sets: raft.check_quorum = CheckQuorum::Unchecked,
        affects: &[],
        source: "fixed in 3.7: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
    }
    /// The only voter of a quorum resigns again and again, because nobody fetches from it.
    KAFKA_16144 = "KAFKA-16144" {
        harm: Low "The only controller keeps resigning, which interrupts admin requests.",
        sets: raft.check_quorum = CheckQuorum::CheckedByOneVoterToo,
        affects: &[],
        source: "fixed in 3.7: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
    }
    /// A leader that removed itself still counts its own log towards the majority that commits.
    KAFKA_16530 = "KAFKA-16530" {
        harm: Critical "Committed metadata can be lost after a leader has removed itself.",
        sets: raft.leader_outside_voters = LeaderOutsideVoters::Counted,
        affects: &[],
        source: "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
    }
    /// A configuration is refused if a controller listener is bound to 0.0.0.0 and not advertised. Up to 3.8, this was valid, and a
    /// controller listener could not be advertised at all.
    KAFKA_18281 = "KAFKA-18281" {
        harm: Medium "A controller whose listener is bound to 0.0.0.0 does not start.",
        sets: config.wildcard_controller_listener = WildcardControllerListener::Refused,
        affects: &[Release::V3_9_0],
        source: "fixed in 3.9.1: core/src/main/scala/kafka/server/KafkaConfig.scala",
        workaround: "Skip 3.9.0, or leave the host in `listeners` empty, as in CONTROLLER://:9093.",
    }
    /// After several lost elections every candidate waits for the same time, the configured maximum. The candidates then start their next
    /// elections together and split the votes again.
    KAFKA_18345 = "KAFKA-18345" {
        harm: Low "Repeated split votes can leave the cluster without an active controller for a long time.",
        sets: raft.election_backoff = ElectionBackoff::SoonTheSame,
        affects: &[Release::V3_7_2, Release::V3_8_1, Release::V3_9_0, Release::V3_9_1, Release::V4_0_0],
        source: "3.9.1, 4.0.0:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        properties: [ChangesMostRuns],
    }
    /// A feature record for kraft.version changes the level that the controller reports, although raft does not use this record.
    KAFKA_18979 = "KAFKA-18979" {
        harm: Low "Nodes report different levels of kraft.version, although the quorum stays static.",
        sets: controller.kraft_version_feature_record = KRaftVersionFeatureRecord::Stored,
        affects: between(Release::V3_7_2, Release::V3_9_2),
        source: "fixed in 4.0.0: metadata/src/main/java/org/apache/kafka/controller/FeatureControlManager.java",
        precondition: "`upgrade --release-version` reaches a controller before 4.1, for example before the roll is complete. Nodes on \
            3.9 then report a kraft.version that does not come from raft.",
        workaround: with_commands!("Until every controller runs 4.1 or later, run `{}`, with one --feature for each other feature but kraft.version.", RaiseFeaturesByName),
    }
    /// The server exits at startup if an old bootstrap.checkpoint has a metadata.version that is too old, although the log is not empty
    /// and the file would never be used.
    KAFKA_19192 = "KAFKA-19192" {
        harm: Medium "After an upgrade, a controller with an old bootstrap.checkpoint does not start.",
        sets: bootstrap.legacy_file_level = LegacyFileLevel::CheckedAtStart,
        affects: &[Release::V4_0_0],
        source: "4.0.0:metadata/src/main/java/org/apache/kafka/metadata/bootstrap/BootstrapMetadata.java",
        workaround: "Skip 4.0.0, or move bootstrap.checkpoint out of each controller's metadata log directory.",
    }
    /// An observer that received nothing from the leader for a fetch timeout asks only its bootstrap servers. If they are not the leader,
    /// it does not fetch any records.
    KAFKA_19354 = "KAFKA-19354" {
        harm: Medium "A broker whose bootstrap servers do not include the leader can stop receiving metadata.",
        sets: raft.observer_fetch_timeout = ObserverFetchTimeout::AsksBootstrapServers,
        affects: between(Release::V3_7_2, Release::V4_1_2),
        source: "fixed in 4.2.0: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        properties: [OnlyDelays],
        workaround: "List every controller in controller.quorum.bootstrap.servers.",
    }
    /// A node with controller.quorum.voters can be formatted with --standalone or --initial-controllers. If one of three nodes with the
    /// same list is formatted like this, and the other two with --no-initial-controllers, the first node is a quorum of its own and the
    /// other two are a second quorum.
    KAFKA_19489 = "KAFKA-19489" {
        harm: High "A mistake in formatting can split the controllers into two quorums with different metadata.",
        sets: storage.static_voters_with_dynamic_flag = StaticVotersWithDynamicFlag::Accepted,
        affects: &[Release::V3_9_0, Release::V3_9_1, Release::V4_0_0, Release::V4_0_1, Release::V4_1_0],
        source: "core/src/main/scala/kafka/tools/StorageTool.scala of these releases (measured)",
    }
    /// A node with controller.quorum.voters cannot be formatted with --no-initial-controllers and a --release-version before 3.9, because
    /// that flag alone makes the formatter choose kraft.version 1.
    KAFKA_19719 = "KAFKA-19719" {
        harm: Low "The storage tool refuses a valid way to format a node of a static quorum.",
        sets: storage.kraft_version = FormatKRaftVersion::WithQuorumFlag,
        affects: &[Release::V3_9_1, Release::V4_0_0, Release::V4_0_1, Release::V4_1_0],
        source: "metadata/src/main/java/org/apache/kafka/metadata/storage/Formatter.java of these releases (measured)",
    }
    /// Before a node has loaded any metadata, it reports the oldest metadata.version of its release to clients.
    KAFKA_19964 = "KAFKA-19964" {
        harm: Low "A starting node briefly reports a wrong metadata.version to clients.",
        sets: loader.unknown_features = UnknownFeatures::CalledOldest,
        affects: between(Release::V3_7_2, Release::V4_3_2),
        source: "fixed in 4.4.0: metadata/src/main/java/org/apache/kafka/metadata/publisher/FeaturesPublisher.java",
    }
    // Kafka 4.2.0 and older have this bug, but `affects` is empty: saved scenarios rely on a controller retrying its registration.
    /// A controller whose registration finds no active controller in time never registers, until its process restarts. Without its
    /// registration, metadata.version cannot be raised.
    KAFKA_20247 = "KAFKA-20247" {
        harm: Low "metadata.version cannot be raised until an unregistered controller is restarted.",
        sets: safeguards.registration_is_retried = Safeguard::Missing,
        affects: &[],
        source: "fixed in 4.2.1, 4.3.0: core/src/main/scala/kafka/server/ControllerRegistrationManager.scala",
        workaround: "Restart the controller that is not registered.",
    }
    /// If a controller of a static quorum listens on every address and advertises none, it advertises the name of its machine. Other
    /// nodes may not be able to resolve this name, although controller.quorum.voters contains the controller's address.
    KAFKA_20380 = "KAFKA-20380" {
        harm: Medium "Other nodes may be unable to reach a controller at the name that it advertises.",
        sets: config.unadvertised_controller = UnadvertisedController::AtMachineName,
        affects: between(Release::V3_9_0, Release::V4_2_0),
        source: "core/src/main/scala/kafka/server/KafkaConfig.scala of these releases",
    }
    /// If a controller loses leadership before its bootstrap records are committed, it treats the log as not empty until its process
    /// exits. When it leads again, it never writes the bootstrap records, and the log stays without metadata.version.
    KAFKA_20839 = "KAFKA-20839" {
        harm: High "A new cluster can lack its metadata.version, so its controllers crash or run at the oldest level.",
        sets: controller.empty_log_test = EmptyLogTest::NoRecordEverReplayed,
        affects: between(Release::V3_7_2, Release::V4_0_2),
        source: "3.9, 4.0:metadata/src/main/java/org/apache/kafka/controller/QuorumController.java (LogReplayTracker)",
        workaround: "Before 4.0, restart all controllers before the first broker registers. On 4.0, erase and format the new cluster.",
    }
    /// A controller exits at every start if its log after the last snapshot creates a topic, deletes it, and then changes the cluster's
    /// min.insync.replicas with ELR enabled.
    KAFKA_19497 = "KAFKA-19497" {
        harm: Critical "A restarted controller cannot start, and a restarted broker can lose recently created topics.",
        sets: safeguards.deleted_topic_leaves_delta = Safeguard::Missing,
        affects: between(Release::V4_0_0, Release::V4_1_2),
        source: "metadata/src/main/java/org/apache/kafka/image/TopicsDelta.java; docs/findings/KAFKA-19497.md",
        workaround: "After changing the cluster's min.insync.replicas, wait for a new .checkpoint file on a node before it restarts \
            (metadata.log.max.snapshot.interval.ms, by default 1 hour).",
    }
    /// Followers refuse pre-votes although their leader has resigned. With more than three voters, the preferred successor loses, and the
    /// handover waits for the next one.
    KAFKA_20895 = "KAFKA-20895" {
        harm: Low "With more than three voters, a controller failover takes longer.",
        sets: safeguards.resignation_frees_pre_vote = Safeguard::Missing,
        affects: between(Release::V4_0_0, Release::Kip1170),
        source: "raft/src/main/java/org/apache/kafka/raft/FollowerState.java",
        properties: [Pedantic],
    }
    /// A leader that becomes unattached leaves pending fetches unanswered until they expire, so its followers learn of the new epoch up
    /// to 500 ms late.
    KAFKA_20914 = "KAFKA-20914" {
        harm: Low "Followers learn of a new election up to 500 ms late.",
        sets: safeguards.deposed_leader_ends_fetches = Safeguard::Missing,
        affects: &Release::ALL,
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        properties: [Pedantic],
    }
    /// If the partitions of a topic differ in their number of replicas, new ones copy the count of an arbitrary partition.
    KAFKA_21252 = "KAFKA-21252" {
        harm: Low "New partitions of a topic can get an unexpected number of replicas.",
        sets: safeguards.factor_is_of_partition_zero = Safeguard::Missing,
        affects: &Release::ALL,
        source: "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java",
        properties: [Pedantic],
    }
    /// The raft thread of a broker or another observer runs in a busy loop while it finds no leader.
    KAFKA_21657 = "KAFKA-21657" {
        harm: Low "The raft thread of a broker wastes CPU time in a busy loop while it finds no leader.",
        sets: safeguards.observer_ignores_expired_timer = Safeguard::Missing,
        affects: &Release::ALL,
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        properties: [Pedantic],
    }
    /// A controller stores any value of a broker config that it receives directly. If min.insync.replicas is not a number, it resigns at
    /// every change of a partition.
    KAFKA_13503 = "KAFKA-13503" {
        harm: Medium "The active controller resigns at every partition change until an invalid config is corrected.",
        sets: safeguards.min_isr_of_brokers_is_validated = Safeguard::Missing,
        affects: &Release::ALL,
        source: "core/src/main/scala/kafka/server/ControllerConfigurationValidator.scala",
    }
    /// The controller resigns if an append makes a config value too long for a record. The fix counts characters, so later releases still
    /// resign on non-ASCII text.
    KAFKA_18907 = "KAFKA-18907" {
        harm: Low "A config value that is too long causes an unneeded controller failover.",
        sets: safeguards.config_bytes_are_limited = Safeguard::Missing,
        affects: &Release::ALL,
        source: "metadata/src/main/java/org/apache/kafka/controller/ConfigurationControlManager.java",
    }
    /// A topic's min.insync.replicas with a space passes the validation. The controller then resigns at every change of the topic's
    /// partitions.
    KAFKA_20532 = "KAFKA-20532" {
        harm: Medium "The active controller resigns at every change of a topic's partitions until its config is corrected.",
        sets: safeguards.config_values_are_trimmed = Safeguard::Missing,
        affects: &Release::ALL,
        source: "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java",
    }
    /// The controller resigns after a write of exactly 10,000 records, such as the fencing of a broker with 9,999 partitions.
    KAFKA_21129 = "KAFKA-21129" {
        harm: Low "A write of exactly 10,000 records causes an unneeded controller failover.",
        sets: safeguards.last_append_has_records = Safeguard::Missing,
        affects: &Release::ALL,
        source: "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java; docs/findings/ten-thousand-records.md",
    }
    /// A node that replays more than 8 MiB of one segment at once, as after a restart, also applies the uncommitted records that follow.
    KAFKA_21234 = "KAFKA-21234" {
        harm: Critical "A restarted node can keep metadata that was never committed.",
        sets: safeguards.large_read_ends_at_high_watermark = Safeguard::Missing,
        affects: between(Release::V4_3_0, Release::Kip1170),
        source: "4.4:clients/src/main/java/org/apache/kafka/common/record/internal/FileRecords.java (readInto); \
            4.4:raft/src/main/java/org/apache/kafka/raft/internals/RecordsIterator.java",
        workaround: "Set metadata.log.segment.bytes=8388608 on every node, so that no segment is larger than one read.",
    }
    /// Every start recovers the whole metadata log. If an I/O error occurs meanwhile, as on a full disk, the node takes the segment for
    /// corrupt: it empties it, deletes the later ones, and starts. A sole controller without a snapshot then bootstraps again.
    KAFKA_21629 = "KAFKA-21629" {
        harm: High "A start on a full or failing disk can erase committed metadata.",
        sets: safeguards.recovery_error_keeps_log = Safeguard::Missing,
        affects: between(Release::V4_0_0, Release::Kip1170),
        source: "4.1:storage/src/main/java/org/apache/kafka/storage/internals/log/LogLoader.java (recoverLog); fixed after 4.4.0 by \
            commit db3bd6f47e; tests/kafka-recordings/samples/known-bugs/KAFKA-21629@4.4.0.json",
        precondition: "A node starts while its disk is full or returns errors.",
        workaround: "Make room on the disk, or repair it, before any restart. Stop a supervisor that would restart the node meanwhile.",
    }
    /// The storage tool does not sync bootstrap.checkpoint. A power loss before the kernel writes the file back can leave it empty, and the
    /// node then exits at every start, even if its log has all metadata.
    UNSYNCED_BOOTSTRAP = "UNSYNCED-BOOTSTRAP" {
        harm: Medium "After a power loss soon after its format, the node does not start.",
        sets: safeguards.legacy_file_synced = Safeguard::Missing,
        affects: between(Release::V3_7_2, Release::V4_3_2),
        source: "4.3:metadata/src/main/java/org/apache/kafka/metadata/bootstrap/BootstrapDirectory.java (writeBinaryFile); the \
            determinismo project reports it for 3.8.0: https://github.com/pfeodrippe/determinismo, examples/kafka",
        workaround: "Run `sync` after formatting. To repair a node, copy bootstrap.checkpoint from another one.",
    }
}

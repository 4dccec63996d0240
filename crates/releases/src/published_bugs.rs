//! Bugs with a JIRA ticket, except for those in `early_bugs`. Most affect a simulated release; a few were fixed earlier.

use crate::bootstrap::LegacyFileLevel;
use crate::config::{UnadvertisedController, WildcardControllerListener};
use crate::controller::{EmptyLogTest, KRaftVersionFeatureRecord};
use crate::loader::UnknownFeatures;
use crate::raft::{
    CheckQuorum, CommitEpoch, ElectionBackoff, HighWatermarkPropagation, LeaderOutsideVoters,
    ObserverFetchTimeout,
};
use crate::release::between;
use crate::storage::{FormatKRaftVersion, StaticVotersWithDynamicFlag};
use crate::{KnownBug, Release, Safeguard};

pub(crate) const PUBLISHED_BUGS: &[KnownBug] = &[
    KnownBug {
        id: "KAFKA-12619",
        affects: &[],
        field: "raft.commit_epoch",
        summary: "A new leader treats records of earlier epochs as committed as soon as a majority has them, \
                  although no record of its own epoch is committed yet. Another leader may still replace \
                  these records.",
        source: "fixed in 3.0: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
        scenario: Some("simulations/museum/KAFKA-12619.scenario"),
        apply: |rules| rules.raft.commit_epoch = CommitEpoch::AnyEpoch,
    },
    KnownBug {
        id: "KAFKA-14145",
        affects: between(Release::V3_7_2, Release::V4_0_2),
        field: "raft.high_watermark_news",
        summary: "A follower learns that a record is committed only with the response to its next fetch, and \
                  the leader can delay this response for 500 ms.",
        source: "fixed in 4.1.0 (KIP-1166): raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: Some("simulations/museum/KAFKA-14145-not-on-4.1.2.scenario"),
        apply: |rules| rules.raft.high_watermark_news = HighWatermarkPropagation::WithNextData,
    },
    KnownBug {
        id: "KAFKA-15489",
        affects: &[],
        field: "raft.check_quorum",
        summary: "A leader that lost its majority continues to lead its epoch, and the nodes that still reach \
                  it continue to follow it.",
        source: "fixed in 3.7: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
        scenario: Some("simulations/museum/KAFKA-15489.scenario"),
        apply: |rules| rules.raft.check_quorum = CheckQuorum::Unchecked,
    },
    KnownBug {
        id: "KAFKA-16144",
        affects: &[],
        field: "raft.check_quorum",
        summary: "The only voter of a quorum resigns again and again, because nobody fetches from it.",
        source: "fixed in 3.7: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
        scenario: Some("simulations/museum/KAFKA-16144.scenario"),
        apply: |rules| rules.raft.check_quorum = CheckQuorum::CheckedByOneVoterToo,
    },
    KnownBug {
        id: "KAFKA-16530",
        affects: &[],
        field: "raft.leader_outside_voters",
        summary: "A leader that removed itself still counts its own log towards the majority that commits.",
        source: "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
        scenario: Some("simulations/museum/KAFKA-16530.scenario"),
        apply: |rules| rules.raft.leader_outside_voters = LeaderOutsideVoters::Counted,
    },
    KnownBug {
        id: "KAFKA-18281",
        affects: &[Release::V3_9_0],
        field: "config.wildcard_controller_listener",
        summary: "A configuration is refused if a controller listener is bound to 0.0.0.0 and not advertised. Up to \
                  3.8, this was valid, and a controller listener could not be advertised at all.",
        source: "fixed in 3.9.1: core/src/main/scala/kafka/server/KafkaConfig.scala",
        scenario: Some("simulations/museum/KAFKA-18281.scenario"),
        apply: |rules| {
            rules.config.wildcard_controller_listener = WildcardControllerListener::Refused;
        },
    },
    KnownBug {
        id: "KAFKA-18345",
        affects: &[
            Release::V3_7_2,
            Release::V3_8_1,
            Release::V3_9_0,
            Release::V3_9_1,
            Release::V4_0_0,
        ],
        field: "raft.election_backoff",
        summary: "After several lost elections every candidate waits for the same time, the configured \
                  maximum. The candidates then start their next elections together and split the votes again.",
        source: "3.9.1, 4.0.0:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: Some("simulations/museum/KAFKA-18345.scenario"),
        apply: |rules| rules.raft.election_backoff = ElectionBackoff::WITHOUT_JITTER,
    },
    KnownBug {
        id: "KAFKA-18979",
        affects: between(Release::V3_7_2, Release::V3_9_2),
        field: "controller.kraft_version_feature_record",
        summary: "A feature record for kraft.version changes the level that the controller reports, \
                  although raft does not use this record.",
        source: "fixed in 4.0.0: \
                 metadata/src/main/java/org/apache/kafka/controller/FeatureControlManager.java",
        scenario: Some("simulations/museum/KAFKA-18979.scenario"),
        apply: |rules| {
            rules.controller.kraft_version_feature_record = KRaftVersionFeatureRecord::Stored;
        },
    },
    KnownBug {
        id: "KAFKA-19192",
        affects: &[Release::V4_0_0],
        field: "bootstrap.legacy_file_level",
        summary: "The server exits at startup if an old bootstrap.checkpoint has a metadata.version that is too \
                  old, although the log is not empty and the file would never be used.",
        source: "4.0.0:metadata/src/main/java/org/apache/kafka/metadata/bootstrap/BootstrapMetadata.java",
        scenario: Some("simulations/museum/KAFKA-19192.scenario"),
        apply: |rules| rules.bootstrap.legacy_file_level = LegacyFileLevel::CheckedAtStart,
    },
    KnownBug {
        id: "KAFKA-19354",
        affects: between(Release::V3_7_2, Release::V4_1_2),
        field: "raft.observer_fetch_timeout",
        summary: "An observer that received nothing from the leader for a fetch timeout asks only its bootstrap \
                  servers. If they are not the leader, it does not fetch any records.",
        source: "fixed in 4.2.0: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: Some("simulations/museum/KAFKA-19354.scenario"),
        apply: |rules| {
            rules.raft.observer_fetch_timeout = ObserverFetchTimeout::AsksBootstrapServers;
        },
    },
    KnownBug {
        id: "KAFKA-19489",
        affects: &[
            Release::V3_9_0,
            Release::V3_9_1,
            Release::V4_0_0,
            Release::V4_0_1,
            Release::V4_1_0,
        ],
        field: "storage.static_voters_with_dynamic_flag",
        summary: "A node with controller.quorum.voters can be formatted with --standalone or \
                  --initial-controllers. If one of three nodes with the same list is formatted like this, and \
                  the other two with --no-initial-controllers, the first node is a quorum of its own and the \
                  other two are a second quorum.",
        source: "core/src/main/scala/kafka/tools/StorageTool.scala of these releases (measured)",
        scenario: Some("simulations/museum/KAFKA-19489.scenario"),
        apply: |rules| {
            rules.storage.static_voters_with_dynamic_flag = StaticVotersWithDynamicFlag::Accepted;
        },
    },
    KnownBug {
        id: "KAFKA-19719",
        affects: &[
            Release::V3_9_1,
            Release::V4_0_0,
            Release::V4_0_1,
            Release::V4_1_0,
        ],
        field: "storage.kraft_version",
        summary: "A node with controller.quorum.voters cannot be formatted with --no-initial-controllers and a \
                  --release-version before 3.9, because that flag alone makes the formatter choose kraft.version 1.",
        source: "metadata/src/main/java/org/apache/kafka/metadata/storage/Formatter.java of these releases \
                 (measured)",
        scenario: Some("simulations/museum/KAFKA-19719.scenario"),
        apply: |rules| rules.storage.kraft_version = FormatKRaftVersion::WithQuorumFlag,
    },
    KnownBug {
        id: "KAFKA-19964",
        affects: between(Release::V3_7_2, Release::V4_3_2),
        field: "loader.unknown_features",
        summary: "Before a node has loaded any metadata, it reports the oldest metadata.version of its release to clients.",
        source: "fixed in 4.4.0: \
                 metadata/src/main/java/org/apache/kafka/metadata/publisher/FeaturesPublisher.java",
        scenario: Some("simulations/museum/KAFKA-19964.scenario"),
        apply: |rules| rules.loader.unknown_features = UnknownFeatures::CalledOldest,
    },
    // Kafka 4.2.0 and older have this bug, but `affects` is empty: saved scenarios rely on a controller retrying its registration.
    KnownBug {
        id: "KAFKA-20247",
        affects: &[],
        field: "safeguards.registration_is_retried",
        summary: "A controller whose registration finds no active controller in time never \
                  registers, until its process restarts. Without its registration, metadata.version \
                  cannot be raised.",
        source: "fixed in 4.2.1, 4.3.0: \
                 core/src/main/scala/kafka/server/ControllerRegistrationManager.scala",
        scenario: Some("simulations/museum/KAFKA-20247.scenario"),
        apply: |rules| rules.safeguards.registration_is_retried = Safeguard::Missing,
    },
    KnownBug {
        id: "KAFKA-20380",
        affects: between(Release::V3_9_0, Release::V4_2_0),
        field: "config.unadvertised_controller",
        summary: "If a controller of a static quorum listens on every address and advertises none, it \
                  advertises the name of its machine. Other nodes may not be able to resolve this name, \
                  although controller.quorum.voters contains the controller's address.",
        source: "core/src/main/scala/kafka/server/KafkaConfig.scala of these releases",
        scenario: Some("simulations/museum/KAFKA-20380.scenario"),
        apply: |rules| rules.config.unadvertised_controller = UnadvertisedController::AtMachineName,
    },
    KnownBug {
        id: "KAFKA-20839",
        affects: between(Release::V3_7_2, Release::V4_0_2),
        field: "controller.empty_log_test",
        summary: "If a controller loses leadership before its bootstrap records are committed, it treats the \
                  log as not empty until its process exits. When it leads again, it never writes the bootstrap \
                  records, and the log stays without metadata.version.",
        source: "3.9, 4.0:metadata/src/main/java/org/apache/kafka/controller/QuorumController.java (LogReplayTracker)",
        scenario: Some("simulations/museum/KAFKA-20839.scenario"),
        apply: |rules| rules.controller.empty_log_test = EmptyLogTest::NoRecordEverReplayed,
    },
    KnownBug {
        id: "KAFKA-19497",
        affects: between(Release::V4_0_0, Release::V4_1_2),
        field: "safeguards.deleted_topic_leaves_delta",
        summary: "A controller exits at every start if its log after the last snapshot creates a topic, deletes it, and then \
                  changes the cluster's min.insync.replicas with ELR enabled.",
        source: "metadata/src/main/java/org/apache/kafka/image/TopicsDelta.java; \
                 docs/findings/KAFKA-19497.md",
        scenario: Some("simulations/museum/KAFKA-19497.scenario"),
        apply: |rules| rules.safeguards.deleted_topic_leaves_delta = Safeguard::Missing,
    },
    KnownBug {
        id: "KAFKA-20895",
        affects: between(Release::V4_0_0, Release::Kip1170),
        field: "safeguards.resignation_frees_pre_vote",
        summary: "Followers refuse pre-votes although their leader has resigned. With more than three voters, the preferred \
                  successor loses, and the handover waits for the next one.",
        source: "raft/src/main/java/org/apache/kafka/raft/FollowerState.java",
        scenario: Some("simulations/museum/KAFKA-20895.scenario"),
        apply: |rules| rules.safeguards.resignation_frees_pre_vote = Safeguard::Missing,
    },
    KnownBug {
        id: "KAFKA-20914",
        affects: &Release::ALL,
        field: "safeguards.deposed_leader_ends_fetches",
        summary: "A leader that becomes unattached leaves pending fetches unanswered until they expire, so its followers learn of the new \
                  epoch up to 500 ms late.",
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: Some("simulations/museum/KAFKA-20914.scenario"),
        apply: |rules| rules.safeguards.deposed_leader_ends_fetches = Safeguard::Missing,
    },
    KnownBug {
        id: "KAFKA-21252",
        affects: &Release::ALL,
        field: "safeguards.factor_is_of_partition_zero",
        summary: "If the partitions of a topic differ in their number of replicas, new ones copy the count of an arbitrary partition.",
        source: "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java",
        scenario: Some("simulations/museum/KAFKA-21252.scenario"),
        apply: |rules| rules.safeguards.factor_is_of_partition_zero = Safeguard::Missing,
    },
    KnownBug {
        id: "KAFKA-21657",
        affects: &Release::ALL,
        field: "safeguards.observer_ignores_expired_timer",
        summary: "The raft thread of a broker or another observer runs in a busy loop while it finds no leader.",
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: Some("simulations/museum/KAFKA-21657.scenario"),
        apply: |rules| rules.safeguards.observer_ignores_expired_timer = Safeguard::Missing,
    },
    KnownBug {
        id: "KAFKA-13503",
        affects: &Release::ALL,
        field: "safeguards.min_isr_of_brokers_is_validated",
        summary: "A controller stores any value of a broker config that it receives directly. If min.insync.replicas is not a \
                  number, it resigns at every change of a partition.",
        source: "core/src/main/scala/kafka/server/ControllerConfigurationValidator.scala",
        scenario: Some("simulations/museum/KAFKA-13503.scenario"),
        apply: |rules| rules.safeguards.min_isr_of_brokers_is_validated = Safeguard::Missing,
    },
    KnownBug {
        id: "KAFKA-18907",
        affects: &Release::ALL,
        field: "safeguards.config_bytes_are_limited",
        summary: "The controller resigns if an append makes a config value too long for a record. The fix counts characters, so \
                  later releases still resign on non-ASCII text.",
        source: "metadata/src/main/java/org/apache/kafka/controller/ConfigurationControlManager.java",
        scenario: Some("simulations/museum/KAFKA-18907.scenario"),
        apply: |rules| rules.safeguards.config_bytes_are_limited = Safeguard::Missing,
    },
    KnownBug {
        id: "KAFKA-20532",
        affects: &Release::ALL,
        field: "safeguards.config_values_are_trimmed",
        summary: "A topic's min.insync.replicas with a space passes the validation. The controller then resigns at every change of \
                  the topic's partitions.",
        source: "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java",
        scenario: Some("simulations/museum/KAFKA-20532.scenario"),
        apply: |rules| rules.safeguards.config_values_are_trimmed = Safeguard::Missing,
    },
    KnownBug {
        id: "KAFKA-21129",
        affects: &Release::ALL,
        field: "safeguards.last_append_has_records",
        summary: "The controller resigns after a write of exactly 10,000 records, such as the fencing of a broker with 9,999 \
                  partitions.",
        source: "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java; \
                 docs/findings/ten-thousand-records.md",
        scenario: Some("simulations/museum/KAFKA-21129.scenario"),
        apply: |rules| rules.safeguards.last_append_has_records = Safeguard::Missing,
    },
];

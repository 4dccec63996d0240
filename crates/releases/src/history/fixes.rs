//! The changes that fixed a bug.

use super::row::{HistoryEntry, change};
use crate::KnownBug as Bug;
#[allow(clippy::enum_glob_use, reason = "the table names most of them")]
use crate::Release::*;

#[rustfmt::skip]
pub(super) const FIXES: &[HistoryEntry] = &[
    change("bootstrap.legacy_file_level", V4_0_1, "CheckedAtActivation", Some("22b89b6413"), "KAFKA-19192").fixes(Bug::KAFKA_19192),
    change("config.unadvertised_controller", V4_2_1, "AtItsVoterAddress", Some("72e380c149"), "KAFKA-20380").fixes(Bug::KAFKA_20380),
    change("config.wildcard_controller_listener", V3_9_1, "Accepted", Some("10873e4210"), "KAFKA-18281").fixes(Bug::KAFKA_18281),
    change("controller.empty_log_test", V4_1_0, "MetadataVersionUnknown", Some("d171ff08a7"), "KAFKA-18858").fixes(Bug::KAFKA_20839),
    change("controller.kraft_version_feature_record", V4_0_0, "Skipped", Some("d04efca493"), "KAFKA-18979").fixes(Bug::KAFKA_18979),
    change("controller.metadata_version_before_records", V4_1_0, "Absent", Some("d171ff08a7"), "KAFKA-18858").fixes(Bug::KAFKA_18858),
    change("listener.leader_promise", V3_9_0, "CaughtUp", Some("283b82d46a"), "KAFKA-17333").fixes(Bug::KAFKA_17333),
    change("loader.batch_alignment", V4_0_0, "Tracked", Some("167e2f71f0"), "KAFKA-17713").fixes(Bug::KAFKA_17713),
    change("loader.unknown_features", V4_4_0, "SaidUnknown", Some("075401e2e1"), "KAFKA-19964").fixes(Bug::KAFKA_19964),
    change("raft.election_backoff", V3_9_2, "Jittered", Some("257f8d4093"), "KAFKA-18345").fixes(Bug::KAFKA_18345),
    change("raft.fetch_snapshot_error", V4_1_0, "Checked", Some("b97a130c08"), "KAFKA-16538").fixes(Bug::IGNORED_SNAPSHOT_ERROR),
    change("raft.high_watermark_news", V4_1_0, "Pushed", Some("88eced0c0f"), "KAFKA-14145").fixes(Bug::KAFKA_14145),
    change("raft.lost_fetch_snapshot", V3_8_1, "Fails", Some("b4f17a01e4"), "KAFKA-16525").fixes(Bug::LOST_FETCH_SNAPSHOT),
    change("raft.missing_snapshot", V4_3_0, "Forgotten", Some("bf91c07993"), "KAFKA-15599").fixes(Bug::MISSING_SNAPSHOT_FILE),
    change("raft.observer_fetch_timeout", V4_2_0, "NoChange", Some("7339d65b27"), "KAFKA-19354").fixes(Bug::KAFKA_19354),
    change("raft.single_voter_start", V4_0_0, "LeaderDuringInitialize", Some("3a71d593b1"), "KAFKA-17642")
        .fixes(Bug::SOLE_CANDIDATE_RESTART),
    change("raft.snapshot_alignment", V4_0_0, "BatchBoundary", Some("3a9777a667"), "KAFKA-14619").fixes(Bug::KAFKA_14619),
    change("raft.update_voter", V4_1_0, "AlsoToEveryLeader", Some("b97a130c08"), "KAFKA-16538").fixes(Bug::STALE_VOTER_ADDRESS),
    change("raft.update_voter_leader_address", V4_1_0, "WhenPresent", Some("b97a130c08"), "KAFKA-16538").fixes(Bug::IGNORED_LEADER_ADDRESS),
    change("replication.broker_registration", V3_9_0, "FinalizedFeatures", Some("2fd00ce536"), "KAFKA-16952").fixes(Bug::KAFKA_16952),
    change("replication.configurable_nodes", V4_3_0, "RegisteredControllersToo", Some("45a51fe19e"), "KAFKA-18928").fixes(Bug::KAFKA_18928),
    change("replication.cordoned_assignment", V4_3_2, "Refused", Some("226ce2d835"), "KAFKA-20832").fixes(Bug::KAFKA_20832),
    change("replication.eligible_leaders_at_assignment", V4_3_0, "Kept", Some("04a77120c9"), "pull request 20716")
        .fixes(Bug::ELR_CLEARED_BY_ASSIGNMENT),
    change("replication.isr_shrink_epoch", V3_8_1, "WhenWritten", Some("a3f2414990"), "KAFKA-16624").fixes(Bug::KAFKA_16624),
    change("replication.last_known_leader", V4_1_0, "WhenAlive", Some("c162d2eb14"), "KAFKA-19522").fixes(Bug::KAFKA_19522),
    change("replication.long_config_values", V4_1_0, "Refused", Some("42a200bd39"), "KAFKA-18907").fixes(Bug::KAFKA_18907),
    change("replication.new_incarnation", V4_0_0, "ByShutdown", Some("0ff55c316a"), "KAFKA-18106").fixes(Bug::KAFKA_18106),
    change("replication.reassignment_end", V3_8_1, "AllInSync", Some("756f44a3e5"), "KAFKA-15665").fixes(Bug::KAFKA_15665),
    change("replication.reassignment_end", V4_3_0, "AddedInSync", Some("3d267d4536"), "KAFKA-19975").fixes(Bug::KAFKA_19975),
    change("replication.sessions_at_activation", V4_1_0, "UnfencedBrokers", Some("c465abc458"), "KAFKA-19130").fixes(Bug::KAFKA_19130),
    change("safeguards.acls_wait_for_their_records", V4_1_0, "Present", Some("9dd4cff2d7"), "KAFKA-19347").fixes(Bug::KAFKA_19347),
    change("safeguards.any_voters_record", V3_9_1, "Present", Some("15e938ef43"), "KAFKA-17973").fixes(Bug::KAFKA_17973),
    change("safeguards.control_batches_are_skipped", V3_9_0, "Present", Some("68b9770506"), "KAFKA-17608").fixes(Bug::KAFKA_17608),
    change("safeguards.deleted_topic_leaves_delta", V4_2_0, "Present", Some("92fe00e184"), "KAFKA-19497").fixes(Bug::KAFKA_19497),
    change("safeguards.large_deletion_is_refused", V3_9_2, "Present", Some("3460ded386"), "KAFKA-19411").fixes(Bug::KAFKA_19411),
    change("safeguards.leader_epochs_synced", V3_8_1, "Present", Some("3835515fea"), "KAFKA-16541").fixes(Bug::KAFKA_16541),
    change("safeguards.new_partitions_are_limited", V4_3_2, "Present", None, "KAFKA-19673").fixes(Bug::KAFKA_19673),
    change("safeguards.new_topics_are_limited", V3_9_1, "Present", Some("18b8b992f9"), "KAFKA-17870").fixes(Bug::KAFKA_17870),
    change("safeguards.offsets_come_from_raft", V3_9_0, "Present", Some("0f7cd4dcde"), "KAFKA-17304").fixes(Bug::KAFKA_17304),
    change("safeguards.only_voters_stand", V3_9_0, "Present", Some("b4d5f163a9"), "KAFKA-17067").fixes(Bug::KAFKA_17067),
    change("safeguards.principal_is_checked", V3_9_1, "Present", Some("cd36d64535"), "KAFKA-18051").fixes(Bug::KAFKA_18051),
    change("safeguards.removed_configs_are_dropped", V4_2_1, "Present", Some("a35d6492fb"), "KAFKA-19851").fixes(Bug::KAFKA_19851),
    change("safeguards.resigned_leader_is_silent", V3_9_0, "Present", Some("283b82d46a"), "KAFKA-17333").fixes(Bug::KAFKA_17333),
    change("safeguards.unattached_voter_fetches", V3_9_1, "Present", Some("e979fce94e"), "KAFKA-17030").fixes(Bug::KAFKA_17030),
    change("safeguards.unlisted_features_are_checked", V3_9_0, "Present", Some("0bb2aee838"), "KAFKA-17305").fixes(Bug::KAFKA_17305),
    change("safeguards.update_voter_can_be_sent", V3_9_1, "Present", Some("a8f84cab95"), "KAFKA-18001").fixes(Bug::KAFKA_18001),
    change("safeguards.voters_can_be_unset", V3_9_0, "Present", Some("20c3e7324b"), "KAFKA-16842").fixes(Bug::KAFKA_16842),
    change("storage.kraft_version", V3_9_1, "WithQuorumFlag", Some("98d47f47ef"), "KAFKA-18028").fixes(Bug::KAFKA_18028),
    change("storage.kraft_version", V3_9_2, "WithoutStaticVoters", Some("857b1e92cc"), "KAFKA-19719").fixes(Bug::KAFKA_19719),
    change("storage.static_voters_with_dynamic_flag", V3_9_2, "Refused", Some("1bcaa19c46"), "KAFKA-19489").fixes(Bug::KAFKA_19489),
    change("storage.unreadable_directory", V3_8_1, "Skipped", Some("44196984bd"), "KAFKA-16363").fixes(Bug::KAFKA_16363),
];

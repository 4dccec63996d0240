//! The changes that fixed a bug.

use super::row::{HistoryEntry, fix};
use crate::KnownBug as Bug;
#[allow(clippy::enum_glob_use, reason = "the table names most of them")]
use crate::Release::*;

#[rustfmt::skip]
pub(super) const FIXES: &[HistoryEntry] = &[
    fix("bootstrap.legacy_file_level", V4_0_1, "CheckedAtActivation", Some("22b89b6413"), Bug::KAFKA_19192),
    fix("config.unadvertised_controller", V4_2_1, "AtItsVoterAddress", Some("72e380c149"), Bug::KAFKA_20380),
    fix("config.wildcard_controller_listener", V3_9_1, "Accepted", Some("10873e4210"), Bug::KAFKA_18281),
    fix("controller.empty_log_test", V4_1_0, "MetadataVersionUnknown", Some("d171ff08a7"), Bug::KAFKA_20839)
        .tracked_as(Bug::KAFKA_18858.id),
    fix("controller.kraft_version_feature_record", V4_0_0, "Skipped", Some("d04efca493"), Bug::KAFKA_18979),
    fix("controller.metadata_version_before_records", V4_1_0, "Absent", Some("d171ff08a7"), Bug::KAFKA_18858),
    fix("listener.leader_promise", V3_9_0, "CaughtUp", Some("283b82d46a"), Bug::KAFKA_17333),
    fix("loader.batch_alignment", V4_0_0, "Tracked", Some("167e2f71f0"), Bug::KAFKA_17713),
    fix("loader.unknown_features", V4_4_0, "SaidUnknown", Some("075401e2e1"), Bug::KAFKA_19964),
    fix("raft.election_backoff", V3_9_2, "Jittered", Some("257f8d4093"), Bug::KAFKA_18345),
    fix("raft.fetch_snapshot_error", V4_1_0, "Checked", Some("b97a130c08"), Bug::IGNORED_SNAPSHOT_ERROR).tracked_as("KAFKA-16538"),
    fix("raft.high_watermark_news", V4_1_0, "Pushed", Some("88eced0c0f"), Bug::KAFKA_14145),
    fix("raft.lost_fetch_snapshot", V3_8_1, "Fails", Some("b4f17a01e4"), Bug::LOST_FETCH_SNAPSHOT).tracked_as("KAFKA-16525"),
    fix("raft.missing_snapshot", V4_3_0, "Forgotten", Some("bf91c07993"), Bug::MISSING_SNAPSHOT_FILE).tracked_as("KAFKA-15599"),
    fix("raft.observer_fetch_timeout", V4_2_0, "NoChange", Some("7339d65b27"), Bug::KAFKA_19354),
    fix("raft.single_voter_start", V4_0_0, "LeaderDuringInitialize", Some("3a71d593b1"), Bug::SOLE_CANDIDATE_RESTART)
        .tracked_as("KAFKA-17642"),
    fix("raft.snapshot_alignment", V4_0_0, "BatchBoundary", Some("3a9777a667"), Bug::KAFKA_14619),
    fix("raft.update_voter", V4_1_0, "AlsoToEveryLeader", Some("b97a130c08"), Bug::STALE_VOTER_ADDRESS).tracked_as("KAFKA-16538"),
    fix("raft.update_voter_idle", V4_1_0, "FetchesFromBestNode", Some("b97a130c08"), Bug::DUPLICATE_FETCH).tracked_as("KAFKA-16538"),
    fix("raft.update_voter_leader_address", V4_1_0, "WhenPresent", Some("b97a130c08"), Bug::IGNORED_LEADER_ADDRESS)
        .tracked_as("KAFKA-16538"),
    fix("raft.voter_update_wakeup", V4_2_0, "NotCounted", Some("833e25f015"), Bug::VOTER_UPDATE_SPINS).tracked_as("KAFKA-19605"),
    fix("replication.broker_registration", V3_9_0, "FinalizedFeatures", Some("2fd00ce536"), Bug::KAFKA_16952),
    fix("replication.configurable_nodes", V4_3_0, "RegisteredControllersToo", Some("45a51fe19e"), Bug::KAFKA_18928),
    fix("replication.cordoned_assignment", V4_3_2, "Refused", Some("226ce2d835"), Bug::KAFKA_20832),
    fix("replication.eligible_leaders_at_assignment", V4_3_0, "Kept", Some("04a77120c9"), Bug::ELR_CLEARED_BY_ASSIGNMENT)
        .tracked_as("pull request 20716"),
    fix("replication.isr_shrink_epoch", V3_8_1, "WhenWritten", Some("a3f2414990"), Bug::KAFKA_16624),
    fix("replication.last_known_leader", V4_1_0, "WhenAlive", Some("c162d2eb14"), Bug::KAFKA_19522),
    fix("replication.long_config_values", V4_1_0, "Refused", Some("42a200bd39"), Bug::KAFKA_18907),
    fix("replication.new_incarnation", V4_0_0, "ByShutdown", Some("0ff55c316a"), Bug::KAFKA_18106),
    fix("replication.reassignment_end", V3_8_1, "AllInSync", Some("756f44a3e5"), Bug::KAFKA_15665),
    fix("replication.reassignment_end", V4_3_0, "AddedInSync", Some("3d267d4536"), Bug::KAFKA_19975),
    fix("replication.sessions_at_activation", V4_1_0, "UnfencedBrokers", Some("c465abc458"), Bug::KAFKA_19130),
    fix("safeguards.acls_wait_for_their_records", V4_1_0, "Present", Some("9dd4cff2d7"), Bug::KAFKA_19347),
    fix("safeguards.any_voters_record", V3_9_1, "Present", Some("15e938ef43"), Bug::KAFKA_17973),
    fix("safeguards.control_batches_are_skipped", V3_9_0, "Present", Some("68b9770506"), Bug::KAFKA_17608),
    fix("safeguards.deleted_topic_leaves_delta", V4_2_0, "Present", Some("92fe00e184"), Bug::KAFKA_19497),
    fix("safeguards.large_deletion_is_refused", V3_9_2, "Present", Some("3460ded386"), Bug::KAFKA_19411),
    fix("safeguards.leader_epochs_synced", V3_8_1, "Present", Some("3835515fea"), Bug::KAFKA_16541),
    fix("safeguards.legacy_file_synced", V4_4_0, "Present", Some("78a66fa9db"), Bug::UNSYNCED_BOOTSTRAP).tracked_as("KIP-1170"),
    fix("safeguards.new_partitions_are_limited", V4_3_2, "Present", None, Bug::KAFKA_19673),
    fix("safeguards.new_topics_are_limited", V3_9_1, "Present", Some("18b8b992f9"), Bug::KAFKA_17870),
    fix("safeguards.offsets_come_from_raft", V3_9_0, "Present", Some("0f7cd4dcde"), Bug::KAFKA_17304),
    fix("safeguards.only_voters_stand", V3_9_0, "Present", Some("b4d5f163a9"), Bug::KAFKA_17067),
    fix("safeguards.partition_sum_is_exact", V4_4_0, "Present", Some("e74637ae04"), Bug::PARTITION_COUNT_OVERFLOW)
        .tracked_as("pull request 22722"),
    fix("safeguards.principal_is_checked", V3_9_1, "Present", Some("cd36d64535"), Bug::KAFKA_18051),
    fix("safeguards.removed_configs_are_dropped", V4_2_1, "Present", Some("a35d6492fb"), Bug::KAFKA_19851),
    fix("safeguards.resigned_leader_is_silent", V3_9_0, "Present", Some("283b82d46a"), Bug::KAFKA_17333),
    fix("safeguards.unattached_voter_fetches", V3_9_1, "Present", Some("e979fce94e"), Bug::KAFKA_17030),
    fix("safeguards.unlisted_features_are_checked", V3_9_0, "Present", Some("0bb2aee838"), Bug::KAFKA_17305),
    fix("safeguards.update_voter_can_be_sent", V3_9_1, "Present", Some("a8f84cab95"), Bug::KAFKA_18001),
    fix("safeguards.voters_can_be_unset", V3_9_0, "Present", Some("20c3e7324b"), Bug::KAFKA_16842),
    fix("storage.kraft_version", V3_9_1, "WithQuorumFlag", Some("98d47f47ef"), Bug::KAFKA_18028),
    fix("storage.kraft_version", V3_9_2, "WithoutStaticVoters", Some("857b1e92cc"), Bug::KAFKA_19719),
    fix("storage.static_voters_with_dynamic_flag", V3_9_2, "Refused", Some("1bcaa19c46"), Bug::KAFKA_19489),
    fix("storage.unreadable_directory", V3_8_1, "Skipped", Some("44196984bd"), Bug::KAFKA_16363),
];

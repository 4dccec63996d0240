//! The changes that fixed a bug.

use super::row::{HistoryEntry, change};
use crate::KnownBug as Bug;
#[allow(clippy::enum_glob_use, reason = "the table names most of them")]
use crate::Release::*;

#[rustfmt::skip]
pub(super) const FIXES: &[HistoryEntry] = &[
    change("bootstrap.legacy_file_level", V4_0_1, "CheckedAtActivation", Some("22b89b6413"), Bug::KAFKA_19192.id).fixes(Bug::KAFKA_19192),
    change("config.unadvertised_controller", V4_2_1, "AtItsVoterAddress", Some("72e380c149"), Bug::KAFKA_20380.id).fixes(Bug::KAFKA_20380),
    change("config.wildcard_controller_listener", V3_9_1, "Accepted", Some("10873e4210"), Bug::KAFKA_18281.id).fixes(Bug::KAFKA_18281),
    change("controller.empty_log_test", V4_1_0, "MetadataVersionUnknown", Some("d171ff08a7"), Bug::KAFKA_18858.id).fixes(Bug::KAFKA_20839),
    change("controller.kraft_version_feature_record", V4_0_0, "Skipped", Some("d04efca493"), Bug::KAFKA_18979.id).fixes(Bug::KAFKA_18979),
    change("controller.metadata_version_before_records", V4_1_0, "Absent", Some("d171ff08a7"), Bug::KAFKA_18858.id).fixes(Bug::KAFKA_18858),
    change("listener.leader_promise", V3_9_0, "CaughtUp", Some("283b82d46a"), Bug::KAFKA_17333.id).fixes(Bug::KAFKA_17333),
    change("loader.batch_alignment", V4_0_0, "Tracked", Some("167e2f71f0"), Bug::KAFKA_17713.id).fixes(Bug::KAFKA_17713),
    change("loader.unknown_features", V4_4_0, "SaidUnknown", Some("075401e2e1"), Bug::KAFKA_19964.id).fixes(Bug::KAFKA_19964),
    change("raft.election_backoff", V3_9_2, "Jittered", Some("257f8d4093"), Bug::KAFKA_18345.id).fixes(Bug::KAFKA_18345),
    change("raft.fetch_snapshot_error", V4_1_0, "Checked", Some("b97a130c08"), "KAFKA-16538").fixes(Bug::IGNORED_SNAPSHOT_ERROR),
    change("raft.high_watermark_news", V4_1_0, "Pushed", Some("88eced0c0f"), Bug::KAFKA_14145.id).fixes(Bug::KAFKA_14145),
    change("raft.lost_fetch_snapshot", V3_8_1, "Fails", Some("b4f17a01e4"), "KAFKA-16525").fixes(Bug::LOST_FETCH_SNAPSHOT),
    change("raft.missing_snapshot", V4_3_0, "Forgotten", Some("bf91c07993"), "KAFKA-15599").fixes(Bug::MISSING_SNAPSHOT_FILE),
    change("raft.observer_fetch_timeout", V4_2_0, "NoChange", Some("7339d65b27"), Bug::KAFKA_19354.id).fixes(Bug::KAFKA_19354),
    change("raft.single_voter_start", V4_0_0, "LeaderDuringInitialize", Some("3a71d593b1"), "KAFKA-17642")
        .fixes(Bug::SOLE_CANDIDATE_RESTART),
    change("raft.snapshot_alignment", V4_0_0, "BatchBoundary", Some("3a9777a667"), Bug::KAFKA_14619.id).fixes(Bug::KAFKA_14619),
    change("raft.update_voter", V4_1_0, "AlsoToEveryLeader", Some("b97a130c08"), "KAFKA-16538").fixes(Bug::STALE_VOTER_ADDRESS),
    change("raft.update_voter_idle", V4_1_0, "FetchesFromBestNode", Some("b97a130c08"), "KAFKA-16538").fixes(Bug::DUPLICATE_FETCH),
    change("raft.update_voter_leader_address", V4_1_0, "WhenPresent", Some("b97a130c08"), "KAFKA-16538").fixes(Bug::IGNORED_LEADER_ADDRESS),
    change("raft.voter_update_wakeup", V4_2_0, "NotCounted", Some("833e25f015"), "KAFKA-19605").fixes(Bug::VOTER_UPDATE_SPINS),
    change("replication.broker_registration", V3_9_0, "FinalizedFeatures", Some("2fd00ce536"), Bug::KAFKA_16952.id).fixes(Bug::KAFKA_16952),
    change("replication.configurable_nodes", V4_3_0, "RegisteredControllersToo", Some("45a51fe19e"), Bug::KAFKA_18928.id)
        .fixes(Bug::KAFKA_18928),
    change("replication.cordoned_assignment", V4_3_2, "Refused", Some("226ce2d835"), Bug::KAFKA_20832.id).fixes(Bug::KAFKA_20832),
    change("replication.eligible_leaders_at_assignment", V4_3_0, "Kept", Some("04a77120c9"), "pull request 20716")
        .fixes(Bug::ELR_CLEARED_BY_ASSIGNMENT),
    change("replication.isr_shrink_epoch", V3_8_1, "WhenWritten", Some("a3f2414990"), Bug::KAFKA_16624.id).fixes(Bug::KAFKA_16624),
    change("replication.last_known_leader", V4_1_0, "WhenAlive", Some("c162d2eb14"), Bug::KAFKA_19522.id).fixes(Bug::KAFKA_19522),
    change("replication.long_config_values", V4_1_0, "Refused", Some("42a200bd39"), Bug::KAFKA_18907.id).fixes(Bug::KAFKA_18907),
    change("replication.new_incarnation", V4_0_0, "ByShutdown", Some("0ff55c316a"), Bug::KAFKA_18106.id).fixes(Bug::KAFKA_18106),
    change("replication.reassignment_end", V3_8_1, "AllInSync", Some("756f44a3e5"), Bug::KAFKA_15665.id).fixes(Bug::KAFKA_15665),
    change("replication.reassignment_end", V4_3_0, "AddedInSync", Some("3d267d4536"), Bug::KAFKA_19975.id).fixes(Bug::KAFKA_19975),
    change("replication.sessions_at_activation", V4_1_0, "UnfencedBrokers", Some("c465abc458"), Bug::KAFKA_19130.id)
        .fixes(Bug::KAFKA_19130),
    change("safeguards.acls_wait_for_their_records", V4_1_0, "Present", Some("9dd4cff2d7"), Bug::KAFKA_19347.id).fixes(Bug::KAFKA_19347),
    change("safeguards.any_voters_record", V3_9_1, "Present", Some("15e938ef43"), Bug::KAFKA_17973.id).fixes(Bug::KAFKA_17973),
    change("safeguards.control_batches_are_skipped", V3_9_0, "Present", Some("68b9770506"), Bug::KAFKA_17608.id).fixes(Bug::KAFKA_17608),
    change("safeguards.deleted_topic_leaves_delta", V4_2_0, "Present", Some("92fe00e184"), Bug::KAFKA_19497.id).fixes(Bug::KAFKA_19497),
    change("safeguards.large_deletion_is_refused", V3_9_2, "Present", Some("3460ded386"), Bug::KAFKA_19411.id).fixes(Bug::KAFKA_19411),
    change("safeguards.leader_epochs_synced", V3_8_1, "Present", Some("3835515fea"), Bug::KAFKA_16541.id).fixes(Bug::KAFKA_16541),
    change("safeguards.legacy_file_synced", V4_4_0, "Present", Some("78a66fa9db"), "KIP-1170").fixes(Bug::UNSYNCED_BOOTSTRAP),
    change("safeguards.new_partitions_are_limited", V4_3_2, "Present", None, Bug::KAFKA_19673.id).fixes(Bug::KAFKA_19673),
    change("safeguards.new_topics_are_limited", V3_9_1, "Present", Some("18b8b992f9"), Bug::KAFKA_17870.id).fixes(Bug::KAFKA_17870),
    change("safeguards.offsets_come_from_raft", V3_9_0, "Present", Some("0f7cd4dcde"), Bug::KAFKA_17304.id).fixes(Bug::KAFKA_17304),
    change("safeguards.only_voters_stand", V3_9_0, "Present", Some("b4d5f163a9"), Bug::KAFKA_17067.id).fixes(Bug::KAFKA_17067),
    change("safeguards.partition_sum_is_exact", V4_4_0, "Present", Some("e74637ae04"), "pull request 22722").fixes(Bug::PARTITION_COUNT_OVERFLOW),
    change("safeguards.principal_is_checked", V3_9_1, "Present", Some("cd36d64535"), Bug::KAFKA_18051.id).fixes(Bug::KAFKA_18051),
    change("safeguards.removed_configs_are_dropped", V4_2_1, "Present", Some("a35d6492fb"), Bug::KAFKA_19851.id).fixes(Bug::KAFKA_19851),
    change("safeguards.resigned_leader_is_silent", V3_9_0, "Present", Some("283b82d46a"), Bug::KAFKA_17333.id).fixes(Bug::KAFKA_17333),
    change("safeguards.unattached_voter_fetches", V3_9_1, "Present", Some("e979fce94e"), Bug::KAFKA_17030.id).fixes(Bug::KAFKA_17030),
    change("safeguards.unlisted_features_are_checked", V3_9_0, "Present", Some("0bb2aee838"), Bug::KAFKA_17305.id).fixes(Bug::KAFKA_17305),
    change("safeguards.update_voter_can_be_sent", V3_9_1, "Present", Some("a8f84cab95"), Bug::KAFKA_18001.id).fixes(Bug::KAFKA_18001),
    change("safeguards.voters_can_be_unset", V3_9_0, "Present", Some("20c3e7324b"), Bug::KAFKA_16842.id).fixes(Bug::KAFKA_16842),
    change("storage.kraft_version", V3_9_1, "WithQuorumFlag", Some("98d47f47ef"), Bug::KAFKA_18028.id).fixes(Bug::KAFKA_18028),
    change("storage.kraft_version", V3_9_2, "WithoutStaticVoters", Some("857b1e92cc"), Bug::KAFKA_19719.id).fixes(Bug::KAFKA_19719),
    change("storage.static_voters_with_dynamic_flag", V3_9_2, "Refused", Some("1bcaa19c46"), Bug::KAFKA_19489.id).fixes(Bug::KAFKA_19489),
    change("storage.unreadable_directory", V3_8_1, "Skipped", Some("44196984bd"), Bug::KAFKA_16363.id).fixes(Bug::KAFKA_16363),
];

//! The changes that were intended, or harmless side effects. The reasons are model-labelled, from the commits' messages, diffs and tests.

use super::row::{HistoryEntry, change};
use crate::KnownBug as Bug;
#[allow(clippy::enum_glob_use, reason = "the table names most of them")]
use crate::Release::*;

#[rustfmt::skip]
pub(super) const INTENDED: &[HistoryEntry] = &[
    change("admin.checks_host", V4_4_0, "true", Some("82b804fe27"), "KIP-1276")
        .because("Validation that came with CIDR hosts (KAFKA-20088)."),
    change("admin.highest_operation", V4_1_0, "15", Some("598eb13d07"), "KIP-939")
        .because("A new ACL operation for two-phase commits (KAFKA-15370)."),
    change("admin.ids_have_no_dash", V4_4_0, "true", Some("474798afbe"), "KAFKA-20072")
        .because("A convenience: generated ids avoid hyphens altogether."),
    change("bootstrap.default_source", V4_0_0, "NewestProduction", Some("3dba3125e9"), "KAFKA-18601")
        .because("The fallback to inter.broker.protocol.version was removed."),
    change("bootstrap.legacy_control_records", V4_4_0, "AlsoVoters", Some("78a66fa9db"), "KIP-1170")
        .because("The file reader learned the control records of the zero checkpoint (KAFKA-19648)."),
    change("bootstrap.legacy_file_deletion", Kip1170, "Formatter", None, "KIP-1170").because("A draft that was never released."),
    change("bootstrap.zero_checkpoint", V4_3_0, "Discarded", Some("f380a042d8"), "KAFKA-20164")
        .because("The new callback was left as a stub until KIP-1170."),
    change("bootstrap.zero_checkpoint", V4_4_0, "ReplacesSource", Some("78a66fa9db"), "KIP-1170")
        .because("Bootstrap records now come from the zero checkpoint (KAFKA-19648)."),
    change("bootstrap.zero_checkpoint", Kip1170, "IsBootstrap", None, "KIP-1170").because("A draft that was never released."),
    change("client.alter_partition_topics", V4_0_0, "ById", Some("3fbbd0a3ee"), "KAFKA-18601")
        .because("Versions older than those of 3.3 were removed from the protocol between servers."),
    change("client.broker_replies", V4_2_0, "Record", Some("de92b200fc"), "KAFKA-18699")
        .because("A clean-up turned the classes into Java records."),
    change("client.feature_table", V4_3_0, "Columns", Some("33df6535ed"), "KAFKA-19941")
        .because("The tool's output was aligned for readability."),
    change("client.fixed_replication_factor", V4_1_0, "Known", Some("cbd72cc216"), "KAFKA-14121")
        .because("A new option of the reassignment request."),
    change("client.highest_error_code", V3_8_1, "120", Some("2e8d69b78c"), "KAFKA-16314").because("A new error code for transactions."),
    change("client.highest_error_code", V3_9_0, "127", Some("da32dcab2c"), "KIP-853")
        .because("New error codes for share groups and voter changes; this commit adds the last."),
    change("client.highest_error_code", V4_0_0, "129", Some("52d2fa5c8b"), "KAFKA-17885")
        .because("New error codes for regular expressions and rebootstrapping; this commit adds the last."),
    change("client.highest_error_code", V4_1_0, "133", Some("6a4207f12a"), "KAFKA-19158")
        .because("New error codes for streams and share groups; this commit adds the last."),
    change("client.highest_error_code", V4_4_0, "136", Some("c274a7348f"), "KAFKA-20395")
        .because("New error codes for groups and the unregistration of controllers; this commit adds the last."),
    change("config.controller_listener_names", V4_1_0, "List", Some("83fb40d743"), "KAFKA-14895")
        .because("Side effect of a port to Java that uses the CSV helper."),
    change("config.duplicate_roles", V4_2_0, "Merged", Some("0a12eaa80e"), "KAFKA-19112")
        .because("The special check gave way to general list validation, which a1861ad739 (KAFKA-19875) relaxed before the release."),
    change("config.host_prefix", V4_0_0, "Protocol", Some("0971924ebc"), "KAFKA-16824")
        .because("Stricter validation, which KAFKA-18171 took back for 3.9.1."),
    change("config.inter_broker_listener_of_controller", V4_0_0, "NoControllerListener", Some("32064d5b42"), "KAFKA-18305")
        .because("An additional validation in a major release."),
    change("config.listener_map_duplicates", V4_1_0, "Refused", Some("83fb40d743"), "KAFKA-14895")
        .because("Side effect of a port to Java, whose map collector rejects equal keys."),
    change("config.quorum_addresses", V3_9_0, "Advertised", Some("9be27e715a"), "KIP-853")
        .because("Controllers may advertise listeners (pull request 16464, after adee6f0cc1)."),
    change("config.tiered_log_dirs", V3_8_1, "Several", Some("897cab2a61"), "KAFKA-16399")
        .because("Tiered storage gained support for several directories."),
    change("config.zookeeper_server", V4_0_0, "Gone", Some("5166f48e07"), "KAFKA-18331")
        .because("Without ZooKeeper mode the roles are mandatory."),
    change("controller.elr_config_record", V4_0_0, "WhenElrEnabled", Some("ec49a60e4f"), "KAFKA-16540")
        .because("KIP-966 needs one minimum ISR for the whole cluster."),
    change("controller.feature_updates", V4_0_0, "AllOrNothing", Some("49d7ea6c6a"), "KIP-1022")
        .because("Dependencies between features made an update a single decision (KAFKA-16308)."),
    change("controller.kraft_version_update", V4_1_0, "ByRaft", Some("b97a130c08"), "KAFKA-16538")
        .because("The upgrade of KIP-853 was implemented; the known bug covers only the wrongly reported level up to 3.9."),
    change("controller.metadata_version_before_records", V4_0_0, "NewestProduction", Some("3dba3125e9"), "KAFKA-18601")
        .because("Raising the baseline removed the explicit oldest version, so the builder's default applied."),
    change("controller.periodic_tasks", V4_0_0, "TaskManager", Some("14a9130f6f"), "KAFKA-17793")
        .because("Background work moved to a common scheduler."),
    change("controller.zk_migration", V4_0_0, "Gone", Some("85bfdf4127"), "KAFKA-17613")
        .because("The migration was removed; 772aa241b2 took out the rest."),
    change("controller.zk_state_record", V4_0_0, "Never", Some("772aa241b2"), "KAFKA-18136").because("ZooKeeper support was removed."),
    change("listener.committed_read_limit", V4_3_0, "WholeSegment", Some("d50db628ab"), "KIP-1219")
        .because("Each caller now gives the read its own limit, and the listener's is the largest integer."),
    change("listener.new_listener", V3_9_0, "WithoutOffset", Some("9db5c2481f"), "KAFKA-16535")
        .because("Needed for the zero checkpoint of KIP-853, which no earlier release writes."),
    change("listener.snapshot_batches", V3_8_1, "All", Some("bfe81d6229"), "KAFKA-16207")
        .because("Raft's own listener needs the control records of a snapshot for KIP-853."),
    change("listener.zero_checkpoint", V4_3_0, "LoadBootstrap", Some("f380a042d8"), "KAFKA-20164")
        .because("A new callback tells uncommitted bootstrap state from committed snapshots, for KIP-1170."),
    change("listener.zero_checkpoint", Kip1170, "LoadSnapshot", None, "KIP-1170").because("A draft that was never released."),
    change("loader.elr_in_snapshot", V4_0_0, "WithFeature", Some("e7a2af8414"), "KAFKA-18634")
        .because("Cleanup before ELR was first released; the new behaviour is itself the known bug ELR-NOT-IN-SNAPSHOT."),
    change("loader.missing_metadata_version", V4_0_0, "Fault", Some("3dba3125e9"), "KAFKA-18601")
        .because("The default version of an image was dropped along with the versions before 3.3."),
    change("loader.record_seen", V4_0_0, "ImageNotEmpty", Some("3dba3125e9"), "KAFKA-18601")
        .because("Needed because an empty image no longer has a default metadata.version."),
    change("loader.snapshot_counters", V4_0_0, "ResetWhenStarted", Some("167e2f71f0"), Bug::KAFKA_17713.id)
        .because("Side effect of that fix: a postponed snapshot must keep its counters."),
    change("loader.unnamed_listeners", V4_1_0, "Refused", Some("81881dee83"), "KAFKA-18760")
        .because("Side effect: an emptiness test moved from an Optional to a String."),
    change("loader.zero_checkpoint", V4_3_0, "Ignored", Some("f380a042d8"), "KAFKA-20164")
        .because("A separate callback for the bootstrap snapshot prepares KIP-1170."),
    change("raft.after_resignation", V4_0_0, "BecomesUnattached", Some("3a71d593b1"), "KIP-996")
        .because("Only a prospective replica may become a candidate now."),
    change("raft.api_versions", V3_9_0, "Reconfiguration", Some("adee6f0cc1"), "KIP-853")
        .because("New RPC versions with directory ids and endpoints (KAFKA-16527)."),
    change("raft.api_versions", V4_0_0, "PreVote", Some("b73e31eb15"), "KIP-996")
        .because("Vote version 2 carries the pre-vote flag (KAFKA-17641)."),
    change("raft.api_versions", V4_1_0, "FetchHighWatermark", Some("88eced0c0f"), "KIP-1166")
        .because("Fetch version 18 carries the follower's high watermark."),
    change("raft.api_versions", V4_2_0, "AutoJoin", Some("93447d5b88"), "KAFKA-19400")
        .because("AddRaftVoter version 1 lets the leader respond before the commit, for auto-join."),
    change("raft.api_versions", V4_4_0, "CheckedIdentity", Some("7be741d08b"), "KIP-1242")
        .because("Makes ApiVersions 5 stable, which ede01b871e had added (KAFKA-20246)."),
    change("raft.auto_join", V4_2_0, "Configurable", Some("92d8cb562a"), "KIP-853")
        .because("A new feature behind a setting (KAFKA-19078)."),
    change("raft.batch_drain", V3_9_0, "WhenComplete", Some("4ea3b6181a"), Bug::KAFKA_17304.id)
        .because("A part of the new two-step append API; the known bug of this ticket concerns the predicted offsets, not the draining."),
    change("raft.begin_quorum_epoch_targets", V3_9_0, "EveryVoter", Some("b0054f3a2f"), "KAFKA-16536")
        .because("Under KIP-853 a restarted voter needs the leader's endpoints again, so the request became periodic."),
    change("raft.begin_quorum_epoch_targets", V4_2_0, "SilentVoters", Some("6b187e9ff9"), "KAFKA-16926")
        .because("An optimisation that spares voters which fetch anyway."),
    change("raft.election_loss", V4_0_0, "BacksOffAfterRejection", Some("3a71d593b1"), "KIP-996")
        .because("The prospective state takes the place of the backoff after a timeout."),
    change("raft.election_loss", V4_1_0, "WaitsForTimeout", Some("97db06689b"), Bug::KAFKA_18345.id)
        .because("A simplification after the real fix c28f46459a: the random election timeout is throttle enough."),
    change("raft.empty_append", V3_9_1, "Refused", Some("b0ca05b751"), "KAFKA-18723")
        .because("A guard of an internal API, added within another fix. No caller was harmed without it."),
    change("raft.empty_snapshot_append", V3_9_0, "TakesBuffer", Some("4ea3b6181a"), Bug::KAFKA_17304.id)
        .because("Without non-atomic appends, the batch is allocated before the loop over the records."),
    change("raft.fetch_limit", V4_3_0, "Configured", Some("d50db628ab"), "KIP-1219")
        .because("Two new settings bound the size of fetches (KAFKA-19541)."),
    change("raft.fetch_snapshot_limit", V3_9_0, "Limited", Some("9f7afafefe"), "KAFKA-16529")
        .because("The shared request builder for KIP-853 takes a size, and the caller passes the fetch limit."),
    change("raft.granting_voters_order", V4_0_0, "OfImmutableSet", Some("c0a092f562"), "pull request 17877")
        .because("A clean-up switched to Set.copyOf."),
    change("raft.kraft_version_upgrade", V4_1_0, "Online", Some("b97a130c08"), "KIP-853")
        .because("A planned part of dynamic quorums (KAFKA-16538)."),
    change("raft.node_hash", V4_0_0, "WithFencing", Some("747dc172e8"), "KIP-1073").because("A new field of Node enters its hash."),
    change("raft.pre_vote", V4_0_0, "Asked", Some("3a71d593b1"), "KIP-996").because("Pre-votes are a new feature (KAFKA-17642)."),
    change("raft.request_order", V3_8_1, "ByNode", Some("b4f17a01e4"), "KAFKA-16525")
        .because("Destinations became a set of nodes for KIP-853."),
    change("raft.request_order", V3_9_0, "ByKey", Some("9f7afafefe"), "KAFKA-16529")
        .because("Destinations became a set of replica keys for KIP-853."),
    change("raft.request_tracking", V3_8_1, "Shared", Some("b4f17a01e4"), "KAFKA-16525")
        .because("With bootstrap servers one leader has two connections, so the redesign allows one fetch in all."),
    change("raft.stored_election", V3_8_1, "LeaderIsVoter", Some("056d232f4e"), "KAFKA-16526")
        .because("Version 1 of quorum-state has no voters, so the comparison went, and so did the deletion of an unreadable file."),
    change("raft.stored_election", V3_9_0, "Readable", Some("adee6f0cc1"), "KAFKA-16527")
        .because("Under KIP-853 the leader may be missing from the local voter set; 9f7afafefe then starts such a replica as unattached."),
    change("raft.unknown_voter", V3_8_1, "LeaderIgnored", Some("056d232f4e"), "KAFKA-16526")
        .because("The membership checks were dropped for KIP-853; b4f17a01e4 then follows only a leader with a known address."),
    change("raft.unknown_voter", V3_9_0, "Accepted", Some("adee6f0cc1"), "KAFKA-16527")
        .because("Requests carry the leader's endpoints under KIP-853; 9f7afafefe does the same for responses."),
    change("raft.unnamed_successor", V3_9_0, "WaitsLongest", Some("adee6f0cc1"), "KAFKA-16527")
        .because("Successors are now matched by directory id too, and the rewritten search puts an unlisted replica last; no test calls \
            the old result wrong."),
    change("raft.update_voter", V4_1_0, "AlsoToEveryLeader", Some("b97a130c08"), "KAFKA-16538")
        .because("The online upgrade needs the details of every voter at kraft.version 0."),
    change("raft.vote_memory", V4_0_0, "KeptForEpoch", Some("3a71d593b1"), "KIP-996")
        .because("A follower can now turn prospective within its epoch, so it must keep both its vote and its leader."),
    change("raft.voter_keys_order", V4_4_0, "OfImmutableSet", Some("e0f32977ca"), "pull request 22198")
        .because("The keys are cached in an immutable set to save allocations."),
    change("raft.voter_records", V3_9_0, "Followed", Some("7495e70365"), "KIP-853")
        .because("Leaders begin to write voter sets (KAFKA-16532); the reader came in 3.8 with bfe81d6229."),
    change("raft.voter_update_wakeup", V3_9_0, "CountedUntilDue", Some("682299a7df"), "KAFKA-16534")
        .because("The timer came with UpdateRaftVoter (KIP-853)."),
    change("raft.zero_checkpoint_offer", V3_9_0, "Withheld", Some("7495e70365"), "KAFKA-16532")
        .because("The zero checkpoint is new in KIP-853, and is replicated through the log instead."),
    change("replication.broker_registration", V3_8_1, "NamedFeatures", Some("5e3df22095"), "KIP-1022")
        .because("A feature that is not finalized now counts as level 0 (KAFKA-16308); 376e9e20db added KIP-966's handling of restarts."),
    change("replication.configured_node_names", V4_0_0, "NodeIds", Some("ec49a60e4f"), "KAFKA-16540")
        .because("Side effect of indexing per-broker configs by number for ELR."),
    change("replication.cordoned_log_dirs", V4_3_0, "Checked", Some("a45d36ca5d"), "KIP-1066")
        .because("New feature (KAFKA-19774), reworked by 6be48c6e54 before its release."),
    change("replication.eligible_leaders", V4_0_0, "ByFeature", Some("2b2b3cd355"), "KAFKA-18062")
        .because("KIP-966 became available through a feature level."),
    change("replication.last_known_leader_note", V4_1_1, "WithLeader", Some("162db130f6"), "pull request 20629")
        .because("Called a simplification for robustness, although it has a new test and was backported."),
    change("replication.partition_hash", V4_1_0, "RecordHash", Some("aac62a32d9"), "KAFKA-18698")
        .because("The class became a Java record, which changed its hash."),
    change("replication.session_hash", V4_2_0, "RecordHash", Some("de92b200fc"), "KAFKA-18699")
        .because("The class became a Java record, which changed its hash."),
    change("replication.session_tracking", V4_0_0, "HeartbeatTimes", Some("14a9130f6f"), "KAFKA-17793")
        .because("A redesign for robustness that notes heartbeats before they are queued."),
    change("replication.sessions_at_activation", V4_0_0, "AllBrokers", Some("a8cdbaf4b3"), "KAFKA-18138")
        .because("Side effect of repairing a regression of KAFKA-17793 that was never released; the behaviour of 3.9 was not at fault."),
    change("replication.unclean_elections", V3_9_0, "Configurable", Some("ca0cc355f6"), "KAFKA-12670")
        .because("A capability of ZooKeeper clusters was added to KRaft."),
    change("storage.bootstrap_file", V4_4_0, "ZeroCheckpoint", Some("78a66fa9db"), "KIP-1170")
        .because("The tool writes bootstrap records into the zero checkpoint (KAFKA-19648)."),
    change("storage.bootstrap_file", Kip1170, "ZeroCheckpointAndLegacyDeleted", None, "KIP-1170")
        .because("A draft that was never released."),
    change("storage.bootstrap_listing", V4_2_0, "Printed", Some("dbf3808f53"), "pull request 20303")
        .because("Diagnostic output that came with new tests."),
    change("storage.commands", V4_0_0, "WithFeatureTables", Some("edac19ba50"), "KIP-1022")
        .because("New commands (KAFKA-17277; the second one in 6cb70a831c)."),
    change("storage.default_release_version", V3_9_0, "InterBrokerProtocolOrNewest", Some("02f541d4ea"), "KAFKA-16518")
        .because("Side effect of rewriting the tool for KIP-853."),
    change("storage.default_release_version", V4_0_0, "Newest", Some("b6e6a3c68a"), "KAFKA-18360")
        .because("inter.broker.protocol.version was removed."),
    change("storage.format_options", V3_8_1, "MetadataVersionFeature", Some("5e3df22095"), "KIP-1022")
        .because("The option --feature was added (KAFKA-16308)."),
    change("storage.format_options", V3_9_0, "FeaturesAndQuorum", Some("02f541d4ea"), "KIP-853")
        .because("Options for dynamic quorums were added (KAFKA-16518)."),
    change("storage.several_log_dirs", V3_9_0, "Unchecked", Some("02f541d4ea"), "KAFKA-16518")
        .because("The rewrite dropped the check of KAFKA-16606 and its test without comment, so it may be an unnoticed regression; the \
            server still checks."),
    change("storage.unknown_release_version", V4_2_0, "RefusedWithList", Some("9572d19c59"), "KAFKA-19509")
        .because("A better message; ac63ce9789 (KAFKA-19544) extended it to unstable versions."),
];

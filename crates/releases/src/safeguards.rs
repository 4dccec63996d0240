//! Rules for safeguards: steps and checks whose absence is a known Kafka bug.
//! Each field's name is an id that users see; the question above it defines it, and the string below it is the location in Kafka's source.

use crate::rule::{behaviours, rules};

behaviours! {
    /// Whether a release has a safeguard.
    Safeguard {
        /// Yes.
        Present,
        /// No; this is a bug.
        Missing,
    }
}

rules! {
    /// Steps and checks that prevent a bug. A known bug sets its safeguard to `Missing`.
    SafeguardRules, "safeguards" {
        /// Does a flush sync the directory after a new segment was created?
        new_segment_names_synced: Safeguard = Present;
            "storage/src/main/java/org/apache/kafka/storage/internals/log/LogSegment.java";
        /// Is `leader-epoch-checkpoint` synced before it replaces the old file?
        leader_epochs_synced: Safeguard = Present;
            "server-common/src/main/java/org/apache/kafka/server/common/CheckpointFile.java";
        /// Does a replica know all epochs of its log after a crash while old segments were deleted?
        epochs_are_complete: Safeguard = Present;
            "storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java";
        /// Is the file of a snapshot synced before it gets its final name?
        snapshots_synced: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/snapshot/FileRawSnapshotWriter.java";
        /// Does a replica that resigned stop reporting itself as the leader to its listeners?
        resigned_leader_is_silent: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a listener learn that its replica leads only after it read the first record of the epoch?
        leads_after_epoch_start: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a new listener learn the current leader?
        late_listener_is_told: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a voter without a reachable leader ask the bootstrap servers for one?
        unattached_voter_fetches: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a replica that knows its leader's id, but not its address, become a follower when the leader responds?
        responding_leader_is_followed: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a leader resign if its own removal is committed after the request has timed out?
        late_removal_resigns: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/internals/RemoveVoterHandler.java";
        /// Does a replica adopt another address of the leader that it already follows?
        new_leader_address_is_adopted: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does the controller check all features of an update before raft upgrades kraft.version?
        update_is_checked_first: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/FeatureControlManager.java";
        /// Does a controller that clears the ELRs of a topic also remove them from its per-broker index?
        cleared_elr_leaves_index: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// Is a deleted partition removed from the controller's per-directory index even if its ISR is empty?
        deleted_partition_leaves_index: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// Does a request for more partitions write none of them if one cannot be placed?
        new_partitions_are_all_or_none: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// Is a replica kept from being elected by the request that puts it in an offline directory?
        offline_replica_is_not_elected: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// Does a replica that a reassignment removes stay out of the ELR?
        removed_replica_leaves_elr: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/PartitionChangeBuilder.java";
        /// Is the cancellation of a reassignment always refused if it would leave no replica in sync?
        cancellation_keeps_an_in_sync_replica: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/PartitionReassignmentRevert.java";
        /// Does a snapshot contain the ELRs that partitions still have after the feature was disabled?
        snapshot_keeps_elr: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/metadata/PartitionRegistration.java";
        /// Does a broker that was never unfenced register again if another registration has replaced its own?
        replaced_broker_registers_again: Safeguard = Present;
            "server/src/main/java/org/apache/kafka/server/BrokerLifecycleManager.java";
        /// Does a replica that voted check that it is a voter before it becomes a candidate?
        only_voters_stand: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a leader accept a fetch offset that is lower than the previous one?
        fetch_offset_may_go_back: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/LeaderState.java";
        /// Does a leader that is not a voter need a majority without itself to stay leader?
        leader_outside_voters_needs_more: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/LeaderState.java";
        /// Does a replica accept a voters record that changes several voters?
        any_voters_record: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/internals/VoterSetHistory.java";
        /// Can the network channel send `UPDATE_RAFT_VOTER`?
        update_voter_can_be_sent: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaNetworkChannel.java";
        /// Does a leader offer its latest snapshot to a replica with an empty log?
        snapshot_for_empty_log: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a new listener receive the latest snapshot before the log?
        snapshot_for_new_listener: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a controller that is not a voter sync the records that it fetched?
        observer_controller_syncs: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does the activation of a controller run before the requests that are already queued?
        activation_is_first: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java";
        /// Does the controller leave its offsets unchanged when raft's own records are committed?
        control_batches_are_skipped: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java";
        /// Does raft resign when the active controller renounces?
        raft_resigns_too: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java";
        /// Does a controller retry its registration after a timeout?
        registration_is_retried: Safeguard = Present;
            "core/src/main/scala/kafka/server/ControllerRegistrationManager.scala; 4.4:server/src/main/java/org/apache/kafka/controller/ControllerRegistrationManager.java";
        /// Does the metadata loader wait for a record before it publishes its first image?
        image_has_a_record: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java";
        /// Does the metadata loader wait for the high watermark before it publishes its first image?
        loader_catches_up: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java";
        /// Does a loaded snapshot remove the metadata that it does not contain?
        snapshot_replaces_image: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java";
        /// Is the id of a snapshot the offset after its last record?
        snapshot_id_is_exclusive: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/image/MetadataProvenance.java";
        /// Does the reader of a snapshot verify the checksums of its batches?
        snapshot_checksums_verified: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/internals/RecordsIterator.java";
        /// Does an old segment stay until a snapshot contains its records?
        only_snapshots_free_segments: Safeguard = Present;
            "core/src/main/scala/kafka/raft/KafkaMetadataLog.scala; 4.4:raft/src/main/java/org/apache/kafka/raft/internals/KafkaRaftLog.java";
        /// Does a server refuse a log that starts after its latest snapshot?
        log_start_needs_snapshot: Safeguard = Present;
            "core/src/main/scala/kafka/raft/KafkaMetadataLog.scala; 4.4:raft/src/main/java/org/apache/kafka/raft/internals/KafkaRaftLog.java";
        /// Does a standby controller exit if it cannot apply a committed record?
        standby_ends_at_bad_record: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java";
        /// Does the count of bytes since the last snapshot survive when a controller renounces?
        snapshot_bytes_survive_renounce: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java";
        /// Does the controller accept the offsets that raft assigns to its records?
        offsets_come_from_raft: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java";
        /// Does raft's time continue when the wall clock is set back?
        raft_time_is_monotonic: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// After a fetch timeout, does an observer with auto-join (since 4.2) look for the leader before it asks to join again?
        joins_only_a_live_leader: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a replica sync the log that it finds at startup?
        log_is_synced_at_start: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a sole voter sync a batch before it commits it?
        sole_voter_syncs_first: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Can a server start without `controller.quorum.voters`?
        voters_can_be_unset: Safeguard = Present;
            "core/src/main/scala/kafka/server/KafkaConfig.scala";
        /// Does `kafka-storage format` write the SCRAM credentials?
        scram_is_written: Safeguard = Present;
            "core/src/main/scala/kafka/tools/StorageTool.scala";
        /// If `kafka-storage format` writes `bootstrap.checkpoint`, does it sync that file?
        legacy_file_synced: Safeguard = Present;
            "4.3:metadata/src/main/java/org/apache/kafka/metadata/bootstrap/BootstrapDirectory.java";
        /// Does `kafka-storage format` honour `--feature`?
        features_are_written: Safeguard = Present;
            "core/src/main/scala/kafka/tools/StorageTool.scala";
        /// Does `kafka-storage format` refuse a controller with neither static voters nor an option for a dynamic quorum?
        quorum_flag_is_required: Safeguard = Present;
            "core/src/main/scala/kafka/tools/StorageTool.scala";
        /// Does a delta that deletes a topic also drop the configs that the same delta set on it?
        deletion_clears_new_configs: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/image/ConfigurationsDelta.java";
        /// Does a delta that deletes a SCRAM user keep the users that it adds?
        deletion_keeps_other_users: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/image/ScramDelta.java";
        /// Does a delta forget a topic that it has both created and deleted?
        deleted_topic_leaves_delta: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/image/TopicsDelta.java";
        /// Does a follower grant pre-votes once its leader has resigned?
        resignation_frees_pre_vote: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/FollowerState.java";
        /// Does a leader that becomes unattached respond to its waiting fetches?
        deposed_leader_ends_fetches: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Do new partitions get the replication factor of partition 0?
        factor_is_of_partition_zero: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// Does an observer that finds no leader back off between its fetches?
        observer_ignores_expired_timer: Safeguard = Present;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a controller validate min.insync.replicas of a broker or of the cluster?
        min_isr_of_brokers_is_validated: Safeguard = Present;
            "core/src/main/scala/kafka/server/ControllerConfigurationValidator.scala";
        /// Does the controller refuse a config value of more than 32,767 bytes?
        config_bytes_are_limited: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/ConfigurationControlManager.java";
        /// Does the controller ignore whitespace around a config value, as its validation does?
        config_values_are_trimmed: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// Does a write of exactly 10,000 records end without an empty append?
        last_append_has_records: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/QuorumController.java";
        /// Must a registering broker support the finalized features that it does not list?
        unlisted_features_are_checked: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/ClusterControlManager.java";
        /// Is a request for too many partitions in new topics refused before they are placed?
        new_topics_are_limited: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// Are the partition counts of new topics added up without an overflow?
        partition_sum_is_exact: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// Is a request for too many additional partitions refused?
        new_partitions_are_limited: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java";
        /// Must an ACL's principal have the form TYPE:NAME?
        principal_is_checked: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/AclControlManager.java";
        /// Does a new ACL enter the controller's memory only when its record is replayed?
        acls_wait_for_their_records: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/AclControlManager.java";
        /// Is a deletion of more ACLs than fit into a batch refused?
        large_deletion_is_refused: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/AclControlManager.java";
        /// Does a release from 4.0 on skip the stored configs that it does not define?
        removed_configs_are_dropped: Safeguard = Present;
            "metadata/src/main/java/org/apache/kafka/controller/ConfigurationControlManager.java";
        /// Does a listener that reads more than 8 MiB from the log at once get only committed records?
        large_read_ends_at_high_watermark: Safeguard = Present;
            "clients/src/main/java/org/apache/kafka/common/record/internal/FileRecords.java";
        /// Does an I/O error during the recovery of a segment end the start, and leave the log as it is?
        recovery_error_keeps_log: Safeguard = Present;
            "storage/src/main/java/org/apache/kafka/storage/internals/log/LogLoader.java";
    }
}

impl Safeguard {
    pub fn is_present(self) -> bool {
        self == Safeguard::Present
    }
}

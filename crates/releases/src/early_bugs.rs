//! Missing steps and checks that Kafka added in 3.9.1 or earlier. Most of these bugs affect no simulated release, but can be injected.

use crate::bug_declaration::known_bugs;
use crate::{Release, Safeguard};

const BEFORE_3_9: &[Release] = &[Release::V3_7_2, Release::V3_8_1];

known_bugs! {
    EARLY_BUGS:
    /// A log does not sync its directory after it created a segment. After a power loss, the whole segment is missing, with the records
    /// that were acknowledged.
    KAFKA_3968 = "KAFKA-3968" {
        sets: safeguards.new_segment_names_synced = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.0: core/src/main/scala/kafka/log/LogSegment.scala",
    }
    /// A leader refuses every fetch from an offset below the previous one of the same replica. A voter that lost its disk can never catch
    /// up.
    KAFKA_12181 = "KAFKA-12181" {
        sets: safeguards.fetch_offset_may_go_back = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.0: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
        scenario: Some("simulations/museum/KAFKA-12181-planted.scenario"),
    }
    /// After an unexpected error, the active controller renounces, but raft continues to lead. The cluster has a leader and no active
    /// controller.
    KAFKA_13104 = "KAFKA-13104" {
        sets: safeguards.raft_resigns_too = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.0: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
    }
    /// The activation of a controller waits behind earlier requests. A request can therefore write its records before metadata.version is
    /// known.
    KAFKA_13966 = "KAFKA-13966" {
        sets: safeguards.activation_is_first = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.3: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
    }
    /// The checksums of a snapshot are not verified. A controller loads a corrupt value as if it were committed.
    KAFKA_14104 = "KAFKA-14104" {
        sets: safeguards.snapshot_checksums_verified = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.3: raft/src/main/java/org/apache/kafka/raft/internals/RecordsIterator.java",
    }
    /// When the log is cleaned, it also deletes segments that are older than 7 days, as the log of a topic does. Committed records that
    /// no snapshot contains are lost.
    KAFKA_14238 = "KAFKA-14238" {
        sets: safeguards.only_snapshots_free_segments = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.3: core/src/main/scala/kafka/raft/KafkaMetadataLog.scala",
    }
    /// A controller starts although its log begins above offset 0 and no snapshot contains the earlier records. It can win an election.
    KAFKA_14240 = "KAFKA-14240" {
        sets: safeguards.log_start_needs_snapshot = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.3: core/src/main/scala/kafka/raft/KafkaMetadataLog.scala",
    }
    /// A standby controller continues after a committed record that it cannot apply. It can become active with incomplete metadata.
    KAFKA_14275 = "KAFKA-14275" {
        sets: safeguards.standby_ends_at_bad_record = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.4: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
    }
    /// A controller that renounces forgets how many bytes were committed since its last snapshot. If this happens often, it never writes
    /// a snapshot.
    KAFKA_14300 = "KAFKA-14300" {
        sets: safeguards.snapshot_bytes_survive_renounce = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.4: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
    }
    /// The id of a snapshot is the offset of its last record, not the offset after it. A node that loads the snapshot applies the last
    /// record twice.
    KAFKA_14618 = "KAFKA-14618" {
        sets: safeguards.snapshot_id_is_exclusive = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.4: metadata/src/main/java/org/apache/kafka/image/MetadataProvenance.java",
    }
    /// The metadata loader publishes images before it has read the log up to the high watermark.
    KAFKA_14857 = "KAFKA-14857" {
        sets: safeguards.loader_catches_up = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.5: metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java",
    }
    /// When the metadata loader loads a snapshot, it keeps the old metadata that the snapshot does not contain. Deleted metadata
    /// reappears on this node.
    KAFKA_14894 = "KAFKA-14894" {
        sets: safeguards.snapshot_replaces_image = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.5: metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java",
    }
    /// A new listener reads the whole log from offset 0, although there is a snapshot.
    KAFKA_15076 = "KAFKA-15076" {
        sets: safeguards.snapshot_for_new_listener = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.6: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
    }
    /// A leader sends the whole log to a replica with an empty log, although there is a snapshot.
    KAFKA_15078 = "KAFKA-15078" {
        sets: safeguards.snapshot_for_empty_log = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.6: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
    }
    /// A snapshot gets its final name before its content is synced. After a power loss, the file is empty, and the log may not begin at
    /// offset 0 any more.
    KAFKA_15312 = "KAFKA-15312" {
        sets: safeguards.snapshots_synced = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.6: raft/src/main/java/org/apache/kafka/snapshot/FileRawSnapshotWriter.java",
    }
    /// When a replica leads a quorum with an empty log, its controller is notified before a record of the epoch is committed.
    KAFKA_15345 = "KAFKA-15345" {
        sets: safeguards.leads_after_epoch_start = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.6: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
    }
    /// The metadata loader publishes an empty image, without metadata.version, before the first metadata record is committed.
    KAFKA_15389 = "KAFKA-15389" {
        sets: safeguards.image_has_a_record = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.6: metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java",
    }
    /// A listener that registers after its replica found a leader does not learn who leads.
    KAFKA_16286 = "KAFKA-16286" {
        sets: safeguards.late_listener_is_told = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.8: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
    }
    /// A leader that removed itself still counts itself for the majority that must fetch from it. It continues to lead although it cannot
    /// commit anything.
    KAFKA_16531 = "KAFKA-16531" {
        sets: safeguards.leader_outside_voters_needs_more = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
    }
    /// `leader-epoch-checkpoint` replaces the old file before its content is synced. After a power loss, the file is empty.
    KAFKA_16541 = "KAFKA-16541" {
        sets: safeguards.leader_epochs_synced = Safeguard::Missing,
        affects: &[Release::V3_7_2],
        source: "fixed in 3.8: storage/src/main/java/org/apache/kafka/storage/internals/checkpoint/LeaderEpochCheckpointFile.java",
        scenario: Some("simulations/museum/KAFKA-16541-planted.scenario"),
    }
    /// A server does not start without controller.quorum.voters, so a quorum cannot be dynamic.
    KAFKA_16842 = "KAFKA-16842" {
        sets: safeguards.voters_can_be_unset = Safeguard::Missing,
        affects: BEFORE_3_9,
        source: "fixed in 3.9.0: core/src/main/scala/kafka/server/KafkaConfig.scala",
    }
    /// A voter without a leader does not fetch to discover one. A removed voter that does not know of its removal therefore starts
    /// elections again and again.
    KAFKA_17030 = "KAFKA-17030" {
        sets: safeguards.unattached_voter_fetches = Safeguard::Missing,
        affects: &[Release::V3_7_2, Release::V3_8_1, Release::V3_9_0],
        source: "fixed in 3.9.1: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: Some("simulations/museum/KAFKA-17030-planted.scenario"),
    }
    /// A replica that has voted becomes a candidate when the election timeout expires, even if it is not a voter. The process then exits
    /// with an error.
    KAFKA_17067 = "KAFKA-17067" {
        sets: safeguards.only_voters_stand = Safeguard::Missing,
        affects: &[Release::V3_8_1],
        source: "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: Some("simulations/museum/KAFKA-17067-planted.scenario"),
    }
    /// The controller predicts the offset of its next record. If raft writes a voter set first, the prediction is wrong, and the
    /// controller renounces.
    KAFKA_17304 = "KAFKA-17304" {
        sets: safeguards.offsets_come_from_raft = Safeguard::Missing,
        affects: BEFORE_3_9,
        source: "fixed in 3.9.0: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
    }
    /// A controller that is not a voter does not sync the records that it fetched. When it is added to the voters, these records count as
    /// safe, although a power loss can still remove them.
    KAFKA_17332 = "KAFKA-17332" {
        sets: safeguards.observer_controller_syncs = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: Some("simulations/museum/KAFKA-17332-planted.scenario"),
    }
    /// A leader that restarts tells its controller that it still leads, although it has resigned and the controller has read no records.
    KAFKA_17333 = "KAFKA-17333" {
        sets: safeguards.resigned_leader_is_silent = Safeguard::Missing,
        affects: BEFORE_3_9,
        source: "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
    }
    /// The commit of raft's own records moves the offset to which a controller reverts, but there is no saved state at this offset. When
    /// the controller renounces, its process exits.
    KAFKA_17608 = "KAFKA-17608" {
        sets: safeguards.control_batches_are_skipped = Safeguard::Missing,
        affects: BEFORE_3_9,
        source: "fixed in 3.9.0: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
    }
    /// `kafka-storage format` ignores `--add-scram`.
    KAFKA_17636 = "KAFKA-17636" {
        sets: safeguards.scram_is_written = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.9.0: core/src/main/scala/kafka/tools/StorageTool.scala",
    }
    /// `kafka-storage format` accepts a controller for which neither the configuration nor an option specifies voters. Such controllers
    /// never elect a leader.
    KAFKA_17794 = "KAFKA-17794" {
        sets: safeguards.quorum_flag_is_required = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.9.0: core/src/main/scala/kafka/tools/StorageTool.scala",
    }
    /// `kafka-storage format` ignores `--feature`.
    KAFKA_17868 = "KAFKA-17868" {
        sets: safeguards.features_are_written = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.9.0: core/src/main/scala/kafka/tools/StorageTool.scala",
    }
    /// A replica exits when it reads a voter set that differs from the previous one in more than one voter.
    KAFKA_17973 = "KAFKA-17973" {
        sets: safeguards.any_voters_record = Safeguard::Missing,
        affects: &[Release::V3_9_0],
        source: "fixed in 3.9.1: raft/src/main/java/org/apache/kafka/raft/internals/VoterSetHistory.java",
    }
    /// The network channel does not know `UPDATE_RAFT_VOTER`. A voter with a new address exits when it tries to send this request.
    KAFKA_18001 = "KAFKA-18001" {
        sets: safeguards.update_voter_can_be_sent = Safeguard::Missing,
        affects: &[Release::V3_9_0],
        source: "fixed in 3.9.1: core/src/main/java/kafka/raft/KafkaNetworkChannel.java",
        scenario: Some("simulations/museum/KAFKA-18001-planted.scenario"),
    }
}

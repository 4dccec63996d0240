//! Missing steps and checks that Kafka added in 3.9.1 or earlier. Most of these bugs affect no simulated release, but can be injected.

use crate::bug_declaration::known_bugs;
use crate::{Release, Safeguard};

const BEFORE_3_9: &[Release] = &[Release::V3_7_2, Release::V3_8_1];

known_bugs! {
    EARLY_BUGS:
    /// A log does not sync its directory after it created a segment. After a power loss, the whole segment is missing, with the records
    /// that were acknowledged.
    KAFKA_3968 = "KAFKA-3968" {
        harm: High "Committed metadata can be lost after a power loss.",
        sets: safeguards.new_segment_names_synced = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.0: core/src/main/scala/kafka/log/LogSegment.scala",
    }
    /// A leader refuses every fetch from an offset below the previous one of the same replica. A voter that lost its disk can never catch
    /// up.
    KAFKA_12181 = "KAFKA-12181" {
        harm: Low "A controller with a new disk does not catch up until the leader changes.",
        sets: safeguards.fetch_offset_may_go_back = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.0: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
        scenario: Some("simulations/museum/KAFKA-12181-planted.scenario"),
    }
    /// After an unexpected error, the active controller renounces, but raft continues to lead. The cluster has a leader and no active
    /// controller.
    KAFKA_13104 = "KAFKA-13104" {
        harm: Medium "The cluster has no active controller until the quorum's leader is restarted.",
        sets: safeguards.raft_resigns_too = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.0: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
    }
    /// The activation of a controller waits behind earlier requests. A request can therefore write its records before metadata.version is
    /// known.
    KAFKA_13966 = "KAFKA-13966" {
        harm: Low "A new cluster can write metadata before its metadata.version is set.",
        sets: safeguards.activation_is_first = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.3: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
    }
    /// The checksums of a snapshot are not verified. A controller loads a corrupt value as if it were committed.
    KAFKA_14104 = "KAFKA-14104" {
        harm: High "A controller can work with corrupt metadata from a damaged snapshot.",
        sets: safeguards.snapshot_checksums_verified = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.3: raft/src/main/java/org/apache/kafka/raft/internals/RecordsIterator.java",
    }
    /// When the log is cleaned, it also deletes segments that are older than 7 days, as the log of a topic does. Committed records that
    /// no snapshot contains are lost.
    KAFKA_14238 = "KAFKA-14238" {
        harm: Critical "Committed metadata that is older than 7 days can be lost.",
        sets: safeguards.only_snapshots_free_segments = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.3: core/src/main/scala/kafka/raft/KafkaMetadataLog.scala",
    }
    /// A controller starts although its log begins above offset 0 and no snapshot contains the earlier records. It can win an election.
    KAFKA_14240 = "KAFKA-14240" {
        harm: High "A controller that lacks committed metadata can become the active controller.",
        sets: safeguards.log_start_needs_snapshot = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.3: core/src/main/scala/kafka/raft/KafkaMetadataLog.scala",
    }
    /// A standby controller continues after a committed record that it cannot apply. It can become active with incomplete metadata.
    KAFKA_14275 = "KAFKA-14275" {
        harm: High "A controller with incomplete metadata can become the active controller.",
        sets: safeguards.standby_ends_at_bad_record = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.4: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
    }
    /// A controller that renounces forgets how many bytes were committed since its last snapshot. If this happens often, it never writes
    /// a snapshot.
    KAFKA_14300 = "KAFKA-14300" {
        harm: Low "A controller may write no snapshots, so its metadata log grows and its restarts are slow.",
        sets: safeguards.snapshot_bytes_survive_renounce = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.4: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
    }
    /// The id of a snapshot is the offset of its last record, not the offset after it. A node that loads the snapshot applies the last
    /// record twice.
    KAFKA_14618 = "KAFKA-14618" {
        harm: High "A node that loads a snapshot applies one record twice, and can crash or get wrong metadata.",
        sets: safeguards.snapshot_id_is_exclusive = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.4: metadata/src/main/java/org/apache/kafka/image/MetadataProvenance.java",
    }
    /// The metadata loader publishes images before it has read the log up to the high watermark.
    KAFKA_14857 = "KAFKA-14857" {
        harm: Low "A starting node uses outdated metadata until it has caught up.",
        sets: safeguards.loader_catches_up = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.5: metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java",
    }
    /// When the metadata loader loads a snapshot, it keeps the old metadata that the snapshot does not contain. Deleted metadata
    /// reappears on this node.
    KAFKA_14894 = "KAFKA-14894" {
        harm: Critical "Deleted metadata, such as topics or ACLs, can reappear on a node that had fallen behind.",
        sets: safeguards.snapshot_replaces_image = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.5: metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java",
    }
    /// A new listener reads the whole log from offset 0, although there is a snapshot.
    KAFKA_15076 = "KAFKA-15076" {
        harm: Low "A node starts slowly, because it replays the whole metadata log.",
        sets: safeguards.snapshot_for_new_listener = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.6: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
    }
    /// A leader sends the whole log to a replica with an empty log, although there is a snapshot.
    KAFKA_15078 = "KAFKA-15078" {
        harm: Low "A new node catches up slowly, because it fetches the whole metadata log.",
        sets: safeguards.snapshot_for_empty_log = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.6: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
    }
    /// A snapshot gets its final name before its content is synced. After a power loss, the file is empty, and the log may not begin at
    /// offset 0 any more.
    KAFKA_15312 = "KAFKA-15312" {
        harm: High "After a power loss, a node can lose committed metadata or fail to start.",
        sets: safeguards.snapshots_synced = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.6: raft/src/main/java/org/apache/kafka/snapshot/FileRawSnapshotWriter.java",
    }
    /// When a replica leads a quorum with an empty log, its controller is notified before a record of the epoch is committed.
    KAFKA_15345 = "KAFKA-15345" {
        harm: Low "The first controller of a new cluster becomes active before its leadership is committed.",
        sets: safeguards.leads_after_epoch_start = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.6: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
    }
    /// The metadata loader publishes an empty image, without metadata.version, before the first metadata record is committed.
    KAFKA_15389 = "KAFKA-15389" {
        harm: Low "A node of a new cluster can start with empty metadata, without a metadata.version.",
        sets: safeguards.image_has_a_record = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.6: metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java",
    }
    /// A listener that registers after its replica found a leader does not learn who leads.
    KAFKA_16286 = "KAFKA-16286" {
        harm: Low "A node does not know the active controller until the next election.",
        sets: safeguards.late_listener_is_told = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.8: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
    }
    /// A leader that removed itself still counts itself for the majority that must fetch from it. It continues to lead although it cannot
    /// commit anything.
    KAFKA_16531 = "KAFKA-16531" {
        harm: Low "A removed leader that cannot commit anything stays the leader, and its requests time out.",
        sets: safeguards.leader_outside_voters_needs_more = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
    }
    /// `leader-epoch-checkpoint` replaces the old file before its content is synced. After a power loss, the file is empty.
    KAFKA_16541 = "KAFKA-16541" {
        harm: Medium "After a power loss, a node can fail to start until its leader-epoch-checkpoint is removed.",
        sets: safeguards.leader_epochs_synced = Safeguard::Missing,
        affects: &[Release::V3_7_2],
        source: "fixed in 3.8: storage/src/main/java/org/apache/kafka/storage/internals/checkpoint/LeaderEpochCheckpointFile.java",
        scenario: Some("simulations/museum/KAFKA-16541-planted.scenario"),
    }
    /// A server does not start without controller.quorum.voters, so a quorum cannot be dynamic.
    KAFKA_16842 = "KAFKA-16842" {
        harm: Low "A node without controller.quorum.voters does not start, so the quorum cannot be dynamic.",
        sets: safeguards.voters_can_be_unset = Safeguard::Missing,
        affects: BEFORE_3_9,
        source: "fixed in 3.9.0: core/src/main/scala/kafka/server/KafkaConfig.scala",
    }
    /// A voter without a leader does not fetch to discover one. A removed voter that does not know of its removal therefore starts
    /// elections again and again.
    KAFKA_17030 = "KAFKA-17030" {
        harm: Low "A removed controller keeps starting elections until it is stopped.",
        sets: safeguards.unattached_voter_fetches = Safeguard::Missing,
        affects: &[Release::V3_7_2, Release::V3_8_1, Release::V3_9_0],
        source: "fixed in 3.9.1: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: Some("simulations/museum/KAFKA-17030-planted.scenario"),
    }
    /// A replica that has voted becomes a candidate when the election timeout expires, even if it is not a voter. The process then exits
    /// with an error.
    KAFKA_17067 = "KAFKA-17067" {
        harm: Low "A node that is not a voter can exit after it has voted, and needs a restart.",
        sets: safeguards.only_voters_stand = Safeguard::Missing,
        affects: &[Release::V3_8_1],
        source: "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: Some("simulations/museum/KAFKA-17067-planted.scenario"),
    }
    /// The controller predicts the offset of its next record. If raft writes a voter set first, the prediction is wrong, and the
    /// controller renounces.
    KAFKA_17304 = "KAFKA-17304" {
        harm: Low "A change of the voters causes an unneeded controller failover.",
        sets: safeguards.offsets_come_from_raft = Safeguard::Missing,
        affects: BEFORE_3_9,
        source: "fixed in 3.9.0: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
    }
    /// A controller that is not a voter does not sync the records that it fetched. When it is added to the voters, these records count as
    /// safe, although a power loss can still remove them.
    KAFKA_17332 = "KAFKA-17332" {
        harm: High "Committed metadata can be lost if a newly added voter loses power.",
        sets: safeguards.observer_controller_syncs = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: Some("simulations/museum/KAFKA-17332-planted.scenario"),
    }
    /// A leader that restarts tells its controller that it still leads, although it has resigned and the controller has read no records.
    KAFKA_17333 = "KAFKA-17333" {
        harm: Low "A restarted leader briefly acts as the active controller, without its metadata.",
        sets: safeguards.resigned_leader_is_silent = Safeguard::Missing,
        affects: BEFORE_3_9,
        source: "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
    }
    /// The commit of raft's own records moves the offset to which a controller reverts, but there is no saved state at this offset. When
    /// the controller renounces, its process exits.
    KAFKA_17608 = "KAFKA-17608" {
        harm: Low "A controller can exit when it loses the leadership, and needs a restart.",
        sets: safeguards.control_batches_are_skipped = Safeguard::Missing,
        affects: BEFORE_3_9,
        source: "fixed in 3.9.0: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
    }
    /// `kafka-storage format` ignores `--add-scram`.
    KAFKA_17636 = "KAFKA-17636" {
        harm: Medium "A new cluster lacks its first SCRAM users, so nodes and clients cannot authenticate as them.",
        sets: safeguards.scram_is_written = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.9.0: core/src/main/scala/kafka/tools/StorageTool.scala",
    }
    /// `kafka-storage format` accepts a controller for which neither the configuration nor an option specifies voters. Such controllers
    /// never elect a leader.
    KAFKA_17794 = "KAFKA-17794" {
        harm: Medium "A new quorum elects no leader until it is formatted again.",
        sets: safeguards.quorum_flag_is_required = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.9.0: core/src/main/scala/kafka/tools/StorageTool.scala",
    }
    /// `kafka-storage format` ignores `--feature`.
    KAFKA_17868 = "KAFKA-17868" {
        harm: Low "A new cluster starts with other feature levels than it was formatted with.",
        sets: safeguards.features_are_written = Safeguard::Missing,
        affects: &[],
        source: "fixed in 3.9.0: core/src/main/scala/kafka/tools/StorageTool.scala",
    }
    /// A replica exits when it reads a voter set that differs from the previous one in more than one voter.
    KAFKA_17973 = "KAFKA-17973" {
        harm: Medium "Nodes exit when they read a voter set that differs by more than one voter.",
        sets: safeguards.any_voters_record = Safeguard::Missing,
        affects: &[Release::V3_9_0],
        source: "fixed in 3.9.1: raft/src/main/java/org/apache/kafka/raft/internals/VoterSetHistory.java",
    }
    /// The network channel does not know `UPDATE_RAFT_VOTER`. A voter with a new address exits when it tries to send this request.
    KAFKA_18001 = "KAFKA-18001" {
        harm: Medium "A controller whose address has changed exits soon after each start.",
        sets: safeguards.update_voter_can_be_sent = Safeguard::Missing,
        affects: &[Release::V3_9_0],
        source: "fixed in 3.9.1: core/src/main/java/kafka/raft/KafkaNetworkChannel.java",
        scenario: Some("simulations/museum/KAFKA-18001-planted.scenario"),
    }
}

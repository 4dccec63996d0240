//! Missing steps and checks that Kafka added in 3.9.1 or earlier. Most of these bugs affect no simulated release, but can be injected.

use crate::{KnownBug, Release, Rules, Safeguard};

const BEFORE_3_9: &[Release] = &[Release::V3_7_2, Release::V3_8_1];

impl KnownBug {
    const fn affecting(self, affects: &'static [Release]) -> KnownBug {
        KnownBug { affects, ..self }
    }
}

/// Declares a bug that disables one of the [`crate::safeguards`]: a step or check that Kafka's fix added.
/// The scenario that reproduces it is in `simulations/museum`, the collection of scenarios for known bugs.
macro_rules! missing_safeguard {
    ($id:literal, $safeguard:ident, $summary:literal, $source:literal) => {
        missing_safeguard!($id, $safeguard, $summary, $source, "")
    };
    // `$suffix` ends the scenario's name. `-planted` distinguishes the scenario that injects the bug from `$id.scenario`.
    ($id:literal, $safeguard:ident, $summary:literal, $source:literal, $suffix:literal) => {
        KnownBug {
            id: $id,
            affects: &[],
            field: concat!("safeguards.", stringify!($safeguard)),
            summary: $summary,
            source: $source,
            scenario: Some(concat!("simulations/museum/", $id, $suffix, ".scenario")),
            apply: |rules: &mut Rules| rules.safeguards.$safeguard = Safeguard::Missing,
        }
    };
}

pub(crate) const EARLY_BUGS: &[KnownBug] = &[
    missing_safeguard!(
        "KAFKA-3968",
        new_segment_names_synced,
        "A log does not sync its directory after it created a segment. After a power loss, the whole \
         segment is missing, with the records that were acknowledged.",
        "fixed in 3.0: core/src/main/scala/kafka/log/LogSegment.scala"
    ),
    missing_safeguard!(
        "KAFKA-12181",
        fetch_offset_may_go_back,
        "A leader refuses every fetch from an offset below the previous one of the same replica. A \
         voter that lost its disk can never catch up.",
        "fixed in 3.0: raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
        "-planted"
    ),
    missing_safeguard!(
        "KAFKA-13104",
        raft_resigns_too,
        "After an unexpected error, the active controller renounces, but raft continues to lead. The \
         cluster has a leader and no active controller.",
        "fixed in 3.0: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java"
    ),
    missing_safeguard!(
        "KAFKA-13966",
        activation_is_first,
        "The activation of a controller waits behind earlier requests. A request can therefore write \
         its records before metadata.version is known.",
        "fixed in 3.3: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java"
    ),
    missing_safeguard!(
        "KAFKA-14104",
        snapshot_checksums_verified,
        "The checksums of a snapshot are not verified. A controller loads a corrupt value as if it were \
         committed.",
        "fixed in 3.3: raft/src/main/java/org/apache/kafka/raft/internals/RecordsIterator.java"
    ),
    missing_safeguard!(
        "KAFKA-14238",
        only_snapshots_free_segments,
        "When the log is cleaned, it also deletes segments that are older than 7 days, as the log of a \
         topic does. Committed records that no snapshot contains are lost.",
        "fixed in 3.3: core/src/main/scala/kafka/raft/KafkaMetadataLog.scala"
    ),
    missing_safeguard!(
        "KAFKA-14240",
        log_start_needs_snapshot,
        "A controller starts although its log begins above offset 0 and no snapshot contains the earlier \
         records. It can win an election.",
        "fixed in 3.3: core/src/main/scala/kafka/raft/KafkaMetadataLog.scala"
    ),
    missing_safeguard!(
        "KAFKA-14275",
        standby_ends_at_bad_record,
        "A standby controller continues after a committed record that it cannot apply. It can become \
         active with incomplete metadata.",
        "fixed in 3.4: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java"
    ),
    missing_safeguard!(
        "KAFKA-14300",
        snapshot_bytes_survive_renounce,
        "A controller that renounces forgets how many bytes were committed since its last snapshot. If \
         this happens often, it never writes a snapshot.",
        "fixed in 3.4: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java"
    ),
    missing_safeguard!(
        "KAFKA-14618",
        snapshot_id_is_exclusive,
        "The id of a snapshot is the offset of its last record, not the offset after it. A node \
         that loads the snapshot applies the last record twice.",
        "fixed in 3.4: metadata/src/main/java/org/apache/kafka/image/MetadataProvenance.java"
    ),
    missing_safeguard!(
        "KAFKA-14857",
        loader_catches_up,
        "The metadata loader publishes images before it has read the log up to the high watermark.",
        "fixed in 3.5: metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java"
    ),
    missing_safeguard!(
        "KAFKA-14894",
        snapshot_replaces_image,
        "When the metadata loader loads a snapshot, it keeps the old metadata that the snapshot does \
         not contain. Deleted metadata reappears on this node.",
        "fixed in 3.5: metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java"
    ),
    missing_safeguard!(
        "KAFKA-15076",
        snapshot_for_new_listener,
        "A new listener reads the whole log from offset 0, although there is a snapshot.",
        "fixed in 3.6: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java"
    ),
    missing_safeguard!(
        "KAFKA-15078",
        snapshot_for_empty_log,
        "A leader sends the whole log to a replica with an empty log, although there is a snapshot.",
        "fixed in 3.6: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java"
    ),
    missing_safeguard!(
        "KAFKA-15312",
        snapshots_synced,
        "A snapshot gets its final name before its content is synced. After a power loss, the file \
         is empty, and the log may not begin at offset 0 any more.",
        "fixed in 3.6: raft/src/main/java/org/apache/kafka/snapshot/FileRawSnapshotWriter.java"
    ),
    missing_safeguard!(
        "KAFKA-15345",
        leads_after_epoch_start,
        "When a replica leads a quorum with an empty log, its controller is notified before a record \
         of the epoch is committed.",
        "fixed in 3.6: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java"
    ),
    missing_safeguard!(
        "KAFKA-15389",
        image_has_a_record,
        "The metadata loader publishes an empty image, without metadata.version, before the first \
         metadata record is committed.",
        "fixed in 3.6: metadata/src/main/java/org/apache/kafka/image/loader/MetadataLoader.java"
    ),
    missing_safeguard!(
        "KAFKA-16286",
        late_listener_is_told,
        "A listener that registers after its replica found a leader does not learn who leads.",
        "fixed in 3.8: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java"
    ),
    missing_safeguard!(
        "KAFKA-16531",
        leader_outside_voters_needs_more,
        "A leader that removed itself still counts itself for the majority that must fetch from it. \
         It continues to lead although it cannot commit anything.",
        "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/LeaderState.java"
    ),
    missing_safeguard!(
        "KAFKA-16541",
        leader_epochs_synced,
        "`leader-epoch-checkpoint` replaces the old file before its content is synced. After a power \
         loss, the file is empty.",
        "fixed in 3.8: storage/src/main/java/org/apache/kafka/storage/internals/checkpoint/LeaderEpochCheckpointFile.java",
        "-planted"
    ).affecting(&[Release::V3_7_2]),
    missing_safeguard!(
        "KAFKA-16842",
        voters_can_be_unset,
        "A server does not start without controller.quorum.voters, so a quorum cannot be dynamic.",
        "fixed in 3.9.0: core/src/main/scala/kafka/server/KafkaConfig.scala"
    ).affecting(BEFORE_3_9),
    missing_safeguard!(
        "KAFKA-17030",
        unattached_voter_fetches,
        "A voter without a leader does not fetch to discover one. A removed voter that does not know of its \
         removal therefore starts elections again and again.",
        "fixed in 3.9.1: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        "-planted"
    ).affecting(&[Release::V3_7_2, Release::V3_8_1, Release::V3_9_0]),
    missing_safeguard!(
        "KAFKA-17067",
        only_voters_stand,
        "A replica that has voted becomes a candidate when the election timeout expires, even if \
         it is not a voter. The process then exits with an error.",
        "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        "-planted"
    ).affecting(&[Release::V3_8_1]),
    missing_safeguard!(
        "KAFKA-17304",
        offsets_come_from_raft,
        "The controller predicts the offset of its next record. If raft writes a voter set first, the \
         prediction is wrong, and the controller renounces.",
        "fixed in 3.9.0: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java"
    ).affecting(BEFORE_3_9),
    missing_safeguard!(
        "KAFKA-17332",
        observer_controller_syncs,
        "A controller that is not a voter does not sync the records that it fetched. When it is added \
         to the voters, these records count as safe, although a power loss can still remove them.",
        "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        "-planted"
    ),
    missing_safeguard!(
        "KAFKA-17333",
        resigned_leader_is_silent,
        "A leader that restarts tells its controller that it still leads, although it has resigned \
         and the controller has read no records.",
        "fixed in 3.9.0: raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java"
    ).affecting(BEFORE_3_9),
    missing_safeguard!(
        "KAFKA-17608",
        control_batches_are_skipped,
        "The commit of raft's own records moves the offset to which a controller reverts, but there \
         is no saved state at this offset. When the controller renounces, its process exits.",
        "fixed in 3.9.0: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java"
    ).affecting(BEFORE_3_9),
    missing_safeguard!(
        "KAFKA-17636",
        scram_is_written,
        "`kafka-storage format` ignores `--add-scram`.",
        "fixed in 3.9.0: core/src/main/scala/kafka/tools/StorageTool.scala"
    ),
    missing_safeguard!(
        "KAFKA-17794",
        quorum_flag_is_required,
        "`kafka-storage format` accepts a controller for which neither the configuration nor an option specifies voters. Such \
         controllers never elect a leader.",
        "fixed in 3.9.0: core/src/main/scala/kafka/tools/StorageTool.scala"
    ),
    missing_safeguard!(
        "KAFKA-17868",
        features_are_written,
        "`kafka-storage format` ignores `--feature`.",
        "fixed in 3.9.0: core/src/main/scala/kafka/tools/StorageTool.scala"
    ),
    missing_safeguard!(
        "KAFKA-17973",
        any_voters_record,
        "A replica exits when it reads a voter set that differs from the previous one in more than \
         one voter.",
        "fixed in 3.9.1: raft/src/main/java/org/apache/kafka/raft/internals/VoterSetHistory.java"
    ).affecting(&[Release::V3_9_0]),
    missing_safeguard!(
        "KAFKA-18001",
        update_voter_can_be_sent,
        "The network channel does not know `UPDATE_RAFT_VOTER`. A voter with a new address exits when \
         it tries to send this request.",
        "fixed in 3.9.1: core/src/main/java/kafka/raft/KafkaNetworkChannel.java",
        "-planted"
    ).affecting(&[Release::V3_9_0]),
];

//! Bugs that kraftsim found in Kafka. Their ids are names instead of JIRA numbers, and `docs/findings` describes them.

use crate::controller::{CheckpointState, OpenTransactionRecords, TransactionAfterLeadership};
use crate::loader::AbortedRecords;
use crate::raft::{OwnVoteAtStart, VotersAfterCheckpoint, VotersAfterTruncation};
use crate::release::between;
use crate::{KnownBug, Release, Safeguard};

const SINCE_AUTO_JOIN: &[Release] = between(Release::V4_2_0, Release::Kip1170);
/// The releases with dynamic quorums, whose log can contain voter sets.
const SINCE_KIP_853: &[Release] = between(Release::V3_9_0, Release::Kip1170);

pub(crate) const FOUND_BUGS: &[KnownBug] = &[
    KnownBug {
        id: "ABORTED-RECORDS",
        affects: &Release::ALL,
        field: "loader.aborted_records",
        summary: "If a committed batch follows the end of an aborted transaction in the same callback, the metadata \
                  loader publishes the records of this transaction.",
        source: "metadata/src/main/java/org/apache/kafka/image/loader/MetadataBatchLoader.java (replay, \
                 maybeFlushBatches)",
        scenario: Some("simulations/museum/ABORTED-RECORDS.scenario"),
        apply: |rules| rules.loader.aborted_records = AbortedRecords::ForgottenAtFlush,
    },
    KnownBug {
        id: "MISSING-EPOCHS",
        affects: &Release::ALL,
        field: "safeguards.epochs_are_complete",
        summary: "If a controller is killed while it deletes old snapshots, it may lose the leader epochs of the beginning of its \
            log. As a leader, it then does not notice that the log of a follower has other records there.",
        source: "storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java (maybeIncrementLogStartOffset, \
                 the constructor); real controllers of 4.4.0 do so: docs/findings/missing-epochs.md",
        scenario: Some("simulations/museum/MISSING-EPOCHS.scenario"),
        apply: |rules| rules.safeguards.epochs_are_complete = Safeguard::Missing,
    },
    KnownBug {
        id: "OWN-VOTE-OF-NO-VOTER",
        affects: &Release::ALL,
        field: "raft.own_vote_at_start",
        summary: "A controller that voted for itself, and does not find itself among the voters of its log, fails to start while that \
            vote is stored.",
        source: "raft/src/main/java/org/apache/kafka/raft/QuorumState.java (initialize); Kafka does so: \
                 tests/findings/removed-voter-voted-for-itself",
        scenario: Some("simulations/findings/removed-voter-voted-for-itself.scenario"),
        apply: |rules| rules.raft.own_vote_at_start = OwnVoteAtStart::AlwaysCandidate,
    },
    KnownBug {
        id: "PARTIAL-BOOTSTRAP",
        affects: &Release::ALL,
        field: "controller.open_transaction_records",
        summary: "If the log ends within the bootstrap transaction, after metadata.version, the next controller \
                  aborts the transaction and does not write it again. The log stays without metadata.version.",
        source: "metadata/src/main/java/org/apache/kafka/controller/ActivationRecordsGenerator.java; Kafka does so: \
                 tests/reproduced/partial-bootstrap-transaction@4.4.0.json",
        scenario: Some("simulations/museum/PARTIAL-BOOTSTRAP.scenario"),
        apply: |rules| {
            rules.controller.open_transaction_records = OpenTransactionRecords::Counted;
        },
    },
    KnownBug {
        id: "FORGOTTEN-TRANSACTION",
        affects: &Release::ALL,
        field: "controller.transaction_after_leadership",
        summary: "A controller that loses the leadership within a transaction of several batches forgets which part of it is \
                  committed. If it had written the whole transaction, it exits when the next controller aborts it.",
        source: "metadata/src/main/java/org/apache/kafka/controller/OffsetControlManager.java (deactivate does not revert \
                 transactionStartOffset); Kafka's own classes do so: oracle/schedules/forgotten-transaction.jsonl",
        scenario: Some("simulations/museum/FORGOTTEN-TRANSACTION.scenario"),
        apply: |rules| {
            rules.controller.transaction_after_leadership = TransactionAfterLeadership::AsWritten;
        },
    },
    KnownBug {
        id: "RECORD-AFTER-CHECKPOINT",
        affects: &Release::ALL,
        field: "controller.checkpoint_state",
        summary: "If a controller loads a snapshot and exactly one more record, becomes active, and loses the \
                  leadership before anything else is committed, this record is missing in its memory. When it is \
                  active again, it decides with the old value, and can elect a replica outside the ISR.",
        source: "metadata/src/main/java/org/apache/kafka/controller/OffsetControlManager.java (endLoadSnapshot, \
                 maybeAdvanceLastStableOffset); Kafka's own classes do so: \
                 oracle/schedules/record-after-a-checkpoint.jsonl",
        scenario: Some("simulations/findings/record-after-a-checkpoint.scenario"),
        apply: |rules| rules.controller.checkpoint_state = CheckpointState::AtNextRecord,
    },
    KnownBug {
        id: "VOTERS-AFTER-CHECKPOINT",
        affects: SINCE_KIP_853,
        field: "raft.voters_after_checkpoint",
        summary: "If the first record after a new snapshot is an uncommitted voter set, a replica forgets all earlier \
                  voter sets. If another leader replaces this record, the replica knows no voters at all.",
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java (onSnapshotFrozen calls truncateOldEntries \
                 with the end offset); Kafka's own classes do so: oracle/schedules/voters-after-a-checkpoint.jsonl",
        scenario: Some("simulations/museum/VOTERS-AFTER-CHECKPOINT.scenario"),
        apply: |rules| {
            rules.raft.voters_after_checkpoint = VotersAfterCheckpoint::LastUpToEndOffset;
        },
    },
    KnownBug {
        id: "VOTERS-AFTER-TRUNCATION",
        affects: SINCE_KIP_853,
        field: "raft.voters_after_truncation",
        summary: "After a replica truncates its log, it continues to look for voter sets from the old end of \
                  the log. It never sees a voter set that is appended before that offset. It then counts \
                  majorities of the old voter set, which can give two leaders and lose committed records.",
        source: "raft/src/main/java/org/apache/kafka/raft/internals/KRaftControlRecordStateMachine.java \
                 (truncateNewEntries leaves nextOffset); Kafka's own classes do so: \
                 oracle/schedules/reappended-voters.jsonl",
        scenario: Some("simulations/museum/VOTERS-AFTER-TRUNCATION.scenario"),
        apply: |rules| {
            rules.raft.voters_after_truncation = VotersAfterTruncation::ReadFromTheOldEnd;
        },
    },
    KnownBug {
        id: "LEADER-WITHOUT-ADDRESS",
        affects: SINCE_KIP_853,
        field: "safeguards.responding_leader_is_followed",
        summary: "A replica that starts with a leader whose address is not in its voter set exits when this leader responds to \
                  its fetch.",
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java (maybeHandleCommonResponse); \
                 docs/findings/new-controller-killed-early.md",
        scenario: Some("simulations/findings/new-controller-killed-early.scenario"),
        apply: |rules| rules.safeguards.responding_leader_is_followed = Safeguard::Missing,
    },
    KnownBug {
        id: "TIMED-OUT-REMOVAL",
        affects: SINCE_KIP_853,
        field: "safeguards.late_removal_resigns",
        summary: "If the request to remove the leader times out and the removal is committed later, the leader never resigns. \
                  Brokers and controllers then do not find its address.",
        source: "raft/src/main/java/org/apache/kafka/raft/internals/RemoveVoterHandler.java (highWatermarkUpdated); \
                 docs/findings/removed-leader-stays.md",
        scenario: Some("simulations/findings/removed-leader-stays.scenario"),
        apply: |rules| rules.safeguards.late_removal_resigns = Safeguard::Missing,
    },
    KnownBug {
        id: "OLD-LEADER-ADDRESS",
        affects: SINCE_KIP_853,
        field: "safeguards.new_leader_address_is_adopted",
        summary: "A replica that knows the leader of its epoch at an old address ignores the new address, and fetches nothing \
                  until the next election.",
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java (maybeTransition); \
                 docs/findings/old-address-of-a-leader.md",
        scenario: Some("simulations/findings/old-address-of-a-leader.scenario"),
        apply: |rules| rules.safeguards.new_leader_address_is_adopted = Safeguard::Missing,
    },
    KnownBug {
        id: "REFUSED-UPGRADE",
        affects: between(Release::V4_1_0, Release::Kip1170),
        field: "safeguards.update_is_checked_first",
        summary: "An update of several features that is refused can still upgrade kraft.version, which cannot be downgraded.",
        source: "metadata/src/main/java/org/apache/kafka/controller/FeatureControlManager.java (updateFeatures); \
                 docs/findings/refused-upgrade.md",
        scenario: Some("simulations/findings/refused-upgrade.scenario"),
        apply: |rules| rules.safeguards.update_is_checked_first = Safeguard::Missing,
    },
    KnownBug {
        id: "STALE-ELR-INDEX",
        affects: between(Release::V4_0_0, Release::Kip1170),
        field: "safeguards.cleared_elr_leaves_index",
        summary: "If a topic is deleted after its ELRs were cleared, the controller resigns whenever a broker of these ELRs \
                  registers after an unclean shutdown. The broker cannot start.",
        source: "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java (removeTopicElrs); \
                 docs/findings/stale-elr-index.md",
        scenario: Some("simulations/findings/stale-elr-index.scenario"),
        apply: |rules| rules.safeguards.cleared_elr_leaves_index = Safeguard::Missing,
    },
    KnownBug {
        id: "STALE-DIRECTORY-INDEX",
        affects: between(Release::V4_0_0, Release::Kip1170),
        field: "safeguards.deleted_partition_leaves_index",
        summary: "If a partition is deleted while its ISR is empty, the controller later resigns at each heartbeat that reports the \
                  failure of one of its log directories.",
        source: "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java (replay of RemoveTopicRecord); \
                 docs/findings/stale-directory-index.md",
        scenario: Some("simulations/findings/stale-directory-index.scenario"),
        apply: |rules| rules.safeguards.deleted_partition_leaves_index = Safeguard::Missing,
    },
    KnownBug {
        id: "ELR-NOT-IN-SNAPSHOT",
        affects: between(Release::V4_0_0, Release::Kip1170),
        field: "safeguards.snapshot_keeps_elr",
        summary: "After ELR is disabled, a snapshot omits the ELRs that partitions still have. A controller that loads it elects no \
                  leader for an offline partition.",
        source: "metadata/src/main/java/org/apache/kafka/metadata/PartitionRegistration.java (toRecord); \
                 docs/findings/elr-not-in-snapshot.md",
        scenario: Some("simulations/findings/elr-not-in-snapshot.scenario"),
        apply: |rules| rules.safeguards.snapshot_keeps_elr = Safeguard::Missing,
    },
    KnownBug {
        id: "LATE-REGISTRATION",
        affects: &Release::ALL,
        field: "safeguards.replaced_broker_registers_again",
        summary: "If the registration of a killed broker process arrives just after that of its successor, the running broker \
                  stays fenced until it is restarted.",
        source: "server/src/main/java/org/apache/kafka/server/BrokerLifecycleManager.java (BrokerHeartbeatResponseEvent); \
                 docs/findings/late-registration.md",
        scenario: Some("simulations/findings/late-registration.scenario"),
        apply: |rules| rules.safeguards.replaced_broker_registers_again = Safeguard::Missing,
    },
    KnownBug {
        id: "CLOCK-GOES-BACK",
        affects: &Release::ALL,
        field: "safeguards.raft_time_is_monotonic",
        summary: "After the wall clock was set back, no raft timeout expires until the clock has caught up. Meanwhile, a \
                  dead leader is not replaced.",
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java (poll); Kafka's own classes do so: \
                 oracle/schedules/clock-goes-back.jsonl",
        scenario: Some("simulations/findings/clock-goes-back.scenario"),
        apply: |rules| rules.safeguards.raft_time_is_monotonic = Safeguard::Missing,
    },
    KnownBug {
        id: "SILENT-LEADER",
        affects: SINCE_AUTO_JOIN,
        field: "safeguards.joins_only_a_live_leader",
        summary: "A controller that wants to become a voter keeps retrying an unresponsive leader instead of looking for the new \
                  one. It moves on only when its network client fails a request.",
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java (pollFollowerAsObserver); \
                 docs/findings/observer-of-a-silent-leader.md",
        scenario: Some("simulations/findings/observer-of-a-silent-leader.scenario"),
        apply: |rules| rules.safeguards.joins_only_a_live_leader = Safeguard::Missing,
    },
    KnownBug {
        id: "UNSYNCED-TAIL",
        affects: &Release::ALL,
        field: "safeguards.log_is_synced_at_start",
        summary: "A restarted voter acknowledges a batch that its previous process did not sync. A power loss can then \
                  remove a committed batch.",
        source: "storage/src/main/java/org/apache/kafka/storage/internals/log/LogSegment.java (recover); real \
                 controllers do so: tests/findings/unsynced-tail",
        scenario: Some("simulations/findings/unsynced-tail.scenario"),
        apply: |rules| rules.safeguards.log_is_synced_at_start = Safeguard::Missing,
    },
    KnownBug {
        id: "CONFIG-OF-A-DELETED-TOPIC",
        affects: between(Release::V3_8_1, Release::Kip1170),
        field: "safeguards.deletion_clears_new_configs",
        summary: "A node that replays a topic's first config and its deletion together, as after a restart, keeps the config. A \
                  new topic of that name inherits it, and an old retention.ms deletes its messages.",
        source: "metadata/src/main/java/org/apache/kafka/image/ConfigurationsDelta.java; \
                 docs/findings/config-of-a-deleted-topic.md",
        scenario: Some("simulations/museum/CONFIG-OF-A-DELETED-TOPIC.scenario"),
        apply: |rules| rules.safeguards.deletion_clears_new_configs = Safeguard::Missing,
    },
    KnownBug {
        id: "LOST-SCRAM-USERS",
        affects: &Release::ALL,
        field: "safeguards.deletion_keeps_other_users",
        summary: "A node that replays new SCRAM users and the deletion of another one together, as after a restart, can lose all \
                  users of that mechanism.",
        source: "metadata/src/main/java/org/apache/kafka/image/ScramDelta.java; \
                 docs/findings/lost-scram-users.md",
        scenario: Some("simulations/museum/LOST-SCRAM-USERS.scenario"),
        apply: |rules| rules.safeguards.deletion_keeps_other_users = Safeguard::Missing,
    },
];

//! Bugs that kraftsim found in Kafka. Their ids are names instead of JIRA numbers, and `docs/findings` describes them.

use crate::bug_declaration::known_bugs;
use crate::controller::{CheckpointState, OpenTransactionRecords, TransactionAfterLeadership};
use crate::loader::AbortedRecords;
use crate::raft::{OwnVoteAtStart, VotersAfterCheckpoint, VotersAfterTruncation};
use crate::release::between;
use crate::with_commands;
use crate::{Release, Safeguard};

const SINCE_AUTO_JOIN: &[Release] = between(Release::V4_2_0, Release::Kip1170);
/// The releases with dynamic quorums, whose log can contain voter sets.
const SINCE_KIP_853: &[Release] = between(Release::V3_9_0, Release::Kip1170);

known_bugs! {
    FOUND_BUGS:
    /// If a committed batch follows the end of an aborted transaction in the same callback, the metadata loader publishes the records of
    /// this transaction.
    ABORTED_RECORDS = "ABORTED-RECORDS" {
        harm: Low "After a transaction of several batches is aborted, a node can still use its metadata.",
        sets: loader.aborted_records = AbortedRecords::ForgottenAtFlush,
        affects: &Release::ALL,
        source: "metadata/src/main/java/org/apache/kafka/image/loader/MetadataBatchLoader.java (replay, maybeFlushBatches)",
        properties: [NeedsSplitTransaction],
    }
    /// If a controller is killed while it deletes old snapshots, it may lose the leader epochs of the beginning of its log. As a leader,
    /// it then does not notice that the log of a follower has other records there.
    MISSING_EPOCHS = "MISSING-EPOCHS" {
        harm: Critical "A controller can silently keep uncommitted metadata in place of committed metadata.",
        sets: safeguards.epochs_are_complete = Safeguard::Missing,
        affects: &Release::ALL,
        source: "storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java (maybeIncrementLogStartOffset, the \
            constructor); real controllers of 4.4.0 do so: docs/findings/missing-epochs.md",
        precondition: "A node restarts after retention has moved the start of its log, and forgets the epochs of its oldest records. \
            Logs can diverge if a controller was killed during that deletion.",
        workaround: "Stop controllers with kafka-server-stop.sh, not `kill -9`. After a kill, compare their logs with `kraftsim inspect \
            --diff`.",
    }
    /// A controller that voted for itself, and does not find itself among the voters of its log, fails to start while that vote is
    /// stored.
    OWN_VOTE_OF_NO_VOTER = "OWN-VOTE-OF-NO-VOTER" {
        harm: Medium "A removed controller does not start until its quorum-state is moved away.",
        sets: raft.own_vote_at_start = OwnVoteAtStart::AlwaysCandidate,
        affects: &Release::ALL,
        source: "raft/src/main/java/org/apache/kafka/raft/QuorumState.java (initialize); Kafka does so: \
            tests/kafka-recordings/findings/removed-voter-voted-for-itself",
        scenario: Some("simulations/findings/removed-voter-voted-for-itself.scenario"),
        workaround: "Move __cluster_metadata-0/quorum-state of that controller away, and start it again.",
    }
    /// If the log ends within the bootstrap transaction, after metadata.version, the next controller aborts the transaction and does not
    /// write it again. The log stays without metadata.version.
    PARTIAL_BOOTSTRAP = "PARTIAL-BOOTSTRAP" {
        harm: Low "A new cluster can be left without metadata.version, if its bootstrap takes several batches.",
        sets: controller.open_transaction_records = OpenTransactionRecords::Counted,
        affects: &Release::ALL,
        source: "metadata/src/main/java/org/apache/kafka/controller/ActivationRecordsGenerator.java; Kafka does so: \
            tests/kafka-recordings/experiments/partial-bootstrap-transaction@4.4.0.json",
        properties: [NeedsSplitTransaction],
    }
    /// A controller that loses the leadership within a transaction of several batches forgets which part of it is committed. If it had
    /// written the whole transaction, it exits when the next controller aborts it.
    FORGOTTEN_TRANSACTION = "FORGOTTEN-TRANSACTION" {
        harm: Low "One controller exits, and works again after a restart.",
        sets: controller.transaction_after_leadership = TransactionAfterLeadership::AsWritten,
        affects: &Release::ALL,
        source: "metadata/src/main/java/org/apache/kafka/controller/OffsetControlManager.java (deactivate does not revert \
            transactionStartOffset); Kafka's own classes do so: oracle/schedules/forgotten-transaction.jsonl",
        properties: [NeedsSplitTransaction],
        workaround: "Start the process again.",
    }
    /// If a controller loads a snapshot and exactly one more record, becomes active, and loses the leadership before anything else is
    /// committed, this record is missing in its memory. When it is active again, it decides with the old value, and can elect a replica
    /// outside the ISR.
    RECORD_AFTER_CHECKPOINT = "RECORD-AFTER-CHECKPOINT" {
        harm: Critical "The active controller can overwrite a committed change, or elect a replica outside the ISR.",
        sets: controller.checkpoint_state = CheckpointState::AtNextRecord,
        affects: &Release::ALL,
        source: "metadata/src/main/java/org/apache/kafka/controller/OffsetControlManager.java (endLoadSnapshot, \
            maybeAdvanceLastStableOffset); Kafka's own classes do so: oracle/schedules/record-after-a-checkpoint.jsonl",
        scenario: Some("simulations/findings/record-after-a-checkpoint.scenario"),
        workaround: "Restart a controller that lost the leadership soon after its own start.",
    }
    /// If the first record after a new snapshot is an uncommitted voter set, a replica forgets all earlier voter sets. If another leader
    /// replaces this record, the replica knows no voters at all.
    VOTERS_AFTER_CHECKPOINT = "VOTERS-AFTER-CHECKPOINT" {
        harm: High "A controller loses its voter set, so the quorum may elect no leader after the next failure.",
        sets: raft.voters_after_checkpoint = VotersAfterCheckpoint::LastUpToEndOffset,
        affects: SINCE_KIP_853,
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java (onSnapshotFrozen calls truncateOldEntries with the end \
            offset); Kafka's own classes do so: oracle/schedules/voters-after-a-checkpoint.jsonl",
        workaround: "Restart the controller before it writes its next snapshot (metadata.log.max.snapshot.interval.ms, by default 1 \
            hour).",
    }
    /// After a replica truncates its log, it continues to look for voter sets from the old end of the log. It never sees a voter set that
    /// is appended before that offset. It then counts majorities of the old voter set, which can give two leaders and lose committed
    /// records.
    VOTERS_AFTER_TRUNCATION = "VOTERS-AFTER-TRUNCATION" {
        harm: Critical "The quorum can have two leaders, and lose committed metadata.",
        sets: raft.voters_after_truncation = VotersAfterTruncation::ReadFromTheOldEnd,
        affects: SINCE_KIP_853,
        source: "raft/src/main/java/org/apache/kafka/raft/internals/KRaftControlRecordStateMachine.java (truncateNewEntries leaves \
            nextOffset); Kafka's own classes do so: oracle/schedules/reappended-voters.jsonl",
        workaround: "Restart a controller that has truncated its log, before the voters change and before its next snapshot.",
    }
    /// A replica that starts with a leader whose address is not in its voter set exits when this leader responds to its fetch.
    LEADER_WITHOUT_ADDRESS = "LEADER-WITHOUT-ADDRESS" {
        harm: Low "A new controller or broker crashes at some starts, until a later one succeeds.",
        sets: safeguards.responding_leader_is_followed = Safeguard::Missing,
        affects: SINCE_KIP_853,
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java (maybeHandleCommonResponse); \
            docs/findings/new-controller-killed-early.md",
        scenario: Some("simulations/findings/new-controller-killed-early.scenario"),
        workaround: "Restart the leader, and start the node again. A new controller can also be erased, and formatted with \
            --no-initial-controllers.",
    }
    /// If the request to remove the leader times out and the removal is committed later, the leader never resigns. Brokers and
    /// controllers then do not find its address.
    TIMED_OUT_REMOVAL = "TIMED-OUT-REMOVAL" {
        harm: Medium "Brokers cannot register until the removed leader is restarted.",
        sets: safeguards.late_removal_resigns = Safeguard::Missing,
        affects: SINCE_KIP_853,
        source: "raft/src/main/java/org/apache/kafka/raft/internals/RemoveVoterHandler.java (highWatermarkUpdated); \
            docs/findings/removed-leader-stays.md",
        scenario: Some("simulations/findings/removed-leader-stays.scenario"),
        workaround: with_commands!("Restart the removed leader, but only when `{}` shows no lag for the other voters.", DescribeReplication),
    }
    /// A replica that knows the leader of its epoch at an old address ignores the new address, and fetches nothing until the next
    /// election.
    OLD_LEADER_ADDRESS = "OLD-LEADER-ADDRESS" {
        harm: Medium "One node receives no metadata until the next election, even after a restart.",
        sets: safeguards.new_leader_address_is_adopted = Safeguard::Missing,
        affects: SINCE_KIP_853,
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java (maybeTransition); \
            docs/findings/old-address-of-a-leader.md",
        scenario: Some("simulations/findings/old-address-of-a-leader.scenario"),
        workaround: with_commands!("Restart the leader, which `{}` names.", DescribeQuorum),
    }
    /// An update of several features that is refused can still upgrade kraft.version, which cannot be downgraded.
    REFUSED_UPGRADE = "REFUSED-UPGRADE" {
        harm: Medium "A static quorum becomes dynamic for good, although the tool reports a failure.",
        sets: safeguards.update_is_checked_first = Safeguard::Missing,
        affects: between(Release::V4_1_0, Release::Kip1170),
        source: "metadata/src/main/java/org/apache/kafka/controller/FeatureControlManager.java (updateFeatures); \
            docs/findings/refused-upgrade.md",
        scenario: Some("simulations/findings/refused-upgrade.scenario"),
        workaround: "Give kafka-features.sh the option --dry-run first, and upgrade only if that succeeds.",
    }
    /// If a topic is deleted after its ELRs were cleared, the controller resigns whenever a broker of these ELRs registers after an
    /// unclean shutdown. The broker cannot start.
    STALE_ELR_INDEX = "STALE-ELR-INDEX" {
        harm: Medium "A broker cannot start, and each of its attempts makes the active controller resign.",
        sets: safeguards.cleared_elr_leaves_index = Safeguard::Missing,
        affects: between(Release::V4_0_0, Release::Kip1170),
        source: "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java (removeTopicElrs); \
            docs/findings/stale-elr-index.md",
        scenario: Some("simulations/findings/stale-elr-index.scenario"),
        workaround: "Restart the controllers once they have a snapshot from after the topic's deletion \
            (metadata.log.max.snapshot.interval.ms, by default 1 hour).",
    }
    /// If a partition is deleted while its ISR is empty, the controller later resigns at each heartbeat that reports the failure of one
    /// of its log directories.
    STALE_DIRECTORY_INDEX = "STALE-DIRECTORY-INDEX" {
        harm: Medium "The active controller keeps resigning, and partitions in a failed directory get no new leader.",
        sets: safeguards.deleted_partition_leaves_index = Safeguard::Missing,
        affects: between(Release::V4_0_0, Release::Kip1170),
        source: "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java (replay of RemoveTopicRecord); \
            docs/findings/stale-directory-index.md",
        scenario: Some("simulations/findings/stale-directory-index.scenario"),
        workaround: "Stop the broker, and remove the failed directory from its log.dirs.",
    }
    /// After ELR is disabled, a snapshot omits the ELRs that partitions still have. A controller that loads it elects no leader for an
    /// offline partition.
    ELR_NOT_IN_SNAPSHOT = "ELR-NOT-IN-SNAPSHOT" {
        harm: Medium "A partition stays offline after its brokers have returned.",
        sets: safeguards.snapshot_keeps_elr = Safeguard::Missing,
        affects: between(Release::V4_0_0, Release::Kip1170),
        source: "metadata/src/main/java/org/apache/kafka/metadata/PartitionRegistration.java (toRecord); \
            docs/findings/elr-not-in-snapshot.md",
        scenario: Some("simulations/findings/elr-not-in-snapshot.scenario"),
        workaround: with_commands!("Disable ELR only while `{}` shows a leader and an empty Elr for every partition.", DescribeTopics),
    }
    /// If the registration of a killed broker process arrives just after that of its successor, the running broker stays fenced until it
    /// is restarted.
    LATE_REGISTRATION = "LATE-REGISTRATION" {
        harm: Low "One broker stays fenced until it is restarted.",
        sets: safeguards.replaced_broker_registers_again = Safeguard::Missing,
        affects: &Release::ALL,
        source: "server/src/main/java/org/apache/kafka/server/BrokerLifecycleManager.java (BrokerHeartbeatResponseEvent); \
            docs/findings/late-registration.md",
        scenario: Some("simulations/findings/late-registration.scenario"),
        workaround: "Restart the broker.",
    }
    /// After the wall clock was set back, no raft timeout expires until the clock has caught up. Meanwhile, a dead leader is not
    /// replaced.
    CLOCK_GOES_BACK = "CLOCK-GOES-BACK" {
        harm: Medium "A failed active controller is not replaced for as long as the clocks were set back.",
        sets: safeguards.raft_time_is_monotonic = Safeguard::Missing,
        affects: &Release::ALL,
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java (poll); Kafka's own classes do so: \
            oracle/schedules/clock-goes-back.jsonl",
        scenario: Some("simulations/findings/clock-goes-back.scenario"),
        properties: [OutsideFaultModel],
        workaround: "Let the time service slew clocks instead of stepping them. After a step back, restart the controllers.",
    }
    /// A controller that wants to become a voter keeps retrying an unresponsive leader instead of looking for the new one. It moves on
    /// only when its network client fails a request.
    SILENT_LEADER = "SILENT-LEADER" {
        harm: Low "A new controller joins the quorum late.",
        sets: safeguards.joins_only_a_live_leader = Safeguard::Missing,
        affects: SINCE_AUTO_JOIN,
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java (pollFollowerAsObserver); \
            docs/findings/observer-of-a-silent-leader.md",
        scenario: Some("simulations/findings/observer-of-a-silent-leader.scenario"),
        properties: [OnlyDelays, OutsideFaultModel],
        workaround: "Wait: the controller joins by itself, and a restart does not help.",
    }
    /// A restarted voter acknowledges a batch that its previous process did not sync. A power loss can then remove a committed batch.
    UNSYNCED_TAIL = "UNSYNCED-TAIL" {
        harm: High "Committed metadata can be lost if a power loss follows the kill of a controller.",
        sets: safeguards.log_is_synced_at_start = Safeguard::Missing,
        affects: &Release::ALL,
        source: "storage/src/main/java/org/apache/kafka/storage/internals/log/LogSegment.java (recover); real controllers do so: \
            tests/kafka-recordings/findings/unsynced-tail",
        scenario: Some("simulations/findings/unsynced-tail.scenario"),
        properties: [OutsideFaultModel],
    }
    /// A sole voter commits a batch, and confirms its request, before it has synced it. A power loss during that sync can remove it.
    COMMIT_BEFORE_SYNC = "COMMIT-BEFORE-SYNC" {
        harm: High "With a single controller, a confirmed change can be lost if the power fails during its sync.",
        sets: safeguards.sole_voter_syncs_first = Safeguard::Missing,
        affects: &Release::ALL,
        source: "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java (flushLeaderLog); a real controller confirms a write \
            during its sync: tests/kafka-recordings/samples/timing/first.json",
        scenario: Some("simulations/museum/COMMIT-BEFORE-SYNC.scenario"),
        properties: [OutsideFaultModel],
        workaround: "Run three voters.",
    }
    /// A node that replays a topic's first config and its deletion together, as after a restart, keeps the config. A new topic of that
    /// name inherits it, and an old retention.ms deletes its messages.
    CONFIG_OF_A_DELETED_TOPIC = "CONFIG-OF-A-DELETED-TOPIC" {
        harm: Critical "A recreated topic can get the deleted topic's configs, and lose acknowledged messages.",
        sets: safeguards.deletion_clears_new_configs = Safeguard::Missing,
        affects: between(Release::V3_8_1, Release::Kip1170),
        source: "metadata/src/main/java/org/apache/kafka/image/ConfigurationsDelta.java; docs/findings/config-of-a-deleted-topic.md",
        workaround: "After deleting a topic, wait for a new .checkpoint file on a node before it restarts \
            (metadata.log.max.snapshot.interval.ms, by default 1 hour).",
    }
    /// A node that replays new SCRAM users and the deletion of another one together, as after a restart, can lose all users of that
    /// mechanism.
    LOST_SCRAM_USERS = "LOST-SCRAM-USERS" {
        harm: Critical "A restarted node can silently lose SCRAM users, who then cannot authenticate there.",
        sets: safeguards.deletion_keeps_other_users = Safeguard::Missing,
        affects: &Release::ALL,
        source: "metadata/src/main/java/org/apache/kafka/image/ScramDelta.java; docs/findings/lost-scram-users.md",
        workaround: "After deleting a SCRAM user, wait for a new .checkpoint file on a node before it restarts \
            (metadata.log.max.snapshot.interval.ms, by default 1 hour).",
    }
    /// With unclean elections enabled, the cancellation of a reassignment can put a replica that is behind into the ISR. It becomes the
    /// leader as if it were in sync, so the election is not marked as unclean.
    UNMARKED_UNCLEAN_CANCEL = "UNMARKED-UNCLEAN-CANCEL" {
        harm: Low "Where unclean elections are enabled, one can lose messages without being reported as unclean.",
        sets: safeguards.cancellation_keeps_an_in_sync_replica = Safeguard::Missing,
        affects: between(Release::V3_9_0, Release::Kip1170),
        source: "metadata/src/main/java/org/apache/kafka/controller/PartitionReassignmentRevert.java; docs/findings/unmarked-unclean-cancel.md",
        scenario: Some("simulations/findings/unmarked-unclean-cancel.scenario"),
        properties: [ComesWithRule],
        workaround: "Before you cancel a reassignment, set unclean.leader.election.enable=false for the topic.",
    }
    /// If one of the new partitions of a topic is placed only on brokers that cannot lead, the request is refused, and the partitions
    /// before it are created all the same.
    PARTIAL_NEW_PARTITIONS = "PARTIAL-NEW-PARTITIONS" {
        harm: Low "A refused request leaves a topic with a partition count that nobody asked for.",
        sets: safeguards.new_partitions_are_all_or_none = Safeguard::Missing,
        affects: &Release::ALL,
        source: "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java (createPartitions); \
            docs/findings/partial-new-partitions.md",
        scenario: Some("simulations/findings/partial-new-partitions.scenario"),
        properties: [ComesWithRule],
        workaround: with_commands!("After a refused request for more partitions, check their number with `{}`.", DescribeTopics),
    }
    /// A request that assigns a replica to an offline directory, or reports its directory as offline, can also elect it. The election
    /// looks at the state before the request.
    OFFLINE_REPLICA_ELECTED = "OFFLINE-REPLICA-ELECTED" {
        harm: Low "A partition can get a leader whose log directory is offline.",
        sets: safeguards.offline_replica_is_not_elected = Safeguard::Missing,
        affects: &Release::ALL,
        source: "metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java (handleAssignReplicasToDirs); \
            docs/findings/offline-replica-elected.md",
        scenario: Some("simulations/findings/offline-replica-elected.scenario"),
        properties: [ComesWithRule],
    }
    /// If a reassignment ends while the ISR is below its minimum, the removed replicas are in the ELR, although their brokers delete
    /// them. One that is added again can be elected without any message.
    REMOVED_REPLICA_IN_ELR = "REMOVED-REPLICA-IN-ELR" {
        harm: High "Acknowledged messages can be lost.",
        sets: safeguards.removed_replica_leaves_elr = Safeguard::Missing,
        affects: between(Release::V4_0_0, Release::Kip1170),
        source: "metadata/src/main/java/org/apache/kafka/controller/PartitionChangeBuilder.java (maybePopulateTargetElr); \
            docs/findings/removed-replica-in-elr.md",
        scenario: Some("simulations/findings/removed-replica-in-elr.scenario"),
        properties: [ComesWithRule],
        workaround: with_commands!("Do not reassign a partition to a broker that `{}` lists in its Elr. Start a replica that has the messages first.", DescribeTopics),
    }
}

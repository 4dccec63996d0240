//! The failures that kraftsim has discovered in Kafka, and that have a name of their own. `tests/scenarios/workarounds` shows that the workarounds work.

use node::ExitReason as Exit;
use raft::Assertion;
use releases::KnownBug as Bug;
use releases::with_commands;
#[allow(clippy::enum_glob_use, reason = "the table names many of them")]
use {super::row::Precondition::*, crate::breach::Symptom::*};

use super::Occasion::{BeforeDowngrade, BeforeFinalizing, BeforeRoll, UnusualRequest};
use super::bugs::{DIVERGED_METADATA, LOST_RECORDS, MISSING_VERSION};
use super::row::{KnownFailure, finding};

/// A side effect of an upgrade. Kafka documents it (4.4:docs/operations/eligible-leader-replicas.md), so no run fails because of it.
#[rustfmt::skip]
pub const MIN_ISR_OVERRIDDEN: KnownFailure =
    finding("min-isr-overridden", "Eligible leader replicas get enabled: by their feature, or from 4.1 on by `upgrade --release-version` \
                   or at bootstrap. Unless the cluster has a dynamic min.insync.replicas, the value in the active controller's file, by \
                   default 1, then overrides the brokers' files. Dynamic values of single brokers are removed.")
        .occasion(BeforeFinalizing)
        .workaround(with_commands!("Set min.insync.replicas in the server.properties of all controllers, or with `{}`.", SetClusterConfig));

const RESTART: &str = "Start the process again.";

#[rustfmt::skip]
pub(super) const FINDING_ROWS: &[KnownFailure] = &[
    finding("first-level-too-old", "A cluster that was created below metadata.version 3.3-IV3 and raised later cannot be \
                   upgraded to 4.x until a snapshot replaces the record of its first level.")
        .exits(&[Exit::LevelTooOld]).needs(&[OldFirstLevel, ReplayedOldLevel]).with_page()
        .of_upgrade(BeforeRoll)
        .workaround("If metadata.version is below 3.3-IV3, raise it on the old release. If it ever was, then let every node write a \
            snapshot there: wait an hour, or lower metadata.log.max.snapshot.interval.ms."),
    finding("lowered-level-in-the-log", "After metadata.version was lowered, an older release does not start until a snapshot \
                   replaces the record of the higher level.")
        .exits(&[Exit::LevelTooNew]).needs(&[Downgrade, ReplayedNewLevel]).with_page()
        .of_upgrade(BeforeDowngrade)
        .workaround("Between a downgrade of metadata.version and a rollback, let every node write a snapshot: wait an hour, or lower \
            metadata.log.max.snapshot.interval.ms."),
    finding("new-controller-killed-early", "A new controller that is killed after it learns of the leader, and before it has \
                   the voter set, exits at its next start if it contacts the leader first.")
        .exits(&[Exit::Assertion(Assertion::IsFollower)]).fixed_by(Bug::LEADER_WITHOUT_ADDRESS).with_page(),
    finding("sole-voter-killed-while-voting", "On 3.9, the next start of the only voter fails if it was killed between voting \
                   for itself and becoming leader.")
        .exits(&[Exit::Assertion(Assertion::IsNotLeader)]).needs(&[Restart, NoPreVote, OnlyVoter]).with_page()
        .case_of(Bug::SOLE_CANDIDATE_RESTART)
        .workaround(RESTART),
    finding("removed-voter-voted-for-itself", "A removed voter whose quorum-state holds a vote for itself does not start again.")
        .exits(&[Exit::Assertion(Assertion::IsVoter)]).fixed_by(Bug::OWN_VOTE_OF_NO_VOTER).with_page(),
    finding("leader-with-an-empty-disk", "A leader that restarts immediately with an empty disk exits when the other nodes \
                   report it as the leader.")
        .exits(&[Exit::Assertion(Assertion::LeaderIsConsistent), Exit::Raft]).needs(&[Reformat, ForgottenLeadership])
        .with_page()
        .workaround("Start the process again after the others have elected a leader."),
    finding("voter-of-a-lost-directory", "If a node was reformatted, an upgrade to kraft.version 1 can record it under its old \
                   directory id. The quorum then has one voter fewer than its voter set lists.")
        .symptoms(&[NoActiveController, VoterChangePending]).needs(&[KRaftVersionUpgrade, LostVoterBlocks]).with_page()
        .of_upgrade(BeforeFinalizing)
        .workaround("After the start of a reformatted controller, wait a minute before you raise kraft.version."),
    finding("leader-of-two-removes-itself", "If one of two voters is removed, and the leader fails when only the removed voter has that \
                   record, no node leads again. The removed voter does not stand for election, and refuses the other one its vote.")
        .symptoms(&[NoActiveController]).exits(&[Exit::BrokerRegistration]).needs(&[RemovedVoterWithholdsVote]).with_page()
        .workaround("Of two voters, remove one only while the other is the leader."),
    finding("removed-voter-answers", "A leader exits when a voter that was just removed responds to its BeginQuorumEpoch request.")
        .exits(&[Exit::Assertion(Assertion::ResponderIsVoter)]).needs(&[Removal]).with_page()
        .workaround(RESTART),
    finding("vote-left-by-4.x", "A controller that voted for itself on 4.x in the epoch of the last leader can exit at its next \
                   start, on 4.x or after a rollback to 3.9.")
        .exits(&[Exit::Assertion(Assertion::RequestIsValid)]).needs(&[OldVote])
        .with_page()
        .of_upgrade(BeforeRoll)
        .workaround("If a controller exits at its start, start it again after the others have elected a leader."),
    finding("formatted-by-4.4-for-an-older-server", "A server before 4.4 never writes the bootstrap records of the zero checkpoint to the log. Up to 4.2, it \
                   treats them as committed; 4.3 ignores them and uses its own defaults.")
        .symptoms(&[ActiveWithoutVersion, RecordBeforeVersion, ImageDiffers, ReplayDiffers, SnapshotDiffers, BrokerImageDiffers,
            FeaturesDiffer, FormattedRecordLost, NoVersionCommitted, NoActiveController, LevelNotSupported, ElectionStorm])
        .exits(&[Exit::LevelTooNew, Exit::NoMetadataVersion]).needs(&[OlderThanTool, MisreadZeroCheckpoint]).with_page()
        .of_upgrade(BeforeRoll)
        .workaround("Format a node with the release that will start it first."),
    finding("kraft-version-only-pretends", "Before 4.1, an upgrade of kraft.version writes a feature record that raft ignores, and that 3.9 and 4.x read \
                   differently.")
        .symptoms(&[ImageDiffers, BrokerImageDiffers]).exits(&[Exit::LevelTooNew])
        .needs(&[KRaftVersionTooEarly, MixedReleases, MisreadKRaftVersion]).with_page()
        .in_upgrades("`upgrade --release-version` reaches a controller before 4.1, which records kraft.version 1 without using it. 3.9 \
            then reads other metadata than 4.x, and an older release does not start.")
        .of_upgrade(BeforeFinalizing)
        .workaround(with_commands!("Until every controller runs 4.1 or later, run `{}`, with one --feature for each other feature but kraft.version.", RaiseFeaturesByName)),
    finding("leader-outside-the-voter-set", "A replica exits when it learns of a leader whose address is not in its voter set.")
        .exits(&[Exit::Assertion(Assertion::LeaderHasEndpoints)]).needs(&[DynamicVoters, LeaderOutsideVoters, NoLeaderAddress])
        .workaround(RESTART),
    finding("batch-larger-than-a-segment", "With the small segments of some random runs, a process exits on a batch that does not fit.")
        .exits(&[Exit::BatchTooLarge]).needs(&[SmallSegments]),
    finding("retired-controller-blocks-upgrade", "A controller that was retired on an older release stays registered, so every level \
                   that it did not support is refused (KAFKA-20295).")
        .symptoms(&[FeatureChangePending]).needs(&[RetiredController])
        .of_upgrade(BeforeFinalizing)
        .workaround("If a controller was retired, start an observer with its node.id once on the new release before you finalize. \
            From 4.4-IV2 on, unregister it."),
    finding("cleared-elr", "If min.insync.replicas is set while a partition is offline, as during the restart of its only replica, \
                   the partition stays without a leader.")
        .symptoms(&[NoProgress]).needs(&[ClearedElr]).with_page()
        .workaround(with_commands!("Do not set min.insync.replicas while a partition is offline. To repair one, start its last leader, stop its \
            other replicas, and run `{}`.", ElectUncleanLeader)),
    finding("removed-candidate-raises-epochs", "Before 4.0, a removed voter that knows none of the current voters keeps raising the \
                   epoch of other removed controllers, which then cannot follow the leader.")
        .symptoms(&[NodeBehind]).needs(&[RemovedCandidate])
        .workaround("Stop a controller after you have removed it from the voters."),
    finding("long-split-vote", "Before 4.1, two candidates can split the vote for minutes, because their longest backoff varies by \
                   only 50 ms.")
        .symptoms(&[NoActiveController]).needs(&[PassingSplitVote])
        .workaround("Wait: the quorum recovers by itself."),
    finding("elr-disabled-while-in-use", "Disabling ELR leaves the ELRs of partitions in place, and stops maintaining them. A replica \
                   that has lost messages can then be elected, and an offline partition can stay without a leader.")
        .symptoms(&[StaleElrWhileDisabled, CandidatesLostWhileDisabled, IneligibleReplicaInElr]).needs(&[DisabledElr, StaleElr])
        .of_upgrade(BeforeDowngrade)
        .workaround(with_commands!("Disable ELR only while `{}` shows a leader and an empty Elr for every partition.", DescribeTopics)),
    finding("stored-config-rejected", "A topic has a config value that the old release accepted and the new one does not. No broker \
                   starts on the new release.")
        .exits(&[Exit::TopicConfig]).needs(&[MixedReleases, ConfigOfOtherRelease])
        .of_upgrade(BeforeRoll)
        .workaround(with_commands!("Before the roll, delete the config with `{}`, or give it a value that the new release accepts.", DeleteTopicConfig)),
    finding("acl-operation-unknown", "No metadata.version guards an ACL for TWO_PHASE_COMMIT. A release before 4.1 replaces the \
                   operation with UNKNOWN, also in its snapshots, and reports an error when it deletes the ACL.")
        .symptoms(&[ImageDiffers, ReplayDiffers, SnapshotDiffers, BrokerImageDiffers, OtherResponse, RefusedWithEffect])
        .needs(&[TwoPhaseCommitAcl, NoTwoPhaseCommit, MisreadAcl])
        .occasion(BeforeRoll)
        .workaround("Create an ACL for TWO_PHASE_COMMIT only after finalizing, and remove it before a rollback."),
    finding("repeated-quota-entity", "A quota request that names an entity twice is refused for that entity, but its first entry is \
                   written.")
        .symptoms(&[RepeatedEntityWritten]).needs(&[RepeatedQuotaEntity])
        .occasion(UnusualRequest)
        .workaround("Put all quotas of an entity into one entry of Admin.alterClientQuotas."),
    finding("stuck-snapshot-download", "From 4.2 on, a broker never finishes its download of a snapshot if the only controller of \
                   controller.quorum.voters restarts meanwhile.")
        .symptoms(&[NoProgress, NodeBehind]).needs(&[PartialDownload]).with_page()
        .workaround("Restart the broker."),
    finding("unclean-election-ends-recovery", "If a leader reports the end of its recovery from an offline directory, and an unclean \
                   election replaces it, the new leader counts as recovered.")
        .symptoms(&[PartitionState]).needs(&[ElectionEndsRecovery, ElectedAsRecovered])
        .workaround("Keep unclean.leader.election.enable=false."),
    finding("elr-enabled-while-offline", "If ELR is enabled while a partition is offline, and its last leader then returns from an unclean \
                   shutdown, the partition stays without a leader.")
        .symptoms(&[OfflineBeforeElr]).needs(&[OfflineWithoutElr]).with_page()
        .in_upgrades("`upgrade --release-version` enables ELR from 4.1 on. A partition that is offline at that moment stays without a \
            leader if its last leader returns from an unclean shutdown.")
        .of_upgrade(BeforeFinalizing)
        .workaround(with_commands!("Finalize only while `{}` prints nothing. To repair a partition, start its last leader, stop its other replicas, \
            and run `{}`.", ListOfflinePartitions, ElectUncleanLeader)),
    finding("unregistered-voter-of-a-dynamic-quorum", "A dynamic quorum finalizes a feature level without asking a voter that has not \
                   registered. If that voter's release lacks the level, it exits (apache/kafka#23038).")
        .symptoms(&[LevelNotOfVoter]).exits(&[Exit::LevelTooNew]).needs(&[UnregisteredVoter])
        .of_upgrade(BeforeFinalizing)
        .workaround(with_commands!("Before you finalize, check that every voter of `{}` runs the new release. Start a voter that has exited on that \
            release.", DescribeQuorum)),
    finding("snapshot-of-an-older-epoch", "A follower exits after it downloads a snapshot whose epoch is below that of its last, \
                   uncommitted record. After a restart, it stays behind until the leader's next snapshot.")
        .exits(&[Exit::Raft]).needs(&[SnapshotOfOlderEpoch]).with_page()
        .workaround("Start the process again. It catches up after the leader's next snapshot."),
    finding("fenced-despite-heartbeats", "Before 4.0, a controller that stalls for a session timeout fences the brokers whose heartbeats \
                   wait in its queue (KAFKA-17793).")
        .symptoms(&[FencedWhileWaiting]).needs(&[LateSessionRenewal])
        .workaround("Raise broker.session.timeout.ms on the controllers above their longest pause."),
    finding("formatted-during-an-outage", "The disk of a voter was erased while the other voters could not replace its content. In a \
                   dynamic quorum, it votes only if it has its old directory id, which --initial-controllers repeats.")
        .groups(&[LOST_RECORDS, MISSING_VERSION, DIVERGED_METADATA]).symptoms(&[NoMajority, TwoLeaders, LogsDiffer, TransactionVisible])
        .exits(&[Exit::Raft]).needs(&[ErasedMajority])
        .workaround(with_commands!("Erase one disk at a time, and only while `{}` shows that the other voters have caught up. In a dynamic \
                     quorum, format the new disk with --no-initial-controllers.", DescribeReplication)),
    finding("forgotten-old-epochs", "After a clean stop, a node has forgotten the epochs of records that its oldest snapshot contains. This \
                   is harmless: logs can diverge only after a kill, which is reported as MISSING-EPOCHS.")
        .symptoms(&[EpochsIncomplete]).needs(&[ForgottenAfterCleanStops]).case_of(Bug::MISSING_EPOCHS)
        .workaround("Keep stopping controllers with kafka-server-stop.sh, not `kill -9`."),
];

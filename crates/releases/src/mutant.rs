//! Mutants: artificial bugs, which Kafka never had. They test the invariant checkers, which must detect each of them in random runs.
//!
//! No release has a mutant. `--with MUTANT-…`, or `with MUTANT-…` in a scenario, injects one into all releases of that run.
//! [`mutant!`](crate::mutant!) guards the buggy code.

/// Whether this build has the feature `mutants`.
pub const ENABLED: bool = cfg!(feature = "mutants");

/// `mutant!(rules, VoteNotStored)`: whether these [`Rules`](crate::Rules) or [`Mutants`] have the mutant. Without the feature
/// `mutants` it is the constant `false`, and the compiler removes the bug.
#[macro_export]
macro_rules! mutant {
    ($rules:expr, $name:ident) => {
        $crate::mutant::ENABLED && $rules.has($crate::Mutant::$name)
    };
}

/// The category of a mutant. `docs/generated/mutants.md` has one table for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MutantCategory {
    /// The election state in memory differs from the `quorum-state` file.
    Memory,
    /// A metadata transaction that stays open, or is aborted.
    Transactions,
    /// Writes that a power loss can lose or tear.
    PowerLoss,
    /// Snapshots, their download, and the start of the log.
    Checkpoints,
    /// Responses to admin requests.
    Answers,
    /// A leader that must resign.
    Resignation,
    /// Pre-votes, which keep a healthy leader from being disrupted.
    PreVote,
    /// The metadata images that nodes build from records.
    Images,
    /// Elections, replication, voter changes and bootstrap records.
    Quorum,
    /// The lifecycle of brokers, and the leaders and ISRs of partitions.
    Brokers,
    /// Clusters that change their release or their feature levels.
    Upgrades,
}

impl MutantCategory {
    /// All categories, in the order of `mutants.md`.
    pub const ALL: [MutantCategory; 11] = [
        MutantCategory::Memory,
        MutantCategory::Transactions,
        MutantCategory::PowerLoss,
        MutantCategory::Checkpoints,
        MutantCategory::Answers,
        MutantCategory::Resignation,
        MutantCategory::PreVote,
        MutantCategory::Images,
        MutantCategory::Quorum,
        MutantCategory::Brokers,
        MutantCategory::Upgrades,
    ];

    /// The heading in `mutants.md`.
    pub fn title(self) -> &'static str {
        match self {
            MutantCategory::Memory => "Memory and files differ",
            MutantCategory::Transactions => "Metadata transactions",
            MutantCategory::PowerLoss => "Power loss",
            MutantCategory::Checkpoints => "Snapshots",
            MutantCategory::Answers => "Responses to admin requests",
            MutantCategory::Resignation => "Leaders that must resign",
            MutantCategory::PreVote => "Pre-votes",
            MutantCategory::Images => "Images",
            MutantCategory::Quorum => "Elections, replication and bootstrap",
            MutantCategory::Brokers => "Brokers and partitions",
            MutantCategory::Upgrades => "Upgrades and rollbacks",
        }
    }
}

macro_rules! mutants {
    ($($category:ident { $($variant:ident $name:literal in $file:literal: $summary:literal;)* })*) => {
        /// A bug that Kafka never had, injected to test the invariants.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Mutant {
            $($(#[doc = $summary] $variant,)*)*
        }

        impl Mutant {
            /// All mutants, grouped by category.
            pub const ALL: &[Mutant] = &[$($(Mutant::$variant,)*)*];

            /// The name for `--with`.
            pub fn name(self) -> &'static str {
                match self {
                    $($(Mutant::$variant => concat!("MUTANT-", $name),)*)*
                }
            }

            /// The file with the bug, relative to `crates`.
            pub fn source_file(self) -> &'static str {
                match self {
                    $($(Mutant::$variant => $file,)*)*
                }
            }

            pub fn summary(self) -> &'static str {
                match self {
                    $($(Mutant::$variant => $summary,)*)*
                }
            }

            pub fn category(self) -> MutantCategory {
                match self {
                    $($(Mutant::$variant => MutantCategory::$category,)*)*
                }
            }
        }
    };
}

mutants! {
    Memory {
        VoteNotStored "VOTE-NOT-STORED" in "raft/src/transition.rs":
            "A voter does not write its vote to quorum-state.";
        EpochNotStored "EPOCH-NOT-STORED" in "raft/src/transition.rs":
            "A replica that learns of a new epoch does not write it to quorum-state.";
        CandidacyNotStored "CANDIDACY-NOT-STORED" in "raft/src/transition.rs":
            "A candidate does not write its new epoch and its own vote to quorum-state.";
        LeadershipNotStored "LEADERSHIP-NOT-STORED" in "raft/src/replica/role_changes.rs":
            "A new leader does not record its leadership in quorum-state.";
        LeaderNotStored "LEADER-NOT-STORED" in "raft/src/transition.rs":
            "A follower does not write its leader to quorum-state.";
        FirstRoleNotStored "FIRST-ROLE-NOT-STORED" in "raft/src/replica/open.rs":
            "A process does not write its initial election state to quorum-state.";
        ElectionForgotten "ELECTION-FORGOTTEN" in "raft/src/stored_election.rs":
            "A process ignores quorum-state at startup, and begins with the last epoch of its log.";
    }
    Transactions {
        LoaderShowsOpenTransaction "LOADER-SHOWS-OPEN-TRANSACTION" in "image/src/loader/batch_loader.rs":
            "The metadata loader publishes the records of a transaction before its end.";
        LoaderKeepsAborted "LOADER-KEEPS-ABORTED" in "image/src/loader/batch_loader.rs":
            "The metadata loader treats an aborted transaction as a committed one.";
        ControllerKeepsAborted "CONTROLLER-KEEPS-ABORTED" in "quorum-controller/src/controller/replay.rs":
            "A controller treats an aborted transaction as a committed one.";
        OpenTransactionGoesOn "OPEN-TRANSACTION-GOES-ON" in "quorum-controller/src/activation.rs":
            "A new active controller continues the transaction that its predecessor left open.";
        OpenBootstrapCounts "OPEN-BOOTSTRAP-COUNTS" in "quorum-controller/src/controller/mod.rs":
            "A log that ends within the bootstrap transaction counts as non-empty.";
        BootstrapWithoutEnd "BOOTSTRAP-WITHOUT-END" in "quorum-controller/src/activation.rs":
            "The bootstrap transaction has no end-transaction record.";
        BootstrapWithoutTransaction "BOOTSTRAP-WITHOUT-TRANSACTION" in "quorum-controller/src/activation.rs":
            "The bootstrap records are appended in parts, but without a transaction.";
    }
    PowerLoss {
        TornEndStays "TORN-END-STAYS" in "raft-log/src/log/open.rs":
            "At startup, a process ignores a torn batch at the end of the log, but leaves it in the file.";
        LeaderDoesNotSync "LEADER-DOES-NOT-SYNC" in "raft/src/replica/append.rs":
            "A leader does not sync the batches that it appends.";
        FollowerDoesNotSync "FOLLOWER-DOES-NOT-SYNC" in "raft/src/replica/fetch.rs":
            "A follower does not sync the batches that it fetches.";
        VoteWrittenInPlace "VOTE-WRITTEN-IN-PLACE" in "raft/src/stored_election.rs":
            "quorum-state is overwritten in place, without an atomic rename or a sync.";
        CheckpointNameNotSynced "CHECKPOINT-NAME-NOT-SYNCED" in "raft-log/src/checkpoint/raw_writer.rs":
            "The directory is not synced after a snapshot is renamed to its final name.";
    }
    Checkpoints {
        CheckpointWithNewestVoters "CHECKPOINT-WITH-NEWEST-VOTERS" in "raft/src/replica/snapshot.rs":
            "A snapshot contains the newest voter set, not the voter set at its end offset.";
        LastFeatureNotInCheckpoint "LAST-FEATURE-NOT-IN-CHECKPOINT" in "node/src/snapshots.rs":
            "A snapshot lacks the last finalized feature.";
        CheckpointWithoutVoters "CHECKPOINT-WITHOUT-VOTERS" in "raft/src/replica/snapshot.rs":
            "A snapshot contains no voter set.";
        CheckpointOfThisEpoch "CHECKPOINT-OF-THIS-EPOCH" in "raft/src/replica/snapshot.rs":
            "The id of a snapshot has the current epoch, not the epoch of its last record.";
        CheckpointAgain "CHECKPOINT-AGAIN" in "raft/src/replica/listeners.rs":
            "A leader gives its controller a snapshot that the controller does not need.";
        StartSegmentDeleted "START-SEGMENT-DELETED" in "raft-log/src/log/snapshots.rs":
            "Cleaning also deletes the segment that contains the start of the log.";
        PieceFromTheStart "PIECE-FROM-THE-START" in "raft/src/replica/fetch_snapshot.rs":
            "A leader responds to every FetchSnapshot request with the first bytes of the snapshot.";
        DownloadEndsEarly "DOWNLOAD-ENDS-EARLY" in "raft/src/replica/fetch_snapshot.rs":
            "A follower treats a snapshot as complete after fetching its first chunk.";
        LogStartsTooLate "LOG-STARTS-TOO-LATE" in "raft-log/src/log/snapshots.rs":
            "Cleaning moves the start of the log to the high watermark, not to the snapshot.";
        CheckpointDeletedEarly "CHECKPOINT-DELETED-EARLY" in "raft-log/src/log/snapshots.rs":
            "Cleaning also deletes the snapshot at the new start of the log.";
        CheckpointForgetsShutdown "CHECKPOINT-FORGETS-SHUTDOWN" in "node/src/snapshots.rs":
            "A snapshot does not say that a broker is in controlled shutdown.";
        LogDroppedBeforeDownloadIsSafe "LOG-DROPPED-BEFORE-DOWNLOAD-IS-SAFE" in "raft/src/replica/fetch_snapshot.rs":
            "A follower discards its log and its old snapshots before it syncs and renames the fetched snapshot.";
    }
    Answers {
        AnswerBeforeCommit "ANSWER-BEFORE-COMMIT" in "quorum-controller/src/controller/write_path.rs":
            "The controller responds to a request before its records are committed.";
        AddedVoterAnsweredEarly "ADDED-VOTER-ANSWERED-EARLY" in "raft/src/replica/voter_changes.rs":
            "A leader confirms a new voter before the voter set is committed.";
        RemovedVoterAnsweredEarly "REMOVED-VOTER-ANSWERED-EARLY" in "raft/src/replica/voter_changes.rs":
            "A leader confirms the removal of a voter before the voter set is committed.";
        RemovalCalledFailed "REMOVAL-CALLED-FAILED" in "raft/src/replica/voter_changes.rs":
            "A leader removes a voter, and responds that there is no such voter.";
        DryRunIsWritten "DRY-RUN-IS-WRITTEN" in "quorum-controller/src/feature_control.rs":
            "The controller writes the records of a validate-only feature update.";
        UpdateIsNotWritten "UPDATE-IS-NOT-WRITTEN" in "quorum-controller/src/feature_control.rs":
            "The controller confirms a feature update without writing it.";
        NewTopicCalledFailed "NEW-TOPIC-CALLED-FAILED" in "quorum-controller/src/topic_control.rs":
            "The controller creates a topic, but responds with an error.";
        FeaturesToldEarly "FEATURES-TOLD-EARLY" in "node/src/view.rs":
            "An active controller reports uncommitted feature levels to clients.";
        UnknownFeaturesAreGuessed "UNKNOWN-FEATURES-ARE-GUESSED" in "node/src/metadata.rs":
            "A node that has loaded no metadata reports the newest metadata.version to clients.";
        FeaturesStayUnknown "FEATURES-STAY-UNKNOWN" in "node/src/metadata.rs":
            "A node that has loaded the metadata still reports the finalized features as unknown.";
        EmptyWriteAnsweredEarly "EMPTY-WRITE-ANSWERED-EARLY" in "quorum-controller/src/controller/write_path.rs":
            "The controller responds at once to a request that writes no records, although the response rests on uncommitted ones.";
    }
    Resignation {
        CheckQuorumCountsObservers "CHECK-QUORUM-COUNTS-OBSERVERS" in "raft/src/role/leader.rs":
            "A leader does not resign if enough replicas fetch, even if they are not voters.";
        CheckQuorumCountsOne "CHECK-QUORUM-COUNTS-ONE" in "raft/src/role/leader.rs":
            "A leader does not resign if one other voter fetches, even without a majority.";
        CheckQuorumIsSlow "CHECK-QUORUM-IS-SLOW" in "raft/src/role/leader.rs":
            "A leader without a majority resigns only after ten times the check-quorum timeout.";
        CheckQuorumCountsRequests "CHECK-QUORUM-COUNTS-REQUESTS" in "raft/src/replica/poll_leader.rs":
            "A leader does not resign as long as it sends requests to the voters.";
        ResignationIgnored "RESIGNATION-IGNORED" in "raft/src/replica/append.rs":
            "Raft continues to lead after the controller asked it to resign.";
        RemovedLeaderStays "REMOVED-LEADER-STAYS" in "raft/src/replica/voter_changes.rs":
            "A leader that is not a voter any more continues to lead.";
    }
    PreVote {
        FollowerGrantsPreVote "FOLLOWER-GRANTS-PRE-VOTE" in "raft/src/replica/vote.rs":
            "A follower grants a pre-vote although it fetches from a leader.";
        LeaderGrantsPreVote "LEADER-GRANTS-PRE-VOTE" in "raft/src/replica/vote.rs":
            "A leader grants a pre-vote.";
        LostPreVoteIsIgnored "LOST-PRE-VOTE-IS-IGNORED" in "raft/src/replica/poll_roles.rs":
            "A replica that lost its pre-vote becomes a candidate anyway.";
        OnePreVoteIsEnough "ONE-PRE-VOTE-IS-ENOUGH" in "raft/src/replica/vote.rs":
            "A replica becomes a candidate after the first granted pre-vote.";
        PreVoteRaisesEpoch "PRE-VOTE-RAISES-EPOCH" in "raft/src/replica/poll_roles.rs":
            "A replica asks for pre-votes in the next epoch, which raises the epoch of the other replicas.";
    }
    Images {
        DisabledFeatureStays "DISABLED-FEATURE-STAYS" in "image/src/parts/features.rs":
            "A disabled feature keeps its old level.";
        OldRegistrationStays "OLD-REGISTRATION-STAYS" in "image/src/metadata_image.rs":
            "A new registration does not replace the old one of the same controller.";
        LoaderSkipsARecord "LOADER-SKIPS-A-RECORD" in "image/src/loader/batch_loader.rs":
            "The metadata loader ignores the third record of each batch.";
        ConfigOfDeletedTopicStays "CONFIG-OF-DELETED-TOPIC-STAYS" in "image/src/metadata_image.rs":
            "A deleted topic keeps its configuration.";
        RenouncedStateStays "RENOUNCED-STATE-STAYS" in "quorum-controller/src/controller/listener_events.rs":
            "A controller that stops being active keeps its uncommitted records.";
    }
    Quorum {
        VoterVotesTwice "VOTER-VOTES-TWICE" in "raft/src/replica/vote.rs":
            "A voter grants its vote to every candidate with an up-to-date log, although it has already voted in this epoch.";
        ShortLogGetsVotes "SHORT-LOG-GETS-VOTES" in "raft/src/replica/vote.rs":
            "A voter also votes for a candidate whose log is behind its own.";
        CommittedWithoutMajority "COMMITTED-WITHOUT-MAJORITY" in "raft/src/role/leader.rs":
            "A leader commits records when it is still one acknowledgement short of a majority.";
        FollowerCommitsAll "FOLLOWER-COMMITS-ALL" in "raft/src/replica/fetch.rs":
            "A follower treats its whole log as committed.";
        DivergingLogStays "DIVERGING-LOG-STAYS" in "raft/src/replica/fetch.rs":
            "A follower does not truncate its log where it diverges from the leader's log.";
        TwoVoterChanges "TWO-VOTER-CHANGES" in "raft/src/replica/voter_changes.rs":
            "A leader starts a voter change although the previous one is not committed.";
        ZeroCheckpointIgnored "ZERO-CHECKPOINT-IGNORED" in "quorum-controller/src/controller/listener_events.rs":
            "A controller ignores the bootstrap records of the zero checkpoint.";
        MinIsrNotWritten "MIN-ISR-NOT-WRITTEN" in "quorum-controller/src/activation.rs":
            "An activation that enables eligible leader replicas does not write min.insync.replicas.";
        BootstrapLacksARecord "BOOTSTRAP-LACKS-A-RECORD" in "quorum-controller/src/activation.rs":
            "An activation does not write the last bootstrap record.";
        MetadataVersionIsLast "METADATA-VERSION-IS-LAST" in "quorum-controller/src/activation.rs":
            "An activation writes the bootstrap records in reverse order.";
        DivergenceOverlooked "DIVERGENCE-OVERLOOKED" in "raft-log/src/log/read.rs":
            "A leader detects a follower's divergence only if the follower's log is longer than its own.";
        LastBatchWrittenAgain "LAST-BATCH-WRITTEN-AGAIN" in "raft/src/replica/open.rs":
            "A leader that restarts writes its last batch again, with the same offset and epoch, but a different timestamp.";
        RequestVersionTooNew "REQUEST-VERSION-TOO-NEW" in "node/src/inputs.rs":
            "A request uses a version one higher than the newest that sender and receiver both support.";
        EpochsNotNoted "EPOCHS-NOT-NOTED" in "raft-log/src/log/append.rs":
            "A log does not record where a new epoch starts.";
        LeaderToldEarly "LEADER-TOLD-EARLY" in "raft/src/replica/listeners.rs":
            "A controller is notified of its leadership before it has caught up with the log.";
        VotersWithoutVersion "VOTERS-WITHOUT-VERSION" in "raft/src/replica/upgrade.rs":
            "An upgrade of kraft.version writes the voters, but not the version.";
        FormatLosesAVoter "FORMAT-LOSES-A-VOTER" in "storage-tool/src/plan.rs":
            "The storage tool leaves out the last voter.";
        FormatPutsVersionLast "FORMAT-PUTS-VERSION-LAST" in "storage-tool/src/plan.rs":
            "The storage tool writes metadata.version after the other features.";
        FormatLosesAFeature "FORMAT-LOSES-A-FEATURE" in "storage-tool/src/plan.rs":
            "The storage tool leaves out the last feature.";
        FormatWritesMetaFirst "FORMAT-WRITES-META-FIRST" in "storage-tool/src/write.rs":
            "The storage tool writes meta.properties before the bootstrap records.";
        RenounceForgetsBootstrap "RENOUNCE-FORGETS-BOOTSTRAP" in "quorum-controller/src/controller/listener_events.rs":
            "A controller that stops being active keeps only the first of its bootstrap records.";
        FormatTrustsLeftovers "FORMAT-TRUSTS-LEFTOVERS" in "storage-tool/src/write.rs":
            "The storage tool writes no zero checkpoint if the directory of the metadata log already exists.";
        FormatIgnoresDiskError "FORMAT-IGNORES-DISK-ERROR" in "storage-tool/src/write.rs":
            "The storage tool writes meta.properties and succeeds although it could not write the bootstrap records.";
        VotersOnlyInFirstEpoch "VOTERS-ONLY-IN-FIRST-EPOCH" in "raft/src/replica/role_changes.rs":
            "Only a leader of epoch 1 copies kraft.version and the voters from the zero checkpoint to the log.";
        CommitAfterTruncation "COMMIT-AFTER-TRUNCATION" in "raft/src/replica/fetch.rs":
            "A follower takes the high watermark from a response that reports a divergence, although its log may still diverge.";
        VoteComparesOffsetFirst "VOTE-COMPARES-OFFSET-FIRST" in "raft/src/replica/vote.rs":
            "A voter compares two logs by their end offsets first, and only then by their last epochs.";
    }
    Brokers {
        BrokerMissesConfigs "BROKER-MISSES-CONFIGS" in "node/src/broker/broker.rs":
            "A broker advances its metadata offset, but keeps its old image if only configs have changed.";
        UpgradeIgnoresBrokers "UPGRADE-IGNORES-BROKERS" in "quorum-controller/src/feature_control.rs":
            "A controller finalizes a feature level that a registered broker does not support.";
        HeartbeatNotRepeated "HEARTBEAT-NOT-REPEATED" in "node/src/broker/lifecycle.rs":
            "A broker sends no further heartbeat after one has failed.";
        FencedBrokerLeads "FENCED-BROKER-LEADS" in "quorum-controller/src/replication_control.rs":
            "A controller fences a broker, but does not remove it from ISRs or move its leaderships.";
        UpgradeWithoutMinIsr "UPGRADE-WITHOUT-MIN-ISR" in "quorum-controller/src/config_control.rs":
            "An upgrade that enables eligible leader replicas does not write min.insync.replicas.";
        CrashCountsAsClean "CRASH-COUNTS-AS-CLEAN" in "quorum-controller/src/broker_control.rs":
            "A controller assumes that every broker which registers again had a clean shutdown, so it stays an eligible leader replica.";
    }
    Upgrades {
        OldFetchRefused "OLD-FETCH-REFUSED" in "raft/src/replica/fetch.rs":
            "A leader that supports directory ids rejects the older Fetch versions without them.";
        QuorumStateTooNew "QUORUM-STATE-TOO-NEW" in "raft/src/stored_election.rs":
            "A release that supports kraft.version 1 writes version 1 of quorum-state in a static quorum too.";
        VersionWithoutVoters "VERSION-WITHOUT-VOTERS" in "raft/src/replica/upgrade.rs":
            "An upgrade of kraft.version does not write the voters, because their node ids have not changed.";
        SnapshotAtFirstVersion "SNAPSHOT-AT-FIRST-VERSION" in "node/src/snapshots.rs":
            "A process writes every snapshot at the first metadata.version that it loaded.";
        VersionChangeDropsUsers "VERSION-CHANGE-DROPS-USERS" in "image/src/loader/batch_loader.rs":
            "The metadata loader drops all SCRAM credentials when metadata.version changes.";
        DisabledFeatureReturns "DISABLED-FEATURE-RETURNS" in "quorum-controller/src/activation.rs":
            "An activation mistakes a disabled feature for a missing one, and writes its bootstrap record again.";
        LossyDowngradeAllowed "LOSSY-DOWNGRADE-ALLOWED" in "quorum-controller/src/feature_control.rs":
            "The check for a lossy metadata.version downgrade skips the current level.";
        UpgradeResetsMinIsr "UPGRADE-RESETS-MIN-ISR" in "quorum-controller/src/config_control.rs":
            "An upgrade that enables eligible leader replicas overwrites the cluster's min.insync.replicas with the static value.";
        RegistrationKeepsFeatures "REGISTRATION-KEEPS-FEATURES" in "quorum-controller/src/cluster_control.rs":
            "A controller that registers again keeps the supported features of its previous registration.";
        NewerBrokerRefused "NEWER-BROKER-REFUSED" in "quorum-controller/src/broker_control.rs":
            "A controller refuses a broker that supports a feature which the controller does not know.";
        LegacyFileDeletedAtStart "LEGACY-FILE-DELETED-AT-START" in "node/src/start.rs":
            "A release that bootstraps from the zero checkpoint deletes bootstrap.checkpoint as soon as it has read it.";
        DirectoriesNeverRegistered "DIRECTORIES-NEVER-REGISTERED" in "node/src/broker/broker.rs":
            "A broker does not register again when metadata.version begins to support log directories.";
        TruncatedUpgradeStays "TRUNCATED-UPGRADE-STAYS" in "raft/src/replica/fetch.rs":
            "A follower that truncates an uncommitted upgrade of kraft.version forgets its voters, but keeps the new level.";
        QuorumUpgradeAnsweredEarly "QUORUM-UPGRADE-ANSWERED-EARLY" in "quorum-controller/src/feature_control.rs":
            "The controller confirms an upgrade of kraft.version without writing a record whose commit it could await.";
        LoadedSnapshotKeepsVersion "LOADED-SNAPSHOT-KEEPS-VERSION" in "image/src/loader/metadata_loader.rs":
            "A metadata loader that already has a metadata.version keeps it when it loads a snapshot.";
    }
}

/// The injected mutants of a process, as a bit set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Mutants(u128);

impl Mutants {
    /// Whether this mutant is injected.
    #[inline]
    pub fn has(self, mutant: Mutant) -> bool {
        self.0 & mutant.bit() != 0
    }

    pub(crate) fn set(&mut self, mutant: Mutant, is_enabled: bool) {
        if is_enabled {
            self.0 |= mutant.bit();
        } else {
            self.0 &= !mutant.bit();
        }
    }
}

const _: () = assert!(Mutant::ALL.len() <= u128::BITS as usize);

impl Mutant {
    fn bit(self) -> u128 {
        1 << self as u32
    }

    /// Finds a mutant by its name. Without the feature `mutants` it finds none, so that a run cannot silently omit the bug.
    pub fn named(name: &str) -> Option<Mutant> {
        let mut all = Mutant::ALL.iter().copied();
        all.find(|mutant| ENABLED && mutant.name().eq_ignore_ascii_case(name))
    }
}

#[cfg(test)]
mod tests {
    use super::{Mutant, MutantCategory};
    use crate::Release;

    #[test]
    #[cfg(not(feature = "mutants"))]
    fn a_build_without_mutants_refuses_them() {
        let error = Release::V4_4_0
            .rules()
            .with(Mutant::VoteNotStored.name())
            .unwrap_err();
        assert!(error.hint().is_some());
    }

    #[test]
    #[cfg(feature = "mutants")]
    fn no_release_has_a_mutant_and_every_release_can_get_one() {
        for mutant in Mutant::ALL {
            let rules = Release::V4_4_0.rules();
            assert!(!rules.has(*mutant));
            let mutated = rules.with(mutant.name()).unwrap();
            assert!(mutated.has(*mutant));
            assert!(mutated.without("KAFKA-20839").unwrap().has(*mutant));
            assert!(!mutated.without(mutant.name()).unwrap().has(*mutant));
        }
    }

    #[test]
    fn every_category_has_a_mutant() {
        for category in MutantCategory::ALL {
            let has_mutant = Mutant::ALL
                .iter()
                .any(|mutant| mutant.category() == category);
            assert!(has_mutant, "{category:?}");
        }
    }
}

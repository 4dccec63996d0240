//! Rules (behaviours that vary by release) for raft's elections and replication. The zero checkpoint is the snapshot at offset 0.

use crate::rule::{behaviours, rules};

behaviours! {
    /// Whether a replica asks for pre-votes before it becomes a candidate.
    PreVote {
        /// The replica immediately becomes a candidate.
        Absent,
        /// The replica becomes prospective, and asks for pre-votes (KIP-996).
        Asked,
    }
    /// How the only voter of a quorum becomes leader.
    SingleVoterStart {
        /// The voter becomes a candidate at startup, whatever its previous role, and leader through its own vote. If its
        /// previous role was candidate, it is already leader at this point, which causes an error.
        CandidateAtStart,
        /// The voter becomes leader before its first poll, through its own pre-vote and vote. If its previous role was
        /// candidate, its vote alone is enough.
        LeaderDuringInitialize,
    }
    /// How many bytes a follower requests in one fetch.
    FetchLimit {
        /// Always 8 MiB.
        EightMebibytes,
        /// `controller.quorum.fetch.max.bytes` and `controller.quorum.fetch.snapshot.max.bytes`, 1 MiB each by default.
        Configured,
    }
    /// How many bytes of a snapshot a follower requests at once.
    FetchSnapshotLimit {
        /// All of them.
        Unlimited,
        /// At most as many as the rule `raft.fetch_limit` allows.
        Limited,
    }
    /// Whether a controller can add itself to the voters.
    AutoJoin {
        /// No.
        Absent,
        /// Yes, if it is an observer and `controller.quorum.auto.join.enable` is set.
        Configurable,
    }
    /// Whether a running quorum can change from kraft.version 0 to 1.
    KRaftVersionUpgrade {
        /// No.
        Absent,
        /// Yes, with a feature update, when all voters are known to support the new version.
        Online,
    }
    /// The offsets at which a snapshot can end.
    SnapshotAlignment {
        /// Any offset up to the high watermark.
        AnyOffset,
        /// Only the base offset of a batch.
        BatchBoundary,
    }
    /// What happens if the log knows a snapshot from a file name, but this file does not exist.
    MissingSnapshot {
        /// The process exits when it reads the snapshot, because it does not handle this error.
        Fails,
        /// The log forgets the snapshot.
        Forgotten,
    }
    /// When a follower learns about a new high watermark.
    HighWatermarkPropagation {
        /// With the response to its next fetch. The leader can delay this response for up to the fetch's maximum wait time.
        WithNextData,
        /// A fetch contains the high watermark that the follower knows. The leader responds as soon as there is a
        /// newer one (KIP-1166).
        Pushed,
    }
    /// The voters to which a leader sends `BeginQuorumEpoch` again.
    BeginQuorumEpochTargets {
        /// All voters, periodically.
        EveryVoter,
        /// The voters that have not fetched recently.
        SilentVoters,
        /// The voters that have not acknowledged the epoch yet, without a pause.
        UnacknowledgedVoters,
    }
    /// The versions of raft's own RPCs that a release supports.
    RaftApiVersions {
        /// Up to `VOTE` 1, `FETCH` 17 and `ADD_RAFT_VOTER` 0. They add directory ids and endpoints (KIP-853).
        Reconfiguration,
        /// Up to `VOTE` 2, `FETCH` 17 and `ADD_RAFT_VOTER` 0. `VOTE` 2 adds pre-votes (KIP-996).
        PreVote,
        /// Up to `VOTE` 2, `FETCH` 18 and `ADD_RAFT_VOTER` 0. `FETCH` 18 adds the high watermark that the follower knows (KIP-1166).
        FetchHighWatermark,
        /// Up to `VOTE` 2, `FETCH` 18 and `ADD_RAFT_VOTER` 1. `ADD_RAFT_VOTER` 1 allows a response before the change is committed.
        AutoJoin,
        /// Up to `VOTE` 2, `FETCH` 18, `ADD_RAFT_VOTER` 1 and `ApiVersions` 5. `ApiVersions` 5 adds the cluster and the node that the
        /// client expects (KIP-1242).
        CheckedIdentity,
        /// Up to `VOTE` 0 and `FETCH` 16. There are no directory ids, no endpoints and no changes of the voters.
        StaticVoters,
    }
    /// What a candidate does after it was rejected by a majority, or after its election timed out.
    ElectionLoss {
        /// In both cases, it waits for a backoff time and then becomes a candidate in the next epoch.
        BacksOff,
        /// After a rejection, it waits for a backoff time and then asks for pre-votes. After a timeout, it
        /// immediately asks for pre-votes.
        BacksOffAfterRejection,
        /// The candidate waits for the end of its election timeout, and then asks for pre-votes.
        WaitsForTimeout,
    }
    /// The backoff time of a candidate after a lost election.
    ElectionBackoff {
        /// A random multiple of 50 ms, which grows with every lost election up to the configured maximum, plus up to 50 ms of jitter.
        Jittered,
        /// A random multiple of 100 ms, up to the configured maximum. After a few elections it is always the maximum;
        /// this is a bug.
        SoonTheSame,
    }
    /// Whether a leader resigns if no majority fetches from it.
    CheckQuorum {
        /// Yes, unless it is the only voter.
        Checked,
        /// Yes, even if it is the only voter, so that no other voter can fetch; this is a bug.
        CheckedByOneVoterToo,
        /// No; this is a bug.
        Unchecked,
    }
    /// Which records a leader can treat as committed.
    CommitEpoch {
        /// No record, until a majority has a record of the leader's own epoch.
        OwnEpochFirst,
        /// All records that a majority has, even if they all belong to earlier epochs; this is a bug.
        AnyEpoch,
    }
    /// Whether a leader that is not a voter any more counts itself for the majority.
    LeaderOutsideVoters {
        /// The leader does not count itself.
        NotCounted,
        /// The leader counts itself; this is a bug.
        Counted,
    }
    /// Whether a replica keeps its vote for an epoch after it learns who leads that epoch.
    VoteMemory {
        /// No. It also removes the vote from `quorum-state`.
        ForgottenWithLeader,
        /// Yes, until the end of the epoch.
        KeptForEpoch,
    }
    /// The role of a process that finds its own vote in `quorum-state`.
    OwnVoteAtStart {
        /// Candidate, if it is still a voter.
        VoterIsCandidate,
        /// Always candidate. If it is not a voter, the process exits; this is a bug.
        AlwaysCandidate,
    }
    /// What a resigned replica does when its election timeout expires.
    AfterResignation {
        /// A voter becomes a candidate. An observer becomes unattached in the next epoch.
        VoterBecomesCandidate,
        /// The replica becomes unattached in the next epoch.
        BecomesUnattached,
    }
    /// When a voter sends its endpoints and its kraft.version range to the leader.
    UpdateVoter {
        /// Once every three fetch timeout periods, if its entry in the voter set is out of date.
        WhenOutOfDate,
        /// Once per fetch timeout period. With kraft.version 1, only if its entry is out of date; with kraft.version 0,
        /// once to every leader.
        AlsoToEveryLeader,
    }
    /// Whether a replica uses the address of the leader in a response to `UPDATE_RAFT_VOTER`.
    UpdateVoterLeaderAddress {
        /// Never, because an inverted condition reads the address only if the response contains none; this is a bug.
        WhenAbsent,
        /// Whenever the response contains an address.
        WhenPresent,
    }
    /// Where a replica continues to look for voters and kraft.version after its log was truncated.
    VotersAfterTruncation {
        /// At the truncation offset.
        ReadFromTheCut,
        /// At the old end of the log. It never sees the records that are written before this point; this is a bug.
        ReadFromTheOldEnd,
    }
    /// Which old voter set and kraft.version a replica remembers after it created a snapshot. The offset at which a
    /// snapshot ends is not part of the snapshot.
    VotersAfterCheckpoint {
        /// The last ones in the snapshot.
        LastInCheckpoint,
        /// The last ones up to and including the snapshot's end offset. The record at this offset is not in the snapshot, and may
        /// be truncated later; this is a bug.
        LastUpToEndOffset,
    }
    /// The effect of an unexpected error in a response to `FETCH_SNAPSHOT`.
    FetchSnapshotError {
        /// The replica ignores the error, but checks the snapshot id in the response.
        Overlooked,
        /// The request counts as failed.
        Checked,
    }
    /// What an observer does if it received nothing from the leader during a fetch timeout.
    ObserverFetchTimeout {
        /// The observer fetches only from the bootstrap servers.
        AsksBootstrapServers,
        /// The observer continues to fetch from the leader, or from the bootstrap servers while the leader does not respond.
        NoChange,
    }
    /// Whether the `UPDATE_RAFT_VOTER` timer counts towards the poll timeout of a voting follower, and so wakes it up.
    VoterUpdateWakeup {
        /// Yes.
        Counted,
        /// Yes, but an expired timer never shortens a wait, because it is restarted at once.
        CountedUntilDue,
        /// No. It notices the expired timer when something else wakes it.
        NotCounted,
    }
    /// The iteration order of a Kafka set.
    SetOrder {
        /// The order of a hash table. For small ids, this is the order of the ids.
        OfHashTable,
        /// The order of an immutable set, which is different in every process.
        OfImmutableSet,
    }
    /// The fields from which the hash of a node is computed. This hash decides the order in which a resigned leader
    /// notifies the voters.
    NodeHash {
        /// From its address and id.
        AddressAndId,
        /// From its address, its id, and whether it is fenced.
        WithFencing,
    }
    /// The node from which a follower fetches if its `UPDATE_RAFT_VOTER` timer has expired, but there is nothing to update.
    UpdateVoterIdle {
        /// From the leader, even if another request is in flight or in backoff.
        FetchesFromLeader,
        /// From the leader, or from the bootstrap servers while the leader does not respond.
        FetchesFromBestNode,
    }
    /// What a replica does with the control records for kraft.version and for voter sets (KIP-853).
    VoterRecords {
        /// The replica takes its voters from them.
        Followed,
        /// The process exits. Kafka 3.7 cannot read them. Kafka 3.8 reads them, but its RPCs lack the directory ids
        /// for such a quorum; kraftsim does not model the consequences.
        Unsupported,
    }
    /// The order in which a replica sends a request to several voters.
    RequestOrder {
        /// In the order of a hash table of the voters' ids.
        ById,
        /// In the order of a hash table of the voters' ids and addresses.
        ByNode,
        /// In the order of a hash table of the voters' keys. A resigned leader uses their ids and addresses.
        ByKey,
    }
    /// How a replica keeps track of its requests.
    RequestTracking {
        /// Separately for each voter. An observer can fetch from several voters at once, and a poll that sends a request does not wake
        /// up for its timeout.
        PerVoter,
        /// For all nodes together. An observer has at most one fetch in flight.
        Shared,
    }
    /// What a replica does if a request or a response refers to a candidate or a leader that is not among its voters.
    UnknownVoter {
        /// The replica responds to a request with `INCONSISTENT_VOTER_SET`, as an observer always does. If a response reports such a
        /// leader, the process exits.
        Inconsistent,
        /// The replica can vote for such a candidate. It adopts the epoch of such a leader, but does not follow it.
        LeaderIgnored,
        /// The replica can vote for such a candidate, and follows such a leader at the address in the message.
        Accepted,
    }
    /// How `quorum-state` is validated at startup.
    StoredElection {
        /// The file's voters must be those of the configuration, and its version must be 0. A file that is not JSON is deleted.
        SameVoters,
        /// The file's leader must be a voter.
        LeaderIsVoter,
        /// The file only has to be readable.
        Readable,
    }
    /// When a leader drains its batch accumulator into the log, and how many batches may be queued.
    BatchDrain {
        /// After the linger time or a control batch. Any number of batches may be queued. A poll that appends does not wait for a message.
        AfterLinger,
        /// After the linger time or a control batch, or as soon as a batch is full. At most ten batches may be queued.
        WhenComplete,
    }
    /// What happens if a listener appends no records.
    EmptyAppend {
        /// The linger time begins, and nothing is written.
        Accepted,
        /// It is an error.
        Refused,
    }
    /// What happens if no records are appended to a snapshot.
    EmptySnapshotAppend {
        /// Nothing. A batch begins only with a record.
        Ignored,
        /// A batch begins, and takes a buffer from the pool.
        TakesBuffer,
    }
    /// A follower's election backoff if it is not among the preferred successors of a resigned leader.
    UnnamedSuccessor {
        /// The follower does not wait.
        StandsAtOnce,
        /// For the maximum backoff time.
        WaitsLongest,
    }
    /// Whether a leader offers the zero checkpoint to a replica with an empty log.
    ZeroCheckpointOffer {
        /// The leader does, like any other snapshot. A replica that has this snapshot then never fetches a record.
        Offered,
        /// The leader does not.
        Withheld,
    }
    /// What happens if the connection of a `FETCH_SNAPSHOT` request fails.
    LostFetchSnapshot {
        /// The network channel cannot build the error response, so the request times out.
        TimesOut,
        /// The request fails at once.
        Fails,
    }
}

rules! {
    /// Rules of raft.
    RaftRules, "raft" {
        /// What does a replica do first when it starts an election?
        pre_vote: PreVote = Absent, since V4_0 Asked;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// How does the only voter become leader?
        single_voter_start: SingleVoterStart = LeaderDuringInitialize;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// How many bytes does a follower request in one fetch?
        fetch_limit: FetchLimit = EightMebibytes, since V4_3 Configured;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// How many bytes of a snapshot does a follower request at once?
        fetch_snapshot_limit: FetchSnapshotLimit = Unlimited, since V3_9 Limited;
            "3.8:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Can a controller add itself to the voters?
        auto_join: AutoJoin = Absent, since V4_2 Configurable;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Can a running quorum raise kraft.version?
        kraft_version_upgrade: KRaftVersionUpgrade = Absent, since V4_1 Online;
            "raft/src/main/java/org/apache/kafka/raft/LeaderState.java";
        /// At which offsets can a snapshot end?
        snapshot_alignment: SnapshotAlignment = BatchBoundary;
            "core/src/main/scala/kafka/raft/KafkaMetadataLog.scala; 4.4:raft/src/main/java/org/apache/kafka/raft/internals/KafkaRaftLog.java";
        /// What happens if the file of a known snapshot does not exist?
        missing_snapshot: MissingSnapshot = Forgotten;
            "4.2:core/src/main/scala/kafka/raft/KafkaMetadataLog.scala, readSnapshot; 4.3:raft/src/main/java/org/apache/kafka/raft/internals/KafkaRaftLog.java, readSnapshot";
        /// When does a follower learn about a new high watermark?
        high_watermark_news: HighWatermarkPropagation = Pushed;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// To which voters does a leader send `BeginQuorumEpoch` again?
        begin_quorum_epoch_targets: BeginQuorumEpochTargets = UnacknowledgedVoters,
            since V3_9 EveryVoter,
            since V4_2 SilentVoters;
            "raft/src/main/java/org/apache/kafka/raft/LeaderState.java";
        /// Which versions of raft's RPCs are supported?
        api_versions: RaftApiVersions = StaticVoters,
            since V3_9 Reconfiguration,
            since V4_0 PreVote,
            since V4_1 FetchHighWatermark,
            since V4_2 AutoJoin,
            since V4_4 CheckedIdentity;
            "clients/src/main/resources/common/message";
        /// What does a candidate do after a rejection by a majority, or after an election timeout?
        election_loss: ElectionLoss = BacksOff,
            since V4_0 BacksOffAfterRejection,
            since V4_1 WaitsForTimeout;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// How long is the backoff of a candidate that backs off after a lost election?
        election_backoff: ElectionBackoff = Jittered;
            "raft/src/main/java/org/apache/kafka/raft/RaftUtil.java";
        /// Does a leader resign if no majority fetches from it?
        check_quorum: CheckQuorum = Checked;
            "raft/src/main/java/org/apache/kafka/raft/LeaderState.java";
        /// Which records can a leader treat as committed?
        commit_epoch: CommitEpoch = OwnEpochFirst;
            "raft/src/main/java/org/apache/kafka/raft/LeaderState.java";
        /// Does a leader that is not a voter any more count itself for the majority?
        leader_outside_voters: LeaderOutsideVoters = NotCounted;
            "raft/src/main/java/org/apache/kafka/raft/LeaderState.java";
        /// Does a replica remember its vote when it knows the leader?
        vote_memory: VoteMemory = ForgottenWithLeader, since V4_0 KeptForEpoch;
            "raft/src/main/java/org/apache/kafka/raft/QuorumState.java";
        /// In which role does a replica start if `quorum-state` says that it voted for itself?
        own_vote_at_start: OwnVoteAtStart = VoterIsCandidate;
            "raft/src/main/java/org/apache/kafka/raft/QuorumState.java";
        /// What does a resigned replica do when its election timeout expires?
        after_resignation: AfterResignation = VoterBecomesCandidate, since V4_0 BecomesUnattached;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// When does a voter send its endpoints and its kraft.version range to the leader?
        update_voter: UpdateVoter = WhenOutOfDate, since V3_9 AlsoToEveryLeader;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// From which node does a follower fetch if a voter update is due, but there is nothing to update?
        update_voter_idle: UpdateVoterIdle = FetchesFromLeader, since V3_9 FetchesFromBestNode;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a follower wake up when its `UPDATE_RAFT_VOTER` timer expires?
        voter_update_wakeup: VoterUpdateWakeup = NotCounted, since V3_9 CountedUntilDue, since V4_1 NotCounted;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Where does a replica continue to look for voters after its log was truncated?
        voters_after_truncation: VotersAfterTruncation = ReadFromTheCut;
            "raft/src/main/java/org/apache/kafka/raft/internals/KRaftControlRecordStateMachine.java";
        /// Which old voters does a replica remember after it created a snapshot?
        voters_after_checkpoint: VotersAfterCheckpoint = LastInCheckpoint;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// In which order are the granting voters written to the log?
        granting_voters_order: SetOrder = OfHashTable, since V4_0 OfImmutableSet;
            "raft/src/main/java/org/apache/kafka/raft/LeaderState.java";
        /// In which order are the keys of a voter set used?
        voter_keys_order: SetOrder = OfHashTable, since V4_4 OfImmutableSet;
            "raft/src/main/java/org/apache/kafka/raft/VoterSet.java";
        /// From which fields is the hash of a node computed?
        node_hash: NodeHash = AddressAndId, since V4_0 WithFencing;
            "clients/src/main/java/org/apache/kafka/common/Node.java";
        /// When does a replica use the leader's address in a response to `UPDATE_RAFT_VOTER`?
        update_voter_leader_address: UpdateVoterLeaderAddress = WhenAbsent, since V3_9 WhenPresent;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// What is the effect of an error in a response to `FETCH_SNAPSHOT`?
        fetch_snapshot_error: FetchSnapshotError = Checked;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// What does an observer do after a fetch timeout?
        observer_fetch_timeout: ObserverFetchTimeout = NoChange;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// What does a replica do with voter sets in the log?
        voter_records: VoterRecords = Unsupported, since V3_9 Followed;
            "3.7:raft/src/main/java/org/apache/kafka/raft/internals/RecordsIterator.java";
        /// In which order is a request sent to several voters?
        request_order: RequestOrder = ById, since V3_8 ByNode, since V3_9 ByKey;
            "3.8:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// How does a replica keep track of its requests?
        request_tracking: RequestTracking = PerVoter, since V3_8 Shared;
            "3.7:raft/src/main/java/org/apache/kafka/raft/RequestManager.java";
        /// What does a replica do with a candidate or a leader that is not among its voters?
        unknown_voter: UnknownVoter = Inconsistent, since V3_8 LeaderIgnored, since V3_9 Accepted;
            "3.8:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// How is `quorum-state` validated at startup?
        stored_election: StoredElection = SameVoters, since V3_8 LeaderIsVoter, since V3_9 Readable;
            "3.7:raft/src/main/java/org/apache/kafka/raft/QuorumState.java";
        /// When does a leader append its batches?
        batch_drain: BatchDrain = AfterLinger, since V3_9 WhenComplete;
            "3.8:raft/src/main/java/org/apache/kafka/raft/internals/BatchAccumulator.java";
        /// What happens if a listener appends no records?
        empty_append: EmptyAppend = Accepted, since V3_9 Refused;
            "3.9:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// What happens if no records are appended to a snapshot?
        empty_snapshot_append: EmptySnapshotAppend = Ignored, since V3_9 TakesBuffer;
            "3.8:raft/src/main/java/org/apache/kafka/snapshot/RecordsSnapshotWriter.java";
        /// How long does a follower back off if it is not among the preferred successors of a resigned leader?
        unnamed_successor: UnnamedSuccessor = StandsAtOnce, since V3_9 WaitsLongest;
            "3.8:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Does a leader offer the zero checkpoint to a replica with an empty log?
        zero_checkpoint_offer: ZeroCheckpointOffer = Offered, since V3_9 Withheld;
            "3.8:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// What happens if the connection of a `FETCH_SNAPSHOT` request fails?
        lost_fetch_snapshot: LostFetchSnapshot = Fails;
            "3.7:raft/src/main/java/org/apache/kafka/raft/RaftUtil.java";
    }
}

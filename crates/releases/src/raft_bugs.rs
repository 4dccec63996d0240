//! Bugs of raft that kraftsim first modelled as differences between releases. [`crate::history`] has the commits that fixed them. Most
//! of these commits are about something else, so their tickets do not name the bugs.

use crate::Release;
use crate::bug_declaration::known_bugs;
use crate::raft::{
    FetchSnapshotError, LostFetchSnapshot, MissingSnapshot, SingleVoterStart, SnapshotAlignment,
    UpdateVoter, UpdateVoterIdle, UpdateVoterLeaderAddress, VoterUpdateWakeup,
};
use crate::release::between;

known_bugs! {
    RAFT_BUGS:
    /// Raft lets a listener write a snapshot that ends inside a batch. A replica cannot continue to fetch from such a snapshot.
    KAFKA_14619 = "KAFKA-14619" {
        harm: Low "A node that loads a snapshot which ends inside a batch cannot fetch the metadata after it.",
        sets: raft.snapshot_alignment = SnapshotAlignment::AnyOffset,
        affects: between(Release::V3_7_2, Release::V3_9_2),
        source: "fixed in 4.0.0: core/src/main/scala/kafka/raft/KafkaMetadataLog.scala",
        scenario: None,
        properties: [ComesWithRule],
    }
    /// Every three fetch timeouts, a voter fetches from the leader even if a fetch to a bootstrap server is in flight. If that server is
    /// the leader too, the voter gets the same records twice, and exits.
    DUPLICATE_FETCH = "DUPLICATE-FETCH" {
        harm: Low "One controller exits, and works again after a restart.",
        sets: raft.update_voter_idle = UpdateVoterIdle::FetchesFromLeader,
        affects: between(Release::V3_9_0, Release::V4_0_2),
        source: "fixed in 4.1.0 (pull request 19416): raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        properties: [ComesWithRule],
        workaround: "Start the process again.",
    }
    /// A replica reads a response to FETCH_SNAPSHOT with an unexpected error as if it had data, and exits over its snapshot id.
    IGNORED_SNAPSHOT_ERROR = "IGNORED-SNAPSHOT-ERROR" {
        harm: Low "A node can exit while it downloads a snapshot, and needs a restart.",
        sets: raft.fetch_snapshot_error = FetchSnapshotError::Overlooked,
        affects: between(Release::V3_7_2, Release::V4_0_2),
        source: "fixed in 4.1.0 (pull request 19416): raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        scenario: None,
        properties: [ComesWithRule],
    }
    /// A voter ignores the leader's address in a response to UPDATE_RAFT_VOTER. If that leader is not in its voter set yet, it exits.
    IGNORED_LEADER_ADDRESS = "IGNORED-LEADER-ADDRESS" {
        harm: Low "One controller exits, and works again after a restart.",
        sets: raft.update_voter_leader_address = UpdateVoterLeaderAddress::WhenAbsent,
        affects: between(Release::V3_9_0, Release::V4_0_2),
        source: "fixed in 4.1.0 (pull request 19416): raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        properties: [ComesWithRule],
        workaround: "Start the process again.",
    }
    /// A replica does not notice that the connection of a FETCH_SNAPSHOT request has closed, and waits for the request timeout. A voter
    /// starts an election meanwhile.
    LOST_FETCH_SNAPSHOT = "LOST-FETCH-SNAPSHOT" {
        harm: Low "A snapshot download is delayed, and a voter can start a needless election.",
        sets: raft.lost_fetch_snapshot = LostFetchSnapshot::TimesOut,
        affects: &[Release::V3_7_2],
        source: "fixed in 3.8.0 (pull request 15986): raft/src/main/java/org/apache/kafka/raft/RaftUtil.java",
        properties: [Pedantic, ComesWithRule],
    }
    /// A process exits if the file of a snapshot is deleted from outside before its first read, instead of forgetting the snapshot.
    MISSING_SNAPSHOT_FILE = "MISSING-SNAPSHOT-FILE" {
        harm: Low "A running node exits if one of its snapshot files is deleted from outside.",
        sets: raft.missing_snapshot = MissingSnapshot::Fails,
        affects: between(Release::V3_7_2, Release::V4_2_2),
        source: "fixed in 4.3.0 (pull request 19762): core/src/main/scala/kafka/raft/KafkaMetadataLog.scala",
        scenario: None,
        properties: [ComesWithRule],
        workaround: "Delete snapshots only while the node is stopped.",
    }
    /// The only voter fails to start once, if it was killed as a candidate. Runs report it as sole-voter-killed-while-voting.
    SOLE_CANDIDATE_RESTART = "SOLE-CANDIDATE-RESTART" {
        harm: Low "One start of the only controller fails.",
        sets: raft.single_voter_start = SingleVoterStart::CandidateAtStart,
        affects: between(Release::V3_7_2, Release::V3_9_2),
        source: "fixed in 4.0.0 (pull request 18240): raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java; \
            docs/findings/sole-voter-killed-while-voting.md",
        scenario: Some("simulations/findings/sole-voter-killed-while-voting.scenario"),
        properties: [ChangesMostRuns, ComesWithRule],
        workaround: "Start the process again.",
    }
    /// A voter with a new address skips its UPDATE_RAFT_VOTER request whenever a fetch is in flight, which is nearly always. The voter set
    /// keeps the old address.
    STALE_VOTER_ADDRESS = "STALE-VOTER-ADDRESS" {
        harm: Low "The other nodes learn the new address of a controller very late, and cannot reach it meanwhile.",
        sets: raft.update_voter = UpdateVoter::WhenOutOfDate,
        affects: between(Release::V3_9_0, Release::V4_0_2),
        source: "fixed in 4.1.0 (pull request 19416): raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        properties: [Pedantic, OnlyDelays, ComesWithRule],
        workaround: "Run remove-controller and then add-controller of kafka-metadata-quorum.sh for the voter that has moved.",
    }
    /// A voter whose UPDATE_RAFT_VOTER request is due polls without waiting for as long as another request to the leader is in flight.
    VOTER_UPDATE_SPINS = "VOTER-UPDATE-SPINS" {
        harm: Low "The raft thread of a controller wastes CPU time in a busy loop.",
        sets: raft.voter_update_wakeup = VoterUpdateWakeup::Counted,
        affects: between(Release::V4_1_0, Release::V4_1_2),
        source: "fixed in 4.2.0 (KAFKA-19605): raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java",
        properties: [Pedantic, ComesWithRule],
    }
}

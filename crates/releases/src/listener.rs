//! Rules (behaviours that vary by release) for the callbacks of `RaftClient.Listener`. The zero checkpoint is the snapshot at offset 0.

use crate::rule::{behaviours, rules};

behaviours! {
    /// The callback with which a listener receives the zero checkpoint.
    ZeroCheckpointCallback {
        /// `handleLoadSnapshot`, as for any other snapshot.
        LoadSnapshot,
        /// `handleLoadBootstrap`.
        LoadBootstrap,
    }
    /// Maximum size of the committed batches in one `handleCommit`, if they are read from disk.
    CommittedReadLimit {
        /// At most 8 MiB, if the batches are read from disk.
        EightMebibytes,
        /// There is no limit within a segment, up to the high watermark.
        WholeSegment,
    }
    /// How a replica knows that a listener needs its first snapshot.
    NewListener {
        /// The listener is at offset 0. It gets the snapshot only when the high watermark is higher.
        AtZero,
        /// The listener has no offset yet.
        WithoutOffset,
    }
    /// Which batches of a snapshot a listener reads.
    SnapshotBatches {
        /// Those with metadata records.
        WithRecords,
        /// All batches, including control batches.
        All,
    }
    /// The guarantee that a listener has when it is notified that its replica is the leader.
    LeaderPromise {
        /// The listener has read the log, unless the replica has already resigned. This exception occurs at every restart of a leader
        /// (KAFKA-17333), and CB-1 reports it.
        UnlessResigned,
        /// The listener has read the log up to the start of the epoch.
        CaughtUp,
    }
}

rules! {
    /// Rules of the listener callbacks.
    ListenerRules, "listener" {
        /// With which callback does a listener receive the zero checkpoint?
        zero_checkpoint: ZeroCheckpointCallback = LoadSnapshot,
            since V4_3 LoadBootstrap,
            since Kip1170 LoadSnapshot;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// How many bytes can one handleCommit contain?
        committed_read_limit: CommittedReadLimit = EightMebibytes, since V4_3 WholeSegment;
            "raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// How does a replica know that a listener needs its first snapshot?
        new_listener: NewListener = AtZero, since V3_9 WithoutOffset;
            "3.8:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
        /// Which batches of a snapshot does a listener read?
        snapshot_batches: SnapshotBatches = WithRecords, since V3_8 All;
            "3.7:raft/src/main/java/org/apache/kafka/snapshot/RecordsSnapshotReader.java";
        /// What can a listener rely on when it is notified that its replica is the leader?
        leader_promise: LeaderPromise = UnlessResigned, since V3_9 CaughtUp;
            "3.8:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java";
    }
}

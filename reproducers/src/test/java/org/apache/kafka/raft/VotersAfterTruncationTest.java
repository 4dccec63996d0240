package org.apache.kafka.raft;

import org.junit.jupiter.api.Test;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A replica must use the last voter set in its log or snapshot, also if it replaces a truncated record. */
class VotersAfterTruncationTest {
    private static final List<Integer> NEW_VOTERS = List.of(1, 2, 3, 4);

    @Test
    void voterSetBelowOldLogEndIsApplied() throws Exception {
        assertEquals(NEW_VOTERS, votersAfterTruncating(2), "voters after node 5 was removed");
    }

    @Test
    void controlVoterSetAtOldLogEnd() throws Exception {
        assertEquals(NEW_VOTERS, votersAfterTruncating(1));
    }

    @Test
    void snapshotBelowOldLogEndIsApplied() throws Exception {
        assertEquals(NEW_VOTERS, votersAfterSnapshotReplaces(3), "voters after the download of a snapshot without node 5");
    }

    @Test
    void controlSnapshotAboveOldLogEnd() throws Exception {
        assertEquals(NEW_VOTERS, votersAfterSnapshotReplaces(1));
    }

    private static List<Integer> votersAfterTruncating(int uncommittedRecords) throws Exception {
        var follower = followerWith(uncommittedRecords);
        follower.truncateForNewLeader();
        follower.commit();
        // This is the second record of the new leader.
        follower.fetchVoters(NEW_VOTERS);
        return follower.voters();
    }

    private static List<Integer> votersAfterSnapshotReplaces(int uncommittedRecords) throws Exception {
        var follower = followerWith(uncommittedRecords);
        // The snapshot covers the committed record, and two of the new leader.
        follower.downloadSnapshotOfNewLeader(3, NEW_VOTERS);
        return follower.voters();
    }

    private static ScriptedFollower followerWith(int uncommittedRecords) throws Exception {
        var follower = new ScriptedFollower();
        for (int count = 0; count < uncommittedRecords; count++) {
            follower.fetchData();
        }
        return follower;
    }
}

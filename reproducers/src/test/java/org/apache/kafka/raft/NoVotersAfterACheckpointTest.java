package org.apache.kafka.raft;

import org.junit.jupiter.api.Test;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A replica that truncates an uncommitted voter set must return to the committed one. */
class NoVotersAfterACheckpointTest {
    private static final List<Integer> COMMITTED = List.of(1, 2, 3, 4, 5);
    private static final List<Integer> UNCOMMITTED = List.of(1, 2, 3, 4);

    @Test
    void committedVotersSurviveSnapshotAndTruncation() throws Exception {
        var follower = new ScriptedFollower();
        follower.fetchVoters(UNCOMMITTED);
        follower.snapshotCommittedRecords();
        follower.truncateForNewLeader();
        assertEquals(COMMITTED, follower.voters(), "voters after the truncation");
    }

    @Test
    void controlRecordBetweenSnapshotAndVoterSet() throws Exception {
        var follower = new ScriptedFollower();
        follower.fetchData();
        follower.fetchVoters(UNCOMMITTED);
        follower.snapshotCommittedRecords();
        follower.truncateForNewLeader();
        assertEquals(COMMITTED, follower.voters());
    }
}

package org.apache.kafka.controller;

import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.raft.Batch;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.timeline.TimelineInteger;

import org.junit.jupiter.api.Test;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A controller that resigns must keep every committed record. The test makes the calls that QuorumController makes. */
class RecordAfterACheckpointTest {
    private static final int EPOCH = 1;
    private static final long SNAPSHOT_END_OFFSET = 10;

    @Test
    void onlyRecordAfterSnapshotSurvivesResignation() {
        assertEquals(1, recordsAfterResignation(1), "committed records in the controller's state");
    }

    @Test
    void controlTwoRecordsAfterSnapshot() {
        assertEquals(2, recordsAfterResignation(2));
    }

    private static int recordsAfterResignation(int committedRecords) {
        var offsetControl = new OffsetControlManager.Builder().build();
        // Stands for the controller's state, which is in timeline structures of the same registry.
        var replayedRecords = new TimelineInteger(offsetControl.snapshotRegistry());

        offsetControl.beginLoadSnapshot(new OffsetAndEpoch(SNAPSHOT_END_OFFSET, EPOCH));
        offsetControl.endLoadSnapshot(0);

        // The end offset of a snapshot is exclusive, so it is the offset of the next record.
        long logEndOffset = SNAPSHOT_END_OFFSET + committedRecords;
        var records = List.of(new ApiMessageAndVersion(new ConfigRecord(), (short) 0));
        for (long offset = SNAPSHOT_END_OFFSET; offset < logEndOffset; offset++) {
            replayedRecords.increment();
            offsetControl.handleCommitBatch(Batch.data(offset, EPOCH, 0, 0, records));
        }

        // The new leader's control record takes one offset, and is not passed to handleCommitBatch.
        offsetControl.activate(logEndOffset + 1);
        offsetControl.deactivate();
        return replayedRecords.get();
    }
}

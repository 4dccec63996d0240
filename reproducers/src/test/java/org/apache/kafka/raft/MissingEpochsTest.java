package org.apache.kafka.raft;

import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.server.util.MockScheduler;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ScheduledFuture;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A leader must detect a diverged follower, also if it was once killed while it deleted a snapshot. */
class MissingEpochsTest {
    private static final OffsetAndEpoch OLD_SNAPSHOT = new OffsetAndEpoch(1, 1);
    private static final OffsetAndEpoch NEW_SNAPSHOT = new OffsetAndEpoch(5, 2);

    @TempDir
    Path logDir;

    private final KillingScheduler scheduler = new KillingScheduler();

    @Test
    void divergenceIsDetectedAfterKillDuringDeletion() throws Exception {
        try (var log = logWithTwoSnapshots()) {
            scheduler.armed = true;
            assertThrows(Killed.class, () -> log.deleteBeforeSnapshot(NEW_SNAPSHOT));
            assertRestartedLogDetectsDivergence();
        }
    }

    @Test
    void controlKillAfterDeletion() throws Exception {
        try (var log = logWithTwoSnapshots()) {
            assertTrue(log.deleteBeforeSnapshot(NEW_SNAPSHOT));
            assertRestartedLogDetectsDivergence();
        }
    }

    private RaftLog logWithTwoSnapshots() throws IOException {
        var log = DiskLogs.open(logDir, scheduler);
        for (int epoch : List.of(1, 1, 2, 2, 2, 2)) {
            DiskLogs.append(log, epoch);
        }
        log.flush(false);
        log.updateHighWatermark(log.endOffset());
        for (var snapshotId : List.of(OLD_SNAPSHOT, NEW_SNAPSHOT)) {
            try (var snapshot = log.createNewSnapshot(snapshotId).orElseThrow()) {
                snapshot.freeze();
            }
        }
        return log;
    }

    /** The first log is still open, because a killed process does not close it. */
    private void assertRestartedLogDetectsDivergence() throws IOException {
        try (var restarted = DiskLogs.open(logDir)) {
            // The old leader has the epochs 1, 1, 1, 1. It must truncate its log or fetch a snapshot.
            var result = restarted.validateOffsetAndEpoch(4, 1);
            assertNotEquals(ValidOffsetAndEpoch.Kind.VALID, result.kind(), "fetch at offset 4 of epoch 1, which ended at 2");
        }
    }

    /** Once armed, it stops the caller as soon as the background task has written leader-epoch-checkpoint. */
    private static final class KillingScheduler extends MockScheduler {
        boolean armed;

        KillingScheduler() {
            super(new MockTime());
        }

        @Override
        public ScheduledFuture<?> scheduleOnce(String name, Runnable task) {
            if (armed && name.startsWith("leader-epoch-cache-flush")) {
                armed = false;
                task.run();
                throw new Killed();
            }
            return super.scheduleOnce(name, task);
        }
    }

    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }
}

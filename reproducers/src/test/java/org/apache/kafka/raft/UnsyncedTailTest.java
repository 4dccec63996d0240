package org.apache.kafka.raft;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.metrics.Metrics;
// LogContext moved between these two packages in 4.4.
import org.apache.kafka.common.utils.*;
import org.apache.kafka.common.utils.internals.*;
import org.apache.kafka.raft.internals.StringSerde;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.KRaftVersion;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.mock;

/**
 * A voter's fetch offset acknowledges all earlier records, so they must be on its disk.
 * Flight Recorder observes the syncs, so that it does not matter which class makes them.
 */
class UnsyncedTailTest {
    private static final int EPOCH = 1;
    private static final int LOCAL_ID = 1;
    private static final int LEADER_ID = 2;

    @TempDir
    Path logDir;

    @Test
    void recoveredRecordIsSyncedBeforeFirstFetch() throws Exception {
        try (var log = DiskLogs.open(logDir); var syncs = recordSyncs()) {
            DiskLogs.append(log, EPOCH);
            assertRestartedVoterAcknowledgesOnlySyncedRecords(syncs);
        }
    }

    @Test
    void controlKillAfterSync() throws Exception {
        try (var log = DiskLogs.open(logDir); var syncs = recordSyncs()) {
            DiskLogs.append(log, EPOCH);
            log.flush(false);
            assertRestartedVoterAcknowledgesOnlySyncedRecords(syncs);
        }
    }

    /** The first log is still open, because a killed process does not close it. */
    private void assertRestartedVoterAcknowledgesOnlySyncedRecords(Recording syncs) throws IOException {
        try (var restarted = DiskLogs.open(logDir); var metrics = new Metrics()) {
            var channel = new MockNetworkChannel();
            startFollower(restarted, channel, metrics).poll();
            var fetch = (FetchRequestData) channel.drainSendQueue().get(0).data();
            assertEquals(1, fetch.topics().get(0).partitions().get(0).fetchOffset());

            var dump = logDir.resolve("syncs.jfr");
            syncs.dump(dump);
            var syncedFiles = RecordingFile.readAllEvents(dump).stream().map(event -> event.getString("path"));
            assertTrue(syncedFiles.anyMatch(path -> path != null && path.endsWith(".log")), "the acknowledged segment was synced");
        }
    }

    private static Recording recordSyncs() {
        var recording = new Recording();
        recording.enable("jdk.FileForce").withoutThreshold();
        recording.start();
        return recording;
    }

    /** RaftClientTestContext cannot be used, because it has no real log. */
    private static KafkaRaftClient<String> startFollower(RaftLog log, NetworkChannel channel, Metrics metrics) {
        var time = new MockTime();
        var address = InetSocketAddress.createUnresolved("localhost", 9093);
        var voters = Map.of(LOCAL_ID, address, LEADER_ID, address, 3, address);
        var state = new MockQuorumStateStore();
        state.writeElectionState(
            ElectionState.withElectedLeader(EPOCH, LEADER_ID, Optional.empty(), voters.keySet()), KRaftVersion.KRAFT_VERSION_0);
        var client = new KafkaRaftClient<>(
            OptionalInt.of(LOCAL_ID), new Uuid(1, 1), new StringSerde(), channel, log, time, new MockExpirationService(time),
            new LogContext(), true, "cluster", List.of(), Endpoints.fromInetSocketAddresses(Map.of(channel.listenerName(), address)),
            Feature.KRAFT_VERSION.supportedVersionRange(), new QuorumConfig(new AbstractConfig(QuorumConfig.CONFIG_DEF, Map.of())));
        client.initialize(voters, state, metrics, mock(ExternalKRaftMetrics.class));
        // A registration wakes the client up, so that poll does not wait for a response.
        client.register(new RaftClientTestContext.MockListener(client.nodeId()));
        return client;
    }
}

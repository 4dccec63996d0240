package org.apache.kafka.raft;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.raft.internals.KafkaRaftLog;
import org.apache.kafka.server.util.MockScheduler;
import org.apache.kafka.server.util.Scheduler;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Real metadata logs with default settings. */
final class DiskLogs {
    private DiskLogs() {}

    static KafkaRaftLog open(Path logDir, Scheduler scheduler) throws IOException {
        var partition = Topic.CLUSTER_METADATA_TOPIC_PARTITION;
        var directory = Files.createDirectories(logDir.resolve(partition.toString())).toFile();
        var config = new MetadataLogConfig(new AbstractConfig(MetadataLogConfig.CONFIG_DEF, Map.of()));
        return KafkaRaftLog.createLog(partition, Uuid.METADATA_TOPIC_ID, directory, new MockTime(), scheduler, config, 1);
    }

    static KafkaRaftLog open(Path logDir) throws IOException {
        return open(logDir, new MockScheduler(new MockTime()));
    }

    /** Appends one record, and does not sync it. */
    static void append(RaftLog log, int epoch) {
        log.appendAsFollower(RaftClientTestContext.buildBatch(0, log.endOffset().offset(), epoch, List.of("record")), epoch);
    }
}

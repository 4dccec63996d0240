package kraftsim;

import static kraftsim.Bridge.PIPE;
import static kraftsim.Classes.constant;
import static kraftsim.Classes.create;
import static kraftsim.Classes.type;
import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;

import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;

/** Kafka's raft client and metadata log, and what kraftsim observes of them. */
final class Raft {
    /** All processes share it, because each buffer has 8 MiB. */
    private static Object pool;

    final RaftThread thread = new RaftThread();
    final Timers timers = new Timers();
    Object client;
    Object log;
    Map<Integer, InetSocketAddress> staticVoters;
    private Object directoryId;
    /** The role's object, with the encoding of its election state, which never changes. */
    private Object reportedState;
    private byte[] election;
    private Object reportedVoters;
    private Object[] reportedEpochs = {};

    void open(Server server, Object directoryId, Random random) throws IOException {
        this.directoryId = directoryId;
        File directory = new File(Reflect.<String>call(server.config, "metadataLogDir"), "__cluster_metadata-0");
        Files.createDirectories(directory.toPath());
        int maxBatchBytes = get(type("KafkaRaftClient"), "MAX_BATCH_SIZE_BYTES");
        pool = pool == null ? create("BatchMemoryPool", 5, maxBatchBytes) : pool;
        Object logConfig = Reflect.method(type("MetadataLogConfig"), "apply", 3) == null ? create("MetadataLogConfig", server.config)
            : call(type("MetadataLogConfig"), "apply", server.config, maxBatchBytes, constant("KafkaRaftClient", "MAX_FETCH_SIZE_BYTES"));
        log = Classes.callWith(type("KafkaRaftLog|KafkaMetadataLog"), Classes.find("KafkaRaftLog") == null ? "apply" : "createLog",
            create("common.TopicPartition", "__cluster_metadata", 0), constant("common.Uuid", "METADATA_TOPIC_ID"), directory,
            Clock.time, timers.scheduler(), logConfig, server.id);
        Object kraftVersion = constant("server.common.Feature|server.common.Features", "KRAFT_VERSION");
        Class<?> quorumConfig = type("raft.QuorumConfig");
        client = Classes.createWithAllParts("KafkaRaftClient", OptionalInt.of(server.id), directoryId,
            constant("MetadataRecordSerde", "INSTANCE"), server.outgoing.raftChannel(server.listenerName), thread.queue(), log,
            pool, Clock.time, timers.expirationService(),
            constant("KafkaRaftClient", "MAX_FETCH_WAIT_MS"), true, server.clusterId,
            call(quorumConfig, "parseBootstrapServers", server.setting("controller.quorum.bootstrap.servers")),
            call(type("raft.Endpoints"), "fromInetSocketAddresses", server.addresses),
            Reflect.method(kraftVersion.getClass(), "supportedVersionRange", 0) != null ? call(kraftVersion, "supportedVersionRange")
                : call(kraftVersion, "supportedVersionRange", server.setting("unstable.feature.versions.enable")),
            server.logContext, random, create("raft.QuorumConfig", server.config));
        thread.drive(client);
        staticVoters = call(quorumConfig, "parseVoterConnections", server.setting("controller.quorum.voters"));
        Object store = create("FileQuorumStateStore", new File(directory, "quorum-state"));
        Object metrics = create("metrics.Metrics", Clock.time);
        Class<?> external = Classes.find("ExternalKRaftMetrics");
        if (external == null) {
            call(client, "initialize", staticVoters, store, metrics);
        } else {
            call(client, "initialize", staticVoters, store, metrics,
                Reflect.proxy(external, (self, method, args) -> call(server.metadataMetrics, method.getName(), args)));
        }
    }

    /** Reports the voter set and the leader epochs, if they have changed. */
    void reportChanges() {
        Object voters = call(get(client, "partitionState"), "lastVoterSet");
        if (voters != reportedVoters) {
            reportedVoters = voters;
            Collection<Object> nodes = Reflect.<Map<Integer, Object>>get(voters, "voters").values();
            PIPE.item(Pipe.Item.VOTERS).number(nodes.size());
            for (Object node : nodes) {
                Map<Object, InetSocketAddress> listeners = get(call(node, "listeners"), "endpoints");
                Object range = get(node, "supportedKRaftVersion");
                key(call(node, "voterKey")).number(Reflect.<Short>call(range, "min")).number(Reflect.<Short>call(range, "max"));
                PIPE.number(listeners.size());
                listeners.forEach((name, at) -> PIPE.string(call(name, "value")).string(at.getHostString()).number(at.getPort()));
            }
        }
        Object cache = call(get(log, "log"), "leaderEpochCache");
        Map<Integer, Object> epochs = get(cache.getClass().getName().equals("scala.Some") ? call(cache, "get") : cache, "epochs");
        Object[] entries = epochs.values().toArray();
        if (!Arrays.equals(entries, reportedEpochs)) {
            reportedEpochs = entries;
            PIPE.item(Pipe.Item.EPOCHS).number(epochs.size());
            epochs.forEach((epoch, entry) -> PIPE.number(epoch).number(Reflect.<Long>get(entry, "startOffset")));
        }
    }

    private static Pipe key(Object key) {
        return key == null ? PIPE.number(-1).uuid(null)
            : PIPE.number(Reflect.<Integer>call(key, "id")).uuid(Reflect.<Optional<?>>call(key, "directoryId").orElse(null));
    }

    private void writeElection(Object state) {
        Object current = call(state, "election");
        PIPE.uuid(directoryId).string(call(state, "name")).number(Reflect.<Integer>call(current, "leaderIdOrSentinel"))
            .number(Reflect.<Integer>call(current, "epoch"));
        key(Reflect.<Optional<?>>call(current, "optionalVotedKey").orElse(null));
    }

    /** Writes raft's part of a STATE item. */
    void writeState() {
        Object state = get(get(client, "quorum"), "state");
        Object partition = get(client, "partitionState");
        election = PIPE.reusing(state == reportedState ? election : null, () -> writeElection(state));
        reportedState = state;
        PIPE.number(Reflect.<OptionalLong>call(client, "highWatermark").orElse(-1)).number(Reflect.<Long>call(log, "startOffset"))
            .number(Reflect.<Long>call(client, "logEndOffset"));
        Object snapshot = Reflect.<Optional<?>>call(log, "latestSnapshotId").orElse(null);
        PIPE.number(snapshot == null ? -1 : Reflect.<Long>call(snapshot, "offset"))
            .number(snapshot == null ? -1 : Reflect.<Integer>call(snapshot, "epoch"));
        OptionalLong votersOffset = call(partition, "lastVoterSetOffset");
        PIPE.flag(votersOffset.isPresent()).number(votersOffset.orElse(0))
            .number(Reflect.<Short>call(call(client, "kraftVersion"), "featureLevel"))
            .number(Reflect.<Short>call(call(partition, "lastKraftVersion"), "featureLevel"));
        PIPE.number(thread.spins).number(Reflect.<Integer>call(get(client, "fetchPurgatory"), "numWaiting"));
    }
}

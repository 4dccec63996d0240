package kraftsim;

import static kraftsim.Bridge.PIPE;
import static kraftsim.Classes.create;
import static kraftsim.Classes.type;
import static kraftsim.Reflect.call;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** One process of a controller. It starts the parts in the order of Kafka's `SharedServer` and `ControllerServer`. */
final class Server {
    /** Each ordinal is that of `node::Thread`. */
    private enum Worker { RAFT, LOADER, CONTROLLER, REGISTRATION, SNAPSHOTS }

    /** Each ordinal is a tag in `command.rs`. */
    private enum Input { REQUEST, RESPONSE, REGISTRATION_RESPONSE, STOP }

    private static final Worker[] WORKERS = Worker.values();
    private static final Input[] INPUTS = Input.values();
    private static final int SHUTDOWN_TIMEOUT_MS = 5_000;

    final Mirror mirror;
    final Raft raft = new Raft();
    int id;
    String clusterId;
    Object config;
    /** A copy that dynamic configs do not change. */
    Object staticConfig;
    Object tokenCache;
    Object metadataMetrics;
    Object logContext;
    Object listenerName;
    Object listenerInfo;
    final Map<Object, InetSocketAddress> addresses = new HashMap<>();
    Outgoing outgoing;
    Controller controller;
    private Map<String, ?> values;
    private Metadata metadata;
    private Apis apis;
    private boolean hasStopped;
    /** The parts of the last STATE item; null if a thread that can change them has run. */
    private byte[] raftState;
    private byte[] metadataState;
    private byte[] controllerState;

    Server(Mirror mirror) {
        this.mirror = mirror;
    }

    void start(ByteBuffer in) {
        Map<String, String> properties = mirror.relocated(Pipe.properties(in));
        Random timeouts = new Xoshiro(new long[] {in.getLong(), in.getLong(), in.getLong(), in.getLong()});
        Random placement = new Random(in.getLong());
        outgoing = new Outgoing(mirror, in);
        try {
            config = call(type("server.KafkaConfig"), "fromProps", toProperties(properties), false);
            values = call(config, "values");
            id = call(config, "nodeId");
            logContext = create("LogContext", "[node " + id + "] ");
            initializeDynamicConfig();
            advertise(in);
            tokenCache = create("DelegationTokenCache", Publishers.scramMechanisms());
            metadataMetrics = create("ControllerMetadataMetrics", Optional.empty());
            Object logger = call(logContext, "logger", Server.class);
            Object found = call(type("KafkaRaftServer"), "initializeLogDirs", config, logger, "");
            if (mirror.hasChangedNames) {
                // Kafka has added a directory id, and `MetaProperties` has replaced it.
                found = call(type("KafkaRaftServer"), "initializeLogDirs", config, logger, "");
            }
            Object directories = call(found, "_1");
            clusterId = Reflect.<Optional<String>>call(directories, "clusterId").orElseThrow();
            Object meta = Reflect.<Map<String, ?>>call(directories, "logDirProps").get(Reflect.<String>call(config, "metadataLogDir"));
            raft.open(this, Reflect.<Optional<?>>call(meta, "directoryId").orElseThrow(), timeouts);
            metadata = new Metadata(this);
            controller = new Controller(this, call(found, "_2"), placement);
            apis = new Apis(this);
            metadata.installPublishers(this, apis);
        } catch (Throwable thrown) {
            Faults.uncaught(mirror, thrown);
            Notes.send();
            return;
        }
        report();
    }

    private void initializeDynamicConfig() {
        Object dynamic = call(config, "dynamicConfig");
        Classes.callWith(dynamic, "initialize", Scala.NONE, Scala.NONE, Optional.empty());
        staticConfig = call(dynamic, "currentKafkaConfig");
    }

    /** Kafka chooses the listeners. The command has the model's, for a host or a port that a server would ask its machine for. */
    private void advertise(ByteBuffer in) {
        Map<String, InetSocketAddress> modelled = new HashMap<>();
        for (int left = in.getInt(); left > 0; left--) {
            String name = Pipe.text(in);
            modelled.put(name, InetSocketAddress.createUnresolved(Pipe.text(in), in.getInt()));
        }
        List<Object> endpoints = new ArrayList<>();
        for (Object endpoint : Scala.elements(call(config, "effectiveAdvertisedControllerListeners"))) {
            String name = Reflect.method(endpoint.getClass(), "listener", 0) != null ? call(endpoint, "listener")
                : call(call(endpoint, "listenerName"), "value");
            String host = call(endpoint, "host");
            int port = call(endpoint, "port");
            InetSocketAddress machine = modelled.getOrDefault(name, InetSocketAddress.createUnresolved("localhost", port));
            host = host == null || host.isBlank() ? machine.getHostString() : host;
            port = port == 0 ? machine.getPort() : port;
            endpoints.add(create("common.Endpoint", name, call(endpoint, "securityProtocol"), host, port));
            addresses.put(call(type("ListenerName"), "normalised", name), InetSocketAddress.createUnresolved(host, port));
            listenerName = listenerName == null ? create("ListenerName", name) : listenerName;
        }
        listenerInfo = call(type("ListenerInfo"), "create", endpoints);
    }

    static Properties toProperties(Map<String, String> lines) {
        Properties properties = new Properties();
        properties.putAll(lines);
        return properties;
    }

    /** The parsed value of a property. */
    Object setting(String key) {
        if (!values.containsKey(key)) {
            throw new Undrivable("KafkaConfig has no property " + key);
        }
        return values.get(key) == null && key.startsWith("controller.quorum.") ? List.of() : values.get(key);
    }

    /** A property in milliseconds, as nanoseconds. */
    long nanos(String key) {
        return TimeUnit.MILLISECONDS.toNanos(((Number) setting(key)).longValue());
    }

    Map<String, ?> supportedFeatures() {
        Class<?> features = type("QuorumFeatures");
        String name = Reflect.method(features, "defaultFeatureMap", 1) != null ? "defaultFeatureMap" : "defaultSupportedFeatureMap";
        return call(features, name, setting("unstable.feature.versions.enable"));
    }

    /** Passes in the inputs of a thread, and runs its next event. */
    void step(ByteBuffer in) {
        Worker worker = WORKERS[in.get()];
        boolean isOfMetadata = worker == Worker.LOADER || worker == Worker.REGISTRATION;
        raftState = isOfMetadata ? raftState : null;
        metadataState = isOfMetadata ? null : metadataState;
        controllerState = worker == Worker.CONTROLLER ? null : controllerState;
        try {
            if (worker == Worker.RAFT) {
                raft.timers.runAllDue();
            }
            while (in.hasRemaining()) {
                take(in);
            }
            switch (worker) {
                case RAFT -> runRaft();
                case LOADER -> metadata.loading.runNext();
                case CONTROLLER -> controller.runNext(mirror);
                case REGISTRATION -> metadata.registering.runNext();
                default -> metadata.snapshots.runNext();
            }
        } catch (Throwable thrown) {
            Faults.uncaught(mirror, thrown);
        }
        report();
    }

    private void take(ByteBuffer in) {
        switch (INPUTS[in.get()]) {
            case REQUEST -> {
                raft.thread.token = in.getLong();
                apis.handle(raft.thread.token, Pipe.bytes(in));
                raft.thread.token = -1;
            }
            case RESPONSE -> outgoing.complete(in.getInt(), Pipe.bytes(in), in.getShort());
            case REGISTRATION_RESPONSE -> outgoing.completeRegistration(Pipe.bytes(in));
            default -> call(raft.client, "shutdown", SHUTDOWN_TIMEOUT_MS);
        }
    }

    private void runRaft() {
        if (raft.thread.nextAt() <= Clock.micros) {
            raft.thread.run();
        }
        if (!Reflect.<Boolean>call(raft.client, "isRunning")) {
            report();
            stop();
        }
    }

    /** The other threads finish their work while raft shuts down, so they do so before its files are closed. */
    private void stop() {
        hasStopped = true;
        mirror.isDisconnected = true;
        for (EventLoop loop : List.of(controller.events, metadata.loading, metadata.snapshots, metadata.registering)) {
            loop.runUnscheduled();
        }
        call(raft.client, "close");
        call(raft.log, "close");
        if (!mirror.hasHalted) {
            Shutdown.run(this, metadata);
        }
    }

    private void report() {
        Notes.send();
        if (hasStopped) {
            PIPE.item(Pipe.Item.STOPPED);
            return;
        }
        if (raftState == null) {
            raft.reportChanges();
        }
        if (metadataState == null) {
            metadata.reportChanges();
        }
        if (controllerState == null && !mirror.hasHalted) {
            controller.stable.reportChanges();
        }
        PIPE.item(Pipe.Item.STATE).number(Math.min(raft.thread.nextAt(), raft.timers.nextAt())).number(metadata.loading.nextAt())
            .number(controller.events.nextAt()).number(metadata.registering.nextAt()).number(metadata.snapshots.nextAt());
        raftState = PIPE.reusing(raftState, raft::writeState);
        metadataState = PIPE.reusing(metadataState, metadata::writeState);
        controllerState = PIPE.reusing(controllerState, controller::writeState);
    }

    /** Frees the files of a process that has exited. The simulated disk does not see what this writes. */
    void drop() throws IOException {
        try {
            if (raft.log != null && !hasStopped) {
                call(raft.log, "close");
            }
        } catch (RuntimeException ignored) {
            // A log that has had an I/O error refuses to close.
        }
        for (TracedChannel channel : List.copyOf(mirror.channels)) {
            channel.close();
        }
        Mirror.delete(mirror.root.toFile());
    }
}

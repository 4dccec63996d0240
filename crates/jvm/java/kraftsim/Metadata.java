package kraftsim;

import static kraftsim.Bridge.PIPE;
import static kraftsim.Classes.create;
import static kraftsim.Classes.type;
import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Kafka's metadata loader with its snapshot generator and the controller's registration manager. */
final class Metadata {
    /** 3.9 assumes this level, 3.0-IV1, until it has loaded one. */
    private static final short ASSUMED_LEVEL = 1;

    final EventLoop loading;
    final EventLoop snapshots;
    EventLoop registering;
    private final Object loader;
    private Object registration;
    private Object reportedImage;

    Metadata(Server server) {
        Object client = server.raft.client;
        Supplier<OptionalLong> highWatermark = () -> call(client, "highWatermark");
        loader = server.build(create("MetadataLoader$Builder"), "setNodeId", server.id, "setTime", Clock.time,
            "setFaultHandler", Faults.handler(server.mirror, Faults.Severity.FATAL), "setHighWaterMarkAccessor", highWatermark);
        loading = new EventLoop(get(loader, "eventQueue"));
        Object emitter = server.build(create("SnapshotEmitter$Builder"), "setNodeId", server.id, "setTime", Clock.time, "setRaftClient", client);
        Object generator = server.build(create("SnapshotGenerator$Builder", emitter), "setNodeId", server.id, "setTime", Clock.time,
            "setFaultHandler", Faults.handler(server.mirror, Faults.Severity.LOGGED), "setDisabledReason", new AtomicReference<String>(),
            "setMaxBytesSinceLastSnapshot", server.setting("metadata.log.max.record.bytes.between.snapshots"),
            "setMaxTimeSinceLastSnapshotNs", server.nanos("metadata.log.max.snapshot.interval.ms"));
        snapshots = new EventLoop(get(generator, "eventQueue"));
        call(loader, "installPublishers", List.of(generator));
        loading.runAllDue();
        call(client, "register", Listeners.watched(Listeners.Listener.LOADER, loader));
    }

    void installPublishers(Server server, List<Object> others) {
        registration = create("ControllerRegistrationManager", server.id, server.clusterId, Clock.time, "", server.supportedFeatures(),
            false, call(type("common.Uuid"), "randomUuid"), server.listenerInfo, create("ExponentialBackoff", 100L, 2, 120_000L, 0.02));
        registering = new EventLoop(get(registration, "eventQueue"));
        List<Object> all = new ArrayList<>(others);
        all.add(registration);
        call(loader, "installPublishers", all);
        loading.runAllDue();
        call(registration, "start", server.outgoing.registrationChannel());
        registering.runAllDue();
    }

    /** Reports the image as the records of a snapshot, if more than its offset has changed. */
    void reportChanges() {
        Object image = get(loader, "image");
        if (image == reportedImage || reportedImage != null && hasSameParts(image, reportedImage)) {
            reportedImage = image;
            return;
        }
        reportedImage = image;
        Object stored = call(call(image, "features"), "metadataVersion");
        Object version = stored instanceof Optional<?> known ? known.orElse(null) : stored;
        boolean hasVersion = version != null && Reflect.<Short>call(version, "featureLevel") != ASSUMED_LEVEL;
        version = hasVersion ? version : call(type("MetadataVersion"), "latestProduction");
        List<Object> lost = new ArrayList<>();
        Consumer<Object> onLoss = lost::add;
        Object options = create("ImageWriterOptions$Builder", version);
        call(options, "setMetadataVersion", version);
        call(options, "setLossHandler", onLoss);
        Reflect.callIfPresent(options, "setEligibleLeaderReplicasEnabled", call(version, "isElrSupported"));
        Object writer = create("RecordListWriter");
        call(image, "write", writer, call(options, "build"));
        PIPE.item(Pipe.Item.IMAGE).flag(hasVersion).flag(lost.isEmpty());
        Records.write(call(writer, "records"));
    }

    private static boolean hasSameParts(Object one, Object other) {
        for (Field field : one.getClass().getDeclaredFields()) {
            String name = field.getName();
            if (!Modifier.isStatic(field.getModifiers()) && !name.equals("provenance") && get(one, name) != get(other, name)) {
                return false;
            }
        }
        return true;
    }

    /** Writes the loader's part of a STATE item. */
    void writeState() {
        Object leader = get(loader, "currentLeaderAndEpoch");
        PIPE.number(Reflect.<Long>call(get(loader, "image"), "offset")).flag(get(loader, "catchingUp"))
            .number(Reflect.<OptionalInt>call(leader, "leaderId").orElse(-1)).number(Reflect.<Integer>call(leader, "epoch"))
            .flag(get(registration, "registeredInLog"));
    }
}

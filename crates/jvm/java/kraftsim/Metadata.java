package kraftsim;

import static kraftsim.Bridge.PIPE;
import static kraftsim.Classes.create;
import static kraftsim.Classes.type;
import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** Kafka's metadata loader with its snapshot generator and the controller's registration manager. */
final class Metadata {
    final EventLoop loading;
    final EventLoop snapshots;
    EventLoop registering;
    final Object loader;
    final Object generator;
    /** Those of `ControllerServer`, which are all but the generator. */
    final List<Object> publishers = new ArrayList<>();
    private Object registration;
    private Object reportedImage;

    Metadata(Server server) {
        Object client = server.raft.client;
        Supplier<OptionalLong> highWatermark = () -> call(client, "highWatermark");
        loader = new Builder("MetadataLoader").set("setNodeId", server.id).set("setTime", Clock.time)
            .set("setFaultHandler", Faults.handler(server.mirror, Faults.Severity.FATAL))
            .set("setHighWaterMarkAccessor", highWatermark).build();
        loading = new EventLoop(get(loader, "eventQueue"));
        Object emitter = new Builder("SnapshotEmitter").set("setNodeId", server.id).set("setTime", Clock.time)
            .set("setRaftClient", client).omit("setBatchSize").build();
        generator = new Builder("SnapshotGenerator", emitter).set("setNodeId", server.id).set("setTime", Clock.time)
            .set("setFaultHandler", Faults.handler(server.mirror, Faults.Severity.LOGGED))
            .set("setDisabledReason", new AtomicReference<String>())
            .set("setMaxBytesSinceLastSnapshot", server.setting("metadata.log.max.record.bytes.between.snapshots"))
            .set("setMaxTimeSinceLastSnapshotNs", server.nanos("metadata.log.max.snapshot.interval.ms")).build();
        snapshots = new EventLoop(get(generator, "eventQueue"));
        call(loader, "installPublishers", List.of(generator));
        loading.runAllDue();
        call(client, "register", Listeners.watched(Listeners.Listener.LOADER, loader));
    }

    void installPublishers(Server server, Apis apis) {
        registration = create("ControllerRegistrationManager", server.id, server.clusterId, Clock.time, "", server.supportedFeatures(),
            false, call(type("common.Uuid"), "randomUuid"), server.listenerInfo, defaultBackoff());
        registering = new EventLoop(get(registration, "eventQueue"));
        publishers.addAll(apis.publishers);
        publishers.add(registration);
        publishers.addAll(Publishers.of(server, apis.authorizer));
        call(loader, "installPublishers", publishers);
        loading.runAllDue();
        call(registration, "start", server.outgoing.registrationChannel());
        registering.runAllDue();
    }

    /** The default argument of a constructor in Scala; null in Java, where a shorter constructor supplies it. */
    private static Object defaultBackoff() {
        for (Method method : type("ControllerRegistrationManager").getDeclaredMethods()) {
            if (method.getName().startsWith("$lessinit$greater$default") && method.getReturnType() == type("ExponentialBackoff")) {
                return Reflect.invoke(method, null);
            }
        }
        return null;
    }

    /** Reports the image as the records of a snapshot, if more than its offset has changed. */
    void reportChanges() {
        Object image = get(loader, "image");
        if (image == reportedImage || reportedImage != null && hasSameParts(image, reportedImage)) {
            reportedImage = image;
            return;
        }
        reportedImage = image;
        SnapshotOptions options = new SnapshotOptions(call(call(image, "features"), "metadataVersion"));
        Object writer = create("RecordListWriter");
        call(image, "write", writer, options.instance);
        PIPE.item(Pipe.Item.IMAGE);
        options.send(call(writer, "records"));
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

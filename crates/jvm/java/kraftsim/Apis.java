package kraftsim;

import static kraftsim.Classes.constant;
import static kraftsim.Classes.create;
import static kraftsim.Classes.type;
import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;
import static kraftsim.Scala.NONE;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Kafka's `ControllerApis` with the publishers that it reads. Every request of another process passes through it. */
final class Apis {
    /** These hold only metrics and idle threads, and are slow to create, so all processes of a JVM share them. */
    private record Shared(Object channel, Object metrics, Object quotas) {
    }

    private static final Executor SAME_THREAD = new ThreadPoolExecutor(0, 1, 0, TimeUnit.SECONDS, new SynchronousQueue<>()) {
        @Override
        public void execute(Runnable task) {
            task.run();
        }
    };
    private static Shared shared;

    final List<Object> publishers;
    /** From 4.1 on, it is wrapped in a `Plugin`. */
    final Object authorizer;
    private final Server server;
    private final Object registrations = create("ControllerRegistrationsPublisher");
    private final Object cache;
    private final Object versions;
    private final Object raftManager;
    private final Object plain;
    private Object authorizing;

    Apis(Server server) throws IOException {
        this.server = server;
        Object listenerType = constant("ApiMessageType$ListenerType", "CONTROLLER");
        if (shared == null) {
            Object metrics = create("RequestChannelMetrics|RequestChannel$Metrics", listenerType);
            shared = new Shared(create("network.RequestChannel", 1, "", Clock.time, metrics), metrics, quotaManagers(server.config));
            Responses.attachTo(shared.channel);
        }
        Object client = server.raft.client;
        Supplier<Object> kraftVersion = () -> call(client, "kraftVersion");
        cache = create("KRaftMetadataCache", server.id, kraftVersion);
        Object features = create("FeaturesPublisher", server.logContext, Faults.handler(server.mirror, Faults.Severity.LOGGED));
        publishers = List.of(create("KRaftMetadataCachePublisher", cache), features, registrations);
        Supplier<Object> finalized = () -> {
            Object known = call(features, "features");
            boolean isUnknown = known == null
                || Reflect.method(known.getClass(), "isUnknown", 0) != null && Reflect.<Boolean>call(known, "isUnknown");
            return isUnknown ? known : call(known, "setFinalizedLevel", "kraft.version", call(kraftVersion.get(), "featureLevel"));
        };
        Object function = Reflect.proxy(Reflect.maybeClass("scala.Function0"), (self, method, args) -> finalized.get());
        versions = create("SimpleApiVersionManager", listenerType, server.setting("unstable.api.versions.enable"), false,
            finalized, function);
        Object driver = create("KafkaRaftClientDriver", client, "raft", Faults.handler(server.mirror, Faults.Severity.FATAL),
            server.logContext);
        raftManager = Reflect.proxy(type("RaftManager"), (self, method, args) -> switch (method.getName()) {
            case "handleRequest" -> call(driver, "handleRequest", args);
            case "client" -> client;
            case "leaderAndEpoch" -> call(client, "leaderAndEpoch");
            default -> Reflect.unexpected(self, method, args);
        });
        authorizer = standardAuthorizer();
        Object configured = server.setting("authorizer.class.name");
        plain = configured == null || configured.equals("") ? controllerApis(NONE) : authorizing();
    }

    static Object quotaManagers(Object config) {
        return Classes.callWith(type("QuotaFactory"), "instantiate", config, create("metrics.Metrics"), Clock.time, "", "controller");
    }

    private Object controllerApis(Object authorizer) {
        Object apis = create("ControllerApis", shared.channel, authorizer, shared.quotas, Clock.time, server.controller.instance,
            raftManager, server.config, server.clusterId, registrations, versions, cache, Optional.empty());
        // The responses about ACLs would come from two real threads: one for results, and one for timeouts.
        Object purgatory = get(get(apis, "aclApis"), "alterAclsPurgatory");
        Reflect.set(purgatory, "executor", SAME_THREAD);
        call(get(get(purgatory, "purgatory"), "expirationReaper"), "initiateShutdown");
        return apis;
    }

    /** Simulated connections have no principals, so this authorizer allows everything, as the model does. */
    private Object standardAuthorizer() {
        Object standard = create("StandardAuthorizer");
        call(standard, "configure", Map.of("super.users", "User:ANONYMOUS"));
        call(standard, "setAclMutator", server.controller.instance);
        return Reflect.method(type("ControllerApis"), "authorizerPlugin", 0) == null ? standard
            : call(type("internals.Plugin"), "wrapInstance", standard, create("metrics.Metrics", Clock.time), "authorizer.class.name");
    }

    /** Kafka changes ACLs only through an authorizer, so those requests have one even if none is configured. */
    private Object authorizing() {
        if (authorizing == null) {
            authorizing = controllerApis(Scala.some(authorizer));
        }
        return authorizing;
    }

    void handle(long token, byte[] frame) {
        ByteBuffer bytes = ByteBuffer.wrap(frame);
        Object header = call(type("requests.RequestHeader"), "parse", bytes);
        Object context = create("requests.RequestContext", header, String.valueOf(token), InetAddress.getLoopbackAddress(),
            constant("KafkaPrincipal", "ANONYMOUS"), server.listenerName, constant("auth.SecurityProtocol", "PLAINTEXT"),
            constant("ClientInformation", "EMPTY"), false);
        Object request = create("network.Request|RequestChannel$Request", 0, context, Clock.micros * 1_000,
            constant("memory.MemoryPool", "NONE"), bytes, shared.metrics, NONE, Optional.empty());
        boolean changesAcls = Reflect.<Enum<?>>call(header, "apiKey").name().endsWith("_ACLS");
        String noCaching = Reflect.method(type("RequestLocal"), "noCaching", 0) != null ? "noCaching" : "NoCaching";
        call(changesAcls ? authorizing() : plain, "handle", request, call(type("RequestLocal"), noCaching));
    }
}

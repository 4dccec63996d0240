package kraftsim;

import static kraftsim.Bridge.PIPE;
import static kraftsim.Classes.create;
import static kraftsim.Classes.type;
import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.function.Supplier;

/** Kafka's `QuorumController`, configured as `ControllerServer` does, and its activations. */
final class Controller {
    final Object instance;
    final EventLoop events;
    final Object metrics;
    final StableState stable;
    private final Object givenBootstrap;
    /** The records of the running activation; null during other events. */
    private List<Object> appended;
    /** The last offsets of a change of the metadata, and of one by a periodic task. */
    private long lastChange = -1;
    private long lastPeriodicChange = -1;
    private boolean isPeriodic;

    Controller(Server server, Object bootstrap, Random placement) {
        givenBootstrap = bootstrap;
        Object client = server.raft.client;
        Object watched = Reflect.proxy(type("raft.RaftClient"), (self, method, args) -> {
            if (server.mirror.hasHalted) {
                // Kafka halts in its fault handler. Here the stack unwinds instead, and the controller would resign on the way.
                throw new Faults.Halt();
            } else if (method.getName().equals("register")) {
                args[0] = Listeners.watched(Listeners.Listener.CONTROLLER, args[0]);
            } else if (method.getName().equals("prepareAppend")) {
                return append((List<?>) args[1], () -> Reflect.invoke(method, client, args));
            }
            return Reflect.invoke(method, client, args);
        });
        Object voters = Classes.find("RaftClientVotersSupplier") == null ? new ArrayList<>(server.raft.staticVoters.keySet())
            : create("RaftClientVotersSupplier", client);
        metrics = create("QuorumControllerMetrics", Optional.empty(), Clock.time, server.setting("broker.session.timeout.ms"), false);
        instance = configured(server).set("setTime", Clock.time).set("setRaftClient", watched).set("setBootstrapMetadata", bootstrap)
            .set("setQuorumFeatures", create("QuorumFeatures", server.id, server.supportedFeatures(), voters))
            .set("setReplicaPlacer", create("StripedReplicaPlacer", placement))
            .set("setMetrics", metrics)
            .set("setDelegationTokenCache", server.tokenCache)
            .set("setFatalFaultHandler", Faults.handler(server.mirror, Faults.Severity.FATAL))
            .set("setNonFatalFaultHandler", Faults.handler(server.mirror, Faults.Severity.LOGGED))
            .build();
        events = new EventLoop(get(instance, "queue"));
        stable = new StableState(instance);
    }

    /** A builder with everything that comes from `server.properties`. */
    private static Builder configured(Server server) {
        long idleNs = server.nanos("metadata.max.idle.interval.ms");
        OptionalLong imbalanceNs = (Boolean) server.setting("auto.leader.rebalance.enable")
            ? OptionalLong.of(1_000 * server.nanos("leader.imbalance.check.interval.seconds")) : OptionalLong.empty();
        Object password = server.setting("delegation.token.secret.key");
        String secret = password == null ? "" : call(password, "value");
        return new Builder("QuorumController", server.id, server.clusterId)
            .set("setConfigSchema", call(type("KafkaRaftServer"), "configSchema"))
            .set("setConfigurationValidator", create("ControllerConfigurationValidator", server.staticConfig))
            .set("setStaticConfig", call(server.config, "originals"))
            .set("setDefaultReplicationFactor", ((Integer) server.setting("default.replication.factor")).shortValue())
            .set("setDefaultNumPartitions", server.setting("num.partitions"))
            .set("setSessionTimeoutNs", server.nanos("broker.session.timeout.ms"))
            .set("setLeaderImbalanceCheckIntervalNs", imbalanceNs)
            .set("setUncleanLeaderElectionCheckIntervalMs", server.setting("unclean.leader.election.interval.ms"))
            .set("setMaxIdleIntervalNs", idleNs > 0 ? OptionalLong.of(idleNs) : OptionalLong.empty())
            .set("setCreateTopicPolicy", policy(server, "create.topic.policy.class.name", "CreateTopicPolicy"))
            .set("setAlterConfigPolicy", policy(server, "alter.config.policy.class.name", "AlterConfigPolicy"))
            .set("setDelegationTokenSecretKey", secret.isEmpty() ? null : secret)
            .set("setDelegationTokenMaxLifeMs", server.setting("delegation.token.max.lifetime.ms"))
            .set("setDelegationTokenExpiryTimeMs", server.setting("delegation.token.expiry.time.ms"))
            .set("setDelegationTokenExpiryCheckIntervalMs", server.setting("delegation.token.expiry.check.interval.ms"))
            .setIfPresent("setControllerPerformanceSamplePeriodMs", () -> server.setting("controller.performance.sample.period.ms"))
            .setIfPresent("setControllerPerformanceAlwaysLogThresholdMs",
                () -> server.setting("controller.performance.always.log.threshold.ms"))
            .setIfPresent("setInterBrokerListenerName", () -> call(call(server.config, "interBrokerListenerName"), "value"))
            .setIfPresent("setZkMigrationEnabled", () -> server.setting("zookeeper.metadata.migration.enable"))
            .setIfPresent("setEligibleLeaderReplicasEnabled", () -> server.setting("eligible.leader.replicas.enable"))
            .omit("setFenceStaleBrokerIntervalNs", "setMaxRecordsPerBatch");
    }

    private static Optional<?> policy(Server server, String key, String type) {
        return Optional.ofNullable(call(server.config, "getConfiguredInstance", key, type(type)));
    }

    private Object append(List<?> records, Supplier<Object> append) {
        if (appended != null) {
            appended.addAll(records);
        }
        long last = (Long) append.get();
        if (!type("metadata.NoOpRecord").isInstance(call(records.get(0), "message"))) {
            lastChange = last;
            lastPeriodicChange = isPeriodic ? last : lastPeriodicChange;
        }
        return last;
    }

    void runNext(Mirror mirror) {
        Object event = events.peek();
        isPeriodic = events.isNextDeferred();
        if (!type("QuorumController$ControllerWriteEvent").isInstance(event)
                || !type("QuorumController$CompleteActivationEvent").isInstance(get(event, "op"))) {
            events.runNext();
            return;
        }
        int epoch = call(instance, "curClaimEpoch");
        long openTransaction = call(get(instance, "offsetControl"), "transactionStartOffset");
        List<Object> records = new ArrayList<>();
        appended = records;
        lastChange = nextWriteOffset() - 1;
        lastPeriodicChange = -1;
        try {
            events.runNext();
        } finally {
            appended = null;
        }
        // An activation that raft has refused is reported too, as in the model.
        if (epoch >= 0 && !mirror.hasHalted) {
            Object bootstrap = get(instance, "bootstrapMetadata");
            PIPE.item(Pipe.Item.ACTIVATION).number(epoch).flag(bootstrap != givenBootstrap)
                .number(Reflect.<List<?>>call(bootstrap, "records").size()).number(openTransaction);
            Records.write(records);
        }
    }

    /** Writes the controller's part of a STATE item. */
    void writeState() {
        PIPE.number(Reflect.<Integer>call(instance, "curClaimEpoch")).number(nextWriteOffset());
        PIPE.number(lastChange).number(lastPeriodicChange);
    }

    private long nextWriteOffset() {
        return call(get(instance, "offsetControl"), "nextWriteOffset");
    }
}

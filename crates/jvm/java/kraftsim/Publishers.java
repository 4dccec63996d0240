package kraftsim;

import static kraftsim.Classes.create;
import static kraftsim.Classes.type;
import static kraftsim.Reflect.call;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The publishers that follow the registration manager in `ControllerServer.startup` (4.4), in the same order. */
final class Publishers {
    private static final String ROLE = "controller";
    /** Quota managers have threads, so all processes of a JVM publish into the same ones. No request consults them. */
    private static Object quotas;
    private static Object connectionQuotas;

    private Publishers() {
    }

    static List<Object> of(Server server, Object authorizer) {
        Object config = server.config;
        if (quotas == null) {
            quotas = Apis.quotaManagers(config);
            connectionQuotas = create("ConnectionQuotas", config, Clock.time, create("metrics.Metrics"));
        }
        Object faults = Faults.handler(server.mirror, Faults.Severity.LOGGED);
        Object broker = Classes.constant("ConfigType", "BROKER");
        Object handler = create("BrokerConfigHandler", config, quotas);
        List<Object> all = new ArrayList<>();
        all.add(create("DynamicConfigPublisher", server.id, config, faults, Scala.map(broker, handler), Map.of(broker, handler), ROLE));
        all.add(create("DynamicClientQuotaPublisher", server.id, config, faults, ROLE,
            create("ClientQuotaMetadataManager", quotas, connectionQuotas)));
        if (Classes.find("DynamicTopicClusterQuotaPublisher") != null) {
            boolean hasListener = Reflect.method(quotas.getClass(), "quotaConfigChangeListener", 0) != null;
            all.add(create("DynamicTopicClusterQuotaPublisher", server.clusterId, server.id, config, faults, ROLE, quotas,
                Optional.empty(), hasListener ? call(quotas, "quotaConfigChangeListener") : null));
        }
        all.add(create("ScramPublisher", server.id, config, faults, ROLE,
            create("CredentialProvider", scramMechanisms(), server.tokenCache)));
        all.add(create("DelegationTokenPublisher", server.id, config, faults, ROLE,
            create("DelegationTokenManager", config, create("DelegationTokenManagerConfigs", config), server.tokenCache, Clock.time)));
        all.add(create("ControllerMetadataMetricsPublisher", server.metadataMetrics, faults));
        all.add(create("AclPublisher", server.id, faults, ROLE, Optional.of(authorizer), Scala.some(authorizer)));
        return all;
    }

    static Object scramMechanisms() {
        return call(type("internals.ScramMechanism"), "mechanismNames");
    }
}

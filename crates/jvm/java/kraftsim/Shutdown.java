package kraftsim;

import static kraftsim.Classes.type;
import static kraftsim.Reflect.call;
import static kraftsim.Reflect.set;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;

/** Runs Kafka's `ControllerServer.shutdown` on the parts that the bridge has created. It skips the others, as after a failed start. */
final class Shutdown {
    private Shutdown() {
    }

    static void run(Server server, Metadata metadata) {
        Object shared = assembled("SharedServer", List.of(server.config, metadata.loader, metadata.generator, server.metadataMetrics));
        set(shared, "started", true);
        set(shared, "usedByController", true);
        ReentrantLock lock = new ReentrantLock();
        Object started = Classes.find("Server$STARTED$") == null ? Classes.constant("ProcessStatus", "STARTED")
            : Classes.constant("Server$STARTED$", "MODULE$");
        List<Object> parts = new ArrayList<>(metadata.publishers);
        parts.addAll(List.of(shared, server.config, server.controller.instance, server.controller.metrics, lock, lock.newCondition(),
            started, new CompletableFuture<>()));
        Object controllerServer = assembled("ControllerServer", parts);
        set(controllerServer, "metadataPublishers", new ArrayList<>(metadata.publishers));
        try {
            call(controllerServer, "shutdown");
        } catch (NullPointerException thrown) {
            String place = thrown.getStackTrace()[0].getClassName();
            if (!place.equals(controllerServer.getClass().getName()) && !place.equals(shared.getClass().getName())) {
                throw thrown;
            }
            Notes.add("the shutdown is tested only up to " + thrown.getStackTrace()[0] + ", which needs a part that kraftsim lacks");
        }
    }

    /** An instance whose fields hold the parts of their types. The constructor would register metrics and start reporters. */
    private static Object assembled(String type, List<Object> given) {
        List<Object> parts = new ArrayList<>(given);
        parts.addAll(List.of(Scala.NONE, Optional.empty()));
        Object instance = Reflect.unsafe("allocateInstance", type(type));
        for (Field field : type(type).getDeclaredFields()) {
            for (Object part : parts) {
                if (!Modifier.isStatic(field.getModifiers()) && field.getType().isInstance(part)) {
                    set(instance, field.getName(), part);
                }
            }
        }
        return instance;
    }
}

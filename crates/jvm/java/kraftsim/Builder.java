package kraftsim;

import static kraftsim.Reflect.call;

import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** One of Kafka's builders. A setter that the bridge does not know gives a note, because a server may call it. */
final class Builder {
    private static final Set<String> EXAMINED = new HashSet<>();
    private static Object configChecker;

    private final Object builder;
    /** The default metrics differ from a server's only in that they are not registered with JMX. */
    private final Set<String> known = new HashSet<>(List.of("setThreadNamePrefix", "setLogContext", "setMetrics"));

    Builder(String type, Object... values) {
        builder = Classes.create(type + "$Builder", values);
    }

    Builder set(String setter, Object value) {
        known.add(setter);
        call(builder, setter, value);
        return this;
    }

    /** Calls a setter that only some releases have. */
    Builder setIfPresent(String setter, Supplier<Object> value) {
        return Reflect.method(builder.getClass(), setter, 1) == null ? this : set(setter, value.get());
    }

    /** Names setters that a server does not call either. */
    Builder omit(String... setters) {
        known.addAll(List.of(setters));
        return this;
    }

    Object build() {
        setIfPresent("setSupportedConfigChecker", Builder::configChecker);
        Class<?> type = builder.getClass();
        if (EXAMINED.add(type.getName())) {
            for (Method method : type.getMethods()) {
                if (method.getReturnType() == type && !known.contains(method.getName())) {
                    Notes.add("kraftsim does not call " + type.getName() + "." + method.getName() + ", so only its default is tested");
                }
            }
        }
        return call(builder, "build");
    }

    private static Object configChecker() {
        configChecker = configChecker == null ? Classes.create("DefaultSupportedConfigChecker") : configChecker;
        return configChecker;
    }
}

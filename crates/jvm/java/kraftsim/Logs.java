package kraftsim;

import static kraftsim.Reflect.call;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ConcurrentHashMap;

/** Kafka's loggers. They format messages only for commands that ask for the log, but always check the exceptions that Kafka logs. */
final class Logs {
    private enum Level { TRACE, DEBUG, INFO, WARN, ERROR }

    private record Entry(long micros, boolean isFault, String text) {
    }

    /** The tag in `reply.rs`. Entries are sent after the items, because Kafka can log while an item is being written. */
    private static final int TAG = -1;
    /** For one command. An endless loop may log in every round. */
    private static final int MAX_ENTRIES = 10_000;
    /** In this state of its `LoggerFactory`, SLF4J hands out loggers that delegate. */
    private static final int ONGOING_INITIALIZATION = 1;
    private static final Level THRESHOLD = Level.valueOf(System.getProperty("kraftsim.log.level", "INFO").toUpperCase(Locale.ROOT));
    private static final Thread MAIN = Thread.currentThread();
    private static final List<Entry> ENTRIES = new ArrayList<>();

    /** Whether the running command has asked for the log. */
    static boolean isOn;

    /** `bound` is the logger of the build's own logging framework, or null. */
    private record Logger(String name, Object bound) implements InvocationHandler {
        @Override
        public Object invoke(Object self, Method method, Object[] args) throws ReflectiveOperationException {
            Level level = switch (method.getName()) {
                case "trace", "isTraceEnabled" -> Level.TRACE;
                case "debug", "isDebugEnabled" -> Level.DEBUG;
                case "info", "isInfoEnabled" -> Level.INFO;
                case "warn", "isWarnEnabled" -> Level.WARN;
                case "error", "isErrorEnabled" -> Level.ERROR;
                default -> null;
            };
            if (level == null) {
                return method.invoke(bound != null ? bound : Reflect.get(slf4j("helpers.NOPLogger"), "NOP_LOGGER"), args);
            }
            boolean isWanted = isOn && level.compareTo(THRESHOLD) >= 0 && Thread.currentThread() == MAIN;
            Object result = bound == null ? null : method.invoke(bound, args);
            if (method.getReturnType() == boolean.class) {
                return isWanted || level == Level.ERROR || Boolean.TRUE.equals(result);
            }
            Object[] values = method.isVarArgs() && args[args.length - 1] instanceof Object[] array ? array : args;
            Throwable thrown = values.length > 0 && values[values.length - 1] instanceof Throwable last ? last : null;
            if (Mirror.current == null || Mirror.current.hasHalted) {
                return null;
            }
            if (thrown != null && level.compareTo(Level.WARN) >= 0) {
                Faults.checkCaught(thrown);
            }
            if (isWanted) {
                int pattern = method.getParameterTypes()[0] == String.class ? 0 : 1;
                values = values == args ? Arrays.copyOfRange(args, pattern + 1, args.length) : values;
                String message = call(call(slf4j("helpers.MessageFormatter"), "arrayFormat", args[pattern], values), "getMessage");
                add(false, level + " " + message + " (" + name + ")", thrown);
            }
            return null;
        }
    }

    private Logs() {
    }

    private static Class<?> slf4j(String name) {
        Class<?> type = Reflect.maybeClass("org.slf4j." + name);
        if (type == null) {
            throw new Undrivable("the class path has no org.slf4j." + name + "; add the libraries that Kafka depends on");
        }
        return type;
    }

    /** Takes over SLF4J. A binding of our own would have to be compiled against each build's version of it. */
    @SuppressWarnings("serial")
    static void install() {
        Class<?> factory = slf4j("LoggerFactory");
        Object binding = call(factory, "getILoggerFactory");
        boolean isBound = !slf4j("helpers.NOPLoggerFactory").isInstance(binding);
        Reflect.overwrite(factory, "INITIALIZATION_STATE", "putInt", ONGOING_INITIALIZATION);
        Reflect.set(call(factory, "getILoggerFactory"), "loggers", new ConcurrentHashMap<String, Object>() {
            @Override
            public Object put(String name, Object substitute) {
                Logger logger = new Logger(name, isBound ? call(binding, "getLogger", name) : null);
                call(substitute, "setDelegate", Reflect.proxy(slf4j("Logger"), logger));
                return super.put(name, substitute);
            }
        });
    }

    /** Logs what a server's fault handler, or its handler of uncaught exceptions, would log. */
    static void fault(String level, String context, Throwable thrown) {
        if (isOn) {
            add(true, level + " " + (context == null || context.isEmpty() ? "uncaught exception" : context), thrown);
        }
    }

    private static void add(boolean isFault, String message, Throwable thrown) {
        StringWriter writer = new StringWriter().append(message).append('\n');
        if (thrown != null) {
            thrown.printStackTrace(new PrintWriter(writer));
        }
        // The frames of reflection depend on how often this JVM has made the call before.
        String text = writer.toString()
            .replaceAll("\t+at (java.base/)?(jdk.internal.reflect|jdk.proxy|java.lang.reflect).*\\R", "").strip();
        Mirror mirror = Mirror.current;
        synchronized (ENTRIES) {
            if (isFault || ENTRIES.size() < MAX_ENTRIES) {
                ENTRIES.add(new Entry(Clock.micros, isFault, mirror == null ? text : mirror.simulated(text)));
            } else if (ENTRIES.size() == MAX_ENTRIES) {
                ENTRIES.add(new Entry(Clock.micros, false, "WARN further messages of this step are omitted (kraftsim)"));
            }
        }
    }

    /** Writes the entries since the last call. */
    static Pipe drainTo(Pipe pipe) {
        if (isOn) {
            synchronized (ENTRIES) {
                ENTRIES.forEach(entry -> pipe.number(TAG).number(entry.micros).flag(entry.isFault).string(entry.text));
                ENTRIES.clear();
            }
        }
        return pipe;
    }
}

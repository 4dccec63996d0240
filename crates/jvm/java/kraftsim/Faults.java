package kraftsim;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Kafka's fault handlers, and the distinction between its exceptions and those of the bridge. */
final class Faults {
    /** Each ordinal is a tag in `reply.rs`. */
    enum Severity { LOGGED, FATAL, ENDLESS_READ }

    /** Unwinds the stack of a thread whose process has halted or was killed. */
    static final class Halt extends Error {
        private static final long serialVersionUID = 1;

        Halt() {
            super(null, null, false, false);
        }
    }

    /** Causes can form a cycle. */
    private static final int MAX_CAUSES = 100;
    /** Java has no error numbers, so these are the C library's texts for EMFILE, ENFILE and ENOMEM. */
    private static final List<String> HOST_LIMITS =
        List.of("Too many open files", "No file descriptors available", "Cannot allocate memory");
    /** What static initializers have thrown, by the message with which the JVM refuses their classes from then on. */
    private static final Map<String, Throwable> FAILED_INITIALIZERS = new HashMap<>();

    private Faults() {
    }

    static Object handler(Mirror mirror, Severity severity) {
        return Reflect.proxy(Classes.type("FaultHandler"), (self, method, args) -> {
            Throwable cause = args.length > 1 ? (Throwable) args[1] : null;
            report(mirror, severity, (String) args[0], cause == null ? new IllegalStateException((String) args[0]) : cause, cause != null);
            if (severity == Severity.FATAL) {
                throw new Halt();
            }
            return new RuntimeException((String) args[0], cause);
        });
    }

    /** Reports an exception that would end a thread of a server, and with it the process. */
    static void uncaught(Mirror mirror, Throwable thrown) {
        report(mirror, Severity.FATAL, "", thrown, true);
    }

    static void refused(Mirror mirror, String reason) {
        report(mirror, Severity.FATAL, "", new IllegalStateException(reason), false);
    }

    static void endlessRead(Mirror mirror, String file) {
        report(mirror, Severity.ENDLESS_READ, "",
            new IllegalStateException("it reads the same bytes of " + file + " again and again"), false);
        throw new Halt();
    }

    private static void report(Mirror mirror, Severity severity, String context, Throwable thrown, boolean wasThrown) {
        Throwable root = rootOf(thrown);
        HostDisk.check(root);
        if (mirror.hasHalted || root instanceof Halt) {
            return;
        }
        if (wasThrown && isOfBridge(root)) {
            ofBridge(root);
        }
        Logs.fault(severity == Severity.LOGGED ? "ERROR" : "FATAL", context, thrown);
        String place = Arrays.stream(root.getStackTrace()).filter(Faults::isOfKafka).findFirst()
            .map(frame -> frame.getClassName().replaceAll(".*\\.", "") + "." + frame.getMethodName()).orElse("");
        String message = Objects.requireNonNullElse(root.getMessage(), context);
        Bridge.PIPE.item(Pipe.Item.FAULT).number(severity.ordinal()).string(wasThrown ? root.getClass().getSimpleName() : "")
            .string(place).string(mirror.simulated(message));
        if (severity == Severity.LOGGED) {
            Bridge.PIPE.string(mirror.simulated(stackTrace(context, thrown)));
        }
        mirror.hasHalted = severity != Severity.LOGGED;
    }

    /** Omits the frames of the bridge and of reflection, which depend on what this JVM has run before. */
    private static String stackTrace(String context, Throwable thrown) {
        StringWriter writer = new StringWriter().append(context).append('\n');
        thrown.printStackTrace(new PrintWriter(writer));
        return writer.toString()
            .replaceAll("\t+(at (java.base/)?(kraftsim\\.|jdk.internal.reflect|jdk.proxy|java.lang.reflect).*|\\.{3} \\d+ more)\\R", "").strip();
    }

    /** The innermost cause. For a class whose initializer has failed in an earlier process, it is what a new JVM would throw. */
    private static Throwable rootOf(Throwable thrown) {
        Throwable root = thrown;
        for (int depth = 0; depth < MAX_CAUSES; depth++) {
            if (root instanceof NoClassDefFoundError && FAILED_INITIALIZERS.containsKey(root.getMessage())) {
                return FAILED_INITIALIZERS.get(root.getMessage());
            } else if (root.getCause() == null) {
                break;
            }
            root = root.getCause();
        }
        for (StackTraceElement frame : root.getStackTrace()) {
            if (frame.getMethodName().equals("<clinit>")) {
                FAILED_INITIALIZERS.put("Could not initialize class " + frame.getClassName(), root);
            }
        }
        return root;
    }

    /** Checks an exception that Kafka catches. The bridge also throws on purpose, so only the signs of a defect count. */
    static void checkCaught(Throwable thrown) {
        Throwable root = rootOf(thrown);
        HostDisk.check(root);
        boolean isDefect = root instanceof NullPointerException || root instanceof ClassCastException
            || root instanceof IndexOutOfBoundsException || root instanceof java.util.NoSuchElementException;
        // Kafka also logs that an optional library is missing.
        boolean lacksOwnClass = thrown instanceof LinkageError && root instanceof ClassNotFoundException
            && root.toString().contains("kafka.");
        if (lacksOwnClass || isOfHost(root) || isDefect && isOfBridge(root)) {
            ofBridge(root);
        }
    }

    /** Whether the classes do not fit together, or the machine lacks a resource that is never simulated. */
    private static boolean isOfHost(Throwable thrown) {
        return thrown instanceof LinkageError || thrown instanceof OutOfMemoryError || thrown instanceof InternalError
            || thrown instanceof java.io.IOException && HOST_LIMITS.stream().anyMatch(String.valueOf(thrown.getMessage())::contains);
    }

    static boolean isOfKafka(StackTraceElement frame) {
        return frame.getClassName().startsWith("org.apache.kafka.") || frame.getClassName().startsWith("kafka.");
    }

    /** An error of the bridge or of the JVM says nothing about Kafka, so it must not count as the exit of a node. */
    private static boolean isOfBridge(Throwable thrown) {
        if (isOfHost(thrown) || thrown instanceof ClassNotFoundException) {
            return true;
        }
        for (StackTraceElement frame : thrown.getStackTrace()) {
            String name = frame.getClassName();
            // These two only stand in for classes of the JDK, and throw what those throw.
            if (isOfKafka(frame) || name.startsWith("kraftsim.Traced") || name.startsWith("kraftsim.Xoshiro")) {
                return false;
            } else if (name.startsWith("kraftsim.")) {
                return !(thrown instanceof java.io.IOException);
            }
        }
        return false;
    }

    static void ofBridge(Throwable thrown) {
        thrown.printStackTrace();
        StackTraceElement[] stack = thrown.getStackTrace();
        Throwable root = rootOf(thrown);
        new Undrivable(thrown + (stack.length > 0 ? " at " + stack[0] : "") + (root == thrown ? "" : ", caused by " + root));
    }
}

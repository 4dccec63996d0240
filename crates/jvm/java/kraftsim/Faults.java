package kraftsim;

import java.util.Arrays;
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
        report(mirror, Severity.ENDLESS_READ, "", new IllegalStateException("it reads the same bytes of " + file + " again and again"), false);
        throw new Halt();
    }

    private static void report(Mirror mirror, Severity severity, String context, Throwable thrown, boolean wasThrown) {
        Throwable root = thrown;
        while (root.getCause() != null && root.getCause() != root) {
            root = root.getCause();
        }
        if (mirror.hasHalted || root instanceof Halt) {
            return;
        }
        if (wasThrown && isOfBridge(root)) {
            ofBridge(root);
        }
        String place = Arrays.stream(root.getStackTrace()).filter(Faults::isOfKafka).findFirst()
            .map(frame -> frame.getClassName().replaceAll(".*\\.", "") + "." + frame.getMethodName()).orElse("");
        String message = Objects.requireNonNullElse(root.getMessage(), context);
        Bridge.PIPE.item(Pipe.Item.FAULT).number(severity.ordinal()).string(wasThrown ? root.getClass().getSimpleName() : "")
            .string(place).string(mirror.simulated(message));
        mirror.hasHalted = severity != Severity.LOGGED;
    }

    static boolean isOfKafka(StackTraceElement frame) {
        return frame.getClassName().startsWith("org.apache.kafka.") || frame.getClassName().startsWith("kafka.");
    }

    /** An error of the bridge or of the JVM says nothing about Kafka, so it must not count as the exit of a node. */
    private static boolean isOfBridge(Throwable thrown) {
        if (thrown instanceof LinkageError || thrown instanceof ClassNotFoundException || thrown instanceof OutOfMemoryError) {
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
        new Undrivable(thrown + (stack.length > 0 ? " at " + stack[0] : ""));
    }
}

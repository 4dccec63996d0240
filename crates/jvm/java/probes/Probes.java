package kraftsim;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/** Records which probes have been hit. Each is written at its first hit, because kraftsim kills the JVM without notice. */
public final class Probes {
    private static final boolean[] WAS_HIT = new boolean[Integer.getInteger("kraftsim.probes.count")];

    private Probes() {
    }

    public static void hit(int probe) {
        if (!WAS_HIT[probe] && isAlive()) {
            WAS_HIT[probe] = true;
            // java.io bypasses the bridge's file system, so the simulation does not see this.
            try (OutputStream log = new FileOutputStream(System.getProperty("kraftsim.probes.log"), true)) {
                log.write((probe + ";\n").getBytes(StandardCharsets.UTF_8));
            } catch (IOException problem) {
                problem.printStackTrace();
                Runtime.getRuntime().halt(1);
            }
        }
    }

    /** A dead process still unwinds its stack, and the bridge closes its log. A server would execute none of that code. */
    private static boolean isAlive() {
        Mirror mirror = Mirror.current;
        if (mirror != null) {
            return !mirror.hasHalted;
        }
        return StackWalker.getInstance().walk(frames -> frames.noneMatch(frame -> frame.getClassName().equals(Server.class.getName())));
    }

    /** Hits the probe if a jump is taken. `comparison` counts in the order of the JVM's opcodes: eq, ne, lt, ge, gt, le. */
    public static void hitIf(int left, int right, int comparison, int probe) {
        boolean holds = switch (comparison / 2) {
            case 0 -> left == right;
            case 1 -> left < right;
            default -> left > right;
        };
        if (holds == (comparison % 2 == 0)) {
            hit(probe);
        }
    }

    public static void hitIf(Object left, Object right, int comparison, int probe) {
        hitIf(left == right ? 0 : 1, 0, comparison, probe);
    }
}

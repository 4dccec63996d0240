package kraftsim;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.stream.Collectors;

/** Reports a step that never ends, and exits. Java cannot stop a thread, so kraftsim replays the other processes in a new JVM. */
final class Watchdog {
    private static final long PERIOD_MS = 250;
    /** CPU time, so that a busy machine is not taken for a loop. */
    private static final long CPU_LIMIT_NS = Long.getLong("kraftsim.step.seconds", 5) * 1_000_000_000;
    /** Nothing wakes a thread that waits, because no other thread of Kafka runs. */
    private static final int WAITING_PERIODS = 20;

    private final Thread watched = Thread.currentThread();
    /** Odd while a command runs. */
    private volatile long progress;

    Watchdog() {
        Thread thread = new Thread(this::watch, "watchdog");
        thread.setDaemon(true);
        thread.start();
    }

    void begin() {
        progress++;
    }

    void end() {
        progress++;
    }

    @SuppressWarnings("deprecation")
    private void watch() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long seen = 0;
        long cpuSince = 0;
        int waited = 0;
        while (true) {
            try {
                Thread.sleep(PERIOD_MS);
            } catch (InterruptedException e) {
                return;
            }
            long cpu = threads.getThreadCpuTime(watched.getId());
            if (progress != seen || seen % 2 == 0) {
                seen = progress;
                cpuSince = cpu;
                waited = 0;
            }
            waited = watched.getState() == Thread.State.RUNNABLE ? 0 : waited + 1;
            if (cpu - cpuSince > CPU_LIMIT_NS || waited > WAITING_PERIODS) {
                String stack = Arrays.stream(watched.getStackTrace()).filter(Faults::isOfKafka).limit(5).map(String::valueOf)
                    .collect(Collectors.joining(" < "));
                new Pipe().item(Pipe.Item.HANG).string(stack).flush(Pipe.Item.END);
                Bridge.exit();
            }
        }
    }
}

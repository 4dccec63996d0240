package kraftsim;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * Reports a step that never ends, and exits. Java cannot stop a thread, so kraftsim replays the other processes in a new JVM.
 *
 * <p>A busy machine must not look like a loop. So only user CPU time counts, and only since the last class was loaded. A wait counts only
 * while no thread could end it.
 */
final class Watchdog {
    private static final long PERIOD_MS = 250;
    private static final long CPU_LIMIT_NS = Long.getLong("kraftsim.step.seconds", 20) * 1_000_000_000;
    private static final int WAITING_PERIODS = 20;
    /** After ten minutes, a step that is neither a loop nor a deadlock is given up without a verdict. */
    private static final int MAX_PERIODS = 2_400;

    private final Thread watched = Thread.currentThread();
    /** Odd while a command runs. */
    private final AtomicLong progress = new AtomicLong();

    Watchdog() {
        Thread thread = new Thread(watched.getThreadGroup().getParent(), this::watch, "watchdog");
        thread.setDaemon(true);
        thread.start();
    }

    void begin() {
        progress.incrementAndGet();
    }

    /** Does not return if the step has been reported, so that a command never has two replies. */
    synchronized void end() {
        progress.incrementAndGet();
    }

    private void watch() {
        try {
            while (true) {
                long step = progress.get();
                Thread.sleep(PERIOD_MS);
                if (step % 2 == 1 && step == progress.get()) {
                    follow(step);
                }
            }
        } catch (InterruptedException | RuntimeException | Error thrown) {
            // Without a watchdog, kraftsim could wait forever.
            thrown.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    @SuppressWarnings("deprecation")
    private void follow(long step) throws InterruptedException {
        ThreadMXBean times = ManagementFactory.getThreadMXBean();
        long classes = 0;
        long cpuSince = 0;
        int waited = 0;
        for (int periods = 0; step == progress.get(); periods++) {
            long cpu = times.getThreadUserTime(watched.getId());
            long loaded = ManagementFactory.getClassLoadingMXBean().getTotalLoadedClassCount();
            // The debugger's agent has this thread while a debugger is attached.
            boolean isDebugged = threads(Thread.currentThread()).stream()
                .anyMatch(thread -> thread.getName().equals("JDWP Command Reader"));
            if (loaded != classes || isDebugged) {
                classes = loaded;
                cpuSince = cpu;
                waited = 0;
                periods = isDebugged ? 0 : periods;
            }
            waited = threads(watched).stream().anyMatch(thread -> thread.getState() == Thread.State.RUNNABLE) ? 0 : waited + 1;
            boolean isEndless = cpu - cpuSince > CPU_LIMIT_NS || waited > WAITING_PERIODS;
            if (isEndless || periods > MAX_PERIODS) {
                report(step, isEndless);
            }
            Thread.sleep(PERIOD_MS);
        }
    }

    /** The threads in the group of `member`, and in the groups below it. */
    private static List<Thread> threads(Thread member) {
        Thread[] all = new Thread[2 * member.getThreadGroup().activeCount()];
        return Arrays.asList(all).subList(0, member.getThreadGroup().enumerate(all));
    }

    private synchronized void report(long step, boolean isEndless) {
        if (step != progress.get()) {
            return;
        }
        StackTraceElement[] stack = watched.getStackTrace();
        boolean isOfKafka = isEndless && Arrays.stream(stack).anyMatch(Faults::isOfKafka);
        String top = Arrays.stream(stack).filter(frame -> !isOfKafka || Faults.isOfKafka(frame)).limit(5).map(String::valueOf)
            .collect(Collectors.joining(" < "));
        String problem = Undrivable.take();
        Pipe pipe = new Pipe();
        if (isOfKafka && problem == null) {
            Throwable place = new Throwable("the stack when the step was ended");
            place.setStackTrace(stack);
            Logs.fault("FATAL", "endless loop", place);
            Logs.drainTo(pipe).item(Pipe.Item.HANG).string(top);
        } else {
            pipe.item(Pipe.Item.FAILURE).string(problem != null ? problem : "the bridge or the machine does not finish a step, at " + top);
        }
        pipe.flush(Pipe.Item.END);
        Bridge.exit();
    }
}

import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.loading.ClassLoadingStrategy;
import net.bytebuddy.matcher.ElementMatchers;
import net.bytebuddy.pool.TypePool;
import org.apache.kafka.common.utils.Time;

/** Measures Kafka's RaftEventSimulationTest of 4.4.0. A round runs each situation once. The argument limits the CPU seconds. */
public class SimulationSpeed {
    static final String TEST = "org.apache.kafka.raft.RaftEventSimulationTest";

    /** The sizes that the test draws. minVoters is 0 if the situation always has five voters. */
    record Situation(String name, int minVoters, int maxObservers) {}

    static final List<Situation> SITUATIONS = List.of(
        new Situation("canElectInitialLeader", 1, 5),
        new Situation("canElectNewLeaderAfterOldLeaderFailure", 3, 5),
        new Situation("canRecoverAfterAllNodesKilled", 1, 5),
        new Situation("canElectNewLeaderAfterOldLeaderPartitionedAway", 3, 5),
        new Situation("canMakeProgressIfMajorityIsReachable", 0, 3),
        new Situation("leadershipAssignedOnlyOnceWithNetworkPartitionIfThereExistsMajority", 0, 3),
        new Situation("leadershipWillNotChangeDuringNetworkPartitionIfMajorityStillReachable", 0, 3),
        new Situation("canMakeProgressAfterBackToBackLeaderFailures", 3, 5),
        new Situation("canRecoverFromSingleNodeCommittedDataLoss", 3, 2));

    static Object cluster, scheduler;
    static long startMs;

    /** Runs at the end of two constructors of the test. The code that runs for each event is not changed. */
    @Advice.OnMethodExit(inline = false)
    public static void created(@Advice.This Object object) throws Exception {
        if (object.getClass().getName().endsWith("$Cluster")) {
            cluster = object;
            startMs = simulatedMs();
        } else {
            scheduler = object;
        }
    }

    static void watch(String name) {
        new ByteBuddy()
            .redefine(TypePool.Default.ofSystemLoader().describe(name).resolve(), ClassFileLocator.ForClassLoader.ofSystemLoader())
            .visit(Advice.to(SimulationSpeed.class).on(ElementMatchers.isConstructor()))
            .make().load(ClassLoader.getSystemClassLoader(), ClassLoadingStrategy.Default.INJECTION);
    }

    static Object field(Object object, String name) throws Exception {
        Field field = object.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(object);
    }

    static long simulatedMs() throws Exception {
        return ((Time) field(cluster, "time")).milliseconds();
    }

    /** Of all threads, so the compiler and the garbage collector count too. */
    static double cpuSeconds() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis() / 1000.0;
    }

    static double threadCpuSeconds() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() / 1e9;
    }

    /** A test method takes 100 seeds from the clock. Its lambda runs one given seed. */
    static void run(Object test, Situation situation, Random random) throws Exception {
        Method body = Arrays.stream(test.getClass().getDeclaredMethods())
            .filter(method -> method.getName().equals("lambda$" + situation.name() + "$0")).findFirst().orElseThrow();
        List<Object> arguments = new ArrayList<>(List.of(random.nextLong()));
        if (situation.minVoters() > 0) arguments.add(random.nextInt(situation.minVoters(), 6));
        arguments.add(random.nextInt(situation.maxObservers() + 1));
        if (body.getParameterCount() > arguments.size()) arguments.add(random.nextBoolean());
        body.setAccessible(true);
        body.invoke(test, arguments.toArray());
    }

    public static void main(String[] args) throws Exception {
        watch(TEST + "$Cluster");
        watch(TEST + "$EventScheduler");
        Object test = Class.forName(TEST).getConstructor().newInstance();
        Random random = new Random(1);
        System.out.println("rounds\truns\tevents\trequests\tsimulated s\tCPU s\tof these in the test thread\tsimulated s per CPU s");
        int limitSeconds = Integer.parseInt(args[0]);
        for (int done = 0; cpuSeconds() < limitSeconds; ) {
            int end = done == 0 ? 1 : done + 4;
            long runs = 0, events = 0, requests = 0, ms = 0;
            double before = cpuSeconds(), threadBefore = threadCpuSeconds();
            for (int round = done; round < end; round++) {
                for (Situation situation : SITUATIONS) {
                    run(test, situation, random);
                    runs++;
                    events += ((Number) field(scheduler, "eventIdGenerator")).longValue() - ((Collection<?>) field(scheduler, "queue")).size();
                    requests += ((Number) field(cluster, "correlationIdCounter")).longValue();
                    ms += simulatedMs() - startMs;
                }
            }
            double cpu = cpuSeconds() - before;
            System.out.printf("%d-%d\t%d\t%d\t%d\t%.1f\t%.2f\t%.2f\t%.1f%n", done + 1, end, runs, events, requests, ms / 1000.0,
                cpu, threadCpuSeconds() - threadBefore, ms / 1000.0 / cpu);
            done = end;
        }
    }
}

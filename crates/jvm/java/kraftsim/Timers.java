package kraftsim;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;

/** Replaces the threads of raft's expiration service and of the log's scheduler. Their tasks run before an event of raft. */
final class Timers {
    private record Task(long at, long number, Runnable work, CompletableFuture<?> done) {
    }

    private final PriorityQueue<Task> tasks = new PriorityQueue<>(Comparator.comparingLong(Task::at).thenComparingLong(Task::number));
    private long added;

    Object expirationService() {
        return Reflect.proxy(Classes.type("ExpirationService"), (self, method, args) -> {
            if (!method.getName().equals("failAfter")) {
                return Reflect.unexpected(self, method, args);
            }
            CompletableFuture<?> future = new CompletableFuture<>();
            Runnable expire = () -> future.completeExceptionally((Throwable) Classes.create("errors.TimeoutException", "expired"));
            tasks.add(new Task(Clock.after((Long) args[0]), added++, expire, future));
            return future;
        });
    }

    Object scheduler() {
        return Reflect.proxy(Classes.type("util.Scheduler"), (self, method, args) -> {
            if (!method.getName().equals("schedule")) {
                return Reflect.unexpected(self, method, args);
            }
            CompletableFuture<?> done = new CompletableFuture<>();
            schedule((Runnable) args[1], (Long) args[2], (Long) args[3], done);
            return Reflect.proxy(ScheduledFuture.class, (future, call, values) -> Reflect.invoke(call, done, values));
        });
    }

    private void schedule(Runnable work, long delayMs, long periodMs, CompletableFuture<?> done) {
        Runnable task = () -> {
            try {
                work.run();
            } catch (RuntimeException logged) {
                // Kafka's scheduler only logs the exception of a task.
            }
            if (periodMs > 0) {
                schedule(work, periodMs, periodMs, done);
            }
        };
        if (delayMs <= 0) {
            task.run();
        } else {
            tasks.add(new Task(Clock.after(delayMs), added++, task, done));
        }
    }

    long nextAt() {
        while (!tasks.isEmpty() && tasks.peek().done.isDone()) {
            tasks.poll();
        }
        return tasks.isEmpty() ? Clock.NEVER : tasks.peek().at;
    }

    void runAllDue() {
        while (nextAt() <= Clock.micros) {
            tasks.poll().work.run();
        }
    }
}

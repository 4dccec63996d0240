package kraftsim;

import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;
import static kraftsim.Reflect.set;

import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;

/** A `KafkaEventQueue` without its thread. The queue keeps Kafka's order, and kraftsim decides when its next event runs. */
final class EventLoop {
    private final Object queue;
    private final Object cleanup;
    private final Object handler;
    private final Object head;
    private final Object log;
    private final TreeMap<Long, Object> deadlines;
    /** Whether an unscheduled queue is running its events, or has ended. */
    private boolean isBusy;

    /** Lets the thread of a new queue exit without its cleanup event, and then opens the queue again. */
    EventLoop(Object queue) {
        this.queue = queue;
        cleanup = get(queue, "cleanupEvent");
        handler = get(queue, "eventHandler");
        head = get(handler, "head");
        log = get(queue, "log");
        deadlines = get(handler, "deadlineMap");
        if (Reflect.<Integer>call(queue, "size") > 0) {
            throw new Undrivable("a constructor enqueues an event, which races with the thread of its KafkaEventQueue");
        }
        set(queue, "cleanupEvent", Reflect.proxy(Classes.type("EventQueue$Event"), (self, method, args) -> null));
        call(queue, "close");
        set(queue, "shuttingDown", false);
    }

    long nextAt() {
        if (get(head, "next") != head) {
            return 0;
        }
        return deadlines.isEmpty() ? Clock.NEVER : deadlines.firstKey() / 1_000 + (deadlines.firstKey() % 1_000 > 0 ? 1 : 0);
    }

    private boolean hasExpired() {
        return !deadlines.isEmpty() && deadlines.firstKey() <= Clock.micros * 1_000;
    }

    private Object nextContext() {
        return hasExpired() ? deadlines.firstEntry().getValue() : get(head, "next");
    }

    /** The event that {@link #runNext} would run, or null. */
    Object peek() {
        return get(nextContext(), "event");
    }

    /** Whether that event was scheduled for a later time. */
    boolean isNextDeferred() {
        return hasExpired() && Reflect.<Enum<?>>get(nextContext(), "insertionType").name().equals("DEFERRED");
    }

    /** Runs the next event, if one is due. An event that has waited beyond its deadline gets a timeout instead. */
    void runNext() {
        Object context = nextContext();
        if (context == head) {
            return;
        }
        boolean isLate = hasExpired() && !isNextDeferred();
        call(handler, "remove", context);
        try {
            call(context, "run", log, isLate ? Classes.create("errors.TimeoutException") : null);
        } finally {
            set(handler, "size", Reflect.<Integer>get(handler, "size") - 1);
        }
    }

    /** From now on, each event runs as soon as it is enqueued, because Kafka's shutdown waits for its events. */
    void runUnscheduled() {
        @SuppressWarnings("serial")
        ReentrantLock lock = new ReentrantLock() {
            @Override
            public void unlock() {
                super.unlock();
                drain();
            }
        };
        set(queue, "lock", lock);
        set(handler, "cond", lock.newCondition());
        set(queue, "cleanupEvent", cleanup);
        drain();
    }

    private void drain() {
        if (isBusy) {
            return;
        }
        isBusy = true;
        runAllDue();
        if (Reflect.<Boolean>get(queue, "shuttingDown")) {
            // Kafka's own loop no longer waits: it rejects the deferred events, and runs the cleanup event.
            ((Runnable) handler).run();
        } else {
            isBusy = false;
        }
    }

    void runAllDue() {
        while (nextAt() <= Clock.micros) {
            runNext();
        }
    }
}

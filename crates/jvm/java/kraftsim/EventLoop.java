package kraftsim;

import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;
import static kraftsim.Reflect.set;

import java.util.TreeMap;

/** A `KafkaEventQueue` without its thread. The queue keeps Kafka's order, and kraftsim decides when its next event runs. */
final class EventLoop {
    private final Object handler;
    private final Object head;
    private final Object log;
    private final TreeMap<Long, Object> deadlines;

    /** Lets the thread of a new queue exit without its cleanup event, and then opens the queue again. */
    EventLoop(Object queue) {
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

    void runAllDue() {
        while (nextAt() <= Clock.micros) {
            runNext();
        }
    }
}

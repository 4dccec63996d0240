package kraftsim;

import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;

import java.lang.invoke.MethodHandle;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Runs `KafkaRaftClient.poll` from one wait for a message to the next, without a thread.
 *
 * <p>The message queue unwinds `poll` where it would block. To resume, `poll` is called again at the time at which it began to wait.
 * Its first half then finds nothing new to do, as after a spurious wakeup, and the clock advances inside the queue.
 */
final class RaftThread {
    private static final class Suspended extends Error {
        private static final long serialVersionUID = 1;

        Suspended() {
            super(null, null, false, false);
        }
    }

    /** `token` is that of the request which the message carries, or -1. */
    private record Entry(Object message, CompletableFuture<Object> response, long token) {
    }

    private static final Suspended SUSPENDED = new Suspended();
    /** In some states Kafka polls without waiting until a timer ends. Such polls are spread out, up to this interval. */
    private static final long MAX_SPIN_MS = 16;

    /** The token of the request that is being passed to raft. */
    long token = -1;
    private final ArrayDeque<Entry> inbox = new ArrayDeque<>();
    private Object client;
    private MethodHandle poll;
    private long dueAt;
    private boolean isWaiting;
    private boolean isWoken;
    private long waitMicros;
    private long waitMillis;
    /** Advances the clock to the present; null unless `poll` is being resumed. */
    private Runnable resumption;
    private Object stateBefore;
    /** The token of the request that the resumed `poll` has handled, or -1. */
    private long taken = -1;
    /** The number of consecutive polls that neither waited nor took a message. */
    long spins;

    void drive(Object client) {
        this.client = client;
        poll = Reflect.bound(client, "poll");
    }

    Object queue() {
        return Reflect.proxy(Classes.type("RaftMessageQueue"), (self, method, args) -> switch (method.getName()) {
            case "poll" -> poll((Long) args[0], method);
            case "isEmpty" -> inbox.isEmpty();
            case "add" -> {
                inbox.add(new Entry(args[0], new CompletableFuture<>(), token));
                yield inbox.getLast().response;
            }
            case "wakeup" -> {
                isWoken = true;
                yield null;
            }
            default -> Reflect.unexpected(self, method, args);
        });
    }

    long nextAt() {
        return inbox.isEmpty() && !isWoken ? dueAt : 0;
    }

    private Object state() {
        return get(get(client, "quorum"), "state");
    }

    void run() {
        if (isWaiting) {
            Object committed = call(client, "highWatermark");
            long micros = Clock.micros;
            long millis = Clock.wallMillis;
            resumption = () -> {
                Clock.micros = micros;
                Clock.wallMillis = millis;
            };
            Clock.micros = waitMicros;
            Clock.wallMillis = waitMillis;
            try {
                iterate();
            } finally {
                resumption.run();
                resumption = null;
            }
            if (taken >= 0) {
                Bridge.PIPE.item(Pipe.Item.TAKEN).number(taken);
                taken = -1;
            }
            // The observer must see every role before it acts, and a leader's commit before the leader resigns.
            if (state() != stateBefore || Classes.type("raft.LeaderState").isInstance(stateBefore) && !committed.equals(call(client, "highWatermark"))) {
                return;
            }
        }
        iterate();
    }

    private void iterate() {
        isWaiting = false;
        stateBefore = state();
        try {
            poll.invokeExact();
            dueAt = 0;
        } catch (Suspended waits) {
            isWaiting = true;
            waitMicros = Clock.micros;
            waitMillis = Clock.wallMillis;
        } catch (Throwable thrown) {
            throw Reflect.sneaky(thrown);
        }
    }

    private Object poll(long timeoutMs, Method method) {
        Entry entry = null;
        if (resumption != null) {
            resumption.run();
            entry = state() == stateBefore ? inbox.poll() : null;
        } else if (state() == stateBefore) {
            spins = timeoutMs > 0 ? 0 : spins + 1;
            dueAt = Clock.after(Math.max(timeoutMs, Math.min(spins / 2, MAX_SPIN_MS)));
            throw SUSPENDED;
        }
        isWoken = false;
        if (entry != null) {
            spins = 0;
            taken = entry.token;
        }
        if (method.getReturnType() != Optional.class) {
            return entry == null ? null : entry.message;
        }
        return Optional.ofNullable(entry).map(taken -> Reflect.proxy(Classes.type("RaftMessageQueue$QueueEntry"), (self, getter, args) ->
            getter.getName().equals("message") ? taken.message : taken.response));
    }
}

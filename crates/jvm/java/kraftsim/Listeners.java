package kraftsim;

import static kraftsim.Bridge.PIPE;
import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;

import java.util.OptionalInt;
import java.util.OptionalLong;

/** Reports the callbacks of raft. */
final class Listeners {
    /** Each ordinal is a tag in `reply.rs`. */
    enum Listener { LOADER, CONTROLLER }

    /** Each ordinal is a tag in `reply.rs`. */
    private enum Callback { LOAD_SNAPSHOT, LOAD_BOOTSTRAP, COMMIT, LEADER_CHANGE, BEGIN_SHUTDOWN }

    private Listeners() {
    }

    static Object watched(Listener listener, Object real) {
        return Reflect.proxy(Classes.type("RaftClient$Listener"), (self, method, args) -> {
            switch (method.getName()) {
                case "handleLoadSnapshot" -> snapshot(listener, Callback.LOAD_SNAPSHOT, args[0]);
                case "handleLoadBootstrap" -> snapshot(listener, Callback.LOAD_BOOTSTRAP, args[0]);
                case "handleCommit" -> report(listener, Callback.COMMIT, Reflect.<Long>call(args[0], "baseOffset"), lastOffset(args[0]));
                case "handleLeaderChange" -> report(listener, Callback.LEADER_CHANGE,
                    Reflect.<OptionalInt>call(args[0], "leaderId").orElse(-1), Reflect.<Integer>call(args[0], "epoch"));
                case "beginShutdown" -> report(listener, Callback.BEGIN_SHUTDOWN, 0, 0);
                default -> { }
            }
            return Reflect.invoke(method, real, args);
        });
    }

    private static void snapshot(Listener listener, Callback callback, Object reader) {
        Object id = call(reader, "snapshotId");
        report(listener, callback, Reflect.<Long>call(id, "offset"), Reflect.<Integer>call(id, "epoch"));
    }

    /** A reader of the log knows its last offset only after it was read. */
    private static long lastOffset(Object reader) {
        OptionalLong known = call(reader, "lastOffset");
        long last = known.orElse(Reflect.<Long>call(reader, "baseOffset") - 1);
        if (known.isEmpty()) {
            for (Object batch : Reflect.<Iterable<?>>call(get(get(reader, "iterator"), "records"), "batches")) {
                last = call(batch, "lastOffset");
            }
        }
        return last;
    }

    private static void report(Listener listener, Callback callback, long first, long second) {
        PIPE.item(Pipe.Item.CALLBACK).number(listener.ordinal()).number(callback.ordinal()).number(first).number(second);
    }
}

package kraftsim;

import java.io.FileDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * Runs processes of Kafka's controller on one thread, a step at a time, as kraftsim commands on standard input. It names Kafka's
 * classes only in strings, so one compilation serves every build.
 */
public final class Bridge {
    /** Each ordinal is a tag in `command.rs`. */
    private enum Command { FORMAT, START, STEP, DROP }

    static final Pipe PIPE = new Pipe();
    private static final Command[] COMMANDS = Command.values();
    private static final Map<Integer, Server> SERVERS = new HashMap<>();
    /** The bit of a tag that turns on the log. */
    private static final int LOGGED = 0x80;
    private static Path root;

    private Bridge() {
    }

    /**
     * The first argument is a directory with the list of Kafka's classes, which the bridge deletes when it exits. A second argument says
     * that standard input is a socket, which also takes the replies.
     */
    public static void main(String[] args) throws IOException, ReflectiveOperationException {
        System.setOut(System.err);
        Pipe.replyTo(args.length > 1 ? FileDescriptor.in : FileDescriptor.out);
        Determinism.install();
        root = Path.of(args[0]).toRealPath();
        Classes.index(Files.readAllLines(root.resolve("classes")));
        Logs.install();
        Reflect.onProxyFailure = Faults::checkCaught;
        Watchdog watchdog = new Watchdog();
        while (true) {
            ByteBuffer in = Pipe.read();
            int tag = in.get();
            Logs.isOn = (tag & LOGGED) != 0;
            Command command = COMMANDS[tag & LOGGED - 1];
            int id = in.getInt();
            watchdog.begin();
            try {
                execute(command, id, in);
            } catch (Throwable thrown) {
                Faults.ofBridge(thrown);
            }
            watchdog.end();
            String problem = Undrivable.take();
            if (problem != null) {
                PIPE.discard().item(Pipe.Item.FAILURE).string(problem);
            }
            Logs.drainTo(PIPE).flush(Pipe.Item.END);
        }
    }

    private static void execute(Command command, int id, ByteBuffer in) throws IOException, IllegalAccessException {
        if (command == Command.DROP) {
            Server server = SERVERS.remove(id);
            if (server != null) {
                server.drop();
            }
            return;
        }
        if (Clock.time == null) {
            Clock.install();
            StreamSyncs.install();
            LargeBuffers.install();
        }
        Clock.micros = in.getLong();
        Clock.wallMillis = in.getLong();
        Determinism.seed(in.getLong());
        boolean confirms = in.get() != 0;
        Mirror mirror = command == Command.STEP ? SERVERS.get(id).mirror : new Mirror(root.resolve(String.valueOf(id)), in);
        mirror.begin(confirms);
        try {
            switch (command) {
                case FORMAT -> Format.run(mirror, in);
                case START -> {
                    SERVERS.put(id, new Server(mirror));
                    SERVERS.get(id).start(in);
                }
                default -> SERVERS.get(id).step(in);
            }
        } finally {
            mirror.end();
            if (command == Command.FORMAT) {
                Mirror.delete(mirror.root.toFile());
            }
        }
    }

    /** Exits without shutdown hooks, which could wait for Kafka's threads. */
    static void exit() {
        try {
            Mirror.delete(root.toFile());
        } catch (IOException | RuntimeException ignored) {
            // kraftsim deletes the directory too, unless it was killed.
        }
        Runtime.getRuntime().halt(0);
    }
}

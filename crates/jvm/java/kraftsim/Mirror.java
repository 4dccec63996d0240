package kraftsim;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The real directory of one process. Each change is reported before it is made, and kraftsim makes it on the simulated disk, which
 * decides what a crash or a power loss leaves.
 */
final class Mirror {
    /** Each ordinal is a tag in `mirror.rs`. */
    enum Operation { CREATE_DIRECTORY, CREATE, APPEND, SYNC, SYNC_DIRECTORY, TRUNCATE, RENAME, REMOVE }

    /** Kafka rebuilds these at every start. Indexes are written through memory maps, which cannot be traced. */
    private static final Set<String> DERIVED = Set.of("index", "timeindex", "txnindex", "snapshot", "lock");
    private static final Pattern SEGMENT = Pattern.compile(".*/\\d{20}\\.log");
    /** The directory below the root that holds the relative paths. */
    private static final String RELATIVE = "/.relative/";
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);
    /** The mirror of the process that is running, or null. */
    static Mirror current;

    final Path root;
    final List<TracedChannel> channels = new ArrayList<>();
    /** Whether the running thread has crashed or met a fatal fault. Nothing that it does afterwards has an effect. */
    boolean hasHalted;
    /** Whether a shutdown has closed the sockets. */
    boolean isDisconnected;
    /** Whether the running command has done more than append and sync. */
    boolean hasChangedNames;
    /** The size of the temporary `quorum-state` at its last sync; 0 if it had none. */
    long syncedStreamBytes;
    /** The directory ids that Kafka has not drawn itself. */
    Predicate<String> isGivenId = id -> false;
    /** The size of each file on the simulated disk. */
    private final Map<String, Long> sizes = new TreeMap<>();
    private final Set<String> directories = new TreeSet<>();
    private final String prefix;
    private IOException streamError;
    private boolean confirms;
    private boolean needsListing;

    /** Writes the directories and the files of a command. */
    Mirror(Path stem, ByteBuffer in) {
        prefix = withZeroHash(stem.toString());
        root = Path.of(prefix);
        HostDisk.use(root.getParent().toFile());
        try {
            restore(in);
        } catch (IOException error) {
            throw HostDisk.failure(error.getMessage());
        }
    }

    /**
     * Appends letters that make the hash code 0. Kafka iterates over hash maps of its directories, and behind such a prefix each has the
     * hash code of its simulated path.
     */
    private static String withZeroHash(String stem) {
        for (int attempt = 0; true; attempt++) {
            char[] name = (stem + "-" + attempt + "aaaaaaa").toCharArray();
            long missing = Integer.toUnsignedLong(-new String(name).hashCode());
            for (int at = name.length - 1; missing > 0 && missing % 31 < 26; at--, missing /= 31) {
                name[at] += (char) (missing % 31);
            }
            if (missing == 0) {
                return new String(name);
            }
        }
    }

    private void restore(ByteBuffer in) throws IOException {
        Files.createDirectories(root);
        for (int left = in.getInt(); left > 0; left--) {
            String name = Pipe.text(in);
            if (!real(name).toFile().mkdirs()) {
                Files.createDirectories(real(name));
            }
            directories.add(name);
        }
        for (int left = in.getInt(); left > 0; left--) {
            String name = Pipe.text(in);
            byte[] content = Pipe.bytes(in);
            if (!isDerived(name)) {
                Files.write(real(name), content);
                sizes.put(nameOf(real(name)), (long) content.length);
            }
            if (SEGMENT.matcher(name).matches()) {
                restoreIndexes(name.substring(0, name.lastIndexOf('.')));
            }
        }
    }

    /**
     * A crash leaves the index files, and without them Kafka would repair each segment by itself and keep those after a damaged one.
     * Their entries do not matter, because every start recovers the whole metadata log and resets them (4.4: LogLoader, LogSegment).
     */
    private void restoreIndexes(String segment) throws IOException {
        real(segment + ".index").toFile().createNewFile();
        real(segment + ".timeindex").toFile().createNewFile();
    }

    /** With `confirms`, each operation waits for kraftsim, because a fault may strike it. */
    void begin(boolean confirms) {
        this.confirms = confirms;
        hasHalted = false;
        streamError = null;
        current = this;
    }

    /** After names have changed, this lists the real files, so that kraftsim notices an untraced change. A missing one has size -1. */
    void end() {
        current = null;
        if (hasChangedNames) {
            HostDisk.checkSpace();
        }
        if (needsListing && !confirms && !hasHalted) {
            Map<String, Long> real = new TreeMap<>();
            sizes.keySet().forEach(name -> real.put(name, -1L));
            list("/", real);
            // A disk error can end the copy of such a file early, and the process goes on.
            real.keySet().removeIf(Mirror::isStreamed);
            Bridge.PIPE.item(Pipe.Item.LISTING).number(real.size());
            real.forEach((name, size) -> Bridge.PIPE.string(name).number(size));
        }
        hasChangedNames = false;
        needsListing = false;
    }

    private void list(String directory, Map<String, Long> into) {
        for (String entry : new File(prefix + directory).list()) {
            String name = directory + entry;
            if (!isDerived(name)) {
                File file = new File(prefix + name);
                if (!has(asConfigured(name)) && file.isDirectory()) {
                    list(name + "/", into);
                } else {
                    into.put(asConfigured(name), file.length());
                }
            }
        }
    }

    /** Whether this is one of the temporary files of an election, which reach the simulated disk only when they are renamed. */
    private static boolean isStreamed(String name) {
        return name.endsWith("/quorum-state.tmp") || name.endsWith("/leader-epoch-checkpoint.tmp");
    }

    private static boolean isDerived(String name) {
        int last = name.lastIndexOf('.');
        int before = name.lastIndexOf('.', last - 1);
        return DERIVED.contains(name.substring(last + 1))
            || before >= 0 && DERIVED.contains(name.substring(before + 1, last)) && name.indexOf('/', last) < 0;
    }

    private Path real(String name) {
        Path path = Path.of(prefix + (name.startsWith("/") ? name : RELATIVE + name)).normalize();
        if (List.of(name.split("/")).contains("..")) {
            throw new Undrivable("a real node needs directories without `..`, and has " + name);
        }
        return path;
    }

    /** `server.properties` with the directories below the root. */
    Map<String, String> relocated(Map<String, String> properties) {
        Map<String, String> all = new TreeMap<>(properties);
        all.putIfAbsent("log.dir", "/tmp/kafka-logs");
        for (String key : List.of("log.dir", "log.dirs", "metadata.log.dir")) {
            all.computeIfPresent(key, (same, value) ->
                Arrays.stream(value.split(",")).map(name -> real(name.trim()).toString()).collect(Collectors.joining(",")));
        }
        return all;
    }

    /** A text with the paths that the simulated disk has. */
    String simulated(String text) {
        return text.replace(prefix + RELATIVE, "").replace(prefix, "");
    }

    /** The path on the simulated disk; null for a file that is not mirrored. */
    String nameOf(Path path) {
        String name = path.toAbsolutePath().normalize().toString();
        return name.startsWith(prefix) && name.startsWith("/", prefix.length()) && !isDerived(name)
            ? asConfigured(name.substring(prefix.length())) : null;
    }

    /** The name on the simulated disk of a path below the root. */
    private static String asConfigured(String name) {
        return (name + "/").equals(RELATIVE) ? "." : name.startsWith(RELATIVE) ? name.substring(RELATIVE.length()) : name;
    }

    private void report(Operation operation, String name, ByteBuffer argument, long size) throws IOException {
        if (hasHalted) {
            throw new Faults.Halt();
        }
        if (operation != Operation.APPEND && operation != Operation.SYNC) {
            hasChangedNames = true;
            // A listing is slow, and every election replaces these two files.
            needsListing |= operation != Operation.SYNC_DIRECTORY && !isStreamed(name);
        }
        Bridge.PIPE.item(Pipe.Item.DISK).number(operation.ordinal()).string(name).blob(argument).number(size);
        if (confirms) {
            Bridge.PIPE.flush(Pipe.Item.CONFIRM);
            ByteBuffer verdict = Pipe.read();
            hasHalted = verdict.get() != 0;
            String error = Pipe.text(verdict);
            if (hasHalted) {
                throw new Faults.Halt();
            } else if (!error.isEmpty()) {
                throw new IOException(error);
            }
        }
    }

    boolean has(String name) {
        return sizes.containsKey(name);
    }

    void createDirectory(String name) throws IOException {
        if (!name.isEmpty() && !directories.contains(name)) {
            report(Operation.CREATE_DIRECTORY, name, NOTHING, 0);
            directories.add(name);
        }
    }

    void create(String name) throws IOException {
        createDirectory(name.substring(0, Math.max(name.lastIndexOf('/'), 0)));
        report(Operation.CREATE, name, NOTHING, 0);
        sizes.put(name, 0L);
    }

    void write(String name, long position, ByteBuffer bytes) throws IOException {
        if (position != sizes.get(name)) {
            throw new Undrivable("Kafka writes into the middle of " + name + ", and the simulated disk can only append");
        }
        report(Operation.APPEND, name, bytes, 0);
        sizes.put(name, position + bytes.remaining());
    }

    void sync(String name) throws IOException {
        report(has(name) ? Operation.SYNC : Operation.SYNC_DIRECTORY, name, NOTHING, 0);
    }

    void truncate(String name, long size) throws IOException {
        if (size < sizes.get(name)) {
            report(Operation.TRUNCATE, name, NOTHING, size);
            sizes.put(name, size);
        }
    }

    void rename(String from, String to) throws IOException {
        // Kafka writes its small files through `FileOutputStream`, which no provider sees, and then renames them.
        if (streamError == null && sizes.getOrDefault(from, -1L) != Files.size(real(from))) {
            if (to.endsWith("/meta.properties")) {
                HostDisk.run(() -> MetaProperties.fix(real(from), isGivenId));
            }
            try {
                copyStream(from, to.endsWith("/quorum-state") ? syncedStreamBytes : Long.MAX_VALUE);
            } catch (IOException error) {
                streamError = error;
                throw error;
            }
        } else if (streamError != null) {
            // Kafka repeats a failed rename once. The error belongs to the write before it, so the repetition must fail too.
            IOException error = new IOException(streamError.getMessage());
            streamError = null;
            throw error;
        }
        report(Operation.RENAME, from, ByteBuffer.wrap(to.getBytes(StandardCharsets.UTF_8)), 0);
        sizes.put(to, sizes.remove(from));
        follow(to, null);
        follow(from, to);
    }

    private void copyStream(String name, long syncedBytes) throws IOException {
        byte[] content = Files.readAllBytes(real(name));
        int synced = (int) Math.min(syncedBytes, content.length);
        syncedStreamBytes = 0;
        create(name);
        if (synced > 0) {
            write(name, 0, ByteBuffer.wrap(content, 0, synced));
            sync(name);
        }
        if (synced < content.length) {
            write(name, synced, ByteBuffer.wrap(content, synced, content.length - synced));
        }
    }

    void remove(String name) throws IOException {
        if (has(name)) {
            report(Operation.REMOVE, name, NOTHING, 0);
            sizes.remove(name);
            follow(name, null);
        }
    }

    private void follow(String from, String to) {
        channels.stream().filter(channel -> from.equals(channel.name)).forEach(channel -> channel.name = to);
    }

    static void delete(File tree) throws IOException {
        if (tree.delete()) {
            return;
        }
        File[] entries = tree.listFiles();
        for (File entry : entries == null ? new File[0] : entries) {
            delete(entry);
        }
        if (!tree.delete() && tree.exists()) {
            throw new IOException("cannot delete " + tree);
        }
    }
}

package kraftsim;

import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.FileSystemException;
import java.util.List;

/** Tells the errors of the host's file system from those of the simulated disk. They say nothing about Kafka, and end the command. */
final class HostDisk {
    /** An operation on real files. */
    interface Operation {
        void run() throws IOException;
    }

    /** Kafka extends each index file to this size, without using the space. */
    private static final long INDEX_BYTES = 10 << 20;
    private static final long MIN_FREE_BYTES = 1 << 16;
    /** The messages of the operating system for errors that a scenario can cause with the names of its files. */
    private static final List<String> OF_NAMES =
        List.of("No such file", "Not a directory", "Is a directory", "File exists", "Directory not empty", "File name too long");

    private static File directory;

    private HostDisk() {
    }

    /** Kafka swallows some errors of writes that the bridge cannot see, so the limit for file sizes is tried beforehand. */
    static void use(File root) {
        if (directory == null) {
            directory = root;
            File probe = new File(root, "probe");
            try (RandomAccessFile file = new RandomAccessFile(probe, "rw")) {
                file.setLength(INDEX_BYTES);
            } catch (IOException error) {
                throw failure(error.getMessage());
            } finally {
                probe.delete();
            }
        }
    }

    /** A full disk may have made such a write fail, too. A file system without a limit reports no size. */
    static void checkSpace() {
        if (directory.getUsableSpace() < MIN_FREE_BYTES && directory.getTotalSpace() > 0) {
            throw failure("it is full");
        }
    }

    static void run(Operation operation) throws IOException {
        try {
            operation.run();
        } catch (IOException error) {
            throw check(error);
        }
    }

    /** Returns the exception, unless the host has caused it. */
    static <E extends Throwable> E check(E thrown) {
        if (directory != null && isOfHost(thrown)) {
            throw failure(thrown.getMessage());
        }
        return thrown;
    }

    private static boolean isOfHost(Throwable thrown) {
        Class<?> type = thrown.getClass();
        if (type == InternalError.class) {
            // The JVM reports a failed write to a memory map in this way.
            return String.valueOf(thrown.getMessage()).contains("unsafe memory access");
        } else if (type != IOException.class && type != FileSystemException.class && type != FileNotFoundException.class) {
            return false;
        }
        StackTraceElement[] stack = thrown.getStackTrace();
        return stack.length > 0 && (stack[0].isNativeMethod() || stack[0].getClassName().startsWith("sun.nio.fs."))
            && OF_NAMES.stream().noneMatch(String.valueOf(thrown.getMessage())::contains);
    }

    static Undrivable failure(String reason) {
        return new Undrivable("the host cannot store the files of real nodes in " + directory + ": " + reason
            + "; check the free space there, and the limits of `ulimit -a`");
    }
}

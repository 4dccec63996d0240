package kraftsim;

import static kraftsim.TracedFileSystem.unwrap;

import java.io.IOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The JVM's default file system provider. It tells the {@link Mirror} of the running process what `java.nio` changes. */
public final class TracedProvider extends FileSystemProvider {
    private final FileSystemProvider real;
    private final TracedFileSystem system;

    /** The JVM calls this with the platform's provider. */
    @SuppressWarnings("this-escape")
    public TracedProvider(FileSystemProvider real) {
        this.real = real;
        this.system = new TracedFileSystem(this, real.getFileSystem(URI.create("file:///")));
    }

    private static String mirrored(Path path) {
        return Mirror.current == null ? null : Mirror.current.nameOf(unwrap(path));
    }

    @Override
    public FileChannel newFileChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes) throws IOException {
        String name = mirrored(path);
        if (name == null) {
            return open(path, options, attributes);
        }
        boolean writes = options.contains(StandardOpenOption.WRITE) || options.contains(StandardOpenOption.APPEND);
        boolean creates = path.toFile().exists()
            ? options.contains(StandardOpenOption.TRUNCATE_EXISTING) && !options.contains(StandardOpenOption.CREATE_NEW)
            : options.contains(StandardOpenOption.CREATE) || options.contains(StandardOpenOption.CREATE_NEW);
        if (writes && creates && path.toFile().getParentFile().isDirectory()) {
            Mirror.current.create(name);
        }
        FileChannel channel = open(path, options, attributes);
        return Mirror.current.has(name) || path.toFile().isDirectory() ? new TracedChannel(Mirror.current, name, channel) : channel;
    }

    private FileChannel open(Path path, Set<? extends OpenOption> options, FileAttribute<?>[] attributes) throws IOException {
        try {
            return real.newFileChannel(unwrap(path), options, attributes);
        } catch (IOException error) {
            throw Mirror.current == null ? error : HostDisk.check(error);
        }
    }

    @Override
    public SeekableByteChannel newByteChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        return newFileChannel(path, options, attributes);
    }

    @Override
    public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
        if (mirrored(path) != null && !path.toFile().exists() && path.toFile().getParentFile().isDirectory()) {
            Mirror.current.createDirectory(mirrored(path));
        }
        HostDisk.run(() -> real.createDirectory(unwrap(path), attributes));
    }

    @Override
    public void delete(Path path) throws IOException {
        if (mirrored(path) != null) {
            Mirror.current.remove(mirrored(path));
        }
        HostDisk.run(() -> real.delete(unwrap(path)));
    }

    /** The inherited method catches an exception for a missing file, which is slow. */
    @Override
    public boolean deleteIfExists(Path path) throws IOException {
        return (Mirror.current == null || path.toFile().exists()) && super.deleteIfExists(path);
    }

    @Override
    public void move(Path from, Path to, CopyOption... options) throws IOException {
        if (mirrored(from) != null && mirrored(to) != null && Files.isRegularFile(from)) {
            Mirror.current.rename(mirrored(from), mirrored(to));
        }
        HostDisk.run(() -> real.move(unwrap(from), unwrap(to), options));
    }

    /** The entries are sorted, because the platform's order depends on the file system. */
    @Override
    public DirectoryStream<Path> newDirectoryStream(Path directory, DirectoryStream.Filter<? super Path> filter) throws IOException {
        List<Path> entries = new ArrayList<>();
        try (DirectoryStream<Path> all = real.newDirectoryStream(unwrap(directory), entry -> filter.accept(system.wrap(entry)))) {
            all.forEach(entry -> entries.add(system.wrap(entry)));
        }
        entries.sort(null);
        return new DirectoryStream<>() {
            @Override
            public Iterator<Path> iterator() {
                return entries.iterator();
            }

            @Override
            public void close() {
            }
        };
    }

    @Override
    public void copy(Path from, Path to, CopyOption... options) throws IOException {
        if (mirrored(to) != null) {
            throw new Undrivable("kraftsim cannot trace Files.copy to " + mirrored(to));
        }
        real.copy(unwrap(from), unwrap(to), options);
    }

    @Override
    public String getScheme() {
        return "file";
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> environment) throws IOException {
        return real.newFileSystem(uri, environment);
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
        return system;
    }

    @Override
    public Path getPath(URI uri) {
        return system.wrap(real.getPath(uri));
    }

    @Override
    public boolean isSameFile(Path one, Path other) throws IOException {
        return real.isSameFile(unwrap(one), unwrap(other));
    }

    @Override
    public boolean isHidden(Path path) throws IOException {
        return real.isHidden(unwrap(path));
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
        return real.getFileStore(unwrap(path));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
        real.checkAccess(unwrap(path), modes);
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(Path path, Class<V> type, LinkOption... options) {
        return real.getFileAttributeView(unwrap(path), type, options);
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options) throws IOException {
        return real.readAttributes(unwrap(path), type, options);
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String names, LinkOption... options) throws IOException {
        return real.readAttributes(unwrap(path), names, options);
    }

    @Override
    public void setAttribute(Path path, String name, Object value, LinkOption... options) throws IOException {
        real.setAttribute(unwrap(path), name, value, options);
    }
}

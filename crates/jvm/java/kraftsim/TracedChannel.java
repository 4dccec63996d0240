package kraftsim;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;

/** An open file or directory whose changes go to a {@link Mirror}. */
final class TracedChannel extends FileChannel {
    private static final int MAX_EQUAL_READS = 10_000;

    /** The path on the simulated disk; null after the file was deleted. */
    String name;
    private final Mirror mirror;
    private final FileChannel real;
    private long lastRead = -1;
    private long lastReadAt;
    private int equalReads;

    TracedChannel(Mirror mirror, String name, FileChannel real) {
        this.mirror = mirror;
        this.name = name;
        this.real = real;
        mirror.channels.add(this);
    }

    private boolean isTraced() {
        return name != null && Mirror.current == mirror;
    }

    @Override
    public int write(ByteBuffer bytes, long position) throws IOException {
        if (isTraced()) {
            mirror.write(name, position, bytes);
        }
        int length = bytes.remaining();
        while (bytes.hasRemaining()) {
            HostDisk.run(() -> real.write(bytes, position + length - bytes.remaining()));
        }
        return length;
    }

    @Override
    public int write(ByteBuffer bytes) throws IOException {
        long position = real.position();
        int length = write(bytes, position);
        real.position(position + length);
        return length;
    }

    @Override
    public long write(ByteBuffer[] parts, int offset, int count) throws IOException {
        long length = 0;
        for (int at = offset; at < offset + count; at++) {
            length += write(parts[at]);
        }
        return length;
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
        if (isTraced()) {
            mirror.truncate(name, size);
        }
        HostDisk.run(() -> real.truncate(size));
        return this;
    }

    /** Only the simulated disk needs the sync. */
    @Override
    public void force(boolean metadata) throws IOException {
        if (!isOpen()) {
            throw new ClosedChannelException();
        }
        if (isTraced()) {
            mirror.sync(name);
        }
    }

    /** Kafka's known endless loop reads the same bytes again and again. Finding it here is much cheaper than a new JVM. */
    @Override
    public int read(ByteBuffer into, long position) throws IOException {
        equalReads = position == lastRead && Clock.micros == lastReadAt ? equalReads + 1 : 0;
        lastRead = position;
        lastReadAt = Clock.micros;
        if (equalReads > MAX_EQUAL_READS && isTraced()) {
            Faults.endlessRead(mirror, name);
        }
        try {
            return real.read(into, position);
        } catch (IOException error) {
            throw HostDisk.check(error);
        }
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        return real.read(into);
    }

    @Override
    public long read(ByteBuffer[] into, int offset, int count) throws IOException {
        return real.read(into, offset, count);
    }

    @Override
    public long position() throws IOException {
        return real.position();
    }

    @Override
    public FileChannel position(long position) throws IOException {
        real.position(position);
        return this;
    }

    @Override
    public long size() throws IOException {
        return real.size();
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
        return real.transferTo(position, count, target);
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) {
        throw new Undrivable("kraftsim cannot trace FileChannel.transferFrom into " + name);
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
        if (mode != MapMode.READ_ONLY) {
            throw new Undrivable("kraftsim cannot trace a memory map of " + name);
        }
        return real.map(mode, position, size);
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) throws IOException {
        return real.lock(position, size, shared);
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
        return real.tryLock(position, size, shared);
    }

    @Override
    protected void implCloseChannel() throws IOException {
        mirror.channels.remove(this);
        real.close();
    }
}

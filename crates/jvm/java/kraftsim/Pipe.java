package kraftsim;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/** The frames to and from kraftsim. `command.rs` and `reply.rs` are the other side. */
final class Pipe {
    /** The kinds of items in a reply. Each ordinal is a tag in `reply.rs`. */
    enum Item {
        END, CONFIRM, FAILURE, HANG, DISK, LISTING, REQUEST, RESPONSE, REGISTRATION, CALLBACK, TAKEN, VOTERS, EPOCHS, IMAGE,
        ACTIVATION, FAULT, STATE, STOPPED, NEWER_VERSION, STABLE, NOTE
    }

    private static final DataInputStream IN = new DataInputStream(new BufferedInputStream(new FileInputStream(FileDescriptor.in)));
    private static OutputStream replies;

    private ByteBuffer reply = ByteBuffer.allocate(1 << 16).position(Integer.BYTES);

    static void replyTo(FileDescriptor descriptor) {
        replies = new FileOutputStream(descriptor);
    }

    /** Waits for the next frame. The end of the input means that kraftsim has exited. */
    static ByteBuffer read() {
        try {
            byte[] frame = new byte[IN.readInt()];
            IN.readFully(frame);
            return ByteBuffer.wrap(frame);
        } catch (IOException closed) {
            Bridge.exit();
            throw new UncheckedIOException(closed);
        }
    }

    static byte[] bytes(ByteBuffer in) {
        byte[] bytes = new byte[in.getInt()];
        in.get(bytes);
        return bytes;
    }

    static String text(ByteBuffer in) {
        return new String(bytes(in), StandardCharsets.UTF_8);
    }

    static Map<String, String> properties(ByteBuffer in) {
        Map<String, String> all = new TreeMap<>();
        for (int left = in.getInt(); left > 0; left--) {
            all.put(text(in), text(in));
        }
        return all;
    }

    private ByteBuffer room(int length) {
        if (reply.remaining() < length) {
            reply = ByteBuffer.allocate(2 * (reply.position() + length)).put(reply.flip());
        }
        return reply;
    }

    Pipe item(Item item) {
        return number(item.ordinal());
    }

    /** Writes a zigzag varint, because most numbers are small. */
    Pipe number(long value) {
        long rest = (value << 1) ^ (value >> 63);
        ByteBuffer out = room(10);
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            out.put((byte) (rest | 0x80));
        }
        out.put((byte) rest);
        return this;
    }

    Pipe flag(boolean value) {
        return number(value ? 1 : 0);
    }

    Pipe blob(ByteBuffer bytes) {
        number(bytes.remaining()).room(bytes.remaining()).put(bytes.duplicate());
        return this;
    }

    Pipe string(String text) {
        return blob(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
    }

    /** Writes Kafka's `Uuid`, or zeros for null. */
    Pipe uuid(Object id) {
        return id == null ? number(0).number(0)
            : number(Reflect.<Long>call(id, "getMostSignificantBits")).number(Reflect.<Long>call(id, "getLeastSignificantBits"));
    }

    /** Sends what `write` writes, and returns those bytes; or sends `known` instead, unless that is null. */
    byte[] reusing(byte[] known, Runnable write) {
        if (known != null) {
            room(known.length).put(known);
            return known;
        }
        int start = reply.position();
        write.run();
        return Arrays.copyOfRange(reply.array(), start, reply.position());
    }

    /** Drops the items that were not sent, of which the last one may be incomplete. */
    Pipe discard() {
        reply.position(Integer.BYTES);
        return this;
    }

    /** Sends the items since the last call, and then `last`. */
    void flush(Item last) {
        item(last);
        try {
            synchronized (Pipe.class) {
                replies.write(reply.putInt(0, reply.position() - Integer.BYTES).array(), 0, reply.position());
            }
        } catch (IOException closed) {
            Bridge.exit();
        }
        discard();
    }
}

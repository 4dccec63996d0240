package kraftsim;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Makes the sync of `quorum-state` visible. Kafka calls `FileDescriptor.sync`, which no provider sees, so the call is redirected. */
public final class StreamSyncs {
    private static final int POOL_SIZE_AT = 8;
    private static final int UTF8 = 1;
    private static final int CLASS = 7;
    private static final int METHOD = 10;
    private static final int NAME_AND_TYPE = 12;
    /** The length of a constant after its tag, by tag (JVM specification, 4.4). */
    private static final int[] LENGTHS = {0, 2, 0, 4, 4, 8, 8, 2, 2, 4, 4, 4, 4, 0, 0, 3, 2, 4, 4, 2, 2};
    private static final byte INVOKE_VIRTUAL = (byte) 0xb6;
    private static final byte INVOKE_STATIC = (byte) 0xb8;

    private StreamSyncs() {
    }

    /** Kafka calls this in place of `file.sync()`. */
    public static void sync(FileDescriptor file) throws IOException {
        Mirror.current.syncedStreamBytes = new FileOutputStream(file).getChannel().size();
    }

    /** Defines the redirected class, which must not have been loaded. */
    static void install() throws IOException, IllegalAccessException {
        Class<?> sibling = Classes.type("QuorumStateStore");
        try (InputStream in = sibling.getResourceAsStream("FileQuorumStateStore.class")) {
            if (in == null) {
                throw new Undrivable("the jars have no class FileQuorumStateStore beside " + sibling.getName());
            }
            MethodHandles.privateLookupIn(sibling, MethodHandles.lookup()).defineClass(redirected(ByteBuffer.wrap(in.readAllBytes())));
        }
    }

    private static byte[] redirected(ByteBuffer file) throws IOException {
        int count = file.getChar(POOL_SIZE_AT);
        int[] starts = new int[count];
        int end = POOL_SIZE_AT + 2;
        for (int index = 1; index < count; index++) {
            int tag = file.get(end);
            starts[index] = end;
            end += 1 + LENGTHS[tag] + (tag == UTF8 ? file.getChar(end + 1) : 0);
            index += LENGTHS[tag] == Long.BYTES ? 1 : 0;
        }
        for (int index = 1; index < count; index++) {
            int at = starts[index];
            if (file.get(at) == METHOD && name(file, starts, at + 1).equals("java/io/FileDescriptor")
                    && name(file, starts, at + 3).equals("sync")) {
                file.putChar(at + 1, (char) (count + 3)).putChar(at + 3, (char) (count + 4));
                for (int code = end; code + 2 < file.limit(); code++) {
                    if (file.get(code) == INVOKE_VIRTUAL && file.getChar(code + 1) == index) {
                        file.put(code, INVOKE_STATIC);
                    }
                }
            }
        }
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(all);
        out.write(file.putChar(POOL_SIZE_AT, (char) (count + 5)).array(), 0, end);
        for (String text : new String[] {"kraftsim/StreamSyncs", "sync", "(Ljava/io/FileDescriptor;)V"}) {
            out.write(UTF8);
            out.writeUTF(text);
        }
        out.write(ByteBuffer.allocate(8).put((byte) CLASS).putChar((char) count)
            .put((byte) NAME_AND_TYPE).putChar((char) (count + 1)).putChar((char) (count + 2)).array());
        out.write(file.array(), end, file.limit() - end);
        return all.toByteArray();
    }

    /** The name of the class or the member whose index is at this position. */
    private static String name(ByteBuffer file, int[] starts, int at) {
        int text = starts[file.getChar(starts[file.getChar(at)] + 1)];
        return new String(file.array(), text + 3, file.getChar(text + 1), StandardCharsets.UTF_8);
    }
}

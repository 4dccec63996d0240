package kraftsim;

import static kraftsim.Reflect.call;

import java.nio.ByteBuffer;
import java.util.List;

/** Encodes metadata records as the log stores them. */
final class Records {
    private Records() {
    }

    static void write(List<Object> records) {
        Object serde = Classes.constant("MetadataRecordSerde", "INSTANCE");
        Bridge.PIPE.number(records.size());
        for (Object record : records) {
            // A shared cache would be slow, because it is keyed by identity hashes, which are all equal in this JVM.
            Object cache = Classes.create("ObjectSerializationCache");
            ByteBuffer bytes = ByteBuffer.allocate(Reflect.<Integer>call(serde, "recordSize", record, cache));
            call(serde, "write", record, cache, Classes.create("protocol.ByteBufferAccessor", bytes));
            Bridge.PIPE.blob(bytes.flip());
        }
    }
}

package kraftsim;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/** Recycles the large buffers of `MemoryPool.NONE`. Writing a snapshot allocates 8 MiB for each batch. */
final class LargeBuffers {
    private static final int MIN_BYTES = 1 << 20;
    private static final int MAX_KEPT = 4;
    private static final ArrayDeque<ByteBuffer> FREE = new ArrayDeque<>();

    private LargeBuffers() {
    }

    static void install() {
        Class<?> type = Classes.type("memory.MemoryPool");
        Object real = Reflect.get(type, "NONE");
        Reflect.overwrite(type, "NONE", "putObject", Reflect.proxy(type, (self, method, args) -> {
            if (method.getName().equals("tryAllocate") && !FREE.isEmpty() && FREE.peek().capacity() == (Integer) args[0]) {
                return FREE.pop().clear();
            } else if (method.getName().equals("release")) {
                keep((ByteBuffer) args[0]);
            }
            return Reflect.invoke(method, real, args);
        }));
    }

    private static void keep(ByteBuffer buffer) {
        if (buffer.capacity() >= MIN_BYTES && FREE.size() < MAX_KEPT && FREE.stream().noneMatch(free -> free == buffer)) {
            FREE.push(buffer);
        }
    }
}

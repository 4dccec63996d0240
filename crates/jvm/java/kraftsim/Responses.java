package kraftsim;

import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.Selector;
import java.nio.channels.WritableByteChannel;
import java.util.Map;
import java.util.concurrent.LinkedBlockingDeque;

/** Stands in for the response queue of a network thread, and sends each response to kraftsim as Kafka writes it to a socket. */
final class Responses extends LinkedBlockingDeque<Object> {
    private static final long serialVersionUID = 1;
    private static final ByteArrayOutputStream WRITTEN = new ByteArrayOutputStream();
    private static final WritableByteChannel SINK = Channels.newChannel(WRITTEN);
    private static final Object SOCKET = Reflect.proxy(Classes.type("TransferableChannel"), (self, method, args) -> switch (method.getName()) {
        case "hasPendingWrites" -> false;
        case "transferFrom" -> copy((FileChannel) args[0], (Long) args[1], (Long) args[2]);
        case "write" -> {
            if (args[0] instanceof ByteBuffer bytes) {
                yield SINK.write(bytes);
            }
            long length = 0;
            for (ByteBuffer part : (ByteBuffer[]) args[0]) {
                length += SINK.write(part);
            }
            yield length;
        }
        default -> Reflect.unexpected(self, method, args);
    });

    /** Gives a `RequestChannel` a network thread that has only this queue. Its constructor would open sockets. */
    static void attachTo(Object requestChannel) throws IOException {
        Object selector = Reflect.unsafe("allocateInstance", Classes.type("network.Selector"));
        Reflect.set(selector, "nioSelector", Selector.open());
        Object processor = Reflect.unsafe("allocateInstance", Classes.type("kafka.network.Processor|network.Processor"));
        Reflect.set(processor, "selector", selector);
        Reflect.set(processor, "responseQueue", new Responses());
        Reflect.<Map<Object, Object>>get(requestChannel, "processors").put(0, processor);
    }

    private static long copy(FileChannel file, long position, long count) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) count);
        file.read(bytes, position);
        return SINK.write(bytes.flip());
    }

    @Override
    public void put(Object response) {
        if (Mirror.current == null || Mirror.current.hasHalted || Mirror.current.isDisconnected) {
            return;
        }
        WRITTEN.reset();
        if (Reflect.method(response.getClass(), "responseSend", 0) != null) {
            Object send = call(response, "responseSend");
            while (!Reflect.<Boolean>call(send, "completed")) {
                call(send, "writeTo", SOCKET);
            }
        } else if (!response.getClass().getName().endsWith("CloseConnectionResponse")) {
            throw new Undrivable("kraftsim does not simulate a " + response.getClass().getSimpleName());
        }
        String token = get(call(call(response, "request"), "context"), "connectionId");
        Bridge.PIPE.item(Pipe.Item.RESPONSE).number(Long.parseLong(token)).blob(ByteBuffer.wrap(WRITTEN.toByteArray()));
    }
}

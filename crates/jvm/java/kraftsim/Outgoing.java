package kraftsim;

import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Replaces the network clients of raft and of the registration manager. Requests and responses are Kafka's bytes. */
final class Outgoing {
    private record Open(Object header, Object destination, CompletableFuture<Object> response) {
    }

    private final Mirror mirror;
    /** The newest version of each API that kraftsim decodes. */
    private final Map<Short, Short> versions = new HashMap<>();
    /** A request whose response was lost stays here until the process exits. */
    private final Map<Integer, Open> open = new HashMap<>();
    private int correlationId;
    private Object registrationHeader;
    private Object registrationHandler;

    Outgoing(Mirror mirror, ByteBuffer in) {
        this.mirror = mirror;
        for (int left = in.getInt(); left > 0; left--) {
            versions.put(in.getShort(), in.getShort());
        }
    }

    Object raftChannel(Object listenerName) {
        return Reflect.proxy(Classes.type("raft.NetworkChannel"), (self, method, args) -> switch (method.getName()) {
            case "newCorrelationId" -> correlationId++;
            case "listenerName" -> listenerName;
            case "send" -> send(args[0], method.getReturnType() == void.class ? get(args[0], "completion") : new CompletableFuture<>());
            default -> Reflect.unexpected(self, method, args);
        });
    }

    private Object header(Object builder, int correlation) {
        Object api = call(builder, "apiKey");
        short own = call(builder, "latestAllowedVersion");
        Short known = versions.get(Reflect.<Short>get(api, "id"));
        if (known == null) {
            throw new Undrivable("the node sends " + api + " requests, which kraftsim does not know for its release");
        } else if (own > known && Reflect.<Short>call(api, "latestVersion", false) > known) {
            Bridge.PIPE.item(Pipe.Item.NEWER_VERSION).string(api.toString()).number(known);
        }
        return Classes.create("requests.RequestHeader", api, (short) Math.min(own, known), "raft-client", correlation);
    }

    private static ByteBuffer frame(Object builder, Object header) {
        return call(call(builder, "build", Reflect.<Short>call(header, "apiVersion")), "serializeWithHeader", header);
    }

    private Object send(Object request, CompletableFuture<Object> response) {
        Object builder = call(Classes.type("KafkaNetworkChannel"), "buildRequest", Reflect.<Object>call(request, "data"));
        int correlation = call(request, "correlationId");
        Object header = header(builder, correlation);
        Object to = call(request, "destination");
        ByteBuffer frame = frame(builder, header);
        open.put(correlation, new Open(header, to, response));
        if (!mirror.hasHalted) {
            Bridge.PIPE.item(Pipe.Item.REQUEST).number(Reflect.<Integer>call(to, "id")).string(call(to, "host"))
                .number(Reflect.<Integer>call(to, "port")).blob(frame);
        }
        return response;
    }

    private static Object parse(byte[] frame, Object header) {
        return call(Classes.type("requests.AbstractResponse"), "parseResponse", ByteBuffer.wrap(frame), header);
    }

    /** Passes raft a response, or without a frame the error of its network client. */
    void complete(int correlation, byte[] frame, short error) {
        Open request = open.remove(correlation);
        Object data = frame.length > 0 ? call(parse(frame, request.header), "data")
            : call(Classes.type("RaftUtil"), "errorResponse", call(request.header, "apiKey"),
                call(Classes.type("protocol.Errors"), "forCode", error));
        request.response.complete(Classes.create("RaftResponse$Inbound", correlation, data, request.destination));
    }

    /** kraftsim finds the active controller and repeats the request, as Kafka's channel does. */
    Object registrationChannel() {
        return Reflect.proxy(Classes.type("NodeToControllerChannelManager"), (self, method, args) -> switch (method.getName()) {
            case "start", "shutdown" -> null;
            case "controllerApiVersions" -> Optional.empty();
            case "sendRequest" -> {
                registrationHeader = header(args[0], 0);
                registrationHandler = args[1];
                ByteBuffer frame = frame(args[0], registrationHeader);
                if (!mirror.isDisconnected) {
                    Bridge.PIPE.item(Pipe.Item.REGISTRATION).blob(frame);
                }
                yield null;
            }
            default -> Reflect.unexpected(self, method, args);
        });
    }

    /** Passes the registration manager a response, or without a frame a timeout. */
    void completeRegistration(byte[] frame) {
        if (frame.length == 0) {
            call(registrationHandler, "onTimeout");
            return;
        }
        Object response = Reflect.unsafe("allocateInstance", Classes.type("clients.ClientResponse"));
        Reflect.set(response, "requestHeader", registrationHeader);
        Reflect.set(response, "responseBody", parse(frame, registrationHeader));
        call(registrationHandler, "onComplete", response);
    }
}

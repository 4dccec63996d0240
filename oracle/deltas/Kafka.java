import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.MetadataBatchLoader;
import org.apache.kafka.image.writer.ImageWriterOptions;
import org.apache.kafka.image.writer.RecordListWriter;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.fault.FaultHandler;

/** The calls into Kafka. Those whose signatures differ between releases use reflection. */
final class Kafka {
    private static final MetadataRecordSerde SERDE = new MetadataRecordSerde();
    private static final Map<Class<?>, Method[]> METHODS = new HashMap<>();

    private Kafka() { }

    /** Calls a method. Older releases lack the last parameters, so surplus arguments are dropped. */
    static Object call(Object target, String name, Object... arguments) {
        Method method = method(target, name).orElseThrow(() -> new IllegalStateException(target.getClass() + " lacks " + name));
        try {
            return method.invoke(target, Arrays.copyOf(arguments, method.getParameterCount()));
        } catch (ReflectiveOperationException error) {
            throw new IllegalStateException(error);
        }
    }

    /** Calls the only constructor, dropping surplus arguments. */
    static <T> T create(Class<T> type, Object... arguments) {
        var constructor = type.getConstructors()[0];
        try {
            return type.cast(constructor.newInstance(Arrays.copyOf(arguments, constructor.getParameterCount())));
        } catch (ReflectiveOperationException error) {
            throw new IllegalStateException(error);
        }
    }

    /** False in a release that does not know the feature. */
    static boolean supports(MetadataVersion version, String feature) {
        String name = "is" + feature + "Supported";
        return method(version, name).isPresent() && (boolean) call(version, name);
    }

    private static Optional<Method> method(Object target, String name) {
        return Arrays.stream(METHODS.computeIfAbsent(target.getClass(), Class::getMethods))
            .filter(method -> method.getName().equals(name)).findFirst();
    }

    /** LogContext moved to another package, and newer releases also take a SupportedConfigChecker. */
    static MetadataBatchLoader batchLoader(FaultHandler handler, MetadataBatchLoader.MetadataUpdater updater) {
        Class<?>[] parameters = MetadataBatchLoader.class.getConstructors()[0].getParameterTypes();
        try {
            Object logContext = parameters[0].getConstructor().newInstance();
            Object configChecker = parameters.length > 4 ? parameters[4].getField("TRUE").get(null) : null;
            return create(MetadataBatchLoader.class, logContext, Time.SYSTEM, handler, updater, configChecker);
        } catch (ReflectiveOperationException error) {
            throw new IllegalStateException(error);
        }
    }

    static boolean isElrEnabled(MetadataImage image) {
        return image.features().finalizedVersions().containsKey("eligible.leader.replicas.version");
    }

    static List<ApiMessageAndVersion> snapshot(MetadataImage image) {
        var writer = new RecordListWriter();
        image.write(writer, new ImageWriterOptions.Builder(image).build());
        return writer.records().stream().map(Kafka::roundTrip).toList();
    }

    static byte[] serialize(ApiMessageAndVersion record) {
        var cache = new ObjectSerializationCache();
        ByteBuffer buffer = ByteBuffer.allocate(SERDE.recordSize(record, cache));
        SERDE.write(record, cache, new ByteBufferAccessor(buffer));
        return buffer.array();
    }

    /** The record as a node reads it, without the fields that its version lacks. */
    static ApiMessageAndVersion roundTrip(ApiMessageAndVersion record) {
        byte[] bytes = serialize(record);
        return SERDE.read(new ByteBufferAccessor(ByteBuffer.wrap(bytes)), bytes.length);
    }
}

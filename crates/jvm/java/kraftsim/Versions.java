package kraftsim;

import static kraftsim.Classes.type;
import static kraftsim.Reflect.call;
import static kraftsim.Reflect.get;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Lists the feature levels and the metadata records of a build, in the lines that `levels/listing.rs` reads. */
public final class Versions {
    private static final List<String> LINES = new ArrayList<>();

    private Versions() {
    }

    /** The arguments are the list of class files, and the file to write. */
    public static void main(String[] args) throws IOException {
        try {
            Classes.index(Files.readAllLines(Path.of(args[0])));
            // The versions from before KRaft have no level.
            List<?> versions = Arrays.stream(Reflect.<Object[]>call(type("MetadataVersion"), "values"))
                .filter(version -> level(version) > 0).toList();
            for (Object version : versions) {
                line("version", level(version), call(version, "version"), call(version, "didMetadataChange"),
                    call(version, "fetchRequestVersion"), call(version, "listOffsetRequestVersion"));
            }
            Reflect.<List<?>>get(type("server.common.Feature|server.common.Features"), "PRODUCTION_FEATURES").forEach(Versions::feature);
            for (int apiKey = 0; apiKey <= Short.MAX_VALUE; apiKey++) {
                record((short) apiKey, versions);
            }
            line("production", level(call(type("MetadataVersion"), "latestProduction")));
        } catch (IOException | RuntimeException | LinkageError thrown) {
            Throwable cause = thrown instanceof ExceptionInInitializerError ? thrown.getCause() : thrown;
            System.err.println(cause);
            System.exit(1);
        }
        Files.write(Path.of(args[1]), LINES);
    }

    private static void line(Object... words) {
        LINES.add(Arrays.stream(words).map(String::valueOf).collect(Collectors.joining(" ")));
    }

    private static short level(Object version) {
        return Reflect.<Short>call(version, "featureLevel");
    }

    private static void feature(Object feature) {
        line("feature", call(feature, "featureName"), call(feature, "latestProduction"));
        for (Object version : Reflect.<Object[]>call(feature, "featureVersions")) {
            String dependencies = new TreeMap<>(Reflect.<Map<String, Short>>call(version, "dependencies")).entrySet().stream()
                .map(entry -> entry.getKey() + " " + entry.getValue()).collect(Collectors.joining(" "));
            String name = version instanceof Enum<?> constant ? constant.name() : "-";
            line("level", level(version), name, level(call(version, "bootstrapMetadataVersion")), dependencies);
        }
    }

    private static void record(short apiKey, List<?> versions) {
        Object record;
        try {
            record = call(Classes.constant("MetadataRecordSerde", "INSTANCE"), "apiMessageFor", apiKey);
        } catch (Undrivable problem) {
            throw problem;
        } catch (RuntimeException unusedKey) {
            return;
        }
        String name = record.getClass().getSimpleName().replaceAll("(?<=[a-z0-9])(?=[A-Z])", "_").toUpperCase(Locale.ROOT);
        // A prototype's class need not be generated.
        boolean isGenerated = Arrays.stream(record.getClass().getFields()).anyMatch(field -> field.getName().equals("SCHEMAS"));
        Object[] schemas = isGenerated ? Reflect.<Object[]>get(record, "SCHEMAS") : null;
        short highest = Reflect.<Short>call(record, "highestSupportedVersion");
        for (int version = Reflect.<Short>call(record, "lowestSupportedVersion"); version <= highest; version++) {
            line("record", apiKey, version, name, since(record, version, versions),
                isGenerated ? shape(schemas[Math.min(version, schemas.length - 1)]) : "{ }");
        }
    }

    /** The first level for which a method like `partitionRecordVersion` returns at least this version, or `-`. */
    private static Object since(Object record, int recordVersion, List<?> versions) {
        String name = record.getClass().getSimpleName();
        Method selector = Reflect.method(type("MetadataVersion"), Character.toLowerCase(name.charAt(0)) + name.substring(1) + "Version", 0);
        for (Object version : selector == null ? List.of() : versions) {
            try {
                if (((Number) Reflect.invoke(selector, version)).intValue() >= recordVersion) {
                    return level(version);
                }
            } catch (RuntimeException notYetSupported) {
                continue;
            }
        }
        return "-";
    }

    private static String shape(Object fieldType) {
        if (type("protocol.types.Schema").isInstance(fieldType)) {
            StringBuilder words = new StringBuilder(Reflect.<Boolean>call(fieldType, "isNullable") ? "nullable {" : "{");
            for (Object bound : Reflect.<Object[]>call(fieldType, "fields")) {
                Object field = get(bound, "def");
                if (!type("protocol.types.TaggedFields").isInstance(get(field, "type"))) {
                    words.append(' ').append(Reflect.<String>get(field, "name")).append(' ').append(shape(get(field, "type")));
                }
            }
            return words + " }";
        }
        Optional<?> element = call(fieldType, "arrayElementType");
        return element.isPresent() ? "array " + shape(element.get()) : Reflect.<String>call(fieldType, "typeName");
    }
}

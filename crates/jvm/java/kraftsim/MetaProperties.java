package kraftsim;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.function.Predicate;

/** Makes `meta.properties` deterministic. Kafka writes the real date into it, and a directory id from an unseeded `Random`. */
final class MetaProperties {
    private static final String ID = "directory.id=";

    private MetaProperties() {
    }

    /** Rewrites a file that Kafka has just written. An id that `isGiven` stays. */
    static void fix(Path file, Predicate<String> isGiven) throws IOException {
        List<String> lines = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith("#") && line.length() > 1) {
                lines.add("#" + new Date(Clock.wallMillis));
            } else if (line.startsWith(ID) && !isGiven.test(line.substring(ID.length()))) {
                lines.add(ID + Reflect.call(Classes.type("common.Uuid"), "randomUuid"));
            } else {
                lines.add(line);
            }
        }
        Files.writeString(file, String.join("\n", lines) + "\n");
    }
}

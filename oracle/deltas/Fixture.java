import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;

/** Prints randomly grouped histories and Kafka's images of them as JSON lines, for the tests of the model. */
final class Fixture {
    private Fixture() { }

    static void print() {
        sample(List.of(Operations.Kind.TOPIC, Operations.Kind.TOPIC, Operations.Kind.TOPIC_CONFIG), 9, 4, Transition.Source.LOG);
        sample(List.of(Operations.Kind.TOPIC, Operations.Kind.ELR, Operations.Kind.MIN_ISR), 8, 2, Transition.Source.LOG);
        sample(List.of(Operations.Kind.USER), 7, 6, Transition.Source.LOG);
        sample(List.of(Operations.Kind.USER), 7, 3, Transition.Source.SNAPSHOT);
        sample(List.of(Operations.Kind.MANY_USERS), 32, 3, Transition.Source.LOG);
        sample(List.of(Operations.Kind.values()), 36, 2, Transition.Source.LOG);
    }

    /** Prints up to this many cases that differ from the reference image, and as many that do not. */
    private static void sample(List<Operations.Kind> kinds, int stepCount, int caseCount, Transition.Source source) {
        // Releases get different cases.
        var random = new SplittableRandom(MetadataVersion.LATEST_PRODUCTION.featureLevel());
        Map<String, Integer> counts = new HashMap<>();
        for (int attempt = 0; attempt < 400; attempt++) {
            History history = History.generate(random, MetadataVersion.LATEST_PRODUCTION, kinds, stepCount);
            int size = history.log.size();
            int logEnd = source == Transition.Source.LOG ? size : random.nextInt(1, size);
            var loader = new Loader(MetadataImage.EMPTY);
            List<String> groups = new ArrayList<>();
            // The first group is metadata.version alone, so that the image can be written even after a dropped delta.
            for (int start = 0, end = 1; start < logEnd && loader.faults.isEmpty();
                end = Math.min(logEnd, end + 1 + random.nextInt(size))) {
                loader.commit(history.log.subList(start, end), size);
                groups.add(json(history.log.subList(start, end)));
                start = end;
            }
            Loader.Update update = loader.last();
            String extra = loader.faults.isEmpty() ? "" : ", \"faults\": " + loader.faults.size();
            if (source == Transition.Source.SNAPSHOT) {
                var snapshot = Kafka.snapshot(history.image());
                update = Loader.loadSnapshot(update.image(), snapshot, size);
                extra += ", \"snapshot\": " + json(snapshot);
            }
            boolean differs = !Difference.between(history.images.get(update.end()), update.image()).isEmpty();
            // Faults are rare, so they have their own quota.
            if (counts.merge(!loader.faults.isEmpty() ? "fault" : differs ? "different" : "equal", 1, Integer::sum) <= caseCount) {
                System.out.printf("{\"differs\": %s, \"groups\": %s%s, \"image\": %s}%n",
                    differs, groups, extra, json(Kafka.snapshot(update.image())));
            }
        }
    }

    private static String json(List<ApiMessageAndVersion> records) {
        return records.stream().map(record -> '"' + HexFormat.of().formatHex(Kafka.serialize(record)) + '"').toList().toString();
    }
}

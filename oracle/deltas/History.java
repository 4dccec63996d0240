import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.metadata.AbortTransactionRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;

/** A generated metadata log, with the reference images: those of a node that loads one record at a time. */
final class History {
    /** An operation on an entity. It adapts to the image that it meets, so a history stays valid when steps are removed. */
    record Step(Operations.Kind kind, long seed) { }

    final List<Step> steps;
    final List<ApiMessageAndVersion> log = new ArrayList<>();
    /** By end offset. Offsets inside a transaction have no image. */
    final TreeMap<Integer, MetadataImage> images = new TreeMap<>(Map.of(0, MetadataImage.EMPTY));
    private final MetadataVersion bootstrapVersion;
    private final Loader loader = new Loader(MetadataImage.EMPTY);

    History(MetadataVersion bootstrapVersion, List<Step> steps) {
        this.bootstrapVersion = bootstrapVersion;
        this.steps = steps;
        steps.forEach(new Operations(this, bootstrapVersion)::run);
    }

    /** Most histories have few kinds of operation, so that these meet on the same entities. */
    static History generate(int seed) {
        var random = new SplittableRandom(seed);
        var themes = Operations.THEMES;
        int latest = MetadataVersion.LATEST_PRODUCTION.featureLevel();
        int level = random.nextInt(4) == 0 ? random.nextInt(MetadataVersion.IBP_3_3_IV3.featureLevel(), latest) : latest;
        return generate(random, MetadataVersion.fromFeatureLevel((short) level), themes.get(seed % themes.size()), 32);
    }

    static History generate(SplittableRandom random, MetadataVersion version, List<Operations.Kind> kinds, int stepCount) {
        return new History(version, Stream.generate(() -> new Step(kinds.get(random.nextInt(kinds.size())), random.nextLong()))
            .limit(stepCount).toList());
    }

    /** Removes steps until each remaining one is needed. */
    History shrink(Predicate<History> fails) {
        History smallest = this;
        for (int count = Math.max(1, steps.size() / 2); count > 0; count /= 2) {
            for (int end = smallest.steps.size(); end >= count; end -= count) {
                List<Step> fewer = new ArrayList<>(smallest.steps);
                fewer.subList(end - count, end).clear();
                var candidate = new History(bootstrapVersion, fewer);
                if (fails.test(candidate)) {
                    smallest = candidate;
                }
            }
        }
        return smallest == this ? this : smallest.shrink(fails);
    }

    MetadataImage image() {
        return images.lastEntry().getValue();
    }

    void append(ApiMessage message, int version) {
        var record = Kafka.roundTrip(new ApiMessageAndVersion(message, (short) version));
        log.add(record);
        loader.commit(List.of(record), 1);
        if (!loader.faults.isEmpty()) {
            throw new IllegalStateException("cannot load " + message, loader.faults.get(0));
        }
        if (message instanceof AbortTransactionRecord && !Difference.between(image(), loader.last().image()).isEmpty()) {
            throw new IllegalStateException("an aborted transaction has changed the reference image");
        }
        loader.updates.forEach(update -> images.put(update.end(), update.image()));
        loader.updates.clear();
    }
}

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** One delta: a node with the reference image at an offset loads the following records, or a snapshot. */
record Transition(History history, int start, Source source, Loader.Update update) {
    enum Source { LOG, SNAPSHOT }

    /**
     * Visits every delta between two offsets. Any way of loading a log is a sequence of these deltas, so if each gives the reference
     * image, then so does every combination of groups and snapshots.
     */
    static void forEach(History history, Consumer<Transition> visitor) {
        history.images.tailMap(0, false).forEach((end, expected) -> {
            var snapshot = Kafka.snapshot(expected);
            history.images.headMap(end, false).forEach((start, base) -> {
                visitor.accept(new Transition(history, start, Source.SNAPSHOT, Loader.loadSnapshot(base, snapshot, end)));
                Loader loader = new Loader(base).commit(history.log.subList(start, end), 1 + (start + end) % 7);
                if (loader.last().end() != end) {
                    throw new IllegalStateException("the loader did not publish offset " + (end - 1));
                }
                // The loader begins a new delta at each transaction. After a wrong image, the later ones prove nothing.
                int deltaStart = start;
                for (Loader.Update update : loader.updates) {
                    var transition = new Transition(history, deltaStart, Source.LOG, update);
                    visitor.accept(transition);
                    if (update.end() == end || !transition.causes().isEmpty()) {
                        break;
                    }
                    deltaStart = update.end();
                }
            });
        });
    }

    MetadataImage base() {
        return history.images.get(start);
    }

    MetadataImage expected() {
        return history.images.get(update.end());
    }

    List<ApiMessage> records() {
        var records = source == Source.LOG ? history.log.subList(start, update.end()) : Kafka.snapshot(expected());
        return records.stream().map(ApiMessageAndVersion::message).toList();
    }

    /** Empty if the image is right and there was no fault. */
    Set<Cause> causes() {
        if (!update.faults().isEmpty()) {
            return Set.of(Cause.ofFaults(this));
        }
        Set<Cause> causes = EnumSet.noneOf(Cause.class);
        Difference.between(expected(), update.image()).forEach(difference -> causes.add(Cause.of(this, difference)));
        return causes;
    }

    void print() {
        for (int offset = 0; offset < update.end(); offset++) {
            System.out.printf("  %s %2d %s%n", offset < start ? " " : "*", offset, history.log.get(offset).message());
        }
        System.out.println("  The node loads the marked records " + (source == Source.LOG ? "as one delta." : "from a snapshot."));
        var problems = update.faults().isEmpty() ? Difference.between(expected(), update.image()) : update.faults();
        problems.forEach(problem -> System.out.println("  " + problem));
    }
}

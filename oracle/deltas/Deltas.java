import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.metadata.MetadataRecordType;

/** Checks seeded histories, and prints one shrunk example for each cause of a difference. */
final class Deltas {
    private final Map<Cause, List<Integer>> seeds = new EnumMap<>(Cause.class);
    private final Set<MetadataRecordType> missingTypes = EnumSet.allOf(MetadataRecordType.class);
    private long deltaCount;

    public static void main(String[] arguments) {
        if (arguments[0].equals("fixture")) {
            Fixture.print();
            return;
        }
        var check = new Deltas();
        int historyCount = Integer.parseInt(arguments[0]);
        for (int seed = 1; seed <= historyCount; seed++) {
            try {
                check.run(seed);
            } catch (RuntimeException error) {
                throw new IllegalStateException("the history of seed " + seed + " failed", error);
            }
        }
        System.exit(check.report(historyCount));
    }

    private void run(int seed) {
        History history = History.generate(seed);
        history.log.forEach(record -> missingTypes.remove(MetadataRecordType.fromId(record.message().apiKey())));
        Set<Cause> causes = EnumSet.noneOf(Cause.class);
        Transition.forEach(history, delta -> {
            deltaCount++;
            causes.addAll(delta.causes());
        });
        causes.forEach(cause -> seeds.computeIfAbsent(cause, key -> new ArrayList<>()).add(seed));
    }

    private int report(int historyCount) {
        seeds.forEach((cause, found) -> {
            System.out.printf("%s: in %d of the histories; seed %d shrinks to:%n", cause, found.size(), found.get(0));
            History shrunk = History.generate(found.get(0)).shrink(history -> shortest(history, cause).isPresent());
            shortest(shrunk, cause).orElseThrow().print();
        });
        System.out.printf("checked %d deltas of %d histories%ncauses: %s%n", deltaCount, historyCount, seeds.keySet());
        if (seeds.containsKey(Cause.UNEXPLAINED)) {
            return 1;
        }
        if (!missingTypes.isEmpty()) {
            System.err.println("error: no history has " + missingTypes + ". Check more histories, or add a new type to Operations.java.");
            return 2;
        }
        return 0;
    }

    private static Optional<Transition> shortest(History history, Cause cause) {
        List<Transition> found = new ArrayList<>();
        Transition.forEach(history, delta -> {
            if (delta.causes().contains(cause)) {
                found.add(delta);
            }
        });
        return found.stream().min(Comparator.comparingInt(delta -> delta.update().end() - delta.start()));
    }
}

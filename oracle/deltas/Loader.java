import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.image.loader.MetadataBatchLoader;
import org.apache.kafka.raft.Batch;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.fault.FaultHandler;

/** Kafka's MetadataBatchLoader, called as MetadataLoader calls it. */
final class Loader {
    /** A published image, the offset after its last record, and the faults up to then. */
    record Update(int end, MetadataImage image, List<Throwable> faults) { }

    final List<Update> updates = new ArrayList<>();
    final List<Throwable> faults = new ArrayList<>();
    private final MetadataBatchLoader loader;
    private int end;

    Loader(MetadataImage base) {
        FaultHandler handler = (message, cause) -> {
            faults.add(cause);
            return new RuntimeException(message, cause);
        };
        MetadataBatchLoader.MetadataUpdater updater = (delta, image, manifest) ->
            updates.add(new Update((int) manifest.provenance().lastContainedOffset() + 1, image, List.copyOf(faults)));
        loader = Kafka.batchLoader(handler, updater);
        loader.resetToImage(base);
        end = (int) base.offset() + 1;
    }

    /** One call of handleCommit, with batches of this many records. */
    Loader commit(List<ApiMessageAndVersion> records, int batchSize) {
        for (int start = 0; start < records.size(); start += batchSize) {
            var batch = records.subList(start, Math.min(start + batchSize, records.size()));
            loader.loadBatch(Batch.data(end, 1, 0, 0, batch), LeaderAndEpoch.UNKNOWN);
            end += batch.size();
        }
        Kafka.call(loader, "maybeFlushBatches", LeaderAndEpoch.UNKNOWN, true);
        return this;
    }

    Update last() {
        return updates.get(updates.size() - 1);
    }

    static Update loadSnapshot(MetadataImage base, List<ApiMessageAndVersion> snapshot, int end) {
        try {
            MetadataDelta delta = new MetadataDelta.Builder().setImage(base).build();
            snapshot.forEach(record -> delta.replay(record.message()));
            delta.finishSnapshot();
            return new Update(end, delta.apply(Kafka.create(MetadataProvenance.class, end - 1L, 1, 0L, true)), List.of());
        } catch (RuntimeException fault) {
            return new Update(end, base, List.of(fault));
        }
    }
}

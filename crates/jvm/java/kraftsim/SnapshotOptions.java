package kraftsim;

import static kraftsim.Reflect.call;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Kafka's `ImageWriterOptions` for reporting metadata as the records of a snapshot. */
final class SnapshotOptions {
    /** 3.9 assumes this level, 3.0-IV1, until it has loaded one. */
    private static final short ASSUMED_LEVEL = 1;

    final Object instance;
    /** The metadata.version; a made-up one if the metadata has none, because a snapshot needs it. */
    final Object version;
    private final boolean hasVersion;
    private boolean isComplete = true;

    /** The argument is a `MetadataVersion`, or an `Optional` of one. */
    SnapshotOptions(Object stored) {
        Object known = stored instanceof Optional<?> optional ? optional.orElse(null) : stored;
        hasVersion = known != null && Reflect.<Short>call(known, "featureLevel") != ASSUMED_LEVEL;
        version = hasVersion ? known : call(Classes.type("MetadataVersion"), "latestProduction");
        Consumer<Object> onLoss = lost -> isComplete = false;
        Object builder = Classes.create("ImageWriterOptions$Builder", version);
        call(builder, "setMetadataVersion", version);
        call(builder, "setLossHandler", onLoss);
        Reflect.callIfPresent(builder, "setEligibleLeaderReplicasEnabled", call(version, "isElrSupported"));
        instance = call(builder, "build");
    }

    /** Sends the records that were written with these options. */
    void send(List<Object> records) {
        Bridge.PIPE.flag(hasVersion).flag(isComplete);
        Records.write(records);
    }
}

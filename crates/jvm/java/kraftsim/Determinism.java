package kraftsim;

import java.security.Provider;
import java.security.SecureRandomSpi;
import java.security.Security;
import java.util.Collections;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;

/** Replaces the JVM's own sources of randomness. Identity hashes are fixed by an option of the JVM. */
public final class Determinism {
    private static SplittableRandom ids = new SplittableRandom(0);
    private static final Random SHUFFLES = new Random(0);
    private static long threadLocalSeed;
    /** The bytes of the next random UUID, or null. */
    private static byte[] nextUuid;

    /** The source of `UUID.randomUUID`, of salts, and of the names of temporary files. */
    public static final class SeededBytes extends SecureRandomSpi {
        private static final long serialVersionUID = 1;

        /** The security framework calls this by reflection. */
        public SeededBytes() {
        }

        @Override
        protected void engineSetSeed(byte[] seed) {
        }

        @Override
        protected void engineNextBytes(byte[] bytes) {
            ids.nextBytes(bytes);
            if (nextUuid != null && bytes.length == nextUuid.length) {
                System.arraycopy(nextUuid, 0, bytes, 0, bytes.length);
                nextUuid = null;
            }
        }

        @Override
        protected byte[] engineGenerateSeed(int length) {
            return new byte[length];
        }
    }

    private static final class SeededProvider extends Provider {
        private static final long serialVersionUID = 1;

        SeededProvider() {
            super("kraftsim", "1", "random bytes from the seed of a run");
            put("SecureRandom.kraftsim", SeededBytes.class.getName());
        }
    }

    private Determinism() {
    }

    /** `Set.of` and `Map.of` iterate in an order that differs between JVMs, and Kafka sends and writes in such orders. */
    public static void fixedIteration() {
        Class<?> collections = Reflect.maybeClass("java.util.ImmutableCollections");
        Reflect.overwrite(collections, "SALT32L", "putLong", 0L);
        Reflect.overwrite(collections, "REVERSE", "putBoolean", false);
    }

    static void install() throws NoSuchFieldException {
        fixedIteration();
        Security.insertProviderAt(new SeededProvider(), 1);
        Reflect.overwrite(Collections.class, "r", "putObject", SHUFFLES);
        ThreadLocalRandom.current();
        threadLocalSeed = Reflect.unsafe("objectFieldOffset", Thread.class.getDeclaredField("threadLocalRandomSeed"));
    }

    /** Every command has its own seed, so that a process does not depend on what else the JVM has run. */
    static void seed(long seed) {
        ids = new SplittableRandom(seed);
        nextUuid = null;
        SHUFFLES.setSeed(seed);
        Reflect.unsafe("putLong", Thread.currentThread(), threadLocalSeed, seed);
    }

    static void nextUuid(byte[] bytes) {
        nextUuid = bytes;
    }
}

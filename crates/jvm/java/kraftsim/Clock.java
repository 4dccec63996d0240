package kraftsim;

/** The simulated time of the process that is running. */
final class Clock {
    static final long NEVER = Long.MAX_VALUE;
    /** The monotonic clock. */
    static long micros;
    static long wallMillis;
    /** Kafka's `Time`. */
    static Object time;

    private Clock() {
    }

    static void install() {
        Class<?> type = Classes.type("utils.Time");
        time = Reflect.proxy(type, (self, method, args) -> switch (method.getName()) {
            case "milliseconds" -> wallMillis;
            case "nanoseconds" -> micros * 1_000;
            case "hiResClockMs" -> micros / 1_000;
            case "timer" -> args[0] instanceof Long ? Classes.create("utils.Timer", self, args[0]) : Reflect.unexpected(self, method, args);
            default -> Reflect.unexpected(self, method, args);
        });
        // The formatter and several builders read this constant, and write its time into files.
        Reflect.overwrite(type, "SYSTEM", "putObject", time);
    }

    static long after(long millis) {
        return millis >= (NEVER - micros) / 1_000 ? NEVER : micros + Math.max(0, millis) * 1_000;
    }
}

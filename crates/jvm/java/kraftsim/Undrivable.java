package kraftsim;

/** The build lacks something that the bridge needs, or does something that the bridge cannot report. */
final class Undrivable extends IllegalStateException {
    private static final long serialVersionUID = 1;
    /** Kafka catches most exceptions, so the first one is also kept here. */
    private static String first;

    Undrivable(String what) {
        super(what);
        if (first == null) {
            first = what;
        }
    }

    /** The first problem since the last call, or null. */
    static String take() {
        String what = first;
        first = null;
        return what;
    }
}

package kraftsim;

import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Set;

/** Tells the user what the bridge leaves untested in this build. */
final class Notes {
    private static final Set<String> KNOWN = new HashSet<>();
    /** A note can arise while another item is being written, so it waits here. */
    private static final ArrayDeque<String> UNSENT = new ArrayDeque<>();

    private Notes() {
    }

    static void add(String note) {
        if (KNOWN.add(note)) {
            UNSENT.add(note);
        }
    }

    static void send() {
        while (!UNSENT.isEmpty()) {
            Bridge.PIPE.item(Pipe.Item.NOTE).string(UNSENT.poll());
        }
    }
}

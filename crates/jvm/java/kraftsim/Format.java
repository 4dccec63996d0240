package kraftsim;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Properties;

/** Runs `kafka-storage format`. A refusal is reported as a fatal fault. */
final class Format {
    private Format() {
    }

    static void run(Mirror mirror, ByteBuffer in) throws IOException {
        Properties properties = Server.toProperties(mirror.relocated(Pipe.properties(in)));
        File config = new File(mirror.root + ".properties");
        try (OutputStream out = new FileOutputStream(config)) {
            properties.store(out, null);
        }
        List<String> args = new ArrayList<>(List.of("format", "--config", config.toString()));
        for (int left = in.getInt(); left > 0; left--) {
            args.add(Pipe.text(in));
        }
        byte[] firstId = Pipe.bytes(in);
        Determinism.nextUuid(firstId);
        // `--standalone` draws a random UUID, which has other version bits than the given bytes may have.
        String prefix = Base64.getUrlEncoder().encodeToString(firstId).substring(0, 8);
        mirror.isGivenId = id -> id.startsWith(prefix) || args.stream().anyMatch(arg -> arg.contains(id));
        try {
            PrintStream quiet = new PrintStream(OutputStream.nullOutputStream());
            int status = Reflect.call(Classes.type("tools.StorageTool"), "execute", args.toArray(new String[0]), quiet);
            if (status != 0) {
                Faults.refused(mirror, "the tool does not accept these options");
            }
        } catch (Throwable thrown) {
            Faults.uncaught(mirror, thrown);
        }
        Mirror.delete(config);
    }
}

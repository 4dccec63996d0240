import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.jacoco.agent.rt.RT;

/** An agent that saves JaCoCo's data ten times a second. JaCoCo itself saves in a shutdown hook, and kraftsim kills its JVMs. */
public final class DumpCoverage {
    private static final long PERIOD_MS = 100;

    private DumpCoverage() {
    }

    public static void premain(String directory) {
        File target = new File(directory, ProcessHandle.current().pid() + "-" + System.currentTimeMillis() + ".exec");
        // The bridge looks for deadlocks among the threads of the main group.
        Thread thread = new Thread(Thread.currentThread().getThreadGroup().getParent(), () -> saveForever(target), "coverage");
        thread.setDaemon(true);
        thread.start();
    }

    /** Uses java.io, because the bridge traces the files of java.nio. The rename keeps a kill from leaving half a file. */
    private static void saveForever(File target) {
        File partial = new File(target + ".partial");
        try {
            while (true) {
                Thread.sleep(PERIOD_MS);
                try (OutputStream out = new FileOutputStream(partial)) {
                    out.write(RT.getAgent().getExecutionData(false));
                }
                if (!partial.renameTo(target)) {
                    throw new IOException("cannot rename " + partial);
                }
            }
        } catch (InterruptedException | IOException problem) {
            // A search that continued would report too little coverage.
            problem.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }
}

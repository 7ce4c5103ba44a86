package drd.watch;

import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.instrument.Instrumentation;
import java.nio.charset.StandardCharsets;

/** The hook of --watch-state: see docs/dev/watch.md. */
public final class Agent {
    public static void premain(String option, Instrumentation jvm) throws IOException {
        if (System.getenv("DRD_WATCH_STATE") == null) {
            return;
        }
        try (FileOutputStream out = new FileOutputStream("/dev/null")) {
            out.write("DRD state {\"hook\": \"java\"}\n".getBytes(StandardCharsets.UTF_8));
        }
    }
}

package drd;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The lines that search/trials/batch.c reads from the run. Each is one write. */
final class Report {
    private static final int LINE_MOST = 16_000; // A longer write to a pipe may be split.
    private static final FileOutputStream OUT = new FileOutputStream(FileDescriptor.out);

    private Report() {}

    private static void write(String words, List<Sleep> sleeps) {
        StringBuilder line = new StringBuilder("DRD trials ").append(words);
        for (int i = 0; sleeps != null && i < sleeps.size() && line.length() < LINE_MOST; i++) {
            line.append(' ').append(sleeps.get(i));
        }
        try {
            OUT.write(line.append('\n').toString().getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Every trial is reported, since any may have violated a property of Raft. */
    static void trial(Trial trial, boolean counts) {
        String failure = trial.failure == null ? "-" : trial.failure.name;
        write((counts ? "trial " : "rerun ") + failure + " " + trial.randomSeed, Trial.planOf(trial.slept));
    }

    /** `isReduced`: the failure needs each sleep, and none could be much shorter. */
    static void found(Trial trial, boolean isReduced) {
        write((isReduced ? "reduced " : "found ") + trial.failure.name + " " + trial.randomSeed, trial.plan);
    }

    static void end(BatchEnd.Reason reason) {
        write("end " + reason, null);
    }
}

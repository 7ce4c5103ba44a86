package drd;

import java.io.OutputStream;
import java.io.PrintStream;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The main class of a batch: it searches one test for failures, in many trials. What it finds is only a proposal,
 * which DRD then tries in a new JVM.
 */
public final class Trials {
    private static final int SURVEY_EVERY = 17;   // trials; each survey has new seeds, and so perhaps another leader
    private static final int FAILURES_FIRST = 6;  // after which a test that has never passed is given up
    private static final int ATTEMPTS_MOST = 4;   // to reduce one failure
    private static final int PLAIN_PATIENCE = 40; // trials in which a failure without sleeps may get a line
    private static final int CHECK_EVERY = 3;     // failures that are not reduced; then a plain trial must pass
    private static final int LEADS = 4;
    private static final int NOTE_PART = 3; // of the time, for failures that seem to need a long pause

    private final Options options;
    private final long began = Shim.realNanos();
    private final SplittableRandom random;
    private final Bench bench;
    private final Styles styles;
    private final Map<String, Integer> attempts = new HashMap<>();
    private final Map<String, Integer> skipped = new HashMap<>(); // failures that were not reduced
    private Survey survey;
    private int trials;
    private long warmUp;     // real ns until the second trial
    private long notesCost;  // real ns
    private Reduction note;  // the failure with the shortest long pause
    private Trial unreduced; // the best failure that has no line
    private int unreducedAt;

    private Trials(Options options) throws ReflectiveOperationException {
        this.options = options;
        random = new SplittableRandom(options.seed);
        bench = new Bench(options, began);
        styles = new Styles(random.split());
    }

    public static void main(String[] arguments) throws Exception {
        PrintStream nowhere = new PrintStream(new OutputStream() {
            @Override
            public void write(int one) {}

            @Override
            public void write(byte[] bytes, int offset, int length) {}
        });
        Trials search = new Trials(new Options(arguments));
        System.setOut(nowhere); // Nobody reads a batch's logs.
        System.setErr(nowhere);
        Runtime.getRuntime().addShutdownHook(new Thread(search::reportExit));
        BatchEnd.Reason reason = BatchEnd.Reason.DONE;
        try {
            search.run();
        } catch (BatchEnd end) {
            reason = end.reason;
        }
        search.reportRest();
        Report.end(reason);
        Runtime.getRuntime().halt(0);
    }

    /** Starting a JVM is worth its cost only if the trials then take as long. */
    private boolean goesOn() {
        long elapsed = Shim.realNanos() - began;
        boolean hasWaited = unreduced != null && isUrgent(unreduced) && trials - unreducedAt > PLAIN_PATIENCE;
        return trials < options.runs && !hasWaited && elapsed < Math.max(options.sliceNs, 2 * warmUp);
    }

    private void run() throws BatchEnd, InterruptedException {
        begin();
        while (goesOn()) {
            int surveyEvery = Chance.hasDrawn && styles.isRepeating() ? 2 : SURVEY_EVERY;
            Trial trial = trials % surveyEvery == 0 ? survey() : count(styles.next(survey));
            if (trial.failure != null) {
                examine(trial);
            }
            if (options.endsIfSwept && styles.isSwept()) {
                throw new BatchEnd(BatchEnd.Reason.SWEPT);
            }
        }
    }

    private Trial count(Trial trial) throws BatchEnd, InterruptedException {
        trials += bench.run(trial, true).isOnlyLate ? 0 : 1;
        return trial;
    }

    private Trial survey() throws BatchEnd, InterruptedException {
        boolean yields = survey == null ? trials % 2 == 1 : Computing.yields(survey.randomSeed);
        Trial trial = new Trial(Computing.seed(random, yields), random.nextLong(), Collections.emptyList());
        Survey next = new Survey(trial, options.check);
        trial.survey = next;
        count(trial);
        survey = trial.failure == null ? next : survey;
        return trial;
    }

    /** The test must pass twice. It may need to skip the set-up of its class, or fresh static fields. */
    private void begin() throws BatchEnd, InterruptedException {
        Trial failed = null;
        while (survey == null) {
            if (trials == FAILURES_FIRST || trials == options.runs) {
                throw new BatchEnd(BatchEnd.Reason.UNSUITED);
            }
            Trial trial = survey();
            failed = trial.failure == null ? failed : trial;
            warmUp = warmUp == 0 ? Shim.realNanos() - began : warmUp;
        }
        if (failed != null) {
            keepUnreduced(failed);
        }
        if (trials == options.runs || passesPlainly(false) || passesPlainly(true)) {
            return;
        }

        bench.plainFailures.clear();
        bench.setsUpOnce = true;
        if (passesPlainly(false)) {
            return;
        }
        bench.setsUpOnce = false;
        bench.renewsAlways = true;
        bench.renew();
        if (!passesPlainly(false) && !passesPlainly(true)) {
            unreduced = null;
            throw new BatchEnd(BatchEnd.Reason.UNSUITED);
        }
        bench.plainFailures.clear();
    }

    /** A flaky test may fail by chance, so a second attempt has another schedule. */
    private boolean passesPlainly(boolean hasNewSchedule) throws BatchEnd, InterruptedException {
        long schedule = hasNewSchedule ? random.nextLong() : survey.scheduleSeed;
        Trial trial = new Trial(survey.randomSeed, schedule, Collections.emptyList());
        Survey warm = new Survey(trial, options.check);
        trial.survey = warm;
        survey = bench.run(trial, false).failure == null ? warm : survey;
        return trial.failure == null;
    }

    /** Makes sure that a failed trial has left nothing behind that fails the next one. */
    private void recover() throws BatchEnd, InterruptedException {
        if (passesPlainly(false) || passesPlainly(true) || passesPlainly(true)) {
            return;
        }
        bench.renewsAfterFailure = true;
        bench.renew();
        if (!passesPlainly(false) && !passesPlainly(true)) {
            throw new BatchEnd(BatchEnd.Reason.WORN);
        }
        bench.plainFailures.clear();
    }

    /** Whether the failure would set the exit status. */
    private boolean isUrgent(Trial trial) {
        return options.check == null ? trial.sleptNs() <= Sleep.SHORT_MOST : trial.failure.isAtCheck;
    }

    private static long pauseOf(Trial trial) {
        long longest = 0;
        for (Trial.Slept sleep : trial.suspects()) {
            boolean hasGrown = sleep.ns > sleep.planned.ns; // Most of such a sleep came after the failure.
            longest = Math.max(longest, hasGrown ? sleep.planned.ns : sleep.ns);
        }
        return longest;
    }

    /** Any test fails after a pause that is long enough, so such failures get only a part of the time. */
    private boolean isWorthReducing(Trial trial) {
        long pause = pauseOf(trial);
        long known = options.known.getOrDefault(trial.failure.name, Long.MAX_VALUE);
        if (trial.isOnlyLate || known <= Sleep.SHORT_MOST || pause > known / 2) {
            return false;
        }
        if (attempts.getOrDefault(trial.failure.name, 0) >= ATTEMPTS_MOST * (trial.failure.isAtCheck ? 4 : 1)) {
            return false;
        }
        boolean hasTime = notesCost * NOTE_PART <= Shim.realNanos() - began;
        if (options.check != null) {
            return trial.failure.isAtCheck || hasTime && pause <= Sleep.SHORT_MOST;
        }
        return hasTime ? pause / 4 <= options.noteNs : pause <= Sleep.SHORT_MOST && known == Long.MAX_VALUE;
    }

    private void keepUnreduced(Trial trial) {
        boolean isKnown = options.known.containsKey(trial.failure.name);
        if (!isKnown && (unreduced == null || isUrgent(trial) && !isUrgent(unreduced))) {
            unreduced = trial;
            unreducedAt = trials;
        }
    }

    private void examine(Trial found) throws BatchEnd, InterruptedException {
        if (found.slept.isEmpty() || !isWorthReducing(found)) {
            if (found.slept.isEmpty()) {
                keepUnreduced(found.failedWith(Collections.emptyList()));
            }
            if (skipped.merge(found.failure.name, 1, Integer::sum) % CHECK_EVERY == 1) {
                recover();
            }
            return;
        }

        long start = Shim.realNanos();
        Reduction reduction = new Reduction(bench, survey, random, found.failure);
        attempts.merge(found.failure.name, 1, Integer::sum);
        try {
            recover();
            reduction.run(found);
            if (reduction.isWhole && bench.run(reduction.best.plain(), false).failure != null) {
                reduction.isWhole = false; // The sleeps may have nothing to do with it.
                recover();
            }
        } finally {
            take(found, reduction);
        }
        notesCost += Shim.realNanos() - start;
        if (reduction.isWhole && isUrgent(reduction.best)) {
            throw new BatchEnd(BatchEnd.Reason.DONE);
        }
    }

    private void take(Trial found, Reduction reduction) {
        Trial best = reduction.best;
        if (!reduction.isWhole) {
            List<Sleep> suspects = Trial.planOf((best == null ? found : best).suspects());
            suspects.subList(0, Math.min(LEADS, suspects.size())).forEach(styles::addLead);
            if (best != null || found.failure.isAtCheck) {
                keepUnreduced(best == null ? found.failedWith(suspects) : best);
            }
            return;
        }

        options.known.put(best.failure.name, best.sleptNs());
        if (unreduced != null && unreduced.failsLike(best.failure) && (isUrgent(best) || !isUrgent(unreduced))) {
            unreduced = null;
        }
        if (isUrgent(best) || best.sleptNs() <= Sleep.SHORT_MOST) {
            report(reduction);
        } else if (best.sleptNs() < options.noteNs) {
            note = reduction;
            options.noteNs = best.sleptNs();
        }
    }

    /** Sleeps that were shortened may be too short in a new JVM. */
    private static void report(Reduction reduction) {
        Report.found(reduction.best, true);
        if (reduction.longer != reduction.best) {
            Report.found(reduction.longer, false);
        }
    }

    /** The project has ended the JVM in the middle of a trial. */
    private void reportExit() {
        if (Hook.policy instanceof Trial && survey != null && !options.known.containsKey(Failure.ofExit().name)) {
            Trial trial = (Trial) Hook.policy;
            trial.failure = Failure.ofExit();
            Report.trial(trial, true);
            Report.found(trial.failedWith(Trial.planOf(trial.suspects())), false);
        }
        reportRest();
        Report.end(survey == null ? BatchEnd.Reason.UNSUITED : BatchEnd.Reason.WORN);
        Runtime.getRuntime().halt(0);
    }

    private void reportRest() {
        if (unreduced != null && isUrgent(unreduced)) {
            Report.found(unreduced, false);
        }
        if (note != null) {
            report(note);
        } else if (unreduced != null && !isUrgent(unreduced) && options.noteNs == Long.MAX_VALUE) {
            Report.found(unreduced, false);
        }
    }
}

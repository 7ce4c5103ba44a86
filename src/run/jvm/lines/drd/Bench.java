package drd;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Runs trials, and keeps one trial's leftover state from failing the next. */
final class Bench {
    private static final long LOOK_MS = 500; // of simulated time, between looks at the real clock
    private static final long SETTLE_NS = 20 * Sleep.MS;
    private static final long TEARDOWN_MS = 5000;
    private static final int HANG_TIMES = 3;
    private static final long HANG_MARGIN = 70_000 * Sleep.MS; // Many tests wait for a minute before they fail.
    private static final int THREADS_MORE = 600;

    private final Options options;
    private final Method run;
    private final long deadline;
    private ClassLoader loader = ClassLoader.getSystemClassLoader();
    private long longestPass; // simulated ns
    private int threadsMost = Integer.MAX_VALUE;
    private boolean isRenewalDue;
    private boolean hasFailed; // with sleeps, since the last renewal

    final Set<String> plainFailures = new HashSet<>(); // that have come without any sleep
    boolean renewsAfterFailure;
    boolean renewsAlways;
    boolean setsUpOnce; // The methods that run once for a class run once for all trials.

    private final class TestThread extends Thread {
        List<?> failures;
        Failure failure;

        TestThread() {
            super("main");
            setContextClassLoader(loader);
        }

        @Override
        public void run() {
            try {
                failures = (List<?>) run.invoke(null, options.testClass, options.method);
                failure = failures == null || failures.isEmpty()
                              ? null
                              : Failure.of((Throwable) failures.get(0), options.check);
            } catch (InvocationTargetException e) {
                failure = Failure.of(e.getCause(), options.check);
            } catch (IllegalAccessException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    Bench(Options options, long began) throws ReflectiveOperationException {
        this.options = options;
        run = Class.forName(options.main).getMethod("trial", String.class, String.class);
        deadline = began + options.limitNs;
    }

    /** The next trial gets new copies of the project's classes. */
    void renew() {
        isRenewalDue = true;
    }

    private void prepare(Trial trial) throws BatchEnd {
        if (Thread.activeCount() > threadsMost || Hook.generation == ProjectLoader.GENERATIONS - 1) {
            throw new BatchEnd(BatchEnd.Reason.WORN);
        }
        Hook.skipsClassSetUp = setsUpOnce;
        if (isRenewalDue) {
            loader = new ProjectLoader();
            Hook.skipsClassSetUp = false;
            if (hasFailed) { // The trial may not have stopped its servers.
                Hook.abandoned = Thread.getAllStackTraces().keySet();
            }
            isRenewalDue = false;
            hasFailed = false;
            Shim.pass(SETTLE_NS);
        }
        for (Place place : Place.all()) {
            place.reset();
        }
        for (Sleep sleep : trial.plan) {
            sleep.place.addSleep(sleep);
        }
        Chance.begin(trial.randomSeed);
        Computing.begin(trial.randomSeed);
        Shim.trial(trial.scheduleSeed);
    }

    /** Returns whether the test has ended. */
    private boolean await(Thread test, long began) throws BatchEnd, InterruptedException {
        long limit =
            longestPass == 0 ? options.hangNs : Math.min(options.hangNs, HANG_TIMES * longestPass + HANG_MARGIN);
        while (test.isAlive() && System.nanoTime() - began < Math.max(limit, HANG_TIMES * longestPass)) {
            if (Shim.realNanos() > deadline) {
                throw new BatchEnd(BatchEnd.Reason.DONE);
            }
            test.join(LOOK_MS);
        }
        return !test.isAlive();
    }

    /** `counts`: the trial is a run of the search, and no experiment. */
    Trial run(Trial trial, boolean counts) throws BatchEnd, InterruptedException {
        prepare(trial);
        TestThread test = new TestThread();
        long began = System.nanoTime();
        Hook.test = test;
        Hook.policy = trial;
        test.start();
        boolean hasEnded = await(test, began);
        trial.failure = hasEnded ? test.failure : Failure.ofHang(Hook.test, options.check);
        if (trial.survey != null) {
            trial.survey.finish();
            trial.survey = null;
        }
        if (trial.failure == null && test.failures == null) {
            throw new BatchEnd(BatchEnd.Reason.UNSUITED);
        }
        if (trial.failure == null) {
            longestPass = Math.max(longestPass, System.nanoTime() - began);
            threadsMost = Math.min(threadsMost, Thread.activeCount() + THREADS_MORE);
        }

        boolean isTimeLimit = trial.failure != null && trial.failure.isTimeLimit && !trial.failure.isAtCheck;
        trial.isOnlyLate =
            isTimeLimit && !trial.slept.isEmpty() && 2 * trial.sleptNs() > System.nanoTime() - began - longestPass;
        if (trial.failure != null && trial.slept.isEmpty()) {
            plainFailures.add(trial.failure.name);
        }

        settle(trial, test);
        isRenewalDue = renewsAlways || test.isAlive() || trial.failure != null && renewsAfterFailure;
        hasFailed |= trial.failure != null && !trial.slept.isEmpty() || !hasEnded;
        Report.trial(trial, counts && !trial.isOnlyLate);
        return trial;
    }

    /** A test that hangs gets the chance to release its ports and files. */
    private static void settle(Trial trial, Thread test) throws InterruptedException {
        for (Sleep sleep : trial.plan) {
            sleep.place.sleeps = null;
        }
        if (test.isAlive()) {
            Hook.test.interrupt();
            test.join(TEARDOWN_MS);
        }
        do {
            Shim.pass(SETTLE_NS);
        } while (trial.sleepers > 0);
        Hook.policy = new Policy();
    }
}

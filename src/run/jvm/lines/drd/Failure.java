package drd;

import java.util.concurrent.TimeoutException;

/** How a trial failed. Two failures are the same if their names are. */
final class Failure {
    private static final int CAUSES_MOST = 16;

    final String name; // KIND@INNER@OUTER: the exception, and its innermost and outermost lines in the tests' code
    final boolean isAtCheck;
    boolean isTimeLimit; // The framework has ended the test.
    final long began;    // Hook.step when the test came to the inner line
    final long thrown;   // ... and to the innermost of all its lines, about

    private Failure(String kind, StackTraceElement[] stack, boolean isAtCheck) {
        Place inner = null;
        Place outer = null;
        long latest = 0;
        for (StackTraceElement frame : stack) {
            Place place = Place.find(frame);
            if (place != null && place.has(Place.IN_TEST_CODE)) {
                inner = inner == null ? place : inner;
                outer = place;
            }
            latest = Math.max(latest, place == null ? 0 : lastStepIn(place));
        }
        name = inner == null ? kind : kind + "@" + inner.name + "@" + outer.name;
        this.isAtCheck = isAtCheck;
        began = inner == null || inner.lastTestStep == 0 ? Hook.step : inner.lastTestStep;
        thrown = Math.max(began, latest);
    }

    /** A check such as assertTrue(log.flush()) fails after the calls of its line. */
    private static long lastStepIn(Place line) {
        long latest = line.lastTestStep;
        Place inside = Place.find(line.name + "+1");
        for (int calls = 2; inside != null; inside = Place.find(line.name + "+" + calls++)) {
            latest = Math.max(latest, inside.lastTestStep);
        }
        return latest;
    }

    /** `check` is the line at which a report says that the test failed; it may be null. */
    static Failure of(Throwable thrown, String check) {
        Throwable named = null;
        boolean isAtCheck = false;
        Throwable cause = thrown;
        for (int i = 0; cause != null && i < CAUSES_MOST; i++, cause = cause.getCause()) {
            named = named == null && hasTestCode(cause.getStackTrace()) ? cause : named;
            isAtCheck |= has(cause.getStackTrace(), check);
        }
        named = named == null ? thrown : named;
        Failure failure = new Failure(named.getClass().getName(), named.getStackTrace(), isAtCheck);
        failure.isTimeLimit = isTimeLimit(thrown);
        return failure;
    }

    private static boolean isTimeLimit(Throwable thrown) {
        String kind = thrown.getClass().getName();
        StackTraceElement[] stack = thrown.getStackTrace();
        boolean isOfJupiter = stack.length > 0 && stack[0].getClassName().startsWith("org.junit.jupiter.engine.");
        return kind.endsWith(".TestTimedOutException") || kind.endsWith(".ThreadTimeoutException") ||
            thrown instanceof TimeoutException && isOfJupiter;
    }

    static Failure ofHang(Thread test, String check) {
        StackTraceElement[] stack = test.getStackTrace();
        return new Failure("hang", stack, has(stack, check));
    }

    static Failure ofExit() {
        return new Failure("System.exit", new StackTraceElement[0], false);
    }

    private static boolean has(StackTraceElement[] stack, String line) {
        for (StackTraceElement frame : stack) {
            if ((frame.getFileName() + ":" + frame.getLineNumber()).equals(line)) {
                return true;
            }
        }
        return false;
    }

    private static boolean hasTestCode(StackTraceElement[] stack) {
        for (StackTraceElement frame : stack) {
            Place place = Place.find(frame);
            if (place != null && place.has(Place.IN_TEST_CODE)) {
                return true;
            }
        }
        return false;
    }
}

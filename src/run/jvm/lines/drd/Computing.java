package drd;

import java.util.SplittableRandom;

/**
 * Simulated time stands still while a thread computes. So this class lets a little time pass after each stretch of
 * work, and more and more time if the thread seems to wait in a loop.
 */
final class Computing {
    private static final int YIELDING_ONE_IN = 4;
    private static final int STRETCH = 32_768;  // visits
    private static final int POLL_WEIGHT = 256; // Such a visit counts this many times.
    private static final int SPIN_WEIGHT = 16;
    private static final long VISIT_NS = 10;
    private static final int FRESH_VISITS = 20; // A thread that reaches such a place does not only wait.
    private static final int SWITCHES_MOST = 4; // Threads that take turns are working together.
    private static final long WAKE_UP_NS = 100_000;
    private static final int YIELDS_MOST = 2000;
    private static final long NAP_LEAST = Sleep.MS / 2;
    private static final long NAP_SHORT = 8 * Sleep.MS;
    private static final int NAPS_SHORT = 60;
    private static final long OWED_LEAST = 100_000; // Less is not worth a switch of threads.
    private static final long NAP_MOST = 200 * Sleep.MS;
    private static final ThreadLocal<Loop> LOOPS = new ThreadLocal<>();

    static boolean isTimed;
    private static int yields;
    private static boolean testYields; // also after it has woken another thread

    private static long owed; // ns
    private static int weight;
    private static int visits;
    private static int spins;
    private static int switches;
    private static int flags;
    private static boolean hasFreshPlace;

    private static final class Loop {
        int naps; // in a row
        long nap;
        long wokeAt;
    }

    private Computing() {}

    static void count(Place place, Thread thread, boolean isSwitch) {
        visits++;
        switches += isSwitch ? 1 : 0;
        flags |= place.flags;
        hasFreshPlace |= place.visits < FRESH_VISITS;
        weight += place.has(Place.SYNCHRONIZES | Place.POLLS) ? POLL_WEIGHT : 1;
        if (weight >= STRETCH && isTimed) {
            stretchEnds(thread);
        }
    }

    static void spin(Thread thread) {
        flags |= Place.POLLS;
        weight += SPIN_WEIGHT;
        spins++;
        if (weight >= STRETCH) {
            stretchEnds(thread);
        }
    }

    /**
     * On a real machine, other threads usually finish their work while the test wakes up. Without this, a test would
     * lose half of such races, and no sleep could be shown to be the cause.
     */
    static void testResumes(boolean hasWaited) {
        if (isTimed && (hasWaited || testYields && yields++ < YIELDS_MOST)) {
            Shim.pass(WAKE_UP_NS);
        }
    }

    /** Some tests pass only if the threads that they wake are quick, and others only if those are slow. */
    static boolean yields(long randomSeed) {
        return randomSeed % YIELDING_ONE_IN == 0;
    }

    static long seed(SplittableRandom random, boolean yields) {
        return (long) random.nextInt(1 << 24) * YIELDING_ONE_IN + (yields ? 0 : 1);
    }

    static void begin(long randomSeed) {
        testYields = yields(randomSeed);
        yields = 0;
        owed = 0;
        reset();
    }

    private static void reset() {
        weight = 0;
        visits = 0;
        spins = 0;
        switches = 0;
        flags = 0;
        hasFreshPlace = false;
    }

    /**
     * A test that fills a log must not run into its time limit, but other threads also count and log while they poll.
     * The simulator itself times a loop that reads the clock, which may be a timer that is catching up.
     */
    private static boolean seemsToWait(Thread thread) {
        boolean polls = (flags & (Place.SYNCHRONIZES | Place.POLLS)) != 0 && (flags & Place.READS_CLOCK) == 0;
        boolean isWorkingTest = thread == Hook.test && (flags & Place.WRITES) != 0;
        return polls && !isWorkingTest && !hasFreshPlace && switches <= SWITCHES_MOST;
    }

    /** A loop may also be long and finite, so naps grow long only after many rounds. */
    private static long napAfter(Loop loop, boolean staysShort) {
        if (staysShort || loop.naps == 0) {
            return NAP_LEAST;
        }
        if (loop.naps < NAPS_SHORT) {
            return Math.min(NAP_SHORT, 2 * loop.nap);
        }
        return Math.min(NAP_MOST, loop.nap + loop.nap / 16);
    }

    private static void stretchEnds(Thread thread) {
        owed += visits * VISIT_NS;
        boolean isSpin = spins * SPIN_WEIGHT >= STRETCH;
        boolean waits = isSpin || seemsToWait(thread);
        reset();
        if (!waits) {
            long work = owed < OWED_LEAST ? 0 : owed;
            owed -= work;
            Shim.pass(work);
            return;
        }

        Loop loop = LOOPS.get();
        if (loop == null) {
            loop = new Loop();
            LOOPS.set(loop);
        }
        loop.naps = System.nanoTime() - loop.wokeAt < Sleep.MS ? loop.naps + 1 : -1;
        loop.nap = loop.naps < 0 ? 0 : napAfter(loop, thread == Hook.test && !isSpin);
        Shim.pass(loop.nap);
        loop.wokeAt = System.nanoTime();
    }
}

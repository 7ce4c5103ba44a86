package drd;

import java.nio.ByteBuffer;

/** Calls to DRD's shim. They are in agent/natives.c, and their results are recorded. */
final class Shim {
    static final long SIMULATED = 1;
    static final long HAS_DELAYS = 2;

    private Shim() {}

    /**
     * Returns null without DRD. Otherwise: the flags, the seed of `delays`, and the seed of the program's random
     * numbers. Five numbers follow for each `sleep` step: its index, key, first visit, last visit and nanoseconds.
     */
    static native long[] plan();

    /** Reports that a loaded class has the place of this step. */
    static native void placed(int step);

    /**
     * Sleeps, and records that. An interrupt neither ends the sleep nor gets lost. `step` and `stack` may be absent.
     */
    static native void sleep(String place, int visit, long ns, int step, String stack);

    /** Lets simulated time pass for this thread. The run does not list that as a delay. */
    static native void pass(long ns);

    /** Begins a trial. The simulator's choices follow from this seed from now on. */
    static native void trial(long seed);

    static native long realNanos();

    /** The simulated time in ns. Reading it takes no time and leaves no record, so the run does not replay. */
    static native ByteBuffer clock();
}

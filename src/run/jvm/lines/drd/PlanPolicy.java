package drd;

import java.util.SplittableRandom;

/** The sleeps of a run's plan: those that it lists, and those that the seed of its `delays` step chooses. */
final class PlanPolicy extends Policy {
    private static final int HEADER = 3;
    private static final int STEP = 5;
    private static final int FRAMES = 12;
    private static final int STACKS_MOST = 64;
    private static final int VISITS_MOST = 20;
    // As in trace/delay.h: sleeps take at most this time, plus a share of the run's.
    private static final long ALLOWANCE = 450 * Sleep.MS;
    private static final int ONE_IN = 5;

    private final long[] plan;
    private final boolean hasDelays;
    private final long longest;
    private final int oneIn; // of the places that follow other threads
    private final long began = System.nanoTime();
    private long spent;
    private int stacks;
    private Place testPlace;

    PlanPolicy(long[] plan) {
        this.plan = plan;
        hasDelays = (plan[0] & Shim.HAS_DELAYS) != 0;
        SplittableRandom random = new SplittableRandom(plan[1]);
        longest = 4 * Sleep.MS << 2 * random.nextInt(4);
        oneIn = 2 << random.nextInt(longest > 20 * Sleep.MS ? 8 : 5);
    }

    @Override
    void add(Place place) {
        for (int i = HEADER; i + STEP <= plan.length; i += STEP) {
            if ((int) plan[i + 1] == place.key) {
                int first = (int) Math.min(plan[i + 2], Integer.MAX_VALUE);
                int last = (int) Math.min(plan[i + 3], Integer.MAX_VALUE);
                place.addSleep(new Sleep(place, first, last, plan[i + 4], (int) plan[i]));
                Shim.placed((int) plan[i]);
            }
        }
    }

    @Override
    void visit(Place place, Thread thread, boolean followsOthers) {
        int visit = place.visits;
        if (thread == Hook.test && place.has(Place.IN_TEST_CODE)) {
            testPlace = place;
        }
        if (place.sleeps != null) {
            for (Sleep sleep : place.sleeps) {
                if (sleep.isDue(visit)) {
                    Shim.sleep(place.name, visit, sleep.ns, sleep.step, stacks++ < STACKS_MOST ? stack(thread) : null);
                }
            }
        } else if (hasDelays && followsOthers && visit <= VISITS_MOST) {
            delay(place, visit);
        }
    }

    private void delay(Place place, int visit) {
        long luck = Chance.mix(plan[1], place.key) >>> 1;
        if (luck % oneIn != 0) {
            return;
        }
        long ns = longest / 4 + (luck >>> 16) % (longest * 3 / 4);
        if (spent + ns <= ALLOWANCE + (System.nanoTime() - began) / ONE_IN) {
            spent += ns;
            Shim.sleep(place.name, visit, ns, -1, null);
        }
    }

    /** The thread's name, the test's place, and the frames, each on a line. */
    private String stack(Thread thread) {
        StringBuilder text = new StringBuilder(thread.getName().replace('\n', ' ')).append('\n');
        text.append(testPlace == null ? "" : testPlace.name);
        int frames = 0;
        for (StackTraceElement frame : new Throwable().getStackTrace()) {
            if (!frame.getClassName().startsWith("drd.") && frames++ < FRAMES) {
                text.append('\n').append(frame.getClassName()).append('.').append(frame.getMethodName());
                text.append('(').append(frame.getFileName()).append(':').append(frame.getLineNumber()).append(')');
            }
        }
        return text.toString();
    }
}

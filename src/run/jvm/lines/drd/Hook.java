package drd;

import java.util.Collections;
import java.util.Set;

/**
 * What the rewritten classes call. DRD runs one thread at a time, so these fields need no lock. A lock would also
 * order the program's threads.
 */
public final class Hook {
    private static final int STEP_VISITS = 3; // Later visits of a line of the test are probably polling.
    private static final Error ABANDONED = new Abandoned();
    private static final ThreadLocal<int[]> INITIALIZERS = new ThreadLocal<>();

    static Policy policy = new Policy();
    static int generation; // of the project's classes; see ProjectLoader
    static Thread test;    // the thread that runs the test method, or will do so
    static long step;      // counts the visits of all places
    static long progress;  // counts the steps that the test has taken

    static Set<Thread> abandoned = Collections.emptySet(); // They end if they run classes of an earlier generation.
    static boolean skipsClassSetUp;

    private static int initializers; // that are running, in all threads
    private static Thread lastThread;
    private static int lastFlags;

    private static final class Abandoned extends Error {
        private static final long serialVersionUID = 1;

        Abandoned() {
            super("DRD has abandoned the trial that started this thread", null, false, false);
        }
    }

    private Hook() {}

    public static int idOf(Place place, int classGeneration) {
        return classGeneration << Place.ID_BITS | place.id;
    }

    static Place placeOf(int id) {
        return Place.BY_ID[id & Place.BY_ID.length - 1];
    }

    public static void at(int id) {
        if (id >>> Place.ID_BITS != generation) {
            if (abandoned.contains(Thread.currentThread())) {
                Shim.pass(Sleep.MS); // A library may catch the error and try again at once.
                throw ABANDONED;
            }
            return;
        }
        if (isInitializing()) {
            return;
        }

        Place place = placeOf(id);
        Thread thread = Thread.currentThread();
        boolean isSwitch = thread != lastThread;
        boolean followsOthers = isSwitch || (lastFlags & Place.SYNCHRONIZES) != 0;
        Computing.count(place, thread, isSwitch);
        if (thread == test && followsOthers) {
            Computing.testResumes(isSwitch);
        }
        lastThread = thread;
        lastFlags = place.flags;
        place.visits++;
        step++;
        if (place.has(Place.BEGINS_TEST)) {
            test = thread;
        }
        if (thread == test) {
            place.testVisits++;
            place.lastTestStep = step;
            progress += isTestStep(place, thread) ? 1 : 0;
        }
        policy.visit(place, thread, followsOthers);
    }

    /** A library's loop has made another round without any effect. */
    public static void spins() {
        Computing.spin(Thread.currentThread());
    }

    public static boolean skipsClassSetUp() {
        return skipsClassSetUp;
    }

    static boolean isTestStep(Place place, Thread thread) {
        return thread == test && place.has(Place.IN_TEST_CODE) && place.testVisits <= STEP_VISITS;
    }

    /** Only a JVM's first trial runs static initializers. Their visits do not count, so a plan suits any trial. */
    static boolean isInitializing() {
        int[] depth = initializers > 0 ? INITIALIZERS.get() : null;
        return depth != null && depth[0] > 0;
    }

    public static void initializerBegins() {
        if (INITIALIZERS.get() == null) {
            INITIALIZERS.set(new int[1]);
        }
        INITIALIZERS.get()[0]++;
        initializers++;
    }

    public static void initializerEnds() {
        INITIALIZERS.get()[0]--;
        initializers--;
    }
}

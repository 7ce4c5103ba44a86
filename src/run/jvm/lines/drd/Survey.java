package drd;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a passing trial without sleeps shows: where threads have just synchronized, and when the test looks at what
 * they did. A pause anywhere between two synchronizations has much the same effect, so one place stands for all.
 */
final class Survey {
    private static final ByteBuffer CLOCK = Shim.clock().order(ByteOrder.nativeOrder());
    private static final long CALL_NS = 1500; // MAILBOX_CALL_COST
    private static final int VISITS_MOST = 400_000;
    private static final int RARE_MOST = 20; // visits of a place
    private static final int REPEATS_MOST = 3;
    private static final long EVERY_NS_MOST = 400 * Sleep.MS;
    private static final int CHECK_WEIGHT = 2;
    private static final int REPORTED_WEIGHT = 8;
    private static final int REPORTED_MOMENTS = 4; // The test may have read the value a little before its check.

    final long randomSeed;
    final long scheduleSeed;
    final List<Moment> moments = new ArrayList<>();
    final List<Place> testSteps = new ArrayList<>();
    final List<Visit> ofTest = new ArrayList<>();  // by the test's thread, in the product
    final List<Place> places = new ArrayList<>();  // that were visited
    final List<Place> entered = new ArrayList<>(); // ... right after a synchronization

    private final String check;
    private final List<Visit> visits = new ArrayList<>();
    private final Map<Place, Integer> counts = new HashMap<>();
    private boolean haveOthersRun;
    private boolean hasWritten;
    private Thread lastThread;
    private long lastTime;

    /** What a thread has done just before a visit. */
    enum After {
        NOTHING,
        SYNCHRONIZING,
        CALLING, // It has made a system call, which it needs in order to wake a waiting thread.
        WAITING; // Other threads have run.

        boolean isCall() {
            return this == CALLING || this == WAITING;
        }
    }

    static final class Visit {
        final Place place;
        final int number;
        final Thread thread;
        final boolean isOfTest;
        final long time;
        After after;

        Visit(Place place, Thread thread, long time, After after) {
            this.place = place;
            this.thread = thread;
            this.time = time;
            this.after = after;
            number = place.visits;
            isOfTest = thread == Hook.test;
        }
    }

    /** The test takes a step after other threads have run. */
    static final class Moment {
        final long time;
        int weight = 1;

        Moment(long time) {
            this.time = time;
        }
    }

    Survey(Trial trial, String check) {
        randomSeed = trial.randomSeed;
        scheduleSeed = trial.scheduleSeed;
        this.check = check;
    }

    void add(Place place, Thread thread, boolean followsOthers) {
        long time = CLOCK.getLong(0);
        After after = followsOthers || hasWritten ? After.SYNCHRONIZING : After.NOTHING;
        after = thread != lastThread ? After.WAITING : time - lastTime >= CALL_NS ? After.CALLING : after;
        lastThread = thread;
        lastTime = time;
        haveOthersRun |= thread != Hook.test;
        if (Hook.isTestStep(place, thread)) {
            addStep(place, time);
        } else if ((after.isCall() || place.visits <= RARE_MOST) && visits.size() < VISITS_MOST) {
            visits.add(new Visit(place, thread, time, after));
        }
        hasWritten = place.has(Place.WRITES);
    }

    private void addStep(Place place, long time) {
        if (haveOthersRun || moments.isEmpty()) {
            moments.add(new Moment(time));
            haveOthersRun = false;
        }
        if (place.testVisits == 1) {
            testSteps.add(place);
        }
        boolean isReported = place.name.equals(check);
        int weight = isReported ? REPORTED_WEIGHT : place.has(Place.CHECKS) ? CHECK_WEIGHT : 1;
        for (int i = Math.max(0, moments.size() - (isReported ? REPORTED_MOMENTS : 1)); i < moments.size(); i++) {
            moments.get(i).weight = Math.max(moments.get(i).weight, weight);
        }
    }

    void finish() {
        moments.add(new Moment(lastTime));
        for (Place place : Place.all()) {
            if (place.visits > 0) {
                places.add(place);
                counts.put(place, place.visits);
            }
        }
        moveToRarePlaces();
        Set<Place> distinct = new LinkedHashSet<>();
        for (Visit visit : visits) {
            if (visit.after != After.NOTHING) {
                distinct.add(visit.place);
            }
            if (visit.isOfTest && visit.after != After.NOTHING) {
                ofTest.add(visit);
            }
        }
        entered.addAll(distinct);
    }

    /** A thread often synchronizes in a helper that all threads use. Its next rare place is easier to find again. */
    private void moveToRarePlaces() {
        After pending = After.NOTHING;
        for (Visit visit : visits) {
            pending = visit.after.compareTo(pending) > 0 ? visit.after : pending;
            if (isRare(visit.place)) {
                visit.after = pending;
                pending = After.NOTHING;
            }
        }
        visits.removeIf(visit -> !visit.after.isCall() && !isRare(visit.place));
        thinOut();
    }

    /** A loop may fill the time between two moments. Only the latest visits of each of its places stay. */
    private void thinOut() {
        List<Visit> kept = new ArrayList<>();
        Map<Place, Integer> later = new HashMap<>();
        int moment = moments.size() - 1;
        for (int i = visits.size() - 1; i >= 0; i--) {
            Visit visit = visits.get(i);
            for (; moment > 0 && visit.time <= moments.get(moment - 1).time; moment--) {
                later.clear();
            }
            if (later.merge(visit.place, 1, Integer::sum) <= REPEATS_MOST) {
                kept.add(visit);
            }
        }
        Collections.reverse(kept);
        visits.clear();
        visits.addAll(kept);
    }

    int visitsOf(Place place) {
        return counts.getOrDefault(place, 0);
    }

    boolean isRare(Place place) {
        return visitsOf(place) <= RARE_MOST;
    }

    private int visitsUntil(long time) {
        int low = 0;
        for (int high = visits.size(); low < high;) {
            int middle = (low + high) >>> 1;
            if (visits.get(middle).time <= time) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** The visits in the `ns` before the moment. */
    List<Visit> visitsBefore(Moment moment, long ns) {
        return visits.subList(visitsUntil(moment.time - ns), visitsUntil(moment.time));
    }

    /** Visits are numbered differently from trial to trial, so a rare place gets the sleep at all of them. */
    Sleep sleepAt(Place place, int visit, long ns) {
        int count = Math.max(visitsOf(place), visit);
        if (count <= RARE_MOST && count * ns <= EVERY_NS_MOST) {
            return new Sleep(place, 1, count, ns);
        }
        return new Sleep(place, visit, visit, ns);
    }
}

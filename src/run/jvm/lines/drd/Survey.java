package drd;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * What a passing trial without sleeps shows: where threads have just synchronized, and when the test looks at what
 * they did. A pause anywhere between two synchronizations has much the same effect, so the first place stands for all.
 */
final class Survey {
    private static final int VISITS_MOST = 400_000;
    private static final int EVERY_MOST = 20; // A place with more visits gets sleeps at single visits.
    private static final long EVERY_NS_MOST = 400 * Sleep.MS;
    private static final int CHECK_WEIGHT = 4;
    private static final int REPORTED_WEIGHT = 1000;

    final long randomSeed;
    final long scheduleSeed;
    final List<Place> testSteps = new ArrayList<>();
    final List<Place> places = new ArrayList<>();  // that were visited
    final List<Place> entered = new ArrayList<>(); // ... right after a synchronization

    private final String check;
    private final List<Visit> visits = new ArrayList<>();
    private final List<Moment> moments = new ArrayList<>();
    private final Map<Place, Integer> counts = new HashMap<>();
    private boolean haveOthersRun;

    static final class Visit {
        final Place place;
        final int number;
        final Thread thread;
        final boolean isOfTest;
        final long time = System.nanoTime();

        Visit(Place place, Thread thread) {
            this.place = place;
            this.thread = thread;
            number = place.visits;
            isOfTest = thread == Hook.test;
        }
    }

    /** The test takes a step after other threads have run. */
    static final class Moment {
        final long time = System.nanoTime();
        final int visits; // before it
        int weight = 1;

        Moment(int visits) {
            this.visits = visits;
        }
    }

    Survey(Trial trial, String check) {
        randomSeed = trial.randomSeed;
        scheduleSeed = trial.scheduleSeed;
        this.check = check;
    }

    void add(Place place, Thread thread, boolean followsOthers) {
        if (Hook.isTestStep(place, thread)) {
            addStep(place);
        } else if (followsOthers && visits.size() < VISITS_MOST) {
            haveOthersRun |= thread != Hook.test;
            visits.add(new Visit(place, thread));
        }
    }

    private void addStep(Place place) {
        if (haveOthersRun) {
            moments.add(new Moment(visits.size()));
            haveOthersRun = false;
        }
        if (place.testVisits == 1) {
            testSteps.add(place);
        }
        if (!moments.isEmpty()) {
            Moment last = moments.get(moments.size() - 1);
            int weight = place.name.equals(check) ? REPORTED_WEIGHT : place.has(Place.CHECKS) ? CHECK_WEIGHT : 1;
            last.weight = Math.max(last.weight, weight);
        }
    }

    void finish() {
        moments.add(new Moment(visits.size()));
        Set<Place> distinct = new LinkedHashSet<>();
        for (Visit visit : visits) {
            distinct.add(visit.place);
        }
        entered.addAll(distinct);
        for (Place place : Place.all()) {
            if (place.visits > 0) {
                places.add(place);
                counts.put(place, place.visits);
            }
        }
    }

    int visitsOf(Place place) {
        return counts.getOrDefault(place, 0);
    }

    /** Moments before a check are more likely. Half of the time, those before the reported check are preferred. */
    Moment drawMoment(SplittableRandom random) {
        int most = random.nextBoolean() ? REPORTED_WEIGHT : CHECK_WEIGHT;
        long total = 0;
        Moment drawn = null;
        for (Moment moment : moments) {
            int weight = Math.min(moment.weight, most);
            total += weight;
            drawn = random.nextLong(total) < weight ? moment : drawn;
        }
        return drawn;
    }

    /** The visits in the `ns` before the moment. */
    List<Visit> visitsBefore(Moment moment, long ns) {
        int first = moment.visits;
        while (first > 0 && visits.get(first - 1).time >= moment.time - ns) {
            first--;
        }
        return visits.subList(first, moment.visits);
    }

    /** Visits are numbered differently from trial to trial, so a rare place gets the sleep at all of them. */
    Sleep sleepAt(Place place, int visit, long ns) {
        int count = Math.max(visitsOf(place), visit);
        if (count <= EVERY_MOST && count * ns <= EVERY_NS_MOST) {
            return new Sleep(place, 1, count, ns);
        }
        return new Sleep(place, visit, visit, ns);
    }
}

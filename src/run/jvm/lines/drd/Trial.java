package drd;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** One run of the test: its seeds and sleeps, and its result. */
final class Trial extends Policy {
    private static final int SLEPT_MOST = 4000;
    private static final int TRAIL_FRAMES = 4;
    private static final int TRAIL_MOST = 63;

    final long randomSeed;
    final long scheduleSeed;
    final List<Sleep> plan;
    long growsTo;  // ns; a sleep is extended up to this while the test goes on without the sleeper
    Survey survey; // may be null
    boolean keepsTrail;

    Failure failure; // null: the test passed
    final List<Slept> slept = new ArrayList<>();
    int sleepers;
    boolean isOnlyLate; // Its sleeps alone have used up much of the test's time limit, so its failure says nothing.

    /** A sleep that has happened, between two values of Hook.step. */
    static final class Slept {
        final Sleep planned;
        final Thread thread = Thread.currentThread();
        final int visit;
        final long from = Hook.step;
        long to = Long.MAX_VALUE;
        long ns;
        Set<String> methods;                         // on its stack, if the trial keeps a trail
        final List<Sleep> trail = new ArrayList<>(); // the same sleep at the next places of those methods

        Slept(Sleep planned) {
            this.planned = planned;
            visit = planned.place.visits;
        }
    }

    Trial(long randomSeed, long scheduleSeed, List<Sleep> plan) {
        this.randomSeed = randomSeed;
        this.scheduleSeed = scheduleSeed;
        this.plan = plan;
    }

    Trial with(List<Sleep> other) {
        return new Trial(randomSeed, scheduleSeed, other);
    }

    Trial plain() {
        return with(Collections.emptyList());
    }

    /** This trial's result, with a plan that should repeat it. */
    Trial failedWith(List<Sleep> other) {
        Trial copy = with(other);
        copy.failure = failure;
        copy.slept.addAll(slept);
        return copy;
    }

    boolean failsLike(Failure other) {
        return failure != null && failure.name.equals(other.name);
    }

    @Override
    void visit(Place place, Thread thread, boolean followsOthers) {
        if (survey != null) {
            survey.add(place, thread, followsOthers);
        }
        if (keepsTrail) {
            extendTrail(place, thread);
        }
        Sleep[] sleeps = place.sleeps;
        for (int i = 0; sleeps != null && i < sleeps.length && slept.size() < SLEPT_MOST; i++) {
            if (sleeps[i].isDue(place.visits)) {
                sleep(new Slept(sleeps[i]));
                return;
            }
        }
    }

    private void sleep(Slept sleep) {
        slept.add(sleep);
        sleep.methods = keepsTrail ? callingMethods() : null;
        sleepers++;
        for (long end = sleep.planned.ns; sleep.ns < end;) {
            long progress = Hook.progress;
            long slice = end - sleep.ns;
            sleep.ns = end;
            Shim.pass(slice);
            end = Hook.progress == progress ? end : Math.min(4 * end, growsTo);
        }
        sleepers--;
        sleep.to = ++Hook.step;
    }

    private static Set<String> callingMethods() {
        Set<String> methods = new HashSet<>();
        for (StackTraceElement frame : new Throwable().getStackTrace()) {
            if (methods.size() < TRAIL_FRAMES && Place.find(frame) != null) {
                methods.add(frame.getClassName() + "." + frame.getMethodName());
            }
        }
        return methods;
    }

    private void extendTrail(Place place, Thread thread) {
        for (int i = slept.size() - 1; i >= 0; i--) {
            Slept last = slept.get(i);
            if (last.thread == thread) {
                if (last.trail.size() < TRAIL_MOST && last.methods.contains(place.method)) {
                    last.trail.add(new Sleep(place, place.visits, place.visits, last.ns));
                }
                return;
            }
        }
    }

    /** Sleeps that went on while the test made its check come first. A long or recent sleep comes before others. */
    List<Slept> suspects() {
        List<Slept> before = new ArrayList<>(slept);
        before.removeIf(sleep -> sleep.from > failure.thrown);
        before.sort((a, b) -> Double.compare(suspicion(b), suspicion(a)));
        return before;
    }

    private double suspicion(Slept sleep) {
        double distance = 2 + failure.began - sleep.to;
        if (sleep.to > failure.began) {
            return 1e30 / (2 + Math.abs(failure.began - sleep.from));
        }
        return sleep.ns / Math.sqrt(distance);
    }

    /** The steps of a plan that repeats these sleeps. A sleep that has grown becomes a step of its own. */
    static List<Sleep> planOf(List<Slept> sleeps) {
        Map<Object, Sleep> steps = new LinkedHashMap<>();
        for (Slept sleep : sleeps) {
            if (sleep.ns == sleep.planned.ns) {
                steps.put(sleep.planned, sleep.planned);
            } else {
                steps.put(sleep, new Sleep(sleep.planned.place, sleep.visit, sleep.visit, sleep.ns));
            }
        }
        return new ArrayList<>(steps.values());
    }

    long sleptNs() {
        long sum = 0;
        for (Slept sleep : slept) {
            sum += sleep.ns;
        }
        return sum;
    }
}

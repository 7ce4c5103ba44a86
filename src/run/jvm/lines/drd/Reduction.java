package drd;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Reduces the sleeps of a failed trial to the few that it needs, at the last place that works, and as short as they can
 * be.
 */
final class Reduction {
    private static final int RERUNS_MOST = 36; // to leave sleeps out
    private static final int FEW = 3;          // sleeps
    private static final int FAILURES_WANTED = 2;
    private static final int FAILURES_IN_DOUBT = 5;
    private static final long SHORTEST = Sleep.MS / 2;

    private final Bench bench;
    private final Survey survey;
    private final SplittableRandom random;
    private final Failure failure;
    private int reruns;

    Trial best;      // the latest trial that failed with fewer or shorter sleeps; null: the failure has not come back
    Trial longer;    // the same before its sleeps were shortened; may be null
    boolean isWhole; // The sleeps fail the test under most schedules, and are as short as they can be.

    Reduction(Bench bench, Survey survey, SplittableRandom random, Failure failure) {
        this.bench = bench;
        this.survey = survey;
        this.random = random;
        this.failure = failure;
    }

    void run(Trial found) throws BatchEnd, InterruptedException {
        if (!repeat(found)) {
            return;
        }
        leaveOut();
        if (best.plan.size() > FEW || !strengthen()) {
            return;
        }
        if (best.plan.size() == 1) {
            slide();
        }
        longer = best;
        shorten();
        isWhole = true;
    }

    private boolean adopts(Trial trial) throws BatchEnd, InterruptedException {
        reruns++;
        trial.keepsTrail = trial.plan.size() == 1;
        boolean fails = bench.run(trial, false).failsLike(failure) && !trial.slept.isEmpty();
        best = fails ? trial : best;
        return fails;
    }

    private boolean adopts(List<Sleep> plan) throws BatchEnd, InterruptedException {
        return adopts(best.with(plan));
    }

    /** Without the other sleeps, the visit that mattered may have another number. */
    private List<Sleep> widened(List<Sleep> plan) {
        List<Sleep> wide = new ArrayList<>();
        for (Sleep sleep : plan) {
            wide.add(sleep.first == sleep.last ? survey.sleepAt(sleep.place, sleep.first, sleep.ns) : sleep);
        }
        return wide;
    }

    /** The first suspects are often enough. */
    private boolean repeat(Trial found) throws BatchEnd, InterruptedException {
        List<Sleep> suspects = Trial.planOf(found.suspects());
        for (int count = 1; count < suspects.size(); count *= 4) {
            if (adopts(found.with(widened(suspects.subList(0, count))))) {
                return true;
            }
        }
        return !suspects.isEmpty() && (adopts(found.with(suspects)) || adopts(found.with(suspects)));
    }

    /** Halves first, since one sleep is usually the cause. Then ever smaller parts are left out. */
    private void leaveOut() throws BatchEnd, InterruptedException {
        for (int parts = 2; best.plan.size() > 1 && reruns < RERUNS_MOST;) {
            List<Sleep> plan = Trial.planOf(best.suspects());
            if (plan.size() < 2) {
                if (plan.size() == 1) {
                    adopts(plan);
                }
                return;
            }
            int count = Math.min(parts, plan.size());
            if (leavesOutOneOf(plan, count)) {
                parts = Math.max(2, parts - 1);
            } else if (parts == 2 && mergesIntoOne() || count == plan.size()) {
                return;
            } else {
                parts *= 2;
            }
        }
    }

    private boolean leavesOutOneOf(List<Sleep> plan, int parts) throws BatchEnd, InterruptedException {
        for (int part = parts - 1; part >= 0 && reruns < RERUNS_MOST; part--) {
            List<Sleep> rest = new ArrayList<>(plan);
            rest.subList(part * plan.size() / parts, (part + 1) * plan.size() / parts).clear();
            if (adopts(rest)) {
                return true;
            }
        }
        return false;
    }

    /** Sleeps may only add up, or one may only outlast another. The threads that slept longest get one long sleep. */
    private boolean mergesIntoOne() throws BatchEnd, InterruptedException {
        Map<Thread, Long> totals = new LinkedHashMap<>();
        Map<Thread, Trial.Slept> chief = new HashMap<>();
        for (Trial.Slept sleep : best.suspects()) {
            totals.merge(sleep.thread, sleep.ns, Long::sum);
            chief.putIfAbsent(sleep.thread, sleep);
        }
        List<Thread> threads = new ArrayList<>(totals.keySet());
        threads.sort((a, b) -> Long.compare(totals.get(b), totals.get(a)));
        long others = best.plan.size() <= FEW ? best.sleptNs() : 0;
        for (Thread thread : threads.subList(0, Math.min(FEW, threads.size()))) {
            Trial.Slept sleep = chief.get(thread);
            long ns = Math.max(others, totals.get(thread) * 3 / 2);
            if (adopts(Collections.singletonList(new Sleep(sleep.planned.place, sleep.visit, sleep.visit, ns)))) {
                return true;
            }
        }
        return false;
    }

    /**
     * A new JVM has other times of network and disk. If the failure also comes without sleeps, they may only have
     * changed who draws which random number. Then they must fail the test with any seed, many times in a row.
     */
    private boolean isSturdy(List<Sleep> plan) throws BatchEnd, InterruptedException {
        Trial before = best;
        boolean isDoubtful = bench.plainFailures.contains(failure.name);
        int wanted = isDoubtful ? FAILURES_IN_DOUBT : FAILURES_WANTED;
        int spare = isDoubtful ? 0 : 1;
        while (wanted > 0 && spare >= 0) {
            long seed = isDoubtful ? Computing.seed(random, Computing.yields(before.randomSeed)) : before.randomSeed;
            if (adopts(new Trial(seed, random.nextLong(), plan))) {
                wanted--;
            } else {
                spare--;
            }
        }
        if (wanted > 0 || isDoubtful && !adopts(before.with(plan))) {
            best = before;
            return false;
        }
        return true;
    }

    private boolean strengthen() throws BatchEnd, InterruptedException {
        if (isSturdy(widened(best.plan))) {
            return true;
        }
        List<Sleep> stronger = new ArrayList<>();
        for (Sleep sleep : best.plan) {
            int first = Math.max(1, sleep.first - 2);
            stronger.add(new Sleep(sleep.place, first, sleep.last + 2, 2 * sleep.ns));
        }
        return isSturdy(stronger);
    }

    /** The last place at which the sleep still fails the test is just before what the test depends on. */
    private void slide() throws BatchEnd, InterruptedException {
        List<Trial.Slept> suspects = best.suspects();
        List<Sleep> trail = suspects.isEmpty() ? Collections.emptyList() : suspects.get(0).trail;
        Trial before = best;
        int fails = -1;
        for (int passes = trail.size(); passes - fails > 1;) {
            int middle = (fails + passes) / 2;
            if (adopts(widened(trail.subList(middle, middle + 1)))) {
                fails = middle;
            } else {
                passes = middle;
            }
        }
        if (best != before && !isSturdy(best.plan)) {
            best = before;
        }
    }

    private List<Sleep> scaled(List<Sleep> plan, long longest, long ns) {
        List<Sleep> all = new ArrayList<>();
        for (Sleep sleep : plan) {
            all.add(sleep.lasting(Math.max(SHORTEST, (long) ((double) sleep.ns * ns / longest) / 10_000 * 10_000)));
        }
        return all;
    }

    /** Whether the pauses are short in all decides the failure's rank, so that comes first. */
    private void shorten() throws BatchEnd, InterruptedException {
        List<Sleep> plan = best.plan;
        long longest = 0;
        for (Sleep sleep : plan) {
            longest = Math.max(longest, sleep.ns);
        }
        if (best.sleptNs() <= Sleep.SHORT_MOST) {
            return;
        }
        long even = Sleep.SHORT_MOST / (best.slept.size() + 1);
        if (even >= SHORTEST && even < longest && adopts(scaled(plan, longest, even))) {
            return;
        }
        if (plan.size() == 1 && plan.get(0).first < plan.get(0).last && !best.suspects().isEmpty()) {
            int visit = best.suspects().get(0).visit;
            List<Sleep> once = Collections.singletonList(new Sleep(plan.get(0).place, visit, visit, longest));
            plan = adopts(once) ? once : plan;
        }
        if (best.sleptNs() <= Sleep.SHORT_MOST) {
            return;
        }

        long passes = Sleep.SHORT_MOST / Math.max(1, best.slept.size());
        if (passes < longest && adopts(scaled(plan, longest, passes))) {
            return;
        }
        for (long fails = longest; fails > 2 * passes;) {
            long middle = (long) Math.sqrt((double) fails * passes);
            if (adopts(scaled(plan, longest, middle))) {
                fails = middle;
            } else {
                passes = middle;
            }
        }
    }
}

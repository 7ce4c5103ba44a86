package drd;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** Chooses the sleeps of the next trial. Each style looks for one kind of flaky test, and they take turns. */
final class Styles {
    private static final int SLEEPS_MOST = 300;
    private static final int MOMENTS_MOST = 64;
    private static final long GROWS_TO = 256 * Sleep.MS;
    private static final long GRAIN = Sleep.MS / 100;
    private static final int CHOICES = 16;
    private static final int TAIL_CALLS = 4;
    private static final double[] WEIGHT_AFTER = {1, 4, 9, 9}; // by Survey.After
    private static final int WORN_ONE_IN = 3;
    private static final int REPEATS_MOST = 40;
    private static final int LEADS = 3;

    private enum Style {
        TAILS,
        TAILS_POLL,
        OVERTAKE,
        OVERTAKE_POLL,
        LAG,
        SLOW_TEST,
        SLOW_CALL,
        SCATTER,
        SCATTER_LONG,
        STALL,
        STALL_LONG,
        LEADS
    }

    private static final Style[] TURNS = {
        Style.TAILS,      Style.OVERTAKE,     Style.TAILS_POLL, Style.OVERTAKE_POLL, Style.TAILS,
        Style.LAG,        Style.SLOW_TEST,    Style.TAILS_POLL, Style.SCATTER,       Style.OVERTAKE_POLL,
        Style.TAILS,      Style.STALL,        Style.OVERTAKE,   Style.SLOW_CALL,     Style.LEADS,
        Style.TAILS_POLL, Style.SCATTER_LONG, Style.LAG,        Style.STALL_LONG};

    private final SplittableRandom random;
    private final Map<Style, Map<Place, Integer>> triesByStyle = new HashMap<>();
    private final Map<Place, Sleep> plan = new LinkedHashMap<>();
    private final List<Sleep> leads = new ArrayList<>();
    private Map<Place, Integer> tries;
    private Survey survey;
    private boolean hasNewPlace;
    private int repeats; // trials in a row without a new place
    private int turn;
    private long left; // ns that further sleeps of the plan may take

    Styles(SplittableRandom random) {
        this.random = random;
    }

    /** The sleep was near a failure that has not come back. */
    void addLead(Sleep sleep) {
        leads.add(sleep);
    }

    boolean isRepeating() {
        return repeats > 0;
    }

    boolean isSwept() {
        return repeats > REPEATS_MOST;
    }

    /** A style that has tried all its places mostly gives up its turn. */
    Trial next(Survey latest) {
        survey = latest;
        Style style;
        do {
            style = TURNS[turn++ % TURNS.length];
            draw(style);
        } while (!hasNewPlace && random.nextInt(WORN_ONE_IN) > 0);

        repeats = hasNewPlace ? 0 : repeats + 1;
        for (Place place : plan.keySet()) {
            tries.merge(place, 1, Integer::sum);
        }
        Trial trial = new Trial(survey.randomSeed, survey.scheduleSeed, new ArrayList<>(plan.values()));
        trial.growsTo = style == Style.LAG || style == Style.TAILS && random.nextBoolean() ? GROWS_TO : 0;
        return trial;
    }

    private void draw(Style style) {
        hasNewPlace = false;
        tries = triesByStyle.computeIfAbsent(style, unused -> new HashMap<>());
        plan.clear();
        switch (style) {
        case TAILS: tails(between(4, 19)); break;
        case TAILS_POLL: tails(between(60, 500)); break;
        case SLOW_CALL: slowCalls(between(10, 8000)); break;
        case OVERTAKE: overtake(between(8, 30)); break;
        case OVERTAKE_POLL: overtake(between(110, 500)); break;
        case LAG: lag(); break;
        case SLOW_TEST: slowTest(between(2, 400)); break;
        case SCATTER: scatter(between(1, 19)); break;
        case SCATTER_LONG: scatter(between(32, 400)); break;
        case STALL: stall(between(100, 1500)); break;
        case STALL_LONG: stall(between(1500, 8000)); break;
        default: followLeads(); break;
        }
    }

    /** Each doubling is equally likely. */
    private long between(double leastMs, double mostMs) {
        double ms = leastMs * Math.pow(mostMs / leastMs, random.nextDouble());
        return Math.max(1, (long) (ms * Sleep.MS / GRAIN)) * GRAIN;
    }

    private <T> T any(List<T> list) {
        return list.get(random.nextInt(list.size()));
    }

    /** The moments in a random order. Those before a check tend to come first. */
    private List<Survey.Moment> moments() {
        Map<Survey.Moment, Double> keys = new HashMap<>();
        for (Survey.Moment moment : survey.moments) {
            keys.put(moment, -Math.log(1 - random.nextDouble()) / moment.weight);
        }
        List<Survey.Moment> all = new ArrayList<>(survey.moments);
        all.sort((a, b) -> Double.compare(keys.get(a), keys.get(b)));
        return all.subList(0, Math.min(all.size(), MOMENTS_MOST));
    }

    private double promiseOf(Survey.Visit visit) {
        double weight = WEIGHT_AFTER[visit.after.ordinal()] * (survey.isRare(visit.place) ? 3 : 1);
        double tried = 1 + tries.getOrDefault(visit.place, 0);
        return plan.containsKey(visit.place) ? 0 : weight / (tried * tried);
    }

    /** Prefers the end of the list, and places that have had few sleeps. Returns null if it finds none. */
    private Survey.Visit choose(List<Survey.Visit> visits, boolean mayBeOfTest) {
        Survey.Visit best = null;
        for (int i = 0; i < CHOICES && !visits.isEmpty(); i++) {
            int distance = Math.min((int) Math.pow(visits.size() + 1, random.nextDouble()), visits.size());
            Survey.Visit visit = i % 2 == 0 ? visits.get(visits.size() - distance) : any(visits);
            if ((mayBeOfTest || !visit.isOfTest) && promiseOf(visit) > (best == null ? 0 : promiseOf(best))) {
                best = visit;
            }
        }
        return best;
    }

    private boolean hasRoom() {
        return left > 0 && plan.size() < SLEEPS_MOST;
    }

    private void add(Sleep sleep) {
        if (hasRoom() && plan.putIfAbsent(sleep.place, sleep) == null) {
            left -= sleep.totalNs();
            hasNewPlace |= !tries.containsKey(sleep.place);
        }
    }

    private List<List<Survey.Visit>> byThread(List<Survey.Visit> visits) {
        Map<Thread, List<Survey.Visit>> lists = new LinkedHashMap<>();
        for (Survey.Visit visit : visits) {
            lists.computeIfAbsent(visit.thread, thread -> new ArrayList<>()).add(visit);
        }
        return new ArrayList<>(lists.values());
    }

    /**
     * A thread wakes the test, and only then finishes its work. Nobody waits for what a thread does after its last
     * system calls, so all threads can sleep there in one trial.
     */
    private void tails(long longest) {
        left = 2000 * Sleep.MS + 8 * longest;
        for (Survey.Moment moment : moments()) {
            for (List<Survey.Visit> visits : byThread(survey.visitsBefore(moment, hasRoom() ? longest : 0))) {
                boolean wakesLate = random.nextInt(3) == 0;
                visits.removeIf(visit -> wakesLate ? visit.after != Survey.After.WAITING : !visit.after.isCall());
                int calls = Math.min(visits.size(), 1 + random.nextInt(TAIL_CALLS));
                Survey.Visit visit = choose(visits.subList(visits.size() - calls, visits.size()), false);
                if (visit != null && random.nextInt(4) > 0) {
                    add(survey.sleepAt(visit.place, visit.number, gapOf(visit, moment) + between(1, 16)));
                }
            }
        }
    }

    private static long gapOf(Survey.Visit visit, Survey.Moment moment) {
        return (moment.time - visit.time) / GRAIN * GRAIN;
    }

    /**
     * The test reads what another thread has yet to write: threads sleep until just after the test has looked. The
     * test may wait for some of them, so each sleep also outlasts the later ones.
     */
    private void overtake(long longest) {
        left = 1000 * Sleep.MS + 4 * longest;
        for (Survey.Moment moment : moments()) {
            List<Survey.Visit> visits = survey.visitsBefore(moment, longest);
            List<Survey.Visit> chosen = new ArrayList<>();
            for (int i = 2 + random.nextInt(6); i > 0; i--) {
                Survey.Visit visit = choose(visits, false);
                if (visit != null && !chosen.contains(visit)) {
                    chosen.add(visit);
                }
            }
            chosen.sort((a, b) -> Long.compare(b.time, a.time));
            long later = 0;
            for (int i = 0; i < chosen.size() && later <= longest; i++) {
                Survey.Visit visit = chosen.get(i);
                long ns = gapOf(visit, moment) + later + between(0.3, 2);
                add(survey.sleepAt(visit.place, visit.number, ns));
                later += ns;
            }
        }
    }

    /** Many threads are a little slow. Those that the test does not wait for fall far behind. */
    private void lag() {
        left = between(30, 600);
        double longest = 1 << random.nextInt(4);
        for (Survey.Moment moment : moments()) {
            List<Survey.Visit> visits = survey.visitsBefore(moment, between(2, 200));
            for (int i = 2 << random.nextInt(4); i > 0; i--) {
                Survey.Visit visit = choose(visits, false);
                if (visit != null) {
                    add(survey.sleepAt(visit.place, visit.number, between(longest / 16, longest)));
                }
            }
        }
    }

    /** A few threads pause for so long that a timer fires. A thread that does little is as likely as any. */
    private void stall(long ns) {
        left = ns * (1 + random.nextInt(6));
        for (Survey.Moment moment : moments()) {
            List<List<Survey.Visit>> threads = byThread(survey.visitsBefore(moment, hasRoom() ? ns : 0));
            Survey.Visit visit = threads.isEmpty() ? null : choose(any(threads), true);
            if (visit != null) {
                add(survey.sleepAt(visit.place, visit.number, ns));
            }
        }
    }

    /** Another thread, or a timer, overtakes the test. */
    private void slowTest(long ns) {
        left = 8 * ns + 100 * Sleep.MS;
        for (int i = 0; i < survey.testSteps.size(); i++) {
            add(new Sleep(any(survey.testSteps), 1, 1, ns));
        }
    }

    /** The same, but the test is inside the product. */
    private void slowCalls(long ns) {
        left = 8 * ns;
        for (int i = 0; i < CHOICES && hasRoom(); i++) {
            Survey.Visit visit = choose(survey.ofTest, true);
            if (visit != null) {
                add(survey.sleepAt(visit.place, visit.number, ns));
            }
        }
    }

    /** Threads of the product race with each other, at any place. */
    private void scatter(long longest) {
        left = between(300, 1500);
        int count = Math.max(2, survey.places.size() >> 2 + random.nextInt(4));
        for (int i = 0; i < count && hasRoom() && !survey.places.isEmpty(); i++) {
            boolean isAnywhere = survey.entered.isEmpty() || random.nextBoolean();
            Place place = any(isAnywhere ? survey.places : survey.entered);
            long ns = between(longest / 4.0 / Sleep.MS, (double) longest / Sleep.MS);
            add(survey.sleepAt(place, 1 + random.nextInt(survey.visitsOf(place)), ns));
        }
    }

    private void followLeads() {
        left = 1000 * Sleep.MS;
        for (int i = 0; i < LEADS && !leads.isEmpty(); i++) {
            Sleep lead = any(leads);
            add(survey.sleepAt(lead.place, lead.first, lead.ns << random.nextInt(3)));
            hasNewPlace = true;
        }
    }
}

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
    private static final long GROWS_TO = 256 * Sleep.MS;
    private static final long MARGIN_LEAST = Sleep.MS / 4;
    private static final int CHOICES = 3;

    private final SplittableRandom random;
    private final Map<Place, Integer> tries = new HashMap<>();
    private final Map<Place, Sleep> plan = new LinkedHashMap<>();
    private final List<Sleep> leads = new ArrayList<>();
    private Survey survey;
    private long left; // ns that further sleeps of the plan may take

    Styles(SplittableRandom random) {
        this.random = random;
    }

    /** The sleep was near a failure that has not come back. */
    void addLead(Sleep sleep) {
        leads.add(sleep);
    }

    Trial next(Survey latest, int turn, boolean mayBeLong) {
        survey = latest;
        plan.clear();
        long growsTo = 0;
        switch (turn % (mayBeLong ? 12 : 4)) {
        case 0:
        case 2:
        case 6:
            lagBehind();
            growsTo = GROWS_TO;
            break;
        case 1: aim(between(4, 19), false); break;
        case 3: scatter(between(1, 19)); break;
        case 4:
        case 8: aim(between(64, 400), false); break;
        case 5: slowTest(between(4, 400)); break;
        case 7: scatter(between(32, 400)); break;
        case 9: aim(between(100, 1500), true); break;
        case 10: followLeads(); break;
        default: aim(between(1500, 8000), true); break;
        }
        if (!mayBeLong && turn % 8 == 7) {
            slowTest(between(1, 19));
        }

        Trial trial = new Trial(survey.randomSeed, survey.scheduleSeed, new ArrayList<>(plan.values()));
        trial.growsTo = growsTo;
        return trial;
    }

    /** Each doubling is equally likely. */
    private long between(double leastMs, double mostMs) {
        double ms = leastMs * Math.pow(mostMs / leastMs, random.nextDouble());
        return Math.max(1, (long)(ms * 100)) * (Sleep.MS / 100);
    }

    private <T> T any(List<T> list) {
        return list.get(random.nextInt(list.size()));
    }

    /** Prefers the end of the list, and places that have had few sleeps. */
    private Survey.Visit late(List<Survey.Visit> visits) {
        Survey.Visit best = null;
        for (int i = 0; i < CHOICES; i++) {
            int distance = (int)Math.pow(visits.size() + 1, random.nextDouble());
            Survey.Visit visit = visits.get(visits.size() - Math.min(distance, visits.size()));
            if (best == null || tries.getOrDefault(visit.place, 0) < tries.getOrDefault(best.place, 0)) {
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
            tries.merge(sleep.place, 1, Integer::sum);
        }
    }

    /** The test is woken, and reads what another thread has yet to write. Sleeps that the test waits for stay short. */
    private void lagBehind() {
        left = between(30, 600);
        double longest = 1 << random.nextInt(4);
        for (int i = 0; i < SLEEPS_MOST && hasRoom();) {
            List<Survey.Visit> visits = survey.visitsBefore(survey.drawMoment(random), between(2, 200));
            for (int count = 1 << random.nextInt(6); count > 0; count--, i++) {
                Survey.Visit visit = visits.isEmpty() ? null : late(visits);
                if (visit != null && !visit.isOfTest) {
                    add(survey.sleepAt(visit.place, visit.number, between(longest / 16, longest)));
                }
            }
        }
    }

    /**
     * Some threads sleep until just after the test has looked, as when it polls. With `lastsInFull`, they sleep for so
     * long that a timer may fire.
     */
    private void aim(long longest, boolean lastsInFull) {
        left = lastsInFull ? 2 * longest : 6 * longest;
        for (int moments = 1 << random.nextInt(4); moments > 0 && hasRoom(); moments--) {
            Survey.Moment moment = survey.drawMoment(random);
            Map<Thread, List<Survey.Visit>> byThread = new LinkedHashMap<>();
            for (Survey.Visit visit : survey.visitsBefore(moment, longest)) {
                byThread.computeIfAbsent(visit.thread, thread -> new ArrayList<>()).add(visit);
            }
            List<List<Survey.Visit>> threads = new ArrayList<>(byThread.values());
            for (int count = threads.isEmpty() ? 0 : 1 + random.nextInt(threads.size()); count > 0; count--) {
                List<Survey.Visit> visits = threads.remove(random.nextInt(threads.size()));
                Survey.Visit visit = random.nextBoolean() ? late(visits) : any(visits);
                long margin = MARGIN_LEAST + between(0.1, Math.max(1, longest / 4.0 / Sleep.MS));
                long gap = (moment.time - visit.time) / MARGIN_LEAST * MARGIN_LEAST;
                add(survey.sleepAt(visit.place, visit.number, lastsInFull ? longest : gap + margin));
            }
        }
    }

    /** Another thread, or a timer, overtakes the test. */
    private void slowTest(long longest) {
        left = 8 * longest + 100 * Sleep.MS;
        for (int i = 0; i < survey.testSteps.size() / 2 + 1 && !survey.testSteps.isEmpty(); i++) {
            add(new Sleep(any(survey.testSteps), 1, 1, longest));
        }
    }

    /** Threads of the product race with each other, at any place. */
    private void scatter(long longest) {
        left = between(300, 1500);
        int count = Math.max(2, survey.places.size() >> 2 + random.nextInt(4));
        for (int i = 0; i < count && hasRoom() && !survey.places.isEmpty(); i++) {
            boolean isAnywhere = survey.entered.isEmpty() || random.nextBoolean();
            Place place = any(isAnywhere ? survey.places : survey.entered);
            long ns = between(longest / 4.0 / Sleep.MS, (double)longest / Sleep.MS);
            add(survey.sleepAt(place, 1 + random.nextInt(survey.visitsOf(place)), ns));
        }
    }

    private void followLeads() {
        if (leads.isEmpty()) {
            slowTest(between(1, 19));
            return;
        }
        left = 1000 * Sleep.MS;
        for (int i = 0; i < CHOICES; i++) {
            Sleep lead = any(leads);
            add(survey.sleepAt(lead.place, lead.first, lead.ns << random.nextInt(3)));
        }
    }
}

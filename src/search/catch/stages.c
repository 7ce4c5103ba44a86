/* When a test runs under stress or overload, and when a test of a report runs with the other tests. */
#include "catch/job.h"

#include <sys/param.h>

#include "catch/repetition.h"
#include "catch/target.h"
#include "native/isolation.h"

#define ROUND_SECONDS 3.0
#define STRESS_PART 0.5        /* of the processor time, until the failure has shown */
#define STRESS_PART_EARLY 0.25 /* before the sweep has had its runs */
#define STRESS_BESIDE_TRIALS 5
#define COPIES_STEP 8
#define ROUND_PROCESSOR 8.0 /* seconds for one run of all copies, if a run is expensive */
#define RECORDING_COST 2    /* in native runs, about */
#define CONTROL_RUNS 3
#define OVERLOAD_COPIES_LEAST 4
#define HANG_MARGIN 20 /* seconds */
#define ORDER_AFTER_RUNS 30
#define ORDER_PART 0.3      /* of the time */
#define ORDER_UNLIMITED 300 /* seconds */

static double seconds_of_test(const struct catch *c)
{
    const double seconds = (double)c->options.seconds;
    return MIN(seconds, seconds * c->options.jobs / (double)c->tests);
}

static double run_processor(const struct catch_test *t)
{
    return MAX(t->native.processor / (double)MAX(t->native.runs, 1), 1e-3);
}

/* No number of copies suits every failure, so the rounds take turns. */
static unsigned copies_in_round(unsigned round, double processor)
{
    const unsigned usual = COPIES_STEP * (1 + (round + 1) % (STRESS_COPIES_MOST / COPIES_STEP));
    return (unsigned)MAX(2, MIN(usual, ROUND_PROCESSOR / processor));
}

static double round_seconds(const struct catch *c)
{
    return c->options.seconds ? MIN(ROUND_SECONDS, seconds_of_test(c) / 4) : ROUND_SECONDS;
}

/* ---- stress, without DRD ---- */

static unsigned copies_of(const struct catch_test *t)
{
    return copies_in_round(t->target->stress_rounds, run_processor(t));
}

bool stress_mostly_waits(const struct catch_test *t)
{
    return !t->target->stress.is_shared && 2 * copies_of(t) * run_processor(t) < t->natives.slowest;
}

bool stress_is_due(const struct catch *c, size_t test, bool has_rival)
{
    const struct catch_test *t = &c->test[test];
    const struct catch_target *target = t->target;
    if (!target || target->is_stress_over || !t->native.passes || catch_has_faults(c))
        return false;
    if (t->is_answered || tally_reported(&t->natives.failed))
        return false;

    const double round = MAX(t->natives.slowest, copies_of(t) * run_processor(t));
    const bool has_room =
        c->options.seconds ? round < (double)c->options.seconds - c->seconds : target->stress.runs < c->options.runs;
    if (t->trials.are_possible) /* A round of JVMs costs as much as hundreds of trials. */
        return has_room && !target_failure(c, test) && !target_native(t) && !t->is_over &&
               (target->stress.processor + round) * STRESS_BESIDE_TRIALS < t->simulated.seconds;
    if (!has_room)
        return false;
    if (!target->stress_rounds) /* A frequent failure shows in less time than a round takes. */
        return t->is_over || t->skips_simulator || t->simulated.seconds >= round_seconds(c);
    if (t->is_over || !target->has_symptom || target_native(t) || target_is_settled(c, test))
        return false;

    const double searched = t->simulated.seconds + t->recorded.seconds + t->checking;
    const double part = t->searched < CATCH_SWEEP_RUNS && !t->skips_simulator ? STRESS_PART_EARLY : STRESS_PART;
    const bool is_behind = target->stress.processor < part * (target->stress.processor + searched);
    /* A round that mostly waits costs nothing, but it keeps recordings from the machine. */
    const bool has_had_machine = target->stress_seconds > 3 * (t->native.seconds + t->recorded.seconds);
    return is_behind && !(has_rival && has_had_machine && stress_mostly_waits(t));
}

struct stress_options stress_options_of(const struct catch *c, size_t test)
{
    const struct catch_test *t = &c->test[test];
    const double round = t->natives.slowest + copies_of(t) * run_processor(t);
    return (struct stress_options){.reported = target_symptom(t),
                                   .copies = copies_of(t),
                                   .is_shared = t->target->stress.is_shared,
                                   .seconds = round_seconds(c),
                                   .limit = (double)repetition_timeout(round, HANG_MARGIN) / 1000,
                                   .runs = c->options.seconds ? 0 : c->options.runs - t->target->stress.runs,
                                   .memory = t->natives.memory};
}

void stress_take(struct catch_target *target, const struct stress *round, double seconds)
{
    target->stress_rounds++;
    target->stress_seconds += seconds;
    target->is_stress_over = round->is_shared && !round->runs;
    /* The test may need a server outside its namespace. Its failures say nothing then, even if CI had the same. */
    if (!round->is_shared && !round->passes && !target->stress.passes) {
        target->stress = (struct stress){.is_shared = true, .processor = round->processor};
        target->stress_rounds = 0;
        return;
    }
    stress_join(&target->stress, round);
}

/* ---- recordings under overload ---- */

static double recording_processor(const struct catch_test *t)
{
    const struct catch_tally *known = &t->overloaded;
    return known->runs ? known->processor / (double)known->runs : RECORDING_COST * run_processor(t);
}

/* If all copies have failed, one copy alone shows whether the overload was the cause. */
static bool needs_control(const struct catch_test *t)
{
    return t->overload.rounds && !t->overloaded.passes;
}

static unsigned overload_copies(const struct catch_test *t)
{
    if (needs_control(t))
        return 1;
    return MAX(OVERLOAD_COPIES_LEAST, copies_in_round(t->overload.rounds, recording_processor(t)));
}

bool overload_has_failures(const struct catch_test *t)
{
    return t->overload.waiting || needs_control(t);
}

bool overload_mostly_waits(const struct catch_test *t)
{
    return 2 * overload_copies(t) * recording_processor(t) < catch_real_seconds(t);
}

/* Without a time limit, --runs counts the other ways, so overload serves only a failure that has no run. */
bool overload_is_due(const struct catch *c, size_t test)
{
    const struct catch_test *t = &c->test[test];
    if (t->overload.waiting)
        return !t->is_answered;
    if (t->overload.is_over || !t->native.runs || t->is_left_out || t->runner->is_jvm || catch_has_faults(c))
        return false;

    const double processor = overload_copies(t) * recording_processor(t);
    const double length = MAX(catch_real_seconds(t), processor);
    if (c->options.seconds && length > (double)c->options.seconds - c->seconds)
        return false;
    if (needs_control(t))
        return !t->is_answered;
    if (t->is_over || !c->options.seconds)
        return catch_chases(c, t, WAY_OVERLOADED) && (t->chases || !ways_lacking_runs(c, t, WAY_RECORDED));
    const double rounds = MAX(1, round_seconds(c) / length);
    return way_is_due(c, t, WAY_OVERLOADED, rounds * processor);
}

struct stress_options overload_options_of(const struct catch *c, size_t test)
{
    const struct catch_test *t = &c->test[test];
    const uint64_t runs = c->options.seconds ? 0 : MAX(c->options.runs, OVERLOAD_COPIES_LEAST);
    const double round = catch_real_seconds(t) + overload_copies(t) * recording_processor(t);
    return (struct stress_options){.reported = target_symptom(t),
                                   .copies = overload_copies(t),
                                   .seconds = round_seconds(c),
                                   .limit = (double)repetition_timeout(round, HANG_MARGIN) / 1000,
                                   .runs = needs_control(t) ? CONTROL_RUNS : runs,
                                   .memory = t->natives.memory + ISOLATION_BYTES};
}

/* ---- with the other tests ---- */

/* A match that needs a long pause may have another cause, but the search alone goes first then. */
bool order_is_due(const struct catch *c, size_t test)
{
    const struct catch_test *t = &c->test[test];
    if (!t->target || t->target->has_tried_order || t->is_skipped || t->is_excluded || catch_has_faults(c))
        return false;
    if (t->is_answered)
        return false;
    if (!t->native.passes) /* With go test -count=2, a test may break itself. */
        return t->is_over && t->native.runs && t->runner->is_go;
    if (target_native(t) || target_is_settled(c, test))
        return false;
    if (!t->target->stress_rounds && stress_is_due(c, test, false))
        return false;
    if (!t->target->has_symptom && t->natives.failed.kinds)
        return false;

    const bool is_late = c->options.seconds && c->seconds > (1 - ORDER_PART) * (double)c->options.seconds;
    const bool has_searched = catch_runs(t) >= ORDER_AFTER_RUNS && t->target->stress_rounds;
    return t->is_over || is_late || (has_searched && !target_failure(c, test));
}

uint64_t order_seconds(const struct catch *c, size_t test)
{
    if (!c->options.seconds)
        return ORDER_UNLIMITED;
    const double left = (double)c->options.seconds - c->seconds;
    return (uint64_t)MAX(1, c->test[test].is_over ? MIN(left, seconds_of_test(c))
                                                  : MIN(left, ORDER_PART * seconds_of_test(c)));
}

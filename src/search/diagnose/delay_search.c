#include "diagnose/delay_search.h"

#include <sys/param.h>

#include "util/units.h"

#define FEW_RUNS 8
#define FEW_LEAST UINT64_C(10000)  /* ns */
#define ROUND_LEAST UINT64_C(1000) /* ns; a shorter sleep is like none */

static bool is_holds_seed(const struct plan_step *step)
{
    return step->kind == PLAN_HOLDS;
}

/* The `holds` step also decides how many processors Go sees, so the failure may need it. */
enum delay_result sleeps_try(const struct plan *sleeps, uint64_t least,
                             enum delay_result (*run)(void *context, struct plan plan), void *context)
{
    enum delay_result result = DELAY_SURVIVED;
    for (int variant = 0; variant < 4 && result == DELAY_SURVIVED; variant++) {
        const bool keeps_seed = variant >= 2;
        const bool is_lengthened = variant % 2 == 0;
        if (is_lengthened && !least)
            continue;

        struct plan plan = keeps_seed ? plan_copy(sleeps) : plan_without(sleeps, is_holds_seed);
        for (size_t i = 0; is_lengthened && i < plan.count; i++)
            if (plan.step[i].kind == PLAN_SLEEP)
                plan.step[i].sleep.ns = MAX(plan.step[i].sleep.ns, least);
        result = run(context, plan);
    }
    return result;
}

/* The geometric mean, since the answer may be microseconds or seconds. Heron's method; DRD does not link libm. */
static uint64_t middle_of(uint64_t low, uint64_t high)
{
    uint64_t middle = high / 2;
    for (int i = 0; i < 40; i++)
        middle = (middle + (uint64_t)((double)low * (double)high / (double)middle)) / 2;
    return middle;
}

/* The delay to try after `runs` runs; 0 if the search is over. */
static uint64_t few_next(const struct threshold *t, int runs)
{
    const bool is_precise =
        t->fails < MILLISECOND ? t->fails <= 5 * t->survives : t->fails - t->survives <= t->fails / 8;
    if (runs == FEW_RUNS || t->fails <= FEW_LEAST || is_precise)
        return 0;

    /* Until a run has survived, the steps grow: a timer's length is near the delay, and a plain race far below. */
    return t->survives ? middle_of(t->survives, t->fails) : MAX(t->fails >> (2 + 3 * runs), FEW_LEAST);
}

/* The mean is more than 11% above `low`, and cutting it to two digits takes less than 10%. So each run narrows. */
static uint64_t round_next(const struct threshold *t)
{
    const uint64_t low = MAX(t->survives, ROUND_LEAST);
    if (t->fails <= low + low / 4)
        return 0;

    const uint64_t mean = middle_of(low, t->fails);
    uint64_t unit = 1;
    while (mean / unit >= 100)
        unit *= 10;
    return mean - mean % unit;
}

bool threshold_narrow(struct threshold *t, enum threshold_steps steps,
                      enum delay_result (*run)(void *context, uint64_t ns), void *context)
{
    for (int runs = 0;; runs++) {
        const uint64_t ns = steps == THRESHOLD_FEW ? few_next(t, runs) : round_next(t);
        if (!ns)
            return true;

        const enum delay_result result = run(context, ns);
        if (result == DELAY_UNKNOWN)
            return false;
        *(result == DELAY_FAILS ? &t->fails : &t->survives) = ns;
    }
}

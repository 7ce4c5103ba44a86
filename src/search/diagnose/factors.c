/* Varies the schedule, the random bytes and the time of day, each by itself. */
#include "diagnose/session.h"

#define FIRST_RUNS 3
#define JVM_RUNS 2
#define MORE_RUNS 5 /* A factor may give the same failure several times in a row. */
#define SEEDS 9001  /* and the following ones */

/* Spread over a second. The odd nanoseconds change what a program takes from the clock as a seed. */
static uint64_t clock_shift(unsigned run)
{
    static const unsigned sixteenths[FIRST_RUNS + MORE_RUNS] = {8, 4, 12, 2, 14, 6, 10, 1};
    return sixteenths[run] * SECOND / 16 + 12345 * (uint64_t)(run + 1);
}

struct plan_step clock_step(const struct session *s, uint64_t shift)
{
    const struct plan_step *start = plan_find(&s->base, PLAN_START);
    const uint64_t offset = start ? (uint64_t)start->value : 0;
    return (struct plan_step){.kind = PLAN_START, .value = (int64_t)((offset + shift) % SECOND)};
}

static struct plan_step step_of(const struct session *s, enum diagnosis_factor factor, unsigned run)
{
    if (factor == FACTOR_CLOCK)
        return clock_step(s, clock_shift(run));
    return (struct plan_step){.kind = factor == FACTOR_SCHEDULE ? PLAN_SCHEDULE : PLAN_RANDOM, .value = SEEDS + run};
}

/* Returns the first run that passed, or -1. */
static int factor_vary(struct session *s, enum diagnosis_factor factor, unsigned first, unsigned count)
{
    struct rerun r[MORE_RUNS];
    for (unsigned i = 0; i < count; i++) {
        r[i] = rerun_of_base(s);
        rerun_add(&r[i], step_of(s, factor, first + i));
    }
    rerun_several(s, r, count);

    const struct diagnosis_count sum = rerun_tally(r, count);
    s->result.factor[factor].runs += sum.runs;
    s->result.factor[factor].passed += sum.passed;
    for (unsigned i = 0; i < count; i++)
        if (r[i].result == RERUN_PASSED)
            return (int)(first + i);
    return -1;
}

bool input_prove(struct session *s, enum diagnosis_input_kind kind, struct plan_step passing)
{
    const struct rates rates = compare_with_input(s, &passing);
    if (rates_compare(rates) != RATES_PROVED)
        return false;
    s->result.input = (struct diagnosis_input){kind, .rates = rates};
    return true;
}

void factors_vary(struct session *s)
{
    if (compare_always_failed(s)) /* Those runs varied all factors. */
        return;

    const struct diagnosis *d = &s->result;
    const bool is_jvm = s->origin.is_jvm;
    int passing[FACTORS];
    bool has_passed = false;
    for (enum diagnosis_factor f = 0; f < FACTORS; f++) {
        const bool is_skipped = is_jvm && d->delays && f == FACTOR_CLOCK;
        passing[f] = is_skipped ? -1 : factor_vary(s, f, 0, is_jvm ? JVM_RUNS : FIRST_RUNS);
        has_passed |= passing[f] >= 0;
    }
    for (enum diagnosis_factor f = 0; f < FACTORS && !has_passed && !d->delays && !is_jvm; f++)
        passing[f] = factor_vary(s, f, FIRST_RUNS, MORE_RUNS);

    /* If any change of the schedule helps, the other factors may help only because they change it too. */
    const bool schedule_matters = passing[FACTOR_SCHEDULE] >= 0;
    const bool clock_matters_most = d->factor[FACTOR_CLOCK].passed > d->factor[FACTOR_SCHEDULE].passed + 1;
    if (passing[FACTOR_CLOCK] >= 0 && (!schedule_matters || clock_matters_most))
        clock_find(s, clock_shift((unsigned)passing[FACTOR_CLOCK]));
    s->random_matters = passing[FACTOR_RANDOM] >= 0 && !schedule_matters;
    if (s->random_matters)
        s->passing_random = step_of(s, FACTOR_RANDOM, (unsigned)passing[FACTOR_RANDOM]);
}

/* Compares the base plan with a plan that is meant to cure it, on new seeds.
 *
 * Each run has a seed of its own from its first instruction on. A later change of seed would leave the state of the
 * program's own random generators as it was, and a pause could then seem to matter by changing who draws which number.
 */
#include "diagnose/session.h"

#include <sys/param.h>

#define MORE_PAIRS 2   /* in each batch after the first */
#define JITTER_PART 32 /* of a delay. A test may derive a number from the time that has passed. */

enum draw { DRAW_FAILING = 0x70, DRAW_CURED, DRAW_CLOCK, DRAW_STEP };

static bool has_seed(const struct plan_step *step)
{
    return step->kind == PLAN_SCHEDULE || step->kind == PLAN_RANDOM || step->kind == PLAN_FILES ||
           step->kind == PLAN_SKEWS || step->kind == PLAN_FRESH;
}

static struct rerun rerun_with_new_seed(const struct session *s, const struct plan *plan, enum draw side, unsigned run)
{
    struct rerun r = {.plan = plan_copy(plan), .seed = schedule_draw(s->origin.seed, run, side) >> 1};
    for (size_t i = 0; i < r.plan.count; i++) {
        struct plan_step *step = &r.plan.step[i];
        const uint64_t luck = schedule_draw(r.seed, i, DRAW_STEP) >> 1;
        if (has_seed(step))
            step->value = (int64_t)luck;
        else if (step->kind == PLAN_SLEEP || step->kind == PLAN_HOLD)
            plan_delay_set(step, plan_delay_ns(step) + luck % (plan_delay_ns(step) / JITTER_PART + 1));
    }
    rerun_add(&r, clock_step(s, schedule_draw(r.seed, 0, DRAW_CLOCK) % SECOND));
    return r;
}

static struct rerun rerun_with_new_schedule(const struct session *s, const struct plan *plan, enum draw side,
                                            unsigned run)
{
    struct rerun r = {.plan = plan_copy(plan)};
    const uint64_t seed = schedule_draw(s->origin.seed, run, side) >> 1;
    rerun_add(&r, (struct plan_step){.kind = PLAN_SCHEDULE, .value = (int64_t)seed});
    return r;
}

struct comparison {
    const struct plan *cured;
    struct rerun (*vary)(const struct session *s, const struct plan *plan, enum draw side, unsigned run);
    enum rerun_result *control; /* RATES_RUNS_MOST results of the base plan, which may be known already */
};

/* The two sides take turns, so that both have counts if the time runs out. */
static void pairs_run(struct session *s, const struct comparison *c, unsigned first, unsigned end,
                      enum rerun_result *out)
{
    struct rerun r[2 * RATES_RUNS_LEAST];
    enum rerun_result *result[2 * RATES_RUNS_LEAST];
    size_t count = 0;
    for (unsigned i = first; i < end; i++) {
        if (c->control[i] == RERUN_UNKNOWN) {
            result[count] = &c->control[i];
            r[count++] = c->vary(s, &s->base, DRAW_FAILING, i);
        }
        result[count] = &out[i];
        r[count++] = c->vary(s, c->cured, DRAW_CURED, i);
    }
    rerun_several(s, r, count);
    for (size_t i = 0; i < count; i++)
        *result[i] = r[i].result;
}

/* Another failure counts against the proof on both sides: it is not this failure, and it is no cure. */
static struct rates compare(struct session *s, const struct comparison *c)
{
    enum rerun_result result[RATES_RUNS_MOST] = {RERUN_UNKNOWN};
    struct rates rates = {0};
    for (unsigned i = 0, made = 0; i < RATES_RUNS_MOST && rates_compare(rates) == RATES_OPEN; i++) {
        if (i == made) {
            made = MIN(RATES_RUNS_MOST, made + (made ? MORE_PAIRS : RATES_RUNS_LEAST));
            pairs_run(s, c, i, made, result);
        }
        if (c->control[i] == RERUN_UNKNOWN || result[i] == RERUN_UNKNOWN)
            continue;
        rates.with.runs++;
        rates.with.failed += c->control[i] == RERUN_SAME_FAILURE;
        rates.without.runs++;
        rates.without.failed += result[i] != RERUN_PASSED;
    }
    return rates;
}

struct rates compare_with(struct session *s, const struct plan *cured)
{
    return compare(s, &(struct comparison){cured, rerun_with_new_seed, s->control});
}

/* A new seed would change the input itself. An input that only happens to disturb the schedule makes no difference
 * here. */
struct rates compare_with_input(struct session *s, const struct plan_step *input)
{
    struct plan cured = plan_copy(&s->base);
    plan_set(&cured, input);
    const struct rates rates = compare(s, &(struct comparison){&cured, rerun_with_new_schedule, s->input_control});
    plan_fini(&cured);
    return rates;
}

struct rates compare_with_step(struct session *s, const struct plan_step *cure)
{
    struct plan cured = plan_copy(&s->base);
    plan_append(&cured, cure);
    const struct rates rates = compare_with(s, &cured);
    plan_fini(&cured);
    return rates;
}

bool compare_always_failed(const struct session *s)
{
    const struct rate with = s->result.delay[0].rates.with;
    return with.runs >= RATES_RUNS_LEAST && with.failed == with.runs;
}

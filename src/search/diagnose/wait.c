/* The search for a missing wait: the last line of the test before which a sleep makes it pass. A sleep inside a lock
 * stops the delayed thread too, so the search goes on to the line that takes the lock. */
#include "diagnose/session.h"

#include <sys/param.h>

#define CANDIDATES_MOST 256
#define NEAREST 5      /* lines that are tried one by one before a bisection */
#define LINEAR_MOST 14 /* lines that are tried one by one in all */
#define BEFORE_DELAY 4 /* lines that are tried although the test ran them before the delay began */
#define REFUTED_MOST 2 /* lines that passed once and then failed with other seeds */
#define MARGIN (50 * MILLISECOND)
#define LONG_WAIT (2 * SECOND)

struct search {
    struct session *session;
    const struct test_step *candidate[CANDIDATES_MOST]; /* the latest first */
    bool was_tried[CANDIDATES_MOST];
    size_t count;
    size_t during_delay; /* so many began after the first delay had */
    uint64_t ns;
    unsigned refuted;
};

/* A line in a loop is tried at its last visit. The user cannot add a wait to a dependency. */
static void candidates_list(struct search *x)
{
    const struct session *s = x->session;
    for (size_t i = s->test.steps; i-- && x->count < CANDIDATES_MOST;) {
        const struct test_step *step = &s->test.step[i];
        bool is_new = true;
        for (size_t k = 0; k < x->count; k++)
            is_new &= x->candidate[k]->address != step->address;
        const bool is_foreign = step->frame.is_dependency && !s->test.stack.test.is_dependency;
        if (!is_new || is_foreign)
            continue;

        if (s->delay_ends && x->count == x->during_delay + BEFORE_DELAY)
            return;
        x->candidate[x->count++] = step;
        x->during_delay += step->time > s->delay_begins;
    }
}

/* Keeps the passing run, and the failing run with the earliest wait: the search for the race reads them. */
static bool passes(struct search *x, size_t index)
{
    struct session *s = x->session;
    struct rerun r = rerun_of_base(s);
    r.keep = KEPT_TRIAL;
    rerun_add(&r, test_step_sleep(&s->test, x->candidate[index], x->ns));
    const enum rerun_result result = rerun_run(s, &r);
    s->result.wait.lines_tried += !x->was_tried[index] && result != RERUN_UNKNOWN;
    x->was_tried[index] = true;
    if (r.has_missed && index >= x->during_delay) /* The wait has only made the delay miss its place. */
        return false;
    if (result == RERUN_PASSED)
        kept_move(s, KEPT_TRIAL, KEPT_PASSING);
    else if (result == RERUN_SAME_FAILURE && !index)
        kept_move(s, KEPT_TRIAL, KEPT_FAILING);
    return result == RERUN_PASSED;
}

/* Any change can make a run pass by chance. */
static bool confirm(struct search *x, size_t index)
{
    struct session *s = x->session;
    const struct test_step *step = x->candidate[index];
    const struct plan_step sleep = test_step_sleep(&s->test, step, x->ns);
    const uint64_t from = MAX(step->time, s->delay_begins);
    const struct diagnosis_count with = rerun_confirm(s, &sleep, from);
    if (with.passed < CONFIRMATIONS) {
        x->refuted++;
        return false;
    }

    struct diagnosis_wait *w = &s->result.wait;
    s->wait = step;
    test_step_stack(&s->test, step, &w->stack);
    w->ns = x->ns;
    w->with = (struct diagnosis_count){with.runs + 1, with.passed + 1};
    w->without = rerun_confirm(s, NULL, from);
    w->without.runs++;
    return true;
}

static bool scan(struct search *x, size_t from, size_t to)
{
    for (size_t i = from; i < MIN(to, x->count) && x->refuted < REFUTED_MOST && !session_is_over(x->session); i++)
        if (passes(x, i) && confirm(x, i))
            return true;
    return false;
}

/* A wait directly after the delay has begun undoes the delay. The wanted line is between that one and the check. */
static bool bisect(struct search *x)
{
    size_t fails = NEAREST - 1;
    size_t passing = x->during_delay - 1;
    if (!passes(x, passing))
        return false;
    while (passing - fails > 1 && !session_is_over(x->session)) {
        const size_t middle = fails + (passing - fails) / 2;
        *(passes(x, middle) ? &passing : &fails) = middle;
    }
    return confirm(x, passing);
}

static bool search(struct search *x)
{
    if (scan(x, 0, NEAREST))
        return true;
    if (x->during_delay <= 2 * (size_t)NEAREST)
        return scan(x, NEAREST, LINEAR_MOST);
    return bisect(x) || scan(x, NEAREST, LINEAR_MOST - BEFORE_DELAY) || scan(x, x->during_delay, x->count);
}

void wait_find(struct session *s)
{
    struct search x = {.session = s, .ns = (s->delay_ends - s->delay_begins) * 5 / 4 + MARGIN};
    const struct diagnosis *d = &s->result;
    candidates_list(&x);
    if (d->delays == 1 && d->delay[0].stack.test.line) { /* The test is too slow, so a wait is unlikely to help. */
        scan(&x, 0, MIN(NEAREST, x.during_delay));
        return;
    }
    if (search(&x) || x.ns >= LONG_WAIT)
        return;

    /* The delayed thread may have missed a periodic timer, and do its work only at the next one. */
    x.ns = LONG_WAIT;
    x.refuted = 0;
    scan(&x, 0, MIN(NEAREST, x.during_delay));
}

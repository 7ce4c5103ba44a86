/* The search for a missing wait: the last line of the test before which a sleep makes it pass. A sleep inside a lock
 * stops the delayed thread too, so the search goes on to the line that takes the lock. */
#include "diagnose/session.h"

#include <sys/param.h>

#define CANDIDATES_MOST 256
#define NEAREST 5      /* lines that are tried one by one at first */
#define LINEAR_MOST 14 /* A test with no more lines than this gets no bisection. */
#define TRIES_LEAST 20 /* Between these two, the number of lines that are tried falls with the length of a run. */
#define TRIES_MOST 96
#define EVENTS_IN_ALL 400000
#define BEFORE_DELAY 4 /* lines that are tried although the test ran them before the delay began */
#define REFUTED_MOST 2 /* lines that passed once and then failed with other seeds */
#define MARGIN (50 * MILLISECOND)
#define LONG_WAIT (2 * SECOND)

enum trial { UNTRIED, FAILED, PASSED };

struct search {
    struct session *session;
    const struct test_step *candidate[CANDIDATES_MOST]; /* the latest first */
    enum trial trial[CANDIDATES_MOST];
    size_t count;
    size_t during_delay; /* so many began after the first delay had */
    bool has_skipped;    /* The test ran more steps in that time than these. */
    uint64_t ns;
    unsigned refuted;
};

/* A line in a loop is tried at its last visit. The user cannot add a wait to a dependency, and would not to a helper.
 */
static void candidates_list(struct search *x)
{
    const struct session *s = x->session;
    for (size_t i = s->test.steps; i--;) {
        const struct test_step *step = &s->test.step[i];
        const bool is_during_delay = step->time > s->delay_begins;
        bool is_new = x->count < CANDIDATES_MOST;
        for (size_t k = 0; k < x->count && is_new; k++)
            is_new = x->candidate[k]->address != step->address;
        x->has_skipped |= !is_new && is_during_delay;
        const bool is_foreign = step->level && !diagnosis_is_users(&step->frame);
        if (!is_new || is_foreign)
            continue;

        if (s->delay_ends && x->count == x->during_delay + BEFORE_DELAY)
            return;
        x->candidate[x->count++] = step;
        x->during_delay += is_during_delay;
    }
}

/* How many candidates began after a moment. */
static size_t count_after(const struct search *x, uint64_t time)
{
    size_t count = 0;
    while (count < x->count && x->candidate[count]->time > time)
        count++;
    return count;
}

/* Keeps the passing run, and the failing run with the earliest wait: the search for the race reads them. */
static bool passes(struct search *x, size_t index)
{
    struct session *s = x->session;
    struct rerun r = rerun_of_base(s);
    r.keep = KEPT_TRIAL;
    rerun_add(&r, test_step_sleep(&s->test, x->candidate[index], x->ns));
    const enum rerun_result result = rerun_run(s, &r);
    if (result == RERUN_UNKNOWN)
        return false;

    s->result.wait.lines_tried += x->trial[index] == UNTRIED;
    x->trial[index] = x->trial[index] == PASSED || result == RERUN_PASSED ? PASSED : FAILED;
    if (r.has_missed && index >= count_after(x, s->begins[0])) /* The wait has only made the delay miss its place. */
        return false;
    if (result == RERUN_PASSED)
        kept_move(s, KEPT_TRIAL, KEPT_PASSING);
    if (result == RERUN_SAME_FAILURE && !index) {
        kept_move(s, KEPT_TRIAL, KEPT_FAILING);
        s->vain_wait = x->candidate[index];
    }
    return result == RERUN_PASSED;
}

static struct diagnosis_count count_of(struct rate r)
{
    return (struct diagnosis_count){r.runs, r.runs - r.failed};
}

/* Any change can make a run pass by chance. */
static bool confirm(struct search *x, size_t index)
{
    struct session *s = x->session;
    const struct test_step *step = x->candidate[index];
    const struct plan_step sleep = test_step_sleep(&s->test, step, x->ns);
    const uint64_t from = MAX(step->time, s->delay_begins);
    if (rerun_confirm(s, &sleep, from).passed < CONFIRMATIONS) {
        x->refuted++;
        return false;
    }

    struct diagnosis_wait *w = &s->result.wait;
    s->wait = step;
    test_step_stack(&s->test, step, &w->stack);
    w->ns = x->ns;
    w->is_during_delay = s->result.delays && step->time > s->begins[0];
    w->is_outlasted = step->time < s->delay_ends && (s->has_hung || step->time + x->ns < s->test.time);
    w->rates = compare_with_step(s, &sleep);
    w->with = count_of(w->rates.without);
    w->without = count_of(w->rates.with);
    return true;
}

static bool may_go_on(const struct search *x)
{
    return x->refuted < REFUTED_MOST && !session_is_over(x->session);
}

static bool scan(struct search *x, size_t from, size_t to)
{
    for (size_t i = from; i < MIN(to, x->count) && may_go_on(x); i++)
        if (passes(x, i) && confirm(x, i))
            return true;
    return false;
}

/* If a wait helps at this candidate, the wanted line is between it and the next later one that was tried. */
static bool bisect_from(struct search *x, size_t passing)
{
    if (x->trial[passing] != UNTRIED || !may_go_on(x) || !passes(x, passing))
        return false;

    size_t first = passing;
    while (first && x->trial[first - 1] == UNTRIED)
        first--;
    while (first < passing && !session_is_over(x->session)) {
        const size_t middle = first + (passing - first) / 2;
        if (passes(x, middle))
            passing = middle;
        else
            first = middle + 1;
    }
    return confirm(x, passing);
}

/* The middle of the longest row of untried candidates; x->count if all were tried. */
static size_t widest_gap_middle(const struct search *x)
{
    size_t middle = x->count;
    size_t widest = 0;
    for (size_t i = 0, width = 0; i < x->count; i++) {
        width = x->trial[i] == UNTRIED ? width + 1 : 0;
        if (width > widest) {
            widest = width;
            middle = i - width / 2;
        }
    }
    return middle;
}

/* A wait may help in only a few lines: after the start of a thread, and before the call that needs it. */
static bool gaps_search(struct search *x)
{
    const struct session *s = x->session;
    const uint64_t tries = MAX(TRIES_LEAST, MIN(TRIES_MOST, EVENTS_IN_ALL / (s->test.event + 1)));
    for (uint64_t i = s->result.wait.lines_tried; i < tries && may_go_on(x); i++) {
        const size_t middle = widest_gap_middle(x);
        if (middle == x->count)
            return false;
        if (bisect_from(x, middle))
            return true;
    }
    return false;
}

static bool search(struct search *x)
{
    const struct session *s = x->session;
    if (x->count <= LINEAR_MOST)
        return scan(x, 0, x->count);
    if (scan(x, 0, NEAREST))
        return true;

    /* A wait directly after a delay has begun undoes that delay, unless it is a delay of the test itself. */
    for (size_t i = 0; i < s->result.delays; i++) {
        const size_t after = count_after(x, s->begins[i]);
        if (after && !s->result.delay[i].stack.test.line && bisect_from(x, after - 1))
            return true;
    }
    for (size_t i = x->during_delay; i < x->count && s->result.delays; i++)
        if (bisect_from(x, i))
            return true;
    return gaps_search(x);
}

static bool has_tried_all(const struct search *x)
{
    for (size_t i = 0; i < x->count; i++)
        if (x->trial[i] != FAILED)
            return false;
    return x->count && !x->has_skipped;
}

/* The delayed thread may have missed a periodic timer, and do its work only at the next one. */
static void long_wait_search(struct search *x)
{
    x->ns = LONG_WAIT;
    x->refuted = 0;
    scan(x, 0, MIN(NEAREST, x->during_delay));
}

void wait_find(struct session *s)
{
    if (s->has_product_failed)
        return;

    struct search x = {.session = s, .ns = (s->delay_ends - s->delay_begins) * 5 / 4 + MARGIN};
    struct diagnosis *d = &s->result;
    const bool is_test_slow = d->delays == 1 && d->delay[0].stack.test.line; /* Then a wait is unlikely to help. */
    d->wait.ns = x.ns;
    candidates_list(&x);
    if (is_test_slow)
        scan(&x, 0, MIN(NEAREST, x.during_delay));
    else if (!search(&x) && x.ns < LONG_WAIT)
        long_wait_search(&x);
    d->wait.is_exhaustive = !s->wait && has_tried_all(&x);
}

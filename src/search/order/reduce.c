/* From a set of tests with which the subject has failed to those that matter. Each run that fails makes its set the
 * inquiry's failing set, so that set has always been seen to fail. */
#include "order/inquiry.h"

#include <stdlib.h>
#include <string.h>

#include "explore/ddmin.h"
#include "util/rates.h"
#include "util/alloc.h"

#define TRIES_MOST 200
#define CONFIRMING_RUNS 400
#define SURE 0.001     /* The chance of such counts if the other tests make no difference. */
#define PROBABLE 0.015 /* That is 4 of 4 against 0 of 4. */
#define LIKELY 0.05    /* That is 3 of 3 against 0 of 3. */
#define EPSILON 1e-9

struct reduction {
    struct inquiry *inquiry;
    struct set all;  /* of ddmin */
    unsigned tries;  /* runs after which a set counts as harmless */
    bool is_cut_off; /* by the time limit */
};

/* The rest of the time is for the confirmation. */
static bool is_over(void *context)
{
    struct reduction *r = context;
    const struct inquiry *q = r->inquiry;
    const double reserve = q->failures < 3 ? q->failing_seconds : q->failing_seconds / 2;
    r->is_cut_off = r->is_cut_off || inquiry_seconds_left(q) <= reserve + 3 * q->alone_seconds;
    return r->is_cut_off;
}

static bool fails(struct reduction *r, struct set others, unsigned tries)
{
    for (unsigned i = 0; i < tries && !is_over(r); i++)
        if (inquiry_run(r->inquiry, others) == ANSWER_FAILED)
            return true;
    return false;
}

/* Usually one test makes the subject fail each time. So if the later half passes, this assumes that the earlier half
 * fails, and checks only the end. The later half goes first: a test in it may repair what an earlier one broke. */
static void bisect_quickly(struct reduction *r)
{
    struct inquiry *q = r->inquiry;
    const struct set all = set_copy(q->failing);
    struct set part = all;
    bool is_checked = true;
    while (part.count > 1 && !is_over(r)) {
        const struct set later = set_part(part, part.count / 2, part.count);
        is_checked = fails(r, later, 1);
        part = is_checked ? later : set_part(part, 0, part.count / 2);
    }
    if (!is_checked && inquiry_seconds_left(q) > 0)
        inquiry_run(q, part);
    free(all.test);
}

/* Measures how often the failing set fails. False: it did not fail again. */
static bool tries_settle(struct reduction *r)
{
    struct inquiry *q = r->inquiry;
    const unsigned wanted = inquiry_has_cheap_runs(q) ? 5 : 2;
    const double end = inquiry_seconds_left(q) / 2;
    unsigned runs = 0;
    unsigned failures = 0;
    for (; failures < wanted && runs < TRIES_MOST && inquiry_seconds_left(q) > end && !is_over(r); runs++)
        failures += inquiry_run(q, q->failing) == ANSWER_FAILED;
    if (!failures)
        return false;
    /* A set that fails as often is then missed in 2% of the cases. */
    r->tries = failures < runs             ? (unsigned)smaller(4.0 * runs / failures, TRIES_MOST)
               : inquiry_has_cheap_runs(q) ? 3
                                           : 1;
    return true;
}

/* The halves take turns, so the search does not wait for the harmless half to use up its tries. */
static void bisect_patiently(struct reduction *r)
{
    struct inquiry *q = r->inquiry;
    for (unsigned misses = 0; q->failing.count > 1 && misses < 2 * r->tries && !is_over(r);) {
        const size_t middle = q->failing.count / 2;
        const struct set half =
            misses % 2 ? set_part(q->failing, 0, middle) : set_part(q->failing, middle, q->failing.count);
        misses = fails(r, half, 1) ? 0 : misses + 1;
    }
}

static size_t first_failing(void *context, const bool *kept, size_t candidates)
{
    struct reduction *r = context;
    for (size_t c = 0; c < candidates; c++, kept += r->all.count) {
        struct set others = {0};
        for (size_t i = 0; i < r->all.count; i++)
            if (kept[i])
                set_add(&others, r->all.test[i]);
        const bool has_failed = others.count && fails(r, others, r->tries);
        free(others.test);
        if (has_failed)
            return c;
    }
    return candidates;
}

static void minimize(struct reduction *r)
{
    r->all = set_copy(r->inquiry->failing);
    bool *kept = xmalloc(r->all.count * sizeof *kept);
    for (size_t i = 0; i < r->all.count; i++)
        kept[i] = true;
    ddmin_run(&(struct ddmin){kept, r->all.count, first_failing, is_over, r});
    free(kept);
    free(r->all.test);
}

static bool reduce(struct inquiry *q)
{
    struct reduction r = {.inquiry = q};
    bisect_quickly(&r);
    if (q->failing.count <= 1)
        return true;
    if (!tries_settle(&r))
        return false;
    bisect_patiently(&r);
    if (q->failing.count > 1)
        minimize(&r);
    return q->failing.count <= 1 || !r.is_cut_off;
}

/* ---- confirming ---- */

/* Fisher's exact test, for a subject that never failed alone. */
static double chance_of(const struct order *o)
{
    return rates_p_value((struct rates){{o->with.runs, o->with.failures}, {o->alone.runs, 0}}) - EPSILON;
}

static void count_add(struct order_count *count, enum answer answer)
{
    count->runs += answer != ANSWER_BLOCKED;
    count->failures += answer == ANSWER_FAILED;
}

static void alone_run(struct inquiry *q)
{
    const unsigned rounds = q->plan.rounds;
    q->plan.rounds = q->failing.count ? rounds : 0;
    count_add(&q->out->alone, inquiry_attempt(q, &(struct attempt){.is_experiment = true}));
    q->plan.rounds = rounds;
}

static void confirm(struct inquiry *q)
{
    struct order *o = q->out;
    const bool is_cheap = inquiry_has_cheap_runs(q);
    const bool is_quick = inquiry_has_quick_runs(q);
    o->with = is_cheap ? (struct order_count){0} : (struct order_count){1, 1};
    for (unsigned i = 0; i < CONFIRMING_RUNS && !o->alone.failures; i++) {
        const bool is_constant = o->with.failures == o->with.runs;
        if (chance_of(o) <= (!is_cheap ? LIKELY : is_constant && !is_quick ? PROBABLE : SURE))
            break;
        const bool has_time = inquiry_seconds_left(q) > q->failing_seconds;
        if (o->alone.runs <= o->with.runs || (!has_time && inquiry_seconds_left(q) > 0))
            alone_run(q);
        else if (has_time)
            count_add(&o->with, inquiry_attempt(q, &(struct attempt){.others = q->failing, .is_experiment = true}));
        else
            break;
    }
}

/* A test of another file may matter only because pytest has to import that file. */
static void imports_check(struct inquiry *q)
{
    if (q->group->kind != &group_pytest || q->plan.only_imports || q->failing.count != 1)
        return;
    const char *own = q->group->test[q->plan.subject].selector;
    if (!strncmp(own, q->group->test[*q->failing.test].selector, strcspn(own, ":") + 1))
        return;
    q->plan.only_imports = true;
    q->plan.only_imports = inquiry_run(q, q->failing) == ANSWER_FAILED;
}

static enum order_kind kind_of(const struct inquiry *q)
{
    const struct order *o = q->out;
    /* The runs of the reduction count too, if the time was too short for more. */
    const bool is_frequent = q->failures + o->with.runs > 3 && o->with.failures == o->with.runs && o->with.runs;
    if (o->alone.failures)
        return ORDER_ALONE;
    if (chance_of(o) > LIKELY && !(is_frequent && o->alone.runs >= 3))
        return ORDER_UNCONFIRMED;
    if (q->plan.only_imports)
        return ORDER_IMPORT;
    return !q->failing.count ? ORDER_REPEATED : q->has_overlap ? ORDER_BESIDE : ORDER_AFTER;
}

void reduce_and_confirm(struct inquiry *q)
{
    q->out->is_minimal = reduce(q);
    imports_check(q);
    confirm(q);
    q->out->kind = kind_of(q);
}

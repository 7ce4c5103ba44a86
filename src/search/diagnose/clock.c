/* Finds the reads of the time of day that a failure depends on. */
#include "diagnose/session.h"

#include <stdlib.h>
#include <time.h>

#include "util/alloc.h"
#include "util/search.h"

#define SINGLE_READS 10 /* sites that are tried one by one */
#define STACKS_MOST 400

struct read {
    uint64_t event;
    uint64_t value; /* ns since 1970 */
};

struct reads {
    struct read *read;
    size_t count;
};

static void reads_list(struct reads *r, const struct session *s)
{
    struct trace_event event;
    struct store *store = store_open(s->base_path, STORE_READ, NULL);
    struct stream *stream = store ? stream_open(store, s->test.process, NULL) : NULL;
    while (stream && stream_next(stream, &event, NULL) > 0 && event.sequence < s->test.event) {
        const bool is_time_of_day = event.field[0] == CLOCK_REALTIME || event.field[0] == CLOCK_REALTIME_COARSE;
        if (event.code == TRACE_CLOCK && is_time_of_day)
            *ARRAY_ADD(r->read, r->count) =
                (struct read){event.sequence, (uint64_t)event.field[1] * SECOND + (uint64_t)event.field[2]};
    }
    stream_close(stream);
    store_close(store);
}

/* ---- the beginning of a second ---- */

/* The shift of the clock at which this read is the first of a new second. */
static uint64_t shift_of(const struct read *r)
{
    return SECOND - r->value % SECOND;
}

static int by_shift(const void *left, const void *right)
{
    return NUMBER_ORDER(shift_of(left), shift_of(right));
}

static bool passes_with(struct session *s, uint64_t shift)
{
    return rerun_with(s, clock_step(s, shift), KEPT_NONE) == RERUN_PASSED;
}

/* Position n is the clock at which the first n reads, in the order of their shifts, have moved into the next second.
 * Returns the read between the last position that fails and the first that passes. */
static const struct read *edge_find(struct session *s, const struct reads *r, size_t fails, size_t passes)
{
    while (number_distance(fails, passes) > 1 && !session_is_over(s)) {
        const size_t middle = (fails + passes) / 2;
        *(passes_with(s, shift_of(&r->read[middle - 1])) ? &passes : &fails) = middle;
    }
    return &r->read[fails < passes ? fails : passes];
}

/* The failure needs a second to begin between two reads. A later clock moves that beginning before the first one, and
 * an earlier clock moves it after the second one. */
static bool second_find(struct session *s, struct reads *r, uint64_t passing_shift, uint64_t event[2])
{
    qsort(r->read, r->count, sizeof *r->read, by_shift);
    size_t passes = 0;
    while (passes < r->count && shift_of(&r->read[passes]) <= passing_shift)
        passes++;
    if (!passes || passes == r->count) /* No read has moved, or all have. */
        return false;

    /* If the clock is a seed, any shift makes the test pass. */
    const uint64_t nearest = shift_of(&r->read[0]);
    if (passes_with(s, nearest > 1 ? nearest / 2 : SECOND - 1))
        return false;
    event[0] = edge_find(s, r, 0, passes)->event;
    event[1] = edge_find(s, r, r->count, passes)->event;
    return event[0] < event[1];
}

/* ---- single reads ---- */

static int by_event(const void *left, const void *right)
{
    const struct read *a = left;
    const struct read *b = right;
    return NUMBER_ORDER(a->event, b->event);
}

struct site {
    struct read read;
    struct diagnosis_stack stack;
};

/* The first read of each line. A seed is read early. */
static size_t sites_list(struct review *review, const struct reads *r, struct site *site)
{
    size_t sites = 0;
    for (size_t i = 0; i < r->count && i < STACKS_MOST && sites < SINGLE_READS; i++) {
        const struct diagnosis_frame *at = &site[sites].stack.frame[0];
        if (!review_stack_at(review, r->read[i].event, &site[sites].stack))
            continue;

        bool is_new = true;
        for (size_t k = 0; k < sites; k++)
            is_new &= !diagnosis_is_same_line(site[k].stack.frame, at);
        site[sites].read = r->read[i];
        sites += is_new;
    }
    return sites;
}

static void single_reads_try(struct session *s, struct reads *r, uint64_t passing_shift)
{
    struct diagnosis_input *input = &s->result.input;
    struct review review;
    if (!review_open(&review, &s->subject, s->base_path, s->test.process))
        return;
    struct site *site = xcalloc(SINGLE_READS, sizeof *site);
    qsort(r->read, r->count, sizeof *r->read, by_event);
    const size_t sites = sites_list(&review, r, site);
    review_close(&review);

    for (size_t i = 0; i < sites && input->sites < DIAGNOSIS_SITES; i++) {
        const struct plan_step step = {.kind = PLAN_CLOCK,
                                       .process = s->test.process,
                                       .event = site[i].read.event,
                                       .value = (int64_t)(site[i].read.value + passing_shift)};
        if (rerun_with(s, step, KEPT_NONE) == RERUN_PASSED)
            input->site[input->sites++] = site[i].stack;
    }
    free(site);
}

static bool second_describe(struct session *s, const uint64_t event[2])
{
    struct diagnosis_input found = {.kind = INPUT_FULL_SECOND, .rates = s->result.input.rates};
    struct review review;
    if (session_is_over(s) || !review_open(&review, &s->subject, s->base_path, s->test.process))
        return false;
    for (size_t i = 0; i < 2; i++)
        found.sites += review_stack_at(&review, event[i], &found.site[i]);
    review_close(&review);
    if (found.sites == 2)
        s->result.input = found;
    return found.sites == 2;
}

void clock_find(struct session *s, uint64_t passing_shift)
{
    struct reads reads = {0};
    uint64_t event[2];
    s->experiment = "the clock";
    if (!input_prove(s, INPUT_CLOCK, clock_step(s, passing_shift)))
        return;
    reads_list(&reads, s);
    if (reads.count && !(second_find(s, &reads, passing_shift, event) && second_describe(s, event)))
        single_reads_try(s, &reads, passing_shift);
    free(reads.read);
}

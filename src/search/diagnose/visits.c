#include "diagnose/visits.h"

#include <stdlib.h>

#include "util/alloc.h"
#include "util/search.h"

#define HITS_MOST 4000 /* of one line */

/* A task's latest arrival at a line. */
struct passage {
    uint64_t task, address;
    uint32_t visit;
    bool is_held;
};

struct visits_counter {
    uint32_t key, visits, hits;
    struct passage *passage;
    size_t passages;
};

void visits_init(struct visits *v, struct review *review)
{
    *v = (struct visits){.review = review};
}

void visits_fini(struct visits *v)
{
    for (size_t i = 0; i < v->counters; i++)
        free(v->counter[i].passage);
    free(v->counter);
    inspector_keep_points(v->review->in, 0);
}

static int by_key(const void *left, const void *right)
{
    const struct visits_counter *a = left;
    const struct visits_counter *b = right;
    return NUMBER_ORDER(a->key, b->key);
}

static struct visits_counter *counter_find(const struct visits *v, uint32_t key)
{
    const struct visits_counter wanted = {.key = key};
    return v->counters ? bsearch(&wanted, v->counter, v->counters, sizeof wanted, by_key) : NULL;
}

void visits_add(struct visits *v, uint32_t key)
{
    if (counter_find(v, key))
        return;
    *ARRAY_ADD(v->counter, v->counters) = (struct visits_counter){.key = key};
    qsort(v->counter, v->counters, sizeof *v->counter, by_key);
}

bool visits_are_exact(const struct visits *v, uint32_t key)
{
    const struct visits_counter *c = counter_find(v, key);
    return c && c->hits < HITS_MOST;
}

static void arm(struct visits *v)
{
    const struct lines *lines = v->review->lines;
    inspector_keep_points(v->review->in, 0);
    for (const struct line *l = lines->line; l < lines->line + lines->count; l++)
        if (visits_are_exact(v, l->key))
            inspector_point(v->review->in, (struct tracer_point){.address = l->address}, 0);
    v->is_armed = true;
}

static struct passage *passage_of(struct visits_counter *c, uint64_t task)
{
    for (size_t i = c->passages; i--;)
        if (c->passage[i].task == task)
            return &c->passage[i];
    struct passage *p = ARRAY_ADD(c->passage, c->passages);
    *p = (struct passage){.task = task};
    return p;
}

/* The next hold at one of the lines, if it comes up to the event `until`. */
static const struct run_hold *hold_next(struct visits *v, uint64_t until)
{
    const struct review *r = v->review;
    while (v->hold < r->holds && !counter_find(v, r->hold[v->hold].hold.key))
        v->hold++;
    return v->hold < r->holds && r->hold[v->hold].event <= until ? &r->hold[v->hold] : NULL;
}

/* A task that is held at a line hits the breakpoint only when it goes on, but its visit began before the hold. */
static bool arrive(struct visits *v, uint64_t until, bool *is_held)
{
    const struct run_hold *hold = hold_next(v, until);
    *is_held = false;
    if (!v->is_armed)
        arm(v);
    if (inspector_next_hit(v->review->in, hold ? hold->event : until))
        return true;

    *is_held = hold && v->review->in->stop->event == hold->event;
    v->hold += *is_held;
    return *is_held;
}

bool visits_next(struct visits *v, uint64_t until, struct visit *out)
{
    struct inspector *in = v->review->in;
    for (bool is_held; arrive(v, until, &is_held);) {
        const uint64_t address = inspector_pc(in);
        const struct line *line = lines_at(v->review->lines, address);
        struct visits_counter *c = line && line->address == address ? counter_find(v, line->key) : NULL;
        if (!c)
            continue;

        v->is_armed = ++c->hits != HITS_MOST;
        struct passage *p = passage_of(c, inspector_task(in));
        const bool goes_on = p->is_held || (p->address && !line->is_first && address > p->address);
        p->address = address;
        p->is_held = is_held;
        if (!goes_on) {
            p->visit = ++c->visits;
            *out = (struct visit){line, p->visit, p->task};
            return true;
        }
    }
    return false;
}

uint32_t visits_before(struct review *review, uint32_t key, uint64_t event)
{
    struct inspector *in = review->in;
    struct visits v;
    struct visit visit;
    uint32_t number = 0;
    if (!inspector_goto(in, 0))
        return 0;

    visits_init(&v, review);
    visits_add(&v, key);
    while (visits_next(&v, event, &visit)) {
    }
    if (visits_are_exact(&v, key) && in->stop->event == event)
        number = passage_of(counter_find(&v, key), inspector_task(in))->visit;
    visits_fini(&v);
    return number;
}

#include "diagnose/visits.h"

#include <stdlib.h>

#include "util/alloc.h"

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

void visits_init(struct visits *v, struct inspector *in)
{
    *v = (struct visits){.inspector = in};
}

void visits_fini(struct visits *v)
{
    for (size_t i = 0; i < v->counters; i++)
        free(v->counter[i].passage);
    free(v->counter);
    free(v->point);
    inspector_set_points(v->inspector, NULL, 0);
}

static int by_key(const void *left, const void *right)
{
    const struct visits_counter *a = left;
    const struct visits_counter *b = right;
    return (a->key > b->key) - (a->key < b->key);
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

static bool arm(struct visits *v)
{
    const struct lines *lines = v->inspector->lines;
    free(v->point);
    v->point = NULL;
    v->points = 0;
    for (const struct line *l = lines->line; l < lines->line + lines->count; l++)
        if (visits_are_exact(v, l->key))
            *ARRAY_ADD(v->point, v->points) = (struct tracer_point){.address = l->address};
    v->is_armed = inspector_set_points(v->inspector, v->point, v->points);
    return v->is_armed;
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
    const struct inspector *in = v->inspector;
    while (v->hold < in->holds && !counter_find(v, in->hold[v->hold].hold.key))
        v->hold++;
    return v->hold < in->holds && in->hold[v->hold].event <= until ? &in->hold[v->hold] : NULL;
}

/* A task that is held at a line hits the breakpoint only when it goes on, but its visit began before the hold. */
static bool arrive(struct visits *v, uint64_t until, bool *is_held)
{
    const struct run_hold *hold = hold_next(v, until);
    *is_held = false;
    if (!v->is_armed && !arm(v))
        return false;
    if (inspector_next_hit(v->inspector, hold ? hold->event : until))
        return true;

    *is_held = hold && tracer_stopped(v->inspector->tracer)->event == hold->event;
    v->hold += *is_held;
    return *is_held;
}

bool visits_next(struct visits *v, uint64_t until, struct visit *out)
{
    struct inspector *in = v->inspector;
    for (bool is_held; arrive(v, until, &is_held);) {
        const uint64_t address = inspector_register(in, TRACER_PC);
        const struct line *line = lines_at(in->lines, address);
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

uint32_t visits_before(struct inspector *in, uint32_t key, uint64_t event)
{
    struct visits v;
    struct visit visit;
    uint32_t number = 0;
    if (!inspector_goto(in, 0))
        return 0;

    visits_init(&v, in);
    visits_add(&v, key);
    while (visits_next(&v, event, &visit)) {
    }
    if (visits_are_exact(&v, key) && tracer_stopped(in->tracer)->event == event)
        number = passage_of(counter_find(&v, key), inspector_task(in))->visit;
    visits_fini(&v);
    return number;
}

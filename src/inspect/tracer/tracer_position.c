#include <stdlib.h>
#include <string.h>

#include "tracer/tracee.h"
#include "util/alloc.h"

bool point_equals(const struct tracer_point *a, const struct tracer_point *b)
{
    return a->kind == b->kind && a->address == b->address && (a->kind == TRACER_BREAK || a->length == b->length);
}

static bool legs_are_alike(const struct leg *a, const struct leg *b)
{
    return a->is_steps == b->is_steps && (a->is_steps || point_equals(&a->point, &b->point));
}

void position_set(struct position *p, uint64_t event, bool is_event)
{
    p->event = event;
    p->is_event = is_event;
    p->counts_start = false;
    p->legs = 0;
}

void position_add(struct position *p, const struct tracer_point *point, uint64_t count)
{
    struct leg leg = {.is_steps = !point, .count = count};
    if (!count)
        return;
    if (point)
        leg.point = *point;

    if (p->legs && legs_are_alike(&p->leg[p->legs - 1], &leg)) {
        p->leg[p->legs - 1].count += count;
        return;
    }
    ARRAY_GROW(p->leg, p->legs + 1, p->room);
    p->leg[p->legs++] = leg;
}

void position_copy(struct position *to, const struct position *from)
{
    if (to == from)
        return;
    ARRAY_GROW(to->leg, from->legs, to->room);
    if (from->legs)
        memcpy(to->leg, from->leg, from->legs * sizeof *to->leg);
    to->event = from->event;
    to->is_event = from->is_event;
    to->counts_start = from->counts_start;
    to->legs = from->legs;
}

void position_fini(struct position *p)
{
    free(p->leg);
    *p = (struct position){0};
}

bool position_leads_to(const struct position *a, const struct position *b)
{
    if (a->event != b->event)
        return a->event < b->event;
    if (a->is_event || b->is_event)
        return b->is_event;
    if (a->legs > b->legs || (a->legs && a->counts_start != b->counts_start))
        return false;

    for (size_t i = 0; i < a->legs; i++) {
        const bool is_last = i + 1 == a->legs;
        const bool fits = is_last ? a->leg[i].count <= b->leg[i].count : a->leg[i].count == b->leg[i].count;
        if (!fits || !legs_are_alike(&a->leg[i], &b->leg[i]))
            return false;
    }
    return true;
}

#include "tracer/visit.h"

#include <assert.h>

bool visits_are_equal(const struct tracer_visit *a, const struct tracer_visit *b)
{
    return a->point.address == b->point.address && a->pc == b->pc && a->event == b->event && a->number == b->number;
}

const struct tracer_stop *tracer_goto_visit(struct tracer *t, const struct tracer_visit *visit, struct drd_error *e)
{
    struct visit_counter counter = {0};
    const struct tracer_stop *stop = NULL;
    if (!tracer_goto(t, visit->event ? visit->event - 1 : 0, e) || !tracer_set_points(t, &visit->point, 1, e))
        return NULL;

    while ((stop = tracer_continue(t, visit->event, e)) && stop->reason == TRACER_HIT) {
        const struct tracer_visit now = visit_count(&counter, visit->point, stop);
        if (visits_are_equal(&now, visit))
            break;
    }
    map_fini(&counter.hits);
    return stop && tracer_set_points(t, NULL, 0, e) ? stop : NULL;
}

bool tracer_visit_number(struct tracer *t, struct tracer_visit *visit, const struct relative_visit *relative,
                         struct drd_error *e)
{
    const struct tracer_point point[] = {{.address = visit->pc}, {.address = relative->after_pc}};
    const struct tracer_stop *stop = NULL;
    size_t before = 0, others = 0;
    assert(!visit->number && relative->hits);
    if (!tracer_goto(t, visit->event ? visit->event - 1 : 0, e) || !tracer_set_points(t, point, 2, e))
        return false;

    while (!visit->number && (stop = tracer_continue(t, visit->event, e)) && stop->reason == TRACER_HIT) {
        if (stop->event != visit->event)
            continue;
        if (stop->registers.value[TRACER_PC] == visit->pc)
            before++;
        else if (++others == relative->after_number)
            visit->number = before + relative->hits;
    }
    return stop && tracer_set_points(t, NULL, 0, e);
}

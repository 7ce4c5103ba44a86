/* A moment between two events, named so that another replay finds it again. */
#ifndef DRD_TRACER_VISIT_H
#define DRD_TRACER_VISIT_H

#include "tracer/tracer.h"
#include "util/map.h"

/* One hit of a point. A whole test may run between two events, so the hits are counted. */
struct tracer_visit {
    struct tracer_point point;
    uint64_t pc;    /* of the stop. Only hits at this address count. */
    uint64_t event; /* the next one */
    size_t number;  /* from 1, since the previous event; 0: there is no visit */
};

/* A visit of an address whose hits were counted only after a visit of another address, since the same event. */
struct relative_visit {
    uint64_t after_pc;
    size_t after_number; /* of the visit of `after_pc` */
    size_t hits;         /* since then, from 1; 0: there is no such visit */
};

struct visit_counter {
    struct map hits; /* by point and pc */
    uint64_t event;
};

/* Call this once for each hit of the point since the previous event. It is inline for the resident engine. */
static inline struct tracer_visit visit_count(struct visit_counter *c, struct tracer_point point,
                                              const struct tracer_stop *stop)
{
    const uint64_t pc = stop->registers.value[TRACER_PC];
    const uint64_t key = map_pair_key(point.address, pc);
    if (c->event != stop->event)
        map_fini(&c->hits);
    c->event = stop->event;
    const size_t number = (uintptr_t)map_get(&c->hits, key) + 1;
    map_put(&c->hits, key, (void *)number);
    return (struct tracer_visit){point, pc, stop->event, number};
}

bool visits_are_equal(const struct tracer_visit *a, const struct tracer_visit *b);

/* Goes to the visit, and removes all points. At a watchpoint it stops after the write. The stop's reason is TRACER_HIT
 * only if the replay has that visit; otherwise the process is at the visit's event. */
const struct tracer_stop *tracer_goto_visit(struct tracer *t, const struct tracer_visit *visit, struct drd_error *e);
/* Sets the number of a breakpoint's visit. It stays 0 if the replay lacks the other visit. False: the replay failed. */
bool tracer_visit_number(struct tracer *t, struct tracer_visit *visit, const struct relative_visit *relative,
                         struct drd_error *e);

#endif

#include "verify/event_lines.h"

#include <assert.h>
#include <stdlib.h>

#include "store/store.h"
#include "util/alloc.h"

/* Adds nothing if the run lacks the event. */
static void timed_step_add(struct plan *plan, const struct run *run, const struct plan_step *s)
{
    const struct store_process *own = store_process_find(run->process, run->processes, s->process);
    uint64_t time;
    assert(s->kind == PLAN_FRESH || s->kind == PLAN_CRASH);
    if (!own || !s->event || !stream_time(run->store, s->process, s->event - 1, &time, NULL))
        return;

    const uint64_t at = time - store_processes_begin(run->process, run->processes);
    if (s->kind == PLAN_FRESH) {
        plan_append(plan, &(struct plan_step){.kind = PLAN_FRESH, .at = at, .value = s->value});
        return;
    }
    struct plan_step crash = {.kind = PLAN_FAULT, .at = at};
    char *words = xasprintf("crash %s", own->node);
    if (fault_read(&crash.fault, words, &(struct drd_error){0}))
        plan_append(plan, &crash);
    free(words);
}

/* A new seed and a power failure can happen at a time too, and the seed comes first, as it does at an event. The other
 * changes of events are left out. */
static struct plan plan_by_times(const struct shrink_origin *o)
{
    static const enum plan_kind kinds[] = {PLAN_FRESH, PLAN_CRASH};
    struct plan plan = plan_without(&o->plan, plan_names_event);
    RUN_SCOPED *run = run_open(o->path, NULL);
    for (size_t i = 0; run && i < sizeof kinds / sizeof *kinds; i++) {
        for (const struct plan_step *s = o->plan.step; s < o->plan.step + o->plan.count; s++)
            if (s->kind == kinds[i] && plan_names_event(s))
                timed_step_add(&plan, run, s);
    }
    return plan;
}

bool event_lines_replace(struct old_build *b, struct drd_error *e)
{
    struct plan by_events = b->origin.plan;
    if (!plan_count(&by_events, plan_names_event))
        return true;

    unsigned with_events;
    unsigned with_times;
    if (!conditions_pilot(b, &with_events, e))
        return false;
    b->origin.plan = plan_by_times(&b->origin);
    const bool is_good = conditions_pilot(b, &with_times, e);
    if (is_good && with_times && with_times >= with_events) {
        plan_fini(&by_events);
    } else {
        plan_fini(&b->origin.plan);
        b->origin.plan = by_events;
    }
    return is_good;
}

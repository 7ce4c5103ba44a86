/* The moment of the harm in a run that violates no property: the page opens there. */
#include "promise/promise.h"
#include "page/scene.h"
#include "stall/stall.h"

struct count {
    const struct scene *scene;
    uint64_t facts, order;
};

/* The loss behind a broken promise, the start of the stall that failed the test, or the failure itself. */
static struct flow_at harm_of(const struct verdict *v, struct store *store)
{
    const struct stall *stall = stalls_failure(v->stalls);
    struct drd_error ignored = {0};
    struct flow_at at = {0};
    if (v->promise && event_find(store, *v->promise->stop ? v->promise->stop : v->promise->event, &at.process,
                                 &at.sequence, &ignored)) {
        stream_time(store, at.process, at.sequence, &at.time, &ignored);
        return at;
    }
    if (v->cause.rule_break)
        return at;
    if (stall)
        return (struct flow_at){.time = stall->period.from};
    return moment_is_known(&v->moment) ? v->moment.at : at;
}

static void fact_count(void *context, const struct raft_fact *f)
{
    struct count *c = context;
    const struct flow_at *harm = &c->scene->harm;
    c->facts += !raft_relays_has(&c->scene->verdict->model->relays, f->process);
    if (f->process == harm->process ? f->sequence <= harm->sequence : f->time <= harm->time)
        c->order = c->facts;
}

void scene_harm_find(struct scene *s, struct store *store)
{
    struct drd_error ignored = {0}; /* The scene's own pass meets any damage. */
    struct count c = {.scene = s};
    if (!s->verdict->finding)
        s->harm = harm_of(s->verdict, store);
    if (s->harm.time && s->verdict->model->nodes)
        protocol_walk(store, fact_count, &c, &ignored);
    s->harm_order = c.order;
}

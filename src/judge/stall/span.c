#include "stall/span.h"

#include <assert.h>
#include <sys/param.h>

#include "moment/last_steps.h"

bool stall_follows_shutdown(const struct stall *s)
{
    const struct reasons *cause = &s->cause;
    if (!cause->count || cause->item->kind != REASON_ALL_DOWN)
        return false;
    for (const struct reason *r = cause->item + 1; r < cause->item + cause->count; r++) {
        if (r->kind != REASON_SHUT_DOWN && !r->is_hidden)
            return false;
    }
    return true;
}

/* The most important stall of a cluster that lasted until the end. May be NULL. */
static const struct stall *open_stall(const struct verdict *v)
{
    const struct stalls *all = v->stalls;
    for (size_t i = 0; all && !all->is_brief && i < all->count; i++) {
        const struct stall *s = &all->item[i];
        if (!s->period.is_open || s->period.kind == STALL_SIMULATION)
            continue;
        if (!stall_is_unfounded(s, v->model) && !stall_follows_shutdown(s))
            return s;
    }
    return NULL;
}

static uint64_t last_progress(const struct verdict *v, size_t cluster)
{
    uint64_t time = 0;
    for (size_t i = 0; i < v->model->nodes; i++) {
        const struct node_steps *n = last_steps_of(v->last_steps, (int)i);
        if (n && v->model->node[i].cluster == cluster)
            time = MAX(time, n->progress.at.time);
    }
    return time;
}

struct stall_span stall_span_find(const struct verdict *v)
{
    const struct stall *s = open_stall(v);
    if (s) {
        const struct stall_period *p = &s->period;
        assert(p->from <= p->to);
        return (struct stall_span){SPAN_STALL, p->from, p->to, p->cluster, p->kind == STALL_MEMBER ? p->member : -1, s};
    }

    const int member = last_steps_straggler(v->last_steps);
    const int node = member >= 0 ? member : last_steps_latest(v->last_steps, 0);
    if (node < 0)
        return (struct stall_span){SPAN_NONE, .member = -1};

    const size_t cluster = v->model->node[node].cluster;
    const uint64_t to = last_steps_end(v->last_steps);
    if (member >= 0) {
        const uint64_t from = MIN(last_steps_of(v->last_steps, member)->progress.at.time, to);
        return (struct stall_span){SPAN_BEHIND, from, to, cluster, .member = member};
    }
    const uint64_t from = last_progress(v, cluster);
    struct stall_span span = {SPAN_NONE, from, to, cluster, .member = -1};
    if (from && from + STALL_SHORTEST <= to)
        span.kind = from + STALL_LASTING <= to ? SPAN_STILL : SPAN_IDLE;
    return span;
}

int stuck_node(const struct verdict *v)
{
    const struct stall *open = open_stall(v);
    const struct stall_period *stall = open ? &open->period : NULL;
    if (stall && stall->kind == STALL_MEMBER)
        return stall->member;
    const int straggler = last_steps_straggler(v->last_steps);
    if (straggler >= 0 || !stall)
        return straggler;

    const int node = stall->kind == STALL_NO_COMMIT ? stall->reign.leader : last_steps_latest(v->last_steps, 0);
    const struct node_steps *n = last_steps_of(v->last_steps, node);
    return n && !n->state.is_stopped && v->model->node[node].cluster == stall->cluster ? node : -1;
}

const struct store_process *stuck_process(const struct verdict *v)
{
    const int node = stuck_node(v);
    const struct node_steps *n = last_steps_of(v->last_steps, node);
    const struct store_process *p = n ? store_process_find(v->process, v->processes, n->end.process) : NULL;
    return p && raft_node_has_name(v->model, (size_t)node, p->node) ? p : NULL;
}

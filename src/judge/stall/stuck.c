#include "stall/stuck.h"

#include "stall/stall.h"
#include "util/text.h"
#include "verdict/last_steps.h"

int stuck_node(const struct verdict *v)
{
    const bool has_stall = v->stalls && v->stalls->count && v->stalls->item->period.is_open;
    const struct stall_period *stall = has_stall ? &v->stalls->item->period : NULL;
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

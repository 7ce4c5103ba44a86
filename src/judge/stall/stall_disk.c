/* A leader whose file call does not return. It may store an entry before it sends it, so no message shows that an entry
 * waits. If other threads send its heartbeats, nobody replaces it either. */
#include <sys/param.h>

#include "reasons/activity_reasons.h"
#include "stall/stall_inquiry.h"

#define STORE_SYNCS 2                   /* a file that was synced less often may be a log of text */
#define IN_FLIGHT (PROGRESS_SECOND / 2) /* earlier entries are still committed after the call began */

/* The call that lasts until `end`, on the file that the leader had synced most often. NULL: there is none. */
static const struct incident *blocked_call(const struct stall_inquiry *q, const struct progress_reign *r, uint64_t end)
{
    const struct incident *best = NULL;
    for (const struct incident *i = NULL;
         (i = incidents_next(q->incidents, i, INCIDENT_BLOCKED, stall_name(q, r->leader)));) {
        const bool lasts = i->at.time + STALL_SHORTEST <= end && i->until >= end;
        if (lasts && i->target == INCIDENT_ON_FILE && i->syncs >= STORE_SYNCS && (!best || i->syncs > best->syncs))
            best = i;
    }
    return best;
}

bool stall_leader_is_idle(const struct progress_cluster *c, uint64_t end, uint64_t shortest)
{
    const struct progress_reign *r = c->reigns ? &c->reign[c->reigns - 1] : NULL;
    return r && r->leader >= 0 && !r->end && r->spoke + STALL_LASTING >= end && c->commit_time + shortest <= end;
}

bool stall_disk_period(const struct stall_inquiry *q, size_t cluster, uint64_t end, struct stall_period *out)
{
    const struct progress_cluster *c = &q->progress->cluster[cluster];
    if (!stall_leader_is_idle(c, end, STALL_SHORTEST))
        return false;
    const struct progress_reign *r = &c->reign[c->reigns - 1];
    const struct incident *call = blocked_call(q, r, end);
    if (!call || c->commit_time > call->at.time + IN_FLIGHT)
        return false;

    *out = (struct stall_period){.kind = STALL_NO_COMMIT,
                                 .cluster = cluster,
                                 .from = MAX(call->at.time, r->begin.time),
                                 .to = end,
                                 .is_open = true,
                                 .reign = *r,
                                 .reign_end = UINT64_MAX,
                                 .member = -1};
    return true;
}

static void add_heartbeats(const struct stall_inquiry *q)
{
    const struct stall_evidence *e = q->evidence;
    uint64_t most = 0;
    for (size_t i = 0; i < e->nodes; i++) {
        if (e->node[i].candidacies.count)
            return;
        most = MAX(most, e->node[i].heard.count);
    }
    if (most >= STALL_REPEATS)
        stall_add(q, REASON_STILL_LEADS, .node = stall_name(q, e->reign.leader), .count = most);
}

struct stall_outcome stall_explain_disk(const struct stall_inquiry *q)
{
    const struct stall_period *p = &q->stall->period;
    const char *leader = stall_name(q, p->reign.leader);
    const struct incident *call = blocked_call(q, &p->reign, p->to);
    if (!call)
        return (struct stall_outcome){.is_stall = false};

    stall_add_headline(q, REASON_NO_PROGRESS, .node = leader, .term = p->reign.term, .duration = p->to - p->from,
                       .from = p->from);
    activity_add(&q->stall->cause, q->incidents, &(struct activity){ACTIVITY_BLOCKED, leader, call});
    stall_add_more(q, REASON_NOT_RETURNED);
    activity_add_disk_fault(&q->stall->cause, q->incidents, leader, call->at.time);
    add_heartbeats(q);
    return (struct stall_outcome){true, RAFT_L07, SHAPE_SYNC, reasons_are_injected(&q->stall->cause, 0)};
}

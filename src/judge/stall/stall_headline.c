/* The reasons that describe a period without progress. They need no evidence. */
#include "stall/stall_inquiry.h"

struct stall_window stall_loss_time(const struct stall_period *p, uint64_t latest)
{
    const struct progress_reign *r = &p->reign;
    const bool is_stated = r->is_end_stated && (r->end == latest || !r->spoke);
    if (r->spoke && r->spoke + STALL_SHORTEST / 2 < latest && !is_stated)
        return (struct stall_window){r->spoke, latest};
    if (!r->spoke && r->end == latest && !is_stated)
        return (struct stall_window){0, latest};
    return (struct stall_window){latest, 0};
}

static void add_no_leader(const struct stall_inquiry *q)
{
    const struct stall_period *p = &q->stall->period;
    const struct progress_elections *e = &p->elections;
    const char *leader = stall_name(q, p->reign.leader);
    const struct stall_window lost = stall_loss_time(p, p->from);
    stall_add_headline(q, REASON_NO_LEADER, .duration = p->to - p->from);
    if (!p->reign.term)
        stall_add_headline(q, REASON_SINCE_START);
    else if (p->follows_restart)
        stall_add_headline(q, REASON_SINCE_RESTART, .from = p->from);
    else if (p->leader_is_down && p->reign_end == p->from)
        stall_add_headline(q, REASON_SINCE_STOP, .node = leader, .from = p->from);
    else
        stall_add_headline(q, REASON_SINCE_LOSS, .node = leader, .from = lost.from, .until = lost.to);

    if (e->count)
        stall_add_headline(q, e->count == 1 ? REASON_ELECTION_FAILED : REASON_ELECTIONS_FAILED, .count = e->count,
                           .term = e->first_term, .other_term = e->last_term);
}

void stall_add_period(const struct stall_inquiry *q)
{
    const struct stall_period *p = &q->stall->period;
    if (p->is_timeless)
        stall_add_headline(q, REASON_NOT_ELECTED, .at = p->loop.at, .node = stall_name(q, p->member),
                           .count = p->loop.rounds);
    else if (p->kind == STALL_NO_LEADER)
        add_no_leader(q);
    else if (p->kind == STALL_UNSTABLE)
        stall_add_headline(q, REASON_UNSTABLE, .count = p->losses, .duration = p->to - p->from, .term = p->first_term,
                           .other_term = p->reign.term);
    else /* a quiet leader may have stepped down unseen */
        stall_add_headline(q, p->is_quiet ? REASON_NOTHING_COMMITTED : REASON_NO_COMMIT,
                           .node = stall_name(q, p->reign.leader), .term = p->reign.term, .index = p->index,
                           .duration = p->to - p->from, .from = p->from);
}

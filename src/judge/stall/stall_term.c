/* Why a node has a higher term than the leader: its elections, and the membership changes that it missed. */
#include <string.h>
#include <sys/param.h>

#include "stall/stall_inquiry.h"

enum standing { STANDING_NONE, STANDING_NON_VOTER, STANDING_VOTER };

/* The new side of a joint configuration decides. */
static enum standing standing_in(const struct stall_change *change, const char *id)
{
    const char *new_side = strchr(change->members, '|');
    const char *rest = new_side ? new_side + 1 : change->members;
    char other[RAFT_NODE_NAME];
    bool votes;
    while (members_next(&rest, other, &votes)) {
        if (!strcmp(other, id))
            return votes ? STANDING_VOTER : STANDING_NON_VOTER;
    }
    return STANDING_NONE;
}

/* The last change in the window that gave the id its standing at the end of the window. NULL: there is none. */
static const struct stall_change *change_of(const struct stall_inquiry *q, const char *id, struct stall_window w)
{
    const struct stall_endings *all = &q->evidence->endings;
    for (size_t i = all->changes; *id && i-- > 1 && all->change[i].at.time >= w.from;) {
        const struct stall_change *c = &all->change[i];
        if (c->at.time <= w.to && standing_in(c, id) != standing_in(c - 1, id))
            return c;
    }
    return NULL;
}

const struct stall_change *stall_demotion(const struct stall_inquiry *q, const char *id, uint64_t from, uint64_t to)
{
    const struct stall_change *c = change_of(q, id, (struct stall_window){from, to});
    return c && standing_in(c - 1, id) == STANDING_VOTER ? c : NULL;
}

const struct stall_change *stall_missed_change(const struct stall_inquiry *q, const struct term_rise *rise,
                                               uint64_t time)
{
    const char *id = stall_evidence_node(q->evidence, rise->node)->id;
    const struct stall_change *c =
        change_of(q, id, (struct stall_window){rise->has_members ? 0 : rise->followed, time});
    return c && (!rise->has_members || c->index > rise->members_index) ? c : NULL;
}

static void add_change(const struct stall_inquiry *q, const struct term_rise *rise, const struct stall_change *c)
{
    static const enum reason_kind kinds[] = {[STANDING_NONE] = REASON_REMOVED,
                                             [STANDING_NON_VOTER] = REASON_MADE_NON_VOTER,
                                             [STANDING_VOTER] = REASON_MADE_VOTER};
    const struct stall_member m = stall_member_of_node(q, rise->node);
    const struct stall_obstacle o =
        stall_obstacle_between(q, q->evidence->reign.leader, &m, (struct stall_window){c->at.time, c->at.time});
    stall_add(q, kinds[standing_in(c, m.id)], .at = c->at, .node = m.name, .index = c->index, .from = c->at.time);
    if (o.state == ACTIVITY_DOWN)
        stall_add_more(q, REASON_WHILE_DOWN);
    else if (o.kind == OBSTACLE_PARTITION)
        stall_add_more(q, REASON_WHILE_ISOLATED);
}

void stall_add_standing(const struct stall_inquiry *q, const struct term_rise *rise)
{
    const struct stall_change *last = stall_missed_change(q, rise, q->evidence->to);
    if (!last)
        return;

    const struct stall_change *before = stall_missed_change(q, rise, last->at.time - 1);
    add_change(q, rise, before ? before : last);
    if (rise->is_own_voter)
        stall_add_more(q, REASON_OLD_CONFIGURATION, .node = stall_name(q, rise->node));
    if (before)
        add_change(q, rise, last);
}

void stall_add_rise(const struct stall_inquiry *q, const struct term_rise *rise)
{
    if (rise->node < 0)
        return;
    const struct stall_member m = stall_member_of_node(q, rise->node);
    if (!rise->elections) {
        stall_add(q, REASON_TERM_LOADED, .at = rise->first, .node = m.name, .term = rise->term,
                  .from = rise->first.time);
        return;
    }

    stall_add(q, REASON_ELECTIONS_LOST, .at = rise->first, .node = m.name, .count = rise->elections, .term = rise->term,
              .from = rise->first.time);
    if (!rise->asks_pre_votes)
        stall_add_more(q, REASON_NO_PRE_VOTE, .node = m.name);
    if (stall_missed_change(q, rise, rise->first.time))
        return;

    const struct stall_window silence = {rise->followed ? MIN(rise->followed, rise->first.time) : rise->first.time,
                                         rise->first.time};
    const struct stall_obstacle o = stall_obstacle_between(q, q->evidence->reign.leader, &m, silence);
    stall_add_obstacle(q, &o);
}

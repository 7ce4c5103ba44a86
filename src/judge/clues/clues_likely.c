/* A cause where Raft's messages show none: too few nodes are left, or a node is held up. */
#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "clues/clue_search.h"
#include "reasons/activity_reasons.h"
#include "stall/link.h"
#include "stall/stall.h"
#include "util/units.h"

#define LAST_PERIOD (5 * SECOND) /* before the end, in which a node's activity is examined */

/* The nodes that run one program and dial each other. */
struct cluster {
    const char *node[CLUE_NODES];
    struct activity activity[CLUE_NODES]; /* ACTIVITY_IDLE: it is up */
    size_t nodes;
    size_t voters; /* in its latest configuration; 0: not known */
};

static bool dial_each_other(const struct clue_search *s, const struct cluster *c)
{
    for (const struct incident *i = s->incidents->item; i < s->incidents->item + s->incidents->count; i++) {
        const bool dials =
            i->kind == INCIDENT_CONNECTED || (i->kind == INCIDENT_CALL_FAILED && i->error == ECONNREFUSED);
        size_t ends = 0;
        for (size_t n = 0; dials && i->other && n < c->nodes; n++)
            ends += incident_is_of(i, c->node[n]) != !strcmp(i->other->node, c->node[n]);
        if (ends == 2)
            return true;
    }
    return false;
}

static const struct raft_node *raft_node_named(const struct raft_model *m, size_t cluster, const char *name)
{
    const struct raft_node *found = NULL;
    for (const struct raft_node *n = m->node; n < m->node + m->nodes; n++) {
        if (n->cluster == cluster && n->speaks && *n->id && !strcmp(n->name, name))
            found = n;
    }
    return found;
}

/* The Raft group that has most of these nodes. SIZE_MAX: there is none. */
static size_t largest_group(const struct raft_model *m, const struct cluster *c)
{
    size_t best = SIZE_MAX;
    size_t most = 0;
    for (size_t group = 0; group < m->clusters; group++) {
        size_t count = 0;
        for (size_t i = 0; i < c->nodes; i++)
            count += raft_node_named(m, group, c->node[i]) != NULL;
        if (count > most) {
            best = group;
            most = count;
        }
    }
    return best;
}

/* Removed members and learners do not count for a majority. A restarted node may have an older configuration. */
static void non_voters_drop(const struct raft_model *m, struct cluster *c)
{
    const size_t group = largest_group(m, c);
    const struct raft_members *latest = NULL;
    for (const struct raft_node *n = m->node; n < m->node + m->nodes; n++) {
        const struct raft_members *members = n->cluster == group ? members_at(&n->book, UINT64_MAX) : NULL;
        if (members && (!latest || members->index > latest->index))
            latest = members;
    }
    c->voters = latest && !latest->is_inferred ? members_voters(latest->text) : 0;
    if (!c->voters)
        return;

    const char *new_side = strchr(latest->text, '|') ?: latest->text;
    size_t kept = 0;
    for (size_t i = 0; i < c->nodes; i++) {
        const struct raft_node *n = raft_node_named(m, group, c->node[i]);
        if (n && !members_has(new_side, n->id))
            continue;
        c->node[kept] = c->node[i];
        c->activity[kept++] = c->activity[i];
    }
    c->nodes = kept;
}

/* False: these nodes are no cluster, or `first` is not the first of them. */
static bool cluster_find(const struct clue_search *s, size_t first, struct cluster *c)
{
    const uint64_t last = s->incidents->end - 1;
    c->nodes = 0;
    for (size_t i = 0; i < s->nodes; i++) {
        const struct store_process *p = s->node[i]->process;
        if (!clue_are_peers(s->node[i], s->node[first]) || store_process_is_helper(p)) /* its restarts have no name */
            continue;
        if (i < first)
            return false;
        c->node[c->nodes] = p->node;
        c->activity[c->nodes++] = activity_find(s->incidents, p->node, (struct activity_period){last, last, 0},
                                                ACTIVITY(DOWN) | ACTIVITY(PAUSED));
    }
    if (!dial_each_other(s, c))
        return false;
    non_voters_drop(s->conclusion->model, c);
    return c->nodes > 0;
}

/* The nodes that are up and that `node` can reach, itself included. */
static size_t side_of(const struct clue_search *s, const struct cluster *c, size_t node, const char **name)
{
    size_t count = 0;
    for (size_t i = 0; i < c->nodes && !c->activity[node].state; i++) {
        const bool is_cut =
            i != node && incidents_cut(s->incidents, c->node[node], c->node[i], s->incidents->end - 1, NULL);
        if (!c->activity[i].state && !is_cut)
            name[count++] = c->node[i];
    }
    return count;
}

/* A cluster that has shrunk on purpose goes on committing. */
static bool commits_after_losses(const struct clue_search *s, const struct cluster *c)
{
    const struct raft_progress *progress = &s->conclusion->progress;
    uint64_t latest = 0;
    for (size_t i = 0; i < c->nodes; i++)
        latest = MAX(latest, c->activity[i].incident ? c->activity[i].incident->last.time : 0);
    for (size_t i = 0; latest && i < progress->clusters; i++) {
        if (progress->cluster[i].commit_time > latest + SECOND / 10)
            return true;
    }
    return false;
}

static bool add_minority(const struct clue_search *s, const struct cluster *c)
{
    struct reasons *out = &s->out->section[CLUE_POSSIBLE];
    const char *name[CLUE_NODES];
    size_t best = 0;
    for (size_t i = 1; i < c->nodes; i++) {
        if (side_of(s, c, i, name) > side_of(s, c, best, name))
            best = i;
    }
    const size_t up = side_of(s, c, best, name);
    const size_t total = c->voters ? c->voters : c->nodes;
    if (!up || 2 * up > total || commits_after_losses(s, c))
        return false;

    const size_t minority = out->count + 1;
    reasons_add(out, (struct reason){.kind = c->voters ? REASON_FEW_VOTERS : REASON_FEW_NODES,
                                     .nodes = reasons_names(out, name, up),
                                     .count = up,
                                     .total = total,
                                     .majority = total / 2 + 1});
    for (size_t i = 0; i < c->nodes; i++) {
        const size_t first = out->count;
        const struct incident *cut =
            incidents_cut(s->incidents, c->node[best], c->node[i], s->incidents->end - 1, NULL);
        if (c->activity[i].state)
            activity_add(out, s->incidents, &c->activity[i]);
        else if (cut && i != best)
            reasons_add(out, (struct reason){.kind = REASON_ISOLATED,
                                             .at = cut->at,
                                             .node = c->node[i],
                                             .peer = c->node[best],
                                             .from = cut->at.time});
        if (out->count > first)
            out->item[first].explains = minority;
    }
    return true;
}

/* Without a healthy period to compare with, these may be what the server always does. */
static bool is_routine(const struct activity *a)
{
    const struct incident *i = a->incident;
    const bool serves_client =
        i->kind == INCIDENT_BLOCKED && i->target == INCIDENT_ON_CONNECTION && !i->other_is_server;
    const bool is_over = i->kind == INCIDENT_BLOCKED && i->until != INCIDENT_NEVER;
    return serves_client || is_over;
}

static void add_held_nodes(const struct clue_search *s, const struct run *run)
{
    const uint64_t end = s->incidents->end;
    for (size_t i = 0; i < s->nodes; i++) {
        const char *name = s->node[i]->process->node;
        const struct activity_period period = {MAX(end - MIN(end, LAST_PERIOD), s->node[i]->start), end, 0};
        const struct activity a = activity_find(s->incidents, name, period, ACTIVITY_ANY);
        const bool is_own_trouble =
            a.state > ACTIVITY_PAUSED && !is_routine(&a) && !clue_is_in_stall(s, a.incident, NULL);
        const bool only_waits =
            !s->node[i]->listens && a.state == ACTIVITY_BLOCKED && a.incident->target != INCIDENT_ON_LOCK;
        if (!is_own_trouble || only_waits)
            continue;
        const bool is_linked = link_of_node(s->conclusion, run, name, a.incident->at.time) != LINK_NONE;
        struct reasons *out = &s->out->section[is_linked ? CLUE_CAUSE : CLUE_POSSIBLE];
        activity_follow(out, s->incidents, name, period, 0);
    }
}

static bool has_stall_at_end(const struct conclusion *c)
{
    const struct stalls *stalls = c->verdict.stalls;
    for (size_t i = 0; stalls && !stalls->is_brief && i < stalls->count; i++) {
        if (stalls->item[i].period.is_open)
            return true;
    }
    return false;
}

void clues_add_likely(const struct clue_search *s, const struct run *run)
{
    if (s->out->section[CLUE_CAUSE].count || s->incidents->end == INCIDENT_NEVER || has_stall_at_end(s->conclusion))
        return;
    for (size_t i = 0; i < s->nodes; i++) {
        struct cluster c;
        if (cluster_find(s, i, &c) && add_minority(s, &c))
            return;
    }
    add_held_nodes(s, run);
}

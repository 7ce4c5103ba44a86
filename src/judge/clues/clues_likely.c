/* A cause where Raft's messages show none: too few nodes are left, or a node is held up. */
#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "account/account.h"
#include "clues/clue_search.h"
#include "stall/link.h"
#include "stall/stall.h"
#include "util/units.h"
#include "verdict/activity_reasons.h"

#define LAST_PERIOD (5 * SECOND) /* before the end, in which a node's activity is examined */
#define LONG_CALL (2 * SECOND)   /* a busy machine seldom delays a file call this long */
#define LONG_CALLS_MOST 2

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
    return serves_client || is_over || (i->kind == INCIDENT_CALL_RETRIED && i->error == ENOENT);
}

/* A node that waits for the file of its state machine still takes part in Raft, so no stall and no election shows it.
 */
static void add_raft_progress(const struct clue_search *s, const struct activity *a, struct reasons *out)
{
    const struct conclusion *c = s->conclusion;
    if (a->state != ACTIVITY_BLOCKED || a->incident->target != INCIDENT_ON_FILE)
        return;
    for (const struct progress_cluster *p = c->progress.cluster; p < c->progress.cluster + c->progress.clusters; p++) {
        for (size_t i = 0; p->commit_time > a->incident->at.time + SECOND / 2 && i < p->members; i++) {
            if (p->member[i].held < p->commit || strcmp(c->model->node[p->member[i].node].name, a->node) != 0)
                continue;
            reasons_add(out,
                        (struct reason){
                            .kind = REASON_RAFT_WENT_ON, .node = a->node, .index = p->commit, .from = p->commit_time});
            return;
        }
    }
}

static bool add_held_nodes(const struct clue_search *s, const struct conclusion_run *run)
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
        add_raft_progress(s, &a, out);
    }
    return s->out->section[CLUE_CAUSE].count || s->out->section[CLUE_POSSIBLE].count;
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

/* When all nodes had come up. */
static uint64_t time_of_setup(const struct clue_search *s)
{
    uint64_t latest = 0;
    for (size_t i = 0; i < s->nodes; i++) {
        const struct incident *listen = incidents_next(s->incidents, NULL, INCIDENT_LISTEN, s->node[i]->process->node);
        latest = MAX(latest, listen ? listen->at.time : 0);
    }
    return latest;
}

/* The end of a node explains the complaints after it better than a program that the test ran. */
static bool follows_end(const struct clue_search *s)
{
    const uint64_t setup = time_of_setup(s);
    for (const struct incident *i = NULL; (i = incidents_next(s->incidents, i, INCIDENT_END, NULL));) {
        if (i->at.time >= setup && i->at.time <= s->onset && i->until > s->onset)
            return true;
    }
    return false;
}

/* How long a server waited in a file call that has returned. 0: the incident is something else. */
static uint64_t past_wait(const struct incidents *all, const struct incident *i)
{
    if (i->kind == INCIDENT_SLOW_SYNC)
        return i->duration;
    const bool is_on_file = i->kind == INCIDENT_BLOCKED && i->target == INCIDENT_ON_FILE && i->call >= 0 && *i->text;
    return is_on_file && i->until <= all->end ? i->until - i->at.time : 0;
}

static bool reports_wait_of(const struct reasons *all, const char *node)
{
    for (const struct reason *r = all->item; r < all->item + all->count; r++) {
        if ((r->kind == REASON_BLOCKED || r->kind == REASON_SLOW_SYNC) && r->duration >= LONG_CALL &&
            !strcmp(r->node, node))
            return true;
    }
    return false;
}

/* A frozen disk blocks several calls, and one of them is enough. */
static bool is_wait_reported(const struct clue_search *s, const char *node)
{
    const struct stalls *stalls = s->conclusion->verdict.stalls;
    for (size_t i = 0; stalls && i < stalls->count; i++) {
        if (reports_wait_of(&stalls->item[i].cause, node))
            return true;
    }
    return reports_wait_of(&s->out->section[CLUE_POSSIBLE], node);
}

/* Timers expire and leases run out while a node waits for its disk, so the effects may last. */
static void add_past_waits(const struct clue_search *s)
{
    const struct incidents *all = s->incidents;
    for (size_t count = 0; count < LONG_CALLS_MOST; count++) {
        const struct incident *longest = NULL;
        for (const struct incident *i = all->item; i < all->item + all->count; i++) {
            const uint64_t least = longest ? past_wait(all, longest) + 1 : LONG_CALL;
            if (past_wait(all, i) >= least && i->is_server && !is_wait_reported(s, i->process->node))
                longest = i;
        }
        if (!longest)
            return;
        const enum activity_state state = longest->kind == INCIDENT_BLOCKED ? ACTIVITY_BLOCKED : ACTIVITY_SYNCING;
        activity_add(&s->out->section[CLUE_POSSIBLE], all, &(struct activity){state, longest->process->node, longest});
    }
}

static void add_present_trouble(const struct clue_search *s, const struct conclusion_run *run)
{
    bool has_cluster = false;
    for (size_t i = 0; i < s->nodes; i++) {
        struct cluster c;
        if (!cluster_find(s, i, &c))
            continue;
        has_cluster = true;
        if (add_minority(s, &c))
            return;
    }
    const bool is_unexplained = !clue_has_stall_cause(s) && !s->conclusion->verdict.account->quoted && !follows_end(s);
    if (!add_held_nodes(s, run) && has_cluster && s->onset && is_unexplained)
        activity_add_suspects(&s->out->section[CLUE_POSSIBLE], s->incidents, time_of_setup(s), s->onset);
}

void clues_add_likely(const struct clue_search *s, const struct conclusion_run *run)
{
    if (s->out->section[CLUE_CAUSE].count || s->incidents->end == INCIDENT_NEVER)
        return;
    if (!has_stall_at_end(s->conclusion))
        add_present_trouble(s, run);
    if (s->conclusion->verdict.account->failed && !s->out->section[CLUE_CAUSE].count && !clue_linked_stall(s))
        add_past_waits(s);
}

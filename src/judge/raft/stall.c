#include "raft/stall.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "raft/identity.h"
#include "util/alloc.h"

#define TEARDOWN_GAP (2 * PROGRESS_SECOND)       /* between the ends of two nodes that one teardown stops */
#define INNER_TEARDOWN_GAP (PROGRESS_SECOND / 2) /* the same, if they share the process of the test */
#define BRIEF_REIGN (15 * PROGRESS_SECOND)
#define SHUTDOWN_LONGEST (PROGRESS_SECOND / 50) /* from the step-down of a leader that shuts down to its stop */
#define SHUTDOWN_SLOW (10 * PROGRESS_SECOND)    /* the same for a server that waits for its clients */
#define MEMBER_SHORTEST (2 * PROGRESS_SECOND)

struct search {
    const struct raft_model *model;
    const struct progress_cluster *progress;
    size_t cluster;
    uint64_t end;
    uint64_t failure; /* the end of the test; `end` is that of this cluster */
    size_t reigns;    /* that began before `end` */
    struct stall_periods *out;
};

/* ---- when nodes ran ---- */

/* A node of -1 was not recorded, and gets an empty cluster. */
static const struct raft_cluster *cluster_of(const struct raft_model *model, int node)
{
    static const struct raft_cluster none;
    return node < 0 ? &none : &model->cluster[model->node[node].cluster];
}

const struct raft_incident *stall_node_stop(const struct raft_model *model, int node, uint64_t time)
{
    const struct raft_cluster *c = cluster_of(model, node);
    const struct raft_incident *stop = NULL;
    for (size_t k = c->first_incident; k < c->end_incident; k++) {
        const struct raft_incident *i = &model->incident[k];
        if (i->at.node == node && i->time <= time && (i->kind == RAFT_FACT_STOP || i->kind == RAFT_FACT_START))
            stop = i->kind == RAFT_FACT_STOP ? i : NULL;
    }
    return stop;
}

const struct raft_process *stall_node_process(const struct raft_model *model, int node, uint64_t time)
{
    if (stall_node_stop(model, node, time))
        return NULL;
    const struct raft_cluster *c = cluster_of(model, node);
    for (size_t i = c->first_process; i < c->end_process; i++) {
        const struct raft_process *p = &model->process[i];
        if (p->node == node && p->start <= time && (!p->end || p->end >= time))
            return p;
    }
    return NULL;
}

static bool is_in_cluster(const struct raft_model *model, const struct raft_process *p, size_t cluster)
{
    return p->node >= 0 && model->node[p->node].cluster == cluster;
}

/* When a test began to shut down all nodes of a cluster inside its process. UINT64_MAX: some were left running. */
static uint64_t inner_teardown(const struct progress_cluster *c, const struct raft_model *model, uint64_t end)
{
    uint64_t first = 0;
    for (size_t i = 0; i < c->members; i++) {
        const struct raft_incident *stop = stall_node_stop(model, c->member[i].node, UINT64_MAX);
        if (!stop)
            return UINT64_MAX;
        first = MAX(first, stop->time);
    }
    if (first > end && first - end > TEARDOWN_GAP)
        return UINT64_MAX;

    for (bool has_moved = true; has_moved;) {
        has_moved = false;
        for (size_t i = 0; i < c->members; i++) {
            const uint64_t stopped = stall_node_stop(model, c->member[i].node, UINT64_MAX)->time;
            if (stopped < first && first - stopped <= INNER_TEARDOWN_GAP) {
                first = stopped;
                has_moved = true;
            }
        }
    }
    return first;
}

/* A test stops its nodes one after another, and may report its failure only afterwards. */
uint64_t stall_cluster_end(const struct raft_progress *progress, const struct raft_model *model, size_t cluster,
                           uint64_t end)
{
    const size_t first_process = model->cluster[cluster].first_process,
                 end_process = model->cluster[cluster].end_process;
    uint64_t last_end = 0;
    for (size_t i = first_process; i < end_process; i++) {
        const struct raft_process *p = &model->process[i];
        if (!is_in_cluster(model, p, cluster))
            continue;
        if (*p->self) {
            const struct progress_cluster *c = &progress->cluster[cluster];
            const uint64_t teardown = inner_teardown(c, model, end);
            return MIN(MIN(end, c->last), teardown);
        }
        last_end = MAX(last_end, p->end ? p->end : UINT64_MAX);
    }
    if (last_end > end && last_end - end > TEARDOWN_GAP)
        return end;

    uint64_t first_end = last_end;
    for (bool has_moved = true; has_moved;) {
        has_moved = false;
        for (size_t i = first_process; i < end_process; i++) {
            const struct raft_process *p = &model->process[i];
            const bool is_final = is_in_cluster(model, p, cluster) && model->node[p->node].process == p->number;
            if (is_final && p->end < first_end && first_end - p->end <= TEARDOWN_GAP) {
                first_end = p->end;
                has_moved = true;
            }
        }
    }
    return MIN(end, first_end);
}

/* The latest start in (from, to] at which no other node of the cluster was running. 0: there is none. */
static uint64_t full_restart(const struct search *s, uint64_t from, uint64_t to)
{
    const struct raft_cluster *c = &s->model->cluster[s->cluster];
    uint64_t latest = 0;
    for (size_t i = c->first_process; i < c->end_process; i++) {
        const struct raft_process *p = &s->model->process[i];
        if (!is_in_cluster(s->model, p, s->cluster) || p->start <= MAX(from, latest) || p->start > to)
            continue;
        bool is_first = true;
        for (size_t m = 0; m < s->progress->members && is_first; m++)
            is_first = !stall_node_process(s->model, s->progress->member[m].node, p->start - 1);
        if (is_first)
            latest = p->start;
    }
    return latest;
}

/* When a majority of the nodes had started. Members are in the order of their first facts. */
static uint64_t cluster_start(const struct search *s)
{
    size_t running = 0;
    for (size_t i = 0; i < s->progress->members; i++)
        running += stall_node_process(s->model, s->progress->member[i].node, s->end) != NULL;
    const size_t tools_and_stopped = s->progress->members - running;
    return s->progress->member[MIN(tools_and_stopped + running / 2, s->progress->members - 1)].first;
}

/* ---- periods ---- */

static uint64_t process_end(const struct raft_model *model, uint32_t number)
{
    const struct raft_process *p = raft_process_find(model, number, 0, "");
    return p && p->end ? p->end : UINT64_MAX;
}

/* When the leader's process ended, or when the leader was shut down inside it. UINT64_MAX: neither happened. */
static uint64_t leader_end(const struct raft_model *model, const struct progress_reign *r)
{
    const struct raft_cluster *c = cluster_of(model, r->leader);
    for (size_t k = c->first_incident; k < c->end_incident; k++) {
        const struct raft_incident *i = &model->incident[k];
        if (i->kind == RAFT_FACT_STOP && i->at.node == r->leader && i->time >= r->begin.time)
            return MIN(i->time, process_end(model, r->begin.process));
    }
    return process_end(model, r->begin.process);
}

/* Some libraries step down as the first part of a shutdown. */
static bool steps_down_to_stop(const struct raft_model *model, const struct progress_reign *r)
{
    return stall_node_stop(model, r->leader, r->end + SHUTDOWN_LONGEST) != NULL;
}

/* A period that belongs to a reign. Its `reign_end` is UINT64_MAX if the leader was in office until the teardown. */
static struct stall_period period_of(const struct search *s, enum stall_kind kind, size_t reign)
{
    const struct progress_reign *r = &s->progress->reign[reign];
    struct stall_period p = {.kind = kind, .cluster = s->cluster, .reign = *r, .member = -1};
    p.reign_end = r->end ? r->end : UINT64_MAX;
    if (reign + 1 < s->reigns) {
        p.next = r[1];
        p.reign_end = MIN(p.reign_end, p.next.begin.time);
    }

    const uint64_t down = r->leader >= 0 ? leader_end(s->model, r) : UINT64_MAX;
    if (r->end && down > r->end && down <= s->failure && steps_down_to_stop(s->model, r))
        p.reign_end = p.next.term ? MIN(down, p.next.begin.time) : down;
    p.leader_is_down = down <= p.reign_end && down < s->end;
    if (p.leader_is_down)
        p.reign_end = down;
    if (p.reign_end >= s->end)
        p.reign_end = UINT64_MAX;
    return p;
}

static bool period_add(const struct search *s, struct stall_period p, uint64_t from, uint64_t to, uint64_t shortest)
{
    if (to < from || to - from < shortest)
        return false;
    p.from = from;
    p.to = to;
    p.is_open = to == s->end;
    *ARRAY_ADD(s->out->period, s->out->count) = p;
    return true;
}

/* A hook that has not found the role shows every term, and no leader. */
static bool cannot_see_leaders(const struct raft_model *m)
{
    for (size_t i = 0; i < m->nodes; i++) {
        if (!m->node[i].is_watched || m->node[i].role_term)
            return false;
    }
    return m->nodes && !m->messages;
}

static void find_never_led(const struct search *s)
{
    if (cannot_see_leaders(s->model))
        return;

    struct stall_period p = {.kind = STALL_NO_LEADER, .cluster = s->cluster, .member = -1};
    p.elections = s->progress->elections;
    /* Without an election, these may be tools that only wrote the files of a cluster. */
    p.is_quiet = !p.elections.since;
    const uint64_t start = MAX(cluster_start(s), s->progress->commit_time);
    period_add(s, p, MAX(start, full_restart(s, start, s->end)), s->end, STALL_SHORTEST);
}

/* The time between a reign and the next one, or the teardown. True if there certainly was no leader. */
static bool find_no_leader(const struct search *s, size_t reign)
{
    struct stall_period p = period_of(s, STALL_NO_LEADER, reign);
    const uint64_t to = p.next.term ? p.next.begin.time : s->end;
    p.elections = p.reign.elections;
    if (p.next.term && p.elections.count && p.elections.last_term >= p.next.term) {
        p.elections.count--;
        p.elections.last_term = p.next.term - 1;
    }

    /* A candidacy ends a reign only if the leader's messages have stopped. If they are not visible, the leader may
     * still work while an isolated node stands. */
    uint64_t from = p.reign_end;
    p.is_quiet = !p.reign.spoke && p.reign_end == UINT64_MAX;
    if (p.elections.since && (p.reign.spoke || p.is_quiet))
        from = MIN(from, p.elections.since);
    if (!p.next.term && from < to &&
        s->progress->commit_time > from + STALL_SHORTEST) /* by a leader that is not seen */
        from = s->progress->commit_time;

    const uint64_t restart = from < to ? full_restart(s, from, to) : 0;
    p.follows_restart = restart != 0;
    return period_add(s, p, MAX(from, restart), to, STALL_SHORTEST) && !p.is_quiet;
}

/* When a majority of the nodes had last answered the leader. */
static uint64_t majority_answered(const struct search *s, const struct progress_reign *r)
{
    const struct progress_cluster *c = s->progress;
    const struct raft_members *members = members_at(&s->model->node[r->leader].book, UINT64_MAX);
    const size_t voters = members ? members_voters(members->text) : c->members;
    uint64_t best = r->begin.time;
    if (voters == 1)
        return s->end;

    for (size_t i = 0; i < c->members; i++) {
        if (c->member[i].node == r->leader)
            continue;
        size_t since_then = 1; /* the leader */
        for (size_t other = 0; other < c->members; other++)
            since_then += c->member[other].node != r->leader && c->member[other].answered >= c->member[i].answered;
        if (2 * since_then > voters)
            best = MAX(best, c->member[i].answered);
    }
    return best;
}

/* A leader inside a test program steps down without a message when its lease runs out, and the test fails at once. */
static bool find_brief_wait(const struct search *s, struct stall_period p)
{
    const struct progress_reign *r = &p.reign;
    const struct raft_cluster *c = cluster_of(s->model, r->leader);
    bool shares_process = false;
    for (size_t i = c->first_process; i < c->end_process; i++)
        shares_process |= s->model->process[i].node == r->leader && *s->model->process[i].self;
    if (!shares_process || !r->spoke || s->failure - s->end > TEARDOWN_GAP ||
        majority_answered(s, r) + STALL_BRIEF > s->failure)
        return false;

    struct search until_failure = *s;
    until_failure.end = MIN(s->failure, leader_end(s->model, r));
    return period_add(&until_failure, p, r->waiting_since, until_failure.end, MAX(STALL_BRIEF, 3 * r->last_wait));
}

static void find_no_commit(const struct search *s)
{
    struct stall_period p = period_of(s, STALL_NO_COMMIT, s->reigns - 1);
    const struct progress_reign *r = &p.reign;
    if (p.reign_end != UINT64_MAX || r->leader < 0)
        return;

    p.index = s->progress->commit + 1;
    const bool is_waiting = r->waiting_since && r->shows_commits;
    if (is_waiting && period_add(s, p, r->waiting_since, s->end, MAX(STALL_SHORTEST, 3 * r->last_wait)))
        return;
    if (is_waiting && find_brief_wait(s, p))
        return;

    p.is_quiet = true;
    p.index = 0;
    period_add(s, p, MAX(majority_answered(s, r), s->progress->commit_time), s->end, STALL_SHORTEST);
}

static void find_slow_commits(const struct search *s)
{
    for (size_t i = 0; i < s->progress->waits; i++) {
        const struct progress_wait *wait = &s->progress->wait[i];
        size_t reign = s->reigns;
        while (reign && s->progress->reign[reign - 1].begin.time > wait->from)
            reign--;
        if (!reign || wait->to >= s->end || s->progress->reign[reign - 1].leader < 0)
            continue;
        struct stall_period p = period_of(s, STALL_NO_COMMIT, reign - 1);
        p.index = wait->index;
        period_add(s, p, wait->from, wait->to, STALL_SHORTEST);
    }
}

static bool is_lost(const struct stall_period *p)
{
    return p->reign_end != UINT64_MAX && p->reign.leader >= 0 && !p->reign.is_transferred;
}

/* A leader that shuts down transfers its leadership first, and a test that holds the nodes asks for each transfer. */
static bool is_handed_over(const struct search *s, const struct stall_period *p)
{
    if (p->reign_end == UINT64_MAX || p->reign.leader < 0 || !p->reign.is_transferred)
        return false;
    const struct raft_process *process = stall_node_process(s->model, p->reign.leader, p->reign_end);
    const uint64_t down = leader_end(s->model, &p->reign);
    return process && !*process->self && (down >= s->end || down > p->reign_end + SHUTDOWN_SLOW);
}

/* Leaders that were lost one after another while they ran, up to the teardown. */
static void find_unstable(const struct search *s)
{
    struct stall_period last = {0};
    uint64_t from = 0;
    uint64_t longest_cycle = 0;
    for (size_t i = s->reigns; i-- > 0;) {
        const struct stall_period p = period_of(s, STALL_UNSTABLE, i);
        if (i + 1 == s->reigns && p.reign_end == UINT64_MAX)
            continue;
        if (!is_lost(&p) || p.leader_is_down)
            break;

        if (!last.losses)
            last = p;
        else
            longest_cycle = MAX(longest_cycle, from - MIN(from, p.reign_end));
        last.losses++;
        last.first_term = p.reign.term;
        from = p.reign_end;
        if (p.reign_end > p.reign.begin.time + BRIEF_REIGN)
            break;
    }
    if (last.losses >= STALL_ELECTIONS && s->end - last.reign_end <= 2 * MIN(longest_cycle, BRIEF_REIGN))
        period_add(s, last, from, s->end, 0);
}

/* ---- members ---- */

/* Some protocols acknowledge one entry less than they hold, so the log has the last word. */
static bool lacks_commit(const struct search *s, const struct progress_reign *r, const struct progress_member *m)
{
    struct raft_node *node = &s->model->node[m->node];
    if (!s->progress->commit)
        return !r->spoke && m->behind_since && node->last < r->wanted;

    const struct raft_slot *slot = raft_node_slot(node, s->progress->commit);
    const bool holds_it = slot && slot->variant && slot->variant->committed.how != RAFT_HOW_NONE;
    return m->behind_since && !holds_it;
}

/* A process that hangs has no events, so it seems to have ended long before the teardown kills it. */
static bool may_be_running(const struct search *s, int node)
{
    if (stall_node_stop(s->model, node, s->end - 1))
        return false;
    const struct raft_cluster *c = cluster_of(s->model, node);
    for (size_t i = c->first_process; i < c->end_process; i++) {
        const struct raft_process *p = &s->model->process[i];
        if (p->node == node && p->number == s->model->node[node].process && (p->status == -1 || WIFSIGNALED(p->status)))
            return s->model->node[node].speaks || stall_node_process(s->model, node, s->end);
    }
    return stall_node_process(s->model, node, s->end) != NULL;
}

static void find_member(const struct search *s, struct stall_period p, const struct progress_member *m,
                        bool others_answer)
{
    uint64_t from = UINT64_MAX;
    if (m->node == p.reign.leader || !may_be_running(s, m->node))
        return;

    const bool shows_log = p.reign.spoke || s->model->node[m->node].own_log;
    if (shows_log && lacks_commit(s, &p.reign, m))
        from = m->behind_since;
    else if (others_answer)
        from = MAX(m->answered, m->started);
    p.member = m->node;
    p.held = m->held;
    memcpy(p.member_id, s->model->node[m->node].id, sizeof p.member_id);
    period_add(s, p, from, s->end, MEMBER_SHORTEST);
}

static bool has_spoken(const struct raft_cluster *c, const char *id)
{
    const struct raft_peer *peer = raft_cluster_peer(c, id);
    return peer && (peer->heard || peer->node >= 0);
}

/* Members of the leader's configuration from which nothing was ever heard. */
static void find_absent_members(const struct search *s, struct stall_period p)
{
    const struct raft_members *members = members_at(&s->model->node[p.reign.leader].book, UINT64_MAX);
    const char *rest = members && p.reign.spoke ? members->text : "";
    const char *new_side = strchr(rest, '|');
    bool votes;
    for (rest = new_side ? new_side + 1 : rest; members_next(&rest, p.member_id, &votes);) {
        if (!has_spoken(&s->model->cluster[s->cluster], p.member_id))
            period_add(s, p, MAX(p.reign.begin.time, s->progress->members_time), s->end, MEMBER_SHORTEST);
    }
}

static void find_members(const struct search *s)
{
    struct stall_period p = period_of(s, STALL_MEMBER, s->reigns - 1);
    if (p.reign_end != UINT64_MAX || p.reign.leader < 0 || s->end - p.reign.begin.time < STALL_SHORTEST)
        return;

    bool others_answer = false;
    for (size_t i = 0; i < s->progress->members; i++)
        others_answer |=
            s->progress->member[i].node != p.reign.leader && s->progress->member[i].answered + STALL_SHORTEST > s->end;
    p.index = s->progress->commit;
    for (size_t i = 0; i < s->progress->members; i++)
        find_member(s, p, &s->progress->member[i], others_answer);
    find_absent_members(s, p);
}

/* ---- exchanges that repeat ---- */

/* The teardown may begin with this node. */
static bool runs_until_end(const struct search *s, int node)
{
    return may_be_running(s, node) || stall_node_process(s->model, node, s->end - 1);
}

/* Messages are the clock. A loop has ended if the cluster has gone on without it for longer than it lasted. */
static bool loop_goes_on(const struct search *s, const struct progress_loop *loop, int node)
{
    const bool is_recent = s->progress->messages - loop->last <= loop->last - loop->first;
    return loop->rounds >= STALL_ROUNDS && is_recent && loop->since <= s->end && runs_until_end(s, node);
}

/* A leader retries after a rejection (Figure 2, Leaders). It needs no timeout for that, so half of the usual time is
 * enough. */
static bool loop_is_ignored(const struct search *s, const struct progress_member *m, int leader)
{
    const struct progress_loop *loop = &m->refusing;
    const struct raft_exchange *x = book_find(&s->model->node[leader].book, s->model->node[m->node].id);
    if (!loop->rounds || loop->is_snapshot || !x || !runs_until_end(s, m->node))
        return false;
    const bool is_last_request = x->append_sent.index == loop->index && x->append_sent.at.order < x->refused.at.order;
    return is_last_request && !x->result_got.success && x->refused.time + STALL_SHORTEST / 2 < s->end;
}

/* The clock may have shown the same stall. */
static void loop_add(const struct search *s, struct stall_period p, const struct progress_loop *loop, int node)
{
    for (size_t i = 0; i < s->out->count; i++) {
        struct stall_period *known = &s->out->period[i];
        const bool is_same = known->cluster == s->cluster && known->kind == p.kind && known->is_open;
        if (is_same && (p.kind != STALL_MEMBER || known->member == node)) {
            known->loop = known->loop.rounds ? known->loop : *loop;
            known->is_ignored = p.is_ignored;
            return;
        }
    }
    p.loop = *loop;
    p.is_timeless = true;
    p.member = node;
    memcpy(p.member_id, s->model->node[node].id, sizeof p.member_id);
    period_add(s, p, loop->since, s->end, 0);
}

static void find_loops(const struct search *s, const struct progress_member *m)
{
    struct stall_period p = {.kind = STALL_NO_LEADER, .cluster = s->cluster};
    if (s->progress->reigns)
        p = period_of(s, STALL_NO_LEADER, s->progress->reigns - 1);
    if (m->standing.epoch == s->progress->leader_messages && loop_goes_on(s, &m->standing, m->node))
        loop_add(s, p, &m->standing, m->node);

    const bool is_in_office = p.reign.term == m->refusing.epoch && p.reign_end == UINT64_MAX && p.reign.leader >= 0;
    p.kind = STALL_MEMBER;
    p.index = s->progress->commit;
    p.held = m->held;
    p.is_ignored = is_in_office && loop_is_ignored(s, m, p.reign.leader);
    if (p.is_ignored || (is_in_office && loop_goes_on(s, &m->refusing, m->node)))
        loop_add(s, p, &m->refusing, m->node);
}

/* ---- all ---- */

static void find_in_cluster(struct search *s)
{
    while (s->reigns < s->progress->reigns && s->progress->reign[s->reigns].begin.time < s->end)
        s->reigns++;
    if (!s->reigns) {
        find_never_led(s);
        return;
    }

    bool has_no_leader = false;
    for (size_t i = 0; i < s->reigns; i++) {
        has_no_leader = find_no_leader(s, i);
        const struct stall_period lost = period_of(s, STALL_LEADER_LOST, i);
        if (is_lost(&lost) || is_handed_over(s, &lost))
            period_add(s, lost, lost.reign.begin.time, lost.reign_end, 0);
    }
    find_slow_commits(s);
    find_unstable(s);
    if (has_no_leader)
        return;
    find_no_commit(s);
    find_members(s);
}

/* Two nodes with one id may be in two clusters. Not so if one of them had another id before: it got the other's files.
 */
static bool has_copied_id(const struct raft_model *model, size_t cluster)
{
    const struct raft_cluster *c = &model->cluster[cluster];
    for (const struct raft_peer *peer = c->peer; peer < c->peer + c->peers; peer++) {
        const char *id = peer->node >= 0 ? model->node[peer->node].id : "";
        for (size_t n = c->first_node; *id && strcmp(id, peer->id) != 0 && n < c->end_node; n++) {
            const struct raft_node *other = &model->node[n];
            if ((int)n != peer->node && other->speaks && other->cluster == cluster && !strcmp(other->id, id))
                return true;
        }
    }
    return false;
}

static bool has_deleted_state(const struct raft_model *model, int node, uint64_t time)
{
    const struct raft_incident *stop = stall_node_stop(model, node, time);
    return stop && stop->is_deletion;
}

/* An operator has deleted the group, so it owes no progress. A server that is down or lags deletes its part later. */
static bool is_deleted(const struct search *s)
{
    const struct progress_cluster *c = s->progress;
    size_t deleted = 0, running = 0;
    for (size_t i = 0; i < c->members; i++) {
        const int node = c->member[i].node;
        const bool runs_to_end = stall_node_process(s->model, node, s->failure - MIN(s->failure, TEARDOWN_GAP));
        if (has_deleted_state(s->model, node, s->failure))
            deleted++;
        else
            running += runs_to_end || stall_node_process(s->model, node, s->failure);
    }
    const bool has_leader = c->reigns && !has_deleted_state(s->model, c->reign[c->reigns - 1].leader, s->failure);
    return deleted && (!running || (2 * deleted > c->members && !has_leader));
}

/* Only Raft's rules say when a leader's reign ends: in Zab, a leader raises its term and goes on. A program that never
 * had a leader could not show that it is a Raft. A node's leader may be in what DRD takes for another cluster. */
static bool has_unconfirmed_leader(const struct raft_progress *all, const struct raft_model *model)
{
    bool has_led = false;
    for (size_t i = 0; i < all->clusters; i++)
        has_led |= all->cluster[i].reigns && model->cluster[i].basis.likeness == LIKENESS_UNCONFIRMED;
    return has_led;
}

void stall_periods_find(struct stall_periods *out, const struct raft_progress *progress, const struct raft_model *model,
                        uint64_t end)
{
    const bool has_unknown_reigns = has_unconfirmed_leader(progress, model);
    *out = (struct stall_periods){0};
    for (size_t i = 0; i < progress->clusters; i++) {
        struct search s = {.model = model, .progress = &progress->cluster[i], .cluster = i, .failure = end, .out = out};
        if (!s.progress->members || (*model->cluster[i].doubt && !has_copied_id(model, i)) || is_deleted(&s))
            continue;
        if (has_unknown_reigns && model->cluster[i].basis.likeness == LIKENESS_UNCONFIRMED)
            continue;
        s.end = stall_cluster_end(progress, model, i, end);
        find_in_cluster(&s);
        for (size_t m = 0; m < s.progress->members; m++)
            find_loops(&s, &s.progress->member[m]);
    }
}

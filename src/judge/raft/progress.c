#include "raft/progress.h"

#include <stdlib.h>
#include <string.h>

#include "generic/generic_opaque.h"
#include "util/alloc.h"
#include "util/map.h"

#define ROLE_CANDIDATE 1
#define ROLE_LEADER 2
#define INDEX_MOST (UINT64_C(1) << 48) /* a higher index comes from misread bytes */

/* One fact, with the state that it may change. */
struct sight {
    const struct raft_fact *fact;
    const struct raft_node *node;
    struct progress_cluster *cluster;
    struct progress_member *member;
    const struct raft_model *model;
};

bool raft_fact_is_candidacy(const struct raft_fact *fact, const struct raft_node *node, uint64_t *top_term)
{
    const uint64_t top_before = *top_term;
    if (node->heard > *top_term)
        *top_term = node->heard;
    if (fact->loaded || fact->again)
        return false;

    switch (fact->kind) {
    case RAFT_FACT_SENT: return fact->message->type == RAFT_REQUEST_VOTE;
    case RAFT_FACT_ROLE: return fact->role == ROLE_CANDIDATE;
    /* An isolated candidate sends nothing, so only its files show the election. They repeat the vote of a leader. */
    case RAFT_FACT_VOTE: return *node->id && !strcmp(fact->peer, node->id) && fact->term > node->leading;
    /* Term 1 may be written when a cluster is bootstrapped. */
    case RAFT_FACT_TERM: return fact->term > top_before && fact->term > 1;
    default: return false;
    }
}

bool raft_message_is_answer(const struct raft_message *m)
{
    return m->type == RAFT_APPEND_ENTRIES_RESULT || m->type == RAFT_INSTALL_SNAPSHOT_RESULT ||
           (m->type == RAFT_OTHER && m->term);
}

/* ---- leaders ---- */

static struct progress_reign *reign_current(const struct progress_cluster *c)
{
    return c->reigns ? &c->reign[c->reigns - 1] : NULL;
}

/* The reign of a node that acts as leader of `term`. NULL: a later leader is known. */
static struct progress_reign *reign_of(const struct sight *s, uint64_t term, int leader)
{
    struct progress_cluster *c = s->cluster;
    struct progress_reign *current = reign_current(c);
    /* Nodes that were restarted without their state count terms from the start again, and may elect a new node. */
    const bool may_reuse_term = current && leader >= 0 && (s->member->incarnation > 1 || current->spoke) &&
                                s->member->started > current->begin.time && s->member->started > current->spoke;
    /* A follower may read a message before the call that sends it returns. */
    if (current && term == current->term && current->leader < 0 && leader >= 0) {
        current->leader = leader;
        current->begin = raft_fact_at(s->fact);
    }
    /* Two leaders of one term violate Raft. The reign belongs to the one that acted last. */
    const bool is_rival = current && term == current->term && leader >= 0 && leader != current->leader;
    if (is_rival && !may_reuse_term)
        *current = (struct progress_reign){.term = term, .leader = leader, .begin = raft_fact_at(s->fact)};
    if (current && term <= current->term && !may_reuse_term)
        return term == current->term ? current : NULL;

    if (c->reigns == PROGRESS_REIGNS) {
        c->reigns /= 2;
        memmove(c->reign, c->reign + c->reigns, c->reigns * sizeof *c->reign);
    }
    current = ARRAY_ADD(c->reign, c->reigns);
    *current = (struct progress_reign){.term = term, .leader = leader, .begin = raft_fact_at(s->fact)};
    return current;
}

static void reign_wants(const struct sight *s, struct progress_reign *r, uint64_t index)
{
    if (index <= r->wanted || index >= INDEX_MOST)
        return;
    r->wanted = index;
    if (!r->waiting_since && index > s->cluster->commit)
        r->waiting_since = s->fact->time;
}

static void see_leader_message(const struct sight *s, int leader)
{
    const struct raft_message *m = s->fact->message;
    struct progress_reign *r = m->term ? reign_of(s, m->term, leader) : NULL;
    if (!r || (leader < 0 && r->leader >= 0))
        return;

    /* Queued messages may leave after a leader has stepped down, but not for a whole second. */
    if (r->end && s->fact->time > r->end + PROGRESS_SECOND) {
        r->end = 0;
        r->is_end_stated = false;
    }
    if (r->end)
        return;
    r->spoke = s->fact->time;
    r->shows_commits = true;
    if (leader >= 0)
        s->member->answered = s->fact->time;
    r->elections = (struct progress_elections){0};
    if (m->type == RAFT_APPEND_ENTRIES && m->entries && m->entry[m->entries - 1].term == r->term)
        reign_wants(s, r, m->entry[m->entries - 1].index);
    /* An opaque message may announce the commit. Only the leader's own state would show that it still waits. */
    if (leader >= 0 && fact_is_opaque(s->fact) && !s->node->own_log)
        r->waiting_since = 0;
}

/* If no commit is visible, a member is measured against the leader's log. */
static void see_uncommitted_append(const struct sight *s, const struct progress_reign *r)
{
    struct progress_cluster *c = s->cluster;
    for (size_t i = 0; r->leader == s->member->node && i < c->members; i++) {
        if (!c->member[i].behind_since)
            c->member[i].behind_since = s->fact->time;
    }
    s->member->behind_since = s->fact->entry.index < r->wanted ? s->fact->time : 0;
}

/* Without readable messages, the first node that stores an entry of a term is the leader of that term. Entries of term
 * 1 may stem from bootstrapping, and marks repeat old entries after a restart: those need the node's own vote too. */
static void see_append(const struct sight *s)
{
    const struct raft_entry *entry = &s->fact->entry;
    const struct raft_node *n = s->node;
    if (s->fact->loaded || s->fact->again || !entry->term)
        return;

    struct progress_reign *r = reign_current(s->cluster);
    if (!r || entry->term > r->term) {
        const bool is_stored = (s->fact->written || s->fact->durable) && entry->term > 1;
        const bool has_stood = n->vote_term == entry->term && !strcmp(n->vote, n->id);
        r = is_stored || has_stood ? reign_of(s, entry->term, s->member->node) : NULL;
    }
    if (r && entry->term == r->term && r->leader == s->member->node)
        reign_wants(s, r, entry->index);
    if (r && !r->spoke && !s->cluster->commit)
        see_uncommitted_append(s, r);
}

static void see_candidacy(const struct sight *s)
{
    struct progress_reign *r = reign_current(s->cluster);
    struct progress_elections *e = r ? &r->elections : &s->cluster->elections;
    const struct raft_message *m = s->fact->message;
    const uint64_t term = m ? m->term : s->fact->term;
    const bool is_pre_vote = m && m->pre_vote;
    const bool is_restarted = r && s->member->started > r->begin.time;
    if (r && term <= r->term && !is_restarted) /* a late message of the election that the leader won */
        return;

    if (r && r->leader == s->member->node && !r->end) {
        r->end = s->fact->time;
        r->is_end_stated = s->fact->kind == RAFT_FACT_ROLE;
    }
    if (!e->since)
        e->since = s->fact->time;
    if (is_pre_vote || term <= e->last_term)
        return;
    if (!e->count++)
        e->first_term = term;
    e->last_term = term;
}

static void see_step_down(const struct sight *s)
{
    struct progress_reign *r = reign_current(s->cluster);
    if (!r || r->end || r->leader != s->member->node)
        return;
    const bool states_other_role =
        s->node->role_term >= r->term && s->node->role != ROLE_LEADER && s->fact->kind == RAFT_FACT_ROLE;
    /* hashicorp/raft steps down at a reply with a higher term, and does not adopt it. It may then win a lower term, so
     * only a message that arrives during the reign counts. */
    const struct raft_message *m = s->fact->kind == RAFT_FACT_RECEIVED ? s->fact->message : NULL;
    const bool is_told = m && m->term > r->term && m->type < RAFT_OTHER && !m->pre_vote && !m->may_disregard;
    if ((s->node->bound > r->term && (is_told || s->node->term > r->term)) || states_other_role)
        r->end = s->fact->time;
    r->is_end_stated = states_other_role;
}

/* ---- commits and members ---- */

static void wait_add(struct progress_cluster *c, struct progress_wait wait)
{
    if (c->waits < PROGRESS_WAITS) {
        c->wait[c->waits++] = wait;
        return;
    }
    struct progress_wait *shortest = c->wait;
    for (size_t i = 1; i < c->waits; i++) {
        if (c->wait[i].to - c->wait[i].from < shortest->to - shortest->from)
            shortest = &c->wait[i];
    }
    if (wait.to - wait.from > shortest->to - shortest->from)
        *shortest = wait;
}

static void see_commit(const struct sight *s, uint64_t commit)
{
    struct progress_cluster *c = s->cluster;
    struct progress_reign *r = reign_current(c);
    const uint64_t now = s->fact->time;
    if (r && r->waiting_since) {
        r->last_wait = now > r->waiting_since ? now - r->waiting_since : 0;
        if (r->last_wait >= PROGRESS_SECOND && r->shows_commits && !r->end)
            wait_add(c, (struct progress_wait){r->waiting_since, now, c->commit + 1});
        r->waiting_since = r->wanted > commit ? now : 0;
    }

    if (r && !r->spoke && !r->end) /* without messages, only commits show that the leader still works */
        r->elections = (struct progress_elections){0};

    c->commit = commit;
    c->commit_time = now;
    for (size_t i = 0; i < c->members; i++) {
        if (!c->member[i].behind_since && c->member[i].held < commit)
            c->member[i].behind_since = now;
    }
}

static void member_holds(const struct sight *s, uint64_t index)
{
    struct progress_member *m = s->member;
    if (index <= m->held || index >= INDEX_MOST)
        return;
    m->held = index;
    if (index >= s->cluster->commit)
        m->behind_since = 0;
    else if (index > s->node->compacted) /* A member that gets one snapshot after another is not catching up. */
        m->behind_since = s->fact->time;
}

static void see_members(const struct sight *s)
{
    const struct raft_book *book = &s->node->book;
    const uint64_t index = book->configurations ? book->members[book->configurations - 1].index : 0;
    if (index <= s->cluster->members_index)
        return;
    s->cluster->members_index = index;
    s->cluster->members_time = s->fact->time;
}

static void see_sent(const struct sight *s)
{
    const struct raft_message *m = s->fact->message;
    struct progress_reign *r = reign_current(s->cluster);
    if (raft_message_is_from_leader(m)) {
        see_leader_message(s, s->member->node);
    } else if (r && m->type == RAFT_TIMEOUT_NOW) {
        r->is_transferred = true;
    } else if (r && m->term == r->term && raft_message_is_answer(m)) {
        s->member->answered = s->fact->time;
        if (m->success && m->type != RAFT_OTHER)
            member_holds(s, m->match);
    }
}

/* ---- exchanges that repeat ---- */

static void loop_count(const struct sight *s, struct progress_loop *loop)
{
    loop->phase = LOOP_IDLE;
    loop->last = s->cluster->messages;
    if (!loop->rounds++)
        loop->first = loop->last;
}

/* NULL unless the member with this id has refused the leader of this term. */
static struct progress_loop *loop_with(const struct sight *s, const char *id, uint64_t term)
{
    for (struct progress_member *m = s->cluster->member; m < s->cluster->member + s->cluster->members; m++) {
        if (m->refusing.since && m->refusing.epoch == term && !strcmp(s->model->node[m->node].id, id))
            return &m->refusing;
    }
    return NULL;
}

static void see_request(const struct sight *s, const struct raft_message *m)
{
    const bool is_snapshot = m->type == RAFT_INSTALL_SNAPSHOT;
    if (s->fact->kind == RAFT_FACT_RECEIVED) {
        s->member->request =
            (struct progress_request){raft_fact_at(s->fact), s->fact->part, m->prev_index, is_snapshot};
        return;
    }
    struct progress_loop *loop = loop_with(s, m->to, m->term);
    if (loop && loop->phase == LOOP_IDLE && loop->index == m->prev_index && loop->is_snapshot == is_snapshot)
        loop->phase = LOOP_ASKED;
}

/* A leader that tries a lower index, or turns to a snapshot, still searches. Requests that it sends between two rounds
 * may succeed without bringing the member any further. */
static void see_result_sent(const struct sight *s, const struct raft_message *m)
{
    const struct progress_request *request = &s->member->request;
    struct progress_loop *loop = &s->member->refusing;
    const bool is_same_kind = request->is_snapshot == loop->is_snapshot;
    const bool is_same = is_same_kind && request->index == loop->index;
    if (m->success) {
        const bool answers_it = is_same_kind && request->index >= loop->index && m->match >= loop->index;
        if (answers_it)
            *loop = (struct progress_loop){0};
        return;
    }

    const bool is_next_try = request->is_snapshot ? !is_same : is_same_kind && request->index < loop->index;
    if (!loop->since || loop->epoch != m->term || is_next_try)
        *loop = (struct progress_loop){LOOP_ASKED, .epoch = m->term, .index = request->index,
                                       .is_snapshot = request->is_snapshot, .since = request->at.time};
    else if (!is_same)
        return;
    loop->at = request->at;
    loop->part = request->part;
    if (loop->phase == LOOP_ASKED)
        loop->phase = LOOP_REFUSED;
}

/* A node that cannot win may ask for ever beside a working leader. */
static void see_ballot(const struct sight *s, const struct raft_message *m)
{
    struct progress_loop *loop = &s->member->standing;
    if (!loop->since || loop->epoch != s->cluster->leader_messages)
        *loop = (struct progress_loop){.epoch = s->cluster->leader_messages, .since = s->fact->time};
    if (m->type == RAFT_REQUEST_VOTE) {
        /* A candidate may get a refusal before it has asked all voters, so its requests to one voter count. */
        const uint64_t voter = map_text_key(m->to);
        if (!loop->rounds || loop->voter == voter)
            loop->phase = LOOP_ASKED;
    } else if (!m->success && loop->phase == LOOP_ASKED) {
        loop->voter = loop->rounds ? loop->voter : map_text_key(m->from);
        loop->at = raft_fact_at(s->fact);
        loop->part = s->fact->part;
        loop_count(s, loop);
    }
}

static void see_exchange(const struct sight *s, const struct raft_message *m)
{
    const bool is_sent = s->fact->kind == RAFT_FACT_SENT;
    const bool is_result = m->type == RAFT_APPEND_ENTRIES_RESULT || m->type == RAFT_INSTALL_SNAPSHOT_RESULT;
    const struct progress_reign *r = reign_current(s->cluster);
    const bool is_of_leader = r && !r->end && (r->leader == s->member->node || raft_message_is_from_leader(m));
    s->cluster->messages += is_sent;
    s->cluster->leader_messages += is_of_leader;

    if (raft_message_is_from_leader(m) && !m->commit_only) {
        see_request(s, m);
    } else if (is_result && is_sent) {
        see_result_sent(s, m);
    } else if (is_result && !m->success) {
        struct progress_loop *loop = loop_with(s, m->from, m->term);
        if (loop && loop->phase == LOOP_REFUSED)
            loop_count(s, loop);
    } else if (m->type == (is_sent ? RAFT_REQUEST_VOTE : RAFT_REQUEST_VOTE_RESULT)) {
        see_ballot(s, m);
    }
}

static void see_log_end(const struct sight *s)
{
    if (s->member->log_end != s->node->last)
        s->member->refusing = (struct progress_loop){0};
    s->member->log_end = s->node->last;
}

/* ---- the observer ---- */

static void sight_init(struct sight *s, struct raft_progress *p, const struct raft_observation *seen)
{
    const size_t node = (size_t)seen->node;
    const uint64_t now = seen->fact->time;
    while (p->clusters <= seen->cluster)
        *ARRAY_ADD(p->cluster, p->clusters) = (struct progress_cluster){0};
    while (p->places <= node)
        *ARRAY_ADD(p->place, p->places) = 0;

    struct progress_cluster *c = &p->cluster[seen->cluster];
    if (!p->place[node]) {
        *ARRAY_ADD(c->member, c->members) = (struct progress_member){.node = seen->node, .first = now};
        p->place[node] = c->members;
    }
    *s = (struct sight){seen->fact, &seen->model->node[node], c, &c->member[p->place[node] - 1], seen->model};

    if (!c->first)
        c->first = now;
    if (now > c->last)
        c->last = now;
    if (!s->member->started || s->member->incarnation != s->node->incarnation) {
        *s->member = (struct progress_member){.node = seen->node,
                                              .incarnation = s->node->incarnation,
                                              .first = s->member->first,
                                              .started = now,
                                              .behind_since = c->commit || c->reigns ? now : 0};
    }
}

static void see_kind(const struct sight *s)
{
    const struct raft_fact *fact = s->fact;
    if (fact->kind == RAFT_FACT_SENT) {
        see_sent(s);
    } else if (fact->kind == RAFT_FACT_RECEIVED && raft_message_is_from_leader(fact->message)) {
        see_leader_message(s, -1);
    } else if (fact->kind == RAFT_FACT_APPEND) {
        see_append(s);
    } else if (fact->kind == RAFT_FACT_ROLE && fact->role == ROLE_LEADER && fact->term) {
        reign_of(s, fact->term, s->member->node);
    } else if (fact->kind == RAFT_FACT_COMMIT && s->cluster->reigns) {
        reign_current(s->cluster)->shows_commits |= !raft_fact_is_of_file(fact);
    }
}

static void progress_see(void *context, const struct raft_observation *seen)
{
    struct raft_progress *p = context;
    const struct raft_fact *fact = seen->fact;
    if (fact->kind == RAFT_FACT_FAULT)
        return;
    if (fact->time > p->last)
        p->last = fact->time;
    if (seen->node < 0 || fact->time > p->until)
        return;

    struct sight s;
    sight_init(&s, p, seen);
    see_kind(&s);
    if (raft_fact_is_candidacy(fact, s.node, &s.cluster->top_term))
        see_candidacy(&s);
    see_step_down(&s);
    see_log_end(&s);
    if (fact->message && fact->message->type <= RAFT_OTHER)
        see_exchange(&s, fact->message);

    const uint64_t commit = seen->model->cluster[seen->cluster].committed;
    if (commit > s.cluster->commit)
        see_commit(&s, commit);
    member_holds(&s, s.node->commit);
    see_members(&s);
}

static void progress_reset(void *context, struct raft_model *model)
{
    struct raft_progress *p = context;
    const uint64_t until = p->until;
    (void)model;
    raft_progress_fini(p);
    p->until = until;
}

struct raft_observer raft_progress_observer(struct raft_progress *p)
{
    return (struct raft_observer){p, progress_reset, progress_see};
}

void raft_progress_fini(struct raft_progress *p)
{
    for (size_t i = 0; i < p->clusters; i++) {
        free(p->cluster[i].reign);
        free(p->cluster[i].member);
    }
    free(p->cluster);
    free(p->place);
    *p = (struct raft_progress){0};
}

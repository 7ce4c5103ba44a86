#include "steps/view.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "protocol/mark.h"
#include "sources/probed.h"
#include "steps/view_nodes.h"
#include "util/alloc.h"
#include "util/text.h"

struct viewing {
    struct raft_view *view;
    struct raft_view_node *node;
    size_t at;
    const struct raft_fact *fact;
};

static void tell(const struct viewing *t, enum raft_view_kind kind)
{
    const struct run_nodes *nodes = t->view->nodes;
    const int voted = run_node_of_member(nodes, &(struct run_member){0, t->fact->group, t->node->vote});
    const char *candidate = run_node_is_inner(nodes, voted) ? nodes->word[voted] : t->node->vote;
    const struct raft_view_change change = {kind, t->at, t->node, t->fact, candidate};
    if (t->view->change)
        t->view->change(t->view->context, &change);
}

static void become(const struct viewing *t, enum raft_view_role role, uint64_t term)
{
    struct raft_view_node *n = t->node;
    bool same = n->role == role && n->term == term && !n->has_new_term;
    n->has_new_term = false;
    n->role = role;
    n->term = term;
    if (!same)
        tell(t, role == RAFT_VIEW_IS_LEADER      ? RAFT_VIEW_LEADER
                : role == RAFT_VIEW_IS_CANDIDATE ? RAFT_VIEW_CANDIDATE
                                                 : RAFT_VIEW_FOLLOWER);
}

static void vote(const struct viewing *t, uint64_t term, const char *id)
{
    struct raft_view_node *n = t->node;
    if (n->vote_term == term && !strcmp(n->vote, id))
        return;
    n->vote_term = term;
    text_copy(id, n->vote, RAFT_NODE_NAME);
    tell(t, RAFT_VIEW_VOTE);
}

static void commit(const struct viewing *t, uint64_t index)
{
    if (index <= t->node->commit)
        return;
    t->node->commit = index;
    tell(t, RAFT_VIEW_COMMIT);
}

/* A higher term makes a follower; the same one is nothing new. */
static void see_term(const struct viewing *t, uint64_t term)
{
    if (term > t->node->term)
        become(t, RAFT_VIEW_IS_FOLLOWER, term);
}

/* --- messages --- */

static void sent_append(const struct viewing *t, const struct raft_message *m)
{
    struct raft_view_node *n = t->node;
    uint64_t end = m->prev_index + m->entries;
    become(t, RAFT_VIEW_IS_LEADER, m->term);
    if (m->type == RAFT_APPEND_ENTRIES && end > n->last)
        n->last = end;
    if (m->type == RAFT_APPEND_ENTRIES)
        commit(t, m->commit);
}

static void sent_result(const struct viewing *t, const struct raft_message *m)
{
    struct raft_view_node *n = t->node;
    see_term(t, m->term);
    if (!m->success)
        return;
    n->last = m->match > n->last ? m->match : n->last;
    commit(t, n->offered < m->match ? n->offered : m->match); /* Figure 2: min(leaderCommit, index of last new entry) */
}

/* A message of an earlier term had waited for its connection: it says what the node was. */
static void on_sent(const struct viewing *t, const struct raft_message *m)
{
    if (m->term < t->node->term)
        return;
    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        if (m->pre_vote)
            return;
        become(t, RAFT_VIEW_IS_CANDIDATE, m->term);
        vote(t, m->term, m->from);
        break;
    case RAFT_REQUEST_VOTE_RESULT:
        if (m->pre_vote)
            return;
        see_term(t, m->term);
        if (m->success)
            vote(t, m->term, m->to);
        break;
    case RAFT_APPEND_ENTRIES:
    case RAFT_INSTALL_SNAPSHOT: sent_append(t, m); break;
    case RAFT_APPEND_ENTRIES_RESULT: sent_result(t, m); break;
    default: break;
    }
}

static void on_received(const struct viewing *t, const struct raft_message *m)
{
    struct raft_view_node *n = t->node;
    bool leader_speaks = m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_INSTALL_SNAPSHOT;
    if (m->pre_vote || m->type < RAFT_REQUEST_VOTE || m->type > RAFT_TIMEOUT_NOW)
        return;
    see_term(t, m->term);
    if (leader_speaks && m->term == n->term && n->role == RAFT_VIEW_IS_CANDIDATE)
        become(t, RAFT_VIEW_IS_FOLLOWER, m->term);
    if (m->type == RAFT_APPEND_ENTRIES && m->term == n->term)
        n->offered = m->commit;
}

/* --- what a node writes, reads back or states --- */

/* Files tell of an entry, and marks perhaps once more. One of a higher term replaces what stood there, and all after
 * it. */
static void on_append(const struct viewing *t, const struct raft_entry *e)
{
    struct raft_view_node *n = t->node;
    bool replaces = e->index <= n->shown && e->term > n->shown_term;
    if (e->index <= n->shown && !replaces)
        return;
    n->shown = e->index;
    n->shown_term = e->term;
    if (replaces || e->index >= n->last)
        n->last = e->index;
    if (!t->fact->loaded)
        tell(t, RAFT_VIEW_APPEND);
}

static void on_truncate(const struct viewing *t, uint64_t index)
{
    if (index >= t->node->last)
        return;
    t->node->last = t->node->shown = index;
    t->node->shown_term = 0;
    if (!t->fact->loaded)
        tell(t, RAFT_VIEW_TRUNCATE);
}

static void on_apply(const struct viewing *t)
{
    uint64_t index = t->fact->entry.index ? t->fact->entry.index : t->fact->index;
    if (index <= t->node->applied && !t->fact->entry.term)
        return;
    t->node->applied = index;
    if (!t->fact->loaded)
        tell(t, RAFT_VIEW_APPLY);
}

/* "1 2 3|1 2": the newer one first, as far as there is room. */
static void on_members(const struct viewing *t)
{
    const char *text = t->fact->text ? t->fact->text : "", *bar = strchr(text, '|');
    char now[2][sizeof t->node->members[0]];
    snprintf(now[0], sizeof now[0], "%s", bar ? bar + 1 : text);
    snprintf(now[1], sizeof now[1], "%.*s", bar ? (int)(bar - text) : 0, text);
    if (!strcmp(now[0], t->node->members[0]) && !strcmp(now[1], t->node->members[1]))
        return;
    memcpy(t->node->members, now, sizeof now);
    tell(t, RAFT_VIEW_MEMBERS);
}

static void on_role(const struct viewing *t, const struct raft_fact *f)
{
    if (f->role == 2)
        become(t, RAFT_VIEW_IS_LEADER, f->term);
    else if (f->role == 1)
        become(t, RAFT_VIEW_IS_CANDIDATE, f->term);
    else
        become(t, RAFT_VIEW_IS_FOLLOWER, f->term);
}

static void on_own(const struct viewing *t, const struct raft_fact *f)
{
    switch (f->kind) {
    case RAFT_FACT_TERM:
        t->node->has_new_term |= fact_is_probed(f) && f->term != t->node->term;
        if (f->loaded || fact_is_probed(f))
            t->node->term = f->term;
        else
            see_term(t, f->term);
        break;
    case RAFT_FACT_VOTE:
        if (f->peer[0])
            vote(t, f->term, f->peer);
        break;
    case RAFT_FACT_ROLE: on_role(t, f); break;
    case RAFT_FACT_APPEND: on_append(t, &f->entry); break;
    case RAFT_FACT_TRUNCATE: on_truncate(t, f->index); break;
    case RAFT_FACT_COMMIT: commit(t, f->index); break;
    case RAFT_FACT_APPLY: on_apply(t); break;
    case RAFT_FACT_SNAPSHOT:
        t->node->last = f->index > t->node->last ? f->index : t->node->last;
        if (!f->loaded)
            tell(t, RAFT_VIEW_SNAPSHOT);
        break;
    case RAFT_FACT_CONFIGURATION: on_members(t); break;
    default: break;
    }
}

/* --- */

/* What is volatile is forgotten (Figure 2, State); what is not comes back from its files. */
static void restart(struct raft_view_node *n, uint32_t incarnation, bool is_in_process)
{
    if (n->incarnation == incarnation && !is_in_process)
        return;
    n->incarnation = incarnation;
    n->speaks = false;
    n->role = RAFT_VIEW_IS_FOLLOWER;
    n->commit = n->applied = n->offered = 0;
}

static bool is_raft(const struct raft_fact *f)
{
    if (f->message)
        return f->message->type >= RAFT_REQUEST_VOTE && f->message->type <= RAFT_TIMEOUT_NOW;
    return f->kind <= RAFT_FACT_CONFIGURATION && f->kind != RAFT_FACT_SENT && f->kind != RAFT_FACT_RECEIVED &&
           !f->loaded;
}

static bool viewing_init(struct viewing *t, struct raft_view *view, const struct raft_fact *f)
{
    int at = view_node_of(view->nodes, f);
    if (at < 0)
        return false;
    *t = (struct viewing){view, &view->node[at], (size_t)at, f};
    return true;
}

void raft_view_begin(struct raft_view *view, const struct raft_fact *f)
{
    struct viewing t;
    if (!viewing_init(&t, view, f))
        return;
    restart(t.node, run_node_process(view->nodes, f->process)->incarnation,
            f->kind == RAFT_FACT_START && fact_is_probed(f));
    if (f->kind == RAFT_FACT_NODE)
        text_copy(f->peer, t.node->id, RAFT_NODE_NAME);
    if (is_raft(f) && !t.node->speaks) {
        t.node->speaks = true;
        tell(&t, RAFT_VIEW_SPEAKS);
    }
}

void raft_view_fact(struct raft_view *view, const struct raft_fact *f)
{
    struct viewing t;
    raft_view_begin(view, f);
    if (!viewing_init(&t, view, f) || f->again) /* was told when it was written */
        return;
    if (f->message && fact_is_probed(f)) /* Probes report the state itself, and a handler may wait for its lock. */
        return;
    if (fact_is_marked_message(f))
        return;
    if (f->kind == RAFT_FACT_SENT)
        on_sent(&t, f->message);
    else if (f->kind == RAFT_FACT_RECEIVED)
        on_received(&t, f->message);
    else
        on_own(&t, f);
}

void raft_view_init(struct raft_view *t, const struct run_nodes *nodes,
                    void (*change)(void *context, const struct raft_view_change *change), void *context)
{
    *t = (struct raft_view){.nodes = nodes, .change = change, .context = context};
    t->node = xcalloc(nodes->count, sizeof *t->node);
}

void raft_view_fini(struct raft_view *t)
{
    free(t->node);
    t->node = NULL;
}

#include "raft/book.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "generic/generic.h"
#include "raft/opaque.h"
#include "raft/parts.h"
#include "sources/probed.h"
#include "util/alloc.h"
#include "util/text.h"

/* Bounds against hostile input: no cluster has so many members, and no node so many configurations that still matter. */
#define EXCHANGES_MAX 256
#define CONFIGURATIONS_MAX 64

struct raft_exchange *book_find(const struct raft_book *b, const char *id)
{
    for (size_t i = 0; i < b->exchanges; i++) {
        if (text_is(b->exchange[i].id, id))
            return &b->exchange[i];
    }
    return NULL;
}

static struct raft_exchange *book_make(struct step *s, const char *id)
{
    struct raft_book *b = &s->node->book;
    if (b->exchanges == EXCHANGES_MAX)
        raft_model_bound(s->model, EXCHANGES_MAX, "peers of a node");
    struct raft_exchange *x = book_find(b, id);
    if (x || !id[0] || b->exchanges == EXCHANGES_MAX)
        return x;
    x = ARRAY_ADD(b->exchange, b->exchanges);
    memset(x, 0, sizeof *x);
    memcpy(x->id, id, strnlen(id, sizeof x->id - 1));
    return x;
}

const struct raft_witness *book_committed(const struct raft_book *b, uint64_t index)
{
    for (size_t i = 0; i < b->histories; i++) {
        if (b->history[i].index >= index)
            return i || b->histories < RAFT_MAY_COMMITS ? &b->history[i].at : NULL;
    }
    return NULL;
}

bool book_is_outdated(const struct raft_book *b, uint64_t term, uint64_t order)
{
    for (size_t i = 0; i < RAFT_ANNOUNCEMENTS; i++) {
        const struct raft_announcement *a = &b->announced[i];
        bool has_fallen = b->fell > a->order && b->fell < order;
        if (a->term > term && a->order < order && !has_fallen)
            return true;
    }
    return false;
}

/* A write is no announcement: another thread may use the old term until the write has returned. */
static void term_announced(struct step *s, uint64_t term)
{
    struct raft_book *b = &s->node->book;
    if (term <= b->announced[0].term)
        return;
    memmove(b->announced + 1, b->announced, (RAFT_ANNOUNCEMENTS - 1) * sizeof *b->announced);
    b->announced[0] = (struct raft_announcement){term, s->model->facts};
}

static void term_stated(struct step *s)
{
    struct raft_book *b = &s->node->book;
    if (s->fact->term < b->announced[0].term && !s->fact->loaded)
        b->fell = s->model->facts;
}

static void history_add(struct raft_book *b)
{
    if (b->histories == RAFT_MAY_COMMITS)
        memmove(b->history, b->history + 1, --b->histories * sizeof b->history[0]);
    b->history[b->histories++] = (struct raft_may_commit){b->may_commit, b->verified};
}

static void configurations_cut(struct raft_book *b, uint64_t last)
{
    while (b->configurations && b->members[b->configurations - 1].index > last) {
        free(b->removed.text);
        b->removed = b->members[--b->configurations];
    }
}

static void configurations_drop_oldest(struct raft_book *b)
{
    free(b->members[0].text);
    memmove(b->members, b->members + 1, --b->configurations * sizeof *b->members);
}

/* It is known: an entry that is sent or heard once more changes nothing. */
static bool configuration_known(const struct raft_book *b, uint64_t index, const char *text)
{
    for (size_t i = 0; i < b->configurations; i++)
        if (b->members[i].index == index && strcmp(b->members[i].text, text) == 0)
            return true;
    return false;
}

/* What a leader sends is in its log, with all that follows: one that is older than those that are known stands before them. False: it is
 * none. */
static bool configuration_insert(struct step *s, uint64_t index, const char *text)
{
    struct raft_book *b = &s->node->book;
    size_t at = b->configurations;
    while (at && b->members[at - 1].index > index)
        at--;
    if (at == b->configurations)
        return false;
    if (b->configurations == CONFIGURATIONS_MAX || (at && b->members[at - 1].index == index))
        return true;
    memmove(b->members + at + 1, b->members + at, (b->configurations++ - at) * sizeof *b->members);
    b->members[at] = (struct raft_members){.index = index, .at = step_witness(s, RAFT_HOW_SENT, true), .text = xstrdup(text)};
    return true;
}

/* The fact at hand is the configuration of the snapshot that the node has just written or marked. */
static bool is_of_snapshot(const struct step *s)
{
    const struct raft_fact *f = s->fact;
    if (f->kind != RAFT_FACT_CONFIGURATION || f->loaded || f->deferred || fact_is_probed(f))
        return false;
    return s->node->book.follows_snapshot && f->index && f->index <= s->node->snapshot;
}

/* A later configuration stays only if its entry follows the snapshot in the log (Figure 13, receiver 6 and 7). */
static void configurations_discard(struct raft_node *n, uint64_t index)
{
    const struct raft_members *latest = members_at(&n->book, UINT64_MAX);
    if (!latest)
        return;
    const bool may_be_in_log = latest->index <= n->last || node_former_term(n, latest->index) || !n->own_log;
    const bool may_be_coming = n->pending_count && !n->book.heard.snapshot;
    if (latest->index <= n->snapshot || !(may_be_in_log || may_be_coming))
        configurations_cut(&n->book, index);
}

/* A configuration in the log: it takes the place of those at and after its index. */
static void configuration_put(struct step *s, uint64_t index, const char *text, enum raft_how how)
{
    struct raft_book *b = &s->node->book;
    bool may_be_older = how == RAFT_HOW_SENT || (s->fact->loaded && index <= s->node->snapshot); /* read after the log */
    if (text && is_of_snapshot(s)) {
        configurations_discard(s->node, index);
        may_be_older = true;
    }
    if (!text || configuration_known(b, index, text) || (may_be_older && configuration_insert(s, index, text)))
        return;
    if (index > s->cluster->latest_change)
        s->cluster->latest_change = index;
    configurations_cut(b, index ? index - 1 : 0);
    if (b->configurations == CONFIGURATIONS_MAX)
        configurations_drop_oldest(b);
    if (!b->members)
        b->members = xmalloc(CONFIGURATIONS_MAX * sizeof *b->members);
    if (b->configurations + 1 == CONFIGURATIONS_MAX)
        raft_model_bound(s->model, CONFIGURATIONS_MAX, "configurations of a node");
    b->members[b->configurations++] =
        (struct raft_members){.index = index, .at = step_witness(s, how, true), .text = xstrdup(text), .deferred = s->fact->deferred,
                              .is_inferred = protocol_is_generic(s->fact->protocol)};
}

/* etcd's entries hold only the difference. Without its WAL, the members of a snapshot are known until the next change. */
static bool is_unreadable_change(const struct raft_node *n, const struct raft_entry *e)
{
    const struct raft_members *latest = members_at(&n->book, UINT64_MAX);
    return e->type == 'm' && !e->members && !n->disk && latest && latest->installed && latest->index < e->index;
}

static void configurations_of_message(struct step *s, const struct raft_message *m, enum raft_how how)
{
    for (size_t i = 0; i < m->entries; i++) {
        if (is_unreadable_change(s->node, &m->entry[i]))
            configurations_cut(&s->node->book, 0);
        configuration_put(s, m->entry[i].index, m->entry[i].members, how);
    }
}

/* That of a snapshot takes the place of all that the snapshot stands for (Figure 13, InstallSnapshot receiver 8). One that
 * ends where the node has committed already is not installed. */
static void configuration_of_snapshot(struct step *s, const struct raft_message *m)
{
    struct raft_book *b = &s->node->book;
    const struct raft_entry *e = m->entries ? &m->entry[0] : NULL;
    if (!e || m->prev_index <= s->node->commit || (b->verified.how != RAFT_HOW_NONE && m->prev_index <= b->may_commit))
        return;
    const struct raft_members *covered = members_at(b, m->prev_index);
    if (e->members && e->index && covered && !fact_is_probed(s->fact) && covered->index > e->index) /* That entry was never committed. */
        configurations_cut(b, e->index);
    size_t before = b->configurations;
    const struct raft_members *last = before ? &b->members[before - 1] : NULL;
    if (last && last->index >= e->index)
        return;
    configuration_put(s, e->index, e->members, RAFT_HOW_HEARD);
    if (b->configurations > before)
        b->members[b->configurations - 1].installed = true;
}

static void may_commit(struct step *s, uint64_t index)
{
    struct raft_book *b = &s->node->book;
    if (index <= b->may_commit && b->verified.how != RAFT_HOW_NONE)
        return;
    b->may_commit = index;
    if (b->unverified.commit <= index)
        b->unverified.at.how = RAFT_HOW_NONE;
    b->verified = step_witness(s, RAFT_HOW_COMMITTED, true);
    history_add(b);
}

static struct raft_letter letter(const struct step *s, const struct raft_message *m)
{
    bool result = m->type == RAFT_APPEND_ENTRIES_RESULT || m->type == RAFT_INSTALL_SNAPSHOT_RESULT;
    return (struct raft_letter){
        .at = step_witness(s, RAFT_HOW_SENT, true), .time = s->fact->time, .term = m->term,
        .index = result ? m->match : m->prev_index, .log_term = m->prev_term, .commit = m->commit,
        .count = m->type == RAFT_INSTALL_SNAPSHOT ? 0 : m->entries, .thread = s->fact->thread,
        .success = m->success, .pre_vote = m->pre_vote, .snapshot = m->type == RAFT_INSTALL_SNAPSHOT,
        .commit_only = m->commit_only, .queued = m->queued,
    };
}

/* An AppendEntries that came before and is not answered yet brings that entry: it is written by then. */
static bool is_offered(const struct raft_node *n, uint64_t index, uint64_t term)
{
    for (size_t i = 0; i < n->pending_count; i++) {
        const struct raft_pending *p = &n->pending[i];
        const struct raft_variant *v = index > p->previous && index - p->previous <= p->count ? p->entry[index - p->previous - 1] : NULL;
        if (v && v->term == term)
            return true;
    }
    return false;
}

/* AppendEntries, receiver 2: the node's own log has another entry before the new ones. */
static bool refutes(struct raft_node *n, const struct raft_message *m)
{
    const struct raft_slot *slot = m->prev_index && n->own_log ? raft_node_slot(n, m->prev_index) : NULL;
    return slot && raft_witness_seen(&slot->witness) && slot->variant->term != m->prev_term &&
           !is_offered(n, m->prev_index, m->prev_term);
}

static void append_tempts(struct step *s, const struct raft_letter *l, const struct raft_message *m)
{
    struct raft_letter *t = &s->node->book.tempting;
    uint64_t first = (refutes(s->node, m) ? m->prev_index : m->prev_index + m->entries + 1);
    const struct raft_slot *slot = t->at.how == RAFT_HOW_NONE && m->commit >= first ? raft_node_slot(s->node, first) : NULL;
    if (!slot)
        return;
    *t = *l;
    t->index = first;
    t->log_term = slot->variant->term;
}

/* AppendEntries, receiver 5 (Figure 2): min(leaderCommit, index of last new entry); "new" is what the message carries or
 * verifies. */
static void append_got(struct step *s, struct raft_exchange *x, const struct raft_letter *l, const struct raft_message *m)
{
    uint64_t verified = m->prev_index + m->entries;
    bool snapshot = m->type == RAFT_INSTALL_SNAPSHOT, current = m->term >= s->node->bound;
    bool same = x->append_got.at.how != RAFT_HOW_NONE && x->append_got.at.sequence == l->at.sequence;
    uint64_t ahead = same ? x->append_got.ahead + 1 : 0;
    x->append_got = s->node->book.heard = *l;
    x->append_got.ahead = ahead;
    if (m->term >= s->node->term)
        s->node->book.leader_time = l->time;
    if (m->commit > s->node->book.heard_commit)
        s->node->book.heard_commit = m->commit;
    if (m->commit_only) {
        may_commit(s, m->commit);
        return;
    }
    if (snapshot && current)
        configuration_of_snapshot(s, m);
    if (m->type == RAFT_INSTALL_SNAPSHOT)
        may_commit(s, m->prev_index);
    else if (!refutes(s->node, m))
        may_commit(s, m->commit < verified ? m->commit : verified);
    struct raft_letter *beyond = &s->node->book.unverified;
    if (m->type == RAFT_APPEND_ENTRIES && m->commit > s->node->book.may_commit && beyond->at.how == RAFT_HOW_NONE)
        *beyond = *l;
    if (m->type == RAFT_APPEND_ENTRIES)
        append_tempts(s, l, m);
    if (!snapshot && m->commit > verified && s->node->last > verified && !refutes(s->node, m))
        s->node->book.overreach = *l;
    if (current && !snapshot)
        configurations_of_message(s, m, RAFT_HOW_HEARD);
}

static void result_got(struct step *s, struct raft_exchange *x, struct raft_letter *l)
{
    bool same = x->result_got.at.how != RAFT_HOW_NONE && x->result_got.at.sequence == l->at.sequence;
    l->ahead = same ? x->result_got.ahead + 1 : 0;
    x->result_got = *l;
    x->responded = l->at.order;
    if (!l->success || s->fact->message->type == RAFT_INSTALL_SNAPSHOT_RESULT)
        x->refused = *l;
    if (!l->success)
        return;
    bool stale = l->term < s->node->term;
    struct raft_letter *best = stale ? &x->stale : &x->acknowledged;
    if (!stale && l->term > best->term && best->index > x->stale.index)
        x->stale = *best; /* a leader that is elected again may not have reset matchIndex */
    if (best->at.how == RAFT_HOW_NONE || l->term > best->term || (l->term == best->term && l->index > best->index))
        *best = *l;
}

static void received(struct step *s, const struct raft_message *m)
{
    struct raft_exchange *x = book_make(s, m->from);
    struct raft_letter l = letter(s, m);
    s->node->book.trigger = l;
    if (!x)
        return;
    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        x->vote_asked = l;
        break;
    case RAFT_REQUEST_VOTE_RESULT:
        if (m->success && !m->pre_vote)
            x->vote_got = l;
        break;
    case RAFT_APPEND_ENTRIES: case RAFT_INSTALL_SNAPSHOT:
        append_got(s, x, &l, m);
        break;
    case RAFT_APPEND_ENTRIES_RESULT: case RAFT_INSTALL_SNAPSHOT_RESULT:
        l.sent = x->confirmed;
        l.own = s->node->last;
        result_got(s, x, &l);
        break;
    case RAFT_OTHER:
        s->node->book.unread = l.at.order;
        if (m->success) /* the response to a heartbeat */
            x->responded = l.at.order;
        break;
    default:
        break;
    }
}

/* A node may have refused an AppendEntries that seemed valid when it arrived. Its log ends at `last`. */
static void unaccepted_drop(struct raft_book *b, uint64_t last)
{
    const struct raft_members *latest = members_at(b, UINT64_MAX);
    if (latest && latest->index > last && latest->at.how == RAFT_HOW_HEARD && !latest->installed)
        configurations_cut(b, last);
}

/* The candidate names an entry that no message brought which DRD has read. A snapshot tells what is committed, too. */
static bool has_unread_snapshot(const struct raft_node *n, const struct raft_message *m)
{
    return !n->own_log && m->prev_index > n->last && log_may_have_changed(n);
}

static void sent(struct step *s, const struct raft_message *m)
{
    struct raft_exchange *x = book_make(s, m->to);
    struct raft_letter l = letter(s, m);
    if (m->type == RAFT_REQUEST_VOTE && !m->pre_vote)
        s->node->book.candidate = l;
    if (m->type == RAFT_REQUEST_VOTE && m->term > s->node->book.heard.term)
        unaccepted_drop(&s->node->book, m->prev_index);
    if (m->type == RAFT_REQUEST_VOTE && has_unread_snapshot(s->node, m))
        may_commit(s, MIN(m->prev_index, s->cluster->committed));
    if (m->type == RAFT_APPEND_ENTRIES)
        configurations_of_message(s, m, RAFT_HOW_SENT);
    if (m->type == RAFT_APPEND_ENTRIES && m->commit > s->node->book.sent_commit)
        s->node->book.sent_commit = m->commit;
    if (m->type < RAFT_OTHER ? !m->pre_vote : m->type == RAFT_OTHER && m->success)
        term_announced(s, m->term);
    if (!x)
        return;
    if (m->queued)
        x->sent_late = l.at.order;
    else
        x->sent_at_once = l.at.order;
    if (m->type == RAFT_APPEND_ENTRIES_RESULT && !m->success)
        s->node->book.rejected = l.at.order;
    if (m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_INSTALL_SNAPSHOT)
        x->append_sent = l;
    else if (m->type == RAFT_APPEND_ENTRIES_RESULT || m->type == RAFT_INSTALL_SNAPSHOT_RESULT)
        x->result_sent = l;
}

void book_step(struct step *s)
{
    const struct raft_fact *f = s->fact;
    struct raft_book *b = &s->node->book;
    switch (f->kind) {
    case RAFT_FACT_SENT:
        sent(s, f->message);
        break;
    case RAFT_FACT_RECEIVED:
        received(s, f->message);
        break;
    case RAFT_FACT_CONFIGURATION:
        configuration_put(s, f->index, f->text, RAFT_HOW_STATED);
        break;
    case RAFT_FACT_TRUNCATE:
        configurations_cut(b, f->index);
        break;
    case RAFT_FACT_TERM:
        term_stated(s);
        break;
    case RAFT_FACT_COMMIT:
        if (f->loaded)
            may_commit(s, f->index);
        else
            leader_infer(s);
        break;
    case RAFT_FACT_SNAPSHOT:
        may_commit(s, f->index);
        break;
    default:
        break;
    }
    if (f->message)
        opaque_step(s);
    b->follows_snapshot = f->kind == RAFT_FACT_SNAPSHOT;
}

void book_restart(struct raft_book *b)
{
    free(b->exchange);
    while (b->configurations)
        free(b->members[--b->configurations].text);
    free(b->removed.text);
    *b = (struct raft_book){.members = b->members};
}

void book_fini(struct raft_book *b)
{
    book_restart(b);
    free(b->members);
    b->members = NULL;
}

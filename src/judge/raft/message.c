#include "raft/parts.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "sources/probed.h"
#include "util/alloc.h"

/* Messages of one node that wait for its answer. More means that answers are not seen: the oldest are forgotten, which
 * can only lose inferences, never make a wrong one. */
#define PENDING_MAX 256

static void pending_fini(struct raft_pending *p)
{
    free(p->entry);
}

/* Forget the messages from `first` on, up to but without `last`. */
static void pending_remove(struct raft_node *n, size_t first, size_t last)
{
    if (first == last)
        return;
    for (size_t i = first; i < last; i++)
        pending_fini(&n->pending[i]);
    memmove(&n->pending[first], &n->pending[last], (n->pending_count - last) * sizeof *n->pending);
    n->pending_count -= last - first;
}

void pending_drop(struct raft_node *n)
{
    pending_remove(n, 0, n->pending_count);
    free(n->pending);
    n->pending = NULL;
    n->answers = (struct raft_answers){0};
}

/* Whether the node can have the entry before the new ones only from a message that was decoded. */
static bool log_end_is_known(struct step *s, const struct raft_message *m)
{
    struct raft_node *n = s->node;
    const struct raft_slot *last = raft_node_slot(n, n->last);
    if (n->disk)
        return last && !last->earlier;

    if (fact_is_probed(s->fact)) /* The node may have started with a log that its probe file cannot read. */
        return false;

    const struct raft_term *t = raft_cluster_term(s->cluster, m->prev_term);
    bool is_recorded_term = t && t->votes && n->leading < m->prev_term;
    const bool is_heard = book_find(&n->book, m->from) && !log_may_have_changed(n);
    return !n->own_log && n->incarnation == 1 && is_recorded_term && is_heard;
}

static bool leaves_gap(struct step *s, const struct raft_message *m)
{
    struct raft_book *book = &s->node->book;
    bool is_snapshot = m->type == RAFT_INSTALL_SNAPSHOT;
    bool is_beyond = m->prev_index > s->node->last && m->prev_index > book->offered;
    if (!is_snapshot && is_beyond && log_end_is_known(s, m))
        return true;

    uint64_t end = m->prev_index + (is_snapshot ? 0 : m->entries);
    if (end > book->offered)
        book->offered = end;
    return false;
}

/* Whether the node holds this entry, or held it before its restart and has shown nothing since. */
static bool is_expected(struct raft_node *n, uint64_t index, uint64_t term)
{
    const struct raft_slot *slot = raft_node_slot(n, index);
    if (slot)
        return !slot->earlier && slot->variant->term == term;
    return term && n->last == n->base && node_former_term(n, index) == term;
}

/* A node may refuse a request that begins before the end of its log: it may be late, or lie in a snapshot. */
static void request_count(struct raft_node *n, const struct raft_message *m)
{
    const bool is_current = m->type == RAFT_APPEND_ENTRIES && m->term >= n->heard && m->prev_index >= n->last;
    n->answers.owed++;
    n->answers.excused += n->own_log || !is_current || !is_expected(n, m->prev_index, m->prev_term);
}

static void pending_add(struct step *s, const struct raft_message *m, bool snapshot)
{
    struct raft_node *n = s->node;
    request_count(n, m);
    if (!n->pending)
        n->pending = xmalloc(PENDING_MAX * sizeof *n->pending);
    struct raft_variant **entry = m->entries ? xcalloc(m->entries, sizeof *entry) : NULL;
    if (n->pending_count == PENDING_MAX)
        pending_remove(n, 0, 1);
    struct raft_pending *p = &n->pending[n->pending_count++];
    *p = (struct raft_pending){.term = m->term, .previous = m->prev_index, .previous_term = m->prev_term,
                               .commit = m->commit, .at = step_witness(s, RAFT_HOW_HEARD, true), .snapshot = snapshot,
                               .names_entry = snapshot || previous_names_entry(s), .leaves_gap = leaves_gap(s, m),
                               .entry = entry};
    memcpy(p->leader, m->from, sizeof p->leader);
    for (size_t i = 0; i < m->entries; i++) {
        if (m->entry[i].index != m->prev_index + 1 + i)
            break; /* not what Figure 2 calls AppendEntries: what it leaves in a log cannot be told */
        p->entry[p->count] = entry_find(s, m->entry[i].index, &m->entry[i]);
        if (p->entry[p->count])
            p->entry[p->count]->offered = true;
        p->count++;
    }
}

/* AppendEntries, receiver 2 (Figure 2), as far as the log is known. */
static bool pending_consistent(struct raft_node *n, const struct raft_pending *p)
{
    const struct raft_slot *slot = raft_node_slot(n, p->previous);
    return !slot || !p->names_entry || slot->variant->term == p->previous_term;
}

bool pending_replaces(struct raft_node *n, uint64_t index, uint64_t term)
{
    for (size_t i = n->pending_count; term && i-- > 0;) {
        const struct raft_pending *p = &n->pending[i];
        bool has_it = !p->snapshot && index > p->previous && index - p->previous <= p->count &&
                      p->entry[index - p->previous - 1] && p->entry[index - p->previous - 1]->term == term;
        for (size_t e = 0; has_it && e < p->count && p->entry[e] && p->entry[e]->index <= index; e++) {
            const struct raft_slot *slot = raft_node_slot(n, p->entry[e]->index);
            if (slot && slot->variant->term != p->entry[e]->term)
                return true;
        }
    }
    return false;
}

/* Receiver 3 to 5 (Figure 2), up to `last`. A node that shows its own log is not told what is in it: only what is not known
 * is filled in, and the commit index ends where the log shown is not the leader's. */
static void pending_accept(struct step *s, const struct raft_pending *p, uint64_t last)
{
    struct raft_node *n = s->node;
    uint64_t verified = p->previous;
    const bool lacks_previous = p->previous && !raft_node_slot(n, p->previous);
    if (lacks_previous && node_conflict(n)) /* Its files lag, and still show the entries that it has replaced. */
        return;
    if (lacks_previous && p->names_entry)
        log_put(s, entry_find_term(s, p->previous, p->previous_term), RAFT_HOW_ACKNOWLEDGED, false);
    for (size_t i = 0; i < p->count && p->entry[i] && p->entry[i]->index <= last; i++) {
        const struct raft_slot *slot = raft_node_slot(n, p->entry[i]->index);
        if (n->own_log && slot && slot->variant->term != p->entry[i]->term)
            break;
        if (!n->own_log || !slot)
            log_put(s, p->entry[i], RAFT_HOW_ACKNOWLEDGED, p->entry[i]->digest != 0);
        verified = p->entry[i]->index;
    }
    if (p->names_entry || verified > p->previous)
        log_commit(s, MIN(p->commit, verified), RAFT_HOW_FOLLOWED, p->term);
}

/* A snapshot has only committed entries. A new leader begins after an entry of an earlier term, so a conflict there rather
 * shows a follower that does not check it. */
bool may_follow_snapshot(struct raft_node *n, const struct raft_pending *p)
{
    const bool is_first_contact = raft_node_slot(n, p->previous) && p->previous_term < p->term;
    return log_may_have_changed(n) || (p->previous <= p->commit && !is_first_contact);
}

/* The node acknowledges the request up to `last`. If the inferred log lacks the entry before it, that log is wrong. */
static void pending_acknowledge(struct step *s, const struct raft_pending *p, uint64_t last)
{
    struct raft_node *n = s->node;
    const bool is_linked = is_expected(n, p->previous, p->previous_term);
    if (!is_linked && p->previous > n->commit && may_follow_snapshot(n, p))
        log_forget_inferred(n, p->term);
    if (!n->own_log && !pending_consistent(n, p))
        log_cut(n, p->previous - 1);
    if (pending_consistent(n, p))
        pending_accept(s, p, last);
    n->answers.verified = MAX(n->answers.verified, p->at.order);
}

static bool pending_answered(const struct raft_pending *p, const struct raft_message *m)
{
    if (p->term != m->term || (p->leader[0] && m->to[0] && strcmp(p->leader, m->to) != 0))
        return false;
    if (p->snapshot)
        return m->type == RAFT_INSTALL_SNAPSHOT_RESULT || m->match >= p->previous;
    return m->type == RAFT_APPEND_ENTRIES_RESULT && m->match >= p->previous + p->count;
}

/* The result names an index within the message: pysyncobj's always names the last but one. */
static bool pending_begun(const struct raft_pending *p, const struct raft_message *m)
{
    return p->term == m->term && !p->snapshot && m->type == RAFT_APPEND_ENTRIES_RESULT && m->match > p->previous &&
           (!p->leader[0] || !m->to[0] || strcmp(p->leader, m->to) == 0);
}

/* A result that says yes. All that arrived in its term and stands at or before the index it names is in the log, since a
 * leader's log does not change within its term (Leader Append-Only). */
static void sent_success(struct step *s, const struct raft_message *m)
{
    struct raft_node *n = s->node;
    size_t kept = 0;
    for (size_t i = 0; i < n->pending_count; i++) {
        struct raft_pending p = n->pending[i];
        if (pending_answered(&p, m)) {
            if (p.snapshot)
                log_snapshot(s, p.previous, p.previous_term, RAFT_HOW_ACKNOWLEDGED);
            else
                pending_acknowledge(s, &p, UINT64_MAX);
        } else if (p.term >= m->term) {
            if (pending_begun(&p, m))
                pending_acknowledge(s, &p, m->match);
            n->pending[kept++] = p;
            continue;
        }
        pending_fini(&p);
    }
    n->pending_count = kept;
}

/* The node refuses a request that continues its inferred log, so that log's last entry is no longer known. If the node was
 * only busy, its next acknowledgement brings the entry back. */
static void inference_correct(struct step *s, const struct raft_message *m)
{
    struct raft_node *n = s->node;
    for (size_t i = n->pending_count; i-- > 0;) {
        const struct raft_pending *p = &n->pending[i];
        const struct raft_slot *slot = raft_node_slot(n, p->previous);
        const bool is_at_end = p->previous >= n->last && p->previous > n->base;
        const bool is_inferred = is_expected(n, p->previous, p->previous_term) && !(slot && raft_slot_is_seen(n, slot));
        const bool fails_to_store = p->count && m->match == p->previous; /* The hint confirms the entry. */
        const bool may_be_refused = !p->snapshot && p->term == m->term && !fails_to_store;
        if (may_be_refused && is_at_end && is_inferred) {
            n->answers.denied = p->previous;
            n->answers.denied_at = s->model->facts;
            log_cut(n, p->previous - 1);
            return;
        }
    }
}

static void sent_refusal(struct step *s, const struct raft_message *m)
{
    struct raft_node *n = s->node;
    if (n->answers.excused)
        n->answers.excused--;
    else if (!n->own_log && m->type == RAFT_APPEND_ENTRIES_RESULT)
        inference_correct(s, m);
    /* which of them it refuses, protocols do not say; what was refused must not count later */
    pending_remove(n, 0, n->pending_count);
}

static void sent_result(struct step *s, const struct raft_message *m)
{
    struct raft_answers *answers = &s->node->answers;
    if (m->success)
        sent_success(s, m);
    else
        sent_refusal(s, m);
    answers->owed -= answers->owed > 0;
    answers->excused = MIN(answers->excused, answers->owed);
}

/* The node holds the entry that it names. If its inferred log does not, something unseen has changed that log. */
static void inferred_log_check(struct step *s, const struct raft_message *m)
{
    if (m->prev_index > s->node->commit && !is_expected(s->node, m->prev_index, m->prev_term))
        log_forget_inferred(s->node, m->term);
}

/* What a leader sends, it holds. A message that waited in a queue while the node learnt of a later term shows what its
 * log was, not what it is. */
static void sent_append(struct step *s, const struct raft_message *m)
{
    bool current = m->term >= s->node->bound;
    term_led(s, m->term, RAFT_HOW_SENT);
    if (current)
        inferred_log_check(s, m);
    for (size_t i = previous_names_entry(s) ? 0 : 1; i <= m->entries; i++) {
        bool exact = i && m->entry[i - 1].digest;
        struct raft_variant *v = i ? entry_find(s, m->entry[i - 1].index, &m->entry[i - 1])
                                   : entry_find_term(s, m->prev_index, m->prev_term);
        if (!v)
            continue;
        v->offered |= i > 0;
        struct raft_witness w = step_witness(s, RAFT_HOW_SENT, exact);
        if (current)
            log_put(s, v, RAFT_HOW_SENT, exact);
        else
            entry_shown(s, v, &w);
        entry_led(s, v, m->term, exact);
    }
    if (current)
        log_commit(s, m->commit, RAFT_HOW_LEADER_COMMIT, m->term);
}

static void sent_snapshot(struct step *s, const struct raft_message *m)
{
    term_led(s, m->term, RAFT_HOW_SENT);
    struct raft_variant *v = entry_find_term(s, m->prev_index, m->prev_term);
    if (!v)
        return;
    entry_led(s, v, m->term, false);
    if (m->term < s->node->bound)
        return;
    inferred_log_check(s, m);
    log_put(s, v, RAFT_HOW_SNAPSHOT, false);
    log_commit(s, m->prev_index, RAFT_HOW_SNAPSHOT, m->term);
}

static void sent_request_vote(struct step *s, const struct raft_message *m)
{
    if (m->term >= s->node->bound && log_may_have_changed(s->node))
        inferred_log_check(s, m);
    if (!m->pre_vote)
        term_vote(s, m->term, m->from);
}

static void sent_vote(struct step *s, const struct raft_message *m)
{
    if (m->success && !m->pre_vote)
        term_vote(s, m->term, m->vote[0] ? m->vote : m->to);
}

/* Receiver 3: what the message contradicts is gone, or will be before the node speaks of it again. Where a node does not
 * show its own log, that is not waited for: its commit index may be seen before its answer. A file may show the deletion
 * after any number of answers. */
static void append_contradicts(struct step *s, const struct raft_message *m)
{
    struct raft_node *n = s->node;
    const struct raft_slot *before = raft_node_slot(n, m->prev_index);
    if (m->term < n->heard || (before && before->variant->term != m->prev_term))
        return;
    for (size_t i = 0; i < m->entries; i++) {
        const struct raft_slot *slot = raft_node_slot(n, m->entry[i].index);
        if (!slot || slot->variant->term == m->entry[i].term)
            continue;
        if (!n->own_log) {
            log_cut(n, m->entry[i].index - 1);
        } else if (!node_conflict(n) || m->entry[i].index < node_conflict(n)) {
            n->answers.conflict = m->entry[i].index;
            n->answers.conflict_term = slot->variant->term;
        }
        return;
    }
}

static void received_append(struct step *s, const struct raft_message *m)
{
    term_heard(s, m->term, m->from);
    if (m->commit_only)
        return;
    append_contradicts(s, m);
    pending_add(s, m, false);
}

static void slot_doubt(void *context, uint64_t index, void *cell)
{
    (void)context, (void)index;
    ((struct raft_slot *)cell)->earlier = true;
}

/* Until the answer, or if it is never seen, the log may be the old one or the snapshot's. */
static void received_snapshot(struct step *s, const struct raft_message *m)
{
    term_heard(s, m->term, m->from);
    pages_each(&s->node->log, slot_doubt, NULL);
    pending_add(s, m, true);
}

/* Whoever tells a client that its command is done says that it is committed. Only a leader knows that by itself; what
 * another hands on is the leader's word for its own log. */
static void sent_client_result(struct step *s, const struct raft_message *m)
{
    const struct raft_node *n = s->node;
    if (m->success && !m->client.read && m->match && node_leads(n))
        log_commit(s, m->match, RAFT_HOW_ANSWERED, n->leading);
}

static const struct {
    void (*sent)(struct step *s, const struct raft_message *m);
    void (*received)(struct step *s, const struct raft_message *m);
} handlers[RAFT_CLIENT_RESULT + 1] = {
    [RAFT_REQUEST_VOTE] = {sent_request_vote, NULL},
    [RAFT_REQUEST_VOTE_RESULT] = {sent_vote, NULL},
    [RAFT_APPEND_ENTRIES] = {sent_append, received_append},
    [RAFT_APPEND_ENTRIES_RESULT] = {sent_result, NULL},
    [RAFT_INSTALL_SNAPSHOT] = {sent_snapshot, received_snapshot},
    [RAFT_INSTALL_SNAPSHOT_RESULT] = {sent_result, NULL},
    [RAFT_CLIENT_RESULT] = {sent_client_result, NULL},
};

/* Whether the message's term is one that somebody has really reached: pre-votes ask for the next one (dissertation, 9.6).
 * Of the other messages, only a leader's names a commit index. */
static bool message_has_term(const struct raft_message *m)
{
    const bool is_rpc = m->type == RAFT_OTHER ? m->commit_only : m->type != RAFT_NONE && m->type < RAFT_OTHER;
    return is_rpc && !m->pre_vote && m->term;
}

void node_bound(struct raft_node *n, uint64_t term)
{
    if (term > n->bound)
        n->bound = term;
    if (term > n->heard)
        n->heard = term;
}

void message_sent(struct step *s)
{
    const struct raft_message *m = s->fact->message;
    struct raft_node *n = s->node;
    peer_self(s, m->from);
    peer_heard(s, m->to, false);
    if (message_has_term(m) && m->term > n->term)
        n->term = m->term;
    node_bound(n, n->term);
    if (m->type <= RAFT_CLIENT_RESULT && handlers[m->type].sent)
        handlers[m->type].sent(s, m);
}

void message_received(struct step *s)
{
    const struct raft_message *m = s->fact->message;
    peer_heard(s, m->from, true);
    if (m->type == RAFT_TIMEOUT_NOW)
        s->node->book.transferred = (m->term > s->node->term ? m->term : s->node->term) + 1;
    if (message_has_term(m)) {
        s->node->term_known = true;
        if (m->term > s->node->heard)
            s->node->heard = m->term;
        if (!m->may_disregard)
            node_bound(s->node, m->term);
    }
    if (m->type <= RAFT_CLIENT_RESULT && handlers[m->type].received)
        handlers[m->type].received(s, m);
}

/* The AppendEntries that a follower must reject, and what its log must hold when it accepts one (Figure 2,
 * AppendEntries receiver 1 to 3): an old term (T06), a failed consistency check (T17, T11), a conflict that was not
 * deleted (T10).
 *
 * The effects of one decision reach the disk and the network in any order. So each break is placed at the event that
 * received the message, which precedes all of them. */
#include <assert.h>
#include <string.h>

#include "raft/rules/families.h"

/* A follower acknowledged entries while its log showed other entries at these indexes. */
struct conflict {
    struct raft_witness at;    /* the AppendEntries; how is RAFT_HOW_NONE: there is no such conflict */
    struct raft_witness acked; /* the result */
    uint64_t term;             /* of the leader */
    uint64_t first, last;      /* the first index in conflict, and the last index acknowledged */
    uint64_t own_term;         /* of the follower's entry at `first` */
    uint64_t commit;           /* the commit index that the message allowed */
    char leader[RAFT_NODE_NAME];
    bool is_confirmed; /* the follower used its old entry afterwards, so no write was under way */
};

static uint64_t pending_end(const struct raft_pending *p)
{
    return p->previous + (p->snapshot ? 0 : p->count);
}

static bool is_from(const struct raft_pending *p, const char *id)
{
    return strcmp(p->leader, id) == 0;
}

/* The slot, if the node showed it in this incarnation. */
static const struct raft_slot *own_slot(struct raft_node *n, uint64_t index)
{
    const struct raft_slot *slot = n->own_log ? raft_node_slot(n, index) : NULL;
    return slot && !slot->earlier && raft_witness_seen(&slot->witness) ? slot : NULL;
}

/* The first index at which the log has an entry of another term than the message; 0 if there is none. */
static uint64_t first_conflict(struct raft_node *n, const struct raft_pending *p)
{
    for (size_t i = 0; !p->snapshot && i < p->count && p->entry[i]; i++) {
        const struct raft_slot *slot = own_slot(n, p->entry[i]->index);
        if (slot && slot->variant->term != p->entry[i]->term)
            return p->entry[i]->index;
    }
    return 0;
}

static struct raft_break *break_at_receipt(struct step *s, enum raft_class class, const struct raft_pending *p,
                                           uint64_t index, const char *key)
{
    struct raft_break *b = break_add(s, class, RAFT_SPOILS_LOG, p->term, index, key);
    if (!b) {
        break_lower(s, class, RAFT_SPOILS_LOG, index);
        return NULL;
    }

    struct raft_witness effect = b->at;
    b->at = p->at;
    if (s->fact->kind == RAFT_FACT_SENT)
        break_reason(b, &effect, "acknowledges index {}", say_index(s->fact->message->match));
    else
        break_reason(b, &effect, "changes its log as the message asks");
    return b;
}

/* --- an old term (T06) --- */

static bool is_outdated(const struct raft_node *n, const struct raft_pending *p)
{
    return book_is_outdated(&n->book, p->term, p->at.order);
}

static void report_old_term(struct step *s, const struct raft_pending *p)
{
    struct raft_break *b = break_at_receipt(s, RAFT_T06, p, p->snapshot ? 1 : p->previous + 1, OLD_TERM_KEY);
    break_text(b, "old-term", "{} accepted {} of term {} from {}, although it was already in term {}",
               say_subject(s->node->name), say_text(p->snapshot ? "a snapshot" : "AppendEntries"), say_term(p->term),
               say_node(step_peer(s, p->leader)), say_term(s->node->term));
    if (s->node->fell_from)
        break_or(b, RAFT_T15, "its stored term decreased at the same time");
    if (b && s->node->fell_from) /* It gave up a candidacy that came to nothing, as in term_is_given_up. */
        b->harmless = term_is_idle(s, s->node->fell_from);
}

/* Returns true if the result accepts a message of an old term. A result that carries the old term itself may be a late
 * answer to an earlier copy of the message. */
static bool check_old_term_result(struct step *s, const struct raft_message *m)
{
    const struct raft_node *n = s->node;
    const struct raft_pending *found = NULL;
    for (size_t i = 0; i < n->pending_count; i++) {
        const struct raft_pending *p = &n->pending[i];
        if (!is_from(p, m->to) || (m->asked && m->asked != p->term))
            continue;
        if (!is_outdated(n, p))
            return false;
        if (!found && m->match >= p->previous && (m->term > p->term || n->fell_from))
            found = p;
    }
    if (!found || (!m->asked && m->term > found->term && term_led_by(s, m->term, m->to)))
        return false;

    report_old_term(s, found);
    return true;
}

/* The node deletes the entry at `index`. Only a message that is older than this entry asks for that. */
static void check_old_term_deletes(struct step *s, uint64_t index)
{
    struct raft_node *n = s->node;
    const struct raft_slot *slot = own_slot(n, index);
    const struct raft_pending *found = NULL;
    for (size_t i = 0; slot && i < n->pending_count; i++) {
        const struct raft_pending *p = &n->pending[i];
        if (first_conflict(n, p) != index)
            continue;
        if (!is_outdated(n, p) || p->entry[index - p->previous - 1]->led_term > p->term)
            return;
        if (!found && slot->variant->term > p->term)
            found = p;
    }
    if (found)
        report_old_term(s, found);
}

/* --- the consistency check (T17, T11) --- */

/* The entry before those of the message. If the node does not show its log, this follows from its messages. */
static const struct raft_slot *previous_slot(struct raft_node *n, const struct raft_pending *p)
{
    if (n->own_log)
        return own_slot(n, p->previous);

    const struct raft_slot *slot = raft_node_slot(n, p->previous);
    return slot && !slot->earlier && p->names_entry && !may_follow_snapshot(n, p) ? slot : NULL;
}

/* Whether the log lacks the entry that must precede the message's entries. */
static bool is_inconsistent(struct raft_node *n, const struct raft_pending *p)
{
    const struct raft_slot *slot = previous_slot(n, p);
    if (slot)
        return slot->variant->term != p->previous_term;
    return p->leaves_gap && p->previous > n->compacted && !raft_node_slot(n, p->previous);
}

/* The log may differ from the leader's before prevLogIndex too: back to the last entry that both hold. */
static uint64_t first_unverified(struct step *s, const struct raft_pending *p)
{
    uint64_t index = p->previous;
    struct raft_node *leader = step_node(s, p->leader);
    for (; leader && index > 1; index--) {
        const struct raft_slot *ours = raft_node_slot(s->node, index - 1);
        const struct raft_slot *theirs = raft_node_slot(leader, index - 1);
        if (!ours || (theirs && ours->variant->term == theirs->variant->term))
            break;
    }
    return index;
}

static void report_gap(struct step *s, const struct raft_pending *p)
{
    struct raft_node *n = s->node;
    if (break_open(s, RAFT_T14, RAFT_SPOILS_LOG, "resurrected"))
        return; /* it has the index from before its restart */

    uint64_t missing = n->last < p->previous ? n->last + 1 : p->previous;
    struct raft_break *b = break_at_receipt(s, RAFT_T11, p, missing, "gap");
    break_text(b, "gap", "{} accepted AppendEntries after index {}, although it had not received that index",
               say_subject(n->name), say_index(p->previous));
    if (!n->disk)
        break_likely(b, SIGHT_LOG, "its log was not seen, only the messages that it received");
}

static void report_inconsistent(struct step *s, const struct raft_pending *p)
{
    struct raft_node *n = s->node;
    const struct raft_slot *slot = previous_slot(n, p);
    break_retract(s, RAFT_T08, &p->at); /* the commit index follows from accepting the message */
    if (!slot) {
        report_gap(s, p);
        return;
    }

    struct raft_break *b = break_at_receipt(s, RAFT_T17, p, first_unverified(s, p), p->leader);
    break_text(b, "accepted", "{} accepted AppendEntries after index {} of term {}; its own log has term {} there",
               say_subject(n->name), say_index(p->previous), say_term(p->previous_term), say_term(slot->variant->term));
    break_holds(b, n, slot);
    if (b && !n->own_log) {
        b->harmless = true;
        break_infers_log(b, n);
    } else if (s->fact->kind == RAFT_FACT_SENT && p->count && s->fact->message->match != pending_end(p)) {
        break_or(b, RAFT_T12, "it may have rejected the entries and reported success");
    }
}

/* The node writes the first entry of a message. No other message can have brought it. */
static void check_first_entry(struct step *s, const struct raft_entry *e)
{
    struct raft_node *n = s->node;
    const struct raft_pending *found = NULL;
    for (size_t i = 0; i < n->pending_count; i++) {
        const struct raft_pending *p = &n->pending[i];
        if (p->snapshot)
            return;
        if (p->previous + 1 == e->index && p->count && p->entry[0] && p->entry[0]->term == e->term)
            found = p;
    }
    if (found && is_inconsistent(n, found))
        report_inconsistent(s, found);
}

/* The node writes an entry of a message and has left out the one before it. */
static void check_no_entry_skipped(struct step *s, const struct raft_entry *e)
{
    struct raft_node *n = s->node;
    if (!s->fact->written || e->index <= n->last + 1 || !own_slot(n, n->last) || n->compacted > n->last)
        return;

    for (size_t i = 0; i < n->pending_count; i++) {
        const struct raft_pending *p = &n->pending[i];
        if (p->snapshot)
            return;
        if (p->previous > n->last || e->index > pending_end(p))
            continue;

        struct raft_break *b = break_at_receipt(s, RAFT_T11, p, n->last + 1, "skipped");
        break_text(b, "skipped", "{} appended index {} and left out index {} of the same message", say_subject(n->name),
                   say_index(e->index), say_index(n->last + 1));
        return;
    }
}

/* --- a conflict that stays (T10, T05) --- */

static bool conflict_is_open(struct raft_node *n, const struct conflict *c)
{
    const struct raft_slot *slot = c->at.how != RAFT_HOW_NONE ? raft_node_slot(n, c->first) : NULL;
    return slot && slot->variant->term == c->own_term;
}

static struct raft_break *conflict_break(struct step *s, const struct conflict *c)
{
    struct raft_break *b = break_open(s, RAFT_T10, RAFT_SPOILS_LOG, "kept");
    return b && b->at.order == c->at.order ? b : NULL;
}

static void report_conflict(struct step *s, struct conflict *c, const struct raft_pending *p, uint64_t first)
{
    struct raft_node *n = s->node;
    const struct raft_slot *slot = own_slot(n, first);
    uint64_t match = s->fact->message->match;
    uint64_t last = match < pending_end(p) ? match : pending_end(p);
    *c = (struct conflict){
        .at = p->at,
        .acked = step_witness(s, RAFT_HOW_SENT, true),
        .term = p->term,
        .first = first,
        .last = last,
        .own_term = slot->variant->term,
        .commit = p->commit < last ? p->commit : last,
        .is_confirmed = n->commit >= first,
    };
    memcpy(c->leader, p->leader, sizeof c->leader);

    struct raft_break *b = break_at_receipt(s, RAFT_T10, p, first, "kept");
    break_text(b, "kept", "{} accepted index {} of term {} from {}, but kept its own entry of term {} there",
               say_subject(n->name), say_index(first), say_term(p->entry[first - p->previous - 1]->term),
               say_node(step_peer(s, p->leader)), say_term(c->own_term));
    break_holds(b, n, slot);
    if (!c->is_confirmed)
        break_or(b, RAFT_T05, "it may have replaced the entry in memory, and answered before writing it");
}

static void conflict_confirm(struct step *s, struct conflict *c)
{
    struct raft_break *b = conflict_break(s, c);
    c->is_confirmed = true;
    if (b)
        b->other = RAFT_T00;
}

/* The node rejects a message that only its old entries contradict. So they are still its log, and it committed them
 * with the message that it accepted (receiver 5). */
static void conflict_rejects(struct step *s, struct conflict *c, const struct raft_message *m)
{
    struct raft_node *n = s->node;
    if (!n->pending_count || m->term != c->term)
        return;
    for (size_t i = 0; i < n->pending_count; i++) {
        const struct raft_pending *p = &n->pending[i];
        if (p->term != c->term || p->previous < c->first || p->previous > c->last)
            return;
    }

    conflict_confirm(s, c);
    log_commit(s, c->commit, RAFT_HOW_FOLLOWED, c->term);
}

/* The node replaces the entry after all: its answer was only early. */
static void conflict_written_late(struct step *s, struct conflict *c)
{
    struct raft_break *b = conflict_break(s, c);
    c->at.how = RAFT_HOW_NONE;
    if (!b)
        return;
    if (s->fact->is_sampled) { /* Only the sample came after the answer. */
        const struct raft_witness received = b->at;
        break_retract(s, RAFT_T10, &received);
        return;
    }

    *b = (struct raft_break){.class = RAFT_T05,
                             .at = c->acked,
                             .cluster = b->cluster,
                             .spoils = RAFT_SPOILS_ACK,
                             .term = c->term,
                             .index = c->first,
                             .count = 1,
                             .horizon = b->horizon,
                             .settled = b->settled};
    memcpy(b->peer, c->leader, sizeof b->peer);
    break_text(b, "entries", "{} acknowledged index {} to {} in term {} before it had written it",
               say_subject(s->node->name), say_index(c->last), say_node(step_peer(s, c->leader)), say_term(c->term));
}

static void conflict_log_changes(struct step *s, struct conflict *c, uint64_t index)
{
    if (c->is_confirmed || !conflict_is_open(s->node, c))
        return;
    if (index > c->first)
        conflict_confirm(s, c);
    else if (s->node->heard == c->term)
        conflict_written_late(s, c);
}

/* In a table, overwriting the conflict does not delete the entries after it. They come back at the next start. */
static void check_tail_deleted(struct step *s, uint64_t index)
{
    struct raft_node *n = s->node;
    for (size_t i = 0; i < n->pending_count; i++) {
        const struct raft_pending *p = &n->pending[i];
        if (first_conflict(n, p) != index || n->last <= pending_end(p))
            continue;

        struct raft_break *b = break_at_receipt(s, RAFT_T10, p, index, "tail");
        break_text(b, "tail", "{} overwrote the conflict at index {}, but did not delete its entries up to index {}",
                   say_subject(n->name), say_index(index), say_index(n->last));
        break_or(b, RAFT_T14, "the entries are only used again after a restart");
        if (b)
            b->harmless = true;
        return;
    }
}

/* --- entries that stay because the follower has committed them (T08) --- */

/* An earlier message whose leaderCommit reached unverified entries, and would give the node this commit index. */
static const struct raft_letter *overreach_before(const struct raft_node *n, const struct raft_pending *p,
                                                  uint64_t commit)
{
    const struct raft_letter *const candidates[] = {&n->book.unverified, &n->book.overreach};
    for (size_t i = 0; i < sizeof candidates / sizeof *candidates; i++) {
        const struct raft_letter *l = candidates[i];
        bool is_earlier = l->at.how != RAFT_HOW_NONE && l->at.order < p->at.order;
        if (is_earlier && (l->commit < n->last ? l->commit : n->last) == commit)
            return l;
    }
    return NULL;
}

/* A follower does not check or overwrite what it has committed. So an earlier wrong commit explains why it seems to
 * accept a message that contradicts its log. Returns true if that is the better explanation. */
static bool check_committed_before(struct step *s, const struct raft_pending *p, const struct raft_message *m)
{
    struct raft_node *n = s->node;
    uint64_t commit = step_dialect(s)->acknowledges_commit ? m->match : n->commit;
    uint64_t wrong = is_inconsistent(n, p) ? p->previous : first_conflict(n, p);
    const struct raft_letter *l =
        wrong && wrong <= commit && p->previous < commit ? overreach_before(n, p, commit) : NULL;
    const struct raft_slot *slot = n->is_sampled ? own_slot(n, wrong) : NULL;
    const bool is_committed_since = slot && slot->committed.order > p->at.order;
    if (!l || is_committed_since)
        return false;

    struct raft_break *b = break_add(s, RAFT_T08, RAFT_SPOILS_COMMIT, l->term, commit, "");
    if (!b)
        return true;
    struct raft_witness shows = b->at;
    b->at = l->at;
    break_text(b, "beyond", "{} took leaderCommit {} from a message that did not verify its entry at index {}",
               say_subject(n->name), say_index(l->commit), say_index(wrong));
    break_reason(b, &shows, "acknowledges index {} and keeps its own entries", say_index(m->match));
    if (m->match == pending_end(p))
        break_or(b, wrong == p->previous ? RAFT_T17 : RAFT_T10,
                 "it may have accepted a later message that contradicts its log");
    return true;
}

/* --- the facts --- */

static bool is_for(const struct raft_pending *p, const struct raft_message *m)
{
    return !p->snapshot && p->term == m->term && is_from(p, m->to);
}

/* Returns the message that the result accepts, if the log contradicts every message that it may answer. Some libraries
 * acknowledge the end of their own log, or less than they got; that is taken for an answer to the latest message. A
 * result that has waited may answer any earlier one. */
static const struct raft_pending *accepted_wrongly(struct raft_node *n, const struct raft_message *m)
{
    const struct raft_pending *found = NULL;
    for (size_t i = 0; i < n->pending_count; i++) {
        const struct raft_pending *p = &n->pending[i];
        if (p->snapshot)
            return NULL;
        bool may_be_answered = (m->queued || i + 1 == n->pending_count) && m->match >= p->previous;
        if (!is_for(p, m) || (m->match != pending_end(p) && !may_be_answered))
            continue;

        uint64_t conflict = first_conflict(n, p);
        if (!is_inconsistent(n, p) && (!conflict || conflict > m->match))
            return NULL;
        if (!found || is_inconsistent(n, found))
            found = p;
    }
    return found;
}

/* The node has appended the last entry of the message since it arrived. So it accepted that message, whenever it made
 * its result. */
static bool has_taken_last_entry(struct raft_node *n, const struct raft_pending *p)
{
    assert(!p->snapshot);
    const struct raft_variant *last = p->count ? p->entry[p->count - 1] : NULL;
    const struct raft_slot *slot = last ? own_slot(n, last->index) : NULL;
    return slot && slot->variant->term == last->term && slot->witness.order > p->at.order;
}

static void check_accepted(struct step *s, struct conflict *c, const struct raft_message *m)
{
    struct raft_node *n = s->node;
    if (m->term < n->heard || conflict_is_open(n, c))
        return; /* a later leader may have changed the log since; an open conflict explains what follows */

    const struct raft_pending *p = accepted_wrongly(n, m);
    if (!p || (message_is_outdated(s) && !has_taken_last_entry(n, p)) || check_committed_before(s, p, m))
        return;
    if (is_inconsistent(n, p))
        report_inconsistent(s, p);
    else
        report_conflict(s, c, p, first_conflict(n, p));
}

static void result_sent(struct step *s, struct conflict *c, const struct raft_message *m)
{
    if (!m->success) {
        if (conflict_is_open(s->node, c))
            conflict_rejects(s, c, m);
        return;
    }
    if (m->match && !check_old_term_result(s, m) && m->type == RAFT_APPEND_ENTRIES_RESULT)
        check_accepted(s, c, m);
}

static void entry_appended(struct step *s, struct conflict *c, const struct raft_entry *e)
{
    const struct raft_slot *slot = own_slot(s->node, e->index);
    if (slot && slot->variant->term == e->term)
        return;

    conflict_log_changes(s, c, e->index);
    check_old_term_deletes(s, e->index);
    check_first_entry(s, e);
    check_no_entry_skipped(s, e);
    if (slot && s->fact->written && step_dialect(s)->needs_truncate)
        check_tail_deleted(s, e->index);
}

static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    if (f->loaded || f->again)
        return;

    struct conflict *c = each_of(s, state, sizeof *c);
    enum raft_type sent = f->kind == RAFT_FACT_SENT ? f->message->type : RAFT_NONE;
    if (sent == RAFT_APPEND_ENTRIES_RESULT || sent == RAFT_INSTALL_SNAPSHOT_RESULT) {
        result_sent(s, c, f->message);
    } else if (f->kind == RAFT_FACT_APPEND) {
        entry_appended(s, c, &f->entry);
    } else if (f->kind == RAFT_FACT_TRUNCATE) {
        conflict_log_changes(s, c, f->index + 1);
        check_old_term_deletes(s, f->index + 1);
    }
}

const struct raft_rules rules_accept = {
    .size = sizeof(struct each),
    .each = sizeof(struct conflict),
    .forgets = true,
    .before = before,
};

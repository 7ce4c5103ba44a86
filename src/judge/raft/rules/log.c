/* What a node may do to its log: T10, T11, T16, T17, T20. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "raft/rules/families.h"
#include "sources/probed.h"
#include "util/alloc.h"

/* Entries of the latest AppendEntries of a node that are remembered; a longer one is judged by its beginning. */
#define TERMS_KEPT 1024

struct append {
    struct raft_witness at; /* how is RAFT_HOW_NONE: none */
    uint64_t term, previous, previous_term;
    char leader[RAFT_NODE_NAME];
    bool snapshot;
    bool is_had_seen;       /* snapshot: `had_term` is not only inferred */
    uint64_t had_term;      /* snapshot: of the entry that the node's log had at its end; 0 none, or not known */
    uint64_t had_last;      /* snapshot: where the node's log ended */
    size_t count;           /* that it carries; kept: the first TERMS_KEPT */
    uint64_t *terms;
};

/* A snapshot that a node accepted although its log had another entry, or none, at its end: nothing after it may stay. */
struct install {
    struct raft_witness at, received;
    uint64_t index, term, had_term, had_last;
    bool is_had_seen;
};

/* A snapshot that a node was sent and has written: its state is that of the snapshot from then on. */
struct state {
    struct raft_witness at; /* how is RAFT_HOW_NONE: none, or the node has gone on from it */
    uint64_t index, digest; /* digest 0: unknown */
};

/* The leader has said where the logs diverge, without sending the conflicting entry. */
struct divergence {
    bool is_told;
    uint64_t index, term; /* The node may delete entries after this index, and entries of later terms. */
};

struct journal {
    struct append append;  /* the latest */
    struct install install;
    struct state state;
    struct divergence divergence;
};

static struct journal *journal_of(struct step *s, struct each *all)
{
    return each_of(s, all, sizeof(struct journal));
}

/* --- what came last --- */

static void append_keep(struct step *s, struct append *a, const struct raft_message *m)
{
    if (!a->terms)
        a->terms = xmalloc(TERMS_KEPT * sizeof *a->terms);
    *a = (struct append){.at = step_witness(s, RAFT_HOW_HEARD, true), .term = m->term, .previous = m->prev_index,
                         .previous_term = m->prev_term, .snapshot = m->type == RAFT_INSTALL_SNAPSHOT, .count = m->entries,
                         .terms = a->terms};
    memcpy(a->leader, m->from, sizeof a->leader);
    const struct raft_slot *slot = a->snapshot ? raft_node_slot(s->node, m->prev_index) : NULL;
    a->had_term = slot ? slot->variant->term : 0;
    a->is_had_seen = slot && raft_slot_is_seen(s->node, slot);
    a->had_last = s->node->last;
    if (m->entries > TERMS_KEPT)
        raft_model_bound(s->model, TERMS_KEPT, "entries of an AppendEntries");
    for (size_t i = 0; i < m->entries && i < TERMS_KEPT; i++)
        a->terms[i] = m->entry[i].term;
}

/* The first index at which the node's log holds another entry than the message: 0 none. */
static uint64_t append_conflict(struct raft_node *n, const struct append *a)
{
    for (size_t i = 0; i < a->count && i < TERMS_KEPT; i++) {
        const struct raft_slot *slot = raft_node_slot(n, a->previous + 1 + i);
        if (slot && slot->variant->term != a->terms[i])
            return a->previous + 1 + i;
    }
    return 0;
}

static void reason_of_append(struct step *s, struct raft_break *b, const struct append *a)
{
    if (!b || a->at.how == RAFT_HOW_NONE)
        return;
    if (a->snapshot)
        break_reason(b, &a->at, "gets a snapshot up to index {} of term {} from {}", say_index(a->previous),
                     say_term(a->previous_term), say_node(step_peer(s, a->leader)));
    else
        break_reason(b, &a->at, "gets AppendEntries of term {} from {}: prevLogIndex {} of term {}, {} {}",
                     say_term(a->term), say_node(step_peer(s, a->leader)), say_index(a->previous),
                     say_term(a->previous_term), say_number(a->count), say_text(a->count == 1 ? "entry" : "entries"));
}

/* --- truncation (T10, T20) --- */

static void leader_truncates(struct step *s, uint64_t index)
{
    struct raft_break *b = break_add(s, RAFT_T20, RAFT_SPOILS_LOG, s->node->leading, index, "");
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    if (!b)
        break_lower(s, RAFT_T20, RAFT_SPOILS_LOG, index);
    break_text(b, "leader", "{}, leader of term {}, deleted or overwrote its own log from index {} on",
               say_subject(s->node->name), say_term(s->node->leading), say_index(index));
    break_holds(b, s->node, slot);
}

/* Nobody has sent it anything since it asked for votes, nor as leader of that term: it deletes as the leader that it has just become. Of the same shape
 * as above: whether its role is known before it deletes is a matter of what it states. */
static void candidate_truncates(struct step *s, uint64_t index)
{
    const struct raft_letter *asked = &s->node->book.candidate;
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    struct raft_break *b = break_add(s, RAFT_T20, RAFT_SPOILS_LOG, asked->term, index, "");
    break_text(b, "leader", "{} deleted its own log from index {} on after its campaign for term {}, without a "
                            "request from a leader",
               say_subject(s->node->name), say_index(index), say_term(asked->term));
    break_holds(b, s->node, slot);
    if (b)
        break_reason(b, &asked->at, "asks for votes in term {}", say_term(asked->term));
}

/* The slot holds already what the message brought: a mark and a file tell of the same truncation. */
static bool brought(const struct append *a, const struct raft_slot *slot, uint64_t index)
{
    return slot->witness.order > a->at.order && index > a->previous && index - a->previous <= a->count &&
           slot->variant->term == a->terms[index - a->previous - 1];
}

/* The message, if there is one and it was not answered before, asks for the log to end before `first`. */
static bool asks_for(struct step *s, const struct append *a, const struct raft_slot *slot, uint64_t first)
{
    if (a->at.how == RAFT_HOW_NONE)
        return false;
    uint64_t conflict = a->at.process == s->fact->process ? append_conflict(s->node, a) : 0;
    return (conflict && conflict <= first) || brought(a, slot, first);
}

/* One of the messages that wait for their answers asks for it: many may be read in one go. */
static bool pending_asks_for(struct raft_node *n, const struct raft_slot *slot, uint64_t first)
{
    for (size_t i = 0; i < n->pending_count; i++) {
        const struct raft_pending *p = &n->pending[i];
        for (size_t k = 0; k < p->count && p->previous + 1 + k <= first; k++) {
            const struct raft_slot *had = p->entry[k] ? raft_node_slot(n, p->entry[k]->index) : NULL;
            if (had && had->variant->term != p->entry[k]->term)
                return true;
            if (had == slot && slot->variant == p->entry[k] && slot->witness.order > p->at.order) /* as brought() */
                return true;
        }
    }
    return false;
}

/* The node changes its log for a leader of an old term. That is reported as T06, and explains the change. */
static bool obeys_old_leader(struct step *s)
{
    const struct raft_break *b = break_open(s, RAFT_T06, RAFT_SPOILS_LOG, OLD_TERM_KEY);
    return b && b->at.process == s->fact->process && b->horizon >= s->node->term;
}

/* nats-server deletes the entry at prevLogIndex as soon as its term differs, which is safe. It also changes its log for
 * messages that its probe file reports without their content. */
static bool probed_may_truncate(struct step *s, const struct append *a, const struct raft_slot *slot, uint64_t first)
{
    const struct raft_letter *latest = &s->node->book.trigger;
    const bool follows_opaque = latest->at.order > a->at.order && !latest->term;
    const bool is_refuted = first == a->previous && slot->variant->term != a->previous_term;
    return fact_is_probed(s->fact) && (is_refuted || follows_opaque);
}

/* The fact at hand deletes the entries from `first` on. */
static void check_truncate(struct step *s, const struct journal *j, uint64_t first)
{
    const struct raft_slot *slot = raft_node_slot(s->node, first);
    const struct append *a = &j->append;
    if (!slot || slot->earlier || s->fact->loaded || s->fact->again || obeys_old_leader(s))
        return;
    const uint64_t told = node_conflict(s->node);
    if (told && told <= first) /* The write may have waited for the disk, even until the node leads. */
        return;
    if (node_leads(s->node)) {
        leader_truncates(s, first);
        return;
    }
    const struct raft_letter *asked = &s->node->book.candidate;
    if (asked->at.how != RAFT_HOW_NONE && (a->at.how == RAFT_HOW_NONE || asked->at.order > a->at.order) && a->term < asked->term &&
        s->node->heard == asked->term) {
        candidate_truncates(s, first);
        return;
    }
    if (a->at.how == RAFT_HOW_NONE || a->snapshot || a->count > TERMS_KEPT || a->at.process != s->fact->process)
        return;
    uint64_t conflict = append_conflict(s->node, a);
    if (asks_for(s, a, slot, first) || pending_asks_for(s->node, slot, first))
        return;
    const struct divergence *d = &j->divergence;
    const bool has_diverged = d->is_told && (first > d->index || slot->variant->term > d->term);
    if (has_diverged || probed_may_truncate(s, a, slot, first))
        return;
    struct raft_break *b = break_add(s, RAFT_T10, RAFT_SPOILS_LOG, a->term, first, "");
    if (conflict)
        break_text(b, "truncated", "{} deleted its log from index {} on; the first conflicting entry was index {}",
                   say_subject(s->node->name), say_index(first), say_index(conflict));
    else
        break_text(b, "truncated",
                   "{} deleted its log from index {} on; no received entry conflicted with its log",
                   say_subject(s->node->name), say_index(first));
    break_holds(b, s->node, slot);
    reason_of_append(s, b, a);
}

/* --- appending (T11, T20) --- */

static bool same_entry(const struct raft_variant *v, const struct raft_entry *e, const char *protocol)
{
    return v->term == e->term && raft_variant_is(v, e, protocol);
}

/* The same content in the same term at another index near by, where a leader sent it, or the node's own log has it (`own`):
 * where a misplaced entry belongs. */
static uint64_t belongs_to(struct step *s, const struct raft_entry *e, bool own)
{
    uint64_t last = e->index < UINT64_MAX - 65 ? e->index + 64 : 0; /* near the edge there is nothing */
    for (uint64_t i = e->index > 64 ? e->index - 64 : 1; e->digest && i <= last; i++) {
        const struct raft_variant *v = raft_cluster_entries(s->cluster, i);
        const struct raft_slot *slot = own ? raft_node_slot(s->node, i) : NULL;
        for (; v && i != e->index; v = v->next) {
            if ((v->offered || (slot && slot->variant == v)) && v->term == e->term &&
                raft_variant_shows(v, e->digest, s->fact->protocol))
                return i;
        }
    }
    return 0;
}

/* The node went on to act as leader after the message had arrived, or the message had no entries. So the entry is its
 * own (rules/late.c), even if it equals one of the leader's, as no-ops do. */
static bool is_own_late_entry(struct step *s, const struct journal *j)
{
    struct raft_break *late = break_open(s, RAFT_T06, RAFT_SPOILS_LOG, "appended");
    const struct raft_book *book = &s->node->book;
    bool has_led_since = false;
    for (size_t i = 0; i < book->exchanges; i++)
        has_led_since |= book->exchange[i].append_sent.at.order > j->append.at.order;
    if (!late || late->at.order != s->model->facts || (!has_led_since && j->append.count))
        return false;
    late->harmless = false;
    return true;
}

static void check_append(struct step *s, const struct journal *j)
{
    const struct raft_entry *e = &s->fact->entry;
    const struct raft_variant *v = raft_cluster_entries(s->cluster, e->index), *other = NULL;
    const struct raft_slot *slot = raft_node_slot(s->node, e->index);
    if (s->fact->loaded || s->fact->again || obeys_old_leader(s))
        return;
    if (slot && slot->variant->term == e->term && slot_is_written_again(s, slot))
        check_truncate(s, j, e->index);
    if (node_leads(s->node)) {
        if (slot && !slot->earlier && slot->witness.exact && !same_entry(slot->variant, e, s->fact->protocol))
            leader_truncates(s, e->index);
        return;
    }
    if (slot && slot->durable && same_entry(slot->variant, e, s->fact->protocol)) /* It is copied to a new file. */
        return;
    for (; v; v = v->next) {
        if (same_entry(v, e, s->fact->protocol) && v->offered)
            return;
        const bool is_content_open = s->fact->is_sampled && raft_entry_awaits_sample(s->model, v);
        if (v->offered && v->term == e->term && !is_content_open)
            other = v;
    }
    uint64_t belongs = belongs_to(s, e, false);
    if ((!other && !belongs) || j->append.at.how == RAFT_HOW_NONE || s->node->leading == e->term)
        return;
    if (is_own_late_entry(s, j))
        return;
    bool boundary = j->append.previous < s->node->snapshot;
    const struct raft_slot *had = belongs && belongs < e->index ? raft_node_slot(s->node, belongs) : NULL;
    bool has = had && same_entry(had->variant, e, s->fact->protocol);
    struct raft_break *b = break_add(s, boundary ? RAFT_T17 : RAFT_T11, RAFT_SPOILS_LOG, e->term, e->index, "");
    if (belongs && boundary)
        break_text(b, "moved",
                   "{} put the entry of index {} (term {}) at index {}: the message began before its snapshot, which "
                   "ends at index {}",
                   say_subject(s->node->name), say_index(belongs), say_term(e->term), say_index(e->index),
                   say_index(s->node->snapshot));
    else if (belongs)
        break_text(b, "moved", "{} put the entry of index {} (term {}){} at index {}", say_subject(s->node->name),
                   say_index(belongs), say_term(e->term), say_text(has ? ", which it already had," : ""),
                   say_index(e->index));
    else
        break_text(b, "other", "{} put an entry at index {} of term {} that is not the leader's",
                   say_subject(s->node->name), say_index(e->index), say_term(e->term));
    reason_of_append(s, b, &j->append);
}

/* --- what a leader sends (T11, T17) --- */

static bool own_entry(const struct raft_slot *slot)
{
    return slot && !slot->earlier && raft_witness_seen(&slot->witness);
}

/* What the cluster knows to be committed at an index, if the entry is another. */
static bool not_the_committed(struct step *s, const struct raft_entry *e)
{
    const struct raft_variant *v = raft_cluster_entries(s->cluster, e->index);
    bool other = false;
    for (; v; v = v->next) {
        if (same_entry(v, e, s->fact->protocol))
            return false;
        other |= v->offered && v->committed.how != RAFT_HOW_NONE && v->term <= e->term;
    }
    return other && e->index <= s->node->commit;
}

static bool sent_wrong(struct step *s, const struct raft_entry *e)
{
    if (!e->term && e->type == '?') /* A probe file has only counted the entries. */
        return false;
    const struct raft_slot *slot = raft_node_slot(s->node, e->index);
    if (own_entry(slot) && slot->witness.exact)
        return !same_entry(slot->variant, e, s->fact->protocol);
    return not_the_committed(s, e);
}

static void check_sent_entries(struct step *s, const struct raft_message *m)
{
    size_t i = 0;
    while (i < m->entries && !sent_wrong(s, &m->entry[i]))
        i++;
    if (i == m->entries)
        return;
    const struct raft_entry *e = &m->entry[i];
    uint64_t belongs = belongs_to(s, e, true);
    bool boundary = s->node->snapshot && (belongs == e->index + 1 || belongs + 1 == e->index);
    const struct raft_slot *slot = raft_node_slot(s->node, e->index);
    struct raft_break *b = break_add(s, boundary ? RAFT_T17 : RAFT_T11, RAFT_SPOILS_LOG, m->term, e->index, m->to);
    if (belongs)
        break_text(b, "sent-moved", "{}, leader of term {}, sent {} the entry of index {} as index {}{}",
                   say_subject(s->node->name), say_term(m->term), say_node(step_peer(s, m->to)), say_index(belongs),
                   say_index(e->index), say_text(boundary ? ", after it had compacted its log" : ""));
    else
        break_text(b, "sent-other",
                   "{}, leader of term {}, sent {} an entry of term {} as index {}, but its own log has a different "
                   "entry there",
                   say_subject(s->node->name), say_term(m->term), say_node(step_peer(s, m->to)), say_term(e->term),
                   say_index(e->index));
    if (own_entry(slot) && !raft_slot_is_seen(s->node, slot))
        break_infers_log(b, s->node);
    if (b && own_entry(slot))
        break_reason(b, &slot->witness, "has a different entry at index {} (term {})", say_index(e->index),
                     say_term(slot->variant->term));
}

static void check_sent_gap(struct step *s, const struct raft_message *m)
{
    for (size_t i = 0; i < m->entries; i++) {
        uint64_t due = m->prev_index + 1 + i;
        if (m->entry[i].index <= due)
            continue;
        struct raft_break *b = break_add(s, RAFT_T11, RAFT_SPOILS_LOG, m->term, due, m->to);
        break_text(b, "sent-gap", "{}, leader of term {}, sent {} AppendEntries that skips from index {} to index {}",
                   say_subject(s->node->name), say_term(m->term), say_node(step_peer(s, m->to)), say_index(due - 1),
                   say_index(m->entry[i].index));
        break_or(b, RAFT_T17, "the entries may be right and prevLogIndex wrong");
        return;
    }
}

/* A snapshot ends with an entry of the log that it was taken from (section 7). */
static void check_snapshot_term(struct step *s, uint64_t index, uint64_t term)
{
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    bool is_committed = own_entry(slot) && index <= s->node->commit;
    if (!is_committed || !term || slot->variant->term == term)
        return;

    struct raft_break *b = break_add(s, RAFT_T17, RAFT_SPOILS_LOG, term, index, "snapshot");
    break_text(b, "snapshot-term", "{} labelled a snapshot with index {} and term {}; its entry there has term {}",
               say_subject(s->node->name), say_index(index), say_term(term), say_term(slot->variant->term));
    break_or(b, RAFT_T16, "the index may be wrong instead of the term");
    if (!raft_slot_is_seen(s->node, slot))
        break_infers_log(b, s->node);
}

/* The node stores a snapshot that it was sent, so the label is the leader's. */
static bool is_leaders_snapshot(const struct step *s)
{
    for (size_t i = 0; i < s->node->pending_count; i++) {
        const struct raft_pending *p = &s->node->pending[i];
        if (p->snapshot && p->previous == s->fact->index && p->previous_term == s->fact->term)
            return true;
    }
    return false;
}

/* Whether the candidate's log held an entry of an earlier term at `index` when it asked for votes. */
static bool held_at_campaign(struct step *s, uint64_t index)
{
    const struct raft_letter *asked = &s->node->book.candidate;
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    if (slot && slot->variant->term < asked->term)
        return s->node->last == asked->index;

    for (const struct raft_variant *v = raft_cluster_entries(s->cluster, index); v; v = v->next) {
        if (v->replaced.order > asked->at.order && v->replaced.process == s->fact->process)
            return true;
    }
    return false;
}

/* T20: the entries of a leader's own term begin after the last entry that its RequestVote named. This needs no
 * truncation in a file: a leader may send entries before it writes them. */
static bool check_sent_over_own_log(struct step *s, const struct raft_message *m)
{
    const struct raft_letter *asked = &s->node->book.candidate;
    size_t i = 0;
    while (i < m->entries && m->entry[i].term != m->term)
        i++;
    if (i == m->entries || asked->at.how == RAFT_HOW_NONE || asked->term != m->term)
        return false;

    uint64_t index = m->entry[i].index;
    if (index > asked->index || !held_at_campaign(s, index))
        return false;

    struct raft_break *b = break_add(s, RAFT_T20, RAFT_SPOILS_LOG, m->term, index, "");
    break_text(b, "leader",
               "{}, leader of term {}, created a new entry at index {}, although it was elected with a log that ends "
               "at index {}",
               say_subject(s->node->name), say_term(m->term), say_index(index), say_index(asked->index));
    if (b)
        break_reason(b, &asked->at, "asks for votes with a log that ends at index {} of term {}",
                     say_index(asked->index), say_term(asked->log_term));
    return true;
}

static void check_sent(struct step *s)
{
    const struct raft_message *m = s->fact->message;
    const struct raft_slot *slot = raft_node_slot(s->node, m->prev_index);
    if (m->type == RAFT_INSTALL_SNAPSHOT)
        check_snapshot_term(s, m->prev_index, m->prev_term);
    if (m->type != RAFT_APPEND_ENTRIES || m->term < s->node->bound)
        return;
    check_sent_gap(s, m);
    if (check_sent_over_own_log(s, m))
        return;
    if (own_entry(slot) && slot->variant->term != m->prev_term && previous_names_entry(s)) {
        struct raft_break *b = break_add(s, RAFT_T17, RAFT_SPOILS_LOG, m->term, m->prev_index, m->to);
        break_text(b, "previous",
                   "{}, leader of term {}, sent {} AppendEntries with prevLogIndex {} and prevLogTerm {}",
                   say_subject(s->node->name), say_term(m->term), say_node(step_peer(s, m->to)),
                   say_index(m->prev_index), say_term(m->prev_term));
        break_holds(b, s->node, slot);
        return;
    }
    check_sent_entries(s, m);
}

/* --- what a follower accepts (T12, T16); AppendEntries that it must reject are in rules/accept.c --- */

/* T12: it acknowledges what it has, not what the leader sent: an entry that the leader does not hold. */
static void check_acknowledged(struct step *s)
{
    const struct raft_message *m = s->fact->message;
    const struct raft_exchange *x = book_find(&s->node->book, m->to);
    const struct raft_slot *slot = raft_node_slot(s->node, m->match);
    if (m->type != RAFT_APPEND_ENTRIES_RESULT || !m->success || !x || x->append_got.at.how == RAFT_HOW_NONE ||
        x->append_got.term != m->term || m->match <= x->append_got.index + x->append_got.count || !slot || slot->earlier)
        return;
    struct raft_node *leader = step_node(s, m->to);
    const struct raft_slot *theirs = leader ? raft_node_slot(leader, m->match) : NULL;
    bool foreign = slot->variant->term < m->term && leader && leader->leading == m->term &&
                   (theirs ? theirs->variant != slot->variant : leader->last < m->match);
    if (!foreign)
        return;
    struct raft_break *b =
        break_add(s, RAFT_T12, RAFT_SPOILS_ACK, m->term, x->append_got.index + x->append_got.count + 1, m->to);
    break_text(b, "beyond",
               "{} acknowledged index {} to {} in term {}; the entries that it received end at index {}, and {} does "
               "not hold its entry",
               say_subject(s->node->name), say_index(m->match), say_node(step_peer(s, m->to)), say_term(m->term),
               say_index(x->append_got.index + x->append_got.count), say_node(step_peer(s, m->to)));
    break_holds(b, s->node, slot);
    if (theirs ? !raft_slot_is_seen(leader, theirs) : !leader->own_log)
        break_infers_log(b, leader);
    break_reason(b, &x->append_got.at, "gets AppendEntries of term {} from {}: prevLogIndex {}, {} {}",
                 say_term(x->append_got.term), say_node(step_peer(s, x->id)), say_index(x->append_got.index),
                 say_number(x->append_got.count), say_text(x->append_got.count == 1 ? "entry" : "entries"));
}

static bool tail_must_go(const struct append *a)
{
    return a->at.how != RAFT_HOW_NONE && a->snapshot && a->had_term && a->had_term != a->previous_term;
}

static void install_begins(struct step *s, struct journal *j)
{
    const struct raft_message *m = s->fact->message;
    const struct append *a = &j->append;
    bool result = m->type == RAFT_INSTALL_SNAPSHOT_RESULT || m->type == RAFT_APPEND_ENTRIES_RESULT;
    if (!result || !m->success || !tail_must_go(a) || a->term != m->term || a->had_last <= a->previous)
        return;
    j->install = (struct install){.at = step_witness(s, RAFT_HOW_SENT, true), .received = a->at, .index = a->previous,
                                  .term = a->previous_term, .had_term = a->had_term, .had_last = a->had_last,
                                  .is_had_seen = a->is_had_seen};
}

static bool installing(const struct append *a, uint64_t index)
{
    return a->at.how != RAFT_HOW_NONE && a->snapshot && a->previous == index;
}

/* What came after another entry than that at the end of the snapshot stays in the log (Figure 13, receiver 7). */
static void tail_kept(struct step *s, const struct append *a, uint64_t last)
{
    struct raft_break *b = break_add(s, RAFT_T16, RAFT_SPOILS_LOG, a->term, a->previous + 1, "");
    break_text(b, "kept",
               "{} kept its log up to index {} when it installed a snapshot up to index {} of term {}, where it had an "
               "entry of term {}",
               say_subject(s->node->name), say_index(last), say_index(a->previous), say_term(a->previous_term),
               say_term(a->had_term));
    reason_of_append(s, b, a);
}

/* Nobody but the old log has entries of such a term behind the snapshot. */
static void check_written_again(struct step *s, const struct journal *j)
{
    const struct raft_entry *e = &s->fact->entry;
    const struct raft_slot *slot = raft_node_slot(s->node, e->index);
    if (slot && !slot->durable && slot->variant->term == e->term && slot->witness.order < j->append.at.order)
        return; /* it had it in memory before: the write may have been due since */
    if (!s->fact->loaded && !s->fact->again && tail_must_go(&j->append) && e->index > j->append.previous &&
        e->term < j->append.previous_term)
        tail_kept(s, &j->append, e->index);
}

static void check_rewritten(struct step *s, const struct journal *j)
{
    const struct raft_fact *f = s->fact;
    if (tail_must_go(&j->append) && j->append.previous == f->index && f->entry.index > f->index)
        tail_kept(s, &j->append, f->entry.index);
}

/* The log ends where the old one did, although all after the snapshot had to go (Figure 13, receiver 7). */
static void check_tail_kept(struct step *s, struct journal *j, uint64_t last, enum raft_spoils spoils)
{
    struct install *i = &j->install;
    if (i->at.how == RAFT_HOW_NONE || last <= i->index)
        return;
    struct raft_break *b = break_add(s, RAFT_T16, spoils, i->term, i->index + 1, "");
    break_text(b, "kept",
               "{} kept its log up to index {} when it installed a snapshot up to index {} of term {}, where it had an "
               "entry of term {}",
               say_subject(s->node->name), say_index(last), say_index(i->index), say_term(i->term),
               say_term(i->had_term));
    if (!b)
        return;
    struct raft_witness shows = b->at;
    b->at = i->at;
    if (!i->is_had_seen)
        break_infers_log(b, s->node);
    break_reason(b, &i->received, "gets a snapshot up to index {} of term {}", say_index(i->index), say_term(i->term));
    if (s->fact->message->type == RAFT_APPEND_ENTRIES_RESULT)
        break_reason(b, &shows, "rejects the entries after the snapshot, and reports that its log ends at index {}",
                     say_index(last));
}

/* Its messages show the old tail: as the last entry in RequestVote, or as the hint of a rejection. A rejection only
 * stops progress. */
static void check_tail_shown(struct step *s, struct journal *j, const struct raft_message *m)
{
    const struct install *i = &j->install;
    const struct append *a = &j->append;
    bool follows_snapshot = !a->snapshot && a->previous == i->index && a->previous_term == i->term && a->term == m->term;
    if (m->type == RAFT_REQUEST_VOTE && m->prev_term < i->term)
        check_tail_kept(s, j, m->prev_index, RAFT_SPOILS_LOG);
    if (m->type == RAFT_APPEND_ENTRIES_RESULT && !m->success && follows_snapshot && m->match == i->had_last)
        check_tail_kept(s, j, m->match, RAFT_SPOILS_NOTHING);
}

static void check_commit_back(struct step *s, const struct journal *j)
{
    const struct raft_fact *f = s->fact;
    const struct append *a = &j->append;
    if (f->loaded || f->again || !a->snapshot || a->at.how == RAFT_HOW_NONE || f->index >= s->node->commit ||
        f->index != a->previous)
        return;
    struct raft_break *b = break_add(s, RAFT_T16, RAFT_SPOILS_COMMIT, a->term, f->index, "");
    break_text(b, "commit", "{} went back from commit index {} to {} when it installed a snapshot",
               say_subject(s->node->name), say_index(s->node->commit), say_index(f->index));
    reason_of_append(s, b, a);
}

/* It ends before what the node has committed: what is between is gone from log and state. */
static void check_snapshot_back(struct step *s, const struct journal *j)
{
    const struct raft_fact *f = s->fact;
    const struct raft_node *n = s->node;
    uint64_t had = n->commit > n->snapshot ? n->commit : n->snapshot;
    const bool may_be_own = n->applied == f->index && n->snapshot <= f->index;
    if (f->loaded || f->again || !installing(&j->append, f->index) || f->index >= had || may_be_own)
        return;
    struct raft_break *b = break_add(s, RAFT_T16, RAFT_SPOILS_LOG, j->append.term, f->index + 1, "older");
    break_text(b, "older", "{} installed a snapshot up to index {} when it had committed up to index {}",
               say_subject(n->name), say_index(f->index), say_index(had));
    const struct raft_slot *next = raft_node_slot(s->node, f->index + 1);
    if (next && next->committed.how == RAFT_HOW_FOLLOWED && MAX(n->stated_commit[0], n->stated_commit[1]) <= f->index)
        break_likely(
            b, SIGHT_COMMITS,
            "its commit index is inferred from the messages that it acknowledged; instrumentation would show it");
    reason_of_append(s, b, &j->append);
}

/* What the state has to be once the snapshot is installed. 0: not known. */
static uint64_t state_due(struct step *s, const struct journal *j)
{
    const struct raft_variant *v = raft_cluster_entries(s->cluster, j->state.index);
    while (v && (v->applied.how == RAFT_HOW_NONE || v->applied.node == (uint16_t)(s->node - s->model->node)))
        v = v->next;
    return j->state.digest ? j->state.digest : v ? v->state : 0;
}

static void state_wrong(struct step *s, struct journal *j, uint64_t digest)
{
    uint64_t due = state_due(s, j);
    if (!digest || !due || digest == due)
        return;
    struct raft_break *b = break_add(s, RAFT_T16, RAFT_SPOILS_STATE, j->append.term, j->state.index, "kept");
    break_text(b, "state", "{} installed a snapshot up to index {}, but its state differs from the snapshot",
               say_subject(s->node->name), say_index(j->state.index));
    if (!b)
        return;
    struct raft_witness shows = b->at;
    b->at = j->state.at;
    reason_of_append(s, b, &j->append);
    break_reason(b, &shows, "its state is {} after index {}, not {}", say_digest(digest), say_index(j->state.index),
                 say_digest(due));
}

static void check_installed(struct step *s, struct journal *j)
{
    const struct raft_fact *f = s->fact;
    if (f->loaded || f->again || !installing(&j->append, f->index))
        return;
    if (j->state.at.how != RAFT_HOW_NONE && j->state.index == f->index)
        state_wrong(s, j, f->entry.digest); /* a mark and a file tell of the same snapshot */
    else
        j->state = (struct state){step_witness(s, RAFT_HOW_SNAPSHOT, true), f->index, f->entry.digest};
}

static void check_applied(struct step *s, struct journal *j)
{
    const struct raft_entry *e = &s->fact->entry;
    if (j->state.at.how != RAFT_HOW_NONE && e->index == j->state.index)
        state_wrong(s, j, e->digest);
    if (e->index > j->state.index)
        j->state.at.how = RAFT_HOW_NONE;
}

/* The state that a snapshot stands for is not the one that applying the same entries gave another node. */
static void check_snapshot_state(struct step *s, const struct journal *j)
{
    const struct raft_fact *f = s->fact;
    const struct raft_variant *v = raft_cluster_entries(s->cluster, f->index);
    if (f->loaded || f->again || !f->entry.digest)
        return;
    while (v && v->term != f->term)
        v = v->next;
    if (!v || v->applied.how == RAFT_HOW_NONE || v->state == f->entry.digest)
        return;
    bool installed = j->append.snapshot && j->append.previous == f->index;
    if (!installed)
        return; /* of its own state: what made it differ is looked for where it was applied */
    struct raft_break *b = break_add(s, RAFT_T16, RAFT_SPOILS_STATE, f->term, f->index, "state");
    break_text(b, "made", "{} has a different state after the snapshot up to index {} than {} had after applying it",
               say_subject(s->node->name), say_index(f->index), say_node(s->model->node[v->applied.node].name));
    reason_of_append(s, b, &j->append);
}

/* --- the facts --- */

static void before_message(struct step *s, struct journal *j)
{
    const struct raft_message *m = s->fact->message;
    if (s->fact->kind == RAFT_FACT_RECEIVED) {
        bool tells = m->type == RAFT_APPEND_ENTRIES && !m->commit_only;
        if ((tells || m->type == RAFT_INSTALL_SNAPSHOT) && m->term >= s->node->bound)
            append_keep(s, &j->append, m);
        if (m->type == RAFT_APPEND_ENTRIES && m->term >= s->node->bound && (tells || m->diverges))
            j->divergence = (struct divergence){m->diverges, m->match, m->prev_term};
        return;
    }
    check_sent(s);
    check_acknowledged(s);
    install_begins(s, j);
    check_tail_shown(s, j, m);
}

static void before(struct step *s, void *state)
{
    struct journal *j = journal_of(s, state);
    if (!j)
        return;
    switch (s->fact->kind) {
    case RAFT_FACT_SENT: case RAFT_FACT_RECEIVED:
        before_message(s, j);
        break;
    case RAFT_FACT_TRUNCATE:
        check_truncate(s, j, s->fact->index + 1);
        break;
    case RAFT_FACT_APPEND:
        check_written_again(s, j);
        check_append(s, j);
        if (!s->fact->again && s->fact->entry.index > j->install.index)
            j->install.at.how = RAFT_HOW_NONE; /* what comes is new */
        break;
    case RAFT_FACT_COMMIT:
        check_commit_back(s, j);
        break;
    case RAFT_FACT_SNAPSHOT:
        if (!s->fact->loaded && !s->fact->again && !is_leaders_snapshot(s))
            check_snapshot_term(s, s->fact->index, s->fact->term);
        check_snapshot_back(s, j);
        check_snapshot_state(s, j);
        check_installed(s, j);
        break;
    case RAFT_FACT_REWRITTEN:
        check_rewritten(s, j);
        break;
    case RAFT_FACT_APPLY:
        check_applied(s, j);
        break;
    default:
        break;
    }
}

static void restart(struct step *s, void *state)
{
    struct journal *j = journal_of(s, state);
    if (j)
        j->append.at.how = j->install.at.how = j->state.at.how = RAFT_HOW_NONE;
    if (j && s->node->is_retired) /* The caller zeroes the journal. */
        free(j->append.terms);
}

static void fini(void *state)
{
    struct each *all = state;
    for (size_t i = 0; i < all->count; i++) {
        struct journal *j = all->item[i];
        free(j ? j->append.terms : NULL);
    }
}

const struct raft_rules rules_log = {
    .size = sizeof(struct each), .each = sizeof(struct journal), .before = before, .restart = restart,
    .fini = fini,
};

#include "raft/parts.h"

#include <string.h>

#include "raft/lookalike.h"
#include "util/alloc.h"

/* Different entries at one index that are told apart. More are an attack or a damaged file. */
#define ENTRY_VARIANTS 64

bool raft_witness_seen(const struct raft_witness *w)
{
    return w->how != RAFT_HOW_NONE && w->how < RAFT_HOW_ACKNOWLEDGED && !w->inferred;
}

bool raft_entries_differ(const struct raft_variant *a, const struct raft_witness *wa, const struct raft_variant *b,
                         const struct raft_witness *wb)
{
    if (a == b)
        return false;
    return a->term != b->term || (wa->exact && wb->exact);
}

struct raft_slot *raft_node_slot(struct raft_node *n, uint64_t index)
{
    struct raft_slot *slot = index <= n->last ? pages_find(&n->log, index) : NULL;
    return slot && slot->variant ? slot : NULL;
}

uint64_t node_former_term(struct raft_node *n, uint64_t index)
{
    const uint64_t *term = pages_find(&n->former, index);
    return term ? *term : 0;
}

struct raft_variant *raft_cluster_entries(struct raft_cluster *c, uint64_t index)
{
    struct raft_variant **head = pages_find(&c->entries, index);
    return head && *head ? *head : entry_revive(c, index);
}

static bool protocol_same(const char *a, const char *b)
{
    return a && b && strcmp(a, b) == 0;
}

/* Content is compared by digests of one adapter; without that, the term decides (Log Matching makes it enough). */
bool raft_variant_is(const struct raft_variant *v, const struct raft_entry *e, const char *protocol)
{
    if (v->digest && e->digest && protocol_same(v->protocol, protocol))
        return v->digest == e->digest;
    if (v->second_digest && e->digest && protocol_same(v->second_protocol, protocol))
        return v->second_digest == e->digest;
    return true;
}

bool raft_variant_shows(const struct raft_variant *v, uint64_t digest, const char *protocol)
{
    return (v->digest == digest && protocol_same(v->protocol, protocol)) ||
           (v->second_digest == digest && protocol_same(v->second_protocol, protocol));
}

static void entry_describe(struct step *s, struct raft_variant *v, const struct raft_entry *e)
{
    const char *protocol = s->fact->protocol;
    const bool is_news = e->digest ? !raft_variant_shows(v, e->digest, protocol) : !v->text[0];
    if (!v->digest && e->digest) {
        v->digest = e->digest;
        v->protocol = protocol;
    } else if (!v->second_digest && e->digest && !protocol_same(v->protocol, protocol)) {
        v->second_digest = e->digest;
        v->second_protocol = protocol;
    }
    if (!v->text[0] && e->text[0]) {
        memcpy(v->text, e->text, sizeof v->text);
        memcpy(v->end, e->end, sizeof v->end - 1);
    }
    v->text[sizeof v->text - 1] = 0;
    if ((!v->type || v->type == '?') && e->type)
        v->type = e->type;
    if (is_news)
        lookalikes_mark(raft_cluster_entries(s->cluster, v->index));
}

static bool is_pending(const struct raft_node *n, const struct raft_variant *v)
{
    for (size_t i = 0; i < n->pending_count; i++) {
        const struct raft_pending *p = &n->pending[i];
        if (v->index > p->previous && v->index - p->previous <= p->count && p->entry[v->index - p->previous - 1] == v)
            return true;
    }
    return false;
}

/* Index and term identify an entry across sources, unless the term has two leaders. An entry that only another source
 * has shown must then be one that this node holds, or has just been sent. */
static bool entry_fits(struct step *s, const struct raft_variant *v, const struct raft_entry *e)
{
    const char *protocol = s->fact->protocol;
    if (v->term != e->term || !raft_variant_is(v, e, protocol))
        return false;
    if (!e->digest || !v->digest || raft_variant_shows(v, e->digest, protocol))
        return true;
    const struct raft_term *t = raft_cluster_term(s->cluster, e->term);
    const bool is_sampled = s->node->is_sampled || s->model->node[v->shown.node].is_sampled;
    if (!t || t->leaders < 2 || !is_sampled)
        return true;
    const struct raft_slot *own = raft_node_slot(s->node, v->index);
    return s->fact->kind != RAFT_FACT_RECEIVED && ((own && own->variant == v) || is_pending(s->node, v));
}

/* A received entry is the one that its sender showed with these bytes, whatever the receiver holds at that index. */
static struct raft_variant *entry_as_sent(struct step *s, struct raft_variant *first, const struct raft_entry *e)
{
    if (s->fact->kind != RAFT_FACT_RECEIVED || !s->node->is_sampled || !e->digest)
        return NULL;
    for (struct raft_variant *v = first; v; v = v->next) {
        if (v->term == e->term && raft_variant_shows(v, e->digest, s->fact->protocol))
            return v;
    }
    return NULL;
}

static void twins_mark(struct raft_cluster *c, struct raft_variant *added)
{
    for (struct raft_variant *v = raft_cluster_entries(c, added->index); v != added; v = v->next) {
        if (v->term == added->term)
            v->has_twin = added->has_twin = true;
    }
}

struct raft_variant *entry_find(struct step *s, uint64_t index, const struct raft_entry *entry)
{
    if (!index || !entry->term)
        return NULL;
    struct raft_variant **place = pages_make(&s->cluster->entries, index);
    if (!*place)
        entry_revive(s->cluster, index);
    struct raft_variant *sent = entry_as_sent(s, *place, entry);
    if (sent)
        return sent;
    size_t count = 0;
    const struct raft_slot *own = raft_node_slot(s->node, index);
    if (own && entry_fits(s, own->variant, entry)) {
        entry_describe(s, own->variant, entry); /* what the node holds there, told once more */
        return own->variant;
    }
    while (*place && !entry_fits(s, *place, entry)) {
        place = &(*place)->next;
        if (++count == ENTRY_VARIANTS)
            return NULL;
    }
    if (!*place) {
        *place = xcalloc(1, sizeof **place);
        (*place)->index = index;
        (*place)->term = entry->term;
        (*place)->committed_term = UINT64_MAX;
        s->cluster->live++;
        twins_mark(s->cluster, *place);
    }
    entry_describe(s, *place, entry);
    return *place;
}

struct raft_variant *entry_find_term(struct step *s, uint64_t index, uint64_t term)
{
    struct raft_entry entry = {.index = index, .term = term};
    return entry_find(s, index, &entry);
}

static bool witness_better(const struct raft_witness *w, const struct raft_witness *old)
{
    if (old->how == RAFT_HOW_NONE)
        return true;
    if (raft_witness_seen(w) != raft_witness_seen(old))
        return raft_witness_seen(w);
    return w->exact && !old->exact;
}

/* A slot is told by the latest event that shows it as well as any other: what a leader held while it led matters. */
static bool witness_as_good(const struct raft_witness *w, const struct raft_witness *old)
{
    return witness_better(w, old) || (raft_witness_seen(w) && w->exact >= old->exact);
}

void entry_shown(struct step *s, struct raft_variant *v, const struct raft_witness *w)
{
    const bool is_better = witness_better(w, &v->shown);
    if (!is_better && !v->is_withdrawn)
        return;
    v->is_withdrawn = false;
    if (is_better)
        v->shown = *w;
    raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_SHOWN, .cluster = s->node->cluster,
                                                          .witness = *w, .variant = v});
}

void entry_led(struct step *s, struct raft_variant *v, uint64_t term, bool exact)
{
    if (!v || (v->led.how != RAFT_HOW_NONE && term <= v->led_term))
        return;
    v->led_term = term;
    v->led = step_witness(s, s->fact->kind == RAFT_FACT_SENT ? RAFT_HOW_SENT : RAFT_HOW_STATED, exact);
    raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_LED, .cluster = s->node->cluster,
                                                          .witness = v->led, .variant = v, .now = term});
}

/* What stands before `slot` in the same log. Log Matching holds for whole logs if it holds for every such pair. Only what
 * the node itself showed since it started counts: a log rewritten unseen would make pairs that never were. */
static void entry_link(struct step *s, const struct raft_slot *slot)
{
    const struct raft_slot *before = raft_node_slot(s->node, slot->variant->index - 1);
    struct raft_variant *v = slot->variant;
    if (!before || before->earlier || !raft_witness_seen(&before->witness) || !raft_witness_seen(&slot->witness))
        return;
    if (v->linked.how != RAFT_HOW_NONE && v->previous_term == before->variant->term)
        return;
    struct raft_change change = {.kind = RAFT_CHANGE_LINKED, .cluster = s->node->cluster, .witness = slot->witness,
                                 .variant = v, .now = before->variant->term};
    raft_properties_check(s->model, &change);
    if (v->linked.how == RAFT_HOW_NONE) {
        v->linked = slot->witness;
        v->previous_term = before->variant->term;
    }
}

void log_cut(struct raft_node *n, uint64_t last)
{
    if (last >= n->last)
        return;
    pages_keep(&n->log, 0, last);
    n->last = last;
    if (n->base > last)
        n->base = last;
    /* Raft never cuts what is committed. If this node did, what it commits there later must be looked at again. */
    if (n->commit > last)
        n->commit = last;
    if (n->applied > last)
        n->applied = last;
}

/* The leader may have replaced any entry that is neither committed nor its own. */
void log_forget_inferred(struct raft_node *n, uint64_t term)
{
    const struct raft_slot *last = raft_node_slot(n, n->last);
    if (!n->own_log && !(last && last->variant->term == term))
        log_cut(n, n->commit);
}

void log_restart(struct raft_node *n, uint64_t base)
{
    pages_fini(&n->log);
    n->base = n->last = base;
    n->snapshot = 0;
    if (n->commit > base)
        n->commit = base;
    if (n->applied > base)
        n->applied = base;
}

/* Take an entry out of the way that is not the one the log holds now. */
static void log_replace(struct step *s, struct raft_slot *slot, struct raft_variant *v, const struct raft_witness *w)
{
    struct raft_slot old = *slot;
    raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_REPLACED, .cluster = s->node->cluster,
                                                          .witness = *w, .variant = v, .old = &old});
    old.variant->replaced = *w;
    old.variant->replaced_by = v;
    s->node->book.shortened = w->order;
    log_cut(s->node, v->index - 1);
}

bool slot_is_written_again(const struct step *s, const struct raft_slot *slot)
{
    bool is_write = s->fact->kind == RAFT_FACT_APPEND && s->fact->written && !s->fact->again;
    return is_write && slot->durable && !slot->earlier && step_dialect(s)->write_truncates;
}

/* The slot in which `v` goes, made free for it. NULL: it is below what is kept. */
static struct raft_slot *log_slot(struct step *s, struct raft_variant *v, const struct raft_witness *w)
{
    struct raft_node *n = s->node;
    if (v->index < n->base)
        return NULL;
    if (v->index > n->last && v->index - n->last > LOG_JUMP)
        log_restart(n, v->index - 1);
    struct raft_slot *slot = raft_node_slot(n, v->index);
    if (slot && raft_entries_differ(slot->variant, &slot->witness, v, w))
        log_replace(s, slot, v, w);
    else if (slot && slot_is_written_again(s, slot))
        log_cut(n, v->index);
    return pages_make(&n->log, v->index);
}

void slot_synced(struct step *s, struct raft_slot *slot)
{
    if (!slot->durable)
        slot->synced = step_witness(s, s->fact->loaded ? RAFT_HOW_LOADED : RAFT_HOW_WRITTEN, true);
    slot->durable = true;
}

void log_put(struct step *s, struct raft_variant *v, enum raft_how how, bool exact)
{
    struct raft_node *n = s->node;
    struct raft_witness w = step_witness(s, how, exact);
    struct raft_slot *slot = v ? log_slot(s, v, &w) : NULL;
    if (!slot)
        return;
    if (!slot->variant || exact)
        slot->variant = v;
    if (slot->earlier || witness_as_good(&w, &slot->witness))
        slot->witness = w;
    slot->earlier = false;
    slot->is_sampled |= s->fact->is_sampled && exact;
    if (s->fact->durable || s->fact->loaded)
        slot_synced(s, slot);
    if (v->index > n->last)
        n->last = v->index;
    if (v->replaced.process == w.process && !v->replaced_by)
        v->replaced.how = RAFT_HOW_NONE; /* it is back: a file told of a cut that a mark had told of before */
    entry_shown(s, v, &w);
    entry_link(s, slot);
    if (n->leading && n->leading == v->term && raft_witness_seen(&w))
        entry_led(s, v, v->term, exact);
    if (v->index <= n->commit && slot->committed.how == RAFT_HOW_NONE)
        log_commit_slot(s, slot, RAFT_HOW_FOLLOWED, UINT64_MAX);
}

/* The first event that shows it is told, but a state machine that applied says more than a commit index, and so does
 * a snapshot that confirms an inference. */
static bool commit_is_news(const struct raft_slot *slot, const struct raft_witness *w)
{
    if (w->how == RAFT_HOW_SNAPSHOT && raft_witness_seen(w))
        return !raft_witness_seen(&slot->committed);
    return slot->committed.how == RAFT_HOW_NONE || (w->how == RAFT_HOW_APPLIED && slot->committed.how != RAFT_HOW_APPLIED);
}

/* A former leader may have lost what it sent, but a snapshot names the term of its last entry. */
static struct raft_witness commit_witness(const struct step *s, const struct raft_slot *slot, enum raft_how how)
{
    struct raft_witness w = step_witness(s, how, slot->witness.exact);
    const bool was_only_sent = slot->witness.how == RAFT_HOW_SENT && !raft_slot_is_seen(s->node, slot);
    const bool ends_snapshot = s->fact->kind == RAFT_FACT_SNAPSHOT && s->fact->index == slot->variant->index;
    w.inferred = slot->earlier || !raft_witness_seen(&slot->witness) || (was_only_sent && !ends_snapshot);
    w.exact &= !was_only_sent || !ends_snapshot;
    return w;
}

void log_commit_slot(struct step *s, struct raft_slot *slot, enum raft_how how, uint64_t term)
{
    struct raft_variant *v = slot->variant;
    if (v->term > s->node->commit_term)
        s->node->commit_term = v->term;
    const struct raft_witness w = commit_witness(s, slot, how);
    if (!commit_is_news(slot, &w))
        return;
    if (slot->committed.how == RAFT_HOW_NONE) {
        s->model->committed++;
        const bool is_compared = v->committed.how != RAFT_HOW_NONE && v->committed.node != w.node;
        s->model->compared += is_compared;
        s->cluster->compared += is_compared;
    }
    slot->committed = w;
    if (v->committed.how == RAFT_HOW_NONE || v->committed.node == w.node || (w.exact && !v->committed.exact))
        v->committed = w;
    if (term < v->committed_term)
        v->committed_term = term < v->term ? v->term : term;
    raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_COMMITTED, .cluster = s->node->cluster,
                                                          .witness = w, .variant = v, .now = term});
}

struct trim {
    const struct raft_model *model;
    size_t cluster;
    uint64_t base;
};

static bool page_trimmed(void *context, uint64_t first, void *cells)
{
    const struct trim *t = context;
    (void)cells;
    return first + (PAGE_CELLS - 1) < t->base && !entries_kept(t->model, t->cluster, first, first + (PAGE_CELLS - 1));
}

/* Let go of the old part of a log, but for what somebody will want to see. */
static void log_trim(struct step *s)
{
    struct raft_node *n = s->node;
    uint64_t keep = n->commit < n->last ? n->commit : n->last, tail = s->model->tail;
    if (keep <= n->base || keep - n->base < 2 * tail)
        return;
    struct trim t = {s->model, n->cluster, keep - tail};
    pages_drop(&n->log, page_trimmed, &t);
    n->base = t.base;
}

/* The only voter may write an entry and the commit index that covers it together. Both count from the sync. */
static uint64_t commit_in_effect(struct step *s, uint64_t commit)
{
    struct raft_node *n = s->node;
    if (s->fact->kind != RAFT_FACT_COMMIT || !s->fact->written || s->fact->durable || !node_is_alone(n))
        return commit;

    const struct raft_slot *slot;
    while (commit > n->commit && (slot = raft_node_slot(n, commit)) != NULL && !slot->durable)
        commit--;
    return commit;
}

void log_commit(struct step *s, uint64_t commit, enum raft_how how, uint64_t term)
{
    struct raft_node *n = s->node;
    commit = commit_in_effect(s, commit);
    uint64_t from = n->commit > n->base ? n->commit : n->base;
    uint64_t until = commit < n->last ? commit : n->last;
    if (commit <= n->commit)
        return;
    n->commit = commit;
    if (until > s->cluster->committed)
        s->cluster->committed = until;
    while (from < until) {
        struct raft_slot *slot = raft_node_slot(n, ++from);
        if (slot)
            log_commit_slot(s, slot, how, term);
    }
    log_trim(s);
}

/* A node may read its log back before its snapshot. The log need not have the snapshot's last entry. */
static bool continues_snapshot(const struct step *s, uint64_t index, uint64_t term)
{
    const bool has_had_later_one = index < s->node->compacted;
    const struct raft_slot *next = s->fact->loaded || has_had_later_one ? raft_node_slot(s->node, index + 1) : NULL;
    return next && next->variant->term >= term;
}

void log_snapshot(struct step *s, uint64_t index, uint64_t term, enum raft_how how)
{
    struct raft_node *n = s->node;
    struct raft_variant *v = entry_find_term(s, index, term);
    if (v && index > n->compacted)
        n->compacted = index;
    if (!v || index <= n->snapshot)
        return;
    if (index >= n->base) {
        /* InstallSnapshot, receiver 6 and 7 (Figure 13): what follows stays only if the entry at `index` has the same
         * term. Where that is not known, what follows is not known either. */
        struct raft_slot *slot = raft_node_slot(n, index);
        if (slot && slot->variant->term != term)
            n->book.shortened = s->model->facts;
        if (slot && slot->variant->term == term)
            pages_keep(&n->log, index, n->last);
        else if (continues_snapshot(s, index, term))
            pages_keep(&n->log, index + 1, n->last);
        else
            log_restart(n, index);
        n->base = index;
        log_put(s, v, how, false);
        log_commit(s, index, how, n->term_known ? n->heard : UINT64_MAX);
        struct raft_slot *end = raft_node_slot(n, index);
        if (end)
            log_commit_slot(s, end, how, n->term_known ? n->heard : UINT64_MAX);
    }
    n->snapshot = index;
}

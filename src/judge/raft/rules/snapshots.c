/* A snapshot covers only committed entries, and replaces a log that conflicts with it (section 7): T16.
 * The rules for the entries after an installed snapshot are in rules/log.c. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "raft/rules/families.h"

/* The latest InstallSnapshot that a node received. */
struct offer {
    struct raft_witness at; /* how is RAFT_HOW_NONE: none, or it was acknowledged */
    uint64_t term;
    uint64_t index, log_term; /* of its last entry */
    uint64_t commit;          /* of the node when the snapshot arrived */
    char leader[RAFT_NODE_NAME];
};

/* The end of a node's log that conflicted with a snapshot which it was sent. The node must discard it. */
struct stale_tail {
    uint64_t first, last;       /* 0: there is none */
    struct raft_witness stored; /* shows the last entry */
    uint64_t term;              /* of that entry */
    struct offer offer;
    struct raft_witness acknowledged;
};

#define TAIL_TERMS 32

/* The entries that followed a conflicting entry at the end of a snapshot, where no message shows that it was sent. */
struct stated_tail {
    struct raft_witness at;    /* the snapshot; how is RAFT_HOW_NONE: there is no such tail */
    struct raft_witness had;   /* shows the conflicting entry */
    uint64_t index, log_term;  /* of the snapshot's last entry */
    uint64_t had_term, last;   /* of the conflicting entry; the end of the log */
    uint64_t term[TAIL_TERMS]; /* of the first entries after `index`; 0: not known */
};

struct snapshots {
    struct offer offer;
    struct stated_tail stated;
    struct stale_tail tail; /* It survives a restart. */
};

/* --- a snapshot of entries that are not committed --- */

static bool may_be_committed(struct step *s, const struct raft_slot *slot)
{
    const struct raft_node *n = s->node;
    uint64_t index = slot->variant->index;
    if (slot->variant->committed.how != RAFT_HOW_NONE || index <= n->commit || index <= n->book.may_commit)
        return true;
    if (!n->leading)
        return n->book.heard.at.how == RAFT_HOW_NONE; /* It may know of the commit from before its restart. */
    return !members_at(&n->book, n->last) || leader_committed(s, index);
}

/* The node's latest wrong commit, even one that did no harm; NULL: none. */
static const struct raft_break *wrong_commit(const struct step *s)
{
    for (size_t i = s->model->breaks; i-- > 0;) {
        const struct raft_break *b = &s->model->rule_break[i];
        if (b->spoils == RAFT_SPOILS_COMMIT && &s->model->node[b->at.node] == s->node)
            return b;
    }
    return NULL;
}

/* The snapshot alone does not show whether the node committed too much or only mislabelled the snapshot. Other signs of
 * a wrong commit decide which class is named first. */
static void check_taken(struct step *s)
{
    const struct raft_fact *f = s->fact;
    struct raft_node *n = s->node;
    const struct raft_slot *slot = raft_node_slot(n, f->index);
    if (!slot || slot->variant->term != f->term || may_be_committed(s, slot))
        return;

    const struct raft_break *earlier = wrong_commit(s);
    if (earlier && earlier->healed.how == RAFT_HOW_NONE && earlier->index >= f->index)
        return;

    enum raft_class commit_class = node_leads(n) ? RAFT_T09 : RAFT_T08;
    if (earlier && earlier->class != RAFT_T16)
        commit_class = earlier->class;
    bool was_offered_commit = n->book.unverified.at.how != RAFT_HOW_NONE && n->book.unverified.commit >= f->index;
    bool suspects_commit = was_offered_commit || (earlier && earlier->class != RAFT_T16);

    struct raft_break *b =
        break_add(s, suspects_commit ? commit_class : RAFT_T16, RAFT_SPOILS_COMMIT, f->term, f->index, "snapshot");
    if (!b)
        return;
    b->harmless = true;
    break_text(b, "uncommitted", "{} took a snapshot up to index {} of term {}, which was not committed",
               say_subject(n->name), say_index(f->index), say_term(f->term));
    break_holds(b, n, slot);
    if (suspects_commit)
        break_or(b, RAFT_T16, "the snapshot may name a later index than its state has reached");
    else
        break_or(b, commit_class, "it may have committed and applied these entries");
}

/* --- a snapshot that is acknowledged and not installed --- */

static bool acknowledges(const struct raft_message *m, const struct offer *offer)
{
    if (offer->at.how == RAFT_HOW_NONE || !m->success || m->term != offer->term)
        return false;
    return m->type == RAFT_INSTALL_SNAPSHOT_RESULT ||
           (m->type == RAFT_APPEND_ENTRIES_RESULT && m->match >= offer->index);
}

static void check_acknowledged(struct step *s, const struct offer *offer)
{
    struct raft_node *n = s->node;
    const struct raft_slot *slot = raft_node_slot(n, offer->index);
    if (!n->disk || !slot || slot->variant->term == offer->log_term)
        return;

    struct raft_break *b = break_add(s, RAFT_T16, RAFT_SPOILS_LOG, offer->term, offer->commit + 1, "ignored");
    if (!b)
        return;
    b->harmless = true;
    break_text(b, "ignored",
               "{} acknowledged a snapshot up to index {} of term {}, but kept its own entry of term {} there",
               say_subject(n->name), say_index(offer->index), say_term(offer->log_term), say_term(slot->variant->term));
    break_holds(b, n, slot);

    if (n->commit >= offer->index) {
        /* It decided before it committed its own entries, and so before it replied. */
        b->at = offer->at;
        return;
    }
    break_reason(b, &offer->at, "gets a snapshot up to index {} of term {} from {}", say_index(offer->index),
                 say_term(offer->log_term), say_node(step_peer(s, offer->leader)));
    break_or(b, RAFT_T05, "it may have installed the snapshot in memory and not written it yet");
}

/* The snapshot was written after the acknowledgement, so the node did not ignore it. */
static void installed_late(struct step *s)
{
    struct raft_break *b = break_open(s, RAFT_T16, RAFT_SPOILS_LOG, "ignored");
    if (b && b->at.process == s->fact->process)
        b->healed = step_witness(s, RAFT_HOW_WRITTEN, true);
}

/* --- conflicting entries that outlive a snapshot --- */

/* 0: not known. */
static uint64_t committed_term(struct step *s, const struct offer *offer, uint64_t index)
{
    if (index == offer->index)
        return offer->log_term;
    const struct raft_variant *v = raft_cluster_entries(s->cluster, index);
    while (v && v->committed.how == RAFT_HOW_NONE)
        v = v->next;
    return v ? v->term : 0;
}

static void tail_note(struct step *s, struct snapshots *all)
{
    struct raft_node *n = s->node;
    const struct offer *offer = &all->offer;
    const struct raft_slot *end = raft_node_slot(n, n->last);
    if (!end || offer->term < n->term)
        return;

    struct stale_tail tail = {.last = n->last, .stored = end->witness, .term = end->variant->term, .offer = *offer};
    for (uint64_t index = n->last < offer->index ? n->last : offer->index; index > n->commit; index--) {
        const struct raft_slot *slot = raft_node_slot(n, index);
        const uint64_t term = committed_term(s, offer, index);
        if (!slot || !term || slot->variant->term == term)
            break;
        tail.first = index;
    }
    if (tail.first)
        all->tail = tail;
}

/* The entries from `first` on were still in the log after the node had acknowledged the snapshot. */
static void tail_report(struct step *s, struct stale_tail *tail, uint64_t first)
{
    const struct offer *offer = &tail->offer;
    const struct said node = say_subject(s->node->name);
    char name[RAFT_NODE_NAME];
    snprintf(name, sizeof name, "tail %" PRIu64, tail->last);
    struct raft_break *b = break_add(s, RAFT_T16, RAFT_SPOILS_LOG, offer->term, first, name);
    tail->first = 0;
    if (!b)
        return;

    if (tail->last > offer->index)
        break_text(b, "kept",
                   "{} kept its log up to index {} when it installed a snapshot up to index {} of term {}, which "
                   "conflicts with that log",
                   node, say_index(tail->last), say_index(offer->index), say_term(offer->log_term));
    else
        break_text(b, "below",
                   "{} installed a snapshot up to index {}, but kept its conflicting entries from index {} to {}", node,
                   say_index(offer->index), say_index(first), say_index(tail->last));
    break_reason(b, &tail->stored, "has index {} of term {} in its log, which is never committed",
                 say_index(tail->last), say_term(tail->term));
    break_reason(b, &offer->at, "gets a snapshot up to index {} of term {} from {}", say_index(offer->index),
                 say_term(offer->log_term), say_node(step_peer(s, offer->leader)));
    b->at = tail->acknowledged;
    b->is_latent = true;
    b->last = tail->last;
}

/* The log files of a process with several nodes cannot be told apart. */
static void tail_acknowledged(struct step *s, struct stale_tail *tail, const struct raft_message *m)
{
    if (!tail->first || tail->acknowledged.how != RAFT_HOW_NONE)
        return;
    tail->acknowledged = step_witness(s, RAFT_HOW_SENT, true);

    const bool shows_file = m->type == RAFT_INSTALL_SNAPSHOT_RESULT && m->prev_index &&
                            !raft_shared_is(&s->model->shared, s->fact->process);
    if (shows_file && m->prev_index <= tail->last)
        tail_report(s, tail, m->prev_index > tail->first ? m->prev_index : tail->first);
}

/* Without its log file, the entries show only when the node leads and sends them. */
static void tail_sent(struct step *s, struct stale_tail *tail, const struct raft_message *m)
{
    const bool is_later = tail->acknowledged.how != RAFT_HOW_NONE && m->term > tail->offer.term;
    for (const struct raft_entry *e = m->entry; is_later && tail->first && e < m->entry + m->entries; e++) {
        const bool is_in_tail = e->index >= tail->first && e->index <= tail->last && e->index <= tail->offer.index;
        const uint64_t term = is_in_tail ? committed_term(s, &tail->offer, e->index) : 0;
        if (term && e->term != term && e->term <= tail->term)
            tail_report(s, tail, tail->first);
    }
}

/* Entries that the node deletes or replaces before it answers are gone. */
static void tail_changed(struct stale_tail *tail, const struct raft_fact *f)
{
    const uint64_t from = f->kind == RAFT_FACT_TRUNCATE ? f->index + 1 : f->entry.index;
    const bool is_replaced = f->kind == RAFT_FACT_TRUNCATE || (!f->loaded && f->entry.term > tail->term);
    if (is_replaced && from <= tail->last)
        tail->first = 0;
}

/* --- the same, if only marks are seen --- */

/* A wrong term at a committed index is a wrong label, which rules/log.c reports. */
static void stated_tail_note(struct step *s, struct stated_tail *tail)
{
    const struct raft_fact *f = s->fact;
    struct raft_node *n = s->node;
    const struct raft_slot *slot = raft_node_slot(n, f->index);
    const bool conflicts = slot && f->term && slot->variant->term != f->term && f->index > n->commit;
    if (!conflicts || n->last == f->index || n->book.exchanges)
        return;

    *tail = (struct stated_tail){.at = step_witness(s, RAFT_HOW_SNAPSHOT, true),
                                 .had = slot->witness,
                                 .index = f->index,
                                 .log_term = f->term,
                                 .had_term = slot->variant->term,
                                 .last = n->last};
    for (size_t i = 0; i < TAIL_TERMS; i++) {
        const struct raft_slot *next = raft_node_slot(n, f->index + 1 + i);
        tail->term[i] = next ? next->variant->term : 0;
    }
}

/* By Log Matching, no log has both the snapshot's last entry and an entry of the tail. So the node did not get the
 * entry again from a leader. */
static bool is_of_stated_tail(const struct stated_tail *tail, const struct raft_entry *e)
{
    if (tail->at.how == RAFT_HOW_NONE || !e->term || e->index <= tail->index || e->index > tail->last)
        return false;
    const uint64_t place = e->index - tail->index - 1;
    return place < TAIL_TERMS ? e->term == tail->term[place] : e->term < tail->log_term;
}

static void check_stated_tail(struct step *s, struct stated_tail *tail)
{
    const struct raft_entry *e = &s->fact->entry;
    const bool is_applied = s->fact->kind == RAFT_FACT_APPLY;
    if (s->fact->written || s->fact->loaded || s->fact->again || !is_of_stated_tail(tail, e))
        return;

    const struct raft_witness at = tail->at, shows = step_witness(s, RAFT_HOW_STATED, true);
    struct raft_break *b = break_add(s, RAFT_T16, RAFT_SPOILS_LOG, s->node->term, tail->index + 1, "");
    tail->at.how = RAFT_HOW_NONE;
    if (!b)
        return;
    break_text(b, "kept",
               "{} kept its log up to index {} when it installed a snapshot up to index {} of term {}, where it had an "
               "entry of term {}",
               say_subject(s->node->name), say_index(tail->last), say_index(tail->index), say_term(tail->log_term),
               say_term(tail->had_term));
    break_reason(b, &tail->had, "has index {} of term {} in its log", say_index(tail->index), say_term(tail->had_term));
    break_reason(b, &shows, is_applied ? "applies its old index {} of term {}" : "still has index {} of term {}",
                 say_index(e->index), say_term(e->term));
    b->at = at;
    b->harmless = !is_applied; /* The node may be about to cut its log. */
}

static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    const struct raft_message *m = f->message;
    struct snapshots *all = each_of(s, state, sizeof *all);
    struct offer *offer = &all->offer;

    if (f->kind == RAFT_FACT_RECEIVED && m->type == RAFT_INSTALL_SNAPSHOT) {
        *offer = (struct offer){.at = step_witness(s, RAFT_HOW_HEARD, true),
                                .term = m->term,
                                .index = m->prev_index,
                                .log_term = m->prev_term,
                                .commit = s->node->commit};
        memcpy(offer->leader, m->from, sizeof offer->leader);
        tail_note(s, all);
    } else if (f->kind == RAFT_FACT_SENT && acknowledges(m, offer)) {
        check_acknowledged(s, offer);
        if (!s->node->disk || s->node->snapshot >= offer->index)
            tail_acknowledged(s, &all->tail, m);
        offer->at.how = RAFT_HOW_NONE;
    } else if (f->kind == RAFT_FACT_SENT && m->type == RAFT_APPEND_ENTRIES) {
        tail_sent(s, &all->tail, m);
    } else if (f->kind == RAFT_FACT_TRUNCATE || f->kind == RAFT_FACT_APPEND) {
        tail_changed(&all->tail, f);
        if (f->kind == RAFT_FACT_APPEND)
            check_stated_tail(s, &all->stated);
    } else if (f->kind == RAFT_FACT_APPLY) {
        check_stated_tail(s, &all->stated);
    } else if (f->kind == RAFT_FACT_SNAPSHOT && !f->loaded && !f->again) {
        stated_tail_note(s, &all->stated);
        if (f->index == offer->index && f->term == offer->log_term)
            installed_late(s);
        else
            check_taken(s);
    }
}

static void restart(struct step *s, void *state)
{
    struct snapshots *all = each_of(s, state, sizeof *all);
    all->offer = (struct offer){0};
    if (all->tail.acknowledged.how == RAFT_HOW_NONE)
        all->tail.first = 0;
}

static bool is_repeated(const struct raft_model *m, const struct raft_break *tail)
{
    for (const struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        if (!b->is_latent && !b->harmless && b->class == RAFT_T16 && b->at.order == tail->at.order)
            return true;
    }
    return false;
}

/* rules/log.c reports a kept log again, at the same event, when it does harm. */
static void finish(struct raft_model *m, void *state)
{
    (void)state;
    for (struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++)
        b->harmless |= b->is_latent && b->class == RAFT_T16 && is_repeated(m, b);
}

const struct raft_rules rules_snapshots = {
    .size = sizeof(struct each),
    .each = sizeof(struct snapshots),
    .before = before,
    .restart = restart,
    .finish = finish,
};

/* A snapshot covers only committed entries, and replaces a log that conflicts with it (section 7): T16.
 * The rules for the entries after an installed snapshot are in rules/log.c. */
#include <string.h>

#include "raft/parts.h"
#include "raft/rule.h"

/* The latest InstallSnapshot that a node received. */
struct offer {
    struct raft_witness at; /* how is RAFT_HOW_NONE: none, or it was acknowledged */
    uint64_t term;
    uint64_t index, log_term; /* of its last entry */
    uint64_t commit;          /* of the node when the snapshot arrived */
    char leader[RAFT_NODE_NAME];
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
    break_reason(b, &slot->witness, "has index {} of term {} in its log", say_index(f->index), say_term(f->term));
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
    break_reason(b, &slot->witness, "has index {} of term {} in its log", say_index(offer->index),
                 say_term(slot->variant->term));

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

static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    const struct raft_message *m = f->message;
    struct offer *offer = each_of(s, state, sizeof *offer);

    if (f->kind == RAFT_FACT_RECEIVED && m->type == RAFT_INSTALL_SNAPSHOT) {
        *offer = (struct offer){.at = step_witness(s, RAFT_HOW_HEARD, true),
                                .term = m->term,
                                .index = m->prev_index,
                                .log_term = m->prev_term,
                                .commit = s->node->commit};
        memcpy(offer->leader, m->from, sizeof offer->leader);
    } else if (f->kind == RAFT_FACT_SENT && acknowledges(m, offer)) {
        check_acknowledged(s, offer);
        offer->at.how = RAFT_HOW_NONE;
    } else if (f->kind == RAFT_FACT_SNAPSHOT && !f->loaded && !f->again) {
        if (f->index == offer->index && f->term == offer->log_term)
            installed_late(s);
        else
            check_taken(s);
    }
}

const struct raft_rules rules_snapshots = {
    .name = "snapshots",
    .size = sizeof(struct each),
    .each = sizeof(struct offer),
    .forgets = true,
    .before = before,
};

/* A node has what it acknowledged, because its leader counts on that (section 5.3): T05, T10, T14, T16. These rules go
 * by what the node's store accepts and returns. rules/disk.c and rules/restart.c go by its files. */
#include <sys/param.h>

#include "raft/rules/families.h"
#include "sources/probed.h"

#define KEPT_KEY "acknowledged" /* in place of a peer */

struct acknowledgement {
    uint64_t index, term;
    struct raft_witness at;
};

struct kept {
    /* Some libraries make the answer first, and send it after the write. So only an answer that has arrived binds the
     * node after a restart. */
    struct acknowledgement made, arrived;
    uint64_t owed; /* the part of `made` that no leader has replaced since */
    struct raft_witness restart;

    uint64_t first_refused, last_refused; /* The store has not accepted these since; 0: there are none. */
    struct raft_witness refusal;
};

static bool is_acknowledgement(const struct raft_message *m)
{
    return m->type == RAFT_APPEND_ENTRIES_RESULT && m->success && m->match;
}

/* --- entries that the store refused (T05) --- */

static void refusal_note(struct step *s, struct kept *k)
{
    if (k->first_refused && k->first_refused < s->fact->index)
        return;
    k->first_refused = s->fact->index;
    k->last_refused = s->fact->entry.index;
    k->refusal = step_witness(s, RAFT_HOW_STATED, true);
}

static void refusal_shorten(struct kept *k, uint64_t stored)
{
    if (k->first_refused && stored >= k->first_refused)
        k->first_refused = stored < k->last_refused ? stored + 1 : 0;
}

static void check_refused(struct step *s, struct kept *k, const struct raft_message *m)
{
    const uint64_t index = k->first_refused;
    if (!index || m->match < index)
        return;

    struct raft_break *b = break_add(s, RAFT_T05, RAFT_SPOILS_ACK, m->term, index, KEPT_KEY);
    break_text(b, "store-refused", "{} acknowledged index {} to {}, although its store had refused index {}",
               say_subject(s->node->name), say_index(m->match), say_node(step_peer(s, m->to)), say_index(index));
    break_reason(b, &k->refusal, "fails to store index {}", say_index(index));
    k->first_refused = 0;
}

/* --- entries that are gone (T10, T14, T16) --- */

/* The break by which the node came to lack this index, or NULL. */
static struct raft_break *earlier_loss(struct step *s, uint64_t index)
{
    for (size_t i = s->model->breaks; i-- > 0;) {
        struct raft_break *b = &s->model->rule_break[i];
        const bool is_of_log = b->spoils == RAFT_SPOILS_LOG || b->spoils == RAFT_SPOILS_ACK;
        const bool is_own = &s->model->node[b->at.node] == s->node && !b->request;
        const bool covers_it = index >= b->index && index <= MAX(b->index, b->repair.lost_index);
        const bool is_undone = b->healed.how != RAFT_HOW_NONE || (b->repair.order && !b->repair.doubted);
        if (is_own && is_of_log && covers_it && !b->harmless && !is_undone)
            return b;
    }
    return NULL;
}

static struct raft_break *report_loss(struct step *s, const struct kept *k, uint64_t index)
{
    const struct raft_letter *latest = &s->node->book.trigger;
    const struct said node = say_subject(s->node->name), owed = say_index(k->made.index);
    struct raft_break *b;
    if (latest->snapshot && latest->index + 1 == index) {
        b = break_add(s, RAFT_T16, RAFT_SPOILS_LOG, latest->term, index, KEPT_KEY);
        break_text(b, "store-lost",
                   "{} dropped its log after a snapshot up to index {}, although it had acknowledged index {}", node,
                   say_index(latest->index), owed);
        break_reason(b, &latest->at, "gets a snapshot up to index {} of term {}", say_index(latest->index),
                     say_term(latest->log_term));
    } else if (k->restart.order > k->made.at.order) {
        b = break_add(s, RAFT_T14, RAFT_SPOILS_LOG, k->made.term, index, KEPT_KEY);
        break_text(b, "store-lost", "{} lacks index {} after a restart, although it had acknowledged index {}", node,
                   say_index(index), owed);
        break_reason(b, &k->restart, "is restarted");
    } else {
        b = break_add(s, RAFT_T10, RAFT_SPOILS_LOG, k->made.term, index, KEPT_KEY);
        break_text(b, "store-lost", "{} lacks index {} in its store, although it had acknowledged index {}", node,
                   say_index(index), owed);
    }
    break_reason(b, &k->made.at, "acknowledges index {} in term {}", owed, say_term(k->made.term));
    return b;
}

static void check_missing(struct step *s, const struct kept *k)
{
    const uint64_t index = s->fact->index;
    const bool is_compacted = s->fact->entry.index <= s->node->snapshot && k->restart.order < k->made.at.order;
    struct raft_break *b = earlier_loss(s, index);
    if (!b && index <= k->owed && !is_compacted)
        b = report_loss(s, k, index);
    if (b)
        b->in_hand = step_witness(s, RAFT_HOW_STATED, true);
}

/* --- the facts --- */

static void acknowledgement_sent(struct step *s, struct kept *k, const struct raft_message *m)
{
    check_refused(s, k, m);
    if (m->match <= k->owed)
        return;
    k->made = (struct acknowledgement){m->match, m->term, step_witness(s, RAFT_HOW_SENT, true)};
    k->owed = m->match;
}

static void acknowledgement_received(struct step *s, const struct each *all, const struct raft_message *m)
{
    const struct raft_node *sender = step_node(s, m->from);
    struct kept *k = sender ? each_at(all, (size_t)(sender - s->model->node)) : NULL;
    if (k && k->made.term == m->term && k->made.index == m->match)
        k->arrived = k->made;
}

/* Other rules check whether a node may delete entries. A snapshot that conflicts with the log replaces all of it. */
static void log_changed(struct step *s, struct kept *k)
{
    const struct raft_fact *f = s->fact;
    const struct raft_slot *slot = raft_node_slot(s->node, f->index);
    const bool is_loading = s->node->book.trigger.at.how == RAFT_HOW_NONE;
    const bool keeps_tail = f->kind == RAFT_FACT_SNAPSHOT && slot && slot->variant->term == f->term;
    if (!is_loading && !keeps_tail)
        k->owed = MIN(k->owed, f->index);
    if (f->kind == RAFT_FACT_SNAPSHOT)
        refusal_shorten(k, f->index);
}

static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    if (!fact_is_probed(f))
        return;

    struct kept *k = each_of(s, state, sizeof *k);
    if (f->kind == RAFT_FACT_SENT && is_acknowledgement(f->message))
        acknowledgement_sent(s, k, f->message);
    else if (f->kind == RAFT_FACT_RECEIVED && is_acknowledgement(f->message))
        acknowledgement_received(s, state, f->message);
    else if (f->kind == RAFT_FACT_APPEND && f->entry.index == k->first_refused)
        refusal_shorten(k, f->entry.index);
    else if (f->kind == RAFT_FACT_TRUNCATE || f->kind == RAFT_FACT_SNAPSHOT)
        log_changed(s, k);
    else if (f->kind == RAFT_FACT_REFUSED)
        refusal_note(s, k);
    else if (f->kind == RAFT_FACT_MISSING)
        check_missing(s, k);
}

static void restart(struct step *s, void *state)
{
    struct kept *k = each_of(s, state, sizeof *k);
    *k = (struct kept){k->arrived, k->arrived, MIN(k->owed, k->arrived.index),
                       .restart = step_witness(s, RAFT_HOW_STATED, true)};
}

const struct raft_rules rules_kept = {
    .size = sizeof(struct each),
    .each = sizeof(struct kept),
    .before = before,
    .restart = restart,
};

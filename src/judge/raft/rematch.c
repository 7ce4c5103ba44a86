/* A message and a sample have different bytes for one entry, so they are matched by index and term. Only the sample of
 * the entry's leader shows which content its messages carried. If that sample comes late, another node's wrong entry
 * may have been matched first. This file corrects the match, so that the sample is not taken for a change of the log.
 */
#include "raft/parts.h"

#include <assert.h>

bool raft_entry_awaits_sample(const struct raft_model *m, const struct raft_variant *v)
{
    if (v->led.how == RAFT_HOW_NONE || v->led_term != v->term || v->led.node >= m->nodes)
        return false;
    struct raft_node *leader = &m->node[v->led.node];
    const struct raft_slot *slot = leader->is_sampled ? raft_node_slot(leader, v->index) : NULL;
    return slot && slot->variant == v && !slot->is_sampled;
}

/* Gives `right` all that the messages have shown of `wrong`. */
static void messages_move(const struct step *s, struct raft_variant *wrong, struct raft_variant *right)
{
    const bool is_state_first = raft_variant_shows(wrong, wrong->digest, s->fact->protocol);
    right->second_digest = is_state_first ? wrong->second_digest : wrong->digest;
    right->second_protocol = is_state_first ? wrong->second_protocol : wrong->protocol;
    if (!is_state_first) {
        wrong->digest = wrong->second_digest;
        wrong->protocol = wrong->second_protocol;
        *wrong->text = '\0'; /* It may be the message's text. */
    }
    wrong->second_digest = 0;
    wrong->second_protocol = NULL;

    right->offered = wrong->offered;
    right->led = wrong->led;
    right->led_term = wrong->led_term;
    wrong->offered = false;
    wrong->led = (struct raft_witness){0};
    wrong->led_term = 0;
}

static void receiver_move(struct raft_node *n, const struct raft_variant *wrong, struct raft_variant *right)
{
    struct raft_slot *slot = raft_node_slot(n, wrong->index);
    if (slot && slot->variant == wrong && !slot->is_sampled)
        slot->variant = right;
    for (size_t p = 0; p < n->pending_count; p++) {
        for (size_t i = 0; i < n->pending[p].count; i++) {
            if (n->pending[p].entry[i] == wrong)
                n->pending[p].entry[i] = right;
        }
    }
}

/* A node that never held the entry is no witness of it. */
static void witnesses_renew(const struct step *s, struct raft_variant *v)
{
    const struct raft_slot *first = v->shown.how ? raft_node_slot(&s->model->node[v->shown.node], v->index) : NULL;
    if (first && first->variant != v)
        v->shown = (struct raft_witness){0};
    v->committed = (struct raft_witness){0};

    for (size_t i = s->cluster->first_node; i < s->cluster->end_node; i++) {
        const struct raft_slot *slot = raft_node_slot(&s->model->node[i], v->index);
        if (!slot || slot->variant != v)
            continue;
        if (!v->shown.how && slot->is_sampled)
            v->shown = slot->witness;
        if (!v->committed.how)
            v->committed = slot->committed;
    }
    if (!v->committed.how)
        v->committed_term = UINT64_MAX;
}

static bool is_mismatched(const struct step *s, const struct raft_slot *slot)
{
    const struct raft_entry *e = &s->fact->entry;
    if (!slot || slot->earlier || slot->is_sampled || slot->variant->term != e->term)
        return false;
    return !raft_variant_is(slot->variant, e, s->fact->protocol) && raft_entry_awaits_sample(s->model, slot->variant);
}

void entry_rematch(struct step *s)
{
    const struct raft_entry *e = &s->fact->entry;
    if (!s->fact->is_sampled || s->fact->kind != RAFT_FACT_APPEND)
        return;
    struct raft_slot *slot = raft_node_slot(s->node, e->index);
    struct raft_variant *right = is_mismatched(s, slot) ? entry_find(s, e->index, e) : NULL;
    if (!right)
        return;

    struct raft_variant *wrong = slot->variant;
    assert(right != wrong);
    slot->variant = right;
    if (&s->model->node[wrong->led.node] == s->node) {
        messages_move(s, wrong, right);
        for (size_t i = s->cluster->first_node; i < s->cluster->end_node; i++)
            receiver_move(&s->model->node[i], wrong, right);
    }
    if (slot->committed.how) { /* log_put commits it again, and compares it with the other nodes' entries. */
        slot->committed.how = RAFT_HOW_NONE;
        s->model->committed--;
    }
    witnesses_renew(s, wrong);
}

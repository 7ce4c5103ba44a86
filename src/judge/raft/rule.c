#include "raft/rule.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "raft/opaque.h"
#include "raft/parts.h"
#include "util/alloc.h"

/* Breaks kept in a run: beyond that it is a program that does not follow Raft at all. */
#define BREAKS_KEPT 512
#define BREAKS_ALIKE 8 /* by one node, of one class, to one peer */

const struct raft_class_row raft_classes[RAFT_CLASS_COUNT] = {
#define RULES(name)
#define CLASS(id, title, rule, reference) [RAFT_##id] = {#id, title, rule, reference},
#include "raft/rules.def"
#undef RULES
};

#define RULES(name) extern const struct raft_rules rules_##name;
#undef CLASS
#define CLASS(id, title, rule, reference)
#include "raft/rules.def"
#undef RULES

static const struct raft_rules *const families[] = {
#define RULES(name) &rules_##name,
#include "raft/rules.def"
};
#define FAMILIES (sizeof families / sizeof *families)

void rules_init(struct raft_model *m)
{
    m->rule_state = xcalloc(FAMILIES, sizeof *m->rule_state);
    for (size_t i = 0; i < FAMILIES; i++)
        m->rule_state[i] = xcalloc(1, families[i]->size);
}

bool raft_cluster_is_accused(const struct raft_model *m, size_t cluster)
{
    for (size_t i = 0; i < m->findings; i++) {
        if (m->finding[i].cluster == cluster)
            return true;
    }
    for (size_t i = 0; i < m->breaks; i++) {
        if (m->rule_break[i].cluster == cluster)
            return true;
    }
    return false;
}

void rules_before(struct step *s)
{
    if (s->model->unjudged)
        return;
    for (size_t i = 0; i < FAMILIES; i++)
        if (families[i]->before)
            families[i]->before(s, s->model->rule_state[i]);
}

void rules_after(struct step *s)
{
    if (s->model->unjudged)
        return;
    for (size_t i = 0; i < FAMILIES; i++)
        if (families[i]->after)
            families[i]->after(s, s->model->rule_state[i]);
}

void rules_unchecked(struct step *s)
{
    for (size_t i = 0; i < FAMILIES && !s->model->unjudged; i++)
        if (families[i]->unchecked)
            families[i]->unchecked(s, s->model->rule_state[i]);
}

void rules_restart(struct step *s)
{
    for (size_t i = 0; i < FAMILIES && !s->model->unjudged; i++) {
        const struct raft_rules *r = families[i];
        const bool forgets = r->forgets || (r->each && s->node->is_retired);
        void *item = forgets ? each_at(s->model->rule_state[i], (size_t)(s->node - s->model->node)) : NULL;
        if (r->restart)
            r->restart(s, s->model->rule_state[i]);
        if (item)
            memset(item, 0, r->each);
    }
}

void rules_finish(struct raft_model *m)
{
    for (size_t i = 0; i < FAMILIES && !m->unjudged; i++)
        if (families[i]->finish)
            families[i]->finish(m, m->rule_state[i]);
}

void rules_fini(struct raft_model *m)
{
    for (size_t i = 0; i < FAMILIES && m->rule_state; i++) {
        if (families[i]->fini && m->rule_state[i])
            families[i]->fini(m->rule_state[i]);
        if (families[i]->each && m->rule_state[i])
            each_fini(m->rule_state[i]);
        free(m->rule_state[i]);
    }
    free(m->rule_state);
    free(m->rule_break);
    free(m->unfounded);
}

/* --- what a family keeps --- */

void *each_at(const struct each *all, size_t node)
{
    return node < all->count ? all->item[node] : NULL;
}

void *each_of(struct step *s, struct each *all, size_t size)
{
    size_t node = (size_t)(s->node - s->model->node);
    while (all->count <= node)
        *ARRAY_ADD(all->item, all->count) = NULL;
    if (!all->item[node])
        all->item[node] = xcalloc(1, size);
    return all->item[node];
}

void each_fini(struct each *all)
{
    for (size_t i = 0; i < all->count; i++)
        free(all->item[i]);
    free(all->item);
}

/* --- breaks --- */

static bool break_is(const struct step *s, const struct raft_break *b, enum raft_class class, enum raft_spoils spoils,
                     const char *peer)
{
    return b->class == class && b->spoils == spoils && b->at.node == (uint16_t)(s->node - s->model->node) &&
           strcmp(b->peer, peer) == 0;
}

struct raft_break *break_open(struct step *s, enum raft_class class, enum raft_spoils spoils, const char *peer)
{
    for (size_t i = s->model->breaks; i-- > 0;) {
        struct raft_break *b = &s->model->rule_break[i];
        if (b->healed.how == RAFT_HOW_NONE && break_is(s, b, class, spoils, peer))
            return b;
    }
    return NULL;
}

/* A break that says the same already. Elections are told apart by their terms: a second one is not made good by the first.
 */
static struct raft_break *break_same(struct step *s, enum raft_class class, enum raft_spoils spoils, uint64_t term,
                                     const char *peer)
{
    struct raft_model *m = s->model;
    if (spoils != RAFT_SPOILS_ELECTION)
        return break_open(s, class, spoils, peer);
    for (size_t i = m->breaks; i-- > 0;) {
        if (m->rule_break[i].term == term && break_is(s, &m->rule_break[i], class, spoils, peer))
            return &m->rule_break[i];
    }
    return NULL;
}

/* Of what a node does again and again, term by term or healed each time, only the latest few are kept, and the first.
 * Those that precede the first violation stay, since one of them may be its cause. */
static void break_recycle(struct step *s, enum raft_class class, enum raft_spoils spoils, const char *peer)
{
    struct raft_model *m = s->model;
    size_t first = m->breaks, second = m->breaks, healed = m->breaks, same = 0;
    for (size_t i = m->breaks; i-- > 0;) {
        bool may_be_cause = m->findings && m->rule_break[i].at.order <= m->finding[0].order;
        if (may_be_cause || !break_is(s, &m->rule_break[i], class, spoils, peer))
            continue;
        second = first;
        first = i;
        if (m->rule_break[i].healed.how != RAFT_HOW_NONE)
            healed = i;
        same++;
    }
    if (same < BREAKS_ALIKE)
        return;
    size_t gone = healed < m->breaks ? healed : second;
    struct raft_repair *kept = &m->rule_break[first].repair; /* The first break stands for those that are dropped. */
    if (m->rule_break[gone].repair.doubted > kept->doubted)
        kept->doubted = m->rule_break[gone].repair.doubted;
    memmove(&m->rule_break[gone], &m->rule_break[gone + 1], (m->breaks - gone - 1) * sizeof *m->rule_break);
    m->breaks--;
}

void break_withdraw(struct step *s, enum raft_spoils spoils, uint64_t index)
{
    struct raft_model *m = s->model;
    size_t kept = 0;
    for (size_t i = 0; i < m->breaks; i++) {
        const struct raft_break *b = &m->rule_break[i];
        if (b->doubts && b->spoils == spoils && b->index == index && b->at.node == (uint16_t)(s->node - m->node))
            continue;
        m->rule_break[kept++] = *b;
    }
    m->breaks = kept;
}

void break_retract(struct step *s, enum raft_class class, const struct raft_witness *at)
{
    struct raft_model *m = s->model;
    size_t kept = 0;
    for (size_t i = 0; i < m->breaks; i++) {
        if (m->rule_break[i].class != class || m->rule_break[i].at.order != at->order)
            m->rule_break[kept++] = m->rule_break[i];
    }
    m->breaks = kept;
}

static uint64_t highest_term(const struct step *s, uint64_t term)
{
    const struct raft_cluster *c = s->cluster;
    if (c->terms && c->term[c->terms - 1].term > term)
        term = c->term[c->terms - 1].term;
    return s->node->heard > term ? s->node->heard : term;
}

static struct raft_break *break_room(struct step *s)
{
    struct raft_model *m = s->model;
    if (m->breaks == BREAKS_KEPT) {
        raft_model_bound(m, BREAKS_KEPT, "broken rules");
        return NULL;
    }
    ARRAY_GROW(m->rule_break, m->breaks + 1, m->breaks_capacity);
    return &m->rule_break[m->breaks++];
}

struct raft_break *break_add(struct step *s, enum raft_class class, enum raft_spoils spoils, uint64_t term, uint64_t index,
                             const char *peer)
{
    if (opaque_excuses(s->node, class, spoils, index))
        return NULL;
    struct raft_break *b = break_same(s, class, spoils, term, peer);
    if (b && !b->repair.order && (spoils != RAFT_SPOILS_COMMIT || b->index >= index)) {
        repair_begin(s, b);
        in_hand_begin(s, b);
        b->count++;
        b->horizon = highest_term(s, term);
        return NULL;
    }
    break_recycle(s, class, spoils, peer);
    b = break_room(s);
    if (!b)
        return NULL;
    *b = (struct raft_break){.class = class, .at = step_witness(s, RAFT_HOW_SENT, true), .cluster = s->node->cluster,
                             .shape = "", .spoils = spoils, .term = term, .index = index, .count = 1,
                             .horizon = highest_term(s, term), .settled = settled_has(&s->cluster->settled, index)};
    s->model->cluster[b->cluster].has_had_breaks = true;
    memcpy(b->peer, peer, strnlen(peer, sizeof b->peer - 1));
    repair_begin(s, b);
    in_hand_begin(s, b);
    return b;
}

void break_says(struct raft_break *b, const char *shape, const char *form, const struct said *said, size_t count)
{
    if (!b)
        return;
    b->shape = shape;
    b->says = (struct sentence){0};
    sentence_add(&b->says, form, said, count);
}

void break_or(struct raft_break *b, enum raft_class other, const char *why)
{
    if (!b)
        return;
    b->other = other;
    b->other_why = why;
}

void break_lower(struct step *s, enum raft_class class, enum raft_spoils spoils, uint64_t index)
{
    struct raft_model *m = s->model;
    uint16_t node = (uint16_t)(s->node - m->node);
    for (size_t i = m->breaks; i-- > 0;) {
        struct raft_break *b = &m->rule_break[i];
        if (b->at.node != node || b->class != class || b->spoils != spoils)
            continue;
        b->index = index < b->index ? index : b->index;
        return;
    }
}

void break_unsettled(struct raft_break *b, unsigned doubts, const char *form, const struct said *said, size_t count)
{
    if (!b)
        return;
    assert(raft_grade(doubts) == GRADE_POSSIBLE);
    b->doubts = doubts;
    b->settle = (struct sentence){0};
    sentence_add(&b->settle, form, said, count);
}

void break_rests_on(struct raft_break *b, const struct raft_witness *at, const char *form, const struct said *said,
                    size_t count)
{
    if (!b || at->how == RAFT_HOW_NONE || b->reasons == RAFT_REASONS)
        return;
    size_t place = b->reasons++;
    for (; place && b->reason[place - 1].at.order > at->order; place--)
        b->reason[place] = b->reason[place - 1];
    b->reason[place] = (struct raft_reason){.at = *at};
    sentence_add(&b->reason[place].says, form, said, count);
}

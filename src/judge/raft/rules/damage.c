/* What a node lost because the simulator damaged its files or cut its power is T25, and not the node's own bug (T14,
 * T15). The loss was asked for, so it is reported only if a violation follows from it. */
#include <string.h>

#include "raft/rule.h"

/* A power failure names all of its nodes. The words after the node of a damage are no nodes. */
static bool strikes(const struct raft_incident *i, const char *node)
{
    char name[FAULT_NAME];
    for (const char *words = i->peer; fault_next_name(&words, name, sizeof name);) {
        if (!strcmp(name, node) || i->fault == FAULT_DAMAGE)
            return !strcmp(name, node);
    }
    return false;
}

static const struct raft_incident *fault_before(const struct raft_model *m, const struct raft_witness *at,
                                                enum fault_kind kind)
{
    for (size_t n = m->incidents; n-- > 0;) {
        const struct raft_incident *i = &m->incident[n];
        const bool is_earlier = i->kind == RAFT_FACT_FAULT && i->at.order <= at->order;
        if (!is_earlier || !strikes(i, m->node[at->node].name))
            continue;
        if (i->fault == FAULT_RENEW) /* Earlier faults hit the files of another member. */
            return NULL;
        if (i->fault == kind)
            return i;
    }
    return NULL;
}

static void environment_blame(struct raft_break *b, const char *shape)
{
    if (b->class != RAFT_T25)
        b->shape = shape;
    b->class = RAFT_T25;
    b->harmless = true;
    b->is_latent = false;
}

/* A node that trusts a damaged list of members counts wrong majorities, and one that cannot read an entry resets its
 * log. */
static bool may_follow_from_damage(const struct raft_break *b, bool has_unread_files)
{
    if (b->class == RAFT_T11 && !strcmp(b->shape, "gap")) /* The node may accept a record that its adapter rejects. */
        return true;
    if (!has_unread_files)
        return false;

    switch (b->class) {
    case RAFT_T02:
    case RAFT_T09:
    case RAFT_T10:
    case RAFT_T19:
    case RAFT_T20: return true;
    default: return b->class == RAFT_T08 && !strcmp(b->shape, "lowered");
    }
}

/* Entries are lost only by a power failure after their append. A node may delete its state for what it lost earlier. */
static bool follows_power_failure(const struct raft_model *m, const struct raft_break *b)
{
    const struct raft_incident *i = b->class == RAFT_T14 ? fault_before(m, &b->at, FAULT_CRASH) : NULL;
    const bool has_append = !strcmp(b->shape, "stated") && b->reasons && b->reason[0].at.order < b->at.order;
    return i && (!has_append || b->reason[0].at.order < i->at.order);
}

static void finish(struct raft_model *m, void *state)
{
    (void)state;
    for (struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        const bool is_loss = b->class == RAFT_T14 || b->class == RAFT_T15 || b->class == RAFT_T25;
        /* If DRD reads the node's files, it knows what was synced and what was read back, and names that. */
        const bool has_unread_files = m->cluster[b->cluster].stated_dialect.reports_loaded_log;
        if (is_loss && fault_before(m, &b->at, FAULT_DAMAGE)) {
            environment_blame(b, "damaged");
            b->doubts = 0;
            sentence_say(&b->says, " (one of its files had been damaged)");
        } else if (may_follow_from_damage(b, has_unread_files) && fault_before(m, &b->at, FAULT_DAMAGE)) {
            break_or(b, b->class, "DRD does not know what the node made of the damaged bytes");
            environment_blame(b, "damaged");
            sentence_say(&b->says, " (one of its files had been damaged)");
        } else if (has_unread_files && follows_power_failure(m, b)) {
            environment_blame(b, "power");
            sentence_say(&b->says, " (it had a power failure)");
            break_likely(b, SIGHT_DISK, "its writes to the log were not read: it had probably not synced the entries");
        }
    }
}

const struct raft_rules rules_damage = {.finish = finish};

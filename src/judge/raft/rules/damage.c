/* What a node lost because the simulator damaged its files is T25, and not the node's own bug (T14, T15). The loss was
 * asked for, so it is reported only if a violation follows from it. */
#include <string.h>

#include "raft/parts.h"
#include "raft/rule.h"

static bool was_damaged(const struct raft_model *m, const struct raft_break *b)
{
    for (const struct raft_incident *i = m->incident; i < m->incident + m->incidents; i++) {
        const bool is_damage = i->kind == RAFT_FACT_FAULT && i->fault == FAULT_DAMAGE && i->at.order <= b->at.order;
        char name[FAULT_NAME];
        const char *words = i->peer;
        if (is_damage && fault_next_name(&words, name, sizeof name) && !strcmp(name, m->node[b->at.node].name))
            return true;
    }
    return false;
}

static void finish(struct raft_model *m, void *state)
{
    (void)state;
    for (struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        const bool is_loss = b->class == RAFT_T14 || b->class == RAFT_T15 || b->class == RAFT_T25;
        if (!is_loss || !was_damaged(m, b))
            continue;
        if (b->class != RAFT_T25)
            b->shape = "damaged";
        b->class = RAFT_T25;
        b->harmless = true;
        b->likely = false;
        sentence_say(&b->says, " (one of its files had been damaged)");
    }
}

const struct raft_rules rules_damage = {.name = "damage", .finish = finish};

#include "probe/founders.h"

#include <assert.h>

#include "probe/binding.h"
#include "probe/draft.h"
#include "probe/statements.h"
#include "util/text.h"

#define FIRST_TERM 1

static bool has_other_members(const struct life *l)
{
    return l->members && !text_is(l->members, l->id);
}

/* The only voter waits for no votes, and follows nobody. Its members say so directly, if the file has them. */
void founder_see(struct life *l, bool waits)
{
    if (l->members)
        l->has_company |= has_other_members(l) && (l->role == LEADER || !l->led);
    else
        l->has_company |= waits && l->term && !l->led;
}

void founder_vote_see(const struct action *a, const char *candidate)
{
    const struct life_span kin = kin_span(&a->nodes->kin, a->life);
    for (size_t i = kin.first; !text_is(candidate, a->life->id) && i < kin.end; i++) {
        struct life *other = a->nodes->life[i];
        other->has_supporter |= !other->is_gone && life_is_beside(a->life, other, candidate);
    }
}

/* Its answer to the new cluster is its first send. A node with a later vote or entry has had messages that are no
 * sends, as through a pipe. */
bool founder_has_left_unheard(const struct life *l)
{
    const bool has_later_entry = l->log.entries && l->log.entry[l->log.entries - 1].term > FIRST_TERM;
    return l->led == FIRST_TERM && l->role != LEADER && !l->sent_facts && l->vote_term <= FIRST_TERM &&
           !has_later_entry;
}

/* Nodes that share a process need no sends, but their samples show who took part in an election. */
bool founder_has_joined(const struct life *l, const struct probe_file *f)
{
    if (!l->led || l->role == LEADER || l->has_company || l->has_supporter)
        return false;
    if (l->members)
        return has_other_members(l);
    return l->led == FIRST_TERM && block_find(&f->node, WORD_vote);
}

void founder_forget(struct nodes *n, struct life *l)
{
    assert(l->led && l->draft);
    for (size_t i = l->born; i < n->facts; i++) {
        if (n->fact[i].life == l)
            n->fact[i].length = 0;
    }
    const struct life fresh = {.process = l->process,
                               .address = l->address,
                               .type = l->type,
                               .test = l->test,
                               .cluster = l->cluster,
                               .made = l->made,
                               .maker = l->maker,
                               .waiting = l->waiting,
                               .draft = l->draft,
                               .has_company = true};
    draft_settle(l->draft);
    l->draft->is_identified = false;
    life_fini(l);
    *l = fresh;
}

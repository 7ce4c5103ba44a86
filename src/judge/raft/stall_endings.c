#include "raft/stall_endings.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define CHANGES_KEPT 64

/* ---- how terms rise ---- */

static void rise_see(struct term_rise *rise, const struct raft_observation *seen, bool is_candidacy)
{
    const struct raft_fact *fact = seen->fact;
    const struct raft_message *m = fact->message;
    const uint64_t term = m ? m->term : fact->term;
    const bool is_loaded = fact->kind == RAFT_FACT_TERM && fact->loaded;
    if (m && raft_message_is_from_leader(m) && term >= seen->model->node[seen->node].term && term >= rise->term) {
        *rise = (struct term_rise){.node = seen->node, .followed = fact->time, .asks_pre_votes = rise->asks_pre_votes};
        return;
    }
    if (is_candidacy && m && m->pre_vote) {
        rise->asks_pre_votes = true;
        return;
    }
    if ((!is_candidacy && !is_loaded) || term <= rise->term)
        return;

    if (!rise->elections) {
        rise->first = raft_fact_at(fact);
        rise->first_term = term;
    }
    rise->elections += is_candidacy;
    rise->term = term;
}

/* The sender may have adopted the term from a candidate. If several nodes stood in that term, any of them may be the
 * origin. */
static struct term_rise origin_find(const struct stall_endings *all, const struct raft_model *model,
                                    const struct raft_message *m)
{
    struct term_rise origin = {.node = -1};
    size_t candidates = 0;
    for (const struct term_rise *rise = all->rise; rise < all->rise + all->rises; rise++) {
        if (m->term < rise->first_term || m->term > rise->term)
            continue;
        if (text_is(model->node[rise->node].id, m->from))
            return *rise;
        if (rise->elections && !candidates++)
            origin = *rise;
    }
    return candidates == 1 ? origin : (struct term_rise){.node = -1};
}

static void rise_add_members(struct term_rise *rise, const struct raft_model *model)
{
    const struct raft_members *members = rise->node >= 0 ? members_at(&model->node[rise->node].book, UINT64_MAX) : NULL;
    if (!members)
        return;
    rise->has_members = true;
    rise->members_index = members->index;
    rise->is_own_voter = members_has(members->text, model->node[rise->node].id);
}

/* ---- configurations ---- */

static void change_see(struct stall_endings *all, const struct raft_observation *seen)
{
    const struct raft_members *latest = members_at(&seen->model->node[seen->node].book, UINT64_MAX);
    if (!latest || (all->changes && latest->index <= all->change[all->changes - 1].index))
        return;
    if (all->changes == CHANGES_KEPT) {
        free(all->change[0].members);
        memmove(all->change, all->change + 1, --all->changes * sizeof *all->change);
    }
    *ARRAY_ADD(all->change, all->changes) =
        (struct stall_change){raft_fact_at(seen->fact), latest->index, xstrdup(latest->text)};
}

/* ---- endings ---- */

static struct stall_ending *ending_find(const struct stall_endings *all, int leader, uint64_t term)
{
    for (size_t i = all->endings; i-- > 0;) {
        if (all->ending[i].leader == leader && all->ending[i].term == term)
            return &all->ending[i];
    }
    return NULL;
}

static struct stall_ending *ending_make(struct stall_endings *all, const struct raft_observation *seen, uint64_t term)
{
    const uint32_t incarnation = seen->model->node[seen->node].incarnation;
    struct stall_ending *ending = ending_find(all, seen->node, term);
    if (ending && ending->incarnation == incarnation)
        return ending;

    if (all->endings == PROGRESS_REIGNS) {
        all->endings /= 2;
        memmove(all->ending, all->ending + all->endings, all->endings * sizeof *all->ending);
    }
    ending = ARRAY_ADD(all->ending, all->endings);
    *ending = (struct stall_ending){.leader = seen->node, .incarnation = incarnation, .term = term};
    return ending;
}

/* A leader may ignore a RequestVote, so a message that binds it is the better witness. */
static void deposal_see(struct stall_endings *all, const struct raft_observation *seen, uint64_t leading)
{
    const struct raft_message *m = seen->fact->message;
    struct stall_ending *ending = ending_make(all, seen, leading);
    struct stall_deposal *d = &ending->deposal;
    if (d->is_binding || ending->has_later_term)
        return;

    *d = (struct stall_deposal){.at = raft_fact_at(seen->fact),
                                .type = m->type,
                                .term = m->term,
                                .is_binding = !m->may_disregard,
                                .rise = origin_find(all, seen->model, m)};
    text_copy(m->from, d->from, sizeof d->from);
    rise_add_members(&d->rise, seen->model);
    for (const struct stall_ending *e = all->ending; e < ending; e++) {
        const bool is_own = e->leader == ending->leader && e->incarnation == ending->incarnation;
        d->is_repeat |= is_own && e->deposal.is_binding && e->deposal.term > leading;
    }
}

static void former_leader_see(struct stall_endings *all, const struct raft_observation *seen, uint64_t leading)
{
    const uint64_t term = seen->model->node[seen->node].term;
    struct stall_ending *ending = term > leading ? ending_find(all, seen->node, leading) : NULL;
    if (!ending || ending->has_later_term)
        return;
    ending->has_later_term = true;
    ending->deposal.is_adopted = ending->deposal.term == term;
}

void stall_endings_see(struct stall_endings *all, const struct raft_observation *seen, uint64_t leading,
                       bool is_candidacy)
{
    const struct raft_fact *fact = seen->fact;
    const struct raft_message *m = fact->message;
    for (int node = (int)all->rises; node <= seen->node; node++)
        *ARRAY_ADD(all->rise, all->rises) = (struct term_rise){.node = node};
    rise_see(&all->rise[seen->node], seen, is_candidacy);
    change_see(all, seen);
    if (!leading)
        return;

    if (fact->kind == RAFT_FACT_RECEIVED && m->term > leading && !m->pre_vote) {
        deposal_see(all, seen, leading);
    } else if (fact->kind == RAFT_FACT_SENT && m->type == RAFT_TIMEOUT_NOW) {
        struct stall_transfer *transfer = &ending_make(all, seen, leading)->transfer;
        *transfer = (struct stall_transfer){.at = raft_fact_at(fact)};
        text_copy(m->to, transfer->to, sizeof transfer->to);
    }
    former_leader_see(all, seen, leading);
}

void stall_endings_fini(struct stall_endings *all)
{
    for (size_t i = 0; i < all->changes; i++)
        free(all->change[i].members);
    free(all->change);
    free(all->ending);
    free(all->rise);
}

const struct stall_ending *stall_ending_of(const struct stall_endings *all, const struct progress_reign *reign)
{
    static const struct stall_ending unseen;
    const struct stall_ending *ending = ending_find(all, reign->leader, reign->term);
    const bool is_of_reign =
        ending && (ending->deposal.at.time >= reign->begin.time || ending->transfer.at.time >= reign->begin.time);
    return is_of_reign ? ending : &unseen;
}

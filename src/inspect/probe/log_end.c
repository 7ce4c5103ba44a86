/* Logs of which a probe file reads only the last entry, and snapshots of which it reads only the index. The rest comes
 * from the other nodes of the process: by Log Matching, two logs with the same entry are equal up to that entry. */
#include "probe/log_end.h"

#define JUMP_MOST (1u << 20) /* entries. A field may hold anything. */

static bool is_in_cluster(const struct life *l, const struct life *other)
{
    return other->process == l->process && lives_are_related(l, other);
}

uint64_t log_committed_term(const struct action *a, uint64_t index)
{
    const struct life_span kin = kin_span(&a->nodes->kin, a->life);
    for (size_t i = kin.end; i-- > kin.first;) {
        const struct life *other = a->nodes->life[i];
        const uint64_t term =
            other->commit >= index && is_in_cluster(a->life, other) ? sample_log_term(&other->log, index) : 0;
        if (term)
            return term;
    }
    return 0;
}

static const struct life *holder_find(const struct action *a, uint64_t index, uint64_t term)
{
    const struct life_span kin = kin_span(&a->nodes->kin, a->life);
    for (size_t i = kin.end; i-- > kin.first;) {
        const struct life *other = a->nodes->life[i];
        if (is_in_cluster(a->life, other) && sample_log_term(&other->log, index) == term)
            return other;
    }
    return NULL;
}

static void entries_copy(struct action *a, const struct life *holder, uint64_t last)
{
    uint64_t same = last;
    while (same > a->life->log.snapshot && sample_log_term(&holder->log, same) &&
           sample_log_term(&holder->log, same) != sample_log_term(&a->life->log, same))
        same--;
    for (uint64_t index = same + 1; index <= last; index++)
        action_holds(a, index, sample_log_term(&holder->log, index));
}

/* A program sets the index and the term one after the other, and a sample may come in between. So a pair that no node
 * has had counts only where it cannot be half of an update. */
static bool new_entries_report(struct action *a, uint64_t last, uint64_t term)
{
    const struct life *l = a->life;
    const bool is_created = term == l->led && last > l->log_end && last - l->log_end < JUMP_MOST;
    const bool is_loaded = !l->has_log_sample && !l->led;
    const bool is_campaigning = l->stood && l->stood == l->term && l->led != l->term;
    if (!is_created && !is_loaded && !is_campaigning)
        return false;

    for (uint64_t index = is_created ? l->log_end + 1 : last; index <= last; index++)
        action_holds(a, index, term);
    return true;
}

bool log_end_report(struct action *a, uint64_t last, uint64_t term)
{
    struct life *l = a->life;
    if (!last) { /* A node that is still loading, or that is replacing its log, looks like this too. */
        l->has_log_sample |= l->term != 0;
        return !l->log_end;
    }
    if (!term && last == l->log_end)
        return true;
    term = term ? term : log_committed_term(a, last);
    if (!term) { /* The first configuration may be of no term. */
        l->log_end = l->log.entries ? l->log_end : last;
        return !l->log.entries;
    }

    const struct life *holder = sample_log_term(&l->log, last) == term ? l : holder_find(a, last, term);
    const bool is_torn = holder && holder != l && l->led == l->term && term < l->term && l->log.entries;
    if (is_torn || (!holder && !new_entries_report(a, last, term)))
        return false;
    if (holder)
        entries_copy(a, holder, last);
    action_log_ends(a, last);
    l->log_end = last;
    return true;
}

/* Chooses the members of an entry that are its command. A member that each node fills for itself, such as a client's
 * socket, differs in nearly every entry. A bug makes only some entries differ, and must not hide the command. */
#include <stdlib.h>

#include "guess/native_survey.h"
#include "util/alloc.h"

/* All sightings of one index and term. */
struct copies {
    const struct sighting *first;
    bool has_other_node;
    bool differs[ENTRY_MEMBERS];
};

struct agreement {
    size_t same, different; /* entries */
    bool varies;            /* from entry to entry */
    bool is_unreadable;
};

static void copies_collect(const struct extent *x, const struct learning *l, struct map *out)
{
    for (size_t k = 0; k < x->sightings; k++) {
        const struct sighting *seen = &x->sighting[k];
        const struct sample *sample = seen->row->sample;
        if (!sample || (!seen->position && l->out->has_dummy))
            continue;
        const uint64_t index = (uint64_t)first_index_of(l, sample) + (uint64_t)seen->position;
        const uint64_t key = map_pair_key(map_pair_key(sample->cluster, index), (uint64_t)seen->term);
        if (!map_get(out, key))
            map_put(out, key, xmemdup(&(struct copies){.first = seen}, sizeof(struct copies)));
        struct copies *c = map_get(out, key);
        c->has_other_node |= seen->row->object != c->first->row->object;
        for (size_t i = 0; i < ENTRY_MEMBERS; i++)
            c->differs[i] |= seen->member[i] != c->first->member[i];
    }
}

/* Leaves out the entries in which the member `chosen` differs. That may be ENTRY_MEMBERS. */
static struct agreement agreement_count(const struct map *entries, size_t member, size_t chosen)
{
    struct agreement a = {0};
    uint64_t previous = 0;
    for (size_t i = 0; i < entries->capacity; i++) {
        const struct copies *c = entries->slot[i].value;
        if (!c || (chosen < ENTRY_MEMBERS && c->differs[chosen]))
            continue;
        a.same += c->has_other_node && !c->differs[member];
        a.different += c->differs[member];
        a.varies |= previous && previous != c->first->member[member];
        previous = c->first->member[member];
        a.is_unreadable |= !previous;
    }
    return a;
}

/* A number without a telling name may be a flag or a counter that differs only later in the run. */
static bool may_be_command(const struct entry_shape *entry, size_t member, struct agreement a)
{
    const struct entry_member *m = &entry->member[member];
    if (a.is_unreadable)
        return false;
    if (m->is_named || (m->is_bytes && entry->members == 1))
        return a.different <= a.same;
    return (m->is_bytes || entry->members == 1) && a.same && a.varies && !a.different;
}

static bool is_better(struct agreement a, struct agreement other)
{
    return a.varies != other.varies ? a.varies : a.different < other.different;
}

char *content_choose(const struct extent *x, const struct learning *l)
{
    const struct entry_shape *entry = x->list->leaf->entry;
    struct map entries = {0};
    struct agreement most = {0};
    size_t best = ENTRY_MEMBERS;
    copies_collect(x, l, &entries);
    for (size_t i = 0; i < entry->members; i++) {
        const struct agreement a = agreement_count(&entries, i, ENTRY_MEMBERS);
        if (may_be_command(entry, i, a) && (best == ENTRY_MEMBERS || is_better(a, most))) {
            best = i;
            most = a;
        }
    }

    /* Some kinds of command leave a member unset. So another member counts only if it always agrees with the best. */
    char *text = NULL;
    for (size_t i = 0; best < ENTRY_MEMBERS && i < entry->members; i++) {
        const struct agreement a = agreement_count(&entries, i, best);
        const bool is_telling = a.varies || entry->member[i].is_bytes || entry->member[i].has_own_name;
        const bool is_confirmed = a.same && !a.different && is_telling;
        if (i != best && !(is_confirmed && may_be_command(entry, i, a)))
            continue;
        char *longer = text ? xasprintf("join(%s, %s)", text, entry->member[i].text) : xstrdup(entry->member[i].text);
        free(text);
        text = longer;
    }
    map_free(&entries);
    return text;
}

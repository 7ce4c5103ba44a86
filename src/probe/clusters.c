/* Which lives of nodes form one cluster. They have the same group name, belong to one generation, and know each other.
 *
 * A test may make several clusters with the same ids, one after the other. A node that starts again without its state
 * begins a new generation if the other nodes do so too, or have ended. Otherwise it has lost its state. */
#include <stdlib.h>
#include <string.h>

#include "probe/nodes.h"
#include "util/alloc.h"
#include "util/text.h"

struct lives {
    struct life **life; /* in the order of births */
    size_t count;
    size_t *generation, *parent;
};

static bool is_related(const struct life *a, const struct life *b)
{
    return text_is(a->group_name, b->group_name);
}

/* The index of the previous or next life of the same node; `count` if there is none. */
static size_t other_life(const struct lives *all, size_t i, int step)
{
    for (size_t k = i + (size_t)step; k < all->count; k += (size_t)step) {
        if (is_related(all->life[k], all->life[i]) && text_is(all->life[k]->id, all->life[i]->id))
            return k;
    }
    return all->count;
}

static bool is_empty_after(const struct life *l, const struct life *previous)
{
    const uint64_t term = l->first_term - 1;
    return term == 0 || (term == 1 && previous->term > 1);
}

static bool has_ended_before(const struct life *old, const struct life *l)
{
    if (old->process == l->process)
        return old->last < l->born;
    return old->process->end && old->process->end <= l->process->start;
}

static bool begins_generation(const struct lives *all, size_t i)
{
    const struct life *l = all->life[i];
    for (size_t k = 0; k < i; k++) {
        const size_t next = is_related(all->life[k], l) ? other_life(all, k, 1) : 0;
        if (next <= i)
            continue;
        const struct life *successor = next < all->count ? all->life[next] : NULL;
        const bool is_soon =
            successor && (successor->process != l->process || !l->first_vote || successor->born < l->first_vote);
        const bool starts_empty = is_soon && is_empty_after(successor, all->life[k]);
        if (!starts_empty && (successor || !has_ended_before(all->life[k], l)))
            return false;
    }
    return true;
}

static size_t root(const struct lives *all, size_t i)
{
    while (all->parent[i] != i)
        i = all->parent[i];
    return i;
}

static bool names(const struct life *a, const struct life *b)
{
    for (size_t i = 0; i < a->peers; i++) {
        if (text_is(a->peer[i], b->id))
            return true;
    }
    return text_is(a->id, b->id);
}

static int by_birth(const void *left, const void *right)
{
    const struct life *a = *(struct life *const *)left, *b = *(struct life *const *)right;
    if (a->process->start != b->process->start)
        return a->process->start < b->process->start ? -1 : 1;
    return (a->born > b->born) - (a->born < b->born);
}

static void generations_assign(struct lives *all)
{
    for (size_t i = 0; i < all->count; i++) {
        size_t latest = 0;
        for (size_t k = 0; k < i; k++)
            latest = is_related(all->life[k], all->life[i]) ? all->generation[k] : latest;
        const size_t previous = other_life(all, i, -1);
        const bool is_again = previous < all->count && all->generation[previous] == latest;
        all->generation[i] =
            latest + (is_again && is_empty_after(all->life[i], all->life[previous]) && begins_generation(all, i));
        all->parent[i] = i;
    }
}

uint32_t clusters_assign(struct life **life, size_t count)
{
    struct lives all = {xcalloc(count + 1, sizeof *life), 0, xcalloc(count + 1, sizeof(size_t)),
                        xcalloc(count + 1, sizeof(size_t))};
    bool has_peers = false;
    for (size_t i = 0; i < count; i++) {
        if (life[i]->born || life[i]->last)
            all.life[all.count++] = life[i];
        has_peers |= life[i]->peers > 0;
    }
    qsort(all.life, all.count, sizeof *all.life, by_birth);
    generations_assign(&all);
    for (size_t i = 0; i < all.count; i++) {
        for (size_t k = 0; k < i; k++) {
            const struct life *a = all.life[k], *b = all.life[i];
            if (is_related(a, b) && all.generation[i] == all.generation[k] &&
                (!has_peers || names(a, b) || names(b, a)))
                all.parent[root(&all, i)] = root(&all, k);
        }
    }

    uint32_t groups = 0;
    for (size_t i = 0; i < all.count; i++) {
        struct life *first = all.life[root(&all, i)];
        first->group = first->group ? first->group : ++groups;
        all.life[i]->group = first->group;
    }
    free(all.life);
    free(all.generation);
    free(all.parent);
    return groups;
}

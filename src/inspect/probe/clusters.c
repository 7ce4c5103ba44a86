/* Which lives of nodes form one cluster. They have the same group name, belong to one generation, and know each other.
 *
 * A life that goes on from the store of an earlier one is in that one's generation. Apart from that, each test and
 * subtest has its own, and a subtest may use the cluster of its parent. A test may also make several clusters with the
 * same ids, one after the other. A node that starts again without its state begins a new generation if the other nodes
 * do so too, or have ended. So does a node with a new id, if all others have ended. Otherwise, or if succession.c knows
 * that it was restarted, it has lost its state. */
#include <stdlib.h>
#include <string.h>

#include "probe/nodes.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

struct lives {
    struct life **life; /* in the order of births */
    size_t count;
    size_t *generation, *parent;
    struct kin kin;
    bool has_peers; /* A node names another one. */
};

bool lives_share_test(const struct life *a, const struct life *b)
{
    if (a->test.unit && b->test.unit && a->test.unit != b->test.unit)
        return false;
    if (a->test.is_printed || b->test.is_printed)
        return true;
    if (a->process == b->process)
        return test_scopes_nest(&a->test, &b->test);
    const size_t top = strcspn(a->test.name, "/");
    return top == strcspn(b->test.name, "/") && !strncmp(a->test.name, b->test.name, top);
}

bool lives_are_related(const struct life *a, const struct life *b)
{
    return a->cluster == b->cluster && text_is(a->group_name, b->group_name) && lives_share_test(a, b);
}

bool life_is_elsewhere(const struct life *l, const struct life *earlier)
{
    const bool has_other_store = l->store && earlier->store && l->store != earlier->store;
    return !lives_are_related(l, earlier) || (has_other_store && !text_is(l->test.name, earlier->test.name));
}

const char *life_cluster_name(const struct life *l)
{
    return *l->group_name ? l->group_name : l->test.name;
}

/* The index of the next life of the same node, from `from` on; `count` if there is none. */
static size_t next_life(const struct lives *all, size_t i, size_t from)
{
    const struct life_span kin = kin_span(&all->kin, all->life[i]);
    for (size_t k = from; k < kin.end; k++) {
        if (lives_are_related(all->life[k], all->life[i]) && text_is(all->life[k]->id, all->life[i]->id))
            return k;
    }
    return all->count;
}

/* The index of the latest life with this id in a generation, before `end`; `count` if there is none. */
static size_t latest_life(const struct lives *all, size_t generation, const char *id, size_t end)
{
    for (size_t k = end; k-- > generation;) {
        if (all->generation[k] == generation && text_is(all->life[k]->id, id))
            return k;
    }
    return all->count;
}

/* A library may bootstrap a node with a configuration of term 1. */
bool life_has_started_empty(const struct life *l)
{
    const uint64_t term = l->first_term - 1;
    return !l->first_term || term <= 1 || l->has_started_bare;
}

static bool is_empty_after(const struct life *l, const struct life *previous)
{
    const uint64_t term = l->first_term - 1;
    return term == 0 || l->has_started_bare || (term == 1 && previous->term > 1);
}

bool life_has_ended_before(const struct life *old, const struct life *l)
{
    if (old->process == l->process)
        return old->last < l->born;
    return old->process->end && old->process->end <= l->process->start;
}

/* Whether `old` got its successor before the new life took part in a cluster, by a vote or as a follower of `old`.
 * Otherwise the two were replaced one after the other, as in a rolling restart. */
static bool is_replaced_with(const struct life *old, const struct life *successor, const struct life *l)
{
    if (successor->process != l->process)
        return true;
    const bool has_voted = l->first_vote && l->first_vote <= successor->born;
    const bool has_followed = l->followed && l->followed <= successor->born && old->led && old->led == l->followed_term;
    return !has_voted && !has_followed;
}

static bool begins_generation(const struct lives *all, size_t i, size_t generation)
{
    const struct life *l = all->life[i];
    for (size_t k = generation; k < i; k++) {
        const struct life *old = all->life[k];
        if (all->generation[k] != generation || text_is(old->id, l->id) || !lives_are_related(old, l) ||
            latest_life(all, generation, old->id, i) != k)
            continue;
        const size_t next = next_life(all, k, i);
        const struct life *successor = next < all->count ? all->life[next] : NULL;
        const bool has_lost_state = successor && successor->is_restarted && successor->process != old->process;
        if (successor && (has_lost_state || !is_empty_after(successor, old)))
            return false;
        const bool is_soon = successor && is_replaced_with(old, successor, l);
        if (!is_soon && !life_has_ended_before(old, l))
            return false;
    }
    return true;
}

/* A store's address may be used again, and a test may begin from a fixture. So the term must go on too. */
static bool continues_store(const struct life *l, const struct life *earlier)
{
    return l->store && l->store == earlier->store && l->process == earlier->process && text_is(l->id, earlier->id) &&
           text_is(l->group_name, earlier->group_name) && earlier->term > 1 && l->first_term == earlier->term + 1 &&
           (earlier->first_term <= earlier->term || lives_are_related(l, earlier));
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
    return NUMBER_ORDER(a->born, b->born);
}

/* A server was removed from a group of several processes, and is added again. Lives are sorted by their processes, so
 * their order does not show that the other servers went on meanwhile. A new group would count its terms from 1. */
static bool rejoins(const struct lives *all, const struct life *l, const struct life *previous)
{
    if (!previous->is_deleted || (l->term && l->term < previous->term))
        return false;
    const struct life_span kin = kin_span(&all->kin, l);
    for (size_t k = kin.first; k < kin.end; k++) {
        const struct life *other = all->life[k];
        if (other->process != l->process && !text_is(other->id, l->id) && lives_are_related(other, l))
            return true;
    }
    return false;
}

/* A node that was made together with the previous life, and has been idle so far, goes on after the restart. */
static bool has_late_peer(const struct lives *all, size_t i, const struct life *previous, size_t generation)
{
    const struct life_span kin = kin_span(&all->kin, previous);
    for (size_t k = i + 1; k < kin.end; k++) {
        const struct life *late = all->life[k];
        const bool is_as_old = late->process == previous->process && late->made <= previous->born + 1;
        const bool is_peer = is_as_old && late->made < all->life[i]->made && lives_are_related(late, previous);
        if (is_peer && latest_life(all, generation, late->id, i) == all->count)
            return true;
    }
    return false;
}

/* Nodes that show no more facts may only be idle. Those that start after them are no cluster if none of them leads. */
static bool waits_for_old_leader(const struct lives *all, size_t i)
{
    const struct life_span kin = kin_span(&all->kin, all->life[i]);
    for (size_t k = i; k < kin.end; k++) {
        const struct life *l = all->life[k];
        if (lives_are_related(l, all->life[i]) && (l->led || !l->has_leader_waiting))
            return false;
    }
    return true;
}

/* Nodes without a term or an entry have nothing to lose when life `i` is born. What they get later does not count, or
 * the nodes that replace them would be divided between two generations. */
static bool is_unused(const struct lives *all, size_t generation, size_t i)
{
    const struct life *l = all->life[i];
    for (size_t k = generation; k < i; k++) {
        const struct life *old = all->life[k];
        const bool is_used_later = old->process == l->process && old->first_use > l->born;
        if (all->generation[k] == generation && (old->term || old->has_had_entries) && !is_used_later)
            return false;
    }
    return true;
}

/* Two servers of clusters that run side by side with the same ids. If they name no peers, only their behaviour shows
 * who belongs to whom (raft/division.h). */
static bool are_twins(const struct lives *all, const struct life *l, const struct life *previous)
{
    if (all->has_peers || l->process == previous->process || life_has_ended_before(previous, l))
        return false;
    for (size_t k = 0; k < all->count; k++) {
        if (all->life[k]->process == l->process && !text_is(all->life[k]->id, l->id))
            return false;
    }
    return true;
}

/* A node in the same process may only be idle. */
static bool outlives_generation(const struct lives *all, size_t i, size_t generation)
{
    const struct life *l = all->life[i];
    for (size_t k = generation; k < i; k++) {
        const struct life *old = all->life[k];
        const bool was_gone = old->is_gone && old->stopped && old->stopped <= l->born + 1;
        const bool has_ended = life_has_ended_before(old, l) && (old->process != l->process || was_gone);
        if (all->generation[k] == generation && !has_ended)
            return false;
    }
    return true;
}

/* A new generation gets the index of its first life. */
static size_t generation_find(const struct lives *all, size_t i)
{
    const struct life *l = all->life[i];
    const bool may_continue_store = l->store && l->first_term > 2; /* in another test too */
    const size_t first = may_continue_store ? 0 : kin_span(&all->kin, l).first;
    size_t generation = i;
    for (size_t k = i; k-- > first;) {
        if (continues_store(l, all->life[k]))
            return all->generation[k];
        if (generation == i && lives_are_related(all->life[k], l))
            generation = all->generation[k];
    }
    const size_t previous = latest_life(all, generation, l->id, i);
    if (previous == all->count) {
        const bool may_be_first = life_has_started_empty(l) && outlives_generation(all, i, generation);
        return may_be_first && begins_generation(all, i, generation) ? i : generation;
    }
    if (!is_empty_after(l, all->life[previous]) || rejoins(all, l, all->life[previous]))
        return generation;
    if (l->is_restarted && l->process != all->life[previous]->process)
        return generation;
    if (life_is_elsewhere(l, all->life[previous]))
        return i;
    if (are_twins(all, l, all->life[previous]))
        return generation;
    if (is_unused(all, generation, i) || has_late_peer(all, i, all->life[previous], generation) ||
        waits_for_old_leader(all, i))
        return generation;
    return begins_generation(all, i, generation) ? i : generation;
}

static bool has_peers(struct life **life, size_t count)
{
    [[gnu::cleanup(map_fini)]] struct map ids = {};
    for (size_t i = 0; i < count; i++)
        map_put(&ids, map_text_key(life[i]->id), life[i]);
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < life[i]->peers; k++) {
            if (!text_is(life[i]->peer[k], life[i]->id) && map_get(&ids, map_text_key(life[i]->peer[k])))
                return true;
        }
    }
    return false;
}

uint32_t clusters_assign(struct life **life, size_t count)
{
    struct lives all = {xcalloc(count + 1, sizeof *life), 0, xcalloc(count + 1, sizeof(size_t)),
                        xcalloc(count + 1, sizeof(size_t)), .has_peers = has_peers(life, count)};
    for (size_t i = 0; i < count; i++) {
        if ((life[i]->born || life[i]->last) && (!life[i]->abandoned || life[i]->born + 1 < life[i]->abandoned))
            all.life[all.count++] = life[i];
    }
    qsort(all.life, all.count, sizeof *all.life, by_birth);
    for (size_t i = 0; i < all.count; i++)
        kin_add(&all.kin, all.life[i], i);
    for (size_t i = 0; i < all.count; i++) {
        all.generation[i] = generation_find(&all, i);
        all.parent[i] = i;
    }
    for (size_t i = 0; i < all.count; i++) {
        for (size_t k = all.generation[i]; k < i; k++) {
            const struct life *a = all.life[k], *b = all.life[i];
            if (all.generation[i] == all.generation[k] && (!all.has_peers || names(a, b) || names(b, a)))
                all.parent[root(&all, i)] = root(&all, k);
        }
    }

    uint32_t groups = 0;
    for (size_t i = 0; i < all.count; i++) {
        struct life *first = all.life[root(&all, i)];
        first->group = first->group ? first->group : ++groups;
        all.life[i]->group = first->group;
    }
    kin_fini(&all.kin);
    free(all.life);
    free(all.generation);
    free(all.parent);
    return groups;
}

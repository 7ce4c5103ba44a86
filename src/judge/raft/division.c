#include "raft/division.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "raft/properties.h"
#include "raft/rule.h"
#include "util/alloc.h"
#include "util/map.h"

/* A set of nodes, by the index of any of them. The counts are valid at its root. */
struct part {
    size_t parent;
    size_t members;
    struct raft_activity activity;
    bool has_rival; /* It exchanges bytes with another part, and each could be a cluster by itself. */
};

struct parts {
    struct raft_division *division;
    const struct raft_model *model;
    struct part *of;
    enum raft_unity *unity; /* by cluster */
    bool has_contacts;
};

/* The parts of one cluster of the model. A centre is a part with a leader, or with entries if no roles are known. */
struct census {
    size_t members;
    size_t active;               /* parts with a leader or entries */
    size_t centres, pairs, full; /* All centres, those with two members or more, and those that could be a cluster. */
    size_t named[2];             /* nodes of the first two centres */
    bool has_rivals;
};

enum reading { ONE_CLUSTER, SEVERAL_CLUSTERS, EITHER };

/* ---- parts ---- */

static size_t root_of(const struct parts *all, size_t node)
{
    while (all->of[node].parent != node) {
        all->of[node].parent = all->of[all->of[node].parent].parent;
        node = all->of[node].parent;
    }
    return node;
}

static void parts_join(struct parts *all, size_t node, size_t other)
{
    const size_t a = root_of(all, node), b = root_of(all, other);
    assert(all->model->node[a].cluster == all->model->node[b].cluster);
    if (a == b)
        return;
    struct part *kept = &all->of[a < b ? a : b], *joined = &all->of[a < b ? b : a];
    joined->parent = kept->parent;
    kept->members += joined->members;
    kept->activity.has_led |= joined->activity.has_led;
    kept->activity.has_entries |= joined->activity.has_entries;
    kept->has_rival |= joined->has_rival;
}

static bool is_active(const struct part *p)
{
    return p->activity.has_led || p->activity.has_entries;
}

/* Nodes that use one id at the same time are certainly of two clusters, so two nodes are enough then. */
static bool is_full(const struct parts *all, size_t root)
{
    const bool has_equal_ids = *all->model->cluster[all->model->node[root].cluster].doubt;
    return is_active(&all->of[root]) && all->of[root].members >= (has_equal_ids ? 2 : RAFT_SMALLEST_CLUSTER);
}

static struct census census_take(const struct parts *all, size_t cluster)
{
    const struct raft_cluster *c = &all->model->cluster[cluster];
    struct census found = {0};
    bool has_leaders = false;
    for (size_t i = c->first_node; i < c->end_node; i++)
        has_leaders |= all->model->node[i].cluster == cluster && all->of[i].activity.has_led;

    for (size_t i = c->first_node; i < c->end_node; i++) {
        const struct part *p = &all->of[i];
        if (all->model->node[i].cluster != cluster || p->parent != i)
            continue;
        found.members += p->members;
        found.active += is_active(p);
        if (has_leaders ? !p->activity.has_led : !p->activity.has_entries)
            continue;
        if (found.centres < 2)
            found.named[found.centres] = i;
        found.centres++;
        found.pairs += p->members >= 2;
        found.full += is_full(all, i);
        found.has_rivals |= p->has_rival;
    }
    return found;
}

/* Gives this unity to the clusters that have none yet, and whose nodes are now one part. */
static void unity_note(struct parts *all, enum raft_unity unity)
{
    for (size_t i = 0; i < all->model->clusters; i++) {
        if (all->unity[i] != UNITY_ASSUMED)
            continue;
        const struct census found = census_take(all, i);
        if (found.active == 1 && found.pairs == 1)
            all->unity[i] = unity;
    }
}

static void bonds_join(struct parts *all, const struct raft_bond *bond, size_t count, enum raft_unity kind)
{
    for (size_t i = 0; i < count; i++) {
        if (bond[i].kind == kind)
            parts_join(all, bond[i].node, bond[i].other);
    }
    unity_note(all, kind);
}

static void parts_init(struct parts *all, struct raft_division *d, const struct raft_bonds *bonds,
                       const struct raft_model *m)
{
    *all = (struct parts){d, m, .of = xcalloc(m->nodes + 1, sizeof *all->of),
                          .unity = xcalloc(m->clusters + 1, sizeof *all->unity)};
    for (size_t i = 0; i < m->nodes; i++) {
        const bool is_member = m->node[i].speaks && m->node[i].member == i;
        all->of[i] = (struct part){i, is_member, .activity = raft_bonds_activity(bonds, i)};
    }
    for (size_t i = 0; i < m->clusters; i++)
        all->unity[i] = raft_bonds_given(bonds, i);

    size_t count;
    struct raft_bond *bond = raft_bonds_list(bonds, m, &count);
    bonds_join(all, bond, count, UNITY_DECLARED);
    bonds_join(all, bond, count, UNITY_BEHAVIOUR);
    free(bond);
}

static void parts_fini(struct parts *all)
{
    free(all->of);
    free(all->unity);
}

/* ---- traffic ---- */

/* Two clusters may talk to each other, as the shards of a store do. */
static void contact_join(struct parts *all, size_t node, size_t other)
{
    const size_t a = root_of(all, node), b = root_of(all, other);
    if (a == b || all->model->node[a].cluster != all->model->node[b].cluster)
        return;
    if (is_full(all, a) && is_full(all, b))
        all->of[a].has_rival = all->of[b].has_rival = true;
    else
        parts_join(all, a, b);
}

/* Bytes do not show which of several nodes in a process has sent them. */
static void contacts_join(struct parts *all)
{
    struct raft_division *d = all->division;
    struct map nodes = {0}; /* by process: 1 + its only node */
    for (const struct raft_process *p = all->model->process; p < all->model->process + all->model->processes; p++) {
        if (p->node >= 0 && !*p->self)
            map_put(&nodes, p->number, (void *)((uintptr_t)p->node + 1));
    }
    if (d->store && nodes.count > 1) {
        d->contacts = raft_contacts_read(d->store);
        d->store = NULL;
    }

    for (size_t i = 0; i < d->contacts.count; i++) {
        const uintptr_t sender = (uintptr_t)map_get(&nodes, d->contacts.contact[i].sender);
        const uintptr_t receiver = (uintptr_t)map_get(&nodes, d->contacts.contact[i].receiver);
        if (sender && receiver)
            contact_join(all, sender - 1, receiver - 1);
    }
    map_fini(&nodes);
    unity_note(all, UNITY_MESSAGES);
    all->has_contacts = true;
}

/* ---- decisions ---- */

static bool may_be_several(const struct census *c)
{
    return c->centres >= 2 && c->members > RAFT_SMALLEST_CLUSTER;
}

static enum reading reading_of(struct parts *all, size_t cluster, struct census *c)
{
    if (all->unity[cluster] != UNITY_ASSUMED)
        return ONE_CLUSTER;
    *c = census_take(all, cluster);
    if (may_be_several(c) && !all->has_contacts) {
        contacts_join(all);
        *c = census_take(all, cluster);
    }

    if (!may_be_several(c))
        return ONE_CLUSTER;
    if (c->full >= 2 && !c->has_rivals)
        return SEVERAL_CLUSTERS;
    const bool has_room = c->full || c->pairs >= 2 || c->members / 2 >= RAFT_SMALLEST_CLUSTER;
    return has_room ? EITHER : ONE_CLUSTER;
}

/* Only the five properties of the paper count, because a reading without the rules must find the same layout. */
static bool has_violation(const struct raft_model *m, size_t cluster)
{
    for (size_t i = 0; i < m->findings; i++) {
        if (m->finding[i].cluster == cluster && m->finding[i].property <= RAFT_LEADER_APPEND_ONLY)
            return true;
    }
    return false;
}

static void cluster_place(struct parts *all, size_t cluster, bool is_trial, struct raft_groups *groups)
{
    struct raft_division *d = all->division;
    const struct raft_model *m = all->model;
    uint32_t *number = xcalloc(m->nodes, sizeof *number); /* by root */
    for (const struct raft_process *p = m->process; p < m->process + m->processes; p++) {
        if (p->node < 0 || m->node[p->node].cluster != cluster)
            continue;
        const size_t root = root_of(all, (size_t)p->node);
        if (!number[root]) {
            *ARRAY_ADD(d->trial, d->parts) = is_trial ? cluster + 1 : 0;
            number[root] = (uint32_t)d->parts;
        }
        struct raft_placement *placed = ARRAY_ADD(groups->placement, groups->placements);
        *placed = (struct raft_placement){p->number, p->named_group, .part = number[root]};
        memcpy(placed->self, p->self, sizeof placed->self);
    }
    free(number);
}

bool raft_division_place(struct raft_division *d, const struct raft_bonds *bonds, const struct raft_model *m,
                         struct raft_groups *groups)
{
    struct parts all;
    struct census census;
    assert(!groups->placements && !d->parts);
    parts_init(&all, d, bonds, m);
    for (size_t i = 0; i < m->clusters; i++) {
        const enum reading reading = reading_of(&all, i, &census);
        if (reading == SEVERAL_CLUSTERS || (reading == EITHER && has_violation(m, i)))
            cluster_place(&all, i, reading == EITHER, groups);
    }
    parts_fini(&all);
    return groups->placements != 0;
}

static bool trial_has_violation(const struct raft_division *d, const struct raft_model *m, size_t trial)
{
    for (size_t i = 0; i < m->clusters; i++) {
        const uint32_t part = m->cluster[i].part;
        if (part && d->trial[part - 1] == trial && has_violation(m, i))
            return true;
    }
    return false;
}

bool raft_division_review(const struct raft_division *d, const struct raft_model *m, struct raft_groups *groups)
{
    const size_t before = groups->placements;
    groups->placements = 0;
    for (size_t i = 0; i < before; i++) {
        const size_t trial = d->trial[groups->placement[i].part - 1];
        if (!trial || trial_has_violation(d, m, trial))
            groups->placement[groups->placements++] = groups->placement[i];
    }
    return groups->placements != before;
}

/* A single node may be missing from one of the other parts, and its log was then compared with none. */
static void part_doubt(const struct parts *all, struct raft_model *m, size_t cluster)
{
    struct raft_cluster *c = &m->cluster[cluster];
    const struct census found = census_take(all, cluster);
    if (found.members == 1 && found.active && !has_violation(m, cluster))
        snprintf(c->doubt, sizeof c->doubt, "no vote or entry links %s with another node", m->node[c->first_node].name);
}

void raft_unity_set(struct raft_division *d, const struct raft_bonds *bonds, struct raft_model *m)
{
    struct parts all;
    struct census census;
    parts_init(&all, d, bonds, m);
    if (m->groups.placements) /* Traffic may be all that has joined a part. */
        contacts_join(&all);
    for (size_t i = 0; i < m->clusters; i++) {
        struct raft_cluster *c = &m->cluster[i];
        if (c->part)
            part_doubt(&all, m, i);
        else if (reading_of(&all, i, &census) == EITHER && !*c->doubt && raft_cluster_is_accused(m, i))
            snprintf(c->doubt, sizeof c->doubt, "no vote or entry links %s with %s", m->node[census.named[0]].name,
                     m->node[census.named[1]].name);
    }
    for (size_t i = 0; i < m->clusters; i++)
        m->cluster[i].basis.unity = all.unity[i];
    parts_fini(&all);
}

void raft_division_fini(struct raft_division *d)
{
    free(d->contacts.contact);
    free(d->trial);
    *d = (struct raft_division){0};
}

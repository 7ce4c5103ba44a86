/* Decides which replicas have the same log. A test program may hold many clusters with the same ids, so the evidence is
 * the entries themselves: replicas that applied the same entries, and no different ones, are one cluster. */
#include <stdlib.h>
#include <string.h>

#include "states/check.h"
#include "util/alloc.h"
#include "util/search.h"

#define STAMP_TOLERANCE 1000 /* ns: a log store may round the time of an entry */

struct log_overlap {
    bool is_shared;
    uint64_t conflict; /* the first index with different entries; UINT64_MAX: none */
};

static bool entries_equal(const struct applied_entry *a, const struct applied_entry *b)
{
    const uint64_t distance = number_distance(a->appended, b->appended);
    return a->digest == b->digest && (!a->appended || !b->appended || distance < STAMP_TOLERANCE);
}

static struct log_overlap logs_compare(const struct replica *a, const struct replica *b)
{
    struct log_overlap overlap = {false, UINT64_MAX};
    for (size_t i = 0, k = 0; i < a->entries && k < b->entries;) {
        const struct applied_entry *x = &a->entry[i];
        const struct applied_entry *y = &b->entry[k];
        if (x->index == y->index && !entries_equal(x, y))
            return (struct log_overlap){overlap.is_shared, x->index};
        overlap.is_shared |= x->index == y->index && x->digest;
        i += x->index <= y->index;
        k += y->index <= x->index;
    }
    return overlap;
}

static bool are_alike(const struct replica *a, const struct replica *b)
{
    return a->driver == b->driver && !strcmp(a->type, b->type) && !strcmp(a->group, b->group);
}

static bool is_same_node(const struct replica *a, const struct replica *b)
{
    if (*a->id || *b->id)
        return !strcmp(a->id, b->id);
    return a->process != b->process && !strcmp(a->process->node, b->process->node);
}

/* A replica that stopped early fits the logs of several clusters, and must not join them. */
static void clusters_merge(struct check *c, size_t from, size_t to)
{
    for (size_t i = 0; i < c->replicas; i++) {
        for (size_t k = 0; c->replica[i]->cluster == from && k < c->replicas; k++) {
            if (c->replica[k]->cluster == to && logs_compare(c->replica[i], c->replica[k]).conflict != UINT64_MAX)
                return;
        }
    }
    for (size_t i = 0; i < c->replicas; i++)
        c->replica[i]->cluster = c->replica[i]->cluster == from ? to : c->replica[i]->cluster;
}

static bool has_commands(const struct replica *r)
{
    for (size_t i = 0; i < r->entries; i++) {
        if (r->entry[i].digest)
            return true;
    }
    return false;
}

/* A replica that only restored a snapshot belongs to its node's cluster, or else to the run's, if there is only one. */
static void newcomer_place(struct check *c, struct replica *r)
{
    for (int by_node = 1; by_node >= 0; by_node--) {
        size_t cluster = SIZE_MAX;
        for (size_t i = 0; i < c->replicas; i++) {
            const struct replica *other = c->replica[i];
            if (!has_commands(other) || !are_alike(r, other) || (by_node && !is_same_node(r, other)))
                continue;
            if (cluster != SIZE_MAX && cluster != other->cluster)
                return;
            cluster = other->cluster;
        }
        if (cluster != SIZE_MAX) {
            r->cluster = cluster;
            return;
        }
    }
}

static void clusters_find(struct check *c)
{
    for (size_t i = 0; i < c->replicas; i++)
        c->replica[i]->cluster = i;
    for (size_t i = 0; i < c->replicas; i++) {
        for (size_t k = 0; k < i; k++) {
            const struct replica *a = c->replica[i];
            const struct replica *b = c->replica[k];
            if (a->cluster != b->cluster && are_alike(a, b) && logs_compare(a, b).is_shared)
                clusters_merge(c, a->cluster, b->cluster);
        }
    }
    for (size_t i = 0; i < c->replicas; i++) {
        struct replica *r = c->replica[i];
        if (!has_commands(r))
            newcomer_place(c, r);
        for (size_t k = 0; k < i; k++) {
            const struct replica *old = c->replica[k];
            const uint64_t last = old->moments ? old->moment[old->moments - 1].index : 0;
            if (old->cluster == r->cluster && is_same_node(r, old) && last > r->resumes_at)
                r->resumes_at = last;
        }
    }
}

/* A snapshot may end with entries that the state machine never sees. Its state is then that of an earlier index, if
 * some replica went from there straight past it. No replica does that across the index of Raft.Restore. */
static uint64_t index_settle(const struct check *c, size_t cluster, uint64_t index)
{
    uint64_t settled = index;
    for (size_t i = 0; i < c->replicas; i++) {
        const struct replica *r = c->replica[i];
        for (size_t k = 0; r->cluster == cluster && k < r->moments && r->moment[k].index <= index; k++) {
            const struct moment *m = &r->moment[k];
            if (m->origin == STATES_APPLIED && m->index == index)
                return index;
            if (k + 1 < r->moments && m[1].origin == STATES_APPLIED && m[1].first > index && m->index < settled)
                settled = m->index;
        }
    }
    return settled;
}

struct arrival {
    size_t cluster;
    uint64_t index;
    enum states_origin origin;
    const char *name;
    size_t replica, moment;
};

static int by_meeting(const void *left, const void *right)
{
    const struct arrival *a = left;
    const struct arrival *b = right;
    const uint64_t keys[2][5] = {{a->cluster, a->index, a->origin, a->replica, a->moment},
                                 {b->cluster, b->index, b->origin, b->replica, b->moment}};
    const int by_name_after = 3;
    for (int i = 0; i < 5; i++) {
        if (i == by_name_after && strcmp(a->name, b->name) != 0)
            return strverscmp(a->name, b->name);
        if (keys[0][i] != keys[1][i])
            return keys[0][i] < keys[1][i] ? -1 : 1;
    }
    return 0;
}

void meetings_find(struct check *c)
{
    struct arrival *arrival = NULL;
    size_t arrivals = 0;
    clusters_find(c);
    for (size_t i = 0; i < c->replicas; i++) {
        const struct replica *r = c->replica[i];
        bool may_be_ahead = r->has_own_storage;
        for (size_t k = 0; k < r->moments; k++) {
            const struct moment *m = &r->moment[k];
            const uint64_t index = m->origin == STATES_APPLIED ? m->index : index_settle(c, r->cluster, m->index);
            may_be_ahead &= m->origin != STATES_RESTORED;
            if (!may_be_ahead || m->index >= r->resumes_at)
                *ARRAY_ADD(arrival, arrivals) = (struct arrival){r->cluster, index, m->origin, r->name, i, k};
        }
    }
    if (arrivals)
        qsort(arrival, arrivals, sizeof *arrival, by_meeting);

    for (size_t first = 0, end = 0; first < arrivals; first = end) {
        while (end < arrivals && arrival[end].cluster == arrival[first].cluster &&
               arrival[end].index == arrival[first].index)
            end++;
        if (end - first < 2)
            continue;
        struct meeting *m = ARRAY_ADD(c->meeting, c->meetings);
        *m = (struct meeting){arrival[first].cluster, arrival[first].index, .attendees = end - first};
        m->attendee = arena_allocate(&c->arena, m->attendees * sizeof *m->attendee);
        for (size_t i = first; i < end; i++)
            m->attendee[i - first] = (struct attendee){c->replica[arrival[i].replica], arrival[i].moment};
    }
    free(arrival);
}

#include "raft/lives.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

/* A process without a name that is one node. */
struct server {
    const struct raft_process *process;
    const struct raft_speaker *speaker;
    const char *id;
    size_t cluster; /* in the first model, until files join two clusters */
    bool has_peer;
    bool is_continued;
};

struct servers {
    const struct raft_model *model;
    struct server *item; /* by process number */
    size_t count;
};

static int by_process(const void *a, const void *b)
{
    const uint32_t x = ((const struct server *)a)->process->number;
    const uint32_t y = ((const struct server *)b)->process->number;
    return NUMBER_ORDER(x, y);
}

static struct server *server_find(const struct servers *all, uint32_t process)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->item[i].process->number == process)
            return &all->item[i];
    }
    return NULL;
}

/* A process in several Raft groups is known by its first node. Probed processes have no speaker: see identity.c. */
static struct servers servers_list(const struct raft_groups *g, const struct raft_model *m)
{
    [[gnu::cleanup(map_fini)]] struct map seen = {};
    struct servers all = {.model = m};
    for (const struct raft_process *p = m->process; p < m->process + m->processes; p++) {
        const struct raft_node *n = p->node < 0 ? NULL : &m->node[p->node];
        const bool is_server = n && n->speaks && *n->id;
        const bool is_unnamed = !*p->self && strchr(p->name, '#');
        if (!is_server || !is_unnamed || map_get(&seen, p->number))
            continue;
        map_put(&seen, p->number, &all);

        struct server s = {p, .id = n->id, .cluster = n->cluster};
        for (size_t i = 0; i < g->speakers; i++) {
            if (g->speaker[i].process != p->number || g->speaker[i].is_shared)
                continue;
            s.speaker = &g->speaker[i];
            s.has_peer |= s.speaker->has_peer;
        }
        if (s.speaker)
            *ARRAY_ADD(all.item, all.count) = s;
    }
    if (all.count)
        qsort(all.item, all.count, sizeof *all.item, by_process);
    return all;
}

static bool may_restart_as(const struct server *earlier, const struct server *later)
{
    const bool has_ended = earlier->speaker->end <= later->speaker->start;
    return has_ended && text_is(earlier->id, later->id) && !raft_cluster_ids_differ(earlier->speaker, later->speaker);
}

/* Messages tell apart two clusters that run at the same time with the same ids. */
static bool share_cluster(const struct server *a, const struct server *b)
{
    const bool are_apart = a->has_peer && b->has_peer && a->speaker->group != b->speaker->group;
    return a->cluster == b->cluster && !are_apart;
}

/* A daemon forks once or twice, and its first process exits. */
static bool detaches_as(const struct raft_model *m, const struct server *parent, const struct server *child)
{
    if (!text_is(parent->id, child->id) || parent->speaker->end >= child->speaker->end)
        return false;

    uint32_t ancestor = child->process->forked_from;
    for (size_t i = m->processes; ancestor > parent->process->number && i-- > 0;) {
        if (m->process[i].number == ancestor)
            ancestor = m->process[i].forked_from;
    }
    return ancestor == parent->process->number;
}

bool raft_lives_need_files(const struct raft_groups *groups, const struct raft_model *first)
{
    struct servers all = servers_list(groups, first);
    bool is_needed = false;
    for (size_t later = 0; later < all.count && !is_needed; later++) {
        for (const struct server *s = all.item; s < &all.item[later]; s++)
            is_needed |= may_restart_as(s, &all.item[later]) && !share_cluster(s, &all.item[later]);
    }
    free(all.item);
    return is_needed;
}

static void clusters_join(struct servers *all, struct raft_groups *g, const struct server *a, const struct server *b)
{
    const size_t replaced = b->cluster;
    for (size_t i = 0; i < all->count; i++) {
        if (all->item[i].cluster == replaced)
            all->item[i].cluster = a->cluster;
    }
    raft_groups_join(g, a->process->number, b->process->number);
}

static void predecessor_find(struct servers *all, struct raft_groups *g, size_t index)
{
    const struct server *s = &all->item[index];
    for (size_t i = index; i-- > 0;) {
        struct server *earlier = &all->item[i];
        if (earlier->is_continued)
            continue;
        const bool detaches = detaches_as(all->model, earlier, s);
        if (!detaches && !(may_restart_as(earlier, s) && share_cluster(earlier, s)))
            continue;

        assert(earlier->process->number < s->process->number); /* so a chain of lives ends */
        earlier->is_continued = true;
        *ARRAY_ADD(g->life, g->lives) = (struct raft_life){s->process->number, earlier->process->number, !detaches};
        clusters_join(all, g, earlier, s);
        return;
    }
}

void raft_lives_find(struct raft_groups *groups, const struct raft_model *first, const struct storage_links *links)
{
    struct servers all = servers_list(groups, first);
    for (size_t i = 0; i < links->count; i++) {
        const struct server *writer = server_find(&all, links->link[i].writer);
        const struct server *reader = server_find(&all, links->link[i].reader);
        if (writer && reader && may_restart_as(writer, reader))
            clusters_join(&all, groups, writer, reader);
    }
    for (size_t i = 0; i < all.count; i++)
        predecessor_find(&all, groups, i);
    free(all.item);
}

/* A worker may also outlive its server, but only for a small part of its life. */
bool raft_life_detaches(const struct store_process *parent, const struct store_process *child)
{
    const bool is_fork = child->forked && child->parent == parent->number;
    const bool lives_on = !child->end || child->start / 2 + child->end / 2 > parent->end;
    return is_fork && parent->status == 0 && lives_on;
}

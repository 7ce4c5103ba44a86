/* The lanes of a scene: the nodes of one cluster, and the servers in which DRD reads no Raft. */
#include <stdlib.h>
#include <string.h>

#include "describe/beside.h"
#include "page/scene.h"
#include "stall/stall.h"
#include "util/alloc.h"
#include "util/text.h"

const struct raft_finding *scene_finding(const struct scene *s)
{
    const struct verdict *v = s->verdict;
    if (pins_violation(v))
        return pins_violation(v)->finding;
    const bool is_elsewhere =
        v->finding && v->failed_cluster && v->failed_cluster != &v->model->cluster[v->finding->cluster];
    return is_elsewhere ? NULL : v->finding;
}

/* The cluster in which something went wrong. Raft groups share their processes, so only one of them is ever drawn:
 * without a failure, the group that committed most. SIZE_MAX: all clusters are drawn. */
static size_t cluster_choose(const struct scene *s)
{
    const struct verdict *v = s->verdict;
    const struct raft_model *m = v->model;
    const struct stall *stall = stalls_failure(v->stalls);
    if (scene_finding(s))
        return scene_finding(s)->cluster;
    if (stall)
        return stall->period.cluster;
    if (verdict_is_about_rule(v))
        return v->cause.rule_break->cluster;
    if (v->failed_cluster)
        return (size_t)(v->failed_cluster - m->cluster);

    size_t busiest = SIZE_MAX;
    for (size_t i = 0; i < m->clusters; i++) {
        const bool is_busier = busiest == SIZE_MAX || m->cluster[i].committed > m->cluster[busiest].committed;
        if (m->cluster[i].named_group && is_busier)
            busiest = i;
    }
    const bool has_stall = v->stalls && v->stalls->count;
    return busiest != SIZE_MAX && has_stall ? v->stalls->item[0].period.cluster : busiest;
}

static void nodes_add(struct scene *s)
{
    const struct raft_model *m = s->verdict->model;
    const size_t cluster = cluster_choose(s);
    for (int i = 0; i < (int)m->nodes; i++) {
        const struct store_process *p = run_view_process(s->run, m->node[i].process);
        const bool is_wanted = cluster == SIZE_MAX || m->node[i].cluster == cluster;
        if (!verdict_member(s->verdict, (size_t)i))
            continue;
        if (is_wanted && s->lanes < SCENE_LANES)
            s->lane[s->lanes++] = (struct scene_lane){step_node_name(&s->names, i), p ? p->node : "", .node = i};
        else
            s->nodes_left_out++;
    }
}

static bool is_member(const struct scene *s, uint32_t process)
{
    const struct raft_model *m = s->verdict->model;
    for (size_t i = 0; i < m->processes; i++) {
        const struct raft_process *p = &m->process[i];
        if (p->number == process && p->node >= 0 && verdict_member(s->verdict, (size_t)p->node))
            return true;
    }
    return false;
}

static uint32_t lanes_hosted(const struct scene *s, const char *host)
{
    uint32_t lanes = 0;
    for (size_t i = 0; i < s->lanes; i++)
        lanes |= (uint32_t)text_is(s->lane[i].host, host) << i;
    return lanes;
}

static void servers_add(struct scene *s, const struct incidents *all)
{
    for (size_t i = 0; all && i < all->count && s->lanes < SCENE_LANES; i++) {
        const struct store_process *p = all->item[i].process;
        const bool is_server = all->item[i].kind == INCIDENT_START || all->item[i].kind == INCIDENT_LISTEN;
        if (is_server && !lanes_hosted(s, p->node) && !is_member(s, p->number))
            s->lane[s->lanes++] = (struct scene_lane){p->node, p->node, .node = -1};
    }
}

static int by_name(const void *one, const void *other)
{
    const struct scene_lane *a = one;
    const struct scene_lane *b = other;
    return strverscmp(a->name, b->name) ?: a->node - b->node;
}

void scene_lanes_init(struct scene *s)
{
    const struct raft_model *m = s->verdict->model;
    nodes_add(s);
    servers_add(s, s->incidents);
    qsort(s->lane, s->lanes, sizeof *s->lane, by_name);

    s->lanes_of = xcalloc(s->run->count + 1, sizeof *s->lanes_of);
    for (size_t i = 0; i < s->run->count; i++)
        s->lanes_of[i] = lanes_hosted(s, s->run->process[i].node);
    /* The incarnations of an unnamed server have different names. */
    for (size_t i = 0; i < m->processes; i++) {
        const struct store_process *p = run_view_process(s->run, m->process[i].number);
        const int lane = scene_node_lane(s, m->process[i].node);
        if (p && lane != SCENE_TEST)
            s->lanes_of[p - s->run->process] |= 1U << lane;
    }
}

bool scene_has_raft(const struct scene *s)
{
    for (size_t i = 0; i < s->lanes; i++) {
        if (s->lane[i].node >= 0)
            return true;
    }
    return false;
}

int scene_node_lane(const struct scene *s, int node)
{
    for (size_t i = 0; node >= 0 && i < s->lanes; i++) {
        if (s->lane[i].node == node)
            return (int)i;
    }
    return SCENE_TEST;
}

uint32_t scene_process_lanes(const struct scene *s, uint32_t process)
{
    const struct store_process *p = run_view_process(s->run, process);
    return p ? s->lanes_of[p - s->run->process] : 0;
}

int scene_process_lane(const struct scene *s, uint32_t process)
{
    const uint32_t lanes = scene_process_lanes(s, process);
    return __builtin_popcount(lanes) == 1 ? __builtin_ctz(lanes) : SCENE_TEST;
}

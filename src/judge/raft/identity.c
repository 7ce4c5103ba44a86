#include "raft/identity.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "sources/probed.h"
#include "sources/source_join.h"
#include "util/map_index.h"
#include "util/text.h"

#define ANY_GROUP UINT64_MAX

/* ---- the node of a fact ---- */

void range_include(size_t *first, size_t *end, size_t index)
{
    *first = *end ? MIN(*first, index) : index;
    *end = MAX(*end, index + 1);
}

bool fact_is_incident(const struct raft_fact *fact)
{
    return fact->kind == RAFT_FACT_START || fact->kind == RAFT_FACT_STOP || fact->kind == RAFT_FACT_FAULT ||
           fact->kind == RAFT_FACT_WRITE_FAILED;
}

/* Facts that need no node in a shared process. Files and replies to clients could belong to any of its nodes, and
 * TimeoutNow shows none of its sender's state. */
static bool says_little(const struct raft_fact *fact)
{
    enum raft_type type = fact->message ? fact->message->type : RAFT_NONE;
    bool is_database = fact->kind == RAFT_FACT_APPLY && !fact->entry.term && strcmp(fact->protocol, "mark") != 0;
    return raft_fact_is_of_file(fact) || is_database || type == RAFT_OTHER || type == RAFT_CLIENT_REQUEST ||
           type == RAFT_CLIENT_RESULT || (fact->kind == RAFT_FACT_SENT && type == RAFT_TIMEOUT_NOW);
}

static uint64_t process_key(uint32_t number, uint32_t named_group, const char *self)
{
    if (!named_group && !*self)
        return number;
    return map_pair_key((uint64_t)named_group << 32 | number, map_text_key(self));
}

struct raft_process *raft_process_find(const struct raft_model *m, uint32_t number, uint32_t named_group,
                                       const char *self)
{
    const size_t i = map_get_index(&m->process_index, process_key(number, named_group, self));
    return i == MAP_NO_INDEX ? NULL : &m->process[i];
}

struct raft_process *raft_process_add(struct raft_model *m, struct raft_process process)
{
    struct raft_process *p = model_element_add(m, (void **)&m->process, &m->processes, sizeof *p);
    if (!p)
        return NULL;
    *p = process;
    map_put_index(&m->process_index, process_key(p->number, p->named_group, p->self), m->processes - 1);
    return p;
}

static struct raft_process *member_find(const struct raft_model *m, const struct raft_fact *fact)
{
    const char *self = raft_shared_is(&m->shared, fact->process) ? fact->self : "";
    return raft_process_find(m, fact->process, fact->group, self);
}

/* One of the nodes in a process, or its part in one Raft group, as if it were a process of its own. NULL: the fact does
 * not say which node it is. */
static struct raft_process *member_of(struct raft_model *m, const struct raft_process *whole,
                                      const struct raft_fact *fact)
{
    const bool is_shared = raft_shared_is(&m->shared, fact->process);
    /* Marks and messages name the nodes differently, but digests of states can be compared among themselves. */
    const bool is_digest = fact->kind == RAFT_FACT_APPLY && fact->entry.digest && !strcmp(fact->protocol, "mark");
    const bool stands_alone = is_digest || fact_is_probed(fact);
    if (is_shared && (!*fact->self || (!stands_alone && raft_shared_mixed(&m->shared, fact->process)))) {
        m->shared.nobodys += !says_little(fact);
        m->shared.nobodys_process = fact->process;
        return NULL;
    }
    struct raft_process *p = member_find(m, fact);
    if (p)
        return p;

    struct raft_process own = *whole;
    own.node = -1;
    own.named_group = fact->group;
    if (is_shared) {
        memcpy(own.self, fact->self, sizeof own.self);
        snprintf(own.name, sizeof own.name, "%.30s/%.30s", whole->name, fact->self);
    }
    return raft_process_add(m, own);
}

int raft_model_node(const struct raft_model *m, const struct raft_fact *fact)
{
    const struct raft_process *p = member_find(m, fact);
    return p ? p->node : -1;
}

/* Whether all nodes of a cluster had ended when the process began: then a node with a new name belongs to another one,
 * as in a script that tests one cluster after the other. */
static bool cluster_ended(struct raft_model *m, size_t cluster, const struct raft_process *p)
{
    for (size_t i = m->cluster[cluster].first_process; i < m->cluster[cluster].end_process; i++) {
        const struct raft_process *other = &m->process[i];
        if (other->node < 0 || m->node[other->node].cluster != cluster)
            continue;
        if (!other->end || other->end > p->start || other->number == p->forked_from) /* Its stamps may lag. */
            return false;
    }
    return true;
}

/* The protocol that a fact is of; NULL: it may be any. */
static const char *protocol_of(const struct raft_fact *fact)
{
    bool is_any = !fact->protocol || (source_of(fact) != SOURCE_WIRE && !fact_is_probed(fact));
    return is_any ? NULL : fact->protocol;
}

/* A cluster that was divided from another is known by its part alone. */
static uint64_t cluster_key(uint32_t part, uint32_t group, uint32_t named_group)
{
    return part ?: map_pair_key(group, named_group);
}

/* The cluster that a new node belongs to: one that lives, and speaks its protocol. The count of clusters: none does. */
static size_t cluster_find(struct raft_model *m, const struct raft_process *p, const char *protocol, uint32_t group,
                           uint32_t part)
{
    const size_t latest = map_get_index(&m->cluster_index, cluster_key(part, group, p->named_group));
    if (latest == MAP_NO_INDEX)
        return m->clusters;
    if (part)
        return latest;
    for (size_t i = latest + 1; i-- > 0;) {
        if (m->cluster[i].part)
            continue;
        const char *spoken = m->cluster[i].protocol;
        bool speaks = !spoken || !protocol || !strcmp(spoken, protocol);
        bool is_its_group = m->cluster[i].group == group && m->cluster[i].named_group == p->named_group;
        if (speaks && is_its_group && !cluster_ended(m, i, p))
            return i;
    }
    return m->clusters;
}

static uint64_t node_key(const char *name, uint32_t named_group, uint64_t group)
{
    return map_pair_key(map_pair_key(map_text_key(name), named_group), group);
}

static bool node_init(struct raft_model *m, struct raft_node *n, const struct raft_process *p, const char *protocol)
{
    uint32_t group = raft_groups_of(&m->groups, p->number, p->self);
    const uint32_t part = raft_groups_part(&m->groups, p->number, p->named_group, p->self);
    const size_t node = (size_t)(n - m->node);
    n->cluster = cluster_find(m, p, protocol, group, part);
    if (n->cluster == m->clusters) {
        struct raft_cluster *c = model_element_add(m, (void **)&m->cluster, &m->clusters, sizeof *c);
        if (!c)
            return false;
        pages_init(&c->entries, sizeof(struct raft_variant *));
        settled_init(&c->settled);
        c->group = group;
        c->named_group = p->named_group;
        c->part = part;
        map_put_index(&m->cluster_index, cluster_key(part, group, p->named_group), n->cluster);
    }

    struct raft_cluster *c = &m->cluster[n->cluster];
    range_include(&c->first_node, &c->end_node, node);
    map_put_index(&m->node_index, node_key(p->name, c->named_group, c->group), node);
    map_put_index(&m->node_index, node_key(p->name, c->named_group, ANY_GROUP), node);
    if (protocol)
        c->protocol = protocol;
    n->complete = true;
    memcpy(n->name, p->name, sizeof n->name);
    pages_init(&n->log, sizeof(struct raft_slot));
    pages_init(&n->former, sizeof(uint64_t));
    return true;
}

/* Clusters may reuse a name. A process that shows nothing of Raft belongs to the latest node of its name. */
static int node_named(const struct raft_model *m, const struct raft_process *p)
{
    const bool has_group = raft_groups_has(&m->groups, p->number);
    const uint64_t group = has_group ? raft_groups_of(&m->groups, p->number, p->self) : ANY_GROUP;
    const size_t i = map_get_index(&m->node_index, node_key(p->name, p->named_group, group));
    return i == MAP_NO_INDEX ? -1 : (int)i;
}

/* A test may start a process for each life of a server, and each has another name. Probes say which node it is. */
static int node_restarted(const struct raft_model *m, const struct raft_process *p, const struct raft_fact *fact)
{
    for (size_t i = m->processes; fact_is_probed(fact) && *fact->self && !*p->self && i-- > 0;) {
        const struct raft_process *earlier = &m->process[i];
        const struct raft_node *n = earlier->node < 0 ? NULL : &m->node[earlier->node];
        const bool is_latest = n && n->process == earlier->number && earlier->named_group == p->named_group;
        if (is_latest && !*earlier->self && earlier->end && earlier->end <= p->start && !strcmp(n->id, fact->self))
            return earlier->node;
    }
    return -1;
}

static const struct raft_life *life_find(const struct raft_groups *g, uint32_t process)
{
    for (size_t i = 0; i < g->lives; i++) {
        if (g->life[i].process == process)
            return &g->life[i];
    }
    return NULL;
}

/* Gives the process the node of its earlier lives. Some of those may have shown nothing of its Raft group. */
static void life_continue(const struct raft_model *m, struct raft_process *p)
{
    uint32_t restarts = 0;
    for (const struct raft_life *l = life_find(&m->groups, p->number); l; l = life_find(&m->groups, l->previous)) {
        restarts += l->is_restart;
        for (const struct raft_process *earlier = m->process; earlier < m->process + m->processes; earlier++) {
            const bool is_previous = earlier->number == l->previous && earlier->named_group == p->named_group;
            if (is_previous && earlier->node >= 0) {
                p->node = earlier->node;
                p->incarnation = earlier->incarnation + restarts;
                return;
            }
        }
    }
}

static int node_find(struct raft_model *m, const struct raft_process *p, const char *protocol)
{
    int node = node_named(m, p);
    if (node >= 0)
        return node;
    struct raft_node *n = model_element_add(m, (void **)&m->node, &m->nodes, sizeof *n);
    if (!n)
        return -1;
    if (node_init(m, n, p, protocol))
        return (int)m->nodes - 1;
    m->nodes--;
    return -1;
}

/* A request or a reply as the client saw it. A client is not a node. */
static bool is_clients(const struct raft_fact *fact)
{
    return fact->message && ((fact->kind == RAFT_FACT_SENT && fact->message->type == RAFT_CLIENT_REQUEST) ||
                             (fact->kind == RAFT_FACT_RECEIVED && fact->message->type == RAFT_CLIENT_RESULT));
}

struct raft_process *raft_identity_find(struct raft_model *m, struct raft_process *whole, const struct raft_fact *fact)
{
    const bool is_inner = (fact->kind == RAFT_FACT_START && *fact->self) || fact->kind == RAFT_FACT_STOP;
    const bool is_of_process = fact->kind == RAFT_FACT_TEXT || (fact_is_incident(fact) && !is_inner);
    const bool has_parts = fact->group || raft_shared_is(&m->shared, fact->process);
    struct raft_process *p = whole && has_parts && !is_of_process ? member_of(m, whole, fact) : whole;
    if (!p || p->node >= 0)
        return p;

    life_continue(m, p);
    if (p->node < 0 && node_named(m, p) < 0)
        p->node = node_restarted(m, p, fact);
    if (p->node < 0)
        p->node = fact_is_incident(fact) || is_clients(fact) ? node_named(m, p) : node_find(m, p, protocol_of(fact));
    if (p->node < 0)
        return NULL;
    m->node[p->node].complete &= p->complete;
    struct raft_cluster *c = &m->cluster[m->node[p->node].cluster];
    range_include(&c->first_process, &c->end_process, (size_t)(p - m->process));

    /* A later start of a node counts as its restart, but a server that forks has not restarted. */
    const bool is_fork = fact->kind == RAFT_FACT_START && is_of_process && p->forked_from;
    const struct raft_node *n = &m->node[p->node];
    const bool is_same_life = p->incarnation == 1 || (n->process == p->forked_from && n->incarnation > p->incarnation);
    return is_fork && is_same_life ? NULL : p;
}

const char *raft_node_process_name(const struct raft_model *m, int node, uint64_t time)
{
    assert(node >= 0 && (size_t)node < m->nodes);
    const char *name = m->node[node].name;
    for (const struct raft_process *p = m->process; m->groups.lives && p < m->process + m->processes; p++) {
        if (p->node == node && p->start <= time)
            name = p->name;
    }
    return name;
}

bool raft_node_has_name(const struct raft_model *m, size_t node, const char *name)
{
    for (const struct raft_process *p = m->process; m->groups.lives && p < m->process + m->processes; p++) {
        if (p->node == (int)node && text_is(p->name, name))
            return true;
    }
    return text_is(m->node[node].name, name);
}

/* ---- members that leave and return ---- */

bool raft_identity_is_recorded(void *cluster, const char *id)
{
    return raft_cluster_peer_node(cluster, id) >= 0;
}

/* A configuration may spell a node's id differently. It then has a voter that seems to be no recorded node. */
static void leader_view_take(struct step *s, const struct raft_members *view)
{
    struct raft_cluster *c = s->cluster;
    const bool are_all_matched = members_all(view->text, raft_identity_is_recorded, c);
    c->view_order = view->at.order;
    for (struct raft_node *n = s->model->node + c->first_node; n < s->model->node + c->end_node; n++) {
        if (n->cluster != s->node->cluster || !*n->id)
            continue;
        n->is_voter = members_has(view->text, n->id);
        n->was_listed |= members_lists(view->text, n->id);
        n->is_released |= !n->is_voter && (n->was_listed || are_all_matched);
    }
}

/* A removed server may not know of its removal, and stand for elections. It gets no entries, though. */
static bool takes_entries(const struct raft_fact *f)
{
    if (f->kind == RAFT_FACT_SENT)
        return f->message->type == RAFT_APPEND_ENTRIES_RESULT && f->message->success;
    return f->kind == RAFT_FACT_APPEND && !f->loaded && !f->again;
}

void raft_identity_step(struct step *s)
{
    struct raft_node *n = s->node;
    if (s->fact->kind == RAFT_FACT_NODE && *s->fact->entry.text)
        text_copy(s->fact->entry.text, n->own_name, sizeof n->own_name);
    if (n->is_released && n->is_voter && takes_entries(s->fact))
        n->is_released = false;

    struct raft_cluster *c = s->cluster;
    const bool has_new_id = *n->id && !n->is_identified;
    const bool is_latest_leader = n->leading && n->leading >= c->view_term;
    n->is_identified |= has_new_id;
    if (is_latest_leader) {
        c->view_term = n->leading;
        c->view_node = (size_t)(n - s->model->node);
    }
    if (!c->view_term || (!is_latest_leader && !has_new_id))
        return;

    const struct raft_members *view = members_at(&s->model->node[c->view_node].book, UINT64_MAX);
    if (view && (has_new_id || view->at.order != c->view_order))
        leader_view_take(s, view);
}

void raft_identity_retire(struct raft_model *m, const char *name)
{
    for (struct raft_node *n = m->node; n < m->node + m->nodes; n++)
        n->is_retired |= text_is(n->name, name) || text_is_below(n->name, name);
}

void raft_identity_restart(struct step *s)
{
    struct raft_node *n = s->node;
    const char *name = s->fact->kind == RAFT_FACT_START ? s->fact->entry.text : "";
    const bool is_other_server = *name && *n->own_name && !text_is(name, n->own_name); /* at the same address */
    n->may_be_new = n->is_released || is_other_server;
    n->unseen_change = s->cluster->latest_change;
}

/* ---- the finished model ---- */

static bool has_ended_before(const struct raft_model *m, size_t earlier, size_t later)
{
    uint64_t end = 0;
    uint64_t start = UINT64_MAX;
    const struct raft_cluster *c = &m->cluster[m->node[later].cluster];
    for (const struct raft_process *p = m->process + c->first_process; p < m->process + c->end_process; p++) {
        if (p->node == (int)earlier)
            end = MAX(end, p->end ?: UINT64_MAX);
        if (p->node == (int)later)
            start = MIN(start, p->start);
    }
    return end <= start;
}

void raft_identity_finish(struct raft_model *m)
{
    for (size_t i = 0; i < m->nodes; i++) {
        struct raft_node *n = &m->node[i];
        struct raft_cluster *c = &m->cluster[n->cluster];
        n->member = i;
        for (size_t k = c->first_node; k < i && n->speaks && *n->id; k++) {
            const struct raft_node *earlier = &m->node[k];
            if (earlier->cluster != n->cluster || !earlier->speaks)
                continue;
            if (text_is(earlier->id, n->id))
                n->member = has_ended_before(m, k, i) ? earlier->member : i;
            else if (*n->own_name && text_is(earlier->own_name, n->own_name))
                text_copy(n->own_name, c->unmatched, sizeof c->unmatched);
        }
    }
}

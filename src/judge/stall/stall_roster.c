/* Who is behind the ids of a configuration. */
#include <string.h>

#include "raft/marked.h"
#include "stall/stall_inquiry.h"
#include "trace/numbers.h"
#include "util/text.h"

static bool is_in_cluster(const struct stall_inquiry *q, size_t node)
{
    return stall_model_node(q, node)->cluster == q->evidence->cluster &&
           stall_evidence_node(q->evidence, (int)node)->is_seen;
}

static bool is_running(const struct stall_inquiry *q, size_t node)
{
    return stall_node_process(q->model, (int)node, stall_window_middle(stall_evidence_window(q))) != NULL;
}

const char *stall_name(const struct stall_inquiry *q, int node)
{
    if (node < 0)
        return "(unrecorded node)";
    const uint64_t time = q->evidence ? stall_window_middle(stall_evidence_window(q)) : UINT64_MAX;
    return raft_node_process_name(q->model, node, time);
}

static bool had_other_id(const struct stall_inquiry *q, size_t node, const char *id)
{
    const struct raft_cluster *c = &q->model->cluster[q->evidence->cluster];
    for (size_t i = 0; i < c->peers; i++) {
        if (c->peer[i].node == (int)node && strcmp(c->peer[i].id, id) != 0)
            return true;
    }
    return false;
}

/* A tool that wrote a node's files has the node's id too, and so has a node with a copy of them. The node that runs or
 * speaks, and always had this id, is preferred. */
static int node_with_id(const struct stall_inquiry *q, const char *id)
{
    int found = -1;
    for (size_t i = 0; i < q->model->nodes; i++) {
        if (!is_in_cluster(q, i) || strcmp(stall_evidence_node(q->evidence, (int)i)->id, id) != 0)
            continue;
        if (is_running(q, i) && !had_other_id(q, i, id))
            return (int)i;
        if (is_running(q, i) || (stall_model_node(q, i)->speaks && (found < 0 || !is_running(q, (size_t)found))))
            found = (int)i;
    }
    return found;
}

/* The node of this cluster with the name, else the latest of another cluster. */
static int node_named(const struct stall_inquiry *q, const char *name)
{
    int found = -1;
    for (size_t i = 0; i < q->model->nodes; i++) {
        if (!raft_node_has_name(q->model, i, name))
            continue;
        if (is_in_cluster(q, i) && (found < 0 || !is_running(q, (size_t)found)))
            found = (int)i;
        else if (is_running(q, i))
            found = (int)i;
    }
    return found;
}

/* The server that listened on an address, or tried to. Some protocols use addresses as ids. */
static const char *server_at(const struct stall_inquiry *q, const char *address)
{
    const char *name = NULL;
    for (size_t n = 0; n < q->incidents->count; n++) {
        const struct incident *i = &q->incidents->item[n];
        const bool is_bind = i->kind == INCIDENT_LISTEN || (i->kind == INCIDENT_CALL_FAILED && i->call == SYS_bind);
        if (is_bind && i->process && i->at.time <= q->evidence->to && incidents_bind_fits(q->incidents, address, i))
            name = i->process->node;
    }
    return name;
}

static bool shares_member(const char *members, const struct raft_cluster *c)
{
    for (size_t i = 0; members && i < c->peers; i++) {
        if (c->peer[i].node >= 0 && members_has(members, c->peer[i].id))
            return true;
    }
    return false;
}

/* A running node of another cluster that has the id, got its messages, is a later life of the node `owner` that had it,
 * or takes our members for its own. */
static int foreign_node(const struct stall_inquiry *q, const char *id, int owner)
{
    const struct stall_stray *stray = stall_evidence_stray(q->evidence, id);
    int similar = -1;
    for (size_t i = 0; i < q->model->nodes; i++) {
        const struct raft_node *n = stall_model_node(q, i);
        const struct stall_node *state = stall_evidence_node(q->evidence, (int)i);
        const struct raft_cluster *ours = &q->model->cluster[q->evidence->cluster];
        if (n->cluster == q->evidence->cluster || !is_running(q, i))
            continue;
        if (!strcmp(state->id, id) || (stray && stray->at.process == n->process))
            return (int)i;
        if (owner >= 0 && !strcmp(n->name, stall_model_node(q, owner)->name))
            return (int)i;
        if (shares_member(state->members, ours))
            similar = (int)i;
    }
    return similar;
}

/* Only a cluster id proves that two nodes which exchange no message are in different clusters. */
static bool has_other_cluster_id(const struct stall_inquiry *q, int node)
{
    const struct raft_cluster *ours = &q->model->cluster[q->evidence->cluster];
    const struct raft_cluster *theirs = &q->model->cluster[stall_model_node(q, node)->cluster];
    if (ours->named_group || theirs->named_group) /* One server is a member of many groups. */
        return false;
    return *ours->id && *theirs->id && strcmp(ours->id, theirs->id) != 0;
}

/* A server has one id in all of its groups, and may have failed to start its node of this group. */
static const char *server_in_other_group(const struct stall_inquiry *q, const char *id)
{
    const struct raft_model *m = q->model;
    for (size_t i = 0; m->cluster[q->evidence->cluster].named_group && i < m->processes; i++) {
        const struct raft_process *p = &m->process[i];
        if (p->named_group && !*p->self && p->node >= 0 && !strcmp(m->node[p->node].id, id))
            return p->name;
    }
    return NULL;
}

static bool has_node_without_id(const struct stall_inquiry *q)
{
    for (size_t i = 0; i < q->model->nodes; i++) {
        if (is_in_cluster(q, i) && is_running(q, i) && !*stall_evidence_node(q->evidence, (int)i)->id)
            return true;
    }
    return false;
}

static struct stall_member member_make(const char *id, const char *name, int node, enum stall_identity identity)
{
    struct stall_member m = {.node = node, .identity = identity};
    text_copy(id, m.id, sizeof m.id);
    text_copy(name, m.name, sizeof m.name);
    return m;
}

struct stall_member stall_member_of_node(const struct stall_inquiry *q, int node)
{
    return member_make(stall_evidence_node(q->evidence, node)->id, stall_name(q, node), node, IDENTITY_NODE);
}

struct stall_member stall_member_of_id(const struct stall_inquiry *q, const char *id)
{
    const struct raft_peer *peer = raft_cluster_peer(&q->model->cluster[q->evidence->cluster], id);
    int node = node_with_id(q, id);
    if (node >= 0 && is_running(q, (size_t)node))
        return stall_member_of_node(q, node);

    const int foreign = foreign_node(q, id, node);
    const bool replaces_it =
        foreign >= 0 && (node < 0 || !strcmp(stall_name(q, node), stall_model_node(q, foreign)->name));
    if (replaces_it && has_other_cluster_id(q, foreign))
        return member_make(id, stall_model_node(q, foreign)->name, foreign, IDENTITY_FOREIGN);
    if (node >= 0)
        return stall_member_of_node(q, node);
    if (peer && peer->node >= 0 && stall_model_node(q, peer->node)->speaks) {
        const bool has_new_id = *stall_evidence_node(q->evidence, peer->node)->id; /* else it starts later */
        return member_make(id, stall_name(q, peer->node), peer->node, has_new_id ? IDENTITY_FORMER : IDENTITY_NODE);
    }

    const char *server = server_in_other_group(q, id);
    if (server)
        return member_make(id, server, -1, IDENTITY_NODE);
    server = server_at(q, id);
    if (server)
        return member_make(id, server, node_named(q, server), IDENTITY_NODE);
    const bool may_exist = (peer && peer->heard) || (!incident_port(id) && has_node_without_id(q));
    return member_make(id, id, -1, may_exist ? IDENTITY_UNRECORDED : IDENTITY_NOBODY);
}

bool stall_member_is(const struct stall_member *m, int node)
{
    return m->node == node && m->identity == IDENTITY_NODE;
}

/* ---- the roster ---- */

/* The node's own configuration, else the latest that any node of the cluster has. */
static const char *members_of(const struct stall_inquiry *q, int node)
{
    const struct stall_node *best = stall_evidence_node(q->evidence, node);
    if (best->members)
        return best->members;
    for (size_t i = 0; i < q->model->nodes; i++) {
        const struct stall_node *other = stall_evidence_node(q->evidence, (int)i);
        if (is_in_cluster(q, i) && other->members && (!best->members || other->members_index > best->members_index))
            best = other;
    }
    return best->members;
}

/* Reads one side of a configuration. Returns the other side of a joint one, else NULL. */
static const char *side_read(const struct stall_inquiry *q, const char *text, struct stall_roster *out)
{
    char id[RAFT_NODE_NAME];
    bool votes;
    *out = (struct stall_roster){.is_known = true};
    while (members_next(&text, id, &votes)) {
        if (!strcmp(id, "|"))
            return text;
        if (votes && out->voters < ROSTER_MOST)
            out->voter[out->voters++] = stall_member_of_id(q, id);
        out->majority = out->voters / 2 + 1;
    }
    return NULL;
}

static long spare_voters(const struct stall_inquiry *q, int node, const struct stall_roster *r)
{
    long spare = -(long)r->majority;
    for (size_t i = 0; i < r->voters; i++)
        spare += stall_obstacle_between(q, node, &r->voter[i], stall_evidence_window(q)).kind == OBSTACLE_NONE;
    return spare;
}

/* Marked messages add no peers to the model, so only the requests to it show a voter that never started. */
static void roster_add_addressed(const struct stall_inquiry *q, struct stall_roster *out)
{
    for (const struct stall_link *l = q->evidence->link; l < q->evidence->link + q->evidence->links; l++) {
        bool is_listed = false;
        for (size_t i = 0; i < out->voters; i++)
            is_listed |= text_is(out->voter[i].id, l->id);
        if (!is_listed && l->sent[TRAFFIC_ANY].count && out->voters < ROSTER_MOST)
            out->voter[out->voters++] = stall_member_of_id(q, l->id);
    }
}

static void roster_of_seen(const struct stall_inquiry *q, struct stall_roster *out)
{
    const struct raft_cluster *c = &q->model->cluster[q->evidence->cluster];
    *out = (struct stall_roster){0};
    for (size_t i = 0; i < q->model->nodes && out->voters < ROSTER_MOST; i++) {
        if (is_in_cluster(q, i) && (stall_model_node(q, i)->speaks || is_running(q, i)))
            out->voter[out->voters++] = stall_member_of_node(q, (int)i);
    }
    for (size_t i = 0; i < c->peers && out->voters < ROSTER_MOST; i++) {
        if (c->peer[i].node < 0)
            out->voter[out->voters++] = stall_member_of_id(q, c->peer[i].id);
    }
    if (q->evidence->links && !raft_model_uses_messages(q->model))
        roster_add_addressed(q, out);
    out->majority = out->voters / 2 + 1;
}

void stall_roster_read(const struct stall_inquiry *q, int node, struct stall_roster *out)
{
    const char *text = members_of(q, node);
    const char *new_side = text ? side_read(q, text, out) : NULL;
    if (!text || !out->voters)
        roster_of_seen(q, out);
    const struct raft_members *own = node >= 0 ? members_at(&stall_model_node(q, node)->book, UINT64_MAX) : NULL;
    out->is_listed = out->is_known && !(own && own->is_inferred);
    if (!new_side)
        return;

    /* A joint configuration needs both majorities. The weaker side decides. */
    struct stall_roster other;
    side_read(q, new_side, &other);
    other.is_listed = true;
    if (other.voters && spare_voters(q, node, &other) <= spare_voters(q, node, out))
        *out = other;
}

/* Servers that were meant to form one cluster, and each bootstrapped their own. Both clusters work, so neither has a
 * stall. Only a connection between the servers shows that they belong together. */
#include <string.h>
#include <sys/param.h>

#include "stall/stall_inquiry.h"

/* The cluster that a server is in at the end. */
struct side {
    int node;
    const struct progress_reign *reign;
    const char *members;
};

static bool side_find(const struct stall_inquiry *q, const struct raft_progress *progress,
                      const struct store_process *server, uint64_t end, struct side *out)
{
    for (size_t i = 0; i < q->model->processes; i++) {
        const struct raft_process *p = &q->model->process[i];
        if (p->number != server->number || p->node < 0 || *p->self ||
            stall_model_node(q, p->node)->cluster >= progress->clusters)
            continue;
        const struct progress_cluster *c = &progress->cluster[stall_model_node(q, p->node)->cluster];
        const struct progress_reign *r = c->reigns ? &c->reign[c->reigns - 1] : NULL;
        const struct raft_members *members = members_at(&stall_model_node(q, p->node)->book, UINT64_MAX);
        if (!r || r->end || r->leader < 0 || r->begin.time >= end || !members)
            return false;
        *out = (struct side){p->node, r, members->text};
        return !incidents_end_of(q->incidents, server);
    }
    return false;
}

static bool share_a_voter(const char *ours, const char *theirs)
{
    char id[RAFT_NODE_NAME];
    bool votes;
    while (members_next(&ours, id, &votes)) {
        if (members_has(theirs, id))
            return true;
    }
    return false;
}

static void add_split(const struct stall_inquiry *q, const struct incident *connected, const struct side *client,
                      const struct side *server)
{
    const char *from = stall_name(q, client->node);
    const char *to = stall_name(q, server->node);
    stall_add_headline(q, REASON_TWO_CLUSTERS, .node = from, .peer = to);
    stall_add(q, REASON_NO_COMMON_VOTER, .at = connected->at, .node = from, .peer = to, .text = connected->text);
    q->stall->class = RAFT_L13;
    q->stall->shape = reasons_shape(&q->stall->cause, 0);
}

bool stall_explain_split(const struct stall_inquiry *q, uint64_t end)
{
    const struct raft_progress *progress = q->progress;
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_CONNECTED, NULL));) {
        struct side client, server;
        if (!i->other || !i->process->exe || !i->other->exe || strcmp(i->process->exe, i->other->exe) != 0 ||
            !side_find(q, progress, i->process, end, &client) || !side_find(q, progress, i->other, end, &server))
            continue;
        const uint64_t from = MAX(client.reign->begin.time, server.reign->begin.time);
        if (client.reign == server.reign || share_a_voter(client.members, server.members) ||
            end - from < STALL_SHORTEST)
            continue;

        q->stall->period = (struct stall_period){.kind = STALL_MEMBER,
                                                 .cluster = stall_model_node(q, server.node)->cluster,
                                                 .from = from,
                                                 .to = end,
                                                 .is_open = true,
                                                 .reign = *server.reign,
                                                 .member = client.node};
        add_split(q, i, &client, &server);
        return true;
    }
    return false;
}

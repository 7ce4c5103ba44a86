/* Servers that were meant to form one cluster, and each bootstrapped their own. Both clusters work, so neither has a
 * stall. Only a connection between the servers shows that they belong together. */
#include <string.h>
#include <sys/param.h>

#include "explain/stall_inquiry.h"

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
            q->model->node[p->node].cluster >= progress->clusters)
            continue;
        const struct progress_cluster *c = &progress->cluster[q->model->node[p->node].cluster];
        const struct progress_reign *r = c->reigns ? &c->reign[c->reigns - 1] : NULL;
        const struct raft_members *members = members_at(&q->model->node[p->node].book, UINT64_MAX);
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

static void say_side(const struct stall_inquiry *q, const struct side *side)
{
    struct sentence *s = stall_cause(q, side->reign->begin);
    sentence_say(s, "{} ", say_model_node(q, side->node));
    if (side->reign->leader != side->node)
        sentence_say(s, "follows {}, which ", say_model_node(q, side->reign->leader));
    sentence_say(s, "has led a cluster of {} since {}.", say_count(members_voters(side->members), "voter", "voters"),
                 say_moment(q, side->reign->begin.time));
}

static void say_split(const struct stall_inquiry *q, const struct incident *connected, const struct side *client,
                      const struct side *server)
{
    const struct said from = say_model_node(q, client->node);
    const struct said to = say_model_node(q, server->node);
    sentence_say(stall_headline(q, (struct flow_at){0}), "{} has not joined {}: they are in two separate clusters.",
                 from, to);
    sentence_say(stall_cause(q, connected->at), "{} connected to {} at {}, but their configurations share no voter.",
                 from, to, say_text(connected->text));
    say_side(q, server);
    say_side(q, client);
    stall_classify(q, RAFT_L13, "two leaders");
}

bool stall_explain_split(const struct stall_inquiry *q, const struct raft_progress *progress, uint64_t end)
{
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
                                                 .cluster = q->model->node[server.node].cluster,
                                                 .from = from,
                                                 .to = end,
                                                 .is_open = true,
                                                 .reign = *server.reign,
                                                 .member = client.node};
        say_split(q, i, &client, &server);
        return true;
    }
    return false;
}

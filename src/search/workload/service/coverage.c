/* A run whose promises were kept has passed only if the client has seen enough of it. */
#include "workload/service/service.h"

/* If only the leader serves reads, a follower need not answer, and its port is enough. */
const struct node *node_unread(const struct service *s)
{
    if (!request_reaches_each_node(s, s->get, s->get_kind))
        return NULL;
    for (const struct node *n = s->node; n < s->node + s->nodes; n++) {
        if (node_may_serve(n) && !node_latest_shown(n, 0) && (s->readers > 1 || !n->was_reached))
            return n;
    }
    return NULL;
}

void membership_check(const struct service *s)
{
    for (const struct node *n = s->node; n < s->node + s->nodes; n++) {
        if (n->doubt)
            workload_unchecked("%s", n->doubt);
    }
}

void coverage_check(const struct service *s)
{
    membership_check(s);
    char words[WORDS_SIZE];
    const struct node *n = node_unread(s);
    if (n && n->is_named && n->last_read)
        workload_unchecked("%s was never read, so check its --address: %s", n->line->name,
                           exchange_words(n->last_read, words));
    if (n)
        workload_unchecked(
            "%s was never read; name its port with --address %s=PORT, or %s=none if it serves no clients",
            n->line->name, n->line->name, n->line->name);

    const struct write_counts c = writes_count(s, s->faults_began, s->faults_ended);
    if (c.unjudged > c.acknowledged)
        workload_unchecked("%zu of %zu writes that took effect during the faults had an answer that is unlike the "
                           "acknowledgements, so a loss could go unseen: %s",
                           c.unjudged, c.unjudged + c.acknowledged, exchange_words(c.last_unjudged->put, words));
    if (!c.acknowledged)
        workload_unchecked("no write during the faults was acknowledged%s%s", c.furthest ? ": " : "",
                           c.furthest ? exchange_words(c.furthest->put, words) : "");
}

/* The promise `recovers` is broken. The words come from all requests after the faults, and not from the last round. */
#include "workload/service/service.h"

#include <inttypes.h>

#include "workload/service/operate.h"

#define FAR_BEHIND (10 * SECOND) /* more than two rounds */

/* Otherwise the new leader may be a node that no request reaches. */
static void reach_check(const struct service *s)
{
    for (const struct node *n = s->node; n < s->node + s->nodes; n++) {
        const bool has_port = n->is_named ? n->target.number != 0 : n->has_listened;
        const bool is_missed = has_port && !n->answers && !n->was_reached;
        if (n->pid && is_missed)
            workload_unchecked("no write can be read after the faults, but no request has reached %s, which may lead",
                               n->line->name);
    }
    if (!request_reaches_each_node(s, s->put, s->put_kind) || !request_reaches_each_node(s, s->get, s->get_kind))
        workload_unchecked("no write can be read after the faults, but the requests may miss the leader; a command "
                           "needs PORT or NODE to reach each node");
}

static const struct write *latest_shown(const struct service *s)
{
    const struct write *latest = NULL;
    for (const struct node *n = s->node; n < s->node + s->nodes; n++)
        latest = node_latest_shown(n, latest ? latest->put->call : s->faults_ended) ?: latest;
    return latest;
}

/* A reader that has shown no write since long before this one. */
static struct node *node_left_behind(struct service *s, const struct write *shown)
{
    for (struct node *n = s->node; s->readers > 1 && n < s->node + s->nodes; n++) {
        const struct write *own = node_latest_shown(n, s->faults_ended);
        if (n->is_reader && (!own || own->answered + FAR_BEHIND < shown->answered))
            return n;
    }
    return NULL;
}

static void acknowledged_words(const struct write_counts *c, uint64_t began, int seconds, char out[WORDS_SIZE])
{
    *out = '\0';
    if (!c->acknowledged)
        return;
    const int length = snprintf(out, WORDS_SIZE, "; %zu write%s acknowledged since then", c->acknowledged,
                                c->acknowledged == 1 ? " was" : "s were");
    const uint64_t last = c->last_acknowledged->answered - began;
    if (last + FAR_BEHIND < (uint64_t)seconds * SECOND)
        snprintf(out + length, WORDS_SIZE - (size_t)length, ", but none after %" PRIu64 " s", last / SECOND + 1);
}

/* The last write that came as far as any in the last round. */
static const struct exchange *last_put(const struct service *s)
{
    const struct exchange *best = s->write[s->writes - 1]->put;
    for (size_t i = s->writes - s->nodes; i < s->writes; i++) {
        const struct exchange *x = s->write[i]->put;
        best = x->call && x->answer.kind >= best->answer.kind ? x : best;
    }
    return best;
}

void outage_report(struct service *s, struct node *behind, uint64_t began, int seconds)
{
    const struct write_counts c = writes_count(s, s->faults_ended, UINT64_MAX);
    const struct write *shown = latest_shown(s);
    const bool is_total = !behind;
    if (is_total && shown)
        behind = node_left_behind(s, shown);
    const bool is_unshown = c.acknowledged && (!shown || c.last_acknowledged->put->call > shown->put->call);

    char words[WORDS_SIZE];
    const struct exchange *read = is_unshown ? c.last_acknowledged->put->node->last_read : NULL;
    read = behind ? behind->last_read : read;
    workload_log("%s", exchange_words(read ?: last_put(s), words));
    if (members_count(s) < MEMBERS_TO_SPARE_ONE) /* Otherwise the others are a majority, whatever became of one. */
        membership_check(s);
    if (is_total)
        reach_check(s);

    struct promise p = {.name = "recovers"};
    acknowledged_words(&c, began, seconds, words);
    if (behind) {
        p.node_name = behind->line->name;
        workload_broken(&p, "%s %s, %d s after the faults%s", p.node_name,
                        node_latest_shown(behind, s->faults_ended) ? "has stopped showing new writes"
                                                                   : "shows no new write",
                        seconds, words);
    }
    if (is_unshown)
        workload_broken(&p, "no node shows %s, %d s after the faults%s", shown ? "the last write" : "a new write",
                        seconds, words);
    workload_broken(&p, "%s, %d s after the faults%s",
                    shown ? "no node shows a new write any more" : "no write succeeds", seconds, words);
}
